/* Answers a query: its lists, and a suggestion for a typing mistake. */
#include <assert.h>
#include <string.h>
#include <strings.h>

#include "nodes/api/search/find.h"

#define MEANT_COLUMNS 3 /* title, name and category */

/* --- Typing mistakes --- */

/* Appends the terms with each word corrected. 1: done; 0: one has no correction, or they are too
 * many. */
static int correct_terms(struct search_finder *f, struct bytes *out)
{
    char word[SEARCH_WORD_SIZE];
    unsigned n = 0, reads_left = SEARCH_READS_MAX;
    int rc = 1;
    for (const char *at = f->terms.words; rc == 1 && *at != '\0'; at += strspn(at, " ")) {
        size_t len = strcspn(at, " ");
        if (++n > SEARCH_PHRASES_MAX) {
            return 0;
        }
        memcpy(word, at, len);
        word[len] = '\0';
        at += len;
        rc = search_words_correct(f->index->words, word, &reads_left, out, f->err);
        bytes_put_u8(out, ' ');
    }
    bytes_put_u8(out, '\0');
    if (bytes_error(out) == WEIR_ENOMEM) {
        return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    return rc == 1 && bytes_error(out) != 0 ? 0 : rc;
}

static const struct search_hit *best_of(const struct search_hits *hits)
{
    const struct search_hit *best = NULL;
    for (unsigned i = 0; i < hits->n; i++) {
        const struct search_hit *hit = &hits->at[i];
        if (hit->column < MEANT_COLUMNS && hit->rank > (best == NULL ? 0 : best->rank)) {
            best = hit;
        }
    }
    return best;
}

/* The field of the row in which the hit was found. */
static const char *meant_field(enum search_list list, const struct search_hit *hit,
                               const json_t *row)
{
    static const char *const of_channel[MEANT_COLUMNS] = {"title", "name", "category"};
    static const char *const of_broadcast[MEANT_COLUMNS] = {"title", "channel", "category"};
    if (list == SEARCH_BROADCASTS) {
        return of_broadcast[hit->column];
    }
    const char *display = json_string_value(json_object_get(row, "display_name"));
    const char *name = json_string_value(json_object_get(row, "name"));
    if (hit->column == 1 && strcasecmp(display, name) == 0) {
        return "display_name";
    }
    return of_channel[hit->column];
}

/* Adds the name, title or category in which the corrected terms were found, and its channel. */
static int put_meant(struct search_finder *f, const struct search_hit *channel,
                     const struct search_hit *broadcast, json_t *answer)
{
    bool is_channel = channel != NULL && (broadcast == NULL || channel->rank >= broadcast->rank);
    const struct search_hit *hit = is_channel ? channel : broadcast;
    enum search_list list = is_channel ? SEARCH_CHANNELS : SEARCH_BROADCASTS;
    json_t *row = NULL;
    struct search_note note;
    if (hit == NULL) {
        return 0;
    }
    int rc = search_item_read(f->index, list, f->order, hit->id, NULL, &row, &note, f->err);
    if (rc != 0) {
        return rc;
    }
    json_t *channel_name = json_object_get(row, is_channel ? "name" : "channel");
    if (json_object_set(answer, SEARCH_MEANT_CHANNEL, channel_name) != 0 ||
        json_object_set(answer, "meant", json_object_get(row, meant_field(list, hit, row))) != 0) {
        rc = error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    json_decref(row);
    return rc;
}

/* Only public rows make suggestions. */
static int find_meant(struct search_finder *f, json_t *answer)
{
    struct search_hits channels = {.max = SEARCH_RESULTS_MAX},
                       broadcasts = {.max = SEARCH_RESULTS_MAX};
    struct bytes text;
    bytes_init(&text, SEARCH_QUERY_MAX + 1);
    int rc = correct_terms(f, &text);
    bool is_corrected = rc == 1;
    if (is_corrected) {
        rc = search_finder_set_terms(f, (const char *)text.data);
    }
    bytes_close(&text);
    if (rc != 0 || !is_corrected || f->terms.n == 0) {
        return rc;
    }
    f->reads_details = false;
    rc = search_find_matches(f, SEARCH_CHANNELS, &(struct search_cursor){.stage = SEARCH_RANKED},
                             &channels);
    if (rc == 0) {
        rc = search_find_matches(f, SEARCH_BROADCASTS,
                                 &(struct search_cursor){.stage = SEARCH_RANKED}, &broadcasts);
    }
    return rc == 0 ? put_meant(f, best_of(&channels), best_of(&broadcasts), answer) : rc;
}

/* --- Queries --- */

static int fill_list(struct search_finder *f, struct search_query *query, enum search_list list,
                     json_t *items)
{
    struct search_hits hits = {.max = query->limit};
    if (query->at[list].stage == SEARCH_ENDED) {
        return 0;
    }
    int rc = query->is_newest ? search_find_newest(f, &query->at[list], &hits)
                              : search_find_matches(f, list, &query->at[list], &hits);
    for (unsigned i = 0; rc == 0 && i < hits.n; i++) {
        struct search_note *note = &query->notes[list][i];
        json_t *item = NULL;
        rc = search_item_read(f->index, list, f->order, hits.at[i].id, f->scopes, &item, note,
                              f->err);
        if (rc == 0 && json_array_append_new(items, item) != 0) {
            rc = error_set(f->err, WEIR_ENOMEM, "search: out of memory");
        }
        note->behind = hits.at[i].behind;
        note->details = hits.at[i].details;
    }
    return rc;
}

static int fill_answer(struct search_finder *f, struct search_query *query, json_t *answer)
{
    size_t n_found = 0;
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        json_t *items = json_array();
        if (json_object_set_new(answer, search_list_names[list], items) != 0) {
            return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
        }
        int rc = fill_list(f, query, list, items);
        if (rc != 0) {
            return rc;
        }
        n_found += json_array_size(items);
    }
    if (json_object_set_new(answer, "meant", json_null()) != 0 ||
        (f->is_incomplete && json_object_set_new(answer, "incomplete", json_true()) != 0)) {
        return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    bool suggests = query->suggests && f->terms.n > 0 && n_found == 0 && !f->is_incomplete;
    return suggests ? find_meant(f, answer) : 0;
}

int search_index_query(struct search_index *index, struct search_query *query, json_t **ret_answer,
                       struct error *err)
{
    assert(query->limit > 0 && query->limit <= SEARCH_ROWS_MAX);
    struct search_finder f;
    json_t *answer = json_object();
    int rc = search_finder_open(&f, index, query->scopes, err);
    f.reads_details = query->reads_details;
    f.order = query->order;
    if (rc == 0) {
        rc = search_finder_set_terms(&f, query->text);
    }
    if (rc == 0) {
        rc = fill_answer(&f, query, answer);
    }
    search_finder_close(&f);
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
        } else if (json_array_append_new(names, json_string(search_text_at(stmt, 0))) != 0) {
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
