/* Tells a restart of ICE from trickled candidates, by the values of a=ice-ufrag. It runs in the
 * node, so it copies nothing and keeps only checksums. Pure. */
#ifndef MEDIA_INPUT_WHIP_UFRAGS_H
#define MEDIA_INPUT_WHIP_UFRAGS_H

#include "base/bytes.h"

#define UFRAGS_MAX 4 /* each track of an offer may have its own */

struct ufrags {
    uint32_t sums[UFRAGS_MAX];
};

struct ufrags ufrags_of(const uint8_t *sdp, size_t len);
/* True when the fragment's first ufrag is none of the offer's. */
bool ufrags_are_changed(const struct ufrags *offered, const uint8_t *fragment, size_t len);

#endif
