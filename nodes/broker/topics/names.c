#include "nodes/broker/topics/names.h"

#include <string.h>

#include "config/records_only.h"
#include "nodes/broker/topics/settings.h"
#include "proto/event_topics.h"

static const struct {
    const char *name, *alias;
} aliases[] = {
    {CONFIG_TOPIC_META, CONFIG_TOPIC_META "+"},
    {CONFIG_TOPIC_GROUPS, CONFIG_TOPIC_GROUPS "+"},
    {CONFIG_TOPIC_SNAPSHOTS, CONFIG_TOPIC_SNAPSHOTS "+"},
    {EVENT_TOPIC_CHAT, EVENT_TOPIC_CHAT "+"},
    {EVENT_TOPIC_LIFECYCLE, EVENT_TOPIC_LIFECYCLE "+"},
    {EVENT_TOPIC_LEDGER, EVENT_TOPIC_LEDGER "+"},
};
#define N_ALIASES (sizeof(aliases) / sizeof(aliases[0]))

enum topic_names topic_names_of(const struct config *config)
{
    return config_is_records_only(config) ? NAMES_OF_RECORDS : NAMES_OF_SITE;
}

bool topic_name_is_hidden(enum topic_names names, const char *name)
{
    if (names == NAMES_OF_RECORDS) {
        return topic_alias_of(name) != NULL;
    }
    return strcmp(name, CONFIG_TOPIC_META) == 0 || strcmp(name, CONFIG_TOPIC_GROUPS) == 0 ||
           strcmp(name, CONFIG_TOPIC_PRIVATE) == 0 || strcmp(name, CONFIG_TOPIC_SNAPSHOTS) == 0 ||
           strcmp(name, "accounts") == 0;
}

bool topic_name_is_own(enum topic_names names, const char *name)
{
    if (names == NAMES_OF_RECORDS) {
        return topic_name_is_hidden(names, name);
    }
    return topic_name_is_hidden(names, name) || strcmp(name, "chat") == 0 ||
           strcmp(name, "lifecycle") == 0 || strcmp(name, "ledger") == 0 ||
           strncmp(name, TOPIC_OWN_PREFIX, strlen(TOPIC_OWN_PREFIX)) == 0 ||
           topic_name_of_alias(name) != NULL;
}

const char *topic_alias_of(const char *name)
{
    for (size_t i = 0; i < N_ALIASES; i++) {
        if (strcmp(name, aliases[i].name) == 0) {
            return aliases[i].alias;
        }
    }
    return NULL;
}

const char *topic_name_of_alias(const char *alias)
{
    for (size_t i = 0; i < N_ALIASES; i++) {
        if (strcmp(alias, aliases[i].alias) == 0) {
            return aliases[i].name;
        }
    }
    return NULL;
}

const char *topic_public_name(const char *stored)
{
    const char *name = topic_name_of_alias(stored);
    return name != NULL ? name : stored;
}

const char *topic_stored_name(enum topic_names names, const char *name)
{
    const char *alias = names == NAMES_OF_RECORDS ? topic_alias_of(name) : NULL;
    return alias != NULL ? alias : name;
}
