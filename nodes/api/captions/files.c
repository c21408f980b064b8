/* Lists, replaces and deletes the tracks of a recording. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/text/caption_file.h"
#include "nodes/api/budget/budget.h"
#include "nodes/api/captions/captions.h"
#include "nodes/api/limits.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/video/caption_json.h"

#define SAMPLE_BYTES_ENOUGH 16

bool captions_language_of_path(struct api_request *req, char ret_tag[CUE_LANGUAGE_MAX + 1])
{
    static const char before[] = "/captions/";
    char word[CUE_LANGUAGE_MAX + 2]; /* a longer one stays too long */
    if (req->ex == NULL) {
        return api_check(req, WEIR_ECLOSED, "captions");
    }
    /* The channel may be named "captions" too. */
    const char *path = strstr(http_path(req->ex), "/broadcasts/");
    const char *at = path != NULL ? strstr(path, before) : NULL;
    at = at != NULL ? at + strlen(before) : "";
    (void)snprintf(word, sizeof(word), "%.*s", (int)MIN(strcspn(at, "/"), sizeof(word) - 1), at);
    return captions_read_language(req, word, ret_tag);
}

/* --- Reading --- */

static int add_track(struct recording *r, const char *language, json_t *list)
{
    struct caption_track track;
    int rc = captions_track(r, language, &track);
    if (rc != 0) {
        return rc;
    }
    json_t *path =
        json_sprintf("/api/channels/%s/broadcasts/%016" PRIx64 "/captions/%s%s", r->channel, r->id,
                     language, recording_in_trash(r) ? "?trash=1" : "");
    json_t *item = json_with_field(caption_track_json(&track), "download", path);
    return json_array_append_new(list, item) == 0 ? 0 : WEIR_ENOMEM;
}

int captions_list_of(struct recording *r, json_t **ret_list)
{
    struct caption_languages languages;
    json_t *list = json_array();
    int rc = captions_languages(r, &languages);
    for (unsigned i = 0; rc == 0 && i < languages.n; i++) {
        rc = add_track(r, languages.tags[i], list);
    }
    if (rc != 0) {
        json_decref(list);
        return rc;
    }
    *ret_list = list;
    return 0;
}

int captions_list(const struct api_request *req, uint64_t broadcast, json_t **ret_list)
{
    struct recording r;
    int rc = recording_open_listed(req->views, req->name, broadcast, &r);
    if (rc == 0) {
        rc = captions_list_of(&r, ret_list);
    }
    recording_close(&r);
    return rc;
}

static void get_tracks(struct api_request *req)
{
    json_t *list = NULL;
    if (api_check(req, captions_list(req, node_id_parse(req->id), &list), "broadcast")) {
        api_reply(req, 200, JSON_OBJECT(JSON_TAKE("captions", list)));
    }
}

static void get_track(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1];
    if (captions_language_of_path(req, language)) {
        captions_download(req, language);
    }
}

/* --- Changing --- */

bool captions_require_ended(struct api_request *req, uint32_t rules)
{
    struct lifecycle_broadcast b;
    int rc = lifecycle_broadcast(req->views, req->name, node_id_parse(req->id), &b);
    if (api_check(req, rc, "broadcast") && b.ended_ms == 0) {
        api_error(req, 409, "live", "the broadcast is still running; try again after its end");
    }
    return !req->answered && api_require_rules(req, VIEW_LIFECYCLE, req->name, rules);
}

struct track_upload {
    char language[CUE_LANGUAGE_MAX + 1];
    struct caption_report report;
    ProtobufCBinaryData list; /* the part that is stored */
    int64_t n_cues, first_ms;
};

static json_t *faults_json(const struct caption_faults *faults)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < caption_faults_listed(faults); i++) {
        const struct cue_fault_text *text = &cue_fault_texts[faults->listed[i].kind];
        json_t *item =
            JSON_OBJECT(JSON_INT("line", faults->listed[i].line), JSON_TEXT("reason", text->reason),
                        JSON_TEXT("message", text->message));
        list = json_with_element(list, item);
    }
    return JSON_OBJECT(JSON_INT("invalid", faults->n), JSON_TAKE("skipped_lines", list));
}

