#include "nodes/ingest/progress/inbound.h"

#include "nodes/homes/homes.h"
#include "proto/calls/media.pb-c.h"

#define INTERVAL_NS      UINT64_C(900000000) /* the next tick after it */
#define CALL_BACK_MS     900
#define BLOCKED_FAILURES 3

static void on_reply(void *data, int rc, const void *reply)
{
    struct inbound *in = data;
    const Weir__PathCheckReply *m = reply;
    if (rc == 0 && m->reaches_caller) {
        in->n_failures = 0;
        return;
    }
    in->n_failures += rc == 0;
    in->turn++;
}

/* NULL: there is no other node for a worker. */
static const struct config_node *choose_peer(struct inbound *in)
{
    const struct node *node = in->node;
    uint32_t n = homes_fronts(node->homes);
    for (uint32_t i = 0; i < n; i++, in->turn++) {
        const struct front_node *front =
            homes_front_at(node->homes, (node->self->id + in->turn) % n);
        if (front != NULL && front->is_live && (front->roles & CONFIG_ROLE_TRANSCODE) != 0 &&
            front->node.id != node->self->id) {
            return &front->node;
        }
    }
    return NULL;
}

void inbound_tick(struct inbound *in)
{
    uint64_t now_ns = env_now_ns(in->node->env);
    if (in->call != NULL || now_ns < in->next_ns) {
        return;
    }
    in->next_ns = now_ns + INTERVAL_NS;
    const struct config_node *peer = choose_peer(in);
    Weir__PathCheckRequest m = WEIR__PATH_CHECK_REQUEST__INIT;
    m.caller_id = in->node->self->id;
    m.wait_ms = CALL_BACK_MS;
    if (peer != NULL) {
        (void)call_node(in->node, peer, &m.base, on_reply, in, &in->call);
    }
}

bool inbound_is_blocked(const struct inbound *in)
{
    return in->n_failures >= BLOCKED_FAILURES;
}

void inbound_close(struct inbound *in)
{
    call_cancel(&in->call);
}
