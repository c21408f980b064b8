#include "nodes/runtime/json/duration.h"

#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS        "0123456789"
#define WORD_SIZE     48
#define VALUES_MAX    256 /* objects and lists that wait to be searched */
#define AMOUNT_DIGITS 5   /* with more, a text such as "1234567d" is an id */
#define COUNT_MAX     9   /* a small number before a word counts something */

/* Words of names, in lists that end with NULL. */
static const char *const stems[] = {"durat", "second",   "minute",  "hour",    "expir",   "timeout",
                                    "until", "deadline", "tempora", "bantime", "endtime", NULL};
static const char *const sure_words[] = {
    "sec",   "secs", "mins", "hrs", "day",  "days", "week", "weeks", "month",    "months", "year",
    "years", "ttl",  "till", "end", "ends", "exp",  "dur",  "temp",  "lifetime", "unban",  NULL};
/* These also name other things, so their value must fit. */
static const char *const possible_words[] = {
    "s",    "ms",       "millis", "m",    "min",    "h",        "hr",
    "d",    "t",        "time",   "for",  "len",    "length",   "period",
    "span", "interval", "age",    "term", "amount", "timespan", NULL};
static const char *const often_misspelt[] = {"seconds", "duration", "minutes", NULL};
static const char *const endless_words[] = {"permanent", "permanently", "perm", "forever", NULL};
static const char *const units[] = {
    "ms",      "s",     "sec", "secs",  "second", "seconds", "m",    "min",   "mins", "minute",
    "minutes", "h",     "hr",  "hrs",   "hour",   "hours",   "d",    "day",   "days", "w",
    "week",    "weeks", "mo",  "month", "months", "y",       "year", "years", NULL};

