#include "nodes/broker/placement/assign.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"

#define ALL_DUTIES ((1U << HOME_DUTIES) - 1)

struct planned_node {
    uint32_t id;
    uint32_t zone; /* checksum of its name */
    enum front_health health;
    bool is_removed;
    bool is_allowed; /* may be a home, and is not drained */
    unsigned load;   /* channel partitions that it serves or joins */
    unsigned joins;
    struct home_usage usage;
    bool is_freeing_space; /* it leaves a partition, or hands its media over */
    uint64_t media_mib;    /* of the partitions that it serves or joins */
    uint64_t arriving_mib; /* of those that it joins */
    int64_t cpu_permille;  /* as expected after the running moves */
    bool is_steady, is_busy;
};

/* How much a move may ask of the new home's disk. */
enum urgency {
    MOVE_OPTIONAL, /* it has room for the media */
    MOVE_NEEDED,   /* it is not full */
    MOVE_ANYWHERE,
};

struct plan {
    const struct assign_input *input;
    uint32_t n_partitions;
    struct home_partition partitions[HOME_INDEXES_MAX];
    uint32_t media_mib[HOME_INDEXES_MAX];       /* the most that one home has reported */
    uint32_t cpu_permille[HOME_INDEXES_MAX];    /* the same */
    struct planned_node nodes[HOMES_NODES_MAX]; /* by slot */
    struct planned_node unknown;
    struct planned_node *candidates[HOMES_NODES_MAX]; /* allowed and up */
    unsigned n_candidates;
    unsigned n_staying; /* allowed and not lost */
    unsigned n_zones;   /* of the candidates; counted up to HOMES_EACH */
    unsigned moves_left;
};

/* --- Nodes and places --- */

static struct planned_node *node_of(struct plan *plan, uint32_t id)
{
    const struct home_front *front = home_table_front(plan->input->table, id);
    return front != NULL ? &plan->nodes[front->slot] : &plan->unknown;
}

static bool is_target(const struct home_place *place)
{
    return place->state == HOME_JOINING || place->state == HOME_SERVING;
}

static bool stays(const struct planned_node *node)
{
    return node->is_allowed && node->health != FRONT_LOST;
}

static unsigned count_targets(const struct home_partition *p)
{
    unsigned n = 0;
    for (unsigned i = 0; i < p->n_places; i++) {
        n += is_target(&p->places[i]);
    }
    return n;
}

/* `sign` is 1 or -1. */
static void count_place(struct plan *plan, const struct home_partition *p,
                        const struct home_place *place, int sign)
{
    struct planned_node *node = node_of(plan, place->id);
    if (is_target(place) && p->index < plan->n_partitions) {
        assert(sign > 0 || node->load > 0);
        node->load += (unsigned)sign;
        node->media_mib += (uint64_t)((int64_t)plan->media_mib[p->index] * sign);
    }
    if (place->state == HOME_JOINING) {
        assert(sign > 0 || node->joins > 0);
        node->joins += (unsigned)sign;
        node->arriving_mib += (uint64_t)((int64_t)plan->media_mib[p->index] * sign);
        node->cpu_permille += (int64_t)plan->cpu_permille[p->index] * sign;
    }
    if (place->state != HOME_SERVING) {
        node->is_steady = false;
    }
    if (place->state == HOME_LEAVING && p->index < plan->n_partitions) {
        node->is_freeing_space = true;
    }
}

/* Adds the node's place, changes it, or with HOME_NONE drops it. */
static void set_place(struct plan *plan, struct home_partition *p, uint32_t id,
                      enum home_state state)
{
    unsigned at = 0;
    while (at < p->n_places && p->places[at].id != id) {
        at++;
    }
    if (at == p->n_places) {
        assert(id != 0 && p->n_places < HOME_PLACES_MAX); /* or the fold refuses the record */
        p->places[p->n_places++] = (struct home_place){.id = id};
    }
    struct home_place *place = &p->places[at];
    assert(state != HOME_JOINING || place->state == HOME_NONE);
    assert(state != HOME_LEAVING || place->state == HOME_SERVING);
    bool was_target = is_target(place);
    count_place(plan, p, place, -1);
    place->state = state;
    count_place(plan, p, place, 1);
    p->version = plan->input->table->version + 1;
    if (was_target != is_target(place)) {
        p->epoch = p->version;
    }
    if (state == HOME_NONE) {
        memmove(place, place + 1, (--p->n_places - at) * sizeof(*place));
    }
}

