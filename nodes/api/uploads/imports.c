/* Uploads that begin with their details and a source. Their bytes follow through tus. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "nodes/api/limits.h"
#include "nodes/api/list.h"
#include "nodes/api/recordings/bulk.h"
#include "nodes/api/recordings/details.h"
#include "nodes/api/reply.h"
#include "nodes/api/uploads/creation.h"
#include "nodes/api/uploads/json.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/draft.h"

/* As many as a request with chapters alone has. With more, the details would not fit a record. */
#define CHAPTER_BYTES_MAX ENDPOINT_BODY_MAX
#define ITEM_WORK         4 /* an item reads several entries */

static_assert(BULK_MAX <= IMPORT_PROGRESS_MAX, "one record takes all videos of a request");

static const char *const step_names[IMPORT_STEPS] = {[IMPORT_THUMBNAIL] = "thumbnail",
                                                     [IMPORT_CAPTIONS] = "captions",
                                                     [IMPORT_COLLECTIONS] = "collections",
                                                     [IMPORT_AUDIENCE] = "audience"};

static bool require_imports(struct api_request *req)
{
    return api_find_channel(req, NULL) &&
           api_require_rules(req, VIEW_LIFECYCLE, req->name, UPLOAD_DETAILS_RULES);
}

static uint32_t read_steps(struct api_request *req, const char *field)
{
    char *names[IMPORT_STEPS];
    const size_t n = api_texts(req, field, names);
    uint32_t steps = 0;
    for (size_t i = 0; i < n; i++) {
        for (unsigned step = 0; step < IMPORT_STEPS; step++) {
            steps |= strcmp(names[i], step_names[step]) == 0 ? 1U << step : 0;
        }
    }
    return steps;
}

/* --- States --- */

static const char *state_of(const struct upload_source *s)
{
    if (lifecycle_is_unfinished_upload(&s->broadcast)) {
        return s->offset < s->length ? "receiving" : "converting";
    }
    return s->broadcast.trash.offset != 0 ? "trashed" : "done";
}

static bool is_draft(const struct api_request *req, const struct lifecycle_broadcast *b)
{
    struct account_audience a;
    return accounts_broadcast_audience(req->views, req->name, b->id, b->started_ms, &a) == 0 &&
           accounts_is_draft(req->views, req->name, b->id, &a);
}

static json_t *import_json(const struct api_request *req, const struct upload_source *s)
{
    json_t *pending = json_array();
    for (unsigned step = 0; step < IMPORT_STEPS; step++) {
        if ((s->pending & 1U << step) != 0) {
            pending = json_with_element(pending, json_string(step_names[step]));
        }
    }
    return JSON_OBJECT(
        JSON_TEXT("source", s->text),
        JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, s->broadcast.id)),
        JSON_TEXT("state", state_of(s)), JSON_WHEN(s->length > 0, JSON_INT("length", s->length)),
        JSON_WHEN(s->length > 0, JSON_INT("offset", s->offset)),
        JSON_FLAG("draft", is_draft(req, &s->broadcast)), JSON_TAKE("pending", pending));
}

static int list_one(void *data, const struct upload_source *s)
{
    struct api_list *list = data;
    char cursor[API_CURSOR_MAX];
    (void)snprintf(cursor, sizeof(cursor), "%016" PRIx64, s->broadcast.id);
    (void)api_list_spend(list, ITEM_WORK);
    return api_list_add(list, import_json(list->req, s), cursor);
}

static int list_step(struct api_list *list)
{
    return upload_sources_each(list->views, list->req->name, node_id_parse(list->cursor), list_one,
                               list);
}

/* Another node may just have published a draft. */
static void get_imports(struct api_request *req)
{
    if (require_imports(req) && api_catch_up(req, VIEW_ACCOUNTS, req->name)) {
        api_list_send(api_list_new_paged(req, "imports", list_step));
    }
}

/* --- Creation --- */

static void read_chapters(struct api_request *req, Weir__RecordingEdit *edit)
{
    size_t n_bytes = 0;
    if (!api_has(req, "chapters") || !details_read_chapters(req, RECORDING_MS_MAX, edit)) {
        return;
    }
    for (size_t i = 0; i < edit->n_chapters; i++) {
        n_bytes += strlen(edit->chapters[i]->title);
    }
    if (n_bytes > CHAPTER_BYTES_MAX) {
        API_MALFORMED(req, "chapters", "their titles have more than %d bytes in all",
                      CHAPTER_BYTES_MAX);
    }
}

static void read_source(struct api_request *req, Weir__UploadCreate *m)
{
    m->source = message_text(api_text(req, "source"));
    m->pending = read_steps(req, "pending");
    if (api_has(req, "source") && !upload_source_valid(m->source)) {
        API_MALFORMED(req, "source", "expected ASCII without blanks, such as youtube:ID");
    } else if (!api_has(req, "source") && m->pending != 0) {
        API_MALFORMED(req, "pending", "only an upload with a source can have it");
    }
}

