/* Keeps what the view of `private` has, and its log has lost. That view is the newest record of
 * each key, so new records can make the log agree with it. It has only references to pictures, so a
 * picture whose record is lost gets erased. */
#include <stdlib.h>
#include <string.h>

#include "log/keymap.h"
#include "nodes/commands/recover/recover.h"
#include "proto/messages.h"
#include "views/accounts/pictures.h"
#include "views/rules.h"

#define KEYMAP_BYTES_MAX ((size_t)1 << 31U)

struct mending {
    struct views *views;
    const struct survivor_partition *partition;
    struct log_writer *writer;
    int64_t now_ms;
    struct keymap newest; /* of the log */
    int (*visit)(struct mending *m, const struct batch_record *record,
                 const Weir__PrivateRecord *message);
    struct bytes expanded, value;
    struct error *err;
};

void recover_plan_private(const struct recovery *r)
{
    for (size_t i = 0; i < r->survivors->n_partitions; i++) {
        struct survivor_partition *p = &r->survivors->partitions[i];
        const int64_t view = recover_view_offset(r, p);
        if (recover_view_of(p) == VIEW_PRIVATE && !p->is_untouched &&
            (view > p->end || (p->missing > 0 && view > p->first_missing))) {
            p->view_offset = view;
        }
    }
}

static int no_memory(const struct mending *m)
{
    return error_set(m->err, WEIR_ENOMEM, "no memory for the records of private");
}

/* --- New records --- */

static int append(struct mending *m, const Weir__PrivateRecord *message)
{
    char key[PRIVATE_KEY_MAX];
    private_key(message->body_case, message->name, key);
    bytes_reset(&m->value);
    message_pack(&m->value, &message->base);
    const struct batch_record record = {.offset = log_writer_next(m->writer),
                                        .timestamp_ms = m->now_ms,
                                        .key = (const uint8_t *)key,
                                        .key_len = (int32_t)strlen(key),
                                        .value = m->value.data,
                                        .value_len = (int32_t)m->value.len};
    return bytes_error(&m->value) == 0 ? log_writer_record(m->writer, &record, m->err)
                                       : no_memory(m);
}

/* A record of the same kind and name, with an empty body. */
static int append_erasure(struct mending *m, const Weir__PrivateRecord *of)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(&weir__private_record__descriptor, of->body_case);
    const ProtobufCMessageDescriptor *type = field->descriptor;
    Weir__PrivateRecord erasure = *of;
    void *body = malloc(type->sizeof_message);
    if (body == NULL) {
        return no_memory(m);
    }
    protobuf_c_message_init(type, body);
    memcpy((char *)&erasure + field->offset, (const void *)&body, sizeof(body));
    int rc = append(m, &erasure);
    free(body);
    return rc;
}

static int append_from_view(struct mending *m, const Weir__PrivateRecord *stored)
{
    return picture_bytes(stored) != NULL ? append_erasure(m, stored) : append(m, stored);
}

/* --- The keys of the log --- */

static int visit_batch(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    struct mending *m = data;
    struct batch_iter it;
    struct batch_record record;
    int rc = batch_iter_expand(&it, batch, len, &m->expanded, err);
    while (rc == 0 && batch_iter_next(&it, &record, NULL) == 1) {
        if (record.value_len <= 0 || rules_is_record(&record)) {
            continue;
        }
        Weir__PrivateRecord *message =
            weir__private_record__unpack(NULL, (size_t)record.value_len, record.value);
        if (message != NULL && message->body_case != PRIVATE_BODY(_NOT_SET)) {
            rc = m->visit(m, &record, message);
        }
        weir__private_record__free_unpacked(message, NULL);
    }
    return rc;
}

/* -1: the log has no record of its key. */
static int64_t newest_offset(const struct mending *m, const Weir__PrivateRecord *message)
{
    char key[PRIVATE_KEY_MAX];
    private_key(message->body_case, message->name, key);
    return keymap_get(&m->newest, key, strlen(key));
}

static int note_key(struct mending *m, const struct batch_record *record,
                    const Weir__PrivateRecord *message)
{
    char key[PRIVATE_KEY_MAX];
    private_key(message->body_case, message->name, key);
    return keymap_put(&m->newest, key, strlen(key), record->offset.v) == 0 ? 0 : no_memory(m);
}

static bool is_stored(struct mending *m, const struct batch_record *record,
                      const Weir__PrivateRecord *stored)
{
    struct picture_ref ref;
    if (picture_bytes(stored) != NULL) {
        return picture_ref_get(m->views, stored->body_case, stored->name, &ref) == 0 &&
               ref.offset == record->offset.v;
    }
    bytes_reset(&m->value);
    message_pack(&m->value, &stored->base);
    return bytes_error(&m->value) == 0 && m->value.len == (size_t)record->value_len &&
           memcmp(m->value.data, record->value, m->value.len) == 0;
}

/* Records that the view has not reached are newer than it. */
static int mend_key(struct mending *m, const struct batch_record *record,
                    const Weir__PrivateRecord *message)
{
    Weir__PrivateRecord *stored = NULL;
    if (record->offset.v != newest_offset(m, message) ||
        record->offset.v >= m->partition->view_offset) {
        return 0;
    }
    int rc = private_get(m->views, message->body_case, message->name, &stored);
    if (rc == WEIR_ENOTFOUND) {
        return private_is_erased(message) ? 0 : append_erasure(m, message);
    }
    if (rc != 0) {
        return error_set(m->err, rc, "the view of private: %s", error_name(rc));
    }
    rc = is_stored(m, record, stored) ? 0 : append_from_view(m, stored);
    weir__private_record__free_unpacked(stored, NULL);
    return rc;
}

/* --- The keys that only the view has --- */

static int add_key(void *data, const Weir__PrivateRecord *stored)
{
    struct mending *m = data;
    char key[PRIVATE_KEY_MAX];
    private_key(stored->body_case, stored->name, key);
    if (views_partition(m->views, VIEW_PRIVATE, key) != m->partition->partition ||
        newest_offset(m, stored) >= 0) {
        return 0;
    }
    return append_from_view(m, stored);
}

static int add_keys(struct mending *m)
{
    const ProtobufCMessageDescriptor *type = &weir__private_record__descriptor;
    for (const ProtobufCFieldDescriptor *f = type->fields; f < type->fields + type->n_fields; f++) {
        const bool is_kind = (f->flags & (uint32_t)PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
        int rc = is_kind ? private_each(m->views, f->id, add_key, m) : 0;
        if (rc != 0) {
            return error_set(m->err, rc, "the view of private: %s", error_name(rc));
        }
    }
    return 0;
}

int recover_put_private(const struct recovery *r, const struct survivor_partition *p,
                        struct log_writer *writer, struct error *err)
{
    const struct survivors *s = r->survivors;
    struct mending m = {.views = r->views,
                        .partition = p,
                        .writer = writer,
                        .now_ms = env_wall_ms(s->env),
                        .visit = note_key,
                        .err = err};
    keymap_init(&m.newest, KEYMAP_BYTES_MAX, env_random_u64(s->env), env_random_u64(s->env));
    bytes_init(&m.expanded, BATCH_PLAIN_MAX);
    bytes_init(&m.value, BATCH_PLAIN_MAX);
    int rc = survivors_read(s, p, visit_batch, &m, err);
    if (rc == 0) {
        m.visit = mend_key;
        rc = survivors_read(s, p, visit_batch, &m, err);
    }
    if (rc == 0) {
        rc = add_keys(&m);
    }
    keymap_close(&m.newest);
    bytes_close(&m.expanded);
    bytes_close(&m.value);
    return rc;
}
