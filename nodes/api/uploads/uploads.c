#include "nodes/api/uploads/uploads.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "net/http/preflight.h"
#include "nodes/api/limits.h"
#include "nodes/api/uploads/copy.h"
#include "nodes/api/uploads/creation.h"
#include "nodes/api/uploads/download.h"
#include "nodes/api/uploads/json.h"
#include "nodes/api/uploads/probe.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/json/build.h"
#include "views/upload/metadata.h"

#define TUS_VERSION  "1.0.0"
#define EXPOSED      "Access-Control-Expose-Headers: *\r\n" /* the server adds the version */
#define PIECE_TYPE   "application/offset+octet-stream"
#define HEADERS_SIZE (UPLOAD_METADATA_MAX + 512)
#define LISTED_MAX   100 /* refused ones, or those with a warning */

static_assert(HTTP_PIECE_BYTES <= UPLOAD_PIECE_MAX, "a piece of a request is one of the file");

/* --- Requests and answers; false: the request was answered --- */

/* A request that sends no bytes may leave the version out. */
static bool require_version(struct api_request *req, bool is_optional)
{
    const char *version = api_header(req, "Tus-Resumable");
    req->headers = EXPOSED;
    if (version != NULL ? strcmp(version, TUS_VERSION) != 0 : !is_optional) {
        api_error(req, 412, "version", "send the header Tus-Resumable: " TUS_VERSION);
    }
    return !req->answered;
}

static bool read_number(struct api_request *req, const char *header, uint64_t *ret_number)
{
    const char *text = api_header(req, header);
    if (text == NULL || !api_number_parse(text, INT64_MAX, ret_number)) {
        api_error(req, 400, "malformed", "%s: expected a header with a number of bytes", header);
    }
    return !req->answered;
}

static bool find_upload(struct api_request *req, struct upload *ret_upload)
{
    return api_check(req, upload_get(req->views, req->name, node_id_parse(req->id), ret_upload),
                     "upload");
}

/* WEIR_ENOTFOUND: it is in the trash. */
static int find_recording(const struct api_request *req, uint64_t id)
{
    struct recording r;
    int rc = recording_open_listed(req->views, req->name, id, &r);
    recording_close(&r);
    return rc;
}

/* A file that was refused after its last piece has only a state, as its transfer has succeeded. */
static bool require_supported(struct api_request *req, const struct upload *u)
{
    if (u->state == UPLOAD_REFUSED && u->offset < u->length) {
        api_error(req, 415, u->reason, "%s", u->message);
    }
    return !req->answered;
}

static void put_expiry(struct strbuf *headers, int64_t ms)
{
    const time_t seconds = (time_t)(ms / 1000);
    char date[64];
    struct tm tm;
    if (gmtime_r(&seconds, &tm) != NULL &&
        strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", &tm) > 0) {
        strbuf_printf(headers, "Upload-Expires: %s\r\n", date);
    }
}

static void add_expiry_to_errors(struct api_request *req, const struct upload *u)
{
    char *text = u->state == UPLOAD_RECEIVING ? api_alloc(req, HEADERS_SIZE) : NULL;
    if (text != NULL) {
        struct strbuf headers = strbuf_over(text, HEADERS_SIZE);
        strbuf_put(&headers, EXPOSED);
        put_expiry(&headers, u->expires_ms);
        req->headers = text;
    }
}

/* 200 for a read, 201 for a creation, 204 for a piece. */
static void reply_upload(struct api_request *req, int status)
{
    char text[HEADERS_SIZE];
    struct strbuf headers = strbuf_over(text, sizeof(text));
    struct upload u;
    req->headers = EXPOSED;
    if (!find_upload(req, &u) || (status == 204 && !require_supported(req, &u))) {
        return;
    }
    strbuf_printf(&headers, "Upload-Offset: %" PRIu64 "\r\nUpload-Length: %" PRIu64 "\r\n",
                  u.offset, u.length);
    if (u.state == UPLOAD_RECEIVING) {
        put_expiry(&headers, u.expires_ms);
    }
    if (status == 201) {
        strbuf_printf(&headers, "Location: /api/channels/%s/uploads/%s\r\n", req->name, req->id);
    } else if (status == 204) { /* for net/http/pieces.h */
        const struct channel_owner owner = channel_owner_of(req->node, req->name);
        strbuf_printf(&headers, "Upload-Account: %s\r\n", owner.name);
    } else if (status == 200 && u.metadata[0] != '\0') {
        strbuf_printf(&headers, "Upload-Metadata: %s\r\n", u.metadata);
    }
    api_reply_with(req, status, upload_json(req->name, &u), text);
}

/* --- Creation --- */

