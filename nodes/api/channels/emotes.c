/* Emotes of channels. The room lists them; their pictures are in the topic `private`, so that they
 * can be erased. An emote is listed before its picture is stored, and until it is erased: no
 * failure leaves a picture that nobody can find. The steps are about the emote req->id. */
#include <stdio.h>
#include <string.h>

#include "media/image/emote.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/channels/conversion.h"
#include "nodes/api/channels/picture_reply.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/moderation/staff.h"
#include "views/chat/record.h"
#include "views/chat/room.h"
#include "views/text.h"

#define TIER_MAX 3

static void picture_name(const struct api_request *req, char out[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(out, PRIVATE_NAME_MAX + 1, "%.25s.%.21s", req->name, req->id);
}

/* --- Adding --- */

static void check_listed(struct api_request *req)
{
    if (req->verdict != VERDICT_OK) {
        api_error(req, 409, verdict_name(req->verdict), "a channel can have %d emotes",
                  CHAT_EMOTES_MAX);
    }
}

static void list_emote(struct api_request *req)
{
    const struct conversion *c = req->state;
    Weir__ChatEmote m = WEIR__CHAT_EMOTE__INIT;
    m.name = req->id;
    m.tier = c->purpose;
    API_STEPS(req, check_listed);
    api_old_submit(req, "emote", VIEW_CHAT, req->name, &m.base, ACCEPT_ANY);
}

static void store_picture(struct api_request *req)
{
    const struct conversion *c = req->state;
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateEmote m = WEIR__PRIVATE_EMOTE__INIT;
    picture_name(req, name);
    m.webp = c->result;
    api_old_submit(req, "emote", VIEW_PRIVATE, name, &m.base, 0);
}

static void check_change(struct api_request *req)
{
    char name[NAME_LEN_MAX + 1];
    api_name_parse(req->id, name);
    (void)snprintf(req->id, sizeof(req->id), "%s", name);
    if (api_find_channel(req, NULL) && !text_is_word(name, 2, CHAT_EMOTE_NAME_MAX)) {
        api_field_error(req, "name", 400, "name",
                        "the name of an emote has 2 to %d letters, digits or _",
                        CHAT_EMOTE_NAME_MAX);
    }
    (void)api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_6);
    (void)api_require_rules(req, VIEW_CHAT, req->name, VIEW_RULES_6);
    api_prepare(req, 200, json_pack("{s:s}", "name", name));
}

/* The second listing gives pages a new version, now that the picture exists. */
static void put_emote(struct api_request *req)
{
    static const struct conversion_kind kind = {
        CHILD_EMOTE, EMOTE_RESULT_MAX,
        "an emote has up to 200 frames and is at most four times as long as wide",
        "expected a JPEG, PNG, GIF or still WebP picture of up to 4096 by 4096 pixels"};
    uint64_t tier = api_query_number(req, "tier", 0);
    check_change(req);
    API_STEPS(req, list_emote, store_picture, list_emote);
    conversion_start(req, &kind);
    if (!req->answered) {
        ((struct conversion *)req->state)->purpose = (uint32_t)tier;
    }
}

/* --- Removing --- */

static void erase_picture(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    picture_name(req, name);
    api_old_erase_private(req, PRIVATE_BODY(EMOTE), name);
}

static void unlist_emote(struct api_request *req)
{
    Weir__ChatEmote m = WEIR__CHAT_EMOTE__INIT;
    m.name = req->id;
    m.removed = true;
    api_old_submit(req, "emote", VIEW_CHAT, req->name, &m.base, 0);
}

static void record_removal(struct api_request *req)
{
    staff_record(req, "remove_emote", "", req->name, req->id);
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
static void remove_if_present(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    picture_name(req, name);
    if (is_listed(req) || api_private(req, PRIVATE_BODY(EMOTE), name) != NULL) {
        API_STEPS(req, erase_picture, unlist_emote);
    }
}

static void delete_emote(struct api_request *req)
{
    check_change(req);
    API_STEPS(req, record_removal, remove_if_present);
    api_old_catch_up(req, VIEW_CHAT, req->name); /* another home may just have listed it */
}

void channel_erase_emotes(struct api_request *req)
{
    Weir__ChatPolicy *policy = NULL;
    if (!api_check(req, chat_policy(req->views, req->name, &policy), "emotes")) {
        return;
    }
    for (size_t i = 0; i < policy->n_entries; i++) {
        if (policy->entries[i]->body_case == CHAT_BODY(EMOTE)) {
            (void)snprintf(req->id, sizeof(req->id), "%s", policy->entries[i]->emote->name);
            API_STEPS(req, erase_picture, unlist_emote, channel_erase_emotes);
            break;
        }
    }
    weir__chat_policy__free_unpacked(policy, NULL);
}

static void get_emote(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    picture_name(req, name);
    picture_reply(req, "image/webp", PRIVATE_BODY(EMOTE), name);
}

const struct endpoint api_emotes[] = {
    API_ROW("GET", "/api/channels/NAME/emotes/ID", API_ANYONE, AT_HOME, CACHED_FILE, get_emote,
            NULL, "image/webp", "the emote ID as WebP", .cache_by = "v", .takes_video_link = true),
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
