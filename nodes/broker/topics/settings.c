#include "nodes/broker/topics/settings.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "config/config.h"
#include "nodes/broker/topics/names.h"

#define DIGITS "0123456789"
#define SPACES " \t\r\n\f\v"

#define FORMAT_VERSION       "message.format.version"
#define TIMESTAMP_DIFFERENCE "message.timestamp.difference.max.ms"

static_assert(TOPIC_SETTINGS <= 64, "a bit for each");

void topic_settings_init(struct topic_settings *s)
{
    *s = (struct topic_settings){0};
    for (unsigned i = 0; i < TOPIC_SETTINGS; i++) {
        s->values[i] = topic_setting_table[i].initial;
    }
}

int topic_setting_find(const char *name)
{
    for (int i = 0; i < TOPIC_SETTINGS; i++) {
        if (strcmp(topic_setting_table[i].name, name) == 0) {
            return i;
        }
    }
    return -1;
}

bool topic_setting_is_given(const struct topic_settings *s, unsigned id)
{
    return (s->given >> id & 1U) != 0;
}

bool topic_setting_is_inherited(const struct topic_settings *s, unsigned id)
{
    return (s->inherited >> id & 1U) != 0;
}

void topic_setting_give(struct topic_settings *s, unsigned id, int64_t value)
{
    s->values[id] = value;
    s->given |= UINT64_C(1) << id;
    s->inherited &= ~(UINT64_C(1) << id);
}

void topic_setting_reset(struct topic_settings *s, unsigned id)
{
    topic_setting_give(s, id, topic_setting_table[id].initial);
    s->given &= ~(UINT64_C(1) << id);
}

bool topic_setting_is_obsolete(const char *name)
{
    return strcmp(name, FORMAT_VERSION) == 0 || strcmp(name, TIMESTAMP_DIFFERENCE) == 0;
}

/* --- Reading values --- */

/* Removes the spaces around it, in place. */
static char *trimmed(char *text)
{
    size_t n = strlen(text);
    while (n > 0 && isspace((unsigned char)text[n - 1])) {
        text[--n] = '\0';
    }
    while (isspace((unsigned char)*text)) {
        text++;
    }
    return text;
}

static int parse_choice(const struct topic_setting *row, const char *text, int64_t *ret_value,
                        struct error *err)
{
    char valid[TOPIC_SETTING_TEXT_MAX] = "";
    for (int i = 0; row->choices[i] != NULL; i++) {
        if (strcasecmp(row->choices[i], text) == 0) {
            *ret_value = i;
            return 0;
        }
        size_t n = strlen(valid);
        (void)snprintf(valid + n, sizeof(valid) - n, "%s%s", i > 0 ? ", " : "", row->choices[i]);
    }
    return error_set(err, WEIR_EINVAL, "Invalid value %.40s for %s: write %s", text, row->name,
                     valid);
}

static int parse_policy(const struct topic_setting *row, char *text, int64_t *ret_value,
                        struct error *err)
{
    char *rest = NULL;
    unsigned policy = 0;
    for (char *word = strtok_r(text, ",", &rest); word != NULL; word = strtok_r(NULL, ",", &rest)) {
        int64_t choice = 0;
        int rv = parse_choice(row, trimmed(word), &choice, err);
        if (rv != 0) {
            return rv;
        }
        unsigned bit = 1U << (unsigned)choice;
        if (policy == TOPIC_CLEANUP_DELETE && bit == TOPIC_CLEANUP_COMPACT) {
            policy |= TOPIC_CLEANUP_DELETE_FIRST;
        }
        policy |= bit;
    }
    *ret_value = policy;
    return 0;
}

static const char *skip(const char *text, const char *characters)
{
    return text + strspn(text, characters);
}

/* The list may have any length. */
static int check_replicas(const struct topic_setting *row, const char *text, struct error *err)
{
    text = skip(text, SPACES);
    if (*text == '*' && *skip(text + 1, SPACES) == '\0') {
        return 0;
    }
    for (const char *pair = skip(text, SPACES ","); *pair != '\0';) {
        const char *colon = skip(pair, DIGITS);
        bool is_pair = colon != pair && *colon == ':' && isdigit((unsigned char)colon[1]);
        const char *end = is_pair ? skip(skip(colon + 1, DIGITS), SPACES) : pair;
        if (!is_pair || (*end != ',' && *end != '\0')) {
            return error_set(err, WEIR_EINVAL,
                             "Invalid value %.40s for %s: write PARTITION:BROKER,... or only *",
                             pair, row->name);
        }
        pair = skip(end, SPACES ",");
    }
    return 0;
}

