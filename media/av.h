/* What the users of FFmpeg share. */
#ifndef MEDIA_AV_H
#define MEDIA_AV_H

#include <libavcodec/avcodec.h>
#include <libswscale/swscale.h>

#include "base/error.h"

/* Sets the text, and returns WEIR_ENOMEM or WEIR_EPROTO. */
int ffmpeg_failed(struct error *err, int av, const char *what);

#endif
