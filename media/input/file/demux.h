/* Reads the packets of a file's main picture and sound, from its start. Several can read one file.
 * Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_DEMUX_H
#define MEDIA_INPUT_FILE_DEMUX_H

#include <libavcodec/avcodec.h>

#include "media/input/file/convert.h"
#include "media/input/libraries.h"

/* The code of an error whose text is that of a REFUSAL. */
#define FILE_REFUSED WEIR_EINVAL

#define FILE_STREAMS_MAX 100

enum file_track { FILE_VIDEO, FILE_AUDIO, FILE_TRACKS };

struct file_demux {
    const struct file_source *source;
    uint64_t position;
    AVIOContext *io;
    AVFormatContext *format;
    const AVStream *streams[FILE_TRACKS], *cover; /* NULL: none */
    bool has_disabled[FILE_TRACKS];               /* such streams are never used */
    struct file_clock {
        bool has_begun;
        int64_t shift, next;
    } clocks[FILE_TRACKS];
    /* The last packet. Its pts and duration are ticks, without the jumps of MPEG-TS. */
    AVPacket *packet;
    enum file_track track;
};

/* Close it, also after an error. FILE_REFUSED, WEIR_ENOMEM. */
int file_demux_open(struct file_demux *d, const struct file_source *source, struct error *err);
void file_demux_close(struct file_demux *d); /* safe on zeroed memory */
/* FILE_TRACKS: of any track. 1: d->packet is the next one; 0: the file has ended; WEIR_ENOMEM. */
int file_demux_next(struct file_demux *d, enum file_track track);
/* Its frames have times in ticks. FILE_REFUSED, WEIR_ENOMEM. */
int file_decoder_open(const AVStream *stream, AVCodecContext **ret_decoder, struct error *err);

#endif
