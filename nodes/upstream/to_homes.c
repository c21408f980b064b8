#include "nodes/upstream/to_homes.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "nodes/homes/homes.h"
#include "nodes/upstream/confirmation.h"
#include "nodes/upstream/health.h"
#include "nodes/upstream/upstream_priv.h"

#define TOKEN_PREFIX   "wn_"
#define PARTITION_MARK '#' /* no channel's name has it */
#define HOME_MARK      '@'

struct to_homes {
    struct to_homes_options options;
    struct homes_listener listener;
    int64_t changed_us;
};

/* --- The token --- */

static void derive_token(const char *secret, char ret_token[UPSTREAM_NODE_TOKEN_SIZE])
{
    static const char purpose[] = "weir node token";
    const size_t skip = strlen(TOKEN_PREFIX);
    uint8_t hash[crypto_generichash_BYTES];
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof(hash));
    crypto_generichash_update(&state, (const uint8_t *)purpose, sizeof(purpose));
    crypto_generichash_update(&state, (const uint8_t *)secret, strlen(secret));
    crypto_generichash_final(&state, hash, sizeof(hash));
    memcpy(ret_token, TOKEN_PREFIX, sizeof(TOKEN_PREFIX));
    sodium_bin2hex(ret_token + skip, UPSTREAM_NODE_TOKEN_SIZE - skip, hash, sizeof(hash));
}

static bool is_derived_from(const char *secret, const char *token)
{
    char wanted[UPSTREAM_NODE_TOKEN_SIZE];
    derive_token(secret, wanted);
    return secret[0] != '\0' && sodium_memcmp(wanted, token, sizeof(wanted)) == 0;
}

bool upstream_token_names_node(const char *token)
{
    return token != NULL && strncmp(token, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) == 0;
}

bool upstream_is_node_token(const struct config *config, const char *token)
{
    return upstream_token_names_node(token) && strlen(token) + 1 == UPSTREAM_NODE_TOKEN_SIZE &&
           (is_derived_from(config->secret, token) || is_derived_from(config->other_secret, token));
}

void to_homes_add_token(const struct upstream *u, struct upstream_hop *hop, const char *header)
{
    char token[UPSTREAM_NODE_TOKEN_SIZE];
    derive_token(u->config->secret, token);
    upstream_hop_add_header(hop, header, token);
}

/* --- Stamps --- */

void upstream_stamp_change(struct upstream *u)
{
    u->to_homes->changed_us = upstream_now_us(u);
}

/* A node that is current keeps what it gets, so its homes must be current too. While the cluster
 * has no quorum, it keeps nothing, and any home may answer. */
static void add_stamp(const struct upstream *u, const char *key, struct upstream_hop *hop)
{
    const struct to_homes *t = u->to_homes;
    int64_t age_us = upstream_stamp_age_us(u, key);
    if (age_us < CONFIRMATION_LEASE_US || t->options.is_current(t->options.data)) {
        upstream_hop_add_age(hop, CONFIRMATION_STAMP_HEADER, age_us);
    }
    if (upstream_now_us(u) - t->changed_us < CONFIRMATION_LEASE_US) {
        upstream_hop_add_age(hop, UPSTREAM_CHANGE_HEADER, upstream_now_us(u) - t->changed_us);
    }
}

/* --- Hops --- */

void upstream_partition_key(uint32_t partition, char ret_key[UPSTREAM_PARTITION_KEY_SIZE])
{
    (void)snprintf(ret_key, UPSTREAM_PARTITION_KEY_SIZE, "%c%" PRIu32, PARTITION_MARK, partition);
}

void upstream_home_key(uint32_t partition, uint32_t node_id, char ret_key[UPSTREAM_HOME_KEY_SIZE])
{
    (void)snprintf(ret_key, UPSTREAM_HOME_KEY_SIZE, "%c%" PRIu32 "%c%" PRIu32, PARTITION_MARK,
                   partition, HOME_MARK, node_id);
}

static void put_preferred_first(const char *key, struct home_list *homes)
{
    const char *mark = strchr(key, HOME_MARK);
    for (unsigned i = 1; mark != NULL && i < homes->n; i++) {
        const struct config_node *home = homes->at[i];
        if (home->id == strtoul(mark + 1, NULL, 10)) {
            homes->at[i] = homes->at[0];
            homes->at[0] = home;
        }
    }
}

static uint32_t partition_of(const struct to_homes *t, const char *key)
{
    return key[0] == PARTITION_MARK ? (uint32_t)strtoul(key + 1, NULL, 10)
                                    : homes_partition(t->options.homes, key);
}

static void add_own_name(const struct config *config, struct upstream_hop *hop)
{
    const struct config_node *self = config_self(config);
    if (self == NULL) {
        return; /* it was removed */
    }
    if (self->public_url[0] != '\0') {
        upstream_hop_add_header(hop, UPSTREAM_PUBLIC_HEADER, self->public_url);
    } else {
        upstream_hop_add_header(hop, UPSTREAM_ADDRESS_HEADER,
                                ADDRESS_TEXT(self->http.host, self->http.port));
    }
}

