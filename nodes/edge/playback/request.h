/* A player's request with a report. Nodes and relays check it and answer it alike. Loop thread. */
#ifndef NODES_EDGE_PLAYBACK_REQUEST_H
#define NODES_EDGE_PLAYBACK_REQUEST_H

#include "net/http.h"
#include "nodes/edge/playback/quota.h"

#define PLAYBACK_PATH "/api/playback"

enum playback_result {
    PLAYBACK_COUNTED,
    PLAYBACK_IGNORED,
    PLAYBACK_LIMITED,
    PLAYBACK_MALFORMED,
    PLAYBACK_SUMMED,
};
/* For the metric of reports. */
void playback_count_result(enum playback_result result, int64_t n_reports);

/* For the quota. `peer` is as of http_peer. */
uint32_t playback_address_hash(const char *peer);

/* False for both: the request is refused, and counted. */
bool playback_request_read(struct http_exchange *ex, struct playback_report *ret_report);
bool playback_request_charge(struct http_exchange *ex, struct playback_quota *quota,
                             const struct playback_report *report, uint64_t now_ms);
/* The answer does not reveal whether the channel exists. */
void playback_request_accept(struct http_exchange *ex);

#endif
