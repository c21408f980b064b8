#include "nodes/api/search/words.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "nodes/api/search/text.h"

#define SLOTS_MIN    1024 /* a power of two */
#define LETTERS_MAX  32
#define LETTERS_MIN  3 /* shorter words are near everything */
#define LETTERS_LONG 6 /* from here on two mistakes */

struct word {
    char *text;       /* NULL: a free slot */
    uint64_t letters; /* one bit per letter, by its code */
    uint32_t n;       /* 0: removed; the slot stays until the table grows */
};

/* Open addressing; at most half of the slots are used. */
struct search_words {
    struct word *slots;
    size_t n_slots, n_used;
};

struct search_words *search_words_new(void)
{
    struct search_words *w = calloc(1, sizeof(*w));
    if (w != NULL) {
        w->n_slots = SLOTS_MIN;
        w->slots = calloc(w->n_slots, sizeof(*w->slots));
        if (w->slots == NULL) {
            free(w);
            w = NULL;
        }
    }
    return w;
}

void search_words_free(struct search_words *w)
{
    for (size_t i = 0; w != NULL && i < w->n_slots; i++) {
        free(w->slots[i].text);
    }
    if (w != NULL) {
        free(w->slots);
        free(w);
    }
}

/* The word's slot, or the free one where it belongs. */
static struct word *slot_of(struct word *slots, size_t n_slots, const char *text, size_t len)
{
    uint64_t hash = 14695981039346656037u;
    for (size_t i = 0; i < len; i++) {
        hash = (hash ^ (uint8_t)text[i]) * 1099511628211u;
    }
    for (size_t i = (hash ^ hash >> 32) & (n_slots - 1);; i = (i + 1) & (n_slots - 1)) {
        const char *have = slots[i].text;
        if (have == NULL || (strncmp(have, text, len) == 0 && have[len] == '\0')) {
            return &slots[i];
        }
    }
}

/* Doubles the table, unless removed words fill it. */
static int grow(struct search_words *w)
{
    size_t n_left = 0;
    for (size_t i = 0; i < w->n_slots; i++) {
        n_left += w->slots[i].n > 0;
    }
    size_t n = n_left > w->n_slots / 4 ? 2 * w->n_slots : w->n_slots;
    assert(n >= SLOTS_MIN);
    struct word *slots = calloc(n, sizeof(*slots));
    if (slots == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < w->n_slots; i++) {
        const struct word *old = &w->slots[i];
        if (old->n > 0) {
            *slot_of(slots, n, old->text, strlen(old->text)) = *old;
        } else {
            free(old->text);
        }
    }
    free(w->slots);
    *w = (struct search_words){slots, n, n_left};
    return 0;
}

/* --- Letters --- */

struct letters {
    uint32_t at[LETTERS_MAX];
    unsigned n; /* LETTERS_MAX: perhaps more */
    uint64_t set;
};

static void letters_read(const char *text, size_t len, struct letters *ret)
{
    const uint8_t *at = (const uint8_t *)text, *end = at + len;
    ret->n = 0;
    ret->set = 0;
    while (at < end && ret->n < LETTERS_MAX) {
        uint32_t c = search_code_point(&at, end);
        ret->at[ret->n++] = c;
        ret->set |= 1ull << (c & 63);
    }
}

static int count_one(struct search_words *w, const char *text, size_t len, int change)
{
    struct letters letters;
    struct word *slot = slot_of(w->slots, w->n_slots, text, len);
    if (slot->text == NULL) {
        if (change < 0) {
            return 0;
        }
        int rc = 2 * (w->n_used + 1) > w->n_slots ? grow(w) : 0;
        char *copy = rc == 0 ? strndup(text, len) : NULL;
        if (copy == NULL) {
            return WEIR_ENOMEM;
        }
        letters_read(text, len, &letters);
        slot = slot_of(w->slots, w->n_slots, text, len);
        *slot = (struct word){.text = copy, .letters = letters.set};
        w->n_used++;
    }
    if (change > 0 || slot->n > 0) {
        slot->n += (uint32_t)change;
    }
    return 0;
}

int search_words_count(struct search_words *w, const char *text, int change)
{
    int rc = 0;
    while (*text != '\0' && rc == 0) {
        size_t len = strcspn(text, " ");
        rc = len == 0 ? 0 : count_one(w, text, len, change);
        text += len + (text[len] != '\0');
    }
    return rc;
}

/* --- The nearest word --- */

static unsigned least(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

/* Mistakes between `a` and `b` (optimal string alignment), and between `a` and the nearest beginning
 * of `b`. */
static unsigned mistakes(const struct letters *a, const struct letters *b, unsigned *ret_beginning)
{
    unsigned rows[3][LETTERS_MAX + 1];
    unsigned *before = rows[0], *last = rows[1], *now = rows[2];
    for (unsigned j = 0; j <= b->n; j++) {
        last[j] = j;
        before[j] = 0;
    }
    for (unsigned i = 1; i <= a->n; i++) {
        now[0] = i;
        for (unsigned j = 1; j <= b->n; j++) {
            bool same = a->at[i - 1] == b->at[j - 1];
            now[j] = least(last[j - 1] + !same, least(last[j], now[j - 1]) + 1);
            if (i > 1 && j > 1 && a->at[i - 1] == b->at[j - 2] && a->at[i - 2] == b->at[j - 1]) {
                now[j] = least(now[j], before[j - 2] + 1);
            }
        }
        unsigned *free_row = before;
        before = last;
        last = now;
        now = free_row;
    }
    *ret_beginning = last[0];
    for (unsigned j = 1; j <= b->n; j++) {
        *ret_beginning = least(*ret_beginning, last[j]);
    }
    return last[b->n];
}

static bool comes_first(const struct word *a, const struct word *b)
{
    return a->n != b->n ? a->n > b->n : strcmp(a->text, b->text) < 0;
}

const char *search_words_nearest(const struct search_words *w, const char *word)
{
    struct letters typed, known;
    const struct word *best = NULL;
    letters_read(word, strlen(word), &typed);
    unsigned max = typed.n < LETTERS_MIN || typed.n == LETTERS_MAX ? 0
                   : typed.n < LETTERS_LONG                        ? 1
                                                                   : 2;
    unsigned best_cost = 2 * max + 2;
    for (size_t i = 0; i < w->n_slots; i++) {
        const struct word *other = &w->slots[i];
        /* Each letter that the other word lacks is a mistake: this excludes nearly all words. */
        if (other->n == 0 || (unsigned)__builtin_popcountll(typed.set & ~other->letters) > max) {
            continue;
        }
        unsigned beginning = 0;
        letters_read(other->text, strlen(other->text), &known);
        unsigned cost = 2 * mistakes(&typed, &known, &beginning);
        if (beginning == 0) {
            return word;
        }
        if (typed.n > LETTERS_MIN) {
            cost = least(cost, 2 * beginning + 1);
        }
        if (cost < best_cost || (cost == best_cost && best != NULL && comes_first(other, best))) {
            best = other;
            best_cost = cost;
        }
    }
    return best == NULL ? NULL : best->text;
}

size_t search_words_split(const struct search_words *w, const char *word)
{
    size_t len = strlen(word), best = 0;
    uint32_t most = 0;
    for (size_t i = LETTERS_MIN; i + LETTERS_MIN <= len; i++) {
        uint32_t a = slot_of(w->slots, w->n_slots, word, i)->n;
        uint32_t b = slot_of(w->slots, w->n_slots, word + i, len - i)->n;
        uint32_t n = a < b ? a : b;
        if (n > most) {
            most = n;
            best = i;
        }
    }
    return best;
}
