#include <string.h>

#include "views/chat/chat.h"
#include "views/chat/items.h"
#include "views/fold.h"
#include "views/text.h"
#include "views/user_index.h"
#include "views/user_slices.h"

#define BAN_READS_MAX 1000 /* entries read for one page, ended bans included */

uint32_t chat_partition(const struct views *views, const char *room)
{
    return views_partition(views, VIEW_CHAT, room);
}

int chat_read_begin(struct views *views, const char *room, struct fold_txn **ret_txn)
{
    return views_read_name(views, VIEW_CHAT, room, ret_txn);
}

struct item_walk {
    struct fold_txn *txn;
    chat_item_cb cb;
    void *data;
    unsigned left;
    int rc;
};

static int walk_item(void *data, const struct chat_entry *entry)
{
    struct item_walk *w = data;
    struct chat_item item;
    if (w->left == 0) {
        return 1;
    }
    w->left--;
    w->rc = chat_item_decode(w->txn, entry, &item);
    if (w->rc == 0) {
        w->rc = w->cb(w->data, &item);
    }
    return w->rc != 0;
}

static int walk_items(struct views *views, const char *room, int64_t at, bool reverse, unsigned n,
                      chat_item_cb cb, void *data)
{
    struct item_walk w = {.cb = cb, .data = data, .left = n};
    if (!name_valid(room)) {
        return 0;
    }
    int rc = chat_read_begin(views, room, &w.txn);
    if (rc == 0) {
        rc = chat_items_scan(w.txn, room, at, reverse, walk_item, &w);
        views_read_end(w.txn);
    }
    return rc < 0 ? rc : w.rc;
}

int chat_before(struct views *views, const char *room, int64_t before, unsigned n, chat_item_cb cb,
                void *data)
{
    return before <= 0 ? 0 : walk_items(views, room, before - 1, true, n, cb, data);
}

int chat_from(struct views *views, const char *room, int64_t from, unsigned n, chat_item_cb cb,
              void *data)
{
    return walk_items(views, room, from < 0 ? 0 : from, false, n, cb, data);
}

int chat_at(struct views *views, const char *room, int64_t offset, chat_item_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    struct chat_item item;
    int rc = chat_read_begin(views, room, &txn);
    if (rc == 0) {
        rc = chat_item_get(txn, room, offset, &item);
        rc = rc == 0 && item.record != NULL ? cb(data, &item) : rc;
        views_read_end(txn);
    }
    return rc;
}

/* An unused room is all zeros. */
static int read_room(struct views *views, const char *room, struct chat_room *ret_room)
{
    struct fold_txn *txn = NULL;
    struct chat_room value = {0};
    int rc = chat_read_begin(views, room, &txn);
    if (rc == 0) {
        rc = chat_room_get(txn, room, &value);
        views_read_end(txn);
    }
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        *ret_room = value;
        rc = 0;
    }
    return rc;
}

int chat_kept_from(struct views *views, const char *room, int64_t *ret_offset)
{
    struct chat_room value;
    int rc = read_room(views, room, &value);
    if (rc == 0) {
        *ret_offset = value.kept_from;
    }
    return rc;
}

static void ban_copy(const char *user, const struct chat_member *m, struct chat_ban *ret)
{
    memset(ret, 0, sizeof(*ret));
    text_copy(ret->user, sizeof(ret->user), user);
    text_copy(ret->by, sizeof(ret->by), m->by);
    text_copy(ret->reason, sizeof(ret->reason), m->reason);
    ret->at_ms = m->at_ms;
    ret->until_ms = m->until_ms;
}

int chat_ban_of(struct views *views, const char *room, const char *user, int64_t now_ms,
                struct chat_ban *ret_ban)
{
    struct fold_txn *txn = NULL;
    struct chat_member m;
    if (!name_valid(user)) {
        return WEIR_ENOTFOUND;
    }
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = chat_member_get(txn, room, user, &m);
    if (rc == 0 && !chat_member_banned(&m, now_ms)) {
        rc = WEIR_ENOTFOUND;
    }
    if (rc == 0) {
        ban_copy(user, &m, ret_ban);
    }
    views_read_end(txn);
    return rc;
}

