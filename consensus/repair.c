/* Repairs a replica's log from the others ("Protocol-Aware Recovery for Consensus-Based Storage",
 * FAST '18). See log/damage.h.
 *
 * A damaged replica knows its last index and term, so its votes and acknowledgements stay valid,
 * and it continues to give them. Until it is repaired it does not campaign, and hands over
 * leadership soon. It asks every replica that it knows in turn, for one piece a tick. If libraft
 * has to load entries in a gap, libraft waits.
 *
 * Which entries are correct? By Raft's log matching, two logs with an entry of the same index and
 * term have the same entries before it. So a reply is good if its sender has the entry that follows
 * our gap (the anchor), whatever is committed. Two damaged replicas can repair each other without a
 * leader. Without an anchor, an entry is good when both sides know that it is committed.
 *
 * If the other side has committed a different entry at the anchor, the entries after our gap are
 * from a failed leader, and the gap's contents are unknown. The log is truncated there, and the
 * replica counts as amnesiac. The same applies when nothing follows the gap and another replica has
 * committed up to its end. A log that is only a gap is reset. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "consensus/bootstrap.h"
#include "consensus/outage.h"
#include "log/damage.h"
#include "log/transactions/stable.h"

METRIC_STATIC(counter, repaired_total, "weir_raft_repaired_entries_total",
              "Entries repaired from other replicas.");

#define REPEAT_NS     1000000000ull /* a request without a reply; a round without success */
#define COMPLAIN_NS   60000000000ull
#define HAND_OVER_NS  1000000000ull /* a leader waits this long for its repair */
#define TRANSFERS_MAX 3
#define GAPS_AT_ONCE  8
#ifndef WEIR_RAFT_FAULTS
#define REPAIR_BYTES (512u << 10)
#else
#define REPAIR_BYTES 300u
#endif

static raft_index known_commit(const struct group *g)
{
    raft_index commit = partition_commit_index(g->partition).v;
    commit = g->snapshot.index > commit ? g->snapshot.index : commit;
    return g->raft_started && g->raft.commit_index > commit ? g->raft.commit_index : commit;
}

/* --- Starting --- */

static bool blocks_start(struct group *g)
{
    struct partition_gap gaps[GAPS_AT_ONCE];
    unsigned n = partition_damage(g->partition, gaps, GAPS_AT_ONCE);
    for (unsigned i = 0; i < n; i++) {
        if (i == GAPS_AT_ONCE || gaps[i].last.v > g->snapshot.index) {
            return true;
        }
    }
    return false;
}

int repair_start(struct group *g, struct error *err)
{
    for (;;) {
        unsigned n = partition_damage(g->partition, NULL, 0);
        if (blocks_start(g)) {
            g->phase = GROUP_REPAIRING;
            log_warn("raft_waits_for_repair", "group=%u holes=%u", g->options.id, n);
            return 0;
        }
        int rv = group_start_raft(g, err);
        if (rv != WEIR_ECORRUPT || partition_damage(g->partition, NULL, 0) == n) {
            return rv;
        }
    }
}

raft_index repair_first_whole(struct group *g, raft_index start)
{
    struct partition_gap gaps[GAPS_AT_ONCE];
    unsigned n = partition_damage(g->partition, gaps, GAPS_AT_ONCE);
    for (unsigned i = 0; i < n && i < GAPS_AT_ONCE; i++) {
        if (gaps[i].last.v >= start && gaps[i].last.v <= g->snapshot.index) {
            start = gaps[i].last.v + 1;
        }
    }
    return start;
}

static void start_if_repaired(struct group *g)
{
    struct error err = {0};
    if (g->phase != GROUP_REPAIRING || blocks_start(g)) {
        return;
    }
    if (repair_start(g, &err) != 0) {
        group_fail(g, &err);
    }
    group_later(g);
}

/* --- Requests --- */

/* The next connected peer in turn; NULL: none. */
static struct group_peer *next_peer(struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        struct group_peer *peer = g->peers[++g->repair.turn % g->n_peers];
        if (!peer->no_repair && transport_connected(g->transport, peer->id)) {
            return peer;
        }
    }
    return NULL;
}

