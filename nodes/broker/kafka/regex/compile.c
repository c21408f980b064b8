/* Builds the automaton in one pass. An operator rewrites the states of its operand, which are the
 * last ones:
 *
 *     x?    FORK end; x                x+    x; FORK start
 *     x*    (x+)?                      x|y   FORK y; x; JUMP end; y
 *
 * Only whether a text matches is of interest, so captures and greediness have no effect. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/text/utf8.h"
#include "nodes/broker/kafka/regex/automaton.h"

#define COUNT_MAX 1000 /* in braces */
#define UNBOUNDED INT32_MAX
#define NONE      (-1)
#define DIGITS    "0123456789"

enum flag {
    IGNORES_CASE = 1 << 0,
    HAS_LINES = 1 << 1,
    DOT_HAS_NEWLINE = 1 << 2,
    IS_UNGREEDY = 1 << 3
};

/* An open parenthesis, or the whole expression. */
struct scope {
    int32_t start, alternative; /* first states: its own, and that of its current alternative */
    int32_t open_jump;          /* behind the previous alternative; or NONE */
    unsigned flags;
};

struct compiler {
    struct regex *re;
    const char *at;
    int error; /* the first one; later steps add nothing */
    int32_t capacity;
    int32_t operand;   /* first state of what an operator would repeat; or NONE */
    bool has_repeated; /* the last token was such an operator */
    struct scope *scope;
    struct scope scopes[REGEX_DEPTH_MAX + 1];
};

static void fail(struct compiler *c, int error)
{
    if (c->error == 0) {
        c->error = error;
    }
}

static bool skip(struct compiler *c, const char *text)
{
    if (strncmp(c->at, text, strlen(text)) != 0) {
        return false;
    }
    c->at += strlen(text);
    return true;
}

static bool has_flag(const struct compiler *c, enum flag flag)
{
    return (c->scope->flags & flag) != 0;
}

/* --- States --- */

static bool reserve(struct compiler *c, int32_t more)
{
    int32_t needed = c->re->n_states + more;
    if (needed > REGEX_STATES_MAX) {
        fail(c, WEIR_ETOOBIG);
    }
    if (c->error != 0 || needed <= c->capacity) {
        return c->error == 0;
    }
    struct regex_state *states = realloc(c->re->states, 2 * (size_t)needed * sizeof(*states));
    if (states == NULL) {
        fail(c, WEIR_ENOMEM);
        return false;
    }
    c->re->states = states;
    c->capacity = 2 * needed;
    return true;
}

static void insert(struct compiler *c, int32_t at, struct regex_state state)
{
    struct regex *re = c->re;
    if (!reserve(c, 1)) {
        return;
    }
    assert(at >= 0 && at <= re->n_states);
    memmove(&re->states[at + 1], &re->states[at], (size_t)(re->n_states - at) * sizeof(state));
    re->states[at] = state;
    re->n_states++;
}

static void append(struct compiler *c, enum regex_kind kind, int32_t value)
{
    insert(c, c->re->n_states, (struct regex_state){kind, value, NULL});
}

static void append_copy(struct compiler *c, int32_t start, int32_t len)
{
    struct regex *re = c->re;
    if (reserve(c, len)) {
        memcpy(&re->states[re->n_states], &re->states[start], (size_t)len * sizeof(*re->states));
        re->n_states += len;
    }
}

/* A path may skip all states from `start` on. */
static void make_optional(struct compiler *c, int32_t start)
{
    insert(c, start, (struct regex_state){REGEX_FORK, c->re->n_states + 1 - start, NULL});
}

/* --- Repetition --- */

static void repeat(struct compiler *c, int32_t least, int32_t most)
{
    int32_t len = c->re->n_states - c->operand;
    if (most == 0 || len == 0) {
        c->re->n_states = c->operand;
        return;
    }
    for (int32_t i = 1; i < least; i++) {
        append_copy(c, c->operand, len);
    }
    if (most == UNBOUNDED) {
        append(c, REGEX_FORK, -len);
    } else {
        for (int32_t left = most - MAX(least, 1); left > 0; left--) {
            append(c, REGEX_FORK, left * (len + 1));
            append_copy(c, c->operand, len);
        }
    }
    if (least == 0) {
        make_optional(c, c->operand);
    }
}

