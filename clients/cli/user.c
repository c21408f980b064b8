/* weir user create|token|tokens|revoke|list; account.h has the others */
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/cli/account.h"
#include "clients/cli/admin.h"
#include "clients/cli/staff.h"
#include "views/accounts/accounts.h"

static int user_create(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_DISPLAY_NAME, .n_words_wanted = 1};
    json_t *answer = NULL;
    enum cli_exit rv =
        admin_parse(&a, "NAME", "Create a user. A name has 2 to 25 of a-z, 0-9 and _.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    json_t *body = json_pack("{s:s, s:s*}", "name", a.words[0], "display_name", a.display_name);
    rv = admin_ask(&a, "POST", "/api/admin/users", body, false, &answer);
    if (answer != NULL) {
        printf("user %s created\n", admin_text(answer, "name"));
        json_decref(answer);
    }
    return rv;
}

static int user_token(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_DAYS, .n_words_wanted = 1};
    char path[256];
    enum cli_exit rv = admin_parse(
        &a, "NAME", "Create a token for writing in chat as this user. It is shown only once.", argc,
        argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!admin_user_path(path, a.words[0], "/tokens")) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    json_t *body = a.days == 0 ? NULL : json_pack("{s:i}", "days", (int)a.days);
    return (int)admin_ask_secret(&a, path, body, "token");
}

static void print_token(const json_t *token)
{
    char made[16], ends[16] = "never";
    json_int_t expires_ms = admin_number(token, "expires_ms");
    admin_day(admin_number(token, "created_ms"), made);
    if (expires_ms != 0) {
        admin_day(expires_ms, ends);
    }
    printf("%s  created %s  expires %s\n", admin_text(token, "id"), made, ends);
}

static int user_tokens(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    char path[256];
    json_t *answer = NULL, *token = NULL;
    size_t i = 0;
    enum cli_exit rv = admin_parse(&a, "NAME", "List a user's tokens.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!admin_user_path(path, a.words[0], "/tokens")) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    rv = admin_ask(&a, "GET", path, NULL, true, &answer);
    json_array_foreach(json_object_get(answer, "tokens"), i, token)
    {
        print_token(token);
    }
    json_decref(answer);
    return rv;
}

static enum cli_exit revoke(const struct admin_args *a, const char *id)
{
    char path[256], rest[128];
    json_t *answer = NULL;
    if (!str_format(rest, sizeof(rest), "/tokens/%s", id)) {
        return cli_fail(CLI_USAGE, "TOKEN: too long");
    }
    if (!admin_user_path(path, a->words[0], rest)) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    enum cli_exit rv = admin_ask(a, "DELETE", path, NULL, false, &answer);
    if (answer != NULL) {
        printf("token %s of %s revoked\n", id, a->words[0]);
        json_decref(answer);
    }
    return rv;
}

static enum cli_exit revoke_listed(const struct admin_args *a, size_t *ret_n)
{
    char path[256];
    json_t *answer = NULL, *token = NULL;
    size_t i = 0;
    const struct web_ask ask = {.method = "GET", .path = path, .repeatable = true, .node = -1};
    if (!admin_user_path(path, a->words[0], "/tokens")) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    enum cli_exit rv = web_ask(&a->cluster, &ask, &answer);
    json_array_foreach(json_object_get(answer, "tokens"), i, token)
    {
        rv = rv == CLI_OK ? revoke(a, admin_text(token, "id")) : rv;
    }
    *ret_n = i;
    json_decref(answer);
    return rv;
}

/* A stolen log-in can make further tokens until it is revoked itself. */
static enum cli_exit revoke_all(const struct admin_args *a)
{
    enum { ROUNDS = 5 };
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t n = 0;
        enum cli_exit rv = revoke_listed(a, &n);
        if (rv != CLI_OK || n == 0) {
            return rv;
        }
    }
    return cli_fail(CLI_FAILED,
                    "somebody keeps logging in as %s; use weir user password --end-tokens",
                    a->words[0]);
}

static int user_revoke(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    enum cli_exit rv = admin_parse(
        &a, "NAME TOKEN",
        "Revoke a token of a user: the token itself, its id as `weir user tokens` shows "
        "it, or `all`. Sessions that use it are logged out.",
        argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (strcmp(a.words[1], "all") == 0) {
        return (int)revoke_all(&a);
    }
    if (strncmp(a.words[1], "wt_", 3) != 0) {
        return strspn(a.words[1], "0123456789abcdef") == (size_t)ACCOUNT_TOKEN_ID_SIZE - 1
                   ? (int)revoke(&a, a.words[1])
                   : (int)cli_fail(CLI_USAGE, "'%s' is neither a token, nor an id, nor all",
                                   a.words[1]);
    }
    uint8_t hash[ACCOUNT_HASH_SIZE];
    char id[ACCOUNT_TOKEN_ID_SIZE];
    account_secret_hash(a.words[1], hash);
    account_token_id(hash, id);
    return (int)revoke(&a, id);
}

static int user_list(int argc, char **argv)
{
    struct admin_args a = {0};
    json_t *answer = NULL, *user = NULL;
    size_t i = 0;
    enum cli_exit rv = admin_parse(&a, NULL, "List the users.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = admin_ask(&a, "GET", "/api/admin/users", NULL, true, &answer);
    json_array_foreach(json_object_get(answer, "users"), i, user)
    {
        char day[16];
        admin_day(admin_number(user, "created_ms"), day);
        printf("%-25s  %-25s  since %s  tokens %d\n", admin_text(user, "name"),
               admin_text(user, "display_name"), day, (int)admin_number(user, "tokens"));
    }
    json_decref(answer);
    return rv;
}

const struct cli_command cli_user_commands[] = {
    {"create", "create a user", user_create},
    {"token", "create a token for a user", user_token},
    {"tokens", "list the tokens of a user", user_tokens},
    {"revoke", "revoke a token of a user", user_revoke},
    {"list", "list the users", user_list},
    {"password", "set a password, which enables log-in", user_password},
    {"reset", "create a link for a new password", user_reset},
    {"role", "make a user staff or operator", user_role},
    {"invite", "create an invitation to sign up", user_invite},
    {"setup-link", "show the link for the first operator", user_setup_link},
    {"setup-code", "show the code that makes the first operator", user_setup_code},
    {"suspend", "suspend a user", user_suspend},
    {"restore", "end the suspension of a user", user_restore},
    {"delete", "delete an account", user_delete},
    {"remove-factor", "remove a second factor", user_remove_factor},
    {"remove-picture", "remove the picture of a user", user_remove_picture},
    {"reuse", "create a user under a deleted name", user_reuse},
    {"actions", "list what the staff and the operators did", user_actions},
    {0},
};
