/* The pure functions of net/ws.h. */
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "net/ws.h"

size_t ws_frame_header(uint8_t out[10], uint64_t n, bool text)
{
    out[0] = text ? 0x81 : 0x82;
    if (n < 126) {
        out[1] = (uint8_t)n;
        return 2;
    }
    if (n < 65536) {
        out[1] = 126;
        store_be16(out + 2, (uint16_t)n);
        return 4;
    }
    out[1] = 127;
    store_be64(out + 2, n);
    return 10;
}

const char *ws_handshake_error(const char *upgrade, const char *key, const char *version)
{
    if (upgrade == NULL || strcasecmp(upgrade, "websocket") != 0) {
        return "this is a WebSocket: send Upgrade: websocket";
    }
    if (version == NULL || strcmp(version, "13") != 0) {
        return "Sec-WebSocket-Version must be 13";
    }
    if (key == NULL || strlen(key) != 24) {
        return "Sec-WebSocket-Key must be 24 characters";
    }
    return NULL;
}

bool ws_protocol_offered(const char *offer, const char *protocol)
{
    size_t want = strlen(protocol);
    while (offer != NULL && *offer != '\0') {
        offer += strspn(offer, " \t,");
        size_t n = strcspn(offer, " \t,");
        if (n == want && memcmp(offer, protocol, n) == 0) {
            return true;
        }
        offer += n;
    }
    return false;
}
