/* Reads MPEG-TS with libavformat, and reports its first usable video and sound tracks as FLV tag
 * bodies. It follows a program map that names other tracks. After a loss, pictures are left out up to
 * the next key frame; audio.h repairs the sound. Blocks; only inside the sandbox. */
#ifndef MEDIA_INPUT_SRT_DEMUX_H
#define MEDIA_INPUT_SRT_DEMUX_H

#include "media/input/tags.h"

/* Returns the number of bytes; 0 at the end. */
typedef size_t (*demux_read_cb)(void *data, uint8_t *buffer, size_t size);
/* Why the video continues without its audio. "": the audio plays again. */
typedef void (*demux_note_cb)(void *data, const char *text);

/* 0 at the end of the input. WEIR_EPROTO and WEIR_EVERSION have a text for the streamer. If `note`
 * is NULL, audio that can't be played is such an error too. */
int demux_run(demux_read_cb read, tags_cb tag, demux_note_cb note, void *data, struct error *err);

#endif
