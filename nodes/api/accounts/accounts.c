/* Users, tokens, channels, stream keys. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/address.h"
#include "nodes/api/endpoint.h"
#include "nodes/api/list.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/ledger/ledger.h"

static const char *const default_scopes[] = {"chat"};

/* protobuf-c's strings are not const; packing only reads them. */
static char *text(const char *s)
{
    return (char *)(uintptr_t)s;
}

static json_t *user_json(const struct account_user *u)
{
    return json_pack("{s:s, s:s, s:I, s:i}", "name", u->name, "display_name", u->display_name,
                     "created_ms", (json_int_t)u->created_ms, "tokens", (int)u->n_tokens);
}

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

/* --- Users --- */

static void user_created(struct api_request *req, enum verdict verdict)
{
    struct account_user u;
    int rc = accounts_user(req->api->node->views, req->user, &u);
    json_t *requested = api_take_answer(req);
    /* EXISTS although the name was free: the log client sent the record twice, or a concurrent
     * request came first. With the same display name the request has succeeded. */
    bool same = rc == 0 && strcmp(json_string_value(requested), u.display_name) == 0;
    json_decref(requested);
    if (rc == 0 && (verdict == VERDICT_OK || (verdict == VERDICT_EXISTS && same))) {
        api_reply(req->ex, 201, user_json(&u));
    } else if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "user");
    } else {
        api_failed(req->ex, rc, "user");
    }
}

static void user_submit(struct api *api, struct http_exchange *ex, const char *name,
                        const char *display_name)
{
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    m.name = text(name);
    m.display_name = text(display_name);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    r.user_create = &m;
    req->answer = json_string(display_name);
    (void)snprintf(req->user, sizeof(req->user), "%s", name);
    api_submit(req, VIEW_ACCOUNTS, name, &r.base, user_created);
}

static void post_users(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct account_user u;
    const char *name = NULL, *display_name = NULL;
    json_t *body = api_body(ex);
    if (body == NULL) {
        return;
    }
    if (api_string(ex, body, "name", NULL, &name) &&
        api_string(ex, body, "display_name", name, &display_name)) {
        int rc = accounts_user(api->node->views, name, &u);
        if (!name_valid(name)) {
            api_error(ex, 400, "malformed", "name: 2 to 25 of a-z, 0-9 and _ were expected");
        } else if (rc == 0) {
            api_error(ex, 409, "exists", "there is a user %s already", name);
        } else if (rc != WEIR_ENOTFOUND) {
            api_failed(ex, rc, "user");
        } else if (strcasecmp(name, display_name) != 0) {
            api_error(ex, 400, "malformed", "display_name: it may only differ in capitals");
        } else {
            user_submit(api, ex, name, display_name);
        }
    }
    json_decref(body);
}

static int list_user(void *data, const struct account_user *u)
{
    return api_list_add(data, user_json(u), u->name);
}

static int users_step(struct api_list *l)
{
    return accounts_users_after(api_list_views(l), l->cursor, list_user, l);
}

static void get_users(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct api_list list = {.what = "users", .bracket = '[', .step = users_step};
    if (api_list_page(&list, ex)) {
        api_list_start(api, &list, ex);
    }
}

/* --- Tokens --- */

static void token_issued(struct api_request *req, enum verdict verdict)
{
    /* A token is random: an existing one is this one, sent twice. */
    if (verdict == VERDICT_OK || verdict == VERDICT_EXISTS) {
        api_reply(req->ex, 201, api_take_answer(req));
    } else {
        api_rejected(req->ex, verdict, "token");
    }
}

#define DAY_MS 86400000

struct wish {
    const char *user, *name, *scopes[ACCOUNT_SCOPES_MAX];
    size_t n_scopes;
    uint32_t days;
};

