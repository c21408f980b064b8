/* Decodes one track of a file, across changes of its stream, its codec or their parameters. It
 * skips and reports what can't be decoded. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_DECODER_H
#define MEDIA_INPUT_FILE_DECODER_H

#include "media/input/file/losses.h"

struct file_decoder;

struct file_decoder_options {
    struct file_demux *demux; /* it has just been opened */
    enum file_track track;
    /* Earlier packets are skipped, and video then up to a key frame. INT64_MIN: none. */
    int64_t from;
    bool has_ascending_pts;          /* as in struct file_survey */
    struct file_loss_report *losses; /* may be NULL */
    bool only_checks;                /* the pixels of its frames may be wrong, which is faster */
};

/* WEIR_ENOMEM. */
int file_decoder_new(const struct file_decoder_options *options, struct file_decoder **ret_decoder);
void file_decoder_free(struct file_decoder *d); /* may be NULL */
/* 1: `frame` is the next one, and its pts is in ticks; 0: the track has ended; WEIR_ENOMEM. */
int file_decoder_next(struct file_decoder *d, AVFrame *frame);

/* Its frames have times in ticks. FILE_REFUSED, WEIR_ENOMEM. */
int file_codec_open(const AVStream *stream, AVCodecContext **ret_codec, struct error *err);
/* `cover` may be NULL. 1: `frame` has the image; 0: it can't be decoded; WEIR_ENOMEM. */
int file_cover_decode(const AVStream *cover, AVFrame *frame);

#endif
