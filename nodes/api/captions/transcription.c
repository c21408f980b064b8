/* Starts the automatic captions of recordings, and reports their state. */
#include <inttypes.h>

#include "nodes/api/captions/captions.h"
#include "nodes/api/limits.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/speech/consent.h"
#include "views/captions/speech.h"

#define VISITED_MAX 1000 /* recordings for one request */
#define SLICE       10

/* --- The state of one recording --- */

/* `task` may be NULL. */
static const char *state_name(const Weir__Transcription *state, const Weir__Task *task)
{
    if (task != NULL && task->error[0] != '\0') {
        return "retrying";
    }
    if (task != NULL) {
        return task->epoch != 0 ? "running" : "waiting";
    }
    if (state->ending == TRANSCRIPTION_DONE) {
        return "done";
    }
    /* Without a message, a person has replaced or deleted the track. */
    return state->message[0] != '\0' ? "stopped" : "none";
}

static int state_json(struct recording *r, json_t **ret_json)
{
    Weir__Transcription *state = NULL;
    Weir__Task *task = NULL;
    struct speech_rest rest = {0};
    int rc = transcription_get(r, &state);
    if (rc != 0) {
        return rc;
    }
    rc = recording_task(r, TASK_TRANSCRIBE, &task);
    const bool has_task = rc == 0, has_language = state->language[0] != '\0';
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = has_language ? speech_rest(r, state->language, &rest) : 0;
    }
    if (rc != 0) {
        return rc;
    }
    const char *message = has_task ? task->error : state->message;
    const int64_t percent =
        rest.all_ms > 0 ? (rest.all_ms - rest.left_ms) * 100 / rest.all_ms : 100;
    const bool pauses = has_task && task->epoch == 0 && task->due_ms != 0;
    *ret_json = JSON_OBJECT(JSON_TEXT("state", state_name(state, has_task ? task : NULL)),
                            JSON_WHEN(has_language, JSON_TEXT("language", state->language)),
                            JSON_WHEN(has_language, JSON_INT("percent", percent)),
                            JSON_WHEN(message[0] != '\0', JSON_TEXT("message", message)),
                            JSON_WHEN(pauses, JSON_INT("retry_at_ms", task->due_ms)),
                            JSON_INT("recognised_ms", state->recognised_ms));
    return 0;
}

static void reply_state(struct api_request *req, int status)
{
    struct recording r;
    json_t *json = NULL;
    int rc = recording_open_listed(req->views, req->name, node_id_parse(req->id), &r);
    if (rc == 0) {
        rc = state_json(&r, &json);
    }
    recording_close(&r);
    if (api_check(req, rc, "broadcast")) {
        api_reply(req, status, json);
    }
}

static void get_state(struct api_request *req)
{
    reply_state(req, 200);
}

/* --- Requests --- */

static void refuse_for(struct api_request *req, enum speech_obstacle obstacle)
{
    const char *code =
        obstacle == SPEECH_NO_SERVER ? "no_speech_server" : speech_obstacle_name(obstacle);
    api_error(req, 409, code, "%s", speech_obstacle_text(obstacle));
}

/* What applies to all recordings of the channel. False: the request was answered. */
static bool require_setting(struct api_request *req)
{
    api_start_catch_up(req, VIEW_ACCOUNTS, req->name);
    if (!api_catch_up(req, VIEW_PRIVATE, NULL) || !api_find_channel(req, NULL)) {
        return false;
    }
    if (req->node->speech == NULL) {
        refuse_for(req, SPEECH_NO_SERVER);
    } else if (speech_mode_of(req->node, req->name) == SPEECH_OFF) {
        api_error(req, 409, "captions_off", "turn on the channel's automatic captions first");
    }
    return api_require_rules(req, VIEW_LIFECYCLE, req->name, CAPTION_SPEECH_RULES);
}

static void post_one(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1];
    uint64_t id = node_id_parse(req->id);
    if (!captions_require_ended(req, CAPTION_SPEECH_RULES) || !require_setting(req)) {
        return;
    }
    const enum speech_obstacle obstacle = speech_obstacle_of(req->node, req->name, id, language);
    if (obstacle != SPEECH_READY) {
        refuse_for(req, obstacle);
        return;
    }
    Weir__TranscriptionRequest m = WEIR__TRANSCRIPTION_REQUEST__INIT;
    m.broadcasts = &id;
    m.n_broadcasts = 1;
    m.language = language;
    if (!api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m.base,
                    ACCEPT(DUPLICATE) | ACCEPT(EXISTS) | ACCEPT(LIMIT))) {
        return;
    }
    if (req->verdict == VERDICT_EXISTS) {
        api_error(req, 409, "has_captions",
                  "people have supplied the captions in %s; delete those first", language);
    } else if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a recording has at most %d languages; delete one first",
                  CAPTION_LANGUAGES_MAX);
    } else {
        reply_state(req, 202);
    }
}

/* --- All recordings of a channel --- */

struct backlog {
    struct api_request *req;
    char language[CUE_LANGUAGE_MAX + 1];
    int64_t before; /* the start offset of the last one that was visited */
    unsigned n_found;
    uint64_t found[SLICE];
    size_t n_wanted;
    uint64_t wanted[TRANSCRIPTION_REQUEST_MAX];
    int64_t n_requested, n_protected;
};

