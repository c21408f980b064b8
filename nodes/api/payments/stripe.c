/* Stripe: purchases on its Checkout pages, with prices from the configuration. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

#include "base/logging.h"
#include "nodes/api/accounts/email.h"
#include "nodes/api/payments/stripe.h"

#define FORM_MAX 8192
#define TRIES    3

struct ask {
    struct api *api;
    payment_cb cb;
    void *data;
    uint32_t tier; /* wanted */
};

static void put(struct bytes *form, const char *name, const char *value)
{
    char *escaped = curl_easy_escape(NULL, value, 0);
    if (escaped != NULL) {
        bytes_printf(form, "%s%s=%s", form->len > 0 ? "&" : "", name, escaped);
    }
    curl_free(escaped);
}

int stripe_ask(struct api *api, const char *path, struct bytes *form, const char *key, fetch_cb cb,
               void *data)
{
    const struct payments *p = api->payments;
    char url[CONFIG_URL_MAX + 256], headers[PAYMENTS_SECRET_MAX + 256];
    int n = snprintf(headers, sizeof(headers),
                     "Authorization: Bearer %s\nStripe-Version: " STRIPE_VERSION "\n", p->key);
    (void)snprintf(url, sizeof(url), "%s%s", p->config->payments_url, path);
    if (key != NULL) {
        (void)snprintf(headers + n, sizeof(headers) - (size_t)n, "Idempotency-Key: %s\n", key);
    }
    if (form != NULL) {
        bytes_put_u8(form, 0);
        if (bytes_error(form) != 0) {
            return WEIR_ETOOBIG;
        }
    }
    const struct fetch_request request = {.url = url,
                                          .form = form == NULL ? NULL : (const char *)form->data,
                                          .user = "",
                                          .schemes = p->schemes,
                                          .headers = headers,
                                          .tries = TRIES};
    return fetch_start(api, &request, cb, data);
}

static void log_refusal(const char *what, int status, const json_t *answer)
{
    const json_t *why = json_object_get(answer, "error");
    const char *text = json_string_value(json_object_get(why, "message"));
    log_warn("payment_refused", "provider=stripe request=%s status=%d reason=\"%s\"", what, status,
             text != NULL ? text : "");
}

static int ask_start(struct api *api, const char *path, struct bytes *form, const char *key,
                     fetch_cb on_answer, payment_cb cb, void *data)
{
    struct ask *a = malloc(sizeof(*a));
    int rc = a == NULL ? WEIR_ENOMEM : 0;
    if (rc == 0) {
        *a = (struct ask){.api = api, .cb = cb, .data = data};
        rc = stripe_ask(api, path, form, key, on_answer, a);
    }
    if (rc != 0) {
        free(a);
    }
    bytes_close(form);
    return rc;
}

/* --- Purchases --- */

static void on_session(void *data, int status, const json_t *answer)
{
    struct ask a = *(struct ask *)data;
    const char *url = json_string_value(json_object_get(answer, "url"));
    free(data);
    if (status != 200 || url == NULL) {
        log_refusal("checkout", status, answer);
        a.cb(a.data, WEIR_EUNAVAILABLE, NULL);
    } else {
        a.cb(a.data, 0, url);
    }
}

/* Reports contain these words again, so that they are complete without each other. */
static void put_words(struct bytes *form, const char *object, const struct payment_order *o)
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
            put(form, name, words[i].value);
        }
    }
}

static void put_number(struct bytes *form, const char *name, uint32_t value)
{
    char text[16];
    (void)snprintf(text, sizeof(text), "%u", value);
    put(form, name, text);
}

static int buy(struct api *api, const struct payment_order *o, payment_cb cb, void *data)
{
    char site[CONFIG_URL_MAX], text[CONFIG_URL_MAX + 64];
    struct bytes form;
    bool renews = o->kind == PAYMENT_SUB;
    site_url(api->node, site);
    bytes_init(&form, FORM_MAX);
    put(&form, "mode", renews ? "subscription" : "payment");
    put(&form, "client_reference_id", o->user);
    (void)snprintf(text, sizeof(text), "%s/%s?thanks", site, o->channel);
    put(&form, "success_url", text);
    (void)snprintf(text, sizeof(text), "%s/%s", site, o->channel);
    put(&form, "cancel_url", text);
    put_number(&form, "line_items[0][quantity]", o->count);
    put(&form, "line_items[0][price_data][currency]", o->currency);
    put_number(&form, "line_items[0][price_data][unit_amount]", o->minor);
    if (o->kind == PAYMENT_TIP) {
        (void)snprintf(text, sizeof(text), "Tip for %s", o->channel);
    } else {
        (void)snprintf(text, sizeof(text), "%s, tier %u%s", o->channel, o->tier,
                       renews ? "" : ", a month as a gift");
    }
    put(&form, "line_items[0][price_data][product_data][name]", text);
    if (renews) {
        put(&form, "line_items[0][price_data][recurring][interval]", "month");
    }
    put_words(&form, renews ? "subscription_data[metadata]" : "payment_intent_data[metadata]", o);
    put_words(&form, "metadata", o);
    return ask_start(api, "/v1/checkout/sessions", &form, o->key, on_session, cb, data);
}

