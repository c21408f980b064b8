#include "clients/cli/account.h"

#include <stdio.h>
#include <string.h>

#include "clients/cli/admin.h"
#include "clients/cli/login.h"

#define PASSWORD_BYTES 4096 /* a line that fills it is too long for the node, too */

static enum cli_exit ask(const struct admin_args *a, const char *method, const char *rest,
                         json_t *body, json_t **ret_answer)
{
    char path[256];
    if (!admin_user_path(path, a->words[0], rest)) {
        json_decref(body);
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    return admin_ask(a, method, path, body, false, ret_answer);
}

static enum cli_exit print(enum cli_exit rv, json_t *answer, const char *member)
{
    if (answer != NULL) {
        printf("%s\n", admin_text(answer, member));
        json_decref(answer);
    }
    return rv;
}

int user_password(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1, .options = ADMIN_END_TOKENS};
    char password[PASSWORD_BYTES];
    json_t *answer = NULL;
    enum cli_exit rv =
        admin_parse(&a, "NAME",
                    "Set a user's password, which enables log-in on the page. It is read from "
                    "standard input. All log-ins of the user end.",
                    argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!cli_read_password(stdin, "New password: ", password, sizeof(password))) {
        return cli_fail(CLI_USAGE, "no password was given");
    }
    json_t *body = json_pack("{s:s}", "password", password);
    if (a.ends_tokens) {
        (void)json_object_set_new(body, "end_tokens", json_true());
    }
    rv = ask(&a, "POST", "/password", body, &answer);
    if (answer != NULL) {
        printf("password of %s set\n", admin_text(answer, "user"));
        json_decref(answer);
    }
    return rv;
}

int user_reset(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 1};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, "NAME", "Print a link with which the user can choose a new password within an hour.",
        argc, argv);
    rv = rv == CLI_OK ? ask(&a, "POST", "/reset", NULL, &answer) : rv;
    return print(rv, answer, "link");
}

int user_role(int argc, char **argv)
{
    struct admin_args a = {.n_words_wanted = 2};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, "NAME ROLE", "Make a user `staff` or `operator`, or take that away with `none`.", argc,
        argv);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *role = strcmp(a.words[1], "none") == 0 ? "" : a.words[1];
    rv = ask(&a, "PUT", "/role", json_pack("{s:s}", "role", role), &answer);
    if (answer != NULL) {
        printf("%s: %s\n", admin_text(answer, "user"), a.words[1]);
        json_decref(answer);
    }
    return rv;
}

int user_invite(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_DAYS};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, NULL, "Print a code with which one person can sign up, valid for 7 days.", argc, argv);
    if (rv == CLI_OK) {
        json_t *body = a.days == 0 ? NULL : json_pack("{s:i}", "days", (int)a.days);
        rv = admin_ask(&a, "POST", "/api/admin/invitations", body, false, &answer);
    }
    return print(rv, answer, "invitation");
}

int user_setup_code(int argc, char **argv)
{
    struct admin_args a = {0};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, NULL,
        "Print the setup code: the first person who signs up with it becomes the operator.", argc,
        argv);
    rv = rv == CLI_OK ? admin_ask(&a, "GET", "/api/admin/setup", NULL, true, &answer) : rv;
    return print(rv, answer, "setup_code");
}

int user_setup_link(int argc, char **argv)
{
    struct admin_args a = {0};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(
        &a, NULL, "Print the link with which the first operator creates an account.", argc, argv);
    rv = rv == CLI_OK ? admin_ask(&a, "GET", "/api/admin/setup", NULL, true, &answer) : rv;
    if (json_is_true(json_object_get(answer, "used"))) {
        json_decref(answer);
        return cli_fail(CLI_FAILED, "the link has ended, because this site has had an operator; "
                                    "appoint another one with: weir user role NAME operator");
    }
    return print(rv, answer, "link");
}
