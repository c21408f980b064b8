/* Motion-adaptive deinterlacing, at the same frame rate. Still areas keep the lines of both fields.
 * In moving areas, those of the second field are interpolated.
 *
 * FFmpeg's deinterlacers are in libavfilter, which would add a quarter to the container image.
 * Pure. */
#ifndef MEDIA_WORKER_ENCODING_DEINTERLACE_H
#define MEDIA_WORKER_ENCODING_DEINTERLACE_H

#include "media/av.h"

/* True for an interlaced frame whose samples are bytes or 16-bit words. */
bool deinterlace_applies(const AVFrame *frame);
/* Replaces the contents of `to`. `previous` may be empty, or have another format. Negative: an
 * error of FFmpeg. */
int deinterlace(const AVFrame *previous, const AVFrame *frame, AVFrame *to);

#endif
