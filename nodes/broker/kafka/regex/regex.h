/* Regular expressions in the syntax of RE2, which Kafka uses. RE2 itself has no C interface.
 *
 * An expression becomes a nondeterministic automaton. A match follows all of its paths at once, so
 * it visits each state at most once per character. One thread at a time. */
#ifndef NODES_BROKER_KAFKA_REGEX_REGEX_H
#define NODES_BROKER_KAFKA_REGEX_REGEX_H

/* A byte of an expression adds at most two states, but x{n} has n copies of x. */
#define REGEX_STATES_MAX 20000
#define REGEX_DEPTH_MAX  1000 /* of parentheses */

struct regex;

/* WEIR_EINVAL: it is not RE2's syntax. WEIR_ETOOBIG: it exceeds a limit. WEIR_ENOMEM. */
int regex_new(const char *text, struct regex **ret_regex);
void regex_free(struct regex *re); /* NULL is allowed */
/* 1: it matches the whole text. 0: it does not, or the text is not UTF-8. WEIR_ENOMEM. */
int regex_match(struct regex *re, const char *text);

#endif
