#include "log/dump.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/files.h"
#include "log/batch.h"
#include "log/begin.h"
#include "log/segment.h"

#define DUMP_PATH_MAX 1100

struct dump {
    struct env *env;
    const char *dir;
    uint64_t first; /* first entry to report */
    const struct dump_events *events;
    uint64_t *segments; /* first indexes */
    uint32_t n_segments;
    uint64_t synced; /* the mark's synced index */
    uint64_t next;   /* expected index, 0: unknown */
    int64_t next_offset;
    char file[32];
};

static void path_of(const struct dump *d, const char *name, char out[DUMP_PATH_MAX])
{
    (void)snprintf(out, DUMP_PATH_MAX, "%s/%s", d->dir, name);
}

static void damage(struct dump *d, uint64_t at, const char *what)
{
    d->events->damage(d->events->data, d->file, at, d->next, what);
}

static int open_file(const struct dump *d, const char *name, int flags, struct env_file **ret_file,
                     struct error *err)
{
    char path[DUMP_PATH_MAX];
    path_of(d, name, path);
    return env_file_open(d->env, path, flags, ret_file, err);
}

/* Reads up to n bytes; the rest of `buf` is zeros. */
static int read_small(const struct dump *d, const char *name, uint8_t *buf, size_t n, size_t *ret_n,
                      struct error *err)
{
    char path[DUMP_PATH_MAX];
    path_of(d, name, path);
    memset(buf, 0, n);
    return file_read_start(d->env, path, buf, n, ret_n, err);
}

static int on_name(void *data, const char *name)
{
    struct dump *d = data;
    uint64_t first = segment_name_parse(name, SEGMENT_SUFFIX);
    if (first == 0) {
        return 0;
    }
    uint64_t *all = realloc(d->segments, (d->n_segments + 1) * sizeof(*all));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    d->segments = all;
    d->segments[d->n_segments++] = first;
    return 0;
}

/* Reads the mark and the start of the log. */
static int read_marks(struct dump *d, struct error *err)
{
    uint8_t buf[MARK_SIZE];
    struct mark mark;
    struct begin *begin = malloc(sizeof(*begin));
    uint8_t *data = malloc(BEGIN_FILE_SIZE);
    size_t n = 0;
    bool damaged = false;
    int rc = begin == NULL || data == NULL ? error_set(err, WEIR_ENOMEM, "out of memory") : 0;
    if (rc == 0 && read_small(d, "mark", buf, sizeof(buf), &n, NULL) == 0 &&
        mark_decode(buf, &mark)) {
        d->synced = mark.synced.v;
    }
    d->next = 1;
    if (rc == 0 && read_small(d, BEGIN_NAME, data, BEGIN_FILE_SIZE, &n, NULL) == 0) {
        (void)snprintf(d->file, sizeof(d->file), "%s", BEGIN_NAME);
        if (begin_decode(data, n, begin, &damaged)) {
            d->next = begin->first_index.v;
            d->next_offset = begin->first_offset.v;
        } else {
            d->next = 0;
            d->next_offset = -1;
        }
        if (damaged) {
            damage(d, 0, "a copy has a wrong checksum");
        }
    }
    free(begin);
    free(data);
    return rc;
}

static void report(struct dump *d, const struct frame *f, const uint8_t *payload, uint64_t at)
{
    uint32_t offsets = 0;
    int64_t time_ms = 0;
    struct error why = {0};
    if (d->next_offset >= 0 && f->base_offset.v != d->next_offset) {
        damage(d, at, "its base offset does not follow the entry before");
    }
    if (frame_meaning(f, payload, &offsets, &time_ms, &why) != 0) {
        damage(d, at, why.text);
    }
    d->next_offset = f->base_offset.v + offsets;
    d->next = frame_last(f) + 1;
    if (frame_last(f) >= d->first) {
        struct dump_entry entry = {d->file, at, *f, payload};
        entry.frame.len = f->more > 0 ? BATCH_HEADER_SIZE : f->len;
        d->events->entry(d->events->data, &entry);
    }
}

/* Finds the next good frame behind a bad one at `at`; false: there is none. */
static bool find_next(struct dump *d, struct env_file *file, uint64_t salt, uint64_t at,
                      uint64_t end, uint64_t last, struct segment_found *ret_found)
{
    struct error err = {0};
    memset(ret_found, 0, sizeof(*ret_found));
    return segment_search(file, salt, at + FRAME_ALIGN, end, d->next, last, true, ret_found,
                          &err) == 0 &&
           ret_found->at != 0;
}

