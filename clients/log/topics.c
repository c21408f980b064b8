/* The client's topics, their partitions and leaders.
 *
 * All metadata has the configured topics. Those that were created at run time are looked up by
 * name: at their first use, and again when a broker reports changes or lacks one of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "base/murmur2.h"
#include "clients/log/client_priv.h"
#include "clients/log/copying.h"
#include "clients/log/created.h"

#define LOOKUP_TOPICS_MAX 128
#define LOOKUP_PAUSE_US   20000U
#define LOOKUP_WAIT_NS    3000000000ULL /* then another broker is asked */

/* --- The table --- */

static struct client_topic *find(const struct weir_client *c, const char *name)
{
    return MAP_GET(&c->topics_by_name, name, struct client_topic, name);
}

struct client_topic *client_topic_get(struct weir_client *c, const char *name)
{
    struct client_topic *t = find(c, name);
    if (t != NULL || c->n_topics == CLIENT_TOPICS_MAX || strlen(name) >= sizeof(t->name)) {
        return t;
    }
    struct client_topic **all = (struct client_topic **)grow(
        (void *)c->topics, c->n_topics, &c->cap_topics, sizeof(struct client_topic *));
    if (all == NULL) {
        return NULL;
    }
    c->topics = all;
    t = calloc(1, sizeof(*t));
    if (t != NULL) {
        t->client = c;
        (void)snprintf(t->name, sizeof(t->name), "%s", name);
        list_init(&t->early);
        list_init(&t->reqs);
        list_init(&t->due_link);
        map_add(&c->topics_by_name, &t->link, map_hash_text(name));
        all[c->n_topics++] = t;
    }
    return t;
}

/* False: no memory; the topic stays as it is. */
static bool enlarge(struct client_topic *t, uint32_t n)
{
    if (n > t->n_allocated) {
        struct client_partition **all = (struct client_partition **)realloc(
            (void *)t->partitions, n * sizeof(struct client_partition *));
        if (all == NULL) {
            return false;
        }
        t->partitions = all;
    }
    for (; t->n_allocated < n; t->n_allocated++) {
        struct client_partition *p = calloc(1, sizeof(*p));
        if (p == NULL) {
            return false;
        }
        producer_partition_init(p, t, t->n_allocated);
        p->shard = shard_of(t->name, p->index, t->client->n_shards);
        t->partitions[p->index] = p;
    }
    t->n_partitions = n > t->n_partitions ? n : t->n_partitions;
    return true;
}

/* A topic of the same name starts with new terms, and knows no producer. */
static void forget_deleted(struct client_topic *t)
{
    uint32_t n = t->n_partitions;
    t->n_partitions = 0;
    t->number = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct client_partition *p = t->partitions[i];
        producer_partition_end(p, WEIR_ENOTFOUND);
        p->leader_id = 0;
        p->term = 0;
        p->n_replicas = 0;
        p->numbering = (struct numbering){.id = -1};
    }
}

static void topic_free(struct client_topic *t)
{
    for (uint32_t k = 0; k < t->n_allocated; k++) {
        free(t->partitions[k]);
    }
    free((void *)t->partitions);
    free(t);
}

void client_topics_free(struct weir_client *c)
{
    map_close(&c->topics_by_name);
    for (unsigned i = 0; i < c->n_topics; i++) {
        topic_free(c->topics[i]);
    }
    free((void *)c->topics);
}

static bool is_awaited(const struct client_topic *t)
{
    return !list_empty(&t->reqs) || !list_empty(&t->early);
}

static bool is_in_use(const struct client_topic *t)
{
    bool is_used =
        t->n_partitions != 0 || t->linger_ms != 0 || is_awaited(t) || !list_empty(&t->due_link);
    for (uint32_t k = 0; !is_used && k < t->n_allocated; k++) {
        is_used = t->partitions[k]->trim.active || !list_empty(&t->partitions[k]->dirty_link);
    }
    return is_used;
}

void client_drop_deleted_topics(struct weir_client *c)
{
    unsigned kept = 0;
    if (!list_empty(&c->offsets_reqs)) {
        return; /* they point to their topics */
    }
    for (unsigned i = 0; i < c->n_topics; i++) {
        struct client_topic *t = c->topics[i];
        if (is_in_use(t)) {
            c->topics[kept++] = t;
        } else {
            map_remove(&c->topics_by_name, &t->link);
            topic_free(t);
        }
    }
    c->n_topics = kept;
}

/* --- Leaders and replicas --- */

