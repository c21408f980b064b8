/* Channels, their texts and their stream keys. */
#include "nodes/api/channels/channels.h"

#include <string.h>

#include "nodes/api/accounts/reserved.h"
#include "nodes/api/list.h"
#include "nodes/api/site.h"
#include "views/ledger/ledger.h"

static json_t *channel_json(const struct account_channel *ch)
{
    json_t *tags = json_array();
    for (uint32_t i = 0; i < ch->n_tags; i++) {
        json_array_append_new(tags, json_string(ch->tags[i]));
    }
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:o, s:s, s:I}", "name", ch->name, "owner",
                     ch->owner, "title", ch->title, "category", ch->category, "language",
                     ch->language, "tags", tags, "description", ch->description, "created_ms",
                     (json_int_t)ch->created_ms);
}

static void reply_malformed(struct api_request *req)
{
    api_error(req, 400, "malformed",
              "a title has up to 140 characters, a category %d bytes, a language %d, a "
              "description %d, and each of up to %d tags %d",
              ACCOUNT_CATEGORY_MAX, ACCOUNT_LANGUAGE_MAX, ACCOUNT_DESCRIPTION_MAX, ACCOUNT_TAGS_MAX,
              ACCOUNT_TAG_MAX);
}

/* --- Creating --- */

static void reply_created(struct api_request *req)
{
    struct account_channel ch;
    if (req->verdict == VERDICT_MALFORMED) {
        reply_malformed(req);
    } else if (!api_find_channel(req, &ch)) {
        return;
    } else if (strcmp(ch.owner, req->user.name) !=
               0) { /* else EXISTS means that it was sent twice */
        api_rejected(req, "channel");
    } else {
        api_reply(req, 201, channel_json(&ch));
    }
}

/* Users create channels for themselves, and not under another user's name. */
static void check_ownership(struct api_request *req, const char *name, const char *owner)
{
    const char *self = req->who.user;
    struct account_user namesake;
    if (req->who.role == ACCOUNT_OPERATOR) {
        return;
    }
    if (strcmp(owner, self) != 0) {
        api_error(req, 403, "forbidden", "%s belongs to somebody else", owner);
    } else if (strcmp(name, self) != 0 && accounts_user(req->views, name, &namesake) == 0) {
        api_error(req, 403, "forbidden", "%s belongs to somebody else", name);
    }
}

static void post_channels(struct api_request *req)
{
    const char *self = req->who.user[0] != '\0' ? req->who.user : NULL;
    struct account_channel ch;
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    m.name = message_text(api_text(req, "name", self));
    m.owner = message_text(api_text(req, "owner", self));
    m.title = message_text(api_text(req, "title", ""));
    int rc = accounts_channel(req->views, m.name, &ch);
    if (!name_valid(m.name)) {
        api_error(req, 400, "malformed", "name: 2 to 25 of a-z, 0-9 and _ were expected");
    } else if (rc == 0) {
        api_error(req, 409, "exists", "there is a channel %s already", m.name);
    } else if (rc != WEIR_ENOTFOUND) {
        (void)api_check(req, rc, "channel");
    } else if (api_name_is_reserved(m.name)) {
        api_error(req, 400, "reserved", "/%s is an address of this site; choose another name",
                  m.name);
    }
    check_ownership(req, m.name, m.owner);
    if (api_check(req, accounts_user(req->views, m.owner, &req->user), "owner")) {
        api_name_parse(m.name, req->name);
        API_STEPS(req, reply_created);
        api_submit(req, "channel", VIEW_ACCOUNTS, m.name, &m.base,
                   ACCEPT(EXISTS) | ACCEPT(MALFORMED));
    }
}

/* --- Changing --- */

/* The fold checks the same, and the characters of a title. */
static void check_lengths(struct api_request *req, const Weir__ChannelUpdate *m)
{
    if (strlen(m->category) > ACCOUNT_CATEGORY_MAX) {
        api_error(req, 400, "malformed", "category: at most %d bytes", ACCOUNT_CATEGORY_MAX);
    }
    if (strlen(m->description) > ACCOUNT_DESCRIPTION_MAX) {
        api_error(req, 400, "malformed", "description: at most %d bytes", ACCOUNT_DESCRIPTION_MAX);
    }
    if (strlen(m->language) > ACCOUNT_LANGUAGE_MAX) {
        api_error(req, 400, "malformed", "language: at most %d characters", ACCOUNT_LANGUAGE_MAX);
    }
    for (size_t i = 0; i < m->n_tags; i++) {
        if (strlen(m->tags[i]) > ACCOUNT_TAG_MAX) {
            api_error(req, 400, "malformed", "tags: at most %d bytes each", ACCOUNT_TAG_MAX);
        }
    }
}

static void reply_changed(struct api_request *req)
{
    struct account_channel ch;
    if (req->verdict == VERDICT_MALFORMED) {
        reply_malformed(req);
    } else if (api_find_channel(req, &ch)) {
        api_reply(req, 200, channel_json(&ch));
    }
}

