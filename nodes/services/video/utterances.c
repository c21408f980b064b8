#include "nodes/services/video/utterances.h"

#include <assert.h>
#include <sys/param.h>

#include "media/input/speech/wire.h"

#define SAMPLE_BYTES     2
#define BYTES_PER_MS     ((size_t)SPLIT_SAMPLES_PER_MS * SAMPLE_BYTES)
#define WAV_HEADER_BYTES 44
#define LIVE_QUEUED_MAX  ((size_t)4 << 20) /* minutes of chunks */

/* --- The process --- */

static void on_output(void *data)
{
    struct utterances *u = data;
    if (u->changed != NULL) {
        u->changed(u->data);
    } else {
        fiber_signal_raise(&u->has_news);
    }
}

static void fail(struct utterances *u, int error)
{
    if (u->error == 0) {
        u->error = error;
    }
}

static void on_ended(void *data)
{
    struct utterances *u = data;
    const struct child *c = &u->child;
    if (c->end.is_out_of_memory || c->end.error == WEIR_ENOMEM) {
        fail(u, WEIR_ENOMEM);
    } else if (child_was_killed(c) || c->stall.stopped_us > 0) {
        fail(u, WEIR_EUNAVAILABLE);
    } else {
        fail(u, WEIR_EPROTO);
    }
    on_output(u);
}

static void send_message(struct utterances *u, const struct speech_message *m)
{
    struct bytes frame;
    bytes_init(&frame, INPUT_WIRE_MAX);
    speech_wire_put(&frame, m);
    fail(u, bytes_error(&frame));
    if (u->error == 0) {
        child_send(&u->child, frame.data, frame.len);
    }
    bytes_close(&frame);
}

int utterances_start(struct utterances *u, struct env *env, enum split_mode mode, int64_t from_ms)
{
    const struct child_options options = {CHILD_UTTERANCES,
                                          .queued_max = mode == SPLIT_LIVE ? LIVE_QUEUED_MAX : 0,
                                          .data = u, .output = on_output, .ended = on_ended};
    *u = (struct utterances){.done_ms = from_ms};
    bytes_init(&u->wav, WAV_HEADER_BYTES + (SPLIT_PIECE_MS_MAX * BYTES_PER_MS));
    u->error = child_start(&u->child, env, &options);
    send_message(u, &(struct speech_message){SPEECH_WIRE_START, mode, .time = from_ms});
    return u->error;
}

void utterances_close(struct utterances *u)
{
    child_close(&u->child);
    bytes_close(&u->wav);
}

/* --- Input --- */

void utterances_put_init(struct utterances *u, const uint8_t *init, size_t len)
{
    send_message(u, &(struct speech_message){SPEECH_WIRE_INIT, .data = init, .len = len});
}

void utterances_put_media(struct utterances *u, const uint8_t *data, size_t len, int64_t offset_us)
{
    struct speech_message part = {SPEECH_WIRE_MEDIA, .time = offset_us};
    for (size_t at = 0; at < len; at += part.len) {
        part.data = data + at;
        part.len = MIN(len - at, SPEECH_WIRE_PART_BYTES);
        part.number = at + part.len == len;
        send_message(u, &part);
        u->n_unfinished += part.number;
    }
}

void utterances_put_break(struct utterances *u)
{
    send_message(u, &(struct speech_message){.type = SPEECH_WIRE_BREAK});
    u->n_unfinished++;
}

/* --- Output --- */

/* The node writes the header, so the process can't pass another kind of file to the server. */
static void put_wav(struct bytes *out, const void *samples, uint32_t len)
{
    enum { FORMAT_BYTES = 16, FORMAT_PCM = 1, CHANNELS = 1 };
    bytes_put(out, "RIFF", 4);
    bytes_put_le32(out, WAV_HEADER_BYTES - 8 + len);
    bytes_put(out, "WAVEfmt ", 8);
    bytes_put_le32(out, FORMAT_BYTES);
    bytes_put_le16(out, FORMAT_PCM);
    bytes_put_le16(out, CHANNELS);
    bytes_put_le32(out, SPLIT_HZ);
    bytes_put_le32(out, SPLIT_HZ * SAMPLE_BYTES);
    bytes_put_le16(out, SAMPLE_BYTES);
    bytes_put_le16(out, SAMPLE_BYTES * 8);
    bytes_put(out, "data", 4);
    bytes_put_le32(out, len);
    bytes_put(out, samples, len);
}

/* Results as utterances_take. */
static int take_message(struct utterances *u, const struct input_message *message,
                        struct utterance *ret_utterance)
{
    struct speech_message m;
    if (!speech_wire_get(message, &m) || m.time < u->done_ms) {
        return WEIR_EPROTO;
    }
    if (m.type == SPEECH_WIRE_DONE && u->n_unfinished > 0) {
        u->n_unfinished--;
        u->done_ms = m.time;
        return 0;
    }
    const size_t ms = m.len / BYTES_PER_MS;
    if (m.type != SPEECH_WIRE_PIECE || m.len % BYTES_PER_MS != 0 || ms == 0 ||
        ms > SPLIT_PIECE_MS_MAX) {
        return WEIR_EPROTO;
    }
    bytes_reset(&u->wav);
    put_wav(&u->wav, m.data, (uint32_t)m.len);
    if (bytes_error(&u->wav) != 0) {
        return bytes_error(&u->wav);
    }
    u->done_ms = m.time + (int64_t)ms;
    *ret_utterance = (struct utterance){m.time, u->done_ms, u->wav.data, u->wav.len};
    return 1;
}

int utterances_take(struct utterances *u, struct utterance *ret_utterance)
{
    struct input_message message;
    while (u->error == 0 && child_next_message(&u->child, &message)) {
        const int rc = take_message(u, &message, ret_utterance);
        if (rc == 1) {
            return 1;
        }
        fail(u, rc);
    }
    return u->error;
}

int utterances_next(struct utterances *u, struct utterance *ret_utterance)
{
    int rc = fiber_is_cancelled() ? WEIR_ECLOSED : 0;
    while (rc == 0 && (rc = utterances_take(u, ret_utterance)) == 0 && u->n_unfinished > 0) {
        u->child.is_awaited = true;
        rc = fiber_signal_await(&u->has_news, "utterances");
        u->child.is_awaited = false;
    }
    return rc;
}

void utterances_shorten(struct utterances *u, struct utterance *piece, int64_t end_ms)
{
    assert(piece->wav == u->wav.data && end_ms > piece->start_ms);
    if (end_ms >= piece->end_ms) {
        return;
    }
    const uint32_t len = (uint32_t)(end_ms - piece->start_ms) * BYTES_PER_MS;
    store_le32(u->wav.data + 4, WAV_HEADER_BYTES - 8 + len);
    store_le32(u->wav.data + WAV_HEADER_BYTES - 4, len);
    piece->end_ms = end_ms;
    piece->wav_len = WAV_HEADER_BYTES + len;
}
