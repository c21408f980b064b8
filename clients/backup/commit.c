/* The writer's files in data/, and the manifest that names them. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "clients/backup/lease.h"
#include "clients/backup/writer_priv.h"

#define COMMIT_ROOM_BYTES (256u << 10) /* for a manifest, and the growth of the index */

/* --- Sets of files --- */

static int ids_add(struct file_ids *ids, uint64_t file)
{
    uint64_t *at = grow(ids->at, ids->n, &ids->cap, sizeof(*at));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    ids->at = at;
    at[ids->n++] = file;
    return 0;
}

static int by_id(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void ids_sort(struct file_ids *ids)
{
    if (ids->n > 1) {
        qsort(ids->at, ids->n, sizeof(*ids->at), by_id);
    }
}

static bool ids_have(const struct file_ids *ids, size_t n_sorted, uint64_t file)
{
    return n_sorted > 0 && bsearch(&file, ids->at, n_sorted, sizeof(file), by_id) != NULL;
}

bool writer_has_file(const struct writer *w, uint64_t file)
{
    return ids_have(&w->files, w->n_committed, file);
}

/* --- Writing --- */

static uint64_t new_file(struct writer *w)
{
    return env_random_u64(w->o.env) | 1;
}

static int put_file(struct writer *w, uint64_t file, const struct bytes *contents,
                    struct error *err)
{
    if (bytes_error(contents) != 0 || ids_add(&w->files, file) != 0) {
        return writer_no_memory(err);
    }
    return target_put_start(w->o.target, files_data_name(file).text, contents->data, contents->len,
                            err);
}

int writer_require_room(struct writer *w, size_t bytes, struct error *err)
{
    return target_require_room(w->o.target, bytes + w->m.index.size + COMMIT_ROOM_BYTES, err);
}

static int store(struct writer *w, const struct bytes *contents, struct extent *e,
                 struct error *err)
{
    uint64_t file = new_file(w);
    int rc = put_file(w, file, contents, err);
    if (rc == 0) {
        *e = (struct extent){
            .file = file, .size = (uint32_t)contents->len, .from = e->from, .to = e->to};
        manifest_hash(contents->data, contents->len, e->hash);
    }
    return rc;
}

int writer_store(struct writer *w, const struct bytes *contents, struct extent *e,
                 struct error *err)
{
    int rc = writer_require_room(w, contents->len, err);
    return rc == 0 ? store(w, contents, e, err) : rc;
}

static int flush_pack(struct writer *w, struct error *err)
{
    if (w->pack.len == 0) {
        return 0;
    }
    int rc = writer_require_room(w, w->pack.len, err);
    if (rc == 0) {
        rc = put_file(w, w->pack_file, &w->pack, err);
    }
    bytes_reset(&w->pack);
    return rc;
}

int writer_store_shared(struct writer *w, const struct bytes *contents, struct extent *e,
                        struct error *err)
{
    if (w->pack.len == 0) {
        w->pack_file = new_file(w);
    }
    e->file = w->pack_file;
    e->position = (uint32_t)w->pack.len;
    e->size = (uint32_t)contents->len;
    e->shared = true;
    bytes_put(&w->pack, contents->data, contents->len);
    if (bytes_error(contents) != 0 || bytes_error(&w->pack) != 0) {
        return writer_no_memory(err);
    }
    manifest_hash(contents->data, contents->len, e->hash);
    return w->pack.len >= WRITER_FILE_BYTES ? flush_pack(w, err) : 0;
}

/* --- Committing --- */

static int note_named(void *ids, const struct extent *e)
{
    return ids_add(ids, e->file);
}

/* Deletes the files that the manifest does not name. */
static int collect(struct writer *w, struct error *err)
{
    struct file_ids named = {0};
    size_t kept = 0;
    if (manifest_each_extent(&w->m, note_named, &named) != 0) {
        free(named.at);
        return writer_no_memory(err);
    }
    ids_sort(&named);
    int rc = 0;
    for (size_t i = 0; i < w->files.n; i++) {
        uint64_t file = w->files.at[i];
        if (rc == 0 && !ids_have(&named, named.n, file)) {
            rc = target_delete_start(w->o.target, files_data_name(file).text, err);
        } else {
            w->files.at[kept++] = file;
        }
    }
    w->files.n = w->n_committed = kept;
    ids_sort(&w->files);
    free(named.at);
    return rc == 0 ? target_flush(w->o.target, err) : rc;
}

static int store_index(struct writer *w, struct bytes *bytes, struct error *err)
{
    manifest_encode_index(&w->m, bytes);
    bool is_new = w->m.n_streams == 0 && w->m.n_recordings == 0 && w->m.index.file == 0;
    if (is_new ||
        (bytes_error(bytes) == 0 && files_extent_matches(&w->m.index, bytes->data, bytes->len))) {
        return 0;
    }
    return store(w, bytes, &w->m.index, err);
}

/* The upload may have waited for the bucket until another writer took the lock. That one may need
 * the files that this commit is about to delete. In a divided backup, one is always waiting. */
static int follow_numbered(struct writer *w, int64_t upload_ms, struct error *err)
{
    struct target *t = w->o.target;
    bool may_be_lost = writer_is_divided(w) || writer_now_ms(w) - upload_ms > LEASE_MS / 2;
    int rc = may_be_lost ? target_lock(t, err) : 0;
    if (rc == 0) {
        rc = files_store_hint(t, &w->m, err);
    }
    if (rc != 0) {
        return rc;
    }
    return target_delete_start(t, files_manifest_name(true, w->m.sequence - 1).text, err);
}

static int store_manifest(struct writer *w, struct bytes *bytes, struct error *err)
{
    w->m.sequence++;
    bytes_reset(bytes);
    manifest_encode(&w->m, bytes);
    if (bytes_error(bytes) != 0) {
        return writer_no_memory(err);
    }
    int rc = target_lock(w->o.target, err);
    if (rc != 0) {
        return rc;
    }
    int64_t start_ms = writer_now_ms(w);
    rc = target_put(w->o.target, files_manifest_name(w->m.numbered, w->m.sequence).text,
                    bytes->data, bytes->len, err);
    if (rc != WEIR_ENOSPC || w->o.target->remote) {
        w->n_committed = w->files.n; /* it may name them, also after an error */
    }
    if (rc == 0 && w->m.numbered) {
        rc = follow_numbered(w, start_ms, err);
    }
    return rc;
}

int writer_commit(struct writer *w, struct error *err)
{
    struct bytes bytes;
    bytes_init(&bytes, MANIFEST_BYTES_MAX);
    int rc = flush_pack(w, err);
    if (rc == 0) {
        rc = store_index(w, &bytes, err);
    }
    if (rc == 0) {
        rc = store_manifest(w, &bytes, err);
    }
    bytes_close(&bytes);
    w->has_mended = false;
    w->committed_ms = writer_now_ms(w);
    return rc == 0 ? collect(w, err) : rc;
}

/* --- Loading --- */

static int note_listed(void *data, const char *name)
{
    struct writer *w = data;
    uint64_t file = files_data_id(name);
    return file != 0 ? ids_add(&w->files, file) : 0;
}

static int note_numbered(void *ids, const char *name)
{
    uint64_t sequence = files_manifest_sequence(name);
    return sequence != 0 ? ids_add(ids, sequence) : 0;
}

static int delete_earlier_manifests(struct writer *w, struct error *err)
{
    struct file_ids found = {0};
    int rc = files_list_manifests(w->o.target, w->m.hint, note_numbered, &found, err);
    for (size_t i = 0; rc == 0 && i < found.n; i++) {
        if (found.at[i] < w->m.sequence) {
            rc = target_delete(w->o.target, files_manifest_name(true, found.at[i]).text, err);
        }
    }
    free(found.at);
    if (rc == WEIR_ENOMEM) {
        return writer_no_memory(err);
    }
    return rc == 0 ? target_delete(w->o.target, MANIFEST_NAME, err) : rc;
}

int writer_check_owner(const struct writer_options *o, const char *name,
                       const struct summary *found, uint64_t cluster_id, struct error *err)
{
    const char *path = target_path(o->target, name);
    if (found->cluster_id != cluster_id) {
        return error_set(err, WEIR_ECONFIG,
                         "%s is of another cluster (%016" PRIx64 ", not %016" PRIx64
                         "); choose an empty target",
                         path, found->cluster_id, cluster_id);
    }
    if (memcmp(found->public_key, o->public_key, BACKUP_KEY_BYTES) != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%s is encrypted to another key; use that one, or choose an empty target",
                         path);
    }
    return 0;
}

