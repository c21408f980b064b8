/* When a file is missing, a writer may have joined it with others. The reader then loads the newest
 * manifest, and finds the same offsets there. */
#include "clients/backup/reader.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "clients/backup/block.h"
#include "clients/backup/files.h"
#include "clients/backup/reader_priv.h"
#include "clients/backup/settings.h"
#include "clients/backup/transactions/cut.h"
#include "config/text.h"

#define RECORDS_CHUNK    256
#define SMALL_FILE_BYTES (256u << 10)
#define CHECKED_AT_ONCE  4096 /* media files */
#define ALL_RECORDS      (-1) /* as the time of a fresh copy: the partition's own extents */

/* --- Files --- */

/* After a file was missing. 0: there is a newer manifest now. Else `err` keeps naming the file. */
static int refresh(struct backup *b, struct error *err)
{
    struct manifest newer = {0};
    if (files_load_manifest(b->target, &newer, NULL) != 0 || newer.id != b->m.id ||
        newer.sequence <= b->m.sequence) {
        manifest_close(&newer);
        if (err != NULL) {
            err->code = WEIR_ECORRUPT;
        }
        return WEIR_ECORRUPT;
    }
    manifest_close(&b->m);
    b->m = newer;
    return 0;
}

static int open_block(struct backup *b, const char *name, struct cursor *c, enum block_kind kind,
                      uint64_t subject, struct block *ret_block, struct bytes *out,
                      struct error *err)
{
    if (!b->has_key) {
        return error_set(err, WEIR_EAUTH, "%s needs the private key", target_path(b->target, name));
    }
    int rc = block_next(c, ret_block);
    if (rc == 0 && (ret_block->kind != kind || ret_block->backup_id != b->m.id ||
                    ret_block->subject != subject)) {
        rc = WEIR_ECORRUPT;
    }
    if (rc == 0) {
        rc = block_open(ret_block, &b->key, out);
    }
    return rc == 0 ? 0 : files_refuse(b->target, name, rc, err);
}

/* A file of one block. */
static int open_single(struct backup *b, const char *name, const struct bytes *file,
                       enum block_kind kind, uint64_t subject, struct bytes *out, struct error *err)
{
    struct block block;
    struct cursor c;
    cursor_init(&c, file->data, file->len);
    b->bytes_read += file->len;
    int rc = open_block(b, name, &c, kind, subject, &block, out, err);
    if (rc == 0 && cursor_left(&c) > 0) {
        return files_refuse(b->target, name, WEIR_ECORRUPT, err);
    }
    return rc;
}

/* --- Records --- */

struct walk {
    struct backup *b;
    const struct backup_partition *p;
    int64_t next;
    backup_batch_cb cb; /* may be NULL */
    void *data;
    void (*progress)(void *data);
    struct bytes file, contents;
};

static int pass_block(struct walk *w, const char *name, const struct block *block,
                      struct error *err)
{
    int64_t end = block->from;
    for (size_t at = 0; at < w->contents.len;) {
        const uint8_t *batch = w->contents.data + at;
        struct entry_info info;
        if (entry_check(batch, w->contents.len - at, &info, NULL) != 0 ||
            info.batch.base_offset.v >= block->to || (at > 0 && info.batch.base_offset.v < end)) {
            return files_refuse(w->b->target, name, WEIR_ECORRUPT, err);
        }
        end = entry_end(&info);
        at += info.size;
        if (w->cb != NULL && end > w->next && info.batch.base_offset.v < w->p->end) {
            int rc = w->cb(w->data, batch, &info);
            if (rc != 0) {
                return rc;
            }
        }
    }
    return 0;
}

static int pass_extent(struct walk *w, const struct extent *e, struct error *err)
{
    const struct file_name name = files_data_name(e->file);
    uint64_t subject = block_subject(w->p->topic, w->p->partition);
    int64_t reached = e->from;
    struct cursor c;
    cursor_init(&c, w->file.data, w->file.len);
    w->b->bytes_read += w->file.len;
    while (cursor_left(&c) > 0) {
        struct block block = {0};
        int rc = open_block(w->b, name.text, &c, BLOCK_BATCHES, subject, &block, &w->contents, err);
        if (rc == 0 && (block.from != reached || block.to > e->to)) {
            rc = files_refuse(w->b->target, name.text, WEIR_ECORRUPT, err);
        }
        if (rc == 0) {
            rc = pass_block(w, name.text, &block, err);
        }
        if (rc != 0) {
            return rc;
        }
        reached = block.to;
    }
    return reached == e->to ? 0 : files_refuse(w->b->target, name.text, WEIR_ECORRUPT, err);
}

