#include "clients/backup/media_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "clients/backup/manifest.h"

int media_list_add(struct media_list *list, const struct media_file *file)
{
    struct media_file *at = grow(list->at, list->n, &list->cap, sizeof(*at));
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    list->at = at;
    at[list->n++] = *file;
    return 0;
}

/* A file starts with its name. */
static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

void media_list_sort(struct media_list *list)
{
    if (list->n > 1) {
        qsort(list->at, list->n, sizeof(*list->at), by_name);
    }
}

struct media_file *media_list_find(const struct media_list *list, size_t n_sorted,
                                   const char *object)
{
    return n_sorted > 0 ? bsearch(object, list->at, n_sorted, sizeof(*list->at), by_name) : NULL;
}

int media_list_put(struct media_list *list, size_t n_sorted, const struct media_file *file)
{
    struct media_file *known = media_list_find(list, n_sorted, file->object);
    struct media_file addition = *file;
    addition.is_addition = true;
    if (known == NULL) {
        return media_list_add(list, &addition);
    }
    *known = addition;
    return 0;
}

void media_list_encode(const struct media_list *list, bool only_additions, struct bytes *out)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct media_file *file = &list->at[i];
        if (only_additions && !file->is_addition) {
            continue;
        }
        bytes_put(out, file->object, strlen(file->object) + 1);
        bytes_put_le32(out, file->size);
        bytes_put_le64(out, (uint64_t)file->removed_ms);
    }
}

bool media_belongs_to(const char *object, uint64_t broadcast)
{
    return store_object_valid(object) && strtoull(object, NULL, 16) == broadcast;
}

int media_list_decode(struct media_list *list, uint64_t broadcast, const void *data, size_t len)
{
    struct cursor c;
    int rc = 0;
    cursor_init(&c, data, len);
    while (rc == 0 && cursor_left(&c) > 0) {
        struct media_file file = {0};
        manifest_take_text(&c, file.object, sizeof(file.object));
        file.size = cursor_le32(&c);
        file.removed_ms = (int64_t)cursor_le64(&c);
        if (!cursor_ok(&c) || !media_belongs_to(file.object, broadcast) || file.removed_ms < 0 ||
            (list->n > 0 && strcmp(list->at[list->n - 1].object, file.object) >= 0)) {
            return WEIR_ECORRUPT;
        }
        rc = media_list_add(list, &file);
    }
    return rc;
}

void media_list_close(struct media_list *list)
{
    free(list->at);
    *list = (struct media_list){0};
}
