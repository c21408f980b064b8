#include "nodes/ingest/progress/failover.h"

#include <assert.h>

#include "base/backoff.h"
#include "nodes/ingest/tracking/candidates.h"
#include "nodes/services/forwarding/isolation.h"
#include "proto/calls/media.pb-c.h"

#define CHECK_MS       1000
#define PAUSE_FIRST_NS UINT64_C(500000000)
#define PAUSE_MAX_NS   UINT64_C(8000000000)
/* After a fault of the whole cluster, nodes reconnect at different times. It also takes seconds
 * until the controller reports a dead node. */
#define DOUBTFUL_CONFIRMATIONS 5

static void on_checked(void *data, int rc, const void *reply);

static void end_round(struct failover *f)
{
    call_cancel(&f->call);
    f->state = FAILOVER_IDLE;
    f->next_round_ns =
        env_now_ns(f->tracker->node->env) + backoff(PAUSE_FIRST_NS, f->n_rounds++, PAUSE_MAX_NS);
}

static void check(struct failover *f, enum failover_state state, uint32_t node_id)
{
    const struct node *node = f->tracker->node;
    const struct config_node *to = node_with_id(node, node_id);
    Weir__PathCheckRequest m = WEIR__PATH_CHECK_REQUEST__INIT;
    m.channel = message_text(f->tracker->channel);
    m.wait_ms = CHECK_MS;
    f->state = state;
    if (to == NULL || call_node(node, to, &m.base, on_checked, f, &f->call) != 0) {
        end_round(f);
    }
}

static bool suspects_self(const struct failover *f)
{
    return f->suspect_id == f->tracker->node->self->id;
}

static void compare(struct failover *f)
{
    struct candidates all;
    candidates_find(f->tracker->node, f->tracker->channel, f->n_rounds, &all);
    for (unsigned i = 0; i < all.n; i++) {
        f->better_id = all.at[(f->n_rounds + i) % all.n]->id;
        if (f->better_id != f->suspect_id) {
            check(f, FAILOVER_COMPARING, f->better_id);
            return;
        }
    }
    end_round(f);
}

static void confirm(struct failover *f, enum failover_decision decision, bool is_doubtful)
{
    unsigned usual = decision == FAILOVER_RELEASE_ENCODER ? 2 : 1; /* a release loses video */
    f->decision = decision;
    f->n_confirmations_left = is_doubtful ? DOUBTFUL_CONFIRMATIONS : usual;
    check(f, FAILOVER_CONFIRMING, f->suspect_id);
}

static void on_compared(struct failover *f, bool has_passed)
{
    bool can_assign = !suspects_self(f) || f->lacks_only_homes;
    if (has_passed) {
        confirm(f, can_assign ? FAILOVER_MOVE_WORKER : FAILOVER_RELEASE_ENCODER, f->n_rounds > 1);
    } else {
        end_round(f);
    }
}

static void on_suspect_failed(struct failover *f, bool is_isolated)
{
    if (f->state == FAILOVER_SUSPECTING && is_isolated) {
        f->better_id = 0;
        confirm(f, FAILOVER_RELEASE_ENCODER, true);
        return;
    }
    if (f->state == FAILOVER_SUSPECTING) {
        compare(f);
        return;
    }
    assert(f->state == FAILOVER_CONFIRMING && f->n_confirmations_left > 0);
    bool is_evident =
        f->better_id == 0 && f->n_rounds <= 1 && isolation_is_evident(f->tracker->node);
    if (f->better_id == 0 && !is_isolated) {
        end_round(f);
    } else if (--f->n_confirmations_left > 0 && !is_evident) {
        check(f, FAILOVER_CONFIRMING, f->suspect_id);
    } else {
        f->state = FAILOVER_DECIDED;
    }
}

static void on_checked(void *data, int rc, const void *reply)
{
    struct failover *f = data;
    const Weir__PathCheckReply *m = reply;
    bool has_passed = rc == 0 && m->reaches_log && m->reaches_homes;
    if (rc == 0 && m->high_watermark > 0) {
        tracker_require(f->tracker, m->high_watermark - 1); /* only this view may be stalled */
    }
    if (f->state == FAILOVER_COMPARING) {
        on_compared(f, has_passed);
        return;
    }
    f->has_suspect_passed = has_passed;
    if (rc != 0 || has_passed) {
        end_round(f);
    } else {
        f->lacks_only_homes = m->reaches_log;
        on_suspect_failed(f, suspects_self(f) && m->is_isolated);
    }
}

enum failover_decision failover_tick(struct failover *f, uint32_t suspect_id)
{
    if (suspect_id != f->suspect_id) {
        call_cancel(&f->call);
        f->state = FAILOVER_IDLE;
        f->suspect_id = suspect_id;
        f->has_suspect_passed = false;
    }
    if (f->state == FAILOVER_DECIDED) {
        end_round(f);
        return f->decision;
    }
    if (f->state == FAILOVER_IDLE && env_now_ns(f->tracker->node->env) >= f->next_round_ns) {
        check(f, FAILOVER_SUSPECTING, suspect_id);
    }
    return FAILOVER_STAY;
}

void failover_reset(struct failover *f)
{
    call_cancel(&f->call);
    *f = (struct failover){.tracker = f->tracker};
}