static int parse_ratio(const struct topic_setting *row, const char *text, int64_t *ret_value,
                       struct error *err)
{
    char *end = NULL;
    double ratio = strtod(text, &end);
    if (end == text || *end != '\0' || !(ratio >= 0 && ratio <= 1)) {
        return error_set(err, WEIR_EINVAL, "Invalid value %.40s for %s: write a number from 0 to 1",
                         text, row->name);
    }
    *ret_value = ((int64_t)(ratio * TOPIC_RATIO_UNIT * 2) + 1) / 2;
    return 0;
}

static int parse_number(const struct topic_setting *row, const char *text, int64_t *ret_value,
                        struct error *err)
{
    char *end = NULL;
    long long max = row->type == TOPIC_TYPE_INT ? INT32_MAX : INT64_MAX;
    if (row->max != 0) {
        max = row->max;
    }
    errno = 0;
    long long value = strtoll(text, &end, 10);
    if (end == text || *end != '\0' || errno != 0 || value < row->min || value > max) {
        return error_set(err, WEIR_EINVAL,
                         "Invalid value %.40s for %s: write a whole number from %lld to %lld", text,
                         row->name, (long long)row->min, max);
    }
    *ret_value = value;
    return 0;
}

static int refuse_length(const struct topic_setting *row, struct error *err)
{
    return error_set(err, WEIR_EINVAL, "The value for %s is too long: the limit is %d characters",
                     row->name, TOPIC_SETTING_TEXT_MAX - 1);
}

static int parse(const struct topic_setting *row, const char *value, int64_t *ret_value,
                 struct error *err)
{
    char copy[TOPIC_SETTING_TEXT_MAX];
    if (value == NULL) {
        return error_set(err, WEIR_EINVAL, "The value for %s is missing", row->name);
    }
    if (row->type == TOPIC_TYPE_LIST && row->choices == NULL) {
        return check_replicas(row, value, err);
    }
    if (strlen(value) >= sizeof(copy)) {
        return refuse_length(row, err);
    }
    (void)snprintf(copy, sizeof(copy), "%s", value);
    char *text = trimmed(copy);
    switch (row->type) {
    case TOPIC_TYPE_BOOLEAN:
    case TOPIC_TYPE_STRING:
        return parse_choice(row, text, ret_value, err);
    case TOPIC_TYPE_LIST:
        return parse_policy(row, text, ret_value, err);
    case TOPIC_TYPE_DOUBLE:
        return parse_ratio(row, text, ret_value, err);
    default:
        return parse_number(row, text, ret_value, err);
    }
}

/* --- Changing --- */

static bool lists_replicas(unsigned id)
{
    return id == TOPIC_LEADER_THROTTLED || id == TOPIC_FOLLOWER_THROTTLED;
}

static bool has_word(const char *list, const char *wanted)
{
    char copy[TOPIC_SETTING_TEXT_MAX], *rest = NULL;
    (void)snprintf(copy, sizeof(copy), "%s", list);
    for (char *word = strtok_r(copy, ",", &rest); word != NULL; word = strtok_r(NULL, ",", &rest)) {
        if (strcasecmp(trimmed(word), wanted) == 0) {
            return true;
        }
    }
    return false;
}

/* Appends the words that neither `list` nor `except` has. False: they don't fit. */
static bool add_words(char list[TOPIC_SETTING_TEXT_MAX], const char *words, const char *except)
{
    char copy[TOPIC_SETTING_TEXT_MAX], *rest = NULL;
    (void)snprintf(copy, sizeof(copy), "%s", words);
    for (char *word = strtok_r(copy, ",", &rest); word != NULL; word = strtok_r(NULL, ",", &rest)) {
        size_t len = strlen(list);
        word = trimmed(word);
        if (word[0] == '\0' || has_word(list, word) || has_word(except, word)) {
            continue;
        }
        if (len + (len > 0) + strlen(word) >= TOPIC_SETTING_TEXT_MAX) {
            return false;
        }
        if (len > 0) {
            list[len++] = ',';
        }
        memcpy(list + len, word, strlen(word) + 1);
    }
    return true;
}

