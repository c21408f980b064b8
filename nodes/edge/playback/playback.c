#include "nodes/edge/playback/playback.h"

#include <stdlib.h>

#include "base/metrics.h"
#include "base/timing/timing.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/playback/batches.h"
#include "nodes/edge/playback/request.h"
#include "nodes/edge/playback/sums.h"
#include "nodes/edge/playback/tally.h"
#include "nodes/edge/playback/view_filter.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/viewers/viewers.h"
#include "proto/calls/api.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/accounts/draft.h"
#include "views/lifecycle/lifecycle.h"
#include "views/recording/details.h"

#define BY_MODE                                                                                    \
    [PLAYBACK_INSTANT] = "mode=\"instant\"", [PLAYBACK_HLS] = "mode=\"hls\"",                      \
    [PLAYBACK_RECORDING] = "mode=\"recording\""
METRIC_STATIC_ARRAY(time_counter, viewing, "weir_player_viewing_seconds_total",
                    "Viewing time that players have reported, with stalls.", BY_MODE);
METRIC_STATIC_ARRAY(time_counter, stalled, "weir_player_stalled_seconds_total",
                    "Viewing time in which the video stood still.", BY_MODE);
METRIC_STATIC_ARRAY(counter, stalls, "weir_player_stalls_total", "Stalls of players.", BY_MODE);
METRIC_STATIC_ARRAY(counter, errors, "weir_player_errors_total",
                    "Times that a player could not load or decode a video.", BY_MODE);
METRIC_STATIC_ARRAY(histogram, start_time, "weir_player_start_seconds",
                    "Time from opening a player until its video moves.", BY_MODE);

struct playback {
    struct node *node;
    struct playback_quota quota;
    struct playback_tally tally;
    struct playback_batches batches, view_batches;
    struct view_filter view_filter;
};

static uint64_t now_ms(const struct playback *p)
{
    return env_now_ns(p->node->env) / 1000000;
}

/* --- Reports --- */

/* Players stand still while a broadcast waits for an encoder that has left for good. They report
 * that when the broadcast is over, and it is no stall. */
static bool is_playable(struct edge *e, const struct playback_report *report)
{
    struct account_channel channel;
    if (report->mode != PLAYBACK_RECORDING) {
        return lifecycle_live(e->node->views, report->channel) != NULL;
    }
    return accounts_channel(e->node->views, report->channel, &channel) == 0 &&
           !visibility_hides(&e->visibility, report->channel);
}

static void count(struct playback *p, const struct playback_report *report)
{
    const struct playback_figures *f = &report->figures;
    metric_add(viewing[report->mode], f->viewing_ms);
    metric_add(stalled[report->mode], f->stalled_ms);
    metric_add(stalls[report->mode], f->stalls);
    metric_add(errors[report->mode], f->errors);
    if (f->starts > 0) {
        metric_observe_us(start_time[report->mode], (uint64_t)(f->start_ms / f->starts) * 1000);
    }
    playback_tally_add(&p->tally, report, now_ms(p));
}

static void count_for_broadcast(struct playback *p, struct playback_report report,
                                uint32_t address_hash)
{
    const struct lifecycle_channel *live = lifecycle_live(p->node->views, report.channel);
    if (live == NULL || report.mode == PLAYBACK_RECORDING) {
        return;
    }
    if (report.figures.starts > 0 &&
        !playback_quota_charge_start(&p->quota, address_hash, live->broadcast.id, now_ms(p))) {
        report.figures.starts = 0;
    }
    playback_batches_add(&p->batches, live, &report);
}

static void take(struct edge *e, struct playback_report report, uint32_t address_hash)
{
    if (!is_playable(e, &report)) {
        playback_count_result(PLAYBACK_IGNORED, report.n_reports);
        return;
    }
    playback_report_weigh(&report, viewers_count(e->viewers, report.channel));
    count(e->playback, &report);
    count_for_broadcast(e->playback, report, address_hash);
    playback_count_result(PLAYBACK_COUNTED, report.n_reports);
}

void playback_receive(const struct endpoint_call *call)
{
    struct edge *e = call->role;
    struct playback_report report;
    if (!playback_request_read(call->ex, &report) ||
        home_forward_channel(e->node, call->ex, report.channel) ||
        !playback_request_charge(call->ex, &e->playback->quota, &report, now_ms(e->playback))) {
        return;
    }
    take(e, report, playback_address_hash(http_peer(call->ex)));
    playback_request_accept(call->ex);
}

/* --- Views of recordings --- */

static bool counts_views(struct views *views, const char *channel,
                         const struct lifecycle_broadcast *b)
{
    struct account_audience audience;
    return lifecycle_is_recording(b) &&
           views_support(views, VIEW_LIFECYCLE, channel, DETAILS_RULES) &&
           accounts_broadcast_audience(views, channel, b->id, b->started_ms, &audience) == 0 &&
           !accounts_is_draft(views, channel, b->id, &audience);
}

static uint32_t viewer_hash(const struct node *node, struct http_exchange *ex)
{
    char user[NAME_LEN_MAX + 1];
    watch_user_of(node, ex, user);
    return user[0] != '\0' ? map_hash_text(user) : playback_address_hash(http_peer(ex));
}

