/* The members of an event that plays recordings. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/schedule/schedule.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/schedule/programme.h"

#define MINUTE_US 60000000

/* Only the team gets the ids, because that of an unlisted recording opens it. */
json_t *rerun_json(const struct schedule_event *event, bool is_for_team)
{
    if (!is_for_team) {
        return JSON_OBJECT(JSON_FLAG("rerun", true));
    }
    json_t *ids = json_array();
    for (unsigned i = 0; i < event->n_recordings; i++) {
        if (json_array_append_new(ids, json_sprintf("%016" PRIx64, event->recordings[i])) != 0) {
            json_decref(ids);
            return NULL;
        }
    }
    return JSON_OBJECT(JSON_FLAG("rerun", true), JSON_TAKE("recordings", ids),
                       JSON_FLAG("loop", event->loops), JSON_FLAG("record", event->is_recorded));
}

static bool has_recording(const struct schedule_event *e, uint64_t id)
{
    for (unsigned i = 0; i < e->n_recordings; i++) {
        if (e->recordings[i] == id) {
            return true;
        }
    }
    return false;
}

/* Returns its length. One that the event has already may stay: it can return from the trash. */
static int64_t check_recording(struct api_request *req, const struct schedule_event *e, uint64_t id)
{
    int64_t length_us = 0;
    if (id == 0) {
        API_MALFORMED(req, "recordings", "ids of broadcasts, with 16 hex digits each");
        return 0;
    }
    int rc = programme_item_length(req->views, req->name, id, &length_us);
    if (rc != WEIR_ENOTFOUND && rc != WEIR_EAUTH) {
        (void)api_check(req, rc, "recordings");
    } else if (has_recording(e, id)) {
        return 0;
    } else if (rc == WEIR_EAUTH) {
        api_refuse(req, "recordings", "rerun_protected",
                   "recordings: %016" PRIx64 " is closed to some of the live audience; "
                   "narrow the live audience, or widen that of the recording and its originals",
                   id);
    } else {
        api_refuse(req, "recordings", "rerun_missing",
                   "recordings: %016" PRIx64
                   " is no finished recording of this channel, or is shorter than a second",
                   id);
    }
    return length_us;
}

uint32_t rerun_read_members(struct api_request *req, struct schedule_event *event)
{
    char *texts[EVENT_RECORDINGS_MAX];
    uint64_t ids[EVENT_RECORDINGS_MAX] = {0};
    int64_t length_us = 0;
    size_t n = api_texts(req, "recordings", texts);
    event->loops = api_flag(req, "loop", false);
    event->is_recorded = api_flag(req, "record", false);
    if (n == 0 && (event->loops || event->is_recorded)) {
        API_MALFORMED(req, "recordings", "`loop` and `record` need at least one");
    }
    if (n > 0 && (!api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_14) ||
                  !api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_14))) {
        return 0;
    }
    for (size_t i = 0; i < n && !req->answered; i++) {
        ids[i] = node_id_parse(texts[i]);
        length_us += check_recording(req, event, ids[i]);
    }
    memcpy(event->recordings, ids, sizeof(ids));
    event->n_recordings = (unsigned)n;
    return (uint32_t)MIN((length_us + MINUTE_US - 1) / MINUTE_US, EVENT_MINUTES_MAX);
}
