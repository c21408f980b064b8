/* Finds the committed record with the highest timestamp, in steps of bounded work. Loop thread. */
#ifndef LOG_RECORDS_NEWEST_H
#define LOG_RECORDS_NEWEST_H

#include "log/partition.h"

/* It holds no resources. The partition may change between two steps. */
struct newest_search {
    int64_t before; /* the records from this offset on are examined */
    int64_t ms;     /* their highest timestamp */
};

void newest_search_init(struct newest_search *s);
/* 1: found; of several such records, the first. 0: no record has a timestamp. WEIR_EBUSY: call
 * again. WEIR_ECORRUPT: the log has a damaged range. WEIR_ENOTFOUND: the record was deleted during
 * the search. */
int newest_search_step(struct newest_search *s, struct partition *p,
                       struct partition_record *ret_record, struct error *err);

#endif