static int32_t read_count(struct compiler *c)
{
    size_t n = strspn(c->at, DIGITS);
    long count = strtol(c->at, NULL, 10);
    c->at += n;
    if (n == 0 || count > COUNT_MAX) {
        fail(c, WEIR_EINVAL);
        return 0;
    }
    return (int32_t)count;
}

/* RE2 takes {,2} and {1, 2} literally, but newer versions of PCRE2 repeat. They are refused, so
 * that they keep PCRE2's meaning (groups/pattern.h). */
static bool begins_operator(const char *at)
{
    if (*at != '{') {
        return *at == '*' || *at == '+' || *at == '?';
    }
    size_t n = strspn(at + 1, DIGITS ", \t");
    return at[n + 1] == '}' && strcspn(at + 1, DIGITS "}") < n;
}

static void read_operator(struct compiler *c)
{
    char sign = *c->at++;
    int32_t least = sign == '+' ? 1 : 0;
    int32_t most = sign == '?' ? 1 : UNBOUNDED;
    if (sign == '{') {
        least = read_count(c);
        if (!skip(c, ",")) {
            most = least;
        } else if (*c->at != '}') {
            most = read_count(c);
        }
        if (!skip(c, "}")) {
            fail(c, WEIR_EINVAL);
        }
    }
    (void)skip(c, "?");
    if (c->operand == NONE || c->has_repeated || most < least) {
        fail(c, WEIR_EINVAL);
        return;
    }
    repeat(c, least, most);
}

/* --- Parentheses and alternatives --- */

/* The jump behind each alternative leads to that behind the next one. */
static void end_alternative(struct compiler *c, int32_t end)
{
    int32_t jump = c->scope->open_jump;
    if (jump != NONE && c->error == 0) {
        c->re->states[jump].value = end - jump;
    }
}

static void begin_alternative(struct compiler *c)
{
    append(c, REGEX_JUMP, 1);
    make_optional(c, c->scope->alternative);
    end_alternative(c, c->re->n_states - 1);
    c->scope->open_jump = c->re->n_states - 1;
    c->scope->alternative = c->re->n_states;
    c->operand = NONE;
}

static void open_scope(struct compiler *c, unsigned flags)
{
    if (c->scope == &c->scopes[REGEX_DEPTH_MAX]) {
        fail(c, WEIR_ETOOBIG);
        return;
    }
    *++c->scope = (struct scope){c->re->n_states, c->re->n_states, NONE, flags};
    c->operand = NONE;
}

static void close_scope(struct compiler *c)
{
    if (c->scope == c->scopes) {
        fail(c, WEIR_EINVAL);
        return;
    }
    end_alternative(c, c->re->n_states);
    c->operand = c->scope->start;
    c->scope--;
}

static unsigned read_flag_letters(struct compiler *c)
{
    unsigned flags = 0;
    for (;;) {
        if (skip(c, "i")) {
            flags |= IGNORES_CASE;
        } else if (skip(c, "m")) {
            flags |= HAS_LINES;
        } else if (skip(c, "s")) {
            flags |= DOT_HAS_NEWLINE;
        } else if (skip(c, "U")) {
            flags |= IS_UNGREEDY;
        } else {
            return flags;
        }
    }
}

static void read_flags(struct compiler *c)
{
    unsigned flags = c->scope->flags | read_flag_letters(c);
    if (skip(c, "-")) {
        flags &= ~read_flag_letters(c);
    }
    if (skip(c, ":")) {
        open_scope(c, flags);
    } else if (skip(c, ")")) {
        c->scope->flags = flags;
    } else {
        fail(c, WEIR_EINVAL);
    }
}

static void read_capture_name(struct compiler *c)
{
    size_t n = strspn(c->at, REGEX_WORD_CHARACTERS);
    c->at += n;
    if (n == 0 || !skip(c, ">")) {
        fail(c, WEIR_EINVAL);
        return;
    }
    open_scope(c, c->scope->flags);
}

/* --- Characters and anchors --- */

/* `code` may be an error. */
static void append_character(struct compiler *c, int32_t code)
{
    struct regex_state state = {REGEX_CHARACTER, code, NULL};
    if (code < 0) {
        fail(c, code);
    } else if (has_flag(c, IGNORES_CASE)) {
        state.kind = REGEX_CLASS;
        fail(c, regex_class_of_cases(c->re->classes, code, &state.members));
    }
    insert(c, c->re->n_states, state);
}

