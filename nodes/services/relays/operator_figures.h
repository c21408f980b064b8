/* The figures of relays that only operators read, such as connections and hits. The homes of the
 * directory have them. Another node fetches them for an operator's request. With few relays it also
 * does so regularly, for its metrics. */
#ifndef NODES_SERVICES_RELAYS_OPERATOR_FIGURES_H
#define NODES_SERVICES_RELAYS_OPERATOR_FIGURES_H

#include <stdbool.h>

#include "proto/calls/lists.pb-c.h"

#define OPERATOR_FIGURES_FEW_RELAYS 64

struct node_relays;
struct relay;
struct relay_figures;

/* For call_home. It reports no links, and a home of any version replies with all figures. */
extern const Weir__RelayReportRequest operator_figures_request;
/* False: this node has current ones, or the directory has not replied for long. */
bool operator_figures_need_fetch(const struct node_relays *relays);
void operator_figures_take(struct node_relays *relays, const Weir__RelayReportReply *reply);

/* Twice a second. */
void operator_figures_tend(struct node_relays *relays);
void operator_figures_stop(struct node_relays *relays);
/* False: this node has them only after an operator's request. */
bool operator_figures_are_kept(const struct node_relays *relays);
/* Without fetched ones, those behind the relay's entry. */
const struct relay_figures *operator_figures_of(const struct node_relays *relays,
                                                const struct relay *relay);

#endif
