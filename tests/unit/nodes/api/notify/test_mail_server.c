#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/api/mail/mail_server.h"

static void mail_server__takes_a_login_as_people_type_it(void **state)
{
    static const struct {
        const char *text, *url;
        bool needs_tls;
    } cases[] = {
        {"smtp://mail.example.org:587", "smtp://mail.example.org:587", false},
        {"mail.example.org:25", "smtp://mail.example.org:25", false},
        {"SMTPS://me:word@mail.example.org", "smtps://me:word@mail.example.org", true},
        {"smtp://me@a.org:word@b.org", "smtp://me%40a.org:word@b.org", true},
        {"smtp://me%40a:5%/?#@:x@b.org", "smtp://me%40a:5%25%2F%3F%23%40%3Ax@b.org", true},
        {"smtp://me:word@localhost:25", "smtp://me:word@localhost:25", false},
        {"smtp://me:word@[::1]", "smtp://me:word@[::1]", false},
        {"smtp://me:word@localhost.example.org", "smtp://me:word@localhost.example.org", true},
    };
    struct mail_server server;
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_true(mail_server_parse(cases[i].text, &server));
        assert_string_equal(server.url, cases[i].url);
        assert_int_equal(server.needs_tls, cases[i].needs_tls);
    }
}

static void mail_server__refuses_other_schemes_and_missing_hosts(void **state)
{
    static const char *const cases[] = {"https://mail.example.org",  "smtp://",
                                        "smtp://me:word@",           "smtp://:25",
                                        "smtp://localhost:58x",      "smtp://[::1]:70000",
                                        "smtp://mail.example.org 25"};
    struct mail_server server;
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_false(mail_server_parse(cases[i], &server));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mail_server__takes_a_login_as_people_type_it),
        cmocka_unit_test(mail_server__refuses_other_schemes_and_missing_hosts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
