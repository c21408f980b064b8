/* The topics of a cluster, for a comparison: a JSON object by the names that Kafka's clients see.
 *
 *   partitions  their number; absent if the cluster does not list the topic
 *   settings    all values in effect, as texts
 *   explicit    those that are set. In Weir: on the topic. In Kafka: anywhere, as MirrorMaker sees
 *               it
 *   error       Kafka's code, if the topic can't be described
 */
#ifndef CLIENTS_CLI_TOPIC_INVENTORY_H
#define CLIENTS_CLI_TOPIC_INVENTORY_H

#include "clients/cli/kafka/remote.h"
#include "clients/cli/topic/topic.h"

#define INVENTORY_WORDS_MAX 256

struct word_list {
    const char *at[INVENTORY_WORDS_MAX];
    unsigned n;
};

/* Patterns of fnmatch. Without `wanted`: all but the internal topics of Kafka and MirrorMaker. */
struct topic_filter {
    struct word_list wanted, excluded;
};

bool word_list_matches(const struct word_list *patterns, const char *name);

/* Both fill the empty object `topics`. On failure, the reason of the first is on stderr. */
enum cli_exit inventory_of_weir(struct ask *ask, const struct topic_filter *filter, json_t *topics);
/* Kafka does not list topics that its user may not see. So this also asks for those of `weir`. */
int inventory_of_kafka(struct kafka_remote *remote, const struct topic_filter *filter, json_t *weir,
                       json_t *topics, struct error *err);

#endif