static bool any_connected(const struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (transport_connected(g->transport, g->peers[i]->id)) {
            return true;
        }
    }
    return false;
}

/* Truncates the log at the gap's start. Entries after it may have been acknowledged. */
static void truncate_at_gap(struct group *g, const struct partition_gap *gap)
{
    static const struct partition_begin nothing = {.first_index = {1}};
    bool whole = gap->first.v <= partition_first_index(g->partition).v;
    struct error err = {0};
    log_error("raft_log_cut", "group=%u from=%" PRIu64 " what=" LOG_Q, g->options.id, gap->first.v,
              gap->text);
    g->recovering = true;
    int rv = storage_save_mark(g, g->term, g->vote, &err);
    if (rv == 0) {
        rv = whole ? partition_reset(g->partition, &nothing, "", 0, &err)
                   : partition_truncate(g->partition, gap->first, &err);
    }
    rv = rv == 0 && (whole || storage_last(g) < g->snapshot.index) ? storage_reopen(g, &err) : rv;
    rv = rv == 0 ? bootstrap_start(g, &err) : rv;
    if (rv != 0) {
        group_fail(g, &err);
    }
}

/* All connected replicas lack the entries. Others may connect later. But if libraft waits for
 * entries that the group has deleted by a committed entry (another log starts after them), no
 * replica has them. */
static void gap_not_found(struct group *g, const struct partition_gap *gap)
{
    struct repair *r = &g->repair;
    uint64_t now_ns = env_now_ns(g->env);
    bool starts_later = r->starts_later;
    for (unsigned i = 0; i < g->n_peers; i++) {
        g->peers[i]->no_repair = false;
    }
    r->next_ns = now_ns + REPEAT_NS;
    r->gap++;
    r->starts_later = false;
    if (!any_connected(g)) {
        return;
    }
    r->unrepairable = true;
    if (starts_later && g->phase == GROUP_REPAIRING && gap->last.v > g->snapshot.index &&
        gap->first.v > partition_commit_index(g->partition).v) {
        truncate_at_gap(g, gap);
        return;
    }
    if (log_throttle_pass(&r->complaints, now_ns, COMPLAIN_NS)) {
        log_error("raft_no_good_copy",
                  "group=%u first=%" PRIu64 " last=%" PRIu64 " what=" LOG_Q
                  " note=\"no connected replica has these entries\"",
                  g->options.id, gap->first.v, gap->last.v, gap->text);
    }
}

static bool may_repair(const struct group *g)
{
    return g->phase == GROUP_UP || g->phase == GROUP_REPAIRING || g->phase == GROUP_BOOTSTRAP;
}

/* The gap being repaired; if no replica has its entries, the next one. */
static bool current_gap(struct group *g, struct partition_gap *ret_gap)
{
    struct partition_gap gaps[GAPS_AT_ONCE];
    unsigned n = partition_damage(g->partition, gaps, GAPS_AT_ONCE);
    n = n < GAPS_AT_ONCE ? n : GAPS_AT_ONCE;
    if (n > 0) {
        *ret_gap = gaps[g->repair.gap % n];
    }
    return n > 0;
}

static void send_ask(struct group *g, const struct group_peer *to, const struct peer_repair_ask *m)
{
    struct bytes body;
    bytes_init(&body, 64);
    message_encode_repair_ask(&body, m);
    (void)flow_send_body(g, to->id, PEER_REPAIR_ASK, &body); /* lost: repeated later */
    bytes_close(&body);
}

static void ask(struct group *g, const struct partition_gap *gap, struct group_peer *peer)
{
    struct repair *r = &g->repair;
    struct peer_repair_ask m = {
        .first = gap->first.v,
        .last = gap->last.v,
        .anchor = gap->anchor.v,
        .anchor_term = gap->anchor_term.v,
    };
    send_ask(g, peer, &m);
    r->asked = gap->first.v;
    r->asked_id = peer->id;
    r->next_ns = env_now_ns(g->env) + REPEAT_NS;
}

