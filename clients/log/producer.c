/* Producing: records are collected into batches, and batches sent to leaders, in order per
 * partition.
 *
 * A partition sends its batches at the end of each turn of the loop, as long as fewer than
 * inflight_batches_max are in flight. Otherwise the open batch fills. See also linger.h.
 *
 * Batches are numbered (numbering.c), so when one is refused, those behind it are refused too. The
 * partition then awaits all answers and resends them in order. A batch with an unknown outcome is
 * resent unchanged until it is answered or times out. The log detects it if it is stored
 * already. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/backoff.h"
#include "clients/log/client_priv.h"

#define IDLE_BATCHES_MAX 64
/* A header's two lengths, and its share of the number of headers, bytes. */
#define HEADER_OVERHEAD_MAX 10
/* No broker accepts a larger batch, bytes. */
#define BATCH_BYTES_LIMIT (16u << 20)
/* A batch of this size is sent while others are in flight; smaller ones fill up. */
#define PIPELINE_BYTES (64u << 10)

void producer_partition_init(struct client_partition *p, struct client_topic *t, uint32_t index)
{
    p->topic = t;
    p->index = index;
    p->failures = 0;
    p->numbering.id = -1;
    list_init(&p->waiting);
    list_init(&p->inflight);
    list_init(&p->busy_link);
    list_init(&p->dirty_link);
}

static struct weir_client *client_of(const struct client_partition *p)
{
    return p->topic->client;
}

/* --- Batches --- */

struct batch *producer_batch_new(struct client_partition *p, int64_t base_ms)
{
    struct weir_client *c = client_of(p);
    struct list *el = list_pop(&c->idle);
    struct batch *b = el != NULL ? list_entry(el, struct batch, link) : NULL;
    if (b != NULL) {
        c->n_idle--;
        bytes_reset(&b->data);
    } else {
        b = calloc(1, sizeof(*b));
        if (b == NULL) {
            return NULL;
        }
        bytes_init(&b->data, c->options.batch_bytes_max);
        list_init(&b->link);
    }
    b->data.max = c->options.batch_bytes_max;
    b->partition = p;
    b->n_records = 0;
    b->bytes = 0;
    b->finished = b->has_times = b->numbered = b->maybe_stored = b->misplaced = false;
    b->sent_ns = 0;
    b->order = p->order;
    b->created_ns = env_now_ns(c->env);
    batch_begin(&b->builder, &b->data, base_ms);
    return b;
}

static void batch_free(struct batch *b)
{
    bytes_close(&b->data);
    free(b->records);
    free(b);
}

void producer_batch_recycle(struct weir_client *c, struct batch *b)
{
    assert(!b->request.active);
    bool large = b->data.cap > 2 * (size_t)c->options.batch_bytes_max;
    if (c->n_idle < IDLE_BATCHES_MAX && !c->closing && !large) {
        list_push_front(&c->idle, &b->link);
        c->n_idle++;
    } else {
        batch_free(b);
    }
}

static void partition_settle(struct client_partition *p)
{
    if (p->open == NULL && list_empty(&p->waiting) && list_empty(&p->inflight)) {
        list_remove(&p->busy_link);
    }
}

static void on_dirty(struct env_defer *defer)
{
    producer_flush(defer->data);
}

static void mark_dirty(struct client_partition *p)
{
    struct weir_client *c = client_of(p);
    if (list_empty(&p->dirty_link)) {
        list_push_back(&c->dirty, &p->dirty_link);
    }
    c->flush_dirty.data = c;
    if (!c->closing) {
        env_defer(c->env, &c->flush_dirty, on_dirty);
    }
}

/* Requests are scattered in the caller's memory, so this many are prefetched. */
#define RECORDS_AHEAD 8

/* The batch is in no list. Runs its records' callbacks, which may produce again. */
static void batch_complete(struct batch *b, int status, int64_t base_offset)
{
    struct client_partition *p = b->partition;
    struct weir_client *c = client_of(p);
    uint32_t index = p->index, n = b->n_records;
    c->inflight_bytes -= b->bytes;
    partition_settle(p);
    transaction_note_result(c, p->topic->name, status);
    for (uint32_t i = 0; i < n; i++) {
        struct weir_produce *req = b->records[i];
        __builtin_prefetch(b->records[i + RECORDS_AHEAD < n ? i + RECORDS_AHEAD : n - 1], 1);
        req->partition = index;
        req->offset = status == 0 ? base_offset + i : -1;
        req->cb(req, status);
    }
    producer_batch_recycle(c, b);
}

