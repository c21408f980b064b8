/* Guard 8: a follower that lacks entries which its leader's libraft no longer has in memory.
 *
 * libraft would send it a snapshot; here a snapshot is only a mark. Instead, the follower requests
 * committed entries from its position on, about a MiB at a time. The leader replies with
 * AppendEntries read from its segments. These pass through all guards like any other: matched
 * against the previous entry, conflicts truncated at the first one only, acknowledged when durable.
 * The group stays open and processes heartbeats and votes. It may crash anywhere, because its log
 * is a valid prefix at any time. At the end, libraft's snapshot message arrives again, finds its
 * last entry in the log, and is acknowledged. */
#include <stdlib.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "consensus/bootstrap.h"

METRIC_STATIC(counter, resets_total, "weir_raft_resets_total",
              "Replicas that restarted with an empty log.");

METRIC_STATIC(counter, catchups_total, "weir_raft_catchups_total",
              "Times that a replica on this node fell behind and fetched entries from another's "
              "segment files.");

#define FETCH_UNDURABLE_MAX (8u << 20)
#define RESET_STATE_MAX     (4u << 20)
#define FETCH_REPEAT_NS     1000000000ull
#define QUEUED_REPLY_NS     30000000000ull /* after this, a reply counts as lost */
#define COMPLAIN_NS         10000000000ull

static bool may_ask(const struct group *g)
{
    return bandwidth_wait_ns(g->options.pace, env_now_ns(g->env)) == 0;
}

static void ask(struct group *g)
{
    struct catchup *c = &g->catchup;
    struct peer_fetch fetch = {.term = c->term, .first = c->next};
    struct bytes body;
    bytes_init(&body, 64);
    message_encode_fetch(&body, &fetch);
    (void)flow_send_body(g, c->from->id, PEER_FETCH, &body); /* lost: repeated later */
    bytes_close(&body);
    c->asked = c->next;
    c->asked_ns = env_now_ns(g->env);
}

void catchup_start(struct group *g, struct group_peer *from, const struct raft_install_snapshot *s)
{
    struct catchup *c = &g->catchup;
    if (c->from == from && c->term == s->term) {
        c->target = s->last_index > c->target ? s->last_index : c->target; /* a resend */
        catchup_next(g);
        return;
    }
    *c = (struct catchup){
        .complaints = c->complaints,
        .from = from,
        .term = s->term,
        .next = g->raft.last_applied + 1, /* applied entries are committed, so they match */
        .target = s->last_index,
    };
    metric_add(catchups_total, 1);
    log_info("raft_catchup_started", "group=%u from=%u next=%llu target=%llu", g->options.id,
             from->id, (unsigned long long)c->next, (unsigned long long)c->target);
    catchup_next(g);
}

void catchup_next(struct group *g)
{
    struct catchup *c = &g->catchup;
    if (c->from == NULL) {
        return;
    }
    if (g->phase != GROUP_UP || g->raft.current_term > c->term || g->raft.state == RAFT_LEADER) {
        c->from = NULL; /* the next leader sends its own install message */
        return;
    }
    if (c->asked != 0 && env_now_ns(g->env) - c->asked_ns < FETCH_REPEAT_NS) {
        return;
    }
    if (c->asked != 0) {
        c->next = g->raft.last_applied + 1; /* the reply was lost, or dropped on arrival */
    }
    if (g->append_bytes < FETCH_UNDURABLE_MAX && may_ask(g)) { /* else with a later tick */
        ask(g);
    }
}

/* Called after an append was delivered. */
void catchup_fetched(struct group *g, const struct message *m)
{
    struct catchup *c = &g->catchup;
    const struct raft_append_entries *a = &m->raft.append_entries;
    raft_index end = a->prev_log_index + a->n_entries;
    if (c->from == NULL || m->type != PEER_FETCHED || a->term != c->term || m->end_term == 0) {
        return;
    }
    if (c->asked == 0 || end < c->asked || storage_term(g, end) != m->end_term) {
        return; /* an old reply, or entries that libraft rejected */
    }
    c->asked = 0;
    c->next = end + 1;
    bandwidth_charge(g->options.pace, m->bytes, env_now_ns(g->env));
    if (end >= c->target && end >= m->log_commit) {
        log_info("raft_catchup_done", "group=%u last=%llu", g->options.id, (unsigned long long)end);
        c->from = NULL;
        return;
    }
    catchup_next(g);
}

/* The leader can't serve our request. We ask again, from our position then, after its next install
 * message; it sends one every second. */
