#include "nodes/api/statistics/owned.h"

#include "nodes/api/statistics/page.h"
#include "proto/lifecycle.pb-c.h"

static int export_one(void *data, const struct statistics_broadcast *b)
{
    struct owned_list *list = data;
    list->before = b->start_offset;
    return owned_list_add(list, statistics_broadcast_json(b));
}

int statistics_export(struct owned_list *list)
{
    return statistics_broadcasts(list->req->views, list->req->name, list->before, export_one, list);
}

static int find_any(void *data, const struct statistics_broadcast *b)
{
    (void)data;
    (void)b;
    return 1;
}

bool statistics_erase(struct api_request *req)
{
    Weir__StatisticsErase m = WEIR__STATISTICS_ERASE__INIT;
    m.by = api_author(req);
    for (;;) {
        /* Only a partition with the record's level has any. */
        int rc = statistics_broadcasts(req->views, req->name, INT64_MAX, find_any, NULL);
        if (rc != 1) {
            return api_check(req, rc, "statistics");
        }
        if (!api_submit(req, "statistics", VIEW_LIFECYCLE, req->name, &m.base, 0)) {
            return false;
        }
    }
}
