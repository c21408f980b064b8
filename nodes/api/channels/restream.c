/* A channel's restream targets. Their status comes from the node that receives the stream
 * (nodes/ingest/restream/outputs.h). No answer contains a key. */
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/channels/channels.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/private_test.h"
#include "nodes/site/stream_settings.h"
#include "views/accounts/private.h"
#include "views/lifecycle/lifecycle.h"

static json_t *target_json(const struct stream_target *t)
{
    return JSON_OBJECT(JSON_TEXT("id", t->id),
                       JSON_TAKE("server", json_stringn(t->to.server, t->to.shown_len)),
                       JSON_FLAG("paused", t->paused));
}

/* --- The list --- */

/* Of a target that the ingest node says nothing about. */
static const char *assumed_state(const struct api_request *req,
                                 const struct ingest_figures *figures)
{
    if (lifecycle_live(req->views, req->name) == NULL || figures->rc == CALL_NOT_SERVED) {
        return "offline";
    }
    return figures->rc == 0 ? "connecting" : "unknown";
}

static json_t *status_json(struct api_request *req, const struct ingest_figures *figures,
                           const struct stream_target *t, bool beyond_limit)
{
    const char *problem = beyond_limit ? "limit" : NULL;
    if (t->to.port == 0) {
        problem = "unreadable";
    } else if (problem == NULL && private_test_is_chosen(req->views, req->name)) {
        problem = "private_test";
    }
    bool paused = t->paused || problem != NULL;
    json_t *one = target_json(t);
    one = json_with_fields(
        one, JSON_OBJECT(JSON_TEXT("state", paused ? "paused" : assumed_state(req, figures)),
                         JSON_TEXT_OR_NULL("problem", problem), JSON_INT("sent_bytes", 0),
                         JSON_INT("dropped_frames", 0), JSON_INT("failures", 0)));
    json_t *measured = json_object_get(json_object_get(figures->json, "restream"), t->id);
    if (!paused && measured != NULL) {
        one = json_with_fields(one, json_incref(measured));
    }
    return one;
}

static void reply_targets(struct api_request *req, const struct ingest_figures *figures)
{
    struct stream_target all[CONFIG_TARGETS_MAX];
    int max = (int)req->node->config->restream_targets_max;
    int n = stream_targets_get(req->node, req->name, all);
    json_t *list = json_array();
    for (int i = 0; i < n; i++) {
        list = json_with_element(list, status_json(req, figures, &all[i], i >= max));
    }
    api_reply_query(req, n, "targets",
                    JSON_OBJECT(JSON_TAKE("targets", list), JSON_INT("targets_max", max)));
}

static void get_targets(struct api_request *req)
{
    struct ingest_figures figures;
    if (api_find_channel(req, NULL) && channel_ask_ingest(req, &figures)) {
        reply_targets(req, &figures);
    }
}

/* --- Changes --- */

/* Without a server, the record erases the target. */
static bool put_record(struct api_request *req, const char *id, const Weir__PrivateTarget *m)
{
    char name[2 * PRIVATE_NAME_MAX];
    (void)snprintf(name, sizeof(name), "%s.%s", req->name, id);
    return api_submit(req, "target", VIEW_PRIVATE, name, &m->base, 0);
}

static void store_added(struct api_request *req, const struct stream_target *t)
{
    Weir__PrivateTarget m = WEIR__PRIVATE_TARGET__INIT;
    m.server = api_seal(req, t->to.server, strlen(t->to.server));
    m.key = api_seal(req, t->to.key, strlen(t->to.key));
    m.created_ms = api_now_ms(req);
    if (put_record(req, t->id, &m)) {
        api_reply(req, 200, target_json(t));
    }
}

/* The stream would displace its own encoder. */
static bool is_own_key(struct api_request *req, const char *text)
{
    char key[ACCOUNT_SECRET_MAX];
    struct account_channel channel;
    return str_copy_n(key, sizeof(key), text, strcspn(text, "?/")) &&
           accounts_by_stream_key(req->views, key, &channel) == 0 &&
           strcmp(channel.name, req->name) == 0;
}

