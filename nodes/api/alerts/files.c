/* A file is larger than a record may be, so it is stored as up to PARTS_MAX records of artwork,
 * named "CHANNEL.KIND_image_N" or "CHANNEL.KIND_sound_N". All have the file's version, whose lowest
 * bits are the number of parts. Parts with different versions, as after an interrupted upload, are
 * no file. req->id is the kind of alert. */
#include "nodes/api/alerts/files.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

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

static void part_name(const struct api_request *req, struct file file, unsigned part,
                      char ret_name[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "%.25s.%.6s_%.5s_%u", req->name, file.kind,
                   file.medium->name, part % PARTS_MAX);
}

/* 0: there is no such part. */
static uint32_t part_version(const struct api_request *req, struct file file, unsigned part)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateRecord *r = NULL;
    part_name(req, file, part, name);
    if (private_get(req->views, PRIVATE_BODY(ARTWORK), name, &r) != 0) {
        return 0;
    }
    const uint32_t version = r->artwork->version;
    weir__private_record__free_unpacked(r, NULL);
    return version;
}

/* 0: there is no complete file. */
static uint32_t file_version(const struct api_request *req, struct file file)
{
    const uint32_t version = part_version(req, file, 0);
    const unsigned n = version & PARTS_MASK;
    for (unsigned i = 1; i < n; i++) {
        if (part_version(req, file, i) != version) {
            return 0;
        }
    }
    return n > 0 && n <= PARTS_MAX ? version : 0;
}

json_t *alert_files_add(struct api_request *req, const char *kind, json_t *object)
{
    for (size_t i = 0; i < MEDIA; i++) {
        const uint32_t version = file_version(req, (struct file){kind, &media[i]});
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

static void start_erase_from(struct api_request *req, struct file file, unsigned first)
{
    char name[PRIVATE_NAME_MAX + 1];
    for (unsigned i = first; i < PARTS_MAX; i++) {
        part_name(req, file, i, name);
        if (api_private(req, PRIVATE_BODY(ARTWORK), name) != NULL) {
            api_start_erase_private(req, PRIVATE_BODY(ARTWORK), name);
        }
    }
}

static bool store(struct api_request *req, struct file file, ProtobufCBinaryData bytes)
{
    char name[PRIVATE_NAME_MAX + 1];
    const unsigned n = (unsigned)((bytes.len + PART_BYTES - 1) / PART_BYTES);
    Weir__PrivateArtwork m = WEIR__PRIVATE_ARTWORK__INIT;
    assert(n > 0 && n <= PARTS_MAX);
    m.version = ((uint32_t)env_random_u64(req->node->env) & ~PARTS_MASK) | n;
    for (unsigned i = 0; i < n; i++) {
        const size_t at = (size_t)i * PART_BYTES;
        m.webp = (ProtobufCBinaryData){MIN(PART_BYTES, bytes.len - at), bytes.data + at};
        part_name(req, file, i, name);
        api_start_submit(req, "file", VIEW_PRIVATE, name, &m.base, 0);
    }
    start_erase_from(req, file, n);
    if (api_await(req, "record") && file_version(req, file) == 0) {
        api_error(req, 503, "busy", "this file was changed at the same time; try again");
    }
    return !req->answered;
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
    start_erase_from(req, file, 0);
    if (api_await(req, "record")) {
        reply_design(req);
    }
}

bool alert_files_erase(struct api_request *req)
{
    for (size_t i = 0; i < ALERT_KINDS; i++) {
        for (size_t k = 0; k < MEDIA; k++) {
            start_erase_from(req, (struct file){alert_kinds[i], &media[k]}, 0);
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
static bool read_parts(struct api_request *req, struct file file, unsigned n,
                       ProtobufCBinaryData *ret_bytes)
{
    char name[PRIVATE_NAME_MAX + 1];
    struct part_read *reads = api_alloc(req, n * sizeof(*reads));
    size_t len = 0;
    for (unsigned i = 0; i < n && !req->answered; i++) {
        part_name(req, file, i, name);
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
    const unsigned n = file_version(req, file) & PARTS_MASK;
    if (n == 0) {
        (void)api_check(req, WEIR_ENOTFOUND, file.medium->name);
    } else if (api_within_budget(req) && read_parts(req, file, n, &bytes)) {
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
