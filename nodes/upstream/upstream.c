#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/fault.h"
#include "base/text/strbuf.h"
#include "nodes/upstream/audience.h"
#include "nodes/upstream/confirmation.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/order.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/siblings.h"
#include "nodes/upstream/ticket.h"
#include "nodes/upstream/upstream_priv.h"

static void on_reroute_due(struct env_timer *timer)
{
    upstream_tell_rerouted(timer->data);
}

void upstream_reroute(void *upstream)
{
    struct upstream *u = upstream;
    if (u->to_homes == NULL) {
        parents_reconsider(u->parents);
    }
    env_timer_start(&u->reroute, 0, on_reroute_due);
}

struct upstream *upstream_alloc(struct env *env, struct env *sockets, const struct config *config)
{
    struct upstream *u = calloc(1, sizeof(*u));
    if (u == NULL) {
        return NULL;
    }
    u->env = env;
    u->config = config;
    u->all_stamped_us = CONFIRMATION_NEVER;
    for (unsigned i = 0; i < STAMP_SLOTS; i++) {
        u->stamped_us[i] = CONFIRMATION_NEVER;
    }
    list_init(&u->listeners);
    u->rights = rights_new(u);
    if (u->rights == NULL || env_timer_init(env, &u->reroute) != 0 ||
        http_client_new_over(env, sockets, &u->plain, NULL) != 0) {
        upstream_free(u);
        return NULL;
    }
    u->reroute.data = u;
    return u;
}

static int open_relay_parts(struct upstream *u, struct error *err)
{
    const char *ca = u->config->relay_ca[0] != '\0' ? u->config->relay_ca : NULL;
    int rc = upstream_nodes_init(u, err);
    if (rc != 0) {
        return rc;
    }
    rc = tls_net_new_client(u->env, ca, &u->tls, err);
    if (rc != 0) {
        return rc;
    }
    rc = control_new(u, &u->control, err);
    if (rc != 0) {
        return rc;
    }
    u->parents = parents_new(u);
    u->audience = relay_audience_new(u->env, u->control);
    if (u->parents == NULL || u->audience == NULL) {
        return error_set(err, WEIR_ENOMEM, "relay: out of memory");
    }
    return http_client_new_over(u->env, tls_net_env(u->tls), &u->secure, err);
}

int upstream_new(struct env *env, const struct config *config, struct upstream **ret_upstream,
                 struct error *err)
{
    struct upstream *u = upstream_alloc(env, env, config);
    if (u == NULL) {
        return error_set(err, WEIR_ENOMEM, "relay: out of memory");
    }
    int rc = open_relay_parts(u, err);
    if (rc != 0) {
        upstream_free(u);
        return rc;
    }
    *ret_upstream = u;
    return 0;
}

void upstream_close(struct upstream *u)
{
    if (u->control != NULL) {
        control_stop(u->control);
    }
    to_homes_free(u->to_homes);
    u->to_homes = NULL;
    u->is_closed = true;
    env_timer_close(&u->reroute);
    rights_free(u->rights);
    u->rights = NULL;
    progress_close(u);
    health_close(u);
    relay_audience_free(u->audience);
    u->audience = NULL;
    if (u->plain != NULL) {
        http_client_free(u->plain);
    }
    if (u->secure != NULL) {
        http_client_free(u->secure);
    }
    u->plain = u->secure = NULL;
}

void upstream_free(struct upstream *u)
{
    if (u != NULL) {
        upstream_close(u);
        parents_free(u->parents);
        home_table_close(&u->homes);
        control_free(u->control);
        tls_net_free(u->tls);
        free(u);
    }
}

/* --- Hops --- */

uint64_t upstream_hop_id(const struct config_address *at)
{
    return order_hash((uint64_t)at->port << 32, at->host);
}

bool upstream_has_hop(const struct upstream *u, uint64_t hop_id)
{
    if (u->to_homes != NULL) {
        return to_homes_have(u, hop_id);
    }
    return upstream_nodes_have(u, hop_id) || upstream_nodes_have_home(u, hop_id) ||
           parents_is_listed(u->parents, hop_id);
}

bool upstream_hop_is_among(uint64_t hop_id, const struct upstream_hop *hops, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        if (hops[i].id == hop_id) {
            return true;
        }
    }
    return false;
}

void upstream_hop_init(struct upstream *u, enum upstream_kind kind, const struct config_url *url,
                       struct upstream_hop *ret_hop)
{
    ret_hop->kind = kind;
    ret_hop->is_home = u->to_homes != NULL;
    ret_hop->id = upstream_hop_id(&url->at);
    ret_hop->client = url->secure ? u->secure : u->plain;
    ret_hop->at = url->at;
    ret_hop->headers[0] = '\0';
}

void upstream_hop_add_header(struct upstream_hop *hop, const char *name, const char *value)
{
    size_t used = strlen(hop->headers), room = sizeof(hop->headers) - used;
    (void)str_print(hop->headers + used, room, "%s: %s\r\n", name, value);
}

