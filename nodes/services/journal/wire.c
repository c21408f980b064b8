#include "nodes/services/journal/wire.h"

#include <string.h>
#include <sys/param.h>

#include "proto/frame.h"
#include "store/held.h"

#define TYPE_ACK        16
#define FRAME_LENGTH_AT 4
#define INDEX_MAX       (UINT64_C(1) << 62) /* so that no sum overflows */

enum { HAS_MISSED = 1, IS_SEALED = 2, IS_CLOSED = 4 };

static void put_ack(struct bytes *out, const struct journal_message *m)
{
    bytes_put_le64(out, m->ack.incarnation);
    bytes_put_le32(out, m->ack.round);
    bytes_put_le64(out, m->ack.last);
    bytes_put_u8(out, (uint8_t)(m->ack.has_missed * HAS_MISSED | m->ack.is_sealed * IS_SEALED |
                                m->is_closed * IS_CLOSED));
}

static void put_update(struct bytes *out, const struct journal_message *m)
{
    const struct journal_update *u = &m->update;
    bytes_put_le64(out, u->incarnation);
    bytes_put_le32(out, u->round);
    bytes_put_le64(out, u->previous);
    bytes_put_le64(out, u->published);
    bytes_put_le64(out, u->recorded);
    if (u->kind == JOURNAL_ENTRY) {
        bytes_put_le64(out, m->position);
        bytes_put_le32(out, m->body != NULL ? (uint32_t)m->body->len : 0);
        bytes_put(out, m->record, m->record_len);
    }
    for (unsigned i = 0; u->kind == JOURNAL_SKIP && i < u->steps.n; i++) {
        bytes_put_le32(out, u->steps.at[i].rendition);
        bytes_put_le64(out, u->steps.at[i].step);
    }
}

void journal_message_put(struct bytes *out, const struct journal_message *m)
{
    static const uint8_t blank[FRAME_HEADER_SIZE];
    const size_t start = out->len, head = start + FRAME_HEADER_SIZE;
    bytes_put(out, blank, sizeof(blank));
    bytes_put_u8(out, (uint8_t)strlen(m->id.channel));
    bytes_put(out, m->id.channel, strlen(m->id.channel));
    if (m->is_ack) {
        put_ack(out, m);
    } else {
        put_update(out, m);
    }
    if (bytes_error(out) != 0) {
        return;
    }
    const struct frame frame = {.type = m->is_ack ? TYPE_ACK : (uint16_t)(1 + m->update.kind),
                                .correlation = (uint64_t)m->id.worker_epoch,
                                .head = out->data + head,
                                .head_len = (uint32_t)(out->len - head)};
    (void)frame_encode_header(&frame, out->data + start, NULL); /* it is small */
}

static int take_ack(struct cursor *c, struct journal_message *m)
{
    m->is_ack = true;
    m->ack.incarnation = cursor_le64(c);
    m->ack.round = cursor_le32(c);
    m->ack.last = cursor_le64(c);
    uint8_t flags = cursor_u8(c);
    m->ack.has_missed = (flags & HAS_MISSED) != 0;
    m->ack.is_sealed = (flags & IS_SEALED) != 0;
    m->is_closed = (flags & IS_CLOSED) != 0;
    return flags < 2 * IS_CLOSED ? 0 : WEIR_EPROTO;
}

static int take_entry(struct cursor *c, struct journal_message *m)
{
    m->position = cursor_le64(c);
    uint32_t size = cursor_le32(c);
    m->record_len = cursor_left(c);
    m->record = cursor_take(c, m->record_len);
    if (!cursor_ok(c) || size > STORE_PUT_MAX) {
        return WEIR_EPROTO;
    }
    if (size == 0) {
        return 0;
    }
    m->body = store_body_new(m->position, size);
    return m->body != NULL ? 0 : WEIR_ENOMEM;
}

