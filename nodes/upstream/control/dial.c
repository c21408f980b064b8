/* Keeps the link to a node, and renews the lease over it.
 *
 *     UNLINKED -> GREETING -> LINKED <-> RENEWING
 *
 * Any failure leads to the next node. A node that is cut off answers no renewal, so it fails like a
 * silent one. One that knows of a lost quorum extends the lease. */
#include <stdio.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/backoff.h"
#include "base/metrics.h"
#include "nodes/upstream/control/priv.h"
#include "nodes/upstream/siblings.h"

#define RENEW_US       250000
#define TIMEOUT_MIN_US 750000
#define TIMEOUT_MAX_US 4000000
#define PAUSE_MIN_US   100000
#define PAUSE_MAX_US   1000000
#define COMPLAIN_NS    10000000000u
#define SLOW_FACTOR    4       /* times the duration of the last renewal */
#define DIAL_TIMEOUTS  2       /* TCP and TLS need more round trips than a renewal */
#define LAG_US         3000000 /* of a scope, before another node is tried; exceeds an election */
#define STAY_MIN_US    1000000
#define STAY_MAX_US    30000000

METRIC_STATIC(counter, link_failures, "weir_relay_link_failures_total",
              "Control links to a node that failed, or could not be opened.");

static void on_timer(struct env_timer *timer);

static void enter(struct control *c, enum control_state state, uint64_t timer_us)
{
    c->state = state;
    env_timer_start(&c->timer, timer_us, on_timer);
}

static unsigned failed_rounds(const struct control *c)
{
    return c->link.failures / c->upstream->n_nodes;
}

/* A slow network or a busy node must not end every link before its first lease. */
static uint64_t timeout_us(const struct control *c)
{
    uint64_t usual_us = MIN((uint64_t)c->renewal_took_us * SLOW_FACTOR, TIMEOUT_MAX_US);
    return MAX(backoff(TIMEOUT_MIN_US, failed_rounds(c), TIMEOUT_MAX_US), usual_us);
}

static void enter_unlinked(struct control *c)
{
    c->state = CONTROL_UNLINKED;
    env_timer_stop(&c->timer);
}

/* --- Failures --- */

static const char *describe(int status)
{
    switch (status) {
    case WEIR_ETIMEOUT:
        return "does not answer, or has no quorum";
    case WEIR_ECLOSED:
        return "has closed the connection";
    case WEIR_ENOTFOUND:
        return "has a host name that was not found";
    case WEIR_EAUTH:
        return "has no certificate that this relay trusts, or no HTTPS; check --cluster and --ca";
    case 401:
        return "does not know this relay's token; check the token and --cluster, or get a new "
               "token with `weir relays add`";
    case 404:
        return "knows no relays: it runs an older version of Weir, or is no node";
    case 400:
    case 426:
        return "refuses the link: it runs another version of Weir, or a proxy in front of it "
               "drops the Upgrade header";
    case 503:
        return "has no quorum, or is starting or stopping";
    default:
        return status > 0 ? "answers, but not as a node of Weir" : "can't be reached";
    }
}

/* A refused token is the cause, whatever other nodes answer. */
static void note_trouble(struct control *c, int status)
{
    bool refused = status == 401;
    if (c->token_refused && !refused) {
        return;
    }
    char code[48];
    if (status > 0) {
        (void)snprintf(code, sizeof(code), "status %d", status);
    } else {
        (void)snprintf(code, sizeof(code), "%s", error_name(status));
    }
    (void)snprintf(c->trouble, sizeof(c->trouble), "the node at %.140s %s (%.40s)",
                   ADDRESS_TEXT(c->link.hop.at.host, c->link.hop.at.port), describe(status), code);
    bool is_news = refused && !c->token_refused;
    c->token_refused = refused;
    if (upstream_process()->is_front) {
        return; /* the log is the node's, which says itself that it stops or has no quorum */
    }
    if (log_throttle_pass(&c->complaints, env_now_ns(c->upstream->env), COMPLAIN_NS) || is_news) {
        log_warn("relay_link_failed", "reason=\"%s\"", c->trouble);
    }
}

/* A revoked token never becomes valid again. */
static void end_revoked(struct control *c)
{
    hop_link_stop(&c->link);
    enter_unlinked(c);
    (void)snprintf(c->trouble, sizeof(c->trouble),
                   "this relay's token was revoked; get a new one with `weir relays add`, and "
                   "restart the relay");
    log_error("relay_revoked", "reason=\"%s\"", c->trouble);
    lease_end(c);
}

/* It pauses only after each round of all nodes. */
static void on_failed(struct hop_link *link, int status)
{
    struct control *c = link->data;
    if (status == LINK_STATUS_REVOKED) {
        end_revoked(c);
        return;
    }
    enter_unlinked(c);
    metric_add(link_failures, 1);
    note_trouble(c, status);
    c->node++;
    unsigned rounds = (link->failures - 1) / c->upstream->n_nodes;
    bool ends_round = rounds > 0 && (link->failures - 1) % c->upstream->n_nodes == 0;
    hop_link_pause(link, ends_round ? backoff(PAUSE_MIN_US, rounds - 1, PAUSE_MAX_US) : 0);
}

/* --- Renewals --- */

static void renew(struct control *c)
{
    bool fresh = !list_empty(&c->confirmation.waiters);
    c->renewal_sent_us = confirmation_now_us(&c->confirmation);
    enter(c, CONTROL_RENEWING, timeout_us(c));
    link_send(c->link.stream, LINK_RENEW, json_pack("{s:b}", "fresh", fresh));
}

