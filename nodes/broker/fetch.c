/* Fetches read from this node's replica, up to its last stable offset or its high watermark. Beyond
 * it a fetch waits: for a commit, for its deadline, or for its connection to drain its output. */
#include <stdlib.h>
#include <sys/param.h>

#include "log/transactions/stable.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/compare/compare.h"
#include "nodes/broker/losses.h"

static const char behind_text[] = "this replica is behind, or has no leader";

static void fetch_release(struct fetch *f)
{
    list_remove(&f->conn_link);
    replica_wait_end(&f->waiter);
    turn_cancel(&f->turn);
    f->conn->n_fetches--;
    free(f);
}

static void put_marks(const struct fetch *f, Weir__BrokerFetched *m)
{
    const struct partition *p = group_partition(f->replica->group);
    m->high_watermark = partition_readable_end(p, f->reads_uncommitted).v;
    m->start_offset = partition_start_offset(p).v;
}

static bool has_records(const struct fetch *f)
{
    struct group *g = f->replica->group;
    return g != NULL &&
           f->offset < partition_readable_end(group_partition(g), f->reads_uncommitted).v;
}

/* Its last stable offset may not advance. */
static bool is_behind(struct group *g)
{
    const struct open_table *t = partition_transactions(group_partition(g));
    return group_behind(g) || (open_table_is_used(t) && !open_table_is_complete(t));
}

/* Its user may have lost the right while it waited. */
static bool is_allowed(const struct fetch *f)
{
    const struct conn *c = f->conn;
    return access_allows(c->broker, &c->session, ACCESS_READ, ACCESS_TOPIC,
                         f->replica->topic->name);
}

/* Records wait while its user is over the quota. */
static bool may_send_records(const struct fetch *f)
{
    struct conn *c = f->conn;
    return has_records(f) && access_charge(c->broker, &c->session, ACCESS_FETCHED, 0) == 0;
}

static bool ready(const struct fetch *f)
{
    return may_send_records(f) && broker_conn_queued(f->conn) <= BROKER_OUT_HIGH;
}

static void fetch_fail(struct fetch *f, int code, const char *text, const struct replica *leader_of)
{
    struct conn *c = f->conn;
    uint64_t correlation = f->correlation;
    fetch_release(f);
    broker_conn_reply_error(c, correlation, code, text, leader_of);
}

/* Damaged here: the client asks another replica. */
static void fetch_fail_damaged(struct fetch *f, const char *text)
{
    const struct fetch failed = *f;
    fetch_release(f);
    if (!losses_refuse_fetch(failed.conn, failed.correlation, failed.replica,
                             LOG_OFFSET(failed.offset))) {
        broker_conn_reply_error(failed.conn, failed.correlation, WEIR_EUNAVAILABLE, text,
                                failed.replica);
    }
}

/* A reader at the end of the log would ask again after each answer, and wake this thread for it. */
static bool may_continue(const struct fetch *f)
{
    const struct replica *r = f->replica;
    return f->follow_bytes > 0 && has_records(f) && r->failed[0] == '\0' &&
           !group_behind(r->group) && env_now_ns(r->broker->env) < f->deadline_ns;
}

static void wait_again(struct fetch *f, struct log_offset next, size_t sent_bytes)
{
    f->offset = next.v;
    f->follow_bytes -= (uint32_t)MIN(sent_bytes, f->follow_bytes);
    replica_wait(f->replica, &f->waiter);
    if (has_records(f)) { /* they did not fit: the reader sets the pace from here on */
        f->follow_bytes = 0;
        replica_serve_soon(f->replica);
    }
}

static int read_records(const struct fetch *f, struct bytes *out, struct log_offset *ret_next,
                        struct error *err)
{
    struct partition *p = group_partition(f->replica->group);
    const struct log_offset from = LOG_OFFSET(f->offset);
    if (f->reads_deleted) {
        return partition_fetch_deleted(p, from, f->bytes_max, out, ret_next, err);
    }
    if (f->reads_uncommitted) {
        return partition_fetch_as(p, f->form, from, f->bytes_max, out, ret_next, err);
    }
    return partition_fetch_committed(p, f->form, from, f->bytes_max, out, ret_next, err);
}

/* Frees the fetch unless it continues. May close the connection, which drops its other fetches.
 * The records go from the partition's memory straight into the connection's output. */
