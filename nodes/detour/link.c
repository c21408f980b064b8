#include "nodes/detour/link.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "base/fault.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "nodes/detour/search.h"

#define TICKS_PER_S      (1000000 / DETOUR_TICK_US)
#define POLLS_PER_TICK   (DETOUR_TICK_US / SEARCH_POLL_US)
#define LATE_POLLS_MIN   POLLS_PER_TICK
#define LATE_POLLS_MAX   (10 * POLLS_PER_TICK)
#define RESEND_POLLS     (200000 / SEARCH_POLL_US) /* TCP's shortest retransmission timeout */
#define CONNECT_POLLS    (6 * POLLS_PER_TICK)
#define PAUSE_TICKS      TICKS_PER_S /* between checks; twice that after repeated failures */
#define UNUSED_TICKS     (60 * TICKS_PER_S)
#define CONNECT_TICKS    (3 * TICKS_PER_S)
#define BLOCKED_FAILURES 3
#define RECHECKS         12
#define PASSES_MIN       10
#define PASSES_LOSSY     30 /* a link that loses some packets often passes ten probes by chance */
#define PASSES_MAX       320
#define RELAPSE_TICKS    (300 * TICKS_PER_S)

enum link_fault { FAULT_NONE, FAULT_UNREACHABLE, FAULT_LARGE_PACKETS, FAULT_UNRELIABLE };
static const char *const fault_texts[] = {
    [FAULT_UNREACHABLE] = "unreachable",
    [FAULT_LARGE_PACKETS] = "loses large packets",
    [FAULT_UNRELIABLE] = "loses or delays packets",
};

/* The probes of the direct path during a detour. */
struct recovery {
    struct path_probe probe;
    bool is_probing;
    unsigned age_ticks, n_passes;
    uint64_t started_ns;
};

struct detour_link {
    struct probe_target target;
    struct detour_path path;
    enum link_fault fault;
    uint16_t bad_port;
    struct metric *is_bad; /* may be NULL */

    struct detour_observations seen; /* since the last check began */
    unsigned unused_ticks, rested_ticks;

    enum { RESTING, PROBING, SEARCHING } state;
    struct path_probe probe;
    struct path_search *search;
    struct env_timer poll;
    unsigned n_polls, usual_polls, patience_polls;
    unsigned n_failures; /* checks in a row in which no path has passed */
    unsigned n_blocked;  /* of those, while other connections to the node worked */
    unsigned n_rechecks; /* left; they follow without a pause after a sign of a lost packet */
    bool was_connected;  /* the probe has reused its connection */
    bool is_overtaken;   /* another path has passed while that connection had no response */

    struct recovery recovery;
    unsigned n_returns, direct_ticks;
};

METRIC_STATIC(counter, probes, "weir_link_probes_total", "Checks of links to other nodes.");
METRIC_STATIC(counter, detours, "weir_link_detours_total", "Detours that this node has taken.");

static bool has_detour(const struct detour_link *l)
{
    return l->path.via != 0;
}

/* --- Faults and paths --- */

bool detour_link_describe(const struct detour_link *l, struct bad_link *ret_bad)
{
    if (l->fault == FAULT_NONE) {
        return false;
    }
    memcpy(ret_bad->peer, l->target.node.name, sizeof(ret_bad->peer));
    ret_bad->port = l->bad_port;
    struct strbuf state = strbuf_over(ret_bad->state, sizeof(ret_bad->state));
    struct detour_node via;
    strbuf_put(&state, fault_texts[l->fault]);
    if (l->n_failures > 0 || !detour_table_get(l->target.table, l->path.via, &via)) {
        strbuf_put(&state, ", no detour works");
    } else if (l->path.has_small_packets) {
        strbuf_put(&state, ", small packets are used");
    } else if (l->path.is_reversed) {
        strbuf_put(&state, ", detoured via its outgoing connections");
    } else if (via.id == l->target.node.id) {
        strbuf_printf(&state, ", detoured via port %u", via.internal.port);
    } else {
        strbuf_printf(&state, ", detoured via %s", via.name);
    }
    return true;
}

static void set_fault(struct detour_link *l, enum link_fault fault)
{
    l->fault = fault;
    struct bad_link bad;
    if (detour_link_describe(l, &bad)) {
        log_warn("link_bad", "peer=%s port=%u state=\"%s\"", bad.peer, bad.port, bad.state);
    }
}

