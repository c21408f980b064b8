#include "nodes/broker/groups/coordinator.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/murmur2.h"
#include "log/damage.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/groups/settings.h"

#define FOLD_BYTES       (256u << 10) /* at a time */
#define FOLD_PAUSE_US    1u
#define FAILOVER_NEWS_NS 5000000000u /* after an election: members of known groups have claims */
#define CLEAN_UP_NS      1000000000u /* after a change of topics: delete stale offsets */
#define GENERATION_BITS  20

/* --- Partitions of `groups` --- */

struct replica *part_replica(const struct groups_part *part)
{
    return broker_replica(part->coordinator->broker, CONFIG_TOPIC_GROUPS, part->index);
}

struct groups_part *part_of(struct coordinator *co, const char *name)
{
    return &co->parts[murmur2_partition(name, strlen(name), co->n_parts)];
}

uint32_t coordinator_topic_partitions(const struct coordinator *co, const char *topic)
{
    const struct topic *t = broker_topic(co->broker, topic);
    return t != NULL ? t->partitions : 0;
}

/* --- Folding --- */

static int fold_batches(struct groups_part *part, const struct bytes *in, struct error *err)
{
    struct bus *bus = part->coordinator->broker->bus;
    size_t at = 0;
    while (at < in->len) {
        struct batch_iter it;
        struct batch_record r;
        int rv = batch_iter_init(&it, in->data + at, in->len - at, err);
        while (rv >= 0 && (rv = batch_iter_next(&it, &r, err)) == 1) {
            if (r.offset.v >= part->next) {
                rv = group_view_apply(&part->view, &r);
                if (rv == 0 && bus != NULL) {
                    rv = bus_producer_fold(bus, &r);
                }
                part->next = rv == 0 ? r.offset.v + 1 : part->next;
            }
            if (rv < 0) {
                break;
            }
        }
        if (rv < 0) {
            return rv;
        }
        at += it.info.size;
    }
    return 0;
}

/* Tombstones wait only for members, and only for their present logs. */
static void forget_view(struct groups_part *part, uint32_t n_resets)
{
    group_view_close(&part->view);
    part->next = 0;
    part->n_resets = n_resets;
}

/* Folds some committed records; 1: there are more. */
static int fold_piece(struct groups_part *part, struct partition *p, struct error *err)
{
    struct bytes in;
    struct log_offset next;
    int64_t start = partition_start_offset(p).v;
    if (part->next < start || part->n_resets != partition_resets(p)) {
        /* The replica was set up again. Its log is complete: folds all of it. */
        forget_view(part, partition_resets(p));
        part->next = start;
    }
    if (part->next >= partition_high_watermark(p).v) {
        return 0;
    }
    bytes_init(&in, 64u << 20);
    int rv = partition_fetch(p, LOG_OFFSET(part->next), FOLD_BYTES, &in, &next, err);
    if (rv == 0) {
        group_view_begin_run(&part->view);
        rv = fold_batches(part, &in, err);
        group_view_end_run(&part->view);
    }
    if (rv == 0) {
        part->next = next.v > part->next ? next.v : part->next;
        rv = part->next < partition_high_watermark(p).v;
    }
    bytes_close(&in);
    return rv;
}

static void on_fold(struct env_timer *timer);

static void fold_later(struct groups_part *part)
{
    if (!part->folding) {
        part->folding = true;
        env_timer_start(&part->fold, FOLD_PAUSE_US, on_fold);
    }
}

static void fold(struct groups_part *part)
{
    struct replica *r = part_replica(part);
    struct error err = {0};
    if (r == NULL || r->group == NULL) {
        return;
    }
    int rv = fold_piece(part, group_partition(r->group), &err);
    if (rv == 1) {
        fold_later(part);
    } else if (rv < 0 && !part->fold_failed) {
        log_error("groups_fold_failed", "partition=%u offset=%lld reason=\"%s\"", part->index,
                  (long long)part->next, err.text[0] != '\0' ? err.text : error_name(rv));
    }
    part->fold_failed = rv < 0; /* the next sweep retries */
}

static void on_fold(struct env_timer *timer)
{
    struct groups_part *part = timer->data;
    part->folding = false;
    fold(part);
    if (part->managed_next[0] != '\0' && !part->fold_failed) {
        (void)part_ready(part); /* loads more, and starts the timer again */
    }
}

bool part_is_led(const struct groups_part *part)
{
    const struct replica *r = part_replica(part);
    return r != NULL && r->group != NULL && r->failed[0] == '\0' && group_is_leader(r->group);
}

