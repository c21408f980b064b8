#include "proto/port_probe.h"

#define HEAD_BYTES (PORT_PROBE_BYTES - FRAME_HEADER_SIZE)

void port_probe_put(struct bytes *out)
{
    static const uint8_t zeros[HEAD_BYTES];
    const struct frame probe = {.type = PORT_PROBE_TYPE, .head = zeros, .head_len = HEAD_BYTES};
    frame_put(out, &probe);
}

bool port_probe_matches(const struct frame *frame)
{
    return frame->type == PORT_PROBE_TYPE && frame->head_len == HEAD_BYTES &&
           frame->attachment_len == 0;
}
