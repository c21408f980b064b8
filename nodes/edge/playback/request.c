#include "nodes/edge/playback/request.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/admission.h"
#include "base/map.h"
#include "base/metrics.h"
#include "net/json/text.h"
#include "nodes/runtime/role.h"

#define HEADERS "Cache-Control: no-store\r\n" HTTP_OPEN

METRIC_STATIC_ARRAY(
    counter, reports, "weir_player_reports_total",
    "Playback reports of players. Summed: passed on to a node as part of a sum.",
    [PLAYBACK_COUNTED] = "result=\"counted\"", [PLAYBACK_IGNORED] = "result=\"ignored\"",
    [PLAYBACK_LIMITED] = "result=\"limited\"", [PLAYBACK_MALFORMED] = "result=\"malformed\"",
    [PLAYBACK_SUMMED] = "result=\"summed\"");

void playback_count_result(enum playback_result result, int64_t n_reports)
{
    metric_add(reports[result], n_reports);
}

uint32_t playback_address_hash(const char *peer)
{
    bool is_loopback = false;
    uint64_t address = address_key(peer, &is_loopback);
    return map_hash(&address, sizeof(address));
}

/* Takes the reference to `json`, which may be NULL. */
static void respond(struct http_exchange *ex, int status, const char *headers, json_t *json)
{
    char *text = json_to_text(json, JSON_COMPACT);
    json_decref(json);
    struct http_body *body = text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
    http_respond(ex, body != NULL ? status : 503, "application/json", headers, body);
}

static json_t *error_json(const char *code, const char *message)
{
    return json_pack("{s:s, s:s}", "error", code, "message", message);
}

bool playback_request_read(struct http_exchange *ex, struct playback_report *ret_report)
{
    struct error err = {0};
    size_t len = 0;
    const uint8_t *body = http_request_body(ex, &len);
    int rc = playback_report_parse(body, len, ret_report, &err);
    if (rc != 0) {
        const char *code = rc == WEIR_ETOOBIG ? "too_big" : "malformed";
        json_t *object = rc == WEIR_EINVAL ? json_loadb((const char *)body, len, 0, NULL) : NULL;
        json_t *failure = NULL;
        if (!json_is_object(object) || !playback_report_fails(object, 1, &failure)) {
            failure = error_json(code, err.text);
        }
        json_decref(object);
        respond(ex, node_http_status(rc), HEADERS, failure);
        playback_count_result(PLAYBACK_MALFORMED, 1);
    }
    return rc == 0;
}

bool playback_request_charge(struct http_exchange *ex, struct playback_quota *quota,
                             const struct playback_report *report, uint64_t now_ms)
{
    uint32_t address_hash = playback_address_hash(http_peer(ex));
    uint32_t pause_s = playback_quota_charge(quota, address_hash, &report->figures, now_ms);
    if (pause_s > 0) {
        char headers[sizeof(HEADERS) + 32];
        (void)snprintf(headers, sizeof(headers), HEADERS "Retry-After: %u\r\n", pause_s);
        respond(ex, 429, headers, error_json("rate", "enough reports have arrived for now"));
        playback_count_result(PLAYBACK_LIMITED, 1);
    }
    return pause_s == 0;
}

void playback_request_accept(struct http_exchange *ex)
{
    respond(ex, 200, HEADERS, json_object());
}