static int add_found(void *data, const struct lifecycle_broadcast *broadcast)
{
    struct backlog *b = data;
    if (b->n_found == SLICE) {
        return 1;
    }
    b->found[b->n_found++] = broadcast->id;
    b->before = broadcast->start_offset;
    return 0;
}

static void add_if_wanted(struct backlog *b, uint64_t id)
{
    const struct api_request *req = b->req;
    char language[CUE_LANGUAGE_MAX + 1];
    struct recording r;
    const bool lacks_captions = recording_open(req->views, req->name, id, &r) == 0 &&
                                transcription_check_request(&r, b->language) == VERDICT_OK;
    recording_close(&r);
    if (!lacks_captions) {
        return;
    }
    if (speech_obstacle_of(req->node, req->name, id, language) == SPEECH_READY) {
        b->wanted[b->n_wanted++] = id;
    } else {
        b->n_protected++;
    }
}

static bool submit_wanted(struct backlog *b)
{
    Weir__TranscriptionRequest m = WEIR__TRANSCRIPTION_REQUEST__INIT;
    m.broadcasts = b->wanted;
    m.n_broadcasts = b->n_wanted;
    m.language = b->language;
    if (b->n_wanted == 0) {
        return true;
    }
    if (!api_submit(b->req, "captions", VIEW_LIFECYCLE, b->req->name, &m.base, ACCEPT_ANY)) {
        return false;
    }
    b->n_requested += b->req->detail;
    b->n_wanted = 0;
    return true;
}

/* 1: more recordings follow. Negative: the request was answered. */
static int request_page(struct backlog *b)
{
    struct api_request *req = b->req;
    int more = 1;
    for (unsigned n = 0; more == 1 && n < VISITED_MAX; n += SLICE) {
        b->n_found = 0;
        more = lifecycle_broadcasts_before(req->views, req->name, b->before, add_found, b);
        for (unsigned i = 0; i < b->n_found; i++) {
            add_if_wanted(b, b->found[i]);
        }
        const bool is_full = b->n_wanted + SLICE > TRANSCRIPTION_REQUEST_MAX;
        if ((more < 0 && !api_check(req, more, "broadcasts")) || (is_full && !submit_wanted(b)) ||
            !api_yield(req)) {
            return WEIR_ECLOSED;
        }
    }
    return submit_wanted(b) ? more : WEIR_ECLOSED;
}

static void reply_pending(struct api_request *req, int status, json_t *json)
{
    int64_t n = 0;
    if (api_check(req, transcriptions_count(req->views, req->name, &n), "captions")) {
        api_reply(req, status, json_with_field(json, "pending", json_integer(n)));
    } else {
        json_decref(json);
    }
}

static void post_all(struct api_request *req)
{
    struct backlog b = {.req = req};
    uint64_t before = INT64_MAX;
    if (api_has(req, "after") && !api_number_parse(api_text(req, "after"), INT64_MAX, &before)) {
        API_MALFORMED(req, "after", "expected the `next` of an earlier response");
    }
    b.before = (int64_t)before;
    if (!require_setting(req) || !api_begin_slices(req)) {
        return;
    }
    /* Single recordings may be public although the live stream is protected. */
    const enum speech_obstacle obstacle = speech_obstacle_of(req->node, req->name, 0, b.language);
    if (obstacle != SPEECH_READY && obstacle != SPEECH_PROTECTED) {
        refuse_for(req, obstacle);
        return;
    }
    const int more = request_page(&b);
    if (more >= 0) {
        json_t *next = more == 1 ? json_sprintf("%" PRId64, b.before) : json_null();
        reply_pending(req, 202,
                      JSON_OBJECT(JSON_INT("requested", b.n_requested),
                                  JSON_INT("protected", b.n_protected), JSON_TAKE("next", next)));
    }
}

static void get_all(struct api_request *req)
{
    if (api_find_channel(req, NULL)) {
        reply_pending(req, 200, json_object());
    }
}

#define ONE "/api/channels/NAME/broadcasts/ID/transcription"
#define ALL "/api/channels/NAME/transcriptions"

const struct endpoint api_transcriptions[] = {
    API_ROW("GET", ONE, API_EDITOR, AT_HOME, UNCACHED, get_state, NULL, "Transcription",
            "the state of a recording's automatic captions", .catch_up = WITH_LIFECYCLE,
            .scopes = "captions videos"),
    API_ROW("POST", ONE, API_EDITOR, AT_HOME, NO_PURGE, post_one, NULL, "202 Transcription",
            "captions a recording through the speech server", .pass = true,
            .limit = LIMIT_VIDEO_EDITS, .catch_up = WITH_LIFECYCLE, .scopes = "captions videos"),
    API_ROW("GET", ALL, API_EDITOR, AT_HOME, UNCACHED, get_all, NULL, "Transcriptions",
            "how many recordings wait for automatic captions", .catch_up = WITH_LIFECYCLE,
            .scopes = "captions videos"),
    API_ROW("POST", ALL, API_EDITOR, AT_HOME, NO_PURGE, post_all, TAKES(AFTER_FIELD),
            "202 NewTranscriptions", "captions a channel's earlier recordings, 1,000 at a time",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_LIFECYCLE,
            .scopes = "captions videos"),
    {0},
};
