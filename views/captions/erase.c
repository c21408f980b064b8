/* Cues leave the view with their video. Nobody knows which words of a cue lie in a cut, so all of
 * it is erased. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "views/captions/priv.h"

bool captions_touch_cut(const struct recording *r, const struct cue *cue)
{
    for (unsigned i = 0; i < r->n_cuts && r->cuts[i].from.position_us / 1000 < cue->end_ms; i++) {
        if (cue->start_ms < r->cuts[i].to.position_us / 1000) {
            return true;
        }
    }
    for (unsigned i = 0; i < r->n_ahead && r->ahead[i].from_us / 1000 < cue->end_ms; i++) {
        if (cue->start_ms < r->ahead[i].to_us / 1000) {
            return true;
        }
    }
    return false;
}

/* --- Tracks --- */

struct erasure {
    struct recording *r;
    int64_t from_ms, to_ms; /* of the starts of the cues that it may concern */
    struct caption_track track;
    bool keeps_only_clips;
    struct recording_span *clips; /* of a deleted recording, by their start */
    size_t n_clips, cap, next_clip;
};

/* For cues in their order. */
static bool stays(struct erasure *e, const struct cue *cue)
{
    if (!e->keeps_only_clips) {
        return !captions_touch_cut(e->r, cue);
    }
    for (; e->next_clip < e->n_clips; e->next_clip++) {
        const struct recording_span *clip = &e->clips[e->next_clip];
        if (clip->to.position_us / 1000 > cue->start_ms) {
            return clip->from.position_us / 1000 < cue->end_ms;
        }
    }
    return false;
}

static int filter_minute(void *data, const struct stored_key *kv)
{
    struct erasure *e = data;
    int64_t ms = stored_number(kv, "minute") * CUE_MINUTE_MS;
    struct cursor old = {.data = kv->value, .len = kv->value_len};
    struct bytes list;
    if (ms >= e->to_ms) {
        return 1;
    }
    bytes_init(&list, LIFECYCLE_VALUE_MAX);
    for (struct cue cue; cue_take(&old, &cue);) {
        if (stays(e, &cue)) {
            cue_put(&list, &cue);
        } else {
            captions_count(&e->track, &cue, -1);
        }
    }
    return captions_minute_write(&e->track, ms, &list);
}

static int filter_track(struct erasure *e, const char *language)
{
    e->next_clip = 0;
    int rc = captions_track(e->r, language, &e->track);
    if (rc != 0) {
        return rc;
    }
    rc = captions_minutes_from(&e->track, e->from_ms, filter_minute, e);
    return rc < 0 ? rc : captions_track_save(&e->track);
}

static int filter_tracks(struct erasure *e)
{
    struct caption_languages languages;
    int rc = captions_languages(e->r, &languages);
    for (unsigned i = 0; rc == 0 && i < languages.n; i++) {
        rc = filter_track(e, languages.tags[i]);
    }
    return rc == 0 ? view_delete_all(e->r->txn, KEY(caption_pieces, e->r->channel, e->r->id)) : rc;
}

/* --- Cuts --- */

/* The new version takes the cue from the viewers' screens. */
static int withdraw_if_cut(void *data, const struct live_cue *cue)
{
    const struct recording *r = data;
    const struct cue spoken = captions_as_spoken(cue);
    struct caption_stream stream;
    struct live_cue withdrawn = *cue;
    if (cue->broadcast != r->id || spoken.text[0] == '\0' || !captions_touch_cut(r, &spoken)) {
        return 0;
    }
    int rc = captions_stream_read(r->txn, r->channel, &stream);
    if (rc != 0) {
        return rc;
    }
    withdrawn.shown.text = "";
    withdrawn.is_erased = true;
    rc = captions_recent_write(r->txn, r->channel, &stream, &withdrawn);
    return rc == 0 ? captions_stream_write(r->txn, r->channel, &stream) : rc;
}

int captions_on_cut(struct recording *r, const struct recording_span *cut)
{
    struct erasure e = {.r = r,
                        .from_ms = (cut->from.position_us / 1000) - CUE_DURATION_MS_MAX,
                        .to_ms = cut->to.position_us / 1000};
    int rc = filter_tracks(&e);
    return rc == 0 ? captions_recent_each(r->txn, r->channel, withdraw_if_cut, r) : rc;
}

/* --- Deletions --- */

static int forget_if_of_track(void *data, const struct live_cue *cue)
{
    const struct caption_track *track = data;
    const struct recording *r = track->recording;
    bool is_of_track = cue->broadcast == r->id &&
                       (track->language == NULL || strcmp(cue->language, track->language) == 0);
    return is_of_track ? captions_recent_delete(r->txn, r->channel, cue) : 0;
}

int captions_forget_recent(struct recording *r, const char *language)
{
    struct caption_track track = {.recording = r, .language = language};
    return captions_recent_each(r->txn, r->channel, forget_if_of_track, &track);
}

static int add_clip(void *data, const struct clip *clip)
{
    struct erasure *e = data;
    struct recording_span *grown = grow(e->clips, e->n_clips, &e->cap, sizeof(*grown));
    if (grown == NULL) {
        return WEIR_ENOMEM;
    }
    e->clips = grown;
    e->clips[e->n_clips++] = clip->span;
    return 0;
}

static int by_start(const void *left, const void *right)
{
    const struct recording_span *a = left, *b = right;
    return (a->from.msn > b->from.msn) - (a->from.msn < b->from.msn);
}

static int keep_only_clips(struct recording *r)
{
    struct erasure e = {.r = r, .to_ms = INT64_MAX, .keeps_only_clips = true};
    struct caption_languages languages;
    int rc = captions_languages(r, &languages);
    if (rc == 0 && languages.n > 0) {
        rc = recording_clips(r, add_clip, &e);
    }
    if (e.n_clips > 0) {
        qsort(e.clips, e.n_clips, sizeof(*e.clips), by_start);
    }
    if (rc == 0) {
        rc = filter_tracks(&e);
    }
    free(e.clips);
    return rc;
}

int captions_on_delete(struct recording *r)
{
    int rc = r->n_clips > 0 ? keep_only_clips(r) : 0;
    return rc == 0 ? captions_forget_recent(r, NULL) : rc;
}
