#include "next_hop.h"

#include "gateway.h"

__typeof__(upstream_choose) __wrap_upstream_choose;
__typeof__(upstream_failed) __wrap_upstream_failed;
__typeof__(upstream_is_confirmed) __wrap_upstream_is_confirmed;
__typeof__(upstream_is_downstream) __wrap_upstream_is_downstream;
__typeof__(upstream_listen) __wrap_upstream_listen;
__typeof__(drain_refuses_viewers) __wrap_drain_refuses_viewers;
__typeof__(drain_is_due) __wrap_drain_is_due;

int __wrap_upstream_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop)
{
    (void)key;
    *ret_hop = (struct upstream_hop){.kind = UPSTREAM_RELAY,
                                     .id = u->port,
                                     .client = http,
                                     .at = {.host = "127.0.0.1", .port = u->port},
                                     .headers = "X-Test: relay\r\n"};
    return u->port != 0 ? 0 : WEIR_EUNAVAILABLE;
}

void __wrap_upstream_failed(struct upstream *u, const struct upstream_hop *hop)
{
    if (hop->id == u->port && u->fallback != 0) {
        u->port = u->fallback;
    }
}

__typeof__(health_hold_down) __wrap_health_hold_down;
void __wrap_health_hold_down(struct upstream *u, const struct upstream_hop *hop, unsigned hold_s)
{
    u->held_id = hop->id;
    u->held_until_ns = env_now_ns(env) + hold_s * UINT64_C(1000000000);
    __wrap_upstream_failed(u, hop);
}

__typeof__(health_is_held_down) __wrap_health_is_held_down;
bool __wrap_health_is_held_down(const struct upstream *u, uint64_t hop_id)
{
    return hop_id == u->held_id && env_now_ns(env) < u->held_until_ns;
}

bool __wrap_upstream_is_confirmed(const struct upstream *u)
{
    return u->is_confirmed;
}

bool __wrap_upstream_is_downstream(struct upstream *u, const struct http_exchange *ex)
{
    (void)u;
    return http_header(ex, "x-test") != NULL;
}

void __wrap_upstream_listen(struct upstream *u, struct upstream_listener *listener)
{
    list_push_back(&u->listeners, &listener->link);
}

bool __wrap_drain_refuses_viewers(const struct upstream *u)
{
    return u != NULL && u->is_drained;
}

bool __wrap_drain_is_due(const struct upstream *u, uint32_t hash)
{
    (void)hash;
    return u->is_drained;
}