/* Reports one segment's frames. `last`: its last index; UINT64_MAX for the log's last segment. */
static int dump_frames(struct dump *d, struct env_file *file, uint64_t salt, uint64_t end,
                       uint64_t last, struct error *err)
{
    struct segment_reader r;
    struct segment_found found;
    int rc = 1;
    segment_reader_init(&r, file, salt, SEGMENT_HEADER_SIZE, end, d->next);
    while (rc == 1 && d->next <= last) {
        struct frame f;
        const uint8_t *payload;
        struct error why = {0};
        uint64_t at = r.at;
        rc = segment_reader_next(&r, &f, &payload, &why);
        if (rc == 1) {
            report(d, &f, payload, at);
            continue;
        }
        if (rc != 0 && rc != WEIR_ECORRUPT) {
            rc = error_set(err, rc, "%s/%s: %s", d->dir, d->file, why.text);
            break;
        }
        bool more = find_next(d, file, salt, at, end, last, &found);
        if (more || last != UINT64_MAX || d->next <= d->synced) {
            damage(d, at, why.code != 0 ? why.text : "the file ends too early");
        }
        rc = more ? 1 : 0;
        if (more) {
            d->next = found.frame.index.v;
            d->next_offset = -1;
            segment_reader_close(&r);
            segment_reader_init(&r, file, salt, found.at, end, d->next);
        }
    }
    segment_reader_close(&r);
    if (last != UINT64_MAX && d->next <= last) { /* already reported */
        d->next = last + 1;
        d->next_offset = -1;
    }
    return rc < 0 ? rc : 0;
}

/* Drops the files that compaction has merged into segment i (log/segment.h). */
static void drop_merged(struct dump *d, uint32_t i)
{
    uint8_t head[SEGMENT_HEADER_SIZE];
    char name[SEGMENT_NAME_SIZE];
    struct segment_header header;
    struct segment_close close;
    size_t n;
    segment_name(d->segments[i], name);
    if (read_small(d, name, head, sizeof(head), &n, NULL) != 0 ||
        !segment_header_decode(head, &header, NULL) ||
        !segment_close_decode(head + SEGMENT_CLOSE_AT, header.salt, &close)) {
        return;
    }
    uint32_t k = i + 1;
    while (k < d->n_segments && d->segments[k] <= close.last_index.v) {
        k++;
    }
    if (k > i + 1 && k < d->n_segments && d->segments[k] == close.last_index.v + 1) {
        memmove(d->segments + i + 1, d->segments + k, (d->n_segments - k) * sizeof(*d->segments));
        d->n_segments -= k - i - 1;
    }
}

static int dump_segment(struct dump *d, uint32_t i, struct error *err)
{
    struct env_file *file;
    uint8_t head[SEGMENT_HEADER_SIZE] = {0};
    struct segment_header header;
    struct segment_close close;
    size_t n;
    bool first_good = true;
    uint64_t last = i + 1 < d->n_segments ? d->segments[i + 1] - 1 : UINT64_MAX;
    segment_name(d->segments[i], d->file);
    if (d->next != 0 && d->segments[i] != d->next) {
        damage(d, 0, "entries before this file are missing");
    }
    d->next = d->segments[i];
    int rc = open_file(d, d->file, ENV_OPEN_READ, &file, err);
    if (rc != 0) {
        return rc;
    }
    rc = env_file_pread(file, head, sizeof(head), 0, &n, err);
    if (rc == 0 && (!segment_header_decode(head, &header, &first_good) ||
                    header.first_index.v != d->segments[i])) {
        damage(d, 0, "wrong checksum of the segment's header: nothing in it can be checked");
        d->next = last == UINT64_MAX ? 0 : last + 1;
        d->next_offset = -1;
    } else if (rc == 0) {
        if (!first_good) {
            damage(d, 0, "wrong checksum of the header; its copy is good");
        }
        if (d->next_offset >= 0 && d->next_offset != header.first_offset.v) {
            damage(d, 24, "the first offset does not follow the segment before");
        }
        d->next_offset = header.first_offset.v;
        bool closed = segment_close_decode(head + SEGMENT_CLOSE_AT, header.salt, &close) &&
                      close.last_index.v == last;
        rc = dump_frames(d, file, header.salt, closed ? close.end : UINT64_MAX, last, err);
    }
    env_file_close(file);
    return rc;
}

int log_dump(struct env *env, const char *dir, uint64_t first, const struct dump_events *events,
             struct error *err)
{
    struct dump d = {.env = env, .dir = dir, .first = first, .events = events};
    struct env_file *lock = NULL;
    if (strlen(dir) + 1 + sizeof(d.file) > DUMP_PATH_MAX) {
        return error_set(err, WEIR_EINVAL, "the path of the partition's folder is too long");
    }
    int rc = open_file(&d, "meta", ENV_OPEN_READ | ENV_OPEN_LOCK, &lock, err);
    if (rc == WEIR_EBUSY) {
        return error_set(err, rc, "%s: in use by a node; stop the node first", dir);
    }
    rc = rc == WEIR_ENOTFOUND ? 0 : rc; /* without `meta` the rest is still readable */
    rc = rc == 0 ? env_dir_list(env, dir, on_name, &d, err) : rc;
    if (rc == 0 && lock == NULL && d.n_segments == 0) {
        rc = error_set(err, WEIR_ENOTFOUND, "%s: not a partition's folder", dir);
    }
    if (rc == 0 && lock == NULL) {
        events->damage(events->data, "meta", 0, 0, "the file is missing");
    }
    rc = rc == 0 ? read_marks(&d, err) : rc;
    uint32_t i = 0;
    while (i + 1 < d.n_segments && d.segments[i + 1] <= d.next) {
        i++; /* left over by retention */
    }
    for (; rc == 0 && i < d.n_segments; i++) {
        drop_merged(&d, i);
        rc = dump_segment(&d, i, err);
    }
    env_file_close(lock);
    free(d.segments);
    return rc;
}
