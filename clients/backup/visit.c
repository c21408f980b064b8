/* Makes the list of one recording equal to the cluster's, and copies the files that are new. A file
 * that the cluster no longer names stays until the floor has passed its removal.
 *
 * A live recording gets a visit in each pass, whose cost must not grow with its length. So its list
 * stays in memory, the cluster's settled pages are left out, and only additions are stored. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "base/text/strbuf.h"
#include "clients/backup/pages.h"
#include "clients/backup/writer_priv.h"

#define PATH_TEXT_MAX    1200
#define UNLISTED_MAX     1000 /* files that one listing finds to delete */
#define LISTING_SHARE    20   /* listing a live recording gets at most this share of the time */
#define SHORT_LIST_ROWS  4096
#define AHEAD_BYTES_MAX  (4u << 20) /* of one range */
#define SMALL_LIST_BYTES 1024       /* is always stored whole */

/* Bytes of a file on the nodes, or in the site's bucket. */
struct range {
    char object[STORE_OBJECT_NAME_MAX + 1];
    uint32_t position, size;
    bool optional; /* it may be lost */
    char *query;
};

struct visit_memory {
    struct media_list list;
    struct settled_pages settled; /* all their files are in the list */
    int64_t whole_due_ms;         /* only a listing of all pages shows removals */
    uint64_t additions_bytes;     /* stored since the whole list was */
};

struct visit {
    struct writer *w;
    struct manifest_recording *r;
    struct media_list *list; /* of r->work.memory */
    size_t n_sorted;         /* of the list */
    struct range *ranges;
    size_t n_ranges, ranges_cap, next;
    size_t ahead; /* the first range that is not requested yet */
    bool is_live, has_expired, has_skipped;
    bool list_changed, list_grown; /* the former: not only by additions */
    uint32_t n_lost, n_failed;
    int64_t next_ms;
    char failure[ERROR_TEXT_MAX];
};

/* --- The two lists --- */

static int add_range(void *data, const json_t *row)
{
    struct visit *v = data;
    const char *object = json_string_value(json_object_get(row, "object"));
    const char *query = json_string_value(json_object_get(row, "query"));
    json_int_t position = json_integer_value(json_object_get(row, "position"));
    json_int_t size = json_integer_value(json_object_get(row, "size"));
    if (object == NULL || query == NULL) {
        return WEIR_EPROTO;
    }
    /* The store would not hold such a file. */
    if (!media_belongs_to(object, v->r->id) || position < 0 || size <= 0 ||
        size > STORE_OBJECT_MAX - position) {
        return 0;
    }
    struct range *at = grow(v->ranges, v->n_ranges, &v->ranges_cap, sizeof(*at));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    v->ranges = at;
    at += v->n_ranges;
    *at = (struct range){.position = (uint32_t)position,
                         .size = (uint32_t)size,
                         .optional = json_is_true(json_object_get(row, "optional")),
                         .query = strdup(query)};
    (void)snprintf(at->object, sizeof(at->object), "%s", object);
    v->n_ranges++;
    return at->query != NULL ? 0 : WEIR_ENOMEM;
}

/* A range starts with the name of its file. */
static int by_object(const void *a, const void *b)
{
    return strcmp(a, b);
}

static bool is_named(const struct visit *v, const char *object)
{
    return v->n_ranges > 0 &&
           bsearch(object, v->ranges, v->n_ranges, sizeof(*v->ranges), by_object) != NULL;
}

/* A file that is named again has left the trash. */
static void note_removals(struct visit *v)
{
    size_t kept = 0;
    for (size_t i = 0; i < v->list->n; i++) {
        struct media_file file = v->list->at[i];
        bool named = is_named(v, file.object);
        if (named == (file.removed_ms != 0)) {
            file.removed_ms = named ? 0 : writer_now_ms(v->w);
            v->list_changed = true;
        }
        if (file.removed_ms != 0 && file.removed_ms <= v->w->m.oldest_ms) {
            v->list_changed = v->has_expired = true;
        } else {
            v->list->at[kept++] = file;
        }
    }
    v->list->n = v->n_sorted = kept;
}

/* Without its list, a recording is copied again. */
static int load_list(struct visit *v, struct error *err)
{
    struct error why;
    struct manifest_recording *r = v->r;
    bool is_loaded = r->work.memory != NULL;
    if (!is_loaded) {
        r->work.memory = calloc(1, sizeof(*r->work.memory));
    }
    if (r->work.memory == NULL) {
        (void)writer_no_memory(err);
        return WEIR_ENOMEM;
    }
    v->list = &r->work.memory->list;
    int rc = is_loaded ? 0 : mend_load_list(v->w, v->r, v->list, &why);
    if (rc == WEIR_ECORRUPT || rc == WEIR_ENOTFOUND) {
        writer_warn(v->w, "%s; its recording is copied again", why.text);
        media_list_close(v->list);
        v->list_changed = true;
        return 0;
    }
    return rc == 0 ? 0 : error_set(err, rc, "%s", why.text);
}

