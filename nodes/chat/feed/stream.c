#include "nodes/chat/feed/stream.h"

void feed_send(struct frame_stream *stream, const struct feed_frame *frame)
{
    feed_frame_put(frame_stream_out(stream), frame);
}

void feed_send_beat(struct frame_stream *stream, struct env *env, uint8_t flags)
{
    const struct feed_frame beat = {
        .type = FEED_BEAT, .detail = flags, .number = (int64_t)(env_now_ns(env) / 1000000)};
    feed_send(stream, &beat);
}
