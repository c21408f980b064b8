/* Recordings in the trash. nodes/maintenance/recordings/retention.c erases them when their time
 * ends. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/limits.h"
#include "nodes/api/list.h"
#include "nodes/api/recordings/bulk.h"
#include "nodes/api/recordings/editing.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/site_limits.h"
#include "views/accounts/draft.h"
#include "views/recording/details.h"
#include "views/upload/upload.h"

#define ITEM_WORK 7 /* of an item, beyond other items */

json_t *editing_trashed_json(struct views *views, const char *channel,
                             const struct lifecycle_broadcast *b)
{
    struct lifecycle_info info;
    struct recording r;
    struct recording_sizes sizes = {0};
    int64_t original = 0;
    (void)lifecycle_info(views, channel, b->id, &info);
    if (recording_open(views, channel, b->id, &r) == 0) {
        (void)recording_sizes(&r, &sizes);
        (void)upload_original_bytes(&r, &original);
    }
    recording_close(&r);
    const int64_t bytes = sizes.own + sizes.cached + original;
    json_t *json = JSON_OBJECT(
        JSON_TEXT("channel", channel), JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, b->id)),
        JSON_TEXT("title", info.title), JSON_INT("started_ms", b->started_ms),
        JSON_INT("duration_ms", b->duration_us / 1000), JSON_INT("bytes", bytes),
        JSON_INT("deleted_ms", b->trash.since_ms), JSON_INT("until_ms", b->trash.until_ms),
        JSON_TEXT("by", b->trash.by_staff ? "" : b->trash.by),
        JSON_FLAG("by_staff", b->trash.by_staff));
    const int64_t date_ms = recording_date_ms(views, channel, b->id);
    if (date_ms != 0) {
        json = json_with_field(json, "date_ms", json_integer(date_ms));
    }
    struct account_audience a;
    if (accounts_broadcast_audience(views, channel, b->id, b->started_ms, &a) == 0 &&
        a.level != AUDIENCE_PUBLIC) {
        json = json_with_fields(
            json, JSON_OBJECT(JSON_TEXT("audience", audience_level_names[a.level]),
                              JSON_FLAG("draft", accounts_is_draft(views, channel, b->id, &a))));
    }
    return json;
}

/* ID of the path, also in the trash. False: it was answered. */
static bool find_broadcast(struct api_request *req, struct lifecycle_broadcast *ret_broadcast)
{
    struct recording r;
    int rc = recording_open(req->views, req->name, node_id_parse(req->id), &r);
    recording_close(&r);
    *ret_broadcast = r.broadcast;
    if (rc == WEIR_ENOTFOUND || (rc == 0 && r.deleted)) {
        api_error(req, 404, "not_found", "%s has no broadcast %s, or it was erased", req->name,
                  req->id);
    }
    return api_check(req, rc, "broadcast");
}

static bool is_of_staff(const struct api_request *req)
{
    return req->endpoint->right == API_STAFF;
}

static bool submit(struct api_request *req, Weir__BroadcastTrash *m, uint64_t accepted)
{
    m->broadcast_id = node_id_parse(req->id);
    m->by = api_author(req);
    m->by_staff = is_of_staff(req);
    (void)api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_9);
    return api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m->base, accepted);
}

/* --- Into the trash --- */

static json_t *trashed_answer(struct api_request *req, const struct lifecycle_broadcast *b)
{
    json_t *answer = editing_trashed_json(req->views, req->name, b);
    answer = json_with_field(answer, "purge", recording_purge_json(req->name, b->id));
    return recording_add_copies(answer, req->views, req->name, b);
}

/* False: the request was answered. */
static bool require_trash(struct api_request *req)
{
    if (site_trash_ms(req->node) == 0) {
        api_error(req, 409, "no_trash", "this site has no trash, because trash.keep_ms is 0");
    }
    return !req->answered;
}

static void put_trash(struct api_request *req)
{
    Weir__BroadcastTrash m = WEIR__BROADCAST_TRASH__INIT;
    struct lifecycle_broadcast b;
    m.keep_ms = site_trash_ms(req->node);
    if (!require_trash(req) || !api_find_channel(req, NULL) ||
        !submit(req, &m, ACCEPT(EXISTS) | ACCEPT(ORDER) | ACCEPT(NOT_FOUND))) {
        return;
    }
    if (req->verdict == VERDICT_ORDER) {
        api_error(req, 409, "live", "%s is still running; end it first", req->id);
        return;
    }
    if (!find_broadcast(req, &b)) {
        return;
    }
    api_prepare(req, 200, trashed_answer(req, &b));
    if (req->verdict == VERDICT_OK) {
        staff_record(req, "trash_broadcast", "", req->name, req->id);
    }
}

/* --- Out of it --- */

/* False: the request was answered. */
static bool require_listed_channel(struct api_request *req)
{
    struct account_channel channel;
    if (api_find_channel(req, &channel) && channel.trashed) {
        api_error(req, 409, "deleted", "the channel %s is in the trash: restore it first",
                  req->name);
    }
    return !req->answered;
}

