#include "clients/cli/admin.h"

#include <assert.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "clients/cli/json.h"
#include "net/http.h"

#define PATH_SIZE           256
#define BROADCAST_ID_DIGITS 16

/* --- Rows --- */

#define CLI_ARGS struct admin_call
const struct cli_option admin_options[] = {{CLI_INCLUDE(cluster, cli_cluster_options)}, {0}};

bool admin_set(struct admin_call *a, const char *member, json_t *value)
{
    return json_object_set_new(a->body, member, value) == 0;
}

void admin_take(struct cli_parser *p, char *text)
{
    struct admin_call *a = p->args;
    json_t *value = json_true();
    if (p->row->type == CLI_TYPE_32) {
        value = json_integer(a->number);
    } else if (text != NULL) {
        value = json_string(text);
    }
    if (!admin_set(a, p->row->data, value)) {
        cli_refuse(p, "%s: expected UTF-8", p->row->name);
    }
}

void admin_take_if_valid(struct cli_parser *p, char *text)
{
    (void)admin_set(p->args, p->row->data, json_string(text));
}

void admin_take_broadcast(struct cli_parser *p, char *id)
{
    if (strlen(id) != BROADCAST_ID_DIGITS || strspn(id, "0123456789abcdef") != strlen(id)) {
        cli_refuse(p, "'%s' is not a broadcast's id (%d hex digits)", id, BROADCAST_ID_DIGITS);
    }
}

/* --- The request --- */

static const char *word_of(const struct admin_call *a, char digit)
{
    assert(digit >= '0' && digit <= '2' && a->words[digit - '0'] != NULL);
    return a->words[digit - '0'];
}

static bool make_path(const struct admin_call *a, const char *pattern, char path[PATH_SIZE])
{
    struct strbuf b = strbuf_over(path, PATH_SIZE);
    for (const char *at = pattern; *at != '\0'; at++) {
        if (*at == '$') {
            url_encode(&b, word_of(a, *++at), "");
        } else {
            strbuf_put_n(&b, at, 1);
        }
    }
    return strbuf_fits(&b);
}

enum cli_exit admin_ask(struct admin_call *a, const struct admin_request *request)
{
    char path[PATH_SIZE];
    if (!make_path(a, request->path, path)) {
        return cli_fail(CLI_USAGE, "a name or an id is too long");
    }
    bool reads = strcmp(request->method, "GET") == 0;
    const struct web_ask ask = {.method = request->method,
                                .path = path,
                                .body = reads || a->file != NULL ? NULL : a->body,
                                .bytes = a->file,
                                .repeatable = reads || request->is_repeatable,
                                .takes_incomplete = request->takes_incomplete,
                                .node = -1};
    json_decref(a->answer);
    a->answer = NULL;
    return web_ask(&a->cluster, &ask, &a->answer);
}

enum cli_exit admin_get_list(struct admin_call *a, const char *path, const char *member,
                             json_t **ret_list)
{
    enum cli_exit rv = admin_ask(a, &(const struct admin_request){"GET", .path = path});
    *ret_list = json_incref(json_object_get(a->answer, member));
    return rv;
}

static void print_line(const struct admin_call *a, const char *pattern)
{
    for (const char *at = pattern; *at != '\0'; at++) {
        if (*at == '$') {
            fputs(word_of(a, *++at), stdout);
        } else if (*at == '{') {
            char member[32];
            int len = (int)strcspn(++at, "}");
            (void)snprintf(member, sizeof(member), "%.*s", len, at);
            fputs(admin_text(a->answer, member), stdout);
            at += len;
        } else {
            putchar(*at);
        }
    }
    putchar('\n');
}

static enum cli_exit print_answer(const struct admin_call *a, const struct admin_request *request)
{
    if (a->cluster.json) {
        return cli_print_json(json_incref(a->answer));
    }
    if (request->secret != NULL) {
        puts(admin_text(a->answer, request->secret));
        (void)cli_output_flush(); /* before any remark on stderr */
    }
    if (request->done != NULL) {
        print_line(a, request->done);
    }
    if (request->print != NULL) {
        request->print(a);
    }
    const json_t *list = request->list != NULL ? json_object_get(a->answer, request->list) : NULL;
    for (size_t i = 0; i < json_array_size(list); i++) {
        request->print_item(json_array_get(list, i));
    }
    return CLI_OK;
}

enum cli_exit admin_send(struct admin_call *a, const struct admin_request *request)
{
    if (request->secret != NULL && !cli_output_ready()) {
        return cli_fail(CLI_FAILED, "nothing was changed");
    }
    enum cli_exit rv = admin_ask(a, request);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = print_answer(a, request);
    if (request->secret != NULL && !cli_output_flush()) {
        return cli_fail(
            CLI_FAILED,
            "can't write to standard output; this is the %s, which is shown only once: %s",
            request->secret, admin_text(a->answer, request->secret));
    }
    return rv;
}

enum cli_exit admin_read_file(const struct admin_file *file, struct bytes *out)
{
    const char *path = file->path;
    uint8_t piece[16384];
    FILE *in = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (in == NULL) {
        return cli_fail(CLI_USAGE, "%s: %m", path);
    }
    while (bytes_error(out) == 0 && !feof(in) && !ferror(in)) {
        bytes_put(out, piece, fread(piece, 1, sizeof(piece), in));
    }
    enum cli_exit rv = CLI_OK;
    if (ferror(in) || bytes_error(out) == WEIR_ENOMEM) {
        rv = cli_fail(CLI_FAILED, "%s: %m", path);
    } else if (bytes_error(out) != 0) {
        rv =
            cli_fail(CLI_USAGE, "%s is larger than %s; expected %s", path, file->limit, file->kind);
    }
    if (in != stdin) {
        (void)fclose(in);
    }
    return rv;
}

enum cli_exit admin_send_file(struct admin_call *a, const struct admin_request *request,
                              const struct admin_file *file)
{
    struct bytes content;
    bytes_init(&content, file->bytes_max);
    enum cli_exit rv = admin_read_file(file, &content);
    if (rv == CLI_OK && content.len == 0) {
        rv = cli_fail(CLI_USAGE, "%s is empty; expected %s", file->path, file->kind);
    }
    if (rv == CLI_OK) {
        a->file = http_body_copy(content.data, content.len);
        rv = a->file != NULL ? admin_send(a, request) : cli_fail(CLI_FAILED, "out of memory");
        http_body_unref(a->file);
        a->file = NULL;
    }
    bytes_close(&content);
    return rv;
}

void admin_init(const struct cli_call *call)
{
    struct admin_call *a = call->args;
    a->body = json_object();
}

int admin_run(const struct cli_call *call)
{
    struct admin_call *a = call->args;
    struct admin_request request = *(const struct admin_request *)call->command->data;
    enum cli_exit rv = cli_cluster_resolve(&a->cluster);
    if (rv == CLI_OK) {
        rv = request.run != NULL ? request.run(a, &request) : admin_send(a, &request);
    }
    json_decref(a->body);
    json_decref(a->answer);
    return (int)rv;
}

/* --- Answers --- */

const char *admin_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text == NULL ? "" : text;
}

json_int_t admin_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

bool admin_flag(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

struct cli_text admin_day(const json_t *object, const char *name)
{
    return cli_utc_text(admin_number(object, name), "%Y-%m-%d");
}
