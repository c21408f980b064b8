#include "nodes/services/search/text.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"

#define GROUP_DIGITS 3
#define TEXT_MAX     65536
#define BLANK        ' '
#define BORDER       0x1f /* separates words, but not the phrases of a query */

struct search_text {
    fts5_tokenizer tokenizer;
    Fts5Tokenizer *state;
    struct bytes plain;
};

struct range {
    uint32_t from, to;
};

static bool in_ranges(const struct range *ranges, size_t n, uint32_t c)
{
    for (size_t i = 0; i < n; i++) {
        if (c >= ranges[i].from && c <= ranges[i].to) {
            return true;
        }
    }
    return false;
}
#define IN_RANGES(ranges, c) in_ranges(ranges, sizeof(ranges) / sizeof((ranges)[0]), c)

/* Marks that people leave out when they type. */
static const struct range silent[] = {
    {0x00ad, 0x00ad}, /* soft hyphen */
    {0x0591, 0x05bd}, /* Hebrew vowels */
    {0x05bf, 0x05bf},   {0x05c1, 0x05c2}, {0x05c4, 0x05c5},
    {0x05c7, 0x05c7},   {0x0640, 0x0640}, {0x064b, 0x065f}, /* Arabic vowels */
    {0x0670, 0x0670},   {0x200b, 0x200f},                   /* widthless characters */
    {0x20e3, 0x20e3},   {0xfe00, 0xfe0f},                   /* variants of emoji */
    {0x1f3fb, 0x1f3ff},                                     /* skin tones */
};

/* Scripts without blanks between words, and symbols. */
static const struct range single[] = {
    {0x0e00, 0x0eff},                       /* Thai, Lao */
    {0x1000, 0x109f},                       /* Myanmar */
    {0x1780, 0x17ff},                       /* Khmer */
    {0x2190, 0x21ff},                       /* arrows */
    {0x2300, 0x27bf},                       /* symbols */
    {0x2e80, 0x2fdf},                       /* Chinese radicals */
    {0x3005, 0x3007},   {0x3040, 0x30ff},   /* Japanese syllables */
    {0x3400, 0x4dbf},   {0x4e00, 0x9fff},   /* Chinese characters */
    {0xac00, 0xd7af},                       /* Korean syllables */
    {0xf900, 0xfaff},   {0x1f000, 0x1faff}, /* emoji */
    {0x20000, 0x3ffff},                     /* rare Chinese characters */
};

static const struct range blanks[] = {{0x01, 0x20},     {0x85, 0x85},     {0xa0, 0xa0},
                                      {0x2000, 0x200a}, {0x2028, 0x2029}, {0x3000, 0x3000}};

/* Letters that the tokenizer keeps, but that people replace if their keyboard lacks them. */
static const struct {
    uint32_t letter;
    const char *plain;
} letters[] = {
    {0xdf, "ss"}, {0xe6, "ae"}, {0xf0, "d"},  {0xf8, "o"},   {0xfe, "th"}, {0x111, "d"},
    {0x127, "h"}, {0x131, "i"}, {0x142, "l"}, {0x153, "oe"}, {0x167, "t"}, {0x390, "ι"},
    {0x3ac, "α"}, {0x3ad, "ε"}, {0x3ae, "η"}, {0x3af, "ι"},  {0x3b0, "υ"}, {0x3ca, "ι"},
    {0x3cb, "υ"}, {0x3cc, "ο"}, {0x3cd, "υ"}, {0x3ce, "ω"},  {0x451, "е"}, {0x622, "ا"},
    {0x623, "ا"}, {0x625, "ا"}, {0x649, "ي"},
};

/* Of the UTF-8 sequence that begins with this byte; 0: it begins none. */
static unsigned sequence_length(uint8_t first)
{
    if (first < 0x80) {
        return 1;
    }
    if (first < 0xc0) {
        return 0;
    }
    if (first < 0xe0) {
        return 2;
    }
    return first < 0xf0 ? 3 : 4;
}

uint32_t search_code_point(const uint8_t **at, const uint8_t *end)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    const uint8_t *p = *at;
    const unsigned n = sequence_length(p[0]);
    uint32_t c = n <= 1 ? p[0] : p[0] & (0x7fu >> n);
    *at = p + 1;
    if (n == 0 || (size_t)(end - p) < n) {
        return 0;
    }
    for (unsigned i = 1; i < n; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
        c = c << 6 | (p[i] & 0x3f);
    }
    if (c < least[n] || c > 0x10ffff || (c >= 0xd800 && c < 0xe000)) {
        return 0;
    }
    *at = p + n;
    return c;
}

