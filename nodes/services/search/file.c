#include "nodes/services/search/file.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/text/strbuf.h"

#define VFS_NAME         "weir-search"
#define CHECKSUM_SIZE    4
#define CONTENT_SIZE     (SEARCH_PAGE_SIZE - CHECKSUM_SIZE)
#define FILE_HEADER_SIZE 100    /* on the first page */
#define MEMORY_PAGES_MAX 262144 /* 1 GiB */
/* 128 GiB. Other pages than a tree's begin with a page number, which must not look like a kind. */
#define FILE_PAGES_MAX ((1 << 25) - 1)

/* --- Pages --- */

enum page_kind { INDEX_INNER = 2, TABLE_INNER = 5, INDEX_LEAF = 10, TABLE_LEAF = 13 };

/* SQLite wipes a cell that it deletes, but not the copy that remains when it moves one. */
static void wipe_free_space(uint8_t *page, uint32_t number)
{
    size_t start = number == 0 ? FILE_HEADER_SIZE : 0;
    const uint8_t *header = page + start;
    bool is_leaf = header[0] == INDEX_LEAF || header[0] == TABLE_LEAF;
    if (!is_leaf && header[0] != INDEX_INNER && header[0] != TABLE_INNER) {
        return;
    }
    size_t n_cells = load_be16(header + 3);
    size_t from = start + (is_leaf ? 8 : 12) + 2 * n_cells;
    size_t to = load_be16(header + 5);
    if (from < to && to <= CONTENT_SIZE) {
        memset(page + from, 0, to - from);
    }
}

static uint32_t checksum_of(const uint8_t *page, uint32_t number)
{
    uint8_t place[4];
    store_le32(place, number);
    return crc32c(crc32c(0, place, sizeof(place)), page, CONTENT_SIZE);
}

/* --- SQLite's access to files: the system's, with other reads and writes of the database --- */

/* It lies behind the system's state of the file. */
struct page_methods {
    sqlite3_io_methods own;
    const sqlite3_io_methods *system;
};

static sqlite3_vfs *system_vfs;
static sqlite3_vfs page_vfs;

static const sqlite3_io_methods *system_methods(const sqlite3_file *file)
{
    return ((const struct page_methods *)file->pMethods)->system;
}

static bool is_zero(const uint8_t *data, size_t len)
{
    return data[0] == 0 && memcmp(data, data + 1, len - 1) == 0;
}

/* Shorter reads are of the header, before the first page is read as a whole. */
static int read_page(sqlite3_file *file, void *data, int len, sqlite3_int64 offset)
{
    const uint8_t *page = data;
    int code = system_methods(file)->xRead(file, data, len, offset);
    if (code == SQLITE_IOERR_SHORT_READ && len > FILE_HEADER_SIZE && !is_zero(page, (size_t)len)) {
        return SQLITE_CORRUPT; /* SQLite would use the page, with zeros for its end */
    }
    if (code != SQLITE_OK || len <= FILE_HEADER_SIZE) {
        return code;
    }
    bool is_whole =
        len == SEARCH_PAGE_SIZE &&
        load_le32(page + CONTENT_SIZE) == checksum_of(page, (uint32_t)(offset / SEARCH_PAGE_SIZE));
    return is_whole ? SQLITE_OK : SQLITE_CORRUPT;
}

static int write_page(sqlite3_file *file, const void *data, int len, sqlite3_int64 offset)
{
    uint8_t page[SEARCH_PAGE_SIZE];
    uint32_t number = (uint32_t)(offset / SEARCH_PAGE_SIZE);
    if (len != SEARCH_PAGE_SIZE) {
        return SQLITE_IOERR_WRITE;
    }
    memcpy(page, data, sizeof(page));
    wipe_free_space(page, number);
    store_le32(page + CONTENT_SIZE, checksum_of(page, number));
    return system_methods(file)->xWrite(file, page, len, offset);
}

static int open_file(sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags,
                     int *ret_flags)
{
    (void)vfs;
    int code = system_vfs->xOpen(system_vfs, path, file, flags, ret_flags);
    if (code == SQLITE_OK && (flags & SQLITE_OPEN_MAIN_DB) != 0) {
        struct page_methods *methods = (void *)((char *)file + system_vfs->szOsFile);
        *methods = (struct page_methods){.own = *file->pMethods, .system = file->pMethods};
        methods->own.xRead = read_page;
        methods->own.xWrite = write_page;
        file->pMethods = &methods->own;
    }
    return code;
}

