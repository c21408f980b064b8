/* Empties the room of a closed channel. What keeps the bridge from repeating events stays. */
#include "views/chat/erasure.h"
#include "views/chat/fold.h"
#include "views/user_index.h"

#define KEYS_PER_RECORD 5000

struct erasure {
    struct chat_fold *f;
    unsigned left;
};

static int erase_key(void *data, const struct stored_key *kv)
{
    struct erasure *e = data;
    int rc = 0;
    if (e->left == 0) {
        return 1;
    }
    e->left--;
    const struct view_table *table = kv->parts->table;
    if (table == &chat_bans) {
        rc = user_index_set(e->f->txn, INDEX_BANS, stored_text(kv, "user"), e->f->room, 0, false);
    } else if (table == &chat_members && chat_erases(e->f)) {
        rc =
            user_index_set(e->f->txn, INDEX_WRITERS, stored_text(kv, "user"), e->f->room, 0, false);
    }
    return rc == 0 ? view_delete(e->f->txn, kv->parts) : rc;
}

/* For readers of the log, which still has the room's records. */
static int note_erasure(struct chat_fold *f)
{
    Weir__ChatExtras *x = NULL;
    int rc = view_get(f->txn, KEY(chat_extras, f->room), &x);
    if (rc != 0) {
        return rc;
    }
    x->erased = f->record->offset;
    return view_put(f->txn, KEY(chat_extras, f->room), &x->base);
}

static int erase_block(void *data, const struct stored_key *kv)
{
    (void)data;
    return chat_is_block(kv->value, kv->value_len) ? view_delete(kv->txn, kv->parts) : 0;
}

/* The emptied room no longer describes its blocks, so they all go with the first record. */
static int erase_blocks(struct chat_fold *f)
{
    struct chat_room room;
    int rc = chat_room_get(f->txn, f->room, &room);
    if (rc != 0 || !chat_room_has_blocks(&room)) {
        return rc;
    }
    rc = chat_scan_from(f->txn, KEY(chat_items, f->room, room.kept_from), erase_block, NULL);
    return rc == 0 ? view_delete_all(f->txn, KEY(chat_tag_pages, f->room)) : rc;
}

static bool goes_with_room(const struct view_table *table, uint32_t rules)
{
    return table->with_channel.action == ERASURE_BY_ENGINE && table->with_channel.level <= rules;
}

int chat_fold_erase(struct chat_fold *f, const Weir__ChatErase *m)
{
    struct erasure e = {.f = f, .left = KEYS_PER_RECORD};
    const struct chat_room empty = {.kept_from = f->record->offset};
    if (!name_valid(m->by)) {
        return VERDICT_MALFORMED;
    }
    int rc = erase_blocks(f);
    for (const struct view_table *const *table = chat_tables; rc == 0 && *table != NULL; table++) {
        if (goes_with_room(*table, fold_rules(f->txn))) {
            rc = view_scan(f->txn, KEY(**table, f->room), erase_key, &e);
        }
    }
    f->detail = rc > 0;
    rc = rc < 0 ? rc : note_erasure(f);
    return rc < 0 ? rc : chat_room_put(f->txn, f->room, &empty);
}

static int stop_at_first(void *data, const struct stored_key *kv)
{
    (void)data;
    (void)kv;
    return 1;
}

int chat_room_needs_erasure(struct views *views, const char *room)
{
    struct fold_txn *txn = NULL;
    uint32_t partition = chat_partition(views, room);
    int rc = views_read_begin(views, VIEW_CHAT, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    uint32_t rules = views_rules(views, VIEW_CHAT, partition);
    for (const struct view_table *const *table = chat_tables; rc == 0 && *table != NULL; table++) {
        if (goes_with_room(*table, rules) && (*table)->with_channel.except == NULL) {
            rc = view_scan(txn, KEY(**table, room), stop_at_first, NULL);
        }
    }
    views_read_end(txn);
    return rc;
}