static void token_submit(struct api *api, struct http_exchange *ex, const struct wish *w)
{
    char token[ACCOUNT_SECRET_MAX];
    uint8_t random[ACCOUNT_RANDOM_SIZE], hash[ACCOUNT_HASH_SIZE];
    char *list[ACCOUNT_SCOPES_MAX];
    Weir__TokenIssue m = WEIR__TOKEN_ISSUE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    env_random(api->node->env, random, sizeof(random));
    account_token_make(w->user, random, token, hash);
    for (size_t i = 0; i < w->n_scopes; i++) {
        list[i] = text(w->scopes[i]);
    }
    m.user = text(w->user);
    m.name = text(w->name);
    m.token_hash.data = hash;
    m.token_hash.len = sizeof(hash);
    m.scopes = list;
    m.n_scopes = w->n_scopes;
    m.expires_ms = w->days == 0 ? 0 : env_wall_ms(api->node->env) + (int64_t)w->days * DAY_MS;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_TOKEN_ISSUE;
    r.token_issue = &m;
    char id[ACCOUNT_TOKEN_ID_SIZE];
    account_token_id(hash, id);
    req->answer = json_pack("{s:s, s:s, s:s}", "user", w->user, "token", token, "id", id);
    api_submit(req, VIEW_ACCOUNTS, w->user, &r.base, token_issued);
}

/* False: it was answered. */
static bool scopes_of(struct http_exchange *ex, json_t *body,
                      const char *scopes[ACCOUNT_SCOPES_MAX], size_t *ret_n)
{
    json_t *list = json_object_get(body, "scopes");
    if (list == NULL || json_is_null(list)) {
        *ret_n = sizeof(default_scopes) / sizeof(default_scopes[0]);
        memcpy(scopes, default_scopes, sizeof(default_scopes));
        return true;
    }
    *ret_n = json_array_size(list);
    bool good = json_is_array(list) && *ret_n <= ACCOUNT_SCOPES_MAX;
    for (size_t i = 0; good && i < *ret_n; i++) {
        scopes[i] = json_string_value(json_array_get(list, i));
        good = scopes[i] != NULL;
    }
    if (!good) {
        api_error(ex, 400, "malformed", "scopes: a list of at most %d strings was expected",
                  ACCOUNT_SCOPES_MAX);
    }
    return good;
}

/* Programs with the cluster secret may invent scopes of their own. */
static bool scopes_good(const struct wish *w)
{
    static const char *const known[] = {"chat", "channel", "account", "admin"};
    size_t n = 0;
    for (size_t i = 0; i < w->n_scopes; i++) {
        for (size_t k = 0; k < sizeof(known) / sizeof(known[0]); k++) {
            n += strcmp(w->scopes[i], known[k]) == 0;
        }
    }
    return n > 0 && n == w->n_scopes;
}

static void post_token(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct account_user u;
    struct wish w = {.user = call->name};
    int rc = accounts_user(api->node->views, w.user, &u);
    if (rc != 0) {
        api_failed(ex, rc, "user");
        return;
    }
    uint32_t partition = views_partition(api->node->views, VIEW_ACCOUNTS, w.user);
    json_t *body = api_body(ex);
    if (body != NULL && scopes_of(ex, body, w.scopes, &w.n_scopes) &&
        api_uint(ex, body, "days", 0, &w.days) && api_string(ex, body, "name", "", &w.name)) {
        if (call->who.user[0] != '\0' && !scopes_good(&w)) {
            api_error(ex, 400, "scopes",
                      "scopes: some of chat, channel, account and admin were "
                      "expected");
        } else if (w.days > 0 &&
                   views_rules(api->node->views, VIEW_ACCOUNTS, partition) < VIEW_RULES_2) {
            api_error(ex, 503, "unavailable",
                      "days: tokens can expire only when all nodes run this version");
        } else {
            token_submit(api, ex, &w);
        }
    }
    json_decref(body);
}

/* For a program of the user. Only a log-in can do this: a token can't make stronger ones. */
static void post_own_token(const struct api_call *call)
{
    struct api_call own = *call;
    memcpy(own.name, call->who.user, sizeof(own.name));
    if (!call->who.session) {
        api_error(call->ex, 403, "forbidden", "log in to create tokens");
        return;
    }
    post_token(&own);
}

