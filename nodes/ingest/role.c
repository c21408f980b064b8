/* The ingest role: encoders' connections, and the events and calls that their sessions need. */
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/admission.h"
#include "base/descriptors.h"
#include "base/list.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "net/outbound/dial.h"
#include "nodes/homes/homes.h"
#include "nodes/ingest/browser/input.h"
#include "nodes/ingest/grace/grace.h"
#include "nodes/ingest/machine.h"
#include "nodes/ingest/placeholder.h"
#include "nodes/ingest/pull/pulls.h"
#include "nodes/ingest/reach.h"
#include "nodes/ingest/rerun/reruns.h"
#include "nodes/ingest/restream/outputs.h"
#include "nodes/ingest/rtmp_publisher.h"
#include "nodes/ingest/session.h"
#include "nodes/ingest/srt_publisher.h"
#include "nodes/ingest/standby.h"
#include "nodes/ingest/tracking/answers.h"
#include "nodes/ingest/udp/stage_forwarding.h"
#include "nodes/ingest/udp/whip_publisher.h"
#include "nodes/ingest/udp/whip_report.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/log_allowance.h"
#include "nodes/services/encoders/path_check.h"
#include "nodes/services/forwarding/isolation.h"
#include "nodes/services/health/condition.h"
#include "nodes/site/stream_settings.h"
#include "proto/accounts.pb-c.h"
#include "proto/calls/api.pb-c.h"
#include "proto/calls/media.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/private.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/stop/stop.h"

#define SESSIONS_MAX  1024
#define GREETINGS_MIN 64 /* seats without a slot, so that a full node still learns who connects */
#define NO_QUORUM_NS  1250000000U /* shorter than a feed waits for a silent worker */
#define ENCODERS_MAX  8           /* of one channel */

/* An encoder's connection with its session. Admission counts it until its stream key is
 * verified. It then needs a slot. */
struct seat {
    struct ingest *role;
    struct session *session;
    struct admission_entry admission_entry;
    struct share_slot slot;
};

struct ingest {
    struct node *node;
    struct admission admission;
    struct env_listener *listener, *secure; /* the latter may be NULL */
    struct env_timer reach_timer;
    struct reach reach;
    struct reach majority; /* also counts dead processes; only for the metric */
    struct metric *cut_off;
    struct hold_watch holds;
    struct grace *grace;
    struct path_checks path_checks;
    struct machine *machine;
    struct pulls *pulls; /* NULL: stopped */
    struct answers answers;
    struct browser_input *browser; /* NULL: closed */
    struct reruns *reruns;         /* NULL: they have stopped */
    struct view_listener views, accounts, settings;
    struct udp_input *srt, *whip; /* NULL: no such address */
    struct whip_reports whip_reports;
    struct stage_forwarding *stages;
    struct shares slots, targets;
    struct seat *seats[SESSIONS_MAX + 1 + GREETINGS_MIN]; /* with the trial slot */
    unsigned n_seats;
    bool stopping;
    void (*stopped)(void *data);
    void *stopped_data;
};

static void seat_free(struct seat *seat)
{
    struct ingest *in = seat->role;
    admission_leave(&in->admission, &seat->admission_entry);
    share_release(&seat->slot);
    for (unsigned i = 0; i < in->n_seats; i++) {
        if (in->seats[i] == seat) {
            in->seats[i] = in->seats[--in->n_seats];
            break;
        }
    }
    free(seat);
}

static void on_session_closed(void *data, struct session *s)
{
    (void)s;
    seat_free(data);
}

static bool is_idle(struct share_slot *slot)
{
    return session_is_idle(container_of(slot, struct seat, slot)->session);
}

static void on_displaced(struct share_slot *slot)
{
    session_on_displaced(container_of(slot, struct seat, slot)->session);
}

static const struct share_kind slot_kind = {is_idle, on_displaced};

static void check_trials(struct ingest *in)
{
    if (in->srt != NULL) {
        shares_check_trial(&in->srt->slots);
    }
    if (in->whip != NULL) {
        shares_check_trial(&in->whip->slots);
    }
    shares_check_trial(&in->slots);
    shares_check_trial(&in->targets);
}

