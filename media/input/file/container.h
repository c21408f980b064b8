/* Reads the packets of all streams of a file with libavformat. A stream has the same index in each
 * reading. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_CONTAINER_H
#define MEDIA_INPUT_FILE_CONTAINER_H

#include "media/input/file/mp4_pcm.h"

#define FILE_STREAMS_MAX 100
#define FILE_JOINS_MAX   256
#define FILE_TIME_MAX    (INT64_C(1) << 50) /* sums of such times can't overflow */

enum file_track { FILE_VIDEO, FILE_AUDIO, FILE_TRACKS };

/* The ascending offsets at which another stream continues the video. libavformat holds a stream's
 * last frames until the input ends, so the input pauses there. */
struct file_joins {
    unsigned n;
    int64_t offsets[FILE_JOINS_MAX];
};

struct file_container {
    const struct file_source *source;
    uint64_t start, position; /* the second counts from the first */
    struct mp4_patches patches;
    struct file_joins joins;
    unsigned next_join;
    AVIOContext *io;
    AVFormatContext *format;
    AVPacket *packet;
    bool has_ended, has_failed; /* the second: errors have ended it early */
    unsigned suspect_packets;   /* above 0: the demuxer has just met damaged bytes */
};

/* `joins` may be NULL. Close it, also after an error. FILE_REFUSED, WEIR_ENOMEM. */
int file_container_open(struct file_container *c, const struct file_source *source,
                        const struct file_joins *joins, struct error *err);
void file_container_close(struct file_container *c); /* safe on zeroed memory */
/* 1: c->packet is the next one; 0: the file has ended; WEIR_ENOMEM. */
int file_container_next(struct file_container *c);
/* `names` are those of demuxers, with commas between them. */
bool file_container_is(const struct file_container *c, const char *names);
/* MPEG-TS and similar formats can be cut and joined at any byte. */
bool file_container_is_stream(const struct file_container *c);

int64_t file_ticks(int64_t time, AVRational base);
/* "": there is none. */
const char *file_tag(const AVDictionary *tags, const char *key);

#endif
