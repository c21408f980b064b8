#include "nodes/api/channels/emotes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "media/image/emote.h"
#include "nodes/api/channels/conversion.h"
#include "views/accounts/private.h"
#include "views/chat/room.h"
#include "views/text.h"

struct emote {
    const char *channel, *name;
};

static void picture_name(struct emote e, char out[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(out, PRIVATE_NAME_MAX + 1, "%.25s.%.21s", e.channel, e.name);
}

static int picture_get(struct api *api, struct emote e, Weir__PrivateRecord **ret_record)
{
    char name[PRIVATE_NAME_MAX + 1];
    picture_name(e, name);
    return private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_EMOTE, name, ret_record);
}

/* No bytes: erases it. */
static int picture_put(struct api *api, struct emote e, ProtobufCBinaryData webp, api_record_cb cb,
                       void *data)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateEmote m = WEIR__PRIVATE_EMOTE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    picture_name(e, name);
    m.webp = webp;
    r.name = name;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_EMOTE;
    r.emote = &m;
    return api_record_private(api, &r, cb, data);
}

/* `tier` -1: removes it from the list. */
static int list_put(struct api *api, struct emote e, int tier, api_record_cb cb, void *data)
{
    struct chat_draft d;
    chat_draft(&d, e.channel, CHAT_BODY(EMOTE));
    d.emote.name = message_text(e.name);
    d.emote.removed = tier < 0;
    d.emote.tier = tier < 0 ? 0 : (uint32_t)tier;
    return api_record(api, VIEW_CHAT, e.channel, &d.record.base, cb, data);
}

int emotes_erase_one(struct api *api, const char *channel, api_record_cb cb, void *data)
{
    Weir__ChatPolicy *policy = NULL;
    Weir__PrivateRecord *picture = NULL;
    int rc = chat_policy(api->node->views, channel, &policy);
    rc = rc == 0 ? 1 : rc;
    for (size_t i = 0; rc == 1 && i < policy->n_entries; i++) {
        if (policy->entries[i]->body_case == CHAT_BODY(EMOTE)) {
            const struct emote e = {channel, policy->entries[i]->emote->name};
            rc = picture_get(api, e, &picture);
            rc = rc == 0                ? picture_put(api, e, (ProtobufCBinaryData){0}, cb, data)
                 : rc == WEIR_ENOTFOUND ? list_put(api, e, -1, cb, data)
                                        : rc;
        }
    }
    weir__private_record__free_unpacked(picture, NULL);
    weir__chat_policy__free_unpacked(policy, NULL);
    return rc;
}

/* --- Changes --- */

/* The last step also gives pages a new version, now that the picture exists. */
enum step { RESERVE, STORE, LIST, DONE };
struct change {
    struct api_request *req; /* the emote's name is in `user` */
    enum step step;
    size_t n; /* 0: it is removed */
    uint8_t webp[];
};

static void change_next(void *data, int status, enum verdict verdict)
{
    struct change *c = data;
    struct api_request *req = c->req;
    const struct emote e = {req->channel, req->user};
    if (status == 0 && verdict == VERDICT_OK && c->step != DONE) {
        status =
            c->step++ == STORE
                ? picture_put(req->api, e, (ProtobufCBinaryData){c->n, c->webp}, change_next, c)
                : list_put(req->api, e, c->n > 0 ? (int)req->tier : -1, change_next, c);
        if (status == 0) {
            return;
        }
    }
    if (status != 0) {
        api_failed(req->ex, status, "emote");
    } else if (verdict != VERDICT_OK) {
        api_error(req->ex, 409, verdict_name(verdict), "a channel can have %d emotes",
                  CHAT_EMOTES_MAX);
    } else {
        api_reply(req->ex, 200, json_pack("{s:s}", "name", e.name));
    }
    free(c);
    api_request_free(req);
}

static void change(struct api_request *req, const uint8_t *data, size_t n)
{
    struct change *c = malloc(sizeof(*c) + n);
    if (c == NULL) {
        api_failed(req->ex, WEIR_ENOMEM, "emote");
        api_request_free(req);
        return;
    }
    *c = (struct change){req, n > 0 ? RESERVE : STORE, n};
    memcpy(c->webp, data, n);
    change_next(c, 0, VERDICT_OK);
}

/* False: it was answered. */
static bool may_change(const struct api_call *call, char ret_name[NAME_LEN_MAX + 1])
{
    struct views *views = call->api->node->views;
    struct account_channel channel;
    int rc = accounts_channel(views, call->name, &channel);
    api_name_take(call->id, ret_name);
    if (rc != 0) {
        api_failed(call->ex, rc, "channel");
    } else if (!text_is_word(ret_name, 2, CHAT_EMOTE_NAME_MAX)) {
        api_error(call->ex, 400, "name", "the name of an emote has 2 to %d letters, digits or _",
                  CHAT_EMOTE_NAME_MAX);
    } else if (!private_at_level(views, VIEW_RULES_6) ||
               views_rules(views, VIEW_CHAT, chat_partition(views, call->name)) < VIEW_RULES_6) {
        api_error(call->ex, 503, "unavailable", "some nodes still run an older version");
    } else {
        return true;
    }
    return false;
}

static void put_emote(const struct api_call *call)
{
    static const struct conversion_kind kind = {
        "emote", EMOTE_RESULT_MAX,
        "an emote has up to 200 frames and is at most four times as long as wide",
        "expected a JPEG, PNG, GIF or still WebP picture of up to 4096 by 4096 pixels", change};
    char name[NAME_LEN_MAX + 1];
    uint64_t tier = 0;
    if (http_query(call->ex, "tier") != NULL &&
        http_query_number(call->ex, "tier", 10, 3, &tier) != 0) {
        api_error(call->ex, 400, "tier", "tier must be 0 (everyone) to 3");
        return;
    }
    struct api_request *req = may_change(call, name) ? conversion_start(call, &kind) : NULL;
    if (req != NULL) {
        memcpy(req->channel, call->name, sizeof(req->channel));
        memcpy(req->user, name, sizeof(name));
        req->tier = (uint32_t)tier;
    }
}

static void delete_emote(const struct api_call *call)
{
    char name[NAME_LEN_MAX + 1];
    struct api_request *req = may_change(call, name) ? api_request_new(call->api, call->ex) : NULL;
    if (req != NULL) {
        memcpy(req->channel, call->name, sizeof(req->channel));
        memcpy(req->user, name, sizeof(name));
        api_request_watch(req);
        change(req, (const uint8_t *)"", 0);
    }
}

static void get_emote(const struct api_call *call)
{
    Weir__PrivateRecord *r = NULL;
    int rc = picture_get(call->api, (struct emote){call->name, call->id}, &r);
    conversion_serve(call->ex, rc, "image/webp", rc == 0 ? &r->emote->webp : NULL);
    weir__private_record__free_unpacked(r, NULL);
}

const struct api_endpoint api_emotes[] = {
    {"GET", "/api/channels/NAME/emotes/ID", API_ANYONE, get_emote, "", "the emote ID as WebP"},
    {"PUT", "/api/channels/NAME/emotes/ID", API_OWNER, put_emote, "(picture)",
     "adds or replaces an emote; with ?tier=1 to 3 it is for subscribers"},
    {"DELETE", "/api/channels/NAME/emotes/ID", API_OWNER, delete_emote, "", "removes it"},
    {0},
};
