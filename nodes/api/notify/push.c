/* A web push as a transfer to the browser's push service (RFC 8030, 8291, 8292). */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/notify/push.h"
#include "nodes/api/notify/push_host.h"
#include "nodes/api/site.h"

#define TTL_S   3600 /* a push service drops an older notification */
#define TOKEN_S 43200

struct push_sender {
    const struct node *node;
    uint8_t secret[PUSH_SECRET_SIZE];
    char point[2 * PUSH_POINT_SIZE];
    char contact[CONFIG_URL_MAX + 8]; /* whom push services ask when something goes wrong */
};

/* The context of a transfer. */
struct sealing {
    struct push_sender sender;
    struct push_url url;
    struct push_keys keys;
    bool allowed;
    int64_t now_s;
    char text[];
};

/* The key follows from the permanent key of hashes: browsers have subscribed with it. */
bool push_sender_rekey(struct push_sender *s, const struct seal *seal)
{
    char purpose[] = "web push 0";
    uint8_t point[PUSH_POINT_SIZE];
    EVP_PKEY *key = NULL;
    /* One number in 2^32 is too high for the curve. */
    for (unsigned i = 0; i < 4 && key == NULL; i++) {
        purpose[sizeof(purpose) - 2] = (char)('0' + i);
        crypto_generichash(s->secret, sizeof(s->secret), (const uint8_t *)purpose, sizeof(purpose),
                           seal->hash_key, sizeof(seal->hash_key));
        key = push_key_from(s->secret);
    }
    bool derived = key != NULL && push_key_point(key, point);
    EVP_PKEY_free(key);
    if (derived) {
        (void)sodium_bin2base64(s->point, sizeof(s->point), point, sizeof(point),
                                sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    }
    return derived;
}

struct push_sender *push_sender_new(const struct api *api)
{
    char url[CONFIG_URL_MAX];
    struct push_sender *s = calloc(1, sizeof(*s));
    if (s == NULL || !push_sender_rekey(s, &api->seal)) {
        free(s);
        return NULL;
    }
    s->node = api->node;
    site_url(api->node, url);
    if (api->node->config->mail_from[0] != '\0') {
        (void)snprintf(s->contact, sizeof(s->contact), "mailto:%s", api->node->config->mail_from);
    } else if (strncmp(url, "https:", strlen("https:")) == 0) {
        (void)snprintf(s->contact, sizeof(s->contact), "%s", url);
    }
    return s;
}

void push_sender_free(struct push_sender *s)
{
    free(s);
}

const char *push_sender_key(const struct push_sender *s)
{
    return s->point;
}

/* On the transfers' thread. */
static bool sign_and_encrypt(struct transfer *t)
{
    struct sealing *s = t->context;
    char token[PUSH_TOKEN_MAX] = "";
    EVP_PKEY *key = s->allowed ? push_key_from(s->sender.secret) : NULL;
    bool made = key != NULL &&
                push_token(key, s->url.origin, s->now_s + TOKEN_S, s->sender.contact, token) &&
                push_encrypt(&s->keys, s->text, strlen(s->text), &t->body);
    EVP_PKEY_free(key);
    sodium_memzero(s->sender.secret, sizeof(s->sender.secret));
    transfer_header(t, "Authorization: vapid t=%s, k=%s", token, s->sender.point);
    return made;
}

struct transfer *push_transfer(const struct push_sender *sender, struct transfer_lane *lane,
                               const struct push *push)
{
    const struct config *config = sender->node->config;
    struct transfer *t = transfer_new(lane, sizeof(struct sealing) + strlen(push->text) + 1);
    if (t == NULL) {
        return NULL;
    }
    struct sealing *s = t->context;
    s->sender = *sender;
    s->keys = *push->keys;
    s->now_s = env_wall_ms(sender->node->env) / 1000;
    s->allowed = push_url_problem(config->push_hosts, push->endpoint, &s->url) == NULL;
    memcpy(s->text, push->text, strlen(push->text));
    (void)snprintf(t->url, sizeof(t->url), "%s", push->endpoint);
    t->public_only = !s->url.named;
    t->direct = true;
    t->ca = config->push_ca;
    t->prepare = sign_and_encrypt;
    transfer_header(t, "TTL: %d", TTL_S);
    transfer_header(t, "Urgency: high");
    transfer_header(t, "Topic: %s", push->topic);
    transfer_header(t, "Content-Encoding: aes128gcm");
    transfer_header(t, "Content-Type: application/octet-stream");
    return t;
}