/* Waiting encoders stay connected, so one key could take all seats. */
static const char *on_authenticated(void *data, const char *channel, const char *account)
{
    struct seat *seat = data;
    struct ingest *in = seat->role;
    unsigned n = 0;
    for (unsigned i = 0; i < in->n_seats; i++) {
        n += session_is_admitted(in->seats[i]->session, channel);
    }
    if (n >= ENCODERS_MAX) {
        return "Too many encoders use this stream key. Stop them, or replace the key.";
    }
    if (!shares_take(&in->slots, &seat->slot, account)) {
        log_warn("ingest_full", "channel=%s sessions=%u", channel, in->slots.n);
        return "This server is full. Try again, or use another server.";
    }
    admission_leave(&in->admission, &seat->admission_entry);
    return NULL;
}

static bool resume_session(void *data, struct session *newer)
{
    const struct seat *seat = data;
    for (unsigned i = 0; i < seat->role->n_seats; i++) {
        if (session_resume(seat->role->seats[i]->session, newer)) {
            return true;
        }
    }
    return false;
}

static struct session_owner owner_of(struct ingest *in, struct seat *seat)
{
    return (struct session_owner){seat,       on_session_closed, on_authenticated, &in->holds,
                                  &in->reach, &in->targets,      resume_session,   in->grace};
}

static void seat_evict(struct seat *seat)
{
    session_kill(seat->session);
    seat_free(seat);
}

static void on_evicted(struct admission_entry *entry)
{
    seat_evict(container_of(entry, struct seat, admission_entry));
}

/* Waiting placeholders go first: one fault can start one for every channel. */
static bool make_room(struct ingest *in)
{
    if (in->n_seats < SESSIONS_MAX) {
        return true;
    }
    for (unsigned i = 0; i < in->n_seats; i++) {
        if (session_is_spare(in->seats[i]->session)) {
            seat_evict(in->seats[i]);
            return true;
        }
    }
    return in->n_seats < in->slots.n + GREETINGS_MIN || admission_evict(&in->admission);
}

static struct seat *seat_new(struct ingest *in, const struct env_stream *stream)
{
    struct seat *seat = calloc(1, sizeof(*seat));
    bool room = seat != NULL && make_room(in) &&
                admission_enter(&in->admission, &seat->admission_entry, env_stream_peer(stream),
                                env_stream_descriptor(stream), on_evicted);
    if (!room) {
        free(seat);
        return NULL;
    }
    seat->role = in;
    return seat;
}

static void on_accept(struct env_listener *listener, struct env_stream *stream)
{
    struct ingest *in = env_listener_data(listener);
    struct seat *seat = seat_new(in, stream);
    if (seat == NULL) {
        log_warn("ingest_full", "peer=%s sessions=%u", env_stream_peer(stream), in->n_seats);
        env_stream_close(stream, NULL, NULL);
        return;
    }
    struct session_owner owner = owner_of(in, seat);
    int rc = rtmp_session_new(in->node, &owner, stream, &seat->session);
    if (rc < 0) {
        log_error("ingest_failed", "error=\"%s\"", error_name(rc));
        seat_free(seat);
        return;
    }
    in->seats[in->n_seats++] = seat;
}

/* A seat outside admission, which counts descriptors. Its session must follow at once. */
static struct seat *seat_add(struct ingest *in)
{
    struct seat *seat = !in->node->is_stopping && make_room(in) ? calloc(1, sizeof(*seat)) : NULL;
    if (seat != NULL) {
        seat->role = in;
        in->seats[in->n_seats++] = seat;
    }
    return seat;
}

static int on_srt_caller(void *data, struct publisher *publisher)
{
    struct ingest *in = data;
    struct seat *seat = seat_add(in);
    if (seat == NULL) {
        publisher->ops->free(publisher);
        return WEIR_EBUSY;
    }
    const struct session_owner owner = owner_of(in, seat);
    int rc = session_new(in->node, &owner, publisher, &seat->session);
    if (rc < 0) {
        seat_free(seat);
    }
    return rc;
}

/* --- Events of the log --- */

static void on_view_event(void *data, const struct view_event *event)
{
    struct ingest *in = data;
    const Weir__LifecycleRecord *m = event->record;
    if (event->verdict != VERDICT_OK || m == NULL) {
        return;
    }
    bool claim = m->body_case == WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM;
    bool end = m->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END;
    if (!claim && !end) {
        return;
    }
    /* Backwards: a session that ends moves the last one into its place. */
    for (unsigned i = in->n_seats; i-- > 0;) {
        session_on_record(in->seats[i]->session, m->channel);
    }
}

