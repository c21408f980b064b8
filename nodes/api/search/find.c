/* SQLite finds candidates in the order of their ids, and the texts of the first ones decide their
 * rank (cursor.h). So a page reads a bounded number of rows, however many match.
 *
 * FTS5 may still read much to find them: all uses of a long beginning, or of frequent words that
 * seldom occur together. A limit of processor time ends that. */
#include "nodes/api/search/find.h"

#include <string.h>
#include <sys/param.h>

#define CANDIDATES_MAX  250
#define EXPRESSION_MAX  (8 * (size_t)SEARCH_WORD_SIZE + SEARCH_SCOPES_SIZE)
#define PUBLIC_END      (SEARCH_PROTECTED - 1)
#define FIRST_COLUMN    2 /* of words, behind the place and the id */
#define COLUMNS_MAX     8
#define NAME_COLUMNS    2 /* title and name */
#define BASIC_COLUMNS   3 /* of a broadcast; its chapters and its description follow */
#define BASIC_NAMES     "title_words channel_words category_words"
#define INDEXED_LETTERS 4    /* FTS5 has an index of beginnings up to this length */
#define FREQUENT_USES   2000 /* of a longer beginning: FTS5 would read them all first */
#define FIND_SHARE_MIN  10 /* each find gets half of the time that is left, and at least a tenth */

static const struct {
    enum search_statement find;
    const char *start_names; /* the columns whose start counts */
    unsigned start_bits;     /* the same by their numbers */
} lists[SEARCH_LISTS] = {
    [SEARCH_CHANNELS] = {SEARCH_CHANNELS_FIND, "title_words name_words alias_words", 1 | 2 | 8},
    [SEARCH_CATEGORIES] = {SEARCH_CATEGORIES_FIND, "words", 1},
    [SEARCH_BROADCASTS] = {SEARCH_BROADCASTS_FIND, "title_words", 1},
    [SEARCH_CLIPS] = {SEARCH_CLIPS_FIND, "title_words", 1},
};

/* Reads rows in the order of their places. A place is the row's id, except for a category. */
struct scan {
    enum search_list list;
    struct search_cursor from;
    int64_t place, last_place; /* the first one is that of the last row that was read */
    unsigned rows_left;
    int64_t skipped_id;
    /* False: it needs no more rows. */
    bool (*take)(struct scan *scan, struct search_hit hit, bool starts_with_terms);
    struct search_hits *hits;
};

/* --- Ranks --- */

static bool comes_first(const struct search_cursor *a, const struct search_cursor *b)
{
    bool a_live = a->id < SEARCH_NOT_LIVE, b_live = b->id < SEARCH_NOT_LIVE;
    if (a_live != b_live) {
        return a_live;
    }
    return a->rank != b->rank ? a->rank > b->rank : a->id < b->id;
}

/* Keeps the best ones, in order. */
static void hits_insert(struct search_hits *hits, const struct search_hit *hit)
{
    unsigned i = hits->n;
    for (unsigned k = 0; k < hits->n; k++) {
        if (hits->at[k].id == hit->id) {
            return;
        }
    }
    for (; i > 0 && comes_first(&hit->behind, &hits->at[i - 1].behind); i--) {
        if (i < hits->max) {
            hits->at[i] = hits->at[i - 1];
        }
    }
    if (i < hits->max) {
        hits->at[i] = *hit;
        hits->n += hits->n < hits->max;
    }
}

/* Title and name count by how well they match. Any match there is better than one in the others,
 * for which only their order counts. */
static unsigned rank_of(enum search_match match, unsigned column)
{
    unsigned place = COLUMNS_MAX - column;
    if (match == SEARCH_NO_MATCH) {
        return 0;
    }
    return column < NAME_COLUMNS ? (unsigned)match * COLUMNS_MAX + place : place;
}

static bool has_terms_in_basic_columns(sqlite3_stmt *row, const struct search_terms *terms)
{
    for (unsigned i = 0; i < terms->n; i++) {
        const char *phrase = terms->words + terms->phrases[i].from;
        bool is_found = false;
        for (int column = 0; !is_found && column < BASIC_COLUMNS; column++) {
            const char *words = search_text_at(row, FIRST_COLUMN + column);
            is_found = search_words_find(words, phrase, terms->phrases[i].len) != NULL;
        }
        if (!is_found) {
            return false;
        }
    }
    return true;
}

