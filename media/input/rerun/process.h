/* `weir splice`: runs splice.h inside the sandbox. It answers with the messages AUDIO and VIDEO of
 * media/input/wire.h, and with CLOSE for a segment that it can't read. */
#ifndef MEDIA_INPUT_RERUN_PROCESS_H
#define MEDIA_INPUT_RERUN_PROCESS_H

int splice_process_main(unsigned long memory_bytes);

#endif
