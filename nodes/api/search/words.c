/* The sorted words are walked like a tree of their letters. Once the beginning of a word has too
 * many mistakes, the walk jumps to the next beginning that can have fewer. Its cost therefore
 * follows the alphabet and the typed word, and hardly the number of words. */
#include "nodes/api/search/words.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/services/search/file.h"

#define LETTERS_MAX     32
#define LETTERS_MIN     3  /* shorter words are near everything */
#define LETTERS_LONG    6  /* from here on two mistakes */
#define LETTERS_HEAD    3  /* two mistakes among the first ones are rare, and costly to find */
#define LONGER_MAX      64 /* words that are read only because their beginning is near */
#define COMPLETIONS_TRY 64
#define NO_LETTER       0

enum statement { WORD_ADD, WORD_LOWER, WORD_REMOVE, WORDS_FROM, STATEMENTS };
static const char *const statements[STATEMENTS] = {
    [WORD_ADD] = "INSERT INTO word VALUES(?1, 1) ON CONFLICT(text) DO UPDATE SET n = n + 1",
    [WORD_LOWER] = "UPDATE word SET n = n - 1 WHERE text = ?1",
    [WORD_REMOVE] = "DELETE FROM word WHERE text = ?1 AND n = 0",
    [WORDS_FROM] = "SELECT text, n FROM word WHERE text >= ?1 ORDER BY text",
};

struct search_words {
    sqlite3 *db;
    sqlite3_stmt *statements[STATEMENTS];
};

int search_words_open(sqlite3 *db, struct search_words **ret_words, struct error *err)
{
    struct search_words *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        return error_set(err, WEIR_ENOMEM, "search index: out of memory");
    }
    w->db = db;
    for (unsigned i = 0; i < STATEMENTS; i++) {
        if (sqlite3_prepare_v3(db, statements[i], -1, SQLITE_PREPARE_PERSISTENT, &w->statements[i],
                               NULL) != SQLITE_OK) {
            int rc = search_db_error(db, err);
            search_words_close(w);
            return rc;
        }
    }
    *ret_words = w;
    return 0;
}

void search_words_close(struct search_words *w)
{
    for (unsigned i = 0; w != NULL && i < STATEMENTS; i++) {
        (void)sqlite3_finalize(w->statements[i]);
    }
    free(w);
}

/* --- Letters --- */

struct letters {
    uint32_t at[LETTERS_MAX];
    unsigned n; /* LETTERS_MAX: perhaps more */
};

static void letters_read(const char *text, size_t len, struct letters *ret)
{
    const uint8_t *at = (const uint8_t *)text, *end = at + len;
    ret->n = 0;
    while (at < end && ret->n < LETTERS_MAX) {
        ret->at[ret->n++] = search_code_point(&at, end);
    }
}

/* --- Counting --- */

static int run(struct search_words *w, enum statement which, const char *word, size_t len)
{
    sqlite3_stmt *stmt = w->statements[which];
    (void)sqlite3_bind_text(stmt, 1, word, (int)len, SQLITE_STATIC);
    (void)sqlite3_step(stmt);
    return sqlite3_reset(stmt);
}

static int count_one(struct search_words *w, const char *word, size_t len, int change)
{
    struct letters letters;
    letters_read(word, len, &letters);
    if (letters.n < 2) {
        return SQLITE_OK;
    }
    if (change > 0) {
        return run(w, WORD_ADD, word, len);
    }
    int code = run(w, WORD_LOWER, word, len);
    return code == SQLITE_OK ? run(w, WORD_REMOVE, word, len) : code;
}

int search_words_count(struct search_words *w, const char *text, int change)
{
    int code = SQLITE_OK;
    while (*text != '\0' && code == SQLITE_OK) {
        size_t len = strcspn(text, " ");
        code = count_one(w, text, len, change);
        text += len + (text[len] != '\0');
    }
    return code;
}

/* --- Reading --- */

struct reader {
    struct search_words *words;
    unsigned *reads_left;
    const char *text; /* valid until the next read; NULL: the end, or no reads are left */
    int64_t n;
    int rc; /* the first error; nothing is read after it */
    struct error *err;
};

static void read_next(struct reader *r)
{
    sqlite3_stmt *stmt = r->words->statements[WORDS_FROM];
    r->text = NULL;
    if (r->rc != 0 || *r->reads_left == 0) {
        return;
    }
    (*r->reads_left)--;
    int code = sqlite3_step(stmt);
    if (code == SQLITE_ROW) {
        r->text = (const char *)sqlite3_column_text(stmt, 0);
        r->n = MAX(MIN(sqlite3_column_int64(stmt, 1), INT32_MAX), 0); /* sums must fit */
    }
    if (r->text == NULL && code != SQLITE_DONE) {
        r->rc = search_db_error(r->words->db, r->err);
    }
}

