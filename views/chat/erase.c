/* Empties the room of a closed channel. What keeps the bridge from repeating events stays. */
#include "views/chat/fold.h"
#include "views/effects.h"
#include "views/user_index.h"

#define KEYS_PER_RECORD 5000

/* Kinds of keys (chat.c). A key goes before those that it refers to, because other records may come
 * between two erasures. */
static const char kinds[] = "rclqdytvambsuegpxw";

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
    const char *user = (const char *)kv->key + kv->prefix_len;
    if (kv->key[0] == 'b') {
        rc = user_index_set(e->f->txn, INDEX_BANS, user, e->f->room, 0, false);
    } else if (kv->key[0] == 'u' && chat_erases(e->f)) {
        rc = user_index_set(e->f->txn, INDEX_WRITERS, user, e->f->room, 0, false);
    }
    return rc == 0 ? fold_delete(e->f->txn, kv->key, kv->key_len) : rc;
}

/* For readers of the log, which still has the room's records. */
static int note_erasure(struct chat_fold *f)
{
    Weir__ChatExtras *x = NULL;
    int rc = chat_extras_get(f->txn, f->room, &x);
    if (rc != 0) {
        return rc;
    }
    x->erased = f->record->offset;
    return chat_extras_put(f->txn, f->room, x);
}

static int erase_block(void *data, const struct stored_key *kv)
{
    (void)data;
    return chat_is_block(kv->value, kv->value_len) ? fold_delete(kv->txn, kv->key, kv->key_len) : 0;
}

/* The emptied room no longer describes its blocks, so they all go with the first record. */
static int erase_blocks(struct chat_fold *f)
{
    struct chat_room room;
    struct view_key k;
    int rc = chat_room_get(f->txn, f->room, &room);
    if (rc != 0 || !chat_room_has_blocks(&room)) {
        return rc;
    }
    chat_key_item(&k, f->room, room.kept_from);
    rc = fold_scan_from(f->txn, k.data, k.len - 8, k.data, k.len, false, erase_block, NULL);
    view_key_begin(&k, 'i', f->room);
    return rc == 0 ? value_delete_all(f->txn, &k) : rc;
}

int chat_fold_erase(struct chat_fold *f, const Weir__ChatErase *m)
{
    struct erasure e = {.f = f, .left = KEYS_PER_RECORD};
    const struct chat_room empty = {.kept_from = f->record->offset};
    if (!name_valid(m->by)) {
        return VERDICT_MALFORMED;
    }
    int rc = erase_blocks(f);
    if (rc == 0) {
        rc = effects_scan_scope(f->txn, f->room, erase_key, &e);
    }
    for (const char *kind = kinds; rc == 0 && *kind != '\0'; kind++) {
        struct view_key k;
        view_key_begin(&k, *kind, f->room);
        rc = fold_scan(f->txn, k.data, k.len, false, erase_key, &e);
    }
    f->detail = rc > 0;
    rc = rc < 0 ? rc : note_erasure(f);
    return rc < 0 ? rc : chat_room_put(f->txn, f->room, &empty);
}
