/* Changes a recording's title, date, description and chosen frame. The newest BroadcastInfo has its
 * title, and the highest figures stay. */
#include "nodes/api/recordings/details.h"

#include <string.h>
#include <time.h>

#include "nodes/api/budget/budget.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/video/broadcast_json.h"
#include "nodes/services/video/recording_json.h"
#include "nodes/services/video/thumbnail.h"
#include "views/text.h"
#include "views/upload/sources.h"

json_t *details_export_json(struct recording *r)
{
    Weir__RecordingDetails *d = NULL;
    char thumbnail[THUMBNAIL_PATH_SIZE];
    uint64_t n_views = 0;
    const char *source = "";
    if (recording_details_get(r, &d) != 0 || recording_views(r, &n_views) != 0 ||
        upload_source_of_recording(r, &source) != 0) {
        return NULL;
    }
    const bool is_chosen = (d->has_frame || d->image != 0) && thumbnail_path(r, d, thumbnail);
    return JSON_OBJECT(
        JSON_WHEN(d->date_ms != 0, JSON_INT("date_ms", d->date_ms)),
        JSON_TAKE("chapters", recording_chapters_json(r)),
        JSON_TEXT_IF_ANY("description", d->description[0] != '\0' ? d->description : NULL),
        JSON_TEXT_IF_ANY("thumbnail", is_chosen ? thumbnail : NULL),
        JSON_TEXT_IF_ANY("source", source[0] != '\0' ? source : NULL),
        JSON_WHEN(n_views > 0, JSON_INT("video_views", n_views)));
}

char *details_read_description(struct api_request *req)
{
    char *text = api_lines(req, api_text(req, "description"));
    if (!text_lines_valid(text, DETAILS_DESCRIPTION_MAX)) {
        API_MALFORMED(req, "description", "expected text without control characters");
    }
    return text;
}

int64_t details_length_ms(struct api_request *req)
{
    struct recording r;
    struct recording_span whole = {0};
    int rc = recording_open_listed(req->views, req->name, node_id_parse(req->id), &r);
    if (rc == 0) {
        rc = recording_whole(&r, &whole);
    }
    recording_close(&r);
    return api_check(req, rc, "broadcast") ? whole.to.position_us / 1000 : 0;
}

Weir__RecordingEdit *details_edit_new(struct api_request *req)
{
    Weir__RecordingEdit *edit = api_alloc(req, sizeof(*edit));
    Weir__RecordingDetails *details = api_alloc(req, sizeof(*details));
    if (edit == NULL || details == NULL) {
        return NULL;
    }
    weir__recording_edit__init(edit);
    weir__recording_details__init(details);
    edit->broadcast_id = node_id_parse(req->id);
    edit->details = details;
    return edit;
}

bool details_submit(struct api_request *req, Weir__RecordingEdit *edit)
{
    if (!api_require_rules(req, VIEW_LIFECYCLE, req->name, DETAILS_RULES) ||
        !budget_charge_text(req, weir__recording_edit__get_packed_size(edit))) {
        return false;
    }
    if ((edit->which & DETAIL_THUMBNAIL) != 0 && !thumbnail_erase_image(req)) {
        return false;
    }
    return api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &edit->base, 0);
}

void details_reply(struct api_request *req)
{
    struct lifecycle_broadcast b;
    int rc = lifecycle_broadcast(req->views, req->name, node_id_parse(req->id), &b);
    if (api_check(req, rc, "broadcast")) {
        api_reply(req, 200, broadcast_details_json(req->views, req->name, &b));
    }
}

bool details_require_ended(struct api_request *req)
{
    const uint64_t id = node_id_parse(req->id);
    struct lifecycle_broadcast b;
    if (api_check(req, lifecycle_broadcast(req->views, req->name, id, &b), "broadcast") &&
        (b.ended_ms == 0 ||
         (!lifecycle_is_upload(&b) && api_now_ms(req) < b.ended_ms + RECORDING_SETTLED_MS))) {
        api_error(req, 409, "live", "%s is running or has just ended; try again after its end",
                  req->id);
    }
    return !req->answered;
}