/* The first word that is not before this text. */
static void read_from(struct reader *r, const void *text, size_t len)
{
    sqlite3_stmt *stmt = r->words->statements[WORDS_FROM];
    (void)sqlite3_reset(stmt);
    if (sqlite3_bind_text(stmt, 1, text, (int)len, SQLITE_TRANSIENT) != SQLITE_OK) {
        r->rc = error_set(r->err, WEIR_ENOMEM, "search: out of memory");
    }
    read_next(r);
}

static bool begins_with(const struct reader *r, const char *beginning, size_t len)
{
    return r->text != NULL && strncmp(r->text, beginning, len) == 0;
}

static int reader_end(struct reader *r)
{
    (void)sqlite3_reset(r->words->statements[WORDS_FROM]);
    return r->rc;
}

static int64_t count_of(struct reader *r, const char *word, size_t len)
{
    read_from(r, word, len);
    return begins_with(r, word, len) && r->text[len] == '\0' ? r->n : 0;
}

/* The length of the first part of `word`, if it is two known words without a blank; else 0. */
static size_t find_split(struct reader *r, const char *word)
{
    size_t len = strlen(word), best = 0;
    int64_t most = 0;
    for (size_t i = LETTERS_MIN; i + LETTERS_MIN <= len; i++) {
        int64_t first = count_of(r, word, i);
        int64_t second = first > most ? count_of(r, word + i, len - i) : 0;
        if (MIN(first, second) > most) {
            most = MIN(first, second);
            best = i;
        }
    }
    return best;
}

/* --- The nearest word --- */

struct walk {
    struct letters typed, known;
    unsigned max, head_max; /* mistakes */
    /* Between the first j known and the first i typed letters (optimal string alignment). */
    unsigned mistakes[LETTERS_MAX + 1][LETTERS_MAX + 1];
    unsigned n_longer;
    struct bytes next; /* where the walk goes on */
    /* The cost is twice the mistakes, and one more if only a beginning is near. */
    unsigned best_cost;
    int64_t best_n; /* 0: none */
    char best[SEARCH_WORD_SIZE];
};

/* Fills row j, with `letter` as the j-th known one. False: no word that begins so is near. */
static bool try_letter(struct walk *w, unsigned j, uint32_t letter)
{
    const uint32_t *typed = w->typed.at;
    const unsigned *last = w->mistakes[j - 1];
    unsigned *now = w->mistakes[j], least = j;
    now[0] = j;
    for (unsigned i = 1; i <= w->typed.n; i++) {
        now[i] = MIN(last[i - 1] + (typed[i - 1] != letter), MIN(last[i], now[i - 1]) + 1);
        if (i > 1 && j > 1 && typed[i - 1] == w->known.at[j - 2] && typed[i - 2] == letter) {
            now[i] = MIN(now[i], w->mistakes[j - 2][i - 2] + 1);
        }
        least = MIN(least, now[i]);
    }
    return least <= (j <= LETTERS_HEAD ? w->head_max : w->max);
}

/* The first letter after the j-th known one with which a near word can go on. NO_LETTER: none. */
static uint32_t next_letter(struct walk *w, unsigned j)
{
    uint32_t current = w->known.at[j - 1], next = NO_LETTER;
    if (try_letter(w, j, NO_LETTER)) {
        return current + 1;
    }
    for (unsigned i = 0; i < w->typed.n; i++) {
        uint32_t letter = w->typed.at[i];
        if (letter > current && (next == NO_LETTER || letter < next) && try_letter(w, j, letter)) {
            next = letter;
        }
    }
    return next;
}

/* Goes on behind all words that begin with the first `depth` known letters. */
static void jump(struct walk *w, struct reader *r, unsigned depth)
{
    for (; depth > 0; depth--) {
        uint32_t letter = next_letter(w, depth);
        if (letter == NO_LETTER) {
            continue;
        }
        bytes_reset(&w->next);
        for (unsigned j = 0; j + 1 < depth; j++) {
            search_put_code_point(&w->next, w->known.at[j]);
        }
        search_put_code_point(&w->next, letter);
        if (bytes_error(&w->next) != 0) {
            r->rc = error_set(r->err, WEIR_ENOMEM, "search: out of memory");
            break;
        }
        read_from(r, w->next.data, w->next.len);
        return;
    }
    r->text = NULL;
}

