#include "nodes/api/cluster/state.h"

#include <argp.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "net/json/text.h"
#include "nodes/homes/refusal.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/json/problems.h"
#include "nodes/services/health/condition.h"
#include "nodes/services/health/disk_forecast.h"
#include "proto/calls/api.pb-c.h"

/* Three missed answers: /readyz uses the same limit. */
#define SILENT_NS 3000000000u

bool nodes_problem(const struct nodes_signs *s, char *ret_text, size_t size)
{
    if (s->silent_ns > SILENT_NS) {
        (void)str_shorten(ret_text, size,
                          "cut off: no majority of the nodes has answered for %" PRIu64
                          " s; check this node's network",
                          s->silent_ns / 1000000000u);
    } else if (s->hindrance != NULL) {
        (void)str_shorten(ret_text, size, "%s", s->hindrance);
    } else if (s->replicas_failed > 0) {
        (void)str_shorten(ret_text, size,
                          "replicas of the log failed: %" PRId64
                          "; `weir cluster status` names them. Check the disk",
                          s->replicas_failed);
    } else if (s->log_full > 0) {
        (void)str_shorten(ret_text, size,
                          "the disk is full: this node accepts no writes; free space or inodes");
    } else if (s->video_failing) {
        (void)str_shorten(ret_text, size,
                          "it can't store video; check the disk and the owner of the folder store, "
                          "and see the log event video_not_stored");
    } else if (s->video_full || s->free_bytes < s->limit_bytes) {
        (void)str_shorten(ret_text, size,
                          "the disk is too full for video; delete recordings or add disk space");
    } else if (s->first_problem != NULL) {
        (void)str_shorten(ret_text, size, "%s", s->first_problem);
    } else if (!s->views_current) {
        (void)str_shorten(ret_text, size,
                          "its answers are old: it has not caught up with the log yet");
    } else if (s->full_in_s > 0) {
        const int64_t minutes = (s->full_in_s + 59) / 60;
        (void)str_shorten(ret_text, size,
                          "little disk space is left for video: about %" PRId64 " h %" PRId64
                          " min at the current rate; delete recordings or add disk space",
                          minutes / 60, minutes % 60);
    } else if (s->free_bytes < 2 * s->limit_bytes) {
        (void)str_shorten(
            ret_text, size,
            "little disk space is left for video; delete recordings or add disk space");
    } else if (s->settings_differ) {
        (void)str_shorten(ret_text, size,
                          "its configuration differs from another node's; see the log events "
                          "settings_differ and topic_limits_differ");
    } else {
        return false;
    }
    return true;
}

static json_t *problem_json(const struct node *node, uint64_t free_bytes, const json_t *problems)
{
    char text[PROBLEM_TEXT_SIZE];
    const char *refusal = homes_refusal(node->homes);
    const struct disk_forecast forecast = disk_forecast_get(node->config);
    const struct nodes_signs signs = {
        .silent_ns = condition_silent_ns(node),
        .hindrance = refusal != NULL ? refusal : condition_hindrance(node),
        .replicas_failed = condition_of_log(node->config, "weir_broker_replicas_failed"),
        .log_full = condition_of_log(node->config, "weir_broker_disk_full"),
        .settings_differ = condition_settings_differ(node),
        .video_failing = metric_value(condition_gauge(CONDITION_VIDEO_FAILING)) != 0,
        .video_full = metric_value(condition_gauge(CONDITION_VIDEO_FULL)) != 0,
        .first_problem = problems_json_first_fault(problems),
        .views_current = views_current(node->views),
        .full_in_s = forecast.level == DISK_LEVEL_LOW ? MAX(forecast.full_in_s, 0) : 0,
        .free_bytes = free_bytes,
        .limit_bytes = config_media_free_bytes(node->config),
    };
    return nodes_problem(&signs, text, sizeof(text)) ? json_string(text) : json_null();
}

/* Of nodes/ingest/machine.h; a node without the role ingest has none. */
static json_t *full_in_days(bool measured)
{
    int64_t hours = metric_value(
        metric_gauge("weir_disk_full_hours", "",
                     "Hours until the disk is too full for video; -1: its usage is not growing."));
    int64_t tenths = hours * 10 / 24;
    return measured && hours >= 0 ? json_real((double)tenths / 10) : json_null();
}

static json_t *state_json(const struct node *node)
{
    struct disk_space disk = {0};
    const char *version =
        argp_program_version; /* "weir 1.2 (commit)", of nodes/program/version.h */
    const char *number = version != NULL ? strchr(version, ' ') : NULL;
    (void)disk_space_get(&disk);
    int64_t started_ms =
        metric_value(metric_gauge("weir_start_time_ms", "", "When this node started, Unix time."));
    int64_t load = metric_value(
        metric_gauge("weir_machine_load_permille", "",
                     "Share of processor time in use on this machine, in thousandths."));
    int64_t streams = metric_value(
        metric_gauge("weir_ingest_sessions", "",
                     "Encoder sessions on this node, including those that are ending."));
    int64_t viewers = metric_value(
        metric_gauge("weir_edge_viewers", "",
                     "Viewers who watch through this node and the relays that report to it."));
    struct problems list = {0};
    condition_problems(node, &list);
    json_t *problems = problems_json(&list);
    bool measured = started_ms != 0;
    const struct disk_forecast forecast = disk_forecast_get(node->config);
    return JSON_OBJECT(
        JSON_TEXT("version", number != NULL ? number + 1 : ""),
        JSON_TAKE("started_ms", measured ? json_integer((json_int_t)started_ms) : json_null()),
        JSON_INT("streams", streams), JSON_INT("viewers", viewers),
        JSON_TAKE("load", measured ? json_real((double)load / 1000) : json_null()),
        JSON_INT("disk_bytes", disk.total_bytes), JSON_INT("disk_free_bytes", disk.free_bytes),
        JSON_TAKE("full_in_days", full_in_days(measured)),
        JSON_TAKE("problem", problem_json(node, disk.free_bytes, problems)),
        JSON_TAKE("problems", problems), JSON_TEXT("space", disk_level_name(forecast.level)),
        JSON_WHEN(forecast.full_in_s >= 0, JSON_INT("full_in_s", forecast.full_in_s)));
}

static void serve(void *node, struct incoming *in, const void *request)
{
    Weir__NodeStateReply reply = WEIR__NODE_STATE_REPLY__INIT;
    json_t *state = state_json(node);
    (void)request;
    reply.json = json_to_text(state, JSON_COMPACT);
    json_decref(state);
    if (reply.json == NULL) {
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    call_reply(in, &reply.base);
    free(reply.json);
}

void nodes_state_serve(struct node *node)
{
    call_serve(node, &weir__node_state_request__descriptor, serve, node);
}
