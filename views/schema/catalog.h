/* The tables of each topic, for code that treats all tables alike. */
#ifndef VIEWS_SCHEMA_CATALOG_H
#define VIEWS_SCHEMA_CATALOG_H

#include "views/fold.h"

#define SCHEMA_TABLES_MAX 128 /* of a topic */

/* The view's own tables in their order, and then the engine's. NULL: `index` is behind the last. */
const struct view_table *schema_table(enum view_topic topic, size_t index);
/* The table's index. SCHEMA_TABLES_MAX: it is not in the topic. */
size_t schema_index(enum view_topic topic, const struct view_table *table);

/* Finds the table of a stored key, as key_decode. False: the topic has no such table. */
bool schema_decode(enum view_topic topic, const uint8_t *data, size_t len,
                   struct decoded_key *ret_key);

/* The entry's channel, from its row's `channel_of` or its key. "": it has none. */
int stored_channel(const struct stored_key *kv, char ret_channel[NAME_LEN_MAX + 1]);

#endif
