/* Captions that are made from speech (docs/internals/captions.md).
 *
 * A recording knows which of its positions are *heard* in a language: their speech has its cues, or
 * they have none. One record adds a range together with its cues, and a token's cue adds the time
 * around it. The recording's TASK_TRANSCRIBE works on the rest, so it fills the gaps of live
 * captions, and any home can continue it.
 *
 *   TranscriptionRequest -> open --RecordedSpeech ... TASK_DONE--> done
 *                             '--TASK_REFUSED, or a person replaces the track--> stopped
 *
 * Results are those of views/recording/recording.h. Loop thread of the views. */
#ifndef VIEWS_CAPTIONS_SPEECH_H
#define VIEWS_CAPTIONS_SPEECH_H

#include "views/captions/captions.h"

#define CAPTION_AUTHOR_IDLE_MS    60000 /* after a token's cue, live recognition pauses so long */
#define SPEECH_LIVE_CUES_MAX      16    /* of one utterance */
#define SPEECH_PIECE_MS_MAX       60000 /* of the audio of one record */
#define SPEECH_HOLE_MS            100   /* a shorter range has no word, and counts as heard */
#define SPEECH_RANGES_MAX         1000  /* beyond that, the two closest become one */
#define TRANSCRIPTION_REQUEST_MAX 100   /* recordings in one record */

/* Stored. */
enum transcription_ending { TRANSCRIPTION_OPEN, TRANSCRIPTION_DONE, TRANSCRIPTION_STOPPED };

struct speech_range {
    int64_t from_ms, to_ms; /* positions */
};

/* True while a token supplies the live stream's captions in that language. */
bool captions_has_live_author(struct views *views, const char *channel, const char *language);

bool speech_touches_cut(const struct recording *r, struct speech_range range);

struct speech_rest {
    struct speech_range next; /* the first range that is left; it has no cut and no gap */
    int64_t left_ms, all_ms;  /* without cuts and gaps; left_ms 0: there is no `next` */
};
/* What is not heard yet. */
int speech_rest(struct recording *r, const char *language, struct speech_rest *ret_rest);

/* The state belongs to `r`. Its language is "" before the first request. */
int transcription_get(const struct recording *r, Weir__Transcription **ret_state);
/* The verdict that a request would get, or an error. VERDICT_EXISTS: people have captioned all of
 * it. VERDICT_DUPLICATE: it has a task, or no speech is left. */
int transcription_check_request(struct recording *r, const char *language);
/* The channel's recordings that have a task. */
int transcriptions_count(struct views *views, const char *channel, int64_t *ret_n);
/* Of the channel's audio, live and recorded. Deleted recordings still count. */
int speech_recognised_ms(struct views *views, const char *channel, int64_t *ret_ms);

#endif