/* Good links to front nodes have no series, because their number grows with the square. */
static void update_metric(struct detour_link *l)
{
    bool has_log = l->target.node.broker.port != 0;
    if (l->fault == FAULT_NONE && !has_log) {
        metric_release(l->is_bad);
        l->is_bad = NULL;
        return;
    }
    if (l->is_bad == NULL) {
        char labels[CONFIG_NAME_MAX + 16];
        (void)str_print(labels, sizeof(labels), "peer=\"%s\"", l->target.node.name);
        l->is_bad = metric_gauge("weir_link_bad", labels,
                                 "1 while the direct link to that node fails, although it runs.");
    }
    metric_set(l->is_bad, l->fault != FAULT_NONE);
}

static void set_path(struct detour_link *l, struct detour_path path)
{
    l->path = path;
    l->seen = (struct detour_observations){0};
    l->n_failures = l->n_blocked = l->n_rechecks = 0;
    path_probe_close(&l->probe);
    detour_table_set_path(l->target.table, l->target.node.id, path);
}

static void end_detour(struct detour_link *l)
{
    path_probe_close(&l->recovery.probe);
    l->recovery = (struct recovery){0};
    l->target.blocked_address.port = 0;
    l->n_returns++;
    l->direct_ticks = 0;
    set_path(l, (struct detour_path){0});
    l->fault = FAULT_NONE;
    log_info("link_good", "peer=%s", l->target.node.name);
}

static uint16_t failed_port(const struct detour_link *l)
{
    const struct probe_target *t = &l->target;
    return l->probe.of_http == PROBE_PASSED ? t->log_address.port : t->node.internal.port;
}

static enum link_fault fault_of_failed_probe(const struct detour_link *l)
{
    bool is_size = l->probe.of_http != PROBE_PASSED && path_search_small_packets_pass(l->search);
    return is_size ? FAULT_LARGE_PACKETS : FAULT_UNREACHABLE;
}

static void take_found_path(struct detour_link *l, enum link_fault of_current_path)
{
    const struct detour_path path = path_search_best(l->search);
    if (path.via == 0) {
        end_detour(l);
        return;
    }
    enum link_fault fault = l->fault;
    if (!has_detour(l)) {
        fault = of_current_path;
        l->bad_port = fault == FAULT_UNRELIABLE ? l->target.node.internal.port : failed_port(l);
        l->target.blocked_address = l->target.log_address;
    }
    metric_add(detours, 1);
    set_path(l, path);
    set_fault(l, fault);
}

/* --- Checks --- */

/* A distant or busy node always takes longer. Searches would only add to its load. */
static unsigned late_polls(const struct detour_link *l)
{
    return MIN(MAX(2 * l->usual_polls, LATE_POLLS_MIN), LATE_POLLS_MAX);
}

/* A probe that has to connect gets more time, unless it may be the first sign of a cut link. */
static unsigned choose_patience(const struct detour_link *l)
{
    bool is_urgent = l->seen.has_stalled && !has_detour(l) && l->n_failures == 0;
    if (l->n_blocked > 0) {
        return LATE_POLLS_MAX;
    }
    return l->was_connected || is_urgent ? late_polls(l) : MAX(late_polls(l), CONNECT_POLLS);
}

/* The usual time is that of the fastest path, or a slow link would pass for a busy node. */
static void note_pass(struct detour_link *l)
{
    unsigned other_polls = l->search != NULL ? path_search_fastest_polls(l->search) : 0;
    unsigned polls = other_polls != 0 ? other_polls : l->n_polls;
    bool suggests_loss = l->was_connected && !has_detour(l) && l->n_rechecks == 0 &&
                         l->usual_polls == 1 && l->target.log_address.port == 0 &&
                         l->n_polls > RESEND_POLLS;
    l->usual_polls = MAX(polls, l->usual_polls / 2);
    l->n_failures = l->n_blocked = 0;
    if (l->is_overtaken || suggests_loss) {
        l->n_rechecks = RECHECKS;
    } else if (l->n_rechecks > 0) {
        l->n_rechecks--;
    }
    if (!has_detour(l)) {
        l->fault = FAULT_NONE;
    }
}

