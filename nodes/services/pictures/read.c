/* Reads one picture for all its requests.
 *
 *   WAITING -> IN_STORE -> WAITING -> IN_LOG, if the file is missing or damaged -> ENDED
 *
 * The timeout ends any state. A request to the store can't be cancelled, so it outlasts that. */
#include <stdlib.h>

#include "base/metrics.h"
#include "clients/log/by_batch.h"
#include "nodes/services/pictures/priv.h"

METRIC_STATIC(counter, log_reads, "weir_pictures_log_reads_total",
              "Images that were read from the log, because this node had no intact file.");

struct shared_read {
    struct pictures *pictures;
    enum { READ_WAITING, READ_IN_STORE, READ_IN_LOG, READ_ENDED } state;
    struct map_link link;
    struct list waiting, requests;
    struct env_timer timeout;
    struct weir_consumer *consumer;
    struct picture_ref ref;
    char object[PICTURE_OBJECT_SIZE];
};

static void start_waiting_reads(struct env_defer *defer);

static void release_place(struct pictures *p, struct picture_lane *lane)
{
    lane->n_running--;
    env_defer(p->node->env, &p->start_reads, start_waiting_reads);
}

static void wait_in(struct shared_read *r, struct picture_lane *lane)
{
    list_push_back(&lane->waiting, &r->waiting);
    env_defer(r->pictures->node->env, &r->pictures->start_reads, start_waiting_reads);
}

static void read_end(struct shared_read *r, int status, struct http_body *body)
{
    map_remove(&r->pictures->reads, &r->link);
    list_remove(&r->waiting);
    env_timer_close(&r->timeout);
    if (r->state == READ_IN_LOG) {
        weir_consumer_close(r->consumer);
        release_place(r->pictures, &r->pictures->of_log);
    }
    for (struct list *it = list_pop(&r->requests); it != NULL; it = list_pop(&r->requests)) {
        const struct picture_request *req = list_entry(it, struct picture_request, link);
        req->cb(req->data, status, body);
    }
    if (r->state == READ_IN_STORE) {
        r->state = READ_ENDED;
    } else {
        free(r);
    }
}

/* --- The log --- */

static void end_with_record(struct shared_read *r, const Weir__PrivateRecord *record)
{
    const ProtobufCBinaryData *bytes = record != NULL ? picture_bytes(record) : NULL;
    if (bytes == NULL || !picture_ref_matches(&r->ref, bytes->data, bytes->len)) {
        read_end(r, WEIR_EUNAVAILABLE, NULL);
        return;
    }
    struct http_body *body = http_body_copy(bytes->data, bytes->len);
    metric_add(log_reads, 1);
    picture_file_write(r->pictures, r->object, bytes->data, bytes->len);
    read_end(r, body != NULL ? 0 : WEIR_ENOMEM, body);
    http_body_unref(body);
}

/* If this node's view lags, compaction may have removed the record. A later one then arrives. */
static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct shared_read *r = data;
    Weir__PrivateRecord *record = NULL;
    (void)c;
    (void)high_watermark;
    if (n > 0 && records->offset.v == r->ref.offset && records->value_len > 0) {
        record = weir__private_record__unpack(NULL, (size_t)records->value_len, records->value);
    }
    end_with_record(r, record);
    weir__private_record__free_unpacked(record, NULL);
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    (void)c;
    (void)status;
    (void)text;
    read_end(data, WEIR_EUNAVAILABLE, NULL);
}

static void read_log(struct shared_read *r)
{
    const struct weir_consumer_events events = {
        .data = r, .records = on_records, .failed = on_failed};
    int rc = consume_by_batch(r->pictures->node->client, view_topic_names[VIEW_PRIVATE],
                              r->ref.partition, r->ref.offset, &events, &r->consumer);
    if (rc != 0) {
        read_end(r, rc, NULL);
        return;
    }
    r->state = READ_IN_LOG;
    r->pictures->of_log.n_running++;
}

/* --- The store --- */

static void on_file(void *data, int status, struct http_body *body)
{
    struct shared_read *r = data;
    struct pictures *p = r->pictures;
    if (!pictures_continue(p)) {
        free(r);
        return;
    }
    release_place(p, &p->of_files);
    if (r->state == READ_ENDED) {
        free(r);
        return;
    }
    r->state = READ_WAITING;
    if (status != 0 || !picture_ref_matches(&r->ref, body->data, body->len)) {
        wait_in(r, &p->of_log);
        return;
    }
    /* The removal of the file drops it from memory too. */
    store_cache_keep(p->node->store, r->object, 0, body);
    read_end(r, 0, body);
}

static void read_file(struct shared_read *r)
{
    struct pictures *p = r->pictures;
    if (store_get_quiet(p->node->store, r->object, 0, r->ref.size, on_file, r, NULL) != 0) {
        wait_in(r, &p->of_log);
        return;
    }
    r->state = READ_IN_STORE;
    p->of_files.n_running++;
    p->n_in_store++;
}

/* --- Requests --- */

static void fill_lane(struct picture_lane *lane, void (*start)(struct shared_read *r))
{
    while (lane->n_running < PICTURE_READS_RUNNING_MAX && !list_empty(&lane->waiting)) {
        start(list_entry(list_pop(&lane->waiting), struct shared_read, waiting));
    }
}

static void start_waiting_reads(struct env_defer *defer)
{
    struct pictures *p = defer->data;
    fill_lane(&p->of_files, read_file);
    fill_lane(&p->of_log, read_log);
}

static void on_timeout(struct env_timer *timer)
{
    read_end(timer->data, WEIR_ETIMEOUT, NULL);
}

static struct shared_read *read_new(struct pictures *p, const struct picture_ref *ref)
{
    struct shared_read *r = calloc(1, sizeof(*r));
    if (r == NULL || env_timer_init(p->node->env, &r->timeout) != 0) {
        free(r);
        return NULL;
    }
    r->pictures = p;
    r->ref = *ref;
    r->timeout.data = r;
    picture_object(ref, r->object);
    list_init(&r->requests);
    map_add(&p->reads, &r->link, map_hash_text(r->object));
    env_timer_start(&r->timeout, PICTURE_READ_TIMEOUT_US, on_timeout);
    wait_in(r, &p->of_files);
    return r;
}

struct http_body *picture_cached(struct pictures *p, const struct picture_ref *ref)
{
    char object[PICTURE_OBJECT_SIZE];
    picture_object(ref, object);
    return store_cached(p->node->store, object, 0, ref->size);
}

int picture_read(struct pictures *p, const struct picture_ref *ref, struct picture_request *req)
{
    char object[PICTURE_OBJECT_SIZE];
    picture_object(ref, object);
    struct shared_read *r = MAP_GET(&p->reads, object, struct shared_read, object);
    if (r == NULL && p->reads.n == PICTURE_READS_MAX) {
        return WEIR_EBUSY;
    }
    if (r == NULL) {
        r = read_new(p, ref);
    }
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    list_push_back(&r->requests, &req->link);
    return 0;
}

void picture_read_cancel(struct picture_request *req)
{
    list_remove(&req->link);
}

void picture_reads_stop(struct pictures *p)
{
    MAP_FOREACH(it, &p->reads)
    {
        read_end(container_of(it, struct shared_read, link), WEIR_ECLOSED, NULL);
    }
    env_defer_cancel(&p->start_reads);
}
