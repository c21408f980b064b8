#include "nodes/services/viewers/reports.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "net/json/grow.h"
#include "nodes/services/viewers/away.h"
#include "nodes/services/viewers/groups.h"

/* --- From relays --- */

json_t *viewer_reports_answer_relay(struct viewers *viewers, const char *region,
                                    const json_t *report)
{
    json_t *channels = json_object_get(report, "channels");
    json_t *figures = json_object();
    const char *key = NULL;
    json_t *hashes = NULL;
    json_object_foreach(channels, key, hashes)
    {
        struct sketch seen = {0};
        struct viewer_figures counts;
        sketch_add_json(&seen, hashes);
        if (viewers_take_report(viewers, key, region, &seen, &counts)) {
            json_t *pair =
                json_pack("[I, I]", (json_int_t)counts.all, (json_int_t)counts.in_region);
            figures = json_with_field(figures, key, pair);
        }
        sketch_close(&seen);
    }
    return json_pack("{s:I, s:o}", "seed", (json_int_t)viewers_seed(viewers), "channels", figures);
}

/* --- From nodes that are no homes of the channels --- */

static void count_group(struct viewers *viewers, const Weir__ViewerGroup *group,
                        struct viewer_groups *out)
{
    char key[CONFIG_NAME_MAX];
    size_t len = strcspn(group->key, "@");
    const char *region = group->key[len] != '\0' ? group->key + len + 1 : NULL;
    struct sketch seen = {0};
    struct viewer_figures counts;
    viewer_group_read(group, &seen);
    if (str_copy_n(key, sizeof(key), group->key, len) &&
        viewers_take_report(viewers, key, region, &seen, &counts)) {
        viewer_groups_add(out, group->key, (uint64_t[]){counts.all, counts.in_region}, 2);
    }
    sketch_close(&seen);
}

void viewer_reports_on_call(void *viewers, struct incoming *in, const void *message)
{
    const Weir__ViewerReportRequest *request = message;
    Weir__ViewerReportReply reply = WEIR__VIEWER_REPORT_REPLY__INIT;
    struct viewer_groups counts = {0};
    for (size_t i = 0; i < request->n_groups; i++) {
        count_group(viewers, request->groups[i], &counts);
    }
    reply.groups = counts.at;
    reply.n_groups = counts.n;
    call_reply(in, &reply.base);
    viewer_groups_close(&counts);
}
