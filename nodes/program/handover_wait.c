#include "nodes/program/handover_wait.h"

/* Nodes that stop together don't get their signals at the same instant. */
#define SKEW_MS 1000
/* Without a quorum, no journal can close. Encoders and viewers are told within this time. */
#define NO_MAJORITY_MS 2000

enum handover_result handover_decide(const struct handover_state *s)
{
    const bool is_unfinished = s->has_work || s->has_journals;
    const bool is_hopeless = s->elapsed_ms >= NO_MAJORITY_MS && s->no_majority_ms >= NO_MAJORITY_MS;
    if (s->elapsed_ms >= HANDOVER_LIMIT_MS || is_hopeless) {
        return is_unfinished ? HANDOVER_INCOMPLETE : HANDOVER_COMPLETE;
    }
    if (is_unfinished || s->had_journals_recently || s->others_close_journals) {
        return HANDOVER_WAIT;
    }
    return s->others_have_journals && s->elapsed_ms < SKEW_MS ? HANDOVER_WAIT : HANDOVER_COMPLETE;
}
