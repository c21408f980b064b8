/* Exports and erases the entries of views/erasure/index.h. nodes/maintenance/eraser.c finds what a
 * deletion misses: late records, and the entries of a pending migration. */
#include "config/release.h"
#include "nodes/api/accounts/owned.h"
#include "nodes/api/homes.h"
#include "nodes/api/slices.h"
#include "nodes/services/forwarding/forward.h"
#include "views/accounts/signings.h"
#include "views/chat/erasure.h"
#include "views/erasure/erasure.h"
#include "views/schema/catalog.h"
#include "views/schema/print.h"
#include "views/text.h"

/* When all homes are asked, the first one that has a partition does its work. */
static bool covers(void *data, enum view_topic topic, uint32_t partition)
{
    const struct api_request *req = data;
    bool is_alone = req->home_step == &home_erase_channel || req->home_step == &home_export_channel;
    uint32_t n_first = views_topic_is_divided(topic) ? views_partitions(req->views, topic) : 1;
    return (is_alone || req->partition < n_first) && api_covers_partition(req, topic, partition);
}

static struct entry_owner owner_of(const struct api_request *req, enum owner_kind kind)
{
    return (struct entry_owner){kind, kind == OWNER_USER ? req->user.name : req->name};
}

static bool is_finalized(const struct api_request *req)
{
    return views_support_all(req->views, VIEW_ACCOUNTS, ERASURE_RULES);
}

/* --- The export --- */

struct entry_export {
    struct entry_owner owner;
    json_t *answer;
    enum view_topic topic;
    uint32_t partition;
    struct key_bytes last;
    unsigned n_visited;
};

/* An entry of a user is not part of its channel's export. */
static bool is_exported(const struct view_table *table, enum owner_kind kind)
{
    if (kind == OWNER_CHANNEL && erasure_indexes(table, OWNER_USER, VIEW_RULES_NEWEST)) {
        return false;
    }
    return table->exported_as != NULL && erasure_indexes(table, kind, VIEW_RULES_NEWEST);
}

/* Gives each table an array. It has the items of the homes that this request has asked. */
static void add_arrays(struct api_request *req, enum owner_kind kind, json_t *answer)
{
    const struct view_table *table = NULL;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (size_t i = 0; (table = schema_table(topic, i)) != NULL; i++) {
            const char *field = table->exported_as;
            if (is_exported(table, kind) && json_object_get(answer, field) == NULL &&
                json_object_set_new(answer, field, api_old_joined(req, field)) != 0) {
                (void)api_check(req, WEIR_ENOMEM, field);
            }
        }
    }
}

/* The parts of the key, with the fields of a message or with a number as `value`. */
static json_t *entry_json(const struct stored_key *kv, enum owner_kind kind)
{
    const struct view_table *table = kv->parts->table;
    struct bytes text;
    bytes_init(&text, SIZE_MAX);
    bytes_put_u8(&text, '[');
    stored_print_key(&text, kv->parts);
    bytes_put_u8(&text, ',');
    stored_print_value(&text, kv);
    bytes_put_u8(&text, ']');
    json_t *pair = json_loadb((const char *)text.data, text.len, 0, NULL);
    bytes_close(&text);

    json_t *entry = json_array_get(pair, 0);
    json_t *value = json_array_get(pair, 1);
    int rc = json_object_del(entry, owner_parts[kind]);
    if (rc == 0 && json_is_integer(value)) {
        rc = json_object_set(entry, "value", value);
    } else if (rc == 0 && table->value.type == VALUE_MESSAGE && !table->is_secret) {
        rc = json_object_update_missing(entry, value);
    }
    entry = rc == 0 ? json_incref(entry) : NULL;
    json_decref(pair);
    return entry;
}

static int add_entry(void *data, const struct indexed_entry *entry)
{
    struct entry_export *x = data;
    const struct view_table *table = entry->kv.parts->table;
    if (is_exported(table, x->owner.kind) && !signing_has_guest_entry(&entry->kv) &&
        json_array_append_new(json_object_get(x->answer, table->exported_as),
                              entry_json(&entry->kv, x->owner.kind)) != 0) {
        return WEIR_ENOMEM;
    }
    if (++x->n_visited % OWNED_SLICE_ITEMS != 0) {
        return 0;
    }
    return key_encode(entry->kv.parts, &x->last) ? 1 : WEIR_ECORRUPT;
}

/* 1: the partition has more. */
static int export_slice(struct views *views, struct entry_export *x)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, x->topic, x->partition, &txn);
    if (rc == 0) {
        rc = erasure_index_scan(txn, x->owner, &x->last, add_entry, x);
        views_read_end(txn);
    }
    return rc;
}

static bool export_next(struct api_request *req)
{
    struct entry_export *x = req->state;
    if (x->partition >= views_partitions(req->views, x->topic)) {
        x->partition = 0;
        return ++x->topic < VIEW_TOPICS;
    }
    int rc = covers(req, x->topic, x->partition) ? export_slice(req->views, x) : 0;
    if (rc == 0) {
        x->partition++;
        x->last.len = 0;
    }
    return api_check(req, rc, "export");
}

static void export_slices(struct api_request *req)
{
    api_old_in_slices(req, export_slices, export_next);
}

static void mark_incomplete(struct api_request *req, json_t *answer)
{
    if (json_object_set_new(answer, "incomplete", json_true()) != 0) {
        (void)api_check(req, WEIR_ENOMEM, "export");
    }
}

void owned_take_incomplete(struct api_request *req, json_t *part, json_t *answer)
{
    if (json_object_del(part, "incomplete") == 0) {
        mark_incomplete(req, answer);
    }
}

