#include "nodes/broker/topics/defaults.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/broker/cluster/cluster.h"
#include "proto/allocator.h"
#include "proto/messages.h"

#define VERSION   1
#define MINUTE_MS 60000
#define HOUR_MS   3600000

/* --- Inheriting --- */

struct topic_settings topic_settings_inherit(const struct topic_settings *own,
                                             const struct topic_settings *defaults)
{
    struct topic_settings all;
    if (own != NULL) {
        all = *own;
    } else {
        topic_settings_init(&all);
    }
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        if (topic_setting_is_given(defaults, id) && !topic_setting_is_given(&all, id)) {
            topic_setting_give(&all, id, defaults->values[id]);
            all.inherited |= UINT64_C(1) << id;
        }
    }
    if (topic_setting_is_inherited(&all, TOPIC_COMPRESSION_TYPE)) {
        all.converts = true;
    }
    return all;
}

struct topic_settings topic_settings_own(const struct topic_settings *all)
{
    struct topic_settings own = *all;
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        if (topic_setting_is_inherited(all, id)) {
            topic_setting_reset(&own, id);
        }
    }
    if (topic_setting_is_inherited(all, TOPIC_COMPRESSION_TYPE)) {
        own.converts = false;
    }
    return own;
}

bool topic_defaults_equal(const struct topic_settings *a, const struct topic_settings *b)
{
    for (unsigned id = 0; id < TOPIC_SETTINGS; id++) {
        if (topic_setting_is_given(a, id) && a->values[id] != b->values[id]) {
            return false;
        }
    }
    return a->given == b->given;
}

/* --- Changing --- */

static const struct other_unit {
    const char *name;
    int id;
    int64_t unit_ms;
} other_units[] = {
    {"log.retention.hours", TOPIC_RETENTION_MS, HOUR_MS},
    {"log.retention.minutes", TOPIC_RETENTION_MS, MINUTE_MS},
    {"log.roll.hours", TOPIC_SEGMENT_MS, HOUR_MS},
    {"log.roll.jitter.hours", TOPIC_SEGMENT_JITTER_MS, HOUR_MS},
};

static const struct other_unit *other_unit_named(const char *name)
{
    for (size_t i = 0; i < sizeof(other_units) / sizeof(other_units[0]); i++) {
        if (strcmp(other_units[i].name, name) == 0) {
            return &other_units[i];
        }
    }
    return NULL;
}

int topic_default_find(const char *broker_name)
{
    for (int id = 0; id < TOPIC_SETTINGS; id++) {
        const char *name = topic_setting_table[id].broker_name;
        if (name != NULL && strcmp(name, broker_name) == 0) {
            return id;
        }
    }
    const struct other_unit *unit = other_unit_named(broker_name);
    return unit != NULL ? unit->id : -1;
}

static int set_in_unit(struct topic_settings *defaults, const struct other_unit *unit,
                       const char *text, struct error *err)
{
    char *end = NULL;
    long long min = topic_setting_table[unit->id].min, count = strtoll(text, &end, 10);
    if (end == text || end[strspn(end, " ")] != '\0' || count < min || count > INT32_MAX) {
        return error_set(err, WEIR_EINVAL,
                         "Invalid value %.40s for %s: write a whole number from %lld to %d", text,
                         unit->name, min, INT32_MAX);
    }
    topic_setting_give(defaults, (unsigned)unit->id, count < 0 ? -1 : count * unit->unit_ms);
    return 0;
}

int topic_defaults_change(struct topic_settings *defaults,
                          const struct topic_setting_change *change, struct error *err)
{
    const struct other_unit *unit = other_unit_named(change->name);
    if (unit != NULL && change->operation == TOPIC_SETTING_SET) {
        return set_in_unit(defaults, unit, change->value, err);
    }
    int id = topic_default_find(change->name);
    if (id < 0) {
        id = topic_setting_find(change->name);
    }
    if (id < 0 || topic_setting_table[id].broker_name == NULL) {
        return error_set(err, WEIR_EINVAL, "%.80s is no setting with a default for all topics",
                         change->name);
    }
    struct topic_setting_change renamed = *change;
    renamed.name = topic_setting_table[id].name;
    return topic_settings_change(defaults, &renamed, err);
}

/* --- The record --- */

bool topic_defaults_fold(struct cluster *c, const uint8_t *value, size_t len)
{
    ProtobufCAllocator allocator = allocator_noting_failure(&c->lacked_memory);
    Weir__MetaTopicDefaults *m = weir__meta_topic_defaults__unpack(&allocator, len, value);
    bool good = m != NULL && m->version == VERSION;
    if (good) {
        settings_from_message(&c->created.defaults, m->settings, m->n_settings);
        c->created.changes++;
    }
    weir__meta_topic_defaults__free_unpacked(m, &allocator);
    return good;
}

void topic_defaults_put(struct cluster_record *r, const struct topic_settings *defaults)
{
    Weir__MetaTopicDefaults m = WEIR__META_TOPIC_DEFAULTS__INIT;
    struct settings_message settings;
    m.version = VERSION;
    m.n_settings = settings_to_message(defaults, true, &settings);
    m.settings = settings.list;
    bytes_reset(&r->key);
    bytes_reset(&r->value);
    bytes_printf(&r->key, TOPIC_DEFAULTS_KEY);
    message_pack(&r->value, &m.base);
}
