/* Reads the members of a request's body, and the parameters of its query. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/request.h"

#define BLANKS " \t\r\n"

void api_parse_body(struct api_request *req)
{
    size_t n = 0;
    json_error_t why = {.text = "out of memory"};
    const uint8_t *data = http_request_body(req->ex, &n);
    json_t *body =
        n == 0 ? json_object() : json_loadb((const char *)data, n, JSON_REJECT_DUPLICATES, &why);
    req->body = api_own_json(req, body);
    if (req->body == NULL) {
        api_error(req, 400, "malformed", "body: line %d: %s", why.line, why.text);
    } else if (!json_is_object(req->body)) {
        api_error(req, 400, "malformed", "body: a JSON object was expected");
    }
}

bool api_has(const struct api_request *req, const char *name)
{
    const json_t *value = json_object_get(req->body, name);
    return value != NULL && !json_is_null(value);
}

bool api_has_only(const struct api_request *req, const char *names)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(req->body, name, value)
    {
        char word[64];
        if (!str_format(word, sizeof(word), " %s ", name) || strchr(name, ' ') != NULL ||
            strstr(names, word) == NULL) {
            return false;
        }
    }
    return true;
}

const char *api_text(struct api_request *req, const char *name, const char *otherwise)
{
    bool given = api_has(req, name);
    const char *text = given ? json_string_value(json_object_get(req->body, name)) : otherwise;
    if (text == NULL) {
        api_error(req, 400, "malformed", "%s: %s", name,
                  given ? "a string was expected" : "missing");
        return "";
    }
    return text;
}

uint32_t api_number(struct api_request *req, const char *name, uint32_t otherwise)
{
    const json_t *value = json_object_get(req->body, name);
    json_int_t number = json_integer_value(value);
    if (!api_has(req, name)) {
        return otherwise;
    }
    if (!json_is_integer(value) || number < 0 || number > UINT32_MAX) {
        api_error(req, 400, "malformed", "%s: a whole number was expected", name);
        return 0;
    }
    return (uint32_t)number;
}

bool api_flag(struct api_request *req, const char *name, bool otherwise)
{
    const json_t *value = json_object_get(req->body, name);
    if (!api_has(req, name)) {
        return otherwise;
    }
    if (!json_is_boolean(value)) {
        api_error(req, 400, "malformed", "%s: true or false was expected", name);
    }
    return json_is_true(value);
}

size_t api_texts(struct api_request *req, const char *name, char **ret_texts, size_t max)
{
    const json_t *list = json_object_get(req->body, name);
    size_t n = json_array_size(list);
    bool valid = json_is_array(list) && n <= max;
    for (size_t i = 0; valid && i < n; i++) {
        ret_texts[i] = message_text(json_string_value(json_array_get(list, i)));
        valid = ret_texts[i] != NULL;
    }
    if (!valid) {
        api_error(req, 400, "malformed", "%s: a list of at most %zu strings was expected", name,
                  max);
        return 0;
    }
    return n;
}

bool api_number_parse(const char *text, uint64_t max, uint64_t *ret_number)
{
    char *end = NULL;
    errno = 0;
    uint64_t number = strtoull(text, &end, 10);
    if (!isdigit((unsigned char)text[0]) || *end != '\0' || errno != 0 || number > max) {
        return false;
    }
    *ret_number = number;
    return true;
}

uint64_t api_query_number(struct api_request *req, const char *name, uint64_t otherwise,
                          uint64_t max)
{
    uint64_t number = otherwise;
    const char *text = api_query(req, name);
    if (text != NULL && !api_number_parse(text, max, &number)) {
        api_error(req, 400, "malformed", "%s: a whole number up to %" PRIu64 " was expected", name,
                  max);
    }
    return number;
}

const char *api_query(struct api_request *req, const char *name)
{
    return req->ex != NULL ? http_query(req->ex, name)
                           : json_string_value(json_object_get(req->query, name));
}

const char *api_header(const struct api_request *req, const char *name)
{
    return req->ex != NULL ? http_header(req->ex, name) : NULL;
}

bool api_require_type(struct api_request *req, const char *type)
{
    const char *given = api_header(req, "content-type");
    size_t len = strlen(type);
    if (given == NULL || strcspn(given, "; \t") != len || strncasecmp(given, type, len) != 0) {
        api_error(req, 415, "media_type", "the Content-Type must be %s", type);
    }
    return !req->answered;
}

void api_name_parse(const char *given, char ret_name[NAME_LEN_MAX + 1])
{
    given += strspn(given, BLANKS "@");
    size_t n = strcspn(given, BLANKS);
    memset(ret_name, 0, NAME_LEN_MAX + 1);
    if (n > NAME_LEN_MAX || given[n + strspn(given + n, BLANKS)] != '\0') {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        ret_name[i] = (char)tolower((unsigned char)given[i]);
    }
    if (!name_valid(ret_name)) {
        ret_name[0] = '\0';
    }
}

void api_one_line(const char *given, char *out)
{
    given += strspn(given, BLANKS);
    while (*given != '\0') {
        size_t n = strcspn(given, BLANKS);
        out = mempcpy(out, given, n);
        given += n + strspn(given + n, BLANKS);
        if (*given != '\0') {
            *out++ = ' ';
        }
    }
    *out = '\0';
}

char *api_line(struct api_request *req, const char *name, const char *otherwise)
{
    const char *given = api_text(req, name, otherwise);
    char *line = api_alloc(req, strlen(given) + 1);
    if (line == NULL) {
        return message_text("");
    }
    api_one_line(given, line);
    return line;
}
