#include "media/image/picture_frame.h"

#include <math.h>
#include <string.h>

#include <libavutil/display.h>
#include <libswscale/swscale.h>

#define PIXELS_MAX 50000000

enum AVCodecID picture_kind(const uint8_t *d, size_t n)
{
    if (n > 12 && memcmp(d, "\xff\xd8\xff", 3) == 0) {
        return AV_CODEC_ID_MJPEG;
    }
    if (n > 12 && memcmp(d, "\x89PNG\r\n\x1a\n", 8) == 0) {
        return AV_CODEC_ID_PNG;
    }
    if (n > 12 && memcmp(d, "RIFF", 4) == 0 && memcmp(d + 8, "WEBP", 4) == 0) {
        return AV_CODEC_ID_WEBP;
    }
    return n > 12 && memcmp(d, "GIF8", 4) == 0 ? AV_CODEC_ID_GIF : AV_CODEC_ID_NONE;
}

AVFrame *picture_decode(const uint8_t *data, size_t n, bool *ret_big)
{
    enum AVCodecID id = picture_kind(data, n);
    const AVCodec *codec = id != AV_CODEC_ID_NONE ? avcodec_find_decoder(id) : NULL;
    AVCodecContext *c = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    AVPacket *packet = av_packet_alloc();
    AVFrame *frame = av_frame_alloc();
    bool good = false;
    if (c != NULL && packet != NULL && frame != NULL && av_new_packet(packet, (int)n) == 0) {
        memcpy(packet->data, data, n);
        c->max_pixels = PIXELS_MAX;
        c->thread_count = 1;
        good = avcodec_open2(c, codec, NULL) == 0 && avcodec_send_packet(c, packet) == 0 &&
               avcodec_send_packet(c, NULL) == 0 && avcodec_receive_frame(c, frame) == 0 &&
               frame->width > 0 && frame->height > 0;
        *ret_big = !good && (int64_t)c->width * c->height > PIXELS_MAX;
    }
    av_packet_free(&packet);
    avcodec_free_context(&c);
    if (!good) {
        av_frame_free(&frame);
    }
    return frame;
}

int picture_turns(const AVFrame *f)
{
    const AVFrameSideData *side = av_frame_get_side_data(f, AV_FRAME_DATA_DISPLAYMATRIX);
    double degrees = side != NULL ? av_display_rotation_get((const int32_t *)side->data) : 0;
    return isnan(degrees) ? 0 : (int)((360 + 45 - degrees) / 90) % 4;
}

bool picture_scale(const AVFrame *from, AVFrame *to)
{
    struct SwsContext *sws =
        sws_getContext(from->width, from->height, (enum AVPixelFormat)from->format, to->width,
                       to->height, (enum AVPixelFormat)to->format, SWS_AREA, NULL, NULL, NULL);
    bool good = sws != NULL && sws_scale(sws, (const uint8_t *const *)from->data, from->linesize, 0,
                                         from->height, to->data, to->linesize) == to->height;
    sws_freeContext(sws);
    return good;
}

AVFrame *picture_frame_new(int width, int height, enum AVPixelFormat format)
{
    AVFrame *f = av_frame_alloc();
    if (f != NULL) {
        f->width = width;
        f->height = height;
        f->format = format;
        if (av_frame_get_buffer(f, 0) < 0) {
            av_frame_free(&f);
        }
    }
    return f;
}

/* --- Encoding --- */

/* NULL: FFmpeg lacks it, or there is no memory. */
static AVCodecContext *encoder_for(const char *name, const AVFrame *f, int quality)
{
    const AVCodec *codec = avcodec_find_encoder_by_name(name);
    AVCodecContext *c = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (c != NULL) {
        c->width = f->width;
        c->height = f->height;
        c->pix_fmt = (enum AVPixelFormat)f->format;
        c->time_base = (AVRational){1, 100};
        c->global_quality = quality * FF_QP2LAMBDA;
        c->thread_count = 1;
    }
    return c;
}

/* Frees the encoder, which returns the whole file at the end. */
static int encode(AVCodecContext *c, struct picture_frames frames, size_t max, struct bytes *out)
{
    AVPacket *packet = av_packet_alloc();
    bool good = packet != NULL && avcodec_open2(c, NULL, NULL) == 0;
    for (unsigned i = 0; good && i < frames.n; i += frames.step) {
        good = avcodec_send_frame(c, frames.all[i]) == 0;
    }
    int rc = WEIR_ENOMEM;
    if (good && avcodec_send_frame(c, NULL) == 0 && avcodec_receive_packet(c, packet) == 0) {
        bytes_reset(out);
        bytes_put(out, packet->data, (size_t)packet->size);
        rc = (size_t)packet->size > max ? WEIR_ETOOBIG : bytes_error(out);
    }
    av_packet_free(&packet);
    avcodec_free_context(&c);
    return rc;
}

int picture_encode_jpeg(AVFrame *f, int quality, struct bytes *out)
{
    AVCodecContext *c = encoder_for("mjpeg", f, quality);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->flags |= AV_CODEC_FLAG_QSCALE;
    f->quality = c->global_quality;
    f->pts = 0;
    return encode(c, (struct picture_frames){&f, 1, 1}, SIZE_MAX, out);
}

int picture_encode_webp(const char *encoder, struct picture_frames frames, int quality, size_t max,
                        struct bytes *out)
{
    AVCodecContext *c = encoder_for(encoder, frames.all[0], quality);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->compression_level = 2;
    return encode(c, frames, max, out);
}