static void close_open(struct client_partition *p)
{
    if (p->open != NULL) {
        list_push_back(&p->waiting, &p->open->link);
        p->open = NULL;
    }
}

/* Returns a batch to the waiting ones, in order. */
static void requeue(struct batch *b)
{
    struct client_partition *p = b->partition;
    struct list *at = p->waiting.next;
    while (at != &p->waiting && list_entry(at, struct batch, link)->order < b->order) {
        at = at->next;
    }
    list_push_back(at, &b->link); /* before `at` */
}

/* --- Sending --- */

static void retry_later(struct client_partition *p)
{
    struct weir_client *c = client_of(p);
    uint64_t pause_us = backoff(CLIENT_BACKOFF_MIN_US, p->failures++, CLIENT_BACKOFF_MAX_US);
    p->retry_at_ns = env_now_ns(c->env) + pause_us * 1000u;
    client_tick_within(c, pause_us);
}

/* True: this attempt stored nothing, and another one may succeed. */
static bool is_refusal(int status)
{
    return status == WEIR_ENOTLEADER || status == WEIR_EBUSY || status == WEIR_EUNAVAILABLE ||
           status == WEIR_ECLOSED || status == WEIR_EIO || status == WEIR_ENOMEM ||
           status == WEIR_ESEQUENCE;
}

static void give_up(struct batch *b, int status)
{
    numbering_give_up(b->partition, b);
    batch_complete(b, b->maybe_stored ? WEIR_EUNKNOWN : status, 0);
}

/* False: the batch is unchanged. */
static bool requeue_in_pieces(struct batch *b)
{
    struct list pieces;
    list_init(&pieces);
    if (!split_batch(b, &pieces)) {
        return false;
    }
    for (struct list *el = list_pop(&pieces); el != NULL; el = list_pop(&pieces)) {
        requeue(list_entry(el, struct batch, link));
    }
    return true;
}

static void on_produced(struct broker_request *req, int status, const struct frame *reply,
                        const ProtobufCMessage *head)
{
    struct batch *b = req->data;
    struct client_partition *p = b->partition;
    (void)reply;
    list_remove(&b->link);
    p->n_inflight--;
    mark_dirty(p);
    if (status == 0) {
        p->failures = 0;
        p->is_throttled = false;
        batch_complete(b, 0, ((const Weir__BrokerProduced *)head)->base_offset);
        return;
    }
    if (status == WEIR_ETOOBIG && requeue_in_pieces(b)) {
        p->draining = true;
        return;
    }
    /* A transaction's timeout fences it, too. The next begin finds out who has the name. */
    if (status == WEIR_EFENCED && !client_of(p)->transaction.is_required) {
        if (named_is_fenced(client_of(p), b->builder.producer.id, b->builder.producer.epoch)) {
            client_of(p)->named.fenced = client_of(p)->named.name != NULL;
        } else {
            status = WEIR_ESEQUENCE; /* our own next epoch overtook it */
        }
    }
    if (status == WEIR_ENOTFOUND && client_topic_doubt(p->topic)) {
        status = WEIR_EUNAVAILABLE;
    }
    if (status != WEIR_EUNKNOWN && !is_refusal(status)) {
        give_up(b, status);
        return;
    }
    b->maybe_stored = b->maybe_stored || status == WEIR_EUNKNOWN;
    b->misplaced = status == WEIR_ESEQUENCE;
    p->is_throttled |= status == WEIR_EBUSY;
    requeue(b);
    p->draining = true;
    if (status == WEIR_ENOTLEADER && head != NULL) {
        const Weir__BrokerError *e = (const Weir__BrokerError *)head;
        uint32_t before = p->leader_id;
        client_leader_changed(client_of(p), p->topic->name, p->index, e->leader_id, e->term);
        if (p->leader_id != before && p->leader_id != 0) {
            return; /* resent there at the end of this turn */
        }
    }
    if (status != WEIR_ESEQUENCE) { /* else another batch was refused too, or overtaken */
        retry_later(p);
    }
}

