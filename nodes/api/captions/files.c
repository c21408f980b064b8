/* Lists, replaces and deletes the tracks of a recording. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "media/text/caption_file.h"
#include "nodes/api/captions/captions.h"
#include "nodes/api/channels/conversion.h"
#include "nodes/api/limits.h"
#include "nodes/api/recordings/budget.h"
#include "views/text.h"

#define NOTE_MAX 256 /* the encoding's name, or why the file is bad */

/* The last word of the path. False: the request was answered, or its client has gone. */
static bool read_language(struct api_request *req, char ret_tag[CUE_LANGUAGE_MAX + 1])
{
    if (req->ex == NULL) {
        return api_check(req, WEIR_ECLOSED, "captions");
    }
    return captions_read_language(req, strrchr(http_path(req->ex), '/') + 1, ret_tag);
}

/* --- Reading --- */

static int add_track(struct recording *r, const char *language, json_t *list)
{
    struct caption_track track;
    int rc = captions_track(r, language, &track);
    if (rc != 0) {
        return rc;
    }
    json_t *path = json_sprintf("/api/channels/%s/broadcasts/%016" PRIx64 "/captions/%s",
                                r->channel, r->id, language);
    json_t *item = json_pack("{s:s, s:I, s:o}", "language", language, "cues",
                             (json_int_t)track.n_cues, "download", path);
    return json_array_append_new(list, item) == 0 ? 0 : WEIR_ENOMEM;
}

int captions_list(const struct api_request *req, uint64_t broadcast, json_t **ret_list)
{
    struct recording r;
    struct caption_languages languages;
    int rc = recording_open_listed(req->views, req->name, broadcast, &r);
    if (rc != 0) {
        return rc;
    }
    json_t *list = json_array();
    rc = captions_languages(&r, &languages);
    for (unsigned i = 0; rc == 0 && i < languages.n; i++) {
        rc = add_track(&r, languages.tags[i], list);
    }
    recording_close(&r);
    if (rc != 0) {
        json_decref(list);
        return rc;
    }
    *ret_list = list;
    return 0;
}

static void get_tracks(struct api_request *req)
{
    json_t *list = NULL;
    if (api_check(req, captions_list(req, node_id_parse(req->id), &list), "broadcast")) {
        api_reply(req, 200, json_pack("{s:o}", "captions", list));
    }
}

static void get_track(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1];
    if (read_language(req, language)) {
        captions_download(req, language);
    }
}

/* --- Changing --- */

static bool require_ended(struct api_request *req)
{
    struct lifecycle_broadcast b;
    int rc = lifecycle_broadcast(req->views, req->name, node_id_parse(req->id), &b);
    if (api_check(req, rc, "broadcast") && b.ended_ms == 0) {
        api_error(req, 409, "live", "the broadcast is still running; try again after its end");
    }
    return !req->answered && api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_14);
}

struct track_upload {
    char language[CUE_LANGUAGE_MAX + 1];
    const char *encoding;
    ProtobufCBinaryData list;
    int64_t n_cues, first_ms;
    Weir__CaptionTrack m;
};

static void submit_piece(struct api_request *req);

static void check_piece(struct api_request *req)
{
    struct track_upload *u = req->state;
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
    } else if (u->m.more) {
        u->m.piece++;
        submit_piece(req);
    } else {
        api_reply(req, 200,
                  json_pack("{s:s, s:s, s:I, s:I}", "language", u->language, "encoding",
                            u->encoding, "cues", (json_int_t)req->detail, "skipped",
                            (json_int_t)(u->n_cues - req->detail)));
    }
}