/* --- Choosing a node --- */

/* The zones of a partition's joining and serving homes, without one of them. */
struct zones {
    uint32_t at[HOME_PLACES_MAX];
    unsigned n;
};

static struct zones zones_without(struct plan *plan, const struct home_partition *p, uint32_t id)
{
    struct zones zones = {.n = 0};
    for (unsigned i = 0; i < p->n_places; i++) {
        if (is_target(&p->places[i]) && p->places[i].id != id) {
            zones.at[zones.n++] = node_of(plan, p->places[i].id)->zone;
        }
    }
    return zones;
}

static unsigned zones_count(const struct zones *zones, uint32_t zone)
{
    unsigned n = 0;
    for (unsigned i = 0; i < zones->n; i++) {
        n += zones->at[i] == zone;
    }
    return n;
}

/* The directory has no media. */
static bool is_full_for(const struct home_partition *p, const struct planned_node *node)
{
    return node->usage.is_full && p->index < p->n_partitions;
}

/* The reserve keeps a node that was full from getting back the media that it has just given up. */
static bool has_room(const struct plan *plan, const struct home_partition *p,
                     const struct planned_node *node)
{
    if (p->index == plan->n_partitions) {
        return true;
    }
    uint64_t added_mib = plan->media_mib[p->index];
    uint64_t needed_mib = node->arriving_mib + added_mib + (node->media_mib + added_mib) / 4;
    return !node->usage.is_known || (!node->usage.is_full && node->usage.spare_mib >= needed_mib);
}

static bool becomes_busy(const struct plan *plan, const struct home_partition *p,
                         const struct planned_node *node)
{
    return node->usage.has_cpu &&
           node->cpu_permille + plan->cpu_permille[p->index] > ASSIGN_CALM_PERMILLE;
}

/* The best further home, in place of `former_id` (0: none). NULL: there is no other node. */
static struct planned_node *choose(struct plan *plan, const struct home_partition *p,
                                   uint32_t former_id, enum urgency urgency)
{
    const struct zones zones = zones_without(plan, p, former_id);
    const struct home_place *former = home_partition_place(p, former_id);
    bool has_free_place =
        p->n_places < HOME_PLACES_MAX || (former != NULL && former->state == HOME_JOINING);
    struct planned_node *best = NULL;
    uint64_t best_cost = UINT64_MAX;
    for (unsigned i = 0; i < plan->n_candidates; i++) {
        struct planned_node *node = plan->candidates[i];
        const struct home_place *place = home_partition_place(p, node->id);
        if (place != NULL ? is_target(place) : !has_free_place) {
            continue;
        }
        bool is_tight = !has_room(plan, p, node);
        if ((urgency == MOVE_OPTIONAL && is_tight) ||
            (urgency == MOVE_NEEDED && is_full_for(p, node))) {
            continue;
        }
        /* The last term keeps partitions from sharing all their homes. */
        uint32_t spread = (node->id * 2654435761U ^ p->index * 2246822519U) * 3266489917U >> 16;
        uint64_t cost = (uint64_t)node->usage.is_full << 56 |
                        (uint64_t)zones_count(&zones, node->zone) << 49 | (uint64_t)is_tight << 48 |
                        (uint64_t)becomes_busy(plan, p, node) << 46 |
                        (uint64_t)(place == NULL) << 47 | (uint64_t)node->load << 32 |
                        (uint64_t)node->joins << 16 | spread;
        if (cost < best_cost) {
            best = node;
            best_cost = cost;
        }
    }
    return best;
}

/* A leaving home just stays. False: too many moves are running. */
static bool add_home(struct plan *plan, struct home_partition *p, const struct planned_node *node)
{
    assert(node->is_allowed && node->health == FRONT_UP);
    if (home_partition_place(p, node->id) != NULL) {
        set_place(plan, p, node->id, HOME_SERVING);
        return true;
    }
    bool is_new_move = !home_partition_moves(p);
    if (node->joins >= ASSIGN_JOINS_MAX || (is_new_move && plan->moves_left == 0)) {
        return false;
    }
    plan->moves_left -= is_new_move;
    set_place(plan, p, node->id, HOME_JOINING);
    return true;
}

