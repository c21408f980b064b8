/* Finds the tracks of an MKV or WebM file whose FlagEnabled is 0, which libavformat ignores.
 * Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_MATROSKA_H
#define MEDIA_INPUT_FILE_MATROSKA_H

#include "media/input/file/container.h"

/* By the kind of track, and its position among those of its kind. */
struct matroska_tracks {
    bool is_disabled[FILE_TRACKS][FILE_STREAMS_MAX];
};
/* Tracks that can't be read count as enabled. */
struct matroska_tracks matroska_read_tracks(const struct file_source *source);

#endif
