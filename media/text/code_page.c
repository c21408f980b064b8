/* Each pair of an alphabet and one of its code pages is a candidate. The one with the lowest cost
 * for a sample of the text wins. The language's usual code page has a head start. */
#include "media/text/code_page.h"

#include <assert.h>
#include <ctype.h>
#include <math.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "media/text/alphabet.h"

#define GROWTH_MAX   4 /* bytes of UTF-8 for one of a code page */
#define SAMPLE_BYTES 8192

/* Costs, in the bits of alphabet_cost. */
#define COST_VARIANT        3
#define COST_RARE_PAGE      8
#define COST_OTHER_LANGUAGE 12
/* For each ASCII letter. In a long text, a few unusual letters are names, not another language. */
#define COST_OTHER_PER_LETTER 0.03

static const struct code_page *find_page(const struct code_pages *pages, const char *name)
{
    for (unsigned i = 0; i < pages->n; i++) {
        if (strcmp(pages->all[i].name, name) == 0) {
            return &pages->all[i];
        }
    }
    return NULL;
}

static void add_page(struct code_pages *pages, const char *name)
{
    if (find_page(pages, name) != NULL) {
        return;
    }
    iconv_t decoder = iconv_open("UTF-8", name);
    if ((intptr_t)decoder != -1) {
        assert(pages->n < CODE_PAGES_MAX);
        pages->all[pages->n++] = (struct code_page){name, decoder};
    }
}

bool code_pages_open(const char *name, struct code_pages *ret_pages)
{
    ret_pages->n = 0;
    if (name != NULL) {
        add_page(ret_pages, name);
        return ret_pages->n > 0;
    }
    for (const struct alphabet *a = alphabets; a->letters != NULL; a++) {
        for (const char *const *page = a->code_pages; *page != NULL; page++) {
            add_page(ret_pages, *page);
        }
    }
    if (ret_pages->n == 0) {
        add_page(ret_pages, "ascii"); /* it needs no library */
    }
    return ret_pages->n > 0;
}

void code_pages_close(struct code_pages *pages)
{
    while (pages->n > 0) {
        (void)iconv_close(pages->all[--pages->n].decoder);
    }
}

/* --- Lines --- */

struct span {
    const char *text;
    size_t len;
};

/* With its end. No guessed code page has CR or LF inside a character. */
static struct span take_line(struct cursor *file)
{
    struct span line = {(const char *)file->data + file->pos, 0};
    for (uint8_t byte = 0; byte != '\n' && byte != '\r' && cursor_left(file) > 0; line.len++) {
        byte = cursor_u8(file);
    }
    return line;
}

static size_t count_bytes(struct span s, int (*matches)(int))
{
    size_t n = 0;
    for (size_t i = 0; i < s.len; i++) {
        n += matches((unsigned char)s.text[i]) != 0;
    }
    return n;
}

/* Appends to `out`, and returns that part of it. */
static struct span decode(const struct code_page *page, struct span s, struct bytes *out)
{
    size_t room = GROWTH_MAX * s.len;
    char *start = (char *)bytes_reserve(out, room);
    char *from = (char *)(uintptr_t)s.text, *to = start;
    if (start == NULL) {
        return (struct span){"", 0};
    }
    while (s.len > 0 && room > 0) {
        (void)iconv(page->decoder, &from, &s.len, &to, &room);
        (void)iconv(page->decoder, NULL, NULL, &to, &room); /* a letter may await its accent */
        if (s.len > 0 && room > 0) {
            *to++ = (char)TEXT_DAMAGE;
            room--;
            from++;
            s.len--;
        }
    }
    out->len += (size_t)(to - start);
    return (struct span){start, (size_t)(to - start)};
}

/* Uses the end of `scratch`, and leaves its contents as they are. */
static double decoding_cost(const struct alphabet *alphabet, const struct code_page *page,
                            struct span s, struct bytes *scratch)
{
    const struct span decoded = decode(page, s, scratch);
    scratch->len -= decoded.len;
    return alphabet_cost(alphabet, decoded.text, decoded.len);
}

/* --- Guessing --- */

/* The first lines that are not UTF-8. */
struct sample {
    char text[SAMPLE_BYTES];
    size_t len;
    size_t n_ascii_letters; /* also of the lines between them */
};

static void take_sample(struct cursor file, struct sample *s)
{
    while (cursor_left(&file) > 0 && s->len < SAMPLE_BYTES) {
        const struct span line = take_line(&file);
        s->n_ascii_letters += count_bytes(line, isalpha);
        if (!utf8_valid(line.text, line.len)) {
            size_t n = MIN(line.len, SAMPLE_BYTES - s->len);
            memcpy(s->text + s->len, line.text, n);
            s->len += n;
        }
    }
}

static double prior_cost(const char *language, const struct alphabet *a, unsigned page,
                         const struct sample *sample)
{
    const struct alphabet *expected = alphabet_of_language(language);
    double cost = page > 0 ? COST_RARE_PAGE : 0;
    if (a == expected || strcmp(a->code_pages[page], expected->code_pages[0]) == 0) {
        return cost;
    }
    if (alphabet_is_variant(a, language)) {
        return cost + COST_VARIANT;
    }
    return cost + COST_OTHER_LANGUAGE + COST_OTHER_PER_LETTER * (double)sample->n_ascii_letters;
}

struct candidate {
    const struct alphabet *alphabet;
    const struct code_page *page;
    double cost;
};

static struct candidate guess(const struct code_pages *pages, const char *language,
                              struct cursor file, struct bytes *scratch)
{
    struct candidate best = {&alphabets[0], &pages->all[0], INFINITY};
    struct sample sample = {0};
    take_sample(file, &sample);
    for (const struct alphabet *a = alphabets; a->letters != NULL; a++) {
        for (unsigned i = 0; a->code_pages[i] != NULL; i++) {
            struct candidate c = {a, find_page(pages, a->code_pages[i]),
                                  prior_cost(language, a, i, &sample)};
            if (c.page == NULL) {
                continue;
            }
            c.cost += decoding_cost(a, c.page, (struct span){sample.text, sample.len}, scratch);
            if (c.cost < best.cost) {
                best = c;
            }
        }
    }
    return best;
}

/* Joined or edited files have such lines. But a short line can also be valid by chance. */
static bool is_utf8(const struct candidate *c, struct span line, struct bytes *scratch)
{
    if (!utf8_valid(line.text, line.len)) {
        return false;
    }
    return count_bytes(line, isascii) == line.len ||
           alphabet_cost(c->alphabet, line.text, line.len) <
               decoding_cost(c->alphabet, c->page, line, scratch);
}

const char *code_pages_decode(const struct code_pages *pages, const char *language,
                              struct cursor file, struct bytes *out)
{
    assert(pages->n > 0 && file.pos == 0);
    if (pages->n == 1) {
        (void)decode(&pages->all[0], (struct span){(const char *)file.data, file.len}, out);
        return pages->all[0].name;
    }
    const struct candidate best = guess(pages, language, file, out);
    while (cursor_left(&file) > 0) {
        const struct span line = take_line(&file);
        if (is_utf8(&best, line, out)) {
            bytes_put(out, line.text, line.len);
        } else {
            (void)decode(best.page, line, out);
        }
    }
    return best.page->name;
}