static void submit_piece(struct api_request *req)
{
    struct track_upload *u = req->state;
    size_t at = (size_t)u->m.piece * CAPTION_PIECE_BYTES, left = u->list.len - at;
    u->m.cues = (ProtobufCBinaryData){MIN(left, CAPTION_PIECE_BYTES), u->list.data + at};
    u->m.more = left > CAPTION_PIECE_BYTES;
    API_STEPS(req, check_piece);
    api_submit(req, "captions", VIEW_LIFECYCLE, req->name, &u->m.base,
               ACCEPT(LIMIT) | ACCEPT(FENCED) | ACCEPT(TOO_SHORT));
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

/* The process is not trusted: the fold checks its list. */
static void store_track(struct api_request *req)
{
    const ProtobufCBinaryData result = ((const struct conversion *)req->state)->result;
    struct cursor c = {.data = result.data, .len = result.len};
    const char *note = text_borrow(&c);
    if (note == NULL || !text_valid_within(note, NOTE_MAX)) {
        (void)api_check(req, WEIR_ECORRUPT, "captions");
    } else if (cursor_left(&c) == 0) {
        api_error(req, 400, "captions", "%s", note);
    }
    struct track_upload *u = api_state(req, sizeof(*u));
    if (u == NULL || !read_language(req, u->language)) {
        return;
    }
    u->encoding = note;
    u->list = (ProtobufCBinaryData){cursor_left(&c), result.data + c.pos};
    const size_t start = c.pos;
    const int64_t length_ms = length_ms_of(req);
    for (struct cue cue; cue_take(&c, &cue); u->n_cues++) {
        u->first_ms = u->n_cues == 0 ? cue.start_ms : u->first_ms;
        /* Cues after the end stay out of the log. An empty list would delete the track. */
        if (u->n_cues == 0 || cue.start_ms < length_ms) {
            u->list.len = c.pos - start;
        }
    }
    weir__caption_track__init(&u->m);
    u->m.broadcast_id = node_id_parse(req->id);
    u->m.language = u->language;
    env_random(req->node->env, &u->m.upload, sizeof(u->m.upload));
    API_STEPS(req, submit_piece);
    budget_charge_log(req, u->list.len);
}

static void put_track(struct api_request *req)
{
    static const struct conversion_kind kind = {CHILD_CAPTIONS, CUE_FILE_BYTES_MAX + NOTE_MAX,
                                                "this file has too much text",
                                                "this file can't be read"};
    char language[CUE_LANGUAGE_MAX + 1];
    const char *encoding = api_query(req, "encoding");
    if (encoding != NULL && !encoding_name_valid(encoding)) {
        API_MALFORMED(req, "encoding", "expected a name such as windows-1250");
    }
    if (req->answered || !read_language(req, language) || !require_ended(req)) {
        return;
    }
    API_STEPS(req, store_track);
    conversion_start_of(req, &kind, encoding != NULL ? encoding : encoding_of_language(language),
                        "captions", "file with captions");
}

static void delete_track(struct api_request *req)
{
    char language[CUE_LANGUAGE_MAX + 1];
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    m.broadcast_id = node_id_parse(req->id);
    m.language = language;
    if (read_language(req, language) && require_ended(req)) {
        api_prepare(req, 200, json_pack("{s:s, s:b}", "id", language, "deleted", true));
        api_submit(req, "captions", VIEW_LIFECYCLE, req->name, &m.base, 0);
    }
}

#define TRACKS "/channels/NAME/broadcasts/ID/captions"
#define TRACK  TRACKS "/LANGUAGE"
static const struct field track_fields[] = {
    BODY_FILE("captions", "text/*", ENDPOINT_FILE_MAX), OPTIONAL("encoding", STRING), {0}};

const struct endpoint api_caption_files[] = {
    API_ROW("GET", "/api" TRACKS, API_EDITOR, AT_HOME, UNCACHED, get_tracks, NULL, "CaptionList",
            "the languages of a recording's captions", .catch_up = WITH_LIFECYCLE,
            .scope = CAPTIONS_SCOPE),
    API_ROW("GET", "/api" TRACK, API_EDITOR, AT_HOME, UNCACHED, get_track,
            TAKES(OPTIONAL("times", STRING, ONE_OF("export"))), "text/vtt", "one of them as a file",
            .catch_up = WITH_LIFECYCLE, .scope = CAPTIONS_SCOPE),
    API_ROW("PUT", "/api" TRACK, API_EDITOR, AT_HOME, NO_PURGE, put_track, track_fields,
            "NewCaptions", "replaces it with a `.vtt` or `.srt` file", .pass = true,
            .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_LIFECYCLE, .scope = CAPTIONS_SCOPE),
    API_ROW("DELETE", "/api" TRACK, API_EDITOR, AT_HOME, NO_PURGE, delete_track, NULL, "Deleted",
            "deletes it", .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_LIFECYCLE,
            .scope = CAPTIONS_SCOPE),
    API_ROW("GET", "/api/admin" TRACKS, API_OPERATOR, AT_HOME, UNCACHED, get_tracks, NULL,
            "CaptionList", "the captions of any recording", .catch_up = WITH_LIFECYCLE),
    API_ROW("PUT", "/api/admin" TRACK, API_OPERATOR, AT_HOME, NO_PURGE, put_track, track_fields,
            "NewCaptions", "replaces those in one language", .catch_up = WITH_LIFECYCLE),
    API_ROW("DELETE", "/api/admin" TRACK, API_OPERATOR, AT_HOME, NO_PURGE, delete_track, NULL,
            "Deleted", "deletes them", .catch_up = WITH_LIFECYCLE),
    {0},
};