int chat_settings(struct views *views, const char *room, uint32_t ret_settings[CHAT_SETTINGS])
{
    struct chat_room value;
    int rc = read_room(views, room, &value);
    if (rc == 0) {
        memcpy(ret_settings, value.settings, sizeof(value.settings));
    }
    return rc;
}

struct ban_walk {
    const char *room;
    int64_t now_ms;
    unsigned left, reads;
    chat_ban_cb cb;
    void *data;
    int rc;
    char user[NAME_LEN_MAX + 1]; /* the last one read */
};

static int walk_ban(void *data, const struct stored_key *kv)
{
    struct ban_walk *w = data;
    struct chat_member m;
    struct chat_ban ban;
    if (w->left == 0 || w->reads == 0) {
        return 1;
    }
    if (!stored_name(kv, "user", w->user)) {
        return w->rc = WEIR_ECORRUPT;
    }
    w->reads--;
    w->rc = chat_member_get(kv->txn, w->room, w->user, &m);
    if (w->rc == 0 && chat_member_banned(&m, w->now_ms)) {
        w->left--;
        ban_copy(w->user, &m, &ban);
        w->rc = w->cb(w->data, &ban);
    }
    return w->rc != 0;
}

int chat_bans_after(struct views *views, const char *room, int64_t now_ms, const char *after,
                    unsigned n, chat_ban_cb cb, void *data, char ret_next[NAME_LEN_MAX + 1])
{
    struct ban_walk w = {
        .room = room, .now_ms = now_ms, .left = n, .reads = BAN_READS_MAX, .cb = cb, .data = data};
    if (after[0] != '\0' && !name_valid(after)) {
        return WEIR_EINVAL;
    }
    if (!name_valid(room)) {
        ret_next[0] = '\0';
        return 0;
    }
    const struct view_range range = {
        .prefix = KEY(chat_bans, room), .from = KEY(chat_bans, room, after), .skip_from = true};
    int rc = views_scan_range(views, VIEW_CHAT, chat_partition(views, room), range, walk_ban, &w);
    if (rc < 0 || w.rc != 0) {
        return rc < 0 ? rc : w.rc;
    }
    text_copy(ret_next, NAME_LEN_MAX + 1, rc > 0 ? w.user : "");
    return 0;
}

int user_slice_bans(struct views *views, struct user_slice slice, user_index_cb cb, void *data)
{
    return user_index_slice(views, VIEW_CHAT, &chat_bans_index, slice, cb, data);
}

int chat_badge_of(struct views *views, const char *room, const char *user, int64_t now_ms,
                  struct chat_badge *ret_badge)
{
    struct fold_txn *txn = NULL;
    struct chat_member m = {0};
    if (!name_valid(user)) {
        *ret_badge = m.badge;
        return 0;
    }
    int rc = chat_read_begin(views, room, &txn);
    if (rc == 0) {
        rc = chat_member_get(txn, room, user, &m);
        views_read_end(txn);
    }
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        *ret_badge = chat_member_badge(&m, now_ms);
        rc = 0;
    }
    return rc;
}

int chat_notice_seen(struct views *views, const char *room, const char *source_topic,
                     uint32_t source_partition, int64_t source_offset, bool *ret_seen)
{
    struct fold_txn *txn = NULL;
    if (!text_is_word(source_topic, 1, CHAT_TOPIC_MAX)) {
        return WEIR_EINVAL;
    }
    int rc = chat_read_begin(views, room, &txn);
    if (rc == 0) {
        rc = chat_notice_find(txn, room, source_topic, source_partition, source_offset, ret_seen);
        views_read_end(txn);
    }
    return rc;
}
