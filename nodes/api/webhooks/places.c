#include "nodes/api/webhooks/places.h"

#include <stdio.h>
#include <stdlib.h>

#include "nodes/homes/homes.h"

static const enum view_topic topics[] = {VIEW_ACCOUNTS, VIEW_LIFECYCLE, VIEW_LEDGER};

/* Counts the sources, and fills them in once there is memory. */
static void list_sources(const struct node *node, uint32_t home, struct webhook_places *p)
{
    p->m.n_sources = 0;
    for (size_t i = 0; i < sizeof(topics) / sizeof(topics[0]); i++) {
        uint32_t n = views_partitions(node->views, topics[i]);
        for (uint32_t partition = 0; partition < n; partition++) {
            if (topics[i] != VIEW_ACCOUNTS && !homes_covers(node->homes, home, n, partition)) {
                continue;
            }
            if (p->memory != NULL) {
                Weir__CollectedSource *source = &p->memory[p->m.n_sources];
                weir__collected_source__init(source);
                source->topic = topics[i];
                source->partition = partition;
                p->m.sources[p->m.n_sources] = source;
            }
            p->m.n_sources++;
        }
    }
}

static bool is_before(const Weir__CollectedSource *a, const Weir__CollectedSource *b)
{
    return a->topic != b->topic ? a->topic < b->topic : a->partition < b->partition;
}

/* Offsets grow across a restore, unlike the numbers of events. */
static bool is_further(const Weir__CollectedSource *a, const Weir__CollectedSource *b)
{
    return a->offset != b->offset ? a->offset > b->offset : a->next > b->next;
}

/* Both lists are sorted. */
static void take_stored(struct webhook_places *p, const Weir__PrivateCollected *stored)
{
    size_t k = 0;
    for (size_t i = 0; i < p->m.n_sources; i++) {
        Weir__CollectedSource *source = &p->memory[i];
        while (k < stored->n_sources && is_before(stored->sources[k], source)) {
            k++;
        }
        if (k < stored->n_sources && !is_before(source, stored->sources[k]) &&
            is_further(stored->sources[k], source)) {
            source->next = stored->sources[k]->next;
            source->offset = stored->sources[k]->offset;
        }
    }
}

static void put_name(uint32_t home, uint32_t n_partitions, char ret_name[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "home_%u_of_%u", home, n_partitions);
}

/* A new partition continues where those were from which it was cut; every cluster begins with one.
 * Any of them can be the newest, because a restore lowers the count. */
static int take_all_stored(const struct node *node, uint32_t home, struct webhook_places *p)
{
    for (uint32_t n = 1; n <= p->n_partitions; n++) {
        char name[PRIVATE_NAME_MAX + 1];
        Weir__PrivateRecord *r = NULL;
        if (p->n_partitions % n != 0) {
            continue;
        }
        put_name(home % n, n, name);
        int rc = private_get(node->views, PRIVATE_BODY(COLLECTED), name, &r);
        if (rc == 0) {
            take_stored(p, r->collected);
            weir__private_record__free_unpacked(r, NULL);
        } else if (rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    return 0;
}

int webhook_places_load(const struct node *node, uint32_t home, struct webhook_places *ret_places)
{
    struct webhook_places *p = ret_places;
    *p = (struct webhook_places){.n_partitions = homes_partitions(node->homes),
                                 .m = WEIR__PRIVATE_COLLECTED__INIT};
    put_name(home, p->n_partitions, p->name);
    list_sources(node, home, p);
    p->memory = calloc(p->m.n_sources + 1, sizeof(*p->memory));
    p->m.sources = calloc(p->m.n_sources + 1, sizeof(Weir__CollectedSource *));
    if (p->memory == NULL || p->m.sources == NULL) {
        return WEIR_ENOMEM;
    }
    list_sources(node, home, p);
    return take_all_stored(node, home, p);
}

void webhook_places_close(struct webhook_places *places)
{
    free(places->memory);
    free(places->m.sources);
}