static int check_owner(struct writer *w, uint64_t cluster_id, struct error *err)
{
    const struct summary found = manifest_summary(&w->m);
    const struct file_name name = files_manifest_name(w->m.numbered, w->m.sequence);
    int rc = w->o.records != NULL
                 ? files_check_share(w->o.target, &w->m, w->o.records->id, w->o.share, err)
                 : files_check_share(w->o.target, &w->m, 0, SHARE_NONE, err);
    return rc == 0 ? writer_check_owner(&w->o, name.text, &found, cluster_id, err) : rc;
}

static int load_or_start(struct writer *w, uint64_t cluster_id, struct error *err)
{
    int rc = target_lock(w->o.target, err);
    if (rc != 0) {
        return rc;
    }
    w->has_lock = true;
    rc = files_load_manifest(w->o.target, &w->m, err);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (w->o.records != NULL) {
        w->m.id = w->o.records->id;
        w->m.n_shares = w->o.records->n_shares;
        w->m.share = w->o.share;
    } else {
        w->m.id = new_file(w);
    }
    w->m.cluster_id = cluster_id;
    w->m.started_ms = writer_now_ms(w);
    memcpy(w->m.public_key, w->o.public_key, BACKUP_KEY_BYTES);
    return 0;
}

int writer_load(struct writer *w, uint64_t cluster_id, struct error *err)
{
    int rc = w->loaded ? 0 : load_or_start(w, cluster_id, err);
    if (rc == 0) {
        rc = check_owner(w, cluster_id, err);
    }
    if (rc != 0 || w->loaded) {
        return rc;
    }
    rc = target_list(w->o.target, FILES_DATA, note_listed, w, err);
    w->n_committed = w->files.n;
    if (rc != 0) {
        return rc == WEIR_ENOMEM ? writer_no_memory(err) : rc;
    }
    /* Before garbage goes, this commit overtakes one whose outcome is unknown. On a full target the
     * garbage may be what is in the way. */
    w->m.numbered |= w->o.target->remote;
    w->m.sequence += w->m.numbered;
    rc = writer_commit(w, err);
    if (rc == WEIR_ENOSPC && (!writer_is_divided(w) || target_lock(w->o.target, NULL) == 0)) {
        (void)collect(w, NULL);
    }
    if (rc == 0 && w->m.numbered) {
        rc = delete_earlier_manifests(w, err);
    }
    w->loaded = rc == 0;
    return rc;
}

void writer_unload(struct writer *w)
{
    int rc = 0;
    audit_close(w);
    target_set_waiting(w->o.target, false); /* the next load deletes what is left */
    target_reset(w->o.target);
    for (size_t i = w->n_committed; rc == 0 && i < w->files.n; i++) {
        rc = target_delete_start(w->o.target, files_data_name(w->files.at[i]).text, NULL);
    }
    target_reset(w->o.target);
    target_set_waiting(w->o.target, true);
    media_close(w);
    overview_close(w);
    manifest_close(&w->m);
    serials_close(&w->cut.late);
    w->cut = (struct cut){0};
    bytes_close(&w->pack);
    bytes_init(&w->pack, FILE_BYTES_MAX);
    free(w->files.at);
    w->files = (struct file_ids){0};
    w->n_committed = 0;
    w->idle = (struct writer_idle){0};
    w->loaded = w->checked = false;
}