static void read_quotation(struct compiler *c)
{
    while (*c->at != '\0' && !skip(c, "\\E")) {
        c->operand = c->re->n_states;
        append_character(c, regex_read_verbatim(&c->at));
    }
}

static void read_atom(struct compiler *c)
{
    c->operand = c->re->n_states;
    if (skip(c, "^")) {
        append(c, REGEX_ANCHOR, has_flag(c, HAS_LINES) ? REGEX_LINE_START : REGEX_TEXT_START);
    } else if (skip(c, "$")) {
        append(c, REGEX_ANCHOR, has_flag(c, HAS_LINES) ? REGEX_LINE_END : REGEX_TEXT_END);
    } else if (skip(c, "\\A")) {
        append(c, REGEX_ANCHOR, REGEX_TEXT_START);
    } else if (skip(c, "\\z")) {
        append(c, REGEX_ANCHOR, REGEX_TEXT_END);
    } else if (skip(c, "\\b")) {
        append(c, REGEX_ANCHOR, REGEX_WORD_BOUNDARY);
    } else if (skip(c, "\\B")) {
        append(c, REGEX_ANCHOR, REGEX_NO_WORD_BOUNDARY);
    } else if (skip(c, ".")) {
        append(c, REGEX_ANY_BUT, has_flag(c, DOT_HAS_NEWLINE) ? NONE : '\n');
    } else if (regex_begins_class(c->at)) {
        struct regex_state state = {.kind = REGEX_CLASS};
        fail(c,
             regex_read_class(c->re->classes, &c->at, has_flag(c, IGNORES_CASE), &state.members));
        insert(c, c->re->n_states, state);
    } else {
        append_character(c, regex_read_character(&c->at));
    }
}

/* --- The expression --- */

static void read_token(struct compiler *c)
{
    bool is_operator = begins_operator(c->at);
    if (is_operator) {
        read_operator(c);
    } else if (skip(c, "(?P<") || skip(c, "(?<")) {
        read_capture_name(c);
    } else if (skip(c, "(?")) {
        read_flags(c);
    } else if (skip(c, "(")) {
        open_scope(c, c->scope->flags);
    } else if (skip(c, ")")) {
        close_scope(c);
    } else if (skip(c, "|")) {
        begin_alternative(c);
    } else if (skip(c, "\\Q")) {
        read_quotation(c);
    } else {
        read_atom(c);
    }
    c->has_repeated = is_operator;
}

static int compile(struct regex *re, const char *text)
{
    struct compiler c = {.re = re, .at = text, .operand = NONE, .scopes = {{.open_jump = NONE}}};
    c.scope = c.scopes;
    while (*c.at != '\0' && c.error == 0) {
        read_token(&c);
    }
    if (c.scope != c.scopes) {
        fail(&c, WEIR_EINVAL);
    }
    end_alternative(&c, re->n_states);
    append(&c, REGEX_ACCEPT, 0);
    if (c.error != 0) {
        return c.error;
    }
    assert(re->n_states > 0);
    re->active = calloc((size_t)re->n_states, sizeof(*re->active));
    re->previous = calloc((size_t)re->n_states, sizeof(*re->previous));
    re->activated_at = calloc((size_t)re->n_states, sizeof(*re->activated_at));
    return re->active != NULL && re->previous != NULL && re->activated_at != NULL ? 0 : WEIR_ENOMEM;
}

int regex_new(const char *text, struct regex **ret_regex)
{
    if (!utf8_valid(text, strlen(text))) {
        return WEIR_EINVAL;
    }
    struct regex *re = calloc(1, sizeof(*re));
    if (re == NULL) {
        return WEIR_ENOMEM;
    }
    re->classes = regex_classes_new();
    int rv = re->classes != NULL ? compile(re, text) : WEIR_ENOMEM;
    if (rv != 0) {
        regex_free(re);
        return rv;
    }
    *ret_regex = re;
    return 0;
}

void regex_free(struct regex *re)
{
    if (re == NULL) {
        return;
    }
    regex_classes_free(re->classes);
    free(re->states);
    free(re->active);
    free(re->previous);
    free(re->activated_at);
    free(re);
}
