/* Answers a search. SQLite finds candidates in the order of their ids, and their texts decide the
 * order of the answer. So a query reads a bounded number of rows, however many match.
 *
 * FTS5 may still read much to find them: all uses of a long beginning, or of frequent words that
 * seldom occur together. A limit of processor time ends that. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "nodes/api/search/index_priv.h"

#define CANDIDATES_MAX  250
#define EXPRESSION_MAX  (8 * SEARCH_WORD_SIZE)
#define COLUMNS_MAX     8
#define NAME_COLUMNS    2    /* title and name */
#define MEANT_COLUMNS   3    /* and category */
#define INDEXED_LETTERS 4    /* FTS5 has an index of beginnings up to this length */
#define FREQUENT_USES   2000 /* of a longer beginning: FTS5 would read them all first */
#define FIND_SHARE_MIN  10 /* each find gets half of the time that is left, and at least a tenth */

struct hit {
    int64_t id;
    unsigned rank;   /* of the best column; 0: the phrases are in several columns */
    unsigned column; /* that column, from 0 */
};
/* The best ones, in order. */
struct hits {
    struct hit at[SEARCH_RESULTS_MAX];
    unsigned n, max;
};

struct query {
    struct search_index *index;
    struct search_terms terms;
    bool is_limited;
    uint64_t left_ns;
    bool is_incomplete;
    /* Texts that contain all phrases. In `known`, a long beginning stands only for itself and for
     * some known words. */
    struct bytes all, known;
    bool has_long_beginning, has_frequent_beginning;
    struct bytes start; /* texts that start with the terms */
    struct error *err;
};

static bool comes_first(const struct hit *a, const struct hit *b)
{
    bool a_live = a->id < SEARCH_NOT_LIVE, b_live = b->id < SEARCH_NOT_LIVE;
    return a_live != b_live ? a_live : a->rank != b->rank ? a->rank > b->rank : a->id < b->id;
}

static void hits_add(struct hits *hits, const struct hit *hit)
{
    unsigned i = hits->n;
    for (unsigned k = 0; k < hits->n; k++) {
        if (hits->at[k].id == hit->id) {
            return;
        }
    }
    for (; i > 0 && comes_first(hit, &hits->at[i - 1]); i--) {
        if (i < hits->max) {
            hits->at[i] = hits->at[i - 1];
        }
    }
    if (i < hits->max) {
        hits->at[i] = *hit;
        hits->n += hits->n < hits->max;
    }
}

static const char *text_at(sqlite3_stmt *stmt, int column)
{
    const char *text = (const char *)sqlite3_column_text(stmt, column);
    return text == NULL ? "" : text;
}

/* Title and name count by how well they match. Any match there is better than one in the others, for
 * which only their order counts. */
static unsigned rank_of(enum search_match match, unsigned column)
{
    unsigned place = COLUMNS_MAX - column;
    return match == SEARCH_NO_MATCH ? 0
           : column < NAME_COLUMNS  ? (unsigned)match * COLUMNS_MAX + place
                                    : place;
}

/* `columns` of words follow the id; the most important one is first. */
static struct hit hit_read(sqlite3_stmt *stmt, int columns, const struct search_terms *terms)
{
    struct hit hit = {.id = sqlite3_column_int64(stmt, 0)};
    for (int i = 1; i <= columns; i++) {
        unsigned rank = rank_of(search_terms_match(terms, text_at(stmt, i)), (unsigned)i - 1);
        if (rank > hit.rank) {
            hit.rank = rank;
            hit.column = (unsigned)i - 1;
        }
    }
    return hit;
}

/* --- Expressions. Words are letters and digits, so they need no escapes --- */

static unsigned count_letters(const char *text, size_t len)
{
    unsigned n = 0;
    for (const uint8_t *at = (const uint8_t *)text, *end = at + len; at < end; n++) {
        (void)search_code_point(&at, end);
    }
    return n;
}

