#include "clients/cli/topic/differences.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "clients/cli/admin.h"
#include "net/json/grow.h"

#define POLICY               "cleanup.policy"
#define PARTITIONS           "partitions"
#define TIMESTAMP_DIFFERENCE "message.timestamp.difference.max.ms"

enum relation { SAME_POLICY, SAME_TEXT, SAME_LIMIT, NO_LOWER_LIMIT };

static const struct rule {
    const char *name;
    enum relation relation;
    const char *policy;      /* it only matters with this one; NULL: always */
    const char *former_name; /* before Kafka 3.6 */
    bool is_optional;        /* older brokers lack it */
} rules[] = {
    {POLICY, .relation = SAME_POLICY},
    {"retention.ms", SAME_LIMIT, .policy = "delete"},
    {"retention.bytes", SAME_LIMIT, .policy = "delete"},
    {"delete.retention.ms", SAME_LIMIT, .policy = "compact"},
    {"min.compaction.lag.ms", SAME_LIMIT, .policy = "compact"},
    {"max.compaction.lag.ms", SAME_LIMIT, .policy = "compact", .is_optional = true},
    {"message.timestamp.type", .relation = SAME_TEXT},
    {"message.timestamp.before.max.ms", NO_LOWER_LIMIT, .former_name = TIMESTAMP_DIFFERENCE},
    {"message.timestamp.after.max.ms", NO_LOWER_LIMIT, .former_name = TIMESTAMP_DIFFERENCE},
    {"max.message.bytes", .relation = NO_LOWER_LIMIT},
};
#define N_RULES (sizeof(rules) / sizeof(rules[0]))

bool differences_cover(const char *setting)
{
    for (size_t i = 0; i < N_RULES; i++) {
        if (strcmp(rules[i].name, setting) == 0) {
            return true;
        }
    }
    return strcmp(setting, PARTITIONS) == 0;
}

/* --- Values --- */

static const char *value_of(const json_t *topic, const char *name)
{
    return json_string_value(json_object_get(json_object_get(topic, "settings"), name));
}

static bool is_explicit(const json_t *topic, const char *name)
{
    return json_object_get(json_object_get(topic, "explicit"), name) != NULL;
}

static bool has_policy(const char *list, const char *policy)
{
    return list != NULL && strcasestr(list, policy) != NULL;
}

/* INT64_MAX: unlimited. -1: it is no number. */
static int64_t limit_of(const char *text)
{
    char *end = NULL;
    long long value = strtoll(text, &end, 10);
    if (end == text || *end != '\0') {
        return -1;
    }
    return value < 0 ? INT64_MAX : value;
}

static bool holds(enum relation relation, const char *kafka, const char *weir)
{
    switch (relation) {
    case SAME_POLICY:
        return has_policy(kafka, "delete") == has_policy(weir, "delete") &&
               has_policy(kafka, "compact") == has_policy(weir, "compact");
    case SAME_LIMIT:
        return limit_of(kafka) == limit_of(weir);
    case NO_LOWER_LIMIT:
        return limit_of(kafka) >= 0 && limit_of(kafka) <= limit_of(weir);
    default:
        return strcmp(kafka, weir) == 0;
    }
}

/* --- Findings --- */

enum kind { DIFFERS, UNKNOWN, NOTE };

/* Takes `text`. The result is borrowed, and NULL without memory. */
static json_t *report(struct comparison *c, enum kind kind, const char *topic, json_t *text)
{
    static const char *const kinds[] = {"differs", "unknown", "note"};
    json_t *finding =
        json_pack("{s:s, s:s, s:o}", "kind", kinds[kind], "topic", topic, "text", text);
    c->n_different += kind == DIFFERS;
    c->n_unknown += kind == UNKNOWN;
    c->findings = json_with_element(c->findings, finding);
    return c->findings != NULL ? finding : NULL;
}

static void report_values(struct comparison *c, const char *topic, const char *setting,
                          const char *kafka, const char *weir, bool is_default)
{
    json_t *text = json_sprintf("%s is %s in Kafka%s, but %s in Weir", setting, kafka,
                                is_default ? " (its default)" : "", weir);
    json_t *finding =
        report(c, word_list_matches(c->ignored, setting) ? NOTE : DIFFERS, topic, text);
    json_t *values = json_pack("{s:s, s:s, s:s}", "setting", setting, "kafka", kafka, "weir", weir);
    c->findings = json_unless_failed(c->findings, json_object_update_new(finding, values));
}

