/* Text in fixed buffers, at their limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"

static void builder__fills_its_buffer(void **state)
{
    (void)state;
    char out[8];
    struct strbuf b = strbuf_over(out, sizeof(out));
    assert_string_equal(out, "");
    strbuf_put(&b, "ab");
    strbuf_put_n(&b, "cdx", 2);
    strbuf_printf(&b, "%d", 123);
    strbuf_put_n(&b, NULL, 0);
    assert_true(strbuf_fits(&b));
    assert_string_equal(out, "abcd123");
    assert_int_equal(b.len, 7);
    strbuf_put(&b, "x");
    assert_false(strbuf_fits(&b));
}

static void builder__writes_nothing_after_an_overflow(void **state)
{
    (void)state;
    char out[8];
    struct strbuf b = strbuf_over(out, sizeof(out));
    strbuf_put(&b, "abcd");
    strbuf_printf(&b, "%d", 1234);
    strbuf_put(&b, "e");
    strbuf_printf(&b, "%d", 1);
    assert_false(strbuf_fits(&b));
    assert_string_equal(out, "abcd");
    assert_int_equal(b.len, 4);
}

static void format_and_copy__leave_no_cut_text(void **state)
{
    (void)state;
    char out[4];
    assert_true(str_format(out, sizeof(out), "a%d", 12));
    assert_string_equal(out, "a12");
    assert_false(str_format(out, sizeof(out), "a%d", 123));
    assert_string_equal(out, "");
    assert_true(str_copy(out, sizeof(out), "bob"));
    assert_string_equal(out, "bob");
    assert_false(str_copy(out, sizeof(out), "bobs"));
    assert_string_equal(out, "");
    assert_false(str_copy_n(out, sizeof(out), "bob", SIZE_MAX));
    assert_int_equal(str_print(out, sizeof(out), "%d", 123), 3);
}

static void shorten__keeps_whole_characters(void **state)
{
    (void)state;
    static const char text[] = "a\u00e4\u20ac\U0001f600";
    static const size_t kept[] = {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10};
    char out[sizeof(text)];
    for (size_t size = 1; size <= sizeof(out); size++) {
        assert_int_equal(str_shorten(out, size, "%s", text), kept[size - 1]);
        assert_int_equal(strlen(out), kept[size - 1]);
        assert_memory_equal(out, text, kept[size - 1]);
    }
}

static void printable__replaces_what_controls_a_display(void **state)
{
    (void)state;
    /* ESC, DEL, CSI, a line separator, an override and its end, an isolate and its end, no UTF-8 */
    static const char text[] = "\x1b\x7f\xc2\x9b\xe2\x80\xa8\xe2\x80\xae\xe2\x80\xac"
                               "\xe2\x81\xa6\xe2\x81\xa9\xff \u00e4\u200d\u20ac";
    char out[sizeof(text)];
    assert_string_equal(utf8_printable(out, sizeof(out), text, strlen(text)),
                        "????????? \u00e4\u200d\u20ac");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(builder__fills_its_buffer),
        cmocka_unit_test(builder__writes_nothing_after_an_overflow),
        cmocka_unit_test(format_and_copy__leave_no_cut_text),
        cmocka_unit_test(shorten__keeps_whole_characters),
        cmocka_unit_test(printable__replaces_what_controls_a_display),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
