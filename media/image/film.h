/* The scaled frames of a picture that may be animated. Inside the sandbox. */
#ifndef MEDIA_IMAGE_FILM_H
#define MEDIA_IMAGE_FILM_H

#include "media/image/picture_frame.h"

#define FILM_FRAMES_MAX 300
#define FILM_PIXELS_MAX (4096 * 4096) /* of the input */

struct film_size {
    int width, height;
};

/* The caller sets the first three members, and zeroes the others. */
struct film {
    unsigned frames_max;
    int ratio_max;                                    /* of the longer side to the shorter one */
    struct film_size (*scale)(int width, int height); /* of the first frame */
    AVFrame *frames[FILM_FRAMES_MAX];                 /* times in hundredths of a second */
    unsigned n;
    int64_t end;
};

/* Errors: WEIR_EINVAL for a damaged picture, WEIR_ETOOBIG beyond a limit, and WEIR_ENOMEM. */

/* Adds all frames of a GIF, or the one of a JPEG, PNG or still WebP. */
int film_decode(struct film *film, const uint8_t *data, size_t n);
/* Adds a scaled copy, which is shown for `delay` hundredths of a second. */
int film_add(struct film *film, const AVFrame *frame, int delay);
/* Writes a WebP with every step-th frame. */
int film_encode(const struct film *film, int quality, unsigned step, size_t max, struct bytes *out);
void film_close(struct film *film);

#endif