/* --- Ending moves --- */

static uint32_t duties_done(struct plan *plan, const struct home_partition *p, uint32_t id)
{
    const struct home_readiness *readiness = &plan->input->readiness[p->index];
    for (unsigned i = 0; i < HOME_PLACES_MAX; i++) {
        const struct home_ready *ready = &readiness->of[i];
        if (ready->id == id && ready->epoch == p->epoch && node_of(plan, id)->health == FRONT_UP) {
            return ready->duties;
        }
    }
    return 0;
}

struct sources {
    bool has_server;       /* a home that serves is up */
    bool is_media_missing; /* all homes that have the media are down */
};

static struct sources find_sources(struct plan *plan, const struct home_partition *p)
{
    unsigned servers = 0;
    unsigned holders = 0;
    unsigned holders_up = 0;
    for (unsigned i = 0; i < p->n_places; i++) {
        const struct home_place *place = &p->places[i];
        bool is_up = node_of(plan, place->id)->health == FRONT_UP;
        if (place->state != HOME_JOINING) {
            servers += is_up;
            holders += !place->lacks_media && p->index < plan->n_partitions;
            holders_up += !place->lacks_media && is_up;
        }
    }
    return (struct sources){servers > 0, holders > 0 && holders_up == 0};
}

static void advance(struct plan *plan, struct home_partition *p)
{
    const struct sources sources = find_sources(plan, p);
    unsigned n_ready = 0;
    unsigned n_awaited = 0;
    for (unsigned i = 0; i < p->n_places; i++) {
        struct home_place *place = &p->places[i];
        if (!is_target(place)) {
            continue;
        }
        uint32_t duties = duties_done(plan, p, place->id);
        bool is_ready = duties == ALL_DUTIES && !sources.is_media_missing;
        bool is_needed = !sources.has_server && (duties & 1U << HOME_VIEWS) != 0;
        if (place->state == HOME_JOINING ? is_ready || is_needed : is_ready && place->lacks_media) {
            set_place(plan, p, place->id, HOME_SERVING);
            place->lacks_media = !is_ready;
        }
        n_ready += is_ready;
        n_awaited += !is_ready && node_of(plan, place->id)->health != FRONT_LOST;
    }
    for (unsigned i = p->n_places; n_ready > 0 && n_awaited == 0 && i-- > 0;) {
        if (p->places[i].state == HOME_LEAVING) {
            set_place(plan, p, p->places[i].id, HOME_NONE);
            assert(find_sources(plan, p).has_server);
        }
    }
}

/* --- Repairs --- */

/* Drops the places that hold nothing of value. */
static void drop_useless(struct plan *plan, struct home_partition *p)
{
    for (unsigned i = p->n_places; i-- > 0;) {
        const struct home_place *place = &p->places[i];
        const struct planned_node *node = node_of(plan, place->id);
        bool stops_joining =
            place->state == HOME_JOINING && (!node->is_allowed || node->health >= FRONT_DOWN);
        if (node->is_removed || stops_joining ||
            (place->lacks_media && node->health == FRONT_LOST)) {
            set_place(plan, p, place->id, HOME_NONE);
        }
    }
}

/* No successor can come, and one of the remaining homes is up. */
static bool has_all_that_stay(struct plan *plan, const struct home_partition *p)
{
    unsigned n = 0;
    for (unsigned i = 0; i < p->n_places; i++) {
        n += is_target(&p->places[i]) && stays(node_of(plan, p->places[i].id));
    }
    return n == plan->n_staying && plan->n_candidates > 0;
}

/* A full home can still serve the chat. */
static enum urgency urgency_of_repair(struct plan *plan, const struct home_partition *p)
{
    for (unsigned i = 0; i < p->n_places; i++) {
        if (is_target(&p->places[i]) && node_of(plan, p->places[i].id)->health != FRONT_LOST) {
            return MOVE_NEEDED;
        }
    }
    return MOVE_ANYWHERE;
}

