#include "media/input/whip/ufrags.h"

#include "base/crc32c.h"

/* The checksum of the next ice-ufrag in SDP; 0: there is none. */
static uint32_t next_ufrag(struct cursor *c)
{
    static const char name[] = "a=ice-ufrag:";
    uint32_t sum = 0;
    for (size_t matched = 0; name[matched] != '\0' && cursor_ok(c);) {
        matched = cursor_u8(c) == (uint8_t)name[matched] ? matched + 1 : 0;
    }
    for (uint8_t byte = cursor_u8(c); byte > ' '; byte = cursor_u8(c)) {
        sum = crc32c(sum, &byte, 1);
    }
    return sum;
}

struct ufrags ufrags_of(const uint8_t *sdp, size_t len)
{
    struct ufrags found;
    struct cursor c;
    cursor_init(&c, sdp, len);
    for (unsigned i = 0; i < UFRAGS_MAX; i++) {
        found.sums[i] = next_ufrag(&c);
    }
    return found;
}

bool ufrags_are_changed(const struct ufrags *offered, const uint8_t *fragment, size_t len)
{
    uint32_t sum = ufrags_of(fragment, len).sums[0];
    for (unsigned i = 0; i < UFRAGS_MAX; i++) {
        if (offered->sums[i] == sum) {
            return false;
        }
    }
    return sum != 0;
}
