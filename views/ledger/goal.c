/* A channel's goal, and how much of it has been paid. */
#include <string.h>

#include "views/ledger/state.h"
#include "views/text.h"

#define GOAL_BYTES_MAX 256

static int goal_get(struct fold_txn *txn, const char *channel, struct ledger_goal *g)
{
    struct cursor c;
    int rc = view_read(txn, KEY(ledger_goals, channel), &c);
    if (rc != 0) {
        return rc;
    }
    text_take(&c, g->title, sizeof(g->title));
    text_take(&c, g->currency, sizeof(g->currency));
    g->minor = (int64_t)cursor_be64(&c);
    g->paid_minor = (int64_t)cursor_be64(&c);
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

static int goal_put(struct fold_txn *txn, const char *channel, const struct ledger_goal *g)
{
    struct bytes b;
    bytes_init(&b, GOAL_BYTES_MAX);
    text_put(&b, g->title);
    text_put(&b, g->currency);
    bytes_put_be64(&b, (uint64_t)g->minor);
    bytes_put_be64(&b, (uint64_t)g->paid_minor);
    return view_put_bytes(txn, KEY(ledger_goals, channel), &b);
}

int ledger_goal_set(struct fold_txn *txn, const Weir__LedgerRecord *m)
{
    struct ledger_goal g = {.minor = m->goal->amount_minor};
    if (m->goal->title[0] == '\0') {
        return view_delete(txn, KEY(ledger_goals, m->channel));
    }
    text_copy(g.title, sizeof(g.title), m->goal->title);
    text_copy(g.currency, sizeof(g.currency), m->currency);
    return goal_put(txn, m->channel, &g);
}

/* What was paid is what the provider got. */
int ledger_goal_add(struct fold_txn *txn, const Weir__LedgerRecord *m)
{
    static const char provider[] = "provider:";
    struct ledger_goal g = {0};
    int64_t paid = 0;
    for (size_t i = 0; i < m->n_postings; i++) {
        bool counts = strncmp(m->postings[i]->account, provider, strlen(provider)) == 0;
        paid += counts ? m->postings[i]->amount_minor : 0;
    }
    int rc = paid == 0 ? WEIR_ENOTFOUND : goal_get(txn, m->channel, &g);
    if (rc != 0 || strcmp(g.currency, m->currency) != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    g.paid_minor += paid;
    return goal_put(txn, m->channel, &g);
}

int ledger_goal_of(struct views *views, const char *channel, struct ledger_goal *ret_goal)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_name(views, VIEW_LEDGER, channel, &txn);
    if (rc == 0) {
        rc = goal_get(txn, channel, ret_goal);
        views_read_end(txn);
    }
    return rc;
}
