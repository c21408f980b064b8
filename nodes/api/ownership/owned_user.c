/* What a user owns, outside the user's channels. */
#include <inttypes.h>
#include <string.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/tokens.h"
#include "nodes/api/follows/follows.h"
#include "nodes/api/grants/grant.h"
#include "nodes/api/groups/groups.h"
#include "nodes/api/homes.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/payments/payee.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/payments/stopper.h"
#include "nodes/api/recordings/erasure.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/api/staff/report_store.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/standing.h"
#include "views/chat/chat.h"
#include "views/ledger/ledger.h"
#include "views/recording/recording.h"

/* --- Exporting --- */

static json_t *picture_json(struct api_request *req)
{
    return json_sprintf("/api/users/%s/picture", req->user.name);
}

static int add_sub(void *data, const struct ledger_sub *s)
{
    struct owned_list *l = data;
    memcpy(l->in_index.channel, s->channel, sizeof(l->in_index.channel));
    if (!api_covers(l->req, s->channel)) {
        return 0;
    }
    uint32_t tier = ledger_sub_at(l->req->views, s, api_now_ms(l->req)).tier;
    return owned_list_add(l, JSON_OBJECT(JSON_TEXT("channel", s->channel), JSON_INT("tier", tier),
                                         JSON_INT("months_total", s->months_total),
                                         JSON_INT("started_ms", s->started_ms),
                                         JSON_INT("expires_ms", s->expires_ms)));
}

static int export_subscriptions(struct owned_list *list)
{
    const struct user_index_place after = list->in_index;
    return ledger_subs_by_user_after(list->req->views, list->req->user.name, after.channel, add_sub,
                                     list);
}

static int add_role(void *data, const char *channel)
{
    const struct owned_list *l = data;
    enum account_role role = ACCOUNT_NONE;
    (void)accounts_channel_role(l->req->views, channel, l->req->user.name, &role);
    return json_array_append_new(l->items, JSON_OBJECT(JSON_TEXT("channel", channel),
                                                       JSON_TEXT("role", account_role_name(role))));
}

json_t *owned_roles_json(struct api_request *req)
{
    struct owned_list l = {.req = req, .items = json_array()};
    (void)api_check(req, accounts_roles_of(req->views, req->user.name, add_role, &l), "export");
    return l.items;
}

static int add_ban(void *data, const char *room, int64_t unused)
{
    const struct owned_list *l = data;
    struct chat_ban ban;
    (void)unused;
    if (!api_covers(l->req, room) ||
        chat_ban_of(l->req->views, room, l->req->user.name, api_now_ms(l->req), &ban) != 0) {
        return 0;
    }
    return json_array_append_new(
        l->items, JSON_OBJECT(JSON_TEXT("channel", room), JSON_TEXT("reason", ban.reason),
                              JSON_INT("since_ms", ban.at_ms), JSON_INT("until_ms", ban.until_ms)));
}

static int export_bans(struct owned_list *list)
{
    return user_slice_bans(list->req->views, owned_list_slice(list), add_ban, list);
}

static int add_room(void *data, const char *room, int64_t unused)
{
    const struct owned_list *l = data;
    (void)unused;
    if (!api_covers(l->req, room)) {
        return 0;
    }
    return json_array_append_new(l->items, JSON_OBJECT(JSON_TEXT("channel", room)));
}

static int export_rooms(struct owned_list *list)
{
    return user_slice_rooms(list->req->views, owned_list_slice(list), add_room, list);
}

static int add_clip(void *data, const char *channel, int64_t id)
{
    const struct owned_list *l = data;
    struct clip clip;
    if (!api_covers(l->req, channel)) {
        return 0;
    }
    int rc = clip_get(l->req->views, channel, (uint64_t)id, &clip);
    if (rc != 0) {
        return rc;
    }
    return json_array_append_new(
        l->items,
        JSON_OBJECT(JSON_TEXT("channel", channel),
                    JSON_TAKE("clip", json_sprintf("%016" PRIx64, clip.id)),
                    JSON_TEXT("title", clip.title), JSON_INT("created_ms", clip.created_ms)));
}

static int export_clips(struct owned_list *list)
{
    return user_slice_clips(list->req->views, owned_list_slice(list), add_clip, list);
}

