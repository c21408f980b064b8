/* Who has paid an entry, and the index from users to those entries. */
#include <stdio.h>
#include <string.h>

#include "views/ledger/state.h"
#include "views/user_index.h"
#include "views/user_slices.h"

const char *ledger_payer(const Weir__LedgerRecord *m)
{
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_TIP) {
        return m->tip->user;
    }
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_PAYMENT) {
        return m->payment->by[0] != '\0' ? m->payment->by : m->payment->user;
    }
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_GRANT) {
        return m->grant->by[0] != '\0' ? m->grant->by : m->grant->user;
    }
    return "";
}

const char *ledger_shown_payer(const Weir__LedgerRecord *m)
{
    bool is_anonymous =
        (m->body_case == WEIR__LEDGER_RECORD__BODY_TIP && m->tip->anonymous) ||
        (m->body_case == WEIR__LEDGER_RECORD__BODY_PAYMENT && m->payment->anonymous);
    return is_anonymous ? "" : ledger_payer(m);
}

bool ledger_is_gift(const Weir__LedgerRecord *m)
{
    if (m->body_case == WEIR__LEDGER_RECORD__BODY_GRANT) {
        return m->grant->gift && strcmp(ledger_payer(m), m->grant->user) != 0;
    }
    if (m->body_case != WEIR__LEDGER_RECORD__BODY_PAYMENT || m->payment->by[0] == '\0') {
        return false;
    }
    return m->payment->count > 0 || strcmp(ledger_shown_payer(m), m->payment->user) != 0;
}

int ledger_payer_index(struct fold_txn *txn, const Weir__LedgerRecord *m, int64_t offset)
{
    return user_index_set(txn, INDEX_PAYMENTS, ledger_payer(m), m->channel, offset, true);
}

static int describe_entry(const struct stored_key *s, struct user_index_entry *ret)
{
    struct ledger_entry e;
    struct cursor packed;
    int rc = ledger_entry_decode(s, &e, &packed);
    if (rc != 0 || !ledger_is_refundable(e.kind)) {
        return rc;
    }
    Weir__LedgerRecord *m = weir__ledger_record__unpack(NULL, packed.len, packed.data);
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    (void)snprintf(ret->user, sizeof(ret->user), "%s", ledger_payer(m));
    (void)snprintf(ret->channel, sizeof(ret->channel), "%s", m->channel);
    ret->number = e.offset;
    weir__ledger_record__free_unpacked(m, NULL);
    return 0;
}

const struct user_index ledger_payments_index =
    USER_INDEX(PAYMENTS, &ledger_entries, describe_entry);

struct payer_walk {
    struct views *views;
    ledger_entry_cb cb;
    void *data;
};

static int visit_entry(void *data, const char *channel, int64_t offset)
{
    const struct payer_walk *w = data;
    struct ledger_entry e;
    Weir__LedgerRecord *m = NULL;
    uint32_t partition = views_partition(w->views, VIEW_LEDGER, channel);
    int rc = ledger_entry_from(w->views, partition, offset, &e);
    rc = rc == 0 ? ledger_entry_record(w->views, partition, offset, &m) : rc;
    rc = rc == 0 ? w->cb(w->data, &e, m) : rc;
    weir__ledger_record__free_unpacked(m, NULL);
    return rc;
}

int user_slice_payments(struct views *views, struct user_slice slice, ledger_entry_cb cb,
                        void *data)
{
    struct payer_walk w = {views, cb, data};
    return user_index_slice(views, VIEW_LEDGER, &ledger_payments_index, slice, visit_entry, &w);
}

int ledger_entries_paid_by(struct views *views, const char *user, ledger_entry_cb cb, void *data)
{
    struct payer_walk w = {views, cb, data};
    return user_index_each(views, VIEW_LEDGER, &ledger_payments_index, user, visit_entry, &w);
}
