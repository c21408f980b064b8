/* Records that invalidate earlier records. Only for views/.
 *
 * A fold notes each effect of a record: the value that it gives to a target, such as one user's
 * ban. A target's state follows from its valid effects. Invalidation removes the effects of one
 * actor in a range and names their targets, which the fold then computes again. It reads only that
 * range. Verdicts of earlier records never change. */
#ifndef VIEWS_EFFECTS_H
#define VIEWS_EFFECTS_H

#include "views/schema/entry.h"

#define EFFECT_TARGET_SIZE 256

/* A scope is a channel. Entries of effect_actors refer to those of effect_values. */
extern const struct view_table effect_actors, effect_values;

struct effect {
    const char *scope, *actor, *target;
    int64_t ms;     /* the record's time, or another place in the actor's order */
    int64_t offset; /* of the record; above 0 */
};
/* `before` is stored as the initial value with the target's first effect. */
int effects_note(struct fold_txn *txn, const struct effect *e, const ProtobufCMessage *before,
                 const ProtobufCMessage *value);
/* For a target that exists only by this record, and so needs no values. */
int effects_create(struct fold_txn *txn, const struct effect *e);
/* The valid values of a target, newest first, as view_scan. */
int effects_of(struct fold_txn *txn, const struct effect *e, fold_iter_cb cb, void *data);

struct effect_range {
    const char *scope, *actor;
    int64_t from_ms, to_ms; /* inclusive, not negative */
    int64_t offset;         /* only this record, which is at to_ms; 0: all */
};
/* Runs after the effect's removal. 0: go on; 1: enough for one record; or an error. */
typedef int (*effect_cb)(void *data, const struct effect *e);
/* Newest first. 0: the range is empty now; 1: effects are left; or an error. */
int effects_invalidate(struct fold_txn *txn, const struct effect_range *range, effect_cb cb,
                       void *data);
/* Only reads. A non-zero result of cb ends the walk and is returned. */
int effects_each(struct fold_txn *txn, const struct effect_range *range, effect_cb cb, void *data);

#endif
