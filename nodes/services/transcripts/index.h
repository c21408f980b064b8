/* The rows (rows.h) of a home's videos in SQLite (nodes/services/search/file.h):
 *
 *   channel    a number for each channel that has rows
 *   video      a number for each video, and the stamp of its rows
 *   line       the words of each row, and a digest of its text; the id is
 *              the video's number << 32 | the row's key
 *   line_text  those words in FTS5, each behind its channel's number and a "_"
 *   state      nodes/services/search/purge.h
 *
 * No two channels share a word of FTS5, so a search reads nothing of other channels, not even for
 * the beginning of a word. Putting what is already there writes no row. After a failed change the
 * index must be closed. One thread at a time; nothing here knows the loop. */
#ifndef NODES_SERVICES_TRANSCRIPTS_INDEX_H
#define NODES_SERVICES_TRANSCRIPTS_INDEX_H

#include "nodes/services/search/file.h"
#include "nodes/services/search/text.h"
#include "views/name.h"

#define TRANSCRIPT_FILE_NAME    "transcripts.db"
#define TRANSCRIPT_FILE_VERSION 1
extern const struct search_file_kind transcript_index_kind;

struct transcript_index;
int transcript_index_create(const struct search_file *file, struct transcript_index **ret_index,
                            struct error *err);
/* Errors are as in search_file_open. */
int transcript_index_open(const struct search_file *file, struct transcript_index **ret_index,
                          struct error *err);
/* Changes since the last commit are lost. */
void transcript_index_close(struct transcript_index *index); /* may be NULL */

/* --- Changes --- */

struct transcript_video {
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    uint64_t stamp; /* of all its rows; 0: unknown */
};

/* All rows of a video with keys from `from_key` to before `to_key`. */
struct transcript_range {
    int64_t from_key, to_key;
    struct bytes rows; /* by key; each is a le32 key, its text and a NUL */
};

/* Replaces the video's stamp, and its rows in that range. */
int transcript_index_put(struct transcript_index *index, const struct transcript_video *video,
                         const struct transcript_range *range, struct error *err);
int transcript_index_remove(struct transcript_index *index, const struct transcript_video *video,
                            struct error *err);
int transcript_index_commit(struct transcript_index *index, struct error *err);

/* The caller frees *ret_videos. */
int transcript_index_videos(struct transcript_index *index, struct transcript_video **ret_videos,
                            size_t *ret_n, struct error *err);

/* As in nodes/services/search/purge.h, after a commit. */
int transcript_index_begin_purge(struct transcript_index *index, int64_t now_ms,
                                 int64_t interval_ms, struct error *err);
bool transcript_index_is_purging(const struct transcript_index *index);
int transcript_index_purge_step(struct transcript_index *index, struct error *err);

/* --- Queries (find.c). One that fails leaves the index usable, unless it is damaged --- */

#define TRANSCRIPT_CHANNELS_MAX 128   /* of one query */
#define TRANSCRIPT_HITS_MAX     10000 /* of one query */
#define TRANSCRIPT_HIT_KEYS     6     /* three passages, each of which two rows may have */
/* A shorter term must be a whole word. It would be the beginning of much that is said. */
#define TRANSCRIPT_PREFIX_LETTERS 4
/* So must one that is a whole word in so many rows of the channel. */
#define TRANSCRIPT_FREQUENT_ROWS 8192

struct transcript_query {
    char text[SEARCH_QUERY_MAX + 1];
    bool ignores_chapters;
    uint64_t time_ns; /* of the processor */
    unsigned n_channels;
    char channels[TRANSCRIPT_CHANNELS_MAX][NAME_LEN_MAX + 1];
};

/* A video with rows that match. */
struct transcript_hit {
    uint64_t broadcast;
    unsigned channel; /* its place in the query */
    bool has_chapter;
    /* Its first rows of captions. Those that have the terms next to each other come first. */
    unsigned n_keys, n_exact;
    uint32_t keys[TRANSCRIPT_HIT_KEYS];
    int64_t number; /* in the table `video` */
    /* transcripts.h sets these two: */
    bool is_certain; /* the view has the same rows */
    int64_t started_ms;
};

/* Zeroed: none. The caller frees `at`, also after a failure. */
struct transcript_hits {
    struct transcript_hit *at;
    size_t n, cap;
    bool is_incomplete;
};

int transcript_index_find(struct transcript_index *index, const struct transcript_query *query,
                          struct transcript_hits *hits, struct error *err);

#endif
