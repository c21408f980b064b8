/* Lists of language codes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "config/languages.h"

static void parse__accepts_codes_as_people_type_them(void **state)
{
    struct config_languages l;
    (void)state;
    assert_int_equal(config_languages_parse(" EN,,pt_br; zh-hant-tw\tes-419 fil\r\n", &l, NULL), 0);
    assert_string_equal(l.text, "en pt-BR zh-Hant-TW es-419 fil");
    assert_string_equal(l.tags[1], "pt-BR");
    assert_int_equal(config_languages_parse("", &l, NULL), 0);
    assert_string_equal(l.tags[0], "");
}

static void parse__refuses_anything_else(void **state)
{
    const char *const bad[] = {"English",
                               "e",
                               "en-",
                               "en\"",
                               "en-US-GB",
                               "de-419x",
                               "\xc3\xa4",
                               "fil-Latn-419x",
                               "en en en en en en en en en"};
    struct config_languages l;
    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
        assert_int_equal(config_languages_parse(bad[i], &l, NULL), WEIR_EINVAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parse__accepts_codes_as_people_type_them),
        cmocka_unit_test(parse__refuses_anything_else),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
