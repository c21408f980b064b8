/* A device has two records: USER.ID is the device, and ID names its present user as a code. */
#include "nodes/api/notify/user.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#define CONTENT_MAX 4096
#define BASE64URL   sodium_base64_VARIANT_URLSAFE_NO_PADDING

/* --- Settings --- */

int notify_settings(struct views *views, const char *user, struct notify_settings *ret_settings)
{
    Weir__PrivateRecord *r = NULL;
    int rc = private_get(views, WEIR__PRIVATE_RECORD__BODY_NOTIFY, user, &r);
    if (rc == 0) {
        *ret_settings = (struct notify_settings){!r->notify->no_push, r->notify->mail != 0};
        weir__private_record__free_unpacked(r, NULL);
    } else if (rc == WEIR_ENOTFOUND) {
        *ret_settings = (struct notify_settings){.push = true};
        rc = 0;
    }
    return rc;
}

int notify_settings_put(struct api *api, const char *user, const struct notify_settings *settings,
                        api_record_cb cb, void *data)
{
    Weir__PrivateNotify m = WEIR__PRIVATE_NOTIFY__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    m.no_push = !settings->push;
    m.mail = settings->mail;
    r.name = message_text(user);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_NOTIFY;
    r.notify = &m;
    return api_record_private(api, &r, cb, data);
}

/* --- Reading devices --- */

void notify_device_id(const char *endpoint, char ret_id[NOTIFY_ID_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)endpoint, strlen(endpoint), NULL, 0);
    (void)sodium_bin2hex(ret_id, NOTIFY_ID_SIZE, hash, (NOTIFY_ID_SIZE - 1) / 2);
}

static bool take_bytes(const char *text, uint8_t *out, size_t n)
{
    size_t len = 0;
    return sodium_base642bin(out, n, text, strlen(text), NULL, &len, NULL, BASE64URL) == 0 &&
           len == n;
}

bool notify_device_read(const struct api *api, const Weir__PrivateRecord *record,
                        struct notify_device *ret_device)
{
    const char *endpoint = NULL, *point = NULL, *auth = NULL, *name = NULL;
    struct bytes text;
    bytes_init(&text, CONTENT_MAX);
    const ProtobufCBinaryData *content = &record->device->content;
    json_t *json = seal_open(&api->seal, content->data, content->len, &text)
                       ? json_loads((const char *)text.data, 0, NULL)
                       : NULL;
    struct notify_device d = {.created_ms = record->device->created_ms};
    bool good = json != NULL &&
                json_unpack(json, "{s:s, s:s, s:s, s:s}", "endpoint", &endpoint, "p256dh", &point,
                            "auth", &auth, "name", &name) == 0 &&
                take_bytes(point, d.keys.point, sizeof(d.keys.point)) &&
                take_bytes(auth, d.keys.auth, sizeof(d.keys.auth));
    if (good) {
        (void)snprintf(d.endpoint, sizeof(d.endpoint), "%s", endpoint);
        (void)snprintf(d.name, sizeof(d.name), "%s", name);
        notify_device_id(endpoint, d.id);
        *ret_device = d;
    }
    json_decref(json);
    bytes_close(&text);
    return good;
}

bool notify_device_belongs(struct api *api, const char *user, const char *id)
{
    Weir__PrivateRecord *r = NULL;
    char code[SEAL_CODE_SIZE];
    if (private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_DEVICE, id, &r) != 0) {
        return false;
    }
    seal_code(&api->seal, "device", user, code);
    const ProtobufCBinaryData *content = &r->device->content;
    bool same = content->len == strlen(code) && memcmp(content->data, code, content->len) == 0;
    weir__private_record__free_unpacked(r, NULL);
    return same;
}

int notify_device(struct api *api, const char *user, const char *id,
                  struct notify_device *ret_device)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord *r = NULL;
    (void)snprintf(name, sizeof(name), "%s.%s", user, id);
    int rc = private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_DEVICE, name, &r);
    if (rc != 0) {
        return rc;
    }
    bool good = notify_device_belongs(api, user, id) && notify_device_read(api, r, ret_device);
    weir__private_record__free_unpacked(r, NULL);
    return good ? 0 : WEIR_ENOTFOUND;
}

struct listing {
    struct api *api;
    const char *user;
    json_t *list;
};

static int list_device(void *data, const Weir__PrivateRecord *record)
{
    const struct listing *l = data;
    struct notify_device d;
    if (!notify_device_read(l->api, record, &d) || !notify_device_belongs(l->api, l->user, d.id)) {
        return 0;
    }
    return json_array_append_new(l->list, json_pack("{s:s, s:s, s:I}", "id", d.id, "name", d.name,
                                                    "created_ms", (json_int_t)d.created_ms));
}

json_t *notify_devices(struct api *api, const char *user)
{
    if (!name_valid(user)) { /* the cluster's secret instead of a user */
        return json_array();
    }
    struct listing l = {api, user, json_array()};
    if (private_each_of(api->node->views, WEIR__PRIVATE_RECORD__BODY_DEVICE, user, list_device,
                        &l) != 0) {
        json_decref(l.list);
        return NULL;
    }
    return l.list;
}

/* --- Writing devices: first the record ID, then USER.ID --- */

