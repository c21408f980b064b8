/* The parts of RE2's syntax that stand for one character: literals, escapes and classes.
 *
 * Texts are valid UTF-8. The readers advance `*at`, also when they fail. Errors are WEIR_EINVAL and
 * WEIR_ENOMEM. */
#ifndef NODES_BROKER_KAFKA_REGEX_CHARACTERS_H
#define NODES_BROKER_KAFKA_REGEX_CHARACTERS_H

#include <stdbool.h>
#include <stdint.h>

#define REGEX_WORD_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

struct regex_class;
struct regex_classes; /* owns the classes of an expression */

struct regex_classes *regex_classes_new(void);      /* NULL: no memory */
void regex_classes_free(struct regex_classes *all); /* NULL is allowed */

/* The next code point. The text must not be at its end. */
int32_t regex_read_verbatim(const char **at);
/* The next code point, which may be escaped; or WEIR_EINVAL. */
int32_t regex_read_character(const char **at);

bool regex_begins_class(const char *at);
int regex_read_class(struct regex_classes *all, const char **at, bool ignores_case,
                     struct regex_class **ret_class);
/* The class of a character in all its cases. */
int regex_class_of_cases(struct regex_classes *all, int32_t code, struct regex_class **ret_class);
/* 1 or 0, for the first character of `text`, which is `code`. WEIR_ENOMEM. */
int regex_class_has(struct regex_classes *all, struct regex_class *c, int32_t code,
                    const char *text);

#endif
