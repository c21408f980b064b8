/* The first phase of a planned stop (docs/internals/recovery.md). The node takes no new work, but
 * serves as before until all of this is true:
 *
 *   its roles and services have handed over their work, and its journals are closed
 *   no node that stops too needs it to close its own journals (nodes/transcode/notices.h)
 *   the successors of its workers have had time to start, before its leaders move
 *
 * A node without live video passes at once. Front loop. */
#ifndef NODES_PROGRAM_HANDOVER_H
#define NODES_PROGRAM_HANDOVER_H

#include "nodes/program/services.h"

struct handover;

/* At the node's start. WEIR_ENOMEM. */
int handover_new(struct node *node, struct handover **ret_handover, struct error *err);
/* After calls_drain. No callback follows. May be NULL. */
void handover_free(struct handover *h);
/* `done` runs now or within HANDOVER_LIMIT_MS, and may free it. */
void handover_begin(struct handover *h, struct services *services,
                    void (*done)(void *data, bool is_complete), void *data);

#endif