struct change {
    struct api *api;
    char name[PRIVATE_NAME_MAX + 1];
    struct bytes content; /* empty: the device is erased */
    int64_t created_ms;
    api_record_cb cb;
    void *data;
};

static void change_end(struct change *c, int status, enum verdict verdict)
{
    c->cb(c->data, status, verdict);
    bytes_close(&c->content);
    free(c);
}

static void on_second(void *data, int status, enum verdict verdict)
{
    change_end(data, status, verdict);
}

static int put_record(const struct change *c, const char *name, const void *content, size_t n,
                      api_record_cb cb)
{
    Weir__PrivateDevice m = WEIR__PRIVATE_DEVICE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    m.content.data = (uint8_t *)(uintptr_t)content;
    m.content.len = n;
    m.created_ms = n > 0 ? c->created_ms : 0;
    r.name = message_text(name);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_DEVICE;
    r.device = &m;
    return api_record_private(c->api, &r, cb, (void *)(uintptr_t)c);
}

static void on_first(void *data, int status, enum verdict verdict)
{
    struct change *c = data;
    int rc = status != 0 || verdict != VERDICT_OK
                 ? status
                 : put_record(c, c->name, c->content.data, c->content.len, on_second);
    if (status != 0 || verdict != VERDICT_OK || rc != 0) {
        change_end(c, rc, verdict);
    }
}

static struct change *change_new(struct api *api, const char *user, const char *id,
                                 api_record_cb cb, void *data)
{
    struct change *c = calloc(1, sizeof(*c));
    if (c != NULL) {
        *c = (struct change){.api = api, .cb = cb, .data = data};
        (void)snprintf(c->name, sizeof(c->name), "%s.%s", user, id);
        bytes_init(&c->content, CONTENT_MAX);
    }
    return c;
}

static int change_start(struct change *c, int rc)
{
    if (rc != 0) {
        bytes_close(&c->content);
        free(c);
    }
    return rc;
}

int notify_device_put(struct api *api, const char *user, const struct notify_device *device,
                      api_record_cb cb, void *data)
{
    char point[2 * PUSH_POINT_SIZE], auth[2 * PUSH_AUTH_SIZE], code[SEAL_CODE_SIZE];
    if (!name_valid(user)) {
        return WEIR_EINVAL;
    }
    struct change *c = change_new(api, user, device->id, cb, data);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    (void)sodium_bin2base64(point, sizeof(point), device->keys.point, PUSH_POINT_SIZE, BASE64URL);
    (void)sodium_bin2base64(auth, sizeof(auth), device->keys.auth, PUSH_AUTH_SIZE, BASE64URL);
    json_t *json = json_pack("{s:s, s:s, s:s, s:s}", "endpoint", device->endpoint, "p256dh", point,
                             "auth", auth, "name", device->name);
    char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (text != NULL) {
        seal_put(&api->seal, text, strlen(text), &c->content);
        free(text);
    }
    c->created_ms = device->created_ms;
    seal_code(&api->seal, "device", user, code);
    return change_start(c, text == NULL || bytes_error(&c->content) != 0
                               ? WEIR_ENOMEM
                               : put_record(c, device->id, code, strlen(code), on_first));
}

int notify_device_erase(struct api *api, const char *user, const char *id, api_record_cb cb,
                        void *data)
{
    struct change *c = change_new(api, user, id, cb, data);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    /* Of another user's browser, only the old record goes. */
    return change_start(c, notify_device_belongs(api, user, id)
                               ? put_record(c, id, NULL, 0, on_first)
                               : put_record(c, c->name, NULL, 0, on_second));
}

/* --- The end of an account --- */

struct erasing {
    struct api *api;
    char user[NAME_LEN_MAX + 1];
    void (*cb)(void *data, int status);
    void *data;
    char id[NOTIFY_ID_SIZE]; /* the next device */
};

static int take_first(void *data, const Weir__PrivateRecord *record)
{
    struct erasing *e = data;
    (void)snprintf(e->id, sizeof(e->id), "%s", record->name + strlen(e->user) + 1);
    return 1;
}

static void erasing_end(struct erasing *e, int status)
{
    e->cb(e->data, status);
    free(e);
}

static void on_settings_erased(void *data, int status, enum verdict verdict)
{
    (void)verdict;
    erasing_end(data, status);
}

static void on_device_erased(void *data, int status, enum verdict verdict)
{
    struct erasing *e = data;
    (void)verdict;
    int rc = status != 0 ? status
                         : private_each_of(e->api->node->views, WEIR__PRIVATE_RECORD__BODY_DEVICE,
                                           e->user, take_first, e);
    if (rc == 1) {
        rc = notify_device_erase(e->api, e->user, e->id, on_device_erased, e);
    } else if (rc == 0) {
        const struct notify_settings none = {.push = true};
        rc = notify_settings_put(e->api, e->user, &none, on_settings_erased, e);
    }
    if (rc != 0) {
        erasing_end(e, rc);
    }
}

void notify_erase(struct api *api, const char *user, void (*cb)(void *data, int status), void *data)
{
    struct erasing *e = calloc(1, sizeof(*e));
    if (e == NULL) {
        cb(data, WEIR_ENOMEM);
        return;
    }
    *e = (struct erasing){.api = api, .cb = cb, .data = data};
    (void)snprintf(e->user, sizeof(e->user), "%s", user);
    on_device_erased(e, 0, VERDICT_OK);
}
