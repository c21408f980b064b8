/* A ticket proves to a parent that a request comes from a listed relay.
 *
 * Each relay derives a key pair from its token, and the list of relays holds the public keys. A
 * ticket is the child's name and a MAC over both names, under the pair's shared key. Only that
 * parent accepts it, and only while the child is listed. Pure; any thread. */
#ifndef NODES_UPSTREAM_TICKET_H
#define NODES_UPSTREAM_TICKET_H

#include <stdbool.h>
#include <stdint.h>

#include "config/config.h"

#define TICKET_HEADER   "X-Weir-Ticket"
#define TICKET_KEY_SIZE 32
#define TICKET_TEXT_MAX (CONFIG_NAME_MAX + 72)

struct ticket_keys {
    uint8_t public_key[TICKET_KEY_SIZE];
    uint8_t secret_key[TICKET_KEY_SIZE];
};

void ticket_keys_derive(const char *token, struct ticket_keys *ret_keys);

/* Child and parent get the same text, each from its own keys and the other's public key. It takes
 * about 0.1 ms, so callers keep the result. False: that public key is invalid. */
bool ticket_write(const struct ticket_keys *own, const uint8_t other_key[TICKET_KEY_SIZE],
                  const char *child, const char *parent, char ret_text[TICKET_TEXT_MAX]);
/* The name that a ticket claims. False: the text is no ticket of this version. */
bool ticket_child(const char *text, char ret_name[CONFIG_NAME_MAX]);
/* Compares in constant time. */
bool ticket_equals(const char *given, const char *expected);

#endif