void search_put_code_point(struct bytes *out, uint32_t c)
{
    if (c < 0x80) {
        bytes_put_u8(out, (uint8_t)c);
        return;
    }
    unsigned n = 2;
    if (c >= 0x800) {
        n = c < 0x10000 ? 3 : 4;
    }
    bytes_put_u8(out, (uint8_t)(0xf00u >> n | c >> 6 * (n - 1)));
    while (--n > 0) {
        bytes_put_u8(out, (uint8_t)(0x80 | (c >> 6 * (n - 1) & 0x3f)));
    }
}

/* The text with one kind of blank, one width of letters and one kind of Japanese syllables. */
static void plain_put(struct bytes *out, const char *from, size_t len)
{
    const uint8_t *at = (const uint8_t *)from, *end = at + len;
    while (at < end) {
        uint32_t c = search_code_point(&at, end);
        if (c >= BLANK && c < 0x80) { /* most of a transcript; it is in none of the tables */
            bytes_put_u8(out, (uint8_t)c);
            continue;
        }
        if (c >= 0xff01 && c <= 0xff5e) {
            c -= 0xfee0; /* letters as wide as Chinese characters */
        } else if (c >= 0x30a1 && c <= 0x30f6) {
            c -= 0x60; /* katakana to hiragana */
        }
        if (c == 0) {
            bytes_put_u8(out, BORDER);
        } else if (IN_RANGES(blanks, c)) {
            bytes_put_u8(out, BLANK);
        } else if (IN_RANGES(single, c)) {
            bytes_put_u8(out, BORDER);
            search_put_code_point(out, c);
            bytes_put_u8(out, BORDER);
        } else if (!IN_RANGES(silent, c)) {
            search_put_code_point(out, c);
        }
    }
}

static void put_letter(struct bytes *out, uint32_t c)
{
    for (size_t i = 0; c >= 0x80 && i < sizeof(letters) / sizeof(letters[0]); i++) {
        if (letters[i].letter == c) {
            bytes_put(out, letters[i].plain, strlen(letters[i].plain));
            return;
        }
    }
    search_put_code_point(out, c);
}

static int on_token(void *data, int flags, const char *token, int len, int from, int to)
{
    struct bytes *out = data;
    const uint8_t *at = (const uint8_t *)token, *end = at + len;
    (void)flags;
    (void)from;
    (void)to;
    if (out->len > 0 && out->data[out->len - 1] != BLANK) {
        bytes_put_u8(out, BLANK);
    }
    while (at < end) {
        put_letter(out, search_code_point(&at, end));
    }
    return bytes_error(out) == 0 ? SQLITE_OK : SQLITE_NOMEM;
}

static void tokenize(struct search_text *t, const uint8_t *from, size_t len, struct bytes *out)
{
    int rc = len == 0 ? SQLITE_OK
                      : t->tokenizer.xTokenize(t->state, out, FTS5_TOKENIZE_DOCUMENT,
                                               (const char *)from, (int)len, on_token);
    if (rc != SQLITE_OK && bytes_error(out) == 0) {
        out->error = WEIR_ENOMEM;
    }
}

void search_text_words(struct search_text *t, const char *from, size_t len, struct bytes *out)
{
    bytes_reset(&t->plain);
    plain_put(&t->plain, from, len);
    if (bytes_error(&t->plain) != 0) {
        out->error = bytes_error(&t->plain);
        return;
    }
    tokenize(t, t->plain.data, t->plain.len, out);
}

static fts5_api *fts5_of(sqlite3 *db)
{
    fts5_api *api = NULL;
    sqlite3_stmt *stmt = NULL;
    if (sqlite3_prepare_v2(db, "SELECT fts5(?1)", -1, &stmt, NULL) == SQLITE_OK) {
        (void)sqlite3_bind_pointer(stmt, 1, (void *)&api, "fts5_api_ptr", NULL);
        (void)sqlite3_step(stmt);
    }
    (void)sqlite3_finalize(stmt);
    return api;
}

int search_text_open(sqlite3 *db, struct search_text **ret_text)
{
    const char *options[] = {"remove_diacritics", "2", "categories", "L* N* Co Mn Mc So"};
    void *context = NULL;
    fts5_api *api = fts5_of(db);
    struct search_text *t = calloc(1, sizeof(*t));
    if (t == NULL || api == NULL) {
        free(t);
        return t == NULL ? WEIR_ENOMEM : WEIR_EUNAVAILABLE;
    }
    bytes_init(&t->plain, TEXT_MAX);
    if (api->xFindTokenizer(api, "unicode61", &context, &t->tokenizer) != SQLITE_OK ||
        t->tokenizer.xCreate(context, options, 4, &t->state) != SQLITE_OK) {
        free(t);
        return WEIR_ENOMEM;
    }
    *ret_text = t;
    return 0;
}

