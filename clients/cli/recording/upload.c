#include "clients/cli/recording/upload.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "clients/cli/recording/details.h"
#include "clients/cli/recording/review.h"
#include "clients/cli/recording/thumbnail.h"
#include "net/http.h"

#define TUS_HEADER    "Tus-Resumable: 1.0.0\r\n"
#define VALUE_MAX     560
#define METADATA_SIZE 2048
#define CHANNEL_MAX   64
#define PIECE_MIN     (64U << 10)
#define ROOM_PAUSE_MS 2000
#define PAUSE_MS      500
#define TIMEOUTS      6 /* in a row without progress, after which the command ends */
#define BAR_WIDTH     30

struct arguments {
    struct cli_cluster cluster;
    const char *channel, *file, *title, *thumbnail;
    struct cli_details details;
    bool prefers_tag, no_wait;
};

struct sending {
    const struct arguments *args;
    FILE *file;
    uint64_t length, offset;
    size_t piece_bytes;
    char metadata[METADATA_SIZE];
    char path[4 * CHANNEL_MAX];
    json_t *state;           /* the upload, as a node has described it last */
    json_t *others;          /* the channel's uploads before its creation */
    json_t *details;         /* the body of a request to /imports; NULL: tus creates the upload */
    struct http_body *image; /* of --thumbnail; NULL: there is none, or it was set earlier */
    bool has_waited;
    bool is_skipped; /* `state` is the import that has the source */
    unsigned node;
    uint64_t progressed_ns;
    int shown_percent; /* -1: no bar is open */
};

/* --- Progress --- */

/* Without a terminal, it prints a line for each tenth. */
static void show_bar(struct sending *s, const char *label, int percent)
{
    char bar[BAR_WIDTH + 1] = "";
    bool is_terminal = isatty(STDERR_FILENO) == 1;
    int step = is_terminal ? 1 : 10;
    if (s->args->cluster.json ||
        (s->shown_percent >= 0 && percent / step == s->shown_percent / step)) {
        return;
    }
    for (int i = 0; i < BAR_WIDTH; i++) {
        bar[i] = i * 100 < percent * BAR_WIDTH ? '#' : '-';
    }
    (void)dprintf(STDERR_FILENO, is_terminal ? "\r%-10s [%s] %3d %%" : "%-10s [%s] %3d %%\n", label,
                  bar, percent);
    s->shown_percent = percent;
}

static void end_bar(struct sending *s)
{
    if (s->shown_percent >= 0 && isatty(STDERR_FILENO) == 1) {
        (void)dprintf(STDERR_FILENO, "\n");
    }
    s->shown_percent = -1;
}

/* --- Requests --- */

static void set_state(struct sending *s, json_t *state)
{
    json_decref(s->state);
    s->state = state;
    s->offset = (uint64_t)admin_number(state, "offset");
}

static bool has_stalled(const struct sending *s)
{
    uint64_t waited_ms = (blocking_now_ns() - s->progressed_ns) / 1000000;
    return waited_ms >= (uint64_t)TIMEOUTS * s->args->cluster.timeout_ms;
}

/* After a failed request; takes its answer. CLI_OK: try again, at the next node. */
static enum cli_exit change_node(struct sending *s, int status, json_t *answer)
{
    const struct cli_cluster *cluster = &s->args->cluster;
    const bool is_fault = status < 0 || status >= 500 || status == 409 || answer == NULL;
    const bool may_pass = is_fault && strcmp(admin_text(answer, "cause"), "not_finalized") != 0;
    enum cli_exit rv = CLI_OK;
    if (may_pass && !has_stalled(s)) {
        s->node = (s->node + 1) % cluster->n_http;
        blocking_sleep(PAUSE_MS);
    } else if (may_pass) {
        end_bar(s);
        rv = cli_fail(CLI_UNAVAILABLE, "%s; run the command again to continue",
                      answer != NULL ? admin_text(answer, "message") : "no node answers");
    } else {
        end_bar(s);
        rv = cli_fail(CLI_FAILED, "%s", admin_text(answer, "message"));
    }
    json_decref(answer);
    return rv;
}