/* --- Renewal --- */

static void on_changed(void *data, int status, const json_t *answer)
{
    struct ask a = *(struct ask *)data;
    free(data);
    if (status != 200) {
        log_refusal("renewal", status, answer);
    }
    a.cb(a.data, status == 200 ? 0 : WEIR_EUNAVAILABLE, "");
}

static int renew(struct api *api, const char *plan, bool renews, payment_cb cb, void *data)
{
    char path[256];
    struct bytes form;
    (void)snprintf(path, sizeof(path), "/v1/subscriptions/%s", plan);
    bytes_init(&form, FORM_MAX);
    put(&form, "cancel_at_period_end", renews ? "false" : "true");
    return ask_start(api, path, &form, NULL, on_changed, cb, data);
}

/* --- Another tier: the subscription has the names that the change needs --- */

const char *stripe_text(const json_t *o, const char *name)
{
    const char *text = json_string_value(json_object_get(o, name));
    return text != NULL ? text : "";
}

static void fail(struct ask *a, const char *what, int status, const json_t *answer)
{
    struct ask own = *a;
    free(a);
    log_refusal(what, status, answer);
    own.cb(own.data, WEIR_EUNAVAILABLE, NULL);
}

static void on_plan(void *data, int status, const json_t *sub)
{
    struct ask *a = data;
    const json_t *item = json_array_get(json_object_get(json_object_get(sub, "items"), "data"), 0);
    const json_t *price = json_object_get(item, "price");
    const char *currency = stripe_text(price, "currency");
    uint32_t minor = payments_price(a->api->payments, a->tier, currency);
    char path[256];
    struct bytes form;
    if (status != 200 || minor == 0) {
        fail(a, "change", status, sub);
        return;
    }
    (void)snprintf(path, sizeof(path), "/v1/subscriptions/%.100s", stripe_text(sub, "id"));
    bytes_init(&form, FORM_MAX);
    put(&form, "items[0][id]", stripe_text(item, "id"));
    put(&form, "items[0][price_data][currency]", currency);
    put(&form, "items[0][price_data][product]", stripe_text(price, "product"));
    put(&form, "items[0][price_data][recurring][interval]", "month");
    put_number(&form, "items[0][price_data][unit_amount]", minor);
    put_number(&form, "metadata[weir_tier]", a->tier);
    put(&form, "proration_behavior", "always_invoice");
    int rc = stripe_ask(a->api, path, &form, NULL, on_changed, a);
    bytes_close(&form);
    if (rc != 0) {
        fail(a, "change", rc, NULL);
    }
}

static int get_plan(struct api *api, const char *plan, struct ask ask, fetch_cb cb)
{
    char path[256];
    struct ask *a = malloc(sizeof(*a));
    if (a == NULL) {
        return WEIR_ENOMEM;
    }
    *a = ask;
    (void)snprintf(path, sizeof(path), "/v1/subscriptions/%s", plan);
    int rc = stripe_ask(api, path, NULL, NULL, cb, a);
    if (rc != 0) {
        free(a);
    }
    return rc;
}

static int change(struct api *api, const char *plan, uint32_t tier, payment_cb cb, void *data)
{
    return get_plan(api, plan, (struct ask){api, cb, data, tier}, on_plan);
}

/* --- Stripe's page for cards and invoices --- */

static void on_customer(void *data, int status, const json_t *sub)
{
    struct ask *a = data;
    char site[CONFIG_URL_MAX], back[CONFIG_URL_MAX + 32];
    struct bytes form;
    if (status != 200) {
        fail(a, "portal", status, sub);
        return;
    }
    site_url(a->api->node, site);
    (void)snprintf(back, sizeof(back), "%s/-/account/subscriptions", site);
    bytes_init(&form, FORM_MAX);
    put(&form, "customer", stripe_text(sub, "customer"));
    put(&form, "return_url", back);
    int rc = stripe_ask(a->api, "/v1/billing_portal/sessions", &form, NULL, on_session, a);
    bytes_close(&form);
    if (rc != 0) {
        fail(a, "portal", rc, NULL);
    }
}

static int manage(struct api *api, const char *plan, payment_cb cb, void *data)
{
    return get_plan(api, plan, (struct ask){api, cb, data, 0}, on_customer);
}

const struct payment_provider payments_stripe = {.name = "stripe",
                                                 .has_secrets = true,
                                                 .buy = buy,
                                                 .renew = renew,
                                                 .change = change,
                                                 .manage = manage};
