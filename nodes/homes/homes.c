#include "nodes/homes/homes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/fault.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/homes/priv.h"
#include "nodes/homes/refusal.h"

METRIC_STATIC(gauge, served_gauge, "weir_homes_served",
              "Partitions that this node serves as a home, the directory included.");
METRIC_STATIC(gauge, moving_gauge, "weir_homes_moving", "Partitions whose homes move.");
METRIC_STATIC(gauge, short_gauge, "weir_homes_short", "Partitions of which a home is down.");
METRIC_STATIC(gauge, unserved_gauge, "weir_homes_unserved",
              "Partitions of which all homes are down.");
METRIC_STATIC(gauge, fronts_gauge, "weir_homes_front_nodes", "Front nodes of a divided cluster.");

static uint32_t self_id(const struct homes *h)
{
    return h->self.front.node.id;
}

/* The table in force. NULL: none. */
static const struct home_table *table_of(const struct homes *h)
{
    if (homes_are_divided(h)) {
        return h->table;
    }
    return h != NULL && h->is_known ? h->derived : NULL;
}

/* NULL: no such partition. */
static const struct home_partition *partition_of(const struct homes *h, uint32_t partition)
{
    const struct home_table *table = table_of(h);
    if (table == NULL) {
        return NULL;
    }
    if (partition == HOMES_DIRECTORY) {
        return &table->partitions[table->n_partitions];
    }
    return partition < table->n_partitions ? &table->partitions[partition] : NULL;
}

/* Also a member with only the log. NULL: none, or removed. */
static const struct home_front *node_at(const struct homes *h, uint32_t slot)
{
    const struct home_front *node = slot < homes_fronts(h) ? table_of(h)->fronts[slot] : NULL;
    return node != NULL && node->state != FRONT_REMOVED ? node : NULL;
}

static bool is_live(const struct homes *h, uint32_t id)
{
    const struct front_node *front = homes_front(h, id);
    return id == self_id(h) || (front != NULL && front->is_live);
}

/* --- Changes --- */

static void on_notify(struct env_defer *defer)
{
    struct homes *h = defer->data;
    struct list waiting;
    list_init(&waiting);
    list_move_all(&waiting, &h->listeners);
    for (struct list *link = list_pop(&waiting); link != NULL; link = list_pop(&waiting)) {
        const struct homes_listener *listener = list_entry(link, struct homes_listener, link);
        list_push_back(&h->listeners, link);
        listener->changed(listener->data);
    }
}

static void notify(struct homes *h)
{
    h->notify.data = h;
    env_defer(h->env, &h->notify, on_notify);
}

static void count_partitions(const struct homes *h)
{
    int64_t served = 0;
    int64_t moving = 0;
    int64_t n_short = 0;
    int64_t unserved = 0;
    for (uint32_t i = 0; i < home_table_size(h->table); i++) {
        const struct home_partition *partition = &h->table->partitions[i];
        unsigned wanted = 0;
        unsigned live = 0;
        for (unsigned k = 0; k < partition->n_places; k++) {
            const struct home_place *place = &partition->places[k];
            bool serves = place->state != HOME_JOINING;
            wanted += place->state != HOME_LEAVING;
            live += serves && is_live(h, place->id);
            served += serves && place->id == self_id(h);
        }
        moving += home_partition_moves(partition);
        n_short += live < wanted;
        unserved += live == 0;
    }
    metric_set(served_gauge, served);
    metric_set(moving_gauge, moving);
    metric_set(short_gauge, n_short);
    metric_set(unserved_gauge, unserved);
}

static void count_fronts(struct homes *h)
{
    int64_t n = 0;
    uint32_t rules = UINT32_MAX;
    for (uint32_t slot = 0; slot < homes_fronts(h); slot++) {
        if (node_at(h, slot) != NULL) {
            rules = MIN(rules, node_at(h, slot)->rules);
            n++;
        }
    }
    h->rules_known = n > 0 ? rules : 0;
    metric_set(fronts_gauge, homes_are_divided(h) ? n : 0);
}

void homes_changed(struct homes *h)
{
    unsigned n_places = home_table_places_of(h->table, self_id(h));
    if (n_places != h->n_places) {
        log_info("homes_changed", "partitions=%u of=%u", n_places, home_table_size(h->table));
    }
    if (n_places < h->n_places) {
        h->left_ns = env_now_ns(h->env);
    }
    h->n_places = n_places;
    for (uint32_t p = 0; fault_on("former_home_answers") && p < h->table->n_partitions; p++) {
        h->has_served[p] = h->has_served[p] || homes_serves(h, p);
    }
    if (homes_are_divided(h) && h->self.front.node.no_log) {
        client_be_one_of_many(h->client);
    }
    count_partitions(h);
    count_fronts(h);
    notify(h);
}

void homes_listen(struct homes *h, struct homes_listener *listener)
{
    list_init(&listener->link);
    if (h != NULL) {
        list_push_back(&h->listeners, &listener->link);
    }
}

void homes_unlisten(struct homes_listener *listener)
{
    list_remove(&listener->link);
}

