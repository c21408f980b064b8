/* Retention and compaction. The leader decides where the log starts and how far it is compacted,
 * and proposes control entries (log/control.h). Every replica acts when such an entry is
 * applied. */
#include <sys/param.h>

#include "base/fault.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/timing/timing.h"
#include "consensus/bootstrap.h"
#include "log/transactions/stable.h"

METRIC_STATIC(counter, resets_total, "weir_raft_resets_total",
              "Replicas that restarted with an empty log.");

#define TOMBSTONE_MS 86400000 /* Kafka's delete.retention.ms */

void retain_applied(struct group *g, const void *payload, size_t len)
{
    struct control control;
    if (!control_is(payload, len) || control_decode(payload, len, &control, NULL) != 0) {
        return;
    }
    if (control.kind == CONTROL_START) {
        partition_set_start(g->partition, control.offset);
        g->retain.start_index = g->raft.last_applied + 1;
    } else if (control.kind == CONTROL_COMPACT) {
        partition_compact(g->partition, control.offset, control.time_ms);
        g->retain.compact_index = g->raft.commit_index;
    }
}

/* --- Logs of former members, after tombstones were deleted --- */

/* Tombstones are deleted when no *member* has an older record of their keys. A server that was no
 * member then, but has entries of an earlier membership, may have such records and would keep them
 * permanently. The log shows this: the configuration before the decision lists the members that the
 * leader had asked. A log that was empty since then has only entries received as a member. */
static bool decided_without_us(struct group *g, const struct raft_append_entries *a, unsigned i)
{
    struct raft_configuration conf;
    struct error err = {0};
    unsigned k = i;
    while (k > 0 && a->entries[k - 1].type != RAFT_CHANGE) {
        k--;
    }
    raft_configuration_init(&conf);
    int rv = k > 0 ? configuration_decode(a->entries[k - 1].buf.base, a->entries[k - 1].buf.len,
                                          &conf, &err)
                   : storage_configuration_at(g, a->prev_log_index, &conf, &err);
    bool without = rv == 0 && conf.n > 0 && configuration_role(&conf, g->self_id) == GROUP_NONE;
    raft_configuration_close(&conf);
    return without;
}

bool retain_log_is_stale(struct group *g, const struct raft_append_entries *a)
{
    raft_index last = storage_last(g);
    if (last == 0 || a->prev_log_index > last ||
        (a->prev_log_index > g->raft.commit_index &&
         storage_term(g, a->prev_log_index) != a->prev_log_term)) {
        return false; /* libraft will reject them */
    }
    for (unsigned i = 0; i < a->n_entries; i++) {
        const struct raft_entry *e = &a->entries[i];
        raft_index index = a->prev_log_index + 1 + i;
        struct control control;
        bool ours = index <= last && storage_term(g, index) == e->term;
        if (!ours && index > g->started_index && e->type == RAFT_COMMAND &&
            control_is(e->buf.base, e->buf.len) &&
            control_decode(e->buf.base, e->buf.len, &control, NULL) == 0 &&
            control.kind == CONTROL_COMPACT && control.time_ms > 0 && decided_without_us(g, a, i)) {
            return true;
        }
    }
    return false;
}

/* The mark is written first: after a crash in between, the old log meets the same entry again. */
void retain_reset(struct group *g)
{
    struct error err = {0};
    struct partition_begin nothing = {.first_index = LOG_INDEX(1)};
    metric_add(resets_total, 1);
    log_warn("raft_log_stale",
             "group=%u last=%llu reason=\"not a member when tombstones were deleted\"",
             g->options.id, (unsigned long long)storage_last(g));
    group_stop_raft(g);
    g->recovering = true;
    int rv = storage_save_mark(g, g->term, g->vote, &err);
    rv = rv == 0 ? partition_reset(g->partition, &nothing, "", 0, &err) : rv;
    rv = rv == 0 ? storage_reopen(g, &err) : rv;
    rv = rv == 0 ? bootstrap_start(g, &err) : rv;
    if (rv != 0) {
        group_fail(g, &err);
    }
}

/* --- Decisions --- */

static void proposed(struct group_propose *req, int status)
{
    struct group *g = req->data;
    (void)status; /* lost: decided again */
    g->retain.pending = false;
    g->retain.proposed_upto = 0;
}

static void propose(struct group *g, const struct control *control)
{
    g->retain.req = (struct group_propose){.data = g};
    if (group_propose_control(g, &g->retain.req, control, proposed) == 0) {
        g->retain.pending = true;
        g->retain.proposed_upto = control->kind == CONTROL_COMPACT ? control->offset.v : 0;
    }
}

