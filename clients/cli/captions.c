/* weir captions list|set|delete */
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "clients/cli/admin.h"

#define CLI_ARGS       struct set_arguments
#define FILE_BYTES_MAX (8u << 20)
#define TRACKS         ADMIN_CHANNEL_PATH "/broadcasts/$1/captions"

struct set_arguments {
    struct admin_call call; /* the first member */
    const char *file, *encoding;
};

static enum cli_exit send_file(struct admin_call *a, struct admin_request *request)
{
    const struct set_arguments *args = (const struct set_arguments *)a;
    char path[160];
    struct strbuf b = strbuf_over(path, sizeof(path));
    struct admin_request with_query = *request;
    const struct admin_file file = {args->file, FILE_BYTES_MAX, "8 MiB", "a .vtt or .srt file"};
    strbuf_put(&b, request->path);
    if (args->encoding != NULL) {
        strbuf_put(&b, "?encoding=");
        url_encode(&b, args->encoding, "");
    }
    if (!strbuf_fits(&b)) {
        return cli_fail(CLI_USAGE, "--encoding: expected a name such as windows-1250");
    }
    with_query.path = path;
    return admin_send_file(a, &with_query, &file);
}

static void print_invalid(const json_t *response)
{
    const json_t *lines = json_object_get(response, "skipped_lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        printf("skipped line %lld: %s\n", admin_number(line, "line"), admin_text(line, "message"));
    }
    json_int_t n_more = admin_number(response, "invalid") - (json_int_t)json_array_size(lines);
    if (n_more > 0) {
        printf("further invalid cues: %lld\n", n_more);
    }
}

static void print_stored(const struct admin_call *a)
{
    json_int_t n = admin_number(a->answer, "cues");
    printf("%s: %lld cue%s, read as %s\n", admin_text(a->answer, "language"), n, n == 1 ? "" : "s",
           admin_text(a->answer, "encoding"));
    if (admin_number(a->answer, "skipped") > 0) {
        printf("skipped in cuts or after the end: %lld\n", admin_number(a->answer, "skipped"));
    }
    print_invalid(a->answer);
    const char *sample = admin_text(a->answer, "sample");
    if (sample[0] != '\0') {
        printf("if this text looks wrong, give another --encoding:\n%s\n", sample);
    }
}

static void print_track(const json_t *track)
{
    json_int_t n = admin_number(track, "cues");
    const bool is_automatic = json_is_true(json_object_get(track, "automatic"));
    printf("%-11s  %lld cue%s%s\n", admin_text(track, "language"), n, n == 1 ? "" : "s",
           is_automatic ? ", automatic" : "");
}

static const struct cli_option set_options[] = {
    {"CHANNEL", CLI_TEXT(call.words[0])},
    {"BROADCAST", CLI_TEXT(call.words[1]), .take = admin_take_broadcast},
    {"LANGUAGE", CLI_TEXT(call.words[2])},
    {"FILE", CLI_TEXT(file)},
    {"--encoding", "NAME", "Character encoding of a file that is not Unicode (default: guessed)",
     CLI_TEXT(encoding)},
    {.table = admin_options},
    {0},
};

static const struct cli_command set_command = {
    .name = "set",
    .summary = "add a .vtt or .srt file to a recording",
    .doc = "Replace a recording's captions in LANGUAGE, such as en or pt-BR, with a .vtt or .srt "
           "file. Invalid cues are skipped, and their lines are listed. If most cues are invalid, "
           "nothing is changed.",
    .options = set_options,
    ADMIN_REQUEST("PUT", TRACKS "/$2", .is_repeatable = true, .print = print_stored,
                  .run = send_file),
};

#undef CLI_ARGS
#define CLI_ARGS struct admin_call

const struct cli_command *const cli_captions_commands[] = {
    &(const struct cli_command){
        .name = "list",
        .summary = "list the languages of a recording",
        .doc = "List the languages of a recording's captions.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "CHANNEL"), ADMIN_BROADCAST("BROADCAST")),
        ADMIN_REQUEST("GET", TRACKS, .list = "captions", .print_item = print_track),
    },
    &set_command,
    &(const struct cli_command){
        .name = "delete",
        .summary = "delete the captions in one language",
        .doc = "Delete a recording's captions in one language permanently, also from its clips.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "CHANNEL"), ADMIN_BROADCAST("BROADCAST"),
                              ADMIN_WORD(2, "LANGUAGE")),
        ADMIN_REQUEST("DELETE", TRACKS "/$2", .done = "captions {id} of broadcast $1 deleted"),
    },
    NULL,
};
