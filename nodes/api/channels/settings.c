/* A channel's qualities, languages and placeholder, and the addresses for its encoders. */
#include "nodes/api/channels/settings.h"

#include <string.h>

#include "base/address.h"
#include "views/accounts/private.h"

bool settings_channel_exists(const struct api_call *call)
{
    struct account_channel channel;
    int rc = accounts_channel(call->api->node->views, call->name, &channel);
    if (rc != 0) {
        api_failed(call->ex, rc, "channel");
    }
    return rc == 0;
}

static void on_stored(struct api_request *req, enum verdict verdict)
{
    if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "setting");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
}

void settings_submit(const struct api_call *call, const Weir__PrivateRecord *record, json_t *answer)
{
    char key[PRIVATE_KEY_MAX];
    struct api_request *req = NULL;
    if (!stream_settings_ready(call->api->node)) {
        api_error(call->ex, 503, "unavailable",
                  "stream settings work once all nodes run this version; try again then");
    } else if (settings_channel_exists(call)) {
        req = api_request_new(call->api, call->ex);
    }
    if (req == NULL) {
        json_decref(answer);
        return;
    }
    req->answer = answer;
    private_key(record, key);
    api_submit(req, VIEW_PRIVATE, key, &record->base, on_stored);
}

/* Another node if there is one, so that the backup encoder survives this one. */
static json_t *backup_url(const struct node *node)
{
    const struct config_node *at = node->self;
    for (uint32_t i = 0; i < node->config->n_nodes && at == node->self; i++) {
        at = node->config->nodes[i].standing == CONFIG_NODE_IN ? &node->config->nodes[i] : at;
    }
    const struct config_address *a = at->rtmps.port != 0 ? &at->rtmps : &at->rtmp;
    return json_sprintf("%s://%s/backup", a == &at->rtmps ? "rtmps" : "rtmp",
                        ADDRESS_TEXT(a->host, a->port));
}

static json_t *srt_json(const struct node *node)
{
    const struct config_address *at = &node->self->srt;
    if (at->port == 0) {
        return json_null();
    }
    return json_pack("{s:s+, s:s}", "server", "srt://", ADDRESS_TEXT(at->host, at->port),
                     "passphrase", node->config->srt_passphrase);
}

static void get_settings(const struct api_call *call)
{
    const struct node *node = call->api->node;
    struct stream_settings s;
    char cluster[CONFIG_LADDER_MAX];
    if (!settings_channel_exists(call)) {
        return;
    }
    stream_settings_get(node, call->name, &s);
    config_cluster_ladder(node->config, cluster);
    struct config_languages languages = stream_languages(node, call->name);
    api_reply(call->ex, 200,
              json_pack("{s:s, s:s, s:s, s:b, s:i, s:o, s:o}", "languages", languages.text,
                        "ladder", s.ladder, "cluster_ladder", cluster, "placeholder", s.placeholder,
                        "grace_ms", (int)node->config->media_grace_ms, "backup_server",
                        backup_url(node), "srt", srt_json(node)));
}

static void set_ladder(const struct api_call *call, const char *text)
{
    char names[CONFIG_LADDER_MAX], cluster[CONFIG_LADDER_MAX];
    struct error err = {0};
    Weir__PrivateLadder m = WEIR__PRIVATE_LADDER__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    m.names = names;
    m.by_operator = call->who.user[0] == '\0' || call->who.role == ACCOUNT_OPERATOR;
    r.name = message_text(call->name);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_LADDER;
    r.ladder = &m;
    config_cluster_ladder(call->api->node->config, cluster);
    if (config_ladder_parse(text, names, &err) < 0) {
        api_error(call->ex, 400, "malformed", "ladder: %s", err.text);
    } else if (!m.by_operator && !config_ladder_limit(names, cluster)) {
        api_error(call->ex, 403, "forbidden",
                  "ladder: this cluster offers %s; only an operator can set other qualities",
                  cluster);
    } else {
        settings_submit(call, &r, json_pack("{s:s}", "ladder", names));
    }
}

static void set_languages(const struct api_call *call, const char *text)
{
    struct config_languages languages;
    struct error err = {0};
    Weir__PrivateLanguages m = WEIR__PRIVATE_LANGUAGES__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    if (config_languages_parse(text, &languages, &err) < 0) {
        api_error(call->ex, 400, "malformed", "languages: %s", err.text);
        return;
    }
    m.tags = languages.text;
    r.name = message_text(call->name);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_LANGUAGES;
    r.languages = &m;
    settings_submit(call, &r, json_pack("{s:s}", "languages", m.tags));
}

static void put_text(const struct api_call *call, const char *member,
                     void (*set)(const struct api_call *call, const char *text))
{
    const char *text = NULL;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_string(call->ex, body, member, NULL, &text)) {
        set(call, text);
    }
    json_decref(body);
}

static void put_ladder(const struct api_call *call)
{
    put_text(call, "ladder", set_ladder);
}

static void put_languages(const struct api_call *call)
{
    put_text(call, "languages", set_languages);
}

static void put_placeholder(const struct api_call *call)
{
    Weir__PrivatePlaceholder m = WEIR__PRIVATE_PLACEHOLDER__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    bool enabled = false;
    json_t *body = api_body(call->ex);
    if (body != NULL && api_bool(call->ex, body, "placeholder", &enabled)) {
        m.enabled = enabled;
        r.name = message_text(call->name);
        r.body_case = WEIR__PRIVATE_RECORD__BODY_PLACEHOLDER;
        r.placeholder = &m;
        settings_submit(call, &r, json_pack("{s:b}", "placeholder", enabled));
    }
    json_decref(body);
}

const struct api_endpoint api_settings[] = {
    {"GET", "/api/channels/NAME/stream-settings", API_OWNER, get_settings, "",
     "qualities, placeholder, and the addresses for SRT and a backup encoder"},
    {"PUT", "/api/channels/NAME/ladder", API_OWNER, put_ladder, "ladder",
     "chooses among the cluster's qualities; empty: all of them"},
    {"PUT", "/api/channels/NAME/languages", API_OWNER, put_languages, "languages",
     "names the languages of the audio tracks"},
    {"PUT", "/api/channels/NAME/placeholder", API_OWNER, put_placeholder, "placeholder?",
     "shows a picture while the encoder is disconnected"},
    {"GET", "/api/admin/channels/NAME/stream-settings", API_OPERATOR, get_settings, "",
     "the stream settings of any channel"},
    {"PUT", "/api/admin/channels/NAME/ladder", API_OPERATOR, put_ladder, "ladder",
     "sets any qualities; empty: the cluster's"},
    {"PUT", "/api/admin/channels/NAME/languages", API_OPERATOR, put_languages, "languages",
     "names the languages of any channel"},
    {"PUT", "/api/admin/channels/NAME/placeholder", API_OPERATOR, put_placeholder, "placeholder?",
     "switches the placeholder of any channel"},
    {0},
};
