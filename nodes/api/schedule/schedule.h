/* Schedules in the API: events (events.c), their calendars (calendar.c), and the reminders that
 * users ask for (reminder_requests.c). Loop thread. */
#ifndef NODES_API_SCHEDULE_SCHEDULE_H
#define NODES_API_SCHEDULE_SCHEDULE_H

#include "nodes/api/request.h"
#include "nodes/site/schedule/event.h"

/* The event ID of the channel NAME, if the visitor may read it. False: the request was answered. */
bool schedule_find_event(struct api_request *req, struct schedule_event *ret_event);
/* NULL: this node lacks it, and the request was answered. */
const struct zone *schedule_zone_of(struct api_request *req, const struct schedule_event *event);

/* api_start_submit for the event as it is. */
void schedule_start_submit_event(struct api_request *req, const struct schedule_event *event);

/* With the times at which it runs now or next, or has last run. NULL: out of memory, or the request
 * was answered. */
json_t *schedule_event_json(struct api_request *req, const struct schedule_event *event,
                            bool is_for_team);
/* dates.c. Those times, and the cancelled dates that viewers must know about. */
json_t *schedule_times_json(const struct schedule_event *event, const struct zone *zone,
                            int64_t now_ms);

/* holidays.c. Those of req->name; also for owned.h. */
json_t *holidays_export(struct api_request *req);
bool holidays_erase(struct api_request *req);

/* rerun.c. Replaces the event's recordings with those of the request, which it may answer. Returns
 * the minutes that an event needs to play them once. */
uint32_t rerun_read_members(struct api_request *req, struct schedule_event *event);
/* The further members of an event with recordings. */
json_t *rerun_json(const struct schedule_event *event, bool is_for_team);

/* For owned.h: the events of req->name, and the reminders of req->user. */
json_t *schedule_export(struct api_request *req);
bool schedule_erase(struct api_request *req);
json_t *reminders_export(struct api_request *req);
bool reminders_erase(struct api_request *req);

#endif