static void repair(struct plan *plan, struct home_partition *p)
{
    drop_useless(plan, p);
    while (count_targets(p) < HOMES_EACH) {
        const struct planned_node *next = choose(plan, p, 0, urgency_of_repair(plan, p));
        if (next == NULL || !add_home(plan, p, next)) {
            break;
        }
    }
    for (unsigned i = 0; i < p->n_places; i++) {
        const struct planned_node *node = node_of(plan, p->places[i].id);
        if (p->places[i].state != HOME_SERVING || stays(node) ||
            (plan->moves_left == 0 && !home_partition_moves(p))) {
            continue;
        }
        const struct planned_node *next = choose(plan, p, node->id, urgency_of_repair(plan, p));
        bool shrinks = !node->is_allowed && has_all_that_stay(plan, p);
        if (shrinks || (next != NULL && add_home(plan, p, next))) {
            set_place(plan, p, node->id, HOME_LEAVING);
        }
    }
}

/* --- Full disks --- */

bool assign_lacks_space(const struct assign_input *input, const struct home_partition *p)
{
    unsigned n_targets = 0;
    unsigned n_full = 0;
    unsigned n_storing = 0;
    for (unsigned i = 0; i < p->n_places && p->index < p->n_partitions; i++) {
        const struct home_front *front = home_table_front(input->table, p->places[i].id);
        if (front != NULL && is_target(&p->places[i])) {
            bool is_up = input->health[front->slot] == FRONT_UP;
            bool is_full = input->usage->nodes[front->slot].reported.is_full;
            n_targets++;
            n_full += is_up && is_full;
            n_storing += is_up && !is_full;
        }
    }
    return n_full > 0 && n_storing < MIN(input->usage->copies, n_targets);
}

/* A joining home takes new parts at once, so a broadcast does not wait for the older media. */
static void replace_at_once(struct plan *plan, struct home_partition *p, uint32_t id,
                            enum urgency urgency)
{
    const struct planned_node *to = choose(plan, p, id, urgency);
    if (to == NULL) {
        return;
    }
    bool was_joining = home_partition_place(p, id)->state == HOME_JOINING;
    bool returns = home_partition_place(p, to->id) != NULL;
    if (!home_partition_moves(p) && plan->moves_left > 0) {
        plan->moves_left--;
    }
    set_place(plan, p, id, was_joining ? HOME_NONE : HOME_LEAVING); /* first: it may free a place */
    set_place(plan, p, to->id, returns ? HOME_SERVING : HOME_JOINING);
}

/* The other homes store the video meanwhile, so this move gives up no zone. */
static void free_space(struct plan *plan, struct home_partition *p, const struct planned_node *from)
{
    const struct zones zones = zones_without(plan, p, from->id);
    const struct planned_node *to = choose(plan, p, from->id, MOVE_OPTIONAL);
    if (to != NULL && zones_count(&zones, to->zone) <= zones_count(&zones, from->zone) &&
        add_home(plan, p, to)) {
        set_place(plan, p, from->id, HOME_LEAVING);
    }
}

/* A move can't end while one of its homes has no space for its share. */
static void leave_full_disks(struct plan *plan, struct home_partition *p)
{
    for (unsigned i = p->n_places; i-- > 0;) {
        const struct planned_node *node = node_of(plan, p->places[i].id);
        if (!is_target(&p->places[i]) || !node->usage.is_full || node->health != FRONT_UP) {
            continue;
        }
        if (assign_lacks_space(plan->input, p)) {
            replace_at_once(plan, p, node->id, MOVE_NEEDED);
        } else if (home_partition_moves(p)) {
            replace_at_once(plan, p, node->id, MOVE_OPTIONAL);
        } else if (!node->is_freeing_space && plan->moves_left > 0) {
            free_space(plan, p, node);
        }
    }
}

/* --- Zones and numbers of partitions --- */

static bool is_at_rest(struct plan *plan, const struct home_partition *p)
{
    for (unsigned i = 0; i < p->n_places; i++) {
        if (node_of(plan, p->places[i].id)->health != FRONT_UP) {
            return false;
        }
    }
    return !home_partition_moves(p);
}

