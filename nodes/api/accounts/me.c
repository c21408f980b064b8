/* A user's own account: what is stored about it, and its tokens. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/factor.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/record.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/private.h"
#include "views/ledger/ledger.h"

/* --- Reading --- */

struct own_channels {
    const char *owner;
    json_t *list;
};

static int add_own(void *data, const struct account_channel *ch)
{
    const struct own_channels *o = data;
    return strcmp(ch->owner, o->owner) != 0 ? 0
                                            : json_array_append_new(o->list, json_string(ch->name));
}

/* NULL: it was answered. */
static json_t *profile(const struct api_call *call, struct account_user *ret_user)
{
    struct api *api = call->api;
    char address[EMAIL_MAX + 1], identity[IDENTITY_SIZE];
    bool verified = false;
    enum account_role role = ACCOUNT_NONE;
    struct own_channels own = {.owner = call->who.user, .list = json_array()};
    int rc = accounts_user(api->node->views, call->who.user, ret_user);
    rc = rc == 0 ? accounts_role(api->node->views, "", call->who.user, &role) : rc;
    rc = rc == 0 ? accounts_channels(api->node->views, add_own, &own) : rc;
    if (rc != 0) {
        json_decref(own.list);
        api_failed(call->ex, rc, "user");
        return NULL;
    }
    (void)email_get(api, ret_user, address, &verified);
    return json_pack("{s:s, s:s, s:I, s:s, s:b, s:s, s:o, s:b, s:b}", "user", ret_user->name,
                     "display_name", ret_user->display_name, "created_ms",
                     (json_int_t)ret_user->created_ms, "email", address, "verified", verified,
                     "role", account_role_name(role), "channels", own.list, "provider",
                     identity_of(api, ret_user, identity), "factor", factor_is_on(api, ret_user));
}

static void get_me(const struct api_call *call)
{
    struct account_user u;
    json_t *answer = profile(call, &u);
    if (answer != NULL) {
        api_reply_with(call->ex, 200, answer, "");
    }
}

static int add_follow(void *data, const char *channel, int64_t since_ms)
{
    return json_array_append_new(
        data, json_pack("{s:s, s:I}", "channel", channel, "since_ms", (json_int_t)since_ms));
}

static int add_sub(void *data, const struct ledger_sub *s)
{
    return json_array_append_new(
        data, json_pack("{s:s, s:i, s:i, s:I, s:I}", "channel", s->channel, "tier", (int)s->tier,
                        "months_total", (int)s->months_total, "started_ms",
                        (json_int_t)s->started_ms, "expires_ms", (json_int_t)s->expires_ms));
}

struct own_roles {
    struct views *views;
    const char *user;
    json_t *list;
};

static int add_role(void *data, const struct account_channel *ch)
{
    const struct own_roles *o = data;
    enum account_role role = ACCOUNT_NONE;
    int rc = accounts_role(o->views, ch->name, o->user, &role);
    bool given = rc == 0 && role > ACCOUNT_NONE && role < ACCOUNT_OWNER;
    return given ? json_array_append_new(o->list, json_pack("{s:s, s:s}", "channel", ch->name,
                                                            "role", account_role_name(role)))
                 : rc;
}

/* Everything that is stored under the user's name, except chat messages. */
static void get_export(const struct api_call *call)
{
    struct account_user u;
    json_t *answer = profile(call, &u), *follows = json_array(), *tokens = json_array();
    if (answer == NULL) {
        json_decref(follows);
        json_decref(tokens);
        return;
    }
    (void)accounts_follows(call->api->node->views, u.name, add_follow, follows);
    (void)accounts_tokens(call->api->node->views, u.name, api_add_token, tokens);
    struct own_roles roles = {call->api->node->views, u.name, json_array()};
    json_t *subs = json_array();
    (void)accounts_channels(roles.views, add_role, &roles);
    (void)ledger_subs_by_user(roles.views, u.name, add_sub, subs);
    (void)json_object_set_new(answer, "picture", json_sprintf("/api/users/%s/picture", u.name));
    (void)json_object_set_new(answer, "roles", roles.list);
    (void)json_object_set_new(answer, "subscriptions", subs);
    (void)json_object_set_new(answer, "follows", follows);
    (void)json_object_set_new(answer, "log_ins_and_tokens", tokens);
    (void)json_object_set_new(answer, "notified_devices", notify_devices(call->api, u.name));
    api_reply_with(call->ex, 200, answer,
                   "Content-Disposition: attachment; filename=\"weir-account.json\"\r\n");
}

const struct api_endpoint api_me[] = {
    {"GET", "/api/me", API_USER, get_me, "", "the account, its role and its channels"},
    {"GET", "/api/me/export", API_USER, get_export, "",
     "what is stored about it, except chat messages"},
    {0},
};