static void compare_setting(struct comparison *c, const char *topic, const struct rule *rule)
{
    const json_t *old = json_object_get(c->kafka, topic), *copy = json_object_get(c->weir, topic);
    const char *old_name = rule->name;
    if (value_of(old, old_name) == NULL && rule->former_name != NULL) {
        old_name = rule->former_name;
    }
    const char *kafka = value_of(old, old_name), *weir = value_of(copy, rule->name);
    if (rule->policy != NULL && !has_policy(value_of(old, POLICY), rule->policy)) {
        return;
    }
    if (kafka == NULL || weir == NULL) {
        if (!rule->is_optional && !word_list_matches(c->ignored, rule->name)) {
            report(c, UNKNOWN, topic,
                   json_sprintf("%s does not report %s", kafka == NULL ? "Kafka" : "Weir",
                                rule->name));
        }
        return;
    }
    bool is_default = !is_explicit(old, old_name);
    const char *fallback = json_string_value(json_object_get(c->defaults, rule->name));
    if (!holds(rule->relation, kafka, weir)) {
        report_values(c, topic, rule->name, kafka, weir, is_default);
    } else if (is_default && is_explicit(copy, rule->name) &&
               (fallback == NULL || !holds(rule->relation, kafka, fallback))) {
        report(
            c, NOTE, topic,
            json_sprintf("a running MirrorMaker resets %s: run `weir topic defaults --set %s=%s`",
                         rule->name, rule->name, kafka));
    }
}

static void compare_partitions(struct comparison *c, const char *topic)
{
    char kafka[24], weir[24];
    (void)snprintf(kafka, sizeof(kafka), "%lld",
                   admin_number(json_object_get(c->kafka, topic), PARTITIONS));
    (void)snprintf(weir, sizeof(weir), "%lld",
                   admin_number(json_object_get(c->weir, topic), PARTITIONS));
    if (strcmp(kafka, weir) != 0) {
        report_values(c, topic, PARTITIONS, kafka, weir, false);
    }
}

static bool is_listed(const json_t *topic)
{
    return json_object_get(topic, PARTITIONS) != NULL;
}

static void compare_topic(struct comparison *c, const char *topic, const json_t *old)
{
    json_int_t error = admin_number(old, "error");
    if (!is_listed(old) && error == KAFKA_UNKNOWN_TOPIC_OR_PARTITION) {
        report(c, NOTE, topic, json_string("only Weir has this topic"));
        return;
    }
    c->n_topics++;
    if (json_object_get(c->weir, topic) == NULL) {
        report(c, DIFFERS, topic, json_string("Weir lacks this topic"));
    } else if (!is_listed(old) || error == KAFKA_TOPIC_AUTHORIZATION_FAILED) {
        report(c, UNKNOWN, topic,
               json_string("Kafka's user needs the rights Describe and DescribeConfigs"));
    } else if (error != KAFKA_NONE) {
        report(c, UNKNOWN, topic, json_sprintf("Kafka responds with error %lld", error));
    } else {
        compare_partitions(c, topic);
        for (size_t i = 0; i < N_RULES; i++) {
            compare_setting(c, topic, &rules[i]);
        }
    }
}

/* A comparison of nothing must not look like success. */
static void require_match(struct comparison *c, const char *pattern)
{
    for (void *it = json_object_iter(c->kafka); it != NULL;
         it = json_object_iter_next(c->kafka, it)) {
        if (is_listed(json_object_iter_value(it)) &&
            fnmatch(pattern, json_object_iter_key(it), 0) == 0) {
            return;
        }
    }
    report(c, UNKNOWN, pattern,
           json_string("Kafka lists no such topic: check the pattern and the user's rights"));
}

void differences_find(struct comparison *c)
{
    const struct word_list *wanted = &c->filter->wanted;
    for (void *it = json_object_iter(c->kafka); it != NULL;
         it = json_object_iter_next(c->kafka, it)) {
        compare_topic(c, json_object_iter_key(it), json_object_iter_value(it));
    }
    for (unsigned i = 0; i < wanted->n; i++) {
        require_match(c, wanted->at[i]);
    }
    if (wanted->n == 0) {
        require_match(c, "*");
    }
}