static void post_restore(struct api_request *req)
{
    Weir__BroadcastTrash m = WEIR__BROADCAST_TRASH__INIT;
    struct lifecycle_broadcast b;
    m.restore = true;
    if (!require_listed_channel(req) ||
        !submit(req, &m, ACCEPT(EXISTS) | ACCEPT(FENCED) | ACCEPT(NOT_FOUND))) {
        return;
    }
    if (req->verdict == VERDICT_FENCED) {
        api_error(req, 403, "forbidden",
                  "the staff has removed %s, so only the staff can restore it", req->id);
        return;
    }
    if (!find_broadcast(req, &b)) {
        return;
    }
    if (req->verdict == VERDICT_OK &&
        !staff_record(req, "restore_broadcast", "", req->name, req->id)) {
        return;
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_TEXT("restored", req->id)));
}

static void refuse_listed(struct api_request *req)
{
    api_error(req, 404, "not_found", "%s is not in the trash", req->id);
}

static void delete_trashed(struct api_request *req)
{
    struct lifecycle_broadcast b;
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    if (!find_broadcast(req, &b)) {
        return;
    }
    if (b.trash.offset == 0) {
        refuse_listed(req);
        return;
    }
    m.broadcast_id = b.id;
    m.by = api_author(req);
    m.trash_offset = b.trash.offset;
    if (!api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base,
                    ACCEPT(NOT_FOUND) | ACCEPT(FENCED))) {
        return;
    }
    if (req->verdict == VERDICT_FENCED) {
        refuse_listed(req);
    } else if (staff_record(req, "remove_broadcast", "", req->name, req->id)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_TEXT("deleted", req->id)));
    }
}

/* --- Many at once --- */

static void move_item(struct api_request *req, struct bulk_item *item, bool restores)
{
    Weir__BroadcastTrash m = WEIR__BROADCAST_TRASH__INIT;
    struct lifecycle_broadcast b;
    m.broadcast_id = item->id;
    m.by = api_author(req);
    m.restore = restores;
    m.keep_ms = restores ? 0 : site_trash_ms(req->node);
    if (bulk_find_ended(req, item, &b)) {
        item->removed_offset = restores ? 0 : b.start_offset;
        api_start_submit_noted(req, VIEW_LIFECYCLE, req->name, &m.base, &item->result);
    }
}

static void trash_item(struct api_request *req, struct bulk_item *item, const void *data)
{
    (void)data;
    move_item(req, item, false);
}

static void restore_item(struct api_request *req, struct bulk_item *item, const void *data)
{
    (void)data;
    move_item(req, item, true);
}

static void delete_item(struct api_request *req, struct bulk_item *item, const void *data)
{
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    struct lifecycle_broadcast b;
    (void)data;
    m.broadcast_id = item->id;
    m.by = api_author(req);
    if (!bulk_find_ended(req, item, &b)) {
        return;
    }
    const bool only_trashed = api_flag(req, "only_trashed", false);
    if (only_trashed && b.trash.offset == 0) {
        item->result = VERDICT_NOT_FOUND;
        return;
    }
    m.has_expired = api_flag(req, "keep_reruns", false);
    if (m.has_expired && b.trash.offset != 0) {
        item->result = BULK_IN_TRASH;
        return;
    }
    m.trash_offset = only_trashed ? b.trash.offset : 0;
    item->removed_offset = m.has_expired ? 0 : b.start_offset;
    api_start_submit_noted(req, VIEW_LIFECYCLE, req->name, &m.base, &item->result);
}

/* NULL: the request was answered. */
static struct bulk *read_many(struct api_request *req)
{
    struct bulk *bulk = bulk_read(req);
    return api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_9) ? bulk : NULL;
}

static void post_bulk_trash(struct api_request *req)
{
    struct bulk *bulk = require_trash(req) ? read_many(req) : NULL;
    if (bulk != NULL) {
        bulk_run(req, bulk, trash_item, NULL);
    }
}

static void post_bulk_restore(struct api_request *req)
{
    struct bulk *bulk = require_listed_channel(req) ? read_many(req) : NULL;
    if (bulk != NULL && bulk_limit(req, bulk)) {
        bulk_run(req, bulk, restore_item, NULL);
    }
}

static void post_bulk_delete(struct api_request *req)
{
    (void)api_flag(req, "only_trashed", false);
    (void)editing_keeps_reruns(req);
    struct bulk *bulk = read_many(req);
    if (bulk != NULL) {
        bulk_run(req, bulk, delete_item, NULL);
    }
}

/* --- Lists; the cursor is CHANNEL/ID --- */

static int list_one(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    struct api_list *l = data;
    char cursor[API_CURSOR_MAX];
    if (!api_covers(l->req, channel)) {
        return 0;
    }
    (void)snprintf(cursor, sizeof(cursor), "%s/%016" PRIx64, channel, b->id);
    (void)api_list_spend(l, ITEM_WORK);
    return api_list_add(l, editing_trashed_json(l->views, channel, b), cursor);
}

