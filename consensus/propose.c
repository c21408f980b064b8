#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "consensus/entry_heap.h"
#include "consensus/group_impl.h"
#include "log/records/entry.h"
#include "log/transactions/stable.h"

#define SPACE_CHECK_NS 200000000ull

/* State of a proposal, in the caller's group_propose.priv. */
struct proposal {
    struct raft_apply apply;
    struct group *group;
    uint64_t bytes;
    int status;
    raft_term term;        /* a repeat: term of the leader that found it in its log */
    struct log_offset end; /* a repeat: committed when the high watermark reaches this */
};
static_assert(sizeof(struct proposal) <= sizeof(((struct group_propose *)0)->priv), "grow priv");

static struct proposal *proposal_of(struct group_propose *req)
{
    return (struct proposal *)(void *)req->priv;
}

/* --- Results --- */

static void applied(struct raft_apply *apply, int status, void *result)
{
    struct group_propose *req = apply->data;
    struct proposal *p = proposal_of(req);
    struct group *g = p->group;
    (void)result;
    /* After lost leadership the entry's outcome is unknown: the next leader may have it. */
    p->status = status == 0 ? 0 : WEIR_EUNKNOWN;
    g->inflight_bytes -= p->bytes;
    list_remove(&req->link);
    list_push_back(&g->done, &req->link);
}

/* An entry found in a leader's log stays there as long as it leads; later another entry may replace
 * it. */
static bool still_leads(const struct group *g, raft_term term)
{
    return g->phase == GROUP_UP && g->raft_started && g->raft.state == RAFT_LEADER &&
           g->raft.current_term == term;
}

static void settle_repeats(struct group *g)
{
    LIST_FOREACH_SAFE(it, nx, &g->repeats)
    {
        struct group_propose *req = list_entry(it, struct group_propose, link);
        struct proposal *p = proposal_of(req);
        bool leads = still_leads(g, p->term);
        if (leads && partition_high_watermark(g->partition).v < p->end.v) {
            continue;
        }
        p->status = leads ? 0 : WEIR_EUNKNOWN;
        list_remove(&req->link);
        list_push_back(&g->done, &req->link);
    }
}

void propose_notify(struct group *g)
{
    struct list done, *el;
    settle_repeats(g);
    list_init(&done);
    list_move_all(&done, &g->done);
    while ((el = list_pop(&done)) != NULL) {
        struct group_propose *req = list_entry(el, struct group_propose, link);
        req->cb(req, proposal_of(req)->status);
    }
}

/* --- Proposing --- */

static bool disk_is_full(struct group *g)
{
    uint64_t now_ns = env_now_ns(g->env);
    if (g->options.free_bytes_min == 0) {
        return false;
    }
    if (g->space_checked_ns == 0 || now_ns - g->space_checked_ns > SPACE_CHECK_NS) {
        g->space_checked_ns = now_ns;
        if (env_dir_free_bytes(g->env, g->dir, &g->free_bytes, NULL) != 0) {
            g->free_bytes = 0;
        }
    }
    return g->free_bytes < g->options.free_bytes_min;
}

static int leads(const struct group *g)
{
    if (g->phase == GROUP_FAILED) {
        return WEIR_EIO;
    }
    return group_is_leader(g) ? 0 : WEIR_ENOTLEADER;
}

/* Guard 14: refuses proposals before libraft sees them. */
static int check_limits(struct group *g, size_t len)
{
    if (g->transfer.req != NULL) {
        return WEIR_EBUSY; /* another server will lead soon */
    }
    if (g->inflight_bytes > 0 && g->inflight_bytes + len > g->options.inflight_bytes_max) {
        return WEIR_EBUSY;
    }
    return g->scarce || disk_is_full(g) ? WEIR_ENOSPC : 0;
}

void group_set_scarce(struct group *g, bool scarce)
{
    g->scarce = scarce;
}

#ifdef WEIR_FAULTS
static void ignore_applied(struct raft_apply *apply, int status, void *result)
{
    (void)status;
    (void)result;
    free(apply->data);
}

