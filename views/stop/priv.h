/* What the engine calls in this folder. */
#ifndef VIEWS_STOP_PRIV_H
#define VIEWS_STOP_PRIV_H

#include "base/map.h"
#include "views/stop/stop.h"

struct view_partition;

/* A member of each partition. */
struct stop_state {
    bool is_stopped;
    struct view_stop at;
    bool needs_load; /* the view's memory does not match its store */
    bool is_retrying;
    unsigned failures;
    uint32_t retry_ticks;
    struct metric *gauge;
    /* The question whether another node folds the partition. */
    bool is_asking;
    struct weir_offsets_req end;
    struct view_submit verdict;
    /* withheld.c */
    int64_t screened;    /* the offset behind the last record that was looked at */
    struct map withheld; /* names */
    bool withholds_all, withholds_relays;
};

/* --- stop.c */
void stop_add_metrics(void);
/* Folds records from the log. A record whose fold fails stops the partition. Only a failure of the
 * store is returned. */
int stop_feed(struct view_partition *p, const struct batch_record *records, unsigned n,
              struct error *err);
/* The log has lost the next record, or waits for the operator. */
void stop_at_loss(struct view_partition *p, const char *reason);
/* The only log ends before the view. The partition stays stopped until a restart, because that
 * log gives the view's offsets to other records. */
void stop_ahead_of_log(struct view_partition *p, int64_t log_end);
/* Builds the view's memory of the partition. Failures count in the same way. */
int stop_load(struct view_partition *p, struct error *err);
/* It is stopped, and has not passed the record yet. */
bool stop_is_at_record(const struct view_partition *p);
bool stop_forbids_reads(const struct view_partition *p);
/* False: it needs no consumer until its next try. */
bool stop_wants_records(const struct view_partition *p);
void stop_tick(struct view_partition *p);
void stop_clear(struct view_partition *p);

/* --- withheld.c */
void withheld_screen(struct view_partition *p, const struct batch_record *records, unsigned n);
void withheld_clear(struct view_partition *p);

#endif
