/* Decodes records and finds the row of their type (views/schema/record_type.h). */
#include <string.h>

#include "views/priv.h"
#include "views/record.h"

uint32_t record_case(const ProtobufCMessage *m, const void **ret_body)
{
    const ProtobufCMessageDescriptor *d = m->descriptor;
    const uint8_t *at = (const uint8_t *)m;
    for (unsigned i = 0; i < d->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &d->fields[i];
        uint32_t which = 0;
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
            continue;
        }
        memcpy(&which, at + field->quantifier_offset, sizeof(which));
        if (which == field->id) {
            memcpy(ret_body, at + field->offset, sizeof(*ret_body));
            return which;
        }
    }
    *ret_body = NULL;
    return 0;
}

const struct record_type *record_type_of(enum view_topic topic, uint32_t body)
{
    const struct view_ops *ops = view_ops_all[topic];
    for (unsigned i = 0; i < ops->n_types; i++) {
        if (ops->types[i].body == body) {
            return &ops->types[i];
        }
    }
    return NULL;
}

int record_fold(const struct view_ops *ops, void *state, struct fold_txn *txn,
                struct fold_record *record, struct view_event *event, struct error *err)
{
    if (record->len > ops->bytes_max) {
        event->verdict = VERDICT_MALFORMED;
        return 0;
    }
    record->outcome = fold_alloc(txn, ops->outcome_size);
    ProtobufCMessage *m =
        protobuf_c_message_unpack(ops->message, fold_allocator(txn), record->len, record->value);
    if (record->outcome == NULL || (m == NULL && fold_unpack_failed(txn) != 0)) {
        return error_set(err, WEIR_ENOMEM, "%s record of %zu bytes", view_topic_names[ops->topic],
                         record->len);
    }
    if (m == NULL) {
        event->verdict = VERDICT_MALFORMED;
        return 0;
    }
    record->message = m;
    const struct record_type *type = record_type_of(ops->topic, record_case(m, &record->body));
    record->type = type != NULL && type->level <= fold_rules(txn) ? type : NULL;
    event->record = m;
    event->outcome = record->outcome;
    txn->type = record->type;
    int rc = ops->fold(state, txn, record, event, err);
    txn->type = NULL;
    return rc;
}
