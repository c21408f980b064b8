/* Counts the present followers by the period in which they began to follow. So following again and
 * again counts once, and a deleted account leaves no trace. */
#include "views/follows/follows.h"
#include "nodes/api/statistics/page.h"

#define SLICE_FOLLOWERS 128

static int count_one(void *page, const char *user, int64_t since_ms)
{
    struct period *period = statistics_period_at(page, since_ms);
    (void)user;
    if (period != NULL) {
        period->follows++;
    }
    return 0;
}

int statistics_count_follows(struct statistics_page *page)
{
    const struct api_list *l = page->list;
    if (page->n == 0) {
        return 0;
    }
    return follows_slice(l->views, FOLLOWS_OF_CHANNEL, l->channel, page->follower, SLICE_FOLLOWERS,
                         count_one, page);
}