void catchup_refused(struct group *g, const struct peer_refused *refused)
{
    struct catchup *c = &g->catchup;
    uint64_t now_ns = env_now_ns(g->env);
    if (refused->term != c->term || refused->first != c->asked) {
        return;
    }
    if (log_throttle_pass(&c->complaints, now_ns, COMPLAIN_NS)) {
        log_warn("raft_catchup_refused", "group=%u from=%u index=%llu begins=%llu reason=\"%s\"",
                 g->options.id, c->from->id, (unsigned long long)refused->first,
                 (unsigned long long)refused->available, error_name(refused->status));
    }
    c->asked = 0;
    c->from = NULL;
}

/* The leader's log starts after the next entry we need. If its last entry before that is in our
 * log, everything below is identical and committed, and fetching continues from there. Otherwise
 * our log ends earlier or has a different entry there. Then no entry at or above it that we
 * acknowledged can be committed, and the leader has all committed ones. So we reset our log to the
 * leader's start. */
void catchup_reset(struct group *g, struct group_peer *from, const struct peer_reset *reset)
{
    struct catchup *c = &g->catchup;
    raft_index prev = reset->begin.first_index.v - 1;
    struct error err = {0};
    if (c->from != from || c->asked == 0 || g->phase != GROUP_UP || reset->term != c->term ||
        g->raft.current_term != c->term || g->raft.state == RAFT_LEADER || prev < c->asked) {
        return; /* an old reply */
    }
    if (guard_contradicts(g, prev, reset->begin.prev_term.v)) {
        return; /* guard 19 */
    }
    /* Entries committed here are identical there, even if our own log now starts after them: an
     * unknown term must not look like a conflict. */
    if (prev <= g->raft.commit_index || storage_term(g, prev) == reset->begin.prev_term.v) {
        c->asked = 0;
        c->next = prev < g->raft.last_applied ? g->raft.last_applied + 1 : prev + 1;
        catchup_next(g);
        return;
    }
    /* The entry is damaged here and may have been acknowledged: repair.c goes first. If no replica
     * has it, this replica is amnesiac and rejoins like a new server. */
    bool lost = prev <= storage_last(g) && storage_term(g, prev) == 0;
    if (lost && !g->repair.unrepairable) {
        return;
    }
    if (!list_empty(&g->appends) || !list_empty(&g->held_appends)) {
        return; /* asked again when they are done */
    }
    struct catchup kept = *c;
    metric_add(resets_total, 1);
    log_warn("raft_reset", "group=%u from=%u last=%llu first=%llu", g->options.id, from->id,
             (unsigned long long)storage_last(g), (unsigned long long)prev + 1);
    group_stop_raft(g);
    g->recovering = g->recovering || lost;
    int rv = lost ? storage_save_mark(g, g->term, g->vote, &err) : 0;
    /* Saved before the reset, because the entries that this state was built from are gone
     * afterwards. */
    if (rv == 0 && reset->state_len > 0 &&
        partition_keep_import(g->partition, reset->state, reset->state_len, &err) != 0) {
        log_warn("raft_reset_state", "group=%u reason=\"%s\"", g->options.id, err.text);
    }
    if (rv == 0) {
        rv = partition_reset(g->partition, &reset->begin, reset->config, reset->config_len, &err);
    }
    if (rv == 0 && reset->state_len > 0 &&
        partition_import_state(g->partition, reset->state, reset->state_len, &err) != 0) {
        log_warn("raft_reset_state", "group=%u reason=\"%s\"", g->options.id, err.text);
    }
    rv = rv == 0 ? storage_reopen(g, &err) : rv;
    if (rv == 0 && kept.target > g->started_index) {
        g->started_index = kept.target; /* the leader's commit index when this log was empty */
        rv = storage_save_mark(g, g->term, g->vote, &err);
    }
    if (rv == 0) {
        rv = lost ? bootstrap_start(g, &err) : repair_start(g, &err);
    }
    if (rv != 0) {
        group_fail(g, &err);
    }
    if (g->phase != GROUP_UP) {
        return;
    }
    g->catchup = kept;
    g->catchup.asked = 0;
    g->catchup.next = prev + 1;
    catchup_next(g);
}

/* --- The leader's side --- */

/* The newest committed configuration is included. A server may use one that is newer than its log:
 * while it lacks that entry, it can't win an election against servers that have it. */