/* For a row of broadcasts. */
static enum search_details details_of(sqlite3_stmt *row, const struct search_terms *terms)
{
    const int chapters = FIRST_COLUMN + BASIC_COLUMNS;
    if (sqlite3_column_count(row) <= chapters) {
        return SEARCH_DETAILS_UNUSED;
    }
    if (!has_terms_in_basic_columns(row, terms)) {
        return SEARCH_DETAILS_NEEDED;
    }
    const enum search_match match = search_terms_match(terms, search_text_at(row, chapters));
    return match != SEARCH_NO_MATCH ? SEARCH_DETAILS_ADD : SEARCH_DETAILS_UNUSED;
}

/* The most important column of words is first. False: the scan needs no more rows. */
static bool take_row(struct scan *scan, sqlite3_stmt *row, const struct search_terms *terms)
{
    struct search_hit hit = {.id = sqlite3_column_int64(row, 1), .behind = scan->from};
    bool starts = false;
    for (int i = FIRST_COLUMN; i < sqlite3_column_count(row); i++) {
        unsigned column = (unsigned)i - FIRST_COLUMN;
        enum search_match match = search_terms_match(terms, search_text_at(row, i));
        starts |= match >= SEARCH_START_WORD && (lists[scan->list].start_bits >> column & 1) != 0;
        if (rank_of(match, column) > hit.rank) {
            hit.rank = rank_of(match, column);
            hit.column = column;
        }
    }
    if (scan->list == SEARCH_BROADCASTS) {
        hit.details = details_of(row, terms);
    }
    scan->place = sqlite3_column_int64(row, 0);
    return scan->take(scan, hit, starts);
}

/* --- Expressions. Words are letters and digits, so they need no escapes --- */

static int put_known_words(struct search_finder *f, const char *phrase, size_t len,
                           size_t last_word)
{
    struct search_completions found;
    int rc =
        search_words_complete(f->index->words, phrase + last_word, len - last_word, &found, f->err);
    if (rc != 0) {
        return rc;
    }
    f->has_long_beginning = true;
    f->has_frequent_beginning |= found.n_uses > FREQUENT_USES;
    bytes_printf(&f->known, "(\"%.*s\"", (int)len, phrase);
    for (unsigned i = 0; i < found.n; i++) {
        bytes_printf(&f->known, " OR \"%.*s%s\"", (int)len, phrase, found.at[i].rest);
    }
    bytes_printf(&f->known, ")");
    return 0;
}

/* A single letter is the beginning of a word only at the end, where people still type. */
static int put_phrase(struct search_finder *f, unsigned i)
{
    const char *phrase = f->terms.words + f->terms.phrases[i].from;
    size_t len = f->terms.phrases[i].len, last_word = len;
    bool is_beginning = len > 1 || i + 1 == f->terms.n;
    while (last_word > 0 && phrase[last_word - 1] != ' ') {
        last_word--;
    }
    const char *before = i == 0 ? "" : " AND ", *star = is_beginning ? " *" : "";
    bytes_printf(&f->all, "%s\"%.*s\"%s", before, (int)len, phrase, star);
    if (search_last_word_letters(phrase, len) <= INDEXED_LETTERS) {
        bytes_printf(&f->known, "%s\"%.*s\"%s", before, (int)len, phrase, star);
        return 0;
    }
    bytes_printf(&f->known, "%s", before);
    return put_known_words(f, phrase, len, last_word);
}

int search_finder_set_terms(struct search_finder *f, const char *text)
{
    int rc = search_terms_read(f->index->text, text, &f->terms);
    if (rc != 0) {
        return error_set(f->err, rc, "search: out of memory");
    }
    bytes_reset(&f->all);
    bytes_reset(&f->known);
    f->has_long_beginning = f->has_frequent_beginning = false;
    for (unsigned i = 0; rc == 0 && i < f->terms.n; i++) {
        rc = put_phrase(f, i);
    }
    return rc;
}