bool retain_awaits_snapshot(const struct group *g)
{
    if (g->options.trims_on_request) {
        return partition_removable(g->partition).v > g->snapshot.index;
    }
    /* No further entry may follow the one that has made a segment removable. */
    return g->options.partition.segment_span_ms != 0 && g->retain.start_index > g->snapshot.index;
}

/* Keeps entries that libraft would load after a crash. A newer snapshot is written asynchronously;
 * the entries that it covers are deleted the next time. */
static void keep(struct group *g)
{
    struct error err = {0};
    raft_index wanted = partition_removable(g->partition).v;
    if (wanted == 0 || group_disk_stalls(g)) { /* a new file would block the loop */
        return;
    }
    partition_set_keep(g->partition, LOG_INDEX(storage_snapshot_stored(g)));
    int rv = wanted > storage_snapshot_stored(g) ? storage_save_snapshot_later(g, &err) : 0;
    if (rv != 0 && rv != WEIR_ENOMEM) {
        group_fail(g, &err);
    }
}

/* The offset below which records have expired, by age or size. */
static struct log_offset expired_below(struct group *g)
{
    const struct group_options *o = &g->options;
    struct log_offset start;
    struct error err = {0};
    if (partition_retained_from(g->partition, log_time_oldest(g), o->retain_bytes, &start, &err) !=
        0) {
        log_warn("raft_retention", "group=%u reason=\"%s\"", o->id, err.text);
        return LOG_OFFSET(0);
    }
    struct log_offset expired = log_time_expired(g);
    return expired.v > start.v ? expired : start;
}

static void propose_start(struct group *g, struct log_offset start)
{
    start.v = MIN(start.v, partition_deletable_offset(g->partition).v);
    if (start.v > partition_start_offset(g->partition).v) {
        propose(g, &(struct control){.kind = CONTROL_START, .offset = start});
    }
}

static void decide_start(struct group *g)
{
    const struct group_options *o = &g->options;
    if (!o->trims_on_request && (o->retain_ms != 0 || o->retain_bytes != 0)) {
        propose_start(g, expired_below(g));
    }
}

void group_trim(struct group *g, struct log_offset limit)
{
    if (!g->options.trims_on_request || g->phase != GROUP_UP || g->keeps_all || g->retain.pending ||
        limit.v <= partition_start_offset(g->partition).v) {
        return;
    }
    struct log_offset start =
        g->options.retain_ms != 0 ? expired_below(g) : partition_high_watermark(g->partition);
    if (limit.v < start.v) {
        start = limit;
    }
    if (g->options.retain_ms != 0 && fault_on("trim_early")) {
        start = partition_high_watermark(g->partition);
    }
    propose_start(g, start);
}

/* --- Compaction --- */

static struct peer_compacted own_marks(const struct group *g)
{
    struct partition_compaction c;
    partition_compaction(g->partition, &c);
    return (struct peer_compacted){g->raft.current_term,
                                   partition_commit_index(g->partition).v,
                                   c.upto.v,
                                   c.tombstones_ms,
                                   c.clean.v,
                                   c.waits};
}

void retain_report(struct group *g, uint32_t peer_id)
{
    struct peer_compacted m = own_marks(g);
    struct bytes body;
    if (m.upto == 0 || peer_id == 0) {
        return;
    }
    bytes_init(&body, 64);
    message_encode_compacted(&body, &m);
    (void)flow_send_body(g, peer_id, PEER_COMPACTED, &body); /* lost: reported again */
    bytes_close(&body);
}

void retain_reported(struct group *g, struct group_peer *from, const struct peer_compacted *m)
{
    from->compacted = *m;
    if (g->phase == GROUP_UP || g->phase == GROUP_REPAIRING || g->phase == GROUP_BOOTSTRAP) {
        partition_compact(g->partition, LOG_OFFSET(m->upto), m->tombstones_ms);
    }
}

/* Compaction state of all members together. */
struct overview {
    int64_t upto, tombstones_ms; /* the highest marks */
    int64_t clean;               /* all members have compacted up to here; 0: unknown for some */
    bool uneven;                 /* a member lacks those marks, or waits for an entry */
};

static void take_marks(struct overview *o, const struct peer_compacted *m)
{
    o->upto = m->upto > o->upto ? m->upto : o->upto;
    o->tombstones_ms = m->tombstones_ms > o->tombstones_ms ? m->tombstones_ms : o->tombstones_ms;
    o->clean = m->clean < o->clean ? m->clean : o->clean;
}