/* --- Channels --- */

static void channel_changed(struct api_request *req, enum verdict verdict)
{
    struct account_channel ch;
    int rc = accounts_channel(req->api->node->views, req->channel, &ch);
    bool same = rc == 0 && req->user[0] != '\0' && strcmp(ch.owner, req->user) == 0;
    if (rc == 0 && (verdict == VERDICT_OK || (verdict == VERDICT_EXISTS && same))) {
        api_reply(req->ex, req->user[0] != '\0' ? 201 : 200, channel_json(&ch));
    } else if (verdict == VERDICT_MALFORMED) {
        api_error(req->ex, 400, "malformed",
                  "a title has up to 140 characters, a category %d bytes, a language %d, a "
                  "description %d, and each of up to %d tags %d",
                  ACCOUNT_CATEGORY_MAX, ACCOUNT_LANGUAGE_MAX, ACCOUNT_DESCRIPTION_MAX,
                  ACCOUNT_TAGS_MAX, ACCOUNT_TAG_MAX);
    } else if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "channel");
    } else {
        api_failed(req->ex, rc, "channel");
    }
}

static void channel_submit(struct api *api, struct http_exchange *ex, const char *name,
                           const char *owner, const char *title)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    m.name = text(name);
    m.owner = text(owner);
    m.title = text(title);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE;
    r.channel_create = &m;
    (void)snprintf(req->channel, sizeof(req->channel), "%s", name);
    (void)snprintf(req->user, sizeof(req->user), "%s", owner);
    api_submit(req, VIEW_ACCOUNTS, name, &r.base, channel_changed);
}

static void post_channels(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct account_channel ch;
    struct account_user u;
    const char *name = NULL, *owner = NULL, *title = NULL;
    json_t *body = api_body(ex);
    if (body == NULL) {
        return;
    }
    const char *self = call->who.user;
    if (api_string(ex, body, "name", self[0] != '\0' ? self : NULL, &name) &&
        api_string(ex, body, "owner", self[0] != '\0' ? self : NULL, &owner) &&
        api_string(ex, body, "title", "", &title)) {
        int rc = accounts_channel(api->node->views, name, &ch);
        int owner_rc = accounts_user(api->node->views, owner, &u);
        if (!name_valid(name)) {
            api_error(ex, 400, "malformed", "name: 2 to 25 of a-z, 0-9 and _ were expected");
        } else if (rc == 0) {
            api_error(ex, 409, "exists", "there is a channel %s already", name);
        } else if (rc != WEIR_ENOTFOUND) {
            api_failed(ex, rc, "channel");
        } else if (api_name_is_reserved(name)) {
            api_error(ex, 400, "reserved", "/%s is an address of this site; choose another name",
                      name);
        } else if (self[0] != '\0' && call->who.role != ACCOUNT_OPERATOR &&
                   (strcmp(owner, self) != 0 ||
                    (strcmp(name, self) != 0 && accounts_user(api->node->views, name, &u) == 0))) {
            api_error(ex, 403, "forbidden", "%s belongs to somebody else",
                      strcmp(owner, self) != 0 ? owner : name);
        } else if (owner_rc != 0) {
            api_failed(ex, owner_rc, "owner");
        } else {
            channel_submit(api, ex, name, owner, title);
        }
    }
    json_decref(body);
}

static int list_channel(void *data, const struct account_channel *ch)
{
    return api_list_add(data, channel_json(ch), ch->name);
}

static int channels_step(struct api_list *l)
{
    return accounts_channels_after(api_list_views(l), l->cursor, list_channel, l);
}

static void get_channels(const struct api_call *call)
{
    struct api_list list = {.what = "channels", .bracket = '[', .step = channels_step};
    if (!api_list_page(&list, call->ex)) {
        return;
    }
    if (list.limit != 0) {
        api_list_start(call->api, &list, call->ex);
    } else {
        api_list_start_shared(call->api, &list, call->ex);
    }
}

/* --- One channel --- */