static void fetch_answer(struct fetch *f)
{
    Weir__BrokerFetched m = WEIR__BROKER_FETCHED__INIT;
    struct conn *c = f->conn;
    struct replica *r = f->replica;
    struct bytes *out = broker_conn_out(c);
    struct error err = {0};
    struct log_offset next = LOG_OFFSET(f->offset);
    if (r->group == NULL || replica_is_outvoted(r)) {
        fetch_fail(f, WEIR_EUNAVAILABLE, replica_trouble(r), NULL);
        return;
    }
    if (!is_allowed(f)) {
        fetch_fail(f, WEIR_EAUTH, "the user has lost the right to read this topic", NULL);
        return;
    }
    bool sends_records = may_send_records(f);
    put_marks(f, &m);
    m.continues = sends_records && may_continue(f);
    size_t start = message_begin(out, &m.base);
    size_t head_len = bytes_error(out) == 0 ? out->len - start - FRAME_HEADER_SIZE : 0;
    size_t before = out->len;
    int rv = sends_records ? read_records(f, out, &next, &err) : 0;
    if (rv != 0 && bytes_error(out) == 0) {
        out->len = start;
        if (rv == WEIR_ECORRUPT) {
            fetch_fail_damaged(f, err.text);
        } else {
            fetch_fail(f, rv, err.text, r);
        }
        return;
    }
    metric_add(c->broker->metrics.fetched_bytes, (int64_t)(out->len - before));
    (void)access_charge(c->broker, &c->session, ACCESS_FETCHED, out->len - before);
    message_end(out, start, BROKER_FETCHED, f->correlation, head_len);
    if (m.continues) {
        wait_again(f, next, out->len - before);
    } else {
        fetch_release(f);
    }
    broker_conn_wrote(c);
}

/* --- Waiting fetches --- */

static bool is_due(const struct fetch *f)
{
    const struct conn *c = f->conn;
    return broker_conn_queued(c) <= BROKER_OUT_HIGH &&
           (may_send_records(f) || env_now_ns(c->broker->env) >= f->deadline_ns || !is_allowed(f));
}

static void answer_if_due(struct turn *turn)
{
    struct fetch *f = container_of(turn, struct fetch, turn);
    if (is_due(f)) {
        fetch_answer(f);
    } else {
        f->conn->fetches_held |= has_records(f);
    }
}

/* One batch can wake thousands of fetches. They stay with their replica until their turn. */
static void on_news(struct replica_waiter *waiter)
{
    struct fetch *f = container_of(waiter, struct fetch, waiter);
    if (f->replica->group == NULL) {
        fetch_answer(f);
        return;
    }
    replica_wait(f->replica, waiter);
    if (has_records(f)) {
        turn_run(f->conn->share, &f->turn, answer_if_due);
    }
}

void broker_conn_serve_fetches(struct conn *c)
{
    if (!c->fetches_held || broker_conn_queued(c) > BROKER_OUT_HIGH / 2) {
        return;
    }
    c->fetches_held = false;
    LIST_FOREACH(it, &c->fetches)
    {
        replica_serve_soon(list_entry(it, struct fetch, conn_link)->replica);
    }
}

void broker_conn_drop_fetches(struct conn *c)
{
    while (!list_empty(&c->fetches)) {
        fetch_release(list_entry(c->fetches.next, struct fetch, conn_link));
    }
}

static void sweep(struct turn *turn)
{
    struct conn *c = container_of(turn, struct conn, fetch_sweep);
    uint64_t now_ns = env_now_ns(c->broker->env);
    struct list todo;
    list_init(&todo);
    list_move_all(&todo, &c->fetches);
    for (struct list *el = list_pop(&todo); el != NULL; el = list_pop(&todo)) {
        struct fetch *f = list_entry(el, struct fetch, conn_link);
        list_push_back(&c->fetches, el);
        if (broker_conn_queued(c) <= BROKER_OUT_HIGH) {
            bool has_changed = c->session.kind == ACCESS_USER && (ready(f) || !is_allowed(f));
            if (now_ns >= f->deadline_ns || has_changed) {
                turn_run(c->share, &f->turn, answer_if_due);
            } else if (f->replica->group != NULL && is_behind(f->replica->group) && !ready(f)) {
                /* Its high watermark may be stuck, so the client must ask another replica. */
                fetch_fail(f, WEIR_EUNAVAILABLE, behind_text, f->replica);
            }
        }
        if (c->state == CONN_CLOSED) {
            while ((el = list_pop(&todo)) != NULL) {
                fetch_release(list_entry(el, struct fetch, conn_link));
            }
        }
    }
}

