#include "nodes/runtime/conventions.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "base/text/utf8.h"
#include "net/http/query.h"
#include "net/json/grow.h"
#include "nodes/runtime/url_parts.h"
#include "views/text.h"

#define HEADER_BYTES_MAX (128 + IGNORED_FIELDS_MAX * (3 * IGNORED_NAME_BYTES_MAX + 2))

uint64_t endpoint_limit(const struct endpoint_call *call, uint64_t most)
{
    const uint64_t limit = endpoint_number(call, "limit", most);
    return MIN(limit, most);
}

/* --- Names --- */

static bool holds_name(const struct field *field)
{
    static const char *const known[] = {"channel", "user", "owner", "to"};
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(field->name, known[i]) == 0) {
            return true;
        }
    }
    return field->ignores_case && field->n_choices == 0;
}

void names_lower_query(const struct field *fields, struct http_exchange *ex)
{
    FIELD_FOREACH(field, fields)
    {
        if (holds_name(field)) {
            (void)http_query_lower(ex, field->name);
        }
    }
}

/* Anything that can be no name stays as it is, for the handler's error. */
static void lower_value(json_t *value)
{
    char name[NAME_LEN_MAX + 1];
    if (!json_is_string(value) || !str_copy(name, sizeof(name), json_string_value(value))) {
        return;
    }
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    if (name_valid(name)) {
        (void)json_string_set(value, name);
    }
}

void names_lower_body(const struct field *fields, json_t *body)
{
    FIELD_FOREACH(field, fields)
    {
        if (holds_name(field)) {
            lower_value(json_object_get(body, field->name));
        }
    }
}

/* --- Fields that a change ignores --- */

/* These take over `names`, and return it. NULL: out of memory, so none are named. */
static json_t *add_name(json_t *names, const char *given)
{
    char name[IGNORED_NAME_BYTES_MAX + 1];
    utf8_printable(name, sizeof(name), given, strlen(given));
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (strcmp(json_string_value(json_array_get(names, i)), name) == 0) {
            return names;
        }
    }
    if (name[0] == '\0' || json_array_size(names) == IGNORED_FIELDS_MAX) {
        return names;
    }
    return json_with_element(names, json_string(name));
}

static json_t *add_members(const struct endpoint *e, json_t *body, json_t *names)
{
    struct field field;
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(body, name, value)
    {
        if (!field_find(e->takes, name, &field)) {
            names = add_name(names, name);
        }
    }
    return names;
}

/* A change has its fields in the query only beside a file. Any request may carry a ticket. */
static json_t *add_parameters(const struct endpoint *e, struct http_exchange *ex, json_t *names)
{
    struct field field;
    for (const char *name = NULL; (name = http_query_next(ex, name)) != NULL;) {
        const bool is_declared = endpoint_takes_file(e) && field_find(e->takes, name, &field);
        if (!is_declared && strcmp(name, WATCH_TICKET_PARAMETER) != 0) {
            names = add_name(names, name);
        }
    }
    return names;
}

/* A row without fields accepts any body, also one that is no JSON. */
static json_t *add_unread_body(const struct endpoint *e, const struct http_exchange *ex,
                               json_t *names)
{
    size_t len = 0;
    const uint8_t *text = http_request_body(ex, &len);
    json_t *body = len > 0 ? json_loadb((const char *)text, len, 0, NULL) : NULL;
    names = add_members(e, body, names);
    json_decref(body);
    return names;
}

static void announce(struct http_exchange *ex, const json_t *names)
{
    char text[HEADER_BYTES_MAX];
    struct strbuf lines = strbuf_over(text, sizeof(text));
    for (size_t i = 0; i < json_array_size(names); i++) {
        strbuf_put(&lines, i == 0 ? IGNORED_FIELDS_HEADER ": " : ", ");
        url_encode(&lines, json_string_value(json_array_get(names, i)), "");
    }
    strbuf_put(&lines, "\r\nAccess-Control-Expose-Headers: " IGNORED_FIELDS_HEADER "\r\n");
    if (strbuf_fits(&lines)) {
        http_add_to_success(ex, text);
    }
}

json_t *endpoint_note_ignored(const struct endpoint *e, struct http_exchange *ex, json_t *body)
{
    if (strcmp(e->method, "GET") == 0) {
        return NULL;
    }
    json_t *names = json_array();
    if (body != NULL) {
        names = add_members(e, body, names);
    } else if (!endpoint_takes_file(e)) {
        names = add_unread_body(e, ex, names);
    }
    names = add_parameters(e, ex, names);
    if (json_array_size(names) == 0) {
        json_decref(names);
        return NULL;
    }
    announce(ex, names);
    return names;
}
