#include "nodes/site/transcript/layout.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/cues.h"
#include "base/text/strbuf.h"

#define MASK            "***"
#define COLUMN_MS       50  /* people read 20 characters a second */
#define LAST_CUE_MS_MIN 700 /* it begins before its speech if the piece ends earlier */
#define CUE_COLUMNS     76  /* that two lines usually hold */
#define DETOUR_COLUMNS  12  /* by which a break may miss its place, for punctuation or a blank */

static_assert(2 * SPEECH_LINE_COLUMNS * SPEECH_COLUMN_BYTES + 1 <= CUE_TEXT_MAX, "a cue fits");

/* Words, up to the one before `to`. */
struct range {
    const struct speech_word *from, *to;
};

/* --- Lines --- */

static int columns_of(struct range r)
{
    unsigned columns = 0;
    for (const struct speech_word *word = r.from; word < r.to; word++) {
        columns += word->columns + (word > r.from && word->follows_blank);
    }
    return (int)columns;
}

static const struct speech_word *line_end(struct range r)
{
    const struct speech_word *end = r.from;
    while (end < r.to && columns_of((struct range){r.from, end + 1}) <= SPEECH_LINE_COLUMNS) {
        end++;
    }
    return end;
}

/* The break from `first` to `last` that leaves about `ideal` columns behind `from`. */
static const struct speech_word *best_break(const struct speech_word *from,
                                            const struct speech_word *first,
                                            const struct speech_word *last, int ideal)
{
    const struct speech_word *best = last;
    int least_cost = INT_MAX;
    for (const struct speech_word *end = first; end <= last; end++) {
        const int cost = abs(columns_of((struct range){from, end}) - ideal) -
                         (end[-1].ends_clause ? DETOUR_COLUMNS : 0) -
                         (end->follows_blank ? DETOUR_COLUMNS : 0);
        if (cost < least_cost) {
            least_cost = cost;
            best = end;
        }
    }
    return best;
}

/* The cues of a passage have similar lengths, so that its last word does not flash by alone. */
static const struct speech_word *cue_end(struct range rest)
{
    const struct speech_word *last = line_end((struct range){line_end(rest), rest.to});
    if (last == rest.to) {
        return last;
    }
    const int columns = columns_of(rest);
    const int n_cues = MAX(2, howmany(columns, CUE_COLUMNS));
    return best_break(rest.from, rest.from + 1, last, columns / n_cues);
}

/* `cue.to`: one line suffices. */
static const struct speech_word *second_line(struct range cue)
{
    const struct speech_word *last = line_end(cue);
    if (last == cue.to) {
        return last;
    }
    const struct speech_word *first = cue.from + 1;
    while (columns_of((struct range){first, cue.to}) > SPEECH_LINE_COLUMNS) {
        first++;
    }
    return best_break(cue.from, first, last, columns_of(cue) / 2);
}

static void put_cue(struct bytes *list, struct range r, int64_t start_ms, int64_t end_ms)
{
    char text[CUE_TEXT_MAX + 1];
    struct strbuf out = strbuf_over(text, sizeof(text));
    const struct speech_word *second = second_line(r);
    for (const struct speech_word *word = r.from; word < r.to; word++) {
        if (word == second) {
            strbuf_put(&out, "\n");
        } else if (word > r.from && word->follows_blank) {
            strbuf_put(&out, " ");
        }
        if (word->is_masked) {
            strbuf_put_n(&out, MASK, MIN(word->columns, strlen(MASK)));
        } else {
            strbuf_put_n(&out, word->text, word->len);
        }
    }
    if (start_ms < end_ms) {
        cue_put(list, &(struct cue){start_ms, MIN(end_ms, start_ms + CUE_DURATION_MS_MAX), text});
    }
}

/* --- Times --- */

/* A segment, with those that follow too soon for a cue of their own. */
struct passage {
    struct range words;
    int64_t start_ms, end_ms;
};

static int64_t start_of(const struct speech_words *words, const struct speech_word *word,
                        int64_t limit_ms)
{
    const int64_t start_ms = words->transcript->segments[word->segment].start_ms;
    const int64_t latest_ms = MAX(0, limit_ms - LAST_CUE_MS_MIN);
    return MIN(start_ms, latest_ms);
}

static struct passage passage_at(const struct speech_words *words, const struct speech_word *from,
                                 int64_t limit_ms)
{
    const struct speech_word *end = words->at + words->n;
    struct passage p = {.words = {from, from}, .start_ms = start_of(words, from, limit_ms)};
    while (p.words.to < end &&
           start_of(words, p.words.to, limit_ms) < p.start_ms + SPEECH_CUE_MS_MIN) {
        p.end_ms = MAX(p.end_ms, words->transcript->segments[p.words.to->segment].end_ms);
        p.words.to++;
    }
    const int64_t reading_ms = MAX(SPEECH_CUE_MS_MIN, (int64_t)columns_of(p.words) * COLUMN_MS);
    const int64_t next_ms = p.words.to < end ? start_of(words, p.words.to, limit_ms) : limit_ms;
    p.end_ms = MAX(p.end_ms, p.start_ms + reading_ms);
    p.end_ms = MIN(p.end_ms, next_ms);
    return p;
}

static void put_passage(struct bytes *list, const struct passage *p)
{
    const int64_t columns = columns_of(p->words);
    int64_t start_ms = p->start_ms;
    for (const struct speech_word *from = p->words.from; from < p->words.to;) {
        const struct speech_word *to = cue_end((struct range){from, p->words.to});
        const int64_t done = columns_of((struct range){p->words.from, to});
        const int64_t end_ms = p->start_ms + (p->end_ms - p->start_ms) * done / MAX(columns, 1);
        put_cue(list, (struct range){from, to}, start_ms, end_ms);
        start_ms = end_ms;
        from = to;
    }
}

void speech_layout(const struct speech_words *words, uint32_t limit_ms, struct bytes *list)
{
    for (const struct speech_word *from = words->at; from < words->at + words->n;) {
        const struct passage passage = passage_at(words, from, limit_ms);
        put_passage(list, &passage);
        from = passage.words.to;
    }
}