/* --- Start and end --- */

struct homes *homes_new_detached(struct env *env, const struct config *config,
                                 const struct config_node *self)
{
    struct homes *h = calloc(1, sizeof(*h));
    if (h == NULL) {
        return NULL;
    }
    h->env = env;
    h->config = config;
    h->is_known = true;
    list_init(&h->listeners);
    h->self.front = (struct front_node){.node = *self, .roles = config->roles};
    h->self.may_be_home = config->node_home != 0 && (config->roles & HOME_ROLES) == HOME_ROLES;
    (void)snprintf(h->self.front.zone, sizeof(h->self.front.zone), "%s", config->node_zone);
    h->table = home_table_new();
    h->derived = home_table_new();
    if (h->table == NULL || h->derived == NULL || homes_derive(h) != 0) {
        homes_free(h);
        return NULL;
    }
    return h;
}

int homes_new(struct env *env, const struct config *config, struct weir_client *client,
              struct homes **ret_homes, struct error *err)
{
    struct homes *h = homes_new_detached(env, config, config_self(config));
    if (h == NULL || homes_report_start(h, client) != 0) {
        homes_free(h);
        return error_set(err, WEIR_ENOMEM, "homes: out of memory");
    }
    homes_changed(h);
    *ret_homes = h;
    return 0;
}

uint64_t homes_cluster_id(const struct homes *h)
{
    return h->cluster_id;
}

void homes_free(struct homes *h)
{
    if (h != NULL) {
        homes_report_stop(h);
        env_defer_cancel(&h->notify);
        home_table_free(h->table);
        home_table_free(h->derived);
        free(h);
    }
}

/* --- The cluster --- */

bool homes_are_known(const struct homes *h)
{
    return h == NULL || h->is_known;
}

bool homes_are_divided(const struct homes *h)
{
    return h != NULL && h->table->n_partitions > 0;
}

uint32_t homes_partitions(const struct homes *h)
{
    return homes_are_divided(h) ? h->table->n_partitions : 1;
}

uint32_t homes_partition(const struct homes *h, const char *channel)
{
    return weir_partition_for_key(channel, strlen(channel), homes_partitions(h));
}

bool homes_covers(const struct homes *h, uint32_t partition, uint32_t topic_partitions, uint32_t q)
{
    uint32_t fewer = MIN(homes_partitions(h), topic_partitions);
    return q < topic_partitions && partition % fewer == q % fewer;
}

const char *homes_refusal(const struct homes *h)
{
    const struct home_front *own = h != NULL ? home_table_front(h->table, self_id(h)) : NULL;
    if (own != NULL && own->state == FRONT_REMOVED) {
        return "the cluster has removed this node: stop it, or give it a new id";
    }
    /* A cluster that is not divided needs no reports. */
    bool needs_reports = homes_are_divided(h) || !homes_are_known(h);
    return needs_reports && h->refusal[0] != '\0' ? h->refusal : NULL;
}

bool homes_have_left(const struct homes *h)
{
    const struct home_front *own = h != NULL ? home_table_front(h->table, self_id(h)) : NULL;
    return own != NULL && own->state == FRONT_DRAINING &&
           home_table_places_of(h->table, self_id(h)) == 0;
}

/* --- This node --- */

enum home_state homes_state(const struct homes *h, uint32_t partition)
{
    if (h == NULL) {
        return HOME_SERVING;
    }
    const struct home_partition *of = partition_of(h, partition);
    const struct home_place *place = of != NULL ? home_partition_place(of, self_id(h)) : NULL;
    return place != NULL ? place->state : HOME_NONE;
}

bool homes_serves(const struct homes *h, uint32_t partition)
{
    enum home_state state = homes_state(h, partition);
    return state == HOME_SERVING || state == HOME_LEAVING;
}

bool homes_serves_channel(const struct homes *h, const char *channel)
{
    if (!homes_are_divided(h)) {
        return homes_are_known(h);
    }
    uint32_t partition = homes_partition(h, channel);
    if (fault_on("former_home_answers") && h->has_served[partition]) {
        return true;
    }
    return homes_serves(h, partition);
}

uint32_t homes_rank(const struct homes *h, uint32_t partition, uint64_t turn)
{
    const struct home_partition *of = partition_of(h, partition);
    uint32_t n = 0;
    uint32_t own = UINT32_MAX;
    for (unsigned i = 0; of != NULL && i < of->n_places; i++) {
        if (of->places[i].state != HOME_JOINING && is_live(h, of->places[i].id)) {
            own = of->places[i].id == self_id(h) ? n : own;
            n++;
        }
    }
    return own < n ? (own + n - (uint32_t)(turn % n)) % n : n;
}

uint64_t homes_epoch(const struct homes *h, uint32_t partition)
{
    const struct home_partition *of = partition_of(h, partition);
    return of != NULL ? of->epoch : 0;
}

