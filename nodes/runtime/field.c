#include "nodes/runtime/field.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "net/json/grow.h"
#include "views/text.h"

static const struct {
    const char *name, *phrase;
} types[] = {
    [FIELD_STRING] = {"string", "a string"},
    [FIELD_TEXT] = {"string", "a string"},
    [FIELD_STRINGS] = {"array", "a list of strings"},
    [FIELD_INTEGER] = {"integer", "a whole number"},
    [FIELD_FLAG] = {"boolean", "true or false"},
    [FIELD_OBJECT] = {"object", "an object"},
};

bool field_at(const struct field *fields, size_t i, struct field *ret_field)
{
    if (fields->type == FIELD_GROUP) {
        return fields->member(i, ret_field);
    }
    *ret_field = fields[i];
    return fields[i].name != NULL;
}

bool field_find(const struct field *fields, const char *name, struct field *ret_field)
{
    struct field field;
    for (size_t i = 0; fields != NULL && field_at(fields, i, &field); i++) {
        if (strcmp(field.name, name) == 0) {
            *ret_field = field;
            return true;
        }
    }
    return false;
}

size_t field_choice(const struct field *field, const char *text)
{
    int (*compare)(const char *, const char *) = field->ignores_case ? strcasecmp : strcmp;
    size_t i = 0;
    while (i < field->n_choices && compare(field->choices[i], text) != 0) {
        i++;
    }
    return i;
}

json_t *field_of_query(const struct field *field, const char *text)
{
    if (text == NULL || field->type != FIELD_INTEGER || !isdigit((unsigned char)text[0])) {
        return json_string_nocheck(text);
    }
    char *end = NULL;
    errno = 0;
    json_int_t number = strtoll(text, &end, 10);
    return *end == '\0' && errno == 0 ? json_integer(number) : json_string_nocheck(text);
}

/* --- Checks --- */

static int64_t max_of(const struct field *field)
{
    return field->max != 0 ? field->max : UINT32_MAX;
}

static bool is_within(const struct field *field, int64_t n)
{
    return n >= field->min && n <= max_of(field);
}

static bool has_type(const struct field *field, const json_t *value)
{
    size_t n_strings = 0;
    switch (field->type) {
    case FIELD_INTEGER:
        return json_is_integer(value);
    case FIELD_FLAG:
        return json_is_boolean(value);
    case FIELD_OBJECT:
        return json_is_object(value);
    case FIELD_STRINGS:
        while (json_is_string(json_array_get(value, n_strings))) {
            n_strings++;
        }
        return json_is_array(value) && n_strings == json_array_size(value);
    default:
        return json_is_string(value);
    }
}

enum field_rule field_check_type(const struct field *field, const json_t *value)
{
    if (value == NULL) {
        return field->is_required ? RULE_REQUIRED : RULE_NONE;
    }
    if (!has_type(field, value)) {
        return RULE_TYPE;
    }
    json_int_t number = json_integer_value(value);
    if (number < MIN(field->min, 0) || (number > UINT32_MAX && field->max <= UINT32_MAX)) {
        return RULE_RANGE;
    }
    return json_array_size(value) > field->items_max ? RULE_ITEMS : RULE_NONE;
}

static enum field_rule check_string(const struct field *field, const char *text)
{
    int64_t length = 0;
    for (const char *at = text; *at != '\0'; at++) {
        length += field->type != FIELD_TEXT || ((unsigned char)*at & 0xc0U) != 0x80;
    }
    if (!is_within(field, length)) {
        return field->type == FIELD_TEXT ? RULE_CHARACTERS : RULE_BYTES;
    }
    if (field->is_printable && !text_valid(text, strlen(text), NULL)) {
        return RULE_PRINTABLE;
    }
    bool is_allowed = field->n_choices == 0 || field_choice(field, text) < field->n_choices;
    return is_allowed ? RULE_NONE : RULE_CHOICE;
}

enum field_rule field_check(const struct field *field, const json_t *value)
{
    enum field_rule rule = field_check_type(field, value);
    for (size_t i = 0; rule == RULE_NONE && i < json_array_size(value); i++) {
        rule = check_string(field, json_string_value(json_array_get(value, i)));
    }
    if (rule != RULE_NONE) {
        return rule;
    }
    if (json_is_integer(value) && !is_within(field, json_integer_value(value))) {
        return RULE_RANGE;
    }
    return json_is_string(value) ? check_string(field, json_string_value(value)) : RULE_NONE;
}