static void on_account_event(void *data, const struct view_event *event)
{
    struct ingest *in = data;
    const Weir__AccountsRecord *m = event->record;
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK || m == NULL ||
        (m->body_case != WEIR__ACCOUNTS_RECORD__BODY_STREAM_KEY_SET &&
         !outcome->standing_changed)) {
        return;
    }
    for (unsigned i = in->n_seats; i-- > 0;) {
        session_on_key(in->seats[i]->session, outcome->channel);
    }
}

/* The skipped records may have replaced any key. */
static void on_accounts_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct ingest *in = data;
    (void)topic;
    (void)partition;
    for (unsigned i = in->n_seats; i-- > 0;) {
        session_on_key(in->seats[i]->session, NULL);
    }
}

static void on_settings_event(void *data, const struct view_event *event)
{
    const struct ingest *in = data;
    const Weir__PrivateRecord *m = event->record;
    if (m == NULL || m->body_case != WEIR__PRIVATE_RECORD__BODY_TARGET) {
        return;
    }
    for (unsigned i = 0; i < in->n_seats; i++) {
        session_on_target(in->seats[i]->session, m->name);
    }
}

/* --- Questions of other nodes --- */

static void on_standby(void *data, struct incoming *call, const void *request)
{
    const struct ingest *in = data;
    const Weir__StandbyRequest *m = request;
    Weir__StandbyReply reply = WEIR__STANDBY_REPLY__INIT;
    enum rank rank = rank_named(m->rank);
    for (unsigned i = 0; i < in->n_seats; i++) {
        reply.is_held |= session_on_standby(in->seats[i]->session, m->channel, rank, m->probe);
    }
    reply.is_reported = grace_has_report(in->grace, m->channel);
    call_reply(call, &reply.base);
}

static void on_disconnect(void *data, struct incoming *call, const void *request)
{
    const struct ingest *in = data;
    const Weir__EncoderDisconnectRequest *m = request;
    Weir__EncoderDisconnectReply reply = WEIR__ENCODER_DISCONNECT_REPLY__INIT;
    for (unsigned i = 0; i < in->n_seats; i++) {
        reply.encoders += session_disconnect(in->seats[i]->session, m->channel);
    }
    call_reply(call, &reply.base);
}

static void serve_health(void *data, struct incoming *call, const void *message)
{
    const Weir__EncoderHealthRequest *request = message;
    const struct ingest *in = data;
    for (unsigned i = 0; i < in->n_seats; i++) {
        const struct session *s = in->seats[i]->session;
        if (session_is_live(s, request->channel)) {
            session_report(s, call);
            return;
        }
    }
    call_fail(call, CALL_NOT_SERVED);
}

/* --- Abandoned broadcasts --- */

static bool is_live_here(void *data, const char *channel)
{
    const struct ingest *in = data;
    for (unsigned i = 0; i < in->n_seats; i++) {
        if (session_is_live(in->seats[i]->session, channel)) {
            return true;
        }
    }
    return false;
}

/* Every home offers one, and the first claim wins. A placeholder is never replaced by another one:
 * that would start the grace time again. */
static void offer_placeholder(void *data, const struct lifecycle_channel *c, uint64_t silent_ms)
{
    struct ingest *in = data;
    const struct config *config = in->node->config;
    struct stream_settings settings;
    if (silent_ms <= config->media_part_ms || silent_ms >= config->media_grace_ms ||
        c->end_us == 0 || in->reach.cut_off || rank_of_label(c->encoder) == RANK_PLACEHOLDER ||
        log_allowance_is_spent()) {
        return;
    }
    if (isolation_is_evident(in->node)) {
        return; /* it would take any holder for dead, and publish nothing itself */
    }
    for (unsigned i = 0; i < in->n_seats; i++) {
        if (session_is_placeholder(in->seats[i]->session, c->name)) {
            return;
        }
    }
    stream_settings_get(in->node, c->name, &settings);
    struct seat *seat = settings.placeholder && in->n_seats < SESSIONS_MAX ? seat_add(in) : NULL;
    const struct session_owner owner = owner_of(in, seat);
    if (seat != NULL &&
        placeholder_session_new(in->node, &owner, in->grace, c, config->media_grace_ms - silent_ms,
                                &seat->session) < 0) {
        seat_free(seat);
    }
}

/* --- Cut off from the cluster --- */

