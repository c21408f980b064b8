#include "nodes/edge/listings/directory_list.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define STEP_STREAMS 128
#define STEP_MERGES  2048

int directory_list_begin(struct directory_list *list, struct node_directory *directory)
{
    size_t max = directory_live_count(directory) + 1;
    *list = (struct directory_list){.directory = directory, .categories = json_object()};
    list->all = malloc(max * sizeof(*list->all));
    list->by[EDGE_NEWEST] = malloc(max * sizeof(struct edge_stream *));
    list->by[EDGE_VIEWERS] = malloc(max * sizeof(struct edge_stream *));
    list->merged = malloc(max * sizeof(struct edge_stream *));
    if (list->categories == NULL || list->all == NULL || list->by[EDGE_NEWEST] == NULL ||
        list->by[EDGE_VIEWERS] == NULL || list->merged == NULL) {
        directory_list_close(list);
        return WEIR_ENOMEM;
    }
    directory_walk_begin(directory);
    return 0;
}

void directory_list_close(struct directory_list *list)
{
    json_decref(list->categories);
    free(list->all);
    free((void *)list->by[EDGE_NEWEST]);
    free((void *)list->by[EDGE_VIEWERS]);
    free((void *)list->merged);
    *list = (struct directory_list){0};
}

/* --- Sorting --- */

static void begin_pass(struct directory_list *list, size_t width)
{
    list->width = width;
    list->next = 0;
}

static void merge_next(struct directory_list *list)
{
    const struct edge_stream *const *from = list->by[list->order];
    size_t start = list->next & ~(2 * list->width - 1); /* the width is a power of two */
    size_t middle = MIN(start + list->width, list->n);
    size_t end = MIN(middle + list->width, list->n);
    if (list->next == start) {
        list->left = start;
        list->right = middle;
    }
    bool takes_left = list->right == end ||
                      (list->left < middle &&
                       edge_stream_compare(list->order, from[list->left], from[list->right]) < 0);
    list->merged[list->next++] = takes_left ? from[list->left++] : from[list->right++];
}

static void sort_some(struct directory_list *list)
{
    for (unsigned i = 0; i < STEP_MERGES && list->next < list->n; i++) {
        merge_next(list);
    }
    if (list->next < list->n) {
        return;
    }
    const struct edge_stream **spare = list->by[list->order];
    list->by[list->order] = list->merged;
    list->merged = spare;
    if (2 * list->width < list->n) {
        begin_pass(list, 2 * list->width);
    } else if (list->order == EDGE_NEWEST) {
        list->order = EDGE_VIEWERS;
        begin_pass(list, 1);
    } else {
        list->phase = LIST_COUNTING;
        list->next = 0;
    }
}

/* --- The other phases --- */

/* The target is zeroed. */
static void copy_text(char *to, size_t size, const char *from)
{
    memcpy(to, from, strnlen(from, size - 1));
}

static void add_entry(struct directory_list *list, const Weir__DirectoryEntry *entry)
{
    struct edge_stream *stream = &list->all[list->n];
    *stream = (struct edge_stream){.broadcast = entry->broadcast,
                                   .viewers = entry->viewers,
                                   .category_key = entry->category_key,
                                   .started_ms = entry->started_ms,
                                   .has_thumbnail = entry->has_thumbnail != 0};
    copy_text(stream->channel, sizeof(stream->channel), entry->channel);
    copy_text(stream->category, sizeof(stream->category), entry->category);
    copy_text(stream->language, sizeof(stream->language), entry->language);
    list->by[EDGE_NEWEST][list->n] = stream;
    list->by[EDGE_VIEWERS][list->n] = stream;
    list->n++;
}

static void collect_some(struct directory_list *list)
{
    for (unsigned i = 0; i < STEP_STREAMS; i++) {
        const Weir__DirectoryEntry *entry = directory_walk_next(list->directory);
        if (entry == NULL) {
            list->phase = LIST_SORTING;
            list->order = EDGE_NEWEST;
            begin_pass(list, 1);
            return;
        }
        add_entry(list, entry);
    }
}

static void count_some(struct directory_list *list)
{
    for (unsigned i = 0; i < STEP_STREAMS && list->next < list->n; i++) {
        list->categories =
            edge_categories_add(list->categories, list->by[EDGE_VIEWERS][list->next++]);
    }
    if (list->next == list->n) {
        list->phase = LIST_COMPLETE;
    }
}

bool directory_list_step(struct directory_list *list)
{
    switch (list->phase) {
    case LIST_COLLECTING:
        collect_some(list);
        break;
    case LIST_SORTING:
        sort_some(list);
        break;
    case LIST_COUNTING:
        count_some(list);
        break;
    case LIST_COMPLETE:
        break;
    }
    return list->phase != LIST_COMPLETE;
}
