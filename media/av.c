#include "media/av.h"

int ffmpeg_failed(struct error *err, int av, const char *what)
{
    char text[AV_ERROR_MAX_STRING_SIZE] = {0};
    (void)av_strerror(av, text, sizeof(text));
    return error_set(err, av == AVERROR(ENOMEM) ? WEIR_ENOMEM : WEIR_EPROTO, "%s: %s", what, text);
}

int ffmpeg_scale(struct SwsContext **scaler, const AVFrame *from, AVFrame *to)
{
    *scaler = sws_getCachedContext(*scaler, from->width, from->height,
                                   (enum AVPixelFormat)from->format, to->width, to->height,
                                   (enum AVPixelFormat)to->format, SWS_BILINEAR, NULL, NULL, NULL);
    if (*scaler == NULL) {
        return AVERROR(ENOMEM);
    }
    return sws_scale(*scaler, (const uint8_t *const *)from->data, from->linesize, 0, from->height,
                     to->data, to->linesize);
}
