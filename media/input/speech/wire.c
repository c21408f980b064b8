#include "media/input/speech/wire.h"

void speech_wire_put(struct bytes *out, const struct speech_message *m)
{
    struct bytes data;
    bytes_init(&data, INPUT_WIRE_MAX - INPUT_HEADER_SIZE);
    bytes_put_le64(&data, (uint64_t)m->time);
    bytes_put(&data, m->data, m->len);
    if (bytes_error(&data) == 0) {
        input_wire_put(out, &(struct input_message){(enum input_wire_type)m->type, 0, m->number,
                                                    data.data, data.len});
    } else {
        out->error = bytes_error(&data);
    }
    bytes_close(&data);
}

bool speech_wire_get(const struct input_message *m, struct speech_message *ret_message)
{
    struct cursor c;
    cursor_init(&c, m->data, m->len);
    const int64_t time = (int64_t)cursor_le64(&c);
    if (!cursor_ok(&c) || time < -SPEECH_WIRE_TIME_MAX || time > SPEECH_WIRE_TIME_MAX) {
        return false;
    }
    *ret_message = (struct speech_message){(enum speech_wire_type)m->type, m->number, time,
                                           c.data + c.pos, cursor_left(&c)};
    return true;
}
