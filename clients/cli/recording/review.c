#include "clients/cli/recording/review.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "clients/cli/recording/date.h"
#include "net/http.h"

#define CLI_ARGS    struct admin_call
#define UPLOAD_PATH "/api/channels/$0/uploads/$1"
#define TRACKS_MAX  32

static void print_track(FILE *out, const json_t *track)
{
    const char *language = admin_text(track, "language"), *title = admin_text(track, "title");
    (void)fprintf(out, "    %lld: %s, %lld ch%s%s%s\n", admin_number(track, "number"),
                  language[0] != '\0' ? language : "unknown language",
                  admin_number(track, "channels"), title[0] != '\0' ? ", " : "", title,
                  admin_flag(track, "used") ? " (used)" : "");
}

void review_print_choices(FILE *out, const char *channel, const json_t *upload)
{
    const json_t *tracks = json_object_get(upload, "audio_tracks");
    const char *id = admin_text(upload, "upload");
    if (json_object_get(upload, "original") == NULL) {
        return;
    }
    (void)fprintf(out, "the original file is kept until you accept or delete the recording:\n");
    (void)fprintf(out, "  weir recording accept %s %s\n", channel, id);
    (void)fprintf(out, "  weir broadcast delete %s %s\n", channel, id);
    (void)fprintf(out, "  weir recording original %s %s FILE\n", channel, id);
    if (json_array_size(tracks) < 2) {
        return;
    }
    (void)fprintf(out, "  weir recording convert %s %s TRACK\n", channel, id);
    for (size_t i = 0; i < json_array_size(tracks); i++) {
        print_track(out, json_array_get(tracks, i));
    }
}

static void print_uploads(const struct admin_call *a, const char *member)
{
    const json_t *uploads = json_object_get(a->answer, member);
    for (size_t i = 0; i < json_array_size(uploads); i++) {
        const json_t *u = json_array_get(uploads, i);
        const char *message = admin_text(u, "message");
        printf("%s  %s  %s%s%s\n", admin_text(u, "upload"), admin_text(u, "state"),
               admin_text(u, "title"), message[0] != '\0' ? ": " : "", message);
        review_print_choices(stdout, a->words[0], u);
    }
}

static void print_review(const struct admin_call *a)
{
    print_uploads(a, "uploads");
    print_uploads(a, "warnings");
}

static enum cli_exit copy_range(const struct admin_call *a, uint64_t from, size_t len, FILE *file)
{
    char header[80];
    struct http_body *bytes = NULL;
    const struct web_ask ask = {.method = "GET",
                                .path = admin_text(a->answer, "original"),
                                .headers = header,
                                .repeatable = true,
                                .node = -1};
    (void)snprintf(header, sizeof(header), "Range: bytes=%" PRIu64 "-%" PRIu64 "\r\n", from,
                   from + len - 1);
    enum cli_exit rv = web_ask_bytes(&a->cluster, &ask, &bytes);
    if (rv != CLI_OK) {
        return rv;
    }
    if (bytes->len != len) {
        rv = cli_fail(CLI_FAILED, "the node has sent %zu of %zu bytes", bytes->len, len);
    } else if (fwrite(bytes->data, 1, len, file) != len) {
        rv = cli_fail(CLI_FAILED, "%s: %s", a->words[2], strerror(errno));
    }
    http_body_unref(bytes);
    return rv;
}

