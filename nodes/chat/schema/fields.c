/* Reads the fields of a request by its row. */
#include <assert.h>

#include "nodes/chat/command.h"

/* NULL: it is absent. */
static const json_t *value_of(const struct request *r, const char *name, struct field *ret_field)
{
    const bool is_declared = field_find(r->command->takes, name, ret_field);
    assert(is_declared);
    const json_t *value = json_object_get(r->json, name);
    return json_is_null(value) ? NULL : value;
}

bool request_fits(const struct request *r, const char *name)
{
    struct field field;
    const json_t *value = value_of(r, name, &field);
    return value == NULL || field_check(&field, value) == RULE_NONE;
}

bool request_has(const struct request *r, const char *name)
{
    struct field field;
    return value_of(r, name, &field) != NULL;
}

bool request_number(const struct request *r, const char *name, int64_t absent, int64_t *ret_value)
{
    if (!request_fits(r, name)) {
        return false;
    }
    *ret_value = request_has(r, name) ? json_integer_value(json_object_get(r->json, name)) : absent;
    return true;
}

const char *request_text(const struct request *r, const char *name)
{
    return request_fits(r, name) ? member_text(r->json, name) : NULL;
}

bool request_flag(const struct request *r, const char *name, bool absent)
{
    struct field field;
    const json_t *value = value_of(r, name, &field);
    return json_is_boolean(value) ? json_is_true(value) : absent;
}
