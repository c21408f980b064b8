/* Erases the indexed entries (index.h) of a deleted user or a closed channel, and a user's chat
 * messages. The state is only what is left, so any node can continue for another one.
 *
 * A record may be delayed until the name has a new owner, and most folds can't read `accounts`. So
 * each step has this order:
 *
 *   find work, note the partition's offset -> catch up with `accounts` -> check the name -> write
 *
 * The record erases only what was written before that offset. A name gets a new owner only after
 * all steps, so that owner's entries come later. Loop thread. */
#ifndef VIEWS_ERASURE_ERASURE_H
#define VIEWS_ERASURE_ERASURE_H

#include "proto/rules.pb-c.h"
#include "views/erasure/index.h"

#define ERASURE_ENTRIES_MAX 200 /* of one record */

struct erasure_step {
    struct views *views;
    enum owner_kind kind;
    char name[NAME_LEN_MAX + 1];
    bool with_messages;
    void *data;
    /* Chooses among the partitions that this node holds. */
    bool (*covers)(void *data, enum view_topic topic, uint32_t partition);
    /* 0: start the next step. WEIR_EEXISTS: the name is in use. Else as views_submit. */
    void (*done)(void *data, int status);

    /* Set by the step */
    enum view_topic topic;
    uint32_t partition;
    int64_t before;
    char room[NAME_LEN_MAX + 1]; /* that has messages; "": the step erases entries */
    struct view_catch_up catch_up;
    struct view_submit submit;
};
/* Writes at most one record. After 0, `done` follows. WEIR_ENOTFOUND: nothing is left, except what
 * a pending migration has not indexed yet. */
int erasure_step_start(struct erasure_step *step);

/* True when the partitions that this node holds have indexed all their entries. */
bool erasure_is_indexed(struct views *views);

/* For the engine. Returns a verdict or an error. */
int erasure_fold(struct fold_txn *txn, const Weir__Erasure *m);

#endif
