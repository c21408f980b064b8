/* A search index in a temporary folder, for tests without a node. */
#ifndef TESTS_UNIT_NODES_API_SEARCH_INDEXED_H
#define TESTS_UNIT_NODES_API_SEARCH_INDEXED_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/api/search/index_priv.h"

#define SECOND_MS 1000ll
#define START_MS  (1700000000ll * SECOND_MS)

extern struct search_file file;
extern struct search_index *search; /* new after `setup`; may be NULL at `teardown` */
extern json_t *answer;              /* of the last query */

int setup(void **state);
int teardown(void **state);

/* The channel's owner has its name. Each call creates it a second later. */
struct entry {
    const char *name, *title, *category, *tag, *description;
    bool live;
};
struct search_channel channel_of(const struct entry *e);
void put_channel(const struct entry *e);
void put_broadcast(const char *channel, uint64_t id, const char *title);
void complete(void);

/* Of a first page. Valid until the next call. */
struct search_query *query_of(const char *text);
void ask(const char *query);
/* The members `member` of all items, each with a blank behind it. */
const char *all(const char *list, const char *member);
void finds(const char *query, const char *channels);
void means(const char *query, const char *meant);

#endif
