/* Detects that this node is cut off from the cluster: no majority of the log's nodes has answered
 * for three seconds. Another node may then do better for an encoder. Their brokers answer twice a
 * second, independent of leadership and of other load on their nodes.
 *
 * Leader changes, a log without a leader, dead processes (their machines report them) and a slow
 * transcoder or disk do not count. The stream is then kept (backlog.h) and stored later, which it
 * would not be if the encoder went elsewhere. Two of the three seconds are counted in checks: while
 * this node itself is stalled, the others are not silent. Their messages are read before the next
 * check. Pure. */
#ifndef NODES_INGEST_REACH_H
#define NODES_INGEST_REACH_H

#include <stdbool.h>
#include <stdint.h>

#define REACH_CHECK_MS 250

struct reach {
    unsigned silent; /* consecutive checks without a majority */
    bool cut_off;
    bool lacks_quorum; /* also because of dead processes; the owner sets it */
    int64_t cut_off_from_ms, cut_off_until_ms; /* the last time, by the wall clock; the owner's */
};

/* Every REACH_CHECK_MS; `silent_ns` as of condition_silent_ns. True when cut_off has changed. */
bool reach_check(struct reach *r, uint64_t silent_ns);
/* The log has committed a record of this node, so a majority works. After a split, that can happen
 * before this node has connected to the other brokers again. The next check counts it. */
void reach_note_commit(struct reach *r);

#endif