static bool read_creation(struct api_request *req, struct creation *c)
{
    const char *metadata = api_header(req, "Upload-Metadata");
    const char *deferral = api_header(req, "Upload-Defer-Length");
    if (!require_version(req, false) || !read_number(req, "Upload-Length", &c->record.length)) {
        return false;
    }
    if (deferral != NULL && strcmp(deferral, "1") != 0) {
        api_error(req, 400, "malformed", "Upload-Defer-Length: send only Upload-Length");
    }
    if (creation_check_length(req, c) &&
        !creation_take_metadata(req, c, metadata != NULL ? metadata : "")) {
        api_error(req, 400, "malformed", "Upload-Metadata: " CREATION_METADATA_RULE,
                  UPLOAD_METADATA_MAX);
    }
    return !req->answered;
}

static void post_upload(struct api_request *req)
{
    struct creation c = {.record = WEIR__UPLOAD_CREATE__INIT};
    if (read_creation(req, &c) && creation_submit(req, &c)) {
        reply_upload(req, 201);
    }
}

/* --- Pieces --- */

struct replication {
    struct api_request *req;
    int status;
    unsigned n_nodes;
    char nodes[STORE_NODES_MAX][CONFIG_NAME_MAX]; /* that hold the piece */
};

static void on_stored(void *data, int status, const char *const *nodes, unsigned n)
{
    struct replication *r = data;
    r->status = status;
    r->n_nodes = status == 0 ? n : 0;
    for (unsigned i = 0; i < r->n_nodes; i++) {
        (void)snprintf(r->nodes[i], sizeof(r->nodes[i]), "%s", nodes[i]);
    }
    api_resume(r->req);
}

/* Takes the reference to the body. */
static bool replicate(struct api_request *req, const Weir__UploadPiece *piece,
                      struct http_body *body, struct replication *ret_replication)
{
    char name[LIFECYCLE_OBJECT_MAX + 1];
    *ret_replication = (struct replication){.req = req};
    upload_piece_name(piece, name);
    if (api_wait(req)) {
        int rc = store_replicate(req->node->store_cluster, req->name, name, 0, body, on_stored,
                                 ret_replication, NULL);
        if (rc != 0) {
            on_stored(ret_replication, rc, NULL, 0);
        }
    }
    http_body_unref(body);
    if (api_await(req, "store") && ret_replication->status == WEIR_ENOSPC) {
        api_error(req, 507, "disk_full", "the disks of this site are full; continue later");
    }
    return api_check(req, ret_replication->status, "upload");
}

static bool submit_piece(struct api_request *req, Weir__UploadPiece piece, struct replication *r)
{
    char *names[STORE_NODES_MAX];
    for (unsigned i = 0; i < r->n_nodes; i++) {
        names[i] = r->nodes[i];
    }
    piece.nodes = names;
    piece.n_nodes = r->n_nodes;
    if (api_submit(req, "upload", VIEW_LIFECYCLE, req->name, &piece.base, ACCEPT(ORDER)) &&
        req->verdict == VERDICT_ORDER) {
        api_error(req, 409, "offset",
                  "another request has continued this upload; ask for its offset");
    }
    return !req->answered;
}

static void store_piece(struct api_request *req, const struct upload *u)
{
    struct http_body *body = http_request_take_body(req->ex);
    Weir__UploadPiece piece = WEIR__UPLOAD_PIECE__INIT;
    struct replication replication;
    if (body == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "upload");
        return;
    }
    piece.id = u->id;
    piece.offset = u->offset;
    piece.size = (uint32_t)body->len;
    piece.crc32c = crc32c(0, body->data, body->len);
    piece.nonce = (uint32_t)env_random_u64(req->node->env);
    if (replicate(req, &piece, body, &replication) && submit_piece(req, piece, &replication) &&
        upload_probe_if_due(req, &piece)) {
        reply_upload(req, 204);
    }
}

/* Runs for each piece of the client's request (net/http/pieces.h). */
static void patch_upload(struct api_request *req)
{
    struct upload u;
    uint64_t offset = 0;
    size_t len = 0;
    if (!require_version(req, false) || !read_number(req, "Upload-Offset", &offset) ||
        !find_upload(req, &u)) {
        return;
    }
    add_expiry_to_errors(req, &u);
    if (!require_supported(req, &u) || !api_require_type(req, PIECE_TYPE)) {
        return;
    }
    (void)http_request_body(req->ex, &len);
    if (offset != u.offset) {
        api_error(req, 409, "offset", "Upload-Offset: this upload continues at %" PRIu64, u.offset);
    } else if (len > u.length - u.offset) {
        api_error(req, 400, "malformed", "the bytes exceed the Upload-Length of %" PRIu64,
                  u.length);
    } else if (len == 0) {
        reply_upload(req, 204);
    } else if (u.n_pieces == UPLOAD_PIECES_MAX) {
        api_error(req, 403, "limit",
                  "an upload has at most %d pieces; begin again with larger ones",
                  UPLOAD_PIECES_MAX);
    } else {
        store_piece(req, &u);
    }
}

