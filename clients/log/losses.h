/* Consumers that meet records which every replica has lost. By default they keep trying. Not part
 * of the library's interface. */
#ifndef CLIENTS_LOG_LOSSES_H
#define CLIENTS_LOG_LOSSES_H

#include "clients/log/weir_log.h"

/* Call either before the loop runs again. With the first, the consumer fails with WEIR_ECORRUPT,
 * also if the whole partition waits for the operator. With the second, it continues behind them. */
void consumer_fail_at_losses(struct weir_consumer *c);
void consumer_skip_losses(struct weir_consumer *c);

/* In the callback `failed`. False: the failure has another cause. *ret_end is the offset behind the
 * lost records; 0: the whole partition waits. */
bool consumer_has_met_loss(struct weir_consumer *c, int64_t *ret_end);

/* True if the partition is known to have one replica. */
bool client_has_one_replica(struct weir_client *client, const char *topic, uint32_t partition);

#endif
