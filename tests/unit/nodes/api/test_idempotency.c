/* The header Idempotency-Key, and the format of stored responses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/idempotency/key.h"
#include "nodes/api/idempotency/response.h"

/* Version 1, which the log may contain. Never change it. */
static const char golden[] = "\001\000\311\001application/json\000Location: /a\r\n\000{}";

static void key__is_bare_or_quoted(void **state)
{
    static const char *const valid[][2] = {
        {"abc", "abc"}, {"\"abc\"", "abc"}, {"\"a \\\"b\\\\\"", "a \"b\\"}, {"a\"\\", "a\"\\"}};
    static const char *const invalid[] = {"",      "\"\"",     "\"",   "\"a",      "\"a\"b",
                                          "\"a\\", "\"a\\b\"", "a\tb", "\303\251", "a\177"};
    char key[IDEMPOTENCY_KEY_MAX + 1], header[IDEMPOTENCY_KEY_MAX + 2] = "";
    (void)state;
    for (size_t i = 0; i < sizeof(valid) / sizeof(valid[0]); i++) {
        assert_true(idempotency_key_parse(valid[i][0], key));
        assert_string_equal(key, valid[i][1]);
    }
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
        assert_false(idempotency_key_parse(invalid[i], key));
    }
    memset(header, 'a', IDEMPOTENCY_KEY_MAX + 1);
    assert_false(idempotency_key_parse(header, key));
    assert_true(idempotency_key_parse(header + 1, key));
}

static void response__keeps_its_format(void **state)
{
    struct stored_response r;
    struct bytes out;
    (void)state;
    assert_true(stored_response_parse((const uint8_t *)golden, sizeof(golden) - 1, &r));
    assert_int_equal(r.status, 201);
    assert_string_equal(r.content_type, "application/json");
    assert_string_equal(r.headers, "Location: /a\r\n");
    bytes_init(&out, sizeof(golden));
    stored_response_put(&r, &out);
    assert_int_equal(out.len, sizeof(golden) - 1);
    assert_memory_equal(out.data, golden, out.len);
    bytes_close(&out);
    for (size_t n = 0; n < sizeof(golden) - sizeof("{}"); n++) {
        assert_false(stored_response_parse((const uint8_t *)golden, n, &r));
    }
}

static void response__keeps_only_its_status_if_it_is_too_large(void **state)
{
    static const uint8_t body[STORED_RESPONSE_MAX + 1];
    struct stored_response r = {200, true, "", "", body, sizeof(body)};
    struct bytes out;
    (void)state;
    bytes_init(&out, 16);
    stored_response_put(&r, &out);
    assert_true(stored_response_parse(out.data, out.len, &r));
    assert_false(r.is_complete);
    assert_int_equal(r.status, 200);
    bytes_close(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key__is_bare_or_quoted),
        cmocka_unit_test(response__keeps_its_format),
        cmocka_unit_test(response__keeps_only_its_status_if_it_is_too_large),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
