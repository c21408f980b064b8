/* The search index: channels, past broadcasts and clips in SQLite (nodes/services/search/file.h).
 *
 *     create --- changes are only stored ---------------+
 *                                                       +--- complete ---> queries and changes
 *     open ----- live channels and missed videos -------+
 *
 * Completing a new index indexes its rows in order, which is several times faster than one by one.
 * Completing an opened one ends the live states that were not put again.
 * Putting what is already there writes nothing. After a failed change the index must be closed.
 * One thread at a time; nothing here knows the loop. */
#ifndef NODES_API_SEARCH_INDEX_H
#define NODES_API_SEARCH_INDEX_H

#include <stdatomic.h>

#include <jansson.h>

#include "nodes/api/search/cursor.h"
#include "nodes/api/search/position.h"
#include "nodes/api/search/scope.h"
#include "nodes/services/directory/bookmarks.h"
#include "nodes/services/search/file.h"
#include "nodes/services/search/text.h"
#include "nodes/site/shown_name.h"
#include "views/accounts/accounts.h"
#include "views/lifecycle/lifecycle.h"
#include "views/recording/recording.h"

#define SEARCH_FILE_NAME    "search.db"
#define SEARCH_FILE_VERSION 5
extern const struct search_file_kind search_index_kind;

#define SEARCH_RESULTS_MAX   50
#define SEARCH_ROWS_MAX      64 /* of one list, in one query */
#define SEARCH_CLIP_JSON_MAX 4095

struct search_index;
/* `leaving` (may be NULL) ends running calls once it is true. */
int search_index_create(const struct search_file *file, atomic_bool *leaving,
                        struct search_index **ret_index, struct error *err);
/* Errors are as in search_file_open. */
int search_index_open(const struct search_file *file, atomic_bool *leaving,
                      struct search_index **ret_index, struct error *err);
/* Changes since the last search_index_commit are lost. */
void search_index_close(struct search_index *index); /* may be NULL */

/* --- Changes --- */

struct search_channel {
    struct account_channel account;
    uint32_t partition;                        /* in `accounts` */
    char display_name[NAME_LEN_MAX + 1];       /* of its owner */
    char shown_name[SHOWN_NAME_BYTES_MAX + 1]; /* the same, or "" */
    bool live;                                 /* and public */
    enum findable_reach reach;
    /* Not FINDABLE_BY_ALL: the live audience hides the title, category and tags from some who find
     * the channel. Only a second row, that of the stream, then has them. */
    enum findable_reach stream_reach;
};
int search_index_channel(struct search_index *index, const struct search_channel *channel,
                         struct error *err);
int search_index_remove_channel(struct search_index *index, const char *name, struct error *err);
int search_index_remove_channels_of(struct search_index *index, const char *owner,
                                    struct error *err);

struct search_broadcast {
    char channel[NAME_LEN_MAX + 1];
    uint64_t id;
    uint32_t partition; /* of the directory */
    uint32_t reach;     /* findable_video_reach */
    int64_t started_ms, duration_ms;
    int64_t date_ms; /* 0: it has none of its own */
    bool has_thumbnail;
    char thumbnail_query[32];
    char title[LIFECYCLE_TITLE_MAX + 1], category[LIFECYCLE_CATEGORY_MAX + 1];
    const char *description, *chapters; /* as in struct findable_texts; NULL: none */
};
int search_index_broadcast(struct search_index *index, const struct search_broadcast *broadcast,
                           struct error *err);
int search_index_remove_broadcast(struct search_index *index, const char *channel, uint64_t id,
                                  struct error *err);

struct search_clip {
    char channel[NAME_LEN_MAX + 1];
    uint64_t id;
    uint32_t partition; /* of the directory */
    uint32_t reach;     /* findable_video_reach */
    int64_t created_ms;
    char title[CLIP_TITLE_MAX + 1];
    char json[SEARCH_CLIP_JSON_MAX + 1]; /* its item of the answer */
};
int search_index_clip(struct search_index *index, const struct search_clip *clip,
                      struct error *err);
int search_index_remove_clip(struct search_index *index, const char *channel, uint64_t id,
                             struct error *err);

/* These two make videos stale. They stay until a sweep, and beyond it if they are put again.
 * The first one also removes the partition's bookmark. */
int search_index_restart(struct search_index *index, uint32_t partition, struct error *err);
int search_index_restart_clips(struct search_index *index, const char *channel, struct error *err);
int search_index_sweep(struct search_index *index, uint32_t partition, struct error *err);

int search_index_complete(struct search_index *index, struct error *err);
/* Stores all changes since the last call, or none. Queries need it to see them. Before a new index
 * is complete, it only checks the disk's free space. */
