/* Runs the automaton. The active states are those that some path reaches at the current
 * position. */
#include <assert.h>
#include <string.h>

#include "base/error.h"
#include "base/text/utf8.h"
#include "nodes/broker/kafka/regex/automaton.h"

static bool is_word(char c)
{
    return c != '\0' && strchr(REGEX_WORD_CHARACTERS, c) != NULL;
}

/* NUL stands for both ends of the text. */
static int32_t anchors_between(char before, char after)
{
    int32_t anchors =
        is_word(before) != is_word(after) ? REGEX_WORD_BOUNDARY : REGEX_NO_WORD_BOUNDARY;
    anchors |= before == '\0' ? REGEX_TEXT_START | REGEX_LINE_START : 0;
    anchors |= before == '\n' ? REGEX_LINE_START : 0;
    anchors |= after == '\0' ? REGEX_TEXT_END | REGEX_LINE_END : 0;
    anchors |= after == '\n' ? REGEX_LINE_END : 0;
    return anchors;
}

static void begin_step(struct regex *re)
{
    int32_t *spare = re->previous;
    re->previous = re->active;
    re->active = spare;
    re->n_active = 0;
    re->step++;
}

static inline void activate(struct regex *re, int32_t state)
{
    assert(state >= 0 && state < re->n_states);
    if (re->activated_at[state] != re->step) {
        re->activated_at[state] = re->step;
        re->active[re->n_active++] = state;
    }
}

/* Adds the states that are reached without a character. The list grows during the loop. */
static void follow_empty_paths(struct regex *re, int32_t anchors)
{
    for (int32_t i = 0; i < re->n_active; i++) {
        int32_t at = re->active[i];
        const struct regex_state *s = &re->states[at];
        if (s->kind == REGEX_FORK || s->kind == REGEX_JUMP) {
            activate(re, at + s->value);
        }
        if (s->kind == REGEX_FORK || (s->kind == REGEX_ANCHOR && (s->value & anchors) != 0)) {
            activate(re, at + 1);
        }
    }
}

/* 1, 0 or WEIR_ENOMEM. */
static int consumes(struct regex *re, const struct regex_state *s, int32_t code, const char *text)
{
    switch (s->kind) {
    case REGEX_CHARACTER:
        return code == s->value;
    case REGEX_ANY_BUT:
        return code != s->value;
    case REGEX_CLASS:
        return regex_class_has(re->classes, s->members, code, text);
    default:
        return 0;
    }
}

int regex_match(struct regex *re, const char *text)
{
    if (!utf8_valid(text, strlen(text))) {
        return 0;
    }
    begin_step(re);
    activate(re, 0);
    follow_empty_paths(re, anchors_between('\0', text[0]));
    while (*text != '\0' && re->n_active > 0) {
        const char *character = text;
        int32_t code = regex_read_verbatim(&text);
        int32_t n_previous = re->n_active;
        begin_step(re);
        for (int32_t i = 0; i < n_previous; i++) {
            int rv = consumes(re, &re->states[re->previous[i]], code, character);
            if (rv < 0) {
                return rv;
            }
            if (rv == 1) {
                activate(re, re->previous[i] + 1);
            }
        }
        follow_empty_paths(re, anchors_between(*character, *text));
    }
    return re->activated_at[re->n_states - 1] == re->step;
}