static int batch_send(struct client_partition *p, struct batch *b, struct client_broker *broker)
{
    Weir__BrokerProduce m = WEIR__BROKER_PRODUCE__INIT;
    uint64_t now = env_now_ns(client_of(p)->env);
    numbering_give(p, b);
    m.topic = p->topic->name;
    m.partition = p->index;
    m.producer = client_of(p)->named.name != NULL ? client_of(p)->named.name : m.producer;
    m.age_ms = b->maybe_stored ? (now - b->sent_ns) / 1000000u + 1 : 0;
    m.has_times = b->has_times;
    m.in_transaction = client_of(p)->transaction.is_required;
    client_of(p)->transaction.has_writes = true;
    b->request.data = b;
    b->misplaced = false;
    b->sent_ns = b->sent_ns != 0 ? b->sent_ns : now;
    return broker_link_request(broker->link, BROKER_PRODUCE, &m.base, b->data.data, b->data.len,
                               BROKER_PRODUCED, &b->request, on_produced);
}

/* Called when all batches are answered. If the first one was refused although all before it are
 * stored, the log has forgotten this producer, and the sequence ends. Batches that can't be stored
 * already get a new number; the others complete with WEIR_EUNKNOWN. */
static void settle_misplaced(struct client_partition *p)
{
    struct list lost;
    list_init(&lost);
    if (!list_empty(&p->waiting) && list_entry(p->waiting.next, struct batch, link)->misplaced) {
        p->numbering.over = true;
        retry_later(p);
    }
    LIST_FOREACH_SAFE(it, nx, &p->waiting)
    {
        struct batch *b = list_entry(it, struct batch, link);
        if (p->numbering.over && b->misplaced && b->maybe_stored) {
            list_remove(it);
            list_push_back(&lost, it);
        }
        b->misplaced = false; /* handled: it must not end the next sequence */
    }
    for (struct list *el = list_pop(&lost); el != NULL; el = list_pop(&lost)) {
        give_up(list_entry(el, struct batch, link), WEIR_EUNKNOWN);
    }
}

/* After a named producer has lost its name. */
static void settle_fenced(struct client_partition *p)
{
    struct list lost;
    list_init(&lost);
    if (!client_of(p)->named.fenced) {
        return;
    }
    close_open(p);
    list_move_all(&lost, &p->waiting);
    for (struct list *el = list_pop(&lost); el != NULL; el = list_pop(&lost)) {
        give_up(list_entry(el, struct batch, link), named_refusal(client_of(p)));
    }
}

/* Removes and returns the next batch to send. */
static struct batch *take_next(struct client_partition *p, uint64_t now_ns)
{
    LIST_FOREACH(it, &p->waiting)
    {
        struct batch *b = list_entry(it, struct batch, link);
        if (numbering_allows(p, b)) {
            list_remove(&b->link);
            return b;
        }
    }
    if (!list_empty(&p->waiting) || p->open == NULL || p->numbering.over ||
        (p->n_inflight > 0 && p->open->data.len < PIPELINE_BYTES)) {
        return NULL;
    }
    if (now_ns < p->open_due_ns) {
        client_tick_within(client_of(p), (p->open_due_ns - now_ns) / 1000u + 1);
        return NULL;
    }
    struct batch *b = p->open;
    p->open = NULL;
    return b;
}

void producer_pump(struct client_partition *p)
{
    struct weir_client *c = client_of(p);
    if (p->n_inflight == 0) {
        p->draining = false;
        settle_misplaced(p);
        settle_fenced(p);
        numbering_settle(p);
    }
    if (c->closing || p->draining || (p->open == NULL && list_empty(&p->waiting)) ||
        (p->numbering.id < 0 && !numbering_ready(p))) {
        return;
    }
    uint64_t now = env_now_ns(c->env);
    if (now < p->retry_at_ns) {
        client_tick_within(c, (p->retry_at_ns - now) / 1000u + 1);
        return;
    }
    struct client_broker *broker = client_leader_of(c, p);
    if (broker == NULL || !broker->ready) {
        client_refresh(c);
        retry_later(p);
        return;
    }
    while (p->n_inflight < (p->is_throttled ? 1 : c->options.inflight_batches_max)) {
        struct batch *b = take_next(p, now);
        if (b == NULL) {
            return;
        }
        if (batch_send(p, b, broker) != 0) {
            requeue(b);
            retry_later(p);
            return;
        }
        list_push_back(&p->inflight, &b->link);
        p->n_inflight++;
    }
}

