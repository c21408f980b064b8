/* How a user is notified that channels are live: settings and browsers. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/limits.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/user.h"
#include "nodes/runtime/json/build.h"

/* --- Settings --- */

static void get_notifications(struct api_request *req)
{
    struct notify_settings s = {0};
    int rc = notify_settings(req->views, req->who.user, &s);
    api_reply_query(req, rc, "notifications",
                    JSON_OBJECT(JSON_FLAG("live_push", s.push), JSON_FLAG("live_email", s.mail),
                                JSON_TEXT("push_key", push_sender_key(req->api->notifier->sender)),
                                JSON_TAKE("devices", notify_devices(req->api, req->who.user))));
}

/* An absent member keeps the setting. */
static void put_notifications(struct api_request *req)
{
    struct notify_settings s = {0};
    Weir__PrivateNotify m = WEIR__PRIVATE_NOTIFY__INIT;
    (void)api_check(req, notify_settings(req->views, req->who.user, &s), "notifications");
    m.no_push = !api_flag(req, "live_push", s.push);
    m.mail = api_flag(req, "live_email", s.mail);
    if (api_submit(req, "notifications", VIEW_PRIVATE, req->who.user, &m.base, 0)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_FLAG("live_push", !m.no_push), JSON_FLAG("live_email", m.mail)));
    }
}

/* --- Devices --- */

/* Browsers give their keys in base64url; some libraries add padding. */
static void parse_key(struct api_request *req, const char *name, uint8_t *out, size_t n)
{
    const char *text = api_text(req, name);
    size_t len = 0;
    if (sodium_base642bin(out, n, text, strcspn(text, "="), NULL, &len, NULL,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0 ||
        len != n) {
        api_refuse(req, name, "malformed", "%s: %zu bytes in base64url were expected", name, n);
    }
}

static void parse_device(struct api_request *req, struct notify_device *d)
{
    const char *endpoint = api_text(req, "endpoint"), *name = api_text(req, "name");
    struct push_url url;
    parse_key(req, "p256dh", d->keys.point, sizeof(d->keys.point));
    parse_key(req, "auth", d->keys.auth, sizeof(d->keys.auth));
    const char *problem = push_url_problem(req->node->config->push_hosts, endpoint, &url);
    if (problem != NULL) {
        api_refuse(req, "endpoint", "endpoint", "endpoint: %s", problem);
    } else if (!push_point_good(d->keys.point)) {
        API_MALFORMED(req, "p256dh", "it is no key of P-256");
    } else if (api_check_limits(req, "name")) {
        (void)snprintf(d->endpoint, sizeof(d->endpoint), "%s", endpoint);
        (void)snprintf(d->name, sizeof(d->name), "%s", name);
    }
    notify_device_id(endpoint, d->id);
}

static bool is_same(const struct notify_device *a, const struct notify_device *b)
{
    return strcmp(a->endpoint, b->endpoint) == 0 && strcmp(a->name, b->name) == 0 &&
           memcmp(&a->keys, &b->keys, sizeof(a->keys)) == 0;
}

/* Sets d->created_ms. */
static bool store_device(struct api_request *req, struct notify_device *d)
{
    struct notify_device old;
    int rc = notify_device(req->api, req->who.user, d->id, &old);
    if (rc == 0) {
        d->created_ms = old.created_ms;
        return is_same(d, &old) || notify_device_put(req, d);
    }
    if (rc != WEIR_ENOTFOUND) {
        return api_check(req, rc, "device");
    }
    d->created_ms = api_now_ms(req);
    const json_t *present = api_own_json(req, notify_devices(req->api, req->who.user));
    return api_limit_count(req, LIMIT_DEVICES, req->who.user, d->id, present, NOTIFY_DEVICES_MAX) &&
           notify_device_put(req, d);
}

static void post_push(struct api_request *req)
{
    struct notify_device *d = api_alloc(req, sizeof(*d));
    if (d == NULL) {
        return;
    }
    parse_device(req, d);
    if (api_find_self(req) && store_device(req, d)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("id", d->id), JSON_TEXT("name", d->name),
                              JSON_INT("created_ms", d->created_ms)));
    }
}

static void delete_push(struct api_request *req)
{
    struct notify_device d;
    if (!api_check(req, notify_device(req->api, req->who.user, req->id, &d), "device")) {
        return;
    }
    notify_device_start_erase(req, req->who.user, d.id);
    api_start_limit_release(req, LIMIT_DEVICES, req->who.user, d.id);
    if (api_await(req, "record")) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("deleted", d.id)));
    }
}

const struct endpoint api_notifications[] = {
    API_ROW("GET", "/api/me/notifications", API_USER, AT_ANY, UNCACHED, get_notifications, NULL,
            "NotifySettings", "how the user is notified, and the key for web push"),
    API_ROW("PUT", "/api/me/notifications", API_USER, AT_ANY, NO_PURGE, put_notifications,
            TAKES(OPTIONAL("live_push", FLAG), OPTIONAL("live_email", FLAG)), "NotifyBy",
            "changes how the user is notified", .pass = true),
    API_ROW("POST", "/api/me/push", API_USER, AT_ANY, NO_PURGE, post_push,
            TAKES(REQUIRED("endpoint", STRING, .max = PUSH_URL_MAX - 1, DEFERRED),
                  REQUIRED("p256dh", STRING), REQUIRED("auth", STRING),
                  OPTIONAL("name", STRING, .max = NOTIFY_DEVICE_NAME, PRINTABLE, DEFERRED)),
            "Device", "adds a browser that gets notifications, once"),
    API_ROW("DELETE", "/api/me/push/ID", API_USER, AT_ANY, NO_PURGE, delete_push, NULL, "{deleted}",
            "removes a browser", .pass = true),
    {0},
};
