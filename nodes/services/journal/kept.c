/* Keeps unrecorded video across a clean stop, in the file `backlog/video` of the data folder.
 *
 * The file is a series of the messages of a link (wire.h), with their version and checksums:
 *
 *   for each journal       a skip to the base of its tail, its entries, and an acknowledgement. It
 *                          has the member's incarnation, and "is closed" if the writer was here
 *   for each pending part  an entry of the epoch JOURNAL_BACKLOG; the same for their init segments
 *
 * The next start reads it, and it is removed once the log and the disks have its video. A kept
 * journal takes no entries, and only answers seals. Without its acknowledgement, as in a damaged
 * file, it counts as no member's. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "base/logging.h"
#include "base/text/strbuf.h"
#include "nodes/services/journal/priv.h"

#define FOLDER     "backlog"
#define FILE_NAME  FOLDER "/video"
#define NEW_NAME   FILE_NAME ".new"
#define FILES_MAX  8
#define READ_BYTES (64u << 10)
#define AWAY_S     3600 /* a node that is no home can't see when the journal is closed */

struct kept {
    struct journal_key key;
    struct journal_tail tail;
    uint64_t incarnation;
    bool is_whole;
    unsigned age_s;
};

static struct kept *kept_of(struct map_link *link)
{
    return container_of(link, struct kept, key.link);
}

static void kept_free(struct journals *j, struct kept *k)
{
    map_remove(&j->kept, &k->key.link);
    journal_tail_close(&k->tail);
    free(k);
}

/* False: the node has no data folder. */
static bool path_of(const struct journals *j, const char *name, char ret_path[PATH_MAX])
{
    const char *folder = j->node->config->data_dir;
    return folder[0] != '\0' && str_format(ret_path, PATH_MAX, "%s/%s", folder, name);
}

/* --- Writing --- */

struct journal_file {
    struct env *env;
    char folder[PATH_MAX], path[PATH_MAX];
    struct env_file *file; /* NULL: nothing is written yet */
    uint64_t size;
    int error;
};

static void append(struct journal_file *f, const void *bytes, size_t n)
{
    if (f->error == 0 && f->file == NULL) {
        (void)env_dir_make(f->env, f->folder, NULL);
        (void)env_unlink(f->env, f->path, NULL);
        f->error = env_file_open(f->env, f->path, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &f->file, NULL);
    }
    if (f->error == 0) {
        f->error = env_file_pwrite(f->file, bytes, n, f->size, NULL);
    }
    f->size += f->error == 0 ? n : 0;
}

static void put_message(struct journal_file *f, const struct journal_message *m)
{
    struct bytes frame;
    bytes_init(&frame, JOURNAL_FRAME_MAX);
    journal_message_put(&frame, m);
    if (f->error == 0) {
        f->error = bytes_error(&frame);
    }
    append(f, frame.data, frame.len);
    if (m->body != NULL) {
        append(f, m->body->data, m->body->len);
    }
    bytes_close(&frame);
}

static void put_entry(struct journal_file *f, const struct journal_id *id,
                      const struct journal_item *item)
{
    put_message(f, &(struct journal_message){.id = *id,
                                             .update.kind = JOURNAL_ENTRY,
                                             .record = item->packed,
                                             .record_len = item->packed_len,
                                             .position = item->range.position,
                                             .body = item->body});
}

void journal_file_put_pending(struct journal_file *f, const struct journal_item *item)
{
    const struct journal_id id = journal_id_of(item->range.channel, JOURNAL_BACKLOG);
    put_entry(f, &id, item);
}

void journal_file_put_tail(struct journal_file *f, const struct journal_id *id,
                           const struct journal_tail *tail, uint64_t incarnation, bool is_whole)
{
    const struct journal_update skip = {
        .kind = JOURNAL_SKIP, .previous = tail->base, .steps = tail->base_steps};
    put_message(f, &(struct journal_message){.id = *id, .update = skip});
    for (uint64_t i = tail->base + 1; i <= tail->last; i++) {
        put_entry(f, id, journal_item_at(tail, i));
    }
    const struct journal_ack ack = {.incarnation = incarnation, .last = tail->last};
    put_message(
        f, &(struct journal_message){.id = *id, .is_ack = true, .ack = ack, .is_closed = is_whole});
}

