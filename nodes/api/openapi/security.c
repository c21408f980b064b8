#include "nodes/api/openapi/security.h"

#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/token_scope.h"
#include "views/accounts/accounts.h"

static json_t *scopes_with_meanings(void)
{
    json_t *scopes = json_object();
    for (enum token_scope scope = 0; scope < TOKEN_SCOPES; scope++) {
        scopes = json_with_field(scopes, token_scope_names[scope],
                                 json_string(token_scope_about(scope)));
    }
    return scopes;
}

static json_t *key_scheme(const char *place, const char *name, const char *about)
{
    return JSON_OBJECT(JSON_TEXT("type", "apiKey"), JSON_TEXT("in", place), JSON_TEXT("name", name),
                       JSON_TEXT("description", about));
}

static json_t *bearer_scheme(const char *about)
{
    return JSON_OBJECT(JSON_TEXT("type", "http"), JSON_TEXT("scheme", "bearer"),
                       JSON_TEXT("description", about));
}

json_t *security_schemes(void)
{
    json_t *token = bearer_scheme(
        "An API token with one of the operation's scopes. Its user also needs the role in "
        "`x-right`. A log-in and its pass have every scope, and only they have `session`.");
    json_t *session = key_scheme("cookie", NODE_COOKIE,
                                 "The log-in of the site's own pages. Over HTTPS, the cookie's "
                                 "name begins with `__Host-`.");
    json_t *secret = key_scheme("header", SECRET_HEADER, "The value of `cluster.secret`.");
    return JSON_OBJECT(
        JSON_TAKE("token", json_with_field(token, "x-scopes", scopes_with_meanings())),
        JSON_TAKE("session", session), JSON_TAKE("secret", secret),
        JSON_TAKE("streamKey", bearer_scheme("A channel's stream key.")));
}

/* `scope` NULL: the scheme needs none. */
static json_t *with_choice(json_t *choices, const char *scheme, const char *scope)
{
    json_t *scopes = JSON_LIST(JSON_WHEN(scope != NULL, JSON_TEXT(NULL, scope)));
    return json_with_element(choices, JSON_OBJECT(JSON_TAKE(scheme, scopes)));
}

static json_t *with_any_user(json_t *choices)
{
    return with_choice(with_choice(choices, "token", NULL), "session", NULL);
}

/* The empty choice makes the others optional. */
static json_t *choices_of_watchers(void)
{
    return with_any_user(JSON_LIST(JSON_TAKE(NULL, json_object())));
}

/* The scopes of one choice would all be needed, so each has its own. */
static json_t *choices_of_row(const struct endpoint *e)
{
    if (e->right == API_ANYONE) {
        bool is_guarded = endpoint_is_public(e) && e->guard != GUARD_NONE;
        return is_guarded ? choices_of_watchers() : json_array();
    }
    enum token_scope scopes[TOKEN_SCOPES];
    const size_t n = endpoint_scopes(e, scopes);
    if (n == 0) {
        return with_any_user(json_array());
    }
    json_t *choices = json_array();
    for (size_t i = 0; i < n; i++) {
        choices = with_choice(choices, "token", token_scope_names[scopes[i]]);
    }
    return with_choice(choices, "session", NULL);
}

static json_t *choices_of(const struct endpoint *e, enum operation_callers callers)
{
    switch (callers) {
    case CALLERS_ANONYMOUS:
        return json_array();
    case CALLERS_WATCHERS:
        return choices_of_watchers();
    case CALLERS_ANY_TOKEN:
        return with_choice(json_array(), "token", NULL);
    case CALLERS_LOGGED_IN: /* a log-in's pass is a bearer too */
        return with_choice(with_choice(json_array(), "token", ACCOUNT_SESSION), "session", NULL);
    case CALLERS_SECRET:
        return with_choice(json_array(), "secret", NULL);
    case CALLERS_ENCODERS:
        return with_any_user(with_choice(json_array(), "streamKey", NULL));
    case CALLERS_OF_ROW:
        break;
    }
    return choices_of_row(e);
}

static json_t *scope_list(const struct endpoint *e)
{
    enum token_scope scopes[TOKEN_SCOPES];
    const size_t n = endpoint_scopes(e, scopes);
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        list = json_with_element(list, json_string(token_scope_names[scopes[i]]));
    }
    return list;
}

json_t *security_of(const struct endpoint *e, enum operation_callers callers)
{
    const bool has_right = e->right != API_ANYONE;
    return JSON_OBJECT(
        JSON_TAKE("security", choices_of(e, callers)),
        JSON_TEXT("x-right", api_right_name(e->right)),
        JSON_WHEN(has_right && callers == CALLERS_OF_ROW, JSON_TAKE("x-scopes", scope_list(e))),
        JSON_WHEN(has_right, JSON_FLAG("x-pass", endpoint_takes_pass(e))),
        JSON_WHEN(callers == CALLERS_LOGGED_IN, JSON_FLAG("x-login", true)));
}