static void prefetch_small(struct backup *b, const struct extents *list,
                           struct files_window *window)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->at[i].size <= SMALL_FILE_BYTES) {
            (void)files_prefetch(b->target, &list->at[i], window);
        }
    }
}

/* Most partitions have a few small files, and are read more than once. */
static void prefetch_all_small(struct backup *b)
{
    struct files_window window = {.files_max = FILES_WINDOW_WIDE};
    for (size_t i = 0; !b->has_prefetched && i < b->m.n_streams; i++) {
        const struct stream *s = &b->m.streams[i];
        prefetch_small(b, &s->extents, &window);
        if (s->n_points > 0) {
            prefetch_small(b, &s->points[s->n_points - 1].copy, &window);
        }
    }
    b->has_prefetched = true;
}

static void prefetch_from(struct backup *b, const struct extents *list, size_t i)
{
    struct files_window window = {.files_max = TARGET_WINDOW_FILES};
    prefetch_all_small(b);
    while (i < list->n && files_prefetch(b->target, &list->at[i], &window)) {
        i++;
    }
}

/* The first extent that ends behind w->next; file 0: there is none. Prefetches from there. */
static struct extent next_extent(const struct walk *w, int64_t copy_ms)
{
    const struct stream *s = manifest_stream(&w->b->m, w->p->topic, w->p->partition);
    const struct extents *list = s != NULL && copy_ms == ALL_RECORDS ? &s->extents : NULL;
    for (size_t i = 0; s != NULL && i < s->n_points; i++) {
        if (s->points[i].time_ms == copy_ms) {
            list = &s->points[i].copy;
        }
    }
    for (size_t i = 0; list != NULL && i < list->n; i++) {
        if (list->at[i].to > w->next) {
            prefetch_from(w->b, list, i);
            return list->at[i];
        }
    }
    return (struct extent){0};
}

static int expired(const struct walk *w, struct error *err)
{
    return error_set(err, WEIR_EUNAVAILABLE,
                     "%s: old records of %s-%u have expired meanwhile; try again",
                     w->b->target->root, w->p->topic, w->p->partition);
}

static int walk_extents(struct walk *w, int64_t copy_ms, struct error *err)
{
    struct extent e = next_extent(w, copy_ms);
    while (e.file != 0 && MAX(e.from, w->next) < w->p->end) {
        w->next = MAX(w->next, e.from);
        int rc = files_load_extent(w->b->target, &e, &w->file, err);
        if (rc == WEIR_ENOTFOUND && (rc = refresh(w->b, err)) == 0) {
            e = next_extent(w, copy_ms);
            if (e.file == 0 || e.from > w->next) {
                return expired(w, err);
            }
            continue;
        }
        if (rc == 0) {
            rc = pass_extent(w, &e, err);
        }
        if (rc != 0) {
            return rc;
        }
        if (w->progress != NULL) {
            w->progress(w->data);
        }
        w->next = e.to;
        e = next_extent(w, copy_ms);
    }
    return 0;
}

static struct walk walk_begin(struct backup *b, const struct backup_partition *p, void *data)
{
    struct walk w = {.b = b, .p = p, .next = p->start, .data = data};
    bytes_init(&w.file, FILE_BYTES_MAX);
    bytes_init(&w.contents, FILE_BYTES_MAX);
    return w;
}

static void walk_end(struct walk *w)
{
    bytes_close(&w->file);
    bytes_close(&w->contents);
}

static int64_t copies_until(const struct backup *b, const struct stream *s)
{
    return cut_may_bind(s) ? b->copies_until_ms : BACKUP_NEWEST;
}

