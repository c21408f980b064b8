#include "nodes/services/recorder/legacy.h"

#include "nodes/services/recorder/priv.h"

#define UNSTORED_MAX (64u << 20)
/* A stream sheds its parts at this lag; at the shorter one if they also exceed UNSTORED_MAX, or the
 * node's budget is spent. Before that, the excess is a burst, such as a replay. */
#define LAG_MAX_NS       (120000 * RECORDER_MS_NS)
#define BURST_LAG_MAX_NS (10000 * RECORDER_MS_NS)

static enum outcome outcome_of(const struct entry *e)
{
    if (e->status != 0) { /* other nodes may list a record whose verdict is late here */
        return e->submit.offset >= 0 ? OUTCOME_COMPLETE : OUTCOME_RESEND;
    }
    bool is_second_copy = e->is_resent && e->verdict == VERDICT_ORDER;
    return e->verdict == VERDICT_OK || is_second_copy ? OUTCOME_COMPLETE : OUTCOME_REFUSED;
}

/* A start goes alone: the fold may accept it without its predecessors, or parts without it. */
static bool may_follow(const struct entry *unanswered, const struct entry *e)
{
    return unanswered->kind != ENTRY_START && e->kind != ENTRY_START;
}

int legacy_recorder_new(struct node *node, const char *channel, int64_t worker_epoch,
                        const struct recorder_events *events, struct recorder **ret_recorder)
{
    static const struct stepless_rules rules = {outcome_of, may_follow};
    int rc = recorder_new(node, channel, worker_epoch, events, ret_recorder);
    if (rc == 0) {
        (*ret_recorder)->stepless = &rules;
        recorder_start(*ret_recorder);
    }
    return rc;
}

bool legacy_recorder_holds_worker(const struct recorder *r, bool is_held)
{
    return r->bytes > (is_held ? UNSTORED_MAX / 2 : UNSTORED_MAX);
}

bool legacy_recorder_must_shed(const struct recorder *r, bool is_worker_held)
{
    bool is_full = is_worker_held || recorder_exceeds_share(r->node, r->bytes);
    return recorder_lag_ns(r) >= (is_full ? BURST_LAG_MAX_NS : LAG_MAX_NS);
}

unsigned legacy_recorder_shed(struct recorder *r)
{
    unsigned before = r->n_entries;
    for (unsigned i = 0; i < r->n_lanes; i++) {
        recorder_drop(&r->lanes[i].queued);
    }
    return before - r->n_entries;
}
