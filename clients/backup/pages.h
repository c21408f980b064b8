/* Reads paged lists of the cluster's API. Calls block. */
#ifndef CLIENTS_BACKUP_PAGES_H
#define CLIENTS_BACKUP_PAGES_H

#include <jansson.h>

#include "clients/backup/source.h"

#define PAGES_PLACE_SIZE 320

/* The stretches of a list that get no more rows, as its pages have said. Places compare like texts.
 * A zeroed one is empty. */
struct settled_pages {
    struct stretch {
        char from[PAGES_PLACE_SIZE], to[PAGES_PLACE_SIZE];
    } *at;
    size_t n, cap;
};

typedef int (*pages_row_cb)(void *data, const json_t *row);
/* Passes each row to cb. With `settled`, it may leave out those stretches, and adds new ones. */
int pages_each_row(struct source *source, const char *path, struct settled_pages *settled,
                   pages_row_cb cb, void *data, struct error *err);
/* The rows of /internal/recordings for one partition of `lifecycle`. */
int pages_each_recording(struct source *source, uint32_t partition, pages_row_cb cb, void *data,
                         struct error *err);

#endif
