/* backup.env as people save it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "clients/backup/environment/variables.h"

static struct variables variables;
static struct error err;
static const char *target;

static int read_text(const char *text)
{
    static char copy[512];
    assert_true(str_copy(copy, sizeof(copy), text));
    int rc = variables_parse("backup.env", copy, &variables, &err);
    return rc == 0 ? variables_target("backup.env", &variables, &target, &err) : rc;
}

static void target__is_read_in_every_spelling(void **state)
{
    static const char *const texts[] = {
        "TARGET=/mnt/a b",
        "export\tTARGET=/mnt/a\\ b\r\n",
        "\xef\xbb\xbfTARGET=/mnt/a b\xc2\xa0\n",
        "  target = /mnt/a b # office\n",
        "TARGET=\"/mnt/a b\" # it's \"new\"\n",
        "TARGET=\xe2\x80\x9c/mnt/a b\xe2\x80\x9d",
        "; old\rTARGET=/old\n# C:\\\nTARGET='/mnt/a b'\n",
        "TARGET=/mnt/\\\r\na b\n",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(read_text(texts[i]), 0);
        assert_string_equal(target, "/mnt/a b");
    }
    assert_int_equal(read_text("OPTIONS=--media\n"), 0);
    assert_null(target);
}

static void doubtful_line__is_refused_by_its_number_only(void **state)
{
    static const char *const texts[] = {
        "\nTARGET=",
        "\nTARGET: /hush",
        "\nTAGRET=/hush",
        "\nWEIR_TARGET=/hush",
        "\nTARGET=hush",
        "\nTARGET=~/hush",
        "\nTARGET=/mnt/${hush}",
        "\nTARGET=\"/hush",
        "\nTARGET=/hush;",
        "\nTARGET=/hush --media",
        "\nTARGET=/a AWS_SECRET_ACCESS_KEY=hush",
        "\nAWS_SECRET_ACCESS_KEY=hush",
        "TARGET=/a\nhush",
        "TARGET=/a\nOPTION=--hush",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(read_text(texts[i]), WEIR_ECONFIG);
        assert_non_null(strstr(err.text, "backup.env:2: "));
        assert_null(strstr(err.text, "hush"));
    }
}

static void secret__keeps_its_characters(void **state)
{
    (void)state;
    assert_int_equal(read_text("TARGET=s3://b\n[default]\naws_secret_access_key=#a/+$b#'=\n"
                               "AWS_SESSION_TOKEN='a\\b #c'\n"),
                     0);
    assert_string_equal(variables_find(&variables, "AWS_SECRET_ACCESS_KEY")->value, "#a/+$b#'=");
    assert_string_equal(variables_find(&variables, "AWS_SESSION_TOKEN")->value, "a\\b #c");
}

static void options__are_split_outside_of_quotes(void **state)
{
    char options[] = " --media\t --public-key='/a b' ";
    char open[] = "--media 'a";
    char *words[VARIABLES_WORDS_MAX];
    (void)state;
    assert_int_equal(variables_split(options, words), 2);
    assert_string_equal(words[0], "--media");
    assert_string_equal(words[1], "--public-key=/a b");
    assert_int_equal(variables_split(open, words), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(target__is_read_in_every_spelling),
        cmocka_unit_test(doubtful_line__is_refused_by_its_number_only),
        cmocka_unit_test(secret__keeps_its_characters),
        cmocka_unit_test(options__are_split_outside_of_quotes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
