#include "views/user_index.h"

#include <string.h>

#include "views/erasure/index.h"
#include "views/name.h"
#include "views/schema/entry.h"
#include "views/schema/tables.h"
#include "views/text.h"
#include "views/user_slices.h"

struct walk {
    struct fold_txn *txn;
    const struct user_index *index;
    const char *user;
    user_index_cb cb;
    void *data;
    struct user_index_place *place; /* of a slice; else NULL */
    unsigned left;
};

int user_index_set(struct fold_txn *txn, enum user_index_kind kind, const char *user,
                   const char *channel, int64_t number, bool present)
{
    if (fold_rules(txn) < USER_INDEX_RULES || user[0] == '\0') {
        return 0;
    }
    const struct table_key *key = KEY(engine_user_index, kind, user, channel, number);
    if (present && kind == INDEX_WRITERS && fold_rules(txn) >= ERASURE_RULES) {
        return view_put_number(txn, key, fold_offset(txn));
    }
    return view_set(txn, key, present);
}

int user_index_writer_since(struct fold_txn *txn, const char *user, const char *room,
                            int64_t *ret_offset)
{
    struct cursor value;
    int rc = view_read(txn, KEY(engine_user_index, INDEX_WRITERS, user, room, 0), &value);
    *ret_offset = rc == 0 && value.len == sizeof(int64_t) ? (int64_t)load_be64(value.data) : -1;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int user_index_add(const struct view_migration *migration, const struct stored_key *stored)
{
    const struct user_index *index = (const void *)migration; /* its first member */
    struct user_index_entry e = {0};
    int rc = index->describe(stored, &e);
    return rc == 0 ? user_index_set(stored->txn, index->kind, e.user, e.channel, e.number, true)
                   : rc;
}

static int visit(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    const char *channel = stored_text(kv, "channel");
    int64_t number = stored_number(kv, "number");
    int rc = w->cb(w->data, channel, number);
    if (rc != 0 || w->place == NULL) {
        return rc;
    }
    text_copy(w->place->channel, sizeof(w->place->channel), channel);
    w->place->number = number;
    return --w->left == 0;
}

int user_index_scan(struct fold_txn *txn, enum user_index_kind kind, const char *user,
                    user_index_cb cb, void *data)
{
    struct walk w = {.cb = cb, .data = data};
    return view_scan(txn, KEY(engine_user_index, kind, user), visit, &w);
}

static int visit_source(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    struct user_index_entry e = {0};
    int rc = w->index->describe(kv, &e);
    return rc == 0 && strcmp(e.user, w->user) == 0 ? w->cb(w->data, e.channel, e.number) : rc;
}

static int walk_partition(struct walk *w)
{
    const struct view_table *source = w->index->migration.table;
    int rc = source != NULL ? migration_pending(w->txn, &w->index->migration) : WEIR_ENOTFOUND;
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? view_scan(w->txn, KEY(*source), visit_source, w) : rc;
    }
    const struct table_key *all = KEY(engine_user_index, w->index->kind, w->user);
    if (w->place == NULL || w->place->channel[0] == '\0') {
        return view_scan(w->txn, all, visit, w);
    }
    const struct table_key *last =
        KEY(engine_user_index, w->index->kind, w->user, w->place->channel, w->place->number);
    const struct view_range rest = {.prefix = all, .from = last, .skip_from = true};
    return view_scan_range(w->txn, rest, visit, w);
}

static int walk_if_held(struct views *views, enum view_topic topic, uint32_t partition,
                        struct walk *w)
{
    if (!views_hold(views, topic, partition)) {
        return 0;
    }
    int rc = views_read_begin(views, topic, partition, &w->txn);
    if (rc == 0) {
        rc = walk_partition(w);
        views_read_end(w->txn);
    }
    return rc;
}

int user_index_each(struct views *views, enum view_topic topic, const struct user_index *index,
                    const char *user, user_index_cb cb, void *data)
{
    struct walk w = {.index = index, .user = user, .cb = cb, .data = data};
    int rc = name_valid(user) ? 0 : WEIR_ENOTFOUND;
    for (uint32_t i = 0; rc == 0 && i < views_partitions(views, topic); i++) {
        rc = walk_if_held(views, topic, i, &w);
    }
    return rc;
}

int user_index_slice(struct views *views, enum view_topic topic, const struct user_index *index,
                     struct user_slice slice, user_index_cb cb, void *data)
{
    struct walk w = {.index = index,
                     .user = slice.user,
                     .cb = cb,
                     .data = data,
                     .place = slice.place,
                     .left = slice.max};
    uint32_t partition = slice.place->partition;
    if (!name_valid(slice.user)) {
        return WEIR_ENOTFOUND;
    }
    if (partition >= views_partitions(views, topic)) {
        return 0;
    }
    int rc = walk_if_held(views, topic, partition, &w);
    if (rc != 0) {
        return rc;
    }
    *slice.place = (struct user_index_place){.partition = partition + 1};
    return 1;
}

bool user_index_complete(const struct views *views, enum view_topic topic)
{
    return views_support_all(views, topic, USER_INDEX_RULES);
}
