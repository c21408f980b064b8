/* What happens to the events of the channel NAME when more people may watch. Functions that write
 * wait until that is stored, and return false if the request is answered. Loop thread. */
#ifndef NODES_API_SCHEDULE_WIDENING_H
#define NODES_API_SCHEDULE_WIDENING_H

#include "nodes/api/schedule/audience.h"

/* Events that have not ended, and that are not held. */
struct announced_events {
    size_t n;
    uint64_t ids[EVENTS_MAX];
};
bool schedule_is_announced(struct schedule_reader *reader, const struct schedule_event *event);
/* False: the request was answered. */
bool schedule_find_announced(struct api_request *req, struct announced_events *ret_events);

/* Before the whole channel opens for new video. Its events stop being for the whole channel, so
 * that they keep its former audience with their period. */
bool schedule_hold_back(struct api_request *req, const struct announced_events *except);
/* After a change. Gives these events the present live audience. */
bool schedule_announce(struct api_request *req, const struct announced_events *events);

#endif
