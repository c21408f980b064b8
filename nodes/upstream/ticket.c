/* Format: "1." MAC "." CHILD
 *
 *     MAC   64 hexadecimal digits: BLAKE2b-256 of "weir ticket 1", CHILD and PARENT, each with its
 *           zero byte, keyed with the pair's X25519 secret */
#include "nodes/upstream/ticket.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define VERSION    "1."
#define MAC_SIZE   32
#define MAC_DIGITS 64
#define NAME_AT    (sizeof(VERSION) - 1 + MAC_DIGITS + 1)

static void hash_text(crypto_generichash_state *state, const char *text)
{
    crypto_generichash_update(state, (const uint8_t *)text, strlen(text) + 1);
}

/* The purpose keeps the key apart from the token's hash in the log. */
void ticket_keys_derive(const char *token, struct ticket_keys *ret_keys)
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, TICKET_KEY_SIZE);
    hash_text(&state, "weir ticket key");
    hash_text(&state, token);
    crypto_generichash_final(&state, ret_keys->secret_key, TICKET_KEY_SIZE);
    crypto_scalarmult_base(ret_keys->public_key, ret_keys->secret_key);
}

bool ticket_write(const struct ticket_keys *own, const uint8_t other_key[TICKET_KEY_SIZE],
                  const char *child, const char *parent, char ret_text[TICKET_TEXT_MAX])
{
    uint8_t shared[crypto_scalarmult_BYTES];
    uint8_t mac[MAC_SIZE];
    char digits[MAC_DIGITS + 1];
    if (crypto_scalarmult(shared, own->secret_key, other_key) != 0) {
        return false;
    }
    crypto_generichash_state state;
    crypto_generichash_init(&state, shared, sizeof(shared), sizeof(mac));
    hash_text(&state, "weir ticket 1");
    hash_text(&state, child);
    hash_text(&state, parent);
    crypto_generichash_final(&state, mac, sizeof(mac));
    sodium_memzero(shared, sizeof(shared));
    sodium_bin2hex(digits, sizeof(digits), mac, sizeof(mac));
    (void)snprintf(ret_text, TICKET_TEXT_MAX, VERSION "%s.%s", digits, child);
    return true;
}

bool ticket_child(const char *text, char ret_name[CONFIG_NAME_MAX])
{
    size_t len = strlen(text);
    if (len <= NAME_AT || len - NAME_AT >= CONFIG_NAME_MAX ||
        strncmp(text, VERSION, strlen(VERSION)) != 0 || text[NAME_AT - 1] != '.') {
        return false;
    }
    memcpy(ret_name, text + NAME_AT, len - NAME_AT + 1);
    return true;
}

bool ticket_equals(const char *given, const char *expected)
{
    size_t len = strlen(expected);
    return len > 0 && strlen(given) == len && sodium_memcmp(given, expected, len) == 0;
}
