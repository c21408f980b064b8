#include "media/av.h"

int ffmpeg_failed(struct error *err, int av, const char *what)
{
    char text[AV_ERROR_MAX_STRING_SIZE] = {0};
    (void)av_strerror(av, text, sizeof(text));
    return error_set(err, av == AVERROR(ENOMEM) ? WEIR_ENOMEM : WEIR_EPROTO, "%s: %s", what, text);
}

#ifdef AV_FRAME_FLAG_KEY

bool ffmpeg_is_key(const AVFrame *picture)
{
    return (picture->flags & AV_FRAME_FLAG_KEY) != 0;
}

bool ffmpeg_is_interlaced(const AVFrame *picture)
{
    return (picture->flags & AV_FRAME_FLAG_INTERLACED) != 0;
}

bool ffmpeg_is_top_field_first(const AVFrame *picture)
{
    return (picture->flags & AV_FRAME_FLAG_TOP_FIELD_FIRST) != 0;
}

#else

bool ffmpeg_is_key(const AVFrame *picture)
{
    return picture->key_frame != 0;
}

bool ffmpeg_is_interlaced(const AVFrame *picture)
{
    return picture->interlaced_frame != 0;
}

bool ffmpeg_is_top_field_first(const AVFrame *picture)
{
    return picture->top_field_first != 0;
}

#endif
