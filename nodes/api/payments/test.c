/* A provider that takes no money, to try purchases: its page pays at once and leads back. */
#include <stdio.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/request.h"
#include "nodes/api/site.h"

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
    api_reply(req, 200, json_pack("{s:s++}", "location", site, "/api/payments/test?order=", text));
}

const struct payment_provider payments_test = {.name = "test", .buy = buy};

/* A month that renews itself, until it is not paid any more. */
static void book_month(struct api_request *req, const struct payment_order *o)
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
    payments_book(req, &p);
}

static void show_thanks(struct api_request *req)
{
    const struct payment_order *o = req->state;
    char place[64];
    (void)snprintf(place, sizeof(place), "/%s%s?thanks", o->channel, o->page);
    api_redirect(req, place, "");
}

static void pay(struct api_request *req)
{
    const struct payments *p = req->api->payments;
    const char *text = api_query(req, "order");
    struct payment_order *o = api_old_state(req, sizeof(*o));
    if (o == NULL) {
        return;
    }
    if (p == NULL || p->provider != &payments_test || text == NULL ||
        !order_take(api_own_json(req, seal_from_text(&req->api->seal, text)), o)) {
        api_error(req, 404, "not_found", "no such order");
        return;
    }
    memcpy(req->name, o->channel, sizeof(req->name));
    if (req->home_step == NULL && !node_serves_channel(req->node, o->channel)) {
        api_old_ask_home(req, &home_test_payment, o->channel);
    } else if (o->kind == PAYMENT_SUB) {
        book_month(req, o);
    } else {
        payments_once(req, o);
    }
}

const struct api_home_step home_test_payment = {
    .name = "test_payment", .run = pay, .freshness = FRESH_ACCOUNTS, .is_slow = true};

static void get_test(struct api_request *req)
{
    API_STEPS(req, show_thanks);
    pay(req);
}

const struct endpoint api_payments_test[] = {
    API_ROW("GET", "/api/payments/test", API_ANYONE, AT_CHOSEN, UNCACHED, get_test,
            TAKES(REQUIRED("order", STRING)), "303",
            "the page of the test provider: pays, and redirects to the channel",
            .guard = GUARD_NONE),
    {0},
};
