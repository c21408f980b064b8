#include "views/accounts/subscriptions.h"

#include <string.h>

#include "views/accounts/priv.h"

#define PARTITION_BYTES 128 /* stored */
#define PARTITIONS_MAX  (PARTITION_BYTES * 8)

static int partitions_get(struct fold_txn *txn, uint8_t ret_bits[PARTITION_BYTES])
{
    struct cursor value;
    int rc = view_read(txn, KEY(account_indexed_partitions), &value);
    if (rc == WEIR_ENOTFOUND) {
        memset(ret_bits, 0, PARTITION_BYTES);
        return 0;
    }
    if (rc != 0 || value.len != PARTITION_BYTES) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    memcpy(ret_bits, value.data, PARTITION_BYTES);
    return 0;
}

/* --- The fold --- */

int account_fold_subscription_indexed(struct account_fold *f, const Weir__SubscriptionIndexed *m)
{
    if (!name_valid(m->user) || !name_valid(m->channel)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    return view_set(f->txn, KEY(account_subscriptions, m->user, m->channel), true);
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
    return view_write(f->txn, KEY(account_indexed_partitions), bits, sizeof(bits));
}

int account_forget_indexed_partitions(struct fold_txn *txn)
{
    int rc = view_find(txn, KEY(account_indexed_partitions));
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return view_delete(txn, KEY(account_indexed_partitions));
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
    return stored_name(kv, "channel", channel) ? w->cb(w->data, channel) : WEIR_ECORRUPT;
}

int accounts_subscribed_channels(struct views *views, const char *user, accounts_name_cb cb,
                                 void *data)
{
    struct channel_walk w = {cb, data};
    if (!name_valid(user)) {
        return 0;
    }
    return accounts_scan(views, user, KEY(account_subscriptions, user), walk_one, &w);
}

int accounts_subscription_indexed(struct views *views, const char *user, const char *channel)
{
    if (!name_valid(user) || !name_valid(channel)) {
        return WEIR_EINVAL;
    }
    return accounts_find(views, user, KEY(account_subscriptions, user, channel));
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
