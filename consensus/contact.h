/* A hint, without messages, that a leader has not been replaced. Loop thread. */
#ifndef CONSENSUS_CONTACT_H
#define CONSENSUS_CONTACT_H

#include <stdbool.h>

struct group;

/* A majority of the voters, including this node, has sent it something within half an election
 * timeout. The others replace a silent leader only after a whole one. Time in which this process
 * was stopped counts as silence.
 *
 * It proves nothing: they also campaign when a link closes at their end only. For certainty, use
 * group_read_index. */
bool group_hears_majority(const struct group *g);

#endif
