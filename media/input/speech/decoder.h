/* Decodes the audio of Weir's own segments and chunks (media/package/cmaf.h) for the splitter. It
 * reads no video sample. Silence replaces a damaged frame, and the rest of a malformed segment is
 * skipped. Inside the sandbox. */
#ifndef MEDIA_INPUT_SPEECH_DECODER_H
#define MEDIA_INPUT_SPEECH_DECODER_H

#include "media/input/speech/splitter.h"

struct speech_decoder;

/* Borrows the splitter. NULL: no memory. */
struct speech_decoder *speech_decoder_new(struct splitter *splitter);
void speech_decoder_free(struct speech_decoder *d); /* may be NULL */

/* Another audio format is a break. After an init segment without usable audio, media is ignored. */
void speech_decoder_init(struct speech_decoder *d, const uint8_t *init, size_t len);
/* `offset_us` is added to the timestamps. */
void speech_decoder_media(struct speech_decoder *d, const uint8_t *data, size_t len,
                          int64_t offset_us);
/* Breaks the splitter too. No earlier sample reaches a later piece. */
void speech_decoder_break(struct speech_decoder *d);

#endif