/* Since the backup was opened, a copy that is too new for its cut has replaced the records. */
static bool has_lost_copy(const struct backup *b, const struct stream *s)
{
    const int64_t until_ms = copies_until(b, s);
    if (b->m.oldest_ms > MAX(until_ms, b->info.oldest_ms)) {
        return true;
    }
    /* It may have been held below the floor until a newer cut. */
    return b->m.cut_ms != b->info.cut_ms && s->n_points > 0 && s->points[0].copy.n > 0 &&
           s->points[0].time_ms > until_ms && s->points[0].time_ms <= b->m.oldest_ms;
}

static bool has_lost_records(const struct walk *w, const struct stream *s)
{
    if (w->p->compacted) {
        return has_lost_copy(w->b, s);
    }
    const bool was_compacted = s->n_points > 0 && s->points[0].copy.n > 0;
    return s->p.start > w->next || (was_compacted && has_lost_copy(w->b, s));
}

/* The time of the fresh copy to start with, or ALL_RECORDS. */
static int64_t choose_copy(const struct backup *b, const struct stream *s)
{
    int64_t copy_ms = ALL_RECORDS;
    for (size_t i = 0; i < s->n_points && s->points[i].time_ms <= copies_until(b, s); i++) {
        const struct point *point = &s->points[i];
        if (point->copy.n > 0 && (i == 0 || point->time_ms <= MIN(b->time_ms, b->info.newest_ms))) {
            copy_ms = point->time_ms;
        }
    }
    return copy_ms;
}

void backup_choose_time(struct backup *b, int64_t time_ms)
{
    b->time_ms = time_ms;
}

int backup_batches(struct backup *b, const struct backup_partition *p, int64_t from,
                   backup_batch_cb cb, void *data, struct error *err)
{
    const struct stream *s = manifest_stream(&b->m, p->topic, p->partition);
    struct walk w = walk_begin(b, p, data);
    w.next = MAX(from, p->start);
    w.cb = cb;
    if (s == NULL || has_lost_records(&w, s)) {
        return expired(&w, err);
    }
    int64_t copy_ms = choose_copy(b, s);
    int rc = copy_ms != ALL_RECORDS ? walk_extents(&w, copy_ms, err) : 0;
    if (rc == 0) {
        rc = walk_extents(&w, ALL_RECORDS, err);
    }
    walk_end(&w);
    return rc;
}

struct record_walk {
    int64_t from;
    backup_records_cb cb;
    void *data;
    struct error *err;
    struct bytes expanded;
};

static int pass_records(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct record_walk *w = data;
    struct batch_record chunk[RECORDS_CHUNK];
    struct batch_iter it;
    int rc = batch_iter_expand(&it, batch, info->size, &w->expanded, w->err);
    for (bool more = true; rc == 0 && more;) {
        unsigned n = 0;
        while (n < RECORDS_CHUNK && (rc = batch_iter_next(&it, &chunk[n], w->err)) == 1) {
            n += chunk[n].offset.v >= w->from;
        }
        more = rc == 1;
        if (rc >= 0) {
            rc = n > 0 ? w->cb(w->data, chunk, n) : 0;
        }
    }
    return rc;
}

int backup_records(struct backup *b, const struct backup_partition *p, int64_t from,
                   backup_records_cb cb, void *data, struct error *err)
{
    struct record_walk w = {.from = MAX(from, p->start), .cb = cb, .data = data, .err = err};
    bytes_init(&w.expanded, BATCH_PLAIN_MAX);
    int rc = backup_batches(b, p, from, pass_records, &w, err);
    bytes_close(&w.expanded);
    return rc;
}

/* --- The configuration --- */

