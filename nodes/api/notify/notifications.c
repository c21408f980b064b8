/* How a user is notified that channels are live: settings, browsers, and the list for the page. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "nodes/api/endpoint.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/user.h"
#include "views/chat/chat.h"
#include "views/lifecycle/lifecycle.h"

/* --- Settings --- */

static json_t *settings_json(const struct notify_settings *s)
{
    return json_pack("{s:b, s:b}", "live_push", s->push, "live_email", s->mail);
}

static void get_notifications(const struct api_call *call)
{
    struct notify_settings s;
    struct api *api = call->api;
    int rc = notify_settings(api->node->views, call->who.user, &s);
    json_t *devices = rc == 0 ? notify_devices(api, call->who.user) : NULL;
    if (devices == NULL) {
        api_failed(call->ex, rc != 0 ? rc : WEIR_ENOMEM, "notifications");
        return;
    }
    json_t *answer = settings_json(&s);
    (void)json_object_set_new(answer, "push_key", json_string(notifier_push_key(api->notifier)));
    (void)json_object_set_new(answer, "devices", devices);
    api_reply(call->ex, 200, answer);
}

static void on_answer(void *data, int status, enum verdict verdict)
{
    struct api_request *req = data;
    if (status != 0) {
        api_failed(req->ex, status, "notifications");
    } else if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "notifications");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
    api_request_free(req);
}

/* After a record was produced, or not. */
static void request_sent(struct api_request *req, int rc)
{
    if (rc != 0) {
        on_answer(req, rc, VERDICT_OK);
    }
}

/* Owns `answer`. NULL: it was answered. */
static struct api_request *request_new(const struct api_call *call, json_t *answer)
{
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req == NULL) {
        json_decref(answer);
        return NULL;
    }
    req->answer = answer;
    api_request_watch(req);
    return req;
}

/* An absent member keeps the setting. */
static bool take_setting(const struct api_call *call, json_t *body, const char *name, bool *setting)
{
    return json_object_get(body, name) == NULL || api_bool(call->ex, body, name, setting);
}

static void put_notifications(const struct api_call *call)
{
    struct notify_settings s;
    json_t *body = api_body(call->ex);
    int rc = body == NULL ? 0 : notify_settings(call->api->node->views, call->who.user, &s);
    if (rc != 0) {
        api_failed(call->ex, rc, "notifications");
    } else if (body != NULL && take_setting(call, body, "live_push", &s.push) &&
               take_setting(call, body, "live_email", &s.mail)) {
        struct api_request *req = request_new(call, settings_json(&s));
        if (req != NULL) {
            request_sent(req, notify_settings_put(call->api, call->who.user, &s, on_answer, req));
        }
    }
    json_decref(body);
}

/* --- Devices --- */

