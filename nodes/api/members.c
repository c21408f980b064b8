/* Reads the members of a request's body, and the parameters of its query. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/grow.h"
#include "nodes/api/homes.h"
#include "nodes/runtime/conventions.h"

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
    } else {
        names_lower_body(req->endpoint->takes, req->body);
    }
}

static const json_t *member_of(const struct api_request *req, const char *name)
{
    const json_t *value = json_object_get(req->body, name);
    return json_is_null(value) ? NULL : value;
}

bool api_has(const struct api_request *req, const char *name)
{
    return member_of(req, name) != NULL;
}

static bool find_field(const struct api_request *req, const char *name, struct field *ret_field)
{
    const struct api_home_step *step = req->home_step;
    return field_find(step != NULL ? step->takes : req->endpoint->takes, name, ret_field);
}

/* A handler of several rows may read a field that only some of them have, while it is absent. */
static struct field declared(struct api_request *req, const char *name, bool is_given)
{
    struct field field = {.name = name};
    if (!find_field(req, name, &field) && is_given) {
        api_error(req, 500, "internal", "%s: the endpoint does not declare it", name);
    }
    return field;
}

static struct field body_field(struct api_request *req, const char *name)
{
    return declared(req, name, api_has(req, name));
}

/* --- Checks --- */

bool api_check_value(struct api_request *req, const struct field *field, const json_t *value)
{
    enum field_rule rule = field_check(field, value);
    if (rule != RULE_NONE) {
        api_reply(req, 400, field_failure(field, rule, field->code));
    }
    return !req->answered;
}

bool api_check_limits(struct api_request *req, const char *name)
{
    const struct field field = body_field(req, name);
    return api_check_value(req, &field, member_of(req, name));
}

bool api_check_text(struct api_request *req, const char *name, const char *normalised)
{
    const struct field field = declared(req, name, true);
    json_t *value = api_own_json(req, json_string_nocheck(normalised));
    return api_check(req, value != NULL ? 0 : WEIR_ENOMEM, name) &&
           api_check_value(req, &field, value);
}

bool api_is_within_limits(const struct api_request *req, const char *name)
{
    struct field field;
    return find_field(req, name, &field) && field_check(&field, member_of(req, name)) == RULE_NONE;
}

void api_refuse(struct api_request *req, const char *name, const char *code, const char *fmt, ...)
{
    struct field field = {.name = name};
    enum field_rule rule = RULE_NONE;
    if (json_object_get(req->body, name) != NULL) {
        rule = find_field(req, name, &field) ? field_check(&field, member_of(req, name))
                                             : RULE_UNKNOWN;
    }
    json_t *failure = field_failure(&field, rule != RULE_NONE ? rule : RULE_FORMAT, code);
    va_list args;
    va_start(args, fmt);
    failure = json_with_field(failure, "message", api_message(fmt, args));
    va_end(args);
    api_reply(req, 400, failure);
}

void api_refuse_unknown(struct api_request *req)
{
    struct field field;
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(req->body, name, value)
    {
        if (!find_field(req, name, &field)) {
            api_refuse(req, name, "malformed", "%.48s: unknown member", name);
            return;
        }
    }
}

/* --- Values --- */

const json_t *api_body_field(struct api_request *req, const struct field *field)
{
    const json_t *value = member_of(req, field->name);
    enum field_rule rule = field_check_type(field, value);
    if (rule != RULE_NONE) {
        bool has_own_code =
            value == NULL && (field->type == FIELD_INTEGER || field->type == FIELD_FLAG);
        api_reply(req, 400, field_failure(field, rule, has_own_code ? field->code : NULL));
        return NULL;
    }
    return field->is_deferred || api_check_value(req, field, value) ? value : NULL;
}

static const json_t *read_member(struct api_request *req, const char *name)
{
    const struct field field = body_field(req, name);
    return api_body_field(req, &field);
}

const char *api_text(struct api_request *req, const char *name)
{
    const char *text = json_string_value(read_member(req, name));
    return text != NULL ? text : "";
}

const char *api_text_or(struct api_request *req, const char *name, const char *otherwise)
{
    if (api_has(req, name)) {
        return api_text(req, name);
    }
    if (otherwise == NULL) {
        api_reply(req, 400, field_failure(&(struct field){.name = name}, RULE_REQUIRED, NULL));
        return "";
    }
    return otherwise;
}

int64_t api_number64(struct api_request *req, const char *name, int64_t otherwise)
{
    const json_t *value = read_member(req, name);
    return value != NULL ? json_integer_value(value) : otherwise;
}

uint32_t api_number(struct api_request *req, const char *name, uint32_t otherwise)
{
    return (uint32_t)api_number64(req, name, otherwise);
}

bool api_flag(struct api_request *req, const char *name, bool otherwise)
{
    const json_t *value = read_member(req, name);
    return value != NULL ? json_is_true(value) : otherwise;
}

unsigned api_choice(struct api_request *req, const char *name)
{
    const struct field field = body_field(req, name);
    const char *text = json_string_value(api_body_field(req, &field));
    return text != NULL ? (unsigned)field_choice(&field, text) : 0;
}

size_t api_texts(struct api_request *req, const char *name, char **ret_texts)
{
    const json_t *list = read_member(req, name);
    for (size_t i = 0; i < json_array_size(list); i++) {
        ret_texts[i] = message_text(json_string_value(json_array_get(list, i)));
    }
    return json_array_size(list);
}

const json_t *api_query_field(struct api_request *req, const struct field *field)
{
    const char *text = api_query(req, field->name);
    const json_t *value = api_own_json(req, field_of_query(field, text));
    if (text != NULL && value == NULL) {
        (void)api_check(req, WEIR_ENOMEM, field->name);
        return NULL;
    }
    return api_check_value(req, field, value) ? value : NULL;
}

static const json_t *read_parameter(struct api_request *req, const char *name)
{
    const struct field field = declared(req, name, api_query(req, name) != NULL);
    return api_query_field(req, &field);
}

const char *api_query_text(struct api_request *req, const char *name)
{
    return json_string_value(read_parameter(req, name));
}

uint64_t api_query_number(struct api_request *req, const char *name, uint64_t otherwise)
{
    const json_t *value = read_parameter(req, name);
    return value != NULL ? (uint64_t)json_integer_value(value) : otherwise;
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

char *api_lines(struct api_request *req, const char *given)
{
    char *text = api_alloc(req, strlen(given) + 1);
    size_t len = 0;
    if (text == NULL) {
        return message_text("");
    }
    for (given += strspn(given, " \t\r\n"); *given != '\0'; given++) {
        if (*given != '\r') {
            text[len++] = *given == '\t' ? ' ' : *given;
        }
    }
    while (len > 0 && strchr(" \n", text[len - 1]) != NULL) {
        text[--len] = '\0';
    }
    return text;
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

char *api_line(struct api_request *req, const char *given)
{
    char *line = api_alloc(req, strlen(given) + 1);
    if (line == NULL) {
        return message_text("");
    }
    api_one_line(given, line);
    return line;
}
