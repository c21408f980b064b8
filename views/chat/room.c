#include "views/chat/room.h"

#include <string.h>

#include "views/chat/nonces.h"
#include "views/look_alike.h"
#include "views/text.h"

int chat_state(struct views *views, const char *room, const char *user,
               void (*cb)(void *data, const struct chat_state *state), void *data)
{
    struct fold_txn *txn = NULL;
    Weir__ChatExtras *x = NULL;
    Weir__ChatContest *poll = NULL, *prediction = NULL;
    Weir__ChatStanding *standing = NULL;
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = chat_extras_get(txn, room, &x);
    rc = rc == 0 ? chat_contest_get(txn, room, x->poll, &poll) : rc;
    rc = rc == 0 ? chat_contest_get(txn, room, x->prediction, &prediction) : rc;
    rc = rc == 0 ? chat_standing_get(txn, room, user, &standing) : rc;
    if (rc == 0) {
        cb(data, &(struct chat_state){x->pin, {poll, prediction}, standing, x->erased});
    }
    views_read_end(txn);
    return rc;
}

int chat_policy(struct views *views, const char *room, Weir__ChatPolicy **ret_policy)
{
    struct fold_txn *txn = NULL;
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    view_key_begin(&k, 'w', room);
    rc = fold_read(txn, k.data, k.len, &value, &len);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        *ret_policy = weir__chat_policy__unpack(NULL, rc == 0 ? len : 0, value);
        rc = *ret_policy != NULL ? 0 : WEIR_ENOMEM;
    }
    views_read_end(txn);
    return rc;
}

int chat_copy_seen(struct views *views, const Weir__ChatRecord *copy, bool *ret_seen)
{
    struct fold_txn *txn = NULL;
    struct view_key k;
    int64_t newest = -1;
    int rc = chat_read_begin(views, copy->room, &txn);
    if (rc == 0) {
        chat_key_copied(&k, copy->room, copy->copy);
        rc = value_get_number(txn, &k, &newest);
        views_read_end(txn);
    }
    *ret_seen = copy->copy->number <= newest;
    return rc;
}

/* --- Lists --- */

static int list_one(void *data, const struct stored_key *kv)
{
    const struct chat_listing *l = data;
    Weir__ChatAction *action = NULL;
    int64_t offset = stored_key_number(kv);
    int rc = kv->value_len > 0 ? value_unpack(kv->txn, kv->value, kv->value_len,
                                              &weir__chat_action__descriptor, &action)
                               : chat_action_get(kv->txn, l->room, CHAT_LOG, offset, &action);
    if (rc != 0) {
        return rc;
    }
    return action->record == NULL ? WEIR_ECORRUPT : l->cb(l->data, offset, action);
}

int chat_list(struct views *views, const struct chat_listing *l)
{
    struct chat_listing listing = *l;
    struct view_key k;
    if (!name_valid(l->room)) {
        return WEIR_ENOTFOUND;
    }
    if (l->user[0] != '\0') {
        chat_key_named(&k, 'c', l->room, l->user);
    } else {
        view_key_begin(&k, (char)l->list, l->room);
    }
    size_t prefix_len = k.len;
    view_key_number(&k, l->before > 0 ? l->before - 1 : 0);
    return views_scan(views, VIEW_CHAT, chat_partition(views, l->room), &k, prefix_len, true,
                      list_one, &listing);
}

struct newest {
    unsigned n;
    int64_t offsets[CHAT_CARD_MESSAGES + 1]; /* descending */
};

/* 1: it is older than all of a full card. */
static int keep_newest(void *data, int64_t offset)
{
    struct newest *w = data;
    unsigned i = w->n;
    for (; i > 0 && w->offsets[i - 1] < offset; i--) {
        w->offsets[i] = w->offsets[i - 1];
    }
    w->offsets[i] = offset;
    w->n += w->n < CHAT_CARD_MESSAGES;
    return i == CHAT_CARD_MESSAGES;
}

static int keep_keyed(void *data, const struct stored_key *kv)
{
    if (kv->value_len != 8) {
        return WEIR_ECORRUPT;
    }
    (void)keep_newest(data, (int64_t)load_be64(kv->value));
    return 0;
}

int chat_messages_of(struct views *views, const char *room, const char *user, chat_item_cb cb,
                     void *data)
{
    struct fold_txn *txn = NULL;
    struct newest w = {0};
    struct view_key k;
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    chat_key_named(&k, 'd', room, user);
    rc = fold_scan(txn, k.data, k.len, false, keep_keyed, &w);
    if (rc == 0) {
        const struct chat_tagged tagged = {
            .room = room, .user = user, .cb = keep_newest, .data = &w};
        rc = chat_tagged_each(txn, &tagged);
    }
    views_read_end(txn);
    rc = rc < 0 ? rc : 0;
    for (unsigned i = 0; i < w.n && rc == 0; i++) {
        rc = chat_at(views, room, w.offsets[i], cb, data);
    }
    return rc;
}

/* --- Look-alike names --- */

#define LOOK_ALIKE_READS_MAX 100

struct likeness {
    struct fold_txn *txn;
    const char *room, *user;
    int64_t now_ms;
    unsigned reads;
    char *other;
};

static int check_likeness(void *data, const struct stored_key *kv)
{
    struct likeness *w = data;
    struct chat_member member;
    const char *other = (const char *)kv->key + kv->prefix_len;
    int rc = chat_member_get(w->txn, w->room, other, &member);
    if (rc == 0 && strcmp(other, w->user) != 0 && chat_member_banned(&member, w->now_ms)) {
        text_copy(w->other, NAME_LEN_MAX + 1, other);
        return 1;
    }
    return rc != 0 ? rc : ++w->reads >= LOOK_ALIKE_READS_MAX;
}

int chat_banned_look_alike(struct views *views, const char *room, const char *user, int64_t now_ms,
                           char ret_other[NAME_LEN_MAX + 1])
{
    struct likeness w = {.room = room, .user = user, .now_ms = now_ms, .other = ret_other};
    const struct skeletons s = skeletons_of(user);
    ret_other[0] = '\0';
    int rc = chat_read_begin(views, room, &w.txn);
    if (rc != 0) {
        return rc;
    }
    for (unsigned i = 0; i < SKELETONS && rc == 0; i++) {
        struct view_key k;
        chat_key_named(&k, 's', room, s.of[i]);
        rc = fold_scan(w.txn, k.data, k.len, false, check_likeness, &w);
    }
    views_read_end(w.txn);
    return rc < 0 ? rc : 0;
}
