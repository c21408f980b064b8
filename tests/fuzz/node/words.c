#include "words.h"

#include <ctype.h>
#include <string.h>

#include "base/crc32c.h"
#include "dice.h"
#include "finding.h"
#include "net/http.h"
#include "speak/protocol.h"
#include "world/world.h"
#include "wrap.h"

#define NAMES_MAX         4000
#define ANSWERED_MAX      8 /* values of a name */
#define ANSWERED_SIZE_MAX 200
#define SUBJECTS          2048
#define LOOKED_FOR_MAX    64

static json_t *words[WORDS_OF_ANSWERS + 1]; /* name: [values] */
static json_t *looked_for[SUBJECTS];        /* place: {name: null} */
static json_t *watched;

static json_t *member_or_new(json_t *object, const char *name, json_t *(*create)(void))
{
    size_t n = strlen(name);
    if (json_object_getn(object, name, n) == NULL && json_object_size(object) < NAMES_MAX) {
        (void)json_object_set_new(object, name, create());
    }
    return json_object_getn(object, name, n);
}

/* --- Values --- */

/* Scripts are valid UTF-8, and large values of answers would only slow them down. */
static bool suits_a_script(json_t *value)
{
    const char *text = json_string_value(value);
    size_t n = json_string_length(value);
    for (size_t i = 0; i < n; i++) {
        if (i == ANSWERED_SIZE_MAX || !isprint((unsigned char)text[i])) {
            return false;
        }
    }
    return !json_is_object(value) && !json_is_array(value);
}

static void note(const char *name, json_t *value, enum words_source source)
{
    if (source == WORDS_OF_ANSWERS && !suits_a_script(value)) {
        return;
    }
    json_t *known = member_or_new(words[source], name, json_array);
    for (size_t i = 0; i < json_array_size(known); i++) {
        if (json_equal(json_array_get(known, i), value)) {
            return;
        }
    }
    (void)json_array_insert(known, 0, value);
    if (source == WORDS_OF_ANSWERS) {
        (void)json_array_remove(known, ANSWERED_MAX);
    }
}

void words_learn(json_t *value, enum words_source source)
{
    const char *name = NULL;
    json_t *member = NULL;
    json_object_foreach(value, name, member)
    {
        if (strcmp(name, "keep") != 0) {
            note(name, member, source);
            words_learn(member, source);
        }
    }
    for (size_t i = 0;
         i < json_array_size(value) && (source == WORDS_OF_SCRIPTS || i < ANSWERED_MAX); i++) {
        words_learn(json_array_get(value, i), source);
    }
}

void words_load(const char *path)
{
    json_error_t error;
    words[WORDS_OF_ANSWERS] = json_object();
    words[WORDS_OF_SCRIPTS] = json_load_file(path, JSON_REJECT_DUPLICATES, &error);
    if (words[WORDS_OF_SCRIPTS] == NULL) {
        finding("%s:%d: %s", path, error.line, error.text);
    }
}

bool words_know(const char *name)
{
    return json_object_get(words[WORDS_OF_SCRIPTS], name) != NULL;
}

json_t *words_for(const char *name)
{
    json_t *known = json_object_get(words[WORDS_OF_ANSWERS], name);
    if (known == NULL || (words_know(name) && !one_in(6))) {
        known = json_object_get(words[WORDS_OF_SCRIPTS], name);
    }
    if (known == NULL) {
        return one_in(3) ? json_integer(any_number()) : words_for(any_key(words[WORDS_OF_SCRIPTS]));
    }
    return json_deep_copy(any_element(known));
}

json_t *words_number_for(const char *name)
{
    if (one_in(8)) {
        return json_integer(any_number());
    }
    return words_know(name) ? words_for(name) : json_integer((json_int_t)dice(4));
}

/* --- Names --- */

static json_t *looked_for_by(json_t *step)
{
    json_t *subject = value_as_text(step_subject(step));
    json_t **names =
        &looked_for[crc32c(0, json_string_value(subject), json_string_length(subject)) % SUBJECTS];
    json_decref(subject);
    if (*names == NULL) {
        *names = json_object();
    }
    return *names;
}

void words_watch(json_t *step)
{
    watched = step != NULL ? looked_for_by(step) : NULL;
}

json_t *words_looked_for(json_t *step, const char *place)
{
    return json_object_get(looked_for_by(step), place);
}

static void note_name(const char *place, const char *name)
{
    if (!world_in_program() || watched == NULL || name == NULL) {
        return;
    }
    json_t *names = member_or_new(watched, place, json_object);
    if (json_object_size(names) < LOOKED_FOR_MAX && strlen(name) < ANSWERED_SIZE_MAX) {
        (void)member_or_new(names, name, json_null);
    }
}

WRAP(const char *, http_header, (const struct http_exchange *ex, const char *name))
{
    char lower[ANSWERED_SIZE_MAX] = "";
    for (size_t i = 0; name[i] != '\0' && i + 1 < sizeof(lower); i++) {
        lower[i] = (char)tolower((unsigned char)name[i]);
    }
    note_name("headers", lower);
    return __real_http_header(ex, name);
}

WRAP(const char *, http_query, (struct http_exchange * ex, const char *name))
{
    note_name("query", name);
    return __real_http_query(ex, name);
}

WRAP(int, http_query_number,
     (struct http_exchange * ex, const char *name, int base, uint64_t max, uint64_t *ret_number))
{
    note_name("query", name);
    return __real_http_query_number(ex, name, base, max, ret_number);
}

WRAP(json_t *, json_object_get, (const json_t *object, const char *name))
{
    note_name("body", name);
    return __real_json_object_get(object, name);
}