void producer_pump_all(struct weir_client *c)
{
    LIST_FOREACH_SAFE(it, nx, &c->busy)
    {
        producer_pump(list_entry(it, struct client_partition, busy_link));
    }
}

void producer_leader_moved(struct client_partition *p)
{
    LIST_FOREACH_SAFE(it, nx, &p->inflight)
    {
        struct batch *b = list_entry(it, struct batch, link);
        broker_request_cancel(&b->request);
        list_remove(&b->link);
        b->maybe_stored = true;
        requeue(b);
    }
    p->n_inflight = 0;
}

void producer_flush(struct weir_client *c)
{
    struct list dirty;
    list_init(&dirty);
    list_move_all(&dirty, &c->dirty);
    for (struct list *el = list_pop(&dirty); el != NULL; el = list_pop(&dirty)) {
        producer_pump(list_entry(el, struct client_partition, dirty_link));
    }
}

/* --- Records --- */

bool producer_room_for_record(struct batch *b)
{
    if (b->n_records < b->cap_records) {
        return true;
    }
    uint32_t cap = b->cap_records == 0 ? 64 : 2 * b->cap_records;
    struct weir_produce **records = realloc(b->records, cap * sizeof(*records));
    if (records != NULL) {
        b->records = records;
        b->cap_records = cap;
    }
    return records != NULL;
}

/* Size up to which a batch takes more records, bytes. */
static uint32_t batch_bytes_max(const struct weir_client *c)
{
    uint32_t own = c->options.batch_bytes_max, broker = c->broker_bytes_max;
    return broker != 0 && broker < own ? broker : own;
}

uint32_t weir_record_bytes_max(const struct weir_client *c)
{
    uint32_t max = c->batch_bytes_given ? batch_bytes_max(c) : c->broker_bytes_max;
    uint32_t extra = BATCH_HEADER_SIZE + RECORD_OVERHEAD_MAX;
    return max > extra ? max - extra : 0;
}

static size_t header_value_len(const struct batch_header *h)
{
    return h->value == NULL ? 0 : (size_t)h->value_len;
}

/* Upper bound for the encoded key, value and headers. SIZE_MAX: more than any batch holds. */
static size_t contents_size(const struct weir_record *r)
{
    if (r->key_len > BATCH_BYTES_LIMIT || r->value_len > BATCH_BYTES_LIMIT ||
        r->n_headers > BATCH_BYTES_LIMIT) {
        return SIZE_MAX;
    }
    uint64_t size = r->key_len + r->value_len;
    for (size_t i = 0; i < r->n_headers; i++) {
        const struct batch_header *h = &r->headers[i];
        size += HEADER_OVERHEAD_MAX + (uint64_t)h->key_len + header_value_len(h);
    }
    return size > BATCH_BYTES_LIMIT ? SIZE_MAX : (size_t)size;
}

static bool is_too_big(const struct weir_client *c, size_t contents)
{
    uint32_t known = weir_record_bytes_max(c);
    return contents > (known != 0 ? known : BATCH_BYTES_LIMIT);
}

static void encode_record(struct batch *b, const struct weir_record *r)
{
    struct batch_record record = {
        .timestamp_ms = r->timestamp_ms != 0 ? r->timestamp_ms : b->builder.base_timestamp_ms,
        .key = r->key,
        .key_len = (int32_t)r->key_len,
        .value = r->value,
        .value_len = (int32_t)r->value_len,
    };
    b->has_times |= r->timestamp_ms != 0;
    batch_add_with_headers(&b->builder, &record, r->headers, r->n_headers);
}