static json_t *chatter_json(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(CHATTER));
    json_t *muted = json_array();
    for (size_t i = 0; r != NULL && i < r->chatter->n_muted; i++) {
        if (accounts_user_state(req->views, r->chatter->muted[i]) != ACCOUNT_CLOSED) {
            muted = json_with_element(muted, json_string(r->chatter->muted[i]));
        }
    }
    return JSON_OBJECT(JSON_TEXT("color", r != NULL ? r->chatter->color : ""),
                       JSON_TAKE("muted", muted));
}

static json_t *notifications_json(struct api_request *req)
{
    struct notify_settings s = {0};
    (void)api_check(req, notify_settings(req->views, req->user.name, &s), "export");
    return JSON_OBJECT(JSON_FLAG("live_push", s.push), JSON_FLAG("live_email", s.mail));
}

static json_t *consent_json(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(CONSENT));
    if (r == NULL) {
        return json_null();
    }
    return JSON_OBJECT(JSON_INT("accepted_ms", r->consent->accepted_ms),
                       JSON_TEXT("terms", r->consent->terms),
                       JSON_TEXT("privacy", r->consent->privacy));
}

static json_t *devices_json(struct api_request *req)
{
    return notify_devices(req->api, req->user.name);
}

/* --- Erasing --- */

static bool erase_clips(struct api_request *req)
{
    return api_run(req, user_erase_clips);
}

static bool erase_secrets(struct api_request *req)
{
    api_start_clear_personal(req, PRIVATE_BODY(FACTOR));
    api_start_clear_personal(req, PRIVATE_BODY(PASSWORD));
    return api_await(req, "record");
}

static int end_role(void *data, const char *channel)
{
    struct api_request *req = data;
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    m.channel = message_text(channel);
    m.user = req->user.name;
    m.by = api_author(req);
    api_start_submit(req, "role", VIEW_ACCOUNTS, account_role_key(channel), &m.base, 0);
    return 0;
}

static bool end_roles(struct api_request *req)
{
    (void)api_check(req, accounts_roles_of(req->views, req->user.name, end_role, req), "roles");
    (void)end_role(req, "");
    return api_await(req, "record");
}

static bool delete_user(struct api_request *req)
{
    Weir__UserDelete m = WEIR__USER_DELETE__INIT;
    m.user = req->user.name;
    m.by = api_author(req);
    return api_submit(req, "account", VIEW_ACCOUNTS, m.user, &m.base, ACCEPT(NOT_FOUND));
}

const struct owned_kind owned_by_user[] = {
    {"subscriptions", .erase = plans_end_of_user, .suspend = plans_stop_of_user,
     .is_in_channels = true, .export_slice = export_subscriptions},
    {"payments", .export_slice = payments_export, .is_in_channels = true},
    {"payout", .export = payee_json, .personal = PRIVATE_BODY(PAYEE)},
    {"clips", .export_slice = export_clips, .erase = erase_clips, .is_in_channels = true},
    {"reports", .export_slice = reports_export, .erase = reports_forget},
    {"bans", .export_slice = export_bans, .is_in_channels = true},
    {"chat_rooms", .export_slice = export_rooms, .is_in_channels = true},
    {"chat", .export = chatter_json, .personal = PRIVATE_BODY(CHATTER)},
    {"picture", .export = picture_json, .personal = PRIVATE_BODY(PICTURE)},
    {"consent", .export = consent_json, .personal = PRIVATE_BODY(CONSENT)},
    {"reminders", .export = reminders_export, .erase = reminders_erase},
    {"groups", .export = groups_export},
    {"shown_name", .personal = PRIVATE_BODY(SHOWN_NAME)},
    {"notified_devices", .export = devices_json, .erase = notify_erase},
    {"notifications", .export = notifications_json, .erase = notify_erase},
    {"language", .personal = PRIVATE_BODY(LOCALE)},
    /* The next rows erase what the user needs to log in, so nobody could repeat a deletion. */
    {"deletion", .ensures_end = true},
    {"provider", .erase = identity_erase},
    {"sso", .export = grant_json, .personal = PRIVATE_BODY(GRANT)},
    {"email", .erase = email_erase},
    {"roles", .export = owned_roles_json, .erase = end_roles},
    {"secrets", .erase = erase_secrets},
    {"log_ins_and_tokens", .export = tokens_json},
    {"account", .erase = delete_user},
    {"entries", .erase = owned_erase_user_entries},
    /* Those that were paid during the deletion */
    {"late_subscriptions", .erase = plans_end_of_user},
    {"follows", .fetch = follows_fetch, .erase = follows_erase},
    {0},
};
