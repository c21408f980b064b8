/* The follows from before rules level 13. A partition has the channels of its users, and counts its
 * followers of every channel. */
#include <sys/param.h>

#include "views/accounts/priv.h"
#include "views/outbox.h"
#include "views/text.h"

static int index_follower(struct fold_txn *txn, const char *user, const char *channel, bool follow)
{
    if (fold_rules(txn) < account_followers_migration.level) {
        return 0;
    }
    return view_set(txn, KEY(account_followers, channel, user), follow);
}

static int index_old_follow(const struct view_migration *migration, const struct stored_key *s)
{
    (void)migration;
    return index_follower(s->txn, stored_text(s, "user"), stored_text(s, "channel"), true);
}

const struct view_migration account_followers_migration = {MIGRATION_FOLLOWERS, VIEW_RULES_9,
                                                           &account_follows, index_old_follow};

static int count_read(struct fold_txn *txn, const struct table_key *key, uint64_t *ret_n)
{
    int64_t n = -1;
    int rc = view_get_number(txn, key, &n);
    *ret_n = n < 0 ? 0 : (uint64_t)n;
    return rc;
}

static int count_add(struct fold_txn *txn, const struct table_key *key, bool more)
{
    uint64_t n = 0;
    int rc = count_read(txn, key, &n);
    if (rc != 0) {
        return rc;
    }
    n = more ? n + 1 : n - (n > 0);
    return n == 0 ? view_delete(txn, key) : view_put_number(txn, key, (int64_t)n);
}

static int set_follow(struct account_fold *f, const char *user, const char *channel, bool follow)
{
    const struct table_key *key = KEY(account_follows, user, channel);
    int rc = follow ? view_put_number(f->txn, key, f->record->append_ms) : view_delete(f->txn, key);
    rc = rc == 0 ? index_follower(f->txn, user, channel, follow) : rc;
    rc = rc == 0 ? count_add(f->txn, KEY(account_follower_counts, channel), follow) : rc;
    return rc == 0 ? count_add(f->txn, KEY(account_follow_counts, user), follow) : rc;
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
    rc = view_find(f->txn, KEY(account_follows, m->user, m->channel));
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if ((rc == 0) == (m->follow != 0)) {
        return account_refuse(f, VERDICT_DUPLICATE);
    }
    rc = rc == WEIR_ENOTFOUND ? count_read(f->txn, KEY(account_follow_counts, m->user), &n) : rc;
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

struct drop {
    struct account_fold *fold;
    unsigned left;
};

static int drop_one(void *data, const struct stored_key *kv)
{
    struct drop *d = data;
    if (d->left == 0) {
        return 1;
    }
    d->left--;
    return set_follow(d->fold, stored_text(kv, "user"), stored_text(kv, "channel"), false);
}

int account_unfollow_all(struct account_fold *f, const char *user)
{
    return view_scan(f->txn, KEY(account_follows, user), drop_one, &(struct drop){f, UINT32_MAX});
}

int account_fold_follows_drop(struct account_fold *f, const Weir__FollowsDrop *m)
{
    struct drop d = {f, ACCOUNT_FOLLOWS_DROPPED};
    if (!name_valid(m->user)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    const struct view_range range = {KEY(account_follows), .from = KEY(account_follows, m->user)};
    int rc = view_scan_range(f->txn, range, drop_one, &d);
    return MIN(rc, 0);
}

/* --- Queries --- */

int accounts_follows_count(struct views *views, const char *user, uint64_t *ret_n)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_name(views, VIEW_ACCOUNTS, user, &txn);
    if (rc == 0) {
        rc = count_read(txn, KEY(account_follow_counts, user), ret_n);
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
            rc = count_read(txn, KEY(account_follower_counts, channel), &n);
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
    int rc = stored_name(kv, "user", user) ? s->cb(s->data, user) : WEIR_ECORRUPT;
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
    struct follower_slice s = {place, max, cb, data};
    while (place->partition < views_partitions(views, VIEW_ACCOUNTS)) {
        const struct view_range range = {KEY(account_followers, channel),
                                         KEY(account_followers, channel, place->user),
                                         .skip_from = true};
        int rc = views_scan_range(views, VIEW_ACCOUNTS, place->partition, range, slice_one, &s);
        if (rc != 0) {
            return rc;
        }
        *place = (struct user_place){.partition = place->partition + 1};
    }
    return 0;
}

struct follow_walk {
    enum follow_side side;
    accounts_follow_cb cb;
    void *data;
};

static int walk_one(void *data, const struct stored_key *kv)
{
    const struct follow_walk *w = data;
    struct follow_names names = {0};
    char *user = w->side == FOLLOWS_OF_USER ? names.owner : names.other;
    char *channel = w->side == FOLLOWS_OF_USER ? names.other : names.owner;
    int64_t since_ms = 0;
    if (!stored_name(kv, "user", user) || !stored_name(kv, "channel", channel)) {
        return WEIR_ECORRUPT;
    }
    int rc = view_read_number(kv->txn, KEY(account_follows, user, channel), &since_ms);
    return rc == 0 ? w->cb(w->data, &names, since_ms) : rc;
}

int accounts_follows_after(struct views *views, enum follow_side side, uint32_t partition,
                           const struct follow_names *after, accounts_follow_cb cb, void *data)
{
    struct follow_walk w = {side, cb, data};
    if (side == FOLLOWS_OF_CHANNEL && !accounts_followers_indexed(views)) {
        return WEIR_EUNAVAILABLE;
    }
    const struct view_table *table =
        side == FOLLOWS_OF_USER ? &account_follows : &account_followers;
    const struct view_range range = {KEY(*table), KEY(*table, after->owner, after->other),
                                     .skip_from = true};
    return views_scan_range(views, VIEW_ACCOUNTS, partition, range, walk_one, &w);
}

int accounts_follow(struct views *views, const char *user, const char *channel,
                    int64_t *ret_since_ms)
{
    if (!name_valid(user) || !name_valid(channel)) {
        return WEIR_ENOTFOUND;
    }
    *ret_since_ms = 0;
    return accounts_read_number(views, user, KEY(account_follows, user, channel), ret_since_ms);
}
