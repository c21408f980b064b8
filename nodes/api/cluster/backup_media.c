/* Gives `weir backup run --media` the recordings, their finished files, and the bytes of those.
 * Lists come in pages; `next` is the parameter `after` of the following one. A backup at the
 * homes relies on a place beginning with its partition. */
#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/cluster/backups.h"
#include "nodes/api/cluster/media_homes.h"
#include "nodes/api/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/video/reading.h"
#include "views/recording/stored.h"

#define RECORDINGS_PAGE 64
#define FILES_PAGE      128
#define PLACE_HEADER    5 /* be32 partition, u8 kind */
#define PLACE_MAX       (PLACE_HEADER + sizeof(((struct lifecycle_place *)0)->key))
#define RANGE_TEXT_MAX  1024

/* --- Pages --- */

static json_t *place_json(const struct lifecycle_place *place)
{
    uint8_t bytes[PLACE_MAX];
    char hex[2 * PLACE_MAX + 1];
    store_be32(bytes, place->partition);
    bytes[4] = (uint8_t)place->kind;
    memcpy(bytes + PLACE_HEADER, place->key, place->key_len);
    return json_string(sodium_bin2hex(hex, sizeof(hex), bytes, PLACE_HEADER + place->key_len));
}

/* False: the request is answered. */
static bool place_parse(struct api_request *req, struct lifecycle_place *ret_place)
{
    const char *hex = api_query(req, "after");
    uint8_t bytes[PLACE_MAX] = {0};
    size_t len = PLACE_HEADER;
    if (hex != NULL &&
        (sodium_hex2bin(bytes, sizeof(bytes), hex, strlen(hex), NULL, &len, NULL) != 0 ||
         len < PLACE_HEADER)) {
        API_MALFORMED(req, "after", "expected `next` of the last page");
        return false;
    }
    *ret_place = (struct lifecycle_place){
        .partition = load_be32(bytes), .kind = bytes[4], .key_len = (unsigned)(len - PLACE_HEADER)};
    memcpy(ret_place->key, bytes + PLACE_HEADER, ret_place->key_len);
    return true;
}

/* `rc` is the result of the walk. */
static json_t *page_json(int rc, json_t *rows, const struct lifecycle_place *place)
{
    json_t *next = rc == 1 ? place_json(place) : json_null();
    return JSON_OBJECT(JSON_TAKE("rows", rows), JSON_TAKE("next", next));
}

static void reply_page(struct api_request *req, int rc, json_t *rows,
                       const struct lifecycle_place *place)
{
    api_reply_query(req, rc == 1 ? 0 : rc, "recordings", page_json(rc, rows, place));
}

/* --- Recordings --- */

/* Changes whenever the files of an ended broadcast do. Positive; 0: it is live. */
static json_int_t stamp_of(const struct recording *r)
{
    const int64_t version = r->ladder.version > r->version ? r->ladder.version : r->version;
    const int64_t facts[] = {version, r->n_clips, r->export_epoch, r->index_bytes, r->deleted};
    uint8_t bytes[sizeof(facts)], hash[crypto_generichash_BYTES_MIN];
    if (!r->deleted && r->broadcast.ended_ms == 0) {
        return 0;
    }
    for (size_t i = 0; i < sizeof(facts) / sizeof(facts[0]); i++) {
        store_le64(bytes + 8 * i, (uint64_t)facts[i]);
    }
    (void)crypto_generichash(hash, sizeof(hash), bytes, sizeof(bytes), NULL, 0);
    return (json_int_t)(load_le64(hash) >> 12) + 1;
}

static int add_recording(void *rows, const struct recording *r)
{
    char id[17];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, r->id);
    json_t *row = JSON_OBJECT(JSON_TEXT("channel", r->channel), JSON_TEXT("id", id),
                              JSON_INT("stamp", stamp_of(r)));
    return json_array_append_new(rows, row) == 0 ? 0 : WEIR_ENOMEM;
}

static void list_recordings(struct api_request *req)
{
    struct lifecycle_place place;
    if (place_parse(req, &place)) {
        json_t *rows = json_array();
        int rc =
            recordings_stored(req->views, req->name, &place, RECORDINGS_PAGE, add_recording, rows);
        reply_page(req, rc, rows, &place);
    }
}

