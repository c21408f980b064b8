/* Arranges the words of a transcript as cues of up to two lines. A server gives times only for
 * segments, so a segment's time is divided by the length of its cues. Pure; any thread. */
#ifndef NODES_SITE_TRANSCRIPT_LAYOUT_H
#define NODES_SITE_TRANSCRIPT_LAYOUT_H

#include "base/bytes.h"
#include "nodes/site/transcript/words.h"

#define SPEECH_CUE_MS_MIN 1000

/* Appends a list of base/text/cues.h, whose cues don't overlap. A cue stays until it can be read,
 * but not beyond the next one's start or `limit_ms`. */
void speech_layout(const struct speech_words *words, uint32_t limit_ms, struct bytes *list);

#endif
