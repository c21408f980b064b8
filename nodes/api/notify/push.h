/* One attempt to deliver a web push, as a transfer. Loop thread. */
#ifndef NODES_API_NOTIFY_PUSH_H
#define NODES_API_NOTIFY_PUSH_H

#include "net/push_crypto.h"
#include "nodes/api/mail/delivery.h"

/* Identifies this cluster to push services. NULL: out of memory. */
struct push_sender *push_sender_new(const struct api *api);
/* The permanent key has become known. False: out of memory. */
bool push_sender_rekey(struct push_sender *sender, const struct seal *seal);
void push_sender_free(struct push_sender *sender); /* may be NULL */
/* The public key for subscriptions, in base64url. */
const char *push_sender_key(const struct push_sender *sender);

struct push {
    const char *endpoint, *text;
    const struct push_keys *keys;
    const char *topic; /* up to 32 characters of base64url: replaces an undelivered push */
};
/* NULL: out of memory. */
struct transfer *push_transfer(const struct push_sender *sender, struct transfer_lane *lane,
                               const struct push *push);

#endif
