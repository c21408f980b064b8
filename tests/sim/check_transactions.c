/* Compares three accounts of each transaction: its client's, its coordinator's log, and the logs of
 * its partitions. It reads only the batches, not the trailers that the brokers rely on. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "log/transactions/stable.h"
#include "nodes/broker/transactions/state.h"
#include "proto/groups.pb-c.h"
#include "transactions.h"

struct place {
    const struct sim_transaction *of; /* NULL: an ordinary record */
    bool is_marker;
};

static struct history {
    struct place *places; /* [offset] */
    size_t end, cap, stable;
    int64_t read_end; /* of all committed transactions */
    int64_t offset;   /* of SIM_READERS */
} histories[SIM_GROUPS_MAX];

static struct sim_transaction *newest;

/* An empty transaction leaves its epoch to the next one. */
static struct sim_transaction *find(int64_t producer_id, uint32_t epoch)
{
    for (struct sim_transaction *t = newest; t != NULL; t = t->older) {
        if (t->producer_id == producer_id && t->epoch == epoch) {
            return t;
        }
    }
    sim_violate(SIM_DIVERGED, "no client began a transaction as producer %" PRIx64 ", epoch %u",
                (uint64_t)producer_id, epoch);
    return NULL;
}

/* --- Clients --- */

struct sim_transaction *check_transaction_begun(int64_t producer_id, uint32_t epoch)
{
    struct sim_transaction *t = sim_alloc(sizeof(*t));
    t->older = newest;
    t->number = newest != NULL ? newest->number + 1 : 1;
    t->producer_id = producer_id;
    t->epoch = epoch;
    newest = t;
    return t;
}

static bool is_empty(const struct sim_transaction *t)
{
    for (unsigned g = 0; g < sim.n_written; g++) {
        if (t->shares[g].n_sent > 0 || t->shares[g].read_end > 0) {
            return false;
        }
    }
    return true;
}

static void compare_outcomes(const struct sim_transaction *t)
{
    if (t->reported == SIM_COMMITTED && t->decided != SIM_COMMITTED && !is_empty(t)) {
        sim_violate(SIM_LOST, "transaction %u was acknowledged, but is not committed", t->number);
    }
    if (t->decided == SIM_COMMITTED && (t->reported == SIM_ABORTED || !t->wants_commit)) {
        sim_violate(SIM_DOUBLED, "transaction %u is committed, but its client ruled that out",
                    t->number);
    }
}

void check_transaction_reported(struct sim_transaction *t, enum sim_outcome outcome)
{
    t->reported = outcome;
    compare_outcomes(t);
}

/* --- Partitions --- */

static struct place place_at(unsigned group, int64_t offset)
{
    const struct history *h = &histories[group];
    return offset >= 0 && (size_t)offset < h->end ? h->places[offset] : (struct place){0};
}

bool offset_is_marker(unsigned group, int64_t offset)
{
    return place_at(group, offset).is_marker;
}

bool offset_is_aborted(unsigned group, int64_t offset)
{
    struct place p = place_at(group, offset);
    return p.of != NULL && !p.is_marker && p.of->decided == SIM_ABORTED &&
           p.of->shares[group].has_marker;
}

int64_t check_stable_offset(unsigned group)
{
    return (int64_t)histories[group].stable;
}

static void learn_marker(struct sim_transaction *t, unsigned group, const struct partition_entry *e)
{
    struct batch_iter it;
    struct batch_record r;
    struct sim_share *share = &t->shares[group];
    if (batch_iter_init(&it, e->payload, e->len, NULL) != 0 ||
        batch_iter_next(&it, &r, NULL) != 1 || r.key_len != 4) {
        sim_violate(SIM_DIVERGED, "%s has an unreadable marker", group_text(group));
        return;
    }
    bool commits = r.key[3] == 1;
    if (t->decided != (commits ? SIM_COMMITTED : SIM_ABORTED)) {
        sim_violate(SIM_TORN, "%s %s transaction %u without such a decision", group_text(group),
                    commits ? "commits" : "aborts", t->number);
    }
    if (share->has_marker || share->n_stored == 0) {
        sim_violate(SIM_DOUBLED, "%s has a needless marker of transaction %u", group_text(group),
                    t->number);
    }
    share->has_marker = true;
}

static void learn_records(struct sim_transaction *t, unsigned group, uint32_t n)
{
    struct sim_share *share = &t->shares[group];
    if (share->has_marker || t->is_finished) {
        sim_violate(SIM_HANGING, "%s has records of transaction %u behind its end",
                    group_text(group), t->number);
    }
    share->n_stored += n;
    if (share->n_stored > share->n_sent) {
        sim_violate(SIM_DOUBLED, "%s has %u records of transaction %u, which sent %u",
                    group_text(group), share->n_stored, t->number, share->n_sent);
    }
}

static void add_places(unsigned group, struct place place, uint32_t n)
{
    struct history *h = &histories[group];
    for (uint32_t i = 0; i < n; i++) {
        h->places = grow(h->places, h->end, &h->cap, sizeof(*h->places));
        if (h->places == NULL) {
            abort();
        }
        h->places[h->end++] = place;
    }
    for (; h->stable < h->end; h->stable++) {
        const struct sim_transaction *t = h->places[h->stable].of;
        if (t != NULL && !t->shares[group].has_marker) {
            break;
        }
    }
}

