/* Verdicts of records in partitions that this node does not fold. Front loop. */
#ifndef NODES_SERVICES_FORWARDING_VERDICTS_H
#define NODES_SERVICES_FORWARDING_VERDICTS_H

#include "nodes/runtime/role.h"

struct verdicts;

int verdicts_start(struct node *node, struct verdicts **ret_verdicts, struct error *err);
/* Open calls complete with WEIR_EUNKNOWN. */
void verdicts_stop(struct verdicts *v);
/* As `ask_verdict` of struct view_division. */
int verdicts_ask(struct verdicts *v, struct view_submit *req);

#endif
