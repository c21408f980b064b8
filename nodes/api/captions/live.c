/* Takes the cues of a live stream. */
#include <string.h>

#include "nodes/api/budget/budget.h"
#include "nodes/api/captions/captions.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/journal/published.h"
#include "views/lifecycle/journal.h"

#define DATE_MS_MAX 253402300799999

bool captions_read_language(struct api_request *req, const char *given,
                            char ret_tag[CUE_LANGUAGE_MAX + 1])
{
    if (!cue_language_parse(given, ret_tag)) {
        API_MALFORMED(req, "language", "expected a tag such as en or pt-BR, of up to %d characters",
                      CUE_LANGUAGE_MAX);
    }
    return !req->answered;
}

static void refuse_date(struct api_request *req)
{
    api_refuse(req, "start_ms", "malformed",
               "start_ms and end_ms: expected Unix times in ms, as in EXT-X-PROGRAM-DATE-TIME, and "
               "a start within %d s of the newest picture",
               CAPTION_DISTANCE_MS_MAX / 1000);
}

/* Programs compute dates from seconds, so they may have a fraction. 0: absent. */
static int64_t read_date(struct api_request *req, const char *name)
{
    double ms = json_real_value(json_object_get(req->body, name));
    return ms >= 1 && ms <= (double)DATE_MS_MAX ? (int64_t)ms : api_number64(req, name, 0);
}

static void read_times(struct api_request *req, Weir__CaptionCue *m)
{
    m->start_ms = read_date(req, "start_ms");
    int64_t end_ms = read_date(req, "end_ms");
    int64_t ms = end_ms != 0 ? end_ms - m->start_ms : api_number(req, "duration_ms", 0);
    bool has_duration = api_has(req, "duration_ms");
    if (end_ms != 0 && (m->start_ms == 0 || has_duration)) {
        API_MALFORMED(req, "end_ms", "it needs start_ms, and excludes duration_ms");
    } else if ((end_ms != 0 || has_duration) && (ms <= 0 || ms > CUE_DURATION_MS_MAX)) {
        api_refuse(req, has_duration ? "duration_ms" : "end_ms", "malformed",
                   "a cue must end after its start, and within %d s", CUE_DURATION_MS_MAX / 1000);
    }
    m->duration_ms = (uint32_t)ms;
}

/* Programs often count their cues. */
static const char *read_id(struct api_request *req)
{
    const json_t *given = json_object_get(req->body, "id");
    if (json_is_integer(given)) {
        json_t *text = json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(given));
        if (json_object_set_new(req->body, "id", text) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "id");
        }
    }
    return api_text(req, "id");
}

/* The cues of a second are counted anew in the next one, and the bytes of a minute likewise. */
static int64_t rate_wait_ms(const struct api_request *req)
{
    const struct lifecycle_channel *c = lifecycle_live(req->views, req->name);
    struct caption_stream s;
    const bool is_second_full = c != NULL &&
                                captions_stream(req->views, req->name, c->since_ms, &s) == 0 &&
                                s.in_second >= CAPTION_CUES_PER_S;
    return is_second_full ? 1000 : 60000;
}

static bool check_verdict(struct api_request *req)
{
    if (req->verdict == VERDICT_NOT_FOUND) {
        api_error(req, 409, "not_live", "%s has no live video; a recording takes a file instead",
                  req->name);
    } else if (req->verdict == VERDICT_ORDER) {
        refuse_date(req);
    } else if (req->verdict == VERDICT_RATE) {
        api_error_for(req, rate_wait_ms(req), 429, "rate_limited",
                      "at most %d cues a second, and %u KiB a minute in each language",
                      CAPTION_CUES_PER_S, CUE_MINUTE_BYTES_MAX >> 10);
    } else if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a broadcast has at most %d languages, with %u MiB each",
                  CAPTION_LANGUAGES_MAX, CAPTION_TRACK_BYTES_MAX >> 20);
    }
    return !req->answered;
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

static bool submit_cue(struct api_request *req, Weir__CaptionCue m)
{
    Weir__PublishedEnd end;
    req->verdict = likely_verdict(req);
    if (req->verdict != VERDICT_OK) {
        return check_verdict(req);
    }
    m.published = lifecycle_published_end(published_live(req->node, req->name),
                                          env_wall_ms(req->node->env), &end);
    budget_charge_cue(req, strlen(m.text));
    return api_submit(req, "cue", VIEW_LIFECYCLE, req->name, &m.base,
                      ACCEPT(NOT_FOUND) | ACCEPT(ORDER) | ACCEPT(RATE) | ACCEPT(LIMIT)) &&
           check_verdict(req);
}

static void post_cue(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1], text[CUE_TEXT_MAX + 1];
    Weir__CaptionCue m = WEIR__CAPTION_CUE__INIT;
    api_refuse_unknown(req);
    if (!cue_text_clean(api_text(req, "text"), text)) {
        API_MALFORMED(req, "text", "up to %d bytes", CUE_TEXT_MAX);
    }
    m.id = message_text(read_id(req));
    m.language = language;
    m.text = text;
    read_times(req, &m);
    if (!captions_read_language(req, api_text(req, "language"), language) ||
        !api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_14)) {
        return;
    }
    if (submit_cue(req, m)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("id", m.id), JSON_TEXT("language", language),
                              JSON_TEXT("text", text)));
    }
}

const struct endpoint api_live_captions[] = {
    API_ROW("POST", "/api/channels/NAME/captions", API_EDITOR, AT_HOME, NO_PURGE, post_cue,
            TAKES(REQUIRED("language", STRING, .max = CUE_LANGUAGE_MAX, DEFERRED),
                  REQUIRED("text", STRING, .max = CUE_TEXT_MAX, DEFERRED),
                  OPTIONAL("id", STRING, .max = CAPTION_ID_MAX, PRINTABLE),
                  OPTIONAL("start_ms", INTEGER, .min = 1, .max = DATE_MS_MAX),
                  OPTIONAL("end_ms", INTEGER, .min = 1, .max = DATE_MS_MAX),
                  OPTIONAL("duration_ms", INTEGER, .min = 1, .max = CUE_DURATION_MS_MAX, DEFERRED)),
            "{id, language, text}",
            "adds a cue to the live stream, or replaces the one with this id", .pass = true,
            .catch_up = WITH_LIFECYCLE, .scopes = "captions"),
    {0},
};