bool check_transaction_learn(unsigned group, const struct partition_entry *e)
{
    struct batch_info info;
    struct sim_transaction *t = NULL;
    if (batch_parse(e->payload, e->len, &info, NULL) != 0) {
        return false; /* the caller reports it */
    }
    bool is_marker = (info.attributes & BATCH_ATTRIBUTE_CONTROL) != 0;
    if ((info.attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0) {
        t = find(info.producer_id, (uint32_t)info.producer_epoch - is_marker);
    }
    if (t != NULL && is_marker) {
        learn_marker(t, group, e);
    } else if (t != NULL) {
        learn_records(t, group, info.record_count);
    }
    add_places(group, (struct place){t, is_marker}, batch_offsets(&info));
    return t != NULL;
}

void check_transaction_consumed(unsigned group, int64_t offset)
{
    if (offset_is_aborted(group, offset) || offset_is_marker(group, offset)) {
        sim_violate(SIM_ABORTED_READ, "%s: a consumer got offset %" PRId64, group_text(group),
                    offset);
    } else if (offset >= check_stable_offset(group)) {
        sim_violate(SIM_OPEN_READ,
                    "%s: a consumer got offset %" PRId64
                    ", but a transaction is open from %" PRId64,
                    group_text(group), offset, check_stable_offset(group));
    }
}

/* This also finds a start that has passed an open transaction. */
void check_transaction_replica(unsigned node, unsigned group, const struct partition *p)
{
    int64_t stable = partition_stable_offset(p).v;
    if (stable > check_stable_offset(group)) {
        sim_violate(SIM_OPEN_READ,
                    "%s on node %u is readable up to %" PRId64
                    ", but a transaction is open from %" PRId64,
                    group_text(group), node, stable, check_stable_offset(group));
    }
}

/* --- Coordinators --- */

static void check_commit(const struct sim_transaction *t, unsigned group)
{
    const struct sim_share *share = &t->shares[group];
    struct history *h = &histories[group];
    if (share->n_stored != share->n_sent) {
        sim_violate(SIM_TORN, "transaction %u is committed with %u of its %u records in %s",
                    t->number, share->n_stored, share->n_sent, group_text(group));
    }
    if (share->read_end == 0) {
        return;
    }
    if (share->read_from < h->read_end || !check_may_skip(group, h->read_end, share->read_from)) {
        sim_violate(SIM_OFFSETS,
                    "transaction %u has read %s from %" PRId64 ", earlier ones up to %" PRId64,
                    t->number, group_text(group), share->read_from, h->read_end);
    }
    h->read_end = share->read_end;
}

static void decide(struct sim_transaction *t, enum sim_outcome outcome)
{
    if (t->decided == outcome) {
        return;
    }
    if (t->decided != SIM_UNDECIDED) {
        sim_violate(SIM_TORN, "transaction %u is both committed and aborted", t->number);
    }
    t->decided = outcome;
    sim.count.commits += outcome == SIM_COMMITTED;
    sim.count.aborts += outcome == SIM_ABORTED;
    compare_outcomes(t);
    for (unsigned g = 0; g < sim.n_written && outcome == SIM_COMMITTED; g++) {
        check_commit(t, g);
    }
}

/* Its coordinator sends no more markers. */
static void finish(struct sim_transaction *t)
{
    t->is_finished = true;
    for (unsigned g = 0; g < sim.n_written; g++) {
        const struct sim_share *share = &t->shares[g];
        if (share->n_stored > 0 && !share->has_marker) {
            sim_violate(SIM_HANGING, "transaction %u is finished, but open in %s", t->number,
                        group_text(g));
        }
        if (t->decided == SIM_COMMITTED && histories[g].offset < share->read_end) {
            sim_violate(SIM_OFFSETS, "transaction %u is finished without its offset in %s",
                        t->number, group_text(g));
        }
    }
}

void check_transaction_state(const Weir__Transaction *m)
{
    struct sim_transaction *ending = NULL;
    sim_say("%s: epoch %u, serial %" PRIu64 ", phase %u", m->id, m->epoch, m->serial, m->phase);
    if (m->phase == TXN_COMMITTING || m->phase == TXN_ABORTING) {
        ending = find(m->marker_id, m->marker_epoch - 1);
    }
    if (ending != NULL) {
        decide(ending, m->phase == TXN_COMMITTING ? SIM_COMMITTED : SIM_ABORTED);
    }
    for (struct sim_transaction *t = newest; t != NULL; t = t->older) {
        if (t->producer_id == m->producer_id && t->epoch < m->epoch && t != ending &&
            !t->is_finished) {
            finish(t);
        }
    }
}

void check_transaction_offset(const Weir__GroupOffset *m)
{
    unsigned group = group_index(m->topic) + m->partition;
    struct history *h = &histories[group];
    if (m->offset != h->read_end) {
        sim_violate(SIM_OFFSETS,
                    "the group is at %" PRId64 " in %s, its transactions have read up to %" PRId64,
                    m->offset, group_text(group), h->read_end);
    }
    h->offset = m->offset;
}

const char *check_transactions_missing(void)
{
    static char text[160];
    for (unsigned g = 0; g < sim.n_written; g++) {
        const struct history *h = &histories[g];
        if (h->stable < h->end) {
            (void)snprintf(text, sizeof(text), "transaction %u hangs in %s",
                           h->places[h->stable].of->number, group_text(g));
            return text;
        }
        if (h->offset != h->read_end || !check_may_skip(g, h->offset, (int64_t)h->end)) {
            (void)snprintf(text, sizeof(text), "transactions have read %s up to %" PRId64 " of %zu",
                           group_text(g), h->offset, h->end);
            return text;
        }
    }
    return check_groups_have_transactions() ? "a transaction or its offsets are unfinished" : NULL;
}
