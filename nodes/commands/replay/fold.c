/* Folds each partition into new views, and hashes them at the offsets of its targets. The fold
 * starts at offset 0. In a trimmed log it starts at the older snapshot. */
#include <sodium.h>
#include <stdio.h>

#include "base/address.h"
#include "clients/blocking/log.h"
#include "clients/cli/log/log.h"
#include "nodes/commands/replay/replay.h"
#include "views/accounts/pictures.h"
#include "views/snapshot/fetch.h"
#include "views/snapshot/load.h"

#define TRIES    20 /* of a partition whose log is trimmed during its check */
#define PAUSE_MS 500

struct fold {
    struct replay *r;
    struct replay_check *check;
    struct blocking_wait wait;
    struct views *views;
    struct weir_client *client;
    struct error error;
    struct weir_offsets_req offsets;
    struct snapshot_catalog catalog;
    int64_t catalog_next;
    struct snapshot_loader *loader;
};

/* --- Waiting for the client --- */

/* A callback may also leave its error in f->error. */
static int wait_for_end(struct fold *f, uint64_t timeout_ms)
{
    f->error.code = 0;
    if (blocking_wait(&f->wait, timeout_ms) != 0) {
        f->error = f->wait.error;
    }
    return f->error.code;
}

static void stop(struct fold *f, int code, const char *text)
{
    blocking_end(&f->wait, code, text);
}

static void on_failed(void *data, struct weir_consumer *consumer, int status, const char *text)
{
    (void)consumer;
    stop(data, status, text);
}

static int consume(struct fold *f, const char *topic, uint32_t partition, int64_t from,
                   const struct weir_consumer_events *events)
{
    struct weir_consumer *consumer = NULL;
    int rc = weir_consume(f->client, topic, partition, from, events, &consumer, &f->error);
    if (rc == 0) {
        rc = wait_for_end(f, f->r->cluster.timeout_ms);
        weir_consumer_close(consumer);
    }
    return rc;
}

static void on_offsets(struct weir_offsets_req *req, int status)
{
    stop(req->data, status, error_name(status));
}

/* The client's own timeout ends it. */
static int ask_start(struct fold *f)
{
    f->offsets = (struct weir_offsets_req){.data = f};
    int rc = weir_offsets(f->client, view_topic_names[f->check->topic], f->check->partition, true,
                          &f->offsets, on_offsets);
    if (rc != 0) {
        return error_set(&f->error, rc, "%s", error_name(rc));
    }
    return wait_for_end(f, BLOCKING_FOREVER);
}

/* --- Snapshots --- */

static void on_notes(void *data, struct weir_consumer *consumer, const struct batch_record *records,
                     unsigned n, int64_t high_watermark)
{
    struct fold *f = data;
    (void)consumer;
    (void)high_watermark;
    f->wait.has_progressed = true;
    for (unsigned i = 0; i < n; i++) {
        struct snapshot_note note;
        f->catalog_next = records[i].offset.v + 1;
        if (snapshot_note_decode(&records[i], &note) == 0 &&
            snapshot_catalog_fold(&f->catalog, &note) != 0) {
            stop(f, WEIR_ENOMEM, "out of memory");
        }
    }
}

static void on_catalog_read(void *data, struct weir_consumer *consumer, int64_t high_watermark)
{
    (void)consumer;
    (void)high_watermark;
    stop(data, 0, "");
}

