/* weir user: accounts, their tokens and their log-ins. */
#include <string.h>
#include <strings.h>

#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "clients/cli/login.h"
#include "net/json/grow.h"
#include "views/accounts/accounts.h"

#define SCOPES         "chat, read, moderate, title, videos, captions, channel, account or admin"
#define CLI_ARGS       struct admin_call
#define USERS          "/api/admin/users"
#define USER           USERS "/$0"
#define PASSWORD_BYTES 4096 /* a line that fills it is too long for the node, too */
#define REVOKE_ROUNDS  5
#define DAYS_MAX       36500
#define CURSOR_SIZE    160
#define ENTRIES_MAX    1000 /* of the audit log */

/* --- Tokens --- */

static void print_token(const json_t *token)
{
    bool expires = admin_number(token, "expires_ms") != 0;
    printf("%s  created %s  expires %s\n", admin_text(token, "id"),
           admin_day(token, "created_ms").text,
           expires ? admin_day(token, "expires_ms").text : "never");
}

/* A stolen log-in can make further tokens until it is revoked itself. */
static enum cli_exit revoke_all(struct admin_call *a, const struct admin_request *request)
{
    for (unsigned round = 0; round < REVOKE_ROUNDS; round++) {
        json_t *tokens = NULL;
        enum cli_exit rv = admin_get_list(a, USER "/tokens", "tokens", &tokens);
        size_t n = json_array_size(tokens);
        for (size_t i = 0; i < n && rv == CLI_OK; i++) {
            a->words[1] = admin_text(json_array_get(tokens, i), "id");
            rv = admin_send(a, request);
        }
        json_decref(tokens);
        if (rv != CLI_OK || n == 0) {
            return rv;
        }
    }
    return cli_fail(CLI_FAILED,
                    "somebody keeps logging in as %s; use weir user password --end-tokens",
                    a->words[0]);
}

static enum cli_exit revoke_token(struct admin_call *a, struct admin_request *request)
{
    const char *token = a->words[1];
    char id[ACCOUNT_TOKEN_ID_SIZE];
    if (strcmp(token, "all") == 0) {
        return revoke_all(a, request);
    }
    if (strncmp(token, "wt_", 3) == 0) {
        uint8_t hash[ACCOUNT_HASH_SIZE];
        account_secret_hash(token, hash);
        account_token_id(hash, id);
        a->words[1] = id;
    } else if (strspn(token, "0123456789abcdef") != sizeof(id) - 1) {
        return cli_fail(CLI_USAGE, "'%s' is neither a token, nor an id, nor all", token);
    }
    enum cli_exit rv = admin_send(a, request);
    a->words[1] = token;
    return rv;
}

/* --- Accounts --- */

static void print_user(const json_t *user)
{
    printf("%-25s  %-25s  since %s  tokens %d\n", admin_text(user, "name"),
           admin_text(user, "display_name"), admin_day(user, "created_ms").text,
           (int)admin_number(user, "tokens"));
}

static enum cli_exit set_password(struct admin_call *a, struct admin_request *request)
{
    char password[PASSWORD_BYTES];
    if (!cli_read_password(stdin, "New password: ", password, sizeof(password))) {
        return cli_fail(CLI_USAGE, "no password was given");
    }
    if (!admin_set(a, "password", json_string(password))) {
        return cli_fail(CLI_FAILED, "the password is not UTF-8");
    }
    return admin_send(a, request);
}

static void take_role(struct cli_parser *p, char *role)
{
    admin_take(p, strcmp(role, "none") == 0 ? "" : role);
}

static enum cli_exit show_setup_link(struct admin_call *a, struct admin_request *request)
{
    enum cli_exit rv = admin_send(a, request);
    if (rv != CLI_OK || a->cluster.json) {
        return rv;
    }
    if (admin_flag(a->answer, "used")) {
        return cli_fail(CLI_FAILED, "the link has ended, because this site has had an operator; "
                                    "appoint another one with: weir user role NAME operator");
    }
    puts(admin_text(a->answer, "link"));
    return CLI_OK;
}

static enum cli_exit export_user(struct admin_call *a, struct admin_request *request)
{
    a->cluster.json = true;
    return admin_send(a, request);
}

static void print_deleted(const struct admin_call *a)
{
    bool continues = json_object_get(a->answer, "deleting") != NULL;
    printf("user %s %s\n", a->words[0],
           continues ? "is being deleted; the nodes finish that by themselves" : "deleted");
}

static void take_deleted_name(struct cli_parser *p, char *name)
{
    cli_take_lower_case(p, name);
    admin_take(p, name);
    (void)admin_set(p->args, "reuse", json_true());
}