/* The text with the most non-ASCII bytes shows best whether the code page was right. */
static const char *sample_of(struct cursor list)
{
    const char *sample = NULL;
    size_t most = 0;
    for (struct cue cue; most < SAMPLE_BYTES_ENOUGH && cue_take(&list, &cue);) {
        size_t n = 0;
        for (const char *c = cue.text; *c != '\0'; c++) {
            n += !isascii((unsigned char)*c);
        }
        if (n > most && cue_text_valid(cue.text)) {
            most = n;
            sample = cue.text;
        }
    }
    return sample;
}

static void reply_stored(struct api_request *req, const struct track_upload *u)
{
    bool is_unicode = strncmp(u->report.note, "utf-", strlen("utf-")) == 0;
    json_t *json =
        JSON_OBJECT(JSON_TEXT("language", u->language), JSON_TEXT("encoding", u->report.note),
                    JSON_INT("cues", req->detail), JSON_INT("skipped", u->n_cues - req->detail),
                    JSON_TEXT_IF_ANY("sample", is_unicode ? NULL : sample_of(u->report.list)));
    if (u->report.faults.n > 0) {
        json = json_with_fields(json, faults_json(&u->report.faults));
    }
    api_reply(req, 200, json);
}

static bool check_piece(struct api_request *req, const struct track_upload *u)
{
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a recording has at most %d languages; delete one first",
                  CAPTION_LANGUAGES_MAX);
    } else if (req->verdict == VERDICT_FENCED) {
        api_error(req, 409, "captions", "another file or a cut came between; send the file again");
    } else if (req->verdict == VERDICT_TOO_SHORT) {
        api_error(req, 400, "captions",
                  "no cue lies within the video: the first one starts at %" PRId64 ":%02d:%02d",
                  u->first_ms / 3600000, (int)(u->first_ms / 60000 % 60),
                  (int)(u->first_ms / 1000 % 60));
    }
    return !req->answered;
}

static bool submit_pieces(struct api_request *req, struct track_upload *u)
{
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    m.broadcast_id = node_id_parse(req->id);
    m.language = u->language;
    env_random(req->node->env, &m.upload, sizeof(m.upload));
    do {
        size_t at = (size_t)m.piece * CAPTION_PIECE_BYTES, left = u->list.len - at;
        m.cues = (ProtobufCBinaryData){MIN(left, CAPTION_PIECE_BYTES), u->list.data + at};
        m.more = left > CAPTION_PIECE_BYTES;
        if (!api_submit(req, "captions", VIEW_LIFECYCLE, req->name, &m.base,
                        ACCEPT(LIMIT) | ACCEPT(FENCED) | ACCEPT(TOO_SHORT)) ||
            !check_piece(req, u)) {
            return false;
        }
        m.piece++;
    } while (m.more);
    return true;
}

/* After an error, the fold decides. */
static int64_t length_ms_of(const struct api_request *req)
{
    struct recording r;
    struct recording_span whole = {0};
    int rc = recording_open(req->views, req->name, node_id_parse(req->id), &r);
    if (rc == 0) {
        rc = recording_whole(&r, &whole);
    }
    recording_close(&r);
    return rc == 0 ? whole.to.position_us / 1000 : INT64_MAX;
}

/* Such a file must not replace a good track with the few cues that are left. */
static bool require_most_cues(struct api_request *req, const struct track_upload *u)
{
    const struct caption_faults *faults = &u->report.faults;
    if (faults->n > u->n_cues) {
        api_error(req, 400, "captions",
                  "line %u: %s; %u cues are invalid and only %" PRId64 " valid, so none is stored",
                  faults->listed[0].line, cue_fault_texts[faults->listed[0].kind].message,
                  faults->n, u->n_cues);
    }
    return !req->answered;
}

/* The process is not trusted: the fold checks its list. */
static bool read_track(struct api_request *req, ProtobufCBinaryData result, struct track_upload *u)
{
    if (!captions_language_of_path(req, u->language)) {
        return false;
    }
    if (!caption_report_parse(result.data, result.len, &u->report)) {
        return api_check(req, WEIR_ECORRUPT, "captions");
    }
    struct cursor c = u->report.list;
    if (c.len == 0) {
        api_error(req, 400, "captions", "%s", u->report.note);
        return false;
    }
    u->list = (ProtobufCBinaryData){c.len, result.data + (result.len - c.len)};
    const int64_t length_ms = length_ms_of(req);
    for (struct cue cue; cue_take(&c, &cue); u->n_cues++) {
        u->first_ms = u->n_cues == 0 ? cue.start_ms : u->first_ms;
        /* Cues after the end stay out of the log. An empty list would delete the track. */
        if (u->n_cues == 0 || cue.start_ms < length_ms) {
            u->list.len = c.pos;
        }
    }
    return require_most_cues(req, u);
}

