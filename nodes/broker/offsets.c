/* Start and end of a partition. Any replica answers a plain request with what it knows. A
 * linearizable one is answered by the leader only, after a majority has confirmed its leadership:
 * the answer then covers everything that was acknowledged before the request. */
#include <stdlib.h>
#include <sys/param.h>

#include "log/records/time_search.h"
#include "log/transactions/stable.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/compare/compare.h"
#include "nodes/broker/losses.h"
#include "nodes/broker/transactions/pause.h"

/* A request that waits for a majority, or searches. It keeps the connection's memory. */
struct offsets_read {
    struct group_read req;
    struct conn *conn;
    struct replica *replica; /* valid until it is confirmed */
    uint32_t group_id;
    uint64_t correlation;
    bool by_time, by_record_time, reads_uncommitted;
    struct list link; /* in conn.searches */
    struct turn turn;
    struct time_search search;
    struct txn_pause pause;
};

static Weir__BrokerOffsets offsets_of(const struct replica *r, bool reads_uncommitted)
{
    Weir__BrokerOffsets reply = WEIR__BROKER_OFFSETS__INIT;
    const struct partition *p = group_partition(r->group);
    reply.start = partition_start_offset(p).v;
    reply.deleted_on_disk = reply.start - partition_first_offset(p).v;
    /* Lost records were acknowledged too. A backup must not take an old copy for complete. */
    const int64_t lost_to = losses_end_of_view(r);
    reply.high_watermark = MAX(partition_readable_end(p, reads_uncommitted).v, lost_to);
    reply.end = MAX(partition_end_offset(p).v, lost_to);
    reply.leader = group_is_leader(r->group);
    reply.has_transactions = reads_uncommitted && txn_is_used_in(r);
    return reply;
}

static void answer(struct conn *c, const struct replica *r, uint64_t correlation,
                   bool reads_uncommitted, int64_t by_time)
{
    Weir__BrokerOffsets reply = offsets_of(r, reads_uncommitted);
    reply.by_time = MIN(by_time, reply.high_watermark);
    broker_conn_reply(c, BROKER_OFFSETS, correlation, &reply.base);
}

static void end_read(struct offsets_read *read)
{
    struct conn *c = read->conn;
    time_search_close(&read->search);
    free(read);
    broker_conn_settle(c);
}

/* --- Searches by time. One of a connection runs at a time, because it may hold a batch. --- */

/* WEIR_EBUSY: the search has a batch to scan. */
static int find_by_time(struct offsets_read *read, struct replica *r, struct log_offset *ret_offset,
                        struct error *err)
{
    if (read->conn->state == CONN_CLOSED || r == NULL || r->group == NULL) {
        return error_set(err, WEIR_EUNAVAILABLE, "the replica has closed");
    }
    struct partition *p = group_partition(r->group);
    if (!read->by_record_time || !partition_has_client_times(p)) {
        return group_offset_for_time(r->group, read->search.ms, ret_offset, err);
    }
    struct partition_record found = {.offset = partition_high_watermark(p)};
    int rv = time_search_step(&read->search, p, &found, err);
    *ret_offset = found.offset;
    return rv < 0 ? rv : 0;
}

static void scan(struct turn *turn)
{
    time_search_scan(&container_of(turn, struct offsets_read, turn)->search);
}

static void search(struct turn *turn)
{
    struct offsets_read *read = container_of(turn, struct offsets_read, turn);
    struct conn *c = read->conn;
    struct replica *r = broker_replica_of_group(c->broker, read->group_id);
    struct log_offset at = LOG_OFFSET(0);
    struct error why = {0};
    int rv = find_by_time(read, r, &at, &why);
    if (rv == WEIR_EBUSY && time_search_needs_scan(&read->search)) {
        turn_offload(c->share, turn, scan, search);
        return;
    }
    if (rv == 0) {
        answer(c, r, read->correlation, read->reads_uncommitted, at.v);
    } else {
        broker_conn_reply_error(c, read->correlation, rv == WEIR_ECORRUPT ? WEIR_EUNAVAILABLE : rv,
                                why.text, r);
    }
    list_remove(&read->link);
    c->n_searches--;
    if (!list_empty(&c->searches)) {
        turn_wait(c->share, &list_entry(c->searches.next, struct offsets_read, link)->turn, search);
    }
    end_read(read);
}

