#include "clients/backup/files.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"

#define LOAD_TRIES  5
#define HINT_NAME   "hint"
#define HINT_PREFIX "weir-backup-hint-1 "
#define HINT_SIZE   64
#define HINT_EVERY  32 /* commits */
#define HINT_BEHIND 8

struct file_name files_data_name(uint64_t file)
{
    struct file_name name;
    (void)snprintf(name.text, sizeof(name.text), FILES_DATA "/%016" PRIx64, file);
    return name;
}

uint64_t files_data_id(const char *name)
{
    const char *slash = strchr(name, '/');
    uint64_t file = slash != NULL ? strtoull(slash + 1, NULL, 16) : 0;
    return strcmp(files_data_name(file).text, name) == 0 ? file : 0;
}

struct file_name files_manifest_name(bool numbered, uint64_t sequence)
{
    struct file_name name = {MANIFEST_NAME};
    if (numbered) {
        (void)snprintf(name.text, sizeof(name.text), FILES_NUMBERED "/%016" PRIx64, sequence);
    }
    return name;
}

uint64_t files_manifest_sequence(const char *name)
{
    const char *slash = strchr(name, '/');
    uint64_t sequence = slash != NULL ? strtoull(slash + 1, NULL, 16) : 0;
    return strcmp(files_manifest_name(true, sequence).text, name) == 0 ? sequence : 0;
}

struct file_name files_media_name(const char *object)
{
    struct file_name name;
    (void)snprintf(name.text, sizeof(name.text), FILES_MEDIA "/%.*s", STORE_OBJECT_NAME_MAX,
                   object);
    return name;
}

struct file_name files_media_folder(uint64_t broadcast)
{
    struct file_name name;
    (void)snprintf(name.text, sizeof(name.text), FILES_MEDIA "/%016" PRIx64, broadcast);
    return name;
}

int files_refuse(struct target *t, const char *name, int code, struct error *err)
{
    const char *path = target_path(t, name);
    switch (code) {
    case WEIR_ENOTFOUND:
        return error_set(err, code, "%s is missing", path);
    case WEIR_ECORRUPT:
    case WEIR_ETOOBIG:
        return error_set(err, WEIR_ECORRUPT, "%s is damaged, truncated, or of another backup",
                         path);
    case WEIR_EVERSION:
        return error_set(err, code, "%s was written by a newer version of Weir", path);
    default:
        return error_set(err, code, "%s: %s", path, error_name(code));
    }
}

bool files_extent_matches(const struct extent *e, const uint8_t *data, size_t len)
{
    uint8_t hash[MANIFEST_HASH_SIZE];
    if (len != e->size) {
        return false;
    }
    manifest_hash(data, len, hash);
    return memcmp(hash, e->hash, sizeof(hash)) == 0;
}

int files_load_extent(struct target *t, const struct extent *e, struct bytes *out,
                      struct error *err)
{
    const struct file_name name = files_data_name(e->file);
    /* One more byte shows a file that is too long. */
    int rc = target_get(t, name.text, e->position, (uint64_t)e->size + !e->shared, out, err);
    if (rc == WEIR_ENOTFOUND || rc == WEIR_ETOOBIG) {
        return files_refuse(t, name.text, rc, err);
    }
    if (rc == 0 && out->len < e->size) {
        return error_set(err, WEIR_ECORRUPT, "%s is truncated", target_path(t, name.text));
    }
    if (rc == 0 && !files_extent_matches(e, out->data, out->len)) {
        return files_refuse(t, name.text, WEIR_ECORRUPT, err);
    }
    return rc;
}

bool files_window_take(struct files_window *window, uint64_t size)
{
    if (window->files == window->files_max ||
        (window->files > 0 && window->bytes + size > TARGET_WINDOW_BYTES)) {
        return false;
    }
    window->files++;
    window->bytes += size;
    return true;
}

bool files_prefetch(struct target *t, const struct extent *e, struct files_window *window)
{
    if (!files_window_take(window, e->size)) {
        return false;
    }
    if (e->file != 0) {
        target_prefetch(t, files_data_name(e->file).text, (uint64_t)e->position + e->size);
    }
    return true;
}

/* --- Lists of media --- */

static int load_one_list(struct target *t, uint64_t broadcast, const struct extent *e,
                         struct media_list *list, struct error *err)
{
    struct bytes bytes;
    if (e->file == 0) {
        return 0;
    }
    bytes_init(&bytes, FILE_BYTES_MAX);
    int rc = files_load_extent(t, e, &bytes, err);
    if (rc == 0 && (rc = media_list_decode(list, broadcast, bytes.data, bytes.len)) != 0) {
        rc = files_refuse(t, files_data_name(e->file).text, rc, err);
    }
    bytes_close(&bytes);
    return rc;
}

int files_load_list(struct target *t, const struct manifest_recording *r, struct media_list *list,
                    struct error *err)
{
    struct media_list additions = {0};
    int rc = load_one_list(t, r->id, &r->additions, &additions, err);
    if (rc == 0) {
        rc = load_one_list(t, r->id, &r->list, list, err);
    }
    size_t n_sorted = list->n;
    for (size_t i = 0; rc == 0 && i < additions.n; i++) {
        if (media_list_put(list, n_sorted, &additions.at[i]) != 0) {
            rc = error_set(err, WEIR_ENOMEM, "out of memory");
        }
    }
    if (additions.n > 0) {
        media_list_sort(list);
    }
    media_list_close(&additions);
    return rc;
}

/* --- The hint --- */

int files_list_manifests(struct target *t, uint64_t hint, target_list_cb cb, void *data,
                         struct error *err)
{
    return target_list_after(t, FILES_NUMBERED, files_manifest_name(true, hint).text, cb, data,
                             err);
}

