#include "views/snapshot/fetch.h"

#include "clients/log/losses.h"

void snapshot_fetch_stop(struct snapshot_fetch *fetch)
{
    if (fetch->consumer != NULL) {
        weir_consumer_close(fetch->consumer);
        fetch->consumer = NULL;
    }
}

static void end(struct snapshot_fetch *fetch, const struct error *error)
{
    snapshot_fetch_stop(fetch);
    fetch->done(fetch->data, error);
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct snapshot_fetch *fetch = data;
    (void)c;
    (void)high_watermark;
    for (const struct batch_record *r = records; r < records + n && fetch->consumer != NULL; r++) {
        struct error err = {0};
        if (snapshot_has_chunk(&fetch->snapshot, r) &&
            fetch->chunk(fetch->data, r->value, (size_t)r->value_len, &err) != 0) {
            end(fetch, &err);
            return;
        }
        if (r->offset.v >= fetch->snapshot.last_chunk) {
            end(fetch, NULL);
            return;
        }
    }
}

/* The log ends before the last chunk. */
static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    (void)c;
    (void)high_watermark;
    end(data, NULL);
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    struct error err = {0};
    (void)c;
    error_set(&err, status, "%s", text);
    end(data, &err);
}

int snapshot_fetch_start(struct snapshot_fetch *fetch, struct weir_client *client,
                         struct error *err)
{
    const struct weir_consumer_events events = {
        .data = fetch, .records = on_records, .failed = on_failed, .caught_up = on_caught_up};
    fetch->consumer = NULL;
    int rc = weir_consume(client, SNAPSHOT_TOPIC, fetch->snapshot.chunk_partition,
                          fetch->snapshot.first_chunk, &events, &fetch->consumer, err);
    if (rc == 0) {
        consumer_fail_at_losses(fetch->consumer);
    }
    return rc;
}
