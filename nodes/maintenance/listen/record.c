#include "nodes/maintenance/listen/record.h"

#include <sys/param.h>

#include "proto/messages.h"

enum rounding { ROUND_DOWN, ROUND_UP };

/* If a correction takes time back, the end of the segment before it repeats the next one's dates.
 * The fold gives those to the next one, so a time in that end moves to the nearest other date. */
static int64_t date_of(const struct lifecycle_rendition *source, int64_t ms, enum rounding rounding)
{
    unsigned i = source->n_segments - 1;
    while (i > 0 && source->segments[i]->start_us / 1000 > ms) {
        i--;
    }
    const struct lifecycle_segment *s = source->segments[i];
    const int64_t date = s->wall_ms + ms - (s->start_us / 1000);
    if (i + 1 == source->n_segments) {
        return date;
    }
    const int64_t next_date = source->segments[i + 1]->wall_ms;
    return MIN(date, rounding == ROUND_UP ? next_date : next_date - 1);
}

bool speech_record_fill(const struct lifecycle_rendition *source, const struct heard_utterance *u,
                        struct speech_record *ret_record)
{
    const int64_t from_date = date_of(source, u->silent_from_ms, ROUND_UP);
    const int64_t to_date = date_of(source, u->end_ms, ROUND_DOWN);
    if (to_date <= from_date) {
        return false;
    }
    Weir__LiveSpeech *m = &ret_record->message;
    weir__live_speech__init(m);
    m->from_ms = from_date;
    m->to_ms = to_date;
    /* The fold looks for cuts in this time before the end, so it must reach the first sample. */
    const int64_t dated_ms = to_date - date_of(source, u->start_ms, ROUND_DOWN);
    m->speech_ms = (uint32_t)MIN(MAX(u->end_ms - u->start_ms, dated_ms), SPEECH_PIECE_MS_MAX);
    m->cues = ret_record->pointers;

    struct cursor rest;
    struct cue cue;
    cursor_init(&rest, u->cues->data, u->cues->len);
    for (; m->n_cues < SPEECH_LIVE_CUES_MAX && cue_take(&rest, &cue); m->n_cues++) {
        const int64_t date = date_of(source, u->start_ms + cue.start_ms, ROUND_DOWN);
        Weir__CaptionCue *next = m->cues[m->n_cues] = &ret_record->cues[m->n_cues];
        weir__caption_cue__init(next);
        next->text = message_text(cue.text);
        next->start_ms = MIN(MAX(date, from_date), to_date - 1);
        next->duration_ms = (uint32_t)(cue.end_ms - cue.start_ms);
    }
    return true;
}
