/* The fold of a correction. It names the old cue by its start and its text, so that it never
 * overwrites what somebody else has changed. A repeated one gets VERDICT_DUPLICATE. */
#include <string.h>

#include "views/captions/priv.h"

/* Finds the cue with this start and text; NULL: any text. WEIR_ENOTFOUND. */
static int find_cue(const struct caption_track *track, int64_t start_ms, const char *text,
                    struct cue *ret_cue)
{
    struct cursor list;
    const int rc = captions_minute_read(track, start_ms, &list);
    for (struct cue cue; cue_take(&list, &cue);) {
        if (cue.start_ms == start_ms && (text == NULL || strcmp(cue.text, text) == 0)) {
            *ret_cue = cue;
            return 0;
        }
    }
    return rc != 0 ? rc : WEIR_ENOTFOUND;
}

/* VERDICT_DUPLICATE if the track has the new cue, else `otherwise`. */
static int check_repeat(struct lifecycle_fold *f, const struct caption_track *track,
                        const Weir__CaptionEdit *m, enum verdict otherwise)
{
    struct cue found;
    const int rc = find_cue(track, m->start_ms, m->text, &found);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? (int)otherwise : rc;
    }
    f->detail = found.end_ms;
    return m->end_ms == 0 || m->end_ms == found.end_ms ? VERDICT_DUPLICATE : (int)otherwise;
}

/* VERDICT_ORDER: its times are impossible. VERDICT_TOO_SHORT: it has no video. */
static int check_new(const struct caption_track *track, const struct cue *cue, size_t freed)
{
    struct recording_span whole;
    if (cue->end_ms <= cue->start_ms || cue->end_ms - cue->start_ms > CUE_DURATION_MS_MAX) {
        return VERDICT_ORDER;
    }
    const int rc = recording_whole(track->recording, &whole);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    if (cue->start_ms >= whole.to.position_us / 1000 || captions_touch_cut(track->recording, cue)) {
        return VERDICT_TOO_SHORT;
    }
    return captions_check_room(track, cue, freed);
}

static int add(struct lifecycle_fold *f, struct caption_track *track, const Weir__CaptionEdit *m)
{
    const struct cue cue = {m->start_ms, m->end_ms, m->text};
    int rc = check_repeat(f, track, m, VERDICT_OK);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = check_new(track, &cue, 0);
    if (rc != VERDICT_OK) {
        return rc;
    }
    f->detail = cue.end_ms;
    rc = heard_add(track, (struct speech_range){cue.start_ms, cue.end_ms});
    return rc == 0 ? captions_insert(track, &cue) : rc;
}

static int replace(struct lifecycle_fold *f, struct caption_track *track,
                   const Weir__CaptionEdit *m)
{
    struct cue old;
    int rc = find_cue(track, m->old_start_ms, m->old_text, &old);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? check_repeat(f, track, m, VERDICT_FENCED) : rc;
    }
    const struct cue cue = {m->start_ms, m->end_ms != 0 ? m->end_ms : old.end_ms, m->text};
    const bool stays_in_minute = cue.start_ms / CUE_MINUTE_MS == old.start_ms / CUE_MINUTE_MS;
    rc = check_new(track, &cue, stays_in_minute ? cue_size(&old) : 0);
    if (rc != VERDICT_OK) {
        return rc;
    }
    f->detail = cue.end_ms;
    rc = captions_remove(track, &old);
    return rc == 0 ? captions_insert(track, &cue) : rc;
}

static int erase(struct caption_track *track, const Weir__CaptionEdit *m)
{
    struct cue old;
    int rc = find_cue(track, m->old_start_ms, m->old_text, &old);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? captions_remove(track, &old) : rc;
    }
    rc = find_cue(track, m->old_start_ms, NULL, &old);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? VERDICT_DUPLICATE : rc;
    }
    return m->ignores_old_text ? captions_remove(track, &old) : VERDICT_FENCED;
}

static bool is_position(int64_t ms)
{
    return ms >= 0 && ms <= CUE_START_MS_MAX;
}

static bool is_valid(const Weir__CaptionEdit *m)
{
    return cue_language_valid(m->language) && cue_text_valid(m->text) &&
           cue_text_valid(m->old_text) && (m->text[0] != '\0' || m->old_text[0] != '\0') &&
           is_position(m->old_start_ms) && is_position(m->start_ms) && is_position(m->end_ms);
}

static int apply(struct lifecycle_fold *f, struct caption_track *track, const Weir__CaptionEdit *m)
{
    track->is_corrected = true;
    if (m->text[0] == '\0') {
        return erase(track, m);
    }
    return m->old_text[0] == '\0' ? add(f, track, m) : replace(f, track, m);
}

/* The event's detail is the end of the new cue. */
int captions_fold_edit(struct lifecycle_fold *f, const Weir__CaptionEdit *m)
{
    struct recording r;
    struct caption_track track;
    if (!is_valid(m)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (r.deleted || recording_in_trash(&r) || r.broadcast.ended_ms == 0) {
        return VERDICT_NOT_FOUND;
    }
    rc = captions_track(&r, m->language, &track);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    rc = apply(f, &track, m);
    if (rc != VERDICT_OK) {
        return rc;
    }
    f->outcome->changed_track = f->outcome->changed_cues = true;
    return captions_forget_recent(&r, m->language); /* they may have the old words */
}
