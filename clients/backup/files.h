/* Reads and checks the files of a backup that need no key. Shared by reader and writer. Errors name
 * the file. */
#ifndef CLIENTS_BACKUP_FILES_H
#define CLIENTS_BACKUP_FILES_H

#include "clients/backup/manifest.h"
#include "clients/backup/media_list.h"

#define FILES_DATA     "data"
#define FILES_NUMBERED "manifests"
#define FILES_MEDIA    "media"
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
