/* Stripe: purchases on its Checkout pages, with prices from the configuration. */
#include "nodes/api/payments/stripe.h"

#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/site.h"

#define TRIES 3

const char *stripe_text(const json_t *o, const char *name)
{
    const char *text = json_string_value(json_object_get(o, name));
    return text != NULL ? text : "";
}

/* --- Requests --- */

/* `id` may be "". NULL: it was answered. */
static struct transfer *stripe_transfer(struct api_request *req, const char *kind, const char *id)
{
    const struct payments *p = req->api->payments;
    struct transfer *t = api_transfer(req, req->api->payment_provider, "%s/v1/%s%s%.100s",
                                      p->config->payments_url, kind, id[0] != '\0' ? "/" : "", id);
    if (t != NULL) {
        t->tries = TRIES;
        transfer_header(t, "Authorization: Bearer %s", p->key);
        transfer_header(t, "Stripe-Version: " STRIPE_VERSION);
    }
    return t;
}

static void check_answer(struct api_request *req)
{
    if (req->remote_status != 200) {
        log_warn("payment_refused", "provider=stripe request=\"%s\" status=%d reason=\"%s\"",
                 req->endpoint->path, req->remote_status,
                 stripe_text(json_object_get(req->remote, "error"), "message"));
        api_error(req, 503, "provider", "the payment provider does not answer");
    }
}

static void stripe_send(struct api_request *req, struct transfer *t)
{
    API_STEPS(req, check_answer);
    api_fetch(req, t);
}

void stripe_get(struct api_request *req, const char *kind, const char *id)
{
    stripe_send(req, stripe_transfer(req, kind, id));
}

static void put(struct transfer *t, const char *name, const char *value)
{
    if (t != NULL) {
        transfer_form_add(&t->body, name, value);
    }
}

static void put_number(struct transfer *t, const char *name, uint32_t value)
{
    char text[16];
    (void)snprintf(text, sizeof(text), "%u", value);
    put(t, name, text);
}

static void put_page(struct api_request *req, struct transfer *t, const char *name,
                     const char *page, const char *query)
{
    char site[CONFIG_URL_MAX], url[CONFIG_URL_MAX + 64];
    site_url(req->node, site);
    (void)snprintf(url, sizeof(url), "%s/%s%s", site, page, query);
    put(t, name, url);
}

static void reply_location(struct api_request *req)
{
    const char *url = stripe_text(req->remote, "url");
    if (url[0] == '\0') {
        api_error(req, 503, "provider", "the payment provider has named no page");
    } else {
        api_reply(req, 200, json_pack("{s:s}", "location", url));
    }
}

/* --- Purchases --- */

/* Reports contain these words again, so that they are complete without each other. */
static void put_words(struct transfer *t, const char *object, const struct payment_order *o)
{
    char name[64], tier[8], count[8];
    (void)snprintf(tier, sizeof(tier), "%u", o->tier);
    (void)snprintf(count, sizeof(count), "%u", o->count);
    const struct {
        const char *name, *value;
    } words[] = {
        {"weir_channel", o->channel},
        {"weir_user", o->user},
        {"weir_to", o->to},
        {"weir_tier", tier},
        {"weir_count", count},
        {"weir_text", o->text},
        {"weir_tip", o->kind == PAYMENT_TIP ? "1" : ""},
        {"weir_anonymous", o->anonymous ? "1" : ""},
    };
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (words[i].value[0] != '\0') {
            (void)snprintf(name, sizeof(name), "%s[%s]", object, words[i].name);
            put(t, name, words[i].value);
        }
    }
}

static void buy(struct api_request *req, const struct payment_order *o)
{
    char product[128];
    bool renews = o->kind == PAYMENT_SUB;
    struct transfer *t = stripe_transfer(req, "checkout/sessions", "");
    if (t == NULL) {
        return;
    }
    if (o->kind == PAYMENT_TIP) {
        (void)snprintf(product, sizeof(product), "Tip for %s", o->channel);
    } else {
        (void)snprintf(product, sizeof(product), "%s, tier %u%s", o->channel, o->tier,
                       renews ? "" : ", a month as a gift");
    }
    transfer_header(t, "Idempotency-Key: %s", o->key);
    put(t, "mode", renews ? "subscription" : "payment");
    put(t, "client_reference_id", o->user);
    put_page(req, t, "success_url", o->channel, "?thanks");
    put_page(req, t, "cancel_url", o->channel, "");
    put_number(t, "line_items[0][quantity]", o->count);
    put(t, "line_items[0][price_data][currency]", o->currency);
    put_number(t, "line_items[0][price_data][unit_amount]", o->minor);
    put(t, "line_items[0][price_data][product_data][name]", product);
    if (renews) {
        put(t, "line_items[0][price_data][recurring][interval]", "month");
    }
    put_words(t, renews ? "subscription_data[metadata]" : "payment_intent_data[metadata]", o);
    put_words(t, "metadata", o);
    API_STEPS(req, reply_location);
    stripe_send(req, t);
}

/* --- Subscriptions --- */

static void renew(struct api_request *req, const char *plan, bool renews)
{
    struct transfer *t = stripe_transfer(req, "subscriptions", plan);
    put(t, "cancel_at_period_end", renews ? "false" : "true");
    stripe_send(req, t);
}

/* The subscription has the names that the change needs. */
static void change_price(struct api_request *req)
{
    const json_t *item =
        json_array_get(json_object_get(json_object_get(req->remote, "items"), "data"), 0);
    const json_t *price = json_object_get(item, "price");
    const char *currency = stripe_text(price, "currency");
    uint32_t tier = api_number(req, "tier", 0),
             minor = payments_price(req->api->payments, tier, currency);
    if (minor == 0) {
        api_error(req, 503, "provider",
                  "nothing is sold in the currency of this subscription any more");
    }
    struct transfer *t = stripe_transfer(req, "subscriptions", stripe_text(req->remote, "id"));
    put(t, "items[0][id]", stripe_text(item, "id"));
    put(t, "items[0][price_data][currency]", currency);
    put(t, "items[0][price_data][product]", stripe_text(price, "product"));
    put(t, "items[0][price_data][recurring][interval]", "month");
    put_number(t, "items[0][price_data][unit_amount]", minor);
    put_number(t, "metadata[weir_tier]", tier);
    put(t, "proration_behavior", "always_invoice");
    stripe_send(req, t);
}

static void change(struct api_request *req, const char *plan)
{
    API_STEPS(req, change_price);
    stripe_get(req, "subscriptions", plan);
}

/* Stripe's page for cards and invoices. */
static void open_portal(struct api_request *req)
{
    struct transfer *t = stripe_transfer(req, "billing_portal/sessions", "");
    put(t, "customer", stripe_text(req->remote, "customer"));
    put_page(req, t, "return_url", "-/account/subscriptions", "");
    stripe_send(req, t);
}

static void manage(struct api_request *req, const char *plan)
{
    API_STEPS(req, open_portal, reply_location);
    stripe_get(req, "subscriptions", plan);
}

const struct payment_provider payments_stripe = {.name = "stripe",
                                                 .has_secrets = true,
                                                 .buy = buy,
                                                 .renew = renew,
                                                 .change = change,
                                                 .manage = manage};
