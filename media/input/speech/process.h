/* `weir utterances` finds the speech in segments or chunks, in its sandbox. wire.h has its
 * messages. */
#ifndef MEDIA_INPUT_SPEECH_PROCESS_H
#define MEDIA_INPUT_SPEECH_PROCESS_H

#include "media/input/speech/decoder.h"
#include "media/input/speech/wire.h"

struct speech_process {
    struct splitter *splitter;
    struct speech_decoder *decoder; /* NULL: no START has come */
    struct bytes segment, piece;
    struct bytes out; /* messages for the node; the caller empties it */
};

void speech_process_init(struct speech_process *p);
void speech_process_close(struct speech_process *p);
/* WEIR_EPROTO, WEIR_ENOMEM, WEIR_ETOOBIG. Damaged media is no error. */
int speech_process_take(struct speech_process *p, const struct speech_message *m);

/* Never returns. */
int speech_process_main(unsigned long memory_bytes);

#endif
