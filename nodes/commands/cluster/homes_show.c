/* weir cluster homes, and the part of `weir cluster status` that is about homes. */
#include <string.h>

#include "clients/cli/json.h"
#include "clients/log/weir_log.h"
#include "net/json/grow.h"
#include "nodes/commands/cluster/homes.h"

#define LINES_MAX 32 /* of nodes or of partitions, in a summary */

static const char *const state_names[] = {
    [HOME_JOINING] = "joining", [HOME_SERVING] = "serving", [HOME_LEAVING] = "leaving"};

/* NULL: the slot has none. */
static const struct home_front *front_at(const struct home_table *table, uint32_t slot)
{
    const struct home_front *front = table->fronts[slot];
    return front != NULL && front->state != FRONT_REMOVED ? front : NULL;
}

static const char *name_of(const struct home_table *table, uint32_t id)
{
    const struct home_front *front = home_table_front(table, id);
    return front != NULL ? front->front.node.name : "?";
}

static bool is_up(const struct home_table *table, uint32_t id)
{
    const struct home_front *front = home_table_front(table, id);
    return front != NULL && front->state != FRONT_REMOVED && front->front.is_live;
}

static unsigned count_servers(const struct home_table *table, const struct home_partition *p)
{
    unsigned n = 0;
    for (unsigned i = 0; i < p->n_places; i++) {
        n += p->places[i].state != HOME_JOINING && is_up(table, p->places[i].id);
    }
    return n;
}

static bool is_listed(const uint32_t *list, size_t n, uint32_t value)
{
    for (size_t i = 0; i < n; i++) {
        if (list[i] == value) {
            return true;
        }
    }
    return false;
}

static bool is_full(const struct cluster_homes *homes, const struct home_front *front)
{
    return is_listed(homes->reply->full, homes->reply->n_full, front->front.node.id);
}

bool cluster_homes_keeps_media(const struct cluster_homes *homes, uint32_t id)
{
    return homes->reply != NULL && is_listed(homes->reply->keeping, homes->reply->n_keeping, id);
}

bool cluster_homes_are_well(const struct cluster_homes *homes)
{
    for (uint32_t i = 0; i < home_table_size(homes->table); i++) {
        if (count_servers(homes->table, &homes->table->partitions[i]) == 0) {
            return false;
        }
    }
    return homes->reply == NULL || (homes->reply->n_down == 0 && homes->reply->n_too_old == 0 &&
                                    homes->reply->n_without_space == 0);
}

/* --- As JSON --- */

static json_t *names_json(const struct home_table *table, const struct home_partition *p,
                          enum home_state state)
{
    json_t *names = json_array();
    for (unsigned i = 0; i < p->n_places; i++) {
        if (p->places[i].state == state) {
            names = json_with_element(names, json_string(name_of(table, p->places[i].id)));
        }
    }
    return names;
}

static json_t *partition_json(const struct home_table *table, uint32_t index)
{
    const struct home_partition *p = &table->partitions[index];
    return json_pack("{s:o*, s:I, s:o, s:o, s:o, s:i}", "partition",
                     index < table->n_partitions ? json_integer(index) : NULL, "epoch",
                     (json_int_t)p->epoch, "serving", names_json(table, p, HOME_SERVING), "joining",
                     names_json(table, p, HOME_JOINING), "leaving",
                     names_json(table, p, HOME_LEAVING), "up", (int)count_servers(table, p));
}

static json_t *front_json(const struct cluster_homes *homes, const struct home_front *front)
{
    const struct config_node *node = &front->front.node;
    return json_pack("{s:s, s:I, s:s?, s:s, s:b, s:b, s:b, s:b, s:i, s:b}", "name", node->name,
                     "id", (json_int_t)node->id, "zone", front->front.zone, "http",
                     ADDRESS_TEXT(node->http.host, node->http.port), "up", front->front.is_live,
                     "log", !node->no_log, "may_be_home", front->may_be_home, "draining",
                     front->state == FRONT_DRAINING, "partitions",
                     (int)home_table_places_of(homes->table, node->id), "full",
                     is_full(homes, front));
}

