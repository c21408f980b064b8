/* The entries of a partition from its end. Loop thread of the views. */
#ifndef VIEWS_LEDGER_NEWEST_H
#define VIEWS_LEDGER_NEWEST_H

#include "views/ledger/ledger.h"

/* The last counted entry before this offset. WEIR_ENOTFOUND, or as the queries of ledger.h. */
int ledger_entry_before(struct views *views, uint32_t partition, int64_t before,
                        struct ledger_entry *ret_entry);

#endif
