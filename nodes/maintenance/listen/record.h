/* The record of one live utterance. Its times are dates, which the fold turns back into positions
 * by the source's segments. Ingest corrects those dates (media/intake/dates.h), also within an
 * utterance, so each time is converted by itself.
 *
 * The record's range never exceeds what was heard, because no task would caption that excess.
 * Pure. */
#ifndef NODES_MAINTENANCE_LISTEN_RECORD_H
#define NODES_MAINTENANCE_LISTEN_RECORD_H

#include "views/captions/speech.h"

/* Times are on the timeline. */
struct heard_utterance {
    int64_t silent_from_ms, start_ms, end_ms;
    const struct bytes *cues; /* as of speech_recognise */
};

/* It points into itself, and into the utterance's cues. The caller adds the language. */
struct speech_record {
    Weir__LiveSpeech message;
    Weir__CaptionCue cues[SPEECH_LIVE_CUES_MAX], *pointers[SPEECH_LIVE_CUES_MAX];
};

/* The source has a segment. False: a correction has left the utterance no dates. */
bool speech_record_fill(const struct lifecycle_rendition *source, const struct heard_utterance *u,
                        struct speech_record *ret_record);

#endif
