/* The settings of a topic, by Kafka's names. A value is a number: a choice counts from 0, and a
 * ratio is in millionths. Pure; any thread. */
#ifndef NODES_BROKER_TOPICS_SETTINGS_H
#define NODES_BROKER_TOPICS_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

#define TOPIC_NAME_MAX         250 /* with the final zero */
#define TOPIC_ID_SIZE          16
#define TOPIC_PARTITIONS_MAX   1024
#define TOPIC_SETTING_TEXT_MAX 32
#define TOPIC_MS_MAX           3155760000000ULL /* a hundred years; more means never */
#define TOPIC_OWN_PREFIX       "weir."

/* Those with an effect. The rows of topic_setting_table that follow are only stored. */
enum topic_setting_id {
    TOPIC_CLEANUP_POLICY, /* bits of enum topic_cleanup */
    TOPIC_RETENTION_MS,
    TOPIC_RETENTION_BYTES,
    TOPIC_DELETE_RETENTION_MS,
    TOPIC_MIN_COMPACTION_LAG_MS,
    TOPIC_MAX_COMPACTION_LAG_MS,
    TOPIC_SEGMENT_MS,
    TOPIC_TIMESTAMP_TYPE, /* enum topic_timestamps */
    TOPIC_TIMESTAMP_BEFORE_MAX_MS,
    TOPIC_TIMESTAMP_AFTER_MAX_MS,
    TOPIC_MAX_MESSAGE_BYTES,
    TOPIC_SETTINGS_IN_EFFECT,
    TOPIC_SETTINGS = 28,
};

enum topic_cleanup { TOPIC_CLEANUP_DELETE = 1, TOPIC_CLEANUP_COMPACT = 2 };
enum topic_timestamps { TOPIC_CREATE_TIME, TOPIC_LOG_APPEND_TIME };

/* Kafka's numbers, as in DescribeConfigs. */
enum topic_setting_type {
    TOPIC_TYPE_BOOLEAN = 1,
    TOPIC_TYPE_STRING = 2,
    TOPIC_TYPE_INT = 3,
    TOPIC_TYPE_LONG = 5,
    TOPIC_TYPE_DOUBLE = 6,
    TOPIC_TYPE_LIST = 7,
};

struct topic_setting {
    const char *name;
    enum topic_setting_type type;
    int64_t initial, min;
    const char *const *choices; /* of a boolean, a string or a list; ends with NULL */
    const char *help;           /* NULL: it has no effect */
};
extern const struct topic_setting topic_setting_table[TOPIC_SETTINGS];

struct topic_settings {
    int64_t values[TOPIC_SETTINGS];
    uint32_t given; /* a bit for each one that is not a default */
};

/* Kafka's numbers, as in IncrementalAlterConfigs. */
enum topic_setting_operation {
    TOPIC_SETTING_SET,
    TOPIC_SETTING_RESET,
    TOPIC_SETTING_APPEND,   /* to a list */
    TOPIC_SETTING_SUBTRACT, /* from a list */
};
struct topic_setting_change {
    const char *name, *value; /* the value of a reset is ignored */
    enum topic_setting_operation operation;
};

/* All defaults. */
void topic_settings_init(struct topic_settings *s);
/* -1: unknown. */
int topic_setting_find(const char *name);
bool topic_setting_is_given(const struct topic_settings *s, unsigned id);
void topic_setting_give(struct topic_settings *s, unsigned id, int64_t value);
/* WEIR_EINVAL: the text names the setting and its valid values. */
int topic_settings_change(struct topic_settings *s, const struct topic_setting_change *change,
                          struct error *err);
/* Returns ret_text. */
const char *topic_setting_text(unsigned id, int64_t value, char ret_text[TOPIC_SETTING_TEXT_MAX]);

/* 1 to 249 of a-z A-Z 0-9 . _ -, but not "." or "..". WEIR_EINVAL. */
int topic_name_check(const char *name, struct error *err);

#endif
