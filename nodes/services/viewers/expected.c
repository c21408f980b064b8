#include "nodes/services/viewers/expected.h"

#include <sys/param.h>

#include "nodes/services/viewers/viewers.h"

#define SEARCHED_MAX 8 /* uploads lie between the broadcasts */

struct search {
    uint64_t found; /* 0: none */
    unsigned n_seen;
};

static int find_live(void *data, const struct lifecycle_broadcast *b)
{
    struct search *s = data;
    if (b->origin == ORIGIN_LIVE) {
        s->found = b->id;
    }
    return s->found != 0 || ++s->n_seen == SEARCHED_MAX;
}

/* 0: it is unknown. */
static uint32_t previous_peak(struct views *views, const struct lifecycle_channel *c)
{
    struct search search = {0};
    struct lifecycle_info info;
    (void)lifecycle_broadcasts_before(views, c->name, c->broadcast.start_offset, find_live,
                                      &search);
    if (search.found == 0 || lifecycle_info(views, c->name, search.found, &info) != 0) {
        return 0;
    }
    return info.peak_viewers;
}

uint32_t viewers_expected(const struct node *node, const struct lifecycle_channel *c)
{
    uint64_t viewers = node->viewers != NULL ? viewers_count(node->viewers, c->name) : 0;
    if (env_wall_ms(node->env) - c->since_ms < VIEWERS_EXPECTED_MS) {
        const uint32_t peak = previous_peak(node->views, c);
        viewers = MAX(viewers, peak);
    }
    return (uint32_t)MIN(viewers, UINT32_MAX);
}
