/* Counts the people who watch a channel now, each once, over all nodes: with several tabs, devices
 * of one account, or a player that changes nodes.
 *
 * Who requests live playlists is watching. A person is an account, else an address with a browser.
 * Nodes exchange their counts every VIEWERS_POLL_US as sketches (sketch.h), and the first node that
 * runs writes the broadcast's figures to the log. Loop thread. */
#ifndef NODES_EDGE_VIEWERS_H
#define NODES_EDGE_VIEWERS_H

#include "nodes/common/role.h"

#define VIEWERS_POLL_US 5000000u

struct viewers;
int viewers_new(struct node *node, struct viewers **ret_viewers, struct error *err);
void viewers_free(struct viewers *viewers); /* may be NULL */
/* A request for a live playlist. */
void viewers_see(struct viewers *viewers, const char *channel, const struct http_exchange *ex);
/* The same for a connection that stays: see its person every few seconds. Fields may be NULL. */
uint64_t viewers_person(const struct viewers *viewers, const char *cookies, const char *agent,
                        const char *peer);
void viewers_see_person(struct viewers *viewers, const char *channel, uint64_t person);
uint64_t viewers_count(const struct viewers *viewers, const char *channel);

#endif
