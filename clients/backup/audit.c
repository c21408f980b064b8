/* Looks for files that have vanished from the target, or have a wrong size. It needs no private
 * key, and only raises suspicions: mend.c and visit.c confirm them, and copy the files again.
 *
 * A round lists data/ and the folders of some recordings. In a bucket the listings run in the
 * background, so they are compared with what the backup had at their start. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "clients/backup/writer_priv.h"

#define ROUND_PASSES 60
#define ROUND_MS_MAX 3600000
/* Listings cost money. So a round takes its share of the recordings, unless it finds damage. */
#define ROUNDS_FOR_ALL   144
#define RECORDINGS_MIN   8
#define FOLDERS_AT_ONCE  16
#define FOLDERS_MS       1000        /* in each pass */
#define LOCAL_READ_BYTES (64U << 20) /* of records in a round; downloads from a bucket cost money */

struct data_file {
    uint64_t id;
    uint64_t size; /* at least; exactly unless it is shared */
    bool shared, is_sound;
};

struct folder_check {
    bool is_running;
    struct target_job job;
    uint64_t recording;
    struct media_list names; /* of one that grows: only these count */
    int64_t files_left, bytes_left;
};

struct audit {
    unsigned passes; /* since the round began */
    int64_t round_ms;
    bool lists_data;
    struct target_job job;
    struct data_file *files; /* by id */
    size_t n_files, files_cap, next_read;
    size_t next_recording, recordings_left;
    bool has_found_damage;
    struct folder_check folders[FOLDERS_AT_ONCE];
};

/* --- Records --- */

static int by_id(const void *a, const void *b)
{
    const struct data_file *x = a;
    const struct data_file *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

static struct data_file *find_file(const struct audit *a, uint64_t id)
{
    const struct data_file key = {.id = id};
    return a->n_files > 0 ? bsearch(&key, a->files, a->n_files, sizeof(key), by_id) : NULL;
}

bool audit_suspects(const struct writer *w, uint64_t file)
{
    const struct audit *a = w->audit;
    const struct data_file *found = a != NULL && !a->lists_data ? find_file(a, file) : NULL;
    return found != NULL && !found->is_sound;
}

static int expect_extent(void *data, const struct extent *e)
{
    struct audit *a = data;
    struct data_file *at = grow(a->files, a->n_files, &a->files_cap, sizeof(*at));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    a->files = at;
    at[a->n_files++] = (struct data_file){
        .id = e->file, .size = (uint64_t)e->position + e->size, .shared = e->shared};
    return 0;
}

/* Leaves one entry for each file. */
static void join_extents(struct audit *a)
{
    size_t kept = 0;
    if (a->n_files > 1) {
        qsort(a->files, a->n_files, sizeof(*a->files), by_id);
    }
    for (size_t i = 0; i < a->n_files; i++) {
        if (kept > 0 && a->files[kept - 1].id == a->files[i].id) {
            a->files[kept - 1].size = MAX(a->files[kept - 1].size, a->files[i].size);
        } else {
            a->files[kept++] = a->files[i];
        }
    }
    a->n_files = kept;
}

static int note_data_file(void *data, const char *name, uint64_t size)
{
    struct data_file *file = find_file(data, files_data_id(name));
    if (file != NULL) {
        file->is_sound = size == file->size || (file->shared && size > file->size);
    }
    return 0;
}

static int begin_round(struct writer *w, struct error *err)
{
    struct audit *a = w->audit;
    size_t share = MAX(w->m.n_recordings / ROUNDS_FOR_ALL + 1, RECORDINGS_MIN);
    a->passes = 0;
    a->round_ms = writer_now_ms(w);
    a->recordings_left = MAX(a->recordings_left, share);
    a->has_found_damage = false;
    if (manifest_each_extent(&w->m, expect_extent, a) != 0) {
        return writer_no_memory(err);
    }
    join_extents(a);
    a->job = (struct target_job){.verb = TARGET_LIST,
                                 .name = FILES_DATA,
                                 .needs_sizes = true,
                                 .listed = note_data_file,
                                 .data = a};
    a->lists_data = true;
    target_start(w->o.target, &a->job);
    return 0;
}

/* A disk can also change bytes. So the files take turns at being read. */
static void suspect_some(struct audit *a)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < a->n_files && bytes < LOCAL_READ_BYTES; i++) {
        struct data_file *file = &a->files[a->next_read++ % a->n_files];
        file->is_sound = false;
        bytes += file->size;
    }
}

static bool is_only_pass(const struct writer *w)
{
    return w->o.interval_ms == 0;
}

static int judge_data(struct writer *w, struct error *err)
{
    struct audit *a = w->audit;
    int rc = target_wait(w->o.target, &a->job, err);
    a->lists_data = false;
    /* Not in each of many failing passes. */
    if (!w->o.target->remote && (w->checked || is_only_pass(w))) {
        suspect_some(a);
    }
    if (rc == 0) {
        rc = mend_all(w, err);
    }
    a->n_files = 0;
    return rc;
}

