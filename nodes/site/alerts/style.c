#include "nodes/site/alerts/style.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"

#define WORD_SIZE   32
#define SECONDS_MAX 60
#define VOLUME_MAX  100
#define LETTERS     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

const char *const alert_kinds[ALERT_KINDS] = {"follow", "sub", "gift", "tip", "raid"};

/* These return NULL for an invalid value. */

static json_t *parse_switch(const char *value)
{
    bool is_on = strcmp(value, "on") == 0;
    return is_on || strcmp(value, "off") == 0 ? json_boolean(is_on) : NULL;
}

static json_t *parse_number(const char *value, long min, long max)
{
    if (value[0] == '\0' || value[strspn(value, "0123456789")] != '\0') {
        return NULL;
    }
    long number = strtol(value, NULL, 10);
    return number >= min && number <= max ? json_integer(number) : NULL;
}

static json_t *parse_seconds(const char *value)
{
    return parse_number(value, 1, SECONDS_MAX);
}

static json_t *parse_volume(const char *value)
{
    return parse_number(value, 0, VOLUME_MAX);
}

static json_t *parse_color(const char *value)
{
    bool is_valid =
        value[0] == '#' && strspn(value + 1, "0123456789abcdefABCDEF") == 6 && value[7] == '\0';
    return is_valid ? json_string(value) : NULL;
}

static json_t *parse_background(const char *value)
{
    return strcmp(value, "none") == 0 ? json_string(value) : parse_color(value);
}

static json_t *parse_sound(const char *value)
{
    static const char *const sounds[] = {"none", "chime", "drop", "coin", "fanfare", "own"};
    for (size_t i = 0; i < sizeof(sounds) / sizeof(sounds[0]); i++) {
        if (strcmp(value, sounds[i]) == 0) {
            return json_string(value);
        }
    }
    return NULL;
}

static const struct property {
    const char *name;
    json_t *(*parse)(const char *value);
    const char *expected;
} properties[] = {
    {"show", parse_switch, "on or off"},
    {"seconds", parse_seconds, "1 to 60"},
    {"color", parse_color, "a color such as #ffffff"},
    {"accent", parse_color, "a color such as #ffffff"},
    {"background", parse_background, "a color such as #ffffff, or none"},
    {"sound", parse_sound, "none, chime, drop, coin, fanfare or own"},
    {"volume", parse_volume, "0 to 100"},
};

static const struct property *property_of(const char *word, size_t len)
{
    for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++) {
        size_t n = strlen(properties[i].name);
        if (n < len && memcmp(word, properties[i].name, n) == 0 && word[n] == '=') {
            return &properties[i];
        }
    }
    return NULL;
}

static int add_word(json_t *style, const char *word, size_t len, struct error *err)
{
    char value[WORD_SIZE];
    const struct property *p = property_of(word, len);
    if (p == NULL) {
        return error_set(err, WEIR_EINVAL,
                         "expected words such as seconds=8, for show, seconds, color, accent, "
                         "background, sound or volume");
    }
    const size_t skipped = strlen(p->name) + 1;
    bool fits = str_copy_n(value, sizeof(value), word + skipped, len - skipped);
    json_t *parsed = fits ? p->parse(value) : NULL;
    if (parsed == NULL) {
        return error_set(err, WEIR_EINVAL, "%s must be %s", p->name, p->expected);
    }
    return json_object_set_new(style, p->name, parsed) == 0 ? 0 : WEIR_ENOMEM;
}

int alert_style_parse(const char *text, json_t **ret_style, struct error *err)
{
    json_t *style = json_object();
    if (style == NULL) {
        return WEIR_ENOMEM;
    }
    for (text += strspn(text, " "); *text != '\0'; text += strspn(text, " ")) {
        const size_t len = strcspn(text, " ");
        int rc = add_word(style, text, len, err);
        if (rc != 0) {
            json_decref(style);
            return rc;
        }
        text += len;
    }
    *ret_style = style;
    return 0;
}

/* Other braces, as in ":-{", are text. */
int alert_text_check(const char *text, const char *placeholders, struct error *err)
{
    for (; (text = strchr(text, '{')) != NULL; text++) {
        const size_t len = strspn(text + 1, LETTERS);
        if (len > 0 && text[len + 1] == '}' &&
            memmem(placeholders, strlen(placeholders), text, len + 2) == NULL) {
            return error_set(err, WEIR_EINVAL, "this alert has only the placeholders %s",
                             placeholders);
        }
    }
    return 0;
}