/* After a failure, no file can be opened. */
static void register_vfs(void)
{
    system_vfs = sqlite3_vfs_find(NULL);
    if (system_vfs != NULL) {
        page_vfs = *system_vfs;
        page_vfs.zName = VFS_NAME;
        page_vfs.szOsFile += (int)sizeof(struct page_methods);
        page_vfs.xOpen = open_file;
        (void)sqlite3_vfs_register(&page_vfs, 0);
    }
}

/* --- Statements --- */

static int code_of(int sqlite_code)
{
    switch (sqlite_code & 0xff) {
    case SQLITE_NOMEM:
        return WEIR_ENOMEM;
    case SQLITE_FULL:
        return WEIR_ENOSPC;
    case SQLITE_INTERRUPT:
        return WEIR_ECLOSED;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        return WEIR_ECORRUPT;
    case SQLITE_IOERR:
        return sqlite_code == SQLITE_IOERR_NOMEM ? WEIR_ENOMEM : WEIR_EIO;
    case SQLITE_CANTOPEN:
    case SQLITE_READONLY:
    case SQLITE_BUSY:
        return WEIR_EIO;
    default:
        return WEIR_EUNAVAILABLE;
    }
}

int search_db_error(sqlite3 *db, struct error *err)
{
    return error_set(err, code_of(sqlite3_extended_errcode(db)), "search index: %s",
                     sqlite3_errmsg(db));
}

int search_db_run(sqlite3 *db, const char *sql, struct error *err)
{
    return sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : search_db_error(db, err);
}

int search_db_number(sqlite3 *db, const char *sql, int64_t *ret_number, struct error *err)
{
    sqlite3_stmt *stmt = NULL;
    int rc = 0;
    if (sqlite3_prepare_v2(db, sql, -1, &stmt, NULL) == SQLITE_OK &&
        sqlite3_step(stmt) == SQLITE_ROW) {
        *ret_number = sqlite3_column_int64(stmt, 0);
    } else {
        rc = search_db_error(db, err);
    }
    (void)sqlite3_finalize(stmt);
    return rc;
}

static int set_number(sqlite3 *db, const char *pragma, int64_t number, struct error *err)
{
    char sql[80];
    (void)snprintf(sql, sizeof(sql), "PRAGMA %s = %" PRId64, pragma, number);
    return search_db_run(db, sql, err);
}

/* --- The file --- */

/* With an exclusive lock, the write-ahead log needs no shared memory. */
static const char always[] = "PRAGMA locking_mode = EXCLUSIVE;"
                             "PRAGMA temp_store = MEMORY;"
                             "PRAGMA secure_delete = ON;";
/* Without a journal a failed change can't be undone, and it isn't. */
static const char while_filling[] = "PRAGMA journal_mode = OFF;"
                                    "PRAGMA synchronous = OFF;"
                                    "PRAGMA cache_size = -65536;";
/* A loss of power may undo the last commits, together with their position. */
static const char when_complete[] = "PRAGMA synchronous = NORMAL;"
                                    "PRAGMA journal_mode = WAL;"
                                    "PRAGMA journal_size_limit = 8388608;"
                                    "PRAGMA cache_size = -16384;";

static int path_of(const struct search_file *file, const char *suffix, char ret_path[PATH_MAX],
                   struct error *err)
{
    if (!str_format(ret_path, PATH_MAX, "%s/%s%s", file->folder, file->kind->name, suffix)) {
        return error_set(err, WEIR_EIO, "search index: the path of its folder is too long");
    }
    return 0;
}

/* Also after a failure, *ret_db must be closed. */
static int open_database(const struct search_file *file, int flags, sqlite3 **ret_db,
                         struct error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    char path[PATH_MAX] = ":memory:";
    (void)pthread_once(&once, register_vfs);
    int rc = file->folder != NULL ? path_of(file, "", path, err) : 0;
    if (rc != 0) {
        return rc;
    }
    flags |= SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX;
    if (sqlite3_open_v2(path, ret_db, flags, VFS_NAME) != SQLITE_OK) {
        bool is_absent = (flags & SQLITE_OPEN_CREATE) == 0 && *ret_db != NULL &&
                         sqlite3_system_errno(*ret_db) == ENOENT;
        return is_absent ? error_set(err, WEIR_ENOTFOUND, "search index: there is no file")
                         : search_db_error(*ret_db, err);
    }
    return search_db_run(*ret_db, always, err);
}

