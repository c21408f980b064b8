/* Halves both sides of an 8-bit 4:2:0 frame: each sample becomes the mean of four. Pure. */
#ifndef MEDIA_WORKER_ENCODING_HALVE_H
#define MEDIA_WORKER_ENCODING_HALVE_H

#include "media/av.h"

/* The sides of `to` are even, and exactly half as long as those of `from`. */
void halve(const AVFrame *from, AVFrame *to);

#endif
