#include <stdlib.h>

#include "net/http/relayed.h"
#include "nodes/services/relays/leases.h"
#include "nodes/services/relays/priv.h"
#include "nodes/services/relays/purge_copies.h"
#include "nodes/upstream/links/progress.h"
#include "nodes/upstream/rights.h"
#include "views/stop/withheld.h"

#define TICK_US 500000

static void on_tick(struct env_timer *timer)
{
    struct node_relays *r = timer->data;
    tokens_refresh(r);
    conns_check(r);
    purge_copies_tend(r->copies);
    leases_expire(r->leases);
    if (r->n > 0) {
        reach_check_due(r);
        presence_exchange(r);
        presence_update(r);
        home_urls_update(r);
    }
    env_timer_start_aligned(timer, TICK_US, on_tick);
}

int relays_start(struct node *node, void **ret_state, struct error *err)
{
    struct node_relays *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return error_set(err, WEIR_ENOMEM, "relays: out of memory");
    }
    const struct http_route routes[] = {
        {.method = "GET", .path = LINK_PATH, .handler = conns_on_request, .data = r},
        {.method = "GET", .path = PROGRESS_PATH, .handler = progress_on_request, .data = r},
        {.method = "POST",
         .path = RIGHTS_PATH,
         .body_max = RIGHTS_BYTES_MAX,
         .handler = questions_on_request,
         .data = r},
    };
    r->node = node;
    r->outdated = true;
    list_init(&r->conns);
    list_init(&r->checks);
    list_init(&r->held);
    home_urls_start(r);
    int rc = confirmation_init(&r->confirmation, node->env, rounds_request, r);
    int purges_rc = purges_start(r);
    if (rc != 0 || purges_rc != 0 || env_timer_init(node->env, &r->tick) != 0 ||
        rounds_start(r) != 0 || questions_start(r) != 0) {
        rc = error_set(err, WEIR_ENOMEM, "relays: out of memory");
    } else {
        rc = node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
    }
    if (rc != 0) {
        relays_stop(r);
        return rc;
    }
    r->tick.data = r;
    views_on_withheld(node->views, purges_name, r);
    presence_reports_start(r);
    tokens_set_gate(r);
    env_timer_start_aligned(&r->tick, TICK_US, on_tick);
    node->relays = r;
    *ret_state = r;
    return 0;
}

void relays_stop(void *state)
{
    struct node_relays *r = state;
    http_server_set_gate(r->node->http, NULL);
    if (r->node->internal != NULL) {
        http_server_set_gate(r->node->internal, NULL);
    }
    r->is_stopping = true;
    conns_close_all(r);
    confirmation_close(&r->confirmation);
    questions_stop(r);
    env_defer_cancel(&r->request_check);
    rounds_stop(r);
    views_on_withheld(r->node->views, NULL, NULL);
    purges_stop(r);
    reach_stop(r);
    presence_stop(r);
    home_urls_stop(r);
    env_timer_close(&r->tick);
    r->node->relays = NULL;
    free(r->all);
    free(r);
}