/* An outdated list would make the backup take files for removed. */
static bool catch_up_for_first_page(struct api_request *req)
{
    if (views_partitions(req->views, VIEW_LIFECYCLE) == 0) {
        return api_check(req, WEIR_EUNAVAILABLE, "recordings");
    }
    return api_query(req, "after") != NULL || api_catch_up(req, VIEW_LIFECYCLE, req->name);
}

/* A page ends with its partition, because the next one has other homes. */
static void list_partition(struct api_request *req)
{
    struct lifecycle_place place;
    if (!place_parse(req, &place)) {
        return;
    }
    json_t *rows = json_array();
    int rc = recordings_stored_in(req->views, &place, RECORDINGS_PAGE, add_recording, rows);
    if (rc == 0 && place.partition + 1 < views_partitions(req->views, VIEW_LIFECYCLE)) {
        place = (struct lifecycle_place){.partition = place.partition + 1};
        rc = 1;
    }
    reply_page(req, rc, rows, &place);
}

const struct api_home_step home_recordings = {
    .name = "recordings", .run = list_partition, .freshness = FRESH_PARTITION};

static void list_at_home(struct api_request *req)
{
    struct lifecycle_place place;
    if (!place_parse(req, &place)) {
        return;
    }
    uint32_t n_partitions = views_partitions(req->views, VIEW_LIFECYCLE);
    if (place.partition >= n_partitions) {
        (void)api_check(req, n_partitions == 0 ? WEIR_EUNAVAILABLE : WEIR_EINVAL, "recordings");
        return;
    }
    if (!api_hand_to_partition(req, &home_recordings, VIEW_LIFECYCLE, place.partition) &&
        api_catch_up_partition(req, VIEW_LIFECYCLE, place.partition)) {
        list_partition(req);
    }
}

static void get_recordings(struct api_request *req)
{
    if (!backup_require_own(req)) {
        return;
    }
    if (req->name[0] == '\0') {
        list_at_home(req);
    } else if (catch_up_for_first_page(req)) {
        list_recordings(req);
    }
}

/* --- Files --- */

struct file_rows {
    json_t *rows;
    const char *channel;
    bool has_unfinished;
    const struct node *node;
    uint32_t holder; /* only the files that belong on this node; 0: all */
};

/* A row is a range of a file. The ranges of one file follow each other. */
static int add_range(const struct file_rows *files, const struct lifecycle_object *o, bool optional)
{
    struct bytes query;
    if (files->holder != 0 &&
        (optional || !media_homes_places_on(files->node, files->holder, files->channel, o))) {
        return 0;
    }
    bytes_init(&query, RANGE_TEXT_MAX);
    bytes_printf(&query, "position=%" PRIu64 "&size=%" PRIu64, o->position, o->size);
    if (o->has_crc) {
        bytes_printf(&query, "&crc=%" PRIu32, o->crc32c);
    }
    transfer_form_add(&query, "object", o->name);
    transfer_form_add(&query, "channel", files->channel);
    for (unsigned i = 0; i < o->n_nodes; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "node%u", i);
        transfer_form_add(&query, name, o->nodes[i]);
    }
    int rc = bytes_error(&query);
    if (rc == 0) {
        json_t *row =
            JSON_OBJECT(JSON_TEXT("object", o->name), JSON_INT("position", o->position),
                        JSON_INT("size", o->size), JSON_FLAG("optional", optional),
                        JSON_TAKE("query", json_stringn((const char *)query.data, query.len)));
        rc = json_array_append_new(files->rows, row) == 0 ? 0 : WEIR_ENOMEM;
    }
    bytes_close(&query);
    return rc;
}

static int add_stored(void *data, const struct lifecycle_stored *stored)
{
    struct file_rows *files = data;
    const struct lifecycle_segment *s = stored->segment;
    if (s == NULL) {
        return add_range(files, stored->object, stored->optional);
    }
    int rc = 0;
    files->has_unfinished |= !s->complete || lifecycle_segment_is_pending(s);
    for (unsigned i = 0; rc == 0 && s->complete && i < s->n_parts;) {
        struct lifecycle_object range;
        i = reading_range(s, i, &range);
        rc = add_range(files, &range, false);
    }
    return rc;
}

/* The keys of a rendition's segments differ only in their number, as do those of pictures. A
 * broadcast adds none between two of them. */
static bool is_one_series(const struct lifecycle_place *a, const struct lifecycle_place *b)
{
    const size_t number_size = sizeof(uint64_t);
    return a->key_len == b->key_len && a->key_len > number_size &&
           memcmp(a->key, b->key, a->key_len - number_size) == 0;
}