/* --- Reads --- */

static void get_upload(struct api_request *req)
{
    if (require_version(req, true)) {
        reply_upload(req, 200);
    }
}

struct listing {
    struct api_request *req;
    json_t *list;
};

static int add_to(const struct listing *l, const struct upload *u)
{
    return json_array_append_new(l->list, upload_json(l->req->name, u)) == 0 ? 0 : WEIR_ENOMEM;
}

static int add_unless_done(void *data, const struct upload *u)
{
    const struct listing *l = data;
    if (u->state == UPLOAD_DONE ||
        (u->state == UPLOAD_REFUSED && json_array_size(l->list) >= LISTED_MAX)) {
        return 0;
    }
    return add_to(l, u);
}

static int add_warned(void *data, const struct upload *u)
{
    const struct listing *l = data;
    if (u->state != UPLOAD_DONE || (u->reason[0] == '\0' && !u->has_losses) ||
        json_array_size(l->list) >= LISTED_MAX) {
        return 0;
    }
    int rc = find_recording(l->req, u->id);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return add_to(l, u);
}

static int add_exported(void *listing, const struct upload *u)
{
    return u->keeps_original ? add_to(listing, u) : add_unless_done(listing, u);
}

static json_t *list_json(struct api_request *req, upload_cb add)
{
    struct listing l = {req, json_array()};
    (void)api_check(req, uploads_each(req->views, req->name, add, &l), "uploads");
    return l.list;
}

json_t *uploads_export(struct api_request *req)
{
    return list_json(req, add_exported);
}

static void get_uploads(struct api_request *req)
{
    if (api_find_channel(req, NULL)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TAKE("uploads", list_json(req, add_unless_done)),
                              JSON_TAKE("warnings", list_json(req, add_warned)),
                              JSON_INT("max_bytes", creation_length_max(req->node))));
    }
}

static void serve_options(const struct endpoint_call *call)
{
    const struct api *api = call->role;
    char headers[HEADERS_SIZE];
    if (http_header(call->ex, "Access-Control-Request-Method") != NULL) {
        http_respond_preflight(call->ex, "GET, HEAD, POST, ");
        return;
    }
    (void)snprintf(
        headers, sizeof(headers),
        EXPOSED "Access-Control-Allow-Origin: *\r\n"
                "Tus-Extension: creation,expiration,termination\r\nTus-Max-Size: %" PRIu64 "\r\n",
        creation_length_max(api->node));
    http_respond(call->ex, 204, "", headers, NULL);
}

/* --- Termination --- */

static bool submit_cancellation(struct api_request *req, uint64_t id)
{
    Weir__UploadEnd m = WEIR__UPLOAD_END__INIT;
    m.id = id;
    m.how = UPLOAD_CANCELLED;
    return api_submit(req, "upload", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(NOT_FOUND));
}

static void delete_upload(struct api_request *req)
{
    struct upload u;
    if (require_version(req, true) && find_upload(req, &u) && submit_cancellation(req, u.id)) {
        api_reply(req, 204, json_object());
    }
}

static int take_id(void *ret_id, const struct upload *u)
{
    *(uint64_t *)ret_id = u->id;
    return 1;
}

bool uploads_erase(struct api_request *req)
{
    for (;;) {
        uint64_t id = 0;
        if (!api_check(req, uploads_each(req->views, req->name, take_id, &id), "uploads") ||
            id == 0) {
            return !req->answered;
        }
        if (!submit_cancellation(req, id)) {
            return false;
        }
    }
}

/* --- Originals --- */

/* The trash hides it too, or else the owner could bring back what the staff has removed. */
static bool find_original(struct api_request *req, struct upload *ret_upload)
{
    const uint64_t id = node_id_parse(req->id);
    const int found = upload_get(req->views, req->name, id, ret_upload);
    if (found == WEIR_ENOTFOUND && find_recording(req, id) == 0) {
        api_error(req, 404, "not_found",
                  "this recording has no original file, which is kept only until an incomplete "
                  "recording is accepted or cut");
        return false;
    }
    if (!api_check(req, found, "upload")) {
        return false;
    }
    if (!ret_upload->keeps_original) {
        api_error(req, 404, "not_found", "upload %s keeps no original file", req->id);
        return false;
    }
    return api_check(req, find_recording(req, ret_upload->id), "broadcast");
}

