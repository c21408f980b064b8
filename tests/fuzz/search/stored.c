#include "stored.h"

#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/env_loop.h"
#include "base/system/files.h"

#define VALUES_MAX 16

static char folder[] = "/tmp/weir-fuzz-XXXXXX";
static struct env_loop *loop;
static struct search_file file = {.folder = folder};
static struct bytes golden;

static void write_file(const uint8_t *data, size_t len)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, file.kind->name);
    require(search_file_delete(&file, NULL) == 0);
    FILE *out = fopen(path, "we");
    require(out != NULL && fwrite(data, 1, len, out) == len && fclose(out) == 0);
}

static void write_damaged(struct cursor *input)
{
    struct bytes copy;
    size_t cut = cursor_le16(input);
    bytes_init(&copy, golden.len);
    bytes_put(&copy, golden.data, golden.len);
    require(bytes_error(&copy) == 0);
    while (cursor_left(input) >= 4) {
        size_t at = cursor_be24(input) % copy.len;
        copy.data[at] ^= cursor_u8(input);
    }
    write_file(copy.data, copy.len - MIN(cut, copy.len));
    bytes_close(&copy);
}

/* Eight bytes are a number, none are NULL, and others are a text. */
static void set_column(sqlite3 *db, const char *const column[2], const uint8_t *value, size_t len)
{
    char sql[96];
    sqlite3_stmt *stmt = NULL;
    (void)snprintf(sql, sizeof(sql), "UPDATE OR IGNORE %s SET %s = ?1", column[0], column[1]);
    require(sqlite3_prepare_v2(db, sql, -1, &stmt, NULL) == SQLITE_OK);
    if (len == sizeof(int64_t)) {
        (void)sqlite3_bind_int64(stmt, 1, (int64_t)load_le64(value));
    } else if (len > 0) {
        (void)sqlite3_bind_text(stmt, 1, (const char *)value, (int)len, SQLITE_STATIC);
    }
    (void)sqlite3_step(stmt);
    (void)sqlite3_finalize(stmt);
}

static void write_values(const struct stored_index *target, struct cursor *input)
{
    sqlite3 *db = NULL;
    write_file(golden.data, golden.len);
    require(search_file_open(&file, &db, NULL) == 0);
    require(search_db_run(db, "PRAGMA synchronous = OFF", NULL) == 0);
    for (unsigned i = 0; i < VALUES_MAX && cursor_left(input) >= 2; i++) {
        size_t column = cursor_u8(input) % target->n_columns, len = cursor_u8(input);
        len = MIN(len, cursor_left(input));
        set_column(db, target->columns[column], cursor_take(input, len), len);
    }
    (void)sqlite3_close(db);
}

static void stop(void)
{
    (void)search_file_delete(&file, NULL);
    (void)rmdir(folder);
    env_loop_free(loop);
}

static void start(const struct stored_index *target)
{
    char path[64];
    (void)snprintf(path, sizeof(path), "tests/golden/search/%s-v%d.db", target->golden_name,
                   (int)target->kind->version);
    file.kind = target->kind;
    require(mkdtemp(folder) != NULL && env_loop_new(&loop, NULL) == 0 && atexit(stop) == 0);
    file.env = env_loop_env(loop);
    bytes_init(&golden, 1U << 20);
    require(file_read_whole(file.env, path, &golden, NULL) == 0);
    write_file(golden.data, golden.len);
    target->use(&file, true);
}

void stored_index_try(const struct stored_index *target, const uint8_t *data, size_t size)
{
    struct cursor input;
    if (loop == NULL) {
        start(target);
    }
    cursor_init(&input, data, size);
    const bool is_damage = cursor_u8(&input) % 2 == 0;
    if (is_damage) {
        write_damaged(&input);
    } else {
        write_values(target, &input);
    }
    target->use(&file, is_damage);
}