json_t *cluster_homes_json(const struct cluster_homes *homes)
{
    const struct home_table *table = homes->table;
    if (home_table_size(table) == 0) {
        return json_null();
    }
    json_t *nodes = json_array();
    json_t *partitions = json_array();
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        if (front_at(table, slot) != NULL) {
            nodes = json_with_element(nodes, front_json(homes, table->fronts[slot]));
        }
    }
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        partitions = json_with_element(partitions, partition_json(table, i));
    }
    json_t *too_old = json_array();
    for (size_t i = 0; i < homes->reply->n_too_old; i++) {
        too_old = json_with_element(too_old, json_string(homes->reply->too_old[i]));
    }
    json_t *without_space = json_array();
    for (size_t i = 0; i < homes->reply->n_without_space; i++) {
        without_space =
            json_with_element(without_space, json_integer(homes->reply->without_space[i]));
    }
    return json_pack("{s:b, s:b, s:o, s:o, s:o, s:o, s:o}", "divided", true, "settled",
                     homes->reply->is_settled, "too_old", too_old, "nodes", nodes, "partitions",
                     partitions, "directory", partition_json(table, table->n_partitions),
                     "without_space", without_space);
}

/* --- As text --- */

static void print_partition(const struct home_table *table, uint32_t index)
{
    const struct home_partition *p = &table->partitions[index];
    if (index < table->n_partitions) {
        printf("homes of %-10u", index);
    } else {
        printf("homes of %-10s", "directory");
    }
    for (unsigned i = 0; i < p->n_places; i++) {
        const struct home_place *place = &p->places[i];
        printf("  %s", name_of(table, place->id));
        if (place->state != HOME_SERVING) {
            printf(" (%s)", state_names[place->state]);
        }
        printf("%s%s", place->lacks_media ? " (without media)" : "",
               is_up(table, place->id) ? "" : " (DOWN)");
    }
    printf("%s\n", count_servers(table, p) == 0 ? "  NO HOME SERVES" : "");
}

static void print_front(const struct cluster_homes *homes, const struct home_front *front)
{
    const struct config_node *node = &front->front.node;
    printf("%-8s %-22s %-7s zone %s  ", node->name, ADDRESS_TEXT(node->http.host, node->http.port),
           front->front.is_live ? "up" : "down", front->front.zone);
    unsigned n = home_table_places_of(homes->table, node->id);
    if (n > 0 || front->may_be_home) {
        printf("home of %u", n);
    } else {
        printf("never a home");
    }
    printf("%s%s%s\n", front->state == FRONT_DRAINING ? "  draining" : "",
           cluster_homes_keeps_media(homes, node->id) ? ", may keep media" : "",
           is_full(homes, front) ? "  DISK FULL" : "");
}

/* At the zone's first node; false at its others. */
static bool print_zone(const struct home_table *table, uint32_t first, bool is_shown)
{
    const char *zone = table->fronts[first]->front.zone;
    unsigned n = 0;
    unsigned up = 0;
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = front_at(table, slot);
        if (front == NULL || strcmp(front->front.zone, zone) != 0) {
            continue;
        }
        if (slot < first) {
            return false;
        }
        n++;
        up += front->front.is_live;
    }
    if (is_shown) {
        printf("zone %-14s %u of %u front nodes up\n", zone, up, n);
    }
    return true;
}

static void print_omitted(unsigned n, const char *what)
{
    if (n > LINES_MAX) {
        printf("and %u more %s: see `weir cluster homes`\n", n - LINES_MAX, what);
    }
}

static void print_fronts(const struct cluster_homes *homes, bool in_full)
{
    const struct home_table *table = homes->table;
    unsigned n_zones = 0;
    unsigned n_unusual = 0;
    for (uint32_t slot = 0; slot < table->n_slots && !in_full; slot++) {
        n_zones += front_at(table, slot) != NULL && print_zone(table, slot, n_zones < LINES_MAX);
    }
    print_omitted(n_zones, "zones");
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = front_at(table, slot);
        if (front == NULL) {
            continue;
        }
        bool is_unusual =
            !front->front.is_live || front->state != FRONT_ACTIVE || is_full(homes, front);
        if (in_full || (is_unusual && n_unusual++ < LINES_MAX)) {
            print_front(homes, front);
        }
    }
    print_omitted(n_unusual, "nodes that are down, draining or full");
}

