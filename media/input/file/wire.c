#include "media/input/file/wire.h"

#include <string.h>

#define NUMBER_SIZE sizeof(uint64_t)

static size_t begin(struct bytes *out, enum file_wire_type type)
{
    const uint8_t header[WIRE_HEADER_SIZE] = {[8] = WIRE_VERSION, [9] = (uint8_t)type};
    size_t at = out->len;
    bytes_put(out, header, sizeof(header));
    return at;
}

void file_put_job(struct bytes *out, const struct file_job *m)
{
    size_t at = begin(out, FILE_JOB);
    bytes_put_le64(out, m->length);
    bytes_put_le32(out, m->segment_ms);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        bytes_put_le64(out, m->next[i].msn);
        bytes_put_le64(out, (uint64_t)m->next[i].ticks);
    }
    bytes_put(out, m->ladder, strlen(m->ladder));
    wire_seal(out, at);
}

int file_get_job(const struct wire_frame *f, struct file_job *ret)
{
    struct file_job m = {0};
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m.length = cursor_le64(&c);
    m.segment_ms = cursor_le32(&c);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        m.next[i].msn = cursor_le64(&c);
        m.next[i].ticks = (int64_t)cursor_le64(&c);
    }
    size_t n = cursor_left(&c);
    if (!cursor_ok(&c) || n >= sizeof(m.ladder) || m.segment_ms == 0 ||
        m.segment_ms > FILE_SEGMENT_MS_MAX) {
        return WEIR_EPROTO;
    }
    memcpy(m.ladder, f->payload + f->len - n, n);
    *ret = m;
    return 0;
}

void file_put_plan(struct bytes *out, const struct file_plan *m)
{
    size_t at = begin(out, FILE_PLAN);
    bytes_put_le64(out, (uint64_t)m->ticks);
    bytes_put(out, m->renditions.names, sizeof(m->renditions.names));
    wire_seal(out, at);
}

int file_get_plan(const struct wire_frame *f, struct file_plan *ret)
{
    struct file_plan m;
    if (f->len != NUMBER_SIZE + sizeof(m.renditions.names)) {
        return WEIR_EPROTO;
    }
    m.ticks = (int64_t)load_le64(f->payload);
    memcpy(m.renditions.names, f->payload + NUMBER_SIZE, sizeof(m.renditions.names));
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        const char *name = m.renditions.names[i];
        if (name[WIRE_NAME_SIZE - 1] != '\0' ||
            name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789")] != '\0') {
            return WEIR_EPROTO;
        }
    }
    if (m.ticks <= 0 || m.ticks > FILE_TICKS_MAX) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

void file_put_range(struct bytes *out, enum file_wire_type type, const struct file_range *m)
{
    size_t at = begin(out, type);
    bytes_put_le64(out, m->offset);
    bytes_put(out, m->data, m->len);
    wire_seal(out, at);
}

int file_get_range(const struct wire_frame *f, struct file_range *ret)
{
    if (f->len < NUMBER_SIZE) {
        return WEIR_EPROTO;
    }
    *ret =
        (struct file_range){load_le64(f->payload), f->payload + NUMBER_SIZE, f->len - NUMBER_SIZE};
    return 0;
}

void file_put_refusal(struct bytes *out, const char *text)
{
    size_t at = begin(out, FILE_REFUSAL);
    bytes_put(out, text, strlen(text));
    wire_seal(out, at);
}