static void print_action(const json_t *entry)
{
    printf("%s  %-12s  %-16s  user=%s channel=%s target=%s  %s\n", admin_day(entry, "time_ms").text,
           admin_text(entry, "by"), admin_text(entry, "action"), admin_text(entry, "user"),
           admin_text(entry, "channel"), admin_text(entry, "target"), admin_text(entry, "reason"));
}

static void print_creation(const json_t *entry)
{
    static const char *const fields[] = {"user", "channel", "target"};
    printf("%s  %-12s  %-16s ", cli_utc_text(admin_number(entry, "time_ms"), "%FT%TZ").text,
           admin_text(entry, "by"), admin_text(entry, "action"));
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        const char *value = admin_text(entry, fields[i]);
        if (value[0] != '\0') {
            printf(" %s=%s", fields[i], value);
        }
    }
    printf("  %s\n", admin_text(entry, "reason"));
}

/* Appends one page, and moves the cursor to the next one. A page ends early when it
 * has skipped many entries. */
static enum cli_exit add_creations(struct admin_call *a, json_t *entries, char cursor[CURSOR_SIZE])
{
    char path[128];
    json_t *page = NULL;
    (void)snprintf(path, sizeof(path), "/api/admin/actions/creations?limit=%zu%s%s",
                   ENTRIES_MAX - json_array_size(entries), a->words[0] != NULL ? "&by=$0" : "",
                   cursor[0] != '\0' ? "&after=$1" : "");
    a->words[1] = cursor;
    enum cli_exit rv = admin_get_list(a, path, "actions", &page);
    a->words[1] = NULL;
    if (rv == CLI_OK && json_array_extend(entries, page) != 0) {
        rv = cli_fail(CLI_FAILED, "the node's answer has no list of actions");
    }
    json_decref(page);
    (void)snprintf(cursor, CURSOR_SIZE, "%s", admin_text(a->answer, "next"));
    return rv;
}

static enum cli_exit list_creations(struct admin_call *a, struct admin_request *request)
{
    char cursor[CURSOR_SIZE] = "";
    json_t *entries = json_array();
    enum cli_exit rv = CLI_OK;
    do {
        rv = add_creations(a, entries, cursor);
    } while (rv == CLI_OK && cursor[0] != '\0' && json_array_size(entries) < ENTRIES_MAX);
    if (rv == CLI_OK && a->cluster.json) {
        return cli_print_json(json_with_field(json_incref(a->answer), "actions", entries));
    }
    for (size_t i = 0; rv == CLI_OK && i < json_array_size(entries); i++) {
        request->print_item(json_array_get(entries, i));
    }
    json_decref(entries);
    return rv;
}

static void print_sso_mode(const struct admin_call *a)
{
    const char *mode = admin_text(json_object_get(a->answer, "settings"), "sso_accounts");
    printf("SSO accounts: %s\n", mode[0] != '\0' ? mode : "the default");
}

/* --- Commands --- */

static const struct cli_option create_options[] = {
    {"NAME", ADMIN_BODY("name")},
    {"--display-name", "NAME", "Capitalization of the name (same letters)",
     ADMIN_BODY("display_name")},
    {.table = admin_options},
    {0},
};

/* The API would accept a mistyped scope, because the cluster secret may invent scopes. */
static void take_scopes(struct cli_parser *p, char *list)
{
    static const char *const known[] = {"chat",     "read",    "moderate", "title", "videos",
                                        "captions", "channel", "account",  "admin"};
    const size_t n_known = sizeof(known) / sizeof(known[0]);
    json_t *scopes = json_array();
    char *rest = NULL;
    for (char *word = strtok_r(list, ", ", &rest); word != NULL;
         word = strtok_r(NULL, ", ", &rest)) {
        size_t i = 0;
        while (i < n_known && strcasecmp(word, known[i]) != 0) {
            i++;
        }
        if (i == n_known) {
            cli_refuse(p, "--scopes: '%s' is no scope; expected " SCOPES, word);
        }
        scopes = json_with_element(scopes, json_string(known[i]));
    }
    if (json_array_size(scopes) == 0) {
        cli_refuse(p, "--scopes: expected " SCOPES);
    }
    (void)admin_set(p->args, "scopes", scopes);
}

static const struct cli_option token_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"--days", "N", "Days until it expires (default: never)", ADMIN_NUMBER("days", DAYS_MAX)},
    {"--scopes", "SCOPE,...", "What the token may do: " SCOPES " (default: chat)",
     .take = take_scopes},
    {.table = admin_options},
    {0},
};

