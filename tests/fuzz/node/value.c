#include "value.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ELEMENT_COST 24 /* of VALUE_BYTES_MAX */

struct expansion {
    size_t spent;
    int64_t index;
};

const char *get_text(const json_t *object, const char *name, const char *otherwise)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : otherwise;
}

int64_t get_number(const json_t *object, const char *name, int64_t otherwise)
{
    const json_t *value = json_object_get(object, name);
    return json_is_integer(value) ? json_integer_value(value) : otherwise;
}

uint64_t get_up_to(const json_t *object, const char *name, uint64_t otherwise, uint64_t max)
{
    return (uint64_t)get_number(object, name, (int64_t)otherwise) % (max + 1);
}

bool get_flag(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return json_is_true(value);
}

json_t *variables(void)
{
    static json_t *all;
    if (all == NULL) {
        all = json_object();
    }
    return all;
}

void variable_set(const char *name, json_t *value)
{
    (void)json_object_set_new(variables(), name, value);
}

const char *variable_text(const char *name)
{
    return get_text(variables(), name, "");
}

json_t *value_of_bytes(const void *data, size_t n)
{
    return json_stringn_nocheck(n > 0 ? data : "", n);
}

struct bytes value_buffer(void)
{
    struct bytes buffer;
    bytes_init(&buffer, 4 * VALUE_BYTES_MAX);
    return buffer;
}

/* --- Writing --- */

static void put_quoted(struct bytes *out, const char *text, size_t n)
{
    size_t from = 0;
    bytes_put_u8(out, '"');
    for (size_t i = 0; i < n; i++) {
        uint8_t c = (uint8_t)text[i];
        if (c >= ' ' && c != '"' && c != '\\') {
            continue;
        }
        bytes_put(out, text + from, i - from);
        bytes_printf(out, c < ' ' ? "\\u%04x" : "\\%c", c);
        from = i + 1;
    }
    bytes_put(out, text + from, n - from);
    bytes_put_u8(out, '"');
}

static void put_members(struct bytes *out, json_t *object)
{
    const char *name = NULL;
    json_t *member = NULL;
    size_t n = 0;
    json_object_foreach(object, name, member)
    {
        bytes_put(out, ",", n++ > 0);
        put_quoted(out, name, strlen(name));
        bytes_put_u8(out, ':');
        value_put_json(out, member);
    }
}

void value_put_json(struct bytes *out, json_t *value)
{
    if (json_is_string(value)) {
        put_quoted(out, json_string_value(value), json_string_length(value));
    } else if (json_is_object(value)) {
        bytes_put_u8(out, '{');
        put_members(out, value);
        bytes_put_u8(out, '}');
    } else if (json_is_array(value)) {
        bytes_put_u8(out, '[');
        for (size_t i = 0; i < json_array_size(value); i++) {
            bytes_put(out, ",", i > 0);
            value_put_json(out, json_array_get(value, i));
        }
        bytes_put_u8(out, ']');
    } else if (value != NULL) {
        char text[64];
        bytes_put(out, text, json_dumpb(value, text, sizeof(text), JSON_ENCODE_ANY));
    }
}

void value_put_text(struct bytes *out, json_t *value)
{
    if (json_is_string(value)) {
        bytes_put(out, json_string_value(value), json_string_length(value));
    } else {
        value_put_json(out, value);
    }
}

json_t *value_as_text(json_t *value)
{
    if (json_is_string(value)) {
        return json_incref(value);
    }
    struct bytes text = value_buffer();
    value_put_json(&text, value);
    json_t *string = value_of_bytes(text.data, text.len);
    bytes_close(&text);
    return string;
}

/* --- Expanding --- */

static json_t *expand(struct expansion *e, json_t *value);

static json_t *take_string(struct expansion *e, struct bytes *text)
{
    json_t *string = value_of_bytes(text->data, text->len);
    e->spent += text->len;
    bytes_close(text);
    return string;
}

static void put_repeated(struct bytes *out, const char *unit, size_t n, size_t times)
{
    uint8_t *to = n > 0 && times <= VALUE_BYTES_MAX / n ? bytes_reserve(out, n * times) : NULL;
    if (to == NULL) {
        return;
    }
    for (size_t i = 0; i < n * times; i++) {
        to[i] = (uint8_t)unit[i % n];
    }
    out->len += n * times;
}

/* `form` is what stands between the braces. */
static void put_form(const struct expansion *e, struct bytes *out, const char *form, size_t n)
{
    char *star = NULL;
    size_t times = strtoul(form, &star, 10), written = 0;
    if (*star == '*') {
        put_repeated(out, star + 1, (size_t)(form + n - star - 1), times);
    } else if (form[0] == '#') {
        bytes_printf(out, "%lld", (long long)e->index);
    } else if (form[0] != '%') {
        value_put_text(out, json_object_getn(variables(), form, n));
    } else if (bytes_reserve(out, n) != NULL && sodium_hex2bin(out->data + out->len, n, form + 1,
                                                               n - 1, NULL, &written, NULL) == 0) {
        out->len += written;
    }
}

