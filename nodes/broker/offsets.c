/* Start and end of a partition. Any replica answers a plain request with what it knows. A
 * linearizable one is answered by the leader only, after a majority has confirmed its leadership:
 * the answer then covers everything that was acknowledged before the request. */
#include <stdlib.h>

#include "nodes/broker/broker_priv.h"

struct time_search {
    bool is_wanted, by_record_time;
    int64_t ms;
};

struct offsets_read {
    struct group_read req;
    struct conn *conn;
    struct replica *replica;
    uint64_t correlation;
    struct time_search search;
};

static struct time_search search_of(const Weir__BrokerOffsetsRequest *m)
{
    return (struct time_search){m->by_time, m->by_record_time, m->time_ms};
}

static int find_by_time(struct replica *r, const struct time_search *search,
                        struct log_offset *ret_offset, struct error *err)
{
    struct partition *p = group_partition(r->group);
    if (!search->by_record_time || !partition_has_client_times(p)) {
        return group_offset_for_time(r->group, search->ms, ret_offset, err);
    }
    struct partition_record found = {.offset = partition_high_watermark(p)};
    int rv = partition_record_for_time(p, search->ms, &found, err);
    *ret_offset = found.offset;
    return rv < 0 ? rv : 0;
}

static void answer(struct conn *c, struct replica *r, uint64_t correlation,
                   struct time_search search)
{
    Weir__BrokerOffsets reply = WEIR__BROKER_OFFSETS__INIT;
    struct partition *p = group_partition(r->group);
    struct error why = {0};
    reply.start = partition_start_offset(p).v;
    reply.high_watermark = partition_high_watermark(p).v;
    reply.end = partition_end_offset(p).v;
    reply.leader = group_is_leader(r->group);
    if (search.is_wanted) {
        struct log_offset at;
        int rv = find_by_time(r, &search, &at, &why);
        if (rv != 0) {
            broker_conn_reply_error(c, correlation, rv == WEIR_ECORRUPT ? WEIR_EUNAVAILABLE : rv,
                                    why.text, r);
            return;
        }
        reply.by_time = at.v;
    }
    broker_conn_reply(c, BROKER_OFFSETS, correlation, &reply.base);
}

static void on_read(struct group_read *req, int status)
{
    struct offsets_read *read = req->data;
    struct conn *c = read->conn;
    struct replica *r = read->replica;
    c->n_reads--;
    if (status == 0 && r->group == NULL) {
        status = WEIR_EUNAVAILABLE; /* it is being closed */
    }
    if (status == 0) {
        answer(c, r, read->correlation, read->search);
    } else {
        broker_conn_reply_error(c, read->correlation, status, error_name(status), r);
    }
    free(read);
    broker_conn_settle(c);
}

static int begin_read(struct conn *c, struct replica *r, uint64_t correlation,
                      const Weir__BrokerOffsetsRequest *m)
{
    if (c->n_reads == BROKER_READS_MAX) {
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
                                  .search = search_of(m)};
    int rv = group_read_index(r->group, &read->req, on_read);
    if (rv != 0) {
        free(read);
        return rv;
    }
    c->n_reads++;
    return 0;
}

int broker_handle_offsets(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                          struct error *err)
{
    const Weir__BrokerOffsetsRequest *m = (const Weir__BrokerOffsetsRequest *)head;
    struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    (void)err;
    if (r == NULL || r->group == NULL) {
        broker_conn_reply_error(c, frame->correlation,
                                r == NULL ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE,
                                r == NULL ? "no such topic or partition" : replica_trouble(r), r);
        return 0;
    }
    if (!m->linearizable) {
        answer(c, r, frame->correlation, search_of(m));
        return 0;
    }
    int rv = begin_read(c, r, frame->correlation, m);
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, error_name(rv), r);
    }
    return 0;
}
