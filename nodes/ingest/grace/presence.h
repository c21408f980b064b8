/* Tells a channel's homes of an encoder whose video is not published. Each report starts the
 * grace time again (grace.h). A healthy stream needs none. Loop thread. */
#ifndef NODES_INGEST_GRACE_PRESENCE_H
#define NODES_INGEST_GRACE_PRESENCE_H

#include "nodes/runtime/role.h"

/* Between two reports of one encoder. */
uint32_t presence_interval_ms(const struct config *config);
/* Only for an encoder that has the right to the channel. A lost report is not repeated. */
void presence_report(const struct node *node, const char *channel);

#endif