/* The move lowers the higher of the two loads, and the move back would not. */
static bool is_gain(const struct planned_node *from, const struct planned_node *to,
                    uint32_t cpu_permille)
{
    return to->cpu_permille + cpu_permille + ASSIGN_GAIN_PERMILLE <= from->cpu_permille;
}

/* True: another node would be better, though the move may have to wait. */
static bool improve(struct plan *plan, struct home_partition *p, const struct planned_node *from)
{
    const struct zones zones = zones_without(plan, p, from->id);
    const struct planned_node *to = choose(plan, p, from->id, MOVE_OPTIONAL);
    if (to == NULL) {
        return false;
    }
    unsigned shared_before = zones_count(&zones, from->zone);
    unsigned shared_after = zones_count(&zones, to->zone);
    bool is_more_even = p->index < plan->n_partitions && from->load > to->load + 1 &&
                        (!becomes_busy(plan, p, to) ||
                         (from->usage.has_cpu && is_gain(from, to, plan->cpu_permille[p->index])));
    if (shared_after > shared_before || (shared_after == shared_before && !is_more_even)) {
        return false;
    }
    if (add_home(plan, p, to)) {
        set_place(plan, p, from->id, HOME_LEAVING);
    }
    return true;
}

static void spread_zones(struct plan *plan, struct home_partition *p)
{
    const struct planned_node *from = NULL;
    unsigned n_zones = 0;
    struct zones seen = {.n = 0};
    const struct zones all = zones_without(plan, p, 0);
    for (unsigned i = 0; i < p->n_places; i++) {
        const struct planned_node *node = node_of(plan, p->places[i].id);
        n_zones += zones_count(&seen, node->zone) == 0;
        seen.at[seen.n++] = node->zone;
        if (zones_count(&all, node->zone) > 1 && (from == NULL || node->load > from->load)) {
            from = node;
        }
    }
    if (from != NULL && n_zones < plan->n_zones) {
        (void)improve(plan, p, from);
    }
}

/* Relieves the nodes with this load. True: one of them has to wait. */
static bool relieve(struct plan *plan, unsigned load)
{
    for (uint32_t i = 0; i < plan->n_partitions && plan->moves_left > 0; i++) {
        struct home_partition *p = &plan->partitions[i];
        for (unsigned k = 0; k < p->n_places && !home_partition_moves(p); k++) {
            const struct planned_node *node = node_of(plan, p->places[k].id);
            if (node->load == load && is_at_rest(plan, p) && improve(plan, p, node) &&
                !home_partition_moves(p)) {
                return true;
            }
        }
    }
    return plan->moves_left == 0;
}

static bool has_load(const struct plan *plan, unsigned load)
{
    for (unsigned i = 0; i < plan->n_candidates; i++) {
        if (plan->candidates[i]->load == load) {
            return true;
        }
    }
    return false;
}

/* The fullest nodes come first, so that no home moves twice. */
static void balance(struct plan *plan, bool was_moving)
{
    unsigned least = UINT_MAX - 1;
    unsigned most = 0;
    unsigned moves_left = plan->moves_left;
    for (unsigned i = 0; i < plan->n_candidates; i++) {
        least = MIN(least, plan->candidates[i]->load);
        most = MAX(most, plan->candidates[i]->load);
    }
    for (unsigned load = most; load > least + 1; load--) {
        if (!has_load(plan, load)) {
            continue;
        }
        bool must_wait = relieve(plan, load);
        if (must_wait || ((was_moving || plan->moves_left < moves_left) && has_load(plan, load))) {
            return;
        }
    }
}

/* --- Busy nodes --- */

struct relief {
    struct home_partition *partition; /* NULL: no move helps */
    struct planned_node *to;
    int64_t peak_permille; /* the higher of the two loads after the move */
};

static void consider_relief(struct plan *plan, struct home_partition *p,
                            const struct planned_node *from, struct relief *best)
{
    const struct zones zones = zones_without(plan, p, from->id);
    uint32_t moved = plan->cpu_permille[p->index];
    for (unsigned i = 0; i < plan->n_candidates; i++) {
        struct planned_node *to = plan->candidates[i];
        if (!to->is_steady || home_partition_place(p, to->id) != NULL || !has_room(plan, p, to) ||
            !is_gain(from, to, moved) ||
            zones_count(&zones, to->zone) > zones_count(&zones, from->zone)) {
            continue;
        }
        int64_t peak = MAX(from->cpu_permille - moved, to->cpu_permille + moved);
        if (best->partition == NULL || peak < best->peak_permille ||
            (peak == best->peak_permille && to->cpu_permille < best->to->cpu_permille)) {
            *best = (struct relief){p, to, peak};
        }
    }
}