static void key_set(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_OK) {
        api_reply(req->ex, 201, api_take_answer(req));
    } else {
        api_rejected(req->ex, verdict, "stream key");
    }
}

json_t *api_ingest_urls(const struct config_node *self)
{
    json_t *list = json_array();
    if (self->rtmps.port != 0) {
        json_array_append_new(list, json_sprintf("rtmps://%s/live",
                                                 ADDRESS_TEXT(self->rtmps.host, self->rtmps.port)));
    }
    json_array_append_new(
        list, json_sprintf("rtmp://%s/live", ADDRESS_TEXT(self->rtmp.host, self->rtmp.port)));
    return list;
}

static void key_submit(struct api *api, struct http_exchange *ex, const char *channel)
{
    char key[ACCOUNT_SECRET_MAX];
    uint8_t random[ACCOUNT_RANDOM_SIZE], hash[ACCOUNT_HASH_SIZE];
    Weir__StreamKeySet m = WEIR__STREAM_KEY_SET__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    env_random(api->node->env, random, sizeof(random));
    account_stream_key_make(channel, random, key, hash);
    m.channel = text(channel);
    m.key_hash.data = hash;
    m.key_hash.len = sizeof(hash);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_STREAM_KEY_SET;
    r.stream_key_set = &m;
    req->answer = json_pack("{s:s, s:s, s:o}", "channel", channel, "stream_key", key, "servers",
                            api_ingest_urls(api->node->self));
    api_submit(req, VIEW_ACCOUNTS, channel, &r.base, key_set);
}

/* False: it was answered. */
static bool tags_of(struct http_exchange *ex, json_t *body, const struct account_channel *ch,
                    char *tags[ACCOUNT_TAGS_MAX], size_t *ret_n)
{
    json_t *list = json_object_get(body, "tags");
    bool given = list != NULL && !json_is_null(list);
    *ret_n = given ? json_array_size(list) : ch->n_tags;
    bool good = *ret_n <= ACCOUNT_TAGS_MAX && (!given || json_is_array(list));
    for (size_t i = 0; good && i < *ret_n; i++) {
        tags[i] = text(given ? json_string_value(json_array_get(list, i)) : ch->tags[i]);
        good = tags[i] != NULL;
    }
    if (!good) {
        api_error(ex, 400, "malformed", "tags: a list of at most %d strings was expected",
                  ACCOUNT_TAGS_MAX);
    }
    return good;
}

/* What is too long; NULL: nothing here. The fold checks the same, and the characters of a title. */
static const char *too_long(const Weir__ChannelUpdate *m)
{
    bool tag = false;
    for (size_t i = 0; i < m->n_tags; i++) {
        tag = tag || strlen(m->tags[i]) > ACCOUNT_TAG_MAX;
    }
    return strlen(m->category) > ACCOUNT_CATEGORY_MAX         ? "category: at most 64 bytes"
           : strlen(m->description) > ACCOUNT_DESCRIPTION_MAX ? "description: at most 1000 bytes"
           : strlen(m->language) > ACCOUNT_LANGUAGE_MAX       ? "language: at most 16 characters"
           : tag                                              ? "tags: at most 25 bytes each"
                                                              : NULL;
}

/* Members missing from the body stay unchanged. */
static void update_submit(struct api *api, struct http_exchange *ex,
                          const struct account_channel *ch, json_t *body)
{
    const char *title = NULL, *category = NULL, *language = NULL, *description = NULL;
    char *tags[ACCOUNT_TAGS_MAX];
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    if (!api_string(ex, body, "title", ch->title, &title) ||
        !api_string(ex, body, "category", ch->category, &category) ||
        !api_string(ex, body, "language", ch->language, &language) ||
        !api_string(ex, body, "description", ch->description, &description) ||
        !tags_of(ex, body, ch, tags, &m.n_tags)) {
        return;
    }
    m.name = text(ch->name);
    m.title = text(title);
    m.category = text(category);
    m.language = text(language);
    m.description = text(description);
    m.tags = tags;
    const char *problem = too_long(&m);
    if (problem != NULL) {
        api_error(ex, 400, "malformed", "%s", problem);
        return;
    }
    struct api_request *req = api_request_new(api, ex);
    if (req == NULL) {
        return;
    }
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE;
    r.channel_update = &m;
    (void)snprintf(req->channel, sizeof(req->channel), "%s", ch->name);
    api_submit(req, VIEW_ACCOUNTS, ch->name, &r.base, channel_changed);
}

