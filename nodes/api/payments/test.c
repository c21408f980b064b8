/* A provider that takes no money, to try purchases: its page pays at once and leads back. */
#include <stdio.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/request.h"
#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"

#define MONTH_MS (30 * 86400000LL)

/* The order is in the address, sealed, so that any node can finish it. */
static void buy(struct api_request *req, const struct payment_order *o)
{
    char site[CONFIG_URL_MAX], text[SEAL_TEXT_MAX];
    struct payment_order own = *o;
    (void)snprintf(own.key, sizeof(own.key), "test:%.64s", o->key);
    (void)api_check(req, seal_to_text(&req->api->seal, order_json(&own), text) ? 0 : WEIR_ETOOBIG,
                    "order");
    site_buyer_url(req, site);
    api_reply(req, 200,
              JSON_OBJECT(JSON_TAKE("location",
                                    json_sprintf("%s/api/payments/test?order=%s", site, text))));
}

const struct payment_provider payments_test = {.name = "test", .buy = buy};

/* A month that renews itself, until it is not paid any more. */
static bool book_month(struct api_request *req, const struct payment_order *o)
{
    int64_t now = api_now_ms(req);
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
    return payments_book(req, &p);
}

static bool read_order(struct api_request *req, struct payment_order *ret_order)
{
    const struct payments *p = req->api->payments;
    const char *text = api_query(req, "order");
    if (p == NULL || p->provider != &payments_test || text == NULL ||
        !order_take(api_own_json(req, seal_from_text(&req->api->seal, text)), ret_order)) {
        api_error(req, 404, "not_found", "no such order");
        return false;
    }
    memcpy(req->name, ret_order->channel, sizeof(req->name));
    return true;
}

static bool pay(struct api_request *req, const struct payment_order *o)
{
    if (!api_is_at_home(req) && !node_serves_channel(req->node, o->channel)) {
        return api_ask_home(req, &home_test_payment, o->channel) != NULL;
    }
    return o->kind == PAYMENT_SUB ? book_month(req, o) : payments_once(req, o);
}

static void pay_at_home(struct api_request *req)
{
    struct payment_order order;
    if (read_order(req, &order)) {
        pay(req, &order);
    }
}

const struct api_home_step home_test_payment = {
    .name = "test_payment", .run = pay_at_home, .freshness = FRESH_ACCOUNTS, .is_slow = true};

static void get_test(struct api_request *req)
{
    struct payment_order order;
    char place[64];
    if (read_order(req, &order) && pay(req, &order)) {
        (void)snprintf(place, sizeof(place), "/%s%s?thanks", order.channel, order.page);
        api_redirect(req, place, "");
    }
}

const struct endpoint api_payments_test[] = {
    API_ROW("GET", "/api/payments/test", API_ANYONE, AT_CHOSEN, UNCACHED, get_test,
            TAKES(REQUIRED("order", STRING)), "303",
            "the page of the test provider: pays, and redirects to the channel",
            .guard = GUARD_NONE),
    {0},
};