static bool is_uneven(const struct group *g, const struct overview *o,
                      const struct peer_compacted *m)
{
    return m->commit >= g->retain.compact_index &&
           (m->waits || m->upto < o->upto || m->tombstones_ms < o->tombstones_ms);
}

static struct overview collect_marks(struct group *g)
{
    struct group_member members[GROUP_PEERS_MAX + 1];
    struct peer_compacted marks[GROUP_PEERS_MAX + 1];
    struct overview o = {.clean = INT64_MAX};
    unsigned n = group_members(g, members, GROUP_PEERS_MAX + 1), k = 0;
    bool silent = false;
    for (unsigned i = 0; i < n && i < GROUP_PEERS_MAX + 1; i++) {
        const struct group_peer *peer = group_peer(g, members[i].id);
        if (members[i].id == g->self_id) {
            marks[k++] = own_marks(g);
        } else if (peer != NULL && members[i].connected &&
                   peer->compacted.term == g->raft.current_term) {
            marks[k++] = peer->compacted;
        } else {
            o.clean = 0; /* no report in this term */
            silent |= members[i].connected && members[i].match.v >= g->retain.compact_index;
        }
    }
    for (unsigned i = 0; i < k; i++) {
        take_marks(&o, &marks[i]);
    }
    /* A member that has all entries but sends no report has no marks: a crash may have deleted
     * them. The decision is repeated for it, at growing intervals, so that a member that can't
     * reply does not fill the log. */
    bool time_to_repeat = g->retain.rounds >= 4 && (g->retain.rounds & (g->retain.rounds - 1)) == 0;
    o.uneven = silent && time_to_repeat && o.upto > 0;
    for (unsigned i = 0; i < k; i++) {
        o.uneven |= is_uneven(g, &o, &marks[i]);
    }
    return o;
}

/* A tombstone may be deleted when no member has an older record of its key or can receive one: all
 * are clean up to some offset after it. A reader that has seen such a record also needs time to
 * read the tombstone, so it is kept for keep_ms longer (compare Kafka's KIP-534). */
static void settle(struct group *g, const struct overview *o)
{
    uint64_t keep_ms =
        g->options.tombstone_ms > 0 ? g->options.tombstone_ms : (uint64_t)TOMBSTONE_MS;
    uint64_t now_ns = env_now_ns(g->env);
    if (g->retain.term != g->raft.current_term || o->clean < g->retain.settled) {
        g->retain.term = g->raft.current_term;
        g->retain.settled = g->retain.settling = 0;
    }
    if (g->retain.settling > 0 && o->clean >= g->retain.settling &&
        now_ns - g->retain.settling_ns >= keep_ms * 1000000) {
        g->retain.settled = g->retain.settling;
        g->retain.settling = 0;
    }
    if (g->retain.settling == 0 || o->clean < g->retain.settling) {
        g->retain.settling = o->clean > g->retain.settled ? o->clean : 0;
        g->retain.settling_ns = now_ns;
    }
}

static bool is_overdue(const struct group *g, struct log_offset compacted)
{
    uint64_t within_ms = g->options.compact_within_ms;
    struct log_offset first = LOG_OFFSET(MAX(compacted.v, partition_start_offset(g->partition).v));
    int64_t ms = within_ms > 0 ? partition_time_at(g->partition, first) : 0;
    return ms != 0 && env_wall_ms(g->env) - ms >= (int64_t)within_ms;
}

/* The open segment's span has ended, but no record has come to close it. */
static bool is_idle(struct group *g)
{
    uint64_t span_ms = g->options.partition.segment_span_ms;
    return span_ms > 0 &&
           log_time_now(g) - partition_last_timestamp_ms(g->partition) >= (int64_t)span_ms;
}

/* Where the next round ends. If that is in the open segment, the next entry closes it. */
static bool is_round_due(struct group *g, struct log_offset compacted, struct log_offset *ret_upto)
{
    struct compact_rule rule = {.limit = partition_stable_offset(g->partition),
                                .dirty_ppm = g->options.compact_dirty_ppm,
                                .is_idle = is_idle(g)};
    struct log_offset unlimited;
    if (!open_table_is_complete(partition_transactions(g->partition))) {
        return false;
    }
    bool overdue = is_overdue(g, compacted);
    if (!overdue && !partition_compactable(g->partition, &rule, &unlimited)) {
        return false; /* before the search by time, which would open an idle partition's files */
    }
    if (g->options.compact_after_ms > 0) {
        struct log_offset old_end = log_time_older(g, g->options.compact_after_ms);
        rule.limit.v = MIN(rule.limit.v, old_end.v);
    }
    if (overdue && rule.limit.v > compacted.v) {
        *ret_upto = rule.limit;
        return true;
    }
    return partition_compactable(g->partition, &rule, ret_upto);
}

