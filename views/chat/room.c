#include "views/chat/room.h"

#include <string.h>

#include "views/chat/nonces.h"
#include "views/look_alike.h"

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
    rc = view_get(txn, KEY(chat_extras, room), &x);
    rc = rc == 0 ? view_get(txn, KEY(chat_contests, room, x->poll), &poll) : rc;
    rc = rc == 0 ? view_get(txn, KEY(chat_contests, room, x->prediction), &prediction) : rc;
    rc = rc == 0 ? chat_standing_get(txn, room, user, &standing) : rc;
    if (rc == 0) {
        cb(data, &(struct chat_state){x->pin, {poll, prediction}, standing, x->erased});
    }
    views_read_end(txn);
    return rc;
}

int chat_earned_ms(struct views *views, const char *room, const char *user, int64_t *ret_ms)
{
    struct fold_txn *txn = NULL;
    Weir__ChatStanding *standing = NULL;
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_get(txn, KEY(chat_points, room, user), &standing);
    if (rc == 0) {
        *ret_ms = standing->earned_ms;
    }
    views_read_end(txn);
    return rc;
}

int chat_policy(struct views *views, const char *room, Weir__ChatPolicy **ret_policy)
{
    struct fold_txn *txn = NULL;
    struct cursor value;
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_read(txn, KEY(chat_policies, room), &value);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        *ret_policy = weir__chat_policy__unpack(NULL, rc == 0 ? value.len : 0, value.data);
        rc = *ret_policy != NULL ? 0 : WEIR_ENOMEM;
    }
    views_read_end(txn);
    return rc;
}

int chat_copy_seen(struct views *views, const Weir__ChatRecord *copy, bool *ret_seen)
{
    struct fold_txn *txn = NULL;
    int64_t newest = -1;
    int rc = chat_read_begin(views, copy->room, &txn);
    if (rc == 0) {
        const Weir__ChatCopy *m = copy->copy;
        rc = view_get_number(
            txn, KEY(chat_copies, copy->room, m->source_topic, m->source_partition), &newest);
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
    int64_t offset = stored_number(kv, "offset");
    int rc = kv->value_len > 0 ? stored_message(kv, &action)
                               : view_get(kv->txn, KEY(chat_actions, l->room, offset), &action);
    if (rc != 0) {
        return rc;
    }
    return action->record == NULL ? WEIR_ECORRUPT : l->cb(l->data, offset, action);
}

int chat_list(struct views *views, const struct chat_listing *l)
{
    struct chat_listing listing = *l;
    if (!name_valid(l->room)) {
        return WEIR_ENOTFOUND;
    }
    const struct view_table *table = l->list == CHAT_HELD ? &chat_held : &chat_actions;
    int64_t last = l->before > 0 ? l->before - 1 : 0;
    const struct table_key *from = l->user[0] != '\0'
                                       ? KEY(chat_actions_by_user, l->room, l->user, last)
                                       : KEY(*table, l->room, last);
    const struct view_range range = {
        .prefix = KEY_PREFIX(from, from->n_values - 1), .from = from, .reverse = true};
    return views_scan_range(views, VIEW_CHAT, chat_partition(views, l->room), range, list_one,
                            &listing);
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

static int keep_keyed(void *data, int64_t offset)
{
    (void)keep_newest(data, offset);
    return 0;
}

int chat_messages_of(struct views *views, const char *room, const char *user, chat_item_cb cb,
                     void *data)
{
    struct fold_txn *txn = NULL;
    struct newest w = {0};
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = chat_offsets_scan(txn, KEY(chat_nonces, room, user), false, keep_keyed, &w);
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
    const char *other = stored_text(kv, "user");
    int rc = chat_member_get(w->txn, w->room, other, &member);
    if (rc == 0 && strcmp(other, w->user) != 0 && chat_member_banned(&member, w->now_ms)) {
        return stored_name(kv, "user", w->other) ? 1 : WEIR_ECORRUPT;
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
        rc = view_scan(w.txn, KEY(chat_look_alikes, room, s.of[i]), check_likeness, &w);
    }
    views_read_end(w.txn);
    return rc < 0 ? rc : 0;
}
