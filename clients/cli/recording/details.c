#include "clients/cli/recording/details.h"

#include <stdio.h>
#include <string.h>

#include "base/text/utf8.h"
#include "clients/cli/admin.h"
#include "media/text/encoding.h"

#define FILE_BYTES_MAX (64U << 10)
#define TEXT_BYTES_MAX (4 * (size_t)FILE_BYTES_MAX)
#define RICH_TEXT      "{\\rtf"

static enum cli_exit set_text(json_t *body, const char *member, const char *text)
{
    if (text != NULL && json_object_set_new(body, member, json_string(text)) != 0) {
        return cli_fail(CLI_FAILED, "the %s is not UTF-8", member);
    }
    return CLI_OK;
}

/* Empty lines stay, so that the number of an invalid entry is that of its line. */
static enum cli_exit set_lines(json_t *body, const char *member, const char *text)
{
    json_t *lines = json_array();
    int rc = json_object_set_new(body, member, lines);
    while (rc == 0 && *text != '\0') {
        const size_t len = strcspn(text, "\n");
        rc = json_array_append_new(lines, json_stringn(text, len));
        text += len;
        text += *text == '\n';
    }
    return rc == 0 ? CLI_OK : cli_fail(CLI_FAILED, "the %s are not UTF-8", member);
}

/* `text` becomes UTF-8 with line feeds and a NUL. */
static enum cli_exit decode(const char *path, const struct bytes *content, struct bytes *text)
{
    const struct cursor file = {.data = content->data, .len = content->len};
    const char *encoding = "";
    struct code_pages pages;
    if (!code_pages_open(NULL, &pages)) {
        return cli_fail(CLI_FAILED, "%s: this system lacks the decoders of iconv", path);
    }
    const int rc = encoding_decode(&pages, "und", file, text, &encoding, NULL);
    const char *decoded = (const char *)text->data;
    enum cli_exit rv = CLI_OK;
    if (rc != 0 || !utf8_valid(decoded, strlen(decoded)) || strstr(decoded, RICH_TEXT) == decoded) {
        rv = cli_fail(CLI_FAILED, "%s is no plain text, or is damaged; save it as UTF-8", path);
    } else if (strncmp(encoding, "utf-", strlen("utf-")) != 0) {
        (void)fprintf(stderr, "warning: %s is not Unicode, and was read as %s; check the draft\n",
                      path, encoding);
    }
    code_pages_close(&pages);
    return rv;
}

static enum cli_exit set_from_file(json_t *body, const char *member, const char *path,
                                   enum cli_exit (*set)(json_t *, const char *, const char *))
{
    const struct admin_file file = {path, FILE_BYTES_MAX, "64 KiB", "a text"};
    struct bytes content, text;
    if (path == NULL) {
        return CLI_OK;
    }
    bytes_init(&content, FILE_BYTES_MAX);
    bytes_init(&text, TEXT_BYTES_MAX);
    enum cli_exit rv = admin_read_file(&file, &content);
    if (rv == CLI_OK && content.len > 0) {
        rv = decode(path, &content, &text);
    }
    if (rv == CLI_OK) {
        rv = set(body, member, text.len > 0 ? (const char *)text.data : "");
    }
    bytes_close(&text);
    bytes_close(&content);
    return rv;
}

enum cli_exit cli_details_read(const struct cli_details *details, json_t **ret_body)
{
    json_t *body = json_object();
    enum cli_exit rv = set_text(body, "source", details->source);
    if (rv == CLI_OK) {
        rv = set_text(body, "date", details->date);
    }
    if (rv == CLI_OK) {
        rv = set_text(body, "description", details->description);
    }
    if (rv == CLI_OK) {
        rv = set_from_file(body, "description", details->description_file, set_text);
    }
    if (rv == CLI_OK) {
        rv = set_from_file(body, "chapters", details->chapters_file, set_lines);
    }
    *ret_body = rv == CLI_OK && json_object_size(body) > 0 ? json_incref(body) : NULL;
    json_decref(body);
    return rv;
}

static void take_date(struct cli_parser *p, char *text)
{
    struct cli_details *details = p->args;
    if (cli_date_take(p, text, details->plain_date)) {
        details->date = details->plain_date;
    }
}

static void check_description(struct cli_parser *p)
{
    const struct cli_details *details = p->args;
    if (details->description != NULL && details->description_file != NULL) {
        cli_refuse(p, "give either --description or --description-file");
    }
}

#define CLI_ARGS struct cli_details
const struct cli_option cli_details_options[] = {
    {"--description", "TEXT", "The description, instead of the file's", CLI_TEXT(description)},
    {"--description-file", "FILE", "Read the description from this file",
     CLI_PATH(description_file)},
    {"--date", "DATE", "The date, such as 1998-07-31, instead of the file's", CLI_TEXT(date),
     .take = take_date},
    {"--chapters", "FILE", "Read the chapters from this file, with lines such as 2:03 Title",
     CLI_PATH(chapters_file)},
    {"--source", "ID", "Such as youtube:ID; skip the file if the channel has this source",
     CLI_TEXT(source)},
    {.check = check_description},
    {0},
};