/* Tombstones and markers from before this time may be removed. A backup needs the markers of the
 * batches that it has copied, but one that makes no progress must release them. */
static int64_t removable_before_ms(struct group *g)
{
    if (g->retain.settled == 0) {
        return 0;
    }
    const int64_t settled_ms = partition_time_at(g->partition, LOG_OFFSET(g->retain.settled));
    const int64_t held = partition_held_from(g->partition).v;
    if (held > g->retain.settled) {
        return settled_ms;
    }
    const int64_t copied_ms = partition_time_at(g->partition, LOG_OFFSET(held - 1));
    return MAX(copied_ms, settled_ms - GROUP_PAUSE_MS_MAX);
}

static void decide_compact(struct group *g)
{
    struct partition_compaction done;
    if (!g->options.compact) {
        return;
    }
    g->retain.rounds = g->retain.term == g->raft.current_term ? g->retain.rounds + 1 : 0;
    struct overview o = collect_marks(g);
    struct control control = {CONTROL_COMPACT, LOG_OFFSET(o.upto), o.tombstones_ms};
    settle(g, &o);
    partition_compaction(g->partition, &done);
    if (!done.running && is_round_due(g, done.upto, &control.offset)) {
        int64_t ms = removable_before_ms(g);
        control.time_ms = ms > control.time_ms ? ms : control.time_ms;
        if (fault_on("tombstone_early")) {
            control.time_ms = partition_last_timestamp_ms(g->partition);
        }
        control.offset.v = control.offset.v > o.upto ? control.offset.v : o.upto;
    } else if (!o.uneven || o.upto == 0) {
        return;
    }
    propose(g, &control);
}

void group_set_limits(struct group *g, const struct group_options *options)
{
    g->options.retain_ms = options->retain_ms;
    g->options.retain_bytes = options->retain_bytes;
    g->options.compact = options->compact;
    g->options.tombstone_ms = options->tombstone_ms;
    g->options.compact_after_ms = options->compact_after_ms;
    g->options.compact_within_ms = options->compact_within_ms;
    g->options.compact_dirty_ppm = options->compact_dirty_ppm;
    g->options.decide_ms = options->decide_ms;
    g->options.partition.segment_span_ms = options->partition.segment_span_ms;
    g->options.partition.segment_span_bytes = options->partition.segment_span_bytes;
    partition_set_span(g->partition, options->partition.segment_span_ms,
                       options->partition.segment_span_bytes);
}

void group_set_keeps_all(struct group *g, bool keeps_all)
{
    g->keeps_all = keeps_all;
}

void group_pause_compaction(struct group *g, bool pauses)
{
    uint64_t until_ns = env_now_ns(g->env) + GROUP_PAUSE_MS * UINT64_C(1000000);
    g->retain.paused_until_ns = pauses && g->options.compact ? until_ns : 0;
    if (!pauses) {
        g->retain.extended_until_ns = 0;
    }
}

void group_extend_pause(struct group *g)
{
    if (env_now_ns(g->env) < g->retain.paused_until_ns) {
        group_pause_compaction(g, true);
        g->retain.extended_until_ns = g->retain.paused_until_ns;
    }
}

struct log_offset group_compaction_end(const struct group *g)
{
    struct partition_compaction decided;
    partition_compaction(g->partition, &decided);
    return LOG_OFFSET(MAX(decided.upto.v, g->retain.proposed_upto));
}

void retain_tick(struct group *g)
{
    uint64_t now_ns = env_now_ns(g->env);
    uint64_t every_ms = g->options.decide_ms;
    if (every_ms == 0) {
        const uint64_t longest_ms = timing_ms(TIMING_LOG_DECISION);
        every_ms = g->options.retain_ms / 4;
        every_ms = every_ms == 0 || every_ms > longest_ms ? longest_ms : every_ms;
    }
    if (now_ns < g->retain.paused_until_ns) {
        every_ms += now_ns < g->retain.extended_until_ns ? GROUP_PAUSE_MS_MAX : GROUP_PAUSE_MS;
    }
    if (g->phase != GROUP_UP || now_ns - g->retain.decided_ns < every_ms * 1000000) {
        return;
    }
    g->retain.decided_ns = now_ns;
    keep(g);
    if (!group_is_leader(g)) {
        retain_report(g, group_leader(g));
        return;
    }
    if (g->keeps_all) {
        return;
    }
    if (!g->retain.pending) {
        decide_start(g);
    }
    if (!g->retain.pending) {
        decide_compact(g);
    }
}
