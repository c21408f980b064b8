/* Decides whether the request of a viewer may open a protected stream. Loop thread. */
#ifndef NODES_EDGE_INSTANT_DOOR_H
#define NODES_EDGE_INSTANT_DOOR_H

#include "nodes/services/admission/watcher.h"

/* The owner sets the members up to `data`. */
struct door {
    struct node *node;
    /* A held request has been admitted. The owner serves it from its start. */
    void (*resume)(void *data, struct http_exchange *ex);
    void *data;
    struct list held;
    struct env_timer timer;
};

/* WEIR_ENOMEM. */
int door_open(struct door *door);
/* Answers the held requests. */
void door_close(struct door *door);

/* False: the request was refused, or is held until a home has answered. */
bool door_admits(struct door *door, struct http_exchange *ex, const char *channel);
/* The ticket by which the request's connection is checked later; "": it has none. */
void door_ticket(const struct door *door, struct http_exchange *ex, const char *channel,
                 char ret_ticket[WATCH_TICKET_SIZE]);
/* As watcher_check. A node that no quorum confirms may have missed the end of a right, while its
 * worker goes on, so it admits nobody. */
enum watcher_verdict door_check_ticket(const struct node *node, const char *channel,
                                       const char *ticket);

#endif
