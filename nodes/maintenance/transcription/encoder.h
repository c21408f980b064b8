/* The captions that an encoder has sent in its video. They are a rendition of their own, so an
 * automatic track replaces none of them. */
#ifndef NODES_MAINTENANCE_TRANSCRIPTION_ENCODER_H
#define NODES_MAINTENANCE_TRANSCRIPTION_ENCODER_H

#include "views/captions/speech.h"

/* True if the recording has some, and never lacks them for longer than CAPTION_AUTHOR_IDLE_MS.
 * False also after an error. It may wait, so it needs a fiber. */
bool encoder_captions_cover(struct views *views, const char *channel, uint64_t broadcast);

#endif
