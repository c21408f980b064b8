/* Confirms this node (nodes/upstream/confirmation.h). A round asks the leader of each partition
 * that can have a purge for its end, and waits until this node has folded up to there. Leaders
 * answer only with a quorum. Rounds run only while relays ask, while requests are forwarded, or
 * while protected video is watched. */
#include <stdlib.h>
#include <sys/param.h>

#include "net/http/relayed.h"
#include "nodes/common/relays/priv.h"

#define ROUND_GAP_US     50000 /* from one start to the next */
#define ROUND_TIMEOUT_MS 2000
#define REFRESH_US       1000000
#define RIGHTS_AGE_US    4000000
/* Outlasts an election, because some players give up at their first 503. */
#define RIGHTS_WAIT_US 6000000

/* A node must be complete in these to serve relays. */
static const enum view_topic topics[] = {VIEW_ACCOUNTS, VIEW_LIFECYCLE, VIEW_PRIVATE};
#define N_TOPICS (sizeof(topics) / sizeof(topics[0]))

/* Its requests can't be cancelled, so it can outlive its owner. */
struct round {
    struct node_relays *relays; /* NULL: they have stopped */
    unsigned n_open;
    bool failed;
    struct view_catch_up requests[];
};

static void round_end(struct round *round)
{
    struct node_relays *r = round->relays;
    bool failed = round->failed;
    free(round);
    if (r != NULL) {
        r->round = NULL;
        /* Also a failed round, which starts the next one for those that wait. */
        confirmation_advance(&r->confirmation, failed ? CONFIRMATION_NEVER : r->round_began_us);
    }
}

static void on_caught_up(struct view_catch_up *request, int status)
{
    struct round *round = request->data;
    round->failed |= status != 0;
    if (--round->n_open == 0) {
        round_end(round);
    }
}

static void round_begin(struct env_timer *timer)
{
    struct node_relays *r = timer->data;
    struct views *views = r->node->views;
    size_t total = 0;
    for (size_t t = 0; t < N_TOPICS; t++) {
        total += views_partitions(views, topics[t]);
    }
    r->round_due = false;
    r->round_began_us = relays_now_us(r);
    struct round *round = calloc(1, sizeof(*round) + total * sizeof(round->requests[0]));
    if (round == NULL) {
        return;
    }
    r->round = round;
    round->relays = r;
    /* `private` may be absent: it is added after an upgrade. */
    round->failed =
        views_partitions(views, VIEW_ACCOUNTS) == 0 || views_partitions(views, VIEW_LIFECYCLE) == 0;
    struct view_catch_up *request = round->requests;
    for (size_t t = 0; t < N_TOPICS; t++) {
        for (uint32_t p = 0; p < views_partitions(views, topics[t]); p++, request++) {
            if (!node_serves(r->node, topics[t], p)) {
                continue;
            }
            *request = (struct view_catch_up){.data = round, .patience_ms = ROUND_TIMEOUT_MS};
            int rc = views_catch_up_partition(views, topics[t], p, request, on_caught_up);
            round->n_open += rc == 0;
            round->failed |= rc != 0;
        }
    }
    if (round->n_open == 0) {
        round_end(round);
    }
}

void rounds_request(void *relays)
{
    struct node_relays *r = relays;
    if (r->round == NULL && !r->round_due) {
        int64_t wait_us = r->round_began_us + ROUND_GAP_US - relays_now_us(r);
        r->round_due = true;
        env_timer_start(&r->next_round, (uint64_t)MAX(wait_us, 0), round_begin);
    }
}

void rounds_stop(struct node_relays *r)
{
    if (r->round != NULL) {
        r->round->relays = NULL;
    }
    env_timer_close(&r->next_round);
}

struct confirmation *relays_confirmation(struct node_relays *r)
{
    return &r->confirmation;
}

bool relays_node_is_fresh(struct node_relays *r)
{
    return relays_now_us(r) - r->confirmation.at_us <= REFRESH_US;
}

bool relays_node_is_current(struct node_relays *r)
{
    if (!relays_node_is_fresh(r)) {
        rounds_request(r);
    }
    return confirmation_is_current(&r->confirmation);
}

static void on_rights_wait_ended(void *data, struct http_exchange *ex, bool is_confirmed)
{
    struct node_relays *r = data;
    bool may_wait = relays_now_us(r) - r->waiting_since_us < RIGHTS_WAIT_US;
    if (!r->is_stopping && (is_confirmed || may_wait)) {
        http_continue(ex);
    } else {
        confirmation_refuse(ex);
    }
}

bool relays_rights_are_confirmed(struct node_relays *r, const char *channel)
{
    (void)channel; /* a round covers all */
    return relays_node_is_current(r) && relays_now_us(r) - r->confirmation.at_us <= RIGHTS_AGE_US;
}

bool relays_node_knows_rights(struct node_relays *r, struct http_exchange *ex)
{
    const int64_t now_us = relays_now_us(r), need_us = now_us - RIGHTS_AGE_US;
    if (!relays_node_is_fresh(r)) {
        rounds_request(r);
    }
    if (need_us <= r->confirmation.at_us) {
        return true;
    }
    if (r->waiting_since_us <= r->confirmation.at_us) {
        r->waiting_since_us = now_us;
    }
    confirmation_await(&r->confirmation, ex, need_us, on_rights_wait_ended, r);
    return false;
}
