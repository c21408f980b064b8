/* Steps that pictures of users, emotes and artwork share. */
#ifndef MEDIA_IMAGE_PICTURE_FRAME_H
#define MEDIA_IMAGE_PICTURE_FRAME_H

#include <stdbool.h>

#include <libavcodec/avcodec.h>

#include "base/bytes.h"
#include "base/error.h"

/* JPEG, PNG, WebP or GIF; else AV_CODEC_ID_NONE. */
enum AVCodecID picture_kind(const uint8_t *data, size_t n);
/* The first picture. NULL: there is none; *ret_big then says if it has over 50 megapixels. */
AVFrame *picture_decode(const uint8_t *data, size_t n, bool *ret_big);
/* Quarter turns clockwise that a camera asks for. */
int picture_turns(const AVFrame *f);
/* To the size and format of `to`. */
bool picture_scale(const AVFrame *from, AVFrame *to);
AVFrame *picture_frame_new(int width, int height, enum AVPixelFormat format);

struct picture_frames {
    AVFrame *const *all; /* times in hundredths of a second */
    unsigned n, step;    /* every step-th one is used */
};
/* These replace the contents of `out`. WEIR_ENOMEM; WEIR_ETOOBIG: more than `max` bytes. */
int picture_encode_jpeg(AVFrame *f, int quality, struct bytes *out);
int picture_encode_webp(const char *encoder, struct picture_frames frames, int quality, size_t max,
                        struct bytes *out);

#endif
