/* Terms and votes of all groups of a node (of a loop), in one small log (guard 12). All changes of
 * a turn, or of the time a write takes, share one write and one fdatasync, off the loop.
 *
 * A group that has changed its term or vote must send nothing until the change is durable. It holds
 * back its messages and completions (consensus/gate.c). So a vote lost in a crash was never sent.
 *
 * Two files, votes.0 and votes.1, of a fixed, reserved size. Blocks (consensus/vote_block.h) are
 * appended to one. When it is full, and at every opening, a block with all groups starts the other,
 * with the next generation. Once that is durable, the old file's first block is wiped. Blocks have
 * two copies, so one flipped bit is harmless.
 *
 * A missing block, a short file and a missing file are damage: it is unknown which votes are
 * missing. All groups then get VOTES_LOST, and the terms are lower bounds. A write that did not
 * finish before a crash is at the end and may or may not be there: it was never acknowledged.
 *
 * Loop thread only. A failed write or sync fails the log permanently: every group that waits, and
 * every later change, gets the error. */
#ifndef CONSENSUS_VOTE_LOG_H
#define CONSENSUS_VOTE_LOG_H

#include "base/env.h"
#include "consensus/disks.h"

struct vote_log;

/* Reads the files in `dir` (created if missing) and starts a new generation, synchronously. Errors
 * name the file. Damage is not an error. */
int vote_log_open(struct env *env, const char *dir, struct vote_log **ret_log, struct error *err);
/* All groups must be detached. Waits for a write in progress, and stores the groups' progress.
 * NULL is allowed. */
void vote_log_close(struct vote_log *log);

enum vote_state {
    VOTES_NONE,  /* nothing was ever written for this group */
    VOTES_KNOWN, /* term and vote are complete */
    VOTES_LOST,  /* the log was damaged: the term is a lower bound */
};

/* A group's place in the log; embedded in the group. */
struct vote_slot {
    void *data; /* the caller's */
    /* The newest change is durable (0), or never will be (negative). On the loop. */
    void (*cb)(struct vote_slot *slot, int status);
    uint64_t term, vote; /* newest, perhaps not durable */
    struct vote_log *log;
    void *entry;
};
/* The caller sets cb and data. One slot a group. WEIR_ENOMEM. */
int vote_log_attach(struct vote_log *log, uint32_t group_id, struct vote_slot *slot,
                    enum vote_state *ret_state);
/* No callback after this; a write in progress continues. */
void vote_log_detach(struct vote_slot *slot);
/* Changes term and vote, at the end of this turn. Errors arrive in the callback. */
void vote_log_put(struct vote_slot *slot, uint64_t term, uint64_t vote);
bool vote_log_settled(const struct vote_slot *slot); /* no change waits for the disk */

/* The replica has committed and stored this entry. Nothing waits for it: vote_log_probe writes it
 * within a few seconds. */
void vote_log_note_progress(struct vote_slot *slot, uint64_t index);
void vote_log_clear_progress(struct vote_slot *slot);
/* True: the replica once had entries behind this one, so its folder is older than the votes. */
bool vote_log_knows_later(const struct vote_slot *slot, uint64_t last_index);

/* Of all groups. */
uint64_t vote_log_highest_term(const struct vote_log *log);

/* Drops the groups that are not attached and that `is_deleted` names. They leave the files with the
 * next generation, so the caller repeats this after each opening. */
void vote_log_forget(struct vote_log *log, bool (*is_deleted)(const void *data, uint32_t group_id),
                     const void *data);

/* Guard 14: how long the disk has not completed a request, nanoseconds; 0: none is pending.
 * vote_log_probe finds an idle disk that is stuck: it overwrites an unused block at the end of the
 * file when there was no request for a while. */
uint64_t vote_log_waits_ns(const struct vote_log *log);
void vote_log_probe(struct vote_log *log);
/* Another file on the same disk was synced just now: no probe is needed for a while. */
void vote_log_answered(struct vote_log *log);
/* When vote_log_answered was last called; 0: never. */
uint64_t vote_log_answered_ns(const struct vote_log *log);
/* The delays of this disk and of the peers'. The owner of the log samples and exchanges them. */
struct disks *vote_log_disks(struct vote_log *log);

#endif
