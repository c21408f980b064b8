/* Shared by the files of the index. */
#ifndef NODES_API_SEARCH_INDEX_PRIV_H
#define NODES_API_SEARCH_INDEX_PRIV_H

#include "base/system/cpu_limit.h"
#include "nodes/api/search/index.h"
#include "nodes/api/search/words.h"
#include "nodes/services/search/purge.h"

/* Rows are read in the order of their ids: live channels, then the others from the oldest on;
 * broadcasts and clips from the newest on. Ids follow from the content, so that all nodes have the same
 * order.
 *
 *   bit 62       protected
 *   bit 61       channels: not live, or protected
 *   bits 20..60  channels: seconds since 1970; others: seconds until SEARCH_END_S
 *   bits 0..19   hash of the name; broadcasts: the milliseconds, and 10 bits of the hash
 *
 * A broadcast has a second id of that form, for its own date. Many videos can share a date, so all
 * 20 bits are the hash. A query SEARCH_BY_DATE uses only that id. */
#define SEARCH_PROTECTED (1ll << 62)
#define SEARCH_NOT_LIVE  (1ll << 61)
#define SEARCH_END_S     (1ll << 40)
#define SEARCH_HASH_BITS 20

enum search_statement {
    SEARCH_CHANNEL_SAME,
    SEARCH_CHANNEL_ADD,
    SEARCH_CHANNEL_REMOVE,
    SEARCH_OWNER_REMOVE,
    SEARCH_BROADCAST_SAME,
    SEARCH_BROADCAST_ADD,
    SEARCH_BROADCAST_REMOVE,
    SEARCH_CLIP_SAME,
    SEARCH_CLIP_ADD,
    SEARCH_CLIP_REMOVE,
    SEARCH_LISTED_SET,
    SEARCH_LISTED_REMOVE,
    SEARCH_PASS_BEGIN,
    SEARCH_CLIPS_OUTDATE,
    SEARCH_BROADCASTS_SWEEP,
    SEARCH_CLIPS_SWEEP,
    SEARCH_LISTED_SWEEP,
    SEARCH_SEEN_ADD,
    SEARCH_OFFSET_SET,
    SEARCH_OFFSETS_READ,
    SEARCH_BOOKMARK_SET,
    SEARCH_BOOKMARK_REMOVE,
    SEARCH_BOOKMARKS_READ,
    SEARCH_CLUSTER_SET,
    SEARCH_CHANNELS_FIND, /* from here on they need the completed tables */
    SEARCH_CHANNEL_NAMED,
    SEARCH_CHANNEL_READ,
    SEARCH_LANGUAGE_READ,
    SEARCH_DIALECT_READ,
    SEARCH_CATEGORIES_FIND,
    SEARCH_CATEGORY_READ,
    SEARCH_BROADCASTS_FIND,
    SEARCH_DETAILS_FIND,
    SEARCH_BROADCASTS_ALL,
    SEARCH_BROADCAST_READ,
    SEARCH_DATED_FIND,
    SEARCH_DATED_DETAILS_FIND,
    SEARCH_DATED_ALL,
    SEARCH_DATED_READ,
    SEARCH_CHANNELS_MAPPED,
    SEARCH_BROADCASTS_MAPPED,
    SEARCH_CLIPS_FIND,
    SEARCH_CLIP_READ,
    SEARCH_GONE_APPLY,
    SEARCH_NEW_APPLY,
    SEARCH_GONE_CLEAR,
    SEARCH_NEW_CLEAR,
    SEARCH_LIVE_END,
    SEARCH_LIVE_UNSEEN,
    SEARCH_STATEMENTS
};

/* Stored in the table `listed`. */
enum search_kind { SEARCH_CHANNEL, SEARCH_BROADCAST, SEARCH_CLIP };

struct search_index {
    struct search_file file;
    sqlite3 *db;
    sqlite3_stmt *statements[SEARCH_STATEMENTS];
    struct search_text *text;
    struct search_words *words;
    enum { SEARCH_FILLING, SEARCH_RESUMING, SEARCH_COMPLETED } state;
    atomic_bool *leaving;
    const struct cpu_limit *limit; /* of the running statement; NULL: none */
    uint64_t query_ns;             /* SEARCH_TIME_NS */
    int64_t unlimited_pages;       /* an index of up to so many has no limit of time */
    struct search_purge purge;
};

/* --- tables.c --- */

/* The tables of FTS5, and then NULL. */
extern const char *const search_text_tables[];
extern const char *const search_statements[SEARCH_STATEMENTS];
struct search_video_statements {
    enum search_statement find, find_details, all, read;
};
extern const struct search_video_statements search_video_statements[SEARCH_ORDERS];
int search_tables_create(sqlite3 *db, struct error *err);
/* Those that last until the connection is closed. */
int search_tables_create_temporary(sqlite3 *db, struct error *err);
/* Indexes all present rows in the order of their ids. */
int search_tables_complete(sqlite3 *db, struct error *err);
/* Lets completed tables follow each change, until the connection is closed. */
int search_tables_add_triggers(sqlite3 *db, struct error *err);

/* --- items.c --- */

const char *search_text_at(sqlite3_stmt *row, int column);
/* `id` is that of `order`. The caller sets the note's cursor. */
int search_item_read(struct search_index *index, enum search_list list, enum search_order order,
                     int64_t id, const char *scopes, json_t **ret_item,
                     struct search_note *ret_note, struct error *err);
/* The same item of a public channel or broadcast. The latter also has `summary`. */
int search_mapped_item_read(struct search_index *index, enum search_list list, int64_t id,
                            json_t **ret_item, struct error *err);

/* --- index.c --- */

/* Begins a transaction, unless one runs. */
int search_index_begin(struct search_index *index, struct error *err);
/* Runs a bound statement, within a transaction. 1: it has a row; 0: none. */
int search_index_run(struct search_index *index, enum search_statement which, struct error *err);
/* The first `n_parts` parts of a language, in lower case. False: it has fewer. */
bool search_language_key(const char *language, unsigned n_parts,
                         char ret_key[ACCOUNT_LANGUAGE_MAX + 1]);

#endif
