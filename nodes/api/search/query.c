/* Answers a search. SQLite finds candidates in the order of their ids, and their texts decide the
 * order of the answer. So a query reads a bounded number of rows, however many match. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "nodes/api/search/index_priv.h"

#define CANDIDATES_MAX 250
#define EXPRESSION_MAX (2 * sizeof(((struct search_terms *)0)->words))
#define COLUMNS_MAX    8
#define NAME_COLUMNS   2 /* title and name */
#define MEANT_COLUMNS  3 /* and category */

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

static int find(struct search_index *index, enum search_statement which, const char *expression,
                const struct search_terms *terms, struct hits *hits, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[which];
    int code = SQLITE_ROW, columns = sqlite3_column_count(stmt) - 1;
    (void)sqlite3_bind_text(stmt, 1, expression, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int(stmt, 2, CANDIDATES_MAX);
    while ((code = sqlite3_step(stmt)) == SQLITE_ROW) {
        struct hit hit = hit_read(stmt, columns, terms);
        hits_add(hits, &hit);
    }
    int rc = code == SQLITE_DONE ? 0 : search_index_error(index, err);
    (void)sqlite3_reset(stmt);
    return rc;
}

/* Categories are few: this reads one channel of each. */
static int find_categories(struct search_index *index, const struct search_terms *terms,
                           struct hits *hits, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[SEARCH_CATEGORY_NEXT];
    char last[ACCOUNT_CATEGORY_MAX + 1] = "";
    int code = SQLITE_ROW;
    while (code == SQLITE_ROW) {
        (void)sqlite3_bind_text(stmt, 1, last, -1, SQLITE_STATIC);
        code = sqlite3_step(stmt);
        if (code == SQLITE_ROW) {
            struct hit hit = hit_read(stmt, 1, terms);
            (void)snprintf(last, sizeof(last), "%s", text_at(stmt, 2));
            if (hit.rank > 0) {
                hits_add(hits, &hit);
            }
        }
        (void)sqlite3_reset(stmt);
    }
    return code == SQLITE_DONE ? 0 : search_index_error(index, err);
}

/* Texts that contain all phrases. Words are letters and digits, so they need no escapes. A single
 * letter is the beginning of a word only at the end, where people still type. */
static void expression_of(const struct search_terms *terms, char out[EXPRESSION_MAX])
{
    struct strbuf b = strbuf_over(out, EXPRESSION_MAX);
    for (unsigned i = 0; i < terms->n; i++) {
        const struct search_phrase *p = &terms->phrases[i];
        bool beginning = p->len > 1 || i + 1 == terms->n;
        strbuf_printf(&b, "%s\"%.*s\"%s", i == 0 ? "" : " AND ", (int)p->len,
                      terms->words + p->from, beginning ? " *" : "");
    }
}

/* Both finds may return the same rows. The first one ensures that a text that starts with exactly
 * these words is found, however many others match. */
static int find_texts(struct search_index *index, enum search_statement which,
                      const struct search_terms *terms, struct hits *hits, struct error *err)
{
    char expression[EXPRESSION_MAX];
    const char *columns =
        which == SEARCH_CHANNELS_FIND ? "title_words name_words alias_words" : "title_words";
    (void)snprintf(expression, sizeof(expression), "{%s} : ^ \"%s\"", columns, terms->words);
    int rc = find(index, which, expression, terms, hits, err);
    if (rc == 0) {
        expression_of(terms, expression);
        rc = find(index, which, expression, terms, hits, err);
    }
    return rc;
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
    if (which == SEARCH_CATEGORY_READ) {
        (void)sqlite3_bind_int64(stmt, 2, SEARCH_NOT_LIVE);
    }
    json_t *item = sqlite3_step(stmt) == SQLITE_ROW ? make(stmt) : NULL;
    (void)sqlite3_reset(stmt);
    return item;
}

/* NULL: out of memory. */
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

/* --- Typing mistakes --- */

/* The terms with each word replaced by the nearest known one. False: there is none, or the terms are
 * too many. */
static bool corrected(const struct search_index *index, const struct search_terms *terms, char *out,
                      size_t size)
{
    char word[sizeof(terms->words)];
    struct strbuf b = strbuf_over(out, size);
    unsigned n = 0;
    for (const char *at = terms->words; *at != '\0'; at += strspn(at, " ")) {
        size_t word_len = strcspn(at, " ");
        memcpy(word, at, word_len);
        word[word_len] = '\0';
        at += word_len;
        const char *near = search_words_nearest(index->words, word);
        size_t first = near == word ? 0 : search_words_split(index->words, word);
        if ((near == NULL && first == 0) || ++n > SEARCH_PHRASES_MAX) {
            return false;
        }
        if (first > 0) {
            strbuf_printf(&b, "%.*s %s ", (int)first, word, word + first);
        } else {
            strbuf_printf(&b, "%s ", near);
        }
    }
    return strbuf_fits(&b) && b.len > 0;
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

static int find_meant(struct search_index *index, const struct search_terms *typed, json_t *answer,
                      struct error *err)
{
    char text[SEARCH_QUERY_MAX + 1];
    struct search_terms terms;
    struct hits channels = {.max = SEARCH_RESULTS_MAX}, broadcasts = {.max = SEARCH_RESULTS_MAX};
    if (!corrected(index, typed, text, sizeof(text))) {
        return 0;
    }
    int rc = search_terms_read(index->text, text, &terms);
    if (rc != 0) {
        return error_set(err, rc, "search: out of memory");
    }
    rc = find_texts(index, SEARCH_CHANNELS_FIND, &terms, &channels, err);
    rc = rc == 0 ? find_texts(index, SEARCH_BROADCASTS_FIND, &terms, &broadcasts, err) : rc;
    if (rc == 0) {
        put_meant(index, best_of(&channels), best_of(&broadcasts), answer);
    }
    return rc;
}

int search_index_query(struct search_index *index, const char *query, unsigned limit,
                       json_t **ret_answer, struct error *err)
{
    struct search_terms terms;
    struct hits channels = {.max = limit}, categories = {.max = limit}, broadcasts = {.max = limit};
    struct hits clips = {.max = limit};
    int rc = search_terms_read(index->text, query, &terms);
    if (rc != 0) {
        return error_set(err, rc, "search: out of memory");
    }
    if (terms.n > 0) {
        rc = find_texts(index, SEARCH_CHANNELS_FIND, &terms, &channels, err);
        rc = rc == 0 ? find_categories(index, &terms, &categories, err) : rc;
        rc = rc == 0 ? find_texts(index, SEARCH_BROADCASTS_FIND, &terms, &broadcasts, err) : rc;
        rc = rc == 0 ? find_texts(index, SEARCH_CLIPS_FIND, &terms, &clips, err) : rc;
    }
    if (rc != 0) {
        return rc;
    }
    json_t *answer =
        json_pack("{s:o, s:o, s:o, s:o, s:n}", "channels",
                  items_json(index, SEARCH_CHANNEL_READ, &channels, channel_json), "categories",
                  items_json(index, SEARCH_CATEGORY_READ, &categories, category_json), "broadcasts",
                  items_json(index, SEARCH_BROADCAST_READ, &broadcasts, broadcast_json), "clips",
                  items_json(index, SEARCH_CLIP_READ, &clips, found_clip_json), "meant");
    if (answer == NULL) {
        return error_set(err, WEIR_ENOMEM, "search: out of memory");
    }
    if (terms.n > 0 && channels.n + categories.n + broadcasts.n + clips.n == 0) {
        rc = find_meant(index, &terms, answer, err);
    }
    if (rc != 0) {
        json_decref(answer);
        return rc;
    }
    *ret_answer = answer;
    return 0;
}
