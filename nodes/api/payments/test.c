/* A provider that takes no money, to try purchases: its page pays at once and leads back. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/endpoint.h"
#include "nodes/api/payments/payments.h"

#define MONTH_MS (30 * 86400000LL)

/* The order is in the address, sealed, so that any node can finish it. */
static int buy(struct api *api, const struct payment_order *o, payment_cb cb, void *data)
{
    char site[CONFIG_URL_MAX], text[PAYMENTS_PLACE_MAX / 2], place[PAYMENTS_PLACE_MAX];
    struct bytes sealed;
    struct payment_order own = *o;
    (void)snprintf(own.key, sizeof(own.key), "test:%.64s", o->key);
    json_t *order = order_json(&own);
    char *json = json_dumps(order, JSON_COMPACT);
    json_decref(order);
    if (json == NULL) {
        return WEIR_ENOMEM;
    }
    bytes_init(&sealed, sizeof(text) / 2);
    seal_put(&api->seal, json, strlen(json), &sealed);
    free(json);
    int rc = bytes_error(&sealed);
    if (rc == 0) {
        sodium_bin2base64(text, sizeof(text), sealed.data, sealed.len,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING);
        site_url(api->node, site);
        (void)snprintf(place, sizeof(place), "%s/api/payments/test?order=%s", site, text);
        cb(data, 0, place);
    }
    bytes_close(&sealed);
    return rc;
}

static int renew(struct api *api, const char *plan, bool renews, payment_cb cb, void *data)
{
    (void)api;
    (void)plan;
    (void)renews;
    cb(data, 0, "");
    return 0;
}

static int change(struct api *api, const char *plan, uint32_t tier, payment_cb cb, void *data)
{
    (void)tier;
    return renew(api, plan, true, cb, data);
}

const struct payment_provider payments_test = {
    .name = "test", .buy = buy, .renew = renew, .change = change};

static void paid(struct api_request *req, enum verdict verdict)
{
    char headers[128];
    if (verdict != VERDICT_OK && verdict != VERDICT_DUPLICATE) {
        api_rejected(req->ex, verdict, "payment");
    } else if (req->ex != NULL) {
        (void)snprintf(headers, sizeof(headers),
                       "Location: /%s?thanks\r\nCache-Control: no-store\r\n", req->channel);
        http_respond(req->ex, 303, "text/plain", headers, NULL);
    }
}

static json_t *open_order(struct api *api, const char *text)
{
    uint8_t sealed[PAYMENTS_PLACE_MAX];
    size_t n = 0;
    struct bytes json;
    json_t *order = NULL;
    if (text == NULL || sodium_base642bin(sealed, sizeof(sealed), text, strlen(text), NULL, &n,
                                          NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return NULL;
    }
    bytes_init(&json, PAYMENTS_PLACE_MAX);
    if (seal_open(&api->seal, sealed, n, &json)) {
        order = json_loads((const char *)json.data, 0, NULL);
    }
    bytes_close(&json);
    return order;
}

/* A month that renews itself, until it is not paid any more. */
static void book_month(struct api_request *req, const struct payment_order *o)
{
    int64_t now = env_wall_ms(req->api->node->env);
    char plan[LEDGER_PLAN_MAX + 1];
    (void)snprintf(plan, sizeof(plan), "%.*s", LEDGER_PLAN_MAX, o->key);
    const struct payment p = {.channel = o->channel,
                              .user = o->user,
                              .by = "",
                              .key = o->key,
                              .plan = plan,
                              .currency = o->currency,
                              .tier = o->tier,
                              .months = 1,
                              .minor = o->minor,
                              .until_ms = now + MONTH_MS,
                              .version = (uint64_t)now / 1000};
    payments_book(req, &p, paid);
}

static void get_test(const struct api_call *call)
{
    struct api *api = call->api;
    struct payment_order o;
    json_t *order = api->payments != NULL && api->payments->provider == &payments_test
                        ? open_order(api, http_query(call->ex, "order"))
                        : NULL;
    bool good = order_take(order, &o);
    json_decref(order);
    struct api_request *req = good ? api_request_new(api, call->ex) : NULL;
    if (!good) {
        api_error(call->ex, 404, "not_found", "no such order");
    } else if (req != NULL) {
        memcpy(req->channel, o.channel, sizeof(req->channel));
        if (o.kind == PAYMENT_SUB) {
            book_month(req, &o);
        } else {
            payments_once(req, &o, paid);
        }
    }
}

const struct api_endpoint api_payments_test[] = {
    {"GET", "/api/payments/test", API_ANYONE, get_test, "order",
     "the page of the test provider: pays, and leads back to the channel"},
    {0},
};
