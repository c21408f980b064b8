#include "views/accounts/addresses.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "views/accounts/priv.h"

int account_address_get(struct fold_txn *txn, const char *address,
                        char ret_channel[NAME_LEN_MAX + 1])
{
    struct cursor value;
    int rc = view_read(txn, KEY(account_addresses, address), &value);
    if (rc != 0) {
        return rc;
    }
    bool fits = str_copy_n(ret_channel, NAME_LEN_MAX + 1, (const char *)value.data, value.len);
    return fits ? 0 : WEIR_ECORRUPT;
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
    return view_write(f->txn, KEY(account_addresses, m->address), m->channel, strlen(m->channel));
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