int backup_files(struct backup *b, int64_t time_ms, backup_file_cb cb, void *data,
                 struct error *err)
{
    struct bytes file, contents;
    struct extent e = {0};
    int rc = 0;
    bytes_init(&file, FILE_BYTES_MAX);
    bytes_init(&contents, SETTINGS_BYTES_MAX);
    do {
        for (size_t i = 0; i < b->m.settings.n; i++) {
            if (i == 0 || b->m.settings.at[i].from <= time_ms) {
                e = b->m.settings.at[i];
            }
        }
        rc = files_load_extent(b->target, &e, &file, err);
    } while (rc == WEIR_ENOTFOUND && (rc = refresh(b, err)) == 0);
    const struct file_name name = files_data_name(e.file);
    if (rc == 0) {
        rc = open_single(b, name.text, &file, BLOCK_FILES, 0, &contents, err);
    }
    if (rc == 0 && settings_each(contents.data, contents.len, NULL, NULL) != 0) {
        rc = files_refuse(b->target, name.text, WEIR_ECORRUPT, err);
    }
    if (rc == 0) {
        rc = settings_each(contents.data, contents.len, cb, data);
    }
    if (contents.len > 0) {
        sodium_memzero(contents.data, contents.len);
    }
    bytes_close(&file);
    bytes_close(&contents);
    return rc;
}

struct parsing {
    struct config *config;
    struct error *err;
};

static int parse_config(void *data, const struct backup_file *file)
{
    const struct parsing *p = data;
    char *text = NULL;
    if (file->option[0] != '\0') {
        return 0;
    }
    int rc = config_text_decode(file->path, (const char *)file->data, file->len, &text, p->err);
    if (rc == 0) {
        rc = config_parse(file->path, text, p->config, p->err);
    }
    free(text);
    return rc;
}

int backup_config(struct backup *b, int64_t time_ms, struct config *ret_config, struct error *err)
{
    struct parsing p = {ret_config, err};
    return backup_files(b, time_ms, parse_config, &p, err);
}

/* --- Media --- */

/* The list stays empty if the recording has expired meanwhile. */
int backup_media_list(struct backup *b, uint64_t broadcast, struct media_list *list,
                      struct error *err)
{
    int rc = 0;
    do {
        const struct manifest_recording *r = manifest_recording(&b->m, broadcast);
        if (r == NULL) {
            return 0;
        }
        rc = files_load_list(b->target, r, list, err);
    } while (rc == WEIR_ENOTFOUND && (rc = refresh(b, err)) == 0);
    return rc;
}

static void prefetch_lists(struct backup *b, size_t from)
{
    struct files_window window = {.files_max = TARGET_WINDOW_FILES};
    for (size_t i = from; i < b->n_recordings; i++) {
        const struct manifest_recording *r = manifest_recording(&b->m, b->recordings[i]);
        if (r != NULL && !files_prefetch(b->target, &r->list, &window)) {
            return;
        }
    }
}

int backup_media_each(struct backup *b, backup_media_cb cb, void *data, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < b->n_recordings; i++) {
        struct media_list list = {0};
        prefetch_lists(b, i);
        rc = backup_media_list(b, b->recordings[i], &list, err);
        for (size_t k = 0; rc == 0 && k < list.n; k++) {
            rc = cb(data, &list.at[k]);
        }
        media_list_close(&list);
    }
    return rc;
}

int backup_media_get(struct backup *b, const char *object, struct bytes *out, struct error *err)
{
    const struct file_name name = files_media_name(object);
    struct bytes file;
    if (!store_object_valid(object)) {
        return error_set(err, WEIR_EINVAL, "'%.100s' is no name of media", object);
    }
    bytes_init(&file, FILE_BYTES_MAX);
    int rc = target_get(b->target, name.text, 0, 0, &file, err);
    if (rc == WEIR_ENOTFOUND || rc == WEIR_ETOOBIG) {
        rc = files_refuse(b->target, name.text, rc, err);
    }
    if (rc == 0) {
        rc = open_single(b, name.text, &file, BLOCK_MEDIA, block_subject(object, 0), out, err);
    }
    bytes_close(&file);
    return rc;
}

int backup_media_get_all(struct backup *b, const struct media_list *files, backup_object_cb cb,
                         void *data, struct error *err)
{
    struct files_window window = {.files_max = TARGET_WINDOW_FILES};
    struct bytes contents;
    size_t ahead = 0;
    int rc = 0;
    bytes_init(&contents, FILE_BYTES_MAX);
    for (size_t i = 0; rc == 0 && i < files->n; i++) {
        const struct media_file *file = &files->at[i];
        for (; ahead < files->n && files_window_take(&window, files->at[ahead].size); ahead++) {
            target_prefetch(b->target, files_media_name(files->at[ahead].object).text,
                            files->at[ahead].size);
        }
        rc = cb(data, file, backup_media_get(b, file->object, &contents, err), &contents);
        window.files--;
        window.bytes -= file->size;
    }
    bytes_close(&contents);
    return rc;
}

