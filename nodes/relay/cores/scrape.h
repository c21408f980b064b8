/* Collects the metrics of a parent and its serving processes. The counters of a process that has
 * ended stay in the sum with their last collected values, so no counter falls. Loop thread. */
#ifndef NODES_RELAY_CORES_SCRAPE_H
#define NODES_RELAY_CORES_SCRAPE_H

#include "config/config.h"
#include "net/http.h"

struct scrape;
/* Appends the metrics of the parent. */
typedef void (*scrape_render_fn)(void *data, struct bytes *out);
int scrape_new(struct env *env, scrape_render_fn render_own, void *data, struct scrape **ret_scrape,
               struct error *err);
/* A process serves, in a row of nodes/relay/cores/shared.h. */
void scrape_add(struct scrape *scrape, unsigned row, const struct config_address *socket);
/* No effect on a row that was not added. */
void scrape_remove(struct scrape *scrape, unsigned row);
/* A process that does not answer in time counts with its last values. */
void scrape_respond(struct scrape *scrape, struct http_exchange *ex);
/* When all rows are removed: ends its connections. */
void scrape_close(struct scrape *scrape);
void scrape_free(struct scrape *scrape); /* may be NULL */

#endif
