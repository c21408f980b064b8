/* An operator changes a channel, and may give it to another user. */
#include <string.h>

#include "nodes/api/access/access.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/channels/pull.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/staff/staff.h"
#include "nodes/api/stage/handover.h"
#include "nodes/api/webhooks/webhooks.h"

/* The new owner may have been banned in the room. */
static bool unban_owner(struct api_request *req)
{
    Weir__ChatUnban m = WEIR__CHAT_UNBAN__INIT;
    m.user = req->user.name;
    m.by = api_author(req);
    return api_submit(req, "ban", VIEW_CHAT, req->name, &m.base, ACCEPT(NOT_FOUND));
}

static bool transfer(struct api_request *req)
{
    Weir__ChannelTransfer m = WEIR__CHANNEL_TRANSFER__INIT;
    m.name = req->name;
    m.owner = req->user.name;
    staff_start_record(req, "transfer_channel", m.owner, m.name, "");
    return api_submit(req, "channel", VIEW_ACCOUNTS, m.name, &m.base, 0);
}

/* To req->user. Restream targets, the source, webhooks and the stage are the previous owner's. */
static bool give_away(struct api_request *req, const struct account_channel *ch)
{
    /* With a reused name, the owner of a closed channel was somebody else. */
    const bool is_other_person = strcmp(req->user.name, ch->owner) != 0 || req->user.reused;
    if (!api_require_rules(req, VIEW_ACCOUNTS, req->name, VIEW_RULES_8)) {
        return false;
    }
    if (is_other_person && !api_catch_up(req, VIEW_LEDGER, req->name)) {
        return false;
    }
    if (ch->closed && (!owned_sweep_channel(req) || !owned_clear_channel(req))) {
        return false;
    }
    if (is_other_person && !payments_hand_over(req)) {
        return false;
    }
    /* The stage ends first, because a request that is repeated after the transfer does not come
     * here. The second call ends what the previous owner has begun meanwhile. */
    if (!stage_hand_over(req)) {
        return false;
    }
    return transfer(req) && channel_end_first_addresses(req) && unban_owner(req) &&
           channel_erase_targets(req) && channel_erase_source(req) && webhooks_erase(req) &&
           stage_hand_over(req);
}

static bool change_owner(struct api_request *req, const struct account_channel *ch)
{
    char owner[NAME_LEN_MAX + 1];
    api_name_parse(api_text(req, "owner"), owner);
    if (ch->trashed) {
        api_error(req, 409, "deleted", "%s is in the trash; restore or erase it first", ch->name);
        return false;
    }
    if (!api_find_user(req, owner)) {
        return false;
    }
    const bool changes = strcmp(owner, ch->owner) != 0 || ch->closed;
    return !changes || give_away(req, ch);
}

static void post_any_channel(struct api_request *req)
{
    struct account_channel ch;
    if (!api_find_channel(req, &ch) || (api_has(req, "owner") && !change_owner(req, &ch))) {
        return;
    }
    channel_change(req);
}

const struct endpoint api_channel_transfer[] = {
    API_ROW("POST", "/api/admin/channels/NAME", API_OPERATOR, AT_HOME, NO_PURGE, post_any_channel,
            TAKES(CHANNEL_FIELDS, OPTIONAL("owner", STRING), REASON_FIELD), "ChannelTexts",
            "changes a channel; `owner` gives it away, also a closed one"),
    {0},
};
