/* Compares two inventories (inventory.h) in what decides which records a topic takes and keeps. */
#ifndef CLIENTS_CLI_TOPIC_DIFFERENCES_H
#define CLIENTS_CLI_TOPIC_DIFFERENCES_H

#include "clients/cli/topic/inventory.h"

struct comparison {
    json_t *kafka, *weir;
    json_t *defaults; /* Weir's */
    const struct topic_filter *filter;
    const struct word_list *ignored; /* settings */
    /* The result. A finding has a kind ("differs", "unknown" or "note"), a topic and a text. One
     * about a value also has the setting, and its texts for kafka and weir. */
    json_t *findings;
    unsigned n_topics, n_different, n_unknown;
};

bool differences_cover(const char *setting);
void differences_find(struct comparison *c);

#endif
