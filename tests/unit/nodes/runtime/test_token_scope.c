/* Which scopes a row accepts, and which a stored token has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "nodes/runtime/endpoint.h"
#include "nodes/runtime/token_scope.h"
#include "views/accounts/accounts.h"

static bool has_scope(const char *stored, enum token_scope scope)
{
    struct account_identity identity = {.n_scopes = 1};
    (void)snprintf(identity.scopes[0], sizeof(identity.scopes[0]), "%s", stored);
    return token_has_scope(&identity, scope);
}

static void row__accepts_its_own_scopes_and_that_of_its_right(void **state)
{
    (void)state;
    enum token_scope scopes[TOKEN_SCOPES];
    struct endpoint row = {.right = API_MODERATOR, .scopes = "moderate read"};
    assert_int_equal(endpoint_scopes(&row, scopes), 3);
    assert_int_equal(scopes[0], TOKEN_READ);
    assert_int_equal(scopes[1], TOKEN_MODERATE);
    assert_int_equal(scopes[2], TOKEN_CHANNEL);
    row = (struct endpoint){.right = API_STAFF};
    assert_int_equal(endpoint_scopes(&row, scopes), 1);
    assert_int_equal(scopes[0], TOKEN_ADMIN);
    row = (struct endpoint){.right = API_USER, .scopes = ANY_TOKEN};
    assert_int_equal(endpoint_scopes(&row, scopes), 0);
}

static void token__has_the_scope_that_was_stored_for_it(void **state)
{
    (void)state;
    for (enum token_scope scope = 0; scope < TOKEN_SCOPES; scope++) {
        const char *stored = token_scope_stored(token_scope_names[scope]);
        assert_string_equal(token_scope_shown(stored), token_scope_names[scope]);
        assert_true(has_scope(stored, scope));
        assert_true(has_scope(ACCOUNT_SESSION, scope));
    }
}

/* These texts are in the log. */
static void token__of_a_release_gains_nothing_from_an_invented_scope(void **state)
{
    (void)state;
    static const char *const stored[TOKEN_SCOPES] = {"chat",       "weir:read",   "weir:moderate",
                                                     "weir:title", "weir:videos", "captions",
                                                     "channel",    "account",     "admin"};
    for (enum token_scope scope = 0; scope < TOKEN_SCOPES; scope++) {
        assert_true(has_scope(stored[scope], scope));
    }
    for (enum token_scope scope = TOKEN_READ; scope <= TOKEN_VIDEOS; scope++) {
        assert_false(has_scope(token_scope_names[scope], scope));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(row__accepts_its_own_scopes_and_that_of_its_right),
        cmocka_unit_test(token__has_the_scope_that_was_stored_for_it),
        cmocka_unit_test(token__of_a_release_gains_nothing_from_an_invented_scope),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
