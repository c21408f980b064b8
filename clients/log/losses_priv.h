/* What a consumer knows of lost records. Shared by consumer.c and losses.c. */
#ifndef CLIENTS_LOG_LOSSES_PRIV_H
#define CLIENTS_LOG_LOSSES_PRIV_H

#include "clients/log/weir_log.h"

struct consumer_loss {
    enum { AT_LOSS_RETRY, AT_LOSS_FAIL, AT_LOSS_SKIP } policy;
    int64_t offset, end;
    uint32_t reporters; /* a bit for each of the partition's replicas */
    bool is_certain;
};
struct consumer_loss *consumer_loss_of(struct weir_consumer *c);

#endif
