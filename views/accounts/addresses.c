#include "views/accounts/addresses.h"

#include <string.h>

#include "views/accounts/priv.h"

int account_address_get(struct fold_txn *txn, const char *address,
                        char ret_channel[NAME_LEN_MAX + 1])
{
    const uint8_t *value = NULL;
    size_t len = 0;
    struct view_key k = account_key('Y', address);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    if (rc != 0) {
        return rc;
    }
    if (len > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    memcpy(ret_channel, value, len);
    ret_channel[len] = '\0';
    return 0;
}

/* The producer checks that the channel exists: it may be in another partition. */
int account_fold_address_claim(struct account_fold *f, const Weir__AddressClaim *m)
{
    struct account_channel namesake;
    char holder[NAME_LEN_MAX + 1];
    if (!name_valid(m->address) || !name_valid(m->channel)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = account_channel_get(f->txn, m->address, &namesake);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? account_refuse(f, VERDICT_EXISTS) : rc;
    }
    rc = account_address_get(f->txn, m->address, holder);
    if (rc == 0) {
        bool is_own = strcmp(holder, m->channel) == 0;
        return account_refuse(f, is_own ? VERDICT_DUPLICATE : VERDICT_EXISTS);
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    struct view_key k = account_key('Y', m->address);
    return fold_put(f->txn, k.data, k.len, m->channel, strlen(m->channel));
}

int accounts_address(struct views *views, const char *address, char ret_channel[NAME_LEN_MAX + 1])
{
    struct fold_txn *txn = NULL;
    int rc = views_read_name(views, VIEW_ACCOUNTS, address, &txn);
    if (rc == 0) {
        rc = account_address_get(txn, address, ret_channel);
        views_read_end(txn);
    }
    return rc;
}
