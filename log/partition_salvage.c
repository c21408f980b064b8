/* Salvage of damage without a known end (log/damage.h). The order: copies for an analysis, then the
 * flag in the metadata, durably, then the mark, then the files. After a crash in between, the
 * replica is marked as amnesiac already, or the same damage is found again. If only the metadata is
 * lost, the flag is set in memory, and its owner decides whether to store it. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/system/files.h"
#include "log/partition_recover.h"

#define COPY_BYTES (1U << 20)
#define KEPT_MS    (INT64_C(24) * 3600 * 1000)

/* p->dir/damaged/NAME.MILLISECONDS */
static void damaged_path(struct partition *p, const char *name, char *out, size_t n)
{
    (void)snprintf(out, n, "%s/" DAMAGED_DIR "/%s.%" PRId64, p->dir, name, env_wall_ms(p->env));
}

static int copy_bytes(struct env_file *from, struct env_file *to, struct error *err)
{
    uint8_t *buf = malloc(COPY_BYTES);
    size_t n = COPY_BYTES;
    int rc = buf == NULL ? error_set(err, WEIR_ENOMEM, "copy: out of memory") : 0;
    for (uint64_t at = 0; rc == 0 && n == COPY_BYTES; at += n) {
        unsigned n_unreadable = 0;
        rc = file_read_around(from, buf, COPY_BYTES, at, &n, &n_unreadable, err);
        bool zeros = n > 0 && buf[0] == 0 && memcmp(buf, buf + 1, n - 1) == 0;
        if (rc == 0 && n > 0 && !zeros) {
            rc = env_file_pwrite(to, buf, n, at, err);
        }
    }
    free(buf);
    return rc == 0 ? env_file_sync(to, err) : rc;
}

/* Keeps a copy for an analysis. A failure is only logged. */
static void keep_copy(struct partition *p, const char *name, struct env_file *from)
{
    char path[sizeof(p->path) + 64];
    struct env_file *to = NULL;
    struct error err = {0};
    damaged_path(p, name, path, sizeof(path));
    int rc = env_file_open(p->env, path, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &to, &err);
    if (rc == 0) {
        rc = copy_bytes(from, to, &err);
        env_file_close(to);
    }
    log_event(rc == 0 ? LOG_INFO : LOG_WARN, "log_damaged_file_kept", "path=" LOG_Q " error=" LOG_Q,
              path, rc == 0 ? "" : err.text);
}

static uint64_t last_term(struct partition *p)
{
    for (uint32_t i = p->n_segments; i-- > 0;) {
        const struct segment *seg = p->segments[i];
        if (segment_use(p, p->segments[i], NULL) == 0 && seg->index.n_runs > 0) {
            return seg->index.runs[seg->index.n_runs - 1].term;
        }
    }
    return 0;
}