/* Other nodes may replace keys while the fold of `accounts` has stopped here. */
static void check_keys_during_stop(struct ingest *in)
{
    for (const struct view_stop *s = NULL; (s = views_next_stop(in->node->views, s)) != NULL;) {
        if (s->topic == VIEW_ACCOUNTS && s->is_local) {
            on_accounts_skipped(in, s->topic, s->partition);
        }
    }
}

static void on_reach_check(struct env_timer *timer)
{
    struct ingest *in = timer->data;
    env_timer_start_aligned(timer, REACH_CHECK_MS * 1000, on_reach_check);
    check_keys_during_stop(in);
    check_trials(in);
    if (reach_check(&in->reach, condition_silent_ns(in->node))) {
        log_event(in->reach.cut_off ? LOG_WARN : LOG_INFO,
                  in->reach.cut_off ? "ingest_cut_off" : "ingest_reaches_others", "sessions=%u",
                  in->n_seats);
        in->reach.cut_off_until_ms = env_wall_ms(in->node->env);
        if (in->reach.cut_off) {
            in->reach.cut_off_from_ms = in->reach.cut_off_until_ms;
        }
    }
    /* Two checks early, so that the metric is set when /readyz reports the same. */
    uint64_t early_ns = 2 * (uint64_t)REACH_CHECK_MS * 1000000;
    (void)reach_check(&in->majority, weir_client_no_majority_ns(in->node->client) + early_ns);
    in->reach.lacks_quorum = weir_client_no_majority_ns(in->node->client) > NO_QUORUM_NS;
    metric_set(in->cut_off, in->majority.cut_off);
    if (in->majority.cut_off) {
        in->holds.available_since_ms = env_wall_ms(in->node->env);
    }
    for (unsigned i = in->n_seats; i-- > 0 && in->reach.cut_off;) {
        session_on_silence(in->seats[i]->session);
    }
}

/* --- Start and stop --- */

static void close_listeners(struct ingest *in)
{
    if (in->listener != NULL) {
        env_listener_close(in->listener);
    }
    if (in->secure != NULL) {
        env_listener_close(in->secure);
    }
    in->listener = in->secure = NULL;
}

static int open_ports(struct ingest *in, struct error *err)
{
    struct node *node = in->node;
    const struct config_node *at = &node->config->listen;
    int rc = env_listen(node->env, at->rtmp.host, at->rtmp.port, on_accept, in, &in->listener, err);
    if (rc == 0 && at->rtmps.port != 0) {
        rc = env_listen(node->public_sockets, at->rtmps.host, at->rtmps.port, on_accept, in,
                        &in->secure, err);
    }
    if (rc == 0 && at->srt.port != 0) {
        rc = srt_input_new(node, on_srt_caller, in, &in->srt, err);
    }
    if (rc == 0 && at->whip.port != 0) {
        rc = whip_input_new(node, on_srt_caller, in, &in->whip, err);
    }
    if (rc == 0 && in->whip != NULL) {
        rc = whip_reports_start(&in->whip_reports, node, err);
    }
    if (rc == 0 && in->whip != NULL) {
        rc = stage_forwarding_new(in->whip, &in->stages, err);
    }
    if (rc < 0) {
        udp_input_free(in->srt);
        close_listeners(in);
    }
    return rc;
}

static void serve_calls(struct ingest *in)
{
    answers_start(&in->answers, in->node, &in->reach);
    call_serve(in->node, &weir__standby_request__descriptor, on_standby, in);
    call_serve(in->node, &weir__encoder_disconnect_request__descriptor, on_disconnect, in);
    call_serve(in->node, &weir__encoder_health_request__descriptor, serve_health, in);
}

