/* Numbered objects of one rendition, whose bytes name them. Included by one test program. */
#ifndef TESTS_UNIT_STORE_PACK_FIXTURE_H
#define TESTS_UNIT_STORE_PACK_FIXTURE_H

#include <dirent.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "store/pack_format.h"
#include "store_fixture.h"

#define BROADCAST  "00000000000000ab"
#define FIRST_PACK "source-7-0.m4s.pack"
#define SIZE       5000u
#define FILE_MAX   (1u << 20)
#define PENDING    1

struct text {
    char text[384];
};

static inline struct text object_of(unsigned number)
{
    struct text object;
    (void)snprintf(object.text, sizeof(object.text), BROADCAST "/source-7-%u.m4s", number);
    return object;
}

static inline struct text path_of(const char *file)
{
    struct text path;
    (void)snprintf(path.text, sizeof(path.text), "%s/00/" BROADCAST "/%.255s", dir, file);
    return path;
}

static inline struct text own_path_of(unsigned number)
{
    return path_of(object_of(number).text + sizeof(BROADCAST));
}

/* Lines of 16 bytes: "<007> 000000012\n". */
static inline const uint8_t *bytes_of(unsigned number, size_t size)
{
    static char bytes[FILE_MAX + 32];
    for (size_t at = 0; at < size; at += 16) {
        (void)snprintf(bytes + at, 32, "<%03u> %09u\n", number % 1000, (unsigned)(at / 16));
    }
    return (const uint8_t *)bytes;
}

/* 0: it is absent or empty. */
static inline size_t read_file(const char *path, uint8_t ret_bytes[FILE_MAX])
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return 0;
    }
    size_t n = fread(ret_bytes, 1, FILE_MAX, f);
    assert_int_equal(fclose(f), 0);
    return n;
}

/* Zeros become holes, which spares the disk. */
static inline void write_file(const char *path, const uint8_t *bytes, size_t n)
{
    static const uint8_t zeros[PACK_BLOCK_BYTES];
    (void)unlink(path); /* a file system may flush a file that is truncated and written again */
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_int_equal(ftruncate(fileno(f), (off_t)n), 0);
    for (size_t at = 0; at < n; at += PACK_BLOCK_BYTES) {
        size_t len = n - at < PACK_BLOCK_BYTES ? n - at : PACK_BLOCK_BYTES;
        if (memcmp(bytes + at, zeros, len) != 0) {
            assert_int_equal(pwrite(fileno(f), bytes + at, len, (off_t)at), len);
        }
    }
    assert_int_equal(fclose(f), 0);
}

/* Counts the broadcast's files; with a `text`, only those that contain it. */
static inline unsigned count_files(const char *text)
{
    static uint8_t bytes[FILE_MAX];
    unsigned n = 0;
    DIR *folder = opendir(path_of("").text);
    assert_non_null(folder);
    for (const struct dirent *e; (e = readdir(folder)) != NULL;) {
        if (e->d_name[0] == '.') {
            continue;
        }
        size_t size = read_file(path_of(e->d_name).text, bytes);
        n += text == NULL || memmem(bytes, size, text, strlen(text)) != NULL;
    }
    assert_int_equal(closedir(folder), 0);
    return n;
}

static inline bool is_on_disk(unsigned number)
{
    char text[16];
    (void)snprintf(text, sizeof(text), "<%03u>", number);
    return count_files(text) > 0;
}

/* `rc` is the result of the call that will set `*status`. */
static inline int finish(int rc, const int *status)
{
    while (rc == 0 && *status == PENDING) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    return rc == 0 ? *status : rc;
}

static inline int put_bytes(unsigned number, uint64_t position, const void *bytes, size_t n)
{
    int status = PENDING;
    struct http_body *body = http_body_copy(bytes, n);
    if (body == NULL) {
        return WEIR_ENOMEM;
    }
    int rc =
        store_put_quiet(store, object_of(number).text, position, body, set_status, &status, NULL);
    http_body_unref(body);
    return finish(rc, &status);
}

static inline int put_range(unsigned number, size_t from, size_t to)
{
    return put_bytes(number, from, bytes_of(number, to) + from, to - from);
}

static inline int pack(unsigned number)
{
    int status = PENDING;
    uint64_t bytes = 0;
    return finish(store_pack(store, object_of(number).text, &bytes, set_status, &status), &status);
}

static inline void put_packed(unsigned number, size_t size)
{
    assert_int_equal(put_range(number, 0, size), 0);
    assert_int_equal(pack(number), 0);
}

struct got {
    int status;
    struct http_body *body;
};

static inline void on_got(void *data, int status, struct http_body *body)
{
    *(struct got *)data = (struct got){status, status == 0 ? http_body_ref(body) : NULL};
}

/* The caller releases its body. */
static inline struct got get(unsigned number, uint64_t position, uint64_t size)
{
    struct got got = {.status = PENDING};
    int rc = store_get_quiet(store, object_of(number).text, position, size, on_got, &got, NULL);
    got.status = finish(rc, &got.status);
    return got;
}

static inline void assert_range(unsigned number, size_t from, size_t to)
{
    struct got got = get(number, from, to - from);
    assert_int_equal(got.status, 0);
    assert_memory_equal(got.body->data, bytes_of(number, to) + from, to - from);
    http_body_unref(got.body);
}

static inline void on_scanned(struct store_scan *scan, int status)
{
    set_status(scan->data, status);
}

/* Its size, or an error. */
static inline int64_t scan(unsigned number)
{
    int status = PENDING;
    struct store_scan s = {.data = &status};
    int rc = finish(store_scan_start(store, object_of(number).text, &s, on_scanned), &status);
    return rc == 0 ? (int64_t)s.size : rc;
}

static inline void assert_whole(unsigned number, size_t size)
{
    assert_range(number, 0, size);
    assert_int_equal(scan(number), size);
}

static inline void on_listed(struct store_list *list, int status)
{
    set_status(list->data, status);
}

static inline bool is_listed(unsigned number)
{
    int status = PENDING;
    struct store_list list = {.data = &status};
    struct bytes names;
    bool found = false;
    bytes_init(&names, FILE_MAX);
    store_list_start(store, BROADCAST, STORE_LIST_ALL, &names, &list, on_listed);
    assert_int_equal(finish(0, &status), 0);
    for (size_t at = 0; at < names.len; at += strlen((char *)names.data + at) + 1) {
        found |= strcmp((char *)names.data + at, object_of(number).text + sizeof(BROADCAST)) == 0;
    }
    bytes_close(&names);
    return found;
}

static inline int discard(unsigned number)
{
    return change(store_remove, object_of(number).text);
}

static inline int setup(void **state)
{
    (void)state;
    begin(FILE_MAX);
    return 0;
}

#endif
