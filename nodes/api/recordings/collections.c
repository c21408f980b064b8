/* Changes a channel's collections. nodes/edge/library lists them. */
#include "views/recording/collections.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/bytes.h"
#include "net/digest.h"
#include "nodes/api/budget/budget.h"
#include "nodes/api/limits.h"
#include "nodes/api/recordings/bulk.h"
#include "nodes/api/recordings/details.h"
#include "nodes/runtime/json/build.h"
#include "views/upload/sources.h"

static_assert(BULK_MAX <= COLLECTION_CHANGE_MAX, "one record takes all videos of a request");

/* False: the request was answered. */
static bool require_collections(struct api_request *req)
{
    struct account_channel channel;
    if (api_find_channel(req, &channel) && (channel.closed || channel.trashed)) {
        api_error(req, 409, "deleted", "the channel %s is deleted", req->name);
    }
    return api_require_rules(req, VIEW_LIFECYCLE, req->name, DETAILS_RULES);
}

/* --- Texts and order --- */

static int take_texts(void *data, uint64_t id, const Weir__Collection *c)
{
    json_t **texts = data;
    *texts = JSON_OBJECT(JSON_TAKE("collection", json_sprintf("%016" PRIx64, id)),
                         JSON_TEXT("title", c->title), JSON_TEXT("description", c->description));
    return 0;
}

static void reply_edited(struct api_request *req, const Weir__CollectionEdit *m)
{
    json_t *texts = NULL;
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "at most %d collections; delete one first", COLLECTIONS_MAX);
        return;
    }
    int rc = collection_find(req->views, req->name, m->id, take_texts, &texts);
    (void)api_check(req, rc, "collection");
    api_reply(req, m->creates ? 201 : 200, texts);
}

/* A source always gives the same id, so the fold refuses its second collection. Stored collections
 * depend on this formula. 0: the request was answered. */
static uint64_t id_of_source(struct api_request *req, const char *source)
{
    char text[sizeof(req->name) + UPLOAD_SOURCE_MAX];
    uint8_t hash[DIGEST_SHA256_SIZE];
    if (!upload_source_valid(source)) {
        API_MALFORMED(req, "source", "expected ASCII without blanks, such as youtube:ID");
        return 0;
    }
    const size_t name_size = strlen(req->name) + 1;
    const size_t source_len = strnlen(source, UPLOAD_SOURCE_MAX);
    memcpy(text, req->name, name_size);
    memcpy(text + name_size, source, source_len);
    if (!digest_sha256(text, name_size + source_len, hash)) {
        (void)api_check(req, WEIR_ENOMEM, "collection");
        return 0;
    }
    struct cursor c;
    cursor_init(&c, hash, sizeof(hash));
    return cursor_be64(&c) | 1;
}

static uint64_t new_id(struct api_request *req)
{
    if (api_has(req, "source")) {
        return id_of_source(req, api_text(req, "source"));
    }
    return env_random_u64(req->node->env) | 1;
}

static void edit_collection(struct api_request *req)
{
    Weir__CollectionEdit m = WEIR__COLLECTION_EDIT__INIT;
    m.creates = req->id[0] == '\0';
    m.id = m.creates ? new_id(req) : node_id_parse(req->id);
    if (m.creates || api_has(req, "title")) {
        m.which |= COLLECTION_TITLE;
        m.title = api_line(req, api_text(req, "title"));
        (void)api_check_text(req, "title", m.title);
    }
    if (api_has(req, "description")) {
        m.which |= COLLECTION_DESCRIPTION;
        m.description = details_read_description(req);
    }
    m.position = api_number(req, "position", 0);
    if (!api_check(req, m.id != 0 ? 0 : WEIR_ENOTFOUND, "collection") ||
        !require_collections(req)) {
        return;
    }
    uint64_t accepted = ACCEPT(LIMIT);
    if (m.creates && api_has(req, "source")) {
        accepted |= ACCEPT(EXISTS);
    }
    if (budget_charge_text(req, weir__collection_edit__get_packed_size(&m)) &&
        api_submit(req, "collection", VIEW_LIFECYCLE, req->name, &m.base, accepted)) {
        reply_edited(req, &m);
    }
}

static void delete_collection(struct api_request *req)
{
    Weir__CollectionDelete m = WEIR__COLLECTION_DELETE__INIT;
    m.id = node_id_parse(req->id);
    if (require_collections(req) &&
        api_submit(req, "collection", VIEW_LIFECYCLE, req->name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("deleted", req->id)));
    }
}

/* --- Videos --- */

static int note_left_out(void *data, uint64_t id, const Weir__Collection *c)
{
    struct bulk *bulk = data;
    (void)id;
    for (size_t i = 0; i < bulk->n; i++) {
        struct bulk_item *item = &bulk->items[i];
        if (item->result == VERDICT_OK && !collection_has(c, item->id)) {
            item->result = VERDICT_LIMIT;
        }
    }
    return 0;
}

