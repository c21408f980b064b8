#include "nodes/broker/topics/names.h"

#include <string.h>

#include "config/records_only.h"
#include "nodes/broker/topics/settings.h"
#include "proto/event_topics.h"

#define FORMS(name) name, name "+", name "+ "

static const struct {
    const char *name, *alias;
    const char *invalid; /* stands for the alias when a client of Kafka writes that itself */
} aliases[] = {
    {FORMS(CONFIG_TOPIC_META)}, {FORMS(CONFIG_TOPIC_GROUPS)},   {FORMS(CONFIG_TOPIC_SNAPSHOTS)},
    {FORMS(EVENT_TOPIC_CHAT)},  {FORMS(EVENT_TOPIC_LIFECYCLE)}, {FORMS(EVENT_TOPIC_LEDGER)},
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
    for (size_t i = 0; i < N_ALIASES; i++) {
        if (strcmp(stored, aliases[i].invalid) == 0) {
            return aliases[i].alias;
        }
    }
    const char *name = topic_name_of_alias(stored);
    return name != NULL ? name : stored;
}

const char *topic_stored_name(enum topic_names names, const char *name)
{
    for (size_t i = 0; names == NAMES_OF_RECORDS && i < N_ALIASES; i++) {
        if (strcmp(name, aliases[i].alias) == 0) {
            return aliases[i].invalid;
        }
    }
    const char *alias = names == NAMES_OF_RECORDS ? topic_alias_of(name) : NULL;
    return alias != NULL ? alias : name;
}
