/* A file is larger than a record may be, so it is stored as up to PARTS_MAX records of artwork.
 * Each upload has records of its own, and the file is the newest upload that has all its parts. An
 * upload erases others only once a newer one is complete. So it needs no lock, and can be
 * interrupted anywhere. req->id is the kind of alert. */
#include "nodes/api/alerts/files.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "media/image/alert.h"
#include "media/image/artwork.h"
#include "media/input/sound/alert.h"
#include "nodes/api/alerts/design.h"
#include "nodes/api/budget/budget.h"
#include "nodes/api/limits.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/api/pictures/picture_reply.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/pictures/pictures.h"
#include "nodes/site/alerts/keys.h"
#include "nodes/site/alerts/style.h"

#define PART_BYTES ARTWORK_RESULT_MAX
#define PARTS_MAX  12U
#define PARTS_MASK 0xfU
#define FILE_MAX   ((size_t)PARTS_MAX * PART_BYTES)
#define SERIAL_MAX 0xffffffU
#define LIST_MAX   ((size_t)1 << 20) /* bytes of a list of parts */
/* Anybody may ask for a file, so reads that wait for a slow disk must leave places for others. */
#define WAITING_MAX (API_WAITING_MAX / 4)

static_assert(ALERT_IMAGE_RESULT_MAX <= FILE_MAX && ALERT_SOUND_RESULT_MAX <= FILE_MAX, "fits");

static const struct medium {
    const char *name, *url_member, *type;
    const char *code; /* of an error, and its noun */
    struct conversion_kind conversion;
} media[] = {
    {"image",
     "image_url",
     "image/webp",
     "picture",
     {CHILD_ALERT_IMAGE, ALERT_IMAGE_RESULT_MAX,
      "this picture is too large: up to 50 megapixels and 12 to 1, and an animation up to 16 "
      "megapixels and 300 frames",
      "this is no JPEG, PNG, WebP or GIF picture, or it is damaged"}},
    {"sound",
     "sound_url",
     "audio/mpeg",
     "sound",
     {CHILD_ALERT_SOUND, ALERT_SOUND_RESULT_MAX, "this sound is longer than 30 seconds",
      "this is no MP3, Ogg or WAV file, or it is damaged"}},
};
#define MEDIA (sizeof(media) / sizeof(media[0]))

struct file {
    const char *kind;
    const struct medium *medium;
};

/* False: the request was answered. */
static bool find_file(struct api_request *req, struct file *ret_file)
{
    const bool is_sound = strstr(req->endpoint->path, "/sounds/") != NULL;
    if (!api_find_channel(req, NULL)) {
        return false;
    }
    for (size_t i = 0; i < ALERT_KINDS; i++) {
        if (strcmp(req->id, alert_kinds[i]) == 0) {
            *ret_file = (struct file){alert_kinds[i], &media[is_sound]};
            return true;
        }
    }
    api_error(req, 404, "not_found", "the kinds of alerts are follow, sub, gift, tip and raid");
    return false;
}

/* --- Parts --- */

/* An upload is a number of 56 bits, which is larger for a newer one: a serial number, then the 32
 * bits of its version. Those are random, except for the lowest, which are the number of parts. */
struct part {
    uint64_t upload;
    unsigned index;
};

struct parts {
    const struct part *items;
    size_t n;
};

static unsigned count_of(uint64_t upload)
{
    return upload & PARTS_MASK;
}

