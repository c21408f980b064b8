/* What the users of FFmpeg share. */
#ifndef MEDIA_AV_H
#define MEDIA_AV_H

#include <libavcodec/avcodec.h>
#include <libswscale/swscale.h>
#include <stdbool.h>

#include "base/error.h"

/* Sets the text, and returns WEIR_ENOMEM or WEIR_EPROTO. */
int ffmpeg_failed(struct error *err, int av, const char *what);

/* `codec` may be NULL, and `len` 0. NULL: it can't be opened. */
AVCodecContext *ffmpeg_sound_decoder(const AVCodec *codec, const uint8_t *config, size_t len);
/* The same for a codec whose frames do not name their format, such as G.711. */
AVCodecContext *ffmpeg_pcm_decoder(const AVCodec *codec, int sample_rate, int channels);
/* False: the bytes give no frame. */
bool ffmpeg_decode(AVCodecContext *decoder, const uint8_t *data, size_t len, AVFrame *ret_frame);

/* Of a decoded picture. FFmpeg 6.1 replaced the members of AVFrame for these by flags. */
bool ffmpeg_is_key(const AVFrame *picture);
bool ffmpeg_is_interlaced(const AVFrame *picture);
bool ffmpeg_is_top_field_first(const AVFrame *picture);
void ffmpeg_set_interlaced(AVFrame *picture, bool is_interlaced);

#endif