struct presence {
    struct visit *v;
    struct media_list present;
    struct error *err;
};

static int note_present(void *data, const char *name, uint64_t size)
{
    struct presence *p = data;
    const struct media_file *file =
        media_list_find(p->v->list, p->v->list->n, name + strlen(FILES_MEDIA "/"));
    if (file == NULL || size != (uint64_t)file->size + BLOCK_OVERHEAD) {
        return 0;
    }
    return media_list_add(&p->present, file) == 0 ? 0 : writer_no_memory(p->err);
}

/* A file that is not in the list is copied. */
static int forget_missing(struct visit *v, struct error *err)
{
    struct target *t = v->w->o.target;
    struct presence p = {.v = v, .err = err};
    struct target_job job = {
        .verb = TARGET_LIST, .needs_sizes = true, .listed = note_present, .data = &p};
    memcpy(job.name, files_media_folder(v->r->id).text, sizeof(job.name));
    int rc = target_flush(t, err);
    if (rc == 0) {
        target_start(t, &job);
        rc = target_wait(t, &job, err);
    }
    if (rc == 0 && p.present.n < v->list->n) {
        v->n_lost = (uint32_t)(v->list->n - p.present.n);
        writer_warn(v->w, "%s: %" PRIu32 " files are damaged or missing; %s",
                    target_path(t, job.name), v->n_lost,
                    v->w->o.media ? "those that the cluster has are copied again"
                                  : "only --media copies them again");
    }
    v->list_changed = true; /* the list itself may be lost */
    v->r->work.suspect = false;
    media_list_close(v->list);
    *v->list = p.present;
    media_list_sort(v->list);
    return rc;
}

static int list_ranges(struct visit *v, struct error *err)
{
    char path[PATH_TEXT_MAX];
    struct visit_memory *memory = v->r->work.memory;
    int64_t start_ms = writer_now_ms(v->w);
    if (!v->is_live || v->list_changed || start_ms >= memory->whole_due_ms) {
        memory->settled.n = 0;
    }
    bool is_whole = memory->settled.n == 0;
    (void)snprintf(path, sizeof(path), "/internal/recordings/%s/%016" PRIx64, v->r->channel,
                   v->r->id);
    int rc = pages_each_row(v->w->o.source, path, &memory->settled, add_range, v, err);
    if (rc != 0) {
        return rc;
    }
    if (v->n_ranges > 1) {
        qsort(v->ranges, v->n_ranges, sizeof(*v->ranges), by_object);
    }
    v->n_sorted = v->list->n;
    if (is_whole) {
        note_removals(v);
        memory->whole_due_ms = start_ms + (writer_now_ms(v->w) - start_ms) * LISTING_SHARE;
    }
    /* Older nodes mark no page as settled. A short list is cheap, however slow a node was. */
    bool is_costly = memory->settled.n == 0 && v->n_ranges > SHORT_LIST_ROWS;
    v->next_ms = is_costly ? memory->whole_due_ms : 0;
    return 0;
}

int visit_begin(struct writer *w, struct manifest_recording *r, struct visit **ret_visit,
                struct error *err)
{
    struct visit *v = calloc(1, sizeof(*v));
    if (v == NULL) {
        return writer_no_memory(err);
    }
    v->w = w;
    v->r = r;
    v->is_live = r->work.stamp == STAMP_LIVE;
    int rc = load_list(v, err);
    if (rc == 0 && r->work.suspect) {
        rc = forget_missing(v, err);
    }
    if (rc == 0) {
        rc = list_ranges(v, err);
    }
    if (rc != 0) {
        visit_free(v);
        return rc;
    }
    *ret_visit = v;
    return 0;
}

static void sum_up(struct manifest_recording *r, const struct media_list *list)
{
    r->files = (uint32_t)list->n;
    r->bytes = 0;
    r->removed_ms = 0;
    for (size_t i = 0; i < list->n; i++) {
        int64_t removed_ms = list->at[i].removed_ms;
        r->bytes += list->at[i].size;
        if (removed_ms != 0 && (r->removed_ms == 0 || removed_ms < r->removed_ms)) {
            r->removed_ms = removed_ms;
        }
    }
}

