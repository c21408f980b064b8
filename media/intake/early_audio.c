#include "media/intake/early_audio.h"

#include <assert.h>
#include <string.h>

#define BYTES_MAX (1U << 20)

/* Precedes each frame. */
struct header {
    int64_t start_ms, samples;
    size_t len;
};

void early_audio_init(struct early_audio *e)
{
    bytes_init(&e->frames, BYTES_MAX);
    e->at = 0;
}

void early_audio_close(struct early_audio *e)
{
    bytes_close(&e->frames);
}

static void clear(struct early_audio *e)
{
    early_audio_close(e);
    early_audio_init(e);
}

void early_audio_put(struct early_audio *e, const struct wire_audio *frame, uint32_t sample_rate)
{
    const struct header h = {frame->samples * 1000 / sample_rate, frame->samples, frame->len};
    bytes_put(&e->frames, &h, sizeof(h));
    bytes_put(&e->frames, frame->data, frame->len);
    if (bytes_error(&e->frames) != 0) {
        clear(e);
    }
}

static struct header next_header(const struct early_audio *e)
{
    struct header h;
    assert(e->at + sizeof(h) <= e->frames.len);
    memcpy(&h, e->frames.data + e->at, sizeof(h));
    return h;
}

int64_t early_audio_start_ms(const struct early_audio *e, int64_t fallback_ms)
{
    return e->at < e->frames.len ? next_header(e).start_ms : fallback_ms;
}

void early_audio_move_back(struct early_audio *e, int64_t by_ms, int64_t from_ms,
                           uint32_t sample_rate)
{
    struct early_audio moved;
    struct wire_audio frame;
    early_audio_init(&moved);
    while (early_audio_next(e, INT64_MAX, &frame)) {
        frame.samples -= by_ms * sample_rate / 1000;
        if (frame.samples >= from_ms * sample_rate / 1000) {
            early_audio_put(&moved, &frame, sample_rate);
        }
    }
    early_audio_close(e);
    *e = moved;
}

bool early_audio_next(struct early_audio *e, int64_t before_ms, struct wire_audio *ret_frame)
{
    if (e->at > 0 && e->at == e->frames.len) {
        clear(e);
    }
    if (early_audio_start_ms(e, INT64_MAX) >= before_ms) {
        return false;
    }
    const struct header h = next_header(e);
    *ret_frame = (struct wire_audio){h.samples, e->frames.data + e->at + sizeof(h), h.len};
    e->at += sizeof(h) + h.len;
    return true;
}
