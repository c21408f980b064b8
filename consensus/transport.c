#include "consensus/transport.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/descriptors.h"
#include "base/logging.h"
#include "consensus/transport_impl.h"

/* Votes, heartbeats and results may exceed a queue full of entries by this much. */
#define SMALL_BYTES       4096
#define SMALL_EXTRA_BYTES (1u << 20)

struct peer *transport_peer(struct transport *t, uint32_t id)
{
    for (unsigned i = 0; i < t->n_peers && id != 0; i++) {
        if (t->peers[i].id == id) {
            return &t->peers[i];
        }
    }
    return NULL;
}

/* --- Groups --- */

unsigned transport_group_position(const struct transport *t, uint32_t id)
{
    unsigned low = 0, high = t->n_groups;
    while (low < high) {
        unsigned mid = (low + high) / 2;
        if (t->groups[mid].id < id) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

struct transport_group *transport_group(struct transport *t, uint32_t id)
{
    unsigned at = transport_group_position(t, id);
    return at < t->n_groups && t->groups[at].id == id ? &t->groups[at] : NULL;
}

int transport_attach(struct transport *t, uint32_t group_id, uint32_t tick_ms,
                     const struct transport_handler *handler, struct error *err)
{
    unsigned at = transport_group_position(t, group_id);
    if (transport_group(t, group_id) != NULL || group_id == 0) {
        return error_set(err, WEIR_EEXISTS, "group %u is already attached", group_id);
    }
    if (t->n_groups == t->cap_groups) {
        unsigned cap = t->cap_groups == 0 ? 16 : t->cap_groups * 2;
        struct transport_group *groups =
            cap <= TRANSPORT_GROUPS_MAX ? realloc(t->groups, cap * sizeof(*groups)) : NULL;
        if (groups == NULL) {
            return error_set(err, WEIR_ENOMEM, "no memory for group %u of %u", group_id, cap);
        }
        t->groups = groups;
        t->cap_groups = cap;
    }
    memmove(&t->groups[at + 1], &t->groups[at], (t->n_groups - at) * sizeof(t->groups[0]));
    t->groups[at] = (struct transport_group){.id = group_id, .handler = *handler};
    t->n_groups++;
    t->n_awake++;
    transport_ticks_attach(t, tick_ms);
    return 0;
}

void transport_detach(struct transport *t, uint32_t group_id)
{
    unsigned at = transport_group_position(t, group_id);
    if (at < t->n_groups && t->groups[at].id == group_id) {
        t->n_awake -= !t->groups[at].sleeping;
        memmove(&t->groups[at], &t->groups[at + 1], (t->n_groups - at - 1) * sizeof(t->groups[0]));
        t->n_groups--;
    }
}

static void notify_groups(struct transport *t, uint32_t peer_id, bool up)
{
    for (unsigned i = 0; i < t->n_groups; i++) {
        t->groups[i].handler.link(t->groups[i].handler.data, peer_id, up);
    }
}

/* --- Links --- */

static bool lower_dialled(const struct peer_link *link)
{
    return link->dialled == (link->transport->self_id < link->peer->id);
}

bool transport_link_is_surplus(const struct peer_link *link)
{
    const struct peer_link *other = link->peer->link;
    return other != NULL && other->peer_incarnation == link->peer_incarnation &&
           lower_dialled(other) && !lower_dialled(link);
}

static uint32_t level_of(const struct peer_link *link)
{
    if ((link->features & LINK_FEATURES_1) == 0) {
        return 0;
    }
    if ((link->features & LINK_FEATURES_LEVEL_4) != 0) {
        return 4;
    }
    if ((link->features & LINK_FEATURES_LEVEL_3) != 0) {
        return 3;
    }
    return (link->features & LINK_FEATURES_LEVEL_2) != 0 ? 2 : 1;
}

static bool is_connected(const struct peer *peer)
{
    return peer->link != NULL && peer->link->serves_groups;
}

void transport_link_review(struct peer_link *link)
{
    bool serves = level_of(link) >= link->transport->level_min;
    if (serves != link->serves_groups) {
        link->serves_groups = serves;
        link->is_held_back = false;
        notify_groups(link->transport, link->peer->id, serves);
    }
}

void transport_hold_back_older(struct transport *t, uint32_t level)
{
    t->level_min = level;
    for (unsigned i = 0; i < t->n_peers; i++) {
        if (t->peers[i].link != NULL) {
            transport_link_review(t->peers[i].link);
        }
    }
}

uint32_t transport_peer_level(struct transport *t, uint32_t peer_id)
{
    const struct peer *peer = transport_peer(t, peer_id);
    return peer != NULL && peer->link != NULL ? level_of(peer->link) : 0;
}

bool transport_peer_knows_packs(struct transport *t, uint32_t peer_id)
{
    const struct peer *peer = transport_peer(t, peer_id);
    return peer != NULL && peer->link != NULL && (peer->link->features & LINK_FEATURES_PACKS) != 0;
}

bool transport_peer_is_held_back(struct transport *t, uint32_t peer_id)
{
    const struct peer *peer = transport_peer(t, peer_id);
    return peer != NULL && peer->link != NULL && peer->link->is_held_back;
}

void transport_link_up(struct peer_link *link)
{
    struct peer *peer = link->peer;
    if (peer->dialing != NULL) {
        link_close(peer->dialing, NULL); /* their link was faster */
    }
    if (peer->link != NULL) {
        /* The node lost its old connection: messages on the old one are void. */
        link_close(peer->link, "replaced by a new one");
    }
    link->state = LINK_UP;
    if (!link->dialled) {
        admission_leave(&link->transport->admission, &link->admission_entry);
        admission_trust(&link->transport->admission, env_stream_peer(link->stream));
    }
    link->received_ns = transport_clock_ns(link->transport);
    frame_parser_set_max(&link->parser, FRAME_SIZE_MAX);
    peer->link = link;
    peer->rival = 0;
    peer->complaints = (struct log_throttle){0};
    if (link->transport->cluster == 0 && link->peer_cluster != 0) {
        transport_learn_cluster(link->transport, link->peer_cluster);
    }
    log_info("peer_link_up", "peer=%s id=%u address=%s", peer->name, peer->id,
             env_stream_peer(link->stream));
    int rv = link_send_features(link);
    if (rv != 0) {
        link_close(link, error_name(rv)); /* the peer would take this node for an older one */
        return;
    }
    transport_link_review(link);
}

void transport_link_down(struct peer_link *link)
{
    struct peer *peer = link->peer;
    if (peer->link != link) {
        return;
    }
    peer->link = NULL;
    peer->alone_ns = env_now_ns(link->transport->env);
    peer->next_dial_ns = peer->alone_ns + TRANSPORT_DIAL_RETRY_NS;
    log_info("peer_link_down", "peer=%s id=%u", peer->name, peer->id);
    if (link->serves_groups) {
        notify_groups(link->transport, peer->id, false);
    }
}

static void close_links(struct transport *t)
{
    LIST_FOREACH_SAFE(el, next, &t->links)
    {
        link_close(list_entry(el, struct peer_link, link), NULL);
    }
}

void transport_retire(struct transport *t, const struct peer *by)
{
    log_error("cluster_replaced", "cluster=%016llx reported_by=%s", (unsigned long long)t->cluster,
              by->name);
    t->replaced = true;
    close_links(t);
}

bool transport_is_replaced(const struct transport *t)
{
    return t->replaced;
}

void transport_set_former(struct transport *t, uint64_t cluster_id)
{
    t->former = cluster_id;
}

void transport_withdraw(struct transport *t, const struct peer *by)
{
    log_error("node_duplicate",
              "id=%u refused_by=%s reason=\"another process runs with this node's id; this one "
              "takes no part until it is restarted\"",
              t->self_id, by->name);
    t->duplicate = true;
    close_links(t);
}

bool transport_is_duplicate(const struct transport *t)
{
    return t->duplicate;
}

bool transport_connected(const struct transport *t, uint32_t peer_id)
{
    for (unsigned i = 0; i < t->n_peers && peer_id != 0; i++) {
        if (t->peers[i].id == peer_id) {
            return is_connected(&t->peers[i]);
        }
    }
    return false;
}

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    link_accept(env_listener_data(listener), stream);
}

/* --- Sending --- */

static void flush(struct env_defer *defer)
{
    struct peer *peer = defer->data;
    if (peer->link != NULL) {
        link_flush(peer->link);
    }
}

void transport_flush_soon(struct peer *peer)
{
    env_defer(peer->transport->env, &peer->flush, flush);
}

uint64_t transport_queued_bytes(struct transport *t, uint32_t peer_id)
{
    const struct peer *peer = transport_peer(t, peer_id);
    return peer != NULL ? peer->queued_bytes : 0;
}

int transport_send(struct transport *t, const struct transport_message *m)
{
    struct peer *peer = transport_peer(t, m->peer_id);
    assert(m->n_attachment <= TRANSPORT_IOV_MAX);
    if (peer == NULL || peer->link == NULL || (m->group_id != 0 && !is_connected(peer))) {
        return WEIR_ECLOSED;
    }
    uint64_t max = t->queue_bytes_max;
    if (m->n_attachment == 0 && m->len <= SMALL_BYTES) {
        max += SMALL_EXTRA_BYTES;
    }
    if (peer->queued_bytes >= max) {
        return WEIR_EBUSY;
    }
    struct out_frame *f = link_frame(t, m);
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    peer->queued_bytes += f->bytes;
    list_push_back(&peer->queue, &f->link);
    if (!m->patient) {
        transport_flush_soon(peer);
    }
    return 0;
}

/* --- Opening and closing --- */

static int by_id(const void *a, const void *b)
{
    const uint32_t *x = a, *y = b;
    return *x < *y ? -1 : *x > *y;
}

/* Identifies the set of founders until the cluster has an id. */
static uint64_t hash_members(const struct transport *t)
{
    uint32_t ids[TRANSPORT_PEERS_MAX + 1];
    uint8_t bytes[sizeof(ids)], hash[crypto_generichash_BYTES_MIN];
    unsigned n = 0;
    ids[n++] = t->self_id;
    for (unsigned i = 0; i < t->n_peers; i++) {
        ids[n++] = t->peers[i].id;
    }
    qsort(ids, n, sizeof(ids[0]), by_id);
    for (unsigned i = 0; i < n; i++) {
        store_le32(bytes + (size_t)4 * i, ids[i]);
    }
    crypto_generichash(hash, sizeof(hash), bytes, (size_t)4 * n, NULL, 0);
    return load_le64(hash);
}

/* A free slot, or one whose unknown node has gone; NULL: none. */
static struct peer *place_find(struct transport *t)
{
    for (unsigned i = 0; i < t->n_peers; i++) {
        struct peer *p = &t->peers[i];
        if ((p->id == 0 || p->unknown) && p->queued_bytes == 0 && p->link == NULL &&
            p->dialing == NULL) {
            env_defer_cancel(&p->flush);
            return p;
        }
    }
    return t->n_peers < sizeof(t->peers) / sizeof(t->peers[0]) ? &t->peers[t->n_peers++] : NULL;
}

static struct peer *place_take(struct transport *t, uint32_t id)
{
    struct peer *peer = place_find(t);
    if (peer != NULL) {
        *peer = (struct peer){.transport = t, .id = id, .alone_ns = env_now_ns(t->env)};
        list_init(&peer->queue);
        list_init(&peer->flush.link);
        peer->flush.data = peer;
    }
    return peer;
}

static unsigned count_members(const struct transport *t)
{
    unsigned n = 0;
    for (unsigned i = 0; i < t->n_peers; i++) {
        n += t->peers[i].id != 0 && !t->peers[i].unknown;
    }
    return n;
}

/* --- Unknown and removed nodes --- */

static unsigned removed_position(const struct transport *t, uint32_t id)
{
    unsigned i = 0;
    while (i < t->n_removed && t->removed[i] != id) {
        i++;
    }
    return i;
}

static void removed_note(struct transport *t, uint32_t id)
{
    if (removed_position(t, id) == t->n_removed && t->n_removed < TRANSPORT_REMOVED_MAX) {
        t->removed[t->n_removed++] = id;
    }
}

static void removed_forget(struct transport *t, uint32_t id)
{
    unsigned at = removed_position(t, id);
    if (at < t->n_removed) {
        t->removed[at] = t->removed[--t->n_removed];
    }
}

bool transport_accepts_unknown(const struct transport *t, uint32_t id, uint64_t its_cluster)
{
    return id != 0 && id != t->self_id && t->cluster != 0 && its_cluster == t->cluster &&
           t->n_removed < TRANSPORT_REMOVED_MAX && removed_position(t, id) == t->n_removed;
}

struct peer *transport_unknown_peer(struct transport *t, uint32_t id)
{
    unsigned n_unknown = 0;
    for (unsigned i = 0; i < t->n_peers; i++) {
        n_unknown += t->peers[i].unknown && t->peers[i].link != NULL;
    }
    struct peer *peer = n_unknown < TRANSPORT_UNKNOWN_MAX ? place_take(t, id) : NULL;
    if (peer != NULL) {
        peer->unknown = true;
        (void)snprintf(peer->name, sizeof(peer->name), "unknown-%u", id);
    }
    return peer;
}

static void peer_hang_up(struct peer *peer, const char *why)
{
    LIST_FOREACH_SAFE(el, next, &peer->transport->links)
    {
        struct peer_link *link = list_entry(el, struct peer_link, link);
        if (link->peer == peer && link->state != LINK_CLOSING) {
            link_close(link, link->state == LINK_UP ? why : NULL);
        }
    }
}

int transport_add_peer(struct transport *t, const struct transport_peer *from, struct error *err)
{
    struct peer *peer = transport_peer(t, from->id);
    if (from->id == 0 || from->id == t->self_id || strlen(from->host) >= sizeof(peer->host)) {
        return error_set(err, WEIR_EINVAL, "peer %s: id %u, host \"%s\"", from->name, from->id,
                         from->host);
    }
    if ((peer == NULL || peer->unknown) && count_members(t) >= TRANSPORT_PEERS_MAX) {
        return error_set(err, WEIR_ETOOBIG, "peer %s: there are already %d others", from->name,
                         TRANSPORT_PEERS_MAX);
    }
    if (peer == NULL && (peer = place_take(t, from->id)) == NULL) {
        return error_set(err, WEIR_ETOOBIG, "peer %s: no slot is free; try again", from->name);
    }
    removed_forget(t, from->id);
    if (peer->port == 0) {
        peer->unknown = false; /* or new */
    } else if (strcmp(peer->host, from->host) != 0 || peer->port != from->port) {
        log_info("peer_moved", "peer=%s id=%u address=%s", from->name, from->id,
                 ADDRESS_TEXT(from->host, from->port));
        peer_hang_up(peer, "its address changed");
        peer->next_dial_ns = 0;
    }
    peer->port = from->port;
    memcpy(peer->host, from->host, strlen(from->host) + 1);
    (void)snprintf(peer->name, sizeof(peer->name), "%s", from->name);
    return 0;
}

void transport_remove_peer(struct transport *t, uint32_t peer_id)
{
    struct peer *peer = transport_peer(t, peer_id);
    removed_note(t, peer_id);
    if (peer != NULL) {
        peer_hang_up(peer, "removed from the cluster");
        env_defer_cancel(&peer->flush);
        log_info("peer_removed", "peer=%s id=%u", peer->name, peer->id);
        peer->id = 0;
    }
}

void transport_learn_cluster(struct transport *t, uint64_t cluster_id)
{
    t->cluster = cluster_id;
    log_info("cluster_learned", "cluster=%016llx", (unsigned long long)cluster_id);
    if (t->cluster_learned != NULL) {
        t->cluster_learned(t->data, cluster_id);
    }
}

int transport_set_cluster(struct transport *t, uint64_t cluster_id)
{
    if (t->cluster != 0 && t->cluster != cluster_id) {
        return WEIR_EEXISTS;
    }
    t->cluster = cluster_id;
    return 0;
}

uint64_t transport_cluster(const struct transport *t)
{
    return t->cluster;
}

static void free_secret(char *secret)
{
    if (secret != NULL) {
        sodium_memzero(secret, strlen(secret));
    }
    free(secret);
}

static void transport_free(struct transport *t)
{
    for (unsigned i = 0; i < t->n_peers; i++) {
        env_defer_cancel(&t->peers[i].flush); /* harmless for a free slot */
    }
    env_timer_close(&t->timer);
    free_secret(t->secret);
    free_secret(t->other_secret);
    free(t->groups);
    free(t);
}

int transport_new(struct env *env, const struct transport_options *options,
                  struct transport **ret_transport, struct error *err)
{
    if (sodium_init() < 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "libsodium failed to start");
    }
    struct transport *t = calloc(1, sizeof(*t));
    if (t == NULL || (t->secret = strdup(options->secret)) == NULL) {
        free(t);
        return error_set(err, WEIR_ENOMEM, "no memory for the transport");
    }
    if (options->other_secret != NULL && options->other_secret[0] != '\0') {
        t->other_secret = strdup(options->other_secret);
        if (t->other_secret == NULL) {
            transport_free(t);
            return error_set(err, WEIR_ENOMEM, "no memory for the transport");
        }
    }
    const struct admission_options rules = {.port = "peer",
                                            .max = TRANSPORT_UNPROVEN_MAX,
                                            .per_address_max = options->per_address_max,
                                            .descriptors_max = descriptors_share(DESCRIPTORS_LOG)};
    t->env = env;
    admission_init(&t->admission, env, &rules);
    auth_guard_init(&t->auth, env);
    t->sockets = options->sockets != NULL ? options->sockets : env;
    t->self_id = options->self_id;
    t->shard = options->shard;
    t->n_shards = options->n_shards > 0 ? options->n_shards : 1;
    t->queue_bytes_max = options->queue_bytes_max;
    t->tick_us = TRANSPORT_TICK_MS_MAX * 1000ull;
    t->clock_ns = t->clock_at_ns = env_now_ns(env);
    t->incarnation = ((uint64_t)env_wall_ms(env) << 16) | (env_random_u64(env) & 0xffff);
    t->timer.data = t;
    list_init(&t->links);
    list_init(&t->closed.link);
    t->closed.data = t;
    t->cluster = options->cluster_id;
    t->cluster_learned = options->cluster_learned;
    t->data = options->data;
    int rv = 0;
    for (unsigned i = 0; i < options->n_peers && rv == 0; i++) {
        rv = transport_peer(t, options->peers[i].id) == NULL
                 ? transport_add_peer(t, &options->peers[i], err)
                 : error_set(err, WEIR_EINVAL, "two peers have the id %u", options->peers[i].id);
    }
    if (rv == 0) {
        t->founders = options->joining ? 0 : hash_members(t);
        rv = env_timer_init(env, &t->timer);
    }
    if (rv == 0) {
        rv = env_listen(t->sockets, options->listen_host, options->listen_port, on_accept, t,
                        &t->listener, err);
    }
    if (rv != 0) {
        transport_free(t);
        return rv;
    }
    transport_ticks_start(t);
    *ret_transport = t;
    return 0;
}

static void finish_close(struct env_defer *defer)
{
    struct transport *t = defer->data;
    void (*cb)(void *data) = t->close_cb;
    void *data = t->close_data;
    transport_free(t);
    if (cb != NULL) {
        cb(data);
    }
}

void transport_link_freed(struct transport *t)
{
    if (t->closing && list_empty(&t->links)) {
        env_defer(t->env, &t->closed, finish_close);
    }
}

void transport_close(struct transport *t, void (*cb)(void *data), void *data)
{
    assert(t->n_groups == 0 && !t->closing);
    t->closing = true;
    t->close_cb = cb;
    t->close_data = data;
    env_timer_stop(&t->timer);
    env_defer_cancel(&t->round.rest);
    env_listener_close(t->listener);
    close_links(t);
    transport_link_freed(t);
}

uint16_t transport_port(const struct transport *t)
{
    return env_listener_port(t->listener);
}

uint32_t transport_self(const struct transport *t)
{
    return t->self_id;
}
