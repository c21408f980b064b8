/* The decisions of the rows, and the notation of their answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/openapi/shape.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/services/dispatch.h"

static const struct node node = {.described = (const struct role *const[]){&role_api, NULL}};

static void run(struct api_request *req)
{
    (void)req;
}

static void row__with_a_missing_or_unsafe_decision_is_refused(void **state)
{
    const struct endpoint wrong[] = {
        API_ROW("GET", "/api/a", API_USER, 0, UNCACHED, run, NULL, "{}", ""),
        API_ROW("GET", "/api/a", API_USER, AT_ANY, 0, run, NULL, "{}", ""),
        API_ROW("GET", "/api/a", API_USER, AT_ANY, UNCACHED, run, NULL, "", ""),
        API_ROW("GET", "/api/a", API_USER, AT_ANY, CACHED_PAGE, run, NULL, "{}", ""),
        API_ROW("GET", "/api/a", API_USER, AT_ANY, UNCACHED, run, TAKES(SHARED_FIELD), "{}", ""),
        API_ROW("GET", "/api/a", API_USER, AT_ANY, NO_PURGE, run, NULL, "{}", ""),
        API_ROW("GET", "/api/a", API_USER, AT_HOME, UNCACHED, run, NULL, "{}", ""),
        API_ROW("PUT", "/api/a", API_USER, AT_ANY, UNCACHED, run, NULL, "{}", ""),
        API_ROW("PUT", "/api/a", API_USER, AT_ANY, PURGES, run, NULL, "{}", ""),
        API_ROW("GET", "/api/channels/NAME/a", API_USER, AT_ANY, UNCACHED, run, NULL, "{}", ""),
    };
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        const struct endpoint table[] = {wrong[i], {0}};
        const struct endpoint *const tables[] = {table, NULL};
        void *routes = NULL;
        assert_int_equal(endpoints_add(&node, tables, NULL, NULL, &routes, NULL), WEIR_EINVAL);
        free(routes);
    }
}

static void find__gives_each_row_for_its_own_path(void **state)
{
    (void)state;
    ENDPOINT_FOREACH(e, role_api.endpoints)
    {
        assert_ptr_equal(endpoint_find(&node, e->method, e->path), e);
    }
    assert_int_equal(endpoint_find(&node, "POST", "/api/channels/river/end")->caching, PURGES);
    assert_int_equal(endpoint_find(&node, "POST", "/api/channels/end")->caching, NO_PURGE);
    assert_null(endpoint_find(&node, "POST", "/api/channels//end"));
    assert_null(endpoint_find(&node, "POST", "/api/channels/a/b/end"));
}

static void reach__comes_from_the_folder_or_the_row(void **state)
{
    (void)state;
    assert_true(endpoint_has_reach(&node, "/internal/any", REACH_NO_RELAY));
    assert_true(endpoint_has_reach(&node, "/api/relay/commands", REACH_NO_RELAY));
    assert_false(endpoint_has_reach(&node, "/internals", REACH_NO_RELAY));
    assert_true(endpoint_has_reach(&node, "/api/channels", REACH_INTERNAL));
    assert_false(endpoint_has_reach(&node, "/api/channels", REACH_PLAIN));
    assert_false(endpoint_has_reach(&node, "/api/me", REACH_INTERNAL));
}

/* NULL: the text is wrong. */
static json_t *schemas_of(const char *text)
{
    struct shape_reader r = {.at = text, .schemas = json_object()};
    while (shape_define(&r)) {}
    if (r.failed) {
        json_decref(r.schemas);
        return NULL;
    }
    return r.schemas;
}

static void shape__becomes_a_flat_schema(void **state)
{
    (void)state;
    json_t *schemas =
        schemas_of("# x\nA = {a_ms};\n// y\nB = A & {b?: 'c' | '' | null, d: A[]};\n");
    char *text = json_dumps(json_object_get(schemas, "B"), JSON_COMPACT);
    for (char *quote = strchr(text, '"'); quote != NULL; quote = strchr(quote, '"')) {
        *quote = '\'';
    }
    assert_string_equal(text, "{'type':'object','properties':{'a_ms':{'type':'integer'},"
                              "'b':{'anyOf':[{'type':'string','enum':['c','']},{'type':'null'}]},"
                              "'d':{'type':'array','items':{'$ref':'#/components/schemas/A'}}},"
                              "'required':['a_ms','d'],'description':'y'}");
    free(text);
    json_decref(schemas);
}

static void shape__with_a_mistake_is_refused(void **state)
{
    static const char *const wrong[] = {"A = B;",       "A = {a, a};",    "A = {a",
                                        "A = 'a;",      "A = int",        "A = {} & int;",
                                        "A = integer;", "A = {}; A = {};"};
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_null(schemas_of(wrong[i]));
    }
}

static void shape__of_every_answer_can_be_read(void **state)
{
    (void)state;
    json_t *schemas = schemas_of(answer_shapes);
    assert_non_null(json_object_get(schemas, "Failure"));
    json_decref(schemas);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(row__with_a_missing_or_unsafe_decision_is_refused),
        cmocka_unit_test(find__gives_each_row_for_its_own_path),
        cmocka_unit_test(reach__comes_from_the_folder_or_the_row),
        cmocka_unit_test(shape__becomes_a_flat_schema),
        cmocka_unit_test(shape__with_a_mistake_is_refused),
        cmocka_unit_test(shape__of_every_answer_can_be_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
