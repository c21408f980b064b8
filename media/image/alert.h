/* The image of an alert. `weir alert-image` converts one in its sandbox, like `weir picture`. */
#ifndef MEDIA_IMAGE_ALERT_H
#define MEDIA_IMAGE_ALERT_H

#include "base/bytes.h"

#define ALERT_IMAGE_RESULT_MAX (552U << 10)

/* A JPEG, PNG, WebP or GIF becomes a WebP with its shape and transparency. A GIF or WebP keeps its
 * animation. WEIR_EINVAL: it is none of them, or damaged. WEIR_ETOOBIG: more than 300 frames, more
 * than twelve times as long as wide, or too many pixels. */
int alert_image_convert(const uint8_t *data, size_t n, struct bytes *out);

#endif
