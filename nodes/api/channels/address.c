/* A new address for a channel. It is claimed first (views/accounts/addresses.h), and then stored as
 * the one in use. After a failure between the two it leads to the channel, like an earlier one. */
#include <string.h>

#include "nodes/api/accounts/reserved.h"
#include "nodes/api/channels/look.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/channel_look.h"
#include "views/accounts/addresses.h"
#include "views/accounts/standing.h"
#include "views/text.h"

static bool store(struct api_request *req, const char *address)
{
    struct setting_value value = {0};
    struct setting_record record;
    if (strcmp(address, req->name) != 0) {
        text_copy(value.text, sizeof(value.text), address);
    }
    channel_setting_record(&channel_address_setting, req->name, &value, &record);
    return api_submit(req, "address", VIEW_PRIVATE, record.name, &record.body.base, 0);
}

/* --- Changing --- */

static void refuse_taken(struct api_request *req, const char *address)
{
    api_field_error(req, "address", 409, "exists", "the name %s is taken", address);
}

static bool claim_address(struct api_request *req, char *address)
{
    Weir__AddressClaim m = WEIR__ADDRESS_CLAIM__INIT;
    m.address = address;
    m.channel = req->name;
    if (api_submit(req, "address", VIEW_ACCOUNTS, address, &m.base,
                   ACCEPT(DUPLICATE) | ACCEPT(EXISTS)) &&
        req->verdict == VERDICT_EXISTS) {
        refuse_taken(req, address);
    }
    return !req->answered;
}

/* As for a new channel, the name of a user is only for that user. */
static bool is_name_of_another(struct views *views, const char *address, const char *owner)
{
    struct account_channel channel;
    struct account_user user;
    bool is_user = accounts_user(views, address, &user) == 0 ||
                   accounts_user_state(views, address) == ACCOUNT_CLOSED;
    return accounts_channel(views, address, &channel) == 0 ||
           (is_user && strcmp(address, owner) != 0);
}

/* A taken name must not count against the limit. */
static bool claim_if_free(struct api_request *req, char *address)
{
    struct account_channel channel;
    char holder[NAME_LEN_MAX + 1] = "";
    if (!api_catch_up(req, VIEW_ACCOUNTS, address) || !api_find_channel(req, &channel)) {
        return false;
    }
    bool is_claimed = accounts_address(req->views, address, holder) == 0;
    if (strcmp(holder, req->name) == 0) {
        return true;
    }
    if (is_claimed || is_name_of_another(req->views, address, channel.owner)) {
        refuse_taken(req, address);
        return false;
    }
    if (api_name_is_reserved(address)) {
        api_field_error(req, "address", 400, "reserved",
                        "/%s is an address of this site; choose another name", address);
        return false;
    }
    return api_require_rules(req, VIEW_ACCOUNTS, address, ADDRESS_RULES) &&
           api_limit_rate(req, LIMIT_ADDRESSES, req->name, address) && claim_address(req, address);
}

static void put_address(struct api_request *req)
{
    char address[NAME_LEN_MAX + 1] = "";
    if (!api_find_channel(req, NULL)) {
        return;
    }
    api_name_parse(api_text(req, "address"), address);
    if (!name_valid(address)) {
        api_refuse(req, "address", "name", "address: 2 to 25 of a-z, 0-9 and _ were expected");
    }
    if (!api_require_rules(req, VIEW_PRIVATE, "", ADDRESS_RULES)) {
        return;
    }
    if (strcmp(address, req->name) != 0 && !claim_if_free(req, address)) {
        return;
    }
    staff_start_record(req, "set_address", "", req->name, address);
    if (store(req, address)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_TEXT("address", address)));
    }
}

static void get_address(struct api_request *req)
{
    char channel[NAME_LEN_MAX + 1] = "";
    int rc = accounts_address(req->views, req->name, channel);
    if (rc == 0 && accounts_channel_state_of(req->views, channel) == ACCOUNT_SUSPENDED) {
        rc = WEIR_ENOTFOUND;
    }
    api_reply_query(req, rc, "address", JSON_OBJECT(JSON_TEXT("channel", channel)));
}

/* --- The export and the deletion --- */

json_t *channel_export_address(struct api_request *req)
{
    char address[NAME_LEN_MAX + 1];
    channel_address(req->node, req->name, address);
    return json_string(address);
}

bool channel_erase_address(struct api_request *req)
{
    char address[NAME_LEN_MAX + 1];
    channel_address(req->node, req->name, address);
    if (strcmp(address, req->name) != 0) {
        return store(req, req->name);
    }
    return !req->answered;
}

const struct endpoint api_address[] = {
    API_ROW("GET", "/api/addresses/NAME", API_ANYONE, AT_ANY, UNCACHED, get_address, NULL,
            "ChannelName", "the channel whose custom URL is /NAME"),
    API_ROW("PUT", "/api/channels/NAME/address", API_OWNER, AT_HOME, NO_PURGE, put_address,
            TAKES(REQUIRED("address", STRING, .min = 2, .max = NAME_LEN_MAX, DEFERRED)),
            "{channel, address}", "moves the channel's page to /ADDRESS; earlier URLs redirect",
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW(
        "PUT", "/api/admin/channels/NAME/address", API_STAFF, AT_HOME, NO_PURGE, put_address,
        TAKES(REQUIRED("address", STRING, .min = 2, .max = NAME_LEN_MAX, DEFERRED), REASON_FIELD),
        "{channel, address}", "moves the page of any channel"),
    {0},
};
