#include "nodes/broker/topics/settings.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config/config.h"
#include "nodes/broker/topics/names.h"

#define HOUR_MS    INT64_C(3600000)
#define DAY_MS     (24 * HOUR_MS)
#define RATIO_UNIT 1000000
#define VALUE_MAX  128 /* bytes of a value's text */

static_assert(TOPIC_SETTINGS <= 32, "a bit for each");

static const char *const booleans[] = {"false", "true", NULL};
static const char *const policies[] = {"delete", "compact", NULL};
static const char *const timestamps[] = {"CreateTime", "LogAppendTime", NULL};
static const char *const compressions[] = {"producer", "uncompressed", "gzip", "snappy",
                                           "lz4",      "zstd",         NULL};
static const char *const nothing[] = {NULL};

const struct topic_setting topic_setting_table[TOPIC_SETTINGS] = {
    [TOPIC_CLEANUP_POLICY] = {"cleanup.policy", TOPIC_TYPE_LIST, TOPIC_CLEANUP_DELETE, 1, policies,
                              "delete applies the retention; compact keeps the newest record of "
                              "each key."},
    [TOPIC_RETENTION_MS] = {"retention.ms", TOPIC_TYPE_LONG, 7 * DAY_MS, -1, NULL,
                            "Records that were appended earlier are deleted; -1: never."},
    [TOPIC_RETENTION_BYTES] = {"retention.bytes", TOPIC_TYPE_LONG, -1, -1, NULL,
                               "Size of a partition above which its oldest records are deleted; "
                               "-1: none."},
    [TOPIC_DELETE_RETENTION_MS] = {"delete.retention.ms", TOPIC_TYPE_LONG, DAY_MS, 0, NULL,
                                   "Compaction keeps a null value at least this long."},
    [TOPIC_MIN_COMPACTION_LAG_MS] = {"min.compaction.lag.ms", TOPIC_TYPE_LONG, 0, 0, NULL,
                                     "Compaction keeps every record at least this long."},
    [TOPIC_MAX_COMPACTION_LAG_MS] = {"max.compaction.lag.ms", TOPIC_TYPE_LONG, INT64_MAX, 1, NULL,
                                     "Compaction starts when a record has waited this long."},
    [TOPIC_SEGMENT_MS] = {"segment.ms", TOPIC_TYPE_LONG, 7 * DAY_MS, 1, NULL,
                          "Longest time between the first and the last record of a file."},
    [TOPIC_TIMESTAMP_TYPE] = {"message.timestamp.type", TOPIC_TYPE_STRING, TOPIC_CREATE_TIME, 0,
                              timestamps, "Whether a record has its producer's time or the log's."},
    [TOPIC_TIMESTAMP_BEFORE_MAX_MS] = {"message.timestamp.before.max.ms", TOPIC_TYPE_LONG,
                                       INT64_MAX, 0, NULL,
                                       "How far a producer's time may be in the past."},
    [TOPIC_TIMESTAMP_AFTER_MAX_MS] = {"message.timestamp.after.max.ms", TOPIC_TYPE_LONG, HOUR_MS, 0,
                                      NULL, "How far a producer's time may be in the future."},
    [TOPIC_MAX_MESSAGE_BYTES] = {"max.message.bytes", TOPIC_TYPE_INT, 1048588, 0, NULL,
                                 "The largest batch. log.batch_kib_max limits it too."},
    {"compression.type", TOPIC_TYPE_STRING, 0, 0, compressions, NULL},
    {"file.delete.delay.ms", TOPIC_TYPE_LONG, 60000, 0, NULL, NULL},
    {"flush.messages", TOPIC_TYPE_LONG, INT64_MAX, 1, NULL, NULL},
    {"flush.ms", TOPIC_TYPE_LONG, INT64_MAX, 0, NULL, NULL},
    {"follower.replication.throttled.replicas", TOPIC_TYPE_LIST, 0, 0, nothing, NULL},
    {"index.interval.bytes", TOPIC_TYPE_INT, 4096, 0, NULL, NULL},
    {"leader.replication.throttled.replicas", TOPIC_TYPE_LIST, 0, 0, nothing, NULL},
    {"local.retention.bytes", TOPIC_TYPE_LONG, -2, -2, NULL, NULL},
    {"local.retention.ms", TOPIC_TYPE_LONG, -2, -2, NULL, NULL},
    {"message.downconversion.enable", TOPIC_TYPE_BOOLEAN, 1, 0, booleans, NULL},
    {"min.cleanable.dirty.ratio", TOPIC_TYPE_DOUBLE, RATIO_UNIT / 2, 0, NULL, NULL},
    {"min.insync.replicas", TOPIC_TYPE_INT, 1, 1, NULL, NULL},
    {"preallocate", TOPIC_TYPE_BOOLEAN, 0, 0, booleans, NULL},
    {"segment.bytes", TOPIC_TYPE_INT, 1073741824, 14, NULL, NULL},
    {"segment.index.bytes", TOPIC_TYPE_INT, 10485760, 4, NULL, NULL},
    {"segment.jitter.ms", TOPIC_TYPE_LONG, 0, 0, NULL, NULL},
    {"unclean.leader.election.enable", TOPIC_TYPE_BOOLEAN, 0, 0, booleans, NULL},
};

