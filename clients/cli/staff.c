#include "clients/cli/staff.h"

#include <ctype.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/cli/admin.h"

struct action {
    const char *kind; /* "user" or "channel" */
    const char *method;
    const char *rest; /* of the path; the second word follows a final slash */
    const char *words, *doc, *done;
    const char *member; /* of the body, for the second word; may be NULL */
};

static bool make_path(const struct action *action, const struct admin_args *a, char path[256])
{
    (void)snprintf(path, 256, "/api/admin/%ss/", action->kind);
    if (!web_put_value(path, 128, a->words[0])) {
        return false;
    }
    (void)snprintf(path + strlen(path), 256 - strlen(path), "%s", action->rest);
    return a->n_words == 1 || action->member != NULL || web_put_value(path, 256, a->words[1]);
}

static int run(const struct action *action, int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON,
                           .n_words_wanted = strchr(action->words, ' ') != NULL ? 2 : 1};
    char path[256];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, action->words, action->doc, argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    if (!make_path(action, &a, path)) {
        return cli_fail(CLI_USAGE, "%s: too long", action->words);
    }
    json_t *body = json_pack("{s:s}", "reason", a.reason != NULL ? a.reason : "");
    if (body == NULL || (action->member != NULL &&
                         json_object_set_new(body, action->member, json_string(a.words[1])) != 0)) {
        json_decref(body);
        return cli_fail(CLI_USAGE, "expected UTF-8");
    }
    rv = admin_ask(&a, action->method, path, body, false, &answer);
    if (answer != NULL) {
        bool continues = json_object_get(answer, "deleting") != NULL;
        printf("%s %s %s\n", action->kind, a.words[0],
               continues ? "is being deleted; the nodes finish that by themselves" : action->done);
        json_decref(answer);
    }
    return rv;
}

int user_suspend(int argc, char **argv)
{
    const struct action action = {
        "user",
        "PUT",
        "/suspension",
        "NAME",
        "Suspend a user and the user's channels. The user is shown the reason.",
        "suspended",
        NULL};
    return run(&action, argc, argv);
}

int user_restore(int argc, char **argv)
{
    const struct action action = {
        "user", "DELETE", "/suspension", "NAME", "End the suspension of a user.", "restored", NULL};
    return run(&action, argc, argv);
}

int user_delete(int argc, char **argv)
{
    const struct action action = {"user",
                                  "DELETE",
                                  "",
                                  "NAME",
                                  "Delete an account. Delete its channels first, or give them to "
                                  "another user. Nobody can undo this.",
                                  "deleted",
                                  NULL};
    return run(&action, argc, argv);
}

int user_remove_factor(int argc, char **argv)
{
    const struct action action = {"user",
                                  "DELETE",
                                  "/factor",
                                  "NAME",
                                  "Remove the second factor of a user who has lost it.",
                                  "has no second factor now",
                                  NULL};
    return run(&action, argc, argv);
}

int user_remove_picture(int argc, char **argv)
{
    const struct action action = {
        "user", "DELETE", "/picture", "NAME", "Remove the picture of a user.", "has no picture now",
        NULL};
    return run(&action, argc, argv);
}

int channel_suspend(int argc, char **argv)
{
    const struct action action = {"channel",
                                  "PUT",
                                  "/suspension",
                                  "NAME",
                                  "Suspend a channel. Its owner is shown the reason.",
                                  "suspended",
                                  NULL};
    return run(&action, argc, argv);
}

int channel_restore(int argc, char **argv)
{
    const struct action action = {
        "channel",  "DELETE", "/suspension", "NAME", "End the suspension of a channel.",
        "restored", NULL};
    return run(&action, argc, argv);
}

int channel_remove_clip(int argc, char **argv)
{
    const struct action action = {"channel",   "DELETE",         "/clips/",
                                  "NAME CLIP", "Remove a clip.", "has this clip no more",
                                  NULL};
    return run(&action, argc, argv);
}

int channel_remove_emote(int argc, char **argv)
{
    const struct action action = {"channel",    "DELETE",           "/emotes/",
                                  "NAME EMOTE", "Remove an emote.", "has this emote no more",
                                  NULL};
    return run(&action, argc, argv);
}

int channel_owner(int argc, char **argv)
{
    const struct action action = {
        "channel",
        "POST",
        "",
        "NAME USER",
        "Give a channel to another user, also a closed one. Its stream "
        "key and restream targets are removed. The former owner keeps the earnings.",
        "has a new owner",
        "owner"};
    return run(&action, argc, argv);
}

int user_reuse(int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_wanted = 1};
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, "NAME",
                                   "Create a user under the name of a deleted one. It gets that "
                                   "one's bans, but no subscriptions and no earnings.",
                                   argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    char name[256];
    if (!str_copy(name, sizeof(name), a.words[0])) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    json_t *body = json_pack("{s:s, s:b, s:s*}", "name", name, "reuse", 1, "reason", a.reason);
    rv = admin_ask(&a, "POST", "/api/admin/users", body, false, &answer);
    if (answer != NULL) {
        printf("user %s created\n", admin_text(answer, "name"));
        json_decref(answer);
    }
    return rv;
}

int user_actions(int argc, char **argv)
{
    struct admin_args a = {0};
    json_t *answer = NULL, *entry = NULL;
    size_t i = 0;
    enum cli_exit rv = admin_parse(
        &a, NULL, "List the newest 1000 actions of the staff and the operators.", argc, argv);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = admin_ask(&a, "GET", "/api/admin/actions?limit=1000", NULL, true, &answer);
    json_array_foreach(json_object_get(answer, "actions"), i, entry)
    {
        char day[16];
        admin_day(admin_number(entry, "time_ms"), day);
        printf("%s  %-12s  %-16s  user=%s channel=%s target=%s  %s\n", day, admin_text(entry, "by"),
               admin_text(entry, "action"), admin_text(entry, "user"), admin_text(entry, "channel"),
               admin_text(entry, "target"), admin_text(entry, "reason"));
    }
    json_decref(answer);
    return rv;
}
