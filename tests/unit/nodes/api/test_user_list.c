/* Lists of users, as people and spreadsheets write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "nodes/api/groups/user_list.h"

static struct user_list list;

/* "anna" and "name" are strangers. */
static enum row_problem find_user(void *data, const char *cell, char ret_user[NAME_LEN_MAX + 1])
{
    static const char *const accounts[] = {"ann_s", "bob_k", "007", "pupil", "anna", "name"};
    (void)data;
    for (size_t i = 0; i < sizeof(accounts) / sizeof(accounts[0]); i++) {
        if (strcasecmp(cell + (cell[0] == '@'), accounts[i]) == 0) {
            assert_true(str_copy(ret_user, NAME_LEN_MAX + 1, accounts[i]));
            return ROW_OK;
        }
    }
    return ROW_UNKNOWN;
}

static int parse(const char *file, size_t len)
{
    memset(&list, 0, sizeof(list));
    list.find_user = find_user;
    return user_list_parse(&list, file, len);
}

/* The result is the bad rows, or else the users. */
static void expect(const char *file, const char *result)
{
    static const char *const words[ROW_PROBLEMS] = {[ROW_UNKNOWN] = "unknown",
                                                    [ROW_MISSING] = "missing",
                                                    [ROW_AMBIGUOUS] = "ambiguous",
                                                    [ROW_HEADING] = "heading"};
    char text[256] = "";
    struct strbuf b = strbuf_over(text, sizeof(text));
    assert_int_equal(parse(file, strlen(file)), 0);
    for (size_t i = 0; i < list.n_bad; i++) {
        strbuf_printf(&b, " %u:%s", list.bad[i].line, words[list.bad[i].problem]);
    }
    for (size_t i = 0; list.n_bad == 0 && i < list.n_users; i++) {
        strbuf_printf(&b, " %s", list.users[i]);
    }
    if (strcmp(text + 1, result) != 0) {
        fail_msg("%s\ngives%s", file, text);
    }
}

static void forms__give_the_same_users(void **state)
{
    static const char *const files[] = {
        "ann_s\nbob_k",
        "\ufeffBOB_K\r\n\r\n @Ann_S \r\nbob_k\r\n",
        "ann_s\rbob_k\r",
        "ann_s, bob_k;",
        "@Ann_s @Bob_k",
        "ann_s、bob_k",
        "ann_s, bob_k\nann_s",
        "“ann_s”\n\u00a0'bob_k'\u200b",
        "User name\nann_s\nbob_k",
        "Student\nann_s\nbob_k",
        "Anna Schmidt\tann_s\nBob King\tbob_k",
        "ann_s,student\nbob_k,student",
        "Name,Class\nann_s,5a\nbob_k,5a",
        "First name,Who\nAnna,ann_s\nBob,bob_k",
        "Name;Benutzername\nSchmidt, Anna;ann_s\nK\366nig, Bob;bob_k\n;\n",
        "sep=,\nClass:,5a\n\nNote,Login\n\"a, \"\"b\"\"\nc\",\"ann_s\"\nAnna,bob_k",
        "Note|Username\n\"open|ann_s\nx|bob_k",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        expect(files[i], "ann_s bob_k");
    }
    expect("=\"007\"\n'007", "007");
    expect("pupil\nann_s", "ann_s pupil");
    expect(" \n", "");
    assert_int_equal(parse("\377\376a\0n\0n\0_\0s\0\n\0", 14), 0);
    assert_string_equal(list.users[0], "ann_s");
}

static void bad_rows__are_all_reported_with_their_lines(void **state)
{
    (void)state;
    expect("typo\r\nann_s\r\n\r\nother", "1:unknown 4:unknown");
    expect("Note,Username\n\"a\nb\",typo\nBob,\nx,ann_s", "2:unknown 4:missing");
    expect("typo,student\nann_s,student", "1:unknown");
}

static void strangers__are_not_guessed(void **state)
{
    (void)state;
    expect("Anna,ann_s\nBob,bob_k", "1:ambiguous");
    expect("Anna\tann_s", "1:ambiguous");
    expect("Anna Pupil", "1:unknown");
    expect("Name\nann_s", "1:heading");
    expect("@name\nann_s", "ann_s name");
}

static void other_files__are_refused(void **state)
{
    static char rows[2 * (USER_LIST_ROWS_MAX + 1)];
    (void)state;
    assert_int_equal(parse("PK\3\4\0\0\1", 7), WEIR_EINVAL);
    for (const char *separator = "\n,"; *separator != '\0'; separator++) {
        for (size_t i = 0; i < sizeof(rows); i += 2) {
            rows[i] = 'x';
            rows[i + 1] = *separator;
        }
        assert_int_equal(parse(rows, sizeof(rows)), WEIR_ETOOBIG);
        assert_int_equal(parse(rows, sizeof(rows) - 2), 0);
        assert_int_equal(list.n_bad, USER_LIST_ROWS_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forms__give_the_same_users),
        cmocka_unit_test(bad_rows__are_all_reported_with_their_lines),
        cmocka_unit_test(strangers__are_not_guessed),
        cmocka_unit_test(other_files__are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
