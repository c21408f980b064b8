#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/common/role.h"

/* A delayed 401. */
struct refusal {
    struct env_timer timer;
    struct http_exchange *ex;
    const char *text;
};

static void refusal_free(struct refusal *r)
{
    env_timer_close(&r->timer);
    free(r);
}

static void on_due(struct env_timer *timer)
{
    struct refusal *r = timer->data;
    http_respond_text(r->ex, 401, "%s", r->text);
    refusal_free(r);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    (void)ex;
    refusal_free(data);
}

static void refuse(const struct node *node, struct http_exchange *ex, const char *text)
{
    uint64_t hold_us = auth_failed(node->auth, "http", http_peer(ex), text);
    struct refusal *r = hold_us > 0 ? calloc(1, sizeof(*r)) : NULL;
    if (r == NULL || env_timer_init(node->env, &r->timer) != 0) {
        free(r);
        http_respond_text(ex, 401, "%s", text);
        return;
    }
    r->timer.data = r;
    r->ex = ex;
    r->text = text;
    http_on_abort(ex, on_gone, r);
    env_timer_start(&r->timer, hold_us, on_due);
}

/* Hashes are compared, so that neither length nor content shows in the time it takes. */
static bool is_secret(const char *given, const char *secret)
{
    uint8_t want[crypto_generichash_BYTES], have[crypto_generichash_BYTES];
    crypto_generichash(want, sizeof(want), (const uint8_t *)secret, strlen(secret), NULL, 0);
    crypto_generichash(have, sizeof(have), (const uint8_t *)given, strlen(given), NULL, 0);
    return sodium_memcmp(want, have, sizeof(want)) == 0;
}

bool node_authorised(const struct node *node, struct http_exchange *ex)
{
    const struct config *config = node->config;
    const char *given = http_header(ex, "X-Weir-Secret");
    if (given != NULL && (is_secret(given, config->secret) ||
                          (given[0] != '\0' && is_secret(given, config->other_secret)))) {
        return true;
    }
    refuse(node, ex, given == NULL ? "X-Weir-Secret: missing" : "X-Weir-Secret: wrong");
    return false;
}
