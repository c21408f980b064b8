#include "nodes/upstream/home_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/murmur2.h"
#include "nodes/homes/homes.h"

void home_table_close(struct home_table *table)
{
    free(table->urls);
    free(table->rows);
    *table = (struct home_table){0};
}

/* An address that can't be used keeps its index, and has no host. */
static void read_url(const json_t *json, bool needs_tls, struct config_url *url)
{
    const char *text = json_string_value(json);
    if (text == NULL || config_url_parse(text, url, NULL) != 0 || (needs_tls && !url->secure)) {
        *url = (struct config_url){0};
    }
}

static void read_row(const struct home_table *table, const json_t *json, struct home_table_row *row)
{
    for (size_t i = 0; i < json_array_size(json) && row->n < HOME_TABLE_EACH; i++) {
        const json_t *item = json_array_get(json, i);
        json_int_t index = json_is_integer(item) ? json_integer_value(item) : -1;
        if (index >= 0 && index < table->n_urls && table->urls[index].at.host[0] != '\0') {
            row->urls[row->n++] = (uint16_t)index;
        }
    }
}

void home_table_set(struct home_table *table, const json_t *message, bool needs_tls)
{
    const json_t *urls = json_object_get(message, "urls");
    const json_t *rows = json_object_get(message, "partitions");
    size_t n_urls = json_array_size(urls);
    size_t n_rows = json_array_size(rows);
    home_table_close(table);
    if (n_urls == 0 || n_urls > HOMES_NODES_MAX || n_rows == 0 || n_rows > CONFIG_PARTITIONS_MAX) {
        return;
    }
    table->urls = calloc(n_urls, sizeof(table->urls[0]));
    table->rows = calloc(n_rows, sizeof(table->rows[0]));
    if (table->urls == NULL || table->rows == NULL) {
        home_table_close(table);
        return;
    }
    table->n_urls = (unsigned)n_urls;
    table->n_rows = (uint32_t)n_rows;
    for (size_t i = 0; i < n_urls; i++) {
        read_url(json_array_get(urls, i), needs_tls, &table->urls[i]);
    }
    for (size_t i = 0; i < n_rows; i++) {
        read_row(table, json_array_get(rows, i), &table->rows[i]);
    }
}

unsigned home_table_find(const struct home_table *table, const char *channel,
                         const struct config_url *ret_urls[HOME_TABLE_EACH])
{
    if (table->n_rows == 0) {
        return 0;
    }
    const struct home_table_row *row =
        &table->rows[murmur2_partition(channel, strlen(channel), table->n_rows)];
    for (unsigned i = 0; i < row->n; i++) {
        ret_urls[i] = &table->urls[row->urls[i]];
    }
    return row->n;
}
