/* Divides the state of `chat` or `lifecycle` among more partitions.
 *
 * The new count is a multiple of the old one, so each new partition has one parent: its number
 * modulo the old count. Each table's row says where its entries go.
 * Both views are detached. Calls block. */
#ifndef VIEWS_SPLIT_H
#define VIEWS_SPLIT_H

#include "views/views.h"

bool views_can_split(enum view_topic topic);

/* Fills the topic's empty partitions in `to`, and sets their offset. Both views have both topics,
 * because the rooms name the partitions of `lifecycle`. WEIR_EVERSION: a key belongs to no
 * table. */
int views_split(struct views *from, struct views *to, enum view_topic topic, int64_t offset,
                struct error *err);

#endif
