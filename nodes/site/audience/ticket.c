#include "nodes/site/audience/ticket.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "base/bytes.h"

#define VERSION   1
#define MAC_SIZE  16
#define BYTES_MAX (AT_USER + NAME_LEN_MAX + MAC_SIZE)
#define ALPHABET  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define BASE64URL sodium_base64_VARIANT_URLSAFE_NO_PADDING

enum {
    AT_VERSION,
    AT_KIND,
    AT_TIER,
    AT_EXPIRES,
    AT_PAID = 11,
    AT_PROOF = 19,
    AT_EXTRA = 27,
    AT_USER = 35,
};

static_assert(sodium_base64_ENCODED_LEN(BYTES_MAX, BASE64URL) <= WATCH_TICKET_SIZE, "it fits");

static void sign(const char *secret, const char *channel, const uint8_t *bytes, size_t n,
                 uint8_t ret_mac[MAC_SIZE])
{
    static const uint8_t purpose[crypto_generichash_KEYBYTES] = "weir watch ticket";
    uint8_t key[crypto_generichash_KEYBYTES];
    crypto_generichash_state state;
    crypto_generichash(key, sizeof(key), (const uint8_t *)secret, strlen(secret), purpose,
                       sizeof(purpose));
    crypto_generichash_init(&state, key, sizeof(key), MAC_SIZE);
    crypto_generichash_update(&state, (const uint8_t *)channel, strlen(channel) + 1);
    crypto_generichash_update(&state, bytes, n);
    crypto_generichash_final(&state, ret_mac, MAC_SIZE);
    sodium_memzero(key, sizeof(key));
}

/* The MAC follows the n bytes. */
static bool is_signed(const char *secret, const char *channel, const uint8_t *bytes, size_t n)
{
    uint8_t mac[MAC_SIZE];
    sign(secret, channel, bytes, n, mac);
    return sodium_memcmp(mac, bytes + n, MAC_SIZE) == 0;
}

void watch_ticket_write(const struct config *config, const char *channel,
                        const struct watch_ticket *ticket, char ret_text[WATCH_TICKET_SIZE])
{
    uint8_t bytes[BYTES_MAX] = {
        [AT_VERSION] = VERSION, [AT_KIND] = (uint8_t)ticket->kind, [AT_TIER] = ticket->tier};
    size_t n = AT_USER + strlen(ticket->user);
    store_be64(bytes + AT_EXPIRES, (uint64_t)ticket->expires_ms);
    store_be64(bytes + AT_PAID, (uint64_t)ticket->paid_until_ms);
    store_be64(bytes + AT_PROOF, ticket->proof);
    store_be64(bytes + AT_EXTRA, ticket->extra);
    memcpy(bytes + AT_USER, ticket->user, n - AT_USER);
    sign(config->secret, channel, bytes, n, bytes + n);
    (void)sodium_bin2base64(ret_text, WATCH_TICKET_SIZE, bytes, n + MAC_SIZE, BASE64URL);
}

bool watch_ticket_read(const struct config *config, const char *channel, const char *text,
                       int64_t now_ms, struct watch_ticket *ret_ticket)
{
    uint8_t bytes[BYTES_MAX];
    size_t n = 0;
    /* libsodium reads some bytes outside ASCII as '_'. */
    if (text[strspn(text, ALPHABET)] != '\0' ||
        sodium_base642bin(bytes, sizeof(bytes), text, strnlen(text, WATCH_TICKET_SIZE), NULL, &n,
                          NULL, BASE64URL) != 0 ||
        n < AT_USER + MAC_SIZE || bytes[AT_VERSION] != VERSION) {
        return false;
    }
    n -= MAC_SIZE;
    bool has_other = config->other_secret[0] != '\0';
    if (!is_signed(config->secret, channel, bytes, n) &&
        !(has_other && is_signed(config->other_secret, channel, bytes, n))) {
        return false;
    }
    *ret_ticket = (struct watch_ticket){.kind = (enum watch_ticket_kind)bytes[AT_KIND],
                                        .expires_ms = (int64_t)load_be64(bytes + AT_EXPIRES),
                                        .proof = load_be64(bytes + AT_PROOF),
                                        .extra = load_be64(bytes + AT_EXTRA),
                                        .tier = bytes[AT_TIER],
                                        .paid_until_ms = (int64_t)load_be64(bytes + AT_PAID)};
    memcpy(ret_ticket->user, bytes + AT_USER, n - AT_USER);
    return now_ms < ret_ticket->expires_ms;
}

uint64_t watch_ticket_login(const struct watch_ticket *ticket)
{
    return ticket->kind == WATCH_TICKET_LOGIN ? ticket->proof : ticket->login;
}