static bool read_import(struct api_request *req, struct creation *c)
{
    Weir__RecordingEdit *edit = details_edit_new(req);
    if (edit == NULL) {
        return false;
    }
    c->record.length = (uint64_t)api_number64(req, "length", 0);
    if (!creation_take_metadata(req, c, api_text(req, "metadata"))) {
        API_MALFORMED(req, "metadata", CREATION_METADATA_RULE, UPLOAD_METADATA_MAX);
    }
    if (api_has(req, "title")) {
        c->record.title = message_text(api_text(req, "title"));
        c->record.prefers_file_title = false;
    }
    details_read_texts(req, edit);
    read_chapters(req, edit);
    c->record.edit = edit->which != 0 ? edit : NULL;
    read_source(req, &c->record);
    return !req->answered;
}

/* False: the request was answered. */
static bool require_new(struct api_request *req, const char *source)
{
    struct upload_source first;
    const int rc = source[0] != '\0' ? upload_source_find(req->views, req->name, source, &first)
                                     : WEIR_ENOTFOUND;
    if (rc == WEIR_ENOTFOUND || !api_check(req, rc, "source")) {
        return !req->answered;
    }
    json_t *message = json_sprintf("%s already has %s as the recording %016" PRIx64, req->name,
                                   source, first.broadcast.id);
    api_reply_failure(req, 409,
                      JSON_OBJECT(JSON_TEXT("error", "source_exists"),
                                  JSON_TAKE("message", message),
                                  JSON_TAKE("existing", import_json(req, &first))));
    return false;
}

static void reply_created(struct api_request *req, const struct creation *c)
{
    struct upload u;
    if (!c->is_repeat) {
        if (api_check(req, upload_get(req->views, req->name, c->record.id, &u), "upload")) {
            api_reply(req, 201, upload_json(req->name, &u));
        }
    } else if (require_new(req, c->record.source)) { /* the first one has ended since */
        (void)api_check(req, WEIR_EUNAVAILABLE, "source");
    }
}

/* A repeat is recognised before all limits, so it also works in a full channel. The fold decides
 * between parallel requests. */
static void post_import(struct api_request *req)
{
    struct creation c = {.record = WEIR__UPLOAD_CREATE__INIT};
    if (read_import(req, &c) && require_imports(req) && require_new(req, c.record.source) &&
        creation_check_length(req, &c) && api_limit_rate(req, LIMIT_IMPORTS, req->who.user, NULL) &&
        creation_submit(req, &c)) {
        reply_created(req, &c);
    }
}

/* --- Steps --- */

static void delete_pending(struct api_request *req)
{
    Weir__SourceProgress m = WEIR__SOURCE_PROGRESS__INIT;
    uint64_t ids[BULK_MAX];
    m.broadcasts = ids;
    m.steps = read_steps(req, "steps");
    struct bulk *bulk = bulk_read(req);
    if (bulk == NULL || !require_imports(req)) {
        return;
    }
    for (size_t i = 0; i < bulk->n; i++) {
        struct bulk_item *item = &bulk->items[i];
        const bool is_known = upload_source_is_known(req->views, req->name, item->id);
        item->result = is_known ? VERDICT_OK : VERDICT_NOT_FOUND;
        if (is_known) {
            ids[m.n_broadcasts++] = item->id;
        }
    }
    if (m.n_broadcasts == 0 || api_submit(req, "import", VIEW_LIFECYCLE, req->name, &m.base, 0)) {
        bulk_reply(req, bulk);
    }
}

#define STEP_LIMITS .items_max = IMPORT_STEPS, ONE_IN(step_names)

static const struct field import_fields[] = {
    REQUIRED("length", INTEGER, .max = (int64_t)UPLOAD_LENGTH_MAX),
    OPTIONAL("source", STRING, .min = 1, .max = UPLOAD_SOURCE_MAX),
    TITLE_FIELD,
    DESCRIPTION_FIELD,
    DATE_FIELD,
    OPTIONAL("chapters", STRINGS, .items_max = DETAILS_CHAPTERS_MAX),
    OPTIONAL("pending", STRINGS, STEP_LIMITS),
    OPTIONAL("metadata", STRING, .max = UPLOAD_METADATA_MAX),
    {0},
};

const struct endpoint api_imports[] = {
    API_ROW("POST", "/api/channels/NAME/imports", API_EDITOR, AT_HOME, NO_PURGE, post_import,
            import_fields, "201 Upload",
            "begins an upload with its details; a `source` that the channel has gets 409",
            .pass = true, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    API_ROW("GET", "/api/channels/NAME/imports", API_EDITOR, AT_HOME, UNCACHED, get_imports,
            TAKES(PAGE_FIELDS), "ImportList", "the uploads and recordings that have a source",
            .catch_up = WITH_LIFECYCLE, .reach = REACH_INTERNAL, .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/imports/pending", API_EDITOR, AT_HOME, NO_PURGE,
            delete_pending, TAKES(BULK_FIELD, REQUIRED("steps", STRINGS, STEP_LIMITS)),
            "BulkResult", "notes that an import has taken these steps for these videos",
            .pass = true, .limit = LIMIT_IMPORT_STEPS, .catch_up = WITH_LIFECYCLE,
            .reach = REACH_INTERNAL, .scopes = "videos"),
    {0},
};