static void set_leader(struct client_partition *p, uint32_t leader_id, uint64_t term)
{
    /* A term has one leader. Reports without a leader are ignored even with a higher term: a
     * candidate that is cut off from the others would hide their leader. */
    if (leader_id == 0 || term < p->term || (term == p->term && leader_id == p->leader_id)) {
        return;
    }
    bool moved = leader_id != p->leader_id;
    p->term = term;
    p->leader_id = leader_id;
    p->retry_at_ns = 0;
    p->failures = 0;
    if (moved) {
        producer_leader_moved(p);
    }
    producer_pump(p);
}

/* NULL: unknown. */
static struct client_partition *find_partition(const struct weir_client *c, const char *topic,
                                               uint32_t partition)
{
    const struct client_topic *t = find(c, topic);
    return t != NULL && partition < t->n_partitions ? t->partitions[partition] : NULL;
}

struct client_partition *client_groups_partition(const struct weir_client *c, const char *name)
{
    const struct client_topic *t = find(c, CONFIG_TOPIC_GROUPS);
    if (t == NULL || t->n_partitions == 0) {
        return NULL;
    }
    return t->partitions[murmur2_partition(name, strlen(name), t->n_partitions)];
}

void client_leader_changed(struct weir_client *c, const char *topic, uint32_t partition,
                           uint32_t leader_id, uint64_t term)
{
    struct client_partition *p = find_partition(c, topic, partition);
    /* A refusal does not tell which topic of this name it means. */
    if (p != NULL && !client_topic_doubt(p->topic)) {
        set_leader(p, leader_id, term);
    }
}

void client_topics_learn_leader(struct weir_client *c, const Weir__BrokerLeader *l)
{
    struct client_partition *p = find_partition(c, l->topic, l->partition);
    if (p != NULL && p->topic->number == l->number) {
        set_leader(p, l->leader_id, l->term);
    }
}

/* Takes ids up to a 0, or all. Returns their number. */
static size_t set_replicas(struct client_partition *p, const uint32_t *ids, size_t n_max)
{
    size_t n = 0;
    p->n_replicas = 0;
    for (; n < n_max && ids[n] != 0; n++) {
        if (n < CLIENT_REPLICAS_MAX) {
            p->replicas[p->n_replicas++] = ids[n];
        }
    }
    return n;
}

static void learn_configured(struct weir_client *c, const char *name, uint32_t partitions)
{
    struct client_topic *t = client_topic_get(c, name);
    if (t != NULL && t->n_partitions == 0 && partitions <= CLIENT_PARTITIONS_MAX) {
        (void)enlarge(t, partitions); /* else with the next metadata */
    }
}

void client_topics_learn(struct weir_client *c, const Weir__BrokerMetadata *m, bool is_newest)
{
    for (size_t i = 0; i < m->n_topics; i++) {
        learn_configured(c, m->topics[i]->name, m->topics[i]->partitions);
    }
    if (m->coordinators != 0) {
        learn_configured(c, CONFIG_TOPIC_GROUPS, m->coordinators);
    }
    for (size_t i = 0; i < m->n_leaders; i++) {
        const Weir__BrokerLeader *l = m->leaders[i];
        struct client_partition *p = find_partition(c, l->topic, l->partition);
        if (p != NULL && is_newest && p->topic->number == 0) {
            (void)set_replicas(p, l->replicas, l->n_replicas);
        }
        client_topics_learn_leader(c, l);
    }
    if (m->ask_again) {
        client_topics_doubt(c);
    }
}

/* --- Requests that wait for a topic --- */

static void complete_reqs(struct list *from, int status, uint32_t n_partitions)
{
    struct list reqs;
    list_init(&reqs);
    list_move_all(&reqs, from);
    for (struct list *el = list_pop(&reqs); el != NULL; el = list_pop(&reqs)) {
        struct weir_topic_req *req = list_entry(el, struct weir_topic_req, link);
        req->cb(req, status, n_partitions);
    }
}

static void settle(struct client_topic *t)
{
    if (t->n_partitions != 0) {
        producer_topic_known(t);
        complete_reqs(&t->reqs, 0, t->n_partitions);
    } else if (is_awaited(t) && client_topic_is_missing(t)) {
        producer_topic_failed(t, WEIR_ENOTFOUND);
        complete_reqs(&t->reqs, WEIR_ENOTFOUND, 0);
    }
}

void weir_topic(struct weir_client *c, const char *topic, struct weir_topic_req *req,
                weir_topic_cb cb)
{
    struct client_topic *t = client_topic_get(c, topic);
    req->cb = cb;
    req->priv[0] = env_now_ns(c->env) + (uint64_t)c->options.timeout_ms * 1000000U;
    list_push_back(t != NULL ? &t->reqs : &c->impossible, &req->link);
    client_flush_soon(c);
    client_tick_within(c, CLIENT_SWEEP_US);
}

