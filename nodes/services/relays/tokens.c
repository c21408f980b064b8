/* The relays of the view, in memory, and the gate that checks the tokens of requests. */
#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "net/http/relayed.h"
#include "net/http/streamed.h"
#include "nodes/runtime/authorised.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/forwarding/stopped.h"
#include "nodes/services/relays/priv.h"
#include "nodes/upstream/to_homes.h"
#include "nodes/upstream/upstream.h"
#include "views/accounts/relays.h"
#include "views/stop/withheld.h"

static_assert(RELAY_NAME_MAX == ACCOUNT_RELAY_NAME_MAX, "names fit the list");
static_assert(RELAY_LIST_MAX == ACCOUNT_RELAYS_MAX, "all relays fit the list");
static_assert(RELAY_HASH_SIZE == ACCOUNT_HASH_SIZE, "the hash is the view's");

/* --- The relays --- */

static int compare_with_name(const void *name, const void *relay)
{
    return strcmp(name, ((const struct relay *)relay)->entry.name);
}

struct relay *tokens_find(const struct node_relays *r, const char *name)
{
    return r->n > 0 ? bsearch(name, r->all, r->n, sizeof(r->all[0]), compare_with_name) : NULL;
}

struct loading {
    const struct node_relays *relays;
    struct relay *all;
    size_t n, capacity;
};

static int load_relay(void *data, const Weir__RelayAdd *m)
{
    struct loading *l = data;
    struct relay *all = grow(l->all, l->n, &l->capacity, sizeof(all[0]));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    l->all = all;
    struct relay *relay = &all[l->n++];
    const struct relay *known = tokens_find(l->relays, m->name);
    if (known != NULL && memcmp(known->hash, m->token_hash.data, RELAY_HASH_SIZE) == 0) {
        *relay = *known;
        return 0;
    }
    struct relay_entry *e = &relay->entry;
    *relay = (struct relay){.added_ms = m->time, .seen_us = CONFIRMATION_NEVER};
    memcpy(relay->hash, m->token_hash.data, RELAY_HASH_SIZE);
    (void)snprintf(e->name, sizeof(e->name), "%s", m->name);
    (void)snprintf(e->region, sizeof(e->region), "%s", m->region);
    (void)snprintf(e->upstream_region, sizeof(e->upstream_region), "%s", m->upstream_region);
    (void)snprintf(e->public_url, sizeof(e->public_url), "%s", m->public_url);
    return 0;
}

void tokens_refresh(struct node_relays *r)
{
    struct loading l = {.relays = r};
    if (!r->outdated || !views_are_screened(r->node->views, ACCOUNT_RELAYS_KEY)) {
        return;
    }
    if (accounts_relays(r->node->views, load_relay, &l) != 0) {
        free(l.all);
        return;
    }
    for (size_t i = 0; i < l.n; i++) {
        struct relay_entry *e = &l.all[i].entry;
        e->trusted = accounts_relay_is_trusted(r->node->views, e->name);
        e->drained = accounts_relay_is_drained(r->node->views, e->name);
    }
    struct relay *before = r->all;
    size_t n_before = r->n;
    r->all = l.all;
    r->n = l.n;
    r->outdated = false;
    conns_check(r);
    presence_update(r);
    revocations_apply(r, before, n_before); /* after the list, so that relays choose other hops */
    if (!r->has_loaded) {                   /* earlier revocations have left no purge here */
        r->has_loaded = true;
        r->purges_known_us = relays_now_us(r);
    }
    free(before);
}

bool relays_any_url(const struct node_relays *r, bool (*test)(const char *arg, const char *url),
                    const char *arg)
{
    for (size_t i = 0; i < r->n; i++) {
        if (test(arg, r->all[i].entry.public_url)) {
            return true;
        }
    }
    return false;
}

/* --- Tokens --- */

void relays_set_front_token(struct node_relays *r, const char *token)
{
    r->front_token = token;
}

static bool is_front_token(const struct node_relays *r, const uint8_t hash[RELAY_HASH_SIZE])
{
    uint8_t own[RELAY_HASH_SIZE];
    if (r->front_token == NULL) {
        return false;
    }
    account_secret_hash(r->front_token, own);
    return sodium_memcmp(own, hash, sizeof(own)) == 0;
}

bool relays_still_valid(struct node_relays *r, const struct relay_handle *handle)
{
    if (handle->name[0] == '\0') {
        return true;
    }
    const struct relay *relay = tokens_find(r, handle->name);
    return relay != NULL && sodium_memcmp(relay->hash, handle->hash, RELAY_HASH_SIZE) == 0;
}

struct relay *tokens_find_valid(struct node_relays *r, const struct relay_handle *handle)
{
    return relays_still_valid(r, handle) ? tokens_find(r, handle->name) : NULL;
}

