/* Changes a recording's title, date and chapters. The newest BroadcastInfo has its title, and the
 * highest figures stay. */
#include <time.h>

#include "nodes/api/limits.h"
#include "nodes/api/request.h"
#include "proto/lifecycle.pb-c.h"
#include "views/recording/details.h"

#define CHARACTERS_MAX 140

/* False: the request was answered. */
static bool require_ended(struct api_request *req, uint64_t id)
{
    struct lifecycle_broadcast b;
    if (api_check(req, lifecycle_broadcast(req->views, req->name, id, &b), "broadcast") &&
        (b.ended_ms == 0 ||
         (!lifecycle_is_upload(&b) && api_now_ms(req) < b.ended_ms + RECORDING_SETTLED_MS))) {
        api_error(req, 409, "live", "%s is running or has just ended; try again after its end",
                  req->id);
    }
    return !req->answered;
}

static void store_title(struct api_request *req, uint64_t id, const char *title)
{
    struct lifecycle_info info = {0};
    struct lifecycle_viewers viewers = {0};
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    int rc = lifecycle_info(req->views, req->name, id, &info);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = lifecycle_viewers(req->views, req->name, id, &viewers);
    }
    if (!api_check(req, rc, "broadcast")) {
        return;
    }
    m.broadcast_id = id;
    m.title = message_text(title);
    m.category = info.category;
    m.peak_viewers = info.peak_viewers;
    m.views = info.views;
    m.viewers = viewers.now;
    api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base, 0);
}

static void put_title(struct api_request *req)
{
    const char *title = api_text(req, "title");
    uint64_t id = node_id_parse(req->id);
    if (require_ended(req, id) && api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_3)) {
        api_prepare(req, 200, json_pack("{s:s, s:s}", "broadcast", req->id, "title", title));
        store_title(req, id, title);
    }
}

/* A day alone means noon in UTC, which is on that day in nearly all time zones. */
static bool parse_date(const char *text, int64_t *ret_ms)
{
    struct tm tm = {.tm_hour = 12};
    const char *rest = strptime(text, "%Y-%m-%d", &tm);
    if (rest != NULL && *rest != '\0') {
        rest = strptime(rest, "T%H:%M:%S%z", &tm);
    }
    if (rest == NULL || *rest != '\0') {
        return false;
    }
    const struct tm given = tm;
    *ret_ms = ((int64_t)timegm(&tm) - given.tm_gmtoff) * 1000;
    return tm.tm_mday == given.tm_mday; /* timegm turns 30 February into a day of March */
}

static void put_details(struct api_request *req)
{
    Weir__RecordingEdit m = WEIR__RECORDING_EDIT__INIT;
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    const char *date = api_text(req, "date");
    if (date[0] != '\0' && !parse_date(date, &details.date_ms)) {
        API_MALFORMED(req, "date", "expected 1998-07-31, or 1998-07-31T20:15:00+02:00");
    } else if (!recording_date_valid(details.date_ms, api_now_ms(req))) {
        API_MALFORMED(req, "date", "expected a day between the year 1800 and today");
    }
    if (!api_require_rules(req, VIEW_LIFECYCLE, req->name, DETAILS_RULES)) {
        return;
    }
    m.broadcast_id = node_id_parse(req->id);
    m.which = DETAIL_DATE;
    m.details = &details;
    json_t *date_ms = details.date_ms != 0 ? json_integer(details.date_ms) : NULL;
    api_prepare(req, 200, json_pack("{s:s, s:o*}", "broadcast", req->id, "date_ms", date_ms));
    api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base, 0);
}

static void reply_chapter_deleted(struct api_request *req)
{
    if (req->verdict == VERDICT_NOT_FOUND) {
        api_error(req, 404, "not_found", "no chapter of %s starts at that position", req->id);
        return;
    }
    api_reply(req, 200, json_pack("{s:s}", "broadcast", req->id));
}

static void delete_chapter(struct api_request *req)
{
    Weir__ChapterDelete m = WEIR__CHAPTER_DELETE__INIT;
    m.broadcast_id = node_id_parse(req->id);
    m.at_ms = api_number64(req, "at_ms", 0);
    if (!req->answered && api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_15)) {
        API_STEPS(req, reply_chapter_deleted);
        api_submit(req, "chapter", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(NOT_FOUND));
    }
}

static const struct field details_fields[] = {REQUIRED("date", STRING, .max = 32), {0}};

const struct endpoint api_recording_title[] = {
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/title", API_EDITOR, AT_HOME, PURGES, put_title,
            TAKES(REQUIRED("title", TEXT, .max = CHARACTERS_MAX, PRINTABLE)), "{broadcast, title}",
            "renames a recording", .pass = true, .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/details", API_EDITOR, AT_HOME, PURGES,
            put_details, details_fields, "{broadcast, date_ms?}",
            "sets its date; an empty one removes it", .pass = true, .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("PUT", "/api/admin/channels/NAME/broadcasts/ID/details", API_OPERATOR, AT_HOME, PURGES,
            put_details, details_fields, "{broadcast, date_ms?}", "sets the date of any recording"),
    API_ROW("DELETE", "/api/channels/NAME/broadcasts/ID/chapters", API_EDITOR, AT_HOME, PURGES,
            delete_chapter, TAKES(REQUIRED("at_ms", INTEGER, .max = RECORDING_MS_MAX)),
            "{broadcast}", "removes the chapter that starts at `at_ms`, and keeps its video",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES),
    {0},
};