static int salvage_meta(struct partition *p, const struct recovery *rec, struct error *err)
{
    struct meta *m = malloc(sizeof(*m));
    if (m == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    uint64_t term = last_term(p), last = p->n_segments > 0 ? last_index_of(p) : 0;
    *m = p->meta;
    /* Above that of the file, so the mark shows the loss until the next write. That write then goes
     * to the slot that is not valid. */
    m->counter += 2;
    if (m->counter <= p->mark.meta_counter) {
        m->counter += (p->mark.meta_counter - m->counter) / 2 * 2 + 2;
    }
    m->recovering = true;
    m->term.v = term > m->term.v ? term : m->term.v;
    m->vote = rec->lost_meta ? 0 : m->vote;
    if (m->snapshot_index.v > last) {
        m->snapshot_index = m->snapshot_config_index = LOG_INDEX(0);
        m->snapshot_term = LOG_TERM(0);
        m->config_len = 0;
    }
    int rc = env_file_allocate(p->meta_file, META_FILE_SIZE, err);
    /* Both slots, because the loss of one must not hide that entries are lost. */
    for (unsigned i = 0; rc == 0 && !p->has_all_entries && i < 2; i++) {
        m->counter++;
        rc = meta_write(p, m, err);
    }
    if (rc == 0) {
        p->meta = *m;
    }
    free(m);
    return rc;
}

struct unusable {
    uint64_t from;
    char (*names)[SEGMENT_NAME_SIZE];
    unsigned n;
};

static int on_unusable(void *data, const char *name)
{
    struct unusable *u = data;
    uint64_t first = segment_name_parse(name, SEGMENT_SUFFIX);
    if (first == 0 || first < u->from) {
        return 0;
    }
    void *names = realloc(u->names, (u->n + 1) * sizeof(u->names[0]));
    if (names == NULL) {
        return WEIR_ENOMEM;
    }
    u->names = names;
    memcpy(u->names[u->n++], name, SEGMENT_NAME_SIZE);
    return 0;
}

/* Moves unreadable files away, the newest first, so that no file stays behind a gap. */
static int move_unusable(struct partition *p, uint64_t from, struct error *err)
{
    struct unusable u = {.from = from};
    int rc = env_dir_list(p->env, p->dir, on_unusable, &u, err);
    while (rc == 0 && u.n > 0) {
        char to[sizeof(p->path) + 64];
        const char *name = u.names[--u.n];
        damaged_path(p, name, to, sizeof(to));
        rc = env_rename(p->env, partition_path(p, name), to, err);
        rc = rc == 0 ? env_dir_sync(p->env, p->dir, err) : rc;
    }
    free(u.names);
    return rc;
}

static int make_folder(struct partition *p, struct error *err)
{
    char dir[sizeof(p->path)];
    memcpy(dir, partition_path(p, DAMAGED_DIR), sizeof(dir));
    const int rc = env_dir_make(p->env, dir, err);
    p->has_salvaged_copies |= rc == 0;
    return rc;
}

int partition_salvage(struct partition *p, const struct recovery *rec, struct error *err)
{
    int rc = make_folder(p, err);
    if (rc != 0) {
        return rc;
    }
    if (rec->lost_meta) {
        keep_copy(p, "meta", p->meta_file);
    }
    if (rec->lost_end && p->n_segments > 0) {
        char name[SEGMENT_NAME_SIZE];
        segment_name(partition_active(p)->first_index.v, name);
        keep_copy(p, name, partition_active(p)->file);
    }
    rc = salvage_meta(p, rec, err);
    if (rc == 0) {
        struct mark mark = {
            .synced = LOG_INDEX(p->n_segments > 0 ? rec->known : 0),
            .meta_counter = p->meta.counter,
        };
        rc = mark_write_now(p, &mark, err);
    }
    if (rc == 0 && rec->drop_from != 0) {
        rc = move_unusable(p, rec->drop_from, err);
    }
    if (rc == 0) {
        damage_count(DAMAGED_LOG);
        log_error("log_salvaged", "dir=" LOG_Q " meta_lost=%d end_lost=%d last=%" PRIu64, p->dir,
                  rec->lost_meta, rec->lost_end, p->n_segments > 0 ? last_index_of(p) : 0);
    }
    return rc;
}

bool partition_opened_with_all_entries(const struct partition *p)
{
    return p->has_all_entries;
}

/* --- Rejected logs --- */

void partition_reject(struct partition *p, enum log_rejection reason)
{
    if (reason > partition_rejection(p)) {
        p->meta.rejection = (uint8_t)reason;
    }
}

enum log_rejection partition_rejection(const struct partition *p)
{
    return (enum log_rejection)p->meta.rejection;
}

/* The log is being reset, so the order does not matter, and one sync is enough. */
static int move_segments(struct partition *p, struct error *err)
{
    struct unusable u = {0};
    int rc = make_folder(p, err);
    if (rc != 0) {
        return rc;
    }
    rc = env_dir_list(p->env, p->dir, on_unusable, &u, err);
    for (unsigned i = 0; rc == 0 && i < u.n; i++) {
        char to[sizeof(p->path) + 64];
        damaged_path(p, u.names[i], to, sizeof(to));
        rc = env_rename(p->env, partition_path(p, u.names[i]), to, err);
    }
    free(u.names);
    if (rc != 0) {
        return rc;
    }
    return env_dir_sync(p->env, partition_path(p, DAMAGED_DIR), err);
}

void salvage_keep_segments(struct partition *p)
{
    struct error err = {0};
    const int rc = move_segments(p, &err);
    log_event(rc == 0 ? LOG_INFO : LOG_WARN, "log_damaged_file_kept", "path=" LOG_Q " error=" LOG_Q,
              partition_path(p, DAMAGED_DIR), rc == 0 ? "" : err.text);
}

/* --- The end of the copies --- */

struct expiry {
    int64_t before_ms;
    char name[NAME_MAX + 1]; /* of an expired copy */
    bool keeps_any;
};

static int find_expired(void *data, const char *name)
{
    struct expiry *x = data;
    const char *suffix = strrchr(name, '.');
    if (suffix != NULL && strtoll(suffix + 1, NULL, 10) >= x->before_ms) {
        x->keeps_any = true;
        return 0;
    }
    (void)snprintf(x->name, sizeof(x->name), "%s", name);
    return 1;
}

static void remove_copies_before(struct partition *p, int64_t before_ms)
{
    char dir[sizeof(p->path)], path[sizeof(dir) + NAME_MAX + 1];
    struct error err = {0};
    if (!p->has_salvaged_copies) {
        return;
    }
    memcpy(dir, partition_path(p, DAMAGED_DIR), sizeof(dir));
    for (;;) {
        struct expiry x = {.before_ms = before_ms};
        const int rc = env_dir_list(p->env, dir, find_expired, &x, NULL);
        if (x.name[0] == '\0') {
            p->has_salvaged_copies = x.keeps_any || (rc != 0 && rc != WEIR_ENOTFOUND);
            return;
        }
        (void)snprintf(path, sizeof(path), "%s/%s", dir, x.name);
        if (env_unlink(p->env, path, &err) != 0) {
            log_warn("log_segment_not_removed", "dir=" LOG_Q " error=" LOG_Q, p->dir, err.text);
            return;
        }
    }
}

void salvage_remove_copies(struct partition *p)
{
    remove_copies_before(p, INT64_MAX);
}

void salvage_remove_old_copies(struct partition *p)
{
    remove_copies_before(p, env_wall_ms(p->env) - KEPT_MS);
}