static const struct cli_option password_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"--end-tokens", NULL, "Also revoke the user's API tokens", ADMIN_BODY("end_tokens")},
    {.table = admin_options},
    {0},
};

static const struct cli_option role_options[] = {
    ADMIN_WORD(0, "NAME"),
    {"ROLE", CLI_TEXT(words[1]), .take = take_role, .data = "role"},
    {.table = admin_options},
    {0},
};

static const struct cli_option invite_options[] = {
    {"--days", "N", "Days until it expires (default: 7)", ADMIN_NUMBER("days", DAYS_MAX)},
    {.table = admin_options},
    {0},
};

static const struct cli_option reuse_options[] = {
    {"NAME", CLI_TEXT(words[0]), .max = 255, .take = take_deleted_name, .data = "name"},
    ADMIN_REASON,
    {.table = admin_options},
    {0},
};

static json_int_t mib_of(const struct admin_call *a, const char *member)
{
    return (admin_number(a->answer, member) + (1 << 20) - 1) >> 20;
}

static void print_storage(const struct admin_call *a)
{
    printf("%s uses %lld MiB", a->words[0], mib_of(a, "bytes"));
    if (mib_of(a, "budget_bytes") > 0) {
        printf(" of %lld MiB", mib_of(a, "budget_bytes"));
    }
    printf(": video %lld, uploads and originals %lld, captions and pictures %lld\n",
           mib_of(a, "stored_bytes"), mib_of(a, "upload_bytes"), mib_of(a, "log_bytes"));
    if (mib_of(a, "cache_bytes") + mib_of(a, "original_bytes") > 0) {
        printf("of that, beside its budget: cached qualities %lld, kept originals %lld\n",
               mib_of(a, "cache_bytes"), mib_of(a, "original_bytes"));
    }
    const json_int_t recognised_ms = admin_number(a->answer, "recognised_ms");
    if (recognised_ms > 0) {
        printf("audio recognised for automatic captions: %lld s\n", (recognised_ms + 999) / 1000);
    }
    if (admin_flag(a->answer, "incomplete")) {
        printf("some channels are missing, because their homes have not replied\n");
    }
}