/* Fault ack_early: reports success while the entry is in flight. */
static int propose_and_acknowledge(struct group *g, struct group_propose *req,
                                   struct raft_buffer *buf, group_propose_cb cb)
{
    struct raft_apply *apply = calloc(1, sizeof(*apply));
    apply->data = apply;
    if (raft_apply(&g->raft, apply, buf, 1, ignore_applied) != 0) {
        raft_free(buf->base);
        free(apply);
        return WEIR_ENOTLEADER;
    }
    req->cb = cb;
    req->repeated = false;
    *proposal_of(req) = (struct proposal){.group = g};
    list_push_back(&g->done, &req->link);
    group_later(g);
    guard_settle(g);
    return 0;
}
#endif

/* Passes an entry to libraft, which then owns `buf`; on failure it is freed. */
static int propose_entry(struct group *g, struct group_propose *req, struct raft_buffer *buf,
                         group_propose_cb cb)
{
#ifdef WEIR_FAULTS
    if (fault_on("ack_early")) {
        return propose_and_acknowledge(g, req, buf, cb);
    }
#endif
    struct proposal *p = proposal_of(req);
    req->cb = cb;
    req->repeated = false;
    *p = (struct proposal){.group = g, .bytes = buf->len, .apply = {.data = req}};
    int rv = raft_apply(&g->raft, &p->apply, buf, 1, applied);
    if (rv != 0) {
        raft_free(buf->base);
        return rv == RAFT_NOMEM ? WEIR_ENOMEM : WEIR_ENOTLEADER;
    }
    g->inflight_bytes += p->bytes;
    list_push_back(&g->proposals, &req->link);
    guard_settle(g);
    return 0;
}

/* The batch is already in the log: only waits until it is committed. */
static int await_commit(struct group *g, struct group_propose *req, struct log_offset base,
                        uint32_t records, group_propose_cb cb)
{
    struct proposal *p = proposal_of(req);
    req->cb = cb;
    req->base = base;
    req->append_ms = -1;
    req->repeated = true;
    *p = (struct proposal){
        .group = g,
        .term = g->raft.current_term,
        .end = LOG_OFFSET(base.v + records),
    };
    list_push_back(&g->repeats, &req->link);
    group_later(g);
    return 0;
}

/* Copies the batch into a new entry. A transaction with serial 0 is none. */
static int make_entry(struct group *g, const struct group_propose *req, const void *batch,
                      size_t len, const struct propose_options *options,
                      const struct entry_transaction *transaction, struct raft_buffer *ret_buf)
{
    struct log_term term = LOG_TERM(g->raft.current_term);
    bool keeps_times = options->keeps_times && !entry_asks_append_time(batch);
    size_t size = len + (keeps_times ? ENTRY_TRAILER_SIZE : 0);
    if (transaction->serial != 0) {
        size = len + ENTRY_TRANSACTION_SIZE;
    }
    void *entry = entry_heap_alloc(size);
    if (entry == NULL) {
        return WEIR_ENOMEM;
    }
    memcpy(entry, batch, len);
    if (keeps_times) {
        entry_stamp(entry, &(struct entry_stamp){req->base, term, req->append_ms,
                                                 options->max_timestamp_ms});
    } else {
        batch_stamp(entry, req->base, term, req->append_ms);
    }
    if (transaction->serial != 0) {
        entry_set_transaction(entry, req->append_ms, transaction);
    }
    *ret_buf = (struct raft_buffer){.base = entry, .len = size};
    return 0;
}

static int64_t next_append_ms(struct group *g)
{
    return append_clock_stamp(&g->append_clock, log_time_now(g), env_now_ns(g->env),
                              partition_last_timestamp_ms(g->partition));
}

