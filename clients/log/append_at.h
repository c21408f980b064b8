/* Appends a batch to a topic of events (proto/event_topics.h) if the partition ends at the batch's
 * base offset. So of several writers, one stores each offset. Not part of the library's interface.
 * The client's loop. */
#ifndef CLIENTS_LOG_APPEND_AT_H
#define CLIENTS_LOG_APPEND_AT_H

#include "clients/log/link.h"
#include "clients/log/weir_log.h"

struct append_at;
/* 0: stored. WEIR_EFENCED: the partition ends elsewhere. After any other error it may be stored. */
typedef void (*append_at_cb)(struct append_at *req, int status);

/* Zeroed before its first use. */
struct append_at {
    void *data;
    append_at_cb cb;
    struct client_topic *topic;
    struct broker_request request; /* for broker_request_cancel */
};

/* One attempt, at the leader. The batch is copied. WEIR_EUNAVAILABLE (no leader is known) and the
 * errors of broker_link_request: cb does not run. */
int append_at_start(struct weir_client *client, const char *topic, uint32_t partition,
                    const struct bytes *batch, struct append_at *req, append_at_cb cb);

#endif
