#include "nodes/api/mail/mail_words.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"

#define KEY_SIZE       64
#define LINK_LINES_MAX 64

/* NULL: the language is unknown, or out of memory. */
static json_t *catalog_load(const char *language)
{
    for (const struct mail_catalog *c = mail_catalogs; c->language != NULL; c++) {
        if (strcmp(c->language, language) == 0) {
            return json_loads((const char *)c->arb, 0, NULL);
        }
    }
    return NULL;
}

/* NULL: it is missing or empty. */
static const char *catalog_message(const json_t *catalog, const char *key, const char *part)
{
    char name[KEY_SIZE];
    (void)snprintf(name, sizeof(name), "%s.%s", key, part);
    const char *message = json_string_value(json_object_get(catalog, name));
    return message != NULL && message[0] != '\0' ? message : NULL;
}

/* The value whose placeholder begins here, or NULL. */
static const struct mail_value *value_at(const char *at, const struct mail_value *values)
{
    for (const struct mail_value *v = values; at[0] == '{' && v->name != NULL; v++) {
        size_t n = strlen(v->name);
        if (strncmp(at + 1, v->name, n) == 0 && at[n + 1] == '}') {
            return v;
        }
    }
    return NULL;
}

/* Braces inside a value stay text. */
static bool fill(const char *message, const struct mail_value *values, char *out, size_t size)
{
    struct strbuf b = strbuf_over(out, size);
    for (const char *at = message; *at != '\0';) {
        const struct mail_value *value = value_at(at, values);
        if (value == NULL) {
            strbuf_put_n(&b, at++, 1);
            continue;
        }
        strbuf_put(&b, value->text);
        at += strlen(value->name) + 2;
    }
    return strbuf_fits(&b);
}

static size_t count_line_ends(const char *text)
{
    size_t n = 0;
    for (const char *at = strchr(text, '\n'); at != NULL; at = strchr(at + 1, '\n')) {
        n++;
    }
    return n;
}

static uint64_t find_link_lines(const char *message, const struct mail_value *values)
{
    uint64_t lines = 0;
    size_t line = 0;
    bool is_line_start = true;
    for (const char *at = message; *at != '\0' && line < LINK_LINES_MAX;) {
        const struct mail_value *value = value_at(at, values);
        const char letter[] = {*at, '\0'};
        const char *text = value != NULL ? value->text : letter;
        if (is_line_start && value != NULL &&
            (strcmp(value->name, "link") == 0 || strcmp(value->name, "site") == 0)) {
            lines |= UINT64_C(1) << line;
        }
        if (text[0] != '\0') {
            line += count_line_ends(text);
            is_line_start = text[strlen(text) - 1] == '\n';
        }
        at += value != NULL ? strlen(value->name) + 2 : 1;
    }
    return lines;
}

static bool make_in(const char *language, const char *key, const struct mail_value *values,
                    struct mail_words *words)
{
    json_t *catalog = catalog_load(language);
    const char *subject = catalog_message(catalog, key, "subject");
    const char *text = catalog_message(catalog, key, "text");
    bool is_made = subject != NULL && text != NULL &&
                   fill(subject, values, words->subject, sizeof(words->subject)) &&
                   fill(text, values, words->text, sizeof(words->text));
    words->link_lines = is_made ? find_link_lines(text, values) : 0;
    json_decref(catalog);
    return is_made;
}

bool mail_words_make(const char *language, const char *key, const struct mail_value *values,
                     struct mail_words *ret_words)
{
    struct mail_words words;
    if (!make_in(language, key, values, &words) && !make_in("en", key, values, &words)) {
        return false;
    }
    *ret_words = words;
    return true;
}

static bool label_in(const char *language, const char *group, const char *name,
                     char out[MAIL_LABEL_SIZE])
{
    json_t *catalog = catalog_load(language);
    const char *label = catalog_message(catalog, group, name);
    bool is_found = label != NULL && strlen(label) < MAIL_LABEL_SIZE;
    (void)snprintf(out, MAIL_LABEL_SIZE, "%s", is_found ? label : name);
    json_decref(catalog);
    return is_found;
}

void mail_words_label(const char *language, const char *group, const char *name,
                      char ret_label[MAIL_LABEL_SIZE])
{
    if (!label_in(language, group, name, ret_label)) {
        (void)label_in("en", group, name, ret_label);
    }
}
