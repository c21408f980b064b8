/* Counts the present followers by the period in which they began to follow. So following again and
 * again counts once, and a deleted account leaves no trace. */
#include "nodes/api/statistics/page.h"

#define SLICE_FOLLOWERS 128

static int count_one(void *data, const char *user)
{
    struct statistics_page *page = data;
    int64_t since_ms = 0;
    int rc = accounts_follow(page->list->views, user, page->list->channel, &since_ms);
    struct period *period = rc == 0 ? statistics_period_at(page, since_ms) : NULL;
    if (period != NULL) {
        period->follows++;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int statistics_count_follows(struct statistics_page *page)
{
    const struct api_list *l = page->list;
    if (page->n == 0) {
        return 0;
    }
    return accounts_followers_slice(l->views, l->channel, &page->follower, SLICE_FOLLOWERS,
                                    count_one, page);
}
