/* The follows from before rules level 13. A partition has the channels of its users, and counts its
 * followers of every channel. */
#include <string.h>
#include <sys/param.h>

#include "views/accounts/priv.h"
#include "views/outbox.h"
#include "views/text.h"

/* Without a channel: the prefix of a user's entries. */
static struct view_key follow_key(const char *user, const char *channel)
{
    struct view_key k = view_key_of('f', user, strlen(user) + 1);
    view_key_bytes(&k, channel, strlen(channel));
    return k;
}

/* Without a user: the prefix of a channel's entries. */
static struct view_key follower_key(const char *channel, const char *user)
{
    struct view_key k;
    view_key_begin(&k, 'w', channel);
    if (user[0] != '\0') {
        view_key_text(&k, user);
    }
    return k;
}

static int index_follower(struct fold_txn *txn, const char *user, const char *channel, bool follow)
{
    const struct view_key k = follower_key(channel, user);
    if (fold_rules(txn) < account_followers_migration.level) {
        return 0;
    }
    return follow ? fold_put(txn, k.data, k.len, "", 0) : fold_delete(txn, k.data, k.len);
}

/* Of a key 'f' or 'w', from a scan of that letter. Only in 'w' does a NUL follow the second name. */
static bool take_names(const struct stored_key *s, struct follow_names *ret_names)
{
    *ret_names = (struct follow_names){0};
    struct cursor c = stored_key_rest(s);
    text_take(&c, ret_names->owner, sizeof(ret_names->owner));
    const char *other = (const char *)s->key + s->key_len - cursor_left(&c);
    size_t n = strnlen(other, cursor_left(&c));
    if (!cursor_ok(&c) || n > NAME_LEN_MAX) {
        return false;
    }
    memcpy(ret_names->other, other, n);
    return true;
}

static int index_old_follow(const struct view_migration *migration, const struct stored_key *s)
{
    struct follow_names names;
    (void)migration;
    if (!take_names(s, &names)) {
        return WEIR_ECORRUPT;
    }
    return index_follower(s->txn, names.owner, names.other, true);
}

const struct view_migration account_followers_migration = {MIGRATION_FOLLOWERS, VIEW_RULES_9,
                                                           &account_follows, index_old_follow};

static int count_read(struct fold_txn *txn, char kind, const char *name, uint64_t *ret_n)
{
    const struct view_key k = account_key(kind, name);
    int64_t n = -1;
    int rc = value_get_number(txn, &k, &n);
    *ret_n = n < 0 ? 0 : (uint64_t)n;
    return rc;
}

static int count_add(struct fold_txn *txn, char kind, const char *name, bool more)
{
    uint64_t n = 0;
    struct view_key k = account_key(kind, name);
    int rc = count_read(txn, kind, name, &n);
    if (rc != 0) {
        return rc;
    }
    n = more ? n + 1 : n - (n > 0);
    return n == 0 ? fold_delete(txn, k.data, k.len) : value_put_number(txn, &k, (int64_t)n);
}

/* 'F': followers of a channel; 'n': channels that a user follows. */
static int set_follow(struct account_fold *f, const char *user, const char *channel, bool follow)
{
    struct view_key k = follow_key(user, channel);
    int rc = follow ? value_put_number(f->txn, &k, f->record->append_ms)
                    : fold_delete(f->txn, k.data, k.len);
    rc = rc == 0 ? index_follower(f->txn, user, channel, follow) : rc;
    rc = rc == 0 ? count_add(f->txn, 'F', channel, follow) : rc;
    return rc == 0 ? count_add(f->txn, 'n', user, follow) : rc;
}

