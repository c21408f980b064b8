/* Shared by the files of the index. */
#ifndef NODES_SERVICES_TRANSCRIPTS_INDEX_PRIV_H
#define NODES_SERVICES_TRANSCRIPTS_INDEX_PRIV_H

#include "base/system/cpu_limit.h"
#include "nodes/services/search/purge.h"
#include "nodes/services/transcripts/index.h"

#define TRANSCRIPT_WORDS_MAX (1u << 20) /* bytes of a row's words, or of an expression */

enum transcript_statement {
    CHANNEL_NUMBER,
    CHANNEL_ADD,
    CHANNEL_REMOVE_IF_EMPTY,
    VIDEO_NUMBER,
    VIDEO_ADD,
    VIDEO_STAMP,
    VIDEO_REMOVE,
    VIDEO_BROADCAST,
    VIDEOS_READ,
    LINE_NEXT,
    LINE_ADD,
    LINE_REMOVE,
    TEXT_ADD,
    TEXT_REMOVE,
    TEXT_FIND,
    REMOVAL_COUNT,
    TRANSCRIPT_STATEMENTS
};

struct transcript_index {
    struct search_file file;
    sqlite3 *db;
    sqlite3_stmt *statements[TRANSCRIPT_STATEMENTS];
    struct search_text *text;
    struct bytes words, tagged;    /* used within one call */
    bool has_removed;              /* since the last commit */
    const struct cpu_limit *limit; /* of the running statement; NULL: none */
    struct search_purge purge;
};

/* Runs a bound statement. Returns 1 and the first value of its row, or 0 if it has none.
 * `ret_first` may be NULL. */
int transcript_index_run(struct transcript_index *index, enum transcript_statement which,
                         int64_t *ret_first, struct error *err);
/* Returns 1 and the channel's number, or 0 if it has no rows. */
int transcript_index_channel(struct transcript_index *index, const char *name, int64_t *ret_number,
                             struct error *err);
/* Appends words from search_text_words, as FTS5 has them for that channel. */
void transcript_words_tag(int64_t channel, const char *words, size_t len, struct bytes *out);

#endif
