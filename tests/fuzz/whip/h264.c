/* Payloads of H.264. Each follows a byte with its time, marker and loss, and one of length. */
#include <assert.h>
#include <string.h>

#include "media/codec/nal.h"
#include "media/input/whip/decode_times.h"
#include "media/input/whip/pictures.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_picture(void *times, const struct rtp_picture *p)
{
    struct nal_unit unit;
    struct cursor c;
    cursor_init(&c, p->data, p->len);
    while (cursor_left(&c) > 0) {
        bool is_whole = nal_next(&c, CODEC_H264, &unit);
        assert(is_whole && memmem(unit.data, unit.len, "\0\0\1", 3) == NULL);
    }
    int64_t dts = decode_times_next(times, p->timestamp, p->is_key, p->may_reorder);
    assert(dts <= p->timestamp && (p->is_key || !p->follows_gap));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct decode_times times = {0};
    struct pictures_state s;
    struct cursor c;
    pictures_init(&s, on_picture, &times);
    cursor_init(&c, data, size);
    while (cursor_ok(&c)) {
        uint8_t flags = cursor_u8(&c);
        struct rtp_packet p = {.marker = flags & 1, .timestamp = flags / 4U * 3000};
        p.len = cursor_u8(&c);
        p.payload = cursor_take(&c, p.len);
        if ((flags & 2) != 0 || !cursor_ok(&c)) {
            pictures_lose(&s);
        } else {
            pictures_add(&s, &p, 1);
        }
    }
    pictures_close(&s);
    return 0;
}
