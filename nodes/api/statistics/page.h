/* A page of statistics: periods of one channel, which are its broadcasts or its months. It is a
 * list (nodes/api/list.h) that finds the periods first, and then adds their follows and income. */
#ifndef NODES_API_STATISTICS_PAGE_H
#define NODES_API_STATISTICS_PAGE_H

#include "nodes/api/list.h"
#include "views/statistics/statistics.h"

struct period {
    int64_t from_ms, until_ms; /* until_ms is not part of it */
    char cursor[API_CURSOR_MAX];
    json_t *item;   /* owned */
    json_t *income; /* owned; by currency: {minor, digits} */
    uint64_t follows;
};

struct statistics_page;
/* As api_list_step. */
typedef int (*statistics_stage)(struct statistics_page *page);

struct statistics_page {
    struct api_list *list;
    const statistics_stage *stage;   /* the current one; they end with NULL */
    int64_t next;                    /* where the search for periods continues */
    uint32_t first_month;            /* of the channel */
    char follower[NAME_LEN_MAX + 1]; /* the last one that was counted */
    size_t n_paid;                   /* periods whose income is complete */
    int64_t entry_ms, entry_offset;  /* the next one's next entry of the ledger; 0: its first */
    size_t n;
    struct period periods[]; /* newest first; one more than the limit shows that more follow */
};

/* --- periods.c: stages that find the periods --- */
int statistics_find_broadcasts(struct statistics_page *page);
int statistics_find_months(struct statistics_page *page);
/* The members that need neither follows nor income. NULL: out of memory. */
json_t *statistics_broadcast_json(const struct statistics_broadcast *broadcast);

/* --- Stages that fill them --- */
int statistics_count_follows(struct statistics_page *page);    /* follows.c */
int statistics_broadcast_income(struct statistics_page *page); /* income.c */
int statistics_month_income(struct statistics_page *page);

/* The period that has this time; NULL: none. */
struct period *statistics_period_at(struct statistics_page *page, int64_t ms);

#endif
