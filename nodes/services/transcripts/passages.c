#include "nodes/services/transcripts/passages.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/transcripts/rows.h"

#define WORDS_MAX    (1u << 20) /* bytes */
#define TEXT_MAX     300        /* bytes of a passage, without its ellipses */
#define BEFORE_BYTES 80         /* of those, before the terms, if it is shortened */
#define WORD_BYTES   24         /* a longer word may be divided */
#define ELLIPSIS     "…"

struct passage {
    int64_t position_ms;
    const char *language; /* NULL: it is a chapter */
    bool is_automatic;
    char text[TEXT_MAX + (2 * sizeof(ELLIPSIS))];
};

struct passages {
    struct passage_finder *finder;
    unsigned n;
    struct passage at[PASSAGES_MAX];
};

int passage_finder_open(struct passage_finder *f, struct search_text *text, const char *query,
                        unsigned prefix_letters)
{
    f->text = text;
    f->prefix_letters = prefix_letters;
    bytes_init(&f->words, WORDS_MAX);
    return search_terms_read(text, query, &f->terms);
}

void passage_finder_close(struct passage_finder *f)
{
    bytes_close(&f->words);
}

/* --- Matching, as the index does it --- */

/* Bytes of finder->words. */
struct span {
    size_t from, to;
};

static void add_words(struct passage_finder *f, const char *text)
{
    search_text_words(f->text, text, strlen(text), &f->words);
}

static bool find_words(const struct passage_finder *f, const char *phrase, size_t len,
                       bool is_prefix, struct span *ret_span)
{
    const uint8_t *words = f->words.data;
    for (size_t from = 0; from + len <= f->words.len; from++) {
        const uint8_t *found = memmem(words + from, f->words.len - from, phrase, len);
        if (found == NULL) {
            break;
        }
        from = (size_t)(found - words);
        const size_t to = from + len;
        const bool starts_word = from == 0 || words[from - 1] == ' ';
        if (starts_word && (is_prefix || to == f->words.len || words[to] == ' ')) {
            *ret_span = (struct span){from, to};
            return true;
        }
    }
    return false;
}

static bool find_phrase(const struct passage_finder *f, const char *phrase, size_t len,
                        struct span *ret_span)
{
    char number[SEARCH_NUMBER_SIZE];
    const bool is_prefix = search_last_word_letters(phrase, len) >= f->prefix_letters;
    if (find_words(f, phrase, len, is_prefix, ret_span)) {
        return true;
    }
    return search_respell_number(phrase, len, number) &&
           find_words(f, number, strlen(number), false, ret_span);
}

/* Gives the terms where they follow each other, and else the longest one. False: one is missing. */
static bool find_terms(const struct passage_finder *f, struct span *ret_span)
{
    const struct search_terms *t = &f->terms;
    struct span longest = {0};
    for (unsigned i = 0; i < t->n; i++) {
        struct span span;
        if (!find_phrase(f, t->words + t->phrases[i].from, t->phrases[i].len, &span)) {
            return false;
        }
        if (span.to - span.from > longest.to - longest.from) {
            longest = span;
        }
    }
    if (t->n > 0 && !find_phrase(f, t->words, t->len, ret_span)) {
        *ret_span = longest;
    }
    return t->n > 0;
}

int passages_match_texts(struct passage_finder *f, const char *const *texts)
{
    struct span span;
    bytes_reset(&f->words);
    for (; *texts != NULL; texts++) {
        add_words(f, *texts);
    }
    return bytes_error(&f->words) != 0 ? WEIR_ENOMEM : find_terms(f, &span);
}

/* --- The text of a passage --- */

/* Moves a border of an excerpt back to the start of a word, or else of a character. */
static size_t word_start(const char *text, size_t at)
{
    for (size_t back = 0; back < MIN(at, WORD_BYTES); back++) {
        if (text[at - back - 1] == ' ' || text[at - back - 1] == '\n') {
            return at - back;
        }
    }
    return at <= WORD_BYTES ? 0 : utf8_whole(text, at);
}

/* Copies the text as one line. Of a long one, it takes the part around the byte `at`. */
static void set_text(struct passage *p, const char *text, size_t len, size_t at)
{
    size_t from = 0, to = len;
    if (len > TEXT_MAX) {
        from = word_start(text, at - MIN(at, BEFORE_BYTES));
        to = from + TEXT_MAX < len ? word_start(text, from + TEXT_MAX) : len;
    }
    char *out = stpcpy(p->text, from > 0 ? ELLIPSIS : "");
    for (size_t i = from; i < to; i++) {
        *out++ = (char)(text[i] == '\n' ? ' ' : text[i]);
    }
    (void)stpcpy(out, to < len ? ELLIPSIS : "");
}

/* --- Chapters --- */

/* They come newest first, so each match displaces a later one. */
static int add_chapter(void *passages, int64_t position_ms, const char *title, const char *category)
{
    struct passages *all = passages;
    struct passage_finder *f = all->finder;
    struct span span;
    (void)category;
    bytes_reset(&f->words);
    add_words(f, title);
    if (bytes_error(&f->words) != 0) {
        return WEIR_ENOMEM;
    }
    if (!find_terms(f, &span)) {
        return 0;
    }
    all->n = MIN(all->n + 1, PASSAGES_MAX);
    memmove(&all->at[1], &all->at[0], (all->n - 1) * sizeof(all->at[0]));
    all->at[0] = (struct passage){.position_ms = position_ms};
    set_text(&all->at[0], title, strlen(title), strlen(title) * span.from / f->words.len);
    return 0;
}

/* --- Captions --- */