/* The first `n_near` known letters have their rows. */
static unsigned cost_of(const struct walk *w, unsigned n_near)
{
    unsigned cost = n_near == w->known.n ? 2 * w->mistakes[n_near][w->typed.n] : UINT32_MAX;
    for (unsigned j = 1; w->typed.n > LETTERS_MIN && j <= n_near; j++) {
        cost = MIN(cost, 2 * w->mistakes[j][w->typed.n] + 1);
    }
    return cost;
}

static void visit(struct walk *w, struct reader *r)
{
    unsigned n_near = 0;
    letters_read(r->text, strlen(r->text), &w->known);
    while (n_near < w->known.n && try_letter(w, n_near + 1, w->known.at[n_near])) {
        n_near++;
    }
    unsigned cost = cost_of(w, n_near);
    bool is_near = cost <= 2 * w->max + 1;
    bool is_better = cost < w->best_cost || (cost == w->best_cost && r->n > w->best_n);
    if (is_near && is_better && strlen(r->text) < sizeof(w->best)) {
        memcpy(w->best, r->text, strlen(r->text) + 1);
        w->best_cost = cost;
        w->best_n = r->n;
    }
    if (n_near == w->known.n || (is_near && w->n_longer++ < LONGER_MAX)) {
        read_next(r);
    } else {
        jump(w, r, n_near + 1);
    }
}

/* The cheap walks come first, and most mistakes end there. */
static void find_nearest(struct walk *w, struct reader *r)
{
    static const struct {
        unsigned max, head_max;
    } passes[] = {{1, 1}, {2, 1}, {2, 2}};
    size_t n_passes = w->typed.n < LETTERS_LONG ? 1 : sizeof(passes) / sizeof(passes[0]);
    for (unsigned i = 0; i <= w->typed.n; i++) {
        w->mistakes[0][i] = i;
    }
    w->best_cost = UINT32_MAX;
    for (size_t pass = 0; pass < n_passes && w->best_n == 0; pass++) {
        w->max = passes[pass].max;
        w->head_max = passes[pass].head_max;
        for (read_from(r, "", 0); r->text != NULL;) {
            visit(w, r);
        }
    }
}

static bool correct(struct walk *w, struct reader *r, const char *word, struct bytes *out)
{
    size_t len = strlen(word);
    letters_read(word, len, &w->typed);
    read_from(r, word, len);
    if (begins_with(r, word, len) || w->typed.n < LETTERS_MIN) {
        bytes_put(out, word, len);
        return true;
    }
    size_t first = find_split(r, word);
    if (first > 0) {
        bytes_printf(out, "%.*s %s", (int)first, word, word + first);
        return true;
    }
    if (w->typed.n < LETTERS_MAX) {
        find_nearest(w, r);
    }
    bytes_put(out, w->best, strlen(w->best));
    return w->best_n > 0;
}

int search_words_correct(struct search_words *words, const char *word, unsigned *reads_left,
                         struct bytes *out, struct error *err)
{
    struct reader r = {.words = words, .reads_left = reads_left, .err = err};
    struct walk w = {0};
    bytes_init(&w.next, SEARCH_WORD_SIZE);
    bool is_found = correct(&w, &r, word, out);
    bytes_close(&w.next);
    int rc = reader_end(&r);
    return rc != 0 ? rc : is_found;
}

/* --- Completions --- */

static void completions_add(struct search_completions *c, const char *rest, int64_t n)
{
    struct search_completion *place = &c->at[0];
    if (strlen(rest) >= sizeof(place->rest)) {
        return;
    }
    for (unsigned i = 1; i < SEARCH_COMPLETIONS_MAX; i++) {
        place = c->at[i].n < place->n ? &c->at[i] : place;
    }
    if (n > place->n) {
        c->n += place->n == 0;
        memcpy(place->rest, rest, strlen(rest) + 1);
        place->n = n;
    }
}

int search_words_complete(struct search_words *words, const char *beginning, size_t len,
                          struct search_completions *ret_completions, struct error *err)
{
    unsigned reads_left = COMPLETIONS_TRY;
    struct reader r = {.words = words, .reads_left = &reads_left, .err = err};
    struct search_completions found = {0};
    for (read_from(&r, beginning, len); begins_with(&r, beginning, len); read_next(&r)) {
        found.n_uses += r.n;
        if (r.text[len] != '\0') {
            completions_add(&found, r.text + len, r.n);
        }
    }
    int rc = reader_end(&r);
    if (rc == 0) {
        *ret_completions = found;
    }
    return rc;
}
