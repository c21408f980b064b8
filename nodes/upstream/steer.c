#include "nodes/upstream/steer.h"

#include <math.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "nodes/upstream/order.h"

#define REGIONS_MAX 64
/* Of an uplink: a stream of 3 Mbit/s, and the reserve below the mark for overload. */
#define MBIT_PER_VIEWER 4

static bool is_usable(const struct relay_entry *relay, const struct steer_request *request)
{
    bool has_tls = strncasecmp(relay->public_url, "https:", strlen("https:")) == 0;
    return !relay->unlinked && !relay->unreachable && !relay_is_draining(relay) &&
           (has_tls || !request->secure) && (relay->trusted || !request->needs_trust);
}

/* In viewers. */
static uint32_t capacity_of(const struct relay_entry *relay, uint32_t viewers_each)
{
    if (relay->uplink_mbit == 0) {
        return viewers_each;
    }
    return MAX(relay->uplink_mbit / MBIT_PER_VIEWER, 1);
}

/* Weighted rendezvous hashing: a relay has the highest score in proportion to its capacity. Among
 * equal relays, the order is that of the hashes. */
static uint64_t weigh(uint64_t hash, uint32_t capacity)
{
    const double fraction = ((double)(hash >> 12) + 0.5) / 0x1p52; /* neither 0 nor 1 */
    const double score = capacity / -log(fraction);
    uint64_t bits = 0; /* positive numbers sort as their bits do */
    memcpy(&bits, &score, sizeof(bits));
    return bits;
}

/* Leaves the relays that may take the viewer. False: all are overloaded. */
static bool keep_usable(struct order *order, const struct steer_request *request)
{
    bool has_room = false;
    for (unsigned i = 0; i < order->n; i++) {
        const struct relay_entry *relay = order->places[i].relay;
        has_room = has_room || (is_usable(relay, request) && !relay->overloaded);
    }
    unsigned n = 0;
    for (unsigned i = 0; i < order->n; i++) {
        const struct relay_entry *relay = order->places[i].relay;
        if (is_usable(relay, request) && !(has_room && relay->overloaded)) {
            order->places[n++] = order->places[i];
        }
    }
    order->n = n;
    return has_room;
}

/* How many of the first relays the channel's viewers fill. */
static unsigned count_needed(const struct order *order, const struct steer_request *request)
{
    uint64_t room = 0;
    unsigned n = 0;
    while (n < order->n && room < MAX(request->viewers, 1)) {
        room +=
            MIN(capacity_of(order->places[n].relay, request->viewers_each), request->viewers_each);
        n++;
    }
    return n;
}

/* Each viewer has an order of its own among the used relays. One more relay therefore takes the
 * same share from all others, and a failed one's viewers spread over all others. */
static void score_for_viewer(struct order *order, unsigned used,
                             const struct steer_request *request)
{
    for (unsigned i = 0; i < used; i++) {
        const struct relay_entry *relay = order->places[i].relay;
        const uint64_t hash = order_hash(request->viewer, relay->name);
        bool is_asked = request->asked != NULL && strcmp(relay->name, request->asked) == 0;
        order->places[i].score =
            is_asked ? UINT64_MAX : weigh(hash, capacity_of(relay, request->viewers_each));
    }
}

static void move_best_first(struct order_place *places, unsigned n)
{
    for (unsigned i = 1; i < n; i++) {
        if (places[i].score > places[0].score) {
            const struct order_place better = places[i];
            places[i] = places[0];
            places[0] = better;
        }
    }
}

struct steer_choice steer_choose(const struct relay_list *list, const struct steer_request *request)
{
    struct steer_choice choice = {0};
    struct order order = order_of_region(list, request->region, request->channel);
    bool has_room = keep_usable(&order, request);
    /* When all are overloaded, all share the load: the nodes must not get it. */
    unsigned used = has_room ? count_needed(&order, request) : order.n;
    score_for_viewer(&order, used, request);
    for (unsigned i = 0; i < order.n && i < STEER_CHOICES; i++) {
        if (i < used) {
            move_best_first(order.places + i, used - i);
        }
        choice.relays[choice.n++] = order.places[i].relay;
    }
    order_close(&order);
    return choice;
}

uint32_t steer_viewers_of_one_relay(const struct relay_list *list, uint32_t viewers_each)
{
    uint32_t least = viewers_each;
    for (unsigned i = 0; i < list->n; i++) {
        least = MIN(least, capacity_of(&list->entries[i], viewers_each));
    }
    return least;
}

const char *steer_largest_region(const struct relay_list *list, const struct steer_request *request)
{
    const char *names[REGIONS_MAX] = {""};
    unsigned sizes[REGIONS_MAX] = {0};
    unsigned n = 0;
    unsigned largest = 0;
    for (unsigned i = 0; i < list->n; i++) {
        const struct relay_entry *relay = &list->entries[i];
        unsigned at = 0;
        while (at < n && strcmp(names[at], relay->region) != 0) {
            at++;
        }
        if (at == REGIONS_MAX || !is_usable(relay, request)) {
            continue;
        }
        n += at == n;
        names[at] = relay->region;
        if (++sizes[at] > sizes[largest]) {
            largest = at;
        }
    }
    return names[largest];
}
