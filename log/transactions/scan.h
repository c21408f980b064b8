/* Finds out how the transactions in a copy of a log have ended. The copy may have holes. Any
 * thread; no I/O. */
#ifndef LOG_TRANSACTIONS_SCAN_H
#define LOG_TRANSACTIONS_SCAN_H

#include "log/transactions/aborted.h"
#include "log/transactions/open.h"

/* Begins zeroed. */
struct transaction_scan {
    bool lists_aborted; /* set by the caller */
    struct aborted_ranges aborted;
    struct open_table open;
    /* Later entries show that these have ended, but their markers are missing. */
    struct open_transaction *orphans;
    size_t n_orphans, orphans_cap;
};

void transaction_scan_close(struct transaction_scan *s);
/* Takes the next entry, which has passed entry_parse. WEIR_ENOMEM. */
int transaction_scan_add(struct transaction_scan *s, const void *entry, size_t len,
                         struct error *err);

enum scanned_entry {
    SCANNED_COMMITTED, /* or outside of transactions; without lists_aborted also aborted ones */
    SCANNED_ABORTED,
    SCANNED_OPEN,
    SCANNED_ORPHAN,
    SCANNED_MARKER,
};
/* After the scan, for one of its entries. */
enum scanned_entry transaction_scan_judge(const struct transaction_scan *s, const void *entry,
                                          size_t len);

#endif
