/* The files of one recording in a backup. Its bytes are the files in order of their names:
 *
 *   object, NUL, le32 size, le64 removed_ms
 *
 * The manifest has the list's hash and version. Any thread; no state. */
#ifndef CLIENTS_BACKUP_MEDIA_LIST_H
#define CLIENTS_BACKUP_MEDIA_LIST_H

#include "base/bytes.h"
#include "store/store.h"

struct media_file {
    char object[STORE_OBJECT_NAME_MAX + 1];
    bool is_addition; /* the recording's first list lacks it; not stored */
    uint32_t size;
    int64_t removed_ms; /* 0: the site has it */
};
struct media_list {
    struct media_file *at;
    size_t n, cap;
};

/* Appends; WEIR_ENOMEM. */
int media_list_add(struct media_list *list, const struct media_file *file);
void media_list_sort(struct media_list *list);
/* Searches the first `n_sorted` files. NULL: it is not among them. */
struct media_file *media_list_find(const struct media_list *list, size_t n_sorted,
                                   const char *object);
/* Replaces the file among the first `n_sorted`, else appends it, as an addition. WEIR_ENOMEM. */
int media_list_put(struct media_list *list, size_t n_sorted, const struct media_file *file);
/* Of a sorted list. Errors stick in `out`. */
void media_list_encode(const struct media_list *list, bool only_additions, struct bytes *out);
/* Fills an empty list, which must be closed also after a failure. WEIR_ECORRUPT, WEIR_ENOMEM. */
int media_list_decode(struct media_list *list, uint64_t broadcast, const void *data, size_t len);
void media_list_close(struct media_list *list);
/* True for a valid name of an object of this broadcast. */
bool media_belongs_to(const char *object, uint64_t broadcast);

#endif