void control_renew_now(void *control)
{
    struct control *c = control;
    /* Without a quorum, the node answers at once with an old confirmation. */
    if (c->state == CONTROL_LINKED && c->outage_reported_us != c->renewal_sent_us) {
        renew(c);
    }
}

static bool parse_lags(const json_t *lease, struct confirmation_lags *lags)
{
    const json_t *list = json_object_get(lease, "lags");
    lags->n_partitions = (uint32_t)link_number(lease, "partitions", CONFIG_PARTITIONS_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *lag = json_array_get(list, i);
        int64_t scope = link_number(lag, "scope", SCOPE_LIFECYCLE + lags->n_partitions - 1);
        int64_t ms = link_number(lag, "ms", INT32_MAX);
        if (scope == SCOPE_ACCOUNTS || ms == 0) {
            return false;
        }
        confirmation_lags_set(lags, (unsigned)scope, ms * 1000);
    }
    return true;
}

/* Another node may confirm the scope. If none does, each round of all nodes is slower. */
static void leave_lagging_node(struct control *c, int64_t age_us)
{
    const int64_t now_us = confirmation_now_us(&c->confirmation);
    if (MAX(age_us, c->confirmation.lags.max_us) < LAG_US) {
        c->n_lagging_nodes = 0;
        c->stays_until_us = now_us;
        return;
    }
    if (c->upstream->n_nodes == 1 || now_us < c->stays_until_us) {
        return;
    }
    unsigned rounds = c->n_lagging_nodes++ / c->upstream->n_nodes;
    c->stays_until_us = now_us + (int64_t)backoff(STAY_MIN_US, rounds, STAY_MAX_US);
    hop_link_stop(&c->link);
    enter_unlinked(c);
    c->node++;
    hop_link_start(&c->link);
}

/* The age counts from the request, so a delayed answer never extends the lease. */
static int on_lease(struct control *c, const json_t *lease)
{
    const json_t *age = json_object_get(lease, "age_ms");
    json_int_t age_ms = json_integer_value(age);
    struct confirmation_lags lags = {0};
    if (c->state != CONTROL_RENEWING || !parse_lags(lease, &lags) || !json_is_integer(age) ||
        age_ms < 0 || age_ms > INT32_MAX) {
        return WEIR_EPROTO;
    }
    c->link.failures = 0;
    c->token_refused = false;
    c->is_node_unready = json_is_true(json_object_get(lease, "unready"));
    c->renewal_took_us = confirmation_now_us(&c->confirmation) - c->renewal_sent_us;
    control_measure_clock(c, lease);
    enter(c, CONTROL_LINKED, RENEW_US);
    int64_t extended_ms = link_number(lease, "extended_ms", CONFIRMATION_LAG_MAX_US / 1000);
    if (extended_ms > 0) {
        lease_note_outage(c, c->renewal_sent_us, extended_ms * 1000);
    }
    lease_extend(c, c->renewal_sent_us - age_ms * 1000, &lags);
    leave_lagging_node(c, age_ms * 1000);
    return 0;
}

/* --- The link --- */

static int on_welcome(struct control *c, const struct link_message *message)
{
    if (message->type != LINK_WELCOME) {
        return WEIR_EPROTO;
    }
    log_info("relay_linked", "node=%s", ADDRESS_TEXT(c->link.hop.at.host, c->link.hop.at.port));
    renew(c);
    return control_welcome(c, message->head);
}

static int on_message(void *data, const struct link_message *message)
{
    struct control *c = data;
    if (message->type == LINK_REVOKED) {
        end_revoked(c);
        return 0;
    }
    if (c->state == CONTROL_GREETING) {
        return on_welcome(c, message);
    }
    return message->type == LINK_LEASE ? on_lease(c, message->head) : control_receive(c, message);
}

static int on_frame(void *data, const struct frame *frame)
{
    const struct hop_link *link = data;
    return link_receive(frame, on_message, link->data);
}

static void on_opened(struct hop_link *link)
{
    struct control *c = link->data;
    enter(c, CONTROL_GREETING, timeout_us(c));
    link_send(link->stream, LINK_HELLO,
              json_pack("{s:s, s:s, s:b, s:b, s:b, s:I}", "version", c->options.version,
                        "announcement", c->announcement, "files", true, "scopes", true,
                        "extensions", true, "uplink_mbit",
                        (json_int_t)c->options.config->relay_uplink_mbit));
}

static bool route(struct hop_link *link, struct hop_dial *ret_dial)
{
    struct control *c = link->data;
    c->node %= c->upstream->n_nodes;
    upstream_nodes_hop(c->upstream, c->node, &link->hop);
    *ret_dial = (struct hop_dial){LINK_PATH, (uint32_t)(DIAL_TIMEOUTS * timeout_us(c) / 1000)};
    return true;
}

static void on_timer(struct env_timer *timer)
{
    struct control *c = timer->data;
    if (c->state == CONTROL_LINKED) {
        renew(c);
    } else {
        hop_link_fail(&c->link, WEIR_ETIMEOUT);
    }
}

const struct hop_link_kind control_link = {
    .protocol = LINK_PROTOCOL,
    .route = route,
    .opened = on_opened,
    .failed = on_failed,
    .frames = {.frame_max = LINK_FRAME_MAX, .unsent_max = LINK_UNSENT_MAX, .frame = on_frame},
};
