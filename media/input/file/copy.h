/* Takes a file's H.264 as it is, if every browser plays it so. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_COPY_H
#define MEDIA_INPUT_FILE_COPY_H

#include "media/input/file/demux.h"

#define COPY_DELAY_MAX 16

struct file_copy {
    const AVCodecParameters *parameters; /* of the first packet */
    int delay;                           /* in frames */
    AVCodecParserContext *parser;
    AVCodecContext *parser_codec;
    int order; /* the picture order count of the last frame */
    struct codec_video config;
    struct bytes sample;
    struct wire_video frame; /* the last one, with the file's times */
    uint64_t n_frames;
    int32_t key_composition;
    int64_t step;
    int64_t waiting[COPY_DELAY_MAX + 1]; /* times that are no decoding time yet, ascending */
};

void file_copy_init(struct file_copy *c);
void file_copy_close(struct file_copy *c);
/* Takes each packet from the first on. 1: c->frame is set; 0: the video must be encoded;
 * WEIR_ENOMEM. */
int file_copy_take(struct file_copy *c, const struct file_demux *d);

#endif
