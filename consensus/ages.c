#include "consensus/ages.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/system/files.h"

#define MAGIC     "WEIRAGES"
#define VERSION   1
#define HEAD_SIZE 28
#define MARK_SIZE 16
#define PATH_MAX_ 1024

/* Stops at the largest time that the file can hold. */
static uint64_t open_for(const struct ages *a, uint64_t now_ns)
{
    uint64_t ms = a->open_ms + (now_ns - a->opened_ns) / 1000000u;
    return ms < INT64_MAX ? ms : INT64_MAX;
}

void ages_open(struct ages *a, uint64_t now_ns)
{
    a->opened_ns = now_ns;
}

void ages_close(struct ages *a)
{
    free(a->marks);
    *a = (struct ages){0};
}

static void drop_first(struct ages *a, unsigned n)
{
    a->n -= n;
    memmove(a->marks, a->marks + n, a->n * sizeof(a->marks[0]));
}

/* Removes the least useful mark: the one whose neighbours are the closest, relative to their
 * age. */
static void thin_out(struct ages *a, uint64_t open_ms)
{
    unsigned least = 1;
    double least_gap = 0;
    for (unsigned i = 1; i + 1 < a->n; i++) {
        double gap = (double)(a->marks[i + 1].at_ms - a->marks[i - 1].at_ms) /
                     (double)(open_ms - a->marks[i + 1].at_ms + 1);
        if (i == 1 || gap < least_gap) {
            least = i;
            least_gap = gap;
        }
    }
    a->n--;
    memmove(&a->marks[least], &a->marks[least + 1], (a->n - least) * sizeof(a->marks[0]));
}

void ages_note(struct ages *a, int64_t offset, int64_t start, uint64_t now_ns)
{
    unsigned gone = 0;
    if (a->marks == NULL && (a->marks = calloc(AGES_MAX, sizeof(a->marks[0]))) == NULL) {
        return;
    }
    while (gone < a->n && a->marks[gone].offset <= start) {
        gone++;
    }
    drop_first(a, gone);
    if (offset <= start || (a->n > 0 && a->marks[a->n - 1].offset >= offset)) {
        return;
    }
    if (a->n == AGES_MAX) {
        thin_out(a, open_for(a, now_ns));
    }
    a->marks[a->n++] = (struct age_mark){.offset = offset, .at_ms = open_for(a, now_ns)};
}

int64_t ages_older(const struct ages *a, uint64_t age_ms, uint64_t now_ns)
{
    uint64_t open_ms = open_for(a, now_ns);
    int64_t found = 0;
    for (unsigned i = 0; i < a->n && a->marks[i].at_ms + age_ms <= open_ms; i++) {
        found = a->marks[i].offset;
    }
    return found;
}

/* --- The file --- */

void ages_encode(const struct ages *a, uint64_t now_ns, struct bytes *out)
{
    size_t begin = out->len;
    bytes_put(out, MAGIC, 8);
    bytes_put_le32(out, 0);
    bytes_put_le32(out, VERSION);
    bytes_put_le64(out, open_for(a, now_ns));
    bytes_put_le32(out, a->n);
    for (unsigned i = 0; i < a->n; i++) {
        bytes_put_le64(out, (uint64_t)a->marks[i].offset);
        bytes_put_le64(out, a->marks[i].at_ms);
    }
    if (bytes_error(out) == 0) {
        store_le32(out->data + begin + 8, crc32c(0, out->data + begin + 12, out->len - begin - 12));
    }
}

static bool is_valid(const uint8_t *data, size_t n)
{
    uint64_t before_ms = 0;
    int64_t before = 0;
    if (n < HEAD_SIZE || memcmp(data, MAGIC, 8) != 0 ||
        load_le32(data + 8) != crc32c(0, data + 12, n - 12) || load_le32(data + 12) != VERSION ||
        load_le32(data + 24) > AGES_MAX || n != HEAD_SIZE + MARK_SIZE * load_le32(data + 24)) {
        return false;
    }
    for (const uint8_t *p = data + HEAD_SIZE; p < data + n; p += MARK_SIZE) {
        int64_t offset = (int64_t)load_le64(p);
        uint64_t at_ms = load_le64(p + 8);
        if (offset <= before || at_ms < before_ms || at_ms > load_le64(data + 16)) {
            return false;
        }
        before = offset;
        before_ms = at_ms;
    }
    return load_le64(data + 16) <= INT64_MAX;
}

int ages_decode(struct ages *a, const uint8_t *data, size_t n)
{
    if (!is_valid(data, n)) {
        return WEIR_ECORRUPT;
    }
    struct age_mark *marks = calloc(AGES_MAX, sizeof(*marks));
    if (marks == NULL) {
        return WEIR_ENOMEM;
    }
    free(a->marks);
    a->marks = marks;
    a->open_ms = load_le64(data + 16);
    a->n = load_le32(data + 24);
    for (unsigned i = 0; i < a->n; i++) {
        const uint8_t *p = data + HEAD_SIZE + (size_t)MARK_SIZE * i;
        marks[i] = (struct age_mark){.offset = (int64_t)load_le64(p), .at_ms = load_le64(p + 8)};
    }
    return 0;
}

int ages_save(const struct ages *a, struct env *env, const char *dir, uint64_t now_ns,
              struct error *err)
{
    char path[PATH_MAX_], next[PATH_MAX_ + 8];
    struct env_file *file = NULL;
    struct bytes out;
    (void)snprintf(path, sizeof(path), "%s/ages", dir);
    (void)snprintf(next, sizeof(next), "%s.new", path);
    bytes_init(&out, AGES_SIZE_MAX);
    ages_encode(a, now_ns, &out);
    int rv = bytes_error(&out) != 0 ? error_set(err, bytes_error(&out), "%s: no memory", path) : 0;
    rv = rv == 0 ? env_file_open(env, next, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, err) : rv;
    if (rv == 0) {
        rv = env_file_truncate(file, 0, err);
        rv = rv == 0 ? env_file_pwrite(file, out.data, out.len, 0, err) : rv;
        env_file_close(file);
    }
    bytes_close(&out);
    return rv == 0 ? env_rename(env, next, path, err) : rv;
}

int ages_load(struct ages *a, struct env *env, const char *dir, struct error *err)
{
    char path[PATH_MAX_];
    uint8_t data[AGES_SIZE_MAX + 1];
    size_t n = 0;
    (void)snprintf(path, sizeof(path), "%s/ages", dir);
    int rv = file_read_start(env, path, data, sizeof(data), &n, err);
    if (rv != 0) {
        return rv == WEIR_ENOTFOUND ? 0 : rv;
    }
    rv = ages_decode(a, data, n);
    return rv == WEIR_ECORRUPT ? error_set(err, rv, "%s: damaged", path) : rv;
}