static enum cli_exit read_state(struct sending *s)
{
    const struct cli_cluster *cluster = &s->args->cluster;
    enum cli_exit rv = CLI_OK;
    while (rv == CLI_OK) {
        json_t *answer = NULL;
        int status = web_get(cluster, &cluster->internal[s->node], s->path, &answer);
        if (status == 200 && answer != NULL) {
            set_state(s, answer);
            break;
        }
        rv = change_node(s, status, answer);
    }
    return rv;
}

/* NULL: the reason is on stderr. */
static struct http_body *read_piece(struct sending *s)
{
    size_t n = (size_t)MIN(s->length - s->offset, s->piece_bytes);
    uint8_t *data = malloc(n);
    struct http_body *body = data != NULL ? http_body_new(data, n) : NULL;
    if (body != NULL && fseeko(s->file, (off_t)s->offset, SEEK_SET) == 0 &&
        fread(body->data, 1, n, s->file) == n) {
        return body;
    }
    const char *why = feof(s->file) ? "the file has become shorter" : strerror(errno);
    end_bar(s);
    (void)cli_fail(CLI_FAILED, "%s: %s", s->args->file, why);
    http_body_unref(body);
    return NULL;
}

static enum cli_exit send_piece(struct sending *s)
{
    const struct cli_cluster *cluster = &s->args->cluster;
    char headers[128];
    const struct web_ask ask = {
        .method = "PATCH", .path = s->path, .headers = headers, .bytes = read_piece(s)};
    json_t *answer = NULL;
    if (ask.bytes == NULL) {
        return CLI_FAILED;
    }
    (void)snprintf(headers, sizeof(headers),
                   TUS_HEADER
                   "Content-Type: application/offset+octet-stream\r\nUpload-Offset: %" PRIu64
                   "\r\n",
                   s->offset);
    int status = web_ask_quietly(cluster, &cluster->internal[s->node], &ask, &answer);
    size_t n = ask.bytes->len;
    http_body_unref(ask.bytes);
    if (status == 204) {
        s->offset += n;
        return CLI_OK;
    }
    if (status == 415 && answer != NULL) {
        end_bar(s);
        (void)cli_fail(CLI_FAILED, "%s: %s", s->args->file, admin_text(answer, "message"));
        json_decref(answer);
        return CLI_FAILED;
    }
    if (status == 413 || status == WEIR_ETIMEOUT) { /* a proxy, or a slow line */
        s->piece_bytes = MAX(s->piece_bytes / 2, PIECE_MIN);
    }
    enum cli_exit rv = change_node(s, status, answer);
    return rv == CLI_OK ? read_state(s) : rv;
}

/* --- Steps --- */

static void put_pair(struct strbuf *out, const char *key, const char *value)
{
    char text[sodium_base64_ENCODED_LEN(VALUE_MAX, sodium_base64_VARIANT_ORIGINAL)];
    (void)sodium_bin2base64(text, sizeof(text), (const uint8_t *)value, strnlen(value, VALUE_MAX),
                            sodium_base64_VARIANT_ORIGINAL);
    strbuf_printf(out, "%s%s %s", out->len > 0 ? "," : "", key, text);
}