bool producer_open_has_room(const struct client_partition *p, size_t room)
{
    size_t size = p->open->data.len + room, topic_max = p->topic->batch_bytes_max;
    return p->open->n_records < BATCH_RECORDS_MAX && size <= batch_bytes_max(client_of(p)) &&
           (topic_max == 0 || size <= topic_max);
}

/* created_ns: time of the produce call; 0: now. */
static int add_record(struct client_partition *p, const struct weir_record *r, uint64_t created_ns,
                      struct weir_produce *req)
{
    struct weir_client *c = client_of(p);
    size_t contents = contents_size(r), room = contents + RECORD_OVERHEAD_MAX;
    if (is_too_big(c, contents)) {
        return WEIR_ETOOBIG; /* produced before any broker had reported its limit */
    }
    if (p->open != NULL && !producer_open_has_room(p, room)) {
        close_open(p);
    }
    struct batch *b = p->open != NULL ? p->open : producer_batch_new(p, env_wall_ms(c->env));
    if (b == NULL) {
        return WEIR_ENOMEM;
    }
    if (b->data.len + room > b->data.max) {
        b->data.max = b->data.len + room; /* a large record gets its own batch */
    }
    if (bytes_reserve(&b->data, room) == NULL || !producer_room_for_record(b)) {
        int rv = bytes_error(&b->data) != 0 ? bytes_error(&b->data) : WEIR_ENOMEM;
        b->data.error = 0;
        if (p->open == NULL) {
            producer_batch_recycle(c, b);
        }
        return rv;
    }
    uint32_t period_ms = p->topic->linger_ms;
    uint64_t wait_ms = period_ms > 0 ? linger_count(&p->linger, period_ms, env_wall_ms(c->env)) : 0;
    if (p->open == NULL) {
        p->open = b;
        p->open_due_ns = p->period_end_ns = b->created_ns + wait_ms * 1000000u;
        b->created_ns = created_ns != 0 ? created_ns : b->created_ns;
        if (list_empty(&p->busy_link)) {
            list_push_back(&c->busy, &p->busy_link);
        }
        client_tick_within(c, CLIENT_SWEEP_US);
    }
    encode_record(b, r);
    b->records[b->n_records++] = req;
    b->bytes += room;
    if (wait_ms > 0 && b->n_records >= LINGER_ENOUGH_RECORDS) {
        p->open_due_ns = MIN(p->period_end_ns, env_now_ns(c->env) + LINGER_PAUSE_NS);
    }
    p->order++;
    mark_dirty(p);
    return 0;
}

/* Copies n bytes to *at, and moves it. NULL stays NULL. */
static const uint8_t *copy_to(uint8_t **at, const void *data, size_t n)
{
    if (data == NULL) {
        return NULL;
    }
    const uint8_t *copy = memcpy(*at, data, n);
    *at += n;
    return copy;
}

static int add_early(struct client_topic *t, uint32_t partition, const struct weir_record *r,
                     struct weir_produce *req)
{
    struct early *e = malloc(sizeof(*e) + r->n_headers * sizeof(e->headers[0]) + contents_size(r));
    if (e == NULL) {
        return WEIR_ENOMEM;
    }
    *e = (struct early){
        .req = req, .created_ns = env_now_ns(t->client->env), .partition = partition, .record = *r};
    uint8_t *at = (uint8_t *)(e->headers + r->n_headers);
    e->record.key = copy_to(&at, r->key, r->key_len);
    e->record.value = copy_to(&at, r->value, r->value_len);
    e->record.headers = e->headers;
    for (size_t i = 0; i < r->n_headers; i++) {
        const struct batch_header *h = &r->headers[i];
        e->headers[i] = *h;
        e->headers[i].key = copy_to(&at, h->key, (size_t)h->key_len);
        e->headers[i].value = copy_to(&at, h->value, header_value_len(h));
    }
    list_push_back(&t->early, &e->link);
    client_flush_soon(t->client);
    client_tick_within(t->client, CLIENT_SWEEP_US);
    return 0;
}

