#include "nodes/maintenance/transcription/audio.h"

#include <sys/param.h>

#include "nodes/services/video/reading.h"
#include "store/await.h"

#define MARGIN_MS 500 /* audio may lie in the segment before or after its video */

static int seek(struct recording *r, int64_t position_ms, int64_t *ret_msn)
{
    struct recording_row row;
    const int rc = recording_seek(r, RECORDING_POSITION, MAX(position_ms, 0) * 1000, &row);
    *ret_msn = rc == 0 ? row.span.from.msn : 0;
    return rc;
}

/* The margins end at cuts and gaps. */
static int find_segments(struct recorded_audio *a, struct recording *r)
{
    struct recording_span rest, kept = {0};
    int64_t first = 0, last = 0;
    int rc = recording_whole(r, &rest);
    if (rc != 0) {
        return rc;
    }
    while (kept.to.position_us / 1000 < a->range.to_ms) {
        if (!recording_next_kept(r, &rest, &kept)) {
            return WEIR_ENOTFOUND;
        }
    }
    rc = seek(r, a->range.from_ms - MARGIN_MS, &first);
    if (rc == 0) {
        rc = seek(r, a->range.to_ms + MARGIN_MS, &last);
    }
    a->msn = MAX(first, kept.from.msn);
    a->end_msn = MIN(last + 1, kept.to.msn);
    return rc;
}

int recorded_audio_open(struct recorded_audio *a, const struct task *t, struct recording *r,
                        struct speech_range range)
{
    *a = (struct recorded_audio){.task = t, .range = range, .init = -1};
    const int rc = find_segments(a, r);
    if (rc != 0) {
        return rc;
    }
    return utterances_start(&a->utterances, t->node->env, SPLIT_RECORDING, range.from_ms);
}

void recorded_audio_close(struct recorded_audio *a)
{
    utterances_close(&a->utterances);
}

/* --- Reading --- */

struct segment_read {
    const struct recorded_audio *audio;
    struct store_wait wait;
    bool is_init; /* the segment needs this first */
    bool follows_break;
    uint32_t init;
    int64_t offset_us;
};

static int start_read(void *data, const struct lifecycle_segment *s)
{
    struct segment_read *reading = data;
    const struct task *t = reading->audio->task;
    const struct reader reader = {.node = t->node,
                                  .once = true,
                                  .cb = store_wait_on_read,
                                  .data = &reading->wait,
                                  .channel = t->channel};
    struct lifecycle_object init;
    reading->init = s->init;
    reading->is_init = s->init != reading->audio->init;
    reading->follows_break = lifecycle_segment_breaks(s);
    reading->offset_us = s->us_before - s->start_us;
    if (!reading->is_init) {
        return reading_segment(&reader, s, NULL);
    }
    const int rc = lifecycle_init(t->node->views, t->channel, t->id, 0, s->init, &init);
    return rc == 0 ? reading_object(&reader, &init) : rc;
}

/* Gives the child the next segment, or the init segment that must come before it. */
static int put_next(struct recorded_audio *a)
{
    const struct task *t = a->task;
    struct segment_read reading = {.audio = a};
    if (store_wait_begin(&reading.wait) != 0) {
        return WEIR_ECLOSED;
    }
    const int started = lifecycle_segment(t->node->views, t->channel, t->id, 0, (uint64_t)a->msn,
                                          start_read, &reading);
    const int rc = store_wait_end(&reading.wait, started);
    if (rc != 0) {
        return rc;
    }
    struct http_body *body = reading.wait.body;
    if (reading.follows_break) {
        utterances_put_break(&a->utterances);
    }
    if (reading.is_init) {
        utterances_put_init(&a->utterances, body->data, body->len);
        a->init = reading.init;
    } else {
        utterances_put_media(&a->utterances, body->data, body->len, reading.offset_us);
        a->msn++;
    }
    http_body_unref(body);
    return 0;
}

int recorded_audio_next(struct recorded_audio *a, struct utterance *ret_utterance)
{
    int rc = utterances_next(&a->utterances, ret_utterance);
    if (rc < 0) {
        return rc;
    }
    if (rc == 1 && ret_utterance->start_ms + SPEECH_HOLE_MS <= a->range.to_ms) {
        utterances_shorten(&a->utterances, ret_utterance, a->range.to_ms);
        return AUDIO_UTTERANCE;
    }
    if (rc == 1 || a->has_all) {
        return AUDIO_ENDED;
    }
    if (a->msn < a->end_msn) {
        rc = put_next(a);
    } else {
        utterances_put_break(&a->utterances);
        a->has_all = true;
    }
    return rc != 0 ? rc : AUDIO_NOTHING_YET;
}
