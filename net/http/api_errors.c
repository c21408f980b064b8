#include "net/http/api_errors.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/affix.h"
#include "base/text/utf8.h"
#include "net/json/text.h"

#define JSON_TYPE   "application/json"
#define MESSAGE_MAX 2048

static bool has_field(const struct http_answer *answer, const char *name)
{
    return strcasestr(answer->headers, name) != NULL || strcasestr(answer->more, name) != NULL;
}

/* A wildcard does not count: released clients send one, and read the text. */
static bool asks_for_json(const struct http_exchange *ex)
{
    const char *accept = http_header(ex, "accept");
    const char *type = accept != NULL ? strcasestr(accept, JSON_TYPE) : NULL;
    if (type == NULL) {
        return false;
    }
    const char *parameters = type + strlen(JSON_TYPE);
    const char *weight = strcasestr(parameters, "q=");
    if (weight == NULL || weight > strchrnul(parameters, ',')) {
        return true;
    }
    return strtod(weight + strlen("q="), NULL) > 0;
}

static const char *code_of(const struct http_answer *answer)
{
    switch (answer->status) {
    case 401:
        return "unauthorized";
    case 403:
        return "forbidden";
    case 404:
        return "not_found";
    case 405:
        return "method";
    case 408:
    case 504:
        return "timeout";
    case 412:
    case 416:
        return "precondition";
    case 413:
    case 414:
    case 431:
        return "too_big";
    case 429:
        return "rate_limited";
    case 501:
        return "unsupported";
    case 421:
    case 502:
    case 503:
        return has_field(answer, "Weir-Stopping:") ? "stopping" : "unavailable";
    default:
        return answer->status >= 500 ? "internal" : "malformed";
    }
}

/* False: out of memory, and the answer is unchanged. */
static bool convert_to_json(struct http_answer *answer)
{
    char message[MESSAGE_MAX];
    const char *text = answer->body != NULL ? (const char *)answer->body->data + answer->from : "";
    size_t len = answer->body != NULL ? answer->len : 0;
    while (len > 0 && text[len - 1] == '\n') {
        len--;
    }
    utf8_printable(message, sizeof(message), text, len);
    const char *code = code_of(answer);
    json_t *failure = json_pack("{s:s, s:s}", "error", code, "message", len > 0 ? message : code);
    char *json = json_to_text(failure, JSON_COMPACT);
    json_decref(failure);
    struct http_body *body = json != NULL ? http_body_new((uint8_t *)json, strlen(json)) : NULL;
    if (body == NULL) {
        return false;
    }
    http_body_unref(answer->body);
    answer->content_type = JSON_TYPE;
    answer->body = body;
    answer->from = 0;
    answer->len = body->len;
    return true;
}

/* Browsers refuse an answer that names the origin twice. */
static void open_to_origins(const struct http_answer *answer, struct bytes *lines)
{
    if (!has_field(answer, "Access-Control-Allow-Origin:")) {
        bytes_printf(lines, "Access-Control-Allow-Origin: *\r\n");
    }
    if (!has_field(answer, "Access-Control-Expose-Headers:")) {
        bytes_printf(lines, "Access-Control-Expose-Headers: *\r\n");
    }
}

void api_error_complete(const struct http_exchange *ex, struct http_answer *answer,
                        struct bytes *room)
{
    if (answer->status < 400 || !str_starts_with(http_path(ex), "/api/")) {
        return;
    }
    const bool is_empty = answer->content_type[0] == '\0' && answer->len == 0;
    const bool is_text =
        (is_empty || str_starts_with(answer->content_type, "text/plain")) && ex->flow == NULL;
    const bool is_converted = is_text && asks_for_json(ex) && convert_to_json(answer);
    const bool is_temporary = answer->status == 429 || answer->status == 503;
    bytes_printf(room, "%s", answer->more);
    /* The caches of relays and nodes fetch the text, and would not share an answer that varies. */
    if (is_converted || (is_text && !ex->relayed)) {
        bytes_printf(room, "Vary: Accept\r\n");
    }
    if (is_temporary && !has_field(answer, "Retry-After:")) {
        bytes_printf(room, "Retry-After: 1\r\n"); /* causes that last longer state their time */
    }
    if (is_temporary || is_converted) {
        open_to_origins(answer, room);
    }
    bytes_put_u8(room, 0);
    if (bytes_error(room) == 0) {
        answer->more = (const char *)room->data;
    }
}