static bool is_well_formed(const struct weir_record *r)
{
    for (size_t i = 0; i < r->n_headers; i++) {
        const struct batch_header *h = &r->headers[i];
        if (h->key == NULL || h->key_len < 0 || (h->value != NULL && h->value_len < 0)) {
            return false;
        }
    }
    return r->timestamp_ms >= BATCH_NO_TIME;
}

int weir_produce(struct weir_client *c, const char *topic, uint32_t partition, const void *key,
                 size_t key_len, const void *value, size_t value_len, struct weir_produce *req,
                 weir_produce_cb cb)
{
    struct weir_record record = {
        .key = key, .key_len = key_len, .value = value, .value_len = value_len};
    return weir_produce_record(c, topic, partition, &record, req, cb);
}

static int produce(struct weir_client *c, const char *topic, uint32_t partition,
                   const struct weir_record *record, struct weir_produce *req, weir_produce_cb cb)
{
    struct client_topic *t = client_topic_get(c, topic);
    struct weir_record r = *record;
    r.key_len = r.key == NULL ? 0 : r.key_len;
    r.value_len = r.value == NULL ? 0 : r.value_len;
    if (t == NULL || !is_well_formed(&r) || (partition == WEIR_PARTITION_BY_KEY && r.key == NULL) ||
        (t->n_partitions != 0 && partition != WEIR_PARTITION_BY_KEY &&
         partition >= t->n_partitions)) {
        return WEIR_EINVAL;
    }
    size_t contents = contents_size(&r), room = contents + RECORD_OVERHEAD_MAX;
    if (is_too_big(c, contents)) {
        return WEIR_ETOOBIG;
    }
    if (c->inflight_bytes + room > producer_inflight_bytes_max(t)) {
        return WEIR_EBUSY;
    }
    req->cb = cb;
    req->partition = partition;
    req->offset = -1;
    int rv = 0;
    if (t->n_partitions == 0 || !list_empty(&t->early)) {
        rv = add_early(t, partition, &r, req);
    } else {
        if (partition == WEIR_PARTITION_BY_KEY) {
            partition = weir_partition_for_key(r.key, r.key_len, t->n_partitions);
        }
        rv = add_record(t->partitions[partition], &r, 0, req);
    }
    if (rv == 0) {
        c->inflight_bytes += room;
    }
    return rv;
}

int weir_produce_record(struct weir_client *c, const char *topic, uint32_t partition,
                        const struct weir_record *record, struct weir_produce *req,
                        weir_produce_cb cb)
{
    if (c->closing) {
        return WEIR_ECLOSED;
    }
    int rv = c->named.fenced ? named_refusal(c) : transaction_check_record(c);
    if (rv != 0) {
        return rv;
    }
    rv = produce(c, topic, partition, record, req, cb);
    if (rv != 0 && rv != WEIR_EBUSY) {
        transaction_note_result(c, topic, rv);
    }
    return rv;
}

/* --- Records produced before their topic was known --- */

static size_t early_room(const struct early *e)
{
    return contents_size(&e->record) + RECORD_OVERHEAD_MAX;
}

static void early_fail(struct client_topic *t, struct early *e, int status)
{
    struct weir_produce *req = e->req;
    t->client->inflight_bytes -= early_room(e);
    free(e);
    transaction_note_result(t->client, t->name, status);
    req->cb(req, status);
}

void producer_topic_known(struct client_topic *t)
{
    struct list early;
    list_init(&early);
    list_move_all(&early, &t->early);
    for (struct list *el = list_pop(&early); el != NULL; el = list_pop(&early)) {
        struct early *e = list_entry(el, struct early, link);
        uint32_t partition =
            e->partition == WEIR_PARTITION_BY_KEY
                ? weir_partition_for_key(e->record.key, e->record.key_len, t->n_partitions)
                : e->partition;
        int rv = partition >= t->n_partitions
                     ? WEIR_EINVAL
                     : add_record(t->partitions[partition], &e->record, e->created_ns, e->req);
        if (rv != 0) {
            early_fail(t, e, rv);
        } else {
            free(e);
        }
    }
}

void producer_topic_failed(struct client_topic *t, int status)
{
    struct list early;
    list_init(&early);
    list_move_all(&early, &t->early);
    for (struct list *el = list_pop(&early); el != NULL; el = list_pop(&early)) {
        early_fail(t, list_entry(el, struct early, link), status);
    }
}

