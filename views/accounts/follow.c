/* Who follows which channel. A partition has the channels of its users, and counts its followers of
 * every channel. */
#include <string.h>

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

static int index_old_follow(const struct view_migration *migration, const struct stored_key *s)
{
    char user[NAME_LEN_MAX + 1], channel[NAME_LEN_MAX + 1] = "";
    struct cursor c;
    (void)migration;
    cursor_init(&c, s->key + 1, s->key_len - 1);
    text_take(&c, user, sizeof(user));
    size_t n = cursor_left(&c);
    if (!cursor_ok(&c) || n > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    memcpy(channel, s->key + s->key_len - n, n);
    return index_follower(s->txn, user, channel, true);
}

const struct view_migration account_followers_migration = {MIGRATION_FOLLOWERS, VIEW_RULES_9, "f",
                                                           index_old_follow};

static int count_read(struct fold_txn *txn, char kind, const char *name, uint64_t *ret_n)
{
    const uint8_t *value = NULL;
    size_t len = 0;
    struct view_key k = account_key(kind, name);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    *ret_n = rc == 0 && len == 8 ? load_be64(value) : 0;
    return rc == WEIR_ENOTFOUND ? 0 : rc == 0 && len != 8 ? WEIR_ECORRUPT : rc;
}

static int count_add(struct fold_txn *txn, char kind, const char *name, bool more)
{
    uint64_t n = 0;
    uint8_t value[8];
    struct view_key k = account_key(kind, name);
    int rc = count_read(txn, kind, name, &n);
    n = more ? n + 1 : n - (n > 0);
    store_be64(value, n);
    return rc != 0  ? rc
           : n == 0 ? fold_delete(txn, k.data, k.len)
                    : fold_put(txn, k.data, k.len, value, sizeof(value));
}

/* 'F': followers of a channel; 'n': channels that a user follows. */
static int set_follow(struct account_fold *f, const char *user, const char *channel, bool follow)
{
    uint8_t since[8];
    struct view_key k = follow_key(user, channel);
    store_be64(since, (uint64_t)f->record->append_ms);
    int rc = follow ? fold_put(f->txn, k.data, k.len, since, sizeof(since))
                    : fold_delete(f->txn, k.data, k.len);
    rc = rc == 0 ? index_follower(f->txn, user, channel, follow) : rc;
    rc = rc == 0 ? count_add(f->txn, 'F', channel, follow) : rc;
    return rc == 0 ? count_add(f->txn, 'n', user, follow) : rc;
}

int account_fold_follow_set(struct account_fold *f, const Weir__FollowSet *m)
{
    struct account_user u;
    const uint8_t *value = NULL;
    size_t len = 0;
    uint64_t n = 0;
    if (!name_valid(m->channel)) {
        f->verdict = VERDICT_MALFORMED;
        return 0;
    }
    int rc = account_user_require(f, m->user, &u);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    if (u.suspended) {
        return account_refuse(f, VERDICT_SUSPENDED);
    }
    struct view_key k = follow_key(m->user, m->channel);
    rc = fold_read(f->txn, k.data, k.len, &value, &len);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if ((rc == 0) == (m->follow != 0)) {
        f->verdict = VERDICT_DUPLICATE;
        return 0;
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
    size_t skip;
};

static int unfollow_one(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t len)
{
    const struct unfollow *u = data;
    char channel[NAME_LEN_MAX + 1] = "";
    (void)value;
    (void)len;
    if (key_len - u->skip > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    memcpy(channel, key + u->skip, key_len - u->skip);
    return set_follow(u->fold, u->user, channel, false);
}

int account_unfollow_all(struct account_fold *f, const char *user)
{
    struct view_key prefix = follow_key(user, "");
    struct unfollow u = {f, user, prefix.len};
    return fold_scan(f->txn, prefix.data, prefix.len, false, unfollow_one, &u);
}

/* --- Queries --- */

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
    size_t skip;
    unsigned left;
    accounts_name_cb cb;
    void *data;
};

static int slice_one(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t len)
{
    struct follower_slice *s = data;
    char user[NAME_LEN_MAX + 1];
    struct cursor c;
    (void)value;
    (void)len;
    if (s->left == 0) {
        return 1;
    }
    cursor_init(&c, key + s->skip, key_len - s->skip);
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
    struct follower_slice s = {place, all.len, max, cb, data};
    while (place->partition < views_partitions(views, VIEW_ACCOUNTS)) {
        struct fold_txn *txn = NULL;
        struct view_key from = follower_key(channel, place->user);
        view_key_u8(&from, 0); /* the lowest key above it */
        int rc = views_read_begin(views, VIEW_ACCOUNTS, place->partition, &txn);
        if (rc == 0) {
            rc = fold_scan_from(txn, all.data, all.len, from.data, from.len, false, slice_one, &s);
            views_read_end(txn);
        }
        if (rc != 0) {
            return rc;
        }
        *place = (struct user_place){.partition = place->partition + 1};
    }
    return 0;
}

struct follow_walk {
    size_t skip;
    accounts_follow_cb cb;
    void *data;
};

static int walk_one(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t len)
{
    const struct follow_walk *w = data;
    char channel[NAME_LEN_MAX + 1] = "";
    if (len != 8 || key_len - w->skip > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    memcpy(channel, key + w->skip, key_len - w->skip);
    return w->cb(w->data, channel, (int64_t)load_be64(value));
}

int accounts_follows(struct views *views, const char *user, accounts_follow_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    if (!name_valid(user)) {
        return WEIR_ENOTFOUND;
    }
    struct view_key prefix = follow_key(user, "");
    struct follow_walk w = {prefix.len, cb, data};
    int rc =
        views_read_begin(views, VIEW_ACCOUNTS, views_partition(views, VIEW_ACCOUNTS, user), &txn);
    if (rc == 0) {
        rc = fold_scan(txn, prefix.data, prefix.len, false, walk_one, &w);
        views_read_end(txn);
    }
    return rc;
}

int accounts_follow(struct views *views, const char *user, const char *channel,
                    int64_t *ret_since_ms)
{
    struct fold_txn *txn = NULL;
    const uint8_t *value = NULL;
    size_t len = 0;
    if (!name_valid(user) || !name_valid(channel)) {
        return WEIR_ENOTFOUND;
    }
    struct view_key k = follow_key(user, channel);
    int rc =
        views_read_begin(views, VIEW_ACCOUNTS, views_partition(views, VIEW_ACCOUNTS, user), &txn);
    if (rc == 0) {
        rc = fold_read(txn, k.data, k.len, &value, &len);
        rc = rc == 0 && len != 8 ? WEIR_ECORRUPT : rc;
        *ret_since_ms = rc == 0 ? (int64_t)load_be64(value) : 0;
        views_read_end(txn);
    }
    return rc;
}
