/* A user's own account, and what is stored about it. */
#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/factor.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/language.h"
#include "nodes/api/accounts/password.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/grants/grant.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/slices.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/shown_name.h"
#include "views/ties/ties.h"

/* The staff's reasons, by channel. */
static json_t *suspensions_json(struct api_request *req, const json_t *channels)
{
    json_t *reasons = json_object();
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const char *name = json_string_value(json_array_get(channels, i));
        char reason[ACCOUNT_REASON_MAX + 1];
        if (accounts_channel_state_of(req->views, name) == ACCOUNT_SUSPENDED) {
            accounts_suspension_reason(req->views, name, true, reason);
            reasons = json_with_field(reasons, name, json_string(reason));
        }
    }
    return reasons;
}

static json_t *profile_json(struct api_request *req, enum account_role role)
{
    const struct account_user *u = &req->user;
    char identity[IDENTITY_SIZE];
    json_t *channels = json_array();
    channels_in_use(req, channels);
    json_t *profile = JSON_OBJECT(
        JSON_TEXT("user", u->name), JSON_TEXT("display_name", u->display_name),
        JSON_INT("created_ms", u->created_ms), JSON_TEXT("role", account_role_name(role)),
        JSON_TAKE("suspended_channels", suspensions_json(req, channels)),
        JSON_TAKE("channels", channels), JSON_FLAG("provider", identity_of(req->api, u, identity)),
        JSON_FLAG("factor", factor_is_on(req)), JSON_FLAG("has_password", password_is_in_use(req)));
    profile = json_with_field(profile, "sso_only", json_boolean(sso_control(req) == SSO_MANAGED));
    profile = json_with_field(profile, "sso_streamer",
                              json_boolean(grant_allows_streaming(req->api, u->name)));
    profile = json_with_fields(profile, email_json(req));
    profile = shown_name_add(req->views, u->name, profile, "shown_name");
    profile =
        json_with_field(profile, "language", json_string(language_of_user(req->views, u).code));
    return profile;
}

static void get_me(struct api_request *req)
{
    if (api_find_self(req)) {
        api_reply_with(req, 200, profile_json(req, req->who.role), "");
    }
}

/* Of req->user, who need not be the one who asks. */
static void export_user(struct api_request *req)
{
    enum account_role role = ACCOUNT_NONE;
    uint64_t began_ns = env_now_ns(req->node->env);
    if (!api_check(req, accounts_role(req->views, "", req->user.name, &role), "role") ||
        !api_within_budget(req) || !api_begin_slices(req)) {
        return;
    }
    json_t *answer = api_own_json(req, profile_json(req, role));
    api_charge(req, began_ns);
    if (owned_export(req, answer)) {
        api_reply_large(req, json_incref(answer),
                        "Content-Disposition: attachment; filename=\"weir-account.json\"\r\n");
    }
}

static void get_export(struct api_request *req)
{
    if (api_find_self(req)) {
        export_user(req);
    }
}

/* Log-ins and tokens stay refused: the suspension may have stopped a thief who has one. */
static void post_export(struct api_request *req)
{
    if (session_check_credentials(req)) {
        export_user(req);
    }
}

static void get_export_of_other(struct api_request *req)
{
    if (session_catch_up(req, req->name) && api_find_user(req, req->name) &&
        staff_record(req, "export_user", req->name, "", "")) {
        export_user(req);
    }
}

/* Appends those of `all` that have this tie. */
static void add_roles(struct api_request *req, const json_t *all, enum tie tie, json_t *roles)
{
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *role = json_array_get(all, i);
        const char *channel = json_string_value(json_object_get(role, "channel"));
        if (tie_to_channel(req->views, req->user.name, channel) != tie) {
            continue;
        }
        if (json_object_set_new(role, "tie", json_string(tie_names[tie])) != 0 ||
            json_array_append(roles, role) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "roles");
        }
    }
}

static void get_roles(struct api_request *req)
{
    if (!api_find_self(req)) {
        return;
    }
    const json_t *all = api_own_json(req, owned_roles_json(req));
    json_t *roles = json_array();
    add_roles(req, all, TIE_ACCEPTED, roles);
    add_roles(req, all, TIE_UNANSWERED, roles);
    api_reply_with(req, 200, JSON_OBJECT(JSON_TAKE("roles", roles)), "");
}

const struct endpoint api_me[] = {
    API_ROW("GET", "/api/me", API_USER, AT_ANY, UNCACHED, get_me, NULL, "Me",
            "the account, its role and its channels"),
    API_ROW("GET", "/api/me/roles", API_USER, AT_ANY, UNCACHED, get_roles, NULL, "OwnRoles",
            "the user's roles in the channels of others"),
    API_ROW("GET", "/api/me/export", API_USER, AT_ANY, UNCACHED, get_export, NULL,
            "ExportedAccount", "what is stored about the user, except chat messages"),
    API_ROW("POST", "/api/export", API_ANYONE, AT_ANY, NO_PURGE, post_export,
            TAKES(REQUIRED("name", STRING), REQUIRED("password", STRING), OPTIONAL("code", STRING)),
            "ExportedAccount",
            "an account's data export without a session, also while it is suspended"),
    API_ROW("GET", "/api/admin/users/NAME/export", API_OPERATOR, AT_ANY, UNCACHED,
            get_export_of_other, NULL, "ExportedAccount",
            "what is stored about a user; it is recorded as an action"),
    {0},
};
