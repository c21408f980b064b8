/* Notices events that a webhook wants, and offers the task that collects them (collection.h). On a
 * site without webhooks, it reads and writes nothing. Loop thread. */
#ifndef NODES_API_WEBHOOKS_COLLECTOR_H
#define NODES_API_WEBHOOKS_COLLECTOR_H

#include "nodes/api/api.h"

struct webhook_collector;
/* Free *ret_collector also after a failure. */
int webhook_collector_new(struct api *api, struct webhook_collector **ret_collector,
                          struct error *err);
void webhook_collector_free(struct webhook_collector *collector); /* may be NULL */

#endif