uint32_t weir_partition_for_key(const void *key, size_t len, uint32_t n_partitions)
{
    return murmur2_partition(key, len, n_partitions);
}

/* --- Lookups --- */

static void look_up(struct client_topic *t)
{
    struct weir_client *c = t->client;
    if (list_empty(&t->due_link)) {
        list_push_back(&c->lookup.due, &t->due_link);
        client_tick_within(c, 0);
    }
}

bool client_topic_is_created(struct weir_client *client, const char *name)
{
    const struct client_topic *t = find(client, name);
    return t != NULL && t->number != 0;
}

static bool has_site(struct weir_client *c)
{
    const struct client_topic *t = find(c, "accounts");
    return t != NULL && t->n_partitions > 0 && t->number == 0;
}

bool client_topic_is_missing(struct client_topic *t)
{
    if (!t->client->informed) {
        return false;
    }
    /* A running cluster may lack these, and nobody can create them. */
    if (t->is_missing || (config_is_late_topic(t->name) && has_site(t->client)) ||
        strcmp(t->name, CONFIG_TOPIC_GROUPS) == 0) {
        return true;
    }
    look_up(t);
    return false;
}

bool client_partition_is_missing(struct client_topic *t, uint32_t partition, uint64_t since)
{
    if (partition < t->n_partitions) {
        return false;
    }
    if (t->n_partitions == 0) {
        return client_topic_is_missing(t);
    }
    if (t->number == 0 || t->looked_up > since) {
        return true;
    }
    look_up(t);
    return false;
}

bool client_knows_partition(struct weir_client *c, const char *topic, uint32_t partition)
{
    struct client_topic *t = client_topic_get(c, topic);
    bool is_known = t != NULL && partition < t->n_partitions;
    if (t != NULL && !is_known) {
        look_up(t);
    }
    return is_known;
}

bool client_topic_doubt(struct client_topic *t)
{
    if (t->number != 0) {
        t->is_due_again = true;
        look_up(t);
    }
    return t->number != 0;
}

void client_topics_doubt(struct weir_client *c)
{
    for (unsigned i = 0; i < c->n_topics; i++) {
        (void)client_topic_doubt(c->topics[i]);
    }
}

/* False: no memory. */
static bool learn_created(struct client_topic *t, const Weir__BrokerTopic *m)
{
    size_t at = 0;
    if (t->number != m->number) {
        forget_deleted(t);
    }
    t->number = m->number;
    t->batch_bytes_max = 0; /* its settings may have changed */
    if (m->partitions > CLIENT_PARTITIONS_MAX || !enlarge(t, m->partitions)) {
        return false;
    }
    for (uint32_t i = 0; i < t->n_partitions && i < m->n_leader_ids && i < m->n_terms; i++) {
        if (at < m->n_replicas) {
            at += set_replicas(t->partitions[i], m->replicas + at, m->n_replicas - at) + 1;
        }
        set_leader(t->partitions[i], m->leader_ids[i], m->terms[i]);
    }
    return true;
}

static const Weir__BrokerTopic *described(const Weir__BrokerMetadata *m, const char *name)
{
    for (size_t i = 0; i < m->n_topics; i++) {
        if (strcmp(m->topics[i]->name, name) == 0) {
            return m->topics[i];
        }
    }
    return NULL;
}

/* False: it must be asked for again. */
static bool learn_asked(struct client_topic *t, const Weir__BrokerMetadata *m)
{
    const Weir__BrokerTopic *found = described(m, t->name);
    if (t->n_partitions != 0 && t->number == 0) {
        return true; /* a configured one, after all */
    }
    if (m->meta_offset < t->meta_offset) {
        return false;
    }
    t->meta_offset = m->meta_offset;
    t->looked_up = t->client->lookup.n_sent;
    if (found != NULL) {
        return learn_created(t, found);
    }
    forget_deleted(t);
    t->is_missing = true;
    return true;
}

static void ask_elsewhere(struct lookup *lookup)
{
    list_move_all(&lookup->due, &lookup->asked);
    lookup->turn++;
}