bool repair_lacks_transactions(const struct group *g)
{
    const struct open_table *t = partition_transactions(g->partition);
    return !open_table_is_complete(t) && open_table_is_used(t) && g->raft_started &&
           !members_sole_voter(g, &g->raft.configuration);
}

/* A leader that can't read its log transfers leadership to another replica. */
static void handed_over(struct group_transfer *req, int status)
{
    struct group *g = req->data;
    g->repair.transferring = false;
    g->repair.transfers += status != 0;
}

static void hand_over(struct group *g)
{
    struct repair *r = &g->repair;
    uint64_t now_ns = env_now_ns(g->env);
    if (!g->raft_started || g->raft.state != RAFT_LEADER || r->transferring || !repair_pending(g) ||
        now_ns - r->since_ns < HAND_OVER_NS || g->leaving) {
        return;
    }
    if (r->transfers >= TRANSFERS_MAX) {
        r->transfers = 0;
        r->since_ns = now_ns; /* in case no other server campaigns */
        guard_step_down(g);
        return;
    }
    r->transfer = (struct group_transfer){.data = g};
    r->transferring = group_transfer(g, &r->transfer, 0, handed_over) == 0;
}

bool repair_pending(const struct group *g)
{
    return partition_damaged(g->partition) ? !g->repair.unrepairable : repair_lacks_transactions(g);
}

void repair_tick(struct group *g)
{
    struct repair *r = &g->repair;
    struct partition_gap gap;
    uint64_t now_ns = env_now_ns(g->env);
    if (now_ns >= r->refold_ns && may_repair(g)) {
        r->refold_ns = now_ns + REPEAT_NS;
        partition_complete_transactions(g->partition);
    }
    if (!partition_damaged(g->partition)) {
        if (r->since_ns != 0) {
            log_info("raft_repaired", "group=%u", g->options.id);
            r->since_ns = r->next_ns = 0;
            r->asked = 0;
            r->unrepairable = false;
            r->transfers = 0;
            start_if_repaired(g);
        }
        return;
    }
    if (!may_repair(g)) {
        return;
    }
    if (r->since_ns == 0) {
        r->since_ns = now_ns;
    }
    start_if_repaired(g);
    hand_over(g);
    if (g->n_peers == 0 && g->phase == GROUP_UP && now_ns >= r->next_ns) {
        r->next_ns = now_ns + REPEAT_NS;
        partition_drop_deleted_damage(g->partition); /* as after the loss of `begin` */
    }
    if (g->n_peers == 0 || now_ns < r->next_ns || !current_gap(g, &gap)) {
        return;
    }
    struct group_peer *peer = next_peer(g);
    if (peer == NULL) {
        gap_not_found(g, &gap);
    } else {
        ask(g, &gap, peer);
    }
}

/* --- Replies --- */

/* The entries after the gap are from a failed leader: see the top. Or no entry follows the gap by
 * which the log could be matched, and the group has committed further entries. */
static bool is_from_failed_leader(const struct group *g, const struct partition_gap *gap,
                                  raft_index commit)
{
    bool to_the_end = gap->anchor.v == 0 && gap->last.v >= storage_last(g);
    raft_index anchor = to_the_end ? gap->last.v : gap->anchor.v;
    return g->phase == GROUP_REPAIRING && anchor != 0 && commit >= anchor &&
           gap->first.v > known_commit(g);
}

/* Everything before the start of the peer's log was deleted by a committed entry. So our log may
 * start there too, and no gap before it is missing entries. Entries that libraft would load after a
 * crash are kept. */
