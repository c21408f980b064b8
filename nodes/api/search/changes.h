/* Reads what the views and the directory have now, and gives it to the worker as changes. Erased
 * texts are left out. Errors are WEIR_ENOMEM, or those of the views. Loop thread. */
#ifndef NODES_API_SEARCH_CHANGES_H
#define NODES_API_SEARCH_CHANGES_H

#include "nodes/api/search/worker.h"
#include "nodes/services/directory/directory.h"

struct search_sender {
    struct views *views;
    struct node_directory *directory;
    struct search_worker *worker;
};

/* A change that has only its kind. */
int search_send_mark(const struct search_sender *s, enum search_change_kind kind);
int search_send_position(const struct search_sender *s, const struct search_position *position);
int search_send_purge(const struct search_sender *s, int64_t now_ms, int64_t interval_ms);

int search_send_channel(const struct search_sender *s, const struct account_channel *channel);
int search_send_channels_of(struct search_sender *s, const char *user);
/* These two are callbacks, with the sender as their data. */
int search_send_channel_named(void *sender, const char *name);
int search_send_change(void *sender, const struct directory_change *change);

#endif
