/* Replicas that have lost entries which no other replica can supply. Loop thread. */
#ifndef CONSENSUS_OUTAGE_H
#define CONSENSUS_OUTAGE_H

#include "consensus/group.h"

/* Why the only replica of a group does not run. */
enum group_outage {
    OUTAGE_NONE,
    OUTAGE_NO_LOG,
    OUTAGE_END_LOST, /* or the log is an old copy */
    OUTAGE_GAP,      /* in entries that a start must apply */
};
enum group_outage group_outage(const struct group *g);

/* It is the only replica. */
bool group_is_alone(const struct group *g);
/* It has gaps, and all other replicas are connected and lack those entries. */
bool group_has_no_good_copy(const struct group *g);

#endif
