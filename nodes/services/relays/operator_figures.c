#include "nodes/services/relays/operator_figures.h"

#include <stdlib.h>

#include "nodes/services/relays/priv.h"

#define REFRESH_US 5000000
#define AGE_MAX_US 15000000

/* No node has the id 0. */
const Weir__RelayReportRequest operator_figures_request = WEIR__RELAY_REPORT_REQUEST__INIT;

bool operator_figures_need_fetch(const struct node_relays *r)
{
    return r->n > 0 && presence_uses_totals(r);
}

void operator_figures_take(struct node_relays *r, const Weir__RelayReportReply *reply)
{
    (void)presence_report_set(&r->operator_figures, reply->relays, reply->n_relays);
}

static void on_reply(void *relays, int rc, const void *reply)
{
    if (rc == 0) {
        operator_figures_take(relays, reply);
    }
}

bool operator_figures_are_kept(const struct node_relays *r)
{
    return r->n <= OPERATOR_FIGURES_FEW_RELAYS || !presence_uses_totals(r);
}

void operator_figures_tend(struct node_relays *r)
{
    struct presence_report *fetched = &r->operator_figures;
    if (operator_figures_need_fetch(r) && operator_figures_are_kept(r) && fetched->call == NULL &&
        !presence_report_is_younger(fetched, REFRESH_US)) {
        (void)call_home(r->node, &operator_figures_request.base, on_reply, r, &fetched->call);
    }
}

void operator_figures_stop(struct node_relays *r)
{
    call_cancel(&r->operator_figures.call);
    free(r->operator_figures.all);
}

const struct relay_figures *operator_figures_of(const struct node_relays *r,
                                                const struct relay *relay)
{
    const struct named_figures *fetched = NULL;
    if (presence_uses_totals(r) && presence_report_is_younger(&r->operator_figures, AGE_MAX_US)) {
        fetched = presence_report_find(&r->operator_figures, relay->entry.name);
    }
    return fetched != NULL ? &fetched->figures : &relay->figures;
}
