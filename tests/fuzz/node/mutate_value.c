#include <ctype.h>
#include <string.h>

#include "dice.h"
#include "mutate.h"
#include "words.h"

#define SEPARATORS  " /.,;:=&?-@#\r\n"
#define MUTATED_MAX 256

/* --- Texts --- */

static void put_mutated_bytes(struct bytes *out, const char *text, size_t n)
{
    uint8_t data[MUTATED_MAX];
    n = n < MUTATED_MAX / 2 ? n : MUTATED_MAX / 2;
    memcpy(data, text, n);
    n = LLVMFuzzerMutate(data, n, n + 24);
    for (size_t i = 0; i < n; i++) {
        bytes_printf(out, isprint(data[i]) ? "%c" : "${%%%02x}", data[i]);
    }
}

static void put_word(struct bytes *out, const char *name)
{
    json_t *word = words_for(name);
    value_put_text(out, word);
    json_decref(word);
}

static void put_run(struct bytes *out, const char *old, size_t n)
{
    bool repeats_old = n > 0 && memchr(old, '}', n) == NULL && one_in(4);
    size_t size = any_size(one_in(30) ? 21 : 14);
    bytes_printf(out, "${%zu*", repeats_old ? size / n + 2 : size);
    if (repeats_old) {
        bytes_put(out, old, n);
        bytes_put(out, &SEPARATORS[dice(strlen(SEPARATORS))], dice(2));
    } else if (one_in(2)) {
        bytes_put_u8(out, 'a');
    } else {
        put_word(out, "UNIT");
    }
    bytes_put_u8(out, '}');
}

static void put_replacement(struct bytes *out, const char *old, size_t n)
{
    switch (dice(10)) {
    case 0:
        break;
    case 1:
        bytes_printf(out, "%lld", (long long)any_number());
        break;
    case 2:
        bytes_printf(out, "${%s}", any_key(variables()));
        break;
    case 3:
        put_word(out, one_in(2) ? "NAME" : NULL);
        break;
    case 4:
        bytes_put(out, old, one_in(2) ? n : 0);
        put_word(out, "ODD");
        break;
    case 5:
    case 6:
        put_mutated_bytes(out, old, n);
        break;
    default:
        bytes_put(out, old, one_in(3) ? n : 0);
        put_run(out, old, n);
    }
}

/* Replaces the whole text, or a piece between separators. */
static json_t *mutate_text(const char *text)
{
    size_t n = strlen(text), from = 0, to = n;
    if (!one_in(strchr(text, '/') != NULL ? 10 : 3)) {
        from = dice(n + 1);
        to = from + strcspn(text + from, SEPARATORS);
        while (from > 0 && strchr(SEPARATORS, text[from - 1]) == NULL) {
            from--;
        }
    }
    struct bytes out = value_buffer();
    bytes_put(&out, text, from);
    put_replacement(&out, text + from, to - from);
    bytes_put(&out, text + to, n - to);
    json_t *result = value_of_bytes(out.data, out.len);
    bytes_close(&out);
    return result;
}

/* --- Lists and objects --- */

/* Makes the elements of a repeated list differ. */
static json_t *numbered(json_t *value)
{
    const char *name = any_key(value);
    if (name != NULL) {
        (void)json_object_set_new(value, name, numbered(json_object_get(value, name)));
    } else if (json_is_string(value)) {
        return json_sprintf("%s${#}", json_string_value(value));
    } else if (json_is_integer(value)) {
        return json_string("${#}");
    }
    return json_incref(value);
}

static void mutate_list(json_t *list, const char *name)
{
    size_t i = dice(json_array_size(list));
    json_t *element = json_array_get(list, i);
    switch (element != NULL ? dice(10) : 0) {
    case 0:
        (void)json_array_append_new(list,
                                    element != NULL ? json_deep_copy(element) : words_for(name));
        break;
    case 1:
        (void)json_array_remove(list, i);
        break;
    case 2:
    case 3:
        if (one_in(2)) {
            (void)json_array_set_new(list, i, numbered(element));
        }
        (void)json_array_insert_new(
            list, 0, json_pack("{s:i}", "$times", (int)any_size(one_in(6) ? 17 : 9)));
        break;
    default:
        (void)json_array_set_new(list, i, mutate_value(element, name));
    }
}

static void mutate_object(json_t *object)
{
    const char *name = any_key(object);
    if (name == NULL || one_in(20)) {
        json_t *other = mutate_text(name != NULL ? name : "");
        (void)json_object_set_new(object, json_string_value(other), words_for(name));
        json_decref(other);
    } else if (one_in(10)) {
        (void)json_object_del(object, name);
    } else {
        (void)json_object_set_new(object, name, mutate_value(json_object_get(object, name), name));
    }
}

json_t *mutate_value(json_t *value, const char *name)
{
    if (one_in(40)) {
        return one_in(2) ? words_for("OTHER_TYPE") : json_pack("[O]", value);
    }
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        mutate_object(value);
        return json_incref(value);
    case JSON_ARRAY:
        mutate_list(value, name);
        return json_incref(value);
    case JSON_STRING:
        return one_in(5) ? words_for(name) : mutate_text(json_string_value(value));
    case JSON_INTEGER:
        return json_integer(one_in(4) ? json_integer_value(value) ^ (1 << dice(8)) : any_number());
    case JSON_TRUE:
    case JSON_FALSE:
        return json_boolean(json_is_false(value));
    default:
        return words_for(name);
    }
}