/* Sets *transaction only for a transactional batch. */
static int check_transaction(struct group *g, const void *batch, uint64_t serial,
                             struct entry_transaction *transaction)
{
    const struct open_table *open = partition_transactions(g->partition);
    struct batch_producer producer = batch_producer_of(batch);
    unsigned attributes = batch_attributes(batch);
    if ((attributes & BATCH_ATTRIBUTE_CONTROL) != 0) {
        return WEIR_EINVAL;
    }
    if ((attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0) {
        return open_table_find(open, producer.id) != NULL ? WEIR_EEXISTS : 0;
    }
    if (producer.id < 0 || producer.epoch < 0) {
        return WEIR_EINVAL;
    }
    if (!open_table_is_complete(open)) {
        return WEIR_EUNAVAILABLE;
    }
    return open_table_admit(open, &producer, serial, partition_end_offset(g->partition),
                            transaction);
}

int group_propose(struct group *g, struct group_propose *req, const void *batch, size_t len,
                  group_propose_cb cb)
{
    return group_propose_with(g, req, batch, len, &(struct propose_options){0}, cb);
}

int group_propose_with(struct group *g, struct group_propose *req, const void *batch, size_t len,
                       const struct propose_options *options, group_propose_cb cb)
{
    int rv = leads(g);
    if (rv != 0) {
        return rv;
    }
    /* Includes all entries that this leader has appended, committed or not: see log/state.h. */
    struct batch_producer producer = batch_producer_of(batch);
    struct log_offset base;
    int64_t now_ms = next_append_ms(g);
    if (guard_on(GUARD_REPEAT) && !fault_on("no_dedup")) {
        rv = producers_check(partition_producers(g->partition), &producer, now_ms, req->age_ms,
                             &base);
    }
    if (rv == WEIR_ESEQUENCE && options->may_resume &&
        producers_unknown(partition_producers(g->partition), &producer)) {
        rv = 0;
    }
    if (rv == 1) {
        return await_commit(g, req, base, producer.records, cb);
    }
    struct entry_transaction transaction = {0};
    rv = rv == 0 ? check_transaction(g, batch, options->serial, &transaction) : rv;
    rv = rv == 0 ? check_limits(g, len) : rv;
    if (rv != 0 && (rv != WEIR_ENOSPC || !options->uses_reserve)) {
        return rv;
    }
    struct raft_buffer buf;
    req->base = partition_end_offset(g->partition);
    req->append_ms = now_ms;
    rv = make_entry(g, req, batch, len, options, &transaction, &buf);
    return rv == 0 ? propose_entry(g, req, &buf, cb) : rv;
}

int group_propose_control(struct group *g, struct group_propose *req, const struct control *control,
                          group_propose_cb cb)
{
    int rv = leads(g);
    rv = rv == 0 ? check_limits(g, CONTROL_SIZE) : rv;
    if (rv != 0 && rv != WEIR_ENOSPC) { /* entries that free space must not wait for space */
        return rv;
    }
    if (control->kind == CONTROL_START &&
        control->offset.v > partition_deletable_offset(g->partition).v) {
        return WEIR_ERANGE;
    }
    struct raft_buffer buf = {.base = entry_heap_alloc(CONTROL_SIZE), .len = CONTROL_SIZE};
    if (buf.base == NULL) {
        return WEIR_ENOMEM;
    }
    control_encode(control, buf.base);
    req->base = partition_end_offset(g->partition);
    return propose_entry(g, req, &buf, cb);
}

/* --- Markers --- */

static void on_marker_confirmed(struct group_read *read, int status)
{
    struct group_marker *req = read->data;
    req->cb(req, status);
}

static void on_marker_committed(struct group_propose *propose, int status)
{
    struct group_marker *req = propose->data;
    if (status == 0 && propose->repeated) { /* a later leader may have opened the transaction */
        req->confirm.data = req;
        status = group_read_index(req->group, &req->confirm, on_marker_confirmed);
        if (status == 0) {
            return;
        }
    }
    req->cb(req, status);
}

int group_propose_marker(struct group *g, struct group_marker *req, const struct marker *marker,
                         group_marker_cb cb)
{
    int rv = leads(g);
    if (rv != 0) {
        return rv;
    }
    const struct open_table *open = partition_transactions(g->partition);
    if (marker->epoch < 0) {
        return WEIR_EINVAL;
    }
    if (g->transfer.req != NULL) {
        return WEIR_EBUSY;
    }
    if (!open_table_is_complete(open)) {
        return WEIR_EUNAVAILABLE;
    }
    struct group_propose *propose = &req->propose;
    struct entry_transaction transaction;
    req->cb = cb;
    req->group = g;
    *propose = (struct group_propose){.data = req, .base = partition_end_offset(g->partition)};
    if (!open_table_end(open, marker, propose->base, &transaction)) {
        return await_commit(g, propose, LOG_OFFSET(open->markers_end), 0, on_marker_committed);
    }
    uint8_t batch[MARKER_BATCH_SIZE];
    struct raft_buffer buf;
    marker_encode(marker, batch);
    propose->append_ms = next_append_ms(g);
    rv = make_entry(g, propose, batch, sizeof(batch), &(struct propose_options){0}, &transaction,
                    &buf);
    return rv == 0 ? propose_entry(g, propose, &buf, on_marker_committed) : rv;
}