int search_index_commit(struct search_index *index, struct error *err);

/* --- Its position, and erasure (upkeep.c) --- */

/* A change like the others, so it is stored with them. */
int search_index_set_position(struct search_index *index, const struct search_position *position,
                              struct error *err);
/* WEIR_ENOTFOUND: none was set. */
int search_index_position(struct search_index *index, struct search_position *ret_position,
                          struct error *err);
/* The same for the videos of a partition of the directory. `ret_bookmarks` is empty before, and
 * after a failure. */
int search_index_set_bookmark(struct search_index *index, uint32_t partition,
                              ProtobufCBinaryData bookmark, struct error *err);
int search_index_bookmarks(struct search_index *index, struct directory_bookmarks *ret_bookmarks,
                           struct error *err);

/* Removed words stay in the files until a purge. This begins one, if something was removed and the
 * last one began `interval_ms` ago. The index is complete. */
int search_index_begin_purge(struct search_index *index, int64_t now_ms, int64_t interval_ms,
                             struct error *err);
bool search_index_is_purging(const struct search_index *index);
/* Does a few milliseconds of it, and commits. */
int search_index_purge_step(struct search_index *index, struct error *err);

/* --- Queries (query.c). One that fails leaves the index usable, unless it is damaged --- */

#define SEARCH_TIME_NS 10000000u

/* What a video's description and chapters have to do with its match. */
enum search_details {
    SEARCH_DETAILS_UNUSED,
    SEARCH_DETAILS_ADD,    /* it matches without them, but so do its chapters */
    SEARCH_DETAILS_NEEDED, /* it matches only with them */
};

/* About one item of an answer. */
struct search_note {
    struct search_cursor behind;
    enum search_details details;
    bool is_protected;
    bool has_stream; /* the query's scopes include the row of this channel's stream */
    bool is_stream;  /* this is that row */
};

/* Of broadcasts. */
enum search_order { SEARCH_BY_START, SEARCH_BY_DATE, SEARCH_ORDERS };

/* The time that orders a video by date. `own_ms` 0: it has no date of its own. Editors choose that
 * date, so it never moves a video ahead of other channels' newer ones. */
static inline int64_t search_date_ms(int64_t started_ms, int64_t own_ms)
{
    return own_ms != 0 && own_ms < started_ms ? own_ms : started_ms;
}

struct search_query {
    char text[SEARCH_QUERY_MAX + 1];
    bool is_newest;     /* all broadcasts by their age; the other lists must have ended */
    bool suggests;      /* `meant`, if it finds nothing */
    bool reads_details; /* also the descriptions and chapters of videos */
    unsigned limit;     /* of each list */
    enum search_order order;
    const char *scopes;                                      /* scope.h; NULL: only public rows */
    struct search_cursor at[SEARCH_LISTS];                   /* the query advances them */
    struct search_note notes[SEARCH_LISTS][SEARCH_ROWS_MAX]; /* out */
};

/* The answer has the lists of GET /api/search (docs/reference/api.md). With `meant`, a further
 * member names the channel that it comes from. A large index stops after about SEARCH_TIME_NS of
 * processor time, and adds `incomplete`. */
#define SEARCH_MEANT_CHANNEL "meant_channel"
int search_index_query(struct search_index *index, struct search_query *query, json_t **ret_answer,
                       struct error *err);

/* The channels of a language, by partition and then by name. Only the first two parts of a language
 * count: "zh-Hant-TW" gives all of "zh-Hant". */
struct search_language_page {
    char language[ACCOUNT_LANGUAGE_MAX + 1];
    char after[NAME_LEN_MAX + 1];
    uint32_t partition; /* of `after` */
};
int search_index_names(struct search_index *index, const struct search_language_page *page,
                       unsigned limit, json_t **ret_names, struct error *err);

/* --- All public channels or broadcasts, for the sitemap (map.c) --- */

/* Each row has a key below this, which is a hash of its name. So equal ranges of keys have about
 * equally many rows, and a row stays in its range. */
#define SEARCH_MAP_KEYS (INT64_C(1) << 32)
#define SEARCH_MAP_ROWS 128 /* of one step */

struct search_map {
    enum search_list list; /* SEARCH_CHANNELS or SEARCH_BROADCASTS */
    bool only_counts;
    int64_t key, id; /* of the last row that was read; at first, the range's start and 0 */
    int64_t end_key; /* behind the range */
    uint64_t n_read;
    bool has_ended;
};
/* Advances `map`. The result is an array of the next items, which is empty with `only_counts`. */
int search_index_map(struct search_index *index, struct search_map *map, json_t **ret_items,
                     struct error *err);

#endif
