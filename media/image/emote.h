/* Emotes of channels. `weir emote` converts one in its sandbox, like `weir picture`. */
#ifndef MEDIA_IMAGE_EMOTE_H
#define MEDIA_IMAGE_EMOTE_H

#include "base/bytes.h"

#define EMOTE_RESULT_MAX (46u << 10)

/* A JPEG, PNG, WebP or GIF becomes a small WebP with its transparency. A GIF keeps its animation.
 * WEIR_EINVAL: it is none of them, or damaged. WEIR_ETOOBIG: more than 4096 by 4096 pixels or 200 frames, more than
 * four times as long as wide, or too much detail. */
int emote_convert(const uint8_t *data, size_t n, struct bytes *out);

#endif
