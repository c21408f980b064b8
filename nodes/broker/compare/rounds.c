/* The leader's side, for one range of one partition at a time.
 *
 *     resting --> hashing --> asking --> judged --> the next range, or this one again
 *
 * A difference counts once two tries in a row have found it. A range that stays undecided waits for
 * the next round. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/timing/timing.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/compare/compare.h"
#include "nodes/broker/compare/verdict.h"

#define RANGE_BYTES     (256u << 10)
#define RANGE_BYTES_MIN (64u << 10) /* that a range counts for in the pace */
#define SCRUB_SHARE     4           /* a node also hashes for the other leaders */
#define TRIES_MAX       4
#define RETRY_US        500000u
#define ANSWER_US       5000000u
#define FIRST_PAUSE_US  60000000u

struct comparer {
    struct broker *broker;
    struct env_timer timer;
    uint32_t replica; /* index of the next one */
    /* The partition */
    uint32_t group_id; /* 0: none */
    uint64_t term;
    uint64_t end; /* its commit index when its turn began */
    /* The range */
    uint64_t first, last;
    unsigned n_tries;
    uint64_t settled_index; /* the leader's last one at the first try */
    int64_t start_offset;   /* and its start */
    struct range_verdict previous;
    /* The try */
    uint64_t token;
    Weir__CompareAnswer own;
    struct range_reports reports;
    uint32_t awaited;      /* a bit for each report */
    uint64_t first_of_all; /* the latest first index of a log */
    uint64_t last_of_all;  /* the earliest end of a hash */
    uint64_t bytes;        /* the most that a member has hashed */
    struct metric *bytes_total, *rounds_total;
};

static void on_timer(struct env_timer *timer);

static void rest(struct comparer *c, uint64_t us)
{
    env_timer_start(&c->timer, us, on_timer);
}

static uint64_t pace_us(const struct comparer *c)
{
    const struct broker *b = c->broker;
    const uint64_t per_s = ((uint64_t)b->config->log_scrub_mib_s << 20) / SCRUB_SHARE / b->n_shards;
    return MAX(c->bytes, RANGE_BYTES_MIN) * 1000000 / per_s;
}

static bool may_compare(const struct replica *r)
{
    struct group_member members[2];
    return compare_may_report(r) && !r->broker->stopping && group_is_leader(r->group) &&
           r->broker->cluster_view.cluster.level == CLUSTER_LEVEL &&
           group_members(r->group, members, 2) >= 2;
}

/* NULL: its turn is over. */
static struct replica *current(struct comparer *c)
{
    struct replica *r = c->group_id != 0 ? broker_replica_of_group(c->broker, c->group_id) : NULL;
    if (r == NULL || !may_compare(r) || group_term(r->group).v != c->term) {
        c->group_id = 0;
        return NULL;
    }
    return r;
}

static void begin_range(struct comparer *c, uint64_t first, uint64_t last)
{
    c->first = first;
    c->last = last;
    c->n_tries = 0;
    c->previous = (struct range_verdict){RANGE_EQUAL};
}

/* --- The verdict --- */

static void dispute(struct comparer *c, struct replica *r, const struct range_verdict *verdict)
{
    log_error("replicas_disputed",
              "topic=%s partition=%u differs=%s first=%" PRIu64 " last=%" PRIu64, r->topic->name,
              r->partition, verdict->is_about_start ? "start" : "entries", c->first, c->last);
    r->is_disputed = true;
}

static void outvote(struct comparer *c, struct replica *r, const struct range_verdict *verdict)
{
    Weir__CompareVerdict m = WEIR__COMPARE_VERDICT__INIT;
    m.group = c->group_id;
    m.term = c->term;
    m.first_index = c->first;
    m.last_index = c->last;
    m.is_about_start = verdict->is_about_start;
    r->is_disputed = false;
    if (verdict->outvoted_id == c->broker->self->id) {
        compare_accept_verdict(r, &m);
    } else {
        report_send(c->broker, verdict->outvoted_id, REPORT_COMPARE_VERDICT, &m.base);
    }
}

