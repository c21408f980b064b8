#include "nodes/services/stage/messages.h"

#include <string.h>

#include "base/error.h"
#include "views/stage/stage.h"

/* RFC 8839, section 5.4 */
#define ICE_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define UFRAG_MIN      4
#define PASSWORD_MIN   22

static const char *text_of(const json_t *json, const char *name)
{
    return json_string_value(json_object_get(json, name));
}

static bool has_text(const json_t *json, const char *name, const char *wanted)
{
    const char *text = text_of(json, name);
    return text != NULL && strcmp(text, wanted) == 0;
}

static bool read_host(struct stage_message *m)
{
    const json_t *token = json_object_get(m->json, "token");
    m->role = STAGE_AS_HOST;
    m->secret = token == NULL || json_is_null(token) ? "" : json_string_value(token);
    return m->secret != NULL;
}

static bool read_hello(struct stage_message *m)
{
    if (has_text(m->json, "as", "host")) {
        return read_host(m);
    }
    m->secret = text_of(m->json, "key");
    if (has_text(m->json, "as", "speaker")) {
        m->role = STAGE_AS_SPEAKER;
        return m->secret != NULL;
    }
    const json_int_t seat = json_integer_value(json_object_get(m->json, "seat"));
    if (!has_text(m->json, "as", "source") || seat < 1 || seat > STAGE_SEATS) {
        return false;
    }
    m->role = STAGE_AS_SOURCE;
    m->seat = (uint32_t)seat;
    return m->secret != NULL;
}

static bool read_flag(const json_t *json, const char *name, bool *ret_flag)
{
    const json_t *value = json_object_get(json, name);
    *ret_flag = json_is_true(value);
    return json_is_boolean(value);
}

static bool read_status(struct stage_message *m)
{
    return read_flag(m->json, "camera", &m->status.has_camera) &&
           read_flag(m->json, "microphone", &m->status.has_microphone) &&
           read_flag(m->json, "mixes", &m->status.mixes);
}

static bool is_credential(const char *text, size_t len_min)
{
    if (text == NULL) {
        return false;
    }
    const size_t len = strlen(text);
    return len >= len_min && len <= STAGE_CREDENTIAL_MAX && strspn(text, ICE_CHARACTERS) == len;
}

static bool read_pair(struct stage_message *m)
{
    m->pair = text_of(m->json, "pair");
    return m->pair != NULL;
}

static bool read_description(struct stage_message *m)
{
    m->sdp = text_of(m->json, "sdp");
    m->ufrag = text_of(m->json, "ufrag");
    m->password = text_of(m->json, "password");
    return read_pair(m) && m->sdp != NULL && is_credential(m->ufrag, UFRAG_MIN) &&
           is_credential(m->password, PASSWORD_MIN);
}

static const struct {
    const char *name;
    bool (*read)(struct stage_message *m); /* NULL: it has no members */
} types[] = {
    [STAGE_MESSAGE_HELLO] = {"hello", read_hello},
    [STAGE_MESSAGE_STATUS] = {"status", read_status},
    [STAGE_MESSAGE_DESCRIPTION] = {"description", read_description},
    [STAGE_MESSAGE_RESTART] = {"restart", read_pair},
    [STAGE_MESSAGE_PING] = {"ping", NULL},
};

static bool read_members(struct stage_message *m)
{
    for (unsigned i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (has_text(m->json, "type", types[i].name)) {
            m->type = (enum stage_message_type)i;
            return types[i].read == NULL || types[i].read(m);
        }
    }
    return false;
}

int stage_message_read(const uint8_t *text, size_t n, struct stage_message *ret_message)
{
    if (n > STAGE_MESSAGE_MAX) {
        return WEIR_EPROTO;
    }
    struct stage_message m = {.json =
                                  json_loadb((const char *)text, n, JSON_REJECT_DUPLICATES, NULL)};
    if (!read_members(&m)) {
        stage_message_close(&m);
        return WEIR_EPROTO;
    }
    *ret_message = m;
    return 0;
}

void stage_message_close(struct stage_message *message)
{
    json_decref(message->json);
    *message = (struct stage_message){0};
}
