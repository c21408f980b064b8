#include "nodes/api/search/position.h"

#include <assert.h>
#include <sys/param.h>

static void offsets_read(const struct views *views, enum view_topic topic,
                         struct search_offsets *ret)
{
    *ret = (struct search_offsets){.n = views_partitions(views, topic)};
    assert(ret->n <= CONFIG_PARTITIONS_MAX);
    for (uint32_t p = 0; p < ret->n; p++) {
        ret->next[p] = views_offset(views, topic, p);
    }
}

void search_position_read(const struct views *views, uint64_t cluster_id,
                          struct search_position *ret_position)
{
    ret_position->cluster_id = cluster_id;
    offsets_read(views, VIEW_ACCOUNTS, &ret_position->accounts);
    offsets_read(views, VIEW_PRIVATE, &ret_position->private);
}

/* The records that `a` has, and `b` lacks. */
static int64_t excess(const struct search_offsets *a, const struct search_offsets *b)
{
    int64_t n = 0;
    for (uint32_t p = 0; p < a->n; p++) {
        n += MAX(a->next[p] - b->next[p], 0);
    }
    return n;
}

bool search_offsets_exceed(const struct search_offsets *a, const struct search_offsets *b)
{
    return excess(a, b) > 0;
}

static bool offsets_equal(const struct search_offsets *a, const struct search_offsets *b)
{
    return a->n == b->n && excess(a, b) == 0 && excess(b, a) == 0;
}

bool search_position_equals(const struct search_position *a, const struct search_position *b)
{
    return a->cluster_id == b->cluster_id && offsets_equal(&a->accounts, &b->accounts) &&
           offsets_equal(&a->private, &b->private);
}

enum search_fit search_position_fit(const struct search_position *stored,
                                    const struct search_position *heard_from,
                                    const struct search_position *now, const char **ret_reason)
{
    int64_t gap = excess(&heard_from->accounts, &stored->accounts) +
                  excess(&heard_from->private, &stored->private);
    if (stored->cluster_id != now->cluster_id || stored->accounts.n != now->accounts.n) {
        *ret_reason = "it is of another cluster";
        return SEARCH_UNUSABLE;
    }
    if (search_offsets_exceed(&stored->accounts, &now->accounts)) {
        *ret_reason = "it is ahead of the views";
        return SEARCH_UNUSABLE;
    }
    if (gap > SEARCH_GAP_MAX) {
        *ret_reason = "it is far behind the views";
        return SEARCH_UNUSABLE;
    }
    /* Views are ready before they have reached the leader's end of `private`. */
    if (gap > 0 || search_offsets_exceed(&stored->private, &now->private)) {
        *ret_reason = "it may lack some changes";
        return SEARCH_HAS_GAP;
    }
    *ret_reason = "it lacks no change";
    return SEARCH_FITS;
}