/* Members that could not hash this range get one that they can. */
static void advance(struct comparer *c, struct replica *r)
{
    const bool starts_later = c->first_of_all > c->first && c->first_of_all <= c->last;
    if (starts_later) {
        begin_range(c, c->first_of_all, c->end);
    } else if (c->last_of_all < c->last) {
        begin_range(c, c->first, c->last_of_all);
    } else if (c->last < c->end) {
        begin_range(c, c->last + 1, c->end);
    } else {
        r->is_disputed = false;
        c->group_id = 0;
    }
}

static void judge(struct comparer *c)
{
    struct replica *r = current(c);
    c->awaited = 0;
    if (r == NULL) {
        rest(c, pace_us(c));
        return;
    }
    c->reports.start_has_moved =
        partition_start_offset(group_partition(r->group)).v != c->start_offset;
    const struct range_verdict verdict = range_judge(&c->reports);
    const bool is_repeated =
        verdict.finding == c->previous.finding && verdict.outvoted_id == c->previous.outvoted_id;
    c->previous = verdict;
    if (is_repeated && verdict.finding == RANGE_OUTVOTED) {
        outvote(c, r, &verdict);
        c->group_id = 0;
    } else if (is_repeated && verdict.finding == RANGE_DISPUTED) {
        dispute(c, r, &verdict);
        c->group_id = 0;
    } else if (verdict.finding == RANGE_EQUAL || c->n_tries == TRIES_MAX) {
        advance(c, r);
    }
    rest(c, pace_us(c) + (verdict.finding != RANGE_EQUAL ? RETRY_US : 0));
}

/* --- Reports --- */

static void take_report(struct comparer *c, struct replica_report *report,
                        const Weir__CompareAnswer *m)
{
    if (m->term != c->term) {
        return;
    }
    report->has_answered = true;
    report->is_current = m->commit_index >= c->settled_index;
    report->start_offset = m->start_offset;
    c->first_of_all = MAX(c->first_of_all, m->first_index);
    if (m->hash.len != sizeof(report->hash) || m->last_index < c->first) {
        return;
    }
    report->has_hash = m->last_index == c->last;
    memcpy(report->hash, m->hash.data, sizeof(report->hash));
    report->compacted_offset = m->compacted_offset;
    report->tombstones_ms = m->tombstones_ms;
    report->is_compacting = m->compacting;
    c->last_of_all = MIN(c->last_of_all, m->last_index);
    c->bytes = MAX(c->bytes, MIN(m->bytes, UINT32_MAX));
}

static void take_answer(struct comparer *c, uint32_t peer_id, const Weir__CompareAnswer *m)
{
    for (unsigned i = 0; i < c->reports.n && m->token == c->token; i++) {
        if (c->reports.at[i].id == peer_id && (c->awaited >> i & 1) != 0) {
            take_report(c, &c->reports.at[i], m);
            c->awaited &= ~(1U << i);
            if (c->awaited == 0) {
                judge(c);
            }
        }
    }
}

bool compare_take_answer(struct broker *b, uint32_t peer_id, const void *body, size_t len)
{
    Weir__CompareAnswer *m = weir__compare_answer__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    if (b->comparer != NULL) {
        take_answer(b->comparer, peer_id, m);
    }
    weir__compare_answer__free_unpacked(m, NULL);
    return true;
}

static void on_silence(struct env_timer *timer)
{
    judge(timer->data);
}

