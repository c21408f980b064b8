#include "nodes/api/audiences/audience.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "nodes/api/access/access.h"
#include "nodes/api/audiences/audience_reach.h"
#include "nodes/api/budget/budget.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/groups/list_request.h"
#include "nodes/api/groups/of_audience.h"
#include "nodes/api/limits.h"
#include "nodes/api/recordings/bulk.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/admission/guard.h"
#include "views/accounts/draft.h"
#include "views/accounts/standing.h"
#include "views/recording/recording.h"

#define EXPORTED_MAX 10000 /* broadcasts */
#define PASSWORD_MIN 6

/* --- The owner's choice --- */

static json_t *audience_json(struct api_request *req, const struct account_audience *a)
{
    json_t *guests = json_array();
    (void)api_check(req, accounts_guests(req->views, a, api_add_name, guests), "audience");
    return JSON_OBJECT(JSON_TEXT("audience", audience_level_names[a->level]),
                       JSON_INT("tier", a->tier), JSON_FLAG("has_password", a->password_epoch != 0),
                       JSON_TAKE("guests", guests),
                       JSON_TAKE("groups", audience_groups_json(req, &a->groups)));
}

struct export
{
    struct api_request *req;
    json_t *by_broadcast;
    unsigned n_read;
};

static int export_broadcast(void *data, const struct lifecycle_broadcast *b)
{
    struct export *e = data;
    struct account_audience a;
    char id[sizeof("0123456789abcdef")];
    int rc = accounts_broadcast_audience(e->req->views, e->req->name, b->id, b->started_ms, &a);
    if (rc == 0 && a.level != AUDIENCE_PUBLIC) {
        (void)snprintf(id, sizeof(id), "%016" PRIx64, b->id);
        e->by_broadcast = json_with_field(e->by_broadcast, id, audience_json(e->req, &a));
    }
    return rc != 0 ? rc : ++e->n_read == EXPORTED_MAX;
}

json_t *channel_audience_json(struct api_request *req)
{
    struct account_audience of_channel, live;
    if (!api_check(req, accounts_audience(req->views, req->name, &of_channel), "audience") ||
        !api_check(req, accounts_live_audience(req->views, req->name, &live), "audience")) {
        return NULL;
    }
    json_t *json = audience_json(req, &of_channel);
    if (of_channel.has_broadcast_audiences) {
        struct export e = {.req = req, .by_broadcast = json_object()};
        (void)api_check(req, lifecycle_broadcasts(req->views, req->name, export_broadcast, &e),
                        "audience");
        json = json_with_field(json, "live", audience_json(req, &live));
        json = json_with_field(json, "broadcasts", e.by_broadcast);
    }
    return json;
}

static enum audience_target target_of(const char *id)
{
    if (id[0] == '\0') {
        return AUDIENCE_OF_CHANNEL;
    }
    return strcmp(id, "live") == 0 ? AUDIENCE_OF_LIVE : AUDIENCE_OF_RECORDING;
}

/* False: the request was answered. */
static bool find_audience(struct api_request *req, const char *id, struct account_audience *ret)
{
    struct recording r;
    *ret = (struct account_audience){0};
    if (!api_find_channel(req, NULL)) {
        return false;
    }
    if (target_of(id) == AUDIENCE_OF_CHANNEL) {
        return api_check(req, accounts_audience(req->views, req->name, ret), "audience");
    }
    if (target_of(id) == AUDIENCE_OF_LIVE) {
        return api_check(req, accounts_live_audience(req->views, req->name, ret), "audience");
    }
    const uint64_t broadcast = node_id_parse(id);
    int rc = recording_open(req->views, req->name, broadcast, &r);
    recording_close(&r);
    rc = rc == 0 ? watch_broadcast_audience(req->views, req->name, broadcast, ret) : rc;
    return api_check(req, rc, "broadcast");
}

static void reply_audience(struct api_request *req, bool has_split)
{
    struct account_audience a;
    if (!find_audience(req, req->id, &a)) {
        return;
    }
    json_t *json = audience_json(req, &a);
    if (watch_is_protected(req->views, "")) {
        json = json_with_field(json, "private_site", json_true());
    }
    if (has_split) {
        json = json_with_field(json, "split", json_true());
    }
    api_reply(req, 200, json);
}

static void get_audience(struct api_request *req)
{
    reply_audience(req, false);
}