static int set_up_pages(sqlite3 *db, struct error *err)
{
    int reserved = CHECKSUM_SIZE;
    int rc = set_number(db, "page_size", SEARCH_PAGE_SIZE, err);
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_file_control(db, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
    return search_db_run(db, while_filling, err);
}

int search_file_create(const struct search_file *file, sqlite3 **ret_db, struct error *err)
{
    sqlite3 *db = NULL;
    int rc = search_file_delete(file, err);
    if (rc == 0) {
        rc = open_database(file, SQLITE_OPEN_CREATE, &db, err);
    }
    if (rc == 0) {
        rc = set_up_pages(db, err);
    }
    if (rc == 0 && file->folder == NULL) {
        rc = set_number(db, "max_page_count", MEMORY_PAGES_MAX, err);
    }
    if (rc != 0) {
        (void)sqlite3_close(db);
        return rc;
    }
    *ret_db = db;
    return 0;
}

/* The change of the journal's mode syncs the file, so the version never precedes its pages. */
int search_file_complete(const struct search_file *file, sqlite3 *db, struct error *err)
{
    if (file->folder == NULL) {
        return 0;
    }
    int rc = search_db_run(db, when_complete, err);
    return rc == 0 ? set_number(db, "user_version", file->kind->version, err) : rc;
}

static int check_version(const struct search_file *file, sqlite3 *db, struct error *err)
{
    int64_t version = 0;
    int rc = search_db_number(db, "PRAGMA user_version", &version, err);
    if (rc != 0 || version == file->kind->version) {
        return rc;
    }
    if (version == 0) {
        return error_set(err, WEIR_ENOTFOUND, "search index: its file was never completed");
    }
    return error_set(err, WEIR_EVERSION, "search index: its file has version %" PRId64, version);
}

int search_file_open(const struct search_file *file, sqlite3 **ret_db, struct error *err)
{
    sqlite3 *db = NULL;
    int rc = open_database(file, 0, &db, err);
    if (rc == 0) {
        rc = check_version(file, db, err);
    }
    if (rc == 0) {
        rc = search_db_run(db, when_complete, err);
    }
    if (rc != 0) {
        (void)sqlite3_close(db);
        return rc;
    }
    *ret_db = db;
    return 0;
}

/* The database goes first: SQLite ignores a log without one, but would take a database without its
 * log. */
int search_file_delete(const struct search_file *file, struct error *err)
{
    static const char *const suffixes[] = {"", "-wal", "-journal"};
    for (size_t i = 0; file->folder != NULL && i < sizeof(suffixes) / sizeof(suffixes[0]); i++) {
        char path[PATH_MAX];
        struct error why = {0};
        int rc = path_of(file, suffixes[i], path, &why);
        if (rc == 0) {
            rc = env_unlink(file->env, path, &why);
        }
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return error_set(err, WEIR_EIO, "%s", why.text);
        }
    }
    return 0;
}

int search_file_limit_growth(const struct search_file *file, sqlite3 *db, struct error *err)
{
    uint64_t free_bytes = 0;
    int64_t n_pages = 0;
    if (file->folder == NULL) {
        return 0;
    }
    if (env_dir_free_bytes(file->env, file->folder, &free_bytes, err) != 0) {
        return WEIR_EIO;
    }
    int rc = search_db_number(db, "PRAGMA page_count", &n_pages, err);
    if (rc != 0) {
        return rc;
    }
    uint64_t spare_bytes = free_bytes - MIN(free_bytes, file->keep_free_bytes);
    n_pages += (int64_t)(spare_bytes / SEARCH_PAGE_SIZE);
    return set_number(db, "max_page_count", MIN(MAX(n_pages, 1), FILE_PAGES_MAX), err);
}

int search_file_begin(const struct search_file *file, sqlite3 *db, struct error *err)
{
    if (sqlite3_get_autocommit(db) == 0) {
        return 0;
    }
    int rc = search_db_run(db, "BEGIN", err);
    return rc == 0 ? search_file_limit_growth(file, db, err) : rc;
}