/* --- Descriptions --- */

static json_t *choices_json(const struct field *field)
{
    json_t *choices = json_array();
    for (size_t i = 0; i < field->n_choices; i++) {
        choices = json_with_element(choices, json_string(field->choices[i]));
    }
    return choices;
}

static json_t *explain_limits(int64_t min, int64_t max, const char *words, struct strbuf *out)
{
    if (min == 0 && out->len == 0) {
        strbuf_put(out, "at most");
    } else {
        strbuf_printf(out, "%" PRId64 " to", min);
    }
    strbuf_printf(out, " %" PRId64 " %s expected", max, words);
    return json_pack("{s:I, s:I}", "min", (json_int_t)min, "max", (json_int_t)max);
}

/* Writes the rule for people, and returns its values for programs. */
static json_t *explain(const struct field *field, enum field_rule rule, struct strbuf *out)
{
    switch (rule) {
    case RULE_TYPE:
        strbuf_printf(out, "%s was expected", types[field->type].phrase);
        return json_pack("{s:s}", "type", types[field->type].name);
    case RULE_ITEMS:
        return explain_limits(0, (int64_t)field->items_max, "items were", out);
    case RULE_RANGE:
        strbuf_put(out, "a whole number from ");
        return explain_limits(field->min, max_of(field), "was", out);
    case RULE_BYTES:
        return explain_limits(field->min, max_of(field), "bytes were", out);
    case RULE_CHARACTERS:
        return explain_limits(field->min, max_of(field), "characters were", out);
    case RULE_CHOICE:
        for (size_t i = 0; i < field->n_choices; i++) {
            strbuf_printf(out, "%s'%s'", i == 0 ? "expected one of " : ", ", field->choices[i]);
        }
        return json_pack("{s:o}", "choices", choices_json(field));
    case RULE_PRINTABLE:
        strbuf_put(out, "control characters are not allowed");
        return json_object();
    default:
        strbuf_put(out, rule == RULE_REQUIRED ? "missing" : "invalid");
        return json_object();
    }
}

json_t *field_failure(const struct field *field, enum field_rule rule, const char *code)
{
    static const char *const rules[] = {
        [RULE_REQUIRED] = "required",   [RULE_TYPE] = "type",     [RULE_ITEMS] = "items",
        [RULE_RANGE] = "range",         [RULE_BYTES] = "bytes",   [RULE_CHARACTERS] = "characters",
        [RULE_PRINTABLE] = "printable", [RULE_CHOICE] = "choice", [RULE_UNKNOWN] = "unknown",
        [RULE_FORMAT] = "format",
    };
    assert(rule != RULE_NONE);
    char reason[256];
    struct strbuf out = strbuf_over(reason, sizeof(reason));
    json_t *values = explain(field, rule, &out);
    json_t *failure =
        json_pack("{s:s, s:s++, s:s, s:s}", "error", code != NULL ? code : "malformed", "message",
                  field->name, ": ", reason, "field", field->name, "rule", rules[rule]);
    failure = json_with_fields(failure, values);
    return failure;
}

json_t *field_schema(const struct field *field)
{
    static const char *const keywords[FIELD_FILE][2] = {
        [FIELD_STRING] = {"x-minBytes", "x-maxBytes"},
        [FIELD_TEXT] = {"minLength", "maxLength"},
        [FIELD_INTEGER] = {"minimum", "maximum"},
    };
    assert(field->type != FIELD_FILE && field->type != FIELD_GROUP);
    enum field_type type = field->type == FIELD_STRINGS ? FIELD_STRING : field->type;
    json_t *schema = json_pack("{s:s}", "type", types[type].name);
    if (type == FIELD_INTEGER || field->min > 0) {
        schema = json_with_field(schema, keywords[type][0], json_integer(field->min));
    }
    if ((type == FIELD_INTEGER || field->max > 0) && field->max < INT64_MAX - 1) {
        schema = json_with_field(schema, keywords[type][1], json_integer(max_of(field)));
    }
    if (field->n_choices > 0) {
        schema = json_with_field(schema, "enum", choices_json(field));
    }
    if (field->type != FIELD_STRINGS) {
        return schema;
    }
    return json_pack("{s:s, s:o, s:I}", "type", "array", "items", schema, "maxItems",
                     (json_int_t)field->items_max);
}
