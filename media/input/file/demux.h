/* Reads the packets of a file's selected video and audio, from its start and on one timeline.
 * Several can read one file. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_DEMUX_H
#define MEDIA_INPUT_FILE_DEMUX_H

#include "media/input/file/selection.h"

struct file_demux {
    struct file_container container;
    struct file_selection selection;
    /* Optional. It gets each packet of any stream, unchanged. A negative result ends reading. */
    int (*observe)(void *data, const struct file_demux *d);
    void *observer;
    const AVStream *streams[FILE_TRACKS]; /* of the track's first packet; NULL: none yet */
    struct file_clock {
        bool has_begun;
        int64_t shift;     /* added to the file's timestamps */
        int64_t next, end; /* the expected dts, and the end of the presentation so far */
        int64_t stated, n_since,
            step; /* the last dts from the file; packets since; their distance */
    } clocks[FILE_TRACKS];
    /* The last packet. It always has pts and dts, in ticks and without the jumps of MPEG-TS. */
    AVPacket *packet;
    const AVStream *stream;
    enum file_track track;
    bool has_pts;       /* else that is an estimate */
    int64_t unreadable; /* ticks before it, in damaged bytes */
};

/* `selection` NULL: the caller sets it before reading. Close the demuxer, also after an error.
 * FILE_REFUSED, WEIR_ENOMEM. */
int file_demux_open(struct file_demux *d, const struct file_source *source,
                    const struct file_selection *selection, struct error *err);
void file_demux_close(struct file_demux *d); /* safe on zeroed memory */
/* FILE_TRACKS: of any track. 1: d->packet is the next one; 0: the file has ended; WEIR_ENOMEM. */
int file_demux_next(struct file_demux *d, enum file_track track);
/* NULL: none. */
const AVStream *file_demux_cover(const struct file_demux *d);

#endif
