/* The records of one batch are stored together or not at all. Of two batches, the first can time
 * out while the second is stored. Not part of the installed client. */
#ifndef CLIENTS_LOG_TOGETHER_H
#define CLIENTS_LOG_TOGETHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct weir_client;

/* True when a record with so many bytes of key and value, if it is produced now, joins the batch of
 * the partition's last record. */
bool together_with_last(struct weir_client *client, const char *topic, uint32_t partition,
                        size_t bytes);

#endif
