/* `weir sound`: runs media/worker/downmix.h inside the sandbox, for restream targets. It takes and
 * gives the message AUDIO of media/input/wire.h: a configuration and frames of Opus come in, and
 * frames of AAC-LC with 48 kHz in stereo go out, on the same clock. */
#ifndef MEDIA_INPUT_SOUND_PROCESS_H
#define MEDIA_INPUT_SOUND_PROCESS_H

int sound_process_main(unsigned long memory_bytes);

#endif
