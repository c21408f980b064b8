/* What a user owns, outside the user's channels. */
#include <inttypes.h>
#include <string.h>

#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/owned.h"
#include "nodes/api/accounts/tokens.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/follows/follows.h"
#include "nodes/api/homes.h"
#include "nodes/api/moderation/report_store.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/payments/payee.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/payments/stopper.h"
#include "nodes/api/schedule/schedule.h"
#include "views/chat/erasure.h"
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
    return owned_list_add(l, json_pack("{s:s, s:i, s:i, s:I, s:I}", "channel", s->channel, "tier",
                                       (int)tier, "months_total", (int)s->months_total,
                                       "started_ms", (json_int_t)s->started_ms, "expires_ms",
                                       (json_int_t)s->expires_ms));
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
    return json_array_append_new(
        l->items, json_pack("{s:s, s:s}", "channel", channel, "role", account_role_name(role)));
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
    return json_array_append_new(l->items,
                                 json_pack("{s:s, s:s, s:I, s:I}", "channel", room, "reason",
                                           ban.reason, "since_ms", (json_int_t)ban.at_ms,
                                           "until_ms", (json_int_t)ban.until_ms));
}

static int export_bans(struct owned_list *list)
{
    return user_slice_bans(list->req->views, owned_list_slice(list), add_ban, list);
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
    return json_array_append_new(l->items,
                                 json_pack("{s:s, s:o, s:s, s:I}", "channel", channel, "clip",
                                           json_sprintf("%016" PRIx64, clip.id), "title",
                                           clip.title, "created_ms", (json_int_t)clip.created_ms));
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
        (void)json_array_append_new(muted, json_string(r->chatter->muted[i]));
    }
    return json_pack("{s:s, s:o}", "color", r != NULL ? r->chatter->color : "", "muted", muted);
}

static json_t *notifications_json(struct api_request *req)
{
    struct notify_settings s = {0};
    (void)api_check(req, notify_settings(req->views, req->user.name, &s), "export");
    return json_pack("{s:b, s:b}", "live_push", s.push, "live_email", s.mail);
}

static json_t *consent_json(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(CONSENT));
    if (r == NULL) {
        return json_null();
    }
    return json_pack("{s:I, s:s, s:s}", "accepted_ms", (json_int_t)r->consent->accepted_ms, "terms",
                     r->consent->terms, "privacy", r->consent->privacy);
}

static json_t *devices_json(struct api_request *req)
{
    return notify_devices(req->api, req->user.name);
}

/* --- Erasing --- */

static void erase_secrets(struct api_request *req)
{
    api_clear_personal(req, PRIVATE_BODY(FACTOR));
    api_clear_personal(req, PRIVATE_BODY(PASSWORD));
}

static int end_role(void *data, const char *channel)
{
    struct api_request *req = data;
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    m.channel = message_text(channel);
    m.user = req->user.name;
    m.by = api_author(req);
    api_submit(req, "role", VIEW_ACCOUNTS, account_role_key(channel), &m.base, 0);
    return 0;
}

static void end_roles(struct api_request *req)
{
    (void)api_check(req, accounts_roles_of(req->views, req->user.name, end_role, req), "roles");
    (void)end_role(req, "");
}

static void delete_user(struct api_request *req)
{
    Weir__UserDelete m = WEIR__USER_DELETE__INIT;
    m.user = req->user.name;
    m.by = api_author(req);
    api_submit(req, "account", VIEW_ACCOUNTS, m.user, &m.base, ACCEPT(NOT_FOUND));
}

static void erase_next_room(struct api_request *req)
{
    Weir__ChatEraseUser m = WEIR__CHAT_ERASE_USER__INIT;
    char room[NAME_LEN_MAX + 1];
    m.user = req->user.name;
    int rc = WEIR_ENOTFOUND;
    for (uint32_t i = 0; rc == WEIR_ENOTFOUND && i < views_partitions(req->views, VIEW_CHAT); i++) {
        if (api_covers_partition(req, VIEW_CHAT, i)) {
            rc = chat_room_of_writer_in(req->views, i, m.user, room);
        }
    }
    if (rc != WEIR_ENOTFOUND && api_check(req, rc, "messages")) {
        API_STEPS(req, erase_next_room);
        api_submit(req, "messages", VIEW_CHAT, room, &m.base, 0);
    }
}

