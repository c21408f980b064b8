/* Chooses the streams that become the recording's video and audio. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_SELECTION_H
#define MEDIA_INPUT_FILE_SELECTION_H

#include "media/input/file/inventory.h"

/* Arrays are by the index of the stream. */
struct file_selection {
    bool uses[FILE_TRACKS][FILE_STREAMS_MAX]; /* several streams of a track follow each other */
    struct file_joins joins;
    int cover;         /* -1: none */
    int right_channel; /* a mono stream, beside the used one as the left channel; -1: none */
    bool has_disabled[FILE_TRACKS];
    uint32_t n_left_out[FILE_TRACKS];
    uint8_t audio_numbers[FILE_STREAMS_MAX]; /* for the owner's choice; 0: none */
};

/* Without an inventory, it trusts the header. `audio_track` is that of struct file_job. */
struct file_selection file_select(const struct file_container *c,
                                  const struct file_inventory *inventory, unsigned audio_track);

#endif
