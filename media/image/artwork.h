/* A channel's avatar, banner and offline picture. Sandboxed processes convert them as
 * `weir picture` does (picture.h). */
#ifndef MEDIA_IMAGE_ARTWORK_H
#define MEDIA_IMAGE_ARTWORK_H

#include "base/bytes.h"

#define ARTWORK_RESULT_MAX (46U << 10) /* fits a record of the topic `private` */
/* Of an offline picture, and of the thumbnail of a recording. */
#define ARTWORK_SCREEN_WIDTH  1280
#define ARTWORK_SCREEN_HEIGHT 720

/* The middle of a JPEG, PNG, WebP or GIF becomes a WebP of 1600 by 320, or of 1280 by 720 pixels. A
 * picture with very much detail gets smaller. WEIR_EINVAL: it is none, or damaged; WEIR_ETOOBIG:
 * more than 50 megapixels, or more than twelve times as long as wide. */
int artwork_convert_banner(const uint8_t *data, size_t n, struct bytes *out);
int artwork_convert_offline(const uint8_t *data, size_t n, struct bytes *out);
/* The same with 192 by 192 pixels. */
int artwork_convert_avatar(const uint8_t *data, size_t n, struct bytes *out);
/* The same without cutting or enlarging it. Its longer side gets at most `side` pixels. */
int artwork_convert_whole(const uint8_t *data, size_t n, int side, struct bytes *out);

#endif
