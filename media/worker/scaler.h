/* Brings decoded pictures into the form that every player shows correctly: progressive, SDR, and
 * with the range of the target's format. Of an interlaced picture it uses the first field. Runs
 * inside the sandbox; one thread at a time. */
#ifndef MEDIA_WORKER_SCALER_H
#define MEDIA_WORKER_SCALER_H

#include "media/worker/encoding/lanczos.h"

/* Starts zeroed. */
struct scaler {
    struct lanczos lanczos;
    struct SwsContext *context; /* for frames that also need a conversion */
    struct scaler_input {
        int width, height, format, full_range, matrix;
    } input;       /* that the context was made for */
    AVFrame *deep; /* a scaled HDR picture */
    bool is_cheap; /* as for lanczos_run; the owner may set it before each frame */
};

void scaler_close(struct scaler *s);
/* To the size and format of `to`, which never change for a scaler. HDR needs YUV420P or NV12. Sets
 * the colour tags of `to`. Negative: an error of FFmpeg. */
int scaler_run(struct scaler *s, const AVFrame *from, AVFrame *to);

#endif
