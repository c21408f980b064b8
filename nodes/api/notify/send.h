/* Sends notifications to push services and to mail.server, many at once, on one thread that reuses
 * its connections. Loop thread. */
#ifndef NODES_API_NOTIFY_SEND_H
#define NODES_API_NOTIFY_SEND_H

#include "nodes/api/notify/user.h"

/* At once; more wait. Mail servers limit the connections of a client. */
#define NOTIFY_PUSHES_MAX 64
#define NOTIFY_MAILS_MAX  4

enum notify_result {
    NOTIFY_SENT,
    NOTIFY_GONE,    /* the browser has no such subscription any more */
    NOTIFY_REFUSED, /* permanently */
    NOTIFY_LATER    /* no answer, or asked to wait */
};

/* One notification. The caller fills in the first part and keeps it, with everything it points to,
 * until `done`. */
struct notify_message {
    void *data;
    void (*done)(struct notify_message *message, enum notify_result result);
    const char *to;   /* endpoint or e-mail address */
    const char *text; /* plain text of a push, or a whole mail */
    size_t n;
    bool is_mail;
    struct push_keys keys; /* of a push */
    const char *topic;     /* up to 32 characters of base64url: replaces an undelivered push */
    int64_t now_s;
    /* Out */
    uint32_t wait_s; /* NOTIFY_LATER: the service asked for this pause; 0: it did not */
    /* Internals */
    struct list link;
    struct notify_send *send;
    void *curl, *headers;
    struct bytes body;
    size_t at, received;
    struct push_url url;
    enum notify_result result;
};

struct notify_send;
int notify_send_new(struct api *api, struct notify_send **ret_send, struct error *err);
/* Ends transfers in progress; their `done` does not run. May be NULL. */
void notify_send_free(struct notify_send *send);
void notify_send_start(struct notify_send *send, struct notify_message *message);
/* The public key for subscriptions, in base64url. */
const char *notify_send_key(const struct notify_send *send);

#endif
