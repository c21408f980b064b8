/* Counts the people who watch a channel now, each once, over all nodes and relays: with several
 * tabs, devices of one account, or a player that changes nodes.
 *
 * Who requests live playlists is watching (person.h). Relays report their persons to a node
 * (reports.h), and nodes to a home of the channel (away.h). The homes exchange theirs every
 * VIEWERS_POLL_US as sketches (nodes/upstream/sketch.h), and the first one that runs writes the
 * broadcast's figures to the log. Loop thread. */
#ifndef NODES_SERVICES_VIEWERS_VIEWERS_H
#define NODES_SERVICES_VIEWERS_VIEWERS_H

#include "nodes/runtime/role.h"
#include "nodes/upstream/crowds.h"
#include "nodes/upstream/places.h"
#include "nodes/upstream/sketch.h"

#define VIEWERS_POLL_US 5000000u

/* --- On nodes and relays --- */

/* False for a request of a relay, which counts its viewers itself. */
bool viewers_is_viewer(const struct node *node, const struct http_exchange *ex);
/* A request for a live playlist. */
void viewers_see(const struct node *node, const char *channel, struct http_exchange *ex);
/* A request for the playlist of a recording. It counts while that broadcast is live. */
void viewers_see_recording(const struct node *node, const char *channel, uint64_t broadcast,
                           struct http_exchange *ex);
/* For a connection that stays: see its person every few seconds. */
void viewers_see_person(const struct node *node, const char *channel, struct person person);

/* --- On nodes --- */

/* Sets node->viewers. */
int viewers_new(struct node *node, struct viewers **ret_viewers, struct error *err);
void viewers_free(struct viewers *viewers); /* may be NULL */
uint64_t viewers_count(const struct viewers *viewers, const char *channel);
/* Those at the relays of a region. Other nodes' share is missing while one relay is enough. */
uint64_t viewers_in_region(const struct viewers *viewers, const char *channel, const char *region);
struct places *viewers_places(struct viewers *viewers);

/* --- For reports.c --- */

/* For sketch_hash. It does not reveal the cluster secret. */
uint64_t viewers_seed(const struct viewers *viewers);
/* Adds the hashes that a relay or a node has reported under a key (away.h). `region` may be NULL.
 * False: the key names no channel, or a broadcast that is not live. */
struct viewer_figures;
bool viewers_take_report(struct viewers *viewers, const char *key, const char *region,
                         const struct sketch *hashes, struct viewer_figures *ret_figures);

#endif