static void refuse_anchor(struct api_request *req)
{
    API_MALFORMED(req, "before", "expected a video of this collection");
}

/* With the items that have not failed. */
static bool submit_videos(struct api_request *req, const struct bulk *bulk,
                          Weir__CollectionVideos m)
{
    uint64_t ids[BULK_MAX];
    m.id = node_id_parse(req->id);
    m.broadcasts = ids;
    for (size_t i = 0; i < bulk->n; i++) {
        if (bulk->items[i].result == VERDICT_OK) {
            ids[m.n_broadcasts++] = bulk->items[i].id;
        }
    }
    return api_submit(req, "collection", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(ORDER));
}

/* An import fills up to COLLECTIONS_MAX collections at once, so its videos have its rate. */
static bool limit_additions(struct api_request *req, const struct bulk *bulk)
{
    bool is_import = bulk->n > 0;
    for (size_t i = 0; is_import && i < bulk->n; i++) {
        is_import = upload_source_is_known(req->views, req->name, bulk->items[i].id);
    }
    return api_limit_rate(req, is_import ? LIMIT_IMPORT_STEPS : LIMIT_VIDEO_EDITS, req->who.user,
                          NULL);
}

static void post_videos(struct api_request *req)
{
    Weir__CollectionVideos m = WEIR__COLLECTION_VIDEOS__INIT;
    struct bulk *bulk = bulk_read(req);
    const char *before = api_text(req, "before");
    m.before = node_id_parse(before);
    if (before[0] != '\0' && m.before == 0) {
        refuse_anchor(req);
    }
    if (bulk == NULL || !require_collections(req) || !limit_additions(req, bulk)) {
        return;
    }
    for (size_t i = 0; i < bulk->n; i++) {
        struct lifecycle_broadcast b;
        if (bulk_find_ended(req, &bulk->items[i], &b) && b.trash.offset != 0) {
            bulk->items[i].result = VERDICT_NOT_FOUND;
        }
    }
    if (!submit_videos(req, bulk, m)) {
        return;
    }
    if (req->verdict == VERDICT_ORDER) {
        refuse_anchor(req);
        return;
    }
    int rc = collection_find(req->views, req->name, node_id_parse(req->id), note_left_out, bulk);
    if (api_check(req, rc, "collection")) {
        bulk_reply(req, bulk);
    }
}

static void delete_videos(struct api_request *req)
{
    Weir__CollectionVideos m = WEIR__COLLECTION_VIDEOS__INIT;
    struct bulk *bulk = bulk_read(req);
    if (bulk == NULL || !require_collections(req)) {
        return;
    }
    for (size_t i = 0; i < bulk->n; i++) {
        bulk->items[i].result = VERDICT_OK;
    }
    m.removes = true;
    if (submit_videos(req, bulk, m)) {
        bulk_reply(req, bulk);
    }
}

#define TITLE_LIMITS   .min = 1, .max = TITLE_POINTS_MAX, PRINTABLE, DEFERRED
#define POSITION_FIELD OPTIONAL("position", INTEGER, .min = 1, .max = COLLECTIONS_MAX)

const struct endpoint api_collections[] = {
    API_ROW("POST", "/api/channels/NAME/collections", API_EDITOR, AT_HOME, PURGES, edit_collection,
            TAKES(REQUIRED("title", TEXT, TITLE_LIMITS), DESCRIPTION_FIELD, POSITION_FIELD,
                  OPTIONAL("source", STRING, .min = 1, .max = UPLOAD_SOURCE_MAX)),
            "201 CollectionTexts", "creates a collection", .pass = true, .limit = LIMIT_VIDEO_EDITS,
            .scopes = "videos"),
    API_ROW("PUT", "/api/channels/NAME/collections/ID", API_EDITOR, AT_HOME, PURGES,
            edit_collection,
            TAKES(OPTIONAL("title", TEXT, TITLE_LIMITS), DESCRIPTION_FIELD, POSITION_FIELD),
            "CollectionTexts", "changes or moves a collection", .pass = true,
            .limit = LIMIT_VIDEO_EDITS, .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/collections/ID", API_EDITOR, AT_HOME, PURGES,
            delete_collection, NULL, "{deleted}", "deletes a collection, and keeps its videos",
            .pass = true, .limit = LIMIT_VIDEO_EDITS, .scopes = "videos"),
    API_ROW("POST", "/api/channels/NAME/collections/ID/videos", API_EDITOR, AT_HOME, PURGES,
            post_videos, TAKES(BULK_FIELD, OPTIONAL("before", STRING)), "BulkResult",
            "adds or moves videos, to the end or `before` another", .pass = true,
            .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/collections/ID/videos", API_EDITOR, AT_HOME, PURGES,
            delete_videos, TAKES(BULK_FIELD), "BulkResult", "removes videos from a collection",
            .pass = true, .limit = LIMIT_VIDEO_EDITS, .scopes = "videos"),
    {0},
};