static int read_catalog(struct fold *f)
{
    const struct weir_consumer_events events = {
        .data = f, .records = on_notes, .failed = on_failed, .caught_up = on_catalog_read};
    int rc = consume(f, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG, f->catalog_next, &events);
    if (rc == WEIR_ERANGE) {
        f->catalog_next = WEIR_OFFSET_BEGIN;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int on_chunk(void *data, const uint8_t *chunk, size_t len, struct error *err)
{
    struct fold *f = data;
    f->wait.has_progressed = true;
    return snapshot_load_chunk(f->loader, chunk, len, err);
}

static void on_fetched(void *data, const struct error *error)
{
    if (error != NULL) {
        stop(data, error->code, error->text);
    } else {
        stop(data, 0, "");
    }
}

static int load(struct fold *f, const struct snapshot *snapshot)
{
    struct snapshot_fetch fetch = {
        .data = f, .chunk = on_chunk, .done = on_fetched, .snapshot = *snapshot};
    int rc = snapshot_load_begin(f->views, snapshot, &f->loader, &f->error);
    if (rc != 0) {
        return rc;
    }
    rc = snapshot_fetch_start(&fetch, f->client, &f->error);
    rc = rc == 0 ? wait_for_end(f, f->r->cluster.timeout_ms) : rc;
    snapshot_fetch_stop(&fetch);
    if (rc != 0) {
        snapshot_load_abort(f->loader);
        return rc;
    }
    return snapshot_load_end(f->loader, &f->error);
}

/* --- Records --- */

/* Hashes the state for every target up to `offset`. */
static int compare_up_to(struct fold *f, int64_t offset)
{
    struct replay_check *c = f->check;
    for (; c->n_done < c->n_targets && c->targets[c->n_done].offset <= offset; c->n_done++) {
        uint8_t hash[32];
        int rc = views_hash(f->views, c->topic, c->partition, hash, &f->error);
        if (rc != 0) {
            return rc;
        }
        sodium_bin2hex(c->targets[c->n_done].ours, sizeof(c->targets->ours), hash, sizeof(hash));
    }
    return 0;
}

static void on_records(void *data, struct weir_consumer *consumer,
                       const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    struct fold *f = data;
    struct replay_check *c = f->check;
    (void)high_watermark;
    f->wait.has_progressed = true;
    for (unsigned i = 0; i < n && c->n_done < c->n_targets && f->error.code == 0;) {
        unsigned k = i;
        while (k < n && records[k].offset.v < c->targets[c->n_done].offset) {
            k++;
        }
        if (views_feed(f->views, c->topic, c->partition, records + i, k - i, &f->error) == 0) {
            (void)compare_up_to(f, k < n ? records[k].offset.v : records[n - 1].offset.v + 1);
        }
        f->r->records += k - i;
        i = k;
    }
    if (c->n_done == c->n_targets || f->error.code != 0) {
        weir_consumer_pause(consumer);
        blocking_done(&f->wait);
    }
}

/* --- A partition --- */

static void add_snapshot(struct replay_check *c, const struct snapshot *snapshot)
{
    char hash[65];
    if (snapshot->offset > c->from) {
        sodium_bin2hex(hash, sizeof(hash), snapshot->hash, sizeof(snapshot->hash));
        replay_add_target(c, REPLAY_SNAPSHOT, snapshot->offset, hash);
    }
}

/* Loads the snapshot that a trimmed log needs, and makes targets of the later ones. The catalog is
 * read after the log's start, so it has the snapshot that allowed that start. */
static int begin_with_snapshots(struct fold *f)
{
    struct replay_check *c = f->check;
    int rc = ask_start(f);
    if (rc == 0 && (c->has_snapshots || f->offsets.start > 0)) {
        rc = read_catalog(f);
    }
    if (rc != 0) {
        return rc;
    }
    const struct snapshots_kept *kept = snapshot_catalog_kept(&f->catalog, c->topic, c->partition);
    if (f->offsets.start > 0) {
        const struct snapshot *base = kept->older.offset != 0 ? &kept->older : &kept->newer;
        if (base->offset < f->offsets.start) {
            return error_set(&f->error, WEIR_ECORRUPT,
                             "the log starts at offset %lld, behind its older snapshot at %lld",
                             (long long)f->offsets.start, (long long)base->offset);
        }
        c->from = base->offset;
        rc = load(f, base);
    }
    add_snapshot(c, &kept->older);
    add_snapshot(c, &kept->newer);
    return rc;
}

static int fold_records(struct fold *f)
{
    struct replay_check *c = f->check;
    const struct weir_consumer_events events = {
        .data = f, .records = on_records, .failed = on_failed};
    if (c->n_targets > 0 && c->targets[0].offset < c->from) {
        const struct config_address *at = &f->r->nodes[c->targets[0].node].http;
        return error_set(&f->error, WEIR_ERANGE, "node %s is behind the older snapshot",
                         ADDRESS_TEXT(at->host, at->port));
    }
    int rc = compare_up_to(f, c->from);
    if (rc != 0 || c->n_done == c->n_targets) {
        return rc;
    }
    int64_t from = snapshot_is_for(c->topic) ? c->from : WEIR_OFFSET_BEGIN;
    return consume(f, view_topic_names[c->topic], c->partition, from, &events);
}

static enum cli_exit report(const struct fold *f)
{
    enum cli_exit rv = cli_exit_of(f->error.code);
    if (f->error.code == WEIR_ECORRUPT) {
        rv = CLI_DIFFERENT;
    } else if (f->error.code == WEIR_ERANGE) {
        rv = CLI_UNAVAILABLE;
    }
    return cli_fail(rv, "%s-%u: %s", view_topic_names[f->check->topic], f->check->partition,
                    f->error.text);
}

static enum cli_exit check_partition(struct fold *f, struct replay_check *c)
{
    f->check = c;
    for (unsigned tries = 1;; tries++) {
        c->n_targets = c->n_done = 0;
        int rc = snapshot_is_for(c->topic) ? begin_with_snapshots(f) : 0;
        enum cli_exit asked = rc == 0 ? replay_ask_nodes(f->r, c) : CLI_OK;
        if (asked != CLI_OK) {
            return asked;
        }
        rc = rc == 0 ? fold_records(f) : rc;
        if (rc == 0) {
            return CLI_OK;
        }
        if (rc != WEIR_ERANGE || tries == TRIES || !snapshot_is_for(c->topic)) {
            return report(f);
        }
        blocking_sleep(PAUSE_MS);
    }
}

/* --- All partitions --- */

/* Does the checks with one form of pictures, in views of their own. */
static enum cli_exit check_all(struct fold *f, const char *dir, bool has_whole_pictures)
{
    struct replay *r = f->r;
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", dir, has_whole_pictures ? "whole" : "references");
    if (views_open_detached(NULL, path, r->partitions, &f->views, &f->error) != 0) {
        return cli_fail(CLI_FAILED, "%s", f->error.text);
    }
    if (!has_whole_pictures) {
        picture_refs_enable(f->views);
    }
    enum cli_exit rv = CLI_OK;
    for (size_t i = 0; i < r->n_checks && rv == CLI_OK; i++) {
        if (r->checks[i].has_whole_pictures == has_whole_pictures) {
            rv = check_partition(f, &r->checks[i]);
        }
    }
    views_close(f->views, NULL, NULL);
    return rv;
}

enum cli_exit replay_fold(struct replay *r, const char *dir)
{
    struct fold f = {.r = r, .catalog_next = WEIR_OFFSET_BEGIN};
    const struct weir_client_options options = {.name = "weir replay"};
    enum cli_exit rv = log_client_open(&r->cluster, &options, &f.client);
    if (rv == CLI_OK) {
        rv = check_all(&f, dir, false);
    }
    if (rv == CLI_OK) {
        rv = check_all(&f, dir, true);
    }
    blocking_log_close(f.client);
    snapshot_catalog_close(&f.catalog);
    return rv;
}
