#include "nodes/api/openapi/descriptions.h"

#include <stdio.h>

#include "nodes/api/openapi/glossary.h"
#include "nodes/api/slices.h"

#define MEMBER_FOREACH(it, object)                                                                 \
    for (void *it = json_object_iter(object); (it) != NULL;                                        \
         (it) = json_object_iter_next(object, it))

static bool may_continue(const struct glossary *g, struct api_request *req)
{
    return !g->failed && (req == NULL || api_yield(req));
}

static bool describe_all(struct glossary *g, json_t *document, struct api_request *req)
{
    while (glossary_read(g)) {
        if (!may_continue(g, req)) {
            return false;
        }
    }
    json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");
    MEMBER_FOREACH(schema, schemas)
    {
        glossary_describe_schema(g, json_object_iter_key(schema), json_object_iter_value(schema));
        if (!may_continue(g, req)) {
            return false;
        }
    }
    json_t *paths = json_object_get(document, "paths");
    MEMBER_FOREACH(path, paths)
    {
        json_t *methods = json_object_iter_value(path);
        MEMBER_FOREACH(method, methods)
        {
            glossary_describe_operation(g, json_object_iter_key(method), json_object_iter_key(path),
                                        json_object_iter_value(method));
        }
        if (!may_continue(g, req)) {
            return false;
        }
    }
    return !g->failed;
}

static void print_problems(struct glossary *g)
{
    if (g->failed) {
        (void)fprintf(stderr, "can't read the glossary before: %.60s\n", g->at);
        return;
    }
    glossary_find_unused(g);
    for (size_t i = 0; i < json_array_size(g->problems); i++) {
        (void)fprintf(stderr, "glossary: %s\n", json_string_value(json_array_get(g->problems, i)));
    }
}

bool descriptions_add(json_t *document, const char *glossary, struct api_request *req)
{
    struct glossary g = glossary_open(glossary);
    const bool is_done = describe_all(&g, document, req);
    if (req == NULL) {
        print_problems(&g);
    }
    glossary_close(&g);
    return is_done;
}
