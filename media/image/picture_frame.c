#include "media/image/picture_frame.h"

#include <string.h>

#include <libswscale/swscale.h>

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