const struct cli_command *const cli_user_commands[] = {
    &(const struct cli_command){
        .name = "create",
        .summary = "create a user",
        .doc = "Create a user. A name has 2 to 25 of a-z, 0-9 and _.",
        .options = create_options,
        ADMIN_REQUEST("POST", USERS, .done = "user {name} created"),
    },
    &(const struct cli_command){
        .name = "token",
        .summary = "create a token for a user",
        .doc = "Create an API token for a user. By default, it can only write in chat. It is shown "
               "only once. The scope `read` shows followers and statistics, `moderate` bans users "
               "and removes messages, `title` changes title and category, and `videos` manages "
               "videos. `channel` does everything in a channel, and can replace its stream key. "
               "`account` acts for the user, and `admin` as staff or operator.",
        .options = token_options,
        ADMIN_REQUEST("POST", USER "/tokens", .secret = "token"),
    },
    &(const struct cli_command){
        .name = "tokens",
        .summary = "list the tokens of a user",
        .doc = "List a user's tokens.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("GET", USER "/tokens", .list = "tokens", .print_item = print_token),
    },
    &(const struct cli_command){
        .name = "revoke",
        .summary = "revoke a token of a user",
        .doc = "Revoke a token of a user: the token itself, its id as `weir user tokens` shows it, "
               "or `all`. Sessions that use it are logged out.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_WORD(1, "TOKEN")),
        ADMIN_REQUEST("DELETE", USER "/tokens/$1", .done = "token $1 of $0 revoked",
                      .run = revoke_token),
    },
    &(const struct cli_command){
        .name = "list",
        .summary = "list the users",
        .doc = "List the users.",
        .options = admin_options,
        ADMIN_REQUEST("GET", USERS, .list = "users", .print_item = print_user),
    },
    &(const struct cli_command){
        .name = "password",
        .summary = "set a password, which enables log-in",
        .doc = "Set a user's password, which enables log-in in the web app. It is read from "
               "standard input. All sessions of the user are logged out.",
        .hides_arguments = true,
        .options = password_options,
        ADMIN_REQUEST("POST", USER "/password", .done = "password of {user} set",
                      .run = set_password),
    },
    &(const struct cli_command){
        .name = "reset",
        .summary = "create a password reset link",
        .doc = "Print a password reset link, which is valid for an hour.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("POST", USER "/reset", .done = "{link}"),
    },
    &(const struct cli_command){
        .name = "role",
        .summary = "make a user staff or operator",
        .doc = "Give a user the role `staff` or `operator`, or remove it with `none`.",
        .options = role_options,
        ADMIN_REQUEST("PUT", USER "/role", .done = "{user}: $1"),
    },
    &(const struct cli_command){
        .name = "invite",
        .summary = "create an invitation to sign up",
        .doc = "Print an invitation code for one person, valid for 7 days.",
        .options = invite_options,
        ADMIN_REQUEST("POST", "/api/admin/invitations", .done = "{invitation}"),
    },
    &(const struct cli_command){
        .name = "setup-link",
        .summary = "show the link for the first operator",
        .doc = "Print the link with which the first operator creates an account.",
        .options = admin_options,
        ADMIN_REQUEST("GET", "/api/admin/setup", .run = show_setup_link),
    },
    &(const struct cli_command){
        .name = "setup-code",
        .summary = "show the code that makes the first operator",
        .doc = "Print the setup code: the first person who signs up with it becomes the operator.",
        .options = admin_options,
        ADMIN_REQUEST("GET", "/api/admin/setup", .done = "{setup_code}"),
    },
    &(const struct cli_command){
        .name = "suspend",
        .summary = "suspend a user",
        .doc = "Suspend a user and the user's channels. The user is shown the reason.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("PUT", USER "/suspension", .done = "user $0 suspended"),
    },
    &(const struct cli_command){
        .name = "restore",
        .summary = "end the suspension of a user",
        .doc = "End the suspension of a user.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", USER "/suspension", .done = "user $0 restored"),
    },
    &(const struct cli_command){
        .name = "sso",
        .summary = "let the SSO provider decide about its accounts",
        .doc = "With `managed`, accounts that are connected to the SSO provider have no password, "
               "and lose access when it removes them. With `independent`, it is only one way to "
               "log in, and all locked accounts work again.",
        .options = ADMIN_ROWS({"MODE", ADMIN_BODY("sso_accounts")}),
        ADMIN_REQUEST("PUT", "/api/admin/site/settings", .print = print_sso_mode),
    },
    &(const struct cli_command){
        .name = "disconnect",
        .summary = "disconnect a user from the SSO provider",
        .doc = "Disconnect an account from the SSO provider, and unlock it. Its tokens and an "
               "earlier password work again.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", USER "/oidc", .done = "user $0 disconnected"),
    },
    &(const struct cli_command){
        .name = "export",
        .summary = "print the data of a user",
        .doc = "Print what is stored about a user as JSON, such as for a GDPR request. This is "
               "recorded as an action.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("GET", USER "/export", .run = export_user),
    },
    &(const struct cli_command){
        .name = "delete",
        .summary = "delete an account",
        .doc = "Delete an account. Delete its channels first, or give them to another user. Nobody "
               "can undo this.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", USER, .print = print_deleted),
    },
    &(const struct cli_command){
        .name = "remove-factor",
        .summary = "turn off two-factor authentication",
        .doc = "Turn off two-factor authentication for a user who has lost the authenticator app.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", USER "/factor", .done = "user $0 has no second factor now"),
    },
    &(const struct cli_command){
        .name = "remove-picture",
        .summary = "remove the profile picture of a user",
        .doc = "Remove the profile picture of a user.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", USER "/picture", .done = "user $0 has no picture now"),
    },
    &(const struct cli_command){
        .name = "storage",
        .summary = "show what a user's channels store",
        .doc = "Show what all channels of a user store, and the account's budget.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME")),
        ADMIN_REQUEST("GET", USER "/storage", .print = print_storage),
    },
    &(const struct cli_command){
        .name = "reuse",
        .summary = "create a user under a deleted name",
        .doc = "Create a user under the name of a deleted one. It gets that one's bans, but no "
               "subscriptions and no earnings.",
        .options = reuse_options,
        ADMIN_REQUEST("POST", USERS, .done = "user {name} created"),
    },
    &(const struct cli_command){
        .name = "actions",
        .summary = "print the audit log",
        .doc = "Print the audit log: the newest 1000 actions of the staff and the operators. "
               "`weir user creations` prints its other part.",
        .options = admin_options,
        ADMIN_REQUEST("GET", "/api/admin/actions?limit=1000", .list = "actions",
                      .print_item = print_action),
    },
    &(const struct cli_command){
        .name = "creations",
        .summary = "print who has created what",
        .doc = "Print the audit log's newest 1000 creations of users, channels, tokens, keys and "
               "webhooks.",
        .options = ADMIN_ROWS({"--by", "NAME",
                               "Only those of this author; `operator` is the cluster secret",
                               CLI_TEXT(words[0])}),
        ADMIN_REQUEST("GET", .print_item = print_creation, .run = list_creations),
    },
    NULL,
};