static json_t *expand_text(struct expansion *e, const char *text)
{
    struct bytes out = value_buffer();
    while (e->spent + out.len < VALUE_BYTES_MAX) {
        const char *open = strstr(text, "${");
        const char *close = open != NULL ? strchr(open, '}') : NULL;
        if (close == NULL) {
            break;
        }
        bytes_put(&out, text, (size_t)(open - text));
        put_form(e, &out, open + 2, (size_t)(close - open - 2));
        text = close + 1;
    }
    bytes_put(&out, text, strlen(text));
    return take_string(e, &out);
}

static json_t *expand_string(struct expansion *e, const char *text)
{
    size_t n = strlen(text);
    if (strcmp(text, "${#}") == 0) {
        return json_integer(e->index);
    }
    json_t *whole = n > 3 && text[0] == '$' ? json_object_getn(variables(), text + 2, n - 3) : NULL;
    return whole != NULL && !json_is_string(whole) ? json_deep_copy(whole) : expand_text(e, text);
}

static json_t *expand_array(struct expansion *e, json_t *array)
{
    int64_t times = get_number(json_array_get(array, 0), "$times", -1), outer = e->index;
    bool is_repeated = times >= 0;
    json_t *result = json_array();
    for (int64_t round = 0; round < (is_repeated ? times : 1); round++) {
        e->index = is_repeated ? round : outer;
        for (size_t i = is_repeated; i < json_array_size(array); i++) {
            (void)json_array_append_new(result, expand(e, json_array_get(array, i)));
        }
        if (e->spent > VALUE_BYTES_MAX || json_array_size(result) == 0) {
            break;
        }
    }
    e->index = outer;
    return result;
}

static json_t *joined(struct expansion *e, json_t *parts)
{
    struct bytes text = value_buffer();
    for (size_t i = 0; i < json_array_size(parts); i++) {
        value_put_text(&text, json_array_get(parts, i));
    }
    return take_string(e, &text);
}

static json_t *in_base64(struct expansion *e, json_t *value)
{
    const int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
    struct bytes plain = value_buffer(), text = value_buffer();
    value_put_text(&plain, value);
    size_t size = sodium_base64_encoded_len(plain.len, variant);
    char *to = (char *)bytes_reserve(&text, size);
    if (to != NULL) {
        text.len = strlen(sodium_bin2base64(to, size, plain.data, plain.len, variant));
    }
    bytes_close(&plain);
    return take_string(e, &text);
}

static json_t *expand_object(struct expansion *e, json_t *object)
{
    json_t *result = json_object(), *member = NULL;
    const char *name = NULL;
    json_object_foreach(object, name, member)
    {
        json_t *key = expand_text(e, name);
        (void)json_object_set_new_nocheck(result, json_string_value(key), expand(e, member));
        json_decref(key);
    }
    json_t *parts = json_object_get(result, "$join"), *plain = json_object_get(result, "$base64");
    if (parts == NULL && plain == NULL) {
        return result;
    }
    json_t *text = parts != NULL ? joined(e, parts) : in_base64(e, plain);
    json_decref(result);
    return text;
}

static json_t *expand(struct expansion *e, json_t *value)
{
    e->spent += ELEMENT_COST;
    switch (json_typeof(value)) {
    case JSON_STRING:
        return expand_string(e, json_string_value(value));
    case JSON_ARRAY:
        return expand_array(e, value);
    case JSON_OBJECT:
        return expand_object(e, value);
    default:
        return json_incref(value);
    }
}

json_t *value_expand(json_t *value)
{
    struct expansion e = {0};
    return expand(&e, value);
}

size_t value_cost(json_t *value)
{
    size_t cost = ELEMENT_COST;
    const char *name = NULL, *text = json_string_value(value);
    json_t *member = NULL;
    while (text != NULL && (text = strstr(text, "${")) != NULL) {
        char *unit = NULL;
        size_t times = strtoul(text + 2, &unit, 10);
        cost += *unit == '*' ? MIN(times, VALUE_BYTES_MAX) * strcspn(unit + 1, "}") : 0;
        text = unit;
    }
    json_object_foreach(value, name, member)
    {
        cost += value_cost(member);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        cost += value_cost(json_array_get(value, i));
    }
    size_t times = (size_t)get_number(json_array_get(value, 0), "$times", 1);
    return MIN(cost * MIN(times, VALUE_BYTES_MAX), VALUE_BYTES_MAX);
}
