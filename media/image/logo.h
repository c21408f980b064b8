/* The logo of a site. `weir logo` converts it in its sandbox, like `weir picture`. */
#ifndef MEDIA_IMAGE_LOGO_H
#define MEDIA_IMAGE_LOGO_H

#include "base/bytes.h"

#define LOGO_SIDE       256         /* pixels */
#define LOGO_RESULT_MAX (46u << 10) /* of each WebP; fits a record of the topic `private` */

/* A JPEG, PNG, WebP or GIF becomes a square WebP. It keeps its transparency, and nothing is cut
 * off. From a ratio of 3 to 2 on, a second WebP follows, in the logo's own proportions. Errors as
 * of picture_convert. */
int logo_convert(const uint8_t *data, size_t n, struct bytes *out);
/* Where the first WebP of such a result ends; at most n. */
size_t logo_square_size(const uint8_t *result, size_t n);

#endif