bool relays_trusts(struct node_relays *r, const struct relay_handle *handle)
{
    const struct relay *relay = tokens_find_valid(r, handle);
    return relay != NULL ? relay->entry.trusted : handle->name[0] == '\0';
}

static bool identify(struct node_relays *r, const char *token, struct relay_handle *ret_handle)
{
    if (token == NULL) {
        return false;
    }
    account_secret_hash(token, ret_handle->hash);
    if (account_relay_token_name(token, ret_handle->name) && relays_still_valid(r, ret_handle)) {
        return true;
    }
    ret_handle->name[0] = '\0';
    return is_front_token(r, ret_handle->hash) || upstream_is_node_token(r->node->config, token);
}

const struct relay_entry *relays_find_by_token(struct node_relays *r, const char *token)
{
    struct relay_handle handle;
    const struct relay *relay = identify(r, token, &handle) ? tokens_find(r, handle.name) : NULL;
    return relay != NULL ? &relay->entry : NULL;
}

bool relays_identify_link(struct node_relays *r, const struct http_exchange *ex,
                          struct relay_handle *ret_handle)
{
    return http_is_relayed(ex) && identify(r, http_header(ex, LINK_TOKEN_HEADER), ret_handle);
}

const struct relay_entry *relays_sender(struct node_relays *r, const struct http_exchange *ex)
{
    char name[RELAY_NAME_MAX + 1];
    if (!http_is_relayed(ex) ||
        !account_relay_token_name(http_header(ex, UPSTREAM_TOKEN_HEADER), name)) {
        return NULL;
    }
    const struct relay *relay = tokens_find(r, name);
    return relay != NULL ? &relay->entry : NULL;
}

/* True for a request through a relay that must get nothing of a protected channel. */
static bool distrusts_sender(struct node_relays *r, const struct http_exchange *ex)
{
    char name[RELAY_NAME_MAX + 1];
    if (!http_is_relayed(ex) ||
        !account_relay_token_name(http_header(ex, UPSTREAM_TOKEN_HEADER), name)) {
        return false;
    }
    const struct relay *relay = tokens_find(r, name);
    return relay == NULL || !relay->entry.trusted;
}

/* Relays and nodes remove the header from the requests of viewers. */
enum rights_clearance relays_clearance(struct node_relays *r, const struct http_exchange *ex)
{
    if (!http_is_relayed(ex)) {
        return CLEARANCE_VIEWER;
    }
    if (distrusts_sender(r, ex)) {
        return CLEARANCE_NONE;
    }
    const char *said = http_header(ex, RIGHTS_HEADER);
    if (said == NULL) {
        return CLEARANCE_VIEWER;
    }
    return strcmp(said, RIGHTS_KEEPS) == 0 ? CLEARANCE_CACHE : CLEARANCE_NONE;
}

/* --- The gate --- */

static bool is_valid(void *data, const char *token)
{
    struct relay_handle handle;
    return identify(data, token, &handle);
}

static void respond_with_json(struct http_exchange *ex, int status, const char *reason)
{
    char json[160];
    (void)snprintf(json, sizeof(json), "{\"error\":\"relay_token\",\"message\":\"%s\"}", reason);
    http_respond(ex, status, "application/json", "Cache-Control: no-store\r\n",
                 http_body_copy(json, strlen(json)));
}

static void refuse(const struct node_relays *r, struct http_exchange *ex, int status,
                   const char *reason)
{
    node_refuse_secret(r->node, ex, (struct wrong_secret){reason, status, respond_with_json});
}

/* True: the token can never become valid, and the request is refused. */
static bool refuse_for_good(const struct node_relays *r, struct http_exchange *ex)
{
    const char *token = http_header(ex, UPSTREAM_TOKEN_HEADER);
    char name[RELAY_NAME_MAX + 1];
    if (!account_relay_token_name(token, name)) {
        refuse(r, ex, 401, UPSTREAM_TOKEN_HEADER ": this is no token of a relay");
        return true;
    }
    if (accounts_relay_was_revoked(r->node->views, token)) {
        bool is_link = strcmp(http_path(ex), LINK_PATH) == 0;
        refuse(r, ex, is_link ? LINK_STATUS_REVOKED : 401,
               UPSTREAM_TOKEN_HEADER ": this token was revoked");
        return true;
    }
    return false;
}

/* For a request with a valid token. False: it is refused. */
static bool check_link(struct node_relays *r, struct http_exchange *ex)
{
    const char *repeated = http_header(ex, LINK_TOKEN_HEADER);
    if (repeated != NULL && strcmp(repeated, http_header(ex, UPSTREAM_TOKEN_HEADER)) != 0) {
        http_ignore_viewer(ex);
        refuse(r, ex, 401, LINK_TOKEN_HEADER ": this is not the sender's token");
        return false;
    }
    /* Relays forward no upgrade. A chat's false address would outlast a revocation. */
    if (http_request_head(ex)->upgrade && http_is_proxied(ex) && relays_sender(r, ex) != NULL) {
        http_ignore_viewer(ex);
    }
    return true;
}