void search_text_close(struct search_text *t)
{
    if (t != NULL) {
        t->tokenizer.xDelete(t->state);
        bytes_close(&t->plain);
        free(t);
    }
}

/* --- Terms --- */

static bool has_phrase(const struct search_terms *t, const uint8_t *words, size_t len)
{
    for (unsigned i = 0; i < t->n; i++) {
        if (t->phrases[i].len == len && memcmp(t->words + t->phrases[i].from, words, len) == 0) {
            return true;
        }
    }
    return false;
}

static void add_phrase(struct search_terms *t, const struct bytes *words)
{
    size_t from = t->len > 0 ? t->len + 1 : 0;
    if (words->len == 0 || from + words->len >= sizeof(t->words)) {
        return;
    }
    if (!has_phrase(t, words->data, words->len)) {
        t->phrases[t->n++] = (struct search_phrase){from, words->len};
    }
    if (t->len > 0) {
        t->words[t->len] = BLANK;
    }
    memcpy(t->words + from, words->data, words->len);
    t->len = from + words->len;
    t->words[t->len] = '\0';
}

int search_terms_read(struct search_text *text, const char *query, struct search_terms *ret_terms)
{
    struct search_terms *t = ret_terms;
    struct bytes words;
    bytes_init(&words, TEXT_MAX);
    bytes_reset(&text->plain);
    plain_put(&text->plain, query, strlen(query));
    bytes_put_u8(&text->plain, BLANK);
    int rc = bytes_error(&text->plain);
    *t = (struct search_terms){.n = 0};
    for (size_t at = 0; rc == 0 && at < text->plain.len && t->n < SEARCH_PHRASES_MAX;) {
        const uint8_t *piece = text->plain.data + at;
        const uint8_t *end = memchr(piece, BLANK, text->plain.len - at);
        size_t len = (size_t)(end - piece);
        bytes_reset(&words);
        tokenize(text, piece, len, &words);
        rc = bytes_error(&words);
        if (rc == 0) {
            add_phrase(t, &words);
        }
        at += len + 1;
    }
    bytes_close(&words);
    return rc;
}

unsigned search_last_word_letters(const char *words, size_t len)
{
    unsigned n = 0;
    for (; len > 0 && words[len - 1] != BLANK; len--) {
        n += ((uint8_t)words[len - 1] & 0xc0) != 0x80;
    }
    return n;
}

bool search_respell_number(const char *words, size_t len, char ret_words[SEARCH_NUMBER_SIZE])
{
    const bool is_grouped = memchr(words, BLANK, len) != NULL;
    size_t n = 0;
    if (len <= GROUP_DIGITS || len + (len / GROUP_DIGITS) >= SEARCH_NUMBER_SIZE) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        const bool is_border = is_grouped && (len - i) % (GROUP_DIGITS + 1) == 0;
        if (is_border ? words[i] != BLANK : words[i] < '0' || words[i] > '9') {
            return false;
        }
    }
    for (size_t i = 0; i < len; i++) {
        if (!is_grouped && i > 0 && (len - i) % GROUP_DIGITS == 0) {
            ret_words[n++] = BLANK;
        }
        if (words[i] != BLANK) {
            ret_words[n++] = words[i];
        }
    }
    ret_words[n] = '\0';
    return true;
}

static bool ends_word(char c)
{
    return c == BLANK || c == '\0';
}

const char *search_words_find(const char *words, const char *needle, size_t len)
{
    const char *found = NULL;
    for (const char *at = words; at != NULL; at = strchr(at, BLANK)) {
        at += *at == BLANK;
        if (strncmp(at, needle, len) == 0) {
            if (at == words || ends_word(at[len])) {
                return at;
            }
            found = found == NULL ? at : found;
        }
    }
    return found;
}

enum search_match search_terms_match(const struct search_terms *t, const char *words)
{
    const char *at = t->n == 0 ? NULL : search_words_find(words, t->words, t->len);
    if (at != NULL) {
        const bool is_whole = ends_word(at[t->len]);
        if (at != words) {
            return is_whole ? SEARCH_INSIDE_WORD : SEARCH_INSIDE;
        }
        if (at[t->len] == '\0') {
            return SEARCH_EQUAL;
        }
        return is_whole ? SEARCH_START_WORD : SEARCH_START;
    }
    for (unsigned i = 0; i < t->n; i++) {
        if (search_words_find(words, t->words + t->phrases[i].from, t->phrases[i].len) == NULL) {
            return SEARCH_NO_MATCH;
        }
    }
    return t->n > 0 ? SEARCH_ALL_PHRASES : SEARCH_NO_MATCH;
}