static int ingest_start(struct node *node, void **ret_state, struct error *err)
{
    struct ingest *in = calloc(1, sizeof(*in));
    if (in == NULL || env_timer_init(node->env, &in->reach_timer) < 0) {
        free(in);
        return error_set(err, WEIR_ENOMEM, "ingest role");
    }
    const struct config_address *at = &node->config->listen.rtmp;
    const struct admission_options rules = {
        .port = "rtmp",
        .per_address_max = node->config->limits_unauthenticated_per_address,
        .descriptors_max = descriptors_share(DESCRIPTORS_RTMP),
    };
    in->node = node;
    in->holds = (struct hold_watch){.node = node, .available_since_ms = env_wall_ms(node->env)};
    admission_init(&in->admission, node->env, &rules);
    shares_init(&in->slots, &slot_kind, SESSIONS_MAX);
    outputs_init_slots(&in->targets);
    int rc = open_ports(in, err);
    if (rc < 0) {
        env_timer_close(&in->reach_timer);
        free(in);
        return rc;
    }
    in->views = (struct view_listener){.data = in, .event = on_view_event};
    views_listen(node->views, VIEW_LIFECYCLE, &in->views);
    in->accounts = (struct view_listener){
        .data = in, .event = on_account_event, .skipped = on_accounts_skipped};
    views_listen(node->views, VIEW_ACCOUNTS, &in->accounts);
    in->settings = (struct view_listener){.data = in, .event = on_settings_event};
    views_listen(node->views, VIEW_PRIVATE, &in->settings);
    path_checks_start(&in->path_checks, node);
    in->cut_off = metric_gauge("weir_ingest_cut_off", "",
                               "1 while a majority of the nodes is down or can't be reached.");
    in->reach_timer.data = in;
    env_timer_start(&in->reach_timer, REACH_CHECK_MS * 1000, on_reach_check);
    log_info("ingest_listening", "rtmp=%s", ADDRESS_TEXT(at->host, at->port));
    *ret_state = in;
    rc = machine_new(node, &in->machine);
    if (rc == 0) {
        const struct grace_events events = {in, offer_placeholder, is_live_here};
        rc = grace_new(node, &events, &in->grace);
    }
    if (rc != 0) {
        return error_set(err, rc, "ingest role");
    }
    serve_calls(in);
    rc = pulls_new(node, on_srt_caller, in, &in->pulls, err);
    if (rc == 0) {
        rc = reruns_new(node, on_srt_caller, in, &in->reruns, err);
    }
    if (rc != 0) {
        return rc;
    }
    return browser_input_new(node, on_srt_caller, in, &in->browser, err);
}

static bool ingest_hand_over(void *state, uint64_t elapsed_ms)
{
    struct ingest *in = state;
    close_listeners(in);
    bool is_done = pulls_hand_over(in->pulls);
    is_done &= reruns_hand_over(in->reruns);
    for (unsigned i = in->n_seats; i-- > 0;) {
        session_hand_over(in->seats[i]->session, elapsed_ms);
    }
    is_done &= udp_input_stop(in->srt);
    is_done &= stage_forwarding_is_idle(in->stages) && udp_input_stop(in->whip);
    return is_done && in->n_seats == 0;
}

static void stop_if_done(struct ingest *in)
{
    if (in->stopping && in->browser == NULL && in->pulls == NULL && in->reruns == NULL) {
        void (*stopped)(void *data) = in->stopped;
        void *data = in->stopped_data;
        free(in);
        stopped(data);
    }
}

static void on_browser_closed(void *data)
{
    struct ingest *in = data;
    in->browser = NULL;
    stop_if_done(in);
}

static void on_pulls_freed(void *data)
{
    struct ingest *in = data;
    in->pulls = NULL;
    if (in->browser != NULL) {
        browser_input_close(in->browser, on_browser_closed);
    } else {
        stop_if_done(in);
    }
}

static void on_reruns_stopped(void *data)
{
    struct ingest *in = data;
    in->reruns = NULL;
    stop_if_done(in);
}

static void ingest_stop(void *state, void (*cb)(void *data), void *data)
{
    struct ingest *in = state;
    reruns_free(in->reruns, on_reruns_stopped, in); /* first, so that it can't free the role now */
    in->stopping = true;
    in->stopped = cb;
    in->stopped_data = data;
    close_listeners(in);
    env_timer_close(&in->reach_timer);
    machine_free(in->machine);
    answers_stop(&in->answers);
    views_unlisten(&in->views);
    views_unlisten(&in->accounts);
    views_unlisten(&in->settings);
    while (in->n_seats > 0) {
        seat_evict(in->seats[in->n_seats - 1]);
    }
    grace_free(in->grace);
    path_checks_stop(&in->path_checks);
    hold_watch_close(&in->holds);
    udp_input_free(in->srt);
    stage_forwarding_free(in->stages);
    udp_input_free(in->whip);
    whip_reports_stop(&in->whip_reports);
    dial_threads_wait();
    pulls_free(in->pulls, on_pulls_freed, in);
}

const struct role role_ingest = {
    .name = "ingest",
    .bit = CONFIG_ROLE_INGEST,
    .start = ingest_start,
    .hand_over = ingest_hand_over,
    .stop = ingest_stop,
};