int upstream_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop)
{
    if (u->is_closed) {
        return WEIR_EUNAVAILABLE;
    }
    if (u->to_homes != NULL) {
        return to_homes_choose(u, key, NULL, 0, ret_hop) ? 0 : WEIR_EUNAVAILABLE;
    }
    bool is_of_channel = key != NULL && key[0] != '/';
    if (!upstream_siblings_choose(u, key, ret_hop) &&
        !(is_of_channel && parents_choose(u->parents, key, ret_hop))) {
        (void)upstream_nodes_choose(u, key, NULL, 0, ret_hop);
    } else if (is_of_channel) {
        parents_note_use(u->parents, key);
    }
    control_stamp(u->control, key, ret_hop);
    return 0;
}

int upstream_choose_other_node(struct upstream *u, const char *key,
                               const struct upstream_hop *tried, unsigned n,
                               struct upstream_hop *ret_hop)
{
    if (u->to_homes != NULL) {
        return to_homes_choose(u, key, tried, n, ret_hop) ? 0 : WEIR_EUNAVAILABLE;
    }
    if (u->is_closed || !upstream_nodes_choose(u, key, tried, n, ret_hop)) {
        return WEIR_EUNAVAILABLE;
    }
    control_stamp(u->control, key, ret_hop);
    return 0;
}

void upstream_hop_add_link_header(const struct upstream *u, struct upstream_hop *hop)
{
    assert(hop->kind == UPSTREAM_NODE);
    if (hop->is_home) {
        to_homes_add_token(u, hop, LINK_TOKEN_HEADER);
    } else {
        upstream_hop_add_header(hop, LINK_TOKEN_HEADER, u->config->relay_token);
    }
}

struct http_call_options upstream_request(const struct upstream_hop *hop, const char *path,
                                          uint32_t timeout_ms, size_t response_max)
{
    return (struct http_call_options){.method = "GET",
                                      .host = hop->at.host,
                                      .port = hop->at.port,
                                      .path = path,
                                      .headers = hop->headers,
                                      .timeout_ms = timeout_ms,
                                      .response_max = response_max};
}

struct relay_audience *upstream_audience(const struct upstream *u)
{
    return u->audience;
}

/* --- Stamps --- */

int64_t upstream_now_us(const struct upstream *u)
{
    return (int64_t)(env_now_ns(u->env) / 1000);
}

void upstream_stamp_all(struct upstream *u)
{
    u->all_stamped_us = upstream_now_us(u);
}

int64_t upstream_stamp_age_us(const struct upstream *u, const char *key)
{
    int64_t stamped_us = u->stamped_us[map_hash_text(key) % STAMP_SLOTS];
    int64_t age_us = upstream_now_us(u) - MAX(u->all_stamped_us, stamped_us);
    return MIN(age_us, CONFIRMATION_LEASE_US);
}

void upstream_hop_add_age(struct upstream_hop *hop, const char *name, int64_t age_us)
{
    char age_ms[24];
    (void)snprintf(age_ms, sizeof(age_ms), "%" PRId64, age_us / 1000);
    upstream_hop_add_header(hop, name, age_ms);
}

/* --- Who may be served --- */

bool upstream_is_confirmed(const struct upstream *u)
{
    return u->to_homes != NULL || control_is_confirmed(u->control);
}

bool upstream_is_downstream(struct upstream *u, const struct http_exchange *ex)
{
    return upstream_is_from_sibling(ex) ||
           upstream_child(u, http_header(ex, TICKET_HEADER)) != NULL;
}

/* --- Listeners --- */

void upstream_listen(struct upstream *u, struct upstream_listener *listener)
{
    list_push_back(&u->listeners, &listener->link);
}

void upstream_unlisten(struct upstream_listener *listener)
{
    list_remove(&listener->link);
}

/* The stamp comes first, because a listener may fetch again. */
static void stamp(struct upstream *u, const char *channel)
{
    if (channel != NULL) {
        u->stamped_us[map_hash_text(channel) % STAMP_SLOTS] = upstream_now_us(u);
    } else {
        upstream_stamp_all(u);
    }
}

void upstream_purge(struct upstream *u, const char *channel)
{
    stamp(u, channel);
    if (fault_on("relay_ignores_cuts")) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->purge != NULL) {
            l->purge(l->data, channel);
        }
    }
}

void upstream_purge_files(struct upstream *u, const char *name)
{
    stamp(u, name[0] != '\0' ? name : NULL); /* the site's files are fetched by their paths */
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->purge_files != NULL) {
            l->purge_files(l->data, name);
        }
    }
}

void upstream_tell_revoked(struct upstream *u, const struct revocation *revocation)
{
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->revoked != NULL) {
            l->revoked(l->data, revocation);
        }
    }
}

void upstream_tell_lease(struct upstream *u, bool confirmed)
{
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->lease != NULL) {
            l->lease(l->data, confirmed);
        }
    }
}

void upstream_tell_returning(struct upstream *u, bool has_files)
{
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->returning != NULL) {
            l->returning(l->data, has_files);
        }
    }
}

void upstream_tell_rerouted(struct upstream *u)
{
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->rerouted != NULL) {
            l->rerouted(l->data);
        }
    }
}

void upstream_tell_drain(struct upstream *u)
{
    LIST_FOREACH_SAFE(it, next, &u->listeners)
    {
        const struct upstream_listener *l = list_entry(it, struct upstream_listener, link);
        if (l->drain != NULL) {
            l->drain(l->data);
        }
    }
}
