/* The settings of a topic, by Kafka's names. A value is a number: a choice counts from 0, and a
 * ratio is in millionths. Only the lists of replicas are texts. Pure; any thread. */
#ifndef NODES_BROKER_TOPICS_SETTINGS_H
#define NODES_BROKER_TOPICS_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

#define TOPIC_NAME_MAX          250 /* with the final zero */
#define TOPIC_BATCH_BYTES_MAX   (16U << 20)
#define TOPIC_SEGMENT_BYTES_MIN (1U << 20)
#define TOPIC_RATIO_UNIT        1000000
#define TOPIC_ID_SIZE           16
#define TOPIC_PARTITIONS_MAX    1024
#define TOPIC_SETTING_TEXT_MAX  256
#define TOPIC_MS_MAX            3155760000000ULL /* a hundred years; more means never */
#define TOPIC_OWN_PREFIX        "weir."

/* The rows of topic_setting_table that code names. Further ones follow. */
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
    TOPIC_COMPRESSION_TYPE, /* 0: the producer's; else enum batch_codec plus 1 */
    TOPIC_GZIP_LEVEL,
    TOPIC_LZ4_LEVEL,
    TOPIC_ZSTD_LEVEL,
    TOPIC_DIRTY_RATIO,
    TOPIC_MIN_INSYNC_REPLICAS,
    TOPIC_SEGMENT_BYTES,
    TOPIC_SEGMENT_JITTER_MS,
    TOPIC_UNCLEAN_ELECTION,
    TOPIC_REMOTE_STORAGE,
    TOPIC_LEADER_THROTTLED,
    TOPIC_FOLLOWER_THROTTLED,
    TOPIC_SETTINGS = 34,
};

enum topic_cleanup {
    TOPIC_CLEANUP_DELETE = 1,
    TOPIC_CLEANUP_COMPACT = 2,
    TOPIC_CLEANUP_DELETE_FIRST = 4, /* the order of both in the text, which tools compare */
};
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
    const char *help;
    const char *broker_name; /* of its default in Kafka; NULL: none */
    int64_t max;             /* 0: that of its type */
    bool needs_level_2;      /* 0.3 does not know it */
};
extern const struct topic_setting topic_setting_table[TOPIC_SETTINGS];

struct topic_settings {
    int64_t values[TOPIC_SETTINGS];
    char throttled[2][TOPIC_SETTING_TEXT_MAX]; /* from TOPIC_LEADER_THROTTLED on */
    uint64_t given;                            /* a bit for each one that is not built in */
    uint64_t inherited;                        /* those of `given` that are from defaults.h */
    bool converts; /* compression.type was set at level 2; otherwise it has no effect */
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
bool topic_setting_is_inherited(const struct topic_settings *s, unsigned id);
void topic_setting_give(struct topic_settings *s, unsigned id, int64_t value);
void topic_setting_reset(struct topic_settings *s, unsigned id);
/* Kafka 4 has removed it, but topics from older clusters have it. It has no row. */
bool topic_setting_is_obsolete(const char *name);
/* WEIR_EINVAL: the text names the setting and its valid values. */
int topic_settings_change(struct topic_settings *s, const struct topic_setting_change *change,
                          struct error *err);
/* Returns ret_text. With NULL for `s`: the default. */
const char *topic_setting_text(const struct topic_settings *s, unsigned id,
                               char ret_text[TOPIC_SETTING_TEXT_MAX]);

/* 1 to 249 of a-z A-Z 0-9 . _ -, but not "." or "..". WEIR_EINVAL. */
int topic_name_check(const char *name, struct error *err);

#endif