/* `change` has passed parse(). */
static int change_list(struct topic_settings *s, unsigned id,
                       const struct topic_setting_change *change, struct error *err)
{
    const struct topic_setting *row = &topic_setting_table[id];
    char before[TOPIC_SETTING_TEXT_MAX] = "", list[TOPIC_SETTING_TEXT_MAX] = "";
    const char *removed = change->operation == TOPIC_SETTING_SUBTRACT ? change->value : "";
    int64_t value = 0;
    if (change->operation != TOPIC_SETTING_SET) {
        (void)topic_setting_text(s, id, before);
    }
    if (strlen(change->value) >= sizeof(list) || !add_words(list, before, removed) ||
        !add_words(list, change->value, removed)) {
        assert(lists_replicas(id));
        list[0] = '\0'; /* the value in effect: Weir throttles no single replica */
    }
    int rv = parse(row, list, &value, err);
    if (rv != 0) {
        return rv;
    }
    if (lists_replicas(id)) {
        (void)str_shorten(s->throttled[id - TOPIC_LEADER_THROTTLED], sizeof(s->throttled[0]), "%s",
                          list);
    }
    topic_setting_give(s, id, value);
    return 0;
}

static int change_row(struct topic_settings *s, unsigned id,
                      const struct topic_setting_change *change, struct error *err)
{
    int64_t value = 0;
    const struct topic_setting *row = &topic_setting_table[id];
    if (change->operation == TOPIC_SETTING_RESET) {
        topic_setting_reset(s, id);
        return 0;
    }
    if (change->operation != TOPIC_SETTING_SET &&
        (row->type != TOPIC_TYPE_LIST || change->operation > TOPIC_SETTING_SUBTRACT)) {
        return error_set(err, WEIR_EINVAL, "%s can only be set or reset", row->name);
    }
    int rv = parse(row, change->value, &value, err);
    if (rv != 0) {
        return rv;
    }
    if (row->type == TOPIC_TYPE_LIST) {
        return change_list(s, id, change, err);
    }
    if (id == TOPIC_GZIP_LEVEL && value == 0) {
        return error_set(err, WEIR_EINVAL, "Invalid value 0 for %s: write 1 to 9, or -1",
                         row->name);
    }
    topic_setting_give(s, id, value);
    return 0;
}

int topic_settings_change(struct topic_settings *s, const struct topic_setting_change *change,
                          struct error *err)
{
    if (strcmp(change->name, FORMAT_VERSION) == 0) {
        return 0; /* Kafka 3 ignores it too */
    }
    if (strcmp(change->name, TIMESTAMP_DIFFERENCE) == 0) {
        int rv = change_row(s, TOPIC_TIMESTAMP_BEFORE_MAX_MS, change, err);
        return rv != 0 ? rv : change_row(s, TOPIC_TIMESTAMP_AFTER_MAX_MS, change, err);
    }
    int id = topic_setting_find(change->name);
    if (id < 0) {
        return error_set(err, WEIR_EINVAL, "Unknown topic setting %.80s", change->name);
    }
    return change_row(s, (unsigned)id, change, err);
}

/* --- Writing values --- */

static const char *policy_text(int64_t policy)
{
    static const char *const texts[] = {"", "delete", "compact", "compact,delete"};
    return policy >= TOPIC_CLEANUP_DELETE_FIRST ? "delete,compact" : texts[policy];
}

const char *topic_setting_text(const struct topic_settings *s, unsigned id,
                               char ret_text[TOPIC_SETTING_TEXT_MAX])
{
    const struct topic_setting *row = &topic_setting_table[id];
    int64_t value = s != NULL ? s->values[id] : row->initial;
    if (lists_replicas(id)) {
        bool is_given = s != NULL && topic_setting_is_given(s, id);
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%s",
                       is_given ? s->throttled[id - TOPIC_LEADER_THROTTLED] : "");
    } else if (id == TOPIC_CLEANUP_POLICY) {
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%s", policy_text(value));
    } else if (row->choices != NULL) {
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%s", row->choices[value]);
    } else if (row->type == TOPIC_TYPE_DOUBLE) {
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%g%s", (double)value / TOPIC_RATIO_UNIT,
                       value % TOPIC_RATIO_UNIT == 0 ? ".0" : "");
    } else {
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%lld", (long long)value);
    }
    return ret_text;
}

/* --- Names --- */

int topic_name_check(const char *name, struct error *err)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t n = strlen(name);
    if (n == 0 || n >= TOPIC_NAME_MAX) {
        return error_set(err, WEIR_EINVAL, "A topic's name has 1 to %d characters, not %zu",
                         TOPIC_NAME_MAX - 1, n);
    }
    if (strspn(name, allowed) != n && topic_name_of_alias(name) == NULL) {
        return error_set(err, WEIR_EINVAL,
                         "A topic's name has only ASCII letters, digits, '.', '_' and '-'");
    }
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        return error_set(err, WEIR_EINVAL, "A topic's name can't be '.' or '..'");
    }
    return 0;
}
