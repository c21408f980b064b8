#include "nodes/broker/topics/epochs.h"

#include <sys/param.h>

#include "nodes/broker/broker_priv.h"

/* The bases repeat after so many numbers. That leaves half of an epoch's 31 bits to the terms. */
#define NUMBERS ((1U << 30U) / EPOCHS_PER_NUMBER)
/* Elections that the controller may have missed, or that follow until the deletion is applied. */
#define UNSEEN_TERMS (EPOCHS_PER_NUMBER / 2)

static uint32_t base_of(const struct topic *t)
{
    return t->number % NUMBERS * EPOCHS_PER_NUMBER;
}

int32_t epoch_of_term(const struct topic *t, uint64_t term)
{
    return (int32_t)MIN(base_of(t) + term, INT32_MAX);
}

/* No created topic has the lowest epochs. A client may have committed 0 for "none". */
bool epoch_is_former(const struct topic *t, int32_t epoch)
{
    return epoch >= (int32_t)EPOCHS_PER_NUMBER && epoch < (int32_t)base_of(t);
}

/* A restore raises the terms of all groups alike. So that of `meta` replaces an unknown one. */
static uint64_t known_term(struct broker *b, const struct replica *r)
{
    struct partition_route route;
    replica_route(r, &route);
    const struct replica *meta = broker_replica(b, CLUSTER_META_TOPIC, 0);
    if (route.leader.term == 0 && meta != NULL) {
        return replica_term(meta);
    }
    return route.leader.term;
}

uint32_t epochs_last_number(struct broker *b, const struct topic *t)
{
    uint64_t term = 0;
    for (uint32_t i = 0; i < t->partitions; i++) {
        uint64_t known = known_term(b, t->replicas[i]);
        term = MAX(term, known);
    }
    uint64_t more = MIN((term + UNSEEN_TERMS) / EPOCHS_PER_NUMBER, NUMBERS);
    return (uint32_t)MIN(t->number + more, UINT32_MAX);
}