static void ask_members(struct comparer *c, const struct replica *r)
{
    struct group_member members[COMPARE_MEMBERS_MAX];
    const unsigned n = group_members(r->group, members, COMPARE_MEMBERS_MAX);
    Weir__CompareQuestion m = WEIR__COMPARE_QUESTION__INIT;
    m.group = c->group_id;
    m.token = ++c->token;
    m.first_index = c->first_of_all = c->first;
    m.last_index = c->last_of_all = c->last;
    c->reports = (struct range_reports){.n = MIN(n, COMPARE_MEMBERS_MAX)};
    for (unsigned i = 0; i < c->reports.n; i++) {
        struct replica_report *report = &c->reports.at[i];
        report->id = members[i].id;
        report->is_voter = members[i].role == GROUP_VOTER;
        if (report->id == c->broker->self->id) {
            take_report(c, report, &c->own);
        } else if (members[i].connected) {
            c->awaited |= 1U << i;
            report_send(c->broker, report->id, REPORT_COMPARE_QUESTION, &m.base);
        }
    }
    env_timer_start(&c->timer, c->awaited != 0 ? ANSWER_US : 0, on_silence);
}

static void on_hashed(void *data, const struct range_hash *result)
{
    struct comparer *c = data;
    const struct replica *r = current(c);
    if (r == NULL || result == NULL) {
        c->group_id = 0;
        rest(c, pace_us(c));
        return;
    }
    struct range_hash own = *result;
    c->last = own.last.v;
    metric_add(c->bytes_total, (int64_t)own.bytes);
    compare_add_hash(&own, &c->own);
    ask_members(c, r);
    c->own.hash = (ProtobufCBinaryData){0};
}

/* --- Rounds --- */

static void try_range(struct comparer *c, const struct replica *r)
{
    const struct partition *p = group_partition(r->group);
    if (c->first < partition_first_index(p).v) {
        begin_range(c, partition_first_index(p).v, c->end);
    }
    if (c->n_tries++ == 0) {
        c->settled_index = partition_last_index(p).v;
        c->start_offset = partition_start_offset(p).v;
    }
    c->bytes = 0;
    weir__compare_answer__init(&c->own);
    compare_describe(r, &c->own);
    if (c->first > c->last || range_hash_start(r, LOG_INDEX(c->first), LOG_INDEX(c->last),
                                               RANGE_BYTES, on_hashed, c) != 0) {
        on_hashed(c, NULL);
    }
}

/* NULL: the round is over. */
static struct replica *begin_next_partition(struct comparer *c)
{
    const struct broker *b = c->broker;
    while (c->replica < b->n_replicas) {
        struct replica *r = b->replicas[c->replica++];
        if (!may_compare(r)) {
            r->is_disputed = false;
            continue;
        }
        const struct partition *p = group_partition(r->group);
        c->group_id = r->group_id;
        c->term = group_term(r->group).v;
        c->end = MIN(partition_commit_index(p).v, partition_durable_index(p).v);
        begin_range(c, partition_first_index(p).v, c->end);
        return r;
    }
    return NULL;
}

static void on_timer(struct env_timer *timer)
{
    struct comparer *c = timer->data;
    const struct replica *r = current(c);
    if (r == NULL) {
        r = begin_next_partition(c);
    }
    if (r != NULL) {
        try_range(c, r);
        return;
    }
    c->replica = 0;
    metric_add(c->rounds_total, 1);
    rest(c, timing_us(TIMING_LOG_COMPARISON));
}

struct comparer *comparer_new(struct broker *b)
{
    struct comparer *c = calloc(1, sizeof(*c));
    if (c == NULL || env_timer_init(b->env, &c->timer) != 0) {
        free(c);
        return NULL;
    }
    c->broker = b;
    c->timer.data = c;
    c->token = b->started_ns;
    c->bytes_total = metric_counter("weir_log_compared_bytes_total", "",
                                    "Bytes of logs that this leader has compared with others.");
    c->rounds_total =
        metric_counter("weir_log_comparisons_total", "", "Completed comparisons of replicas.");
    if (b->config->log_scrub_mib_s > 0) {
        rest(c, MIN(timing_us(TIMING_LOG_COMPARISON), FIRST_PAUSE_US));
    }
    return c;
}

void comparer_free(struct comparer *c)
{
    if (c != NULL) {
        env_timer_close(&c->timer);
        free(c);
    }
}
