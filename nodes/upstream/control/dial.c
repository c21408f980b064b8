/* Keeps the link to a node, and renews the lease over it.
 *
 *     PAUSED -> DIALLING -> GREETING -> LINKED <-> RENEWING
 *
 * Any failure leads to the next node. A node without a quorum answers no renewal, so it fails like
 * a silent one. */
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
#define REFUSAL_MAX    65536 /* bytes of an answer other than 101 */
#define SLOW_FACTOR    4     /* times the duration of the last renewal */
#define DIAL_TIMEOUTS  2     /* TCP and TLS need more round trips than a renewal */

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
    return c->failures / c->upstream->n_nodes;
}

/* A slow network or a busy node must not end every link before its first lease. */
static uint64_t timeout_us(const struct control *c)
{
    uint64_t usual_us = MIN((uint64_t)c->renewal_took_us * SLOW_FACTOR, TIMEOUT_MAX_US);
    return MAX(backoff(TIMEOUT_MIN_US, failed_rounds(c), TIMEOUT_MAX_US), usual_us);
}

void control_hang_up(struct control *c)
{
    if (c->state == CONTROL_IDLE) {
        return;
    }
    if (c->call != NULL) {
        http_call_cancel(c->call);
    }
    link_free(c->link);
    c->call = NULL;
    c->link = NULL;
    c->state = CONTROL_IDLE;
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
                   ADDRESS_TEXT(c->hop.at.host, c->hop.at.port), describe(status), code);
    bool is_news = refused && !c->token_refused;
    c->token_refused = refused;
    if (upstream_process()->is_front) {
        return; /* the log is the node's, which says itself that it stops or has no quorum */
    }
    if (log_throttle_pass(&c->complaints, env_now_ns(c->upstream->env), COMPLAIN_NS) || is_news) {
        log_warn("relay_link_failed", "reason=\"%s\"", c->trouble);
    }
}

static void fail(struct control *c, int status)
{
    control_hang_up(c);
    metric_add(link_failures, 1);
    note_trouble(c, status);
    c->node++;
    uint64_t pause_us = 0;
    if (c->failures > 0 && c->failures % c->upstream->n_nodes == 0) {
        pause_us = backoff(PAUSE_MIN_US, failed_rounds(c) - 1, PAUSE_MAX_US);
    }
    c->failures++;
    enter(c, CONTROL_PAUSED, pause_us);
}

/* A revoked token never becomes valid again. */
static void end_revoked(struct control *c)
{
    control_hang_up(c);
    (void)snprintf(c->trouble, sizeof(c->trouble),
                   "this relay's token was revoked; get a new one with `weir relays add`, and "
                   "restart the relay");
    log_error("relay_revoked", "reason=\"%s\"", c->trouble);
    lease_end(c);
}

/* --- Renewals --- */

static void renew(struct control *c)
{
    bool fresh = !list_empty(&c->confirmation.waiters);
    c->renewal_sent_us = confirmation_now_us(&c->confirmation);
    enter(c, CONTROL_RENEWING, timeout_us(c));
    link_send(c->link, LINK_RENEW, json_pack("{s:b}", "fresh", fresh));
}

void control_renew_now(void *control)
{
    struct control *c = control;
    if (c->state == CONTROL_LINKED) {
        renew(c);
    }
}

/* The age counts from the request, so a delayed answer never extends the lease. */
static int on_lease(struct control *c, const json_t *lease)
{
    const json_t *age = json_object_get(lease, "age_ms");
    json_int_t age_ms = json_integer_value(age);
    if (c->state != CONTROL_RENEWING || !json_is_integer(age) || age_ms < 0 || age_ms > INT32_MAX) {
        return WEIR_EPROTO;
    }
    c->failures = 0;
    c->token_refused = false;
    c->renewal_took_us = confirmation_now_us(&c->confirmation) - c->renewal_sent_us;
    control_measure_clock(c, lease);
    enter(c, CONTROL_LINKED, RENEW_US);
    lease_extend(c, c->renewal_sent_us - age_ms * 1000);
    return 0;
}

/* --- The link --- */

static int on_welcome(struct control *c, const struct link_message *message)
{
    if (message->type != LINK_WELCOME) {
        return WEIR_EPROTO;
    }
    log_info("relay_linked", "node=%s", ADDRESS_TEXT(c->hop.at.host, c->hop.at.port));
    renew(c);
    return control_welcome(c, message->head);
}

static void on_message(void *data, const struct link_message *message)
{
    struct control *c = data;
    int rc = 0;
    if (message->type == LINK_REVOKED) {
        end_revoked(c);
    } else if (c->state == CONTROL_GREETING) {
        rc = on_welcome(c, message);
    } else if (message->type == LINK_LEASE) {
        rc = on_lease(c, message->head);
    } else {
        rc = control_receive(c, message);
    }
    if (rc != 0) {
        fail(c, rc);
    }
}

static void on_closed(void *data, int status)
{
    fail(data, status);
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct control *c = data;
    const struct link_events events = {.data = c, .message = on_message, .closed = on_closed};
    c->call = NULL;
    if (status == LINK_STATUS_REVOKED) {
        end_revoked(c);
        return;
    }
    c->link = stream != NULL ? link_open(c->upstream->env, stream, early, n_early, &events) : NULL;
    if (c->link == NULL) {
        fail(c, stream != NULL ? WEIR_ENOMEM : status);
        return;
    }
    enter(c, CONTROL_GREETING, timeout_us(c));
    link_send(
        c->link, LINK_HELLO,
        json_pack("{s:s, s:s}", "version", c->options.version, "announcement", c->announcement));
}

void control_dial(struct control *c)
{
    struct upstream *u = c->upstream;
    c->node %= u->n_nodes;
    c->state = CONTROL_DIALLING;
    upstream_nodes_hop(u, c->node, &c->hop);
    upstream_hop_add_link_header(u, &c->hop);
    const uint32_t timeout_ms = (uint32_t)(DIAL_TIMEOUTS * timeout_us(c) / 1000);
    const struct http_call_options options =
        upstream_request(&c->hop, LINK_PATH, timeout_ms, REFUSAL_MAX);
    int rc =
        http_dial_upgrade(c->hop.client, &options, LINK_PROTOCOL, on_dialled, c, &c->call, NULL);
    if (rc != 0) {
        fail(c, rc);
    }
}

static void on_timer(struct env_timer *timer)
{
    struct control *c = timer->data;
    if (c->state == CONTROL_PAUSED) {
        control_dial(c);
    } else if (c->state == CONTROL_LINKED) {
        renew(c);
    } else {
        fail(c, WEIR_ETIMEOUT);
    }
}
