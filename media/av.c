#include "media/av.h"

int ffmpeg_failed(struct error *err, int av, const char *what)
{
    char text[AV_ERROR_MAX_STRING_SIZE] = {0};
    (void)av_strerror(av, text, sizeof(text));
    return error_set(err, av == AVERROR(ENOMEM) ? WEIR_ENOMEM : WEIR_EPROTO, "%s: %s", what, text);
}