static void check_again(void *data, struct http_exchange *ex, bool is_confirmed)
{
    struct node_relays *r = data;
    if (!is_confirmed) { /* the wait was its delay */
        (void)auth_failed(r->node->auth, "http", http_peer(ex),
                          UPSTREAM_TOKEN_HEADER ": this node knows no such token");
        confirmation_refuse(ex);
        return;
    }
    tokens_refresh(r);
    http_check_token(ex);
    if (!http_is_relayed(ex)) {
        if (!refuse_for_good(r, ex)) {
            refuse(r, ex, 401, UPSTREAM_TOKEN_HEADER ": this site knows no such token");
        }
    } else if (http_is_unread(ex)) {
        confirmation_refuse(ex);
    } else if (check_link(r, ex)) {
        http_continue(ex);
    }
}

/* After HOME_MISDIRECTED, the node avoids this home for all channels. */
static void on_node_held(void *data, struct http_exchange *ex, bool is_confirmed)
{
    const struct confirmation *c = data;
    if (is_confirmed) {
        http_continue(ex);
    } else if (c->at_us - confirmation_of_request(c, ex) > CONFIRMATION_LEASE_US / 2) {
        confirmation_refuse(ex);
    } else {
        home_refuse_misdirected(ex);
    }
}

/* While `accounts` has a quorum, the sender may not know that another partition has none. */
static bool is_served_without_quorum(struct node_relays *r, const struct http_exchange *ex)
{
    return rounds_find_no_quorum(r) && (confirmation_is_current(&r->confirmation) ||
                                        http_header(ex, CONFIRMATION_EXTENDED_HEADER) != NULL ||
                                        strcmp(http_path(ex), LINK_PATH) == 0);
}

/* Its stamps say how current the node needs this home to be. */
static bool admit_node(struct node_relays *r, struct http_exchange *ex)
{
    int64_t need_us = confirmation_stamp(&r->confirmation, ex);
    unsigned scope = SCOPE_ACCOUNTS;
    /* That stamp names no purge. */
    if (need_us <= relays_now_us(r) - CONFIRMATION_LEASE_US && is_served_without_quorum(r, ex)) {
        need_us = CONFIRMATION_NEVER;
    }
    if (strncmp(http_path(ex), "/hls/", strlen("/hls/")) != 0) {
        const char *changed = http_header(ex, UPSTREAM_CHANGE_HEADER);
        need_us = MAX(need_us, confirmation_time_of(&r->confirmation, changed));
        if (changed != NULL && views_stop_of(r->node->views, VIEW_PRIVATE, 0) == NULL) {
            scope = SCOPE_PRIVATE;
        }
    }
    if (need_us != CONFIRMATION_NEVER && !relays_node_is_fresh(r)) {
        rounds_request(r);
    }
    if (need_us <= confirmation_of(&r->confirmation, scope) &&
        need_us <= confirmation_of_request(&r->confirmation, ex)) {
        return true;
    }
    confirmation_await_scope(&r->confirmation, ex, scope, need_us, on_node_held, &r->confirmation);
    return false;
}

/* A relay keeps what it gets, so a node that may have missed a purge gives it nothing. The
 * processes in front of a node carry all its traffic, also without a quorum. */
static bool admit(void *data, struct http_exchange *ex)
{
    struct node_relays *r = data;
    if (http_header(ex, UPSTREAM_TOKEN_HEADER) == NULL) {
        return stopped_admit(r->node, ex);
    }
    if (!http_is_relayed(ex)) {
        if (!refuse_for_good(r, ex)) { /* it may have been added a moment ago */
            confirmation_await(&r->confirmation, ex, relays_now_us(r), check_again, r);
        }
        return false;
    }
    if (!check_link(r, ex) || !stopped_admit(r->node, ex)) {
        return false;
    }
    if (home_is_forwarded(r->node, ex)) {
        return admit_node(r, ex);
    }
    int64_t need_us = confirmation_stamp(&r->confirmation, ex);
    if (relays_sender(r, ex) != NULL && !is_served_without_quorum(r, ex)) {
        (void)relays_node_is_current(r); /* renews it in time */
        need_us = MAX(need_us, relays_now_us(r) - CONFIRMATION_LEASE_US);
    }
    return confirmation_admit(&r->confirmation, ex, need_us);
}

void tokens_set_gate(struct node_relays *r)
{
    const struct http_gate gate = {
        .data = r, .token_header = UPSTREAM_TOKEN_HEADER, .is_valid = is_valid, .admit = admit};
    http_server_set_gate(r->node->http, &gate);
    if (r->node->internal != NULL) {
        http_server_set_gate(r->node->internal, &gate);
    }
}