/* The other paths use the same link, and overtake a probe only by chance. */
static bool passes_third_node(const struct detour_link *l, struct detour_path path)
{
    return path.via != l->target.node.id && !path.is_reversed;
}

/* A busy node responds in order, so only lost or delayed packets let a later request overtake the
 * probe. One such loss is normal, but a second one soon after it is not. */
static void note_late_pass(struct detour_link *l)
{
    if (l->is_overtaken && l->n_rechecks > 0 && passes_third_node(l, path_search_best(l->search))) {
        take_found_path(l, FAULT_UNRELIABLE);
    } else {
        note_pass(l);
    }
}

/* A node that is down is reported as such. It is a bad link only if some of it responds. A log that
 * accepts connections but is silent even through its own HTTP port is only busy. With TLS, a busy
 * log completes no handshake, so that can't be told from a blocked port. */
static void note_failure(struct detour_link *l)
{
    bool responds = l->seen.has_received || l->probe.of_http == PROBE_PASSED;
    bool is_log_busy = l->probe.of_http == PROBE_PASSED && l->probe.is_log_connected;
    l->n_failures++;
    l->n_rechecks = 0;
    l->n_blocked = responds && !l->probe.is_refused && !is_log_busy ? l->n_blocked + 1 : 0;
    if (has_detour(l)) {
        return;
    }
    if (l->n_blocked == 0) {
        l->fault = FAULT_NONE;
    } else if (l->n_blocked == BLOCKED_FAILURES) {
        l->bad_port = failed_port(l);
        set_fault(l, FAULT_UNREACHABLE);
    }
}

static void end_check(struct detour_link *l)
{
    env_timer_stop(&l->poll);
    path_search_free(l->search);
    l->search = NULL;
    if (path_probe_result(&l->probe) != PROBE_PASSED) {
        path_probe_close(&l->probe);
    }
    l->state = RESTING;
    l->rested_ticks = 0;
}

static void poll_probe(struct detour_link *l)
{
    enum probe_result result = path_probe_result(&l->probe);
    if (result == PROBE_PASSED) {
        note_pass(l);
        end_check(l);
        return;
    }
    if (result == PROBE_RUNNING && l->n_polls < l->patience_polls) {
        return;
    }
    l->state = SEARCHING;
    l->search = fault_on("no_detour") ? NULL : path_search_start(&l->target, &l->probe);
    if (l->search == NULL) {
        l->n_rechecks = 0;
        end_check(l);
    }
}

static void poll_search(struct detour_link *l)
{
    switch (path_search_poll(l->search)) {
    case SEARCH_RUNNING:
        l->is_overtaken |= l->was_connected && !has_detour(l) &&
                           l->probe.of_http == PROBE_RUNNING &&
                           path_search_fastest_polls(l->search) != 0;
        return;
    case SEARCH_NEEDLESS:
        note_late_pass(l);
        break;
    case SEARCH_FOUND:
        take_found_path(l, fault_of_failed_probe(l));
        break;
    case SEARCH_FAILED:
        note_failure(l);
        break;
    }
    end_check(l);
}

static void on_poll(struct env_timer *timer)
{
    struct detour_link *l = container_of(timer, struct detour_link, poll);
    env_timer_start(timer, SEARCH_POLL_US, on_poll);
    l->n_polls++;
    if (l->state == PROBING) {
        poll_probe(l);
    } else {
        poll_search(l);
    }
}

/* The port of the log that a check includes. A failed one stays until it passes or has moved. */
static struct config_address doubted_log_address(const struct detour_link *l)
{
    const struct probe_target *t = &l->target;
    if (l->seen.log_address.port != 0) {
        return l->seen.log_address;
    }
    if (l->n_failures > 0 && detour_table_find(t->table, &t->log_address) == t->node.id) {
        return t->log_address;
    }
    return (struct config_address){0};
}

void detour_link_check(struct detour_link *l)
{
    assert(l->state == RESTING);
    l->was_connected = path_probe_result(&l->probe) == PROBE_PASSED;
    l->is_overtaken = false;
    l->patience_polls = choose_patience(l);
    l->target.log_address = doubted_log_address(l);
    l->seen = (struct detour_observations){0};
    l->state = PROBING;
    l->n_polls = 0;
    metric_add(probes, 1);
    path_probe_start(&l->probe, &l->target, l->path);
    env_timer_start(&l->poll, SEARCH_POLL_US, on_poll);
}