void homes_report_ready(struct homes *h, uint32_t partition, enum home_duty duty, uint64_t epoch)
{
    const struct home_partition *of = partition_of(h, partition);
    if (of == NULL || epoch != of->epoch || h->ready_epochs[of->index][duty] == epoch) {
        return;
    }
    h->ready_epochs[of->index][duty] = epoch;
    if (home_partition_place(of, self_id(h)) != NULL && home_partition_moves(of)) {
        homes_report_soon(h);
    }
}

void homes_report_kept(struct homes *h, uint32_t n_partitions)
{
    if (h != NULL) {
        h->kept = n_partitions;
    }
}

void homes_report_rules(struct homes *h, uint32_t newest, bool may_divide)
{
    if (h != NULL && (h->self.rules != newest || h->may_divide != may_divide)) {
        h->self.rules = newest;
        h->may_divide = may_divide;
        homes_report_soon(h);
        homes_follow_members(h);
    }
}

/* --- Other nodes --- */

/* Rendezvous hashing within each class of nodes; the lowest comes first. */
static uint64_t route_cost(const struct homes *h, const struct home_place *place, uint32_t key_hash)
{
    uint64_t mixed = ((uint64_t)key_hash << 32 | place->id) * UINT64_C(0x9e3779b97f4a7c15);
    mixed = (mixed ^ mixed >> 32) * UINT64_C(0xd6e8feb86659fd93);
    return (uint64_t)!is_live(h, place->id) << 33 | (uint64_t)(place->state == HOME_LEAVING) << 32 |
           mixed >> 32;
}

void homes_route(const struct homes *h, uint32_t partition, const char *key, struct home_list *ret)
{
    const struct home_partition *of = partition_of(h, partition);
    uint64_t costs[HOMES_LIST_MAX];
    ret->n = 0;
    if (of == NULL) {
        return;
    }
    uint32_t key_hash = key != NULL ? crc32c(0, key, strlen(key)) : self_id(h);
    for (unsigned i = 0; i < of->n_places; i++) {
        const struct home_place *place = &of->places[i];
        const struct front_node *front = homes_front(h, place->id);
        if (front == NULL || place->state == HOME_JOINING || place->id == self_id(h)) {
            continue;
        }
        uint64_t cost = route_cost(h, place, key_hash);
        unsigned at = ret->n++;
        for (; at > 0 && costs[at - 1] > cost; at--) {
            costs[at] = costs[at - 1];
            ret->at[at] = ret->at[at - 1];
        }
        costs[at] = cost;
        ret->at[at] = &front->node;
    }
}

static void list_homes(const struct homes *h, uint32_t partition, bool with_leaving,
                       struct home_list *ret)
{
    const struct home_partition *of = partition_of(h, partition);
    ret->n = 0;
    for (unsigned i = 0; of != NULL && i < of->n_places; i++) {
        const struct front_node *front = homes_front(h, of->places[i].id);
        if (front != NULL && (with_leaving || of->places[i].state != HOME_LEAVING)) {
            ret->at[ret->n++] = &front->node;
        }
    }
}

void homes_targets(const struct homes *h, uint32_t partition, struct home_list *ret)
{
    list_homes(h, partition, false, ret);
}

void homes_holders(const struct homes *h, uint32_t partition, struct home_list *ret)
{
    list_homes(h, partition, true, ret);
}

static const struct front_node *as_front(const struct home_front *node)
{
    if (node == NULL || node->state == FRONT_REMOVED || node->front.roles == CONFIG_ROLE_LOG) {
        return NULL;
    }
    return &node->front;
}

uint32_t homes_fronts(const struct homes *h)
{
    const struct home_table *table = table_of(h);
    return table != NULL ? table->n_slots : 0;
}

const struct front_node *homes_front_at(const struct homes *h, uint32_t index)
{
    return as_front(node_at(h, index));
}

const struct front_node *homes_front(const struct homes *h, uint32_t node_id)
{
    return as_front(home_table_front(table_of(h), node_id));
}

const struct front_node *homes_front_named(const struct homes *h, const char *name)
{
    return as_front(home_table_named(table_of(h), name));
}

uint32_t homes_rules_known(const struct homes *h)
{
    return h != NULL ? h->rules_known : 0;
}

const char *homes_front_below(const struct homes *h, uint32_t level)
{
    for (uint32_t slot = 0; slot < homes_fronts(h); slot++) {
        const struct home_front *node = node_at(h, slot);
        if (node != NULL && node->rules < level) {
            return node->front.node.name;
        }
    }
    return NULL;
}

/* Every partition has as many homes as the directory. A member that has never answered is taken to
 * be like those that have. */
bool homes_is_alone(const struct homes *h)
{
    const struct home_partition *directory = partition_of(h, HOMES_DIRECTORY);
    bool has_answer = false;
    for (uint32_t slot = 0; directory != NULL && slot < homes_fronts(h); slot++) {
        const struct home_front *node = node_at(h, slot);
        if (node == NULL || node->front.node.id == self_id(h) || node->rules == 0) {
            continue;
        }
        if (home_partition_place(directory, node->front.node.id) != NULL) {
            return false;
        }
        has_answer = true;
    }
    return has_answer || (directory != NULL && directory->n_places == 1);
}