size_t cluster_homes_count_too_old(const struct cluster_homes *homes)
{
    return homes->reply != NULL ? homes->reply->n_too_old : 0;
}

static void print_too_old(const struct cluster_homes *homes)
{
    for (size_t i = 0; i < cluster_homes_count_too_old(homes); i++) {
        printf("%-8s TOO OLD: %s\n", homes->reply->too_old[i], CLUSTER_TOO_OLD);
    }
}

/* Without `in_full`, a large cluster shows only its zones and what is not at rest. */
static void print_table(const struct cluster_homes *homes, bool in_full)
{
    const struct home_table *table = homes->table;
    unsigned n_fronts = 0;
    unsigned n_moving = 0;
    unsigned n_unserved = 0;
    unsigned n_unusual = 0;
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        n_fronts += front_at(table, slot) != NULL;
    }
    print_fronts(homes, in_full || n_fronts <= LINES_MAX);
    print_too_old(homes);
    printf("\n");
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        const struct home_partition *p = &table->partitions[i];
        bool is_unusual = home_partition_moves(p) || count_servers(table, p) < p->n_places;
        n_moving += home_partition_moves(p);
        n_unserved += count_servers(table, p) == 0;
        if (in_full || table->n_partitions <= LINES_MAX ||
            (is_unusual && n_unusual++ < LINES_MAX)) {
            print_partition(table, i);
        }
    }
    print_omitted(n_unusual, "partitions that move or lack a home");
    printf("%u front nodes, %zu down; %u partitions and the directory, %u moving, %u without a "
           "home\n",
           n_fronts, homes->reply->n_down, table->n_partitions, n_moving, n_unserved);
    if (homes->reply->n_without_space > 0) {
        printf("NO SPACE: %zu partitions can't store video; delete recordings, or add disk space "
               "or nodes\n",
               homes->reply->n_without_space);
    }
}

void cluster_homes_print(const struct cluster_homes *homes)
{
    if (home_table_size(homes->table) == 0) {
        print_too_old(homes);
        return;
    }
    printf("\n");
    print_table(homes, false);
}

/* --- The command --- */

struct arguments {
    struct cli_cluster cluster;
    const char *channel;
};

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"[CHANNEL]", CLI_TEXT(channel), .take = cli_take_lower_case},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

static enum cli_exit show(const struct arguments *a, const struct cluster_homes *homes)
{
    if (home_table_size(homes->table) == 0) {
        const char *why = homes->reply != NULL ? homes->reply->undivided
                                               : "it has no controller that knows homes";
        if (a->cluster.json) {
            return cli_print_json(json_pack("{s:b, s:s}", "divided", false, "reason", why));
        }
        printf("Every node serves every channel. The cluster is not divided: %s.\n", why);
        return CLI_OK;
    }
    if (a->channel == NULL && a->cluster.json) {
        return cli_print_json(cluster_homes_json(homes));
    }
    if (a->channel == NULL) {
        print_table(homes, true);
        return CLI_OK;
    }
    uint32_t index =
        weir_partition_for_key(a->channel, strlen(a->channel), homes->table->n_partitions);
    if (a->cluster.json) {
        return cli_print_json(partition_json(homes->table, index));
    }
    print_partition(homes->table, index);
    return CLI_OK;
}

static int run_homes(const struct cli_call *call)
{
    struct arguments *a = call->args;
    struct cluster_homes homes = {0};
    enum cli_exit rv = cli_cluster_resolve(&a->cluster);
    rv = rv == CLI_OK ? cluster_homes_fetch(&a->cluster, &homes) : rv;
    rv = rv == CLI_OK ? show(a, &homes) : rv;
    cluster_homes_close(&homes);
    return (int)rv;
}

const struct cli_command cluster_homes_command = {
    .name = "homes",
    .summary = "front nodes, and the homes of each partition or of a channel",
    .doc = "List all front nodes and the homes of each partition, or only the homes of CHANNEL. "
           "The channel need not exist.",
    CLI_OPTIONS(options),
    .run = run_homes,
};
