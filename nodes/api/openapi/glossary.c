#include "nodes/api/openapi/glossary.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/runtime/json/build.h"

#define SUBJECT_SIZE 160
#define PATH_SIZE    128
#define TEXT_SIZE    1024

struct glossary glossary_open(const char *text)
{
    struct glossary g = {.at = text, .entries = json_object(), .problems = json_array()};
    g.failed = g.entries == NULL || g.problems == NULL;
    return g;
}

void glossary_close(struct glossary *g)
{
    json_decref(g->subjects);
    json_decref(g->entries);
    json_decref(g->problems);
}

static void require(struct glossary *g, bool condition)
{
    g->failed = g->failed || !condition;
}

/* --- Reading --- */

static void skip_blanks(struct glossary *g)
{
    while (isspace((unsigned char)*g->at) || *g->at == '#') {
        g->at += *g->at == '#' ? strcspn(g->at, "\n") : 1;
    }
}

/* Reads "a, b" up to and with `end`, and appends each item to `prefix`. */
static json_t *read_list(struct glossary *g, const char *prefix, char end)
{
    const char ends[] = {',', '\n', end, '\0'};
    json_t *items = json_array();
    char separator = ',';
    while (separator == ',') {
        skip_blanks(g);
        const size_t len = strcspn(g->at, ends);
        items = json_with_element(items, json_sprintf("%s%.*s", prefix, (int)len, g->at));
        separator = g->at[len];
        g->at += separator == '\0' ? len : len + 1;
        require(g, len > 0);
    }
    require(g, separator == end && items != NULL);
    return items;
}

static json_t *read_heading(struct glossary *g)
{
    static const char *const starts[] = {"[schema ", "[request ", "[response "};
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
        if (strncmp(g->at, starts[i], strlen(starts[i])) == 0) {
            g->at += strlen(starts[i]);
            return read_list(g, starts[i] + 1, ']');
        }
    }
    return NULL;
}

static void read_headings(struct glossary *g)
{
    json_decref(g->subjects);
    g->subjects = json_array();
    while (*g->at == '[' && !g->failed) {
        g->subjects = json_with_elements(g->subjects, read_heading(g));
        require(g, g->subjects != NULL);
        skip_blanks(g);
    }
}

static json_t *read_text(struct glossary *g)
{
    char text[TEXT_SIZE];
    size_t n = 0;
    do {
        g->at += strspn(g->at, " ");
        const size_t len = strcspn(g->at, "\n");
        if (len == 0 || n + len >= sizeof(text)) {
            return NULL;
        }
        memcpy(text + n, g->at, len);
        text[n + len] = ' ';
        n += len + 1;
        g->at += len;
        g->at += *g->at == '\n';
    } while (*g->at == ' ');
    return json_stringn(text, n - 1);
}

static void add_entry(struct glossary *g, const char *name, json_t *text)
{
    json_t *earlier = json_object_get(g->entries, name);
    json_t *entry = JSON_OBJECT(JSON_SHARE("subjects", g->subjects), JSON_SHARE("text", text));
    json_t *list = json_with_element(earlier != NULL ? json_incref(earlier) : json_array(), entry);
    require(g, json_object_set_new(g->entries, name, list) == 0);
}

bool glossary_read(struct glossary *g)
{
    skip_blanks(g);
    if (*g->at == '[') {
        read_headings(g);
    }
    if (*g->at == '\0' || g->failed) {
        return false;
    }
    json_t *names = read_list(g, "", ':');
    json_t *text = read_text(g);
    for (size_t i = 0; i < json_array_size(names); i++) {
        add_entry(g, json_string_value(json_array_get(names, i)), text);
    }
    json_decref(names);
    json_decref(text);
    return !g->failed;
}

/* --- Looking up --- */

struct match {
    json_t *entry; /* NULL: none */
    const char *subject;
};

static size_t literal_len(const char *pattern)
{
    size_t len = 0;
    for (const char *at = pattern; *at != '\0'; at++) {
        len += *at != '*';
    }
    return len;
}

static void match_entries(const json_t *entries, const char *subject, struct match *best)
{
    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        const json_t *patterns = json_object_get(entry, "subjects");
        for (size_t k = 0; k < json_array_size(patterns); k++) {
            const char *pattern = json_string_value(json_array_get(patterns, k));
            if (fnmatch(pattern, subject, 0) == 0 &&
                literal_len(pattern) > literal_len(best->subject)) {
                *best = (struct match){entry, pattern};
            }
        }
    }
}

static struct match look_up(const struct glossary *g, const char *subject, const char *path)
{
    struct match best = {.subject = ""};
    const char *dot = strrchr(path, '.');
    match_entries(json_object_get(g->entries, path), subject, &best);
    if (dot != NULL) {
        match_entries(json_object_get(g->entries, dot + 1), subject, &best);
    }
    return best;
}

static bool is_for_all(const struct match *m)
{
    return strcmp(m->subject + strcspn(m->subject, " "), " *") == 0;
}

/* --- Describing --- */

static bool has_description(const json_t *json)
{
    return json_object_get(json, "description") != NULL;
}