struct change {
    Weir__AudienceSet record;
    char *guests[AUDIENCE_GUESTS_MAX];
    char names[AUDIENCE_GUESTS_MAX][NAME_LEN_MAX + 1];
    uint8_t password[AUDIENCE_SALT_SIZE + AUDIENCE_HASH_SIZE];
};

static int keep_guest(void *data, const char *user)
{
    struct change *c = data;
    if (c->record.n_guests < AUDIENCE_GUESTS_MAX) {
        api_name_parse(user, c->names[c->record.n_guests]);
        c->guests[c->record.n_guests] = c->names[c->record.n_guests];
        c->record.n_guests++;
    }
    return 0;
}

static void read_guests(struct api_request *req, struct change *c,
                        const struct account_audience *old)
{
    if (!api_has(req, "guests")) {
        (void)api_check(req, accounts_guests(req->views, old, keep_guest, c), "guests");
        return;
    }
    const struct user_list *list = user_list_of_guests(req);
    for (size_t i = 0; list != NULL && i < list->n_users; i++) {
        (void)keep_guest(c, list->users[i]);
    }
}

/* The present password keeps its salt, so that it does not count as another audience. */
static void hash_new_password(struct api_request *req, const char *password,
                              const struct account_audience *old, struct change *c)
{
    uint8_t *salt = c->password, *hash = c->password + AUDIENCE_SALT_SIZE;
    memcpy(salt, old->password, AUDIENCE_SALT_SIZE);
    if (old->password_epoch != 0 && audience_hash_password(req, password, salt, hash) &&
        sodium_memcmp(c->password, old->password, sizeof(c->password)) == 0) {
        return;
    }
    randombytes_buf(salt, AUDIENCE_SALT_SIZE);
    (void)audience_hash_password(req, password, salt, hash);
}

static void read_password(struct api_request *req, struct change *c,
                          const struct account_audience *old)
{
    const char *password = api_text(req, "password");
    bool has_one = old->password_epoch != 0;
    if (password[0] == '\0' && has_one && c->record.broadcast != 0 && !audience_is_own(old)) {
        memcpy(c->password, old->password, sizeof(c->password)); /* that of its period */
        c->record.password = (ProtobufCBinaryData){sizeof(c->password), c->password};
    }
    if (password[0] == '\0' && (has_one || c->record.level != AUDIENCE_PASSWORD)) {
        return;
    }
    if (!api_check_limits(req, "password") ||
        !api_check_text(req, "password", api_line(req, password))) {
        return;
    }
    hash_new_password(req, password, old, c);
    c->record.password = (ProtobufCBinaryData){sizeof(c->password), c->password};
}

static void read_broadcast(struct api_request *req, const char *id, Weir__AudienceSet *m)
{
    const struct lifecycle_channel *live = lifecycle_live(req->views, req->name);
    if (target_of(id) != AUDIENCE_OF_RECORDING) {
        return;
    }
    m->broadcast = node_id_parse(id);
    if (live != NULL && live->broadcast.id == m->broadcast) {
        api_error(req, 409, "live", "%s is running; change the audience `live`", id);
    }
}

/* NULL: the request was answered. */
static Weir__AudienceSet *read_choice(struct api_request *req, const char *id,
                                      const struct account_audience *old)
{
    struct change *c = api_alloc(req, sizeof(*c));
    if (c == NULL || !api_require_rules(req, VIEW_ACCOUNTS, req->name, AUDIENCE_RULES)) {
        return NULL;
    }
    weir__audience_set__init(&c->record);
    c->record.channel = req->name;
    c->record.guests = c->guests;
    c->record.level = api_choice(req, "audience");
    c->record.tier = api_number(req, "tier", old->tier);
    read_broadcast(req, id, &c->record);
    read_guests(req, c, old);
    audience_groups_read(req, old, &c->record);
    read_password(req, c, old);
    return req->answered ? NULL : &c->record;
}

static Weir__AudienceSet *read_change(struct api_request *req, const char *id,
                                      struct account_audience *ret_old)
{
    return find_audience(req, id, ret_old) ? read_choice(req, id, ret_old) : NULL;
}

/* Any audience publishes a draft, except the one that 0.4 calls a draft. False: the request was
 * answered. */