/* Members missing from the body stay unchanged. */
static void post_channel(struct api_request *req)
{
    struct account_channel ch;
    char *tags[ACCOUNT_TAGS_MAX];
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    if (!api_find_channel(req, &ch)) {
        return;
    }
    m.name = ch.name;
    m.title = message_text(api_text(req, "title", ch.title));
    m.category = message_text(api_text(req, "category", ch.category));
    m.language = message_text(api_text(req, "language", ch.language));
    m.description = message_text(api_text(req, "description", ch.description));
    m.tags = tags;
    for (m.n_tags = 0; m.n_tags < ch.n_tags; m.n_tags++) {
        tags[m.n_tags] = ch.tags[m.n_tags];
    }
    if (api_has(req, "tags")) {
        m.n_tags = api_texts(req, "tags", tags, ACCOUNT_TAGS_MAX);
    }
    check_lengths(req, &m);
    API_STEPS(req, reply_changed);
    api_submit(req, "channel", VIEW_ACCOUNTS, ch.name, &m.base, ACCEPT(MALFORMED));
}

void channel_replace_key(struct api_request *req, char ret_key[ACCOUNT_SECRET_MAX])
{
    uint8_t random[ACCOUNT_RANDOM_SIZE], hash[ACCOUNT_HASH_SIZE];
    Weir__StreamKeySet m = WEIR__STREAM_KEY_SET__INIT;
    env_random(req->node->env, random, sizeof(random));
    account_stream_key_make(req->name, random, ret_key, hash);
    m.channel = req->name;
    m.key_hash = (ProtobufCBinaryData){sizeof(hash), hash};
    api_submit(req, "stream key", VIEW_ACCOUNTS, req->name, &m.base, 0);
}

static void post_key(struct api_request *req)
{
    char key[ACCOUNT_SECRET_MAX];
    if (api_find_channel(req, NULL)) {
        channel_replace_key(req, key);
        api_prepare(req, 201,
                    json_pack("{s:s, s:s, s:o}", "channel", req->name, "stream_key", key, "servers",
                              site_ingest_urls(req->node->self)));
    }
}

/* --- Reading --- */

struct owned {
    const char *owner;
    json_t *list;
};

static int add_owned(void *data, const struct account_channel *ch)
{
    const struct owned *o = data;
    if (strcmp(ch->owner, o->owner) == 0 &&
        json_array_append_new(o->list, json_string(ch->name)) != 0) {
        return WEIR_ENOMEM;
    }
    return 0;
}

void channels_owned(struct api_request *req, json_t *list)
{
    struct owned owned = {req->user.name, list};
    (void)api_check(req, accounts_channels(req->views, add_owned, &owned), "channels");
}

static int list_channel(void *data, const struct account_channel *ch)
{
    return api_list_add(data, channel_json(ch), ch->name);
}

static int channels_step(struct api_list *l)
{
    return accounts_channels_after(l->views, l->cursor, list_channel, l);
}

static void get_channels(struct api_request *req)
{
    struct api_list *list = api_list_paged(req, "channels", channels_step);
    if (list != NULL) {
        list->shared = list->limit == 0;
    }
}

/* Public details of a channel. */
static void get_channel(struct api_request *req)
{
    struct account_channel ch;
    uint64_t subscribers = 0, followers = 0;
    if (!api_find_channel(req, &ch)) {
        return;
    }
    int rc = ledger_subs_running(req->views, ch.name, api_now_ms(req), &subscribers);
    int owner_rc = accounts_user(req->views, ch.owner, &req->user);
    (void)accounts_followers(req->views, ch.name, &followers);
    json_t *json = channel_json(&ch);
    (void)json_object_update_new(json, json_pack("{s:s, s:b, s:I, s:I, s:o}", "owner_display_name",
                                                 owner_rc == 0 ? req->user.display_name : ch.owner,
                                                 "closed", owner_rc == WEIR_ENOTFOUND,
                                                 "subscribers", (json_int_t)subscribers,
                                                 "followers", (json_int_t)followers, "settings",
                                                 channel_settings_json(req, ch.name, true)));
    api_reply_query(req, rc, "channel", json);
}

const struct endpoint api_channels[] = {
    API_ROW("GET", "/api/channels", API_ANYONE, get_channels, "limit?, after?", "all channels"),
    API_ROW("GET", "/api/channels/NAME", API_ANYONE, get_channel, "",
            "a channel, with the numbers of its followers and subscribers"),
    API_ROW("POST", "/api/channels", API_USER, post_channels, "name?, title?",
            "creates a channel of the user"),
    API_ROW("POST", "/api/channels/NAME", API_EDITOR, post_channel,
            "title?, category?, language?, tags?, description?", "changes a channel"),
    API_ROW("POST", "/api/channels/NAME/key", API_OWNER, post_key, "",
            "replaces the stream key, which ends a stream with the old one; it is shown only now"),
    API_ROW("POST", "/api/admin/channels", API_OPERATOR, post_channels, "name, owner, title?",
            "creates a channel"),
    API_ROW("POST", "/api/admin/channels/NAME", API_OPERATOR, post_channel,
            "title?, category?, language?, tags?, description?", "changes a channel"),
    API_ROW("POST", "/api/admin/channels/NAME/key", API_OPERATOR, post_key, "",
            "replaces the stream key; it is shown only now"),
    {0},
};