/* nodes/maintenance/eraser.c finds what this misses: late messages, and those of a pending
 * migration. */
void owned_erase_messages(struct api_request *req)
{
    (void)api_ask_partitions(req, &home_erase_messages);
}

const struct api_home_step home_erase_messages = {.name = "erase_messages",
                                                  .run = erase_next_room,
                                                  .freshness = FRESH_PARTITION,
                                                  .is_slow = true};

#define WITH_ACCOUNT "it ends with the account"
#define IN_PROFILE   "the export begins with the profile"

const struct owned_kind owned_by_user[] = {
    {"subscriptions",
     "ledger/grant ledger/payment ledger/plan ledger/subscription_reset "
     "accounts/subscription_indexed",
     NULL, plans_end_of_user, plans_stop_of_user, "they end, but the ledger is permanent", true,
     .export_slice = export_subscriptions},
    {"payments", "ledger/tip ledger/refund ledger/partial_refund ledger/reversal",
     .export_slice = payments_export, .exception = "the ledger is permanent",
     .is_in_channels = true},
    {"payout", "private/payee", payee_json, .personal = PRIVATE_BODY(PAYEE)},
    {"clips", "lifecycle/clip_create lifecycle/clip_delete", .export_slice = export_clips,
     .erase = user_erase_clips, .is_in_channels = true},
    {"reports", "private/report", .export_slice = reports_export, .erase = reports_forget},
    {"bans", "chat/ban chat/unban private/address", .export_slice = export_bans,
     .exception = "they belong to the room; addresses expire", .is_in_channels = true},
    {"chat", "private/chatter", chatter_json, .personal = PRIVATE_BODY(CHATTER)},
    {"picture", "private/picture", picture_json, .personal = PRIVATE_BODY(PICTURE)},
    {"consent", "private/consent", consent_json, .personal = PRIVATE_BODY(CONSENT)},
    {"reminders", "private/reminder private/reminded", reminders_export, .erase = reminders_erase},
    {"shown_name", "private/shown_name", .personal = PRIVATE_BODY(SHOWN_NAME),
     .exception = IN_PROFILE},
    {"notified_devices", "private/device", devices_json, .erase = notify_erase},
    {"notifications", "private/notify", notifications_json, .erase = notify_erase},
    {"language", "private/locale", .personal = PRIVATE_BODY(LOCALE), .exception = IN_PROFILE},
    {"mails", "private/mail",
     .exception = "they are erased when they are sent, or after three days"},
    /* The next rows erase what the user needs to log in, so nobody could repeat a deletion. */
    {"deletion", "", .erase = owned_ensure_end, .exception = "it is a task"},
    {"provider", "private/link", .erase = identity_erase, .exception = IN_PROFILE},
    {"email", "private/email private/mailbox", .erase = email_erase, .exception = IN_PROFILE},
    {"roles", "accounts/role_set", owned_roles_json, .erase = end_roles},
    {"secrets", "private/password private/factor", .erase = erase_secrets,
     .exception = "they are secret"},
    {"log_ins_and_tokens", "accounts/token_issue accounts/token_revoke accounts/sessions_end",
     tokens_json, .exception = WITH_ACCOUNT},
    {"staff_actions", "accounts/suspension accounts/staff_action accounts/invite_use",
     .exception = "they are the staff's records"},
    {"account", "accounts/user_create accounts/user_delete", .erase = delete_user,
     .exception = IN_PROFILE},
    {"messages",
     "chat/message chat/notice chat/copy chat/vote chat/watch chat/combined "
     "chat/erase_user",
     .erase = owned_erase_messages, .exception = "they are not exported"},
    {"late_subscriptions", "", .erase = plans_end_of_user,
     .exception = "they were paid during the deletion"},
    {"follows",
     "accounts/follow_set accounts/follows_drop lifecycle/follow_change lifecycle/follower_change "
     "lifecycle/follows_confirm lifecycle/follows_erase lifecycle/follows_import "
     "lifecycle/follow_check lifecycle/follows_forget lifecycle/follows_sweep",
     .fetch = follows_fetch, .erase = follows_erase},
    {0},
};