static void get_original(struct api_request *req)
{
    struct upload u;
    if (find_original(req, &u)) {
        upload_download(req, &u);
    }
}

static bool has_audio_track(const struct upload *u, uint32_t number)
{
    for (unsigned i = 0; i < u->n_audio_tracks; i++) {
        if (u->audio_tracks[i].number == number) {
            return true;
        }
    }
    return false;
}

/* The result is another recording, because caches keep the segments of this one. */
static void convert_original(struct api_request *req)
{
    const uint32_t track = api_number(req, "audio_track", 0);
    struct creation c = {.record = WEIR__UPLOAD_CREATE__INIT};
    struct lifecycle_info info;
    struct upload u;
    if (!find_original(req, &u) ||
        !api_check(req, lifecycle_info(req->views, req->name, u.id, &info), "broadcast")) {
        return;
    }
    if (!has_audio_track(&u, track)) {
        API_MALFORMED(req, "audio_track", "the file has no audio track %" PRIu32, track);
        return;
    }
    upload_title_of_track(info.title, track, c.parsed.title);
    c.record.title = c.parsed.title;
    c.record.length = u.length;
    c.record.original_id = u.id;
    c.record.audio_track = track;
    if (copy_given_details(req, &u, &c.record.edit) && creation_submit(req, &c)) {
        reply_upload(req, 201);
    }
}

static int is_converting_file(void *id, const struct upload *u)
{
    return u->state == UPLOAD_CONVERTING && u->file_id == *(const uint64_t *)id;
}

static void delete_original(struct api_request *req)
{
    struct upload u;
    if (!find_original(req, &u)) {
        return;
    }
    int rc = uploads_each(req->views, req->name, is_converting_file, &u.id);
    if (rc == 1) {
        api_error(req, 409, "converting", "the file is being converted again; wait for that");
    } else if (api_check(req, rc, "uploads") && submit_cancellation(req, u.id)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("deleted", true)));
    }
}

#define ORIGINAL "/api/channels/NAME/uploads/ID/original"

const struct endpoint api_uploads[] = {
    API_ROW("OPTIONS", "/api/channels/NAME/uploads", API_ANYONE, AT_HOME, NO_PURGE, NULL, NULL,
            "204", "the version, extensions and size limit of tus", .serve = serve_options),
    API_ROW("POST", "/api/channels/NAME/uploads", API_EDITOR, AT_HOME, NO_PURGE, post_upload, NULL,
            "201 Upload", "begins the upload of a recording, with the headers of tus", .pass = true,
            .limit = LIMIT_UPLOADS, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("GET", "/api/channels/NAME/uploads", API_EDITOR, AT_HOME, UNCACHED, get_uploads, NULL,
            "UploadList", "the unfinished and the refused uploads", .catch_up = WITH_LIFECYCLE,
            .reach = REACH_INTERNAL, .scopes = "videos"),
    API_ROW("GET", "/api/channels/NAME/uploads/ID", API_EDITOR, AT_HOME, UNCACHED, get_upload, NULL,
            "Upload", "the offset and the state of an upload", .catch_up = WITH_LIFECYCLE,
            .reach = REACH_INTERNAL, .scopes = "videos"),
    API_ROW("PATCH", "/api/channels/NAME/uploads/ID", API_EDITOR, AT_HOME, NO_PURGE, patch_upload,
            TAKES(SMALL_FILE("the file", "application/offset+octet-stream")), "204",
            "appends to an upload", .pass = true, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/uploads/ID", API_EDITOR, AT_HOME, NO_PURGE, delete_upload,
            NULL, "204", "cancels an upload; a finished recording stays", .pass = true,
            .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("GET", ORIGINAL, API_EDITOR, AT_HOME, UNCACHED, get_original, NULL,
            "application/octet-stream", "the original file of an incomplete recording",
            .catch_up = WITH_LIFECYCLE, .reach = REACH_INTERNAL, .scopes = "videos"),
    API_ROW("POST", ORIGINAL, API_EDITOR, AT_HOME, NO_PURGE, convert_original,
            TAKES(REQUIRED("audio_track", INTEGER, .min = 1, .max = UPLOAD_TRACKS_MAX)),
            "201 Upload", "converts the original file into another draft", .pass = true,
            .limit = LIMIT_CHANNEL_CHANGES, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("DELETE", ORIGINAL, API_EDITOR, AT_HOME, NO_PURGE, delete_original, NULL, "Deleted",
            "accepts an incomplete recording, and erases its original file", .pass = true,
            .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    {0},
};
