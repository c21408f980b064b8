/* A device has two records: USER.ID is the device, and ID names its present user as a code. */
#include "nodes/api/notify/user.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/text/strbuf.h"
#include "nodes/runtime/json/build.h"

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

/* False: the record was encrypted with another key. */
static bool notify_device_read(const struct api *api, const Weir__PrivateRecord *record,
                               struct notify_device *ret_device)
{
    const char *endpoint = NULL, *point = NULL, *auth = NULL, *name = NULL;
    json_t *json =
        seal_open_json(&api->seal, record->device->content.data, record->device->content.len);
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
    if (!str_format(name, sizeof(name), "%s.%s", user, id)) {
        return WEIR_ENOTFOUND;
    }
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
    return json_array_append_new(l->list,
                                 JSON_OBJECT(JSON_TEXT("id", d.id), JSON_TEXT("name", d.name),
                                             JSON_INT("created_ms", d.created_ms)));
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

const char *notify_split(const char *name, char ret_user[NAME_LEN_MAX + 1])
{
    size_t n = strcspn(name, ".");
    (void)snprintf(ret_user, NAME_LEN_MAX + 1, "%.*s", (int)n, name);
    return name[n] == '.' ? name + n + 1 : "";
}

/* --- Writing devices. One record without the other is a device that nobody has --- */

bool notify_device_put(struct api_request *req, const struct notify_device *device)
{
    char point[2 * PUSH_POINT_SIZE], auth[2 * PUSH_AUTH_SIZE], code[SEAL_CODE_SIZE],
        name[PRIVATE_NAME_MAX + 1];
    struct bytes sealed;
    Weir__PrivateDevice m = WEIR__PRIVATE_DEVICE__INIT;
    (void)sodium_bin2base64(point, sizeof(point), device->keys.point, PUSH_POINT_SIZE, BASE64URL);
    (void)sodium_bin2base64(auth, sizeof(auth), device->keys.auth, PUSH_AUTH_SIZE, BASE64URL);
    (void)snprintf(name, sizeof(name), "%s.%s", req->who.user, device->id);
    bytes_init(&sealed, CONTENT_MAX);
    seal_put_json(&req->api->seal,
                  JSON_OBJECT(JSON_TEXT("endpoint", device->endpoint), JSON_TEXT("p256dh", point),
                              JSON_TEXT("auth", auth), JSON_TEXT("name", device->name)),
                  &sealed);
    (void)api_check(req, bytes_error(&sealed), "device");
    m.created_ms = device->created_ms;
    m.content = (ProtobufCBinaryData){sealed.len, sealed.data};
    api_start_submit(req, "device", VIEW_PRIVATE, name, &m.base, 0);
    bytes_close(&sealed);
    seal_code(&req->api->seal, "device", req->who.user, code);
    m.content = (ProtobufCBinaryData){strlen(code), (uint8_t *)code};
    api_start_submit(req, "device", VIEW_PRIVATE, device->id, &m.base, 0);
    return api_await(req, "record");
}

void notify_device_start_erase(struct api_request *req, const char *user, const char *id)
{
    char name[PRIVATE_NAME_MAX + 1];
    (void)snprintf(name, sizeof(name), "%s.%s", user, id);
    if (notify_device_belongs(req->api, user, id)) {
        api_start_erase_private(req, PRIVATE_BODY(DEVICE), id);
    }
    api_start_erase_private(req, PRIVATE_BODY(DEVICE), name);
}

static int erase_one(void *data, const Weir__PrivateRecord *record)
{
    char user[NAME_LEN_MAX + 1];
    const char *id = notify_split(record->name, user);
    notify_device_start_erase(data, user, id);
    return 0;
}

bool notify_erase(struct api_request *req)
{
    (void)api_check(
        req, private_each_of(req->views, PRIVATE_BODY(DEVICE), req->user.name, erase_one, req),
        "devices");
    if (api_private(req, PRIVATE_BODY(NOTIFY), req->user.name) != NULL) {
        api_start_erase_private(req, PRIVATE_BODY(NOTIFY), req->user.name);
    }
    return api_await(req, "record");
}
