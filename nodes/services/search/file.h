/* The SQLite database of an index, as a file or in memory. Its pages are SQLite's:
 *
 *   offset  bytes
 *        0   4092  the page; the free space between its header and its cells is zero
 *     4092      4  le32 CRC-32C of the page's number as le32, from 0, and of those bytes
 *
 * `user_version` is the version of its kind once the file is complete, and 0 before. From then on,
 * changes go through SQLite's write-ahead log, which has its own checksums. The file is a cache:
 * one that can't be used is deleted, and never converted. One thread at a time. */
#ifndef NODES_SERVICES_SEARCH_FILE_H
#define NODES_SERVICES_SEARCH_FILE_H

#include <sqlite3.h>

#include "base/env.h"

#define SEARCH_PAGE_SIZE 4096

struct search_file_kind {
    const char *name;
    int64_t version; /* raise it when the tables or the words of a text change */
};

struct search_file {
    const struct search_file_kind *kind;
    struct env *env;
    const char *folder;       /* borrowed; NULL: in memory, with up to 1 GiB */
    uint64_t keep_free_bytes; /* of the disk */
};

/* Replaces the file by an empty one. */
int search_file_create(const struct search_file *file, sqlite3 **ret_db, struct error *err);
/* After it, each commit is atomic, and the file can be opened again. */
int search_file_complete(const struct search_file *file, sqlite3 *db, struct error *err);
/* WEIR_ENOTFOUND: there is no complete one. WEIR_EVERSION, WEIR_ECORRUPT. */
int search_file_open(const struct search_file *file, sqlite3 **ret_db, struct error *err);
/* It must not be open. */
int search_file_delete(const struct search_file *file, struct error *err);

/* Lets it grow only by the space that the disk can spare now. Further changes get WEIR_ENOSPC. */
int search_file_limit_growth(const struct search_file *file, sqlite3 *db, struct error *err);
/* Begins a transaction with that limit, unless one runs. */
int search_file_begin(const struct search_file *file, sqlite3 *db, struct error *err);

/* The code of the connection's last error, with its text. */
int search_db_error(sqlite3 *db, struct error *err);
int search_db_run(sqlite3 *db, const char *sql, struct error *err);
/* The first value of a statement's result. */
int search_db_number(sqlite3 *db, const char *sql, int64_t *ret_number, struct error *err);

#endif