static void follow_topic(const struct broker *b, struct group_state *g, uint32_t bit)
{
    struct group_topic *own = &g->topics[bit];
    const struct topic *t = broker_topic(b, own->name);
    if (t == NULL) {
        if (own->n_partitions > 0) {
            group_state_replace_topic(g, bit, 0);
        }
    } else if (t->number != own->number) {
        own->number = t->number;
        group_state_replace_topic(g, bit, t->partitions);
    } else {
        (void)group_state_topic(g, own->name, t->partitions, &bit); /* or the next poll fails */
    }
}

/* Topics are enlarged, deleted and created again while groups read them. */
static void follow_topics(struct groups_part *part)
{
    const struct broker *b = part->coordinator->broker;
    if (part->topics_version == b->topics.version) {
        return;
    }
    part->topics_version = b->topics.version;
    part->expire_at_ns = MIN(part->expire_at_ns, env_now_ns(b->env) + CLEAN_UP_NS);
    LIST_FOREACH(it, &part->states)
    {
        struct group_state *g = list_entry(it, struct group_state, link);
        for (uint32_t bit = 0; bit < g->n_topics; bit++) {
            follow_topic(b, g, bit);
        }
    }
}

/* They can rise when an upgrade is finalized. */
static void follow_limits(struct groups_part *part)
{
    const struct broker *b = part->coordinator->broker;
    const struct classic_limits limits = {.members_max = group_members_max(b),
                                          .session_ms_max =
                                              (int32_t)b->config->kafka_group_session_ms_max};
    part->classic_host.limits = limits;
    part->managed_host.limits = limits;
}

/* A new leader's high watermark rises only at the end of the turn. Groups and transactions that were
 * loaded before that would lack records of earlier terms. */
static bool has_committed_own_term(const struct replica *r)
{
    struct partition *p = group_partition(r->group);
    struct log_term term;
    return partition_term_at(p, partition_commit_index(p), &term) == 0 && term.v == replica_term(r);
}

int part_ready(struct groups_part *part)
{
    struct replica *r = part_replica(part);
    if (r == NULL || r->group == NULL || r->failed[0] != '\0') {
        return WEIR_EUNAVAILABLE;
    }
    if (!group_is_leader(r->group)) {
        return WEIR_ENOTLEADER;
    }
    coordinator_wake(part->coordinator, r);
    if (!part->txns.is_loaded && !has_committed_own_term(r)) {
        return WEIR_EUNAVAILABLE;
    }
    fold(part);
    if (part->next < partition_high_watermark(group_partition(r->group)).v ||
        part_classics_load(part) != 0 || part_managed_load(part) != 0 ||
        part_txns_load(part) != 0) {
        return WEIR_EUNAVAILABLE;
    }
    follow_topics(part);
    follow_limits(part);
    return 0;
}

/* --- Groups and members --- */

struct group_state *part_state(struct groups_part *part, const char *group)
{
    return map_get(&part->states_by_name, group, offsetof(struct group_state, name_link),
                   offsetof(struct group_state, name));
}

bool part_is_new(const struct groups_part *part)
{
    return env_now_ns(part->coordinator->broker->env) - part->leading_since_ns < FAILOVER_NEWS_NS;
}

int part_state_make(struct groups_part *part, const char *group, struct group_state **ret_group)
{
    uint64_t now = env_now_ns(part->coordinator->broker->env);
    const struct view_group *known = group_view_find(&part->view, group);
    struct group_state *g = part_state(part, group);
    if (g != NULL) {
        *ret_group = g;
        return 0;
    }
    if (part->states_by_name.n == GROUP_ACTIVE_MAX ||
        (known == NULL && part->view.groups.n >= GROUP_VIEW_GROUPS_MAX)) {
        return WEIR_EBUSY;
    }
    uint64_t generation = part->generation;
    if (known != NULL && known->generation_max > generation) {
        generation = known->generation_max;
    }
    bool claims = known != NULL && part_is_new(part);
    int rv = group_state_new(group, &part->commits, generation, now,
                             claims ? GROUP_FAILOVER_NS : GROUP_SETTLE_NS, &g);
    if (rv == 0) {
        list_push_back(&part->states, &g->link);
        map_add(&part->states_by_name, &g->name_link, map_hash_text(g->name));
        *ret_group = g;
    }
    return rv;
}

static void state_forget(struct groups_part *part, struct group_state *g)
{
    part->generation = g->generation > part->generation ? g->generation : part->generation;
    list_remove(&g->link);
    map_remove(&part->states_by_name, &g->name_link);
    group_state_free(g);
}

void part_member_refuse(struct groups_part *part, struct membership *m, int code)
{
    if (m->waiting) {
        m->waiting = false;
        broker_conn_reply_error(m->conn, m->correlation, code, error_name(code),
                                part_replica(part));
    }
}

void part_member_leave(struct groups_part *part, struct membership *m)
{
    part_member_refuse(part, m, WEIR_EFENCED);
    list_remove(&m->conn_link);
    membership_leave(m, env_now_ns(part->coordinator->broker->env));
}

