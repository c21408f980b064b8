#include "net/webrtc/stun.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <string.h>
#include <zlib.h>

#include "base/bytes.h"

#define HEADER_SIZE     20
#define ATTRIBUTE_SIZE  4
#define MAC_SIZE        20
#define COOKIE          0x2112a442U
#define FINGERPRINT_XOR 0x5354554eU

enum { BINDING_REQUEST = 0x0001, BINDING_SUCCESS = 0x0101 };
enum {
    USERNAME = 0x0006,
    MESSAGE_INTEGRITY = 0x0008,
    XOR_MAPPED_ADDRESS = 0x0020,
    USE_CANDIDATE = 0x0025,
    FINGERPRINT = 0x8028,
};

bool stun_parse(const uint8_t *data, size_t len, struct stun_request *ret_request)
{
    struct stun_request request = {.data = data};
    struct cursor c;
    if (len < HEADER_SIZE || len > DATAGRAM_MAX || load_be16(data) != BINDING_REQUEST ||
        load_be16(data + 2) != len - HEADER_SIZE || load_be32(data + 4) != COOKIE) {
        return false;
    }
    cursor_init(&c, data, len);
    (void)cursor_take(&c, HEADER_SIZE);
    for (;;) {
        request.signed_len = c.pos;
        uint16_t type = cursor_be16(&c);
        size_t size = cursor_be16(&c);
        const uint8_t *value = cursor_take(&c, (size + 3) / 4 * 4);
        if (!cursor_ok(&c)) {
            return false;
        }
        if (type == MESSAGE_INTEGRITY && size == MAC_SIZE && request.username != NULL) {
            *ret_request = request;
            return true;
        }
        if (type == USERNAME) {
            request.username = value;
            request.username_len = size;
        }
        request.nominates |= type == USE_CANDIDATE;
    }
}

/* The signature covers a header whose length ends behind the signature. */
static bool sign(const uint8_t *message, size_t len, const char *password, uint8_t *ret_mac)
{
    uint8_t copy[DATAGRAM_MAX];
    memcpy(copy, message, len);
    store_be16(copy + 2, (uint16_t)(len - HEADER_SIZE + ATTRIBUTE_SIZE + MAC_SIZE));
    return HMAC(EVP_sha1(), password, (int)strlen(password), copy, len, ret_mac, NULL) != NULL;
}

bool stun_is_authentic(const struct stun_request *request, const char *ufrag, const char *password)
{
    uint8_t mac[MAC_SIZE];
    size_t n = strlen(ufrag);
    return request->username_len > n && request->username[n] == ':' &&
           memcmp(request->username, ufrag, n) == 0 &&
           sign(request->data, request->signed_len, password, mac) &&
           CRYPTO_memcmp(mac, request->data + request->signed_len + ATTRIBUTE_SIZE, MAC_SIZE) == 0;
}

static size_t length_of(const uint8_t *message)
{
    return HEADER_SIZE + (size_t)load_be16(message + 2);
}

/* Returns the place of its value. */
static uint8_t *add_attribute(uint8_t *message, uint16_t type, size_t size)
{
    uint8_t *at = message + length_of(message);
    store_be16(at, type);
    store_be16(at + 2, (uint16_t)size);
    store_be16(message + 2, (uint16_t)(load_be16(message + 2) + size + ATTRIBUTE_SIZE));
    return at + ATTRIBUTE_SIZE;
}

static void add_address(uint8_t *message, const struct datagram_path *from)
{
    const uint8_t *address = (const uint8_t *)&from->peer.v4.sin_addr;
    size_t size = 4;
    if (from->peer.v4.sin_family == AF_INET6) {
        size = IN6_IS_ADDR_V4MAPPED(&from->peer.v6.sin6_addr) ? 4 : 16;
        address = from->peer.v6.sin6_addr.s6_addr + 16 - size;
    }
    uint8_t *value = add_attribute(message, XOR_MAPPED_ADDRESS, 4 + size);
    store_be16(value, size == 4 ? 1 : 2);
    store_be16(value + 2, (uint16_t)(ntohs(from->peer.v4.sin_port) ^ COOKIE >> 16));
    for (size_t i = 0; i < size; i++) {
        value[4 + i] = address[i] ^ message[4 + i];
    }
}

size_t stun_respond(const struct stun_request *request, const struct datagram_path *from,
                    const char *password, uint8_t ret_response[STUN_RESPONSE_MAX])
{
    uint8_t *out = ret_response;
    memcpy(out, request->data, HEADER_SIZE);
    store_be16(out, BINDING_SUCCESS);
    store_be16(out + 2, 0);
    add_address(out, from);
    size_t len = length_of(out);
    if (!sign(out, len, password, add_attribute(out, MESSAGE_INTEGRITY, MAC_SIZE))) {
        return 0;
    }
    len = length_of(out);
    uint8_t *checksum = add_attribute(out, FINGERPRINT, 4);
    store_be32(checksum, (uint32_t)crc32_z(0, out, len) ^ FINGERPRINT_XOR);
    return length_of(out);
}
