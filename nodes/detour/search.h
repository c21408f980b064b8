/* Finds out whether another path to a node works while the current one does not.
 *
 *     COMPARING ---------------------> CONFIRMING ---------------------> SEARCH_FOUND
 *         |      another path passes       |       the time is over
 *         |                                +--> SEARCH_NEEDLESS: the current path passes
 *         +--> SEARCH_FAILED: no path passes
 *
 * A node that is dead, paused or overloaded fails on all paths, so it gets no detour. It may return
 * in the middle of a search. The confirmation therefore tries the current path once more, on a new
 * connection. Front loop. */
#ifndef NODES_DETOUR_SEARCH_H
#define NODES_DETOUR_SEARCH_H

#include "nodes/detour/probe.h"

#define SEARCH_POLL_US 50000

struct path_search;
enum path_search_result { SEARCH_RUNNING, SEARCH_NEEDLESS, SEARCH_FOUND, SEARCH_FAILED };

/* `current` is the probe of the current path, which is late or has failed. Both arguments are
 * borrowed. NULL: no memory. */
struct path_search *path_search_start(const struct probe_target *target,
                                      const struct path_probe *current);
/* Every SEARCH_POLL_US. */
enum path_search_result path_search_poll(struct path_search *s);
/* Once another path has passed: the best one, and whether small packets get through without a
 * third node. */
struct detour_path path_search_best(const struct path_search *s);
bool path_search_small_packets_pass(const struct path_search *s);
/* The polls that the fastest other path has needed; 0: none has passed. */
unsigned path_search_fastest_polls(const struct path_search *s);
/* May be NULL. */
void path_search_free(struct path_search *s);

#endif