static bool read_publication(struct api_request *req, const struct account_audience *old,
                             Weir__AudienceSet *m)
{
    bool publishes = api_flag(req, "publish", false);
    bool is_for_team = m->level == AUDIENCE_INVITED && m->n_guests == 0 && m->n_groups == 0;
    if (!is_for_team || !accounts_is_draft(req->views, req->name, m->broadcast, old)) {
        return !req->answered;
    }
    if (publishes) {
        return api_require_rules(req, VIEW_ACCOUNTS, req->name, DRAFT_RULES);
    }
    m->keeps_draft = views_support(req->views, VIEW_ACCOUNTS, req->name, DRAFT_RULES);
    return !req->answered;
}

/* The guests may have signed up at another node a moment ago. */
static bool catch_up_with_guests_and_broadcasts(struct api_request *req)
{
    return api_catch_up(req, VIEW_ACCOUNTS, NULL) && api_catch_up(req, VIEW_LIFECYCLE, req->name);
}

static void put_audience(struct api_request *req)
{
    struct account_audience old;
    bool has_split = false;
    if (!catch_up_with_guests_and_broadcasts(req)) {
        return;
    }
    Weir__AudienceSet *record = read_change(req, req->id, &old);
    if (record == NULL || (req->id[0] != '\0' && !read_publication(req, &old, record))) {
        return;
    }
    if (audience_submit(req, target_of(req->id), &old, record, &has_split)) {
        reply_audience(req, has_split);
    }
}

static void post_preview(struct api_request *req)
{
    struct account_audience old;
    if (!api_within_budget(req) || !catch_up_with_guests_and_broadcasts(req)) {
        return;
    }
    const char *id = api_text(req, "broadcast");
    Weir__AudienceSet *record = read_change(req, id, &old);
    if (record != NULL) {
        audience_preview(req, target_of(id), &old, record);
    }
}

/* --- Many recordings --- */

static void change_item(struct api_request *req, struct bulk_item *item, const void *model)
{
    Weir__AudienceSet m = *(const Weir__AudienceSet *)model;
    struct lifecycle_broadcast b;
    struct account_audience old;
    if (!bulk_find_ended(req, item, &b)) {
        return;
    }
    m.broadcast = item->id;
    item->result = accounts_broadcast_audience(req->views, req->name, b.id, b.started_ms, &old);
    if (item->result == 0 && read_publication(req, &old, &m)) {
        api_start_submit_noted(req, VIEW_ACCOUNTS, req->name, &m.base, &item->result);
    }
}

/* All get exactly this audience, so none keeps its former guests, groups or tier. */
static void put_bulk_audience(struct api_request *req)
{
    const struct account_audience none = {.tier = 1};
    if (!catch_up_with_guests_and_broadcasts(req)) {
        return;
    }
    struct bulk *bulk = bulk_read(req);
    Weir__AudienceSet *model = read_choice(req, "", &none);
    (void)api_flag(req, "publish", false);
    if (bulk == NULL || model == NULL || req->answered || !bulk_limit(req, bulk)) {
        return;
    }
    if (model->n_guests > 0 &&
        !budget_charge_text(req, bulk->n * weir__audience_set__get_packed_size(model))) {
        return;
    }
    bulk_run(req, bulk, change_item, model);
}

/* --- The whole site --- */

static void get_site_audience(struct api_request *req)
{
    struct account_audience a;
    int rc = accounts_audience(req->views, "", &a);
    api_reply_query(req, rc, "site",
                    JSON_OBJECT(JSON_FLAG("private", audience_is_protected(a.level))));
}

static void put_site_audience(struct api_request *req)
{
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.level = api_flag(req, "private", true) ? AUDIENCE_USERS : AUDIENCE_PUBLIC;
    m.tier = 1;
    if (api_require_rules(req, VIEW_ACCOUNTS, AUDIENCE_SITE_KEY, AUDIENCE_RULES) &&
        api_submit(req, "site", VIEW_ACCOUNTS, AUDIENCE_SITE_KEY, &m.base, 0)) {
        get_site_audience(req);
    }
}

static const char *const channel_reaches[] = {[APPLIES_TO_NEW] = "new", [APPLIES_TO_ALL] = "all"};
static const char *const live_reaches[] = {
    [APPLIES_TO_NEW] = "new",
    [APPLIES_TO_ALL] = "all",
    [APPLIES_TO_STREAM] = "stream",
    [APPLIES_TO_SAME] = "same",
};