/* Browsers give their keys in base64url; some libraries add padding. */
static bool take_key(const struct api_call *call, const char *name, const char *text, uint8_t *out,
                     size_t n)
{
    size_t len = 0, chars = strcspn(text, "=");
    bool good = sodium_base642bin(out, n, text, chars, NULL, &len, NULL,
                                  sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
                len == n;
    if (!good) {
        api_error(call->ex, 400, "malformed", "%s: %zu bytes in base64url were expected", name, n);
    }
    return good;
}

static bool take_device(const struct api_call *call, json_t *body, struct notify_device *d)
{
    const char *endpoint = NULL, *point = NULL, *auth = NULL, *name = NULL;
    struct push_url url;
    if (!api_string(call->ex, body, "endpoint", NULL, &endpoint) ||
        !api_string(call->ex, body, "p256dh", NULL, &point) ||
        !api_string(call->ex, body, "auth", NULL, &auth) ||
        !api_string(call->ex, body, "name", "", &name) ||
        !take_key(call, "p256dh", point, d->keys.point, sizeof(d->keys.point)) ||
        !take_key(call, "auth", auth, d->keys.auth, sizeof(d->keys.auth))) {
        return false;
    }
    const char *problem = push_url_problem(call->api->node->config->push_hosts, endpoint, &url);
    if (problem != NULL) {
        api_error(call->ex, 400, "endpoint", "endpoint: %s", problem);
    } else if (!push_point_good(d->keys.point)) {
        api_error(call->ex, 400, "malformed", "p256dh: it is no key of P-256");
    } else if (strlen(name) > NOTIFY_DEVICE_NAME || (name[0] != '\0' && !chat_text_valid(name))) {
        api_error(call->ex, 400, "malformed", "name: up to %d bytes of text were expected",
                  NOTIFY_DEVICE_NAME);
    } else {
        (void)snprintf(d->endpoint, sizeof(d->endpoint), "%s", endpoint);
        (void)snprintf(d->name, sizeof(d->name), "%s", name);
        notify_device_id(endpoint, d->id);
        return true;
    }
    return false;
}

static bool is_same(const struct notify_device *a, const struct notify_device *b)
{
    return strcmp(a->endpoint, b->endpoint) == 0 && strcmp(a->name, b->name) == 0 &&
           memcmp(&a->keys, &b->keys, sizeof(a->keys)) == 0;
}

static void store_device(const struct api_call *call, struct notify_device *d)
{
    struct api *api = call->api;
    struct notify_device old;
    int rc = notify_device(api, call->who.user, d->id, &old);
    d->created_ms = rc == 0 ? old.created_ms : env_wall_ms(api->node->env);
    json_t *answer = json_pack("{s:s, s:s, s:I}", "id", d->id, "name", d->name, "created_ms",
                               (json_int_t)d->created_ms);
    if (rc == 0 && is_same(d, &old)) {
        api_reply(call->ex, 200, answer);
        return;
    }
    json_t *all = rc == WEIR_ENOTFOUND ? notify_devices(api, call->who.user) : NULL;
    bool full = json_array_size(all) >= NOTIFY_DEVICES_MAX;
    json_decref(all);
    if (full || (rc != 0 && rc != WEIR_ENOTFOUND)) {
        json_decref(answer);
        if (full) {
            api_error(call->ex, 409, "limit", "at most %d devices; remove one first",
                      NOTIFY_DEVICES_MAX);
        } else {
            api_failed(call->ex, rc, "device");
        }
        return;
    }
    struct api_request *req = request_new(call, answer);
    if (req != NULL) {
        request_sent(req, notify_device_put(api, call->who.user, d, on_answer, req));
    }
}

static void post_push(const struct api_call *call)
{
    struct notify_device d = {0};
    json_t *body = api_body(call->ex);
    if (body != NULL && take_device(call, body, &d)) {
        store_device(call, &d);
    }
    json_decref(body);
}

static void delete_push(const struct api_call *call)
{
    struct notify_device d;
    int rc = notify_device(call->api, call->who.user, call->id, &d);
    if (rc != 0) {
        api_failed(call->ex, rc, "device");
        return;
    }
    struct api_request *req = request_new(call, json_pack("{s:s}", "deleted", d.id));
    if (req != NULL) {
        request_sent(req, notify_device_erase(call->api, call->who.user, d.id, on_answer, req));
    }
}

/* --- News --- */

struct news {
    struct api *api;
    const struct lifecycle_channel *live[ACCOUNT_FOLLOWS_MAX];
    size_t n;
};

static int add_live(void *data, const char *channel, int64_t since_ms)
{
    struct news *n = data;
    const struct lifecycle_channel *c = lifecycle_live(n->api->node->views, channel);
    (void)since_ms;
    if (c != NULL && notifier_is_live(c) && n->n < ACCOUNT_FOLLOWS_MAX) {
        n->live[n->n++] = c;
    }
    return 0;
}

static int by_start(const void *a, const void *b)
{
    const struct lifecycle_channel *x = *(const struct lifecycle_channel *const *)a,
                                   *y = *(const struct lifecycle_channel *const *)b;
    int64_t more = y->broadcast.started_ms - x->broadcast.started_ms;
    return more != 0 ? (more > 0) - (more < 0) : strcmp(x->name, y->name);
}

static json_t *news_json(struct api *api, const struct lifecycle_channel *c)
{
    struct notify_channel ch;
    char id[17];
    notifier_channel(api, c->name, &ch);
    (void)snprintf(id, sizeof(id), "%016llx", (unsigned long long)c->broadcast.id);
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I}", "channel", c->name, "display_name",
                     ch.display_name, "title", ch.title, "category", ch.category, "broadcast", id,
                     "started_ms", (json_int_t)c->broadcast.started_ms);
}

/* One walk over the user's follows; live channels are in memory. */
static void get_news(const struct api_call *call)
{
    struct news *n = calloc(1, sizeof(*n));
    json_t *list = json_array();
    int rc = n == NULL || list == NULL ? WEIR_ENOMEM : 0;
    if (rc == 0) {
        n->api = call->api;
        rc = accounts_follows(call->api->node->views, call->who.user, add_live, n);
    }
    if (rc == 0) {
        qsort(n->live, n->n, sizeof(n->live[0]), by_start);
    }
    for (size_t i = 0; rc == 0 && i < n->n; i++) {
        rc = json_array_append_new(list, news_json(call->api, n->live[i])) == 0 ? 0 : WEIR_ENOMEM;
    }
    free(n);
    if (rc != 0) {
        json_decref(list);
        api_failed(call->ex, rc, "news");
        return;
    }
    api_reply(call->ex, 200, json_pack("{s:o}", "news", list));
}

const struct api_endpoint api_notifications[] = {
    {"GET", "/api/me/notifications", API_USER, get_notifications, "",
     "how the user is notified, and the key for web push"},
    {"PUT", "/api/me/notifications", API_USER, put_notifications, "live_push?, live_email?",
     "changes that"},
    {"POST", "/api/me/push", API_USER, post_push, "endpoint, p256dh, auth, name?",
     "adds a browser that gets notifications, once"},
    {"DELETE", "/api/me/push/ID", API_USER, delete_push, "", "removes a browser"},
    {"GET", "/api/me/news", API_USER, get_news, "", "the followed channels that are live"},
    {0},
};
