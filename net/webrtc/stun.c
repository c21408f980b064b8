#include "net/webrtc/stun.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <string.h>
#include <zlib.h>

#include "base/bytes.h"
#include "net/digest.h"

#define HEADER_SIZE             20
#define ID_AT                   8
#define ATTRIBUTE_SIZE          4
#define MAC_SIZE                20
#define COOKIE                  0x2112a442U
#define FINGERPRINT_XOR         0x5354554eU
#define PEER_REFLEXIVE_PRIORITY 0x6e001effU

enum { BINDING_REQUEST = 0x0001, BINDING_SUCCESS = 0x0101 };
enum {
    USERNAME = 0x0006,
    MESSAGE_INTEGRITY = 0x0008,
    XOR_MAPPED_ADDRESS = 0x0020,
    PRIORITY = 0x0024,
    USE_CANDIDATE = 0x0025,
    FINGERPRINT = 0x8028,
    ICE_CONTROLLED = 0x8029,
};

static size_t padded(size_t size)
{
    return (size + 3) / 4 * 4;
}

static bool parse(uint16_t kind, const uint8_t *data, size_t len, struct stun_message *ret_message)
{
    struct stun_message message = {.data = data};
    struct cursor c;
    if (len < HEADER_SIZE || len > DATAGRAM_MAX || load_be16(data) != kind ||
        load_be16(data + 2) != len - HEADER_SIZE || load_be32(data + 4) != COOKIE) {
        return false;
    }
    cursor_init(&c, data, len);
    (void)cursor_take(&c, HEADER_SIZE);
    for (;;) {
        message.signed_len = c.pos;
        uint16_t type = cursor_be16(&c);
        size_t size = cursor_be16(&c);
        const uint8_t *value = cursor_take(&c, padded(size));
        if (!cursor_ok(&c)) {
            return false;
        }
        if (type == MESSAGE_INTEGRITY && size == MAC_SIZE &&
            (message.username != NULL || kind != BINDING_REQUEST)) {
            *ret_message = message;
            return true;
        }
        if (type == USERNAME) {
            message.username = value;
            message.username_len = size;
        }
        message.nominates |= type == USE_CANDIDATE;
    }
}

bool stun_parse(const uint8_t *data, size_t len, struct stun_message *ret_request)
{
    return parse(BINDING_REQUEST, data, len, ret_request);
}

bool stun_parse_answer(const uint8_t *data, size_t len, struct stun_message *ret_answer)
{
    return parse(BINDING_SUCCESS, data, len, ret_answer);
}

/* The signature covers a header whose length ends behind the signature. */
static bool sign(const uint8_t *message, size_t len, const char *password, uint8_t *ret_mac)
{
    uint8_t copy[DATAGRAM_MAX];
    memcpy(copy, message, len);
    store_be16(copy + 2, (uint16_t)(len - HEADER_SIZE + ATTRIBUTE_SIZE + MAC_SIZE));
    return digest_hmac_sha1(password, copy, len, ret_mac);
}

static bool is_signed_with(const struct stun_message *m, const char *password)
{
    uint8_t mac[MAC_SIZE];
    return sign(m->data, m->signed_len, password, mac) &&
           CRYPTO_memcmp(mac, m->data + m->signed_len + ATTRIBUTE_SIZE, MAC_SIZE) == 0;
}

bool stun_is_authentic(const struct stun_message *request, const char *ufrag, const char *password)
{
    size_t n = strlen(ufrag);
    return request->username_len > n && request->username[n] == ':' &&
           memcmp(request->username, ufrag, n) == 0 && is_signed_with(request, password);
}

bool stun_answers(const struct stun_message *answer, const uint8_t id[STUN_ID_SIZE],
                  const char *password)
{
    return CRYPTO_memcmp(answer->data + ID_AT, id, STUN_ID_SIZE) == 0 &&
           is_signed_with(answer, password);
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
    store_be16(message + 2, (uint16_t)(load_be16(message + 2) + padded(size) + ATTRIBUTE_SIZE));
    memset(at + ATTRIBUTE_SIZE, 0, padded(size));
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

static void begin(uint8_t *message, uint16_t kind, const uint8_t id[STUN_ID_SIZE])
{
    store_be16(message, kind);
    store_be16(message + 2, 0);
    store_be32(message + 4, COOKIE);
    memcpy(message + ID_AT, id, STUN_ID_SIZE);
}

/* Returns its length; 0: out of memory. */
static size_t finish(uint8_t *message, const char *password)
{
    size_t len = length_of(message);
    if (!sign(message, len, password, add_attribute(message, MESSAGE_INTEGRITY, MAC_SIZE))) {
        return 0;
    }
    len = length_of(message);
    uint8_t *checksum = add_attribute(message, FINGERPRINT, 4);
    store_be32(checksum, (uint32_t)crc32_z(0, message, len) ^ FINGERPRINT_XOR);
    return length_of(message);
}

size_t stun_respond(const struct stun_message *request, const struct datagram_path *from,
                    const char *password, uint8_t ret_response[STUN_RESPONSE_MAX])
{
    begin(ret_response, BINDING_SUCCESS, request->data + ID_AT);
    add_address(ret_response, from);
    return finish(ret_response, password);
}

bool stun_make_id(uint8_t ret_id[STUN_ID_SIZE])
{
    return RAND_bytes(ret_id, STUN_ID_SIZE) == 1;
}

size_t stun_check_size(size_t username_len)
{
    return STUN_CHECK_MAX - STUN_USERNAME_MAX + padded(username_len);
}

/* Its tie-breaker is 0. So a peer that also thinks that it is controlled takes control. */
size_t stun_check(const uint8_t id[STUN_ID_SIZE], const char *username, const char *password,
                  uint8_t ret_request[STUN_CHECK_MAX])
{
    const size_t len = strlen(username);
    assert(len <= STUN_USERNAME_MAX);
    begin(ret_request, BINDING_REQUEST, id);
    memcpy(add_attribute(ret_request, USERNAME, len), username, len);
    store_be32(add_attribute(ret_request, PRIORITY, sizeof(uint32_t)), PEER_REFLEXIVE_PRIORITY);
    (void)add_attribute(ret_request, ICE_CONTROLLED, sizeof(uint64_t));
    return finish(ret_request, password);
}