static bool is_longer(struct env *env, const char *path, uint64_t than)
{
    struct env_file *file = NULL;
    uint64_t size = 0;
    if (env_file_open(env, path, ENV_OPEN_READ, &file, NULL) != 0) {
        return false;
    }
    const int rc = env_file_size(file, &size, NULL);
    env_file_close(file);
    return rc == 0 && size > than;
}

/* A disk that has become full keeps what it has taken, unless the last stop's file has more. */
static int commit(const struct journals *j, struct journal_file *f)
{
    char path[PATH_MAX];
    int rc = env_file_sync(f->file, NULL);
    env_file_close(f->file);
    if (rc != 0) {
        return rc;
    }
    (void)path_of(j, FILE_NAME, path); /* it is shorter than f->path */
    if (f->error != 0 && is_longer(f->env, path, f->size)) {
        return f->error;
    }
    rc = env_rename(f->env, f->path, path, NULL);
    if (rc != 0) {
        return rc;
    }
    rc = env_dir_sync(f->env, f->folder, NULL);
    return rc == 0 ? env_dir_sync(f->env, j->node->config->data_dir, NULL) : rc;
}

void journal_kept_save(struct journals *j)
{
    struct journal_file f = {.env = j->node->env};
    if (!path_of(j, FOLDER, f.folder) || !path_of(j, NEW_NAME, f.path)) {
        return;
    }
    journal_writers_save(j, &f);
    journal_copies_save(j, &f);
    MAP_FOREACH(it, &j->kept)
    {
        struct kept *k = kept_of(it);
        journal_file_put_tail(&f, &k->key.id, &k->tail, k->incarnation, k->is_whole);
        kept_free(j, k);
    }
    journal_memory_save(j, &f);
    const int rc = f.file != NULL ? commit(j, &f) : 0;
    if (f.error != 0 || rc != 0) {
        log_warn("backlog_not_saved", "path=" LOG_Q " error=" LOG_Q, f.path,
                 error_name(f.error != 0 ? f.error : rc));
    } else if (f.size > 0) {
        log_info("backlog_saved", "bytes=%llu", (unsigned long long)f.size);
    }
}

/* --- Reading --- */

static int take_skip(struct journals *j, const struct journal_message *m)
{
    struct kept *k = calloc(1, sizeof(*k));
    if (k == NULL) {
        return WEIR_ENOMEM;
    }
    k->tail = (struct journal_tail){.base = m->update.previous,
                                    .last = m->update.previous,
                                    .base_steps = m->update.steps,
                                    .last_steps = m->update.steps,
                                    .release = journal_item_free};
    journal_insert(&j->kept, &k->key, &m->id);
    return 0;
}

/* `k` is NULL for a pending part. Damaged bytes are left out. */
static int take_entry(struct journals *j, struct kept *k, const struct journal_message *m)
{
    struct journal_item *item = NULL;
    int rc = journal_item_new(m->record, m->record_len, &item);
    if (rc != 0) {
        return rc;
    }
    if (strcmp(item->range.channel, m->id.channel) != 0) {
        journal_item_free(item);
        return WEIR_ECORRUPT;
    }
    item->added_ns = env_now_ns(j->node->env);
    if (m->body != NULL && journal_item_matches(item, m->body)) {
        rc = journal_item_hold(item, j->node->store, m->body);
    }
    if (rc == 0 && k != NULL) {
        rc = journal_tail_push(&k->tail, &item->entry);
    } else if (rc == 0) {
        journal_memory_restore(j, item);
    }
    if (rc != 0 || k == NULL) {
        journal_item_free(item);
    }
    return rc;
}

