#include "nodes/maintenance/events/json.h"

#include <string.h>

#include "base/text/utf8.h"
#include "nodes/runtime/json/members.h"
#include "nodes/runtime/json/out.h"
#include "views/record.h"

const struct event_source *const event_sources[EVENT_SOURCES] = {&chat_events, &lifecycle_events,
                                                                 &ledger_events};

const struct event_type *event_type_of(const struct event_source *source, uint32_t body)
{
    for (unsigned i = 0; i < source->n_types; i++) {
        if (source->types[i].body == body) {
            return &source->types[i];
        }
    }
    return NULL;
}

/* 0 for no record. */
static uint32_t case_of(const void *record)
{
    const void *body = NULL;
    return record != NULL ? record_case(record, &body) : 0;
}

static enum record_event event_of(const struct event_source *source, const void *record)
{
    const struct record_type *type = record_type_of(source->view, case_of(record));
    return type != NULL ? type->event : EVENT_NONE;
}

bool event_is_possible(const struct event_source *source, const struct batch_record *record)
{
    bool sets_rules = record->key_len == sizeof(VIEW_RULES_KEY) - 1 &&
                      memcmp(record->key, VIEW_RULES_KEY, sizeof(VIEW_RULES_KEY) - 1) == 0;
    if (sets_rules || record->value_len <= 0) {
        return false;
    }
    ProtobufCMessage *m =
        protobuf_c_message_unpack(source->message, NULL, (size_t)record->value_len, record->value);
    if (m == NULL) {
        return true; /* perhaps for lack of memory */
    }
    bool is_possible = event_of(source, m) != EVENT_NONE;
    protobuf_c_message_free_unpacked(m, NULL);
    return is_possible;
}

/* --- Members --- */

void event_put_flag(struct bytes *out, const char *name, bool value)
{
    bytes_printf(out, ",\"%s\":%s", name, value ? "true" : "false");
}

void event_put_members(struct bytes *out, const struct event_type *type,
                       const struct event_input *in, const void *record)
{
    if (type->members != NULL) {
        const void *body = NULL;
        (void)record_case(record, &body);
        members_put(out, type->members, body);
    }
    if (type->more != NULL) {
        type->more(out, in, record);
    }
}

/* --- Events --- */

/* The fold does not check every text, for example a colour that an outside program has written. */
static void replace_invalid_bytes(struct bytes *json)
{
    char *text = (char *)json->data;
    for (size_t at = 0; at < json->len;) {
        size_t len = utf8_length(text + at, json->len - at);
        if (len == 0) {
            text[at] = '?';
            len = 1;
        }
        at += len;
    }
}

const char *event_json(struct bytes *out, const struct event_source *source,
                       const struct event_input *in)
{
    const struct view_event *e = in->event;
    const void *record = e->verdict == VERDICT_OK ? e->record : NULL;
    enum record_event event = event_of(source, record);
    if (event == EVENT_SHOWN || event == EVENT_INDIRECT) {
        record = source->shown(e);
    }
    const struct event_type *type = event_type_of(source, case_of(record));
    if (type == NULL) {
        return NULL;
    }
    const char *name = type->name_of != NULL ? type->name_of(in, record) : type->name;
    if (name == NULL) {
        return NULL;
    }
    const char *key = message_get_text(record, source->key);
    event_json_begin(out, name, e->offset, e->append_ms);
    json_put_member(out, source->key, key);
    event_put_members(out, type, in, record);
    bytes_put_u8(out, '}');
    replace_invalid_bytes(out);
    return key;
}
