#include "views/snapshot/refold.h"

#include <rocksdb/c.h>
#include <stdlib.h>

#include "views/snapshot/fetch.h"
#include "views/snapshot/load.h"
#include "views/snapshot/priv.h"

struct refold {
    struct refold_options options;
    struct views *views;  /* the node's */
    struct views *folded; /* its own */
    struct view_listener listener;
    struct snapshot_fetch fetch;
    struct snapshot_loader *loader; /* NULL: no load runs */
    struct weir_consumer *consumer; /* of the records; NULL during the load */
    struct metric uncounted;        /* the node's metrics count each record once */
    struct error error;
};

static const struct snapshots_kept *kept_of(const struct refold *r)
{
    return snapshot_catalog_kept(&r->views->snapshots->catalog, r->options.topic,
                                 r->options.partition);
}

static int64_t next_of(const struct refold *r)
{
    return views_offset(r->folded, r->options.topic, r->options.partition);
}

static void load(struct refold *r, const struct snapshot *snapshot);

/* --- Records --- */

static void on_event(void *data, const struct view_event *event)
{
    const struct refold *r = data;
    r->options.event(r->options.data, r->folded, event);
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct refold *r = data;
    (void)high_watermark;
    /* It must not run into a record at which the node's own fold has crashed. */
    const struct view_stop *stop = views_stop_of(r->views, r->options.topic, r->options.partition);
    if (stop != NULL) {
        (void)error_set(&r->error, WEIR_EUNAVAILABLE, "%s", stop->text);
        weir_consumer_pause(c);
        return;
    }
    if (views_feed(r->folded, r->options.topic, r->options.partition, records, n, &r->error) != 0 ||
        !r->options.progress(r->options.data, next_of(r)) ||
        view_store_congested(r->folded->store)) {
        weir_consumer_pause(c);
    }
}

/* A log that lacks its first record is folded from its oldest snapshot. */
static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    struct refold *r = data;
    const struct snapshots_kept *kept = kept_of(r);
    const struct snapshot *oldest = kept->older.offset > 0 ? &kept->older : &kept->newer;
    if (status != WEIR_ERANGE || next_of(r) > 0 || oldest->offset == 0) {
        (void)error_set(&r->error, status, "%s", text);
        return;
    }
    weir_consumer_close(c);
    r->consumer = NULL;
    if (oldest->offset > r->options.from) {
        r->options.lost(r->options.data, oldest->offset);
    }
    load(r, oldest);
}

static void consume(struct refold *r)
{
    const struct weir_consumer_events events = {
        .data = r, .records = on_records, .failed = on_failed};
    (void)weir_consume(r->views->client, view_topic_names[r->options.topic], r->options.partition,
                       next_of(r), &events, &r->consumer, &r->error);
}

/* --- The snapshot --- */

static int on_chunk(void *data, const uint8_t *chunk, size_t len, struct error *err)
{
    struct refold *r = data;
    int rc = snapshot_load_chunk(r->loader, chunk, len, err);
    if (rc == 0 && view_store_congested(r->folded->store)) {
        weir_consumer_pause(r->fetch.consumer);
    }
    return rc;
}

static void on_fetched(void *data, const struct error *error)
{
    struct refold *r = data;
    struct snapshot_loader *loader = r->loader;
    if (error != NULL) {
        r->error = *error;
        return;
    }
    r->loader = NULL;
    if (snapshot_load_end(loader, &r->error) == 0) {
        (void)r->options.progress(r->options.data, next_of(r));
        consume(r);
    }
}

static void load(struct refold *r, const struct snapshot *snapshot)
{
    r->fetch = (struct snapshot_fetch){
        .data = r, .chunk = on_chunk, .done = on_fetched, .snapshot = *snapshot};
    if (snapshot_load_begin(r->folded, snapshot, &r->loader, &r->error) == 0) {
        (void)snapshot_fetch_start(&r->fetch, r->views->client, &r->error);
    }
}

/* --- Start and end --- */

static void begin(struct refold *r)
{
    const struct snapshots_kept *kept = kept_of(r);
    if (kept->newer.offset > 0 && kept->newer.offset <= r->options.from) {
        load(r, &kept->newer);
    } else if (kept->older.offset > 0 && kept->older.offset <= r->options.from) {
        load(r, &kept->older);
    } else {
        consume(r);
    }
}

int refold_start(struct views *views, const struct refold_options *options,
                 struct refold **ret_refold, struct error *err)
{
    uint32_t partitions[VIEW_TOPICS] = {0};
    const struct snapshots *s = views->snapshots;
    if (s == NULL || (s->n_partitions > 0 && !s->current)) {
        return error_set(err, WEIR_EUNAVAILABLE, "the snapshots are not known yet");
    }
    struct refold *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory to fold again");
    }
    partitions[options->topic] = views_partitions(views, options->topic);
    refold_remove(options->dir);
    int rc = views_open_detached(NULL, options->dir, partitions, &r->folded, err);
    if (rc != 0) {
        free(r);
        return rc;
    }
    r->options = *options;
    r->views = views;
    rc = crash_marks_open(&r->folded->crashes, views->env, views->dir, "refold", err);
    if (rc != 0) {
        refold_free(r);
        return rc;
    }
    r->folded->view[options->topic].records = &r->uncounted;
    r->folded->view[options->topic].voids = &r->uncounted;
    r->listener = (struct view_listener){.data = r, .event = on_event};
    views_listen(r->folded, options->topic, &r->listener);
    begin(r);
    *ret_refold = r;
    return 0;
}

int refold_resume(struct refold *r, struct error *err)
{
    if (r->error.code != 0) {
        return error_set(err, r->error.code, "%s", r->error.text);
    }
    struct weir_consumer *consumer = r->consumer != NULL ? r->consumer : r->fetch.consumer;
    if (!view_store_congested(r->folded->store) &&
        r->options.progress(r->options.data, next_of(r))) {
        weir_consumer_resume(consumer);
    }
    return 0;
}

void refold_free(struct refold *r)
{
    snapshot_fetch_stop(&r->fetch);
    if (r->loader != NULL) {
        snapshot_load_abort(r->loader);
    }
    if (r->consumer != NULL) {
        weir_consumer_close(r->consumer);
    }
    views_close(r->folded, NULL, NULL);
    refold_remove(r->options.dir);
    free(r);
}

void refold_remove(const char *dir)
{
    char *text = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_destroy_db(options, dir, &text); /* fails for an absent folder */
    rocksdb_free(text);
    rocksdb_options_destroy(options);
}

int64_t refold_possible_from(struct views *views, enum view_topic topic, uint32_t partition)
{
    if (views->snapshots == NULL || topic == VIEW_LEDGER) {
        return 0;
    }
    return snapshot_catalog_kept(&views->snapshots->catalog, topic, partition)->older.offset;
}
