/* A user's own account, and what is stored about it. */
#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/factor.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/language.h"
#include "nodes/api/accounts/owned.h"
#include "nodes/api/accounts/password.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/slices.h"
#include "nodes/site/shown_name.h"

/* The staff's reasons, by channel. */
static json_t *suspensions_json(struct api_request *req, const json_t *channels)
{
    json_t *reasons = json_object();
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const char *name = json_string_value(json_array_get(channels, i));
        char reason[ACCOUNT_REASON_MAX + 1];
        if (accounts_channel_state_of(req->views, name) == ACCOUNT_SUSPENDED) {
            accounts_suspension_reason(req->views, name, true, reason);
            (void)json_object_set_new(reasons, name, json_string(reason));
        }
    }
    return reasons;
}

static json_t *profile_json(struct api_request *req)
{
    const struct account_user *u = &req->user;
    char identity[IDENTITY_SIZE];
    json_t *channels = json_array();
    channels_in_use(req, channels);
    json_t *profile = json_pack(
        "{s:s, s:s, s:I, s:s, s:o, s:o, s:b, s:b, s:b}", "user", u->name, "display_name",
        u->display_name, "created_ms", (json_int_t)u->created_ms, "role",
        account_role_name(req->who.role), "suspended_channels", suspensions_json(req, channels),
        "channels", channels, "provider", identity_of(req->api, u, identity), "factor",
        factor_is_on(req), "has_password", password_hash_of(req)[0] != '\0');
    (void)json_object_update_new(profile, email_json(req));
    shown_name_add(req->views, u->name, profile, "shown_name");
    (void)json_object_set_new(profile, "language",
                              json_string(language_of_user(req->views, u).code));
    return profile;
}

static void get_me(struct api_request *req)
{
    if (api_find_self(req)) {
        api_reply_with(req, 200, profile_json(req), "");
    }
}

static void reply_export(struct api_request *req)
{
    api_reply_large(req, json_incref(req->state),
                    "Content-Disposition: attachment; filename=\"weir-account.json\"\r\n");
}

static void get_export(struct api_request *req)
{
    uint64_t began_ns = env_now_ns(req->node->env);
    if (!api_find_self(req) || !api_within_budget(req) || !api_begin_slices(req)) {
        return;
    }
    req->state = api_own_json(req, profile_json(req));
    API_STEPS(req, reply_export);
    owned_export(req, req->state);
    api_charge(req, began_ns);
}

static void get_roles(struct api_request *req)
{
    if (api_find_self(req)) {
        api_reply_with(req, 200, json_pack("{s:o}", "roles", owned_roles_json(req)), "");
    }
}

const struct endpoint api_me[] = {
    API_ROW("GET", "/api/me", API_USER, AT_ANY, UNCACHED, get_me, NULL, "Me",
            "the account, its role and its channels"),
    API_ROW("GET", "/api/me/roles", API_USER, AT_ANY, UNCACHED, get_roles, NULL, "OwnRoles",
            "its roles in the channels of others"),
    API_ROW("GET", "/api/me/export", API_USER, AT_ANY, UNCACHED, get_export, NULL,
            "ExportedAccount", "what is stored about it, except chat messages"),
    {0},
};