/* The whole list is stored again when the additions have cost as much as that. */
static int store_list(struct visit *v, struct error *err)
{
    struct manifest_recording *r = v->r;
    struct visit_memory *memory = r->work.memory;
    struct bytes bytes;
    bool only_additions = !v->list_changed && r->list.size > SMALL_LIST_BYTES &&
                          memory->additions_bytes < r->list.size;
    media_list_sort(v->list);
    v->n_sorted = v->list->n;
    v->list_changed = v->list_grown = false;
    sum_up(r, v->list);
    bytes_init(&bytes, FILE_BYTES_MAX);
    media_list_encode(v->list, only_additions, &bytes);
    memory->additions_bytes += bytes.len;
    if (!only_additions) {
        r->list = r->additions = (struct extent){0};
        memory->additions_bytes = 0;
        for (size_t i = 0; i < v->list->n; i++) {
            v->list->at[i].is_addition = false;
        }
    }
    struct extent *e = only_additions ? &r->additions : &r->list;
    int rc = v->list->n > 0 ? writer_store(v->w, &bytes, e, err) : 0;
    bytes_close(&bytes);
    return rc;
}

/* --- Files --- */

static bool path_of(const struct range *range, char ret_path[PATH_TEXT_MAX])
{
    return str_format(ret_path, PATH_TEXT_MAX, "/internal/recorded?%s", range->query);
}

/* A node needs a request of its own for each file that is in the site's bucket. */
static void request_ahead(struct visit *v, size_t from)
{
    struct source *source = v->w->o.source;
    size_t end = source->ops->prefetch != NULL ? MIN(from + SOURCE_AHEAD, v->n_ranges) : 0;
    for (v->ahead = MAX(v->ahead, from); v->ahead < end; v->ahead++) {
        const struct range *range = &v->ranges[v->ahead];
        char path[PATH_TEXT_MAX];
        if (range->size <= AHEAD_BYTES_MAX &&
            media_list_find(v->list, v->n_sorted, range->object) == NULL && path_of(range, path)) {
            source->ops->prefetch(source, path);
        }
    }
}

static int fetch(struct visit *v, const struct range *ranges, size_t n, uint8_t *contents,
                 struct error *err)
{
    struct source *source = v->w->o.source;
    struct bytes answer;
    int rc = 0;
    bytes_init(&answer, STORE_OBJECT_MAX);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        char path[PATH_TEXT_MAX];
        rc = path_of(&ranges[i], path)
                 ? source->ops->ask(source, "GET", path, NULL, &answer, err)
                 : error_set(err, WEIR_EUNAVAILABLE, "a node sent a query that is too long");
        if (rc == 0 && answer.len != ranges[i].size) {
            rc = error_set(err, WEIR_EUNAVAILABLE, "a node sent a wrong number of bytes");
        }
        if (rc == 0) {
            memcpy(contents + ranges[i].position, answer.data, answer.len);
        }
    }
    bytes_close(&answer);
    return rc;
}

static int store_file(struct visit *v, const struct media_file *file, const uint8_t *contents,
                      struct error *err)
{
    struct writer *w = v->w;
    const struct block block = {
        .kind = BLOCK_MEDIA, .backup_id = w->m.id, .subject = block_subject(file->object, 0)};
    struct bytes sealed;
    bytes_init(&sealed, FILE_BYTES_MAX);
    block_seal(w->o.env, w->m.public_key, &block, contents, file->size, &sealed);
    int rc =
        bytes_error(&sealed) != 0 ? writer_no_memory(err) : writer_require_room(w, sealed.len, err);
    if (rc == 0) {
        rc = target_put_start(w->o.target, files_media_name(file->object).text, sealed.data,
                              sealed.len, err);
    }
    bytes_close(&sealed);
    if (rc != 0) {
        return rc;
    }
    if (media_list_put(v->list, v->n_sorted, file) != 0) {
        return writer_no_memory(err);
    }
    v->list_grown = true;
    w->progress.media_files++;
    w->progress.media_bytes += file->size;
    writer_show_progress(w);
    return 0;
}

/* A file that the cluster can't deliver does not stop the others. */
static int copy_file(struct visit *v, const struct media_file *file, const struct range *ranges,
                     size_t n, struct error *err)
{
    struct error why;
    uint8_t *contents = calloc(1, file->size);
    if (contents == NULL) {
        return writer_no_memory(err);
    }
    int rc = fetch(v, ranges, n, contents, &why);
    if (rc == 0) {
        rc = store_file(v, file, contents, err);
    } else if (rc != WEIR_EUNAVAILABLE) {
        (void)error_set(err, rc, "%s", why.text);
    } else {
        rc = 0;
        if (!ranges->optional) {
            v->n_failed++;
            v->r->work.memory->settled.n = 0;
            (void)str_shorten(v->failure, sizeof(v->failure), "%s of %s can't be read: %.100s",
                              file->object, v->r->channel, why.text);
        }
    }
    free(contents);
    return rc;
}