static void export_entries(struct api_request *req, enum owner_kind kind)
{
    struct entry_export *x = api_old_state(req, sizeof(*x));
    if (x != NULL) {
        *x = (struct entry_export){.owner = owner_of(req, kind), .answer = req->prepared};
        API_STEPS(req, export_slices);
        add_arrays(req, kind, x->answer);
    }
    if (is_finalized(req) && !erasure_is_indexed(req->views)) {
        mark_incomplete(req, req->prepared);
    }
}

void owned_export_user_entries(struct api_request *req)
{
    export_entries(req, OWNER_USER);
}

void owned_export_channel_entries(struct api_request *req)
{
    export_entries(req, OWNER_CHANNEL);
}

void owned_join_entries(struct api_request *req, json_t *answer)
{
    add_arrays(req, OWNER_USER, answer);
    if (!is_finalized(req)) {
        mark_incomplete(req, answer);
    }
    for (size_t i = 0; i < json_array_size(req->remote); i++) {
        owned_take_incomplete(req, json_array_get(req->remote, i), answer);
    }
}

/* --- Erasing, at a home --- */

static void erase_next(struct api_request *req);

static void on_erased(void *data, int status)
{
    struct api_request *req = data;
    const struct erasure_step *step = req->state;
    req->may_have_stored |= status == 0 || status == WEIR_EUNKNOWN;
    if (status == 0) {
        home_note_change(req->node, step->topic);
        API_STEPS(req, erase_next);
    } else if (status != WEIR_EEXISTS) {
        (void)api_check(req, status, "erasure");
    }
    api_resume(req);
}

static void erase_next(struct api_request *req)
{
    if (!api_wait(req)) {
        return;
    }
    int rc = erasure_step_start(req->state);
    if (rc == WEIR_ENOTFOUND) {
        api_resume(req);
    } else if (rc != 0) {
        on_erased(req, rc);
    }
}

static void erase_entries(struct api_request *req, enum owner_kind kind)
{
    struct erasure_step *step = api_old_state(req, sizeof(*step));
    if (step == NULL) {
        return;
    }
    *step = (struct erasure_step){.views = req->views,
                                  .kind = kind,
                                  .with_messages = kind == OWNER_USER,
                                  .data = req,
                                  .covers = covers,
                                  .done = on_erased};
    text_copy(step->name, sizeof(step->name), owner_of(req, kind).name);
    API_STEPS(req, erase_next);
    if (covers(req, VIEW_ACCOUNTS, 0)) {
        api_old_catch_up(req, VIEW_ACCOUNTS, NULL);
    }
}

void owned_erase_user_entries(struct api_request *req)
{
    if (!api_old_ask_partitions(req, &home_erase_messages)) {
        erase_entries(req, OWNER_USER);
    }
}

void owned_erase_channel_entries(struct api_request *req)
{
    erase_entries(req, OWNER_CHANNEL);
}

const struct api_home_step home_erase_messages = {.name = "erase_messages",
                                                  .run = owned_erase_user_entries,
                                                  .freshness = FRESH_PARTITION,
                                                  .is_slow = true};

/* --- Before a name gets a new owner --- */

static bool require_complete_index(struct api_request *req)
{
    if (!erasure_is_indexed(req->views)) {
        api_error(req, 503, "unavailable",
                  "the views are being indexed after the upgrade; try again in a few minutes");
    }
    return !req->answered;
}

void owned_clear_channel(struct api_request *req)
{
    if (req->home_step == NULL && !is_finalized(req)) {
        return;
    }
    if (!api_old_ask_partitions(req, &home_clear_channel) && require_complete_index(req)) {
        erase_entries(req, OWNER_CHANNEL);
    }
}

const struct api_home_step home_clear_channel = {.name = "clear_channel",
                                                 .run = owned_clear_channel,
                                                 .freshness = FRESH_PARTITION,
                                                 .is_slow = true};

static bool search_next_room(struct api_request *req)
{
    struct user_index_place *place = req->state;
    int rc = 0;
    if (covers(req, VIEW_CHAT, place->partition)) {
        rc = chat_search_points(req->views, place->partition, req->user.name, place->channel);
    }
    if (rc == WEIR_EEXISTS) {
        api_error(req, 409, "exists",
                  "the deleted user %s has channel points or a vote in %s; the name can be "
                  "reused " FINALIZE_HINT,
                  req->user.name, place->channel);
    } else if (rc == 0) {
        *place = (struct user_index_place){.partition = place->partition + 1};
    }
    return api_check(req, rc, "points") &&
           place->partition < views_partitions(req->views, VIEW_CHAT);
}

/* Older rules can't erase entries. Only points and votes would matter to a new owner. */
static void refuse_points(struct api_request *req)
{
    api_old_in_slices(req, refuse_points, search_next_room);
}

void owned_require_index(struct api_request *req)
{
    if (api_old_ask_partitions(req, &home_message_index)) {
        return;
    }
    if (!views_migrated(req->views, VIEW_CHAT, CHAT_ERASURE_RULES)) {
        api_error(req, 503, "unavailable",
                  "the upgrade of the chat is not complete; try again when all nodes are upgraded");
        return;
    }
    if (!json_is_true(json_object_get(req->body, "reuse"))) {
        return;
    }
    if (is_finalized(req)) {
        (void)require_complete_index(req);
    } else if (api_old_state(req, sizeof(struct user_index_place)) != NULL) {
        API_STEPS(req, refuse_points);
    }
}

const struct api_home_step home_message_index = {.name = "message_index",
                                                 .run = owned_require_index,
                                                 .freshness = FRESH_PARTITION,
                                                 .is_slow = true};