static int put_known_words(struct query *q, const char *phrase, size_t len, size_t last_word)
{
    struct search_completions found;
    int rc =
        search_words_complete(q->index->words, phrase + last_word, len - last_word, &found, q->err);
    if (rc != 0) {
        return rc;
    }
    q->has_long_beginning = true;
    q->has_frequent_beginning |= found.n_uses > FREQUENT_USES;
    bytes_printf(&q->known, "(\"%.*s\"", (int)len, phrase);
    for (unsigned i = 0; i < found.n; i++) {
        bytes_printf(&q->known, " OR \"%.*s%s\"", (int)len, phrase, found.at[i].rest);
    }
    bytes_printf(&q->known, ")");
    return 0;
}

/* A single letter is the beginning of a word only at the end, where people still type. */
static int put_phrase(struct query *q, unsigned i)
{
    const char *phrase = q->terms.words + q->terms.phrases[i].from;
    size_t len = q->terms.phrases[i].len, last_word = len;
    bool is_beginning = len > 1 || i + 1 == q->terms.n;
    while (last_word > 0 && phrase[last_word - 1] != ' ') {
        last_word--;
    }
    const char *before = i == 0 ? "" : " AND ", *star = is_beginning ? " *" : "";
    bytes_printf(&q->all, "%s\"%.*s\"%s", before, (int)len, phrase, star);
    if (count_letters(phrase + last_word, len - last_word) <= INDEXED_LETTERS) {
        bytes_printf(&q->known, "%s\"%.*s\"%s", before, (int)len, phrase, star);
        return 0;
    }
    bytes_printf(&q->known, "%s", before);
    return put_known_words(q, phrase, len, last_word);
}

static int set_terms(struct query *q, const char *text)
{
    int rc = search_terms_read(q->index->text, text, &q->terms);
    if (rc != 0) {
        return error_set(q->err, rc, "search: out of memory");
    }
    bytes_reset(&q->all);
    bytes_reset(&q->known);
    q->has_long_beginning = q->has_frequent_beginning = false;
    for (unsigned i = 0; rc == 0 && i < q->terms.n; i++) {
        rc = put_phrase(q, i);
    }
    return rc;
}

/* --- Finding --- */

enum outcome { FOUND_ALL, FOUND_ENOUGH, FOUND_NO_TIME };

/* An outcome, or an error. The rows that it has read count in each case. */
static int find(struct query *q, enum search_statement which, const void *text, size_t len,
                struct hits *hits)
{
    struct search_index *index = q->index;
    sqlite3_stmt *stmt = index->statements[which];
    int code = SQLITE_ROW, n_rows = 0, columns = sqlite3_column_count(stmt) - 1;
    uint64_t share_ns = MAX(q->left_ns / 2, index->query_ns / FIND_SHARE_MIN);
    uint64_t began_ns = env_now_ns(index->file.env);
    const struct cpu_limit limit = cpu_limit_start(index->file.env, share_ns);
    (void)sqlite3_bind_text(stmt, 1, text, (int)len, SQLITE_STATIC);
    (void)sqlite3_bind_int(stmt, 2, CANDIDATES_MAX);
    index->limit = q->is_limited ? &limit : NULL;
    for (; (code = sqlite3_step(stmt)) == SQLITE_ROW; n_rows++) {
        struct hit hit = hit_read(stmt, columns, &q->terms);
        hits_add(hits, &hit);
    }
    index->limit = NULL;
    int rc = n_rows < CANDIDATES_MAX ? FOUND_ALL : FOUND_ENOUGH;
    if (code == SQLITE_INTERRUPT && q->is_limited && cpu_limit_is_reached(&limit)) {
        rc = FOUND_NO_TIME;
    } else if (code != SQLITE_DONE) {
        rc = search_db_error(index->db, q->err);
    }
    (void)sqlite3_reset(stmt);
    uint64_t took_ns = MIN(env_now_ns(index->file.env) - began_ns, share_ns);
    q->left_ns -= MIN(took_ns, q->left_ns);
    return rc;
}

static int find_expression(struct query *q, enum search_statement which,
                           const struct bytes *expression, struct hits *hits)
{
    if (bytes_error(expression) != 0) {
        return error_set(q->err, WEIR_ENOMEM, "search: out of memory");
    }
    return find(q, which, expression->data, expression->len, hits);
}