/* A cue has no times for its words. They are taken to be spread evenly over it. */
static int64_t position_in(const struct cue *cue, size_t word_at, size_t words_len)
{
    const int64_t into_ms = (cue->end_ms - cue->start_ms) * (int64_t)word_at / (int64_t)words_len;
    return cue->start_ms + MAX(into_ms - PASSAGE_LEAD_MS, 0);
}

/* Takes the passage from the cues that have the span. */
static int describe_span(struct passage_finder *f, const struct transcript_row *row,
                         struct span span, struct passage *p)
{
    struct cursor cues;
    struct bytes text;
    size_t text_at = 0;
    cursor_init(&cues, row->cues.data, row->cues.len);
    bytes_init(&text, WORDS_MAX);
    bytes_reset(&f->words);
    for (struct cue cue; f->words.len < span.to && cue_take(&cues, &cue);) {
        const size_t cue_from = f->words.len, len = strlen(cue.text);
        add_words(f, cue.text);
        if (f->words.len <= span.from) {
            continue;
        }
        if (text.len == 0) {
            const size_t word_at = span.from - cue_from, words_len = f->words.len - cue_from;
            p->position_ms = position_in(&cue, word_at, words_len);
            text_at = len * word_at / words_len;
        }
        bytes_printf(&text, "%s%s", text.len > 0 ? " " : "", cue.text);
    }
    const int rc = bytes_error(&text) != 0 || bytes_error(&f->words) != 0 ? WEIR_ENOMEM : 0;
    if (rc == 0) {
        set_text(p, (const char *)text.data, text.len, text_at);
    }
    bytes_close(&text);
    return rc;
}

/* Two rows have the cues at their border. */
static bool is_repeated(const struct passages *all, const struct passage *p)
{
    for (unsigned i = 0; i < all->n; i++) {
        if (all->at[i].language == p->language &&
            llabs(all->at[i].position_ms - p->position_ms) < PASSAGE_LEAD_MS) {
            return true;
        }
    }
    return false;
}

static int add_row(struct passages *all, const struct caption_track *track,
                   const struct transcript_row *row)
{
    struct passage_finder *f = all->finder;
    struct passage *p = &all->at[all->n];
    struct cursor cues;
    struct span span;
    cursor_init(&cues, row->cues.data, row->cues.len);
    bytes_reset(&f->words);
    for (struct cue cue; cue_take(&cues, &cue);) {
        add_words(f, cue.text);
    }
    if (bytes_error(&f->words) != 0) {
        return WEIR_ENOMEM;
    }
    if (!find_terms(f, &span)) {
        return 0;
    }
    *p = (struct passage){.language = track->language, .is_automatic = track->is_automatic};
    const int rc = describe_span(f, row, span, p);
    if (rc == 0 && !is_repeated(all, p)) {
        all->n++;
    }
    return rc;
}

static int add_key(struct passages *all, struct recording *r,
                   const struct caption_languages *languages, int64_t key)
{
    const unsigned slot = transcript_slot_of(key);
    struct caption_track track;
    struct transcript_row row;
    if (slot == TRANSCRIPT_CHAPTER_SLOT || slot > languages->n) {
        return 0;
    }
    transcript_row_init(&row);
    int rc = captions_track(r, languages->tags[slot - 1], &track);
    if (rc == 0) {
        rc = transcript_row_read(&track, transcript_number_of(key), &row);
    }
    if (rc == 0) {
        rc = add_row(all, &track, &row);
    }
    transcript_row_close(&row);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- A video's passages --- */

static int compare_passages(const void *left, const void *right)
{
    const struct passage *a = left, *b = right;
    if ((a->language == NULL) != (b->language == NULL)) {
        return a->language == NULL ? -1 : 1;
    }
    return (a->position_ms > b->position_ms) - (a->position_ms < b->position_ms);
}

static json_t *passage_json(const struct passage *p)
{
    const bool is_caption = p->language != NULL;
    return JSON_OBJECT(JSON_TEXT("kind", is_caption ? "caption" : "chapter"),
                       JSON_INT("position_ms", p->position_ms), JSON_TEXT("text", p->text),
                       JSON_TEXT_IF_ANY("language", p->language),
                       JSON_WHEN(is_caption, JSON_FLAG("automatic", p->is_automatic)));
}

static int add_hit(struct passages *all, struct recording *r, const struct transcript_hit *hit,
                   struct caption_languages *languages)
{
    int rc = hit->has_chapter ? transcript_chapters(r, add_chapter, all) : 0;
    if (rc == 0 && hit->n_keys > 0) {
        rc = captions_languages(r, languages);
    }
    for (unsigned i = 0; rc == 0 && i < hit->n_keys && all->n < PASSAGES_MAX; i++) {
        rc = add_key(all, r, languages, hit->keys[i]);
    }
    return rc;
}

int passages_of_video(struct passage_finder *finder, struct views *views, const char *channel,
                      const struct transcript_hit *hit, json_t **ret_passages)
{
    struct passages all = {.finder = finder};
    struct caption_languages languages = {0}; /* the passages borrow them */
    struct recording r;
    int rc = recording_open_listed(views, channel, hit->broadcast, &r);
    if (rc == 0) {
        rc = add_hit(&all, &r, hit, &languages);
    }
    recording_close(&r);
    if (rc != 0 || all.n == 0) {
        return rc != 0 ? rc : WEIR_ENOTFOUND;
    }
    qsort(all.at, all.n, sizeof(all.at[0]), compare_passages);
    json_t *json = json_array();
    for (unsigned i = 0; i < all.n; i++) {
        json = json_with_element(json, passage_json(&all.at[i]));
    }
    *ret_passages = json;
    return json != NULL ? 0 : WEIR_ENOMEM;
}