static size_t fill_topic(struct groups_part *part, const struct membership *m, uint32_t t,
                         Weir__BrokerGroupTopic *out, uint32_t *partitions, int64_t *offsets)
{
    struct group_state *g = m->group;
    const struct view_group *known = group_view_find(&part->view, g->name);
    weir__broker_group_topic__init(out);
    out->topic = g->topics[t].name;
    out->partitions = partitions;
    out->offsets = offsets;
    for (uint32_t i = 0; i < g->topics[t].n_partitions; i++) {
        if (membership_may_have(m, &g->slots[g->topics[t].first_slot + i])) {
            partitions[out->n_partitions++] = i;
            const struct view_offset *o = part_offset(part, known, g->topics[t].name, i);
            offsets[out->n_offsets++] = o != NULL ? o->offset : -1;
        }
    }
    return out->n_partitions;
}

static void member_answer(struct groups_part *part, struct membership *m)
{
    struct group_state *g = m->group;
    Weir__BrokerGroupAssigned reply = WEIR__BROKER_GROUP_ASSIGNED__INIT;
    Weir__BrokerGroupTopic topics[GROUP_TOPICS_MAX], *list[GROUP_TOPICS_MAX];
    uint32_t *partitions = calloc(g->n_slots + 1, sizeof(*partitions));
    int64_t *offsets = calloc(g->n_slots + 1, sizeof(*offsets));
    size_t used = 0;
    if (partitions == NULL || offsets == NULL) {
        part_member_refuse(part, m, WEIR_EBUSY);
        free(partitions);
        free(offsets);
        return;
    }
    membership_give(m);
    reply.generation = g->generation;
    reply.assigned = list;
    for (uint32_t t = 0; t < g->n_topics; t++) {
        size_t n =
            fill_topic(part, m, t, &topics[reply.n_assigned], partitions + used, offsets + used);
        if (n > 0) {
            list[reply.n_assigned] = &topics[reply.n_assigned];
            reply.n_assigned++;
            used += n;
        }
    }
    m->waiting = false;
    broker_conn_reply(m->conn, BROKER_GROUP_ASSIGNED, m->correlation, &reply.base);
    free(partitions);
    free(offsets);
}

/* A member that started at the committed offset would repeat the transaction's work. */
static void note_pending(const struct groups_part *part, struct group_state *g)
{
    bool has_any = txn_has_pending_offsets(part, g->name);
    for (uint32_t i = 0; i < g->n_slots; i++) {
        struct group_slot *s = &g->slots[i];
        s->is_pending =
            has_any && s->holder == NULL &&
            txn_has_pending_offset(part, g->name, g->topics[s->topic].name, s->partition);
    }
}

void part_state_run(struct groups_part *part, struct group_state *g, uint64_t now_ns)
{
    if (g->n_members == 0) {
        log_info("group_empty", "group=" LOG_Q " generation=%llu", g->name,
                 (unsigned long long)g->generation);
        state_forget(part, g);
        return;
    }
    note_pending(part, g);
    if (group_state_assign(g, now_ns)) {
        log_info("group_assigned", "group=" LOG_Q " members=%u partitions=%u generation=%llu",
                 g->name, g->n_members, g->n_slots, (unsigned long long)g->generation);
    }
    LIST_FOREACH(it, &g->members)
    {
        struct membership *m = list_entry(it, struct membership, link);
        if (m->waiting && (now_ns >= m->wait_until_ns || membership_news(m))) {
            member_answer(part, m);
        }
    }
}

static void expire_members(struct groups_part *part, struct group_state *g, uint64_t now_ns)
{
    LIST_FOREACH_SAFE(it, nx, &g->members)
    {
        struct membership *m = list_entry(it, struct membership, link);
        if (now_ns >= m->deadline_ns) {
            log_warn("group_member_lost", "group=" LOG_Q " member=%s client=\"%s\" peer=%s",
                     g->name, m->id, m->client, m->peer);
            part_member_leave(part, m);
        }
    }
}

void coordinator_conn_closed(struct conn *c)
{
    uint64_t now = env_now_ns(c->broker->env);
    for (struct list *el = list_pop(&c->members); el != NULL; el = list_pop(&c->members)) {
        struct membership *m = list_entry(el, struct membership, conn_link);
        m->conn = NULL;
        m->waiting = false;
        if (m->deadline_ns > now + GROUP_LOST_LINK_NS) {
            m->deadline_ns = now + GROUP_LOST_LINK_NS;
        }
    }
}

/* --- Leadership --- */