static void post_target(struct api_request *req)
{
    const struct config *config = req->node->config;
    struct stream_target t = {0}, all[CONFIG_TARGETS_MAX];
    struct error err = {0};
    if (restream_target_parse(api_text(req, "server"), api_text(req, "key"), &t.to, &err) < 0) {
        api_field_error(req, "server", 400, "target", "%s", err.text);
    }
    int n = stream_targets_get(req->node, req->name, all);
    if (!api_find_channel(req, NULL) || !api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_5) ||
        !api_check(req, n, "targets")) {
        return;
    }
    for (int i = 0; i < n; i++) {
        if (strcmp(all[i].to.server, t.to.server) == 0 && strcmp(all[i].to.key, t.to.key) == 0) {
            api_reply(req, 200, target_json(&all[i])); /* a repeated request */
        }
    }
    if (restream_target_is_private(&t.to) &&
        !restream_target_is_named(&t.to, config->restream_hosts)) {
        api_field_error(req, "server", 400, "private_address",
                        "This server is not on the public Internet. The operator can allow it with "
                        "restream.hosts.");
    } else if (is_own_key(req, t.to.key)) {
        api_field_error(req, "key", 400, "target",
                        "This is the channel's own key. Enter that of the other platform.");
    }
    struct stream_target *added = api_alloc(req, sizeof(*added));
    json_t *ids = api_own_json(req, json_array());
    if (req->answered) {
        return;
    }
    for (int i = 0; i < n; i++) {
        if (json_array_append_new(ids, json_string(all[i].id)) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "targets");
            return;
        }
    }
    *added = t;
    (void)snprintf(added->id, sizeof(added->id), "%08x", (unsigned)env_random_u64(req->node->env));
    if (api_limit_count(req, LIMIT_TARGETS, req->name, added->id, ids,
                        config->restream_targets_max)) {
        store_added(req, added);
    }
}

/* NULL: it was answered. */
static Weir__PrivateTarget *find_target(struct api_request *req)
{
    char name[2 * PRIVATE_NAME_MAX];
    (void)snprintf(name, sizeof(name), "%s.%s", req->name, req->id);
    Weir__PrivateRecord *r = api_private(req, PRIVATE_BODY(TARGET), name);
    (void)api_check(req, r != NULL ? 0 : WEIR_ENOTFOUND, "target");
    return r != NULL ? r->target : NULL;
}

static void put_target(struct api_request *req)
{
    bool paused = api_flag(req, "paused", false);
    Weir__PrivateTarget *m = find_target(req);
    if (m == NULL) {
        return;
    }
    m->paused = paused;
    if (put_record(req, req->id, m)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("paused", paused)));
    }
}

static void delete_target(struct api_request *req)
{
    if (find_target(req) == NULL) {
        return;
    }
    api_start_limit_release(req, LIMIT_TARGETS, req->name, req->id);
    if (put_record(req, req->id, &(Weir__PrivateTarget)WEIR__PRIVATE_TARGET__INIT)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("deleted", true)));
    }
}

bool channel_erase_targets(struct api_request *req)
{
    struct stream_target all[CONFIG_TARGETS_MAX];
    for (;;) {
        int n = stream_targets_get(req->node, req->name, all);
        if (n <= 0) {
            return api_check(req, n, "targets");
        }
        if (!put_record(req, all[0].id, &(Weir__PrivateTarget)WEIR__PRIVATE_TARGET__INIT)) {
            return false;
        }
    }
}

static const struct field target_fields[] = {
    REQUIRED("server", STRING), OPTIONAL("key", STRING), {0}};

const struct endpoint api_restream[] = {
    API_ROW("GET", "/api/channels/NAME/restream", API_OWNER, AT_HOME, UNCACHED, get_targets, NULL,
            "TargetList", "other platforms that get the stream, and their status"),
    API_ROW("POST", "/api/channels/NAME/restream", API_OWNER, AT_HOME, NO_PURGE, post_target,
            target_fields, "Target", "adds a target; its key is never shown again"),
    API_ROW("PUT", "/api/channels/NAME/restream/ID", API_OWNER, AT_HOME, NO_PURGE, put_target,
            TAKES(OPTIONAL("paused", FLAG)), "{id, paused: bool}", "pauses or resumes a target"),
    API_ROW("DELETE", "/api/channels/NAME/restream/ID", API_OWNER, AT_HOME, NO_PURGE, delete_target,
            NULL, "Deleted", "removes a target and erases its key", .pass = true),
    API_ROW("GET", "/api/admin/channels/NAME/restream", API_OPERATOR, AT_HOME, UNCACHED,
            get_targets, NULL, "TargetList", "the restream targets of any channel"),
    API_ROW("POST", "/api/admin/channels/NAME/restream", API_OPERATOR, AT_HOME, NO_PURGE,
            post_target, target_fields, "Target", "adds a target to any channel"),
    API_ROW("DELETE", "/api/admin/channels/NAME/restream/ID", API_OPERATOR, AT_HOME, NO_PURGE,
            delete_target, NULL, "Deleted", "removes a target of any channel"),
    {0},
};
