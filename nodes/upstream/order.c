#include "nodes/upstream/order.h"

#include <stdlib.h>
#include <string.h>

/* FNV-1a, followed by the finaliser of MurmurHash3. */
uint64_t order_hash(uint64_t hash, const char *text)
{
    for (; *text != '\0'; text++) {
        hash = (hash ^ (unsigned char)*text) * 1099511628211U;
    }
    hash = (hash ^ hash >> 33) * 0xff51afd7ed558ccdU;
    hash = (hash ^ hash >> 33) * 0xc4ceb9fe1a85ec53U;
    return hash ^ hash >> 33;
}

static int compare(const void *left, const void *right)
{
    const struct order_place *a = left;
    const struct order_place *b = right;
    if (a->score != b->score) {
        return a->score > b->score ? -1 : 1;
    }
    return strcmp(a->relay->name, b->relay->name);
}

struct order order_of_region(const struct relay_list *list, const char *region, const char *channel)
{
    struct order order = {.places = malloc((list->n + 1) * sizeof(*order.places))};
    if (order.places == NULL) {
        return order;
    }
    const uint64_t key = order_hash(1, channel);
    for (unsigned i = 0; i < list->n; i++) {
        const struct relay_entry *relay = &list->entries[i];
        if (strcmp(relay->region, region) == 0) {
            order.places[order.n++] = (struct order_place){order_hash(key, relay->name), relay};
        }
    }
    qsort(order.places, order.n, sizeof(*order.places), compare);
    return order;
}

void order_close(struct order *order)
{
    free(order->places);
    *order = (struct order){0};
}

bool order_is_before(const struct relay_entry *a, const struct relay_entry *b, const char *channel)
{
    const uint64_t key = order_hash(1, channel);
    const struct order_place first = {order_hash(key, a->name), a};
    const struct order_place second = {order_hash(key, b->name), b};
    return compare(&first, &second) < 0;
}
