/* The user's answers to ties (views/ties/ties.h). */
#include <string.h>

#include "nodes/api/groups/groups.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "views/ties/ties.h"

#define ANSWER(name) WEIR__TIE_ANSWER__ANSWER__##name

/* --- Reading --- */

static int add_named(void *list, const struct tie_answer *answer)
{
    json_t *json =
        JSON_OBJECT(JSON_TEXT("name", answer->name), JSON_TEXT("answer", tie_names[answer->tie]),
                    JSON_INT("since_ms", answer->since_ms));
    return json_array_append_new(list, json) == 0 ? 0 : WEIR_ENOMEM;
}

/* Without the group's name, through which its owner could still reach a user who has left. */
static int add_group(void *list, const struct tie_answer *answer)
{
    json_t *json = JSON_OBJECT(
        JSON_TAKE("id", group_id_json(answer->group)), JSON_TEXT("owner", answer->name),
        JSON_TEXT("answer", tie_names[answer->tie]), JSON_INT("since_ms", answer->since_ms));
    return json_array_append_new(list, json) == 0 ? 0 : WEIR_ENOMEM;
}

static void reply_ties(struct api_request *req)
{
    const char *user = req->user.name;
    json_t *channels = json_array();
    json_t *users = json_array();
    json_t *groups = json_array();
    (void)api_check(req, ties_to_channels(req->views, user, add_named, channels), "ties");
    (void)api_check(req, ties_to_users(req->views, user, add_named, users), "ties");
    (void)api_check(req, ties_to_groups(req->views, user, add_group, groups), "ties");
    api_reply(req, 200,
              JSON_OBJECT(JSON_TAKE("channels", channels), JSON_TAKE("users", users),
                          JSON_TAKE("groups", groups)));
}

static void get_ties(struct api_request *req)
{
    if (api_find_self(req) && group_catch_up(req)) {
        reply_ties(req);
    }
}

/* --- Answering --- */

static bool is_undo(const struct api_request *req)
{
    return strcmp(req->endpoint->method, "DELETE") == 0;
}

static Weir__TieAnswer given_answer(struct api_request *req)
{
    Weir__TieAnswer m = WEIR__TIE_ANSWER__INIT;
    m.user = req->user.name;
    if (!is_undo(req)) {
        bool is_refused = strcmp(api_text(req, "answer"), tie_names[TIE_REFUSED]) == 0;
        m.answer = is_refused ? ANSWER(REFUSED) : ANSWER(ACCEPTED);
    }
    return m;
}

static void submit_answer(struct api_request *req, const char *key, const Weir__TieAnswer *m)
{
    if (!api_require_rules(req, VIEW_ACCOUNTS, key, TIE_RULES) ||
        !api_submit(req, "membership", VIEW_ACCOUNTS, key, &m->base, ACCEPT(LIMIT))) {
        return;
    }
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit",
                  "at most %d answers about channels, and as many about users; undo one first",
                  TIE_ANSWERS_MAX);
        return;
    }
    reply_ties(req);
}

static void change_channel(struct api_request *req)
{
    struct account_channel channel;
    if (!api_find_self(req) || !group_catch_up(req)) {
        return;
    }
    Weir__TieAnswer m = given_answer(req);
    m.channel = req->name;
    if (!api_check(req, accounts_channel(req->views, req->name, &channel), "channel")) {
        return;
    }
    if (!is_undo(req) && strcmp(channel.owner, m.user) == 0) {
        api_error(req, 409, "own", "this channel is your own");
        return;
    }
    submit_answer(req, m.user, &m);
}

/* A refusal can be undone after the refused account was deleted. */
static void change_user(struct api_request *req)
{
    struct account_user owner;
    if (!api_find_self(req) || !group_catch_up(req)) {
        return;
    }
    Weir__TieAnswer m = given_answer(req);
    m.owner = req->name;
    if (strcmp(m.owner, m.user) == 0) {
        api_error(req, 409, "own", "this account is your own");
        return;
    }
    if (is_undo(req) || api_check(req, accounts_user(req->views, m.owner, &owner), "user")) {
        submit_answer(req, m.user, &m);
    }
}

static void change_group(struct api_request *req)
{
    struct account_group group;
    if (!api_find_self(req) || !group_catch_up(req)) {
        return;
    }
    Weir__TieAnswer m = given_answer(req);
    m.group = node_id_parse(req->id);
    if (!api_check(req, accounts_group(req->views, m.group, &group), "membership")) {
        return;
    }
    const char *key = account_group_key(group.owner);
    if (m.answer != ANSWER(REFUSED)) {
        submit_answer(req, key, &m);
        return;
    }
    if (tie_has_left(req->views, m.user, &group) ||
        (api_require_rules(req, VIEW_ACCOUNTS, key, TIE_RULES) && group_leave(req, &group))) {
        reply_ties(req);
    }
}

#define ANSWER_FIELD(...) TAKES(REQUIRED("answer", STRING, ONE_OF(__VA_ARGS__)))

const struct endpoint api_ties[] = {
    API_ROW("GET", "/api/me/ties", API_USER, AT_ANY, UNCACHED, get_ties, NULL, "Ties",
            "the channels, users and groups that the user has accepted or refused",
            .ignores_private = true),
    API_ROW("PUT", "/api/me/ties/channel/NAME", API_USER, AT_ANY, NO_PURGE, change_channel,
            ANSWER_FIELD("accepted", "refused"), "Ties",
            "accepts or refuses a channel's invitations and roles", .limit = LIMIT_TIES,
            .ignores_private = true),
    API_ROW("DELETE", "/api/me/ties/channel/NAME", API_USER, AT_ANY, NO_PURGE, change_channel, NULL,
            "Ties", "undoes the answer about a channel", .limit = LIMIT_TIES,
            .ignores_private = true),
    API_ROW("PUT", "/api/me/ties/user/NAME", API_USER, AT_ANY, NO_PURGE, change_user,
            ANSWER_FIELD("refused"), "Ties",
            "refuses all channels and groups of a user, also later ones", .limit = LIMIT_TIES,
            .ignores_private = true),
    API_ROW("DELETE", "/api/me/ties/user/NAME", API_USER, AT_ANY, NO_PURGE, change_user, NULL,
            "Ties", "undoes the refusal of a user", .limit = LIMIT_TIES, .ignores_private = true),
    API_ROW("PUT", "/api/me/ties/group/ID", API_USER, AT_ANY, NO_PURGE, change_group,
            ANSWER_FIELD("accepted", "refused"), "Ties",
            "accepts a membership, or leaves the group", .limit = LIMIT_TIES,
            .ignores_private = true),
    API_ROW("DELETE", "/api/me/ties/group/ID", API_USER, AT_ANY, NO_PURGE, change_group, NULL,
            "Ties", "undoes the answer about a group, so that its owner can add the user again",
            .limit = LIMIT_TIES, .ignores_private = true),
    {0},
};
