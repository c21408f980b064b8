/* Finds a committed record by its timestamp, in steps of bounded work. Loop thread. */
#ifndef LOG_RECORDS_TIME_SEARCH_H
#define LOG_RECORDS_TIME_SEARCH_H

#include "log/partition.h"

/* The partition may change between two steps. */
struct time_search {
    bool wants_newest, knows_ms;
    int64_t ms;         /* until knows_ms: the highest timestamp of the records from `before` on */
    int64_t before;     /* offset */
    int64_t from;       /* no earlier record counts */
    struct bytes batch; /* a copy of one that takes long to read; empty: none */
    struct partition_record found;
    int status; /* of the last scan, as of a step */
};

/* For the first record whose timestamp is at least `ms`. */
void time_search_init(struct time_search *s, int64_t ms);
/* For the first record with the highest timestamp. */
void time_search_init_newest(struct time_search *s);
/* Safe on a zeroed search. */
void time_search_close(struct time_search *s);

/* 1: found. 0: there is no such record. WEIR_EBUSY: call again, after time_search_scan if that is
 * needed. WEIR_ECORRUPT: the log has a damaged range. WEIR_ENOTFOUND: the newest record was deleted
 * during the search. */
int time_search_step(struct time_search *s, struct partition *p,
                     struct partition_record *ret_record, struct error *err);
bool time_search_needs_scan(const struct time_search *s);
/* Reads the batch, which may have BATCH_PLAIN_MAX after decompression. Any thread. */
void time_search_scan(struct time_search *s);

#endif