static int take_steps(struct cursor *c, struct journal_steps *steps)
{
    while (cursor_ok(c) && cursor_left(c) > 0) {
        uint32_t rendition = cursor_le32(c);
        uint64_t step = cursor_le64(c);
        if (step == 0 || journal_steps_get(steps, rendition) != 0 ||
            !journal_steps_set(steps, rendition, step)) {
            return WEIR_EPROTO;
        }
    }
    return 0;
}

static int take_update(struct cursor *c, uint16_t type, struct journal_message *m)
{
    struct journal_update *u = &m->update;
    u->incarnation = cursor_le64(c);
    u->round = cursor_le32(c);
    u->previous = cursor_le64(c);
    u->published = cursor_le64(c);
    u->recorded = cursor_le64(c);
    if (type == 0 || type > JOURNAL_UPDATE_KINDS || u->previous > INDEX_MAX ||
        u->published > INDEX_MAX || u->recorded > u->published) {
        return WEIR_EPROTO;
    }
    u->kind = (enum journal_update_kind)(type - 1);
    if (u->kind == JOURNAL_ENTRY) {
        return take_entry(c, m);
    }
    return u->kind == JOURNAL_SKIP ? take_steps(c, &u->steps) : 0;
}

static int take_message(const struct frame *frame, struct journal_message *m)
{
    struct cursor c;
    cursor_init(&c, frame->head, frame->head_len);
    *m = (struct journal_message){.id.worker_epoch = (int64_t)frame->correlation};
    size_t len = cursor_u8(&c);
    const uint8_t *channel = cursor_take(&c, len);
    if (channel == NULL || len > NAME_LEN_MAX || frame->attachment_len != 0) {
        return WEIR_EPROTO;
    }
    memcpy(m->id.channel, channel, len);
    if (strlen(m->id.channel) != len || !name_valid(m->id.channel)) {
        return WEIR_EPROTO;
    }
    int rc = frame->type == TYPE_ACK ? take_ack(&c, m) : take_update(&c, frame->type, m);
    return cursor_ok(&c) && cursor_left(&c) == 0 ? rc : WEIR_EPROTO;
}

void journal_reader_close(struct journal_reader *r)
{
    http_body_unref(r->message.body);
    r->message.body = NULL;
    r->frame_len = r->body_len = 0;
    r->is_complete = false;
}

struct iovec journal_reader_room(const struct journal_reader *r)
{
    const struct http_body *body = r->message.body;
    if (body == NULL || r->is_complete) {
        return (struct iovec){0};
    }
    return (struct iovec){body->data + r->body_len, body->len - r->body_len};
}

/* Returns the new length of `to`. */
static size_t fill(uint8_t *to, size_t len, size_t wanted, struct cursor *input)
{
    size_t n = len < wanted ? wanted - len : 0;
    n = MIN(n, cursor_left(input));
    const uint8_t *from = cursor_take(input, n);
    if (n > 0 && from != to + len) {
        memcpy(to + len, from, n);
    }
    return len + n;
}

static int read_frame(struct journal_reader *r, struct cursor *input)
{
    struct frame frame;
    r->frame_len = fill(r->frame, r->frame_len, FRAME_HEADER_SIZE, input);
    if (r->frame_len < FRAME_HEADER_SIZE) {
        return 0;
    }
    size_t size = load_le32(r->frame + FRAME_LENGTH_AT);
    r->frame_len = fill(r->frame, r->frame_len, MIN(size, JOURNAL_FRAME_MAX), input);
    int rc = frame_decode(r->frame, r->frame_len, JOURNAL_FRAME_MAX, &frame, NULL);
    if (rc <= 0) {
        return rc;
    }
    rc = take_message(&frame, &r->message);
    return rc == 0 ? 1 : rc;
}

int journal_reader_next(struct journal_reader *r, struct cursor *input)
{
    if (r->is_complete) {
        journal_reader_close(r);
    }
    int rc = r->message.body == NULL ? read_frame(r, input) : 1;
    if (rc <= 0) {
        return rc;
    }
    const struct http_body *body = r->message.body;
    if (body != NULL) {
        r->body_len = fill(body->data, r->body_len, body->len, input);
    }
    r->is_complete = body == NULL || r->body_len == body->len;
    return r->is_complete;
}