static void name_prefix(const struct api_request *req, struct file file,
                        char ret_prefix[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(ret_prefix, PRIVATE_NAME_MAX + 1, "%.25s.%.4s_%.1s_", req->name, file.kind,
                   file.medium->name);
}

/* The prefix, then 14 hexadecimal digits for the upload and one for the index. */
static void part_name(const struct api_request *req, struct file file, struct part part,
                      char ret_name[PRIVATE_NAME_MAX + 1])
{
    name_prefix(req, file, ret_name);
    const size_t len = strlen(ret_name);
    (void)snprintf(ret_name + len, PRIVATE_NAME_MAX + 1 - len, "%015" PRIx64,
                   part.upload << 4 | part.index);
}

struct part_search {
    char prefix[PRIVATE_NAME_MAX + 1];
    struct bytes found;
};

static int add_part(void *data, const Weir__PrivateRecord *record)
{
    struct part_search *search = data;
    const size_t len = strlen(search->prefix);
    if (strncmp(record->name, search->prefix, len) != 0) {
        return WEIR_ENOTFOUND; /* there are no more */
    }
    const uint64_t number = strtoull(record->name + len, NULL, 16);
    const struct part part = {number >> 4, number & PARTS_MASK};
    bytes_put(&search->found, &part, sizeof(part));
    return bytes_error(&search->found);
}

/* Those of all uploads; one may be listed twice. After an error, which is answered, there are none.
 */
static struct parts list_parts(struct api_request *req, struct file file)
{
    struct part_search search;
    int rc = 0;
    name_prefix(req, file, search.prefix);
    bytes_init(&search.found, LIST_MAX);
    for (uint32_t i = 0; i < views_partitions(req->views, VIEW_PRIVATE) && rc >= 0; i++) {
        struct private_place place = {.partition = i};
        memcpy(place.name, search.prefix, sizeof(place.name));
        do {
            rc = private_slice(req->views, PRIVATE_BODY(ARTWORK), &place, PARTS_MAX + 1, add_part,
                               &search);
        } while (rc == 1 && place.partition == i);
        rc = rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    const struct part *items = api_own(req, search.found.data, free);
    if (!api_check(req, MIN(rc, 0), "file") || items == NULL) {
        return (struct parts){0};
    }
    return (struct parts){items, search.found.len / sizeof(*items)};
}

static bool is_complete(struct parts parts, uint64_t upload)
{
    unsigned present = 0;
    for (size_t i = 0; i < parts.n; i++) {
        if (parts.items[i].upload == upload) {
            present |= 1U << parts.items[i].index;
        }
    }
    return present == (1U << count_of(upload)) - 1;
}

/* The newest complete one; 0: there is no file. */
static uint64_t current_upload(struct parts parts)
{
    uint64_t current = 0;
    for (size_t i = 0; i < parts.n; i++) {
        const struct part *part = &parts.items[i];
        if (part->index == 0 && part->upload > current && is_complete(parts, part->upload)) {
            current = part->upload;
        }
    }
    return current;
}

json_t *alert_files_add(struct api_request *req, const char *kind, json_t *object)
{
    for (size_t i = 0; i < MEDIA; i++) {
        const struct file file = {kind, &media[i]};
        const uint32_t version = (uint32_t)current_upload(list_parts(req, file));
        if (version != 0) {
            json_t *url = json_sprintf("/api/channels/%s/alerts/%ss/%s?v=%08" PRIx32, req->name,
                                       media[i].name, kind, version);
            object = json_with_field(object, media[i].url_member, url);
        }
    }
    return object;
}

/* --- Changing --- */

static void reply_design(struct api_request *req)
{
    api_reply(req, 200, JSON_OBJECT(JSON_TAKE("kinds", alert_design_json(req))));
}

static void start_erase_part(struct api_request *req, struct file file, struct part part)
{
    char name[PRIVATE_NAME_MAX + 1];
    part_name(req, file, part, name);
    api_start_erase_private(req, PRIVATE_BODY(ARTWORK), name);
}

static void start_erase_file(struct api_request *req, struct file file)
{
    const struct parts parts = list_parts(req, file);
    for (size_t i = 0; i < parts.n; i++) {
        start_erase_part(req, file, parts.items[i]);
    }
}

/* It is also newer than interrupted ones, so that it erases them. 0: the request was answered. */
static uint64_t new_upload(struct api_request *req, struct file file, unsigned n_parts)
{
    const struct parts parts = list_parts(req, file);
    uint64_t serial = 0;
    for (size_t i = 0; i < parts.n; i++) {
        serial = MAX(serial, parts.items[i].upload >> 32);
    }
    if (serial >= SERIAL_MAX) {
        api_error(req, 409, "limit", "this file was replaced too often; remove it first");
    }
    const uint32_t version = ((uint32_t)env_random_u64(req->node->env) & ~PARTS_MASK) | n_parts;
    return req->answered ? 0 : (serial + 1) << 32 | version;
}

/* Erases what is older than the file, and the own upload if a removal has taken a part of it. */
static bool finish_upload(struct api_request *req, struct file file, uint64_t own)
{
    const struct parts parts = list_parts(req, file);
    const uint64_t current = current_upload(parts);
    for (size_t i = 0; i < parts.n; i++) {
        const uint64_t upload = parts.items[i].upload;
        if (upload < current || (upload == own && own != current)) {
            start_erase_part(req, file, parts.items[i]);
        }
    }
    if (api_await(req, "record") && current < own) {
        api_error(req, 503, "busy", "this file was changed at the same time; try again");
    }
    return !req->answered;
}

static bool store(struct api_request *req, struct file file, ProtobufCBinaryData bytes)
{
    char name[PRIVATE_NAME_MAX + 1];
    const unsigned n = (unsigned)((bytes.len + PART_BYTES - 1) / PART_BYTES);
    assert(n > 0 && n <= PARTS_MAX);
    const uint64_t upload = new_upload(req, file, n);
    if (upload == 0) {
        return false;
    }
    Weir__PrivateArtwork m = WEIR__PRIVATE_ARTWORK__INIT;
    m.version = (uint32_t)upload;
    for (unsigned i = 0; i < n; i++) {
        const size_t at = (size_t)i * PART_BYTES;
        m.webp = (ProtobufCBinaryData){MIN(PART_BYTES, bytes.len - at), bytes.data + at};
        part_name(req, file, (struct part){upload, i}, name);
        api_start_submit(req, "file", VIEW_PRIVATE, name, &m.base, 0);
    }
    return api_await(req, "record") && api_catch_up(req, VIEW_PRIVATE, NULL) &&
           finish_upload(req, file, upload);
}

static void put_file(struct api_request *req)
{
    struct file file;
    ProtobufCBinaryData bytes;
    if (!find_file(req, &file) || !api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_16)) {
        return;
    }
    const struct medium *m = file.medium;
    if (conversion_run_of(req, &m->conversion, NULL, m->code, m->code, &bytes) &&
        budget_charge_log(req, bytes.len) && store(req, file, bytes)) {
        reply_design(req);
    }
}

static void delete_file(struct api_request *req)
{
    struct file file;
    if (!find_file(req, &file)) {
        return;
    }
    start_erase_file(req, file);
    if (api_await(req, "record")) {
        reply_design(req);
    }
}

bool alert_files_erase(struct api_request *req)
{
    for (size_t i = 0; i < ALERT_KINDS; i++) {
        for (size_t k = 0; k < MEDIA; k++) {
            start_erase_file(req, (struct file){alert_kinds[i], &media[k]});
        }
    }
    return api_await(req, "record");
}

static void delete_all_files(struct api_request *req)
{
    if (api_find_channel(req, NULL) && staff_record(req, "remove_alert_files", "", req->name, "") &&
        alert_files_erase(req)) {
        reply_design(req);
    }
}

/* --- Serving --- */

struct part_read {
    struct picture_request request;
    struct api_request *req;
    struct picture_ref ref;
    uint8_t *to;
    int status;
};

static void copy_part(struct part_read *read, const struct http_body *body)
{
    assert(body->len == read->ref.size);
    memcpy(read->to, body->data, body->len);
}

static void on_part(void *data, int status, struct http_body *body)
{
    struct part_read *read = data;
    read->status = status;
    if (status == 0) {
        copy_part(read, body);
    }
    api_resume(read->req);
}

static void start_read(struct part_read *read)
{
    struct http_body *cached = picture_cached(read->req->node->pictures, &read->ref);
    if (cached != NULL) {
        copy_part(read, cached);
        http_body_unref(cached);
        return;
    }
    if (read->req->api->n_waiting > WAITING_MAX) {
        read->status = WEIR_EBUSY;
        return;
    }
    read->request = (struct picture_request){.data = read, .cb = on_part};
    if (!api_wait(read->req)) {
        return;
    }
    read->status = picture_read(read->req->node->pictures, &read->ref, &read->request);
    if (read->status != 0) {
        api_resume(read->req);
    }
}

/* The references are taken before the first wait, so they belong to one version. */
static bool read_parts(struct api_request *req, struct file file, uint64_t upload,
                       ProtobufCBinaryData *ret_bytes)
{
    const unsigned n = count_of(upload);
    char name[PRIVATE_NAME_MAX + 1];
    struct part_read *reads = api_alloc(req, n * sizeof(*reads));
    size_t len = 0;
    for (unsigned i = 0; i < n && !req->answered; i++) {
        part_name(req, file, (struct part){upload, i}, name);
        int rc = picture_ref_get(req->views, PRIVATE_BODY(ARTWORK), name, &reads[i].ref);
        len += api_check(req, rc, "file") ? reads[i].ref.size : 0;
    }
    uint8_t *bytes = req->answered ? NULL : api_alloc(req, len);
    for (size_t i = 0, at = 0; bytes != NULL && i < n; at += reads[i++].ref.size) {
        reads[i].req = req;
        reads[i].to = bytes + at;
        start_read(&reads[i]);
    }
    if (!api_await(req, "file")) {
        return false;
    }
    for (unsigned i = 0; i < n; i++) {
        if (reads[i].status != 0) {
            return api_check(req, WEIR_EUNAVAILABLE, "file");
        }
    }
    *ret_bytes = (ProtobufCBinaryData){len, bytes};
    return true;
}

static void get_file(struct api_request *req)
{
    struct file file;
    ProtobufCBinaryData bytes;
    if (!find_file(req, &file) || !picture_require_view(req)) {
        return;
    }
    const uint64_t upload = current_upload(list_parts(req, file));
    if (upload == 0) {
        (void)api_check(req, WEIR_ENOTFOUND, file.medium->name);
    } else if (api_within_budget(req) && read_parts(req, file, upload, &bytes)) {
        picture_reply_bytes(req, file.medium->type, &bytes);
    }
}

const struct endpoint api_alert_files[] = {
    API_ROW("GET", "/api/channels/NAME/alerts/images/ID", API_ANYONE, AT_HOME, CACHED_FILE,
            get_file, TAKES(OVERLAY_KEY_FIELD), "image/webp", "the image of an alert as WebP",
            .cache_by = "v"),
    API_ROW("PUT", "/api/channels/NAME/alerts/images/ID", API_EDITOR, AT_HOME, NO_PURGE, put_file,
            TAKES(PICTURE_FILE), "{kinds: AlertKinds}",
            "sets the image of an alert: JPEG, PNG, WebP or GIF, also animated, up to 8 MiB",
            .pass = true, .limit = LIMIT_PICTURES, .catch_up = WITH_PRIVATE),
    API_ROW("DELETE", "/api/channels/NAME/alerts/images/ID", API_EDITOR, AT_HOME, NO_PURGE,
            delete_file, NULL, "{kinds: AlertKinds}", "removes the image of an alert", .pass = true,
            .limit = LIMIT_PICTURE_REMOVALS, .catch_up = WITH_PRIVATE),
    API_ROW("GET", "/api/channels/NAME/alerts/sounds/ID", API_ANYONE, AT_HOME, CACHED_FILE,
            get_file, TAKES(OVERLAY_KEY_FIELD), "audio/mpeg",
            "the uploaded sound of an alert as MP3", .cache_by = "v"),
    API_ROW("PUT", "/api/channels/NAME/alerts/sounds/ID", API_EDITOR, AT_HOME, NO_PURGE, put_file,
            TAKES(BODY_FILE("sound", "audio/*", ENDPOINT_FILE_MAX)), "{kinds: AlertKinds}",
            "sets the own sound of an alert: MP3, Ogg or WAV, up to 30 seconds and 8 MiB",
            .pass = true, .limit = LIMIT_PICTURES, .catch_up = WITH_PRIVATE),
    API_ROW("DELETE", "/api/channels/NAME/alerts/sounds/ID", API_EDITOR, AT_HOME, NO_PURGE,
            delete_file, NULL, "{kinds: AlertKinds}", "removes the own sound of an alert",
            .pass = true, .limit = LIMIT_PICTURE_REMOVALS, .catch_up = WITH_PRIVATE),
    API_ROW("DELETE", "/api/admin/channels/NAME/alerts/files", API_STAFF, AT_HOME, NO_PURGE,
            delete_all_files, TAKES(REASON_FIELD), "{kinds: AlertKinds}",
            "removes all images and sounds of a channel's alerts", .pass = true,
            .catch_up = WITH_PRIVATE),
    {0},
};