/* The answer does not tell whether it has counted. */
void playback_receive_view(const struct endpoint_call *call)
{
    const struct edge *e = call->role;
    struct playback *p = e->playback;
    struct lifecycle_broadcast b;
    const uint64_t id = node_id_parse(call->id);
    if (!watch_guard_broadcast(p->node, call->ex, call->name, id, NULL)) {
        return;
    }
    int rc = lifecycle_broadcast(p->node->views, call->name, id, &b);
    if (rc != 0) {
        edge_fail(call->ex, rc, "broadcast");
        return;
    }
    const uint32_t now_s = (uint32_t)(now_ms(p) / 1000);
    if (counts_views(p->node->views, call->name, &b) &&
        view_filter_take(&p->view_filter, viewer_hash(p->node, call->ex), id, now_s)) {
        playback_batches_add_view(&p->view_batches, call->name, id);
    }
    playback_request_accept(call->ex);
}

/* --- Sums of relays --- */

/* The relay has limited each address, but an address can reach many relays. */
static void take_row(struct edge *e, const struct playback_row *row)
{
    struct playback *p = e->playback;
    if (row->address[0] == '\0') {
        take(e, row->report, 0);
        return;
    }
    uint32_t address_hash = playback_address_hash(row->address);
    if (playback_quota_charge_address(&p->quota, address_hash, &row->report.figures, now_ms(p))) {
        take(e, row->report, address_hash);
    } else {
        playback_count_result(PLAYBACK_LIMITED, 1);
    }
}

/* The node's limit counts them as one report: refusing single rows would hide stalls. */
static void take_sums(struct edge *e, struct http_exchange *ex, const char *channel)
{
    struct playback_sums sums;
    struct error err = {0};
    size_t len = 0;
    if (!playback_quota_charge_node(&e->playback->quota, now_ms(e->playback))) {
        http_respond_text(ex, 429, "enough reports have arrived for now");
        return;
    }
    const uint8_t *body = http_request_body(ex, &len);
    int rc = playback_sums_parse(body, len, channel, &sums, &err);
    if (rc != 0) {
        http_respond_text(ex, node_http_status(rc), "%s", err.text);
        return;
    }
    for (size_t i = 0; i < sums.n_rows; i++) {
        take_row(e, &sums.rows[i]);
    }
    playback_sums_clear(&sums);
    playback_request_accept(ex);
}

/* A node that forwards the sums has checked their sender. */
static bool is_from_relay(const struct node *node, const struct http_exchange *ex)
{
    struct relay_handle handle;
    return node->relays != NULL &&
           (home_is_forwarded(node, ex) || relays_identify_link(node->relays, ex, &handle));
}

void playback_receive_sums(void *edge, struct http_exchange *ex)
{
    struct edge *e = edge;
    const char *channel = http_query(ex, "channel");
    if (!is_from_relay(e->node, ex)) {
        http_respond_text(ex, 403, "only a relay may send sums of reports");
    } else if (!views_support_all(e->node->views, VIEW_ACCOUNTS, VIEW_RULES_11)) {
        http_respond_text(ex, 404, "some nodes may be too old for sums of reports");
    } else if (channel == NULL) {
        playback_request_accept(ex);
    } else if (!name_valid(channel)) {
        http_respond_text(ex, 400, "channel: expected a channel's name");
    } else if (!home_forward_channel(e->node, ex, channel)) {
        take_sums(e, ex, channel);
    }
}

/* --- The last hour --- */

static void serve_sums(void *data, struct incoming *in, const void *message)
{
    const Weir__PlaybackRequest *request = message;
    const struct playback *p = data;
    const char *channel = request->channel[0] != '\0' ? request->channel : NULL;
    struct playback_figures f = playback_tally_sum(&p->tally, channel, now_ms(p));
    Weir__PlaybackReply reply = WEIR__PLAYBACK_REPLY__INIT;
    reply.viewing_ms = f.viewing_ms;
    reply.stalled_ms = f.stalled_ms;
    reply.stalls = f.stalls;
    reply.errors = f.errors;
    reply.starts = f.starts;
    reply.start_ms = f.start_ms;
    call_reply(in, &reply.base);
}

int playback_new(struct node *node, struct playback **ret_playback, struct error *err)
{
    struct playback *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "playback reports: out of memory");
    }
    p->node = node;
    playback_tally_init(&p->tally);
    *ret_playback = p;
    const int reports_rc =
        playback_batches_init(&p->batches, node, (uint32_t)timing_us(TIMING_PLAYBACK_BATCH));
    const int views_rc = playback_batches_init(&p->view_batches, node, VIEWS_BATCH_US);
    if (reports_rc != 0 || views_rc != 0) {
        return error_set(err, WEIR_ENOMEM, "playback reports: out of memory");
    }
    call_serve(node, &weir__playback_request__descriptor, serve_sums, p);
    return 0;
}

void playback_free(struct playback *p)
{
    if (p != NULL) {
        playback_batches_close(&p->batches);
        playback_batches_close(&p->view_batches);
        playback_tally_close(&p->tally);
        free(p);
    }
}
