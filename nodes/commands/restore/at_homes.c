#include "nodes/commands/restore/at_homes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "clients/backup/pages.h"
#include "clients/backup/shares/local_homes.h"
#include "clients/blocking/network.h"
#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "nodes/commands/backup/backup.h"
#include "views/name.h"

#define PATH_SIZE  256
#define ANSWER_MAX 4096
#define PUT_BYTES  (8U << 20)
/* A node that is asked for a later offset scans its media at once. */
#define SCAN_NOW_PATH "/internal/copies?offset=9223372036854775807"

struct fetching {
    const struct cli_cluster *cluster;
    struct backup *backup;
    bool skips_unreadable;
    struct source *source;
    struct http_client *http;
    uint64_t n_restored, n_present, n_lost;
    uint64_t shown_ns;
    struct error err;
    /* The present partition and recording */
    const struct local_home *home;
    struct backup *media; /* NULL: its share can't be read */
    struct error share_failure;
    const char *channel;
    struct media_list files;
};

static void show_progress(struct fetching *f)
{
    if (blocking_now_ns() - f->shown_ns >= BACKUP_PROGRESS_NS) {
        f->shown_ns = blocking_now_ns();
        (void)fprintf(stderr, "restoring partition %u: %" PRIu64 " media files, %s read\n",
                      f->home->partition, f->n_restored + f->n_present,
                      backup_size_text(backup_bytes_read(f->backup)).text);
    }
}

/* --- The node's store --- */

/* A PUT of `body`, or a GET without one. Returns the HTTP status, or a negative code. */
static int call_store(struct fetching *f, const char *path, struct http_body *body)
{
    const struct http_call_options options = {.host = f->home->at.host,
                                              .port = f->home->at.port,
                                              .method = body != NULL ? "PUT" : "GET",
                                              .path = path,
                                              .body = body,
                                              .secret = f->cluster->secret,
                                              .timeout_ms = f->cluster->timeout_ms,
                                              .response_max = ANSWER_MAX};
    struct blocking_wait wait = {0};
    struct blocking_call call;
    blocking_call_start(&call, f->http, &options);
    int status = blocking_call_wait(&call, &wait);
    blocking_call_close(&call);
    show_progress(f);
    return status;
}

static int store_failed(struct fetching *f, int status)
{
    const char *node = ADDRESS_TEXT(f->home->at.host, f->home->at.port);
    if (status < 0) {
        return error_set(&f->err, WEIR_EUNAVAILABLE, "the node at %s: %s", node,
                         error_name(status));
    }
    if (status == 507) {
        return error_set(&f->err, WEIR_ENOSPC, "the disk of the node at %s is full", node);
    }
    if (status == 421) {
        return error_set(&f->err, WEIR_EUNAVAILABLE, "the homes of %s have moved", f->channel);
    }
    return error_set(&f->err, WEIR_EIO, "the node at %s refuses a file with status %d", node,
                     status);
}

/* Files are written from their start, so the last byte shows that one is whole. */
static int drop_present(struct fetching *f)
{
    size_t kept = 0;
    for (size_t i = 0; i < f->files.n; i++) {
        const struct media_file file = f->files.at[i];
        char path[PATH_SIZE];
        (void)snprintf(path, sizeof(path), "/internal/store/%s?position=%u&size=1&disk=1",
                       file.object, file.size - 1);
        int status = call_store(f, path, NULL);
        if (status < 0) {
            return store_failed(f, status);
        }
        if (status == 200) {
            f->n_present++;
        } else {
            f->files.at[kept++] = file;
        }
    }
    f->files.n = kept;
    return 0;
}

static int put_file(struct fetching *f, const char *object, const struct bytes *contents)
{
    for (size_t at = 0; at < contents->len; at += PUT_BYTES) {
        char path[PATH_SIZE];
        struct http_body *body =
            http_body_copy(contents->data + at, MIN(contents->len - at, PUT_BYTES));
        if (body == NULL) {
            return error_set(&f->err, WEIR_ENOMEM, "out of memory");
        }
        (void)str_print(path, sizeof(path),
                        "/internal/store/%s?position=%zu&channel=%s&background=1", object, at,
                        f->channel);
        int status = call_store(f, path, body);
        http_body_unref(body);
        if (status != 204) {
            return store_failed(f, status);
        }
    }
    f->n_restored++;
    return 0;
}

/* --- Recordings --- */

static bool counts_as_loss(const struct fetching *f, int code)
{
    return code == WEIR_ENOTFOUND || code == WEIR_ECORRUPT || code == WEIR_EVERSION ||
           (f->skips_unreadable && code != WEIR_ENOMEM);
}

static int take_file(void *data, const struct media_file *file, int status,
                     const struct bytes *contents)
{
    struct fetching *f = data;
    if (status == 0 && contents->len < file->size) {
        status =
            error_set(&f->err, WEIR_ECORRUPT, "the backup has only a part of %s", file->object);
    }
    if (status == 0) {
        return put_file(f, file->object, contents);
    }
    if (!counts_as_loss(f, status)) {
        return status;
    }
    (void)fprintf(stderr, "lost file of %s: %s\n", f->channel, f->err.text);
    f->n_lost++;
    return 0;
}

