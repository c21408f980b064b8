/* Finds the videos whose rows match a query. It reads only the ids of those rows, in order, and
 * ranks nothing. So even a word that is in every row costs little. */
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "nodes/services/transcripts/index_priv.h"
#include "nodes/services/transcripts/rows.h"

#define EXACT_SHARE 4 /* the search for the terms in a row may add this fraction of the time */

struct finder {
    struct transcript_index *index;
    const struct transcript_query *query;
    struct search_terms terms;
    struct cpu_limit limit;
    struct transcript_hits *hits;
    struct error *err;
    /* The channel that is being searched */
    unsigned place;
    int64_t channel;
    size_t first_hit, at_hit;
    unsigned n_uses; /* of a word */
};

/* A scan returns one of these, or an error. The rows that it has read count in each case. */
enum outcome { FOUND_ALL, FOUND_SOME };
typedef int (*row_cb)(struct finder *f, int64_t video, int64_t key);

/* --- Rows --- */

static int add_hit(struct finder *f, int64_t video)
{
    struct transcript_hits *hits = f->hits;
    sqlite3_stmt *stmt = f->index->statements[VIDEO_BROADCAST];
    int64_t broadcast = 0;
    (void)sqlite3_bind_int64(stmt, 1, video);
    (void)sqlite3_bind_int64(stmt, 2, f->channel);
    f->index->limit = NULL;
    const int rc = transcript_index_run(f->index, VIDEO_BROADCAST, &broadcast, f->err);
    f->index->limit = &f->limit;
    if (rc < 0) {
        return rc;
    }
    if (rc == 0) {
        return error_set(f->err, WEIR_ECORRUPT, "search index: a row has no video");
    }
    struct transcript_hit *grown = grow(hits->at, hits->n, &hits->cap, sizeof(*grown));
    if (grown == NULL) {
        return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    hits->at = grown;
    hits->at[hits->n++] = (struct transcript_hit){
        .broadcast = (uint64_t)broadcast, .channel = f->place, .number = video};
    return 0;
}

static int take_match(struct finder *f, int64_t video, int64_t key)
{
    struct transcript_hits *hits = f->hits;
    const bool is_chapter = transcript_slot_of(key) == TRANSCRIPT_CHAPTER_SLOT;
    if (is_chapter && f->query->ignores_chapters) {
        return 0;
    }
    if (hits->n == f->first_hit || hits->at[hits->n - 1].number != video) {
        const int rc = hits->n < TRANSCRIPT_HITS_MAX ? add_hit(f, video) : FOUND_SOME;
        if (rc != 0) {
            return rc;
        }
    }
    struct transcript_hit *hit = &hits->at[hits->n - 1];
    hit->has_chapter |= is_chapter;
    if (!is_chapter && hit->n_keys < TRANSCRIPT_HIT_KEYS) {
        hit->keys[hit->n_keys++] = (uint32_t)key;
    }
    return 0;
}

/* Moves the row in front of those that only have the terms somewhere. */
static int take_exact(struct finder *f, int64_t video, int64_t key)
{
    while (f->at_hit < f->hits->n && f->hits->at[f->at_hit].number < video) {
        f->at_hit++;
    }
    if (f->at_hit == f->hits->n) {
        return FOUND_SOME;
    }
    struct transcript_hit *hit = &f->hits->at[f->at_hit];
    if (hit->number != video || hit->n_exact == TRANSCRIPT_HIT_KEYS ||
        transcript_slot_of(key) == TRANSCRIPT_CHAPTER_SLOT) {
        return 0;
    }
    unsigned from = hit->n_exact;
    while (from < hit->n_keys && hit->keys[from] != key) {
        from++;
    }
    from = MIN(from, TRANSCRIPT_HIT_KEYS - 1);
    hit->n_keys = MAX(hit->n_keys, from + 1);
    memmove(&hit->keys[hit->n_exact + 1], &hit->keys[hit->n_exact],
            (from - hit->n_exact) * sizeof(hit->keys[0]));
    hit->keys[hit->n_exact++] = (uint32_t)key;
    return 0;
}

/* --- Scans --- */

static int scan(struct finder *f, const struct bytes *expression, row_cb take)
{
    struct transcript_index *index = f->index;
    sqlite3_stmt *stmt = index->statements[TEXT_FIND];
    if (bytes_error(expression) != 0) {
        return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    if (cpu_limit_is_reached(&f->limit)) {
        return FOUND_SOME;
    }
    (void)sqlite3_bind_text(stmt, 1, (const char *)expression->data, (int)expression->len,
                            SQLITE_STATIC);
    index->limit = &f->limit;
    int code = SQLITE_DONE, rc = 0;
    while (rc == 0 && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
        const uint64_t id = (uint64_t)sqlite3_column_int64(stmt, 0);
        rc = take(f, (int64_t)(id >> TRANSCRIPT_KEY_BITS), (int64_t)(id % TRANSCRIPT_KEYS_END));
    }
    if (code == SQLITE_INTERRUPT && cpu_limit_is_reached(&f->limit)) {
        rc = FOUND_SOME;
    } else if (rc == 0 && code != SQLITE_DONE) {
        rc = search_db_error(index->db, f->err);
    }
    index->limit = NULL;
    (void)sqlite3_reset(stmt);
    return rc;
}

/* Words are letters and digits, so they need no escapes. */
static void put_words(const struct finder *f, const char *words, size_t len, struct bytes *out)
{
    bytes_put_u8(out, '"');
    transcript_words_tag(f->channel, words, len, out);
    bytes_put_u8(out, '"');
}

static int count_use(struct finder *f, int64_t video, int64_t key)
{
    (void)video;
    (void)key;
    return ++f->n_uses < TRANSCRIPT_FREQUENT_ROWS ? 0 : FOUND_SOME;
}

/* Returns 1 if the last word also stands for longer ones, or 0. FTS5 would merge all their uses
 * before it gives the first row. */
static int is_prefix(struct finder *f, const char *words, size_t len)
{
    const char *blank = memrchr(words, ' ', len);
    const size_t last = blank != NULL ? (size_t)(blank - words) + 1 : 0;
    if (search_last_word_letters(words, len) < TRANSCRIPT_PREFIX_LETTERS) {
        return 0;
    }
    f->n_uses = 0;
    bytes_reset(&f->index->words);
    put_words(f, words + last, len - last, &f->index->words);
    const int rc = scan(f, &f->index->words, count_use);
    return rc < 0 ? rc : rc == FOUND_ALL;
}

static int add_phrase(struct finder *f, const char *words, size_t len, struct bytes *expression)
{
    char number[SEARCH_NUMBER_SIZE];
    const int rc = is_prefix(f, words, len);
    if (rc < 0) {
        return rc;
    }
    bytes_printf(expression, "%s(", expression->len > 0 ? " AND " : "");
    put_words(f, words, len, expression);
    bytes_printf(expression, "%s", rc == 1 ? " *" : "");
    if (search_respell_number(words, len, number)) {
        bytes_printf(expression, " OR ");
        put_words(f, number, strlen(number), expression);
    }
    bytes_put_u8(expression, ')');
    return 0;
}

static int find_matches(struct finder *f, struct bytes *expression)
{
    const struct search_terms *t = &f->terms;
    int rc = 0;
    bytes_reset(expression);
    for (unsigned i = 0; rc == 0 && i < t->n; i++) {
        rc = add_phrase(f, t->words + t->phrases[i].from, t->phrases[i].len, expression);
    }
    return rc == 0 ? scan(f, expression, take_match) : rc;
}

/* This only improves the passages, so no result is missing if its time runs out. */
static int prefer_exact(struct finder *f, struct bytes *expression)
{
    const struct cpu_limit of_query = f->limit;
    f->limit = cpu_limit_start(f->index->file.env, f->query->time_ns / EXACT_SHARE);
    bytes_reset(expression);
    int rc = add_phrase(f, f->terms.words, f->terms.len, expression);
    if (rc == 0) {
        rc = scan(f, expression, take_exact);
    }
    f->limit = of_query;
    return rc < 0 ? rc : FOUND_ALL;
}

static int search_channel(struct finder *f)
{
    int rc = transcript_index_channel(f->index, f->query->channels[f->place], &f->channel, f->err);
    if (rc <= 0) {
        return rc;
    }
    f->first_hit = f->at_hit = f->hits->n;
    rc = find_matches(f, &f->index->tagged);
    if (rc != FOUND_ALL || f->terms.n == 1 || f->hits->n == f->first_hit) {
        return rc;
    }
    return prefer_exact(f, &f->index->tagged);
}

int transcript_index_find(struct transcript_index *index, const struct transcript_query *query,
                          struct transcript_hits *hits, struct error *err)
{
    struct finder f = {.index = index,
                       .query = query,
                       .limit = cpu_limit_start(index->file.env, query->time_ns),
                       .hits = hits,
                       .err = err};
    int rc = search_terms_read(index->text, query->text, &f.terms);
    if (rc != 0) {
        return error_set(err, rc, "search: out of memory");
    }
    for (; rc == FOUND_ALL && f.terms.n > 0 && f.place < query->n_channels; f.place++) {
        rc = search_channel(&f);
    }
    hits->is_incomplete = rc == FOUND_SOME;
    return rc < 0 ? rc : 0;
}