static bool is_settled(const struct partition_usage *usage, uint32_t id)
{
    for (unsigned k = 0; k < HOMES_LIST_MAX; k++) {
        if (usage->settled[k] == id) {
            return true;
        }
    }
    return false;
}

static struct relief find_relief(struct plan *plan, const struct planned_node *from)
{
    struct relief best = {.partition = NULL};
    for (uint32_t i = 0; i < plan->n_partitions; i++) {
        struct home_partition *p = &plan->partitions[i];
        if (home_partition_place(p, from->id) != NULL && p->n_places < HOME_PLACES_MAX &&
            is_settled(&plan->input->usage->partitions[i], from->id) &&
            plan->cpu_permille[i] >= ASSIGN_PART_PERMILLE && is_at_rest(plan, p)) {
            consider_relief(plan, p, from, &best);
        }
    }
    return best;
}

/* NULL: none is left. */
static struct planned_node *take_busiest(struct plan *plan)
{
    struct planned_node *busiest = NULL;
    for (unsigned i = 0; i < plan->n_candidates; i++) {
        struct planned_node *node = plan->candidates[i];
        if (node->is_busy && node->is_steady &&
            (busiest == NULL || node->cpu_permille > busiest->cpu_permille)) {
            busiest = node;
        }
    }
    if (busiest != NULL) {
        busiest->is_busy = false;
    }
    return busiest;
}

/* `n_running`: moves of any kind. */
static void relieve_busy_nodes(struct plan *plan, unsigned n_running)
{
    while (plan->moves_left > 0 && n_running * ASSIGN_NODES_PER_LOAD_MOVE < plan->n_candidates) {
        const struct planned_node *from = take_busiest(plan);
        if (from == NULL) {
            return;
        }
        const struct relief relief = find_relief(plan, from);
        if (relief.partition != NULL && add_home(plan, relief.partition, relief.to)) {
            set_place(plan, relief.partition, from->id, HOME_LEAVING);
            n_running++;
        }
    }
}

/* --- Plans --- */

static void take_nodes(struct plan *plan)
{
    const struct home_table *table = plan->input->table;
    struct zones zones = {.n = 0};
    plan->unknown = (struct planned_node){.health = FRONT_LOST, .is_removed = true};
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = table->fronts[slot];
        struct planned_node *node = &plan->nodes[slot];
        if (front == NULL) {
            continue;
        }
        *node =
            (struct planned_node){.id = front->front.node.id,
                                  .zone = crc32c(0, front->front.zone, strlen(front->front.zone)),
                                  .health = plan->input->health[slot],
                                  .is_removed = front->state == FRONT_REMOVED,
                                  .is_allowed = front->may_be_home && front->state == FRONT_ACTIVE};
        const struct node_usage *usage = &plan->input->usage->nodes[slot];
        node->usage = usage->reported;
        node->cpu_permille = usage->reported.cpu_permille;
        node->is_steady = usage->reported.has_cpu && usage->is_steady;
        node->is_busy = usage->is_busy;
        /* With an older table, it may not know yet that it has left a partition. */
        node->is_freeing_space = usage->keeps_media || usage->version < table->version;
        plan->n_staying += stays(node);
        if (node->is_allowed && node->health == FRONT_UP) {
            plan->candidates[plan->n_candidates++] = node;
            if (zones.n < HOMES_EACH && zones_count(&zones, node->zone) == 0) {
                zones.at[zones.n++] = node->zone;
            }
        }
    }
    plan->n_zones = zones.n;
}

static struct home_partition_usage most_usage(const struct partition_usage *usage,
                                              const struct home_partition *p)
{
    struct home_partition_usage most = {0};
    for (const struct place_usage *at = usage->of; at < usage->of + HOME_PLACES_MAX; at++) {
        if (home_partition_place(p, at->id) != NULL) {
            most.media_mib = MAX(most.media_mib, at->usage.media_mib);
            most.cpu_permille = MAX(most.cpu_permille, at->usage.cpu_permille);
        }
    }
    return most;
}

