#include "views/record.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "proto/accounts.pb-c.h"
#include "proto/chat.pb-c.h"
#include "proto/ledger.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/private.h"
#include "views/priv.h"

union record {
    ProtobufCMessage base;
    Weir__AccountsRecord accounts;
    Weir__LifecycleRecord lifecycle;
    Weir__ChatRecord chat;
    Weir__LedgerRecord ledger;
    Weir__PrivateRecord private;
};

/* The field of a record that repeats its key. */
static const char *const name_fields[VIEW_TOPICS] = {[VIEW_LIFECYCLE] = "channel",
                                                     [VIEW_CHAT] = "room",
                                                     [VIEW_LEDGER] = "channel",
                                                     [VIEW_PRIVATE] = "name"};

void record_set_body(ProtobufCMessage *record, const ProtobufCMessage *body)
{
    const ProtobufCMessageDescriptor *type = record->descriptor;
    const ProtobufCFieldDescriptor *field = NULL;
    for (unsigned i = 0; i < type->n_fields; i++) {
        if (type->fields[i].descriptor == body->descriptor) {
            assert(field == NULL);
            field = &type->fields[i];
        }
    }
    assert(field != NULL && (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0);
    memcpy((char *)record + field->quantifier_offset, &field->id, sizeof(field->id));
    memcpy((char *)record + field->offset, &body, sizeof(body));
}

ProtobufCMessage *record_body_init(union record_body *body, enum view_topic topic,
                                   uint32_t body_case)
{
    const ProtobufCMessageDescriptor *type =
        protobuf_c_message_descriptor_get_field(view_ops_all[topic]->message, body_case)
            ->descriptor;
    assert(type->sizeof_message <= sizeof(*body));
    protobuf_c_message_init(type, &body->base);
    return &body->base;
}

void record_pack(enum view_topic topic, const char *name, const ProtobufCMessage *message,
                 struct bytes *out, char ret_key[RECORD_KEY_MAX])
{
    const ProtobufCMessageDescriptor *type = view_ops_all[topic]->message;
    union record record;
    if (message->descriptor == type) {
        memcpy(&record, message, type->sizeof_message);
    } else {
        protobuf_c_message_init(type, &record.base);
        record_set_body(&record.base, message);
    }
    if (name_fields[topic] != NULL) {
        message_set_text(&record.base, name_fields[topic], message_text(name));
    }
    if (topic == VIEW_PRIVATE) {
        private_key(record.private.body_case, name, ret_key);
    } else {
        (void)snprintf(ret_key, RECORD_KEY_MAX, "%s", name);
    }
    message_pack(out, &record.base);
}

int views_submit_message(struct views *views, enum view_topic topic, const char *name,
                         const ProtobufCMessage *message, struct view_submit *req,
                         view_submit_cb cb)
{
    char key[RECORD_KEY_MAX];
    struct bytes packed;
    if (topic == VIEW_PRIVATE && views_partitions(views, topic) == 0) {
        return WEIR_EUNAVAILABLE; /* the cluster has no such topic yet */
    }
    if (strlen(name) > (topic == VIEW_PRIVATE ? PRIVATE_NAME_MAX : sizeof(key) - 1)) {
        return WEIR_EINVAL;
    }
    bytes_init(&packed, RECORD_BYTES_MAX);
    record_pack(topic, name, message, &packed, key);
    int rc = bytes_error(&packed);
    if (rc == 0) {
        rc = views_submit(views, topic, key, packed.data, packed.len, req, cb);
    }
    bytes_close(&packed);
    return rc;
}
