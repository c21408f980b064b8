#include "nodes/api/webhooks/attempt.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/metrics.h"
#include "nodes/api/webhooks/address.h"

#define TIMEOUT_MS       15000
#define BODY_MAX         16384
#define HTTP_BAD_REQUEST 400
#define HTTP_GONE        410

enum result { RESULT_DELIVERED, RESULT_FAILED, RESULT_DROPPED };
METRIC_STATIC_ARRAY(counter, results, "weir_webhook_deliveries_total",
                    "Attempts to deliver an event to a webhook. Dropped: given up without one.",
                    [RESULT_DELIVERED] = "result=\"delivered\"",
                    [RESULT_FAILED] = "result=\"failed\"", [RESULT_DROPPED] = "result=\"dropped\"");

static void set_problem(struct webhook_delivery *d, const char *problem)
{
    (void)snprintf(d->problem, sizeof(d->problem), "%s", problem);
}

static void fail(struct webhook_delivery *d, const char *problem)
{
    set_problem(d, problem);
    metric_add(results[RESULT_FAILED], 1);
}

void webhook_give_up(struct webhook_delivery *d, const char *problem)
{
    d->m.state = WEBHOOK_FAILED;
    set_problem(d, problem);
    metric_add(results[RESULT_DROPPED], 1);
}

static void sign(struct transfer *t, const uint8_t key[WEBHOOK_SECRET_SIZE],
                 const struct webhook_delivery *d)
{
    char head[64];
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    char text[sodium_base64_ENCODED_LEN(sizeof(mac), sodium_base64_VARIANT_ORIGINAL)];
    crypto_auth_hmacsha256_state state;
    int64_t now_s = d->m.tried_ms / 1000;
    (void)snprintf(head, sizeof(head), WEBHOOK_ID_PREFIX "%s.%" PRId64 ".", d->event_id, now_s);
    crypto_auth_hmacsha256_init(&state, key, WEBHOOK_SECRET_SIZE);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)head, strlen(head));
    crypto_auth_hmacsha256_update(&state, t->body.data, t->body.len);
    crypto_auth_hmacsha256_final(&state, mac);
    (void)sodium_bin2base64(text, sizeof(text), mac, sizeof(mac), sodium_base64_VARIANT_ORIGINAL);
    transfer_header(t, "webhook-id: " WEBHOOK_ID_PREFIX "%s", d->event_id);
    transfer_header(t, "webhook-timestamp: %" PRId64, now_s);
    transfer_header(t, "webhook-signature: v1,%s", text);
}

/* Without `wait`, Discord also confirms a message that it does not save. */
static void set_url(struct transfer *t, enum webhook_format format, const char *url)
{
    const char *more = "";
    if (format == WEBHOOK_DISCORD && strstr(url, "wait=") == NULL) {
        more = strchr(url, '?') != NULL ? "&wait=true" : "?wait=true";
    }
    (void)snprintf(t->url, sizeof(t->url), "%s%s", url, more);
}

static struct transfer *make(const struct api *api, struct transfer_lane *lane,
                             const struct webhook *hook, const struct webhook_secrets *secrets,
                             struct webhook_delivery *d)
{
    const struct config *config = api->node->config;
    char host[WEBHOOK_HOST_MAX];
    struct bytes body;
    enum webhook_address address =
        webhook_address_check(config->webhooks_hosts, secrets->url, host);
    if (address != WEBHOOK_ADDRESS_PUBLIC && address != WEBHOOK_ADDRESS_NAMED) {
        fail(d, "private_address"); /* the operator no longer allows it */
        return NULL;
    }
    json_t *event = webhook_delivery_event(api->node->views, &api->seal, d);
    bytes_init(&body, BODY_MAX);
    bool has_body = event != NULL && webhook_format_body(hook->format, event, &body) == 0;
    json_decref(event);
    struct transfer *t = has_body ? transfer_new(lane, 0) : NULL;
    if (t == NULL) {
        bytes_close(&body);
        fail(d, "unreadable");
        return NULL;
    }
    bytes_close(&t->body);
    t->body = body;
    t->timeout_ms = TIMEOUT_MS;
    t->ca = address == WEBHOOK_ADDRESS_NAMED ? config->webhooks_ca : NULL;
    t->public_only = address == WEBHOOK_ADDRESS_PUBLIC;
    t->direct = true;
    set_url(t, hook->format, secrets->url);
    transfer_header(t, "Content-Type: application/json");
    transfer_header(t, "User-Agent: Weir-Webhooks");
    sign(t, secrets->key, d);
    return t;
}

struct transfer *webhook_attempt_begin(const struct api *api, struct transfer_lane *lane,
                                       const struct webhook *hook, struct webhook_delivery *d)
{
    struct webhook_secrets secrets;
    struct transfer *t = NULL;
    d->m.attempts++;
    d->m.tried_ms = env_wall_ms(api->node->env);
    d->m.status = 0;
    if (webhook_unseal(api->node->views, &api->seal, hook, &secrets)) {
        t = make(api, lane, hook, &secrets, d);
    } else {
        fail(d, "unreadable");
    }
    sodium_memzero(&secrets, sizeof(secrets));
    return t;
}

static const char *problem_of(const struct transfer *t)
{
    if (t->status != 0) {
        return "refused";
    }
    if (t->error == WEIR_EAUTH) {
        return "private_address";
    }
    return t->error == WEIR_ETIMEOUT ? "timeout" : "unreachable";
}

/* Discord and Slack answer 400 to a message that they will never take. It must not hold back the
 * later ones for days. */
static bool is_final(long status, enum webhook_format format)
{
    return status == HTTP_GONE || (status == HTTP_BAD_REQUEST && format != WEBHOOK_JSON);
}

/* Only the status counts, so an answer whose body is too long or too slow is a success. */
void webhook_attempt_end(const struct transfer *t, enum webhook_format format,
                         struct webhook_delivery *d)
{
    d->m.status = (uint32_t)t->status;
    if (t->status >= 200 && t->status < 300) {
        d->m.state = WEBHOOK_DELIVERED;
        set_problem(d, "");
        metric_add(results[RESULT_DELIVERED], 1);
        return;
    }
    if (is_final(t->status, format)) {
        d->m.state = WEBHOOK_FAILED;
    }
    fail(d, problem_of(t));
}