static void post_channel(const struct api_call *call)
{
    struct account_channel ch;
    int rc = accounts_channel(call->api->node->views, call->name, &ch);
    json_t *body = rc == 0 ? api_body(call->ex) : NULL;
    if (rc != 0) {
        api_failed(call->ex, rc, "channel");
    } else if (body != NULL) {
        update_submit(call->api, call->ex, &ch, body);
    }
    json_decref(body);
}

static void post_key(const struct api_call *call)
{
    struct account_channel ch;
    int rc = accounts_channel(call->api->node->views, call->name, &ch);
    if (rc != 0) {
        api_failed(call->ex, rc, "channel");
    } else {
        key_submit(call->api, call->ex, call->name);
    }
}

/* Public details of a channel. */
static void get_channel(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    struct account_channel ch;
    struct account_user owner;
    const char *name = call->name;
    uint64_t subscribers = 0, followers = 0;
    int rc = accounts_channel(api->node->views, name, &ch);
    if (rc == 0) {
        rc = ledger_subs_running(api->node->views, name, env_wall_ms(api->node->env), &subscribers);
    }
    if (rc != 0) {
        api_failed(ex, rc, "channel");
        return;
    }
    rc = accounts_user(api->node->views, ch.owner, &owner);
    json_t *json = channel_json(&ch);
    json_object_set_new(json, "owner_display_name",
                        json_string(rc == 0 ? owner.display_name : ch.owner));
    json_object_set_new(json, "closed", json_boolean(rc == WEIR_ENOTFOUND)); /* its owner is gone */
    json_object_set_new(json, "subscribers", json_integer((json_int_t)subscribers));
    (void)accounts_followers(api->node->views, name, &followers);
    json_object_set_new(json, "followers", json_integer((json_int_t)followers));
    api_reply(ex, 200, json);
}

const struct api_endpoint api_accounts[] = {
    {"GET", "/api/channels", API_ANYONE, get_channels, "limit?, after?", "all channels"},
    {"GET", "/api/channels/NAME", API_ANYONE, get_channel, "",
     "a channel, with the numbers of its followers and subscribers"},
    {"POST", "/api/me/tokens", API_USER, post_own_token, "name?, scopes?, days?",
     "a token for a program, with the scopes chat, channel, account or admin"},
    {"POST", "/api/channels", API_USER, post_channels, "name?, title?",
     "creates a channel of the user"},
    {"POST", "/api/channels/NAME", API_EDITOR, post_channel,
     "title?, category?, language?, tags?, description?", "changes a channel"},
    {"POST", "/api/channels/NAME/key", API_OWNER, post_key, "",
     "replaces the stream key, which ends a stream with the old one; it is shown only now"},
    {"GET", "/api/admin/users", API_OPERATOR, get_users, "limit?, after?", "all users"},
    {"POST", "/api/admin/users", API_OPERATOR, post_users, "name, display_name?", "creates a user"},
    {"POST", "/api/admin/users/NAME/tokens", API_OPERATOR, post_token, "name?, scopes?, days?",
     "issues a token; it is shown only now"},
    {"POST", "/api/admin/channels", API_OPERATOR, post_channels, "name, owner, title?",
     "creates a channel"},
    {"POST", "/api/admin/channels/NAME", API_OPERATOR, post_channel,
     "title?, category?, language?, tags?, description?", "changes a channel"},
    {"POST", "/api/admin/channels/NAME/key", API_OPERATOR, post_key, "",
     "replaces the stream key; it is shown only now"},
    {0},
};
