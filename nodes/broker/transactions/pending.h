/* The records pending/ of the topic `groups`, and their fold: a part of groups/view.h. */
#ifndef NODES_BROKER_TRANSACTIONS_PENDING_H
#define NODES_BROKER_TRANSACTIONS_PENDING_H

#include "base/map.h"
#include "log/batch.h"

#define PENDING_KEY "pending/"

struct group_view;
struct Weir__GroupsRecord;
struct Weir__PendingOffset;

/* The offsets of one group, or of one producer. */
struct pending_set {
    struct map_link link;
    struct list offsets; /* in the order of the log */
    char name[];
};

struct pending_offset {
    struct map_link link;
    struct list of_group, of_producer;
    struct pending_set *group, *producer;
    struct Weir__GroupsRecord *record;
    const struct Weir__PendingOffset *body; /* in `record` */
    int64_t position;                       /* as in struct view_offset */
    size_t bytes;
    char key[]; /* group_offset_key */
};

/* Begins zeroed. */
struct view_pending {
    struct map by_key, groups, producers;
};

void view_pending_close(struct group_view *v);
/* Takes the record, unless it returns WEIR_ENOMEM. Its offset must be valid. */
int view_pending_put(struct group_view *v, struct Weir__GroupsRecord *m,
                     const struct batch_record *r);
/* `key` is what follows PENDING_KEY. */
void view_pending_remove(struct group_view *v, const char *key);

/* Each is NULL if there is none. A producer id of -1 matches all. */
struct pending_offset *pending_find(const struct group_view *v, const char *key,
                                    int64_t producer_id);
struct pending_set *pending_of_group(const struct group_view *v, const char *group);
struct pending_set *pending_of_producer(const struct group_view *v, int64_t producer_id);
/* The group has committed an offset that was sent later. */
bool pending_is_superseded(struct group_view *v, const struct pending_offset *p);

/* These add records to a batch. WEIR_ENOMEM; other errors stick in the builder's buffer. */

/* One for each offset in `commits`, a finished batch of group_put_commit. */
int pending_put_all(struct batch_builder *b, int64_t now_ms, const struct bytes *commits,
                    int64_t producer_id, uint64_t serial);
/* The committed offset that it becomes. */
int pending_put_commit(struct batch_builder *b, int64_t now_ms, const struct pending_offset *p);
void pending_put_tombstone(struct batch_builder *b, int64_t now_ms, const struct pending_offset *p);
/* Tombstones for those of all producers, and for the offsets that they would become. */
void pending_drop_group(struct batch_builder *b, int64_t now_ms, const struct group_view *v,
                        const char *group);
void pending_drop_offset(struct batch_builder *b, int64_t now_ms, const struct group_view *v,
                         const char *group, const char *topic, uint32_t partition);

#endif
