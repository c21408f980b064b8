/* What a backup needs of the client beyond weir_log.h. Not part of the library's interface. */
#ifndef CLIENTS_LOG_COPYING_H
#define CLIENTS_LOG_COPYING_H

#include "clients/log/link.h"
#include "clients/log/weir_log.h"
#include "log/records/entry.h"

/* The consumer passes whole entries to `cb` instead of calling `records`, also those without a
 * record, markers and uncommitted ones. The first one may begin below its offset. Call it before
 * the loop runs again. */
typedef void (*consumer_batch_cb)(void *data, struct weir_consumer *c, const uint8_t *batch,
                                  const struct entry_info *info);
void consumer_pass_batches(struct weir_consumer *c, consumer_batch_cb cb);
/* After that: it also gets deleted records, while the leader has them on disk. */
void consumer_pass_deleted(struct weir_consumer *c);

/* A linearizable weir_offsets that counts uncommitted records. The other members are those of
 * BrokerOffsetsRequest and BrokerOffsets. */
struct copying_offsets {
    struct weir_offsets_req req;
    unsigned pause, hold;
    int64_t hold_from;
    /* Out */
    bool has_transactions;
    uint64_t term, progress;
    int64_t tombstones_ms;
};
int client_copying_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                           struct copying_offsets *offsets, weir_offsets_cb cb);

/* The connected broker that has sent something last, for requests of one's own; NULL: none. Valid
 * until the loop runs again, or until a request on it completes. */
struct broker_link *client_any_link(const struct weir_client *client);

/* Frees the topics that the client has found deleted or missing, so that their names don't count
 * towards its limit. Does nothing while weir_offsets is pending. Never call it from a callback. */
void client_drop_deleted_topics(struct weir_client *client);

#endif