static int take_message(struct journals *j, const struct journal_message *m)
{
    struct kept *k = journal_find(&j->kept, &m->id);
    if (m->is_ack) {
        if (k == NULL || k->tail.last != m->ack.last) {
            return WEIR_ECORRUPT;
        }
        k->incarnation = m->ack.incarnation;
        k->is_whole = m->is_closed;
        return 0;
    }
    if (m->update.kind == JOURNAL_SKIP && k == NULL && m->id.worker_epoch >= 0) {
        return take_skip(j, m);
    }
    const bool has_place = k != NULL || m->id.worker_epoch == JOURNAL_BACKLOG;
    return m->update.kind == JOURNAL_ENTRY && has_place ? take_entry(j, k, m) : WEIR_ECORRUPT;
}

static int read_messages(struct journals *j, struct env_file *file, uint8_t *buffer)
{
    struct journal_reader reader = {0};
    size_t n = 1;
    int rc = 0;
    for (uint64_t at = 0; rc >= 0 && n > 0; at += n) {
        struct cursor input;
        rc = env_file_pread(file, buffer, READ_BYTES, at, &n, NULL);
        cursor_init(&input, buffer, rc == 0 ? n : 0);
        while (rc >= 0 && cursor_left(&input) > 0) {
            rc = journal_reader_next(&reader, &input);
            rc = rc == 1 ? take_message(j, &reader.message) : rc;
        }
    }
    const bool is_cut_short = reader.frame_len > 0 && !reader.is_complete;
    journal_reader_close(&reader);
    return rc >= 0 && is_cut_short ? WEIR_ECORRUPT : rc;
}

/* What a damaged file lacks becomes a gap, so it does not stop the node. */
void journal_kept_load(struct journals *j)
{
    struct env *env = j->node->env;
    struct env_file *file = NULL;
    char path[PATH_MAX];
    if (!path_of(j, NEW_NAME, path) || fault_on("backlog_not_loaded")) {
        return;
    }
    j->has_file = env_unlink(env, path, NULL) == 0;
    (void)path_of(j, FILE_NAME, path);
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, NULL);
    if (rc == WEIR_ENOTFOUND) {
        return;
    }
    j->has_file = true;
    uint8_t *buffer = malloc(READ_BYTES);
    if (rc == 0) {
        rc = buffer != NULL ? read_messages(j, file, buffer) : WEIR_ENOMEM;
    }
    free(buffer);
    env_file_close(file);
    if (rc < 0) {
        log_warn("backlog_not_loaded", "path=" LOG_Q " error=" LOG_Q, path, error_name(rc));
    }
}

/* --- While the node runs --- */

const struct journal_tail *journal_kept_seal(const struct journals *j, const struct journal_id *id,
                                             struct journal_report *report)
{
    const struct kept *k = journal_find(&j->kept, id);
    if (k == NULL) {
        return NULL;
    }
    const struct journal_report saved = {
        .incarnation = k->incarnation, .last = k->tail.last, .is_whole = k->is_whole};
    return journal_report_use_saved(report, &saved) ? &k->tail : NULL;
}

struct removal {
    struct env_io io;
    char folder[PATH_MAX];
};

/* After a failure, the next start finds that the file's video is not needed, and tries again. */
static void on_removed(struct env_io *io, int status)
{
    (void)status;
    free(io->data);
}

static void remove_file(struct journals *j)
{
    struct removal *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return;
    }
    (void)path_of(j, FOLDER, r->folder);
    r->io.data = r;
    j->has_file = false;
    env_dir_empty_start(j->node->env, r->folder, FILES_MAX, &r->io, on_removed);
}

void journal_kept_sweep(struct journals *j)
{
    if (j->has_file && j->kept.n == 0 && !journal_memory_has_pending(j)) {
        remove_file(j);
    }
    MAP_FOREACH(it, &j->kept)
    {
        struct kept *k = kept_of(it);
        const bool is_home = views_hold_key(j->node->views, VIEW_LIFECYCLE, k->key.id.channel);
        if (journal_is_over(j, &k->key.id) || (!is_home && ++k->age_s > AWAY_S)) {
            for (uint64_t i = k->tail.base + 1; i <= k->tail.last; i++) {
                journal_memory_retire(j, journal_item_at(&k->tail, i));
            }
            kept_free(j, k);
        }
    }
}