int account_fold_follow_set(struct account_fold *f, const Weir__FollowSet *m)
{
    struct account_user u;
    uint64_t n = 0;
    if (!name_valid(m->channel)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    if (fold_rules(f->txn) >= VIEW_RULES_13) {
        return account_refuse(f, VERDICT_FENCED);
    }
    int rc = account_user_require(f, m->user, &u);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    if (u.suspended) {
        return account_refuse(f, VERDICT_SUSPENDED);
    }
    struct view_key k = follow_key(m->user, m->channel);
    rc = value_find(f->txn, &k);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if ((rc == 0) == (m->follow != 0)) {
        return account_refuse(f, VERDICT_DUPLICATE);
    }
    rc = rc == WEIR_ENOTFOUND ? count_read(f->txn, 'n', m->user, &n) : rc;
    if (m->follow && n >= ACCOUNT_FOLLOWS_MAX) {
        f->verdict = VERDICT_LIMIT;
        return rc;
    }
    Weir__ChatCopy event = WEIR__CHAT_COPY__INIT;
    event.user = m->user;
    event.posted_ms = f->record->append_ms;
    rc = rc == 0 && m->follow ? outbox_post(f->txn, m->channel, "follow", &event) : rc;
    return rc == 0 ? set_follow(f, m->user, m->channel, m->follow != 0) : rc;
}

struct unfollow {
    struct account_fold *fold;
    const char *user;
};

static int unfollow_one(void *data, const struct stored_key *kv)
{
    const struct unfollow *u = data;
    char channel[NAME_LEN_MAX + 1] = "";
    if (!stored_key_name(kv, channel)) {
        return WEIR_ECORRUPT;
    }
    return set_follow(u->fold, u->user, channel, false);
}

int account_unfollow_all(struct account_fold *f, const char *user)
{
    struct view_key prefix = follow_key(user, "");
    struct unfollow u = {f, user};
    return fold_scan(f->txn, prefix.data, prefix.len, false, unfollow_one, &u);
}

struct drop {
    struct account_fold *fold;
    unsigned left;
};

static int drop_one(void *data, const struct stored_key *kv)
{
    struct drop *d = data;
    struct follow_names names;
    if (d->left == 0) {
        return 1;
    }
    d->left--;
    if (!take_names(kv, &names)) {
        return WEIR_ECORRUPT;
    }
    return set_follow(d->fold, names.owner, names.other, false);
}

int account_fold_follows_drop(struct account_fold *f, const Weir__FollowsDrop *m)
{
    struct drop d = {f, ACCOUNT_FOLLOWS_DROPPED};
    if (!name_valid(m->user)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    const struct view_key from = follow_key(m->user, "");
    int rc = fold_scan_from(f->txn, from.data, 1, from.data, from.len, false, drop_one, &d);
    return MIN(rc, 0);
}

/* --- Queries --- */

int accounts_follows_count(struct views *views, const char *user, uint64_t *ret_n)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_name(views, VIEW_ACCOUNTS, user, &txn);
    if (rc == 0) {
        rc = count_read(txn, 'n', user, ret_n);
        views_read_end(txn);
    }
    return rc;
}

int accounts_followers(struct views *views, const char *channel, uint64_t *ret_n)
{
    int rc = 0;
    *ret_n = 0;
    for (uint32_t i = 0; i < views_partitions(views, VIEW_ACCOUNTS) && rc == 0; i++) {
        struct fold_txn *txn = NULL;
        uint64_t n = 0;
        rc = views_read_begin(views, VIEW_ACCOUNTS, i, &txn);
        if (rc == 0) {
            rc = count_read(txn, 'F', channel, &n);
            views_read_end(txn);
            *ret_n += n;
        }
    }
    return rc;
}

bool accounts_followers_indexed(struct views *views)
{
    return views_migrated(views, VIEW_ACCOUNTS, account_followers_migration.level);
}

struct follower_slice {
    struct user_place *place;
    unsigned left;
    accounts_name_cb cb;
    void *data;
};

static int slice_one(void *data, const struct stored_key *kv)
{
    struct follower_slice *s = data;
    char user[NAME_LEN_MAX + 1];
    if (s->left == 0) {
        return 1;
    }
    struct cursor c = stored_key_rest(kv);
    text_take(&c, user, sizeof(user));
    int rc = cursor_ok(&c) ? s->cb(s->data, user) : WEIR_ECORRUPT;
    if (rc == 0) {
        s->left--;
        text_copy(s->place->user, sizeof(s->place->user), user);
    }
    return rc;
}

int accounts_followers_slice(struct views *views, const char *channel, struct user_place *place,
                             unsigned max, accounts_name_cb cb, void *data)
{
    if (!accounts_followers_indexed(views)) {
        return WEIR_EUNAVAILABLE;
    }
    const struct view_key all = follower_key(channel, "");
    struct follower_slice s = {place, max, cb, data};
    while (place->partition < views_partitions(views, VIEW_ACCOUNTS)) {
        struct view_key from = follower_key(channel, place->user);
        view_key_u8(&from, 0); /* the lowest key above it */
        int rc = views_scan(views, VIEW_ACCOUNTS, place->partition, &from, all.len, false,
                            slice_one, &s);
        if (rc != 0) {
            return rc;
        }
        *place = (struct user_place){.partition = place->partition + 1};
    }
    return 0;
}

static int since_read(struct fold_txn *txn, const char *user, const char *channel,
                      int64_t *ret_since_ms)
{
    const uint8_t *value = NULL;
    size_t len = 0;
    const struct view_key k = follow_key(user, channel);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    rc = rc == 0 && len != 8 ? WEIR_ECORRUPT : rc;
    *ret_since_ms = rc == 0 ? (int64_t)load_be64(value) : 0;
    return rc;
}

struct follow_walk {
    enum follow_side side;
    accounts_follow_cb cb;
    void *data;
};

static int walk_one(void *data, const struct stored_key *kv)
{
    const struct follow_walk *w = data;
    struct follow_names names;
    int64_t since_ms = 0;
    if (!take_names(kv, &names)) {
        return WEIR_ECORRUPT;
    }
    int rc = w->side == FOLLOWS_OF_USER ? since_read(kv->txn, names.owner, names.other, &since_ms)
                                        : since_read(kv->txn, names.other, names.owner, &since_ms);
    return rc == 0 ? w->cb(w->data, &names, since_ms) : rc;
}

int accounts_follows_after(struct views *views, enum follow_side side, uint32_t partition,
                           const struct follow_names *after, accounts_follow_cb cb, void *data)
{
    struct follow_walk w = {side, cb, data};
    if (side == FOLLOWS_OF_CHANNEL && !accounts_followers_indexed(views)) {
        return WEIR_EUNAVAILABLE;
    }
    struct view_key from = side == FOLLOWS_OF_USER ? follow_key(after->owner, after->other)
                                                   : follower_key(after->owner, after->other);
    view_key_u8(&from, 0); /* the lowest key above it */
    return views_scan(views, VIEW_ACCOUNTS, partition, &from, 1, false, walk_one, &w);
}

int accounts_follow(struct views *views, const char *user, const char *channel,
                    int64_t *ret_since_ms)
{
    struct fold_txn *txn = NULL;
    if (!name_valid(user) || !name_valid(channel)) {
        return WEIR_ENOTFOUND;
    }
    int rc = views_read_key(views, VIEW_ACCOUNTS, user, &txn);
    if (rc == 0) {
        rc = since_read(txn, user, channel, ret_since_ms);
        views_read_end(txn);
    }
    return rc;
}
