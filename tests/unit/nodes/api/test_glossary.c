/* Which description a field gets, and what the author of the glossary is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/api/openapi/glossary.h"
#include "nodes/api/openapi/shape.h"

static struct glossary read_all(const char *text)
{
    struct glossary g = glossary_open(text);
    while (glossary_read(&g)) {}
    return g;
}

static json_t *described_schemas(struct glossary *g, const char *shapes)
{
    struct shape_reader r = {.at = shapes, .schemas = json_object()};
    while (shape_define(&r)) {}
    assert_false(r.failed);
    for (void *it = json_object_iter(r.schemas); it != NULL;
         it = json_object_iter_next(r.schemas, it)) {
        glossary_describe_schema(g, json_object_iter_key(it), json_object_iter_value(it));
    }
    assert_false(g->failed);
    return r.schemas;
}

static json_t *field_of(const json_t *schema, const char *name)
{
    return json_object_get(json_object_get(schema, "properties"), name);
}

static void assert_described(const json_t *json, const char *text)
{
    const char *description = json_string_value(json_object_get(json, "description"));
    assert_non_null(description);
    assert_string_equal(description, text);
}

static void schema__gets_the_entry_with_the_longest_subject_and_path(void **state)
{
    (void)state;
    struct glossary g = read_all("[schema Long*, Other]\nid: Of a long\n    one.\n"
                                 "items.id: Of an item.\n\n# x\n[schema *]\nid, items: Any.\n");
    json_t *schemas = described_schemas(&g, "A = {id}; Longer = {id, items: {id}[] | null};");
    const json_t *longer = json_object_get(schemas, "Longer");
    const json_t *list = json_array_get(json_object_get(field_of(longer, "items"), "anyOf"), 0);
    assert_described(field_of(json_object_get(schemas, "A"), "id"), "Any.");
    assert_described(field_of(longer, "id"), "Of a long one.");
    assert_described(field_of(json_object_get(list, "items"), "id"), "Of an item.");
    glossary_find_unused(&g);
    assert_int_equal(json_array_size(g.problems), 0);
    json_decref(schemas);
    glossary_close(&g);
}

static void inherited_field__is_replaced_only_by_its_own_subject(void **state)
{
    (void)state;
    struct glossary g = read_all("[schema *]\nid: Any.\n[schema A]\nid: A.\n[schema C]\nid: C.\n");
    json_t *schemas = described_schemas(&g, "A = {id}; B = A & {}; C = A & {};");
    assert_described(field_of(json_object_get(schemas, "A"), "id"), "A.");
    assert_described(field_of(json_object_get(schemas, "B"), "id"), "A.");
    assert_described(field_of(json_object_get(schemas, "C"), "id"), "C.");
    json_decref(schemas);
    glossary_close(&g);
}

static void operation__tells_its_path_request_and_response_apart(void **state)
{
    (void)state;
    struct glossary g = read_all("[request PUT /a/*]\n{id}: Path.\nid: Query.\n"
                                 "[response PUT /a/{id}]\nid: Response.\n");
    json_t *field = json_object();
    json_t *operation =
        json_pack("{s:[{s:s, s:s}, {s:s, s:s}], s:{s:{s:{s:{s:{s:{s:o}}}}}}}", "parameters", "name",
                  "id", "in", "path", "name", "id", "in", "query", "responses", "200", "content",
                  "application/json", "schema", "properties", "id", field);
    glossary_describe_operation(&g, "put", "/a/{id}", operation);
    const json_t *parameters = json_object_get(operation, "parameters");
    assert_described(json_array_get(parameters, 0), "Path.");
    assert_described(json_array_get(parameters, 1), "Query.");
    assert_described(field, "Response.");
    json_decref(operation);
    glossary_close(&g);
}

static void problems__name_missing_and_unused_entries(void **state)
{
    (void)state;
    struct glossary g = read_all("[schema A]\nold: Gone.\n");
    json_decref(described_schemas(&g, "A = {id};"));
    glossary_find_unused(&g);
    assert_int_equal(json_array_size(g.problems), 2);
    assert_string_equal(json_string_value(json_array_get(g.problems, 0)),
                        "describe `id` under [schema A]");
    assert_string_equal(json_string_value(json_array_get(g.problems, 1)),
                        "remove `old` under [schema A]: it describes no field");
    glossary_close(&g);
}

static void text__with_a_mistake_is_refused(void **state)
{
    static const char *const wrong[] = {"id: No heading.\n",       "[table A]\nid: Text.\n",
                                        "[schema A\nid: Text.\n",  "[schema A]\nid Text.\n",
                                        "[schema A]\nid:\n",       "[schema A,]\nid: Text.\n",
                                        "[schema A]\n, id: Text.", "[schema A]\nid"};
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct glossary g = read_all(wrong[i]);
        assert_true(g.failed);
        glossary_close(&g);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(schema__gets_the_entry_with_the_longest_subject_and_path),
        cmocka_unit_test(inherited_field__is_replaced_only_by_its_own_subject),
        cmocka_unit_test(operation__tells_its_path_request_and_response_apart),
        cmocka_unit_test(problems__name_missing_and_unused_entries),
        cmocka_unit_test(text__with_a_mistake_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