static bool serve_reset(struct group *g, struct group_peer *to)
{
    struct peer_reset reset = {
        .term = g->raft.current_term,
        .config = g->snapshot.config,
        .config_len = g->snapshot.config_len,
    };
    struct bytes body, state;
    struct error err = {0};
    partition_begin(g->partition, &reset.begin);
    if (reset.begin.first_index.v < 2 || g->snapshot.index == 0) {
        return false;
    }
    reset.begin.config_index = LOG_INDEX(g->snapshot.config_index);
    if (g->snapshot.config_index >= reset.begin.first_index.v) {
        reset.begin.config_index = LOG_INDEX(reset.begin.first_index.v - 1);
    }
    bytes_init(&state, RESET_STATE_MAX);
    bytes_init(&body, 2 * RESET_STATE_MAX);
    if (partition_export_state(g->partition, &state, &err) == 0) {
        reset.state = state.data;
        reset.state_len = (uint32_t)state.len;
    }
    message_encode_reset(&body, &reset);
    (void)flow_send_body(g, to->id, PEER_RESET, &body); /* lost: repeated later */
    bytes_close(&body);
    bytes_close(&state);
    return true;
}

static void refuse(struct group *g, const struct group_peer *to, const struct peer_fetch *fetch,
                   int status)
{
    struct peer_refused refused = {
        .term = fetch->term,
        .first = fetch->first,
        .status = status,
        .available = partition_first_index(g->partition).v,
    };
    struct bytes body;
    bytes_init(&body, 64);
    message_encode_refused(&body, &refused);
    (void)flow_send_body(g, to->id, PEER_FETCH_REFUSED, &body);
    bytes_close(&body);
}

/* 0: committed entries from `first` on can be read here. */
static int can_serve(struct group *g, const struct peer_fetch *fetch)
{
    const struct raft *r = &g->raft;
    if (g->phase != GROUP_UP || r->state != RAFT_LEADER || fetch->term != r->current_term) {
        return WEIR_ENOTLEADER;
    }
    if (fetch->first == 0 || fetch->first > r->commit_index) {
        return WEIR_ERANGE;
    }
    bool there = fetch->first >= partition_first_index(g->partition).v &&
                 (fetch->first == 1 || storage_term(g, fetch->first - 1) != 0);
    return there ? 0 : WEIR_ENOTFOUND;
}

/* A follower repeats its request every second. On a congested link, each further reply would delay
 * the first one of other groups, and all their new entries. */
static bool reply_may_be_queued(const struct group *g, const struct group_peer *to,
                                const struct peer_fetch *fetch)
{
    return fetch->first <= to->served.first &&
           env_now_ns(g->env) - to->served.at_ns < QUEUED_REPLY_NS &&
           transport_queued_bytes(g->transport, to->id) >= CATCHUP_FETCH_BYTES;
}

void catchup_serve(struct group *g, struct group_peer *to, const struct peer_fetch *fetch)
{
    struct raft *r = &g->raft;
    raft_index prev = fetch->first - 1;
    struct error err = {0};
    int rv = can_serve(g, fetch);
    if (rv == WEIR_ENOTFOUND && serve_reset(g, to)) {
        return;
    }
    if (rv != 0) {
        refuse(g, to, fetch, rv);
        return;
    }
    if (reply_may_be_queued(g, to, fetch)) {
        return;
    }
    struct storage_reading *reading = calloc(1, sizeof(*reading));
    if (reading == NULL) {
        return; /* repeated later */
    }
    /* Only committed entries: they never change and can be read at any time. */
    reading->last = r->commit_index;
    rv = partition_read(g->partition, LOG_INDEX(fetch->first), CATCHUP_FETCH_BYTES,
                        storage_reading_add, reading, &err);
    if (rv < 0 && rv != WEIR_ENOMEM && reading->n == 0) {
        log_error("raft_catchup_unreadable", "group=%u peer=%u index=%llu reason=\"%s\"",
                  g->options.id, to->id, (unsigned long long)fetch->first, err.text);
        refuse(g, to, fetch, rv);
    } else if (reading->n > 0) {
        struct raft_append_entries a = {
            .term = r->current_term,
            .prev_log_index = prev,
            .prev_log_term = storage_term(g, prev),
            .leader_commit = prev + reading->n,
            .entries = reading->entries,
            .n_entries = reading->n,
        };
        retain_report(g, to->id);
        if (flow_send_piece(g, to, PEER_FETCHED, &a) == 0) {
            to->served.first = fetch->first;
            to->served.at_ns = env_now_ns(g->env);
        }
    }
    storage_reading_free(reading);
    guard_settle(g);
}
