#include "nodes/upstream/rights/answer.h"

#include <inttypes.h>

#include "nodes/upstream/link.h"

/* A plain answer has no age, but the question's stamp limits it to RIGHTS_CONFIRMED_MS. */
#define PLAIN_KEPT_MS 3000

struct http_body *rights_answer_encode(const struct rights_answer *answer)
{
    struct bytes out;
    bytes_init(&out, RIGHTS_ANSWER_MAX);
    bytes_printf(&out,
                 "{\"lease\":%" PRIu64 ",\"position\":%" PRIu64 ",\"home\":%" PRIu32
                 ",\"held_ms\":%" PRIu32 ",\"age_ms\":%" PRIu32 ",\"revoked\":[",
                 answer->cursor.lease, answer->cursor.position, answer->home, answer->held_ms,
                 answer->age_ms);
    for (size_t i = 0; i < answer->n_revoked; i++) {
        bytes_printf(&out, "%s%" PRIu16, i > 0 ? "," : "", answer->revoked[i]);
    }
    bytes_printf(&out, "],\"verdicts\":[");
    for (size_t i = 0; i < answer->n_verdicts; i++) {
        const struct rights_grant *v = &answer->verdicts[i];
        const char *comma = i > 0 ? "," : "";
        if (v->is_admitted) {
            bytes_printf(&out, "%s[%" PRIu16 ",%" PRIu32 "]", comma, v->holder, v->leased_ms);
        } else {
            bytes_printf(&out, "%sfalse", comma);
        }
    }
    bytes_printf(&out, "]}\n");
    struct http_body *body = bytes_error(&out) == 0 ? http_body_copy(out.data, out.len) : NULL;
    bytes_close(&out);
    return body;
}

struct http_body *rights_answer_encode_plain(const struct rights_answer *answer)
{
    char text[RIGHTS_BATCH_MAX] = "";
    for (size_t i = 0; i < answer->n_verdicts; i++) {
        text[i] = answer->verdicts[i].is_admitted ? '1' : '0';
    }
    return http_body_copy(text, answer->n_verdicts);
}

static bool decode_plain(const uint8_t *data, size_t len, struct rights_answer *answer)
{
    if (len > RIGHTS_BATCH_MAX) {
        return false;
    }
    *answer = (struct rights_answer){.age_ms = RIGHTS_LEASE_MS - PLAIN_KEPT_MS, .n_verdicts = len};
    for (size_t i = 0; i < len; i++) {
        answer->verdicts[i].is_admitted = data[i] == '1';
    }
    return true;
}

static bool is_number(const json_t *value, json_int_t max)
{
    return json_is_integer(value) && json_integer_value(value) >= 0 &&
           json_integer_value(value) <= max;
}

/* Anything else is 0, which revokes everybody and leases nothing. */
static uint32_t number_at(const json_t *list, size_t i, json_int_t max)
{
    const json_t *value = json_array_get(list, i);
    return is_number(value, max) ? (uint32_t)json_integer_value(value) : 0;
}

static bool decode_json(const json_t *json, struct rights_answer *answer)
{
    const json_t *revoked = json_object_get(json, "revoked");
    const json_t *verdicts = json_object_get(json, "verdicts");
    if (!is_number(json_object_get(json, "age_ms"), INT32_MAX) ||
        !is_number(json_object_get(json, "position"), INT64_MAX) || !json_is_array(revoked) ||
        json_array_size(revoked) > RIGHTS_REVOKED_MAX ||
        json_array_size(verdicts) > RIGHTS_BATCH_MAX) {
        return false;
    }
    *answer = (struct rights_answer){.cursor = {(uint64_t)link_number(json, "lease", INT64_MAX),
                                                (uint64_t)link_number(json, "position", INT64_MAX)},
                                     .home = (uint32_t)link_number(json, "home", UINT32_MAX),
                                     .held_ms = (uint32_t)link_number(json, "held_ms", INT32_MAX),
                                     .age_ms = (uint32_t)link_number(json, "age_ms", INT32_MAX),
                                     .n_revoked = json_array_size(revoked),
                                     .n_verdicts = json_array_size(verdicts)};
    for (size_t i = 0; i < answer->n_revoked; i++) {
        answer->revoked[i] = (uint16_t)number_at(revoked, i, UINT16_MAX);
    }
    for (size_t i = 0; i < answer->n_verdicts; i++) {
        const json_t *item = json_array_get(verdicts, i);
        answer->verdicts[i] =
            (struct rights_grant){.is_admitted = json_is_array(item),
                                  .holder = (uint16_t)number_at(item, 0, UINT16_MAX),
                                  .leased_ms = number_at(item, 1, RIGHTS_LEASED_MS_MAX)};
    }
    return true;
}

bool rights_answer_decode(const uint8_t *data, size_t len, struct rights_answer *ret_answer)
{
    if (len == 0 || data[0] != '{') {
        return decode_plain(data, len, ret_answer);
    }
    json_t *json = json_loadb((const char *)data, len, 0, NULL);
    bool is_valid = decode_json(json, ret_answer);
    json_decref(json);
    return is_valid;
}
