/* Checks every block of a store that has just been opened. Damage is found then, when the store can
 * be rebuilt, and not while serving.
 *
 * Most files pass the fast check of table.h. RocksDB reads all keys in the ranges of the others, so
 * only its own checks declare a store damaged. */
#include <limits.h>
#include <stdlib.h>

#include "base/text/strbuf.h"
#include "views/overlay.h"
#include "views/store/priv.h"
#include "views/store/table.h"

#define READ_BYTES (256U << 10)

struct key_range {
    const uint8_t *first, *last;
    size_t first_len, last_len;
};

static bool file_is_intact(const char *dir, const char *name, char buffer[READ_BYTES])
{
    char path[PATH_MAX];
    FILE *file = str_format(path, sizeof(path), "%s/%s", dir, name) ? fopen(path, "re") : NULL;
    if (file == NULL) {
        return false;
    }
    bool is_intact = setvbuf(file, buffer, _IOFBF, READ_BYTES) == 0 && table_is_intact(file);
    (void)fclose(file);
    return is_intact;
}

static struct key_range range_of(const rocksdb_livefiles_t *files, int i)
{
    struct key_range r = {0};
    r.first = (const uint8_t *)rocksdb_livefiles_smallestkey(files, i, &r.first_len);
    r.last = (const uint8_t *)rocksdb_livefiles_largestkey(files, i, &r.last_len);
    return r;
}

static int compare_ranges(const void *a, const void *b)
{
    const struct key_range *x = a, *y = b;
    return key_compare(x->first, x->first_len, y->first, y->first_len);
}

static bool is_at_most(const struct view_cursor *c, const uint8_t *limit, size_t limit_len)
{
    size_t len = 0;
    const uint8_t *key = view_cursor_key(c, &len);
    return view_cursor_valid(c) && key_compare(key, len, limit, limit_len) <= 0;
}

/* Ranges overlap, but each key is read once. */
static int read_ranges(struct view_cursor *c, struct key_range *ranges, size_t n, struct error *err)
{
    int rc = 0;
    qsort(ranges, n, sizeof(*ranges), compare_ranges);
    for (size_t i = 0; i < n && rc == 0; i++) {
        if (i == 0 || is_at_most(c, ranges[i].first, ranges[i].first_len)) {
            view_cursor_seek(c, ranges[i].first, ranges[i].first_len, false);
        }
        while (is_at_most(c, ranges[i].last, ranges[i].last_len)) {
            view_cursor_step(c, false);
        }
        rc = view_cursor_error(c, err);
    }
    return rc;
}

int store_verify(struct view_store *s, const char *dir, struct error *err)
{
    /* The cursor comes first, because it keeps compactions from deleting the files. */
    struct view_cursor *c = view_cursor_new_bulk(s, "", 0);
    const rocksdb_livefiles_t *files = rocksdb_livefiles(s->db);
    int n_files = rocksdb_livefiles_count(files);
    struct key_range *doubtful = calloc((size_t)n_files + 1, sizeof(*doubtful));
    char *buffer = malloc(READ_BYTES);
    int rc = 0;
    if (c == NULL || doubtful == NULL || buffer == NULL) {
        rc = error_set(err, WEIR_ENOMEM, "views: checking %d files", n_files);
    } else {
        size_t n = 0;
        for (int i = 0; i < n_files; i++) {
            if (!file_is_intact(dir, rocksdb_livefiles_name(files, i), buffer)) {
                doubtful[n++] = range_of(files, i);
            }
        }
        rc = read_ranges(c, doubtful, n, err);
    }
    free(buffer);
    free(doubtful);
    rocksdb_livefiles_destroy(files);
    view_cursor_free(c);
    return rc;
}
