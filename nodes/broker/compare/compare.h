/* Compares the replicas of the partitions that this shard leads, round after round. The scrub finds
 * wrong checksums; this finds entries and start offsets that are intact, but differ.
 *
 *   rounds.c   the leader hashes a range, asks the members for theirs, and judges (verdict.h)
 *   member.c   a member answers. If it is outvoted, it rejoins with an empty log
 *
 * Rounds read at a quarter of log.scrub_mib_s. They run only while the upgrade to this release is
 * finalized, so all replicas hash alike. Loop thread. */
#ifndef NODES_BROKER_COMPARE_COMPARE_H
#define NODES_BROKER_COMPARE_COMPARE_H

#include "nodes/broker/hash.h"
#include "proto/meta.pb-c.h"

struct broker;
struct comparer;

/* NULL: no memory. */
struct comparer *comparer_new(struct broker *b);
/* Once no hash runs. NULL is allowed. */
void comparer_free(struct comparer *c);

/* The messages of nodes/broker/cluster/report.h. False: it is malformed. */
bool compare_take_question(struct broker *b, uint32_t peer_id, const void *body, size_t len);
bool compare_take_answer(struct broker *b, uint32_t peer_id, const void *body, size_t len);
bool compare_take_verdict(struct broker *b, uint32_t peer_id, const void *body, size_t len);

/* It is outvoted, and still has that log. It must serve nothing. */
bool replica_is_outvoted(const struct replica *r);

/* --- From member.c, for rounds.c --- */

/* False: it is closed, damaged or rejoining, so it takes no part. */
bool compare_may_report(const struct replica *r);
/* Fills in the replica's state before its hash, and then that hash. `m` borrows from `result`. */
void compare_describe(const struct replica *r, Weir__CompareAnswer *m);
void compare_add_hash(struct range_hash *result, Weir__CompareAnswer *m);
void compare_accept_verdict(struct replica *r, const Weir__CompareVerdict *m);

#endif
