/* A channel's restream targets. Their status comes from the node that receives the stream
 * (nodes/ingest/restream/outputs.h). No answer contains a key. */
#include <stdlib.h>
#include <string.h>

#include "nodes/api/channels/settings.h"
#include "nodes/api/cluster/ask.h"
#include "views/accounts/private.h"
#include "views/lifecycle/lifecycle.h"

static json_t *target_json(const struct stream_target *t)
{
    return json_pack("{s:s, s:s#, s:b}", "id", t->id, "server", t->to.server, (int)t->to.shown_len,
                     "paused", t->paused);
}

/* --- The list --- */

struct listing {
    struct api_call call; /* its `ex` is NULL once the client has disconnected */
    struct nodes_ask ask;
};

/* `running`: statuses by id, may be NULL; `otherwise`: the state of a target without one. */
static void reply_list(const struct api_call *call, const json_t *running, const char *otherwise)
{
    struct stream_target all[CONFIG_TARGETS_MAX];
    int max = (int)call->api->node->config->restream_targets_max;
    int n = stream_targets_get(call->api->node, call->name, all);
    if (n < 0) {
        api_failed(call->ex, n, "targets");
        return;
    }
    json_t *list = json_array();
    for (int i = 0; i < n; i++) {
        const char *problem = all[i].to.port == 0 ? "unreadable" : i >= max ? "limit" : NULL;
        bool paused = all[i].paused || problem != NULL;
        json_t *one = target_json(&all[i]);
        (void)json_object_update_new(one, json_pack("{s:s, s:s?, s:i, s:i, s:i}", "state",
                                                    paused ? "paused" : otherwise, "problem",
                                                    problem, "sent_bytes", 0, "dropped_frames", 0,
                                                    "failures", 0));
        (void)json_object_update(one, paused ? NULL : json_object_get(running, all[i].id));
        (void)json_array_append_new(list, one);
    }
    api_reply(call->ex, 200, json_pack("{s:o, s:i}", "targets", list, "targets_max", max));
}

static void on_abort(void *data, struct http_exchange *ex)
{
    struct listing *l = data;
    (void)ex;
    l->call.ex = NULL;
}

static void on_status(struct nodes_ask *ask, int status, struct http_body *body)
{
    struct listing *l = ask->data;
    json_t *health =
        status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    reply_list(&l->call, json_object_get(health, "restream"),
               status == 200   ? "connecting"
               : status == 404 ? "offline"
                               : "unknown");
    json_decref(health);
    free(l);
}

static void get_targets(const struct api_call *call)
{
    const struct node *node = call->api->node;
    char path[64];
    if (!settings_channel_exists(call)) {
        return;
    }
    const struct lifecycle_channel *live = lifecycle_live(node->views, call->name);
    const struct config_node *at =
        live != NULL ? config_node_by_name(node->config, live->session_node) : NULL;
    struct listing *l = at != NULL ? calloc(1, sizeof(*l)) : NULL;
    (void)snprintf(path, sizeof(path), "/internal/health?channel=%s", call->name);
    if (l == NULL || nodes_ask(call->api, at, path, &l->ask, on_status) != 0) {
        free(l);
        reply_list(call, NULL, live != NULL ? "unknown" : "offline");
        return;
    }
    l->call = *call;
    l->ask.data = l;
    http_on_abort(call->ex, on_abort, l);
}

/* --- Changes --- */

struct target_record {
    Weir__PrivateRecord record;
    Weir__PrivateTarget target;
    char name[2 * PRIVATE_NAME_MAX];
};

/* As it is, the record erases the target. */
static void record_init(struct target_record *r, const char *channel, const char *id)
{
    *r = (struct target_record){WEIR__PRIVATE_RECORD__INIT, WEIR__PRIVATE_TARGET__INIT, ""};
    (void)snprintf(r->name, sizeof(r->name), "%s.%s", channel, id);
    r->record.name = r->name;
    r->record.body_case = WEIR__PRIVATE_RECORD__BODY_TARGET;
    r->record.target = &r->target;
}

static void store(const struct api_call *call, const struct stream_target *t)
{
    struct target_record r;
    struct bytes sealed;
    bytes_init(&sealed, API_RECORD_MAX);
    seal_put(&call->api->seal, t->to.server, strlen(t->to.server), &sealed);
    size_t key_at = sealed.len;
    seal_put(&call->api->seal, t->to.key, strlen(t->to.key), &sealed);
    if (bytes_error(&sealed) != 0) {
        api_failed(call->ex, bytes_error(&sealed), "target");
    } else {
        record_init(&r, call->name, t->id);
        r.target.server = (ProtobufCBinaryData){key_at, sealed.data};
        r.target.key = (ProtobufCBinaryData){sealed.len - key_at, sealed.data + key_at};
        r.target.created_ms = t->created_ms;
        settings_submit(call, &r.record, target_json(t));
    }
    bytes_close(&sealed);
}