static bool is_among(const char *word, const char *const *list)
{
    for (size_t i = 0; list[i] != NULL; i++) {
        if (strcmp(word, list[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Copies the letters at `text` in lower case, up to the next word of "camelCase". Returns their
 * end. */
static const char *take_word(const char *text, char ret_word[WORD_SIZE])
{
    size_t n = 0;
    bool is_over = false;
    for (; isalpha((unsigned char)*text) && !is_over; text++) {
        if (n < WORD_SIZE - 1) {
            ret_word[n++] = (char)tolower((unsigned char)*text);
        }
        is_over = islower((unsigned char)text[0]) && isupper((unsigned char)text[1]);
    }
    ret_word[n] = '\0';
    return text;
}

/* --- Texts --- */

/* The end of a number with a unit, as in "1.5h" or "10 minutes". NULL: the text has none. */
static const char *skip_amount(const char *text)
{
    char unit[WORD_SIZE];
    size_t digits = strspn(text, DIGITS);
    if (digits == 0 || digits > AMOUNT_DIGITS) {
        return NULL;
    }
    text += strspn(text, DIGITS ".");
    const char *end = take_word(text + strspn(text, " "), unit);
    return is_among(unit, units) ? end : NULL;
}

/* The same for all parts of "1h30m". */
static const char *skip_amounts(const char *text)
{
    const char *end = skip_amount(text);
    while (end != NULL && isdigit((unsigned char)*end)) {
        end = skip_amount(end);
    }
    return end;
}

/* Also in the form of ISO 8601, such as "PT10M". */
static bool is_duration_with_unit(const char *text)
{
    if (text[0] == 'P') {
        text += text[1] == 'T' ? 2 : 1;
    }
    const char *end = skip_amounts(text);
    return end != NULL && *end == '\0';
}

bool duration_begins(const char *text)
{
    const char *end = skip_amounts(text);
    if (end != NULL) {
        return *end == '\0' || strchr(" ,:", *end) != NULL;
    }
    char after = text[strspn(text, DIGITS)];
    unsigned long number = isdigit((unsigned char)text[0]) ? strtoul(text, NULL, 10) : 0;
    return (after == '\0' && number > 0) || (after == ' ' && number > COUNT_MAX);
}

/* --- Values --- */

/* False for the values that stand for "none", also as the text of a query. */
static bool is_set(const json_t *value)
{
    static const char *const none[] = {"", "0", "false", "null", "never", "permanent", NULL};
    if (json_is_string(value)) {
        return !is_among(json_string_value(value), none);
    }
    return json_is_true(value) || json_number_value(value) > 0 || json_object_size(value) > 0 ||
           json_array_size(value) > 0;
}

/* In seconds or in milliseconds since 1970. */
static bool is_timestamp(double number)
{
    return (number >= 1.5e9 && number < 2.5e9) || number >= 1e12;
}

static bool may_be_amount(const json_t *value)
{
    const char *text = json_string_value(value);
    if (text == NULL) {
        return is_set(value) && !json_is_true(value) && !is_timestamp(json_number_value(value));
    }
    double number = strtod(text, NULL);
    return text[strspn(text, DIGITS ".:")] == '\0' && number < 1e9 &&
           strpbrk(text, "123456789") != NULL;
}

/* --- Names --- */

/* True when one letter is added, missing or wrong, or two are swapped. */
static bool is_misspelling(const char *word, const char *right)
{
    while (*word != '\0' && *word == *right) {
        word++;
        right++;
    }
    if (*word == '\0' || *right == '\0') {
        return strlen(word) + strlen(right) <= 1;
    }
    if (word[0] == right[1] && word[1] == right[0] && strcmp(word + 2, right + 2) == 0) {
        return true;
    }
    return strcmp(word + 1, right) == 0 || strcmp(word, right + 1) == 0 ||
           strcmp(word + 1, right + 1) == 0;
}

static bool names_duration(const char *word)
{
    for (size_t i = 0; stems[i] != NULL; i++) {
        if (strstr(word, stems[i]) != NULL) {
            return true;
        }
    }
    for (size_t i = 0; often_misspelt[i] != NULL; i++) {
        if (is_misspelling(word, often_misspelt[i])) {
            return true;
        }
    }
    return is_among(word, sure_words);
}

static bool is_false(const json_t *value)
{
    const char *text = json_string_value(value);
    return json_is_false(value) || (text != NULL && strcmp(text, "false") == 0);
}

static bool word_suggests(const char *word, const json_t *value)
{
    if (names_duration(word)) {
        return is_set(value);
    }
    if (is_among(word, endless_words)) {
        return is_false(value);
    }
    return is_among(word, possible_words) && may_be_amount(value);
}

static bool member_suggests(const char *name, const json_t *value)
{
    char word[WORD_SIZE];
    if (json_is_string(value) && is_duration_with_unit(json_string_value(value))) {
        return true;
    }
    while (*name != '\0') {
        const char *end = take_word(name, word);
        if (word_suggests(word, value)) {
            return true;
        }
        name = end > name ? end : name + 1;
    }
    return false;
}

/* --- The search --- */

struct search {
    json_t *waiting[VALUES_MAX];
    size_t n_waiting;
};

/* False: the value has too many parts to search, so a duration may be among them. */
static bool add(struct search *s, json_t *value)
{
    if (json_object_size(value) == 0 && json_array_size(value) == 0) {
        return true;
    }
    if (s->n_waiting == VALUES_MAX) {
        return false;
    }
    s->waiting[s->n_waiting++] = value;
    return true;
}

/* `outer` names the member that contains a list. */
static const char *search_in(struct search *s, json_t *container, const char *outer)
{
    const char *name = NULL;
    json_t *value = NULL;
    for (size_t i = 0; i < json_array_size(container); i++) {
        if (!add(s, json_array_get(container, i))) {
            return outer;
        }
    }
    json_object_foreach(container, name, value)
    {
        if (member_suggests(name, value) || !add(s, value)) {
            return name;
        }
    }
    return NULL;
}

static const char *search_member(const char *name, json_t *value)
{
    struct search s = {.waiting = {value}, .n_waiting = 1};
    const char *found = member_suggests(name, value) ? name : NULL;
    while (found == NULL && s.n_waiting > 0) {
        found = search_in(&s, s.waiting[--s.n_waiting], name);
    }
    return found;
}

const char *duration_find(const json_t *object, const char *const *known)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach((json_t *)(uintptr_t)object, name, value) /* it only reads */
    {
        const char *found = is_among(name, known) ? NULL : search_member(name, value);
        if (found != NULL) {
            return found;
        }
    }
    return NULL;
}