static int find_phrases(struct query *q, enum search_statement which, struct hits *hits)
{
    int rc = FOUND_NO_TIME;
    if (!q->has_frequent_beginning || !q->is_limited || which == SEARCH_CATEGORIES_FIND) {
        rc = find_expression(q, which, &q->all, hits);
    }
    if (rc == FOUND_NO_TIME && q->has_long_beginning) {
        rc = find_expression(q, which, &q->known, hits);
    }
    q->is_incomplete |= rc == FOUND_NO_TIME && hits->n < hits->max;
    return rc;
}

/* If many texts match, further finds add those that start with exactly these words, and the
 * channel of that name. They may return the same rows again. */
static int find_texts(struct query *q, enum search_statement which, struct hits *hits)
{
    static const char *const first_columns[SEARCH_STATEMENTS] = {
        [SEARCH_CHANNELS_FIND] = "title_words name_words alias_words",
        [SEARCH_CATEGORIES_FIND] = "words",
        [SEARCH_BROADCASTS_FIND] = "title_words",
        [SEARCH_CLIPS_FIND] = "title_words",
    };
    int rc = find_phrases(q, which, hits);
    if (rc <= FOUND_ALL) {
        return rc;
    }
    bytes_reset(&q->start);
    bytes_printf(&q->start, "{%s} : ^ \"%s\"", first_columns[which], q->terms.words);
    rc = find_expression(q, which, &q->start, hits);
    if (rc >= 0 && which == SEARCH_CHANNELS_FIND) {
        bool was_limited = q->is_limited;
        q->is_limited = false;
        rc = find(q, SEARCH_CHANNEL_NAMED, q->terms.words, q->terms.len, hits);
        q->is_limited = was_limited;
    }
    return MIN(rc, 0);
}

/* --- Items of the answer --- */

static json_t *channel_json(sqlite3_stmt *row)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:b}", "name", text_at(row, 0), "display_name",
                     text_at(row, 1), "title", text_at(row, 2), "category", text_at(row, 3), "live",
                     sqlite3_column_int(row, 4));
}

static json_t *category_json(sqlite3_stmt *row)
{
    return json_pack("{s:s, s:I}", "name", text_at(row, 0), "channels",
                     (json_int_t)sqlite3_column_int64(row, 1));
}

static json_t *broadcast_json(sqlite3_stmt *row)
{
    char id[17], thumbnail[128];
    const char *channel = text_at(row, 0);
    (void)snprintf(id, sizeof(id), "%016" PRIx64, (uint64_t)sqlite3_column_int64(row, 2));
    (void)snprintf(thumbnail, sizeof(thumbnail), "/hls/%s/%s/thumb.jpg", channel, id);
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I, s:I, s:s?}", "channel", channel,
                     "display_name", text_at(row, 1), "broadcast", id, "title", text_at(row, 3),
                     "category", text_at(row, 4), "started_ms",
                     (json_int_t)sqlite3_column_int64(row, 5), "duration_ms",
                     (json_int_t)sqlite3_column_int64(row, 6), "thumbnail",
                     sqlite3_column_int(row, 7) != 0 ? thumbnail : NULL);
}

static json_t *found_clip_json(sqlite3_stmt *row)
{
    json_t *clip = json_loads(text_at(row, 0), 0, NULL);
    (void)json_object_set_new(clip, "display_name", json_string(text_at(row, 1)));
    return clip;
}

/* Calls `make` with the row of an id. NULL: it failed. */
static json_t *read_row(struct search_index *index, enum search_statement which, int64_t id,
                        json_t *(*make)(sqlite3_stmt *row))
{
    sqlite3_stmt *stmt = index->statements[which];
    (void)sqlite3_bind_int64(stmt, 1, id);
    json_t *item = sqlite3_step(stmt) == SQLITE_ROW ? make(stmt) : NULL;
    (void)sqlite3_reset(stmt);
    return item;
}