/* The ranges of a file follow each other. */
static int add_range(void *data, const json_t *row)
{
    struct media_list *files = data;
    struct media_file file = {.size = (uint32_t)admin_number(row, "position") +
                                      (uint32_t)admin_number(row, "size")};
    if (!str_copy(file.object, sizeof(file.object), admin_text(row, "object")) ||
        !store_object_valid(file.object) || file.size == 0) {
        return 0; /* no store holds such a file */
    }
    if (files->n > 0 && strcmp(files->at[files->n - 1].object, file.object) == 0) {
        files->n--;
    }
    return media_list_add(files, &file);
}

static int restore_recording(struct fetching *f, const json_t *row)
{
    char path[PATH_SIZE];
    f->channel = admin_text(row, "channel");
    f->files.n = 0;
    (void)str_print(path, sizeof(path), "/internal/recordings/%s/%.16s?holder=%u", f->channel,
                    admin_text(row, "id"), f->home->node_id);
    int rc = pages_each_row(f->source, path, NULL, add_range, &f->files, &f->err);
    if (rc == 0) {
        rc = drop_present(f);
    }
    if (rc != 0 || f->files.n == 0) {
        return rc;
    }
    if (f->media != NULL) {
        return backup_media_get_all(f->media, &f->files, take_file, f, &f->err);
    }
    (void)fprintf(stderr, "lost video: recording %.16s of %s: %s\n", admin_text(row, "id"),
                  f->channel, f->share_failure.text);
    f->n_lost += f->files.n;
    return 0;
}

/* A live one has begun after the restore. */
static int add_if_ended(void *rows, const json_t *row)
{
    if (!name_valid(admin_text(row, "channel"))) {
        return WEIR_EPROTO;
    }
    if (admin_number(row, "stamp") == 0) {
        return 0;
    }
    return json_array_append_new(rows, json_deep_copy(row)) == 0 ? 0 : WEIR_ENOMEM;
}

static int restore_partition(struct fetching *f)
{
    f->media = NULL;
    int rc = backup_media_of(f->backup, f->home->partition, &f->media, &f->share_failure);
    if (rc == 0) {
        target_set_waiting(backup_target(f->media), !f->skips_unreadable);
    } else if (!counts_as_loss(f, rc)) {
        f->err = f->share_failure;
        return rc;
    }
    json_t *rows = json_array();
    source_prefer(f->source, &f->home->at);
    rc = pages_each_recording(f->source, f->home->partition, add_if_ended, rows, &f->err);
    for (size_t i = 0; rc == 0 && i < json_array_size(rows); i++) {
        rc = restore_recording(f, json_array_get(rows, i));
    }
    json_decref(rows);
    if (rc == 0) { /* else weir_copies_missing could stay as it is for an hour */
        (void)call_store(f, SCAN_NOW_PATH, NULL);
    }
    return rc;
}

/* --- The machine --- */

/* A node may be in several sets of homes that fold the same partition. */
static bool is_repeated(const struct local_homes *homes, const struct local_home *home)
{
    for (const struct local_home *h = homes->at; h < home; h++) {
        if (h->partition == home->partition && h->node_id == home->node_id) {
            return true;
        }
    }
    return false;
}

static int restore_machine(struct fetching *f, uint32_t node_id)
{
    struct local_homes homes = {0};
    int rc = local_homes_ask(f->source, node_id, &homes, &f->err);
    if (rc == 0 && homes.n == 0) {
        (void)fputs("this machine is home of no partition; see `weir cluster homes`\n", stderr);
    }
    for (size_t i = 0; rc == 0 && i < homes.n; i++) {
        f->home = &homes.at[i];
        rc = is_repeated(&homes, f->home) ? 0 : restore_partition(f);
    }
    free(homes.at);
    return rc;
}

static enum cli_exit print_result(const struct fetching *f)
{
    enum cli_exit rv = CLI_OK;
    if (f->cluster->json) {
        rv = cli_print_json(json_pack("{s:I, s:I, s:I}", "media_files", (json_int_t)f->n_restored,
                                      "present_media_files", (json_int_t)f->n_present,
                                      "lost_media_files", (json_int_t)f->n_lost));
    } else {
        printf("%" PRIu64 " media files were restored; this machine had %" PRIu64 " already.\n",
               f->n_restored, f->n_present);
    }
    if (f->n_lost == 0) {
        return rv;
    }
    return cli_fail(CLI_FAILED,
                    "%" PRIu64 " media files are lost. Put good copies into the backup and run the "
                    "command again, or cut them out of their recordings",
                    f->n_lost);
}

enum cli_exit restore_at_homes(const struct cli_cluster *cluster, const struct config *config,
                               struct backup *backup, bool skips_unreadable)
{
    struct fetching f = {.cluster = cluster,
                         .backup = backup,
                         .skips_unreadable = skips_unreadable,
                         .shown_ns = blocking_now_ns()};
    struct env *sockets = NULL;
    if (!backup_info(backup)->has_media) {
        return cli_fail(CLI_FAILED, "the backup has no video: it was made without --media");
    }
    enum cli_exit rv = cli_cluster_sockets(cluster, &sockets);
    if (rv != CLI_OK) {
        return rv;
    }
    int rc = backup_source_open(cluster, config, sockets, &f.source, &f.err);
    if (rc == 0) {
        rc = http_client_new_over(blocking_env(), sockets != NULL ? sockets : blocking_env(),
                                  &f.http, &f.err);
    }
    if (rc == 0) {
        rc = restore_machine(&f, config_self(config)->id);
        http_client_free(f.http);
    }
    source_close(f.source);
    media_list_close(&f.files);
    if (rc != 0) {
        return cli_fail(cli_exit_of(rc), "%s; run the command again to continue", f.err.text);
    }
    return print_result(&f);
}