static enum cli_exit open_file(struct sending *s)
{
    const char *path = s->args->file, *slash = strrchr(path, '/');
    struct strbuf metadata = strbuf_over(s->metadata, sizeof(s->metadata));
    struct stat st;
    char modified[32];
    bool exists = stat(path, &st) == 0;
    if (exists && !S_ISREG(st.st_mode)) {
        return cli_fail(CLI_FAILED, "%s is no regular file", path);
    }
    s->file = exists ? fopen(path, "rbe") : NULL;
    if (s->file == NULL) {
        return cli_fail(CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    s->length = (uint64_t)st.st_size;
    (void)snprintf(modified, sizeof(modified), "%lld",
                   st.st_mtim.tv_sec * 1000LL + st.st_mtim.tv_nsec / 1000000);
    put_pair(&metadata, "filename", slash != NULL ? slash + 1 : path);
    put_pair(&metadata, "modified", modified);
    if (s->args->title != NULL && s->args->title[0] != '\0') {
        put_pair(&metadata, "title", s->args->title);
    }
    if (s->args->prefers_tag) {
        put_pair(&metadata, "title_tag", "1");
    }
    return CLI_OK;
}

/* The site remembers them. A repeated command sets the thumbnail if this one is interrupted, and
 * the web app can take the other steps. */
static json_t *pending_steps(const struct arguments *args)
{
    return json_pack("[s*ss]", args->thumbnail != NULL ? THUMBNAIL_STEP : NULL, "collections",
                     "audience");
}

static enum cli_exit read_details(struct sending *s)
{
    const enum cli_exit rv = cli_details_read(&s->args->details, &s->details);
    if (s->details != NULL &&
        (json_object_set_new(s->details, "length", json_integer((json_int_t)s->length)) != 0 ||
         json_object_set_new(s->details, "metadata", json_string(s->metadata)) != 0)) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    if (rv == CLI_OK && s->args->details.source != NULL &&
        json_object_set_new(s->details, "pending", pending_steps(s->args)) != 0) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    return rv;
}

static enum cli_exit read_thumbnail(struct sending *s)
{
    if (s->args->thumbnail == NULL) {
        return CLI_OK;
    }
    return cli_thumbnail_read(s->args->thumbnail, &s->image);
}

static bool has_state(const json_t *upload, const char *state)
{
    return strcmp(admin_text(upload, "state"), state) == 0;
}

/* The web app sends the same pairs, and then `title_tag`. */
static bool has_same_metadata(const struct sending *s, const json_t *upload)
{
    const char *stored = admin_text(upload, "metadata");
    const size_t len = strlen(s->metadata);
    return strncmp(stored, s->metadata, len) == 0 &&
           (stored[len] == '\0' || strcmp(stored + len, ",title_tag MQ==") == 0);
}

/* A new reference; NULL: no earlier command has begun with this file. */
static json_t *find_unfinished(const struct sending *s, const json_t *uploads)
{
    for (size_t i = 0; i < json_array_size(uploads); i++) {
        json_t *u = json_array_get(uploads, i);
        if (!has_state(u, "refused") && (uint64_t)admin_number(u, "length") == s->length &&
            has_same_metadata(s, u)) {
            return json_incref(u);
        }
    }
    return NULL;
}

static enum cli_exit list_uploads(const struct sending *s, json_t **ret_uploads)
{
    const struct web_ask list = {.method = "GET", .path = s->path, .repeatable = true, .node = -1};
    json_t *answer = NULL;
    enum cli_exit rv = web_ask(&s->args->cluster, &list, &answer);
    *ret_uploads = json_incref(json_object_get(answer, "uploads"));
    json_decref(answer);
    return rv;
}

static bool is_any(const json_t *uploads, const char *state)
{
    for (size_t i = 0; i < json_array_size(uploads); i++) {
        if (has_state(json_array_get(uploads, i), state)) {
            return true;
        }
    }
    return false;
}

/* True if the end of the other uploads may lift this refusal. Abandoned ones don't end. */
static bool may_get_room(const struct sending *s, const json_t *refusal)
{
    static const char *const storage[] = {"quota", "account_full", "site_full", "disk_space"};
    const char *code = admin_text(refusal, "error");
    if (strcmp(code, "too_many_uploads") == 0) {
        return is_any(s->others, "converting") || !has_stalled(s);
    }
    for (size_t i = 0; i < sizeof(storage) / sizeof(storage[0]); i++) {
        if (strcmp(code, storage[i]) == 0) {
            return is_any(s->others, "converting");
        }
    }
    return false;
}

static void put_channel_path(struct strbuf *path, const struct sending *s, const char *rest)
{
    strbuf_put(path, "/api/channels/");
    url_encode(path, s->args->channel, "");
    strbuf_put(path, rest);
}

/* Returns the status. */
static int ask_for_creation(const struct sending *s, json_t **ret_answer)
{
    const struct cli_cluster *cluster = &s->args->cluster;
    char headers[METADATA_SIZE + 128], path[sizeof(s->path)];
    struct strbuf imports = strbuf_over(path, sizeof(path));
    put_channel_path(&imports, s, "/imports");
    (void)snprintf(headers, sizeof(headers),
                   TUS_HEADER "Upload-Length: %" PRIu64 "\r\nUpload-Metadata: %s\r\n", s->length,
                   s->metadata);
    const struct web_ask plain = {.method = "POST", .path = s->path, .headers = headers};
    const struct web_ask detailed = {.method = "POST", .path = path, .body = s->details};
    return web_ask_quietly(cluster, &cluster->internal[s->node],
                           s->details != NULL ? &detailed : &plain, ret_answer);
}

/* Continues the upload that has the source, or skips the file. Takes the refusal. */
static enum cli_exit follow_source(struct sending *s, json_t *refusal)
{
    set_state(s, json_incref(json_object_get(refusal, "existing")));
    json_decref(refusal);
    const bool is_same_file = (uint64_t)admin_number(s->state, "length") == s->length;
    if (has_state(s->state, "receiving") && !is_same_file) {
        return cli_fail(CLI_FAILED,
                        "%s: the unfinished upload of %s has another length; continue it with its "
                        "own file, or cancel it under Studio, Videos",
                        s->args->file, s->args->details.source);
    }
    s->is_skipped = !is_same_file || has_state(s->state, "done") || has_state(s->state, "trashed");
    if (s->is_skipped && !(has_state(s->state, "done") && cli_thumbnail_is_pending(s->state))) {
        http_body_unref(s->image);
        s->image = NULL;
    }
    if (json_object_set(s->state, "upload", json_object_get(s->state, "broadcast")) != 0) {
        return cli_fail(CLI_FAILED, "the response does not name the upload with this source");
    }
    return CLI_OK;
}

/* CLI_OK without a state: try again. */
static enum cli_exit create(struct sending *s)
{
    const struct cli_cluster *cluster = &s->args->cluster;
    json_t *answer = NULL;
    int status = ask_for_creation(s, &answer);
    if (status == 201 && answer != NULL) {
        set_state(s, answer);
        return CLI_OK;
    }
    if (strcmp(admin_text(answer, "error"), "source_exists") == 0) {
        return follow_source(s, answer);
    }
    if (!may_get_room(s, answer)) {
        return change_node(s, status, answer);
    }
    json_decref(answer);
    if (!s->has_waited && !cluster->json) {
        (void)dprintf(STDERR_FILENO, "waiting for the channel's other uploads\n");
    }
    s->has_waited = true;
    if (is_any(s->others, "converting")) {
        s->progressed_ns = blocking_now_ns();
    }
    blocking_sleep(ROOM_PAUSE_MS);
    return CLI_OK;
}

/* The list also has an upload whose creation got no response. */
static enum cli_exit find_or_create(struct sending *s)
{
    json_t *uploads = NULL;
    enum cli_exit rv = list_uploads(s, &uploads);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!json_equal(uploads, s->others)) {
        s->progressed_ns = blocking_now_ns();
    }
    json_decref(s->others);
    s->others = uploads;
    if (s->args->details.source == NULL) { /* else a refusal names the earlier upload */
        set_state(s, find_unfinished(s, uploads));
    }
    return s->state != NULL ? CLI_OK : create(s);
}

static enum cli_exit begin(struct sending *s)
{
    struct strbuf path = strbuf_over(s->path, sizeof(s->path));
    enum cli_exit rv = CLI_OK;
    put_channel_path(&path, s, "/uploads");
    while (rv == CLI_OK && s->state == NULL) {
        rv = find_or_create(s);
    }
    strbuf_printf(&path, "/%s", admin_text(s->state, "upload"));
    return rv;
}

static enum cli_exit send_file(struct sending *s)
{
    enum cli_exit rv = CLI_OK;
    for (uint64_t before = UINT64_MAX; rv == CLI_OK; rv = send_piece(s)) {
        if (s->offset != before) {
            s->progressed_ns = blocking_now_ns();
            before = s->offset;
        }
        show_bar(s, "uploading", (int)(s->offset * 100 / MAX(s->length, 1)));
        if (s->offset >= s->length) {
            end_bar(s);
            return read_state(s);
        }
    }
    return rv;
}

static enum cli_exit await_conversion(struct sending *s)
{
    enum cli_exit rv = CLI_OK;
    while (rv == CLI_OK && !s->args->no_wait && has_state(s->state, "converting")) {
        show_bar(s, "converting", (int)admin_number(s->state, "percent"));
        blocking_sleep(PAUSE_MS);
        s->progressed_ns = blocking_now_ns();
        rv = read_state(s);
    }
    if (has_state(s->state, "done")) {
        show_bar(s, "converting", 100);
    }
    end_bar(s);
    return rv;
}

static enum cli_exit report(struct sending *s)
{
    if (has_state(s->state, "refused")) {
        return cli_fail(CLI_FAILED, "%s: %s", s->args->file, admin_text(s->state, "message"));
    }
    if (s->args->cluster.json) {
        return cli_print_json(json_incref(s->state));
    }
    if (json_object_get(s->state, "warning") != NULL) {
        (void)fprintf(stderr, "warning: %s\n", admin_text(s->state, "message"));
    }
    printf("recording %s of %s %s; its owner publishes it under Studio, Videos\n",
           admin_text(s->state, "upload"), s->args->channel,
           has_state(s->state, "done") ? "is a draft" : "is being converted");
    (void)fflush(stdout); /* scripts read one line there; the choices follow it in a shared log */
    review_print_choices(stderr, s->args->channel, s->state);
    return CLI_OK;
}

/* Its line begins with another word, so that a script can count the new recordings. */
static enum cli_exit report_skipped(const struct sending *s)
{
    if (s->args->cluster.json) {
        const int rc = json_object_set_new(s->state, "skipped", json_true());
        return rc == 0 ? cli_print_json(json_incref(s->state))
                       : cli_fail(CLI_FAILED, "out of memory");
    }
    printf("skipped %s: it is already recording %s of %s%s\n", s->args->details.source,
           admin_text(s->state, "upload"), s->args->channel,
           has_state(s->state, "trashed") ? ", which is in the trash" : "");
    return CLI_OK;
}

/* It follows the report, so that a script has the id even if the image is refused. */
static enum cli_exit set_thumbnail(const struct sending *s)
{
    const struct cli_thumbnail thumbnail = {.channel = s->args->channel,
                                            .recording = admin_text(s->state, "upload"),
                                            .path = s->args->thumbnail,
                                            .image = s->image,
                                            .is_step = s->args->details.source != NULL};
    (void)fflush(stdout);
    return cli_thumbnail_send(&s->args->cluster, &thumbnail);
}

static int run(const struct cli_call *call)
{
    static enum cli_exit (*const steps[])(struct sending *) = {
        open_file, read_details, read_thumbnail, begin, send_file, await_conversion, report};
    struct arguments *args = call->args;
    struct sending s = {.args = args, .piece_bytes = HTTP_PIECE_BYTES, .shown_percent = -1};
    enum cli_exit rv = cli_cluster_resolve(&args->cluster);
    for (size_t i = 0; rv == CLI_OK && !s.is_skipped && i < sizeof(steps) / sizeof(steps[0]); i++) {
        rv = steps[i](&s);
    }
    if (rv == CLI_OK && s.is_skipped) {
        rv = report_skipped(&s);
    }
    if (rv == CLI_OK && s.image != NULL) {
        rv = set_thumbnail(&s);
    }
    http_body_unref(s.image);
    if (s.file != NULL) {
        (void)fclose(s.file);
    }
    json_decref(s.state);
    json_decref(s.others);
    json_decref(s.details);
    return (int)rv;
}

static void check_waiting(struct cli_parser *p)
{
    const struct arguments *args = p->args;
    if (args->thumbnail != NULL && args->no_wait) {
        cli_refuse(p, "--thumbnail is set after the conversion, so omit --no-wait");
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"CHANNEL", CLI_TEXT(channel), .max = CHANNEL_MAX},
    {"FILE", CLI_PATH(file)},
    {"--title", "TEXT", "The title, instead of the file's name", CLI_TEXT(title), .max = VALUE_MAX},
    {"--title-tag", NULL, "Prefer the file's title tag to its name", CLI_FLAG(prefers_tag)},
    {CLI_INCLUDE(details, cli_details_options)},
    {"--thumbnail", "FILE", "A JPEG, PNG or WebP image, instead of the file's cover",
     CLI_PATH(thumbnail)},
    {"--no-wait", NULL, "End when the file is stored, before its conversion", CLI_FLAG(no_wait)},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {.check = check_waiting},
    {0},
};

const struct cli_command *const cli_recording_commands[] = {
    &(const struct cli_command){
        .name = "upload",
        .summary = "make a recording from a file",
        .doc =
            "Upload a video or audio file. It becomes a draft: a recording that only its owner and "
            "editors can watch. After an interruption, the same command continues. With --source, "
            "it skips a video that the channel already has, and exits with 0.",
        CLI_OPTIONS(options),
        .run = run,
    },
    &cli_recording_review,
    &cli_recording_accept,
    &cli_recording_original,
    &cli_recording_convert,
    &cli_recording_date,
    NULL,
};