static void on_looked_up(struct broker_request *req, int status, const struct frame *reply,
                         const ProtobufCMessage *head)
{
    struct weir_client *c = req->data;
    struct lookup *lookup = &c->lookup;
    struct client_topic *asked[LOOKUP_TOPICS_MAX];
    unsigned n = 0;
    (void)reply;
    lookup->next_ns = env_now_ns(c->env) + LOOKUP_PAUSE_US * 1000ULL;
    client_tick_within(c, LOOKUP_PAUSE_US);
    if (status != 0 || c->closing) {
        ask_elsewhere(lookup);
        return;
    }
    for (struct list *el = list_pop(&lookup->asked); el != NULL; el = list_pop(&lookup->asked)) {
        struct client_topic *t = asked[n++] = list_entry(el, struct client_topic, due_link);
        bool is_learned = learn_asked(t, (const Weir__BrokerMetadata *)head);
        if (!is_learned || (t->is_due_again && !t->is_missing)) {
            look_up(t);
        }
        settle(t);
    }
    lookup->turn++; /* a broker that is cut off must not stay the only source */
    client_kick(c);
    for (unsigned i = 0; i < n; i++) {
        asked[i]->is_missing = false;
    }
}

/* Of a first shard: only their offsets in `meta` can be compared. NULL: none is ready. */
static struct client_broker *next_broker(struct weir_client *c)
{
    for (unsigned i = 0; i < c->n_brokers; i++) {
        unsigned at = (c->lookup.turn + i) % c->n_brokers;
        if (c->brokers[at]->ready && c->brokers[at]->shard == 0) {
            c->lookup.turn = at;
            return c->brokers[at];
        }
    }
    return NULL;
}

static void send_lookup(struct weir_client *c, uint64_t now_ns)
{
    struct lookup *lookup = &c->lookup;
    Weir__BrokerMetadataRequest m = WEIR__BROKER_METADATA_REQUEST__INIT;
    char *names[LOOKUP_TOPICS_MAX];
    struct client_broker *broker = next_broker(c);
    if (broker == NULL) {
        return;
    }
    while (m.n_topics < LOOKUP_TOPICS_MAX && !list_empty(&lookup->due)) {
        struct client_topic *t = list_entry(list_pop(&lookup->due), struct client_topic, due_link);
        list_push_back(&lookup->asked, &t->due_link);
        t->is_due_again = false;
        names[m.n_topics++] = t->name;
    }
    m.topics = names;
    lookup->request.data = c;
    if (broker_link_request(broker->link, BROKER_METADATA_REQUEST, &m.base, NULL, 0,
                            BROKER_METADATA, &lookup->request, on_looked_up) != 0) {
        ask_elsewhere(lookup);
        return;
    }
    lookup->n_sent++;
    lookup->next_ns = now_ns + LOOKUP_WAIT_NS;
}

static void cancel_lookup(struct lookup *lookup)
{
    if (lookup->request.active) {
        broker_request_cancel(&lookup->request);
        ask_elsewhere(lookup);
    }
}

/* --- The client's turns --- */

void client_topics_settle(struct weir_client *c)
{
    complete_reqs(&c->impossible, WEIR_ENOTFOUND, 0);
    for (unsigned i = 0; i < c->n_topics; i++) {
        settle(c->topics[i]);
    }
}

static void sweep_reqs(struct client_topic *t, uint64_t now_ns)
{
    const struct error *refusal = client_refusal(t->client);
    if (refusal != NULL) {
        complete_reqs(&t->reqs, refusal->code, 0);
        return;
    }
    LIST_FOREACH_SAFE(it, nx, &t->reqs)
    {
        struct weir_topic_req *req = list_entry(it, struct weir_topic_req, link);
        if (now_ns >= req->priv[0]) {
            list_remove(&req->link);
            req->cb(req, WEIR_ETIMEOUT, 0);
            break; /* the callback may have changed the list; the rest at the next sweep */
        }
    }
}

bool client_topics_sweep(struct weir_client *c, uint64_t now_ns)
{
    struct lookup *lookup = &c->lookup;
    bool is_waiting = false;
    for (unsigned i = 0; i < c->n_topics; i++) {
        sweep_reqs(c->topics[i], now_ns);
        is_waiting |= is_awaited(c->topics[i]);
    }
    if (now_ns >= lookup->next_ns) {
        cancel_lookup(lookup);
    }
    if (now_ns >= lookup->next_ns && !lookup->request.active && !list_empty(&lookup->due) &&
        !c->closing) {
        send_lookup(c, now_ns);
    }
    return is_waiting || lookup->request.active || !list_empty(&lookup->due);
}

void client_topics_close(struct weir_client *c)
{
    cancel_lookup(&c->lookup);
    for (unsigned i = 0; i < c->n_topics; i++) {
        complete_reqs(&c->topics[i]->reqs, WEIR_ECLOSED, 0);
    }
    complete_reqs(&c->impossible, WEIR_ECLOSED, 0);
}
