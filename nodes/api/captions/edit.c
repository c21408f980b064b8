/* Corrects, adds or deletes one cue of a recording. */
#include <string.h>

#include "nodes/api/budget/budget.h"
#include "nodes/api/captions/captions.h"
#include "nodes/api/limits.h"
#include "nodes/services/video/caption_json.h"

struct edit {
    Weir__CaptionEdit m;
    char language[CUE_LANGUAGE_MAX + 1], old_text[CUE_TEXT_MAX + 1], text[CUE_TEXT_MAX + 1];
};

static void read_text(struct api_request *req, const char *name, char ret_text[CUE_TEXT_MAX + 1])
{
    if (!cue_text_clean(api_text(req, name), ret_text)) {
        api_refuse(req, name, "malformed", "%s: up to %d bytes", name, CUE_TEXT_MAX);
    }
}

static void check_members(struct api_request *req, const struct edit *e)
{
    const bool adds = e->old_text[0] == '\0';
    if (adds == api_has(req, "old_start_ms")) {
        API_MALFORMED(req, "old_text", "a correction needs both this and old_start_ms");
    } else if (adds && e->text[0] == '\0') {
        API_MALFORMED(req, "text", "a new cue needs some words");
    } else if (adds && (!api_has(req, "start_ms") || !api_has(req, "end_ms"))) {
        API_MALFORMED(req, "end_ms", "a new cue needs both this and start_ms");
    }
}

static bool read_edit(struct api_request *req, struct edit *e)
{
    api_refuse_unknown(req);
    read_text(req, "old_text", e->old_text);
    read_text(req, "text", e->text);
    e->m.broadcast_id = node_id_parse(req->id);
    e->m.language = e->language;
    e->m.old_text = e->old_text;
    e->m.text = e->text;
    e->m.old_start_ms = api_number64(req, "old_start_ms", 0);
    e->m.start_ms = api_number64(req, "start_ms", e->m.old_start_ms);
    e->m.end_ms = api_number64(req, "end_ms", 0);
    check_members(req, e);
    return !req->answered && captions_language_of_path(req, e->language);
}

static bool check_verdict(struct api_request *req)
{
    if (req->verdict == VERDICT_FENCED) {
        api_error(req, 409, "cue_changed",
                  "this cue has changed or was removed; load the captions again");
    } else if (req->verdict == VERDICT_ORDER) {
        API_MALFORMED(req, "end_ms", "a cue must end after its start, and within %d s",
                      CUE_DURATION_MS_MAX / 1000);
    } else if (req->verdict == VERDICT_TOO_SHORT) {
        API_MALFORMED(req, "start_ms", "the cue touches a cut, or starts after the video's end");
    } else if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a language has at most %u KiB a minute, and %u MiB in all",
                  CUE_MINUTE_BYTES_MAX >> 10, CAPTION_TRACK_BYTES_MAX >> 20);
    }
    return !req->answered;
}

static void post_edit(struct api_request *req)
{
    struct edit e = {.m = WEIR__CAPTION_EDIT__INIT};
    if (!read_edit(req, &e) || !captions_require_ended(req, CAPTION_SPEECH_RULES) ||
        !budget_charge_text(req, strlen(e.text))) {
        return;
    }
    if (api_submit(req, "captions", VIEW_LIFECYCLE, req->name, &e.m.base,
                   ACCEPT(DUPLICATE) | ACCEPT(FENCED) | ACCEPT(ORDER) | ACCEPT(TOO_SHORT) |
                       ACCEPT(LIMIT)) &&
        check_verdict(req)) {
        const int64_t end_ms = e.text[0] != '\0' ? req->detail : e.m.start_ms;
        api_reply(req, 200, caption_cue_json(&(struct cue){e.m.start_ms, end_ms, e.text}));
    }
}

const struct endpoint api_caption_edits[] = {
    API_ROW("POST", "/api/channels/NAME/broadcasts/ID/captions/LANGUAGE/cues", API_EDITOR, AT_HOME,
            NO_PURGE, post_edit,
            TAKES(OPTIONAL("old_start_ms", INTEGER, .max = CUE_START_MS_MAX),
                  OPTIONAL("old_text", STRING, .max = CUE_TEXT_MAX, DEFERRED),
                  OPTIONAL("start_ms", INTEGER, .max = CUE_START_MS_MAX),
                  OPTIONAL("end_ms", INTEGER, .min = 1, .max = CUE_START_MS_MAX),
                  REQUIRED("text", STRING, .max = CUE_TEXT_MAX, DEFERRED)),
            "Cue", "corrects, adds or deletes one cue of a recording", .pass = true,
            .limit = LIMIT_VIDEO_EDITS, .catch_up = WITH_LIFECYCLE, .scopes = "captions videos"),
    {0},
};