static bool is_due(const struct writer *w)
{
    const struct audit *a = w->audit;
    return !a->lists_data &&
           (a->passes >= ROUND_PASSES || writer_now_ms(w) - a->round_ms >= ROUND_MS_MAX);
}

int audit_records(struct writer *w, struct error *err)
{
    if (w->audit == NULL) {
        w->audit = calloc(1, sizeof(*w->audit));
        if (w->audit == NULL) {
            return writer_no_memory(err);
        }
        /* A writer that often restarts still reaches all files. */
        w->audit->next_recording = w->audit->next_read = (uint32_t)env_random_u64(w->o.env);
        w->audit->passes = ROUND_PASSES;
    }
    struct audit *a = w->audit;
    a->passes++;
    int rc = is_due(w) ? begin_round(w, err) : 0;
    if (rc != 0) {
        return rc;
    }
    if (a->lists_data && (a->job.done || is_only_pass(w))) {
        return judge_data(w, err);
    }
    return w->checked ? 0 : mend_all(w, err);
}

/* --- Media --- */

static int note_media_file(void *data, const char *name, uint64_t size)
{
    struct folder_check *c = data;
    const char *object = name + strlen(FILES_MEDIA "/");
    if (store_object_valid(object) &&
        (c->names.n == 0 || media_list_find(&c->names, c->names.n, object) != NULL)) {
        c->files_left--;
        c->bytes_left -= (int64_t)MIN(size, FILE_BYTES_MAX) - BLOCK_OVERHEAD;
    }
    return 0;
}

static int begin_folder(struct writer *w, struct folder_check *c, struct error *err)
{
    struct audit *a = w->audit;
    const struct manifest_recording *r = w->m.recordings[a->next_recording++ % w->m.n_recordings];
    const struct media_list *growing = visit_list_in_memory(r);
    a->recordings_left--;
    if (r->files == 0) {
        return 0;
    }
    *c = (struct folder_check){
        .job = {.verb = TARGET_LIST, .needs_sizes = true, .listed = note_media_file, .data = c},
        .recording = r->id,
        .files_left = r->files,
        .bytes_left = (int64_t)r->bytes};
    for (size_t i = 0; growing != NULL && i < growing->n; i++) {
        if (media_list_add(&c->names, &growing->at[i]) != 0) {
            return writer_no_memory(err);
        }
    }
    memcpy(c->job.name, files_media_folder(r->id).text, sizeof(c->job.name));
    c->is_running = true;
    target_start(w->o.target, &c->job);
    return 0;
}

static int judge_folder(struct writer *w, struct folder_check *c, struct error *err)
{
    struct audit *a = w->audit;
    struct manifest_recording *r = manifest_recording(&w->m, c->recording);
    int rc = target_wait(w->o.target, &c->job, err);
    c->is_running = false;
    media_list_close(&c->names);
    if (rc != 0 || r == NULL || (c->files_left == 0 && c->bytes_left == 0)) {
        return rc;
    }
    r->work.suspect = true;
    if (c->bytes_left > 0 && !a->has_found_damage) {
        a->has_found_damage = true;
        a->recordings_left = w->m.n_recordings;
    }
    return 0;
}

/* 1: a check has begun or ended. */
static int advance_folder(struct writer *w, struct folder_check *c, bool waits, struct error *err)
{
    int rc = 0;
    if (c->is_running && (waits || c->job.done)) {
        rc = judge_folder(w, c, err);
    } else if (!c->is_running && w->audit->recordings_left > 0) {
        rc = begin_folder(w, c, err);
    } else {
        return 0;
    }
    return rc == 0 ? 1 : rc;
}

int audit_media(struct writer *w, bool all, struct error *err)
{
    struct audit *a = w->audit;
    int64_t until_ms = all ? INT64_MAX : writer_now_ms(w) + FOLDERS_MS;
    a->recordings_left = all ? w->m.n_recordings : MIN(a->recordings_left, w->m.n_recordings);
    a->has_found_damage |= all; /* none is checked twice */
    for (bool has_advanced = true; has_advanced;) {
        has_advanced = false;
        for (size_t i = 0; i < FOLDERS_AT_ONCE && writer_now_ms(w) < until_ms; i++) {
            int rc = advance_folder(w, &a->folders[i], all, err);
            if (rc < 0) {
                return rc;
            }
            has_advanced |= rc == 1;
        }
    }
    return 0;
}

void audit_close(struct writer *w)
{
    struct audit *a = w->audit;
    if (a == NULL) {
        return;
    }
    if (a->lists_data) {
        target_cancel(w->o.target, &a->job);
    }
    for (struct folder_check *c = a->folders; c < a->folders + FOLDERS_AT_ONCE; c++) {
        if (c->is_running) {
            target_cancel(w->o.target, &c->job);
        }
        media_list_close(&c->names);
    }
    free(a->files);
    free(a);
    w->audit = NULL;
}