/* NULL: it failed. */
static json_t *items_json(struct search_index *index, enum search_statement which,
                          const struct hits *hits, json_t *(*make)(sqlite3_stmt *row))
{
    json_t *list = json_array();
    for (unsigned i = 0; list != NULL && i < hits->n; i++) {
        if (json_array_append_new(list, read_row(index, which, hits->at[i].id, make)) != 0) {
            json_decref(list);
            list = NULL;
        }
    }
    return list;
}

/* Why items_json has failed. The connection still has the error of its last statement. */
static int row_error(const struct query *q)
{
    if (sqlite3_errcode(q->index->db) != SQLITE_OK) {
        return search_db_error(q->index->db, q->err);
    }
    return error_set(q->err, WEIR_ENOMEM, "search: out of memory");
}

/* --- Typing mistakes --- */

/* Appends the terms with each word corrected. 1: done; 0: one has no correction, or they are too
 * many. */
static int correct_terms(struct query *q, struct bytes *out)
{
    char word[SEARCH_WORD_SIZE];
    unsigned n = 0, reads_left = SEARCH_READS_MAX;
    int rc = 1;
    for (const char *at = q->terms.words; rc == 1 && *at != '\0'; at += strspn(at, " ")) {
        size_t len = strcspn(at, " ");
        if (++n > SEARCH_PHRASES_MAX) {
            return 0;
        }
        memcpy(word, at, len);
        word[len] = '\0';
        at += len;
        rc = search_words_correct(q->index->words, word, &reads_left, out, q->err);
        bytes_put_u8(out, ' ');
    }
    bytes_put_u8(out, '\0');
    return rc == 1 && bytes_error(out) != 0 ? 0 : rc;
}

static const struct hit *best_of(const struct hits *hits)
{
    const struct hit *best = NULL;
    for (unsigned i = 0; i < hits->n; i++) {
        const struct hit *hit = &hits->at[i];
        if (hit->column < MEANT_COLUMNS && hit->rank > (best == NULL ? 0 : best->rank)) {
            best = hit;
        }
    }
    return best;
}

/* Adds the name, title or category in which the corrected terms were found, and its channel. */
static void put_meant(struct search_index *index, const struct hit *channel,
                      const struct hit *broadcast, json_t *answer)
{
    static const char *const members[] = {"title", "name", "category"};
    static const char *const broadcast_members[] = {"title", "channel", "category"};
    const char *member = NULL, *channel_member = "name";
    json_t *row = NULL;
    if (channel != NULL && (broadcast == NULL || channel->rank >= broadcast->rank)) {
        row = read_row(index, SEARCH_CHANNEL_READ, channel->id, channel_json);
        member = members[channel->column];
        const char *display = json_string_value(json_object_get(row, "display_name"));
        const char *name = json_string_value(json_object_get(row, "name"));
        if (channel->column == 1 && row != NULL && strcasecmp(display, name) == 0) {
            member = "display_name";
        }
    } else if (broadcast != NULL) {
        row = read_row(index, SEARCH_BROADCAST_READ, broadcast->id, broadcast_json);
        member = broadcast_members[broadcast->column];
        channel_member = "channel";
    }
    if (json_object_set(answer, SEARCH_MEANT_CHANNEL, json_object_get(row, channel_member)) == 0) {
        (void)json_object_set(answer, "meant", json_object_get(row, member));
    }
    json_decref(row);
}

static int find_meant(struct query *q, json_t *answer)
{
    struct hits channels = {.max = SEARCH_RESULTS_MAX}, broadcasts = {.max = SEARCH_RESULTS_MAX};
    struct bytes text;
    bytes_init(&text, SEARCH_QUERY_MAX + 1);
    int rc = correct_terms(q, &text);
    bool is_corrected = rc == 1;
    if (is_corrected) {
        rc = set_terms(q, (const char *)text.data);
    }
    bytes_close(&text);
    if (rc != 0 || !is_corrected || q->terms.n == 0) {
        return rc;
    }
    rc = find_texts(q, SEARCH_CHANNELS_FIND, &channels);
    if (rc == 0) {
        rc = find_texts(q, SEARCH_BROADCASTS_FIND, &broadcasts);
    }
    if (rc == 0) {
        put_meant(q->index, best_of(&channels), best_of(&broadcasts), answer);
    }
    return rc;
}