/* 1: it has tried to copy the file; 0: there was no need. */
static int next_file(struct visit *v, struct error *err)
{
    const struct range *ranges = &v->ranges[v->next];
    struct media_file file = {.size = ranges->position + ranges->size};
    size_t n = 1;
    memcpy(file.object, ranges->object, sizeof(file.object));
    for (; v->next + n < v->n_ranges && strcmp(ranges[n].object, file.object) == 0; n++) {
        file.size = MAX(file.size, ranges[n].position + ranges[n].size);
    }
    v->next += n;
    const struct media_file *known = media_list_find(v->list, v->n_sorted, file.object);
    if (known != NULL && known->size >= file.size) {
        return 0;
    }
    if (!v->w->o.media) {
        v->has_skipped = true;
        return 0;
    }
    request_ahead(v, v->next - n);
    int rc = copy_file(v, &file, ranges, n, err);
    return rc == 0 ? 1 : rc;
}

int visit_step(struct visit *v, int64_t until_ms, struct error *err)
{
    while (v->next < v->n_ranges) {
        int rc = next_file(v, err);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1 && writer_now_ms(v->w) >= until_ms) {
            break;
        }
    }
    bool has_more = v->next < v->n_ranges;
    if (!has_more) {
        v->n_lost = 0;
    }
    if (!has_more && !v->is_live) { /* it may be closed now */
        v->list_changed |= v->list_grown || v->r->additions.file != 0;
    }
    int rc = v->list_changed || v->list_grown ? store_list(v, err) : 0;
    return rc != 0 ? rc : has_more;
}

struct visit_result visit_result(const struct visit *v)
{
    return (struct visit_result){.failure = v->failure[0] != '\0' ? v->failure : NULL,
                                 .missing = MAX(v->n_lost, v->n_failed),
                                 .next_ms = v->next_ms,
                                 .has_expired = v->has_expired,
                                 .has_skipped = v->has_skipped};
}

void visit_free(struct visit *v)
{
    if (v == NULL) {
        return;
    }
    for (size_t i = 0; i < v->n_ranges; i++) {
        free(v->ranges[i].query);
    }
    free(v->ranges);
    free(v);
}

const struct media_list *visit_list_in_memory(const struct manifest_recording *r)
{
    return r->work.memory != NULL ? &r->work.memory->list : NULL;
}

void visit_forget(struct manifest_recording *r)
{
    struct visit_memory *memory = r->work.memory;
    if (memory != NULL) {
        media_list_close(&memory->list);
        free(memory->settled.at);
        free(memory);
        r->work.memory = NULL;
    }
}

/* --- Cleaning --- */

struct cleaning {
    struct media_list listed, unlisted;
    struct error *err;
};

static int find_unlisted(void *data, const char *name)
{
    struct cleaning *c = data;
    struct media_file file = {0};
    const char *object = name + strlen(FILES_MEDIA "/");
    if (!store_object_valid(object) || media_list_find(&c->listed, c->listed.n, object) != NULL) {
        return 0;
    }
    (void)snprintf(file.object, sizeof(file.object), "%s", object);
    if (media_list_add(&c->unlisted, &file) != 0) {
        return writer_no_memory(c->err);
    }
    return c->unlisted.n == UNLISTED_MAX;
}

int visit_clean(struct writer *w, const struct manifest_recording *r, int64_t until_ms,
                struct error *err)
{
    const struct file_name folder = files_media_folder(r->id);
    struct target *t = w->o.target;
    struct cleaning c = {.err = err};
    size_t n = 0;
    int rc = files_load_list(t, r, &c.listed, err);
    if (rc == 0) {
        rc = target_list(t, folder.text, find_unlisted, &c, err);
    }
    while (rc >= 0 && n < c.unlisted.n && (n == 0 || writer_now_ms(w) < until_ms)) {
        rc = target_delete_start(t, files_media_name(c.unlisted.at[n++].object).text, err);
    }
    if (rc >= 0) {
        rc = target_flush(t, err);
    }
    if (rc == 0) {
        rc = n < c.unlisted.n || n == UNLISTED_MAX;
    }
    if (rc == 0 && c.listed.n == 0) {
        target_prune(t, folder.text);
    }
    media_list_close(&c.listed);
    media_list_close(&c.unlisted);
    return rc;
}
