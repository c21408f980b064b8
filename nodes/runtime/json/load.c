#include "nodes/runtime/json/load.h"

#include <stdbool.h>

struct span {
    const char *at, *end;
};

static size_t span_len(struct span span)
{
    return (size_t)(span.end - span.at);
}

static bool take_sign(struct span *rest, char sign)
{
    while (rest->at < rest->end && *rest->at == ' ') {
        rest->at++;
    }
    if (rest->at == rest->end || *rest->at != sign) {
        return false;
    }
    rest->at++;
    return true;
}

static bool take_plain_string(struct span *rest, struct span *ret_string)
{
    if (!take_sign(rest, '"')) {
        return false;
    }
    const char *end = rest->at;
    while (end < rest->end && (unsigned char)*end >= ' ' && *end != '"' && *end != '\\') {
        end++;
    }
    *ret_string = (struct span){rest->at, end};
    rest->at = end;
    return take_sign(rest, '"');
}

/* Jansson checks the UTF-8 of names and values. */
static bool take_plain_object(struct span rest, json_t *object)
{
    size_t n_members = 0;
    if (!take_sign(&rest, '{')) {
        return false;
    }
    do {
        struct span name, value;
        if (!take_plain_string(&rest, &name) || !take_sign(&rest, ':') ||
            !take_plain_string(&rest, &value)) {
            return false;
        }
        json_t *string = json_stringn(value.at, span_len(value));
        if (json_object_setn_new(object, name.at, span_len(name), string) != 0) {
            return false;
        }
        n_members++;
    } while (take_sign(&rest, ','));
    return take_sign(&rest, '}') && rest.at == rest.end && json_object_size(object) == n_members;
}

json_t *json_load_request(const void *text, size_t n, json_error_t *ret_error)
{
    json_t *object = n > 0 ? json_object() : NULL;
    if (object != NULL && take_plain_object((struct span){text, (const char *)text + n}, object)) {
        return object;
    }
    json_decref(object);
    return json_loadb(text, n, JSON_REJECT_DUPLICATES, ret_error);
}