#define AUDIENCE_FIELDS                                                                            \
    REQUIRED("audience", STRING, ONE_IN(audience_level_names), .ignores_case = true,               \
             .code = "bad_request"),                                                               \
        OPTIONAL("tier", INTEGER, .min = 1, .max = AUDIENCE_TIER_MAX, .code = "bad_request"),      \
        OPTIONAL("password", STRING, .min = PASSWORD_MIN, .max = AUDIENCE_PASSWORD_MAX,            \
                 .code = "bad_request", DEFERRED),                                                 \
        OPTIONAL("guests", STRINGS, .items_max = AUDIENCE_GUESTS_MAX), AUDIENCE_GROUPS_FIELD
#define CHANNEL_CHANGE                                                                             \
    TAKES(AUDIENCE_FIELDS, OPTIONAL("applies_to", STRING, ONE_IN(channel_reaches)),                \
          OPTIONAL("with_events", FLAG))
#define BROADCAST_CHANGE                                                                           \
    TAKES(AUDIENCE_FIELDS, OPTIONAL("running", FLAG), OPTIONAL("publish", FLAG),                   \
          OPTIONAL("applies_to", STRING, ONE_IN(live_reaches)), OPTIONAL("with_events", FLAG))

const struct endpoint api_audience[] = {
    API_ROW("GET", "/api/channels/NAME/audience", API_OWNER, AT_HOME, UNCACHED, get_audience, NULL,
            "AudienceSettings", "who may watch the channel", .catch_up = WITH_ACCOUNTS),
    API_ROW("PUT", "/api/channels/NAME/audience", API_OWNER, AT_HOME, NO_PURGE, put_audience,
            CHANNEL_CHANGE, "AudienceSettings", "changes who may watch the channel",
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("GET", "/api/channels/NAME/audience/ID", API_OWNER, AT_HOME, UNCACHED, get_audience,
            NULL, "AudienceSettings",
            "who may watch that broadcast; with `live`, the running one and the next ones",
            .catch_up = WITH_ACCOUNTS),
    API_ROW("PUT", "/api/channels/NAME/audience/ID", API_OWNER, AT_HOME, NO_PURGE, put_audience,
            BROADCAST_CHANGE, "AudienceSettings", "changes who may watch a broadcast, or `live`",
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("PUT", "/api/channels/NAME/bulk/audience", API_OWNER, AT_HOME, NO_PURGE,
            put_bulk_audience, TAKES(BULK_FIELD, AUDIENCE_FIELDS, OPTIONAL("publish", FLAG)),
            "BulkResult", "gives up to 200 recordings this audience",
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("POST", "/api/channels/NAME/audience-preview", API_OWNER, AT_HOME, NO_PURGE,
            post_preview, TAKES(AUDIENCE_FIELDS, OPTIONAL("broadcast", STRING)), "AudiencePreview",
            "what a change of the audience would do; `broadcast` limits it to that ID"),
    API_ROW("GET", "/api/admin/channels/NAME/audience", API_OPERATOR, AT_HOME, UNCACHED,
            get_audience, NULL, "AudienceSettings", "who may watch a channel",
            .catch_up = WITH_ACCOUNTS),
    API_ROW("PUT", "/api/admin/channels/NAME/audience", API_OPERATOR, AT_HOME, NO_PURGE,
            put_audience, CHANNEL_CHANGE, "AudienceSettings", "changes who may watch any channel"),
    API_ROW("GET", "/api/admin/channels/NAME/audience/ID", API_OPERATOR, AT_HOME, UNCACHED,
            get_audience, NULL, "AudienceSettings", "who may watch a broadcast, or `live`",
            .catch_up = WITH_ACCOUNTS),
    API_ROW("PUT", "/api/admin/channels/NAME/audience/ID", API_OPERATOR, AT_HOME, NO_PURGE,
            put_audience, BROADCAST_CHANGE, "AudienceSettings",
            "changes who may watch any broadcast, or `live`"),
    API_ROW("GET", "/api/admin/audience", API_OPERATOR, AT_ANY, UNCACHED, get_site_audience, NULL,
            "SiteAudience", "whether the site is `private`"),
    API_ROW("PUT", "/api/admin/audience", API_OPERATOR, AT_ANY, NO_PURGE, put_site_audience,
            TAKES(REQUIRED("private", FLAG, .code = "bad_request")), "SiteAudience",
            "makes every channel and list need a log-in, or ends that"),
    {0},
};
