#include "views/accounts/subscriptions.h"

#include <string.h>

#include "views/accounts/priv.h"
#include "views/text.h"

#define PARTITION_BYTES 128 /* stored */
#define PARTITIONS_MAX  (PARTITION_BYTES * 8)

static const char partitions_key = 'B';

static struct view_key subscription_key(const char *user, const char *channel)
{
    struct view_key k;
    view_key_begin(&k, 'b', user);
    view_key_text(&k, channel);
    return k;
}

static int partitions_get(struct fold_txn *txn, uint8_t ret_bits[PARTITION_BYTES])
{
    const uint8_t *value = NULL;
    size_t len = 0;
    int rc = fold_read(txn, &partitions_key, 1, &value, &len);
    if (rc == WEIR_ENOTFOUND) {
        memset(ret_bits, 0, PARTITION_BYTES);
        return 0;
    }
    if (rc != 0 || len != PARTITION_BYTES) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    memcpy(ret_bits, value, PARTITION_BYTES);
    return 0;
}

/* --- The fold --- */

int account_fold_subscription_indexed(struct account_fold *f, const Weir__SubscriptionIndexed *m)
{
    if (!name_valid(m->user) || !name_valid(m->channel)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    const struct view_key k = subscription_key(m->user, m->channel);
    return fold_put(f->txn, k.data, k.len, "", 0);
}

int account_fold_partition_indexed(struct account_fold *f, const Weir__PartitionIndexed *m)
{
    uint8_t bits[PARTITION_BYTES];
    if (m->partition >= PARTITIONS_MAX) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = partitions_get(f->txn, bits);
    if (rc != 0) {
        return rc;
    }
    bits[m->partition / 8] |= (uint8_t)(1U << m->partition % 8);
    return fold_put(f->txn, &partitions_key, 1, bits, sizeof(bits));
}

int account_forget_indexed_partitions(struct fold_txn *txn)
{
    const uint8_t *value = NULL;
    size_t len = 0;
    int rc = fold_read(txn, &partitions_key, 1, &value, &len);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return fold_delete(txn, &partitions_key, 1);
}

/* --- Queries --- */

struct channel_walk {
    accounts_name_cb cb;
    void *data;
};

static int walk_one(void *data, const struct stored_key *kv)
{
    const struct channel_walk *w = data;
    char channel[NAME_LEN_MAX + 1];
    struct cursor c = stored_key_rest(kv);
    text_take(&c, channel, sizeof(channel));
    return cursor_ok(&c) ? w->cb(w->data, channel) : WEIR_ECORRUPT;
}

int accounts_subscribed_channels(struct views *views, const char *user, accounts_name_cb cb,
                                 void *data)
{
    struct channel_walk w = {cb, data};
    struct view_key prefix;
    if (!name_valid(user)) {
        return 0;
    }
    view_key_begin(&prefix, 'b', user);
    return accounts_scan(views, user, &prefix, walk_one, &w);
}

int accounts_subscription_indexed(struct views *views, const char *user, const char *channel)
{
    if (!name_valid(user) || !name_valid(channel)) {
        return WEIR_EINVAL;
    }
    const struct view_key k = subscription_key(user, channel);
    return accounts_find(views, user, &k);
}

int accounts_partitions_indexed(struct views *views, uint32_t first, uint32_t end)
{
    struct fold_txn *txn = NULL;
    uint8_t bits[PARTITION_BYTES];
    if (end > PARTITIONS_MAX) {
        return WEIR_EINVAL;
    }
    int rc = views_read_key(views, VIEW_ACCOUNTS, INDEXED_PARTITIONS_KEY, &txn);
    if (rc == 0) {
        rc = partitions_get(txn, bits);
        views_read_end(txn);
    }
    for (uint32_t p = first; rc == 0 && p < end; p++) {
        rc = (bits[p / 8] & 1U << p % 8) != 0 ? 0 : WEIR_ENOTFOUND;
    }
    return rc;
}