bool detour_link_is_checking(const struct detour_link *l)
{
    return l->state != RESTING;
}

enum check_reason detour_link_check_reason(const struct detour_link *l, unsigned routine_ticks)
{
    if (l->state == RESTING && l->n_rechecks > 0) {
        return CHECK_STALLED;
    }
    if (l->state != RESTING || l->rested_ticks < PAUSE_TICKS) {
        return CHECK_NOT_NEEDED;
    }
    if (l->n_failures > 0) {
        bool has_rested = l->n_failures == 1 || l->rested_ticks >= 2 * PAUSE_TICKS;
        return has_rested ? CHECK_FAILED_BEFORE : CHECK_NOT_NEEDED;
    }
    if (l->seen.has_stalled) {
        return CHECK_STALLED;
    }
    return l->rested_ticks >= routine_ticks ? CHECK_ROUTINE : CHECK_NOT_NEEDED;
}

/* --- Returning to the direct path --- */

/* New connections get more time: their TLS handshakes are slow on a busy or distant node. A late
 * tick shortens the next one, so a single tick is no measure. */
static bool recovery_probe_is_late(const struct detour_link *l)
{
    const struct recovery *r = &l->recovery;
    if (r->n_passes == 0 || r->probe.of_http == PROBE_PASSED) {
        return r->age_ticks >= CONNECT_TICKS;
    }
    uint64_t age_us = (env_now_ns(l->target.env) - r->started_ns) / 1000;
    return age_us / SEARCH_POLL_US + 1 >= late_polls(l);
}

static uint64_t passes_needed(const struct detour_link *l)
{
    uint64_t passes = backoff(PASSES_MIN, l->n_returns, PASSES_MAX);
    return l->fault == FAULT_UNRELIABLE ? MAX(passes, PASSES_LOSSY) : passes;
}

static void tick_recovery(struct detour_link *l)
{
    struct recovery *r = &l->recovery;
    r->age_ticks++;
    if (!r->is_probing) {
        if (r->age_ticks >= TICKS_PER_S) {
            r->is_probing = true;
            r->age_ticks = 0;
            r->started_ns = env_now_ns(l->target.env);
            path_probe_start(&r->probe, &l->target, (struct detour_path){0});
        }
        return;
    }
    enum probe_result result = path_probe_result(&r->probe);
    if (result == PROBE_RUNNING && !recovery_probe_is_late(l)) {
        return;
    }
    r->is_probing = false;
    if (result != PROBE_PASSED) {
        path_probe_close(&r->probe);
        if (r->n_passes > 0 && l->fault != FAULT_UNRELIABLE) {
            set_fault(l, FAULT_UNRELIABLE);
        }
        r->n_passes = 0;
    } else if (++r->n_passes >= passes_needed(l)) {
        end_check(l);
        end_detour(l);
    }
}

/* --- The link --- */

void detour_link_observe(struct detour_link *l, const struct detour_observations *seen)
{
    l->unused_ticks = 0;
    l->seen.has_received |= seen->has_received;
    l->seen.has_stalled |= seen->has_stalled;
    if (seen->log_address.port != 0) {
        l->seen.log_address = seen->log_address;
    }
}

bool detour_link_tick(struct detour_link *l)
{
    struct probe_target *t = &l->target;
    if (!detour_table_get(t->table, t->node.id, &t->node) || ++l->unused_ticks > UNUSED_TICKS) {
        return false;
    }
    l->rested_ticks++;
    if (has_detour(l)) {
        tick_recovery(l);
    } else if (++l->direct_ticks == RELAPSE_TICKS) {
        l->n_returns = 0;
    }
    update_metric(l);
    return true;
}

struct detour_link *detour_link_new(const struct probe_target *target)
{
    struct detour_link *l = calloc(1, sizeof(*l));
    if (l == NULL || env_timer_init(target->env, &l->poll) != 0) {
        free(l);
        return NULL;
    }
    l->target = *target;
    l->rested_ticks = PAUSE_TICKS;
    return l;
}

void detour_link_free(struct detour_link *l)
{
    path_search_free(l->search);
    path_probe_close(&l->probe);
    path_probe_close(&l->recovery.probe);
    env_timer_close(&l->poll);
    metric_release(l->is_bad);
    free(l);
}