/* `settled` tells a backup that it need not read this page in each pass. */
static void list_files(struct api_request *req)
{
    struct lifecycle_place from;
    if (!place_parse(req, &from)) {
        return;
    }
    struct lifecycle_place place = from;
    struct file_rows files = {.rows = json_array(), .channel = req->name, .node = req->node};
    files.holder = (uint32_t)api_query_number(req, "holder", 0);
    int rc = lifecycle_walk_whole(req->views, req->name, node_id_parse(req->id), &place, FILES_PAGE,
                                  add_stored, &files);
    json_t *page = page_json(rc, files.rows, &place);
    if (rc == 1 && !files.has_unfinished && is_one_series(&from, &place)) {
        page = json_with_field(page, "settled", json_true());
    }
    api_reply_query(req, rc == 1 ? 0 : rc, "recordings", page);
}

static void get_files(struct api_request *req)
{
    if (backup_require_own(req) && catch_up_for_first_page(req)) {
        list_files(req);
    }
}

/* --- Bytes --- */

static void on_bytes(void *data, int status, struct http_body *body)
{
    struct api_request *req = data;
    struct http_exchange *ex = api_check(req, status, "media") ? api_take_exchange(req) : NULL;
    if (ex != NULL) {
        http_respond(ex, 200, "application/octet-stream", "", http_body_ref(body));
    }
    api_resume(req);
}

static void get_bytes(struct api_request *req)
{
    const struct reader reader = {.node = req->node,
                                  .once = true,
                                  .cb = on_bytes,
                                  .data = req,
                                  .channel = api_query(req, "channel")};
    struct lifecycle_object o = {.has_crc = api_query(req, "crc") != NULL};
    o.position = api_query_number(req, "position", 0);
    o.size = api_query_number(req, "size", 0);
    o.crc32c = (uint32_t)api_query_number(req, "crc", 0);
    for (; o.n_nodes < LIFECYCLE_NODES_MAX; o.n_nodes++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "node%u", o.n_nodes);
        const char *node = api_query(req, name);
        if (node == NULL) {
            break;
        }
        if (!str_copy(o.nodes[o.n_nodes], sizeof(o.nodes[0]), node)) {
            api_error(req, 400, "malformed", "%s: the name is too long", name);
            return;
        }
    }
    const char *object = api_query_text(req, "object");
    if (object == NULL || !store_object_valid(object)) {
        API_MALFORMED(req, "object", "expected `query` of a row of the files");
        return;
    }
    (void)snprintf(o.name, sizeof(o.name), "%s", object);
    if (api_wait(req)) {
        int rc = reading_object(&reader, &o);
        if (rc != 0) {
            on_bytes(req, rc, NULL);
        }
    }
    api_await(req, "store");
}

const struct endpoint api_backup_media[] = {
    API_ROW("GET", "/internal/recordings", API_OPERATOR, AT_CHOSEN, UNCACHED, get_recordings,
            TAKES(AFTER_FIELD), "object", "the recordings that have media, for a backup"),
    API_ROW("GET", "/internal/recordings/NAME", API_OPERATOR, AT_HOME, UNCACHED, get_recordings,
            TAKES(AFTER_FIELD), "object", "the recordings of a channel that have media"),
    API_ROW("GET", "/internal/recordings/NAME/ID", API_OPERATOR, AT_HOME, UNCACHED, get_files,
            TAKES(AFTER_FIELD, OPTIONAL("holder", INTEGER)), "object",
            "the finished files of a recording"),
    API_ROW("GET", "/internal/media-homes", API_OPERATOR, AT_ANY, UNCACHED, media_homes_get,
            TAKES(OPTIONAL("node", INTEGER)), "object",
            "the partitions whose media a node and its instances store"),
    API_ROW("GET", "/internal/recorded", API_OPERATOR, AT_ANY, UNCACHED, get_bytes,
            TAKES(REQUIRED("object", STRING),
                  REQUIRED("size", INTEGER, .min = 1, .max = STORE_OBJECT_MAX),
                  OPTIONAL("position", INTEGER, .max = STORE_OBJECT_MAX), OPTIONAL("crc", INTEGER),
                  OPTIONAL("channel", STRING), OPTIONAL("node0", STRING)),
            "application/octet-stream", "bytes of a recording's finished file, checked"),
    {0},
};
