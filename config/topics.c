/* Weir's own topics, which are added to a configuration that does not name all of them. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "config/records_only.h"
#include "config/table.h"

/* Topics that Weir itself uses, and the partitions they get in a new cluster. */
static const struct config_own_topic {
    const char *name;
    uint32_t partitions;
    bool compact;
} own_topics[] = {
    {"chat", 8, false},
    {"lifecycle", 8, false},
    {"ledger", 4, false},
    {"accounts", 1, false},
    {CONFIG_TOPIC_META, 1, true},
    {CONFIG_TOPIC_GROUPS, 4, true},
    {CONFIG_TOPIC_PRIVATE, 1, true},
    {CONFIG_TOPIC_SNAPSHOTS, 2, false},
};
#define N_OWN (sizeof(own_topics) / sizeof(own_topics[0]))
static_assert(CONFIG_LINES_MAX + N_OWN <= CONFIG_TOPICS_MAX, "they always fit");

const struct config_topic *config_topic_named(const struct config *config, const char *name)
{
    for (uint32_t i = 0; i < config->n_topics; i++) {
        if (strcmp(config->topics[i].name, name) == 0) {
            return &config->topics[i];
        }
    }
    return NULL;
}

bool config_is_late_topic(const char *name)
{
    return strcmp(name, CONFIG_TOPIC_PRIVATE) == 0 || strcmp(name, CONFIG_TOPIC_SNAPSHOTS) == 0;
}

bool config_is_trimmed(const char *name)
{
    return strcmp(name, "chat") == 0 || strcmp(name, "lifecycle") == 0 ||
           strcmp(name, "accounts") == 0;
}

uint64_t config_retain_ms_min(const struct config *config)
{
    uint64_t shortest_ms = CONFIG_RETAIN_MS;
    for (const struct config_topic *t = config->topics; t < config->topics + config->n_topics;
         t++) {
        if (config_is_trimmed(t->name) && t->retain_ms != 0 && t->retain_ms < shortest_ms) {
            shortest_ms = t->retain_ms;
        }
    }
    return shortest_ms;
}

static void add(struct config *config, const struct config_own_topic *own)
{
    if (config_topic_named(config, own->name) != NULL) {
        return;
    }
    struct config_topic *topic = &config->topics[config->n_topics++];
    *topic = (struct config_topic){
        .partitions = own->partitions, .compact = own->compact, .implicit = true};
    (void)snprintf(topic->name, sizeof(topic->name), "%s", own->name);
}

void config_add_own_topics(struct config *config)
{
    for (size_t i = 0; i < N_OWN; i++) {
        add(config, &own_topics[i]);
    }
}

bool config_is_site_topic(const char *name)
{
    for (size_t i = 0; i < N_OWN; i++) {
        if (strcmp(name, own_topics[i].name) == 0) {
            return strcmp(name, CONFIG_TOPIC_META) != 0 && strcmp(name, CONFIG_TOPIC_GROUPS) != 0;
        }
    }
    return false;
}

bool config_is_records_only(const struct config *config)
{
    if (config->log_own_topics != 0) {
        return false;
    }
    for (size_t i = 0; i < N_OWN; i++) {
        const char *name = own_topics[i].name;
        if (config_is_site_topic(name) && config_topic_named(config, name) != NULL) {
            return false;
        }
    }
    return true;
}

/* Consumer groups and named producers always need their topic. */
void config_set_topics(struct config *config)
{
    bool has_lines = config->n_topics > 0;
    for (size_t i = 0; i < N_OWN; i++) {
        const char *name = own_topics[i].name;
        bool is_wanted = config->log_own_topics != 0 || !config_is_site_topic(name);
        if ((is_wanted && !has_lines) || strcmp(name, CONFIG_TOPIC_GROUPS) == 0) {
            add(config, &own_topics[i]);
        }
    }
}
