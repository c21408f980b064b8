/* The public addresses of the homes of each partition, as a relay learns them from LINK_HOMES:
 *
 *     {"urls": ["https://n1.example.org", ...], "partitions": [[0, 4, 2], ...]}
 *
 * Pure; any thread. */
#ifndef NODES_UPSTREAM_HOME_TABLE_H
#define NODES_UPSTREAM_HOME_TABLE_H

#include <jansson.h>

#include "config/config.h"
#include "config/relay.h"

#define HOME_TABLE_EACH 6 /* homes of a partition; further ones are left out */

/* Zeroed: empty. */
struct home_table {
    struct config_url *urls;
    unsigned n_urls;
    struct home_table_row {
        uint16_t urls[HOME_TABLE_EACH]; /* indexes */
        unsigned n;
    } *rows;
    uint32_t n_rows;
};

/* Replaces the table. It leaves out what is malformed, and with `needs_tls` all plain addresses.
 * Without memory it is empty. */
void home_table_set(struct home_table *table, const json_t *message, bool needs_tls);
void home_table_close(struct home_table *table);
/* Returns the number of homes. The addresses are borrowed. */
unsigned home_table_find(const struct home_table *table, const char *channel,
                         const struct config_url *ret_urls[HOME_TABLE_EACH]);

#endif