static void put_track(struct api_request *req)
{
    static const struct conversion_kind kind = {CHILD_CAPTIONS, CAPTION_REPORT_MAX,
                                                "this file has too much text",
                                                "this file can't be read"};
    char language[CUE_LANGUAGE_MAX + 1];
    const char *encoding = api_query(req, "encoding");
    if (encoding != NULL && !encoding_name_valid(encoding)) {
        API_MALFORMED(req, "encoding", "expected a name such as windows-1250");
    }
    if (req->answered || !captions_language_of_path(req, language) ||
        !captions_require_ended(req, VIEW_RULES_14)) {
        return;
    }
    char argument[ENCODING_NAME_MAX + 2];
    if (encoding != NULL) {
        (void)str_print(argument, sizeof(argument), "=%s", encoding);
    }
    ProtobufCBinaryData result;
    if (!conversion_run_of(req, &kind, encoding != NULL ? argument : language, "captions",
                           "file with captions", &result)) {
        return;
    }
    struct track_upload u = {0};
    if (read_track(req, result, &u) && budget_charge_log(req, u.list.len) &&
        submit_pieces(req, &u)) {
        reply_stored(req, &u);
    }
}

static void delete_track(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1];
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    m.broadcast_id = node_id_parse(req->id);
    m.language = language;
    if (captions_language_of_path(req, language) && captions_require_ended(req, VIEW_RULES_14) &&
        api_submit(req, "captions", VIEW_LIFECYCLE, req->name, &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", language), JSON_FLAG("deleted", true)));
    }
}

#define TRACKS "/channels/NAME/broadcasts/ID/captions"
#define TRACK  TRACKS "/LANGUAGE"
static const struct field track_fields[] = {
    BODY_FILE("captions", "text/*", ENDPOINT_FILE_MAX), OPTIONAL("encoding", STRING), {0}};

const struct endpoint api_caption_files[] = {
    API_ROW("GET", "/api" TRACKS, API_EDITOR, AT_HOME, UNCACHED, get_tracks, NULL, "CaptionList",
            "the languages of a recording's captions", .catch_up = WITH_LIFECYCLE,
            .scopes = "captions videos"),
    API_ROW(
        "GET", "/api" TRACK, API_EDITOR, AT_HOME, UNCACHED, get_track,
        TAKES(OPTIONAL("times", STRING, ONE_OF("export")), OPTIONAL("trash", INTEGER, .max = 1)),
        "text/vtt",
        "a recording's captions in one language, as a file; with `trash`, also from the trash",
        .catch_up = WITH_LIFECYCLE, .scopes = "captions videos"),
    API_ROW("PUT", "/api" TRACK, API_EDITOR, AT_HOME, NO_PURGE, put_track, track_fields,
            "NewCaptions", "replaces the captions in one language with a `.vtt` or `.srt` file",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .is_import_step = true,
            .catch_up = WITH_LIFECYCLE, .scopes = "captions videos"),
    API_ROW("DELETE", "/api" TRACK, API_EDITOR, AT_HOME, NO_PURGE, delete_track, NULL, "Deleted",
            "deletes it", .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_LIFECYCLE,
            .scopes = "captions videos"),
    API_ROW("GET", "/api/admin" TRACKS, API_OPERATOR, AT_HOME, UNCACHED, get_tracks, NULL,
            "CaptionList", "the captions of any recording", .catch_up = WITH_LIFECYCLE),
    API_ROW("PUT", "/api/admin" TRACK, API_OPERATOR, AT_HOME, NO_PURGE, put_track, track_fields,
            "NewCaptions", "replaces the captions of any recording in one language",
            .catch_up = WITH_LIFECYCLE),
    API_ROW("DELETE", "/api/admin" TRACK, API_OPERATOR, AT_HOME, NO_PURGE, delete_track, NULL,
            "Deleted", "deletes the captions of any recording in one language",
            .catch_up = WITH_LIFECYCLE),
    {0},
};
