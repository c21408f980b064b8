#include "nodes/site/transcript/mask.h"

#include "views/chat/room.h"

/* Patterns can decide about texts of a chat message's length. */
#define WINDOW_BYTES (CHAT_TEXT_MAX / 2)

struct search {
    struct speech_words *words;
    struct filter *filter;
    const struct cpu_limit *limit;
};

/* Ranges of words are not empty, and `to` is the first one behind them. */
static size_t bytes_of(const struct speech_words *words, unsigned from, unsigned to)
{
    return words->at[to - 1].normal_end - words->at[from].normal_at;
}

static enum filter_result apply(const struct search *s, unsigned from, unsigned to)
{
    char *start = s->words->normal + s->words->at[from].normal_at;
    char *end = start + bytes_of(s->words, from, to);
    const char behind = *end;
    *end = '\0';
    const enum filter_result result = filter_apply_both(s->filter, start, NULL, s->limit);
    *end = behind;
    return result;
}

/* Masks the first match of a range that has one, and returns its end. */
static unsigned mask_first(const struct search *s, unsigned from, unsigned to)
{
    for (unsigned too_early = from; to - too_early > 1;) {
        const unsigned middle = too_early + (to - too_early) / 2;
        if (apply(s, from, middle) == FILTER_MATCHES) {
            to = middle;
        } else {
            too_early = middle;
        }
    }
    for (unsigned too_late = to; too_late - from > 1;) {
        const unsigned middle = from + (too_late - from) / 2;
        if (apply(s, middle, to) == FILTER_MATCHES) {
            from = middle;
        } else {
            too_late = middle;
        }
    }
    for (; from < to; from++) {
        s->words->at[from].is_masked = true;
    }
    return to;
}

static void mask_each(const struct search *s, unsigned from, unsigned to)
{
    for (; from < to; from++) {
        if (apply(s, from, from + 1) != FILTER_PASSES) {
            s->words->at[from].is_masked = true;
        }
    }
}

static unsigned window_end(const struct speech_words *words, unsigned from)
{
    unsigned to = from + 1;
    while (to < words->n && bytes_of(words, from, to + 1) <= WINDOW_BYTES) {
        to++;
    }
    return to;
}

/* Windows overlap by the longest term, which may lie across their border. */
static unsigned next_window(const struct speech_words *words, unsigned from, unsigned to)
{
    unsigned next = to;
    while (to < words->n && next > from + 1 && bytes_of(words, next - 1, to) <= CHAT_PATTERN_MAX) {
        next--;
    }
    return next;
}

void speech_mask(struct speech_words *words, struct filter *filter, const struct cpu_limit *limit)
{
    const struct search s = {words, filter, limit};
    for (unsigned from = 0; from < words->n;) {
        const unsigned to = window_end(words, from);
        const enum filter_result result = apply(&s, from, to);
        if (result == FILTER_UNDECIDED) {
            mask_each(&s, from, to);
        }
        from = result == FILTER_MATCHES ? mask_first(&s, from, to) : next_window(words, from, to);
    }
}