/* The stream would displace its own encoder. */
static bool is_own_key(const struct api_call *call, const char *text)
{
    char key[ACCOUNT_SECRET_MAX];
    struct account_channel channel;
    (void)snprintf(key, sizeof(key), "%.*s", (int)strcspn(text, "?/"), text);
    return accounts_by_stream_key(call->api->node->views, key, &channel) == 0 &&
           strcmp(channel.name, call->name) == 0;
}

static void add_target(const struct api_call *call, struct stream_target *t)
{
    const struct node *node = call->api->node;
    struct stream_target all[CONFIG_TARGETS_MAX];
    int n = stream_targets_get(node, call->name, all);
    for (int i = 0; i < n; i++) {
        if (strcmp(all[i].to.server, t->to.server) == 0 && strcmp(all[i].to.key, t->to.key) == 0) {
            api_reply(call->ex, 200, target_json(&all[i])); /* a repeated request */
            return;
        }
    }
    if (n < 0) {
        api_failed(call->ex, n, "targets");
    } else if (restream_target_is_private(&t->to) &&
               !restream_target_is_named(&t->to, node->config->restream_hosts)) {
        api_error(call->ex, 400, "private_address",
                  "This server is not on the public Internet. The operator can allow it with "
                  "restream.hosts.");
    } else if (is_own_key(call, t->to.key)) {
        api_error(call->ex, 400, "target",
                  "This is the channel's own key. Enter that of the other platform.");
    } else if (n >= (int)node->config->restream_targets_max) {
        api_error(call->ex, 409, "targets_max", "A channel may have %u targets here.",
                  node->config->restream_targets_max);
    } else {
        (void)snprintf(t->id, sizeof(t->id), "%08x", (unsigned)env_random_u64(node->env));
        t->created_ms = env_wall_ms(node->env);
        store(call, t);
    }
}

static void post_target(const struct api_call *call)
{
    const char *server = NULL, *key = NULL;
    struct stream_target t = {0};
    struct error err = {0};
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, "server", NULL, &server) &&
        api_string(call->ex, body, "key", "", &key)) {
        if (restream_target_parse(server, key, &t.to, &err) < 0) {
            api_error(call->ex, 400, "target", "%s", err.text);
        } else {
            add_target(call, &t);
        }
    }
    json_decref(body);
}

static void change_target(const struct api_call *call, bool erase, bool paused)
{
    struct target_record empty;
    Weir__PrivateRecord *r = NULL;
    record_init(&empty, call->name, call->id);
    int rc = private_get(call->api->node->views, empty.record.body_case, empty.name, &r);
    if (rc != 0) {
        api_failed(call->ex, rc, "target");
        return;
    }
    r->target->paused = paused;
    settings_submit(
        call, erase ? &empty.record : r,
        json_pack("{s:s, s:b}", "id", call->id, erase ? "deleted" : "paused", erase || paused));
    weir__private_record__free_unpacked(r, NULL);
}

static void put_target(const struct api_call *call)
{
    bool paused = false;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_bool(call->ex, body, "paused", &paused)) {
        change_target(call, false, paused);
    }
    json_decref(body);
}

static void delete_target(const struct api_call *call)
{
    change_target(call, true, false);
}

int restream_erase_one(struct api *api, const char *channel, api_record_cb cb, void *data)
{
    struct stream_target all[CONFIG_TARGETS_MAX];
    struct target_record empty;
    int n = stream_targets_get(api->node, channel, all);
    if (n <= 0) {
        return n < 0 ? n : 1;
    }
    record_init(&empty, channel, all[0].id);
    return api_record_private(api, &empty.record, cb, data);
}

const struct api_endpoint api_restream[] = {
    {"GET", "/api/channels/NAME/restream", API_OWNER, get_targets, "",
     "other platforms that get the stream, and their status"},
    {"POST", "/api/channels/NAME/restream", API_OWNER, post_target, "server, key?",
     "adds a target; its key is never shown again"},
    {"PUT", "/api/channels/NAME/restream/ID", API_OWNER, put_target, "paused?",
     "pauses or resumes a target"},
    {"DELETE", "/api/channels/NAME/restream/ID", API_OWNER, delete_target, "",
     "removes a target and erases its key"},
    {"GET", "/api/admin/channels/NAME/restream", API_OPERATOR, get_targets, "",
     "the restream targets of any channel"},
    {"POST", "/api/admin/channels/NAME/restream", API_OPERATOR, post_target, "server, key?",
     "adds a target to any channel"},
    {"DELETE", "/api/admin/channels/NAME/restream/ID", API_OPERATOR, delete_target, "",
     "removes a target of any channel"},
    {0},
};
