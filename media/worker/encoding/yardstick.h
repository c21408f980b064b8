/* A fixed piece of transcoding, whose CPU time compares machines: x264 encodes generated frames of
 * 720p, and FFmpeg decodes them again. It uses none of the worker's settings, so a cheaper worker
 * does not look like a faster machine. A change here needs a new cost `encoding_probe` in
 * `weir plan`. Works on the calling thread only. */
#ifndef MEDIA_WORKER_ENCODING_YARDSTICK_H
#define MEDIA_WORKER_ENCODING_YARDSTICK_H

#include "base/error.h"

#define YARDSTICK_FRAMES 10

struct yardstick;

int yardstick_new(struct yardstick **ret_yardstick, struct error *err);
void yardstick_free(struct yardstick *y); /* may be NULL */
/* Encodes and decodes YARDSTICK_FRAMES frames. Each call does the same work. */
int yardstick_run(struct yardstick *y, struct error *err);

#endif