static bool store_title(struct api_request *req)
{
    const uint64_t id = node_id_parse(req->id);
    struct lifecycle_info info = {0};
    struct lifecycle_viewers viewers = {0};
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    int rc = lifecycle_info(req->views, req->name, id, &info);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = lifecycle_viewers(req->views, req->name, id, &viewers);
    }
    if (!api_check(req, rc, "broadcast")) {
        return false;
    }
    m.broadcast_id = id;
    m.title = message_text(api_text(req, "title"));
    m.category = info.category;
    m.peak_viewers = info.peak_viewers;
    m.views = info.views;
    m.viewers = viewers.now;
    return api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base, 0);
}

static void put_title(struct api_request *req)
{
    const char *title = api_text(req, "title");
    if (details_require_ended(req) &&
        api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_3) && store_title(req)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("broadcast", req->id), JSON_TEXT("title", title)));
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

static void read_date(struct api_request *req, Weir__RecordingEdit *m)
{
    const char *date = api_text(req, "date");
    m->which |= DETAIL_DATE;
    if (date[0] != '\0' && !parse_date(date, &m->details->date_ms)) {
        API_MALFORMED(req, "date", "expected 1998-07-31, or 1998-07-31T20:15:00+02:00");
    } else if (!recording_date_valid(m->details->date_ms, api_now_ms(req))) {
        API_MALFORMED(req, "date", "expected a day between the year 1800 and today");
    }
}

void details_read_texts(struct api_request *req, Weir__RecordingEdit *m)
{
    if (api_has(req, "date")) {
        read_date(req, m);
    }
    if (api_has(req, "description")) {
        m->which |= DETAIL_DESCRIPTION;
        m->details->description = details_read_description(req);
    }
}

static bool has_frame_at(struct api_request *req, int64_t position_ms)
{
    struct recording r;
    struct lifecycle_object picture;
    const bool is_found = recording_open(req->views, req->name, node_id_parse(req->id), &r) == 0 &&
                          recording_picture(&r, position_ms, &picture) == 0;
    recording_close(&r);
    return is_found;
}

static void read_frame(struct api_request *req, Weir__RecordingEdit *m)
{
    const int64_t position_ms = api_number64(req, "thumbnail_ms", 0);
    m->which |= DETAIL_THUMBNAIL;
    m->details->has_frame = true;
    m->details->frame_ms = position_ms;
    if (position_ms > details_length_ms(req) || !has_frame_at(req, position_ms)) {
        API_MALFORMED(req, "thumbnail_ms", "the video has no frame at this position");
    }
}

static void put_details(struct api_request *req)
{
    Weir__RecordingEdit *m = details_edit_new(req);
    if (m == NULL) {
        return;
    }
    (void)api_text(req, "title"); /* nothing is stored if any field is invalid */
    details_read_texts(req, m);
    if (api_has(req, "thumbnail_ms")) {
        read_frame(req, m);
    }
    const bool has_title = api_has(req, "title");
    if (m->which == 0 && !has_title) {
        api_error(req, 400, "malformed", "expected title, date, description or thumbnail_ms");
    }
    if (req->answered || (has_title && !details_require_ended(req))) {
        return;
    }
    if (m->which != 0 && !details_submit(req, m)) {
        return;
    }
    if (has_title && !store_title(req)) {
        return;
    }
    details_reply(req);
}

static const struct field details_fields[] = {
    TITLE_FIELD,
    DATE_FIELD,
    DESCRIPTION_FIELD,
    OPTIONAL("thumbnail_ms", INTEGER, .max = RECORDING_MS_MAX),
    {0},
};

const struct endpoint api_recording_details[] = {
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/title", API_EDITOR, AT_HOME, PURGES, put_title,
            TAKES(REQUIRED("title", TEXT, .max = TITLE_POINTS_MAX, PRINTABLE)),
            "{broadcast, title}", "renames a recording", .pass = true,
            .limit = LIMIT_CHANNEL_CHANGES, .scopes = "videos"),
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/details", API_EDITOR, AT_HOME, PURGES,
            put_details, details_fields, "Video",
            "changes the given details of a recording; an empty text removes one", .pass = true,
            .limit = LIMIT_VIDEO_EDITS, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("PUT", "/api/admin/channels/NAME/broadcasts/ID/details", API_OPERATOR, AT_HOME, PURGES,
            put_details, details_fields, "Video", "changes the details of any recording"),
    {0},
};