void topic_settings_init(struct topic_settings *s)
{
    s->given = 0;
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

void topic_setting_give(struct topic_settings *s, unsigned id, int64_t value)
{
    s->values[id] = value;
    s->given |= 1U << id;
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
    char valid[VALUE_MAX] = "";
    for (int i = 0; row->choices[i] != NULL; i++) {
        if (strcasecmp(row->choices[i], text) == 0) {
            *ret_value = i;
            return 0;
        }
        size_t n = strlen(valid);
        (void)snprintf(valid + n, sizeof(valid) - n, "%s%s", i > 0 ? ", " : "", row->choices[i]);
    }
    return error_set(err, WEIR_EINVAL, "Invalid value %.40s for %s: write %s", text, row->name,
                     valid[0] != '\0' ? valid : "nothing");
}

static int parse_list(const struct topic_setting *row, char *text, int64_t *ret_value,
                      struct error *err)
{
    char *rest = NULL;
    *ret_value = 0;
    for (char *word = strtok_r(text, ",", &rest); word != NULL; word = strtok_r(NULL, ",", &rest)) {
        int64_t choice = 0;
        int rv = parse_choice(row, trimmed(word), &choice, err);
        if (rv != 0) {
            return rv;
        }
        *ret_value |= 1U << (unsigned)choice;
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
    *ret_value = ((int64_t)(ratio * RATIO_UNIT * 2) + 1) / 2;
    return 0;
}

static int parse_number(const struct topic_setting *row, const char *text, int64_t *ret_value,
                        struct error *err)
{
    char *end = NULL;
    long long max = row->type == TOPIC_TYPE_INT ? INT32_MAX : INT64_MAX;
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

static int parse(const struct topic_setting *row, const char *value, int64_t *ret_value,
                 struct error *err)
{
    char copy[VALUE_MAX];
    if (value == NULL || strlen(value) >= sizeof(copy)) {
        return error_set(err, WEIR_EINVAL, "The value for %s is %s", row->name,
                         value == NULL ? "missing" : "too long");
    }
    (void)snprintf(copy, sizeof(copy), "%s", value);
    char *text = trimmed(copy);
    switch (row->type) {
    case TOPIC_TYPE_BOOLEAN:
    case TOPIC_TYPE_STRING:
        return parse_choice(row, text, ret_value, err);
    case TOPIC_TYPE_LIST:
        return parse_list(row, text, ret_value, err);
    case TOPIC_TYPE_DOUBLE:
        return parse_ratio(row, text, ret_value, err);
    default:
        return parse_number(row, text, ret_value, err);
    }
}

int topic_settings_change(struct topic_settings *s, const struct topic_setting_change *change,
                          struct error *err)
{
    int id = topic_setting_find(change->name);
    int64_t value = 0;
    if (id < 0) {
        return error_set(err, WEIR_EINVAL, "Unknown topic setting %.80s", change->name);
    }
    const struct topic_setting *row = &topic_setting_table[id];
    if (change->operation == TOPIC_SETTING_RESET) {
        s->values[id] = row->initial;
        s->given &= ~(1U << (unsigned)id);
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
    if (change->operation == TOPIC_SETTING_APPEND) {
        value |= s->values[id];
    } else if (change->operation == TOPIC_SETTING_SUBTRACT) {
        value = s->values[id] & ~value;
    }
    if (value < row->min) {
        return error_set(err, WEIR_EINVAL, "%s can't be empty", row->name);
    }
    topic_setting_give(s, (unsigned)id, value);
    return 0;
}

/* --- Writing values --- */

/* The last choice first: Kafka's tools expect "compact,delete". */
static void write_list(const struct topic_setting *row, int64_t value, char *text)
{
    unsigned n = 0;
    while (row->choices[n] != NULL) {
        n++;
    }
    text[0] = '\0';
    while (n-- > 0) {
        size_t len = strlen(text);
        if (((uint64_t)value >> n & 1U) != 0) {
            (void)snprintf(text + len, TOPIC_SETTING_TEXT_MAX - len, "%s%s", len > 0 ? "," : "",
                           row->choices[n]);
        }
    }
}

const char *topic_setting_text(unsigned id, int64_t value, char ret_text[TOPIC_SETTING_TEXT_MAX])
{
    const struct topic_setting *row = &topic_setting_table[id];
    if (row->type == TOPIC_TYPE_LIST) {
        write_list(row, value, ret_text);
    } else if (row->choices != NULL) {
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%s", row->choices[value]);
    } else if (row->type == TOPIC_TYPE_DOUBLE) {
        (void)snprintf(ret_text, TOPIC_SETTING_TEXT_MAX, "%g", (double)value / RATIO_UNIT);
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
