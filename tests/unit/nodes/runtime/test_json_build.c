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
                    JSON_TEXT_IF_ANY("omitted", NULL), JSON_SHARE_IF_ANY("too", NULL),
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
        cmocka_unit_test(missing_or_invalid_text__fails_the_object),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
