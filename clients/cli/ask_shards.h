/* Selects the shards of a node that a request goes to (config/shard.h), and merges their answers. */
#ifndef CLIENTS_CLI_ASK_SHARDS_H
#define CLIENTS_CLI_ASK_SHARDS_H

#include <stdbool.h>

#include "proto/messages.h"

/* True: the request goes to all shards; else *ret_shard is the one. `groups_partitions`: partitions
 * of topic `groups`. */
bool ask_is_for_all(enum message_type type, const ProtobufCMessage *question, uint32_t n_shards,
                    uint32_t groups_partitions, uint32_t *ret_shard);
/* Merges another shard's answer into the first, and frees it. WEIR_ENOMEM: `first` is unchanged. */
int ask_merge(ProtobufCMessage *first, ProtobufCMessage *other);
/* After the last merge: sorts the replicas as a single shard would list them. */
void ask_merged(ProtobufCMessage *first, uint32_t n_shards);
/* Appends the next page of a status, and frees it. WEIR_ENOMEM. */
int ask_add_page(ProtobufCMessage *first, ProtobufCMessage *page);

#endif
