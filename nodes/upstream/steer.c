#include "nodes/upstream/steer.h"

#include <string.h>
#include <strings.h>

#include "nodes/upstream/order.h"

#define REGIONS_MAX 64

static bool is_usable(const struct relay_entry *relay, const struct steer_request *request)
{
    bool has_tls = strncasecmp(relay->public_url, "https:", strlen("https:")) == 0;
    return !relay->unlinked && !relay->unreachable && (has_tls || !request->secure) &&
           (relay->trusted || !request->needs_trust);
}

/* Leaves the relays that may take the viewer, and returns how many of them the channel uses. When
 * all are overloaded, all share the load: the nodes must not get it. */
static unsigned keep_usable(struct order *order, const struct steer_request *request)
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
    uint64_t needed = request->viewers > 0 ? (request->viewers - 1) / request->viewers_each + 1 : 1;
    return has_room && needed < n ? (unsigned)needed : n;
}

/* Each viewer has an order of its own among the used relays. One more relay therefore takes the
 * same share from all others, and a failed one's viewers spread over all others. */
static void score_for_viewer(struct order *order, unsigned used,
                             const struct steer_request *request)
{
    for (unsigned i = 0; i < used; i++) {
        const char *name = order->places[i].relay->name;
        bool is_asked = request->asked != NULL && strcmp(name, request->asked) == 0;
        order->places[i].score = is_asked ? UINT64_MAX : order_hash(request->viewer, name);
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
    unsigned used = keep_usable(&order, request);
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
