#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/text.h"
#include "nodes/runtime/json/build.h"

static const char expected[] =
    "{\"text\":\"a\",\"n\":-5000000000,\"flag\":true,\"none\":null,\"list\":[1,{\"x\":0.5}]}";
static unsigned n_allocations, failing;

static void *allocate(size_t size)
{
    return ++n_allocations == failing ? NULL : malloc(size);
}

static json_t *not_evaluated(void)
{
    fail();
    return NULL;
}

static char *build_text(void)
{
    json_t *list = JSON_LIST(JSON_INT(NULL, 1U), JSON_TAKE(NULL, JSON_OBJECT(JSON_REAL("x", 0.5))));
    json_t *json =
        JSON_OBJECT(JSON_TEXT("text", "a"), JSON_INT("n", INT64_C(-5000000000)),
                    JSON_FLAG("flag", UINT64_C(1) << 40), JSON_TEXT_OR_NULL("none", NULL),
                    JSON_TEXT_IF_ANY("omitted", NULL),
                    JSON_WHEN(false, JSON_TAKE("lazy", not_evaluated())), JSON_TAKE("list", list));
    char *text = json_to_text(json, JSON_COMPACT);
    json_decref(json);
    return text;
}

static void value__is_whole_or_null_whichever_allocation_fails(void **state)
{
    (void)state;
    json_set_alloc_funcs(allocate, free);
    char *text = NULL;
    for (failing = 1; text == NULL; failing++) {
        n_allocations = 0;
        text = build_text();
    }
    assert_true(failing > 10);
    assert_string_equal(text, expected);
    free(text);
}

static json_t *grow_by_each_function(void)
{
    json_t *list = json_array();
    for (int i = 0; i < 10; i++) { /* beyond its first capacity */
        list = json_with_element(list, json_integer(i));
    }
    list = json_with_elements(list, JSON_LIST(JSON_INT(NULL, 10), JSON_INT(NULL, 11)));
    json_t *json = json_with_field(json_object(), "list", list);
    return json_with_fields(json, JSON_OBJECT(JSON_TEXT("a", "b"), JSON_INT("c", 1)));
}

static void grown_value__is_null_whichever_allocation_fails(void **state)
{
    (void)state;
    json_set_alloc_funcs(allocate, free);
    failing = n_allocations = 0;
    json_t *whole = grow_by_each_function();
    assert_int_equal(json_object_size(whole), 3);
    assert_int_equal(json_array_size(json_object_get(whole, "list")), 12);
    json_decref(whole);
    for (failing = n_allocations; failing > 0; failing--) {
        n_allocations = 0;
        assert_null(grow_by_each_function());
    }
}

static void missing_or_invalid_text__fails_the_object(void **state)
{
    (void)state;
    failing = 0;
    assert_null(JSON_OBJECT(JSON_TEXT("a", NULL), JSON_INT("b", 1)));
    assert_null(JSON_OBJECT(JSON_INT("a", 1), JSON_TEXT_IF_ANY("b", "\xff")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(value__is_whole_or_null_whichever_allocation_fails),
        cmocka_unit_test(grown_value__is_null_whichever_allocation_fails),
        cmocka_unit_test(missing_or_invalid_text__fails_the_object),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