/* It stays behind the manifest, so that a new writer also finds the ones that were not deleted. */
int files_store_hint(struct target *t, struct manifest *m, struct error *err)
{
    char text[HINT_SIZE];
    if (m->sequence < m->hint + HINT_BEHIND + HINT_EVERY) {
        return 0;
    }
    m->hint = m->sequence - HINT_BEHIND;
    size_t len = str_print(text, sizeof(text), HINT_PREFIX "%016" PRIx64 "\n", m->hint);
    return target_put_start(t, HINT_NAME, text, len, err);
}

static int load_hint(struct target *t, struct bytes *bytes, uint64_t *ret_hint, struct error *err)
{
    char text[HINT_SIZE];
    int rc = t->remote ? target_get(t, HINT_NAME, 0, HINT_SIZE, bytes, err) : WEIR_ENOTFOUND;
    if (rc == 0 && bytes->len > 0 &&
        str_copy_n(text, sizeof(text), (const char *)bytes->data, bytes->len) &&
        strncmp(text, HINT_PREFIX, strlen(HINT_PREFIX)) == 0) {
        *ret_hint = strtoull(text + strlen(HINT_PREFIX), NULL, 16);
    }
    /* A key whose right to list is limited to a prefix gets 403 for an absent file. */
    return rc == WEIR_ENOTFOUND || rc == WEIR_EAUTH ? 0 : rc;
}

/* --- The manifest --- */

static int is_data_file(void *data, const char *name)
{
    (void)data;
    return files_data_id(name) != 0;
}

/* A manifest is written before any other file. */
static int explain_absence(struct target *t, struct error *err)
{
    const char *name = t->remote ? FILES_NUMBERED "/*" : MANIFEST_NAME;
    int rc = target_list(t, FILES_DATA, is_data_file, NULL, err);
    if (rc == 1) {
        return error_set(err, WEIR_ECORRUPT, "%s is missing: put it back, or use another target",
                         target_path(t, name));
    }
    if (rc == 0) {
        return error_set(err, WEIR_ENOTFOUND, "there is no backup: %s does not exist",
                         target_path(t, name));
    }
    return rc;
}

static int load_index(struct target *t, struct manifest *m, struct bytes *bytes, struct error *err)
{
    const struct file_name name = files_data_name(m->index.file);
    int rc = files_load_extent(t, &m->index, bytes, err);
    if (rc == WEIR_ENOTFOUND) {
        return error_set(err, WEIR_ECORRUPT, "%s is missing, or the file %s is of another backup",
                         target_path(t, name.text),
                         files_manifest_name(m->numbered, m->sequence).text);
    }
    if (rc == 0 && (rc = manifest_decode_index(m, bytes->data, bytes->len)) != 0) {
        return files_refuse(t, name.text, rc, err);
    }
    return rc;
}

static int keep_highest(void *data, const char *name)
{
    uint64_t *highest = data, sequence = files_manifest_sequence(name);
    if (sequence > *highest) {
        *highest = sequence;
    }
    return 0;
}

static int load_once(struct target *t, struct manifest *m, struct bytes *bytes, struct error *err)
{
    uint64_t highest = 0;
    int rc = load_hint(t, bytes, &m->hint, err);
    if (rc == 0) {
        rc = files_list_manifests(t, m->hint, keep_highest, &highest, err);
    }
    if (rc == 0 && highest == 0 && m->hint != 0) {
        m->hint = 0;
        rc = files_list_manifests(t, 0, keep_highest, &highest, err);
    }
    const struct file_name name = files_manifest_name(highest != 0, highest);
    if (rc == 0) {
        rc = target_get(t, name.text, 0, 0, bytes, err);
    }
    if (rc == WEIR_ENOTFOUND) {
        return explain_absence(t, err);
    }
    if (rc != 0) {
        return rc;
    }
    rc = manifest_decode(m, bytes->data, bytes->len);
    m->numbered = highest != 0;
    if (rc == 0 && m->numbered && m->sequence != highest) {
        rc = WEIR_ECORRUPT;
    }
    if (rc != 0) {
        return files_refuse(t, name.text, rc, err);
    }
    return m->index.file != 0 ? load_index(t, m, bytes, err) : 0;
}

int files_load_manifest(struct target *t, struct manifest *ret_manifest, struct error *err)
{
    struct bytes bytes;
    int rc = WEIR_ECORRUPT;
    bytes_init(&bytes, MANIFEST_BYTES_MAX);
    /* A writer may replace the manifest, and delete its index, between two reads. */
    for (unsigned i = 0; i < LOAD_TRIES && rc == WEIR_ECORRUPT; i++) {
        rc = load_once(t, ret_manifest, &bytes, err);
        if (rc != 0) {
            manifest_close(ret_manifest);
        }
    }
    bytes_close(&bytes);
    return rc;
}

/* --- Shares --- */

int files_check_share(struct target *t, const struct manifest *m, uint64_t id, uint32_t share,
                      struct error *err)
{
    if (share == SHARE_NONE && manifest_is_share(m)) {
        return error_set(
            err, WEIR_ECONFIG,
            "%.150s is only a share of a backup; name the folder that has " FILES_SHARES "/",
            t->root);
    }
    if (share != SHARE_NONE && (!manifest_is_share(m) || m->share != share || m->id != id)) {
        return error_set(err, WEIR_ECONFIG, "%.150s is of another backup or share; move it away",
                         t->root);
    }
    return 0;
}

int files_open_share(struct target *t, uint32_t share, struct target **ret_target,
                     struct error *err)
{
    char folder[TARGET_BELOW_MAX];
    (void)snprintf(folder, sizeof(folder), FILES_SHARES "/%u", share);
    return target_open_below(t, folder, ret_target, err);
}