int search_finder_open(struct search_finder *f, struct search_index *index, const char *scopes,
                       struct error *err)
{
    int64_t n_pages = 0;
    *f = (struct search_finder){
        .index = index, .scopes = scopes, .left_ns = index->query_ns, .err = err};
    bytes_init(&f->all, EXPRESSION_MAX);
    bytes_init(&f->known, EXPRESSION_MAX);
    bytes_init(&f->expression, EXPRESSION_MAX);
    int rc = search_db_number(index->db, "PRAGMA page_count", &n_pages, err);
    f->is_limited = n_pages > index->unlimited_pages;
    return rc;
}

void search_finder_close(struct search_finder *f)
{
    bytes_close(&f->all);
    bytes_close(&f->known);
    bytes_close(&f->expression);
}

/* --- Scans. They return an outcome or an error; the rows that were read count in each case --- */

enum outcome { FOUND_ALL, FOUND_ENOUGH, FOUND_NO_TIME };

static int scan_rows(struct search_finder *f, enum search_statement which, const char *text,
                     struct scan *scan)
{
    sqlite3_stmt *stmt = f->index->statements[which];
    (void)sqlite3_bind_text(stmt, 1, text, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(stmt, 2, scan->place);
    (void)sqlite3_bind_int64(stmt, 3, scan->last_place);
    int code = sqlite3_step(stmt);
    while (code == SQLITE_ROW && take_row(scan, stmt, &f->terms)) {
        code = sqlite3_step(stmt);
    }
    int rc = FOUND_ALL;
    if (code == SQLITE_ROW) {
        rc = FOUND_ENOUGH;
    } else if (code == SQLITE_INTERRUPT && cpu_limit_is_reached(f->index->limit)) {
        rc = FOUND_NO_TIME;
    } else if (code != SQLITE_DONE) {
        rc = search_db_error(f->index->db, f->err);
    }
    f->index->limit = NULL;
    (void)sqlite3_reset(stmt);
    return rc;
}

static enum search_statement find_statement(const struct search_finder *f, enum search_list list)
{
    const struct search_video_statements *videos = &search_video_statements[f->order];
    if (list != SEARCH_BROADCASTS) {
        return lists[list].find;
    }
    return f->reads_details ? videos->find_details : videos->find;
}

static int scan_expression(struct search_finder *f, struct scan *scan)
{
    struct search_index *index = f->index;
    if (scan->last_place > PUBLIC_END) {
        bytes_printf(&f->expression, " AND (%s)", f->scopes);
    }
    bytes_put_u8(&f->expression, '\0');
    if (bytes_error(&f->expression) != 0) {
        return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    uint64_t share_ns = MAX(f->left_ns / 2, index->query_ns / FIND_SHARE_MIN);
    uint64_t began_ns = env_now_ns(index->file.env);
    const struct cpu_limit limit = cpu_limit_start(index->file.env, share_ns);
    index->limit = f->is_limited ? &limit : NULL;
    int rc = scan_rows(f, find_statement(f, scan->list), (const char *)f->expression.data, scan);
    uint64_t took_ns = MIN(env_now_ns(index->file.env) - began_ns, share_ns);
    f->left_ns -= MIN(took_ns, f->left_ns);
    return rc;
}

static int scan_phrases(struct search_finder *f, const struct bytes *phrases, struct scan *scan)
{
    if (bytes_error(phrases) != 0) {
        return error_set(f->err, WEIR_ENOMEM, "search: out of memory");
    }
    const bool skips_details = scan->list == SEARCH_BROADCASTS && !f->reads_details;
    bytes_reset(&f->expression);
    bytes_printf(&f->expression, "%s(%.*s)", skips_details ? "{" BASIC_NAMES "} : " : "",
                 (int)phrases->len, (const char *)phrases->data);
    return scan_expression(f, scan);
}

static int scan_matches(struct search_finder *f, struct scan *scan)
{
    int rc = FOUND_NO_TIME;
    if (!f->has_frequent_beginning || !f->is_limited || scan->list == SEARCH_CATEGORIES) {
        rc = scan_phrases(f, &f->all, scan);
    }
    if (rc == FOUND_NO_TIME && f->has_long_beginning) {
        rc = scan_phrases(f, &f->known, scan);
    }
    return rc;
}

static int scan_starts(struct search_finder *f, struct scan *scan)
{
    bytes_reset(&f->expression);
    bytes_printf(&f->expression, "{%s} : ^ \"%s\"", lists[scan->list].start_names, f->terms.words);
    return scan_expression(f, scan);
}

/* The channel whose name was typed. */
static int scan_name(struct search_finder *f, struct scan *scan)
{
    if (scan->list != SEARCH_CHANNELS) {
        return FOUND_ALL;
    }
    return scan_rows(f, SEARCH_CHANNEL_NAMED, f->terms.words, scan);
}

/* --- Stages. Each returns an outcome, and advances the cursor --- */

static bool take_ranked(struct scan *scan, struct search_hit hit, bool starts_with_terms)
{
    (void)starts_with_terms;
    hit.behind.rank = hit.rank;
    hit.behind.id = hit.id;
    if (scan->from.id == 0 || comes_first(&scan->from, &hit.behind)) {
        hits_insert(scan->hits, &hit);
    }
    return --scan->rows_left > 0;
}

/* A later page reads up to the same end as the first one, with room for rows that are new. */
static struct scan ranking_scan(enum search_list list, const struct search_cursor *at, int64_t end,
                                struct search_hits *best)
{
    bool is_first = at->id == 0;
    return (struct scan){.list = list,
                         .from = *at,
                         .last_place = is_first ? PUBLIC_END : MIN(end, PUBLIC_END),
                         .rows_left = is_first ? CANDIDATES_MAX : 2 * CANDIDATES_MAX,
                         .take = take_ranked,
                         .hits = best};
}

/* If many texts match, further scans add those that start with exactly these words, and the
 * channel of that name. They may return the same rows again. Sets the ends of the cursor. */
static int rank_candidates(struct search_finder *f, enum search_list list, struct search_cursor *at,
                           struct search_hits *best)
{
    struct scan matches = ranking_scan(list, at, at->matches_end, best);
    struct scan starts = ranking_scan(list, at, at->starts_end, best);
    struct scan name = ranking_scan(list, at, PUBLIC_END, best);
    int outcome = scan_matches(f, &matches);
    at->matches_end = outcome == FOUND_ALL ? matches.last_place : matches.place;
    if (outcome < 0 || at->matches_end == PUBLIC_END) {
        return outcome;
    }
    int rc = starts.last_place > 0 ? scan_starts(f, &starts) : FOUND_ALL;
    at->starts_end = starts.place;
    if (rc >= 0) {
        rc = scan_name(f, &name);
    }
    return rc < 0 ? rc : outcome;
}

static int find_ranked(struct search_finder *f, enum search_list list, struct search_cursor *at,
                       struct search_hits *hits)
{
    struct search_hits best = {.max = hits->max - hits->n};
    int rc = rank_candidates(f, list, at, &best);
    if (rc < 0) {
        return rc;
    }
    for (unsigned i = 0; i < best.n; i++) {
        at->rank = best.at[i].rank;
        at->id = best.at[i].id;
        best.at[i].behind = *at;
        hits->at[hits->n++] = best.at[i];
    }
    if (best.n == best.max) {
        return FOUND_ENOUGH;
    }
    at->stage = at->matches_end == PUBLIC_END ? SEARCH_ENDED : SEARCH_REST;
    at->id = at->matches_end;
    /* A page without rows has no cursor, so it goes on although its time has run out. */
    return rc == FOUND_NO_TIME && hits->n > 0 ? FOUND_NO_TIME : FOUND_ALL;
}

/* Leaves out what the previous stage has listed. */
static bool take_in_order(struct scan *scan, struct search_hit hit, bool starts_with_terms)
{
    if (hit.id != scan->skipped_id && (!starts_with_terms || scan->place > scan->from.starts_end)) {
        hit.behind.id = scan->place;
        scan->hits->at[scan->hits->n++] = hit;
    }
    return scan->hits->n < scan->hits->max;
}

static bool take_as_skipped(struct scan *scan, struct search_hit hit, bool starts_with_terms)
{
    (void)starts_with_terms;
    scan->skipped_id = hit.id;
    return false;
}

static int find_rest(struct search_finder *f, enum search_list list, struct search_cursor *at,
                     struct search_hits *hits)
{
    struct scan name = {.list = list, .last_place = PUBLIC_END, .take = take_as_skipped};
    int rc = scan_name(f, &name);
    if (rc < 0) {
        return rc;
    }
    struct scan scan = {.list = list,
                        .from = *at,
                        .place = at->id,
                        .last_place = PUBLIC_END,
                        .skipped_id = name.skipped_id,
                        .take = take_in_order,
                        .hits = hits};
    rc = scan_matches(f, &scan);
    at->id = scan.place;
    at->stage = rc == FOUND_ALL ? SEARCH_ENDED : SEARCH_REST;
    return rc;
}

/* A stage that finds nothing in its time is left, so that the public rows are still reached. */
static int find_protected(struct search_finder *f, enum search_list list, struct search_cursor *at,
                          struct search_hits *hits)
{
    if (f->scopes == NULL || list == SEARCH_CATEGORIES) {
        *at = (struct search_cursor){.stage = SEARCH_RANKED};
        return FOUND_ALL;
    }
    struct scan scan = {.list = list,
                        .from = *at,
                        .place = MAX(at->id, PUBLIC_END),
                        .last_place = INT64_MAX,
                        .take = take_in_order,
                        .hits = hits};
    bool is_at_starts = at->stage == SEARCH_PROTECTED_STARTS;
    int rc = is_at_starts ? scan_starts(f, &scan) : scan_matches(f, &scan);
    at->id = scan.place;
    if (rc < 0 || (rc != FOUND_ALL && hits->n > 0)) {
        return rc;
    }
    if (is_at_starts) {
        *at = (struct search_cursor){.stage = SEARCH_PROTECTED_REST,
                                     .starts_end = rc == FOUND_ALL ? INT64_MAX : 0};
    } else {
        *at = (struct search_cursor){.stage = SEARCH_RANKED};
        f->is_incomplete |= rc == FOUND_NO_TIME;
    }
    return FOUND_ALL;
}

int search_find_matches(struct search_finder *f, enum search_list list,
                        struct search_cursor *cursor, struct search_hits *hits)
{
    int rc = FOUND_ALL;
    if (f->terms.n == 0) {
        cursor->stage = SEARCH_ENDED;
    }
    while (rc == FOUND_ALL && cursor->stage != SEARCH_ENDED) {
        if (cursor->stage == SEARCH_RANKED) {
            rc = find_ranked(f, list, cursor, hits);
        } else if (cursor->stage == SEARCH_REST) {
            rc = find_rest(f, list, cursor, hits);
        } else {
            rc = find_protected(f, list, cursor, hits);
        }
    }
    f->is_incomplete |= rc == FOUND_NO_TIME;
    return MIN(rc, 0);
}

/* --- The newest videos --- */

static bool take_by_age(struct scan *scan, struct search_hit hit, bool starts_with_terms)
{
    (void)starts_with_terms;
    hit.behind = (struct search_cursor){.stage = SEARCH_REST, .id = hit.id & PUBLIC_END};
    hits_insert(scan->hits, &hit);
    return --scan->rows_left > 0;
}

int search_find_newest(struct search_finder *f, struct search_cursor *cursor,
                       struct search_hits *hits)
{
    struct scan scan = {.list = SEARCH_BROADCASTS,
                        .place = cursor->id,
                        .last_place = PUBLIC_END,
                        .rows_left = hits->max,
                        .take = take_by_age,
                        .hits = hits};
    int rc = scan_rows(f, search_video_statements[f->order].all, "", &scan);
    if (rc >= 0 && f->scopes != NULL) {
        scan.place = cursor->id | SEARCH_PROTECTED;
        scan.last_place = INT64_MAX;
        scan.rows_left = hits->max;
        rc = scan_rows(f, search_video_statements[f->order].find, f->scopes, &scan);
    }
    if (hits->n == hits->max) {
        *cursor = hits->at[hits->n - 1].behind;
    } else {
        cursor->stage = SEARCH_ENDED;
    }
    return MIN(rc, 0);
}