static void adopt_begin(struct group *g, const struct partition_begin *begin)
{
    struct error err = {0};
    raft_index stored = storage_snapshot_stored(g);
    int rv = 0;
    if (begin->first_index.v - 1 > stored) {
        rv = storage_save_snapshot_later(g, &err); /* repeated later */
        if (rv != 0 && rv != WEIR_ENOMEM) {
            group_fail(g, &err);
        }
        return;
    }
    partition_set_keep(g->partition, LOG_INDEX(stored));
    rv = partition_adopt_begin(g->partition, begin, &err);
    if (rv == WEIR_EPROTO || rv == WEIR_EIO) {
        log_warn("raft_begin_not_adopted", "group=%u first=%" PRIu64 " reason=" LOG_Q,
                 g->options.id, begin->first_index.v, err.text);
    }
    if (rv == 0) {
        g->repair.unrepairable = false;
        g->repair.next_ns = 0;
        start_if_repaired(g);
    }
}

static unsigned entries_of(const struct peer_repair *answer, const struct partition_gap *gap,
                           raft_index sure, struct log_entry *ret)
{
    unsigned n = 0;
    for (; n < answer->n; n++) {
        raft_index index = answer->first + n;
        if (index > gap->last.v || (!answer->matched && index > sure)) {
            break;
        }
        ret[n] = storage_log_entry(&answer->entries[n]);
    }
    return n;
}

void repair_answered(struct group *g, struct group_peer *from, const struct peer_repair *answer)
{
    struct repair *r = &g->repair;
    struct partition_gap gap;
    struct error err = {0};
    if (answer->begin.first_index.v != 0 && (g->phase == GROUP_UP || g->phase == GROUP_REPAIRING)) {
        adopt_begin(g, &answer->begin);
        return;
    }
    if (r->asked != answer->first || r->asked_id != from->id ||
        (g->phase != GROUP_UP && g->phase != GROUP_REPAIRING) || !current_gap(g, &gap) ||
        gap.first.v != r->asked) {
        return; /* an old reply */
    }
    raft_index commit = known_commit(g);
    struct log_entry *entries = calloc(answer->n > 0 ? answer->n : 1, sizeof(*entries));
    if (entries == NULL) {
        return; /* repeated later */
    }
    unsigned n =
        entries_of(answer, &gap, commit < answer->commit ? commit : answer->commit, entries);
    int rv = n == 0 ? WEIR_ENOTFOUND : partition_repair(g->partition, gap.first, entries, n, &err);
    free(entries);
    r->asked = 0;
    r->next_ns = 0; /* at the next tick, which limits the rate */
    if (rv == 0) {
        metric_add(repaired_total, n);
        r->unrepairable = false;
        for (unsigned i = 0; i < g->n_peers; i++) {
            g->peers[i]->no_repair = false;
        }
        r->turn--; /* the same peer again */
        start_if_repaired(g);
    } else if (rv == WEIR_EBUSY) {
        r->turn--;
        r->gap++; /* a segment that is being rewritten may wait for another one */
    } else {
        from->no_repair = from->has_refused_repair = true;
        if (n > 0) {
            log_warn("raft_repair_refused", "group=%u from=%u reason=" LOG_Q, g->options.id,
                     from->id, err.text);
        } else {
            if (answer->begins > gap.first.v) {
                r->starts_later = true;
                partition_others_begin(g->partition, LOG_INDEX(answer->begins));
                /* Without `last`, it asks where the peer's log starts. */
                send_ask(g, from, &(struct peer_repair_ask){.first = gap.first.v});
            }
            if (!answer->matched && is_from_failed_leader(g, &gap, answer->commit)) {
                truncate_at_gap(g, &gap);
            }
        }
    }
}

/* --- Serving repairs --- */

/* The reply to a request, without its entries. */
void repair_head(struct group *g, const struct peer_repair_ask *ask, struct peer_repair *ret)
{
    raft_index durable = partition_durable_index(g->partition).v;
    raft_term term = ask->anchor <= durable ? storage_term(g, ask->anchor) : 0;
    *ret = (struct peer_repair){
        .first = ask->first,
        .matched = ask->anchor != 0 && term != 0 && term == ask->anchor_term,
        .commit = known_commit(g),
        .begins = partition_first_index(g->partition).v,
    };
    /* If the anchor's term is unknown here (damaged, or before our start), it must not look like a
     * different committed entry: the receiver would truncate its log there. */
    if (term == 0 && ask->anchor != 0 && ret->commit >= ask->anchor) {
        ret->commit = ask->anchor - 1;
    }
}