/* --- Queries --- */

static const struct {
    const char *member;
    enum search_statement find, read;
    json_t *(*make)(sqlite3_stmt *row);
} kinds[] = {
    {"channels", SEARCH_CHANNELS_FIND, SEARCH_CHANNEL_READ, channel_json},
    {"categories", SEARCH_CATEGORIES_FIND, SEARCH_CATEGORY_READ, category_json},
    {"broadcasts", SEARCH_BROADCASTS_FIND, SEARCH_BROADCAST_READ, broadcast_json},
    {"clips", SEARCH_CLIPS_FIND, SEARCH_CLIP_READ, found_clip_json},
};

static int fill_answer(struct query *q, unsigned limit, json_t *answer)
{
    unsigned n_found = 0;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct hits hits = {.max = limit};
        int rc = q->terms.n > 0 ? find_texts(q, kinds[i].find, &hits) : 0;
        if (rc != 0) {
            return rc;
        }
        n_found += hits.n;
        json_t *items = items_json(q->index, kinds[i].read, &hits, kinds[i].make);
        if (json_object_set_new(answer, kinds[i].member, items) != 0) {
            return row_error(q);
        }
    }
    if (json_object_set_new(answer, "meant", json_null()) != 0 ||
        (q->is_incomplete && json_object_set_new(answer, "incomplete", json_true()) != 0)) {
        return error_set(q->err, WEIR_ENOMEM, "search: out of memory");
    }
    return q->terms.n > 0 && n_found == 0 && !q->is_incomplete ? find_meant(q, answer) : 0;
}

int search_index_query(struct search_index *index, const char *query, unsigned limit,
                       json_t **ret_answer, struct error *err)
{
    struct query q = {.index = index, .left_ns = index->query_ns, .err = err};
    int64_t n_pages = 0;
    json_t *answer = json_object();
    bytes_init(&q.all, EXPRESSION_MAX);
    bytes_init(&q.known, EXPRESSION_MAX);
    bytes_init(&q.start, EXPRESSION_MAX);
    int rc = search_db_number(index->db, "PRAGMA page_count", &n_pages, err);
    q.is_limited = n_pages > index->unlimited_pages;
    if (rc == 0) {
        rc = set_terms(&q, query);
    }
    if (rc == 0) {
        rc = fill_answer(&q, limit, answer);
    }
    bytes_close(&q.all);
    bytes_close(&q.known);
    bytes_close(&q.start);
    if (rc != 0) {
        json_decref(answer);
        return rc;
    }
    *ret_answer = answer;
    return 0;
}

int search_index_names(struct search_index *index, const struct search_language_page *page,
                       unsigned limit, json_t **ret_names, struct error *err)
{
    char key[ACCOUNT_LANGUAGE_MAX + 1];
    sqlite3_stmt *stmt = index->statements[SEARCH_DIALECT_READ];
    if (!search_language_key(page->language, 2, key)) {
        (void)search_language_key(page->language, 1, key);
        stmt = index->statements[SEARCH_LANGUAGE_READ];
    }
    (void)sqlite3_bind_text(stmt, 1, key, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(stmt, 2, page->partition);
    (void)sqlite3_bind_text(stmt, 3, page->after, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(stmt, 4, limit);
    json_t *names = json_array();
    int rc = names == NULL ? error_set(err, WEIR_ENOMEM, "search: out of memory") : 0;
    for (int code = 0; rc == 0 && (code = sqlite3_step(stmt)) != SQLITE_DONE;) {
        if (code != SQLITE_ROW) {
            rc = search_db_error(index->db, err);
        } else if (json_array_append_new(names, json_string(text_at(stmt, 0))) != 0) {
            rc = error_set(err, WEIR_ENOMEM, "search: out of memory");
        }
    }
    (void)sqlite3_reset(stmt);
    if (rc != 0) {
        json_decref(names);
        return rc;
    }
    *ret_names = names;
    return 0;
}