/* Takes `problem`. */
static void add_problem(struct glossary *g, json_t *problem)
{
    require(g, json_array_append_new(g->problems, problem) == 0);
}

static void describe(struct glossary *g, const char *subject, const char *path, json_t *field)
{
    json_t *entry = look_up(g, subject, path).entry;
    if (entry == NULL) {
        add_problem(g, json_sprintf("describe `%s` under [%s]", path, subject));
        return;
    }
    require(g, json_object_set(field, "description", json_object_get(entry, "text")) == 0);
    require(g, json_object_set_new(entry, "is_used", json_true()) == 0);
}

/* The field's schema is also a part of the schema that it comes from, so a copy is changed. */
static void describe_inherited(struct glossary *g, const char *subject, const char *path,
                               json_t *fields, void *field)
{
    const struct match m = look_up(g, subject, path);
    if (m.entry == NULL || is_for_all(&m)) {
        return;
    }
    json_t *copy = json_copy(json_object_iter_value(field));
    describe(g, subject, path, copy);
    require(g, json_object_iter_set_new(fields, field, copy) == 0);
}

static void describe_within(struct glossary *g, const char *subject, const char *prefix,
                            json_t *schema)
{
    if (schema == NULL) {
        return;
    }
    describe_within(g, subject, prefix, json_object_get(schema, "items"));
    describe_within(g, subject, prefix, json_object_get(schema, "additionalProperties"));
    const json_t *choices = json_object_get(schema, "anyOf");
    for (size_t i = 0; i < json_array_size(choices); i++) {
        describe_within(g, subject, prefix, json_array_get(choices, i));
    }
    json_t *fields = json_object_get(schema, "properties");
    for (void *f = json_object_iter(fields); f != NULL; f = json_object_iter_next(fields, f)) {
        char path[PATH_SIZE];
        json_t *field = json_object_iter_value(f);
        require(g, str_format(path, sizeof(path), "%s%s%s", prefix, prefix[0] != '\0' ? "." : "",
                              json_object_iter_key(f)));
        if (has_description(field)) {
            describe_inherited(g, subject, path, fields, f);
            continue;
        }
        describe(g, subject, path, field);
        describe_within(g, subject, path, field);
    }
}

void glossary_describe_schema(struct glossary *g, const char *name, json_t *schema)
{
    char subject[SUBJECT_SIZE];
    require(g, str_format(subject, sizeof(subject), "schema %s", name));
    describe_within(g, subject, "", schema);
}

static void describe_parameter(struct glossary *g, const char *subject, json_t *parameter)
{
    char path[PATH_SIZE];
    const char *name = json_string_value(json_object_get(parameter, "name"));
    const char *place = json_string_value(json_object_get(parameter, "in"));
    if (name == NULL || place == NULL || has_description(parameter)) {
        return;
    }
    if (strcmp(place, "path") != 0) {
        describe(g, subject, name, parameter);
        return;
    }
    require(g, str_format(path, sizeof(path), "{%s}", name));
    describe(g, subject, path, parameter);
}

/* A request's body, or a response. */
static void describe_content(struct glossary *g, const char *subject, const json_t *message)
{
    const json_t *json = json_object_get(json_object_get(message, "content"), "application/json");
    describe_within(g, subject, "", json_object_get(json, "schema"));
}

static void name_route(struct glossary *g, const char *kind, const char *method, const char *path,
                       char ret_subject[SUBJECT_SIZE])
{
    struct strbuf out = strbuf_over(ret_subject, SUBJECT_SIZE);
    strbuf_printf(&out, "%s ", kind);
    for (const char *at = method; *at != '\0'; at++) {
        strbuf_printf(&out, "%c", toupper((unsigned char)*at));
    }
    strbuf_printf(&out, " %s", path);
    require(g, strbuf_fits(&out));
}

void glossary_describe_operation(struct glossary *g, const char *method, const char *path,
                                 json_t *operation)
{
    char subject[SUBJECT_SIZE];
    name_route(g, "request", method, path, subject);
    const json_t *parameters = json_object_get(operation, "parameters");
    for (size_t i = 0; i < json_array_size(parameters); i++) {
        describe_parameter(g, subject, json_array_get(parameters, i));
    }
    describe_content(g, subject, json_object_get(operation, "requestBody"));

    name_route(g, "response", method, path, subject);
    json_t *all = json_object_get(operation, "responses");
    for (void *r = json_object_iter(all); r != NULL; r = json_object_iter_next(all, r)) {
        describe_content(g, subject, json_object_iter_value(r));
    }
}

void glossary_find_unused(struct glossary *g)
{
    json_t *all = g->entries;
    for (void *name = json_object_iter(all); name != NULL;
         name = json_object_iter_next(all, name)) {
        const json_t *entries = json_object_iter_value(name);
        for (size_t i = 0; i < json_array_size(entries); i++) {
            const json_t *entry = json_array_get(entries, i);
            const json_t *subject = json_array_get(json_object_get(entry, "subjects"), 0);
            if (json_object_get(entry, "is_used") == NULL) {
                add_problem(g,
                            json_sprintf("remove `%s` under [%s]: it describes no field",
                                         json_object_iter_key(name), json_string_value(subject)));
            }
        }
    }
}
