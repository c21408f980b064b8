/* Emotes of channels. The room lists them; their pictures are in the topic `private`, so that they
 * can be erased. An emote is listed before its picture is stored, and until it is erased: no
 * failure leaves a picture that nobody can find. req->id is the emote. */
#include <stdio.h>
#include <string.h>

#include "media/image/emote.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/api/pictures/picture_reply.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/alerts/keys.h"
#include "views/chat/record.h"
#include "views/chat/room.h"
#include "views/text.h"

#define TIER_MAX 3

static void picture_name(const struct api_request *req, char out[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(out, PRIVATE_NAME_MAX + 1, "%.25s.%.21s", req->name, req->id);
}

/* --- Adding --- */

static bool list_emote(struct api_request *req, uint32_t tier)
{
    Weir__ChatEmote m = WEIR__CHAT_EMOTE__INIT;
    m.name = req->id;
    m.tier = tier;
    if (api_submit(req, "emote", VIEW_CHAT, req->name, &m.base, ACCEPT_ANY) &&
        req->verdict != VERDICT_OK) {
        api_error(req, 409, verdict_name(req->verdict), "a channel can have %d emotes",
                  CHAT_EMOTES_MAX);
    }
    return !req->answered;
}

static bool store_picture(struct api_request *req, ProtobufCBinaryData webp)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateEmote m = WEIR__PRIVATE_EMOTE__INIT;
    picture_name(req, name);
    m.webp = webp;
    return api_submit(req, "emote", VIEW_PRIVATE, name, &m.base, 0);
}

/* Puts req->id in lower case. */
static bool check_change(struct api_request *req)
{
    char name[NAME_LEN_MAX + 1];
    api_name_parse(req->id, name);
    (void)snprintf(req->id, sizeof(req->id), "%s", name);
    if (api_find_channel(req, NULL) && !text_is_word(name, 2, CHAT_EMOTE_NAME_MAX)) {
        api_field_error(req, "name", 400, "name",
                        "the name of an emote has 2 to %d letters, digits or _",
                        CHAT_EMOTE_NAME_MAX);
    }
    return api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_6) &&
           api_require_rules(req, VIEW_CHAT, req->name, VIEW_RULES_6);
}

static void reply_name(struct api_request *req)
{
    api_reply(req, 200, JSON_OBJECT(JSON_TEXT("name", req->id)));
}

/* The second listing gives pages a new version, now that the picture exists. */
static void put_emote(struct api_request *req)
{
    static const struct conversion_kind kind = {
        CHILD_EMOTE, EMOTE_RESULT_MAX,
        "an emote has up to 200 frames and is at most four times as long as wide",
        "expected a JPEG, PNG, GIF or still WebP picture of up to 4096 by 4096 pixels"};
    const uint32_t tier = (uint32_t)api_query_number(req, "tier", 0);
    ProtobufCBinaryData webp;
    if (!check_change(req) || !conversion_run(req, &kind, &webp)) {
        return;
    }
    if (list_emote(req, tier) && store_picture(req, webp) && list_emote(req, tier)) {
        reply_name(req);
    }
}

/* --- Removing --- */

static bool remove_emote(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__ChatEmote m = WEIR__CHAT_EMOTE__INIT;
    picture_name(req, name);
    m.name = req->id;
    m.removed = true;
    return api_erase_private(req, PRIVATE_BODY(EMOTE), name) &&
           api_submit(req, "emote", VIEW_CHAT, req->name, &m.base, 0);
}

static bool is_listed(struct api_request *req)
{
    Weir__ChatPolicy *policy = NULL;
    bool is_found = false;
    if (!api_check(req, chat_policy(req->views, req->name, &policy), "emotes")) {
        return false;
    }
    for (size_t i = 0; i < policy->n_entries && !is_found; i++) {
        is_found = policy->entries[i]->body_case == CHAT_BODY(EMOTE) &&
                   strcmp(policy->entries[i]->emote->name, req->id) == 0;
    }
    weir__chat_policy__free_unpacked(policy, NULL);
    return is_found;
}

/* Every front node folds an erasure, and purges its relays. */
static bool remove_if_present(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    picture_name(req, name);
    if (is_listed(req) || api_private(req, PRIVATE_BODY(EMOTE), name) != NULL) {
        return remove_emote(req);
    }
    return !req->answered;
}

static void delete_emote(struct api_request *req)
{
    /* Another home may just have listed it. */
    if (!check_change(req) || !api_catch_up(req, VIEW_CHAT, req->name)) {
        return;
    }
    if (staff_record(req, "remove_emote", "", req->name, req->id) && remove_if_present(req)) {
        reply_name(req);
    }
}

/* Sets req->id. False: there is none, or the request is answered. */
static bool find_first_emote(struct api_request *req)
{
    Weir__ChatPolicy *policy = NULL;
    bool is_found = false;
    if (req->answered || !api_check(req, chat_policy(req->views, req->name, &policy), "emotes")) {
        return false;
    }
    for (size_t i = 0; i < policy->n_entries && !is_found; i++) {
        is_found = policy->entries[i]->body_case == CHAT_BODY(EMOTE);
        if (is_found) {
            (void)snprintf(req->id, sizeof(req->id), "%s", policy->entries[i]->emote->name);
        }
    }
    weir__chat_policy__free_unpacked(policy, NULL);
    return is_found;
}

bool channel_erase_emotes(struct api_request *req)
{
    while (find_first_emote(req)) {
        if (!remove_emote(req)) {
            return false;
        }
    }
    return !req->answered;
}

static void get_emote(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    picture_name(req, name);
    picture_reply(req, "image/webp", PRIVATE_BODY(EMOTE), name);
}

const struct endpoint api_emotes[] = {
    API_ROW("GET", "/api/channels/NAME/emotes/ID", API_ANYONE, AT_HOME, CACHED_FILE, get_emote,
            TAKES(OVERLAY_KEY_FIELD), "image/webp", "the emote ID as WebP", .cache_by = "v",
            .takes_video_link = true),
    API_ROW("PUT", "/api/channels/NAME/emotes/ID", API_OWNER, AT_HOME, PURGES, put_emote,
            TAKES(PICTURE_FILE, OPTIONAL("tier", INTEGER, .max = TIER_MAX, .code = "tier")),
            "{name}", "adds or replaces an emote; with ?tier=1 to 3 it is for subscribers",
            .pass = true, .limit = LIMIT_PICTURES),
    API_ROW("DELETE", "/api/channels/NAME/emotes/ID", API_OWNER, AT_HOME, PURGES, delete_emote,
            NULL, "{name}", "removes an emote", .pass = true, .limit = LIMIT_PICTURE_REMOVALS),
    API_ROW("DELETE", "/api/admin/channels/NAME/emotes/ID", API_STAFF, AT_HOME, PURGES,
            delete_emote, TAKES(REASON_FIELD), "{name}", "removes an emote", .pass = true),
    {0},
};
