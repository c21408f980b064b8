#include "views/chat/record.h"

#include <assert.h>
#include <string.h>

#include "proto/messages.h"

void chat_draft(struct chat_draft *d, const char *room, Weir__ChatRecord__BodyCase body)
{
    const ProtobufCMessageDescriptor *type =
        protobuf_c_message_descriptor_get_field(&weir__chat_record__descriptor, body)->descriptor;
    assert(offsetof(struct chat_draft, body) + type->sizeof_message <= sizeof(*d));
    protobuf_c_message_init(type, &d->body);
    weir__chat_record__init(&d->record);
    d->record.room = message_text(room);
    d->record.body_case = body;
    d->record.message = &d->message; /* both are unions */
}

const ProtobufCMessage *chat_body(const Weir__ChatRecord *r)
{
    return (const void *)r->message;
}

const char *chat_field(const Weir__ChatRecord *r, const char *name)
{
    const ProtobufCMessage *body = chat_body(r);
    return protobuf_c_message_descriptor_get_field_by_name(body->descriptor, name) != NULL
               ? message_get_text(body, name)
               : "";
}

bool chat_withdrawn(const struct chat_item *item)
{
    return item->deleted_by != NULL &&
           strcmp(item->deleted_by, chat_field(item->record, "user")) == 0;
}