void broker_fetches_sweep(struct conn *c)
{
    if (c->n_fetches > 0) {
        turn_run(c->share, &c->fetch_sweep, sweep);
    }
}

/* --- The request --- */

static int check(const struct replica *r, const Weir__BrokerFetch *m, struct error *err)
{
    if (r == NULL) {
        return error_set(err, WEIR_ENOTFOUND, "no such topic or partition");
    }
    if (r->group == NULL || replica_is_outvoted(r)) {
        return error_set(err, WEIR_EUNAVAILABLE, "this replica can't be read: %s",
                         replica_trouble(r));
    }
    const struct partition *p = group_partition(r->group);
    int64_t start = m->deleted ? partition_first_offset(p).v : partition_start_offset(p).v;
    int64_t end = partition_end_offset(p).v;
    bool must_wait = m->offset >= partition_readable_end(p, m->uncommitted).v;
    if (r->failed[0] != '\0' && must_wait) {
        /* It receives no more commits: the client asks another replica. */
        return error_set(err, WEIR_EUNAVAILABLE, "this replica has stopped: %s", r->failed);
    }
    if (must_wait && is_behind(r->group)) {
        return error_set(err, WEIR_EUNAVAILABLE, "%s", behind_text);
    }
    /* A follower may simply not have it yet. */
    if (m->offset < start || (m->offset > end && group_is_leader(r->group))) {
        return error_set(err, WEIR_ERANGE, "offset %lld of %s-%u is not in the log: %lld to %lld",
                         (long long)m->offset, r->topic->name, r->partition, (long long)start,
                         (long long)end);
    }
    return 0;
}

/* Older clients name no form, and can't read everything that Kafka's clients write. They
 * have no users. A conversion may decompress 16 MiB for a tiny reply, which no quota would count. */
static enum fetch_form form_of(const struct conn *c, const Weir__BrokerFetch *m)
{
    if (m->form == WEIR__BROKER_FETCH__FORM__ENTRIES) {
        return FETCH_ENTRIES;
    }
    if (m->form == WEIR__BROKER_FETCH__FORM__BATCHES || c->session.kind == ACCESS_USER) {
        return FETCH_BATCHES;
    }
    return FETCH_BASIC;
}

int broker_handle_fetch(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                        struct error *err)
{
    const Weir__BrokerFetch *m = (const Weir__BrokerFetch *)head;
    struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    struct error why = {0};
    if (r != NULL && r->group != NULL && losses_partition_waits(r)) {
        (void)losses_refuse_fetch(c, frame->correlation, r, LOG_OFFSET(m->offset));
        return 0;
    }
    int rv = check(r, m, &why);
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, why.text, r);
        return 0;
    }
    uint64_t wait_ms = MIN(m->wait_ms_max, BROKER_FETCH_WAIT_MS_MAX);
    bool has_room = c->n_fetches < BROKER_FETCHES_MAX;
    uint32_t most = c->session.kind == ACCESS_USER ? BROKER_USER_FETCH_MAX : BROKER_FETCH_BYTES_MAX;
    const struct fetch asked = {
        .conn = c,
        .replica = r,
        .correlation = frame->correlation,
        .form = form_of(c, m),
        .reads_uncommitted = m->uncommitted,
        .reads_deleted = m->deleted,
        .offset = m->offset,
        .bytes_max = MIN(m->bytes_max, most),
        .follow_bytes = has_room ? MIN(m->follow_bytes, BROKER_FETCH_BYTES_MAX) : 0,
        .deadline_ns = env_now_ns(c->broker->env) + wait_ms * 1000000,
    };
    bool waits = !ready(&asked) && wait_ms > 0;
    if (waits && !has_room) {
        return error_set(err, WEIR_EBUSY, "more than %u fetches wait on one connection",
                         BROKER_FETCHES_MAX);
    }
    struct fetch *f = malloc(sizeof(*f));
    if (f == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    *f = asked;
    turn_init(&f->turn);
    list_push_back(&c->fetches, &f->conn_link);
    replica_waiter_init(&f->waiter, on_news);
    replica_wait(r, &f->waiter);
    c->n_fetches++;
    if (waits) {
        c->fetches_held |= has_records(f);
    } else {
        fetch_answer(f);
    }
    return 0;
}
