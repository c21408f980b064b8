/* Steps that pictures of users and emotes share. */
#ifndef MEDIA_IMAGE_PICTURE_FRAME_H
#define MEDIA_IMAGE_PICTURE_FRAME_H

#include <stdbool.h>

#include <libavcodec/avcodec.h>

/* JPEG, PNG, WebP or GIF; else AV_CODEC_ID_NONE. */
enum AVCodecID picture_kind(const uint8_t *data, size_t n);
/* To the size and format of `to`. */
bool picture_scale(const AVFrame *from, AVFrame *to);
AVFrame *picture_frame_new(int width, int height, enum AVPixelFormat format);

#endif