static void resign(struct groups_part *part)
{
    while (!list_empty(&part->states)) {
        struct group_state *g = list_entry(part->states.next, struct group_state, link);
        LIST_FOREACH(it, &g->members)
        {
            struct membership *m = list_entry(it, struct membership, link);
            part_member_refuse(part, m, WEIR_ENOTLEADER);
        }
        state_forget(part, g);
    }
    part_classics_drop(part);
    part_managed_drop(part);
    part_txns_drop(part);
    part->term = 0;
}

void part_check_leadership(struct groups_part *part)
{
    bool leads = part_is_led(part);
    uint64_t term = leads ? replica_term(part_replica(part)) : 0;
    if (part->term == term) {
        return;
    }
    resign(part);
    if (leads) {
        part->term = term;
        part->leading_since_ns = env_now_ns(part->coordinator->broker->env);
        part->generation = term << GENERATION_BITS;
        part->expire_at_ns = 0;
    }
}

static bool is_part(const struct coordinator *co, const struct replica *r)
{
    return co != NULL && strcmp(r->topic->name, CONFIG_TOPIC_GROUPS) == 0 &&
           r->partition < co->n_parts;
}

void coordinator_wake(struct coordinator *co, const struct replica *r)
{
    if (is_part(co, r)) {
        part_check_leadership(&co->parts[r->partition]);
        fold_later(&co->parts[r->partition]);
    }
}

void coordinator_forget(struct coordinator *co, const struct replica *r)
{
    if (is_part(co, r) && !co->broker->stopping) {
        part_check_leadership(&co->parts[r->partition]);
        forget_view(&co->parts[r->partition], 0);
    }
}

const struct view_producer *coordinator_known_producer(struct coordinator *co, const char *name)
{
    return group_view_producer(&part_of(co, name)->view, name);
}

/* --- Lifecycle --- */

void coordinator_sweep(struct coordinator *co, uint64_t now_ns)
{
    for (uint32_t i = 0; i < co->n_parts; i++) {
        struct groups_part *part = &co->parts[i];
        struct replica *r = part_replica(part);
        if (r == NULL) {
            continue;
        }
        part_check_leadership(part);
        part_places_sweep(part, now_ns);
        if (part->fold_failed) {
            fold_later(part);
        }
        /* Members start at the newest committed offset, so that has to be folded. */
        bool ready = part->term != 0 && part_ready(part) == 0;
        LIST_FOREACH_SAFE(it, nx, &part->states)
        {
            struct group_state *g = list_entry(it, struct group_state, link);
            expire_members(part, g, now_ns);
            if (ready) {
                part_state_run(part, g, now_ns);
            }
        }
        if (ready) {
            part_classics_sweep(part, now_ns);
            part_managed_sweep(part, now_ns);
            part_expire(part, now_ns);
            part_txns_expire(part);
        }
    }
    txn_metrics_update(co->broker);
}

void coordinator_stop(struct coordinator *co)
{
    for (uint32_t i = 0; co != NULL && i < co->n_parts; i++) {
        part_txns_drop(&co->parts[i]);
    }
}

int coordinator_new(struct broker *b, struct coordinator **ret_coordinator, struct error *err)
{
    struct coordinator *co = calloc(1, sizeof(*co));
    if (co == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the coordinator of groups");
    }
    co->broker = b;
    uint32_t n = coordinator_topic_partitions(co, CONFIG_TOPIC_GROUPS);
    txn_metrics_init(&co->txns, b->metric_labels);
    struct groups_part *parts = n > 0 ? calloc(n, sizeof(*parts)) : NULL;
    co->parts = parts;
    co->n_parts = 0;
    for (uint32_t i = 0; parts != NULL && i < n; i++) {
        struct groups_part *part = &parts[i];
        part->coordinator = co;
        part->index = i;
        group_view_init(&part->view);
        list_init(&part->states);
        list_init(&part->reads);
        list_init(&part->writes);
        part_txns_init(&part->txns);
        part->fold.data = part;
        if (env_timer_init(b->env, &part->fold) != 0) {
            break;
        }
        co->n_parts++;
    }
    if (co->n_parts != n || n == 0) {
        coordinator_free(co);
        return error_set(err, WEIR_ENOMEM, "no memory for the coordinator of groups");
    }
    *ret_coordinator = co;
    return 0;
}

void coordinator_free(struct coordinator *co)
{
    for (uint32_t i = 0; co != NULL && i < co->n_parts; i++) {
        struct groups_part *part = &co->parts[i];
        env_timer_close(&part->fold);
        group_places_close(&part->places);
        while (!list_empty(&part->states)) {
            state_forget(part, list_entry(part->states.next, struct group_state, link));
        }
        part_classics_drop(part);
        part_managed_drop(part);
        group_view_close(&part->view);
    }
    if (co != NULL) {
        free(co->parts);
        free(co);
    }
}
