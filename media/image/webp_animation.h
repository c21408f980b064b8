/* Reads an animated WebP (RFC 9649), which libavcodec can't. Inside the sandbox. */
#ifndef MEDIA_IMAGE_WEBP_ANIMATION_H
#define MEDIA_IMAGE_WEBP_ANIMATION_H

#include "media/image/film.h"

bool webp_is_animated(const uint8_t *data, size_t n);
/* Adds all its frames. Errors as in film.h. */
int webp_decode_animation(struct film *film, const uint8_t *data, size_t n);

#endif
