/* Shared by kafka.c, kafka_ops.c and transactions.c. */
#ifndef JEPSEN_CHECK_KAFKA_PRIV_H
#define JEPSEN_CHECK_KAFKA_PRIV_H

#include "jepsen/check/check.h"
#include "jepsen/check/table.h"

#define GROUPS_MAX 32

struct send {
    const struct op *invocation;
    int64_t key, value, offset; /* negative: unknown */
    bool acknowledged, failed, polled;
};

struct known { /* an offset of a key */
    int64_t key, offset;
};

struct kafka {
    const struct ops *ops;
    struct report *report;
    struct send *sends;
    size_t n_sends, cap_sends;
    struct table send_of;    /* key, value -> sends */
    struct table value_at;   /* key, offset -> value */
    struct table offset_of;  /* key, value -> offset */
    struct table highest;    /* key -> highest offset polled */
    struct table rank;       /* key, offset -> position in the version order */
    struct table life;       /* process -> number of its assignments */
    struct table position;   /* process and life, key -> rank last polled */
    struct table poller;     /* process, key -> the last operation that polled it */
    struct table reached;    /* process, key -> rank last polled, also by a failed operation */
    struct table sent_last;  /* producer, key -> offset of its last stored send */
    struct table acked;      /* key -> highest offset acknowledged so far */
    struct table sought;     /* process -> its assignment starts at the beginning */
    struct table group_of;   /* process -> group */
    struct table given;      /* group and key, offset -> a member received it */
    struct table committed;  /* group, key -> next */
    struct table subscribed; /* group, key */
    struct known *known;     /* sorted: the version orders, one after another */
    size_t n_known, cap_known;
    const struct edn *groups[GROUPS_MAX];
    unsigned n_groups;
    struct transactions *transactions; /* during transactions_check */
};

typedef void (*pair_fn)(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                        int64_t value);

/* Every [offset value] of every poll in it, in order. */
void kafka_each_polled(struct kafka *k, const struct op *op, pair_fn fn);
/* Every send in it; the offset is -1 if it was not reported. */
void kafka_each_sent(struct kafka *k, const struct op *op, pair_fn fn);
/* It sends or polls. */
bool kafka_is_data(const struct op *op);
/* It completes sends or polls, with any outcome. */
bool kafka_is_result(const struct op *op);
/* Of its :group; negative: it has none. */
int kafka_group_number(struct kafka *k, const struct op *op);
/* Of two struct known, for qsort. */
int kafka_compare_known(const void *a, const void *b);
/* The first place in k->known that is not below this offset. */
size_t kafka_first_known(const struct kafka *k, int64_t key, int64_t offset);

/* Needs the sends and the version orders. `are_required`: the history must have transactions. */
void transactions_check(struct kafka *k, bool are_required);

#endif