static struct plan *plan_new(const struct assign_input *input, uint32_t n_partitions)
{
    assert(n_partitions < HOME_INDEXES_MAX);
    struct plan *plan = calloc(1, sizeof(*plan));
    if (plan == NULL) {
        return NULL;
    }
    plan->input = input;
    plan->n_partitions = n_partitions;
    take_nodes(plan);
    plan->moves_left = MAX(ASSIGN_MOVES_MIN, plan->n_candidates / 4);
    for (uint32_t i = 0; i <= n_partitions; i++) {
        struct home_partition *p = &plan->partitions[i];
        *p = input->table->partitions[i];
        p->index = i;
        p->n_partitions = n_partitions;
        const struct home_partition_usage most = most_usage(&input->usage->partitions[i], p);
        plan->media_mib[i] = most.media_mib;
        plan->cpu_permille[i] = most.cpu_permille;
        for (unsigned k = 0; k < p->n_places; k++) {
            count_place(plan, p, &p->places[k], 1);
        }
    }
    return plan;
}

static void plan_finish(struct plan *plan, struct assignment *ret)
{
    ret->n_changed = 0;
    for (uint32_t i = 0; i <= plan->n_partitions; i++) {
        unsigned n_before = count_targets(&plan->input->table->partitions[i]);
        assert(count_targets(&plan->partitions[i]) <= MAX(n_before, HOMES_EACH));
        if (plan->partitions[i].version > plan->input->table->version) {
            ret->changed[ret->n_changed++] = plan->partitions[i];
        }
    }
    free(plan);
}

int assign_first(const struct assign_input *input, uint32_t n_partitions, struct assignment *ret)
{
    struct plan *plan = plan_new(input, n_partitions);
    if (plan == NULL) {
        return WEIR_ENOMEM;
    }
    for (uint32_t i = 0; i <= n_partitions; i++) {
        for (unsigned k = 0; k < HOMES_EACH; k++) {
            const struct planned_node *node = choose(plan, &plan->partitions[i], 0, MOVE_ANYWHERE);
            if (node != NULL) {
                set_place(plan, &plan->partitions[i], node->id, HOME_SERVING);
            }
        }
        assert(plan->partitions[i].n_places == MIN(plan->n_candidates, HOMES_EACH));
    }
    plan_finish(plan, ret);
    return 0;
}

/* A move that waits for a node that is down or full takes no resources. */
static bool is_copying(struct plan *plan, const struct home_partition *p)
{
    for (unsigned i = 0; i < p->n_places; i++) {
        const struct planned_node *node = node_of(plan, p->places[i].id);
        if (p->places[i].state == HOME_JOINING && node->health == FRONT_UP &&
            !is_full_for(p, node)) {
            return true;
        }
    }
    return false;
}

int assign_next(const struct assign_input *input, struct assignment *ret)
{
    struct plan *plan = plan_new(input, input->table->n_partitions);
    unsigned n_copying = 0;
    if (plan == NULL) {
        return WEIR_ENOMEM;
    }
    unsigned moves_max = plan->moves_left;
    struct home_partition *end = plan->partitions + plan->n_partitions + 1;
    for (struct home_partition *p = plan->partitions; p < end; p++) {
        if (home_partition_moves(p)) {
            advance(plan, p);
            n_copying += is_copying(plan, p);
        }
    }
    plan->moves_left -= MIN(plan->moves_left, n_copying);
    for (struct home_partition *p = plan->partitions; p < end; p++) {
        repair(plan, p);
    }
    for (uint32_t i = 0; i < plan->n_partitions; i++) {
        leave_full_disks(plan, &plan->partitions[i]);
    }
    for (struct home_partition *p = plan->partitions; p < end && plan->moves_left > 0; p++) {
        if (is_at_rest(plan, p)) {
            spread_zones(plan, p);
        }
    }
    relieve_busy_nodes(plan, moves_max - plan->moves_left);
    balance(plan, n_copying > 0);
    plan_finish(plan, ret);
    return 0;
}
