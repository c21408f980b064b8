/* The descriptions of fields as text, and their entry into the schemas of a document. Pure.
 *
 *     [schema Stream, Found*]
 *     [response PUT /api/me/email]
 *     viewers: How many people watch now. An indented line continues
 *         the text.
 *     from_ms, cuts.to_ms: Several names can share a text.
 *
 *     [request * /api/me/groups*]
 *     {id}: The group's id.
 *
 * The entries below one or more headings apply to the subjects that these name: a named schema, the
 * parameters and body of a route, or a route's response that has no name. `*` stands for any text.
 * An entry names a field by itself, or by its path through unnamed objects. `{id}` is a part of a
 * route's path. Of several entries for one field, that with the longest subject wins, not counting
 * `*`. Then that with the path wins, and then the first.
 *
 * `A & B` keeps the descriptions of A, unless a subject other than `*` replaces them. Lines that
 * begin with # are comments. */
#ifndef NODES_API_OPENAPI_GLOSSARY_H
#define NODES_API_OPENAPI_GLOSSARY_H

#include <jansson.h>
#include <stdbool.h>

struct glossary {
    const char *at;
    json_t *subjects; /* of the last headings */
    json_t *entries;  /* by the field's name or path: a list of {subjects, text, is_used} */
    json_t *problems; /* sentences for the author of the text */
    bool failed;      /* the text is wrong, or there is no memory */
};

/* Borrows `text`. */
struct glossary glossary_open(const char *text);
void glossary_close(struct glossary *g);
/* Reads the next entry. False: the text has ended, or the glossary has failed. */
bool glossary_read(struct glossary *g);

/* These two add the descriptions, and a problem for each field that gets none. Describe schemas in
 * the order of their definitions, and before the operations. */
void glossary_describe_schema(struct glossary *g, const char *name, json_t *schema);
void glossary_describe_operation(struct glossary *g, const char *method, const char *path,
                                 json_t *operation);
/* Adds a problem for each entry that has described no field. */
void glossary_find_unused(struct glossary *g);

#endif
