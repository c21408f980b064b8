/* Takes the cues of a live stream. */
#include "nodes/api/captions/captions.h"
#include "views/text.h"

#define DATE_MS_MAX 253402300799999.0

bool captions_read_language(struct api_request *req, const char *given,
                            char ret_tag[CUE_LANGUAGE_MAX + 1])
{
    if (!cue_language_parse(given, ret_tag)) {
        api_error(req, 400, "malformed",
                  "language: expected a tag such as en or pt-BR, of up to %d characters",
                  CUE_LANGUAGE_MAX);
    }
    return !req->answered;
}

static void refuse_date(struct api_request *req)
{
    api_error(req, 400, "malformed",
              "start_ms and end_ms: expected Unix times in ms, as in EXT-X-PROGRAM-DATE-TIME, and "
              "a start within %d s of the newest picture",
              CAPTION_DISTANCE_MS_MAX / 1000);
}

/* Programs compute dates from seconds, so they may have a fraction. 0: absent. */
static int64_t read_date(struct api_request *req, const char *name)
{
    double ms = json_number_value(json_object_get(req->body, name));
    if (api_has(req, name) && (ms < 1 || ms > DATE_MS_MAX)) {
        refuse_date(req);
        return 0;
    }
    return (int64_t)ms;
}

static void read_times(struct api_request *req, Weir__CaptionCue *m)
{
    m->start_ms = read_date(req, "start_ms");
    int64_t end_ms = read_date(req, "end_ms");
    int64_t ms = end_ms != 0 ? end_ms - m->start_ms : api_number(req, "duration_ms", 0);
    bool has_duration = api_has(req, "duration_ms");
    if (end_ms != 0 && (m->start_ms == 0 || has_duration)) {
        api_error(req, 400, "malformed", "end_ms: it needs start_ms, and excludes duration_ms");
    } else if ((end_ms != 0 || has_duration) && (ms <= 0 || ms > CUE_DURATION_MS_MAX)) {
        api_error(req, 400, "malformed", "a cue must end after its start, and within %d s",
                  CUE_DURATION_MS_MAX / 1000);
    }
    m->duration_ms = (uint32_t)ms;
}

/* Programs often count their cues. */
static const char *read_id(struct api_request *req)
{
    const json_t *given = json_object_get(req->body, "id");
    if (json_is_integer(given)) {
        json_t *text = json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(given));
        (void)json_object_set_new(req->body, "id", text);
    }
    const char *id = api_text(req, "id", "");
    if (!text_valid_within(id, CAPTION_ID_MAX)) {
        api_error(req, 400, "malformed", "id: up to %d bytes, without control characters",
                  CAPTION_ID_MAX);
    }
    return id;
}

static void check_verdict(struct api_request *req)
{
    if (req->verdict == VERDICT_NOT_FOUND) {
        api_error(req, 409, "not_live", "%s has no live video; a recording takes a file instead",
                  req->name);
    } else if (req->verdict == VERDICT_ORDER) {
        refuse_date(req);
    } else if (req->verdict == VERDICT_RATE) {
        api_error(req, 429, "rate_limited",
                  "at most %d cues a second, and %u KiB a minute in each language",
                  CAPTION_CUES_PER_S, CUE_MINUTE_BYTES_MAX >> 10);
    } else if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a broadcast has at most %d languages, with %u MiB each",
                  CAPTION_LANGUAGES_MAX, CAPTION_TRACK_BYTES_MAX >> 20);
    }
}

/* The fold decides. This only keeps most refused cues out of the log. */
static enum verdict likely_verdict(const struct api_request *req)
{
    const struct lifecycle_channel *c = lifecycle_live(req->views, req->name);
    struct caption_stream s;
    if (c == NULL) {
        return VERDICT_NOT_FOUND;
    }
    bool is_full = captions_stream(req->views, req->name, c->since_ms, &s) == 0 &&
                   s.second == api_now_ms(req) / 1000 && s.in_second >= CAPTION_CUES_PER_S;
    return is_full ? VERDICT_RATE : VERDICT_OK;
}

static void post_cue(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1], text[CUE_TEXT_MAX + 1];
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    if (!api_has_only(req, " id language text start_ms end_ms duration_ms ")) {
        api_error(req, 400, "malformed",
                  "unknown member; a cue has id, language, text, start_ms, end_ms and duration_ms");
    }
    if (!cue_text_clean(api_text(req, "text", NULL), text)) {
        api_error(req, 400, "malformed", "text: up to %d bytes", CUE_TEXT_MAX);
    }
    m.id = message_text(read_id(req));
    m.language = language;
    m.text = text;
    read_times(req, &m);
    if (!captions_read_language(req, api_text(req, "language", NULL), language) ||
        !api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_14)) {
        return;
    }
    api_prepare(req, 200,
                json_pack("{s:s, s:s, s:s}", "id", m.id, "language", language, "text", text));
    API_STEPS(req, check_verdict);
    req->verdict = likely_verdict(req);
    if (req->verdict == VERDICT_OK) {
        api_submit(req, "cue", VIEW_LIFECYCLE, req->name, &m.base,
                   ACCEPT(NOT_FOUND) | ACCEPT(ORDER) | ACCEPT(RATE) | ACCEPT(LIMIT));
    }
}

const struct endpoint api_live_captions[] = {
    API_ROW("POST", "/api/channels/NAME/captions", API_EDITOR, AT_HOME, NO_PURGE, post_cue,
            "language, text, id?, start_ms?, end_ms?, duration_ms?", "{id, language, text}",
            "adds a cue to the live stream, or replaces the one with this id", .pass = true,
            .catch_up = WITH_LIFECYCLE, .scope = CAPTIONS_SCOPE),
    {0},
};
