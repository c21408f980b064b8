#include "nodes/api/statistics/owned.h"

#include "nodes/api/statistics/page.h"
#include "proto/lifecycle.pb-c.h"

#define EXPORTED_MAX 1000 /* the newest broadcasts; the API has all of them in pages */

static int export_one(void *list, const struct statistics_broadcast *b)
{
    if (json_array_append_new(list, statistics_broadcast_json(b)) != 0) {
        return WEIR_ENOMEM;
    }
    return json_array_size(list) == EXPORTED_MAX;
}

json_t *statistics_export(struct api_request *req)
{
    json_t *list = json_array();
    (void)api_check(req, statistics_broadcasts(req->views, req->name, INT64_MAX, export_one, list),
                    "export");
    return list;
}

static int find_any(void *data, const struct statistics_broadcast *b)
{
    (void)data;
    (void)b;
    return 1;
}

void statistics_erase(struct api_request *req)
{
    Weir__StatisticsErase m = WEIR__STATISTICS_ERASE__INIT;
    m.by = api_author(req);
    /* Only a partition with the record's level has any. */
    int rc = statistics_broadcasts(req->views, req->name, INT64_MAX, find_any, NULL);
    if (api_check(req, rc, "statistics") && rc == 1) {
        API_STEPS(req, statistics_erase);
        api_submit(req, "statistics", VIEW_LIFECYCLE, req->name, &m.base, 0);
    }
}