/* Each node begins at another place, so that they spread their broadcasts. */
static void find_ingest_nodes(const struct to_homes *t, struct home_list *list)
{
    const struct config_node *self = config_self(t->options.config);
    uint32_t own_id = self != NULL ? self->id : 0;
    uint32_t n = homes_fronts(t->options.homes);
    for (uint32_t i = 0; i < n && list->n < HOMES_LIST_MAX; i++) {
        const struct front_node *front = homes_front_at(t->options.homes, (own_id + i) % n);
        if (front != NULL && front->is_live && front->node.id != own_id &&
            (front->roles & CONFIG_ROLE_INGEST) != 0) {
            list->at[list->n++] = &front->node;
        }
    }
}

/* The order is this node's own. So the nodes spread over the homes, and each reads from the home
 * that has made its changes. */
bool to_homes_choose(struct upstream *u, const char *key, const struct upstream_hop *tried,
                     unsigned n_tried, struct upstream_hop *ret_hop)
{
    const struct to_homes *t = u->to_homes;
    const struct config_address *best = NULL;
    uint64_t best_rank = UINT64_MAX;
    struct home_list homes = {0};
    if (key != NULL && strcmp(key, UPSTREAM_INGEST_KEY) == 0) {
        find_ingest_nodes(t, &homes);
    } else if (key != NULL) {
        homes_route(t->options.homes, partition_of(t, key), NULL, &homes);
        put_preferred_first(key, &homes);
    }
    for (unsigned i = 0; i < homes.n; i++) {
        const struct config_address *at = config_internal(u->config, homes.at[i]);
        uint64_t id = upstream_hop_id(at);
        uint64_t rank = health_rank(u, id);
        if (rank < best_rank && !upstream_hop_is_among(id, tried, n_tried) &&
            (n_tried == 0 || health_is_worth_trying(u, id, tried))) {
            best = at;
            best_rank = rank;
        }
    }
    if (best == NULL) {
        return false;
    }
    upstream_hop_init(u, UPSTREAM_NODE, &(struct config_url){.at = *best}, ret_hop);
    to_homes_add_token(u, ret_hop, UPSTREAM_TOKEN_HEADER);
    add_stamp(u, key, ret_hop);
    add_own_name(u->config, ret_hop);
    return true;
}

bool to_homes_have(const struct upstream *u, uint64_t hop_id)
{
    const struct homes *homes = u->to_homes->options.homes;
    for (uint32_t i = 0; i < homes_fronts(homes); i++) {
        const struct front_node *front = homes_front_at(homes, i);
        if (front != NULL && upstream_hop_id(config_internal(u->config, &front->node)) == hop_id) {
            return true;
        }
    }
    return false;
}

void upstream_home_failed(struct upstream *u, uint32_t node_id)
{
    const struct front_node *front =
        u != NULL ? homes_front(u->to_homes->options.homes, node_id) : NULL;
    if (front == NULL) {
        return;
    }
    const struct config_url url = {.at = *config_internal(u->config, &front->node)};
    struct upstream_hop hop;
    upstream_hop_init(u, UPSTREAM_NODE, &url, &hop);
    upstream_failed(u, &hop);
}

void upstream_put_failed_last(const struct upstream *u, struct home_list *homes)
{
    struct home_list working = {0};
    struct home_list failed = {0};
    if (u == NULL) {
        return;
    }
    for (unsigned i = 0; i < homes->n; i++) {
        uint64_t id = upstream_hop_id(config_internal(u->config, homes->at[i]));
        struct home_list *list = health_failed_ns(u, id) == 0 ? &working : &failed;
        list->at[list->n++] = homes->at[i];
    }
    for (unsigned i = 0; i < homes->n; i++) {
        homes->at[i] = i < working.n ? working.at[i] : failed.at[i - working.n];
    }
}

/* --- Start and stop --- */

int upstream_new_to_homes(const struct to_homes_options *options, struct upstream **ret_upstream,
                          struct error *err)
{
    struct upstream *u = upstream_alloc(options->env, options->sockets, options->config);
    struct to_homes *t = malloc(sizeof(*t));
    if (u == NULL || t == NULL) {
        upstream_free(u);
        free(t);
        return error_set(err, WEIR_ENOMEM, "homes: out of memory");
    }
    *t = (struct to_homes){.options = *options,
                           .listener = {.data = u, .changed = upstream_reroute},
                           .changed_us = CONFIRMATION_NEVER};
    u->to_homes = t;
    homes_listen(options->homes, &t->listener);
    *ret_upstream = u;
    return 0;
}

void to_homes_free(struct to_homes *t)
{
    if (t != NULL) {
        homes_unlisten(&t->listener);
        free(t);
    }
}
