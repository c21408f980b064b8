/* Renames a recording, and removes its chapters. The newest BroadcastInfo has its title, and the
 * highest figures stay. */

#include "nodes/api/limits.h"
#include "nodes/api/request.h"
#include "proto/lifecycle.pb-c.h"
#include "views/recording/recording.h"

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

const struct endpoint api_recording_title[] = {
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/title", API_EDITOR, AT_HOME, PURGES, put_title,
            TAKES(REQUIRED("title", TEXT, .max = CHARACTERS_MAX, PRINTABLE)), "{broadcast, title}",
            "renames a recording", .pass = true, .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("DELETE", "/api/channels/NAME/broadcasts/ID/chapters", API_EDITOR, AT_HOME, PURGES,
            delete_chapter, TAKES(REQUIRED("at_ms", INTEGER, .max = RECORDING_MS_MAX)),
            "{broadcast}", "removes the chapter that starts at `at_ms`, and keeps its video",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES),
    {0},
};
