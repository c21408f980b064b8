/* This node's link to one other node: its checks, its path, and what is wrong with it.
 *
 *     RESTING ----------> PROBING ----------------> SEARCHING (search.h)
 *        ^    link_check     |     late or failed       |
 *        +-------------------+--------------------------+
 *                  passed              any result
 *
 * An unusually slow probe starts a series of rechecks. If a tunnel through a third node overtakes
 * one of them, the link counts as lossy and gets a detour, although its probes pass.
 *
 * Beside that, a link with a detour probes the direct path once a second. It returns to that path
 * after ten passes in a row, or thirty if it has lost only some packets. A link that fails again
 * soon needs more. Front loop. */
#ifndef NODES_DETOUR_LINK_H
#define NODES_DETOUR_LINK_H

#include "nodes/detour/monitor.h"
#include "nodes/detour/probe.h"

struct detour_link;

/* `target` is copied. NULL: no memory. */
struct detour_link *detour_link_new(const struct probe_target *target);
void detour_link_free(struct detour_link *l);

void detour_link_observe(struct detour_link *l, const struct detour_observations *seen);
/* Every DETOUR_TICK_US. False: free the link, because it is unused or its node has left. */
bool detour_link_tick(struct detour_link *l);

/* Why a link wants a check; the most urgent reason comes first. */
enum check_reason { CHECK_STALLED, CHECK_FAILED_BEFORE, CHECK_ROUTINE, CHECK_NOT_NEEDED };
enum check_reason detour_link_check_reason(const struct detour_link *l, unsigned routine_ticks);
void detour_link_check(struct detour_link *l);
bool detour_link_is_checking(const struct detour_link *l);

/* False: the link is good, or the whole node does not respond. */
bool detour_link_describe(const struct detour_link *l, struct bad_link *ret_bad);

#endif