static void queue_search(struct offsets_read *read)
{
    struct conn *c = read->conn;
    bool is_first = list_empty(&c->searches);
    list_push_back(&c->searches, &read->link);
    c->n_searches++;
    if (is_first) {
        turn_run(c->share, &read->turn, search);
    }
}

/* --- The request --- */

static void on_read(struct group_read *req, int status)
{
    struct offsets_read *read = req->data;
    struct replica *r = read->replica;
    read->conn->n_reads--;
    if (status == 0 && r->group == NULL) {
        status = WEIR_EUNAVAILABLE; /* it is being closed */
    }
    if (status == 0 && read->by_time) {
        queue_search(read);
        return;
    }
    if (status == 0) {
        answer(read->conn, r, read->correlation, read->reads_uncommitted, 0);
    } else {
        broker_conn_reply_error(read->conn, read->correlation, status, error_name(status), r);
    }
    end_read(read);
}

static void on_paused(struct txn_pause *pause, int status)
{
    struct offsets_read *read = container_of(pause, struct offsets_read, pause);
    if (status != 0) {
        on_read(&read->req, status);
        return;
    }
    Weir__BrokerOffsets reply = offsets_of(read->replica, true);
    reply.term = pause->term;
    reply.progress = pause->progress;
    reply.tombstones_ms = pause->tombstones_ms;
    read->conn->n_reads--;
    broker_conn_reply(read->conn, BROKER_OFFSETS, read->correlation, &reply.base);
    end_read(read);
}

static bool needs_majority(const Weir__BrokerOffsetsRequest *m)
{
    return m->linearizable || m->pause != 0;
}

static int begin_read(struct conn *c, struct replica *r, uint64_t correlation,
                      const Weir__BrokerOffsetsRequest *m)
{
    if (needs_majority(m) && c->n_reads >= BROKER_READS_MAX) {
        return WEIR_EBUSY;
    }
    struct offsets_read *read = malloc(sizeof(*read));
    if (read == NULL) {
        return WEIR_ENOMEM;
    }
    *read = (struct offsets_read){.req = {.data = read},
                                  .conn = c,
                                  .replica = r,
                                  .correlation = correlation,
                                  .group_id = r->group_id,
                                  .reads_uncommitted = m->uncommitted,
                                  .by_time = m->by_time,
                                  .by_record_time = m->by_record_time};
    turn_init(&read->turn);
    time_search_init(&read->search, m->time_ms);
    if (!needs_majority(m)) {
        queue_search(read);
        return 0;
    }
    int rv = m->pause != 0 ? txn_pause(r, m->pause, &read->pause, on_paused)
                           : group_read_index(r->group, &read->req, on_read);
    if (rv != 0) {
        free(read);
        return rv;
    }
    c->n_reads++;
    return 0;
}

/* Producers need the disk more than a backup does, which can repeat its pass. */
static void hold_for_backup(struct replica *r, const Weir__BrokerOffsetsRequest *m)
{
    struct partition *p = group_partition(r->group);
    if (r->broker->space.is_tight) {
        partition_drop_holds(p);
    } else if (m->hold == WEIR__BROKER_OFFSETS_REQUEST__HOLD__RENEW_HOLD) {
        partition_hold(p, LOG_OFFSET(MAX(m->hold_from, 0)));
        group_extend_pause(r->group);
    } else {
        partition_hold(p, LOG_OFFSET(MAX(m->hold_from, partition_start_offset(p).v)));
    }
}

int broker_handle_offsets(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                          struct error *err)
{
    const Weir__BrokerOffsetsRequest *m = (const Weir__BrokerOffsetsRequest *)head;
    struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    (void)err;
    if (r == NULL || r->group == NULL || replica_is_outvoted(r)) {
        broker_conn_reply_error(c, frame->correlation,
                                r == NULL ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE,
                                r == NULL ? "no such topic or partition" : replica_trouble(r), r);
        return 0;
    }
    struct error why = {0};
    if (needs_majority(m) && losses_check_known(r, &why) != 0) {
        broker_conn_reply_error(c, frame->correlation, why.code, why.text, r);
        return 0;
    }
    if (m->hold != 0) {
        hold_for_backup(r, m);
    }
    if (!needs_majority(m) && !m->by_time) {
        answer(c, r, frame->correlation, m->uncommitted, 0);
        return 0;
    }
    int rv = begin_read(c, r, frame->correlation, m);
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, error_name(rv), r);
    }
    return 0;
}
