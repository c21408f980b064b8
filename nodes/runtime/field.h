/* The fields of a request, as the row of its endpoint declares them. Validation, /api/openapi.json
 * and the web app's request types follow from them. Pure.
 *
 *     TAKES(REQUIRED("title", TEXT, .min = 1, .max = 100), OPTIONAL("weekly", FLAG))
 *
 * They are in the query of a GET or beside a file, and else in a JSON body. */
#ifndef NODES_RUNTIME_FIELD_H
#define NODES_RUNTIME_FIELD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum field_type {
    FIELD_STRING,  /* its limits count bytes */
    FIELD_TEXT,    /* a string whose limits count characters */
    FIELD_STRINGS, /* the limits and choices apply to each item */
    FIELD_INTEGER, /* negative only if `min` is; without `max`, it has 32 bits */
    FIELD_FLAG,
    FIELD_OBJECT,
    FIELD_FILE,  /* the whole body; it comes first */
    FIELD_GROUP, /* the rows of another table; it stands alone */
};

struct field {
    const char *name;
    enum field_type type;
    bool is_required;
    bool is_hidden; /* it is accepted, but not described */
    /* Reading it checks only its type. The handler has the limits checked later: after it has
     * normalised the value, or after a more important error. */
    bool is_deferred;
    size_t items_max;

    /* Limits */
    int64_t min, max; /* max 0: none */
    const char *const *choices;
    size_t n_choices;
    bool ignores_case;
    bool is_printable; /* no control characters */
    /* The error code for a broken limit, or a missing integer or flag. NULL: "malformed". */
    const char *code;

    const char *media_type;                            /* of a file */
    bool (*member)(size_t i, struct field *ret_field); /* of a group; false: behind the last */
};

#define OPTIONAL(name_, ...) {.name = (name_), .type = FIELD_##__VA_ARGS__}
#define REQUIRED(...)        OPTIONAL(__VA_ARGS__, .is_required = true)
#define HIDDEN(...)          OPTIONAL(__VA_ARGS__, .is_hidden = true)
#define DEFERRED             .is_deferred = true
#define PRINTABLE            .is_printable = true
#define ONE_IN(array)        .choices = (array), .n_choices = sizeof(array) / sizeof(char *)
#define ONE_OF(...)          ONE_IN(((const char *const[]){__VA_ARGS__}))
/* A list ends with an empty field. NULL is an empty list. */
#define TAKES(...) ((const struct field[]){__VA_ARGS__, {0}})
#define FIELD_FOREACH(f, fields)                                                                   \
    for (const struct field *f = (fields); (f) != NULL && (f)->name != NULL; (f)++)

/* What a value breaks (docs/reference/api.md#errors). */
enum field_rule {
    RULE_NONE,
    RULE_REQUIRED,
    RULE_TYPE,
    RULE_ITEMS,
    RULE_RANGE,
    RULE_BYTES,
    RULE_CHARACTERS,
    RULE_PRINTABLE,
    RULE_CHOICE,
    RULE_UNKNOWN,
    RULE_FORMAT, /* a check of the handler */
};

/* These two also see the members of a group. False: the list has ended, or lacks the name. */
bool field_at(const struct field *fields, size_t i, struct field *ret_field);
bool field_find(const struct field *fields, const char *name, struct field *ret_field);
/* The index of a choice; n_choices: it is none. */
size_t field_choice(const struct field *field, const char *text);
/* The value of a query's parameter, which the caller frees. NULL for NULL. */
json_t *field_of_query(const struct field *field, const char *text);

/* `value` is NULL for an absent field. The first function leaves out the limits. */
enum field_rule field_check_type(const struct field *field, const json_t *value);
enum field_rule field_check(const struct field *field, const json_t *value);

/* The caller frees these two. NULL: out of memory. */
json_t *field_failure(const struct field *field, enum field_rule rule, const char *code);
json_t *field_schema(const struct field *field);

#endif