/* It syncs the file, because the next command may erase the only other copy. */
static enum cli_exit save_original(const struct admin_call *a, const char *path)
{
    const uint64_t length = (uint64_t)admin_number(a->answer, "length");
    FILE *file = fopen(path, "wbxe");
    if (file == NULL) {
        return cli_fail(CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    enum cli_exit rv = CLI_OK;
    for (uint64_t from = 0; rv == CLI_OK && from < length; from += HTTP_PIECE_BYTES) {
        rv = copy_range(a, from, (size_t)MIN(length - from, HTTP_PIECE_BYTES), file);
    }
    if (rv == CLI_OK && (fflush(file) != 0 || fsync(fileno(file)) != 0)) {
        rv = cli_fail(CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    (void)fclose(file);
    if (rv != CLI_OK) {
        (void)unlink(path);
    }
    return rv;
}

/* Only the route of the original explains why it is gone. */
static enum cli_exit require_original(const struct admin_call *a)
{
    char path[256];
    struct strbuf b = strbuf_over(path, sizeof(path));
    struct http_body *bytes = NULL;
    strbuf_put(&b, "/api/channels/");
    url_encode(&b, a->words[0], "");
    strbuf_printf(&b, "/uploads/%s/original", a->words[1]);
    if (!strbuf_fits(&b)) {
        return cli_fail(CLI_USAGE, "a name or an id is too long");
    }
    const struct web_ask ask = {.method = "GET",
                                .path = path,
                                .headers = "Range: bytes=0-0\r\n",
                                .repeatable = true,
                                .node = -1};
    enum cli_exit rv = web_ask_bytes(&a->cluster, &ask, &bytes);
    http_body_unref(bytes);
    return rv;
}

static enum cli_exit download(struct admin_call *a, struct admin_request *request)
{
    enum cli_exit rv = require_original(a);
    if (rv == CLI_OK) {
        rv = admin_ask(a, request);
    }
    if (rv != CLI_OK) {
        return rv;
    }
    if (json_object_get(a->answer, "original") == NULL) {
        return cli_fail(CLI_FAILED, "upload %s keeps no original file", a->words[1]);
    }
    rv = save_original(a, a->words[2]);
    if (rv != CLI_OK) {
        return rv;
    }
    if (a->cluster.json) {
        return cli_print_json(json_incref(a->answer));
    }
    printf("saved %lld bytes as %s\n", admin_number(a->answer, "length"), a->words[2]);
    return CLI_OK;
}

#define RECORDING_ROWS ADMIN_WORD(0, "CHANNEL"), ADMIN_BROADCAST("RECORDING")

const struct cli_command cli_recording_review = {
    .name = "review",
    .summary = "list the uploads that need attention",
    .doc = "List unfinished and refused uploads, and what finished ones lack.",
    .options = ADMIN_ROWS(ADMIN_WORD(0, "CHANNEL")),
    ADMIN_REQUEST("GET", "/api/channels/$0/uploads", .print = print_review),
};

const struct cli_command cli_recording_accept = {
    .name = "accept",
    .summary = "keep an incomplete recording, and erase its original",
    .doc = "Keep an incomplete recording as it is, and erase its original file.",
    .options = ADMIN_ROWS(RECORDING_ROWS),
    ADMIN_REQUEST("DELETE", UPLOAD_PATH "/original", .done = "recording $1 of $0 accepted"),
};

const struct cli_command cli_recording_original = {
    .name = "original",
    .summary = "download the original of an incomplete recording",
    .doc = "Save the original of an incomplete recording as the new file FILE.",
    .options = ADMIN_ROWS(RECORDING_ROWS, {"FILE", CLI_PATH(words[2])}),
    ADMIN_REQUEST("GET", UPLOAD_PATH, .run = download),
};

const struct cli_command cli_recording_convert = {
    .name = "convert",
    .summary = "convert an original with another audio track",
    .doc = "Make another draft from a kept original, with the audio track of that number.",
    .options = ADMIN_ROWS(RECORDING_ROWS, {"TRACK", ADMIN_NUMBER("audio_track", TRACKS_MAX)}),
    ADMIN_REQUEST(
        "POST", UPLOAD_PATH "/original",
        .done = "recording {upload} of $0 is being converted; see `weir recording review $0`"),
};

static void take_date(struct cli_parser *p, char *text)
{
    char date[CLI_DATE_SIZE];
    if (!admin_set(p->args, "date", json_string(cli_date_take(p, text, date) ? date : text))) {
        cli_refuse(p, "DATE: expected UTF-8");
    }
}

const struct cli_command cli_recording_date = {
    .name = "date",
    .summary = "set the date of a recording",
    .doc = "Set the date that viewers see, such as 1998-07-31. Retention ignores it.",
    .options = ADMIN_ROWS(RECORDING_ROWS, {"DATE", .take = take_date}),
    ADMIN_REQUEST("PUT", ADMIN_CHANNEL_PATH "/broadcasts/$1/details", .is_repeatable = true,
                  .done = "the date of recording $1 of $0 is set"),
};
