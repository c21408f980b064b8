/* Bloom filters of the tags in busy rooms (nonces.h). A filter has all tags of its room, and some
 * that the room has dropped. It ends when it is full, or when busier rooms need its memory. */
#ifndef VIEWS_CHAT_TAG_FILTER_H
#define VIEWS_CHAT_TAG_FILTER_H

#include "base/limits/lru.h"

struct tag_filter;

void tag_filters_init(struct lru *all, size_t bytes_max);

/* NULL: none. */
struct tag_filter *tag_filter_find(struct lru *all, uint32_t partition, const char *room);
/* An empty one, for a room with at most so many tags. It may end others. NULL: out of memory. */
struct tag_filter *tag_filter_new(struct lru *all, uint32_t partition, const char *room,
                                  uint32_t n_tags);
void tag_filter_free(struct lru *all, struct tag_filter *f);

void tag_filter_add(struct tag_filter *f, uint32_t tag);
bool tag_filter_may_have(const struct tag_filter *f, uint32_t tag);
bool tag_filter_is_full(const struct tag_filter *f);

#endif