/* --- Timer --- */

/* Moves overdue batches to `out`. */
static void collect_overdue(struct client_partition *p, uint64_t now_ns, struct list *out)
{
    struct weir_client *c = client_of(p);
    uint64_t limit_ns = (uint64_t)c->options.timeout_ms * 1000000u;
    LIST_FOREACH_SAFE(it, nx, &p->inflight)
    {
        struct batch *b = list_entry(it, struct batch, link);
        if (now_ns - b->created_ns < limit_ns) {
            continue;
        }
        broker_request_cancel(&b->request);
        list_remove(&b->link);
        p->n_inflight--;
        b->maybe_stored = true;
        list_push_back(out, &b->link);
    }
    LIST_FOREACH_SAFE(it, nx, &p->waiting)
    {
        struct batch *b = list_entry(it, struct batch, link);
        if (now_ns - b->created_ns >= limit_ns) {
            list_remove(&b->link);
            list_push_back(out, &b->link);
        }
    }
    if (p->open != NULL && now_ns - p->open->created_ns >= limit_ns) {
        list_push_back(out, &p->open->link);
        p->open = NULL;
    }
}

static void partition_sweep(struct client_partition *p, uint64_t now_ns)
{
    struct list overdue;
    list_init(&overdue);
    collect_overdue(p, now_ns, &overdue);
    for (struct list *el = list_pop(&overdue); el != NULL; el = list_pop(&overdue)) {
        struct batch *b = list_entry(el, struct batch, link);
        give_up(b, WEIR_ETIMEOUT);
    }
    producer_pump(p);
}

static void early_sweep(struct client_topic *t, uint64_t now_ns)
{
    uint64_t limit_ns = (uint64_t)t->client->options.timeout_ms * 1000000u;
    struct list overdue;
    list_init(&overdue);
    LIST_FOREACH_SAFE(it, nx, &t->early)
    {
        if (now_ns - list_entry(it, struct early, link)->created_ns >= limit_ns) {
            list_remove(it);
            list_push_back(&overdue, it);
        }
    }
    for (struct list *el = list_pop(&overdue); el != NULL; el = list_pop(&overdue)) {
        early_fail(t, list_entry(el, struct early, link), WEIR_ETIMEOUT);
    }
}

/* By index, not along c->busy: callbacks of the caller may change that list. */
void producer_sweep(struct weir_client *c, uint64_t now_ns)
{
    for (unsigned i = 0; i < c->n_topics; i++) {
        struct client_topic *t = c->topics[i];
        early_sweep(t, now_ns);
        for (uint32_t k = 0; k < t->n_partitions && !list_empty(&c->busy); k++) {
            if (!list_empty(&t->partitions[k]->busy_link)) {
                partition_sweep(t->partitions[k], now_ns);
            }
        }
    }
}

/* --- Closing --- */

void producer_partition_end(struct client_partition *p, int status)
{
    struct list all;
    list_init(&all);
    LIST_FOREACH(it, &p->inflight)
    {
        struct batch *b = list_entry(it, struct batch, link);
        broker_request_cancel(&b->request);
        b->maybe_stored = true;
    }
    list_move_all(&all, &p->inflight);
    close_open(p);
    list_move_all(&all, &p->waiting);
    p->n_inflight = 0;
    for (struct list *el = list_pop(&all); el != NULL; el = list_pop(&all)) {
        struct batch *b = list_entry(el, struct batch, link);
        give_up(b, status);
    }
}

void producer_end_all(struct weir_client *c, int status)
{
    for (unsigned i = 0; i < c->n_topics; i++) {
        struct client_topic *t = c->topics[i];
        producer_topic_failed(t, status);
        for (uint32_t k = 0; k < t->n_partitions; k++) {
            producer_partition_end(t->partitions[k], status);
        }
    }
}

void producer_close(struct weir_client *c)
{
    producer_end_all(c, WEIR_ECLOSED);
    for (struct list *el = list_pop(&c->idle); el != NULL; el = list_pop(&c->idle)) {
        batch_free(list_entry(el, struct batch, link));
    }
}
