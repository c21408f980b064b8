/* A user's own account, and what is stored about it. */
#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/factor.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/tokens.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/notify/user.h"
#include "views/ledger/ledger.h"

static json_t *profile_json(struct api_request *req)
{
    const struct account_user *u = &req->user;
    char address[EMAIL_MAX + 1], identity[IDENTITY_SIZE];
    bool verified = false;
    json_t *channels = json_array();
    channels_owned(req, channels);
    (void)email_get(req->api, u, address, &verified);
    return json_pack("{s:s, s:s, s:I, s:s, s:b, s:s, s:o, s:b, s:b}", "user", u->name,
                     "display_name", u->display_name, "created_ms", (json_int_t)u->created_ms,
                     "email", address, "verified", verified, "role",
                     account_role_name(req->who.role), "channels", channels, "provider",
                     identity_of(req->api, u, identity), "factor", factor_is_on(req));
}

static void get_me(struct api_request *req)
{
    if (api_find_self(req)) {
        api_reply_with(req, 200, profile_json(req), "");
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
static void get_export(struct api_request *req)
{
    const char *name = req->who.user;
    size_t i = 0;
    json_t *channel = NULL;
    if (!api_find_self(req)) {
        return;
    }
    json_t *answer = profile_json(req), *follows = json_array(), *subs = json_array(),
           *settings = json_object();
    struct own_roles roles = {req->views, name, json_array()};
    (void)api_check(req, accounts_follows(req->views, name, add_follow, follows), "follows");
    (void)api_check(req, accounts_channels(req->views, add_role, &roles), "roles");
    (void)api_check(req, ledger_subs_by_user(req->views, name, add_sub, subs), "subscriptions");
    json_array_foreach(json_object_get(answer, "channels"), i, channel)
    {
        (void)json_object_set_new(settings, json_string_value(channel),
                                  channel_settings_json(req, json_string_value(channel), false));
    }
    (void)json_object_update_new(
        answer, json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "picture",
                          json_sprintf("/api/users/%s/picture", name), "roles", roles.list,
                          "subscriptions", subs, "follows", follows, "log_ins_and_tokens",
                          tokens_json(req), "notified_devices", notify_devices(req->api, name),
                          "channel_settings", settings));
    api_reply_with(req, 200, answer,
                   "Content-Disposition: attachment; filename=\"weir-account.json\"\r\n");
}

const struct endpoint api_me[] = {
    API_ROW("GET", "/api/me", API_USER, get_me, "", "the account, its role and its channels"),
    API_ROW("GET", "/api/me/export", API_USER, get_export, "",
            "what is stored about it, except chat messages"),
    {0},
};
