/* What a node asks of its client while the log is slow. Not part of the installed client. */
#ifndef CLIENTS_LOG_OVERLOAD_H
#define CLIENTS_LOG_OVERLOAD_H

#include "clients/log/weir_log.h"

/* Records of this topic may exceed inflight_bytes_max by a quarter, so a backlog of other topics
 * never keeps them out. One topic at most; its name is borrowed. */
void producer_prefer_topic(struct weir_client *client, const char *topic);

/* Right after weir_offsets: the request ends with WEIR_ETIMEOUT at this time of env_now_ns, at the
 * latest. */
void offsets_set_deadline(struct weir_offsets_req *req, uint64_t deadline_ns);

#endif
