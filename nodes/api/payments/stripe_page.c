#include "nodes/api/payments/stripe_page.h"

#include <stdbool.h>
#include <string.h>

#include "nodes/runtime/json/build.h"

struct span {
    const char *at, *end;
};

static bool is_among(char c, const char *letters)
{
    return c != '\0' && strchr(letters, c) != NULL;
}

/* Takes the next key or value off `rest`, without checking it. Empty: there is none. */
static struct span take_item(struct span *rest)
{
    while (rest->at < rest->end && is_among(*rest->at, " \t\r\n,:")) {
        rest->at++;
    }
    const char *start = rest->at;
    size_t depth = 0;
    bool is_in_text = false;
    for (; rest->at < rest->end; rest->at++) {
        char c = *rest->at;
        if (c == '"') {
            is_in_text = !is_in_text;
        } else if (is_in_text) {
            rest->at += c == '\\' && rest->at + 1 < rest->end;
        } else if (depth == 0 && is_among(c, " \t\r\n,:]}")) {
            break;
        } else if (is_among(c, "[{")) {
            depth++;
        } else if (is_among(c, "]}")) {
            depth--;
        }
    }
    return (struct span){start, rest->at};
}

static size_t length_of(struct span s)
{
    return (size_t)(s.end - s.at);
}

static bool equals(struct span s, const char *text)
{
    return length_of(s) == strlen(text) && memcmp(s.at, text, length_of(s)) == 0;
}

/* Empty unless it begins with this bracket. */
static struct span inside(struct span s, char bracket)
{
    return (struct span){s.at < s.end && *s.at == bracket ? s.at + 1 : s.end, s.end};
}

static struct span member_of(struct span object, const char *quoted_name)
{
    struct span rest = inside(object, '{');
    for (;;) {
        const struct span name = take_item(&rest);
        const struct span value = take_item(&rest);
        if (length_of(value) == 0 || equals(name, quoted_name)) {
            return value;
        }
    }
}

/* Leaves it out if not even its id can be read. */
static json_t *with_event(json_t *events, struct span text)
{
    json_t *event = json_loadb(text.at, length_of(text), 0, NULL);
    if (event != NULL) {
        return json_with_element(events, event);
    }
    json_error_t error;
    const struct span id = member_of(text, "\"id\"");
    json_t *value = json_loadb(id.at, length_of(id), JSON_DECODE_ANY, &error);
    if (value == NULL && error.text[0] != '\0' &&
        json_error_code(&error) != json_error_out_of_memory) {
        return events;
    }
    return json_with_element(events, JSON_OBJECT(JSON_TAKE("id", value)));
}

json_t *stripe_salvage_page(const char *text, size_t len)
{
    if (len == 0) {
        return NULL;
    }
    const struct span page = take_item(&(struct span){text, text + len});
    struct span rest = inside(member_of(page, "\"data\""), '[');
    json_t *events = json_array();
    for (struct span item = take_item(&rest); length_of(item) > 0; item = take_item(&rest)) {
        events = with_event(events, item);
    }
    if (json_array_size(events) == 0) {
        json_decref(events);
        return NULL;
    }
    bool is_cut = length_of(rest) == 0;
    return JSON_OBJECT(
        JSON_TAKE("data", events),
        JSON_FLAG("has_more", is_cut || !equals(member_of(page, "\"has_more\""), "false")));
}