void repair_asked(struct group *g, struct group_peer *from, const struct peer_repair_ask *ask)
{
    if (g->phase == GROUP_CLOSING || g->phase == GROUP_BOOTING) {
        return;
    }
    struct storage_reading *reading = calloc(1, sizeof(*reading));
    if (reading == NULL) {
        return; /* repeated later */
    }
    raft_index durable = partition_durable_index(g->partition).v;
    struct peer_repair answer;
    repair_head(g, ask, &answer);
    answer.entries = reading->entries;
    if (ask->last == 0) {
        partition_begin(g->partition, &answer.begin);
        answer.begins = answer.begin.first_index.v;
        if (answer.begins <= 1) {
            answer.begin.first_index = LOG_INDEX(0); /* nothing to report */
        }
    }
    reading->last = answer.matched ? ask->last : answer.commit;
    reading->last = reading->last < durable ? reading->last : durable;
    if (ask->last > 0 && ask->first >= answer.begins && ask->first <= reading->last) {
        /* On a read error, the entries before it are sent. */
        (void)partition_read(g->partition, LOG_INDEX(ask->first), REPAIR_BYTES, storage_reading_add,
                             reading, NULL);
    }
    answer.n = reading->n;
    struct bytes body;
    if (reading->n > 0) {
        retain_report(g, from->id);
    }
    bytes_init(&body, 64 + TRANSPORT_IOV_MAX * MESSAGE_ENTRY_SIZE);
    message_encode_repair(&body, &answer);
    (void)flow_send_entries(g, from->id, PEER_REPAIR, &body, reading->entries, reading->n);
    bytes_close(&body);
    storage_reading_free(reading);
}

/* --- Status --- */

/* It learns of the other members only when libraft runs, or when they contact it. */
bool group_is_alone(const struct group *g)
{
    return g->n_peers == 0 && (g->phase == GROUP_UP || g->opened_alone);
}

static bool waits_alone(const struct group *g)
{
    return group_is_alone(g) && g->phase == GROUP_BOOTSTRAP && (g->recovering || g->bootstrap.lost);
}

bool group_is_beyond_repair(const struct group *g)
{
    return waits_alone(g) ||
           (partition_damaged(g->partition) && (group_is_alone(g) || g->repair.unrepairable));
}

enum group_outage group_outage(const struct group *g)
{
    if (waits_alone(g)) {
        return storage_last(g) == 0 ? OUTAGE_NO_LOG : OUTAGE_END_LOST;
    }
    return group_is_alone(g) && g->phase == GROUP_REPAIRING ? OUTAGE_GAP : OUTAGE_NONE;
}

bool group_has_no_good_copy(const struct group *g)
{
    for (unsigned i = 0; i < g->n_peers; i++) {
        if (g->peers[i]->role != GROUP_NONE &&
            !transport_connected(g->transport, g->peers[i]->id)) {
            return false;
        }
    }
    return partition_damaged(g->partition) && group_is_beyond_repair(g);
}

unsigned group_damage(struct group *g, char *ret_text, size_t size)
{
    if (waits_alone(g)) {
        (void)str_shorten(ret_text, size, "%s: %s, and there is no other replica", g->dir,
                          storage_last(g) == 0
                              ? "its log is missing"
                              : "the end of its log is lost, or it is an old copy");
        return 1;
    }
    struct partition_gap gap;
    unsigned n = partition_damage(g->partition, &gap, 1);
    if (n > 0) {
        (void)str_shorten(ret_text, size,
                          "%u damaged range%s%s%s: entries %" PRIu64 " to %" PRIu64 ": %s", n,
                          n == 1 ? "" : "s",
                          g->repair.unrepairable ? ", no good copy on any connected replica" : "",
                          g->phase == GROUP_REPAIRING ? ", waits for repair" : "", gap.first.v,
                          gap.last.v, gap.text);
    }
    return n;
}
