#include "nodes/broker/kafka/aliases.h"

#include <string.h>

#include "base/text/affix.h"
#include "nodes/broker/topics/names.h"

/* Returns its argument if the name stays. */
typedef const char *(*rename_cb)(const char *name);

static bool names_topic(const struct kafka_type *type, const struct kafka_field *field)
{
    if (strcmp(field->name, "name") == 0) {
        return str_ends_with(type->name, "_topic") ||
               type == KAFKA_TYPE(create_partitions_response_result);
    }
    if (strcmp(field->name, "resource_name") == 0) {
        return strstr(type->name, "_config") != NULL;
    }
    return strcmp(field->name, "topic") == 0 || strcmp(field->name, "topic_name") == 0 ||
           str_ends_with(field->name, "topic_names");
}

static void rename_all(const char **names, size_t n, rename_cb other_name)
{
    for (size_t i = 0; i < n; i++) {
        const char *other = names[i] != NULL ? other_name(names[i]) : NULL;
        if (other != names[i]) {
            names[i] = other;
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the table limits the depth */
static void walk(const struct kafka_type *type, char *message, rename_cb other_name)
{
    for (const struct kafka_field *f = type->fields; f < type->fields + type->n_fields; f++) {
        const struct kafka_type *inner = &kafka_types[f->type];
        struct kafka_array values = {.items = message + f->offset, .count = 1};
        if (f->kind == KAFKA_KIND_ARRAY) {
            memcpy(&values, message + f->offset, sizeof(values));
            values.count = values.items != NULL ? values.count : 0;
        }
        if ((f->kind == KAFKA_KIND_STRING || inner == KAFKA_TYPE(string)) && names_topic(type, f)) {
            rename_all((const char **)values.items, values.count, other_name);
        }
        bool is_nested = f->kind == KAFKA_KIND_ARRAY || f->kind == KAFKA_KIND_STRUCT;
        for (size_t i = 0; is_nested && !inner->is_plain && i < values.count; i++) {
            walk(inner, (char *)values.items + i * inner->size, other_name);
        }
    }
}

static const char *stored_name(const char *name)
{
    return topic_stored_name(NAMES_OF_RECORDS, name);
}

void kafka_aliases_apply(const struct kafka_type *type, void *request)
{
    walk(type, request, stored_name);
}

void kafka_aliases_remove(const struct kafka_type *type, void *response)
{
    walk(type, response, topic_public_name);
}
