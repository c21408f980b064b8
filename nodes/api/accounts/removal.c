/* Deletes an account: first what its channels show, then its personal data, the account last. So
 * the user can try again after a failure. */
#include "nodes/api/accounts/identity.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/moderation/report_store.h"
#include "nodes/api/notify/user.h"

/* --- Channels --- */

/* Nobody knows the new key. */
static void lock_channel(struct api_request *req)
{
    char key[ACCOUNT_SECRET_MAX];
    channel_replace_key(req, key);
}

static void clear_texts(struct api_request *req)
{
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    m.name = req->name;
    api_submit(req, "channel", VIEW_ACCOUNTS, req->name, &m.base, 0);
}

static void empty_channels(struct api_request *req)
{
    json_t *channels = req->state;
    if (json_array_size(channels) == 0) {
        return;
    }
    api_name_parse(json_string_value(json_array_get(channels, 0)), req->name);
    (void)json_array_remove(channels, 0);
    API_STEPS(req, lock_channel, channel_erase_broadcasts, channel_erase_targets,
              channel_erase_clips, channel_erase_emotes, channel_erase_settings, clear_texts,
              empty_channels);
}

/* --- The account --- */

static void erase_personal_data(struct api_request *req)
{
    static const Weir__PrivateRecord__BodyCase kinds[] = {
        PRIVATE_BODY(EMAIL), PRIVATE_BODY(PICTURE), PRIVATE_BODY(CHATTER), PRIVATE_BODY(FACTOR),
        PRIVATE_BODY(PASSWORD)};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (api_personal(req, kinds[i]) != NULL) {
            api_erase_personal(req, kinds[i]);
        }
    }
}

static void end_role(struct api_request *req)
{
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    m.user = m.by = req->user.name;
    api_submit(req, "role", VIEW_ACCOUNTS, account_role_key(""), &m.base,
               ACCEPT(NOT_FOUND) | ACCEPT(EXISTS));
}

static void delete_user(struct api_request *req)
{
    Weir__UserDelete m = WEIR__USER_DELETE__INIT;
    m.user = m.by = req->user.name;
    api_submit(req, "account", VIEW_ACCOUNTS, m.user, &m.base, ACCEPT(NOT_FOUND));
}

static void reply_deleted(struct api_request *req)
{
    session_reply_ended(req, json_pack("{s:s}", "deleted", req->user.name));
}

static void delete_me(struct api_request *req)
{
    bool channels_too = api_flag(req, "channels", false);
    json_t *channels = api_own_json(req, json_array());
    if (!api_find_self(req)) {
        return;
    }
    channels_owned(req, channels);
    if (accounts_is_last_operator(req->views, req->user.name)) {
        api_error(req, 409, "last_operator", "%s is the only operator; appoint another first",
                  req->user.name);
    } else if (json_array_size(channels) > 0 && !channels_too) {
        api_error(req, 409, "channels",
                  "%s owns %zu channels; with \"channels\": true, their recordings are deleted too",
                  req->user.name, json_array_size(channels));
    }
    req->state = channels;
    API_STEPS(req, empty_channels, identity_erase, notify_erase, reports_forget,
              erase_personal_data, end_role, delete_user, reply_deleted);
}

const struct endpoint api_removal[] = {
    API_ROW("DELETE", "/api/me", API_USER, delete_me, "channels?",
            "deletes the account; its name stays reserved, and its channels become empty"),
    {0},
};