/* --- Checking --- */

struct check {
    struct backup *b;
    void (*progress)(void *data);
    void *data;
    struct media_list unread;
    struct error *err;
};

/* True if the newest manifest no longer has the file. */
static bool has_expired(struct backup *b, const char *object)
{
    struct media_list list = {0};
    (void)refresh(b, NULL);
    bool gone = backup_media_list(b, strtoull(object, NULL, 16), &list, NULL) == 0 &&
                media_list_find(&list, list.n, object) == NULL;
    media_list_close(&list);
    return gone;
}

static int check_media(void *data, const struct media_file *file, int status,
                       const struct bytes *contents)
{
    struct check *c = data;
    if (status == WEIR_ENOTFOUND) {
        return has_expired(c->b, file->object) ? 0 : WEIR_ECORRUPT;
    }
    if (status == 0 && contents->len < file->size) {
        return files_refuse(c->b->target, files_media_name(file->object).text, WEIR_ECORRUPT,
                            c->err);
    }
    if (c->progress != NULL) {
        c->progress(c->data);
    }
    return status;
}

static int check_unread(struct check *c)
{
    int rc = backup_media_get_all(c->b, &c->unread, check_media, c, c->err);
    c->unread.n = 0;
    return rc;
}

static int queue_media(void *data, const struct media_file *file)
{
    struct check *c = data;
    if (media_list_add(&c->unread, file) != 0) {
        return error_set(c->err, WEIR_ENOMEM, "out of memory");
    }
    return c->unread.n == CHECKED_AT_ONCE ? check_unread(c) : 0;
}

/* The time of the first fresh copy after that one; ALL_RECORDS: there is none. */
static int64_t copy_after(const struct backup *b, const struct backup_partition *p, int64_t time_ms)
{
    const struct stream *s = manifest_stream(&b->m, p->topic, p->partition);
    for (size_t i = 0; s != NULL && i < s->n_points; i++) {
        if (s->points[i].time_ms > time_ms && s->points[i].copy.n > 0) {
            return s->points[i].time_ms;
        }
    }
    return ALL_RECORDS;
}

static int check_partition(const struct check *c, const struct backup_partition *p)
{
    struct walk w = walk_begin(c->b, p, c->data);
    int64_t copy_ms = ALL_RECORDS;
    int rc = 0;
    w.progress = c->progress;
    do {
        w.next = p->start;
        rc = walk_extents(&w, copy_ms, c->err);
        copy_ms = copy_after(c->b, p, copy_ms);
    } while (rc == 0 && copy_ms != ALL_RECORDS);
    walk_end(&w);
    return rc;
}

static int check_all_media(struct check *c)
{
    int rc = backup_media_each(c->b, queue_media, c, c->err);
    return rc == 0 ? check_unread(c) : rc;
}

static int check_share(struct backup *b, uint32_t share, struct check *c)
{
    struct summary summary;
    int rc = backup_media_of(b, share, &c->b, c->err);
    if (rc == 0) {
        rc = summary_load(b->target, share, &summary, c->err);
    }
    return rc == 0 ? check_all_media(c) : rc;
}

int backup_check_files(struct backup *b, void (*progress)(void *data), void *data,
                       struct error *err)
{
    struct check c = {.b = b, .progress = progress, .data = data, .err = err};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < b->m.settings.n; i++) {
        rc = backup_files(b, b->m.settings.at[i].from, NULL, NULL, err);
    }
    for (unsigned i = 0; rc == 0 && i < b->info.n_partitions; i++) {
        rc = check_partition(&c, &b->partitions[i]);
    }
    if (rc == 0) {
        rc = check_all_media(&c);
    }
    for (uint32_t i = 0; rc == 0 && i < b->info.n_shares; i++) {
        rc = check_share(b, i, &c);
    }
    media_list_close(&c.unread);
    return rc;
}