static int list_step(struct api_list *l)
{
    char channel[API_CURSOR_MAX];
    const char *slash = strchr(l->cursor, '/');
    bool only = l->channel[0] != '\0';
    (void)snprintf(channel, sizeof(channel), "%.*s", (int)strcspn(l->cursor, "/"), l->cursor);
    uint64_t id = slash != NULL ? strtoull(slash + 1, NULL, 16) : 0;
    return recordings_in_trash(l->views, only ? l->channel : channel, id, only, list_one, l);
}

static void get_trash(struct api_request *req)
{
    if (req->name[0] != '\0' && !api_find_channel(req, NULL)) {
        return;
    }
    if (req->name[0] == '\0' && !api_is_at_home(req)) {
        const json_t *answers = api_gather(req, &home_trash);
        if (answers != NULL) {
            api_list_answers(req, answers, "broadcasts", "broadcast");
        }
        return;
    }
    struct api_list *list = api_list_new_paged(req, "broadcasts", list_step);
    if (list != NULL) {
        memcpy(list->channel, req->name, sizeof(list->channel));
        api_list_in_partition(list);
        api_list_send(list);
    }
}

const struct api_home_step home_trash = {.name = "trash",
                                         .run = get_trash,
                                         .freshness = FRESH_PARTITION,
                                         .is_slow = true,
                                         .works_without_quorum = true};

const struct endpoint api_recording_trash[] = {
    API_ROW("GET", "/api/channels/NAME/trash", API_EDITOR, AT_HOME, UNCACHED, get_trash,
            TAKES(PAGE_FIELDS), "BroadcastTrash", "the channel's recordings in the trash",
            .scopes = "videos"),
    API_ROW("PUT", "/api/channels/NAME/trash/ID", API_EDITOR, AT_HOME, PURGES, put_trash, NULL,
            "TrashedBroadcast & Purge",
            "moves a recording to the trash, where it stays until `until_ms`", .pass = true,
            .scopes = "videos"),
    API_ROW("POST", "/api/channels/NAME/trash/ID/restore", API_EDITOR, AT_HOME, PURGES,
            post_restore, NULL, "{channel, restored}",
            "restores a recording, unless the staff has put it into the trash",
            .limit = LIMIT_CHANNEL_CHANGES, .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/trash/ID", API_EDITOR, AT_HOME, PURGES, delete_trashed,
            NULL, "{channel, deleted}", "erases a recording in the trash now, on every node",
            .pass = true, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("POST", "/api/channels/NAME/bulk/trash", API_EDITOR, AT_HOME, PURGES, post_bulk_trash,
            TAKES(BULK_FIELD), "BulkResult", "moves up to 200 recordings to the trash",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_LIFECYCLE,
            .scopes = "videos"),
    API_ROW("POST", "/api/channels/NAME/bulk/restore", API_EDITOR, AT_HOME, PURGES,
            post_bulk_restore, TAKES(BULK_FIELD), "BulkResult",
            "restores several recordings from the trash", .limit = LIMIT_CHANNEL_CHANGES,
            .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("POST", "/api/channels/NAME/bulk/delete", API_EDITOR, AT_HOME, PURGES, post_bulk_delete,
            TAKES(BULK_FIELD, OPTIONAL("only_trashed", FLAG), KEEP_RERUNS_FIELD), "BulkResult",
            "erases several recordings", .pass = true, .limit = LIMIT_CHANNEL_CHANGES,
            .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("GET", "/api/admin/trash/broadcasts", API_STAFF, AT_ANY, UNCACHED, get_trash,
            TAKES(PAGE_FIELDS, PARTIAL_FIELD), "BroadcastTrash", "all recordings in the trash"),
    API_ROW("GET", "/api/admin/channels/NAME/trash", API_STAFF, AT_HOME, UNCACHED, get_trash,
            TAKES(PAGE_FIELDS), "BroadcastTrash", "the recordings of any channel in the trash"),
    API_ROW("PUT", "/api/admin/channels/NAME/trash/ID", API_STAFF, AT_HOME, PURGES, put_trash,
            TAKES(REASON_FIELD), "TrashedBroadcast & Purge",
            "moves a recording to the trash; only the staff can restore it", .pass = true),
    API_ROW("POST", "/api/admin/channels/NAME/trash/ID/restore", API_STAFF, AT_HOME, PURGES,
            post_restore, TAKES(REASON_FIELD), "{channel, restored}",
            "restores a recording from the trash"),
    API_ROW("DELETE", "/api/admin/channels/NAME/trash/ID", API_STAFF, AT_HOME, PURGES,
            delete_trashed, TAKES(REASON_FIELD), "{channel, deleted}",
            "erases a recording in the trash now, on every node", .catch_up = WITH_LIFECYCLE),
    {0},
};
