/* POST /internal/api/STEP?QUERY has the other fields as JSON. The response is the step's own. */
#include <stdlib.h>
#include <string.h>

#include "net/json/text.h"
#include "nodes/runtime/calls/table.h"
#include "nodes/runtime/legacy/routes.h"
#include "proto/calls/api.pb-c.h"
#include "proto/messages.h"

#define TARGET_MAX 8192

void legacy_step_write_request(const void *request, struct legacy_request *out)
{
    const Weir__ApiStepRequest *m = request;
    bytes_printf(&out->target, "%s%s", m->step, m->query);
    legacy_put_json(&out->body,
                    json_pack("{s:i, s:s, s:s, s:I, s:b, s:s, s:i, s:o*}", "partition",
                              (int)(m->partition % m->topic_partitions), "name", m->name, "user",
                              m->user, "created_ms", (json_int_t)m->created_ms, "reused", m->reused,
                              "who", m->who, "role", (int)m->role, "body",
                              json_loads(m->body, 0, NULL)));
}

/* Packed messages that follow each other are merged. */
int legacy_step_read_request(struct http_exchange *ex, struct bytes *packed)
{
    Weir__ApiStepRequest m = WEIR__API_STEP_REQUEST__INIT;
    char target[TARGET_MAX];
    size_t len = 0;
    if (http_target(ex, target, sizeof(target)) < 0) {
        return WEIR_EPROTO;
    }
    const uint8_t *text = http_request_body(ex, &len);
    json_t *fields = json_loadb((const char *)text, len, 0, NULL);
    m.step = message_text(http_path(ex) + strlen(LEGACY_STEPS_PATH));
    m.query = target + strcspn(target, "?");
    m.body = json_to_text(json_object_get(fields, "body"), JSON_COMPACT);
    m.topic_partitions = CALL_ANY_HOME;
    message_pack(packed, &m.base);
    free(m.body);
    (void)json_object_del(fields, "body");
    return legacy_pack_json(m.base.descriptor, fields, packed);
}

int legacy_step_write_reply(const void *reply, struct bytes *body)
{
    const Weir__ApiStepReply *m = reply;
    bytes_put(body, m->json.data, m->json.len);
    return (int)m->status;
}

int legacy_step_read_reply(int status, const struct http_body *body, struct bytes *packed)
{
    Weir__ApiStepReply m = WEIR__API_STEP_REPLY__INIT;
    if (status == 421 || status == 503 || body->len == 0 || body->data[0] != '{') {
        return status < 300 ? WEIR_EPROTO : call_error_of(status);
    }
    m.status = (uint32_t)status;
    m.json = (ProtobufCBinaryData){.len = body->len, .data = body->data};
    message_pack(packed, &m.base);
    return 0;
}
