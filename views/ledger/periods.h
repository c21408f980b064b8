/* The time that is left of a subscription, as periods that each keep the tier and the payer of
 * their purchase. The highest tier is used first. Within a tier, the time of a plan comes first,
 * then the newest purchase. The last period ends with the subscription.
 *
 * A plan's time at the provider passes while a higher tier is used. What is left of it then becomes
 * a period of its own, so a later change of the plan's tier does not apply to it.
 *
 * From rules level 8 on. Only for views/ledger. */
#ifndef VIEWS_LEDGER_PERIODS_H
#define VIEWS_LEDGER_PERIODS_H

#include "views/ledger/state.h"

#define PERIODS_RULES VIEW_RULES_8
#define PERIODS_MAX   16 /* beyond that, neighbours of one tier are merged */

struct period {
    int64_t ms;
    uint64_t plan; /* a hash of its id; 0: none */
    uint32_t tier;
    bool gift;
    char by[NAME_LEN_MAX + 1]; /* "": anonymous */
    /* The paid month of a plan that this time is from: 1 + the offset of its entry. 0: none, or it
     * was paid below rules level 9. Negative: several were merged. */
    int64_t month;
};
struct periods {
    unsigned n;
    struct period all[PERIODS_MAX];
};

/* What is left at `now_ms`. A subscription of an earlier level is one period. */
int periods_get(struct fold_txn *txn, const struct ledger_sub *sub, int64_t now_ms,
                struct periods *ret_periods);
/* Sets the subscription's times, tier and payer, and stores both. */
int periods_put(struct fold_txn *txn, const struct periods *periods, int64_t now_ms,
                struct ledger_sub *sub);

void periods_add(struct periods *periods, const struct period *added);
/* Removes `refunded->ms`: from that purchase, then from other time without a plan. */
void periods_refund(struct periods *periods, const struct period *refunded);
/* The month of the plan's own period; 0 without one. */
int64_t periods_month_of(const struct periods *periods, const struct ledger_plan *plan);
void periods_set_month(struct periods *periods, const struct ledger_plan *plan, int64_t month);
/* Removes the time that has left its plan in this month. */
void periods_refund_month(struct periods *periods, int64_t month);
/* Applies a change of a plan that `user` pays. */
void periods_change_plan(struct periods *periods, const struct ledger_plan *before,
                         const struct ledger_plan *after, const char *user, int64_t now_ms);

#endif
