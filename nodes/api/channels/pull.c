/* A channel's camera or other source. Its status comes from the home that holds it
 * (nodes/ingest/pull/pulls.h). Answers name only its server. */
#include "nodes/api/channels/pull.h"

#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/encoders/source.h"
#include "proto/calls/api.pb-c.h"

/* False: there is none, or the request was answered. */
static bool find_source(struct api_request *req, struct channel_source *ret_source)
{
    int rc = channel_source_get(req->node, req->name, ret_source);
    return rc != WEIR_ENOTFOUND && api_check(req, rc, "source");
}

json_t *channel_export_source(struct api_request *req)
{
    struct channel_source source;
    return find_source(req, &source) ? json_string(source.address.origin) : json_null();
}

/* --- The status --- */

static bool is_home(void *data, uint32_t node_id)
{
    const struct api_request *req = data;
    return node_is_holder(req->node, homes_partition(req->node->homes, req->name), node_id);
}

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static void on_status(void *data, uint32_t node_id, int rc, const void *reply)
{
    struct api_request *req = data;
    const Weir__PullStatusReply *m = reply;
    const struct config_node *holder = node_with_id(req->node, node_id);
    if (rc == 0 && holder != NULL) {
        char detail[ERROR_TEXT_MAX]; /* it may quote the source */
        utf8_printable(detail, sizeof(detail), m->detail, strlen(m->detail));
        if (json_object_update_new(json_object_get(req->prepared, "source"),
                                   JSON_OBJECT(JSON_TEXT("state", m->state),
                                               JSON_TEXT_OR_NULL("problem", or_null(m->problem)),
                                               JSON_TEXT_OR_NULL("detail", or_null(detail)),
                                               JSON_INT("failures", m->failures),
                                               JSON_TEXT("node", holder->name))) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "source");
        }
    }
}

static void get_source(struct api_request *req)
{
    Weir__PullStatusRequest request = WEIR__PULL_STATUS_REQUEST__INIT;
    struct channel_source s;
    bool enabled = req->node->config->pull_sources_max > 0;
    if (!api_find_channel(req, NULL) || !find_source(req, &s)) {
        api_reply(req, 200, JSON_OBJECT(JSON_FLAG("enabled", enabled), JSON_NONE("source")));
        return;
    }
    api_prepare(
        req, 200,
        JSON_OBJECT(
            JSON_FLAG("enabled", enabled),
            JSON_TAKE("source", JSON_OBJECT(JSON_TEXT("server", s.address.origin),
                                            JSON_FLAG("paused", s.paused),
                                            JSON_TEXT("state", s.paused ? "paused" : "waiting"),
                                            JSON_NONE("problem"), JSON_NONE("detail"),
                                            JSON_INT("failures", 0), JSON_NONE("node")))));
    request.channel = req->name;
    request.changed_ms = s.changed_ms;
    if (!s.paused) {
        api_fanout(req, &request.base,
                   (struct fanout_events){.data = req, .wants = is_home, .each = on_status});
    }
}

/* --- Changes --- */

static ProtobufCBinaryData seal_address(struct api_request *req)
{
    const struct config *config = req->node->config;
    const char *text = api_text(req, "address");
    struct source_address address;
    struct error err = {0};
    if (config->pull_sources_max == 0) {
        api_error(req, 403, "disabled", "This site fetches no sources: pull.sources_max is 0.");
    } else if (!api_is_within_limits(req, "address")) {
        api_refuse(req, "address", "address", "The address is too long.");
    } else if (source_address_parse(text, &address, &err) != 0) {
        api_refuse(req, "address", "address", "%s", err.text);
    } else if (source_address_is_refused(&address, config->pull_hosts)) {
        api_field_error(
            req, "address", 400, "private_address",
            "This address is not on the public Internet. The operator can allow it with "
            "pull.hosts.");
    }
    return api_seal(req, text, strlen(text));
}

/* Each change begins with what other nodes have acknowledged. */
static bool catch_up_with_source(struct api_request *req)
{
    char key[PRIVATE_KEY_MAX];
    private_key(PRIVATE_BODY(PULL), req->name, key);
    return api_catch_up(req, VIEW_PRIVATE, key);
}

static void put_source(struct api_request *req)
{
    Weir__PrivatePull m = WEIR__PRIVATE_PULL__INIT;
    if (!catch_up_with_source(req) || !api_await_rules(req)) {
        return;
    }
    if (!api_find_channel(req, NULL) || !api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_14) ||
        !api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_14)) {
        return;
    }
    const Weir__PrivateRecord *before = api_private(req, PRIVATE_BODY(PULL), req->name);
    if (before != NULL) {
        m = *before->pull;
    }
    if (api_has(req, "address")) {
        m.address = seal_address(req);
    } else if (before == NULL) {
        api_refuse(req, "address", "address", "The channel has no source. Enter an address.");
    }
    m.paused = api_flag(req, "paused", false);
    m.changed_ms = MAX(api_now_ms(req), m.changed_ms + 1);
    if (api_submit(req, "source", VIEW_PRIVATE, req->name, &m.base, 0)) {
        get_source(req);
    }
}

bool channel_erase_source(struct api_request *req)
{
    if (api_private(req, PRIVATE_BODY(PULL), req->name) != NULL) {
        return api_erase_private(req, PRIVATE_BODY(PULL), req->name);
    }
    return !req->answered;
}

static void delete_source(struct api_request *req)
{
    if (catch_up_with_source(req) && channel_erase_source(req)) {
        get_source(req);
    }
}

static const struct field source_fields[] = {
    OPTIONAL("address", STRING, .max = SOURCE_URL_MAX - 1, DEFERRED),
    OPTIONAL("paused", FLAG),
    {0}};

const struct endpoint api_pull[] = {
    API_ROW("GET", "/api/channels/NAME/pull", API_OWNER, AT_HOME, UNCACHED, get_source, NULL,
            "Pull", "the camera or other source that the channel fetches, and its status"),
    API_ROW("PUT", "/api/channels/NAME/pull", API_OWNER, AT_HOME, NO_PURGE, put_source,
            source_fields, "Pull",
            "sets, pauses or resumes the source; only its server is shown again",
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("DELETE", "/api/channels/NAME/pull", API_OWNER, AT_HOME, NO_PURGE, delete_source, NULL,
            "Pull", "removes the source and erases its URL", .pass = true),
    API_ROW("GET", "/api/admin/channels/NAME/pull", API_OPERATOR, AT_HOME, UNCACHED, get_source,
            NULL, "Pull", "the source of any channel"),
    API_ROW("PUT", "/api/admin/channels/NAME/pull", API_OPERATOR, AT_HOME, NO_PURGE, put_source,
            source_fields, "Pull", "sets, pauses or resumes the source of any channel"),
    API_ROW("DELETE", "/api/admin/channels/NAME/pull", API_OPERATOR, AT_HOME, NO_PURGE,
            delete_source, NULL, "Pull", "removes the source of any channel"),
    {0},
};
