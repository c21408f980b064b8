/* Folds a partition a second time, in a store of its own, for the verdicts of records that the
 * node's view has passed. It starts from a kept snapshot, or from the log's first record. It
 * follows the log until it is freed. Front loop; starting and freeing wait for the disk. */
#ifndef VIEWS_SNAPSHOT_REFOLD_H
#define VIEWS_SNAPSHOT_REFOLD_H

#include "views/views.h"

struct refold;

/* No callback may free the refold. */
struct refold_options {
    enum view_topic topic;
    uint32_t partition;
    int64_t from;    /* the first record that is needed */
    const char *dir; /* of the store; borrowed */
    void *data;
    /* The records from `from` up to this offset can't be folded any more. */
    void (*lost)(void *data, int64_t end);
    /* As for a listener; also for records below `from`. `folded` has the state for queries. */
    void (*event)(void *data, struct views *folded, const struct view_event *event);
    /* All records below this offset have been passed. False: it pauses until refold_resume. */
    bool (*progress)(void *data, int64_t next);
};

/* For views with snapshots. WEIR_EUNAVAILABLE: they don't know the kept ones yet. */
int refold_start(struct views *views, const struct refold_options *options,
                 struct refold **ret_refold, struct error *err);
/* Call it regularly, because it also pauses for the disk. Returns the error that has stopped it. */
int refold_resume(struct refold *r, struct error *err);
/* Also deletes its store. */
void refold_free(struct refold *r);
/* Deletes a store that a crash has left. */
void refold_remove(const char *dir);

/* A refold from an earlier offset may lose records, because the log is trimmed up to this one. */
int64_t refold_possible_from(struct views *views, enum view_topic topic, uint32_t partition);

#endif
