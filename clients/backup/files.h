/* Reads and checks the files of a backup that need no key. Shared by reader and writer. Errors name
 * the file. */
#ifndef CLIENTS_BACKUP_FILES_H
#define CLIENTS_BACKUP_FILES_H

#include "clients/backup/manifest.h"
#include "clients/backup/media_list.h"

#define FILES_DATA     "data"
#define FILES_NUMBERED "manifests"
#define FILES_MEDIA    "media"
#define FILES_SHARES   "shares"
#define FILE_BYTES_MAX ((size_t)STORE_OBJECT_MAX + 4096)

struct file_name {
    char text[TARGET_NAME_MAX];
};
struct file_name files_data_name(uint64_t file);
/* 0: it is no such name. */
uint64_t files_data_id(const char *name);
struct file_name files_manifest_name(bool numbered, uint64_t sequence);
/* 0: it is no name in manifests/. */
uint64_t files_manifest_sequence(const char *name);
struct file_name files_media_name(const char *object);
struct file_name files_media_folder(uint64_t broadcast);

/* Fills a zeroed manifest; it stays zeroed after a failure. WEIR_ENOTFOUND: the target has no
 * backup. */
int files_load_manifest(struct target *t, struct manifest *ret_manifest, struct error *err);
/* WEIR_ECONFIG unless `m` is that share of the backup `id`. SHARE_NONE: unless it is no share. */
int files_check_share(struct target *t, const struct manifest *m, uint64_t id, uint32_t share,
                      struct error *err);
/* See target_open_below. */
int files_open_share(struct target *t, uint32_t share, struct target **ret_target,
                     struct error *err);
/* The names in manifests/ behind a hint (manifest.h). */
int files_list_manifests(struct target *t, uint64_t hint, target_list_cb cb, void *data,
                         struct error *err);
/* After a numbered manifest was stored: renews the hint now and then. */
int files_store_hint(struct target *t, struct manifest *m, struct error *err);

#define FILES_WINDOW_WIDE 768 /* for many small files */
/* What a caller has prefetched and not read yet. */
struct files_window {
    size_t files_max, files;
    uint64_t bytes;
};
/* Counts a file. False: the window has no room for it. */
bool files_window_take(struct files_window *window, uint64_t size);
/* The same, and prefetches the extent's file. */
bool files_prefetch(struct target *t, const struct extent *e, struct files_window *window);

/* Replaces the contents of `out`. WEIR_ENOTFOUND: the file is missing. */
int files_load_extent(struct target *t, const struct extent *e, struct bytes *out,
                      struct error *err);
bool files_extent_matches(const struct extent *e, const uint8_t *data, size_t len);
/* Fills an empty list, which must be closed also after a failure. */
int files_load_list(struct target *t, const struct manifest_recording *r, struct media_list *list,
                    struct error *err);
/* The message for a code of a decoder; returns the code. */
int files_refuse(struct target *t, const char *name, int code, struct error *err);

#endif
