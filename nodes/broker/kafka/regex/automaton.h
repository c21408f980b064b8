/* What compile.c builds and match.c runs. */
#ifndef NODES_BROKER_KAFKA_REGEX_AUTOMATON_H
#define NODES_BROKER_KAFKA_REGEX_AUTOMATON_H

#include "nodes/broker/kafka/regex/characters.h"
#include "nodes/broker/kafka/regex/regex.h"

/* Properties of a position between two characters. */
enum regex_anchor {
    REGEX_TEXT_START = 1 << 0,
    REGEX_TEXT_END = 1 << 1,
    REGEX_LINE_START = 1 << 2,
    REGEX_LINE_END = 1 << 3,
    REGEX_WORD_BOUNDARY = 1 << 4,
    REGEX_NO_WORD_BOUNDARY = 1 << 5,
};

/* Each state but a jump leads to the next one. Distances are relative, so states can be copied. */
enum regex_kind {
    REGEX_CHARACTER, /* consumes the code point `value` */
    REGEX_ANY_BUT,   /* consumes any other one */
    REGEX_CLASS,     /* consumes a member of `members` */
    REGEX_ANCHOR,    /* needs the enum regex_anchor `value` */
    REGEX_JUMP,      /* leads `value` states ahead */
    REGEX_FORK,      /* also leads `value` states ahead */
    REGEX_ACCEPT,    /* the last state */
};

struct regex_state {
    enum regex_kind kind;
    int32_t value;
    struct regex_class *members;
};

struct regex {
    struct regex_state *states;
    int32_t n_states;
    struct regex_classes *classes;
    /* For matching; each has n_states elements. */
    int32_t *active, *previous;
    uint64_t *activated_at; /* the step */
    int32_t n_active;
    uint64_t step; /* counts the positions of all texts */
};

#endif
