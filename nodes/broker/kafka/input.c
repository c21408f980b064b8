/* Cuts a connection's bytes into frames. A frame is admitted when its size is known and fits the
 * limits. Until then the connection is not read, so the client waits and nothing is refused. */
#include <sys/param.h>

#include "nodes/broker/kafka/priv.h"

#define TLS_HANDSHAKE_RECORD 0x1603 /* the first bytes of a client that speaks TLS */

static bool has_size(const struct kafka_input *in)
{
    return in->n_size_bytes == sizeof(in->size_bytes);
}

static bool may_admit(struct kafka_conn *c, uint32_t size)
{
    if (c->n_requests == 0 && size <= KAFKA_SMALL_FRAME_MAX) {
        return true;
    }
    /* The requests before it may complete the log-in, which raises the limit of a frame. */
    if (c->session.access.kind == ACCESS_NOBODY) {
        return c->n_requests == 0;
    }
    /* The requests of a user over its quota must not take the memory of the others. */
    uint64_t now_ns = env_now_ns(c->server->broker->env);
    if (now_ns < c->paused_until_ns) {
        return false;
    }
    return c->n_requests < KAFKA_REQUESTS_MAX && c->memory_bytes < KAFKA_CONN_MEMORY_MAX &&
           kafka_share_admits(&c->server->shares, c->share, size, now_ns);
}

/* NULL: the size is allowed. */
static const char *size_fault(const struct kafka_conn *c, uint32_t size)
{
    if (size >> 16 == TLS_HANDSHAKE_RECORD) {
        return "the client uses TLS, but kafka.tls is no";
    }
    if (size > KAFKA_FRAME_MAX) {
        return "a request exceeds 32 MiB, or the client does not speak Kafka's protocol";
    }
    if (c->session.access.kind == ACCESS_NOBODY && c->n_requests == 0 &&
        size > KAFKA_LOGIN_FRAME_MAX) {
        return "a request before the log-in exceeds 16 KiB";
    }
    return NULL;
}

/* False: the frame has to wait, or the connection was closed. */
static bool admit(struct kafka_conn *c)
{
    struct kafka_input *in = &c->input;
    uint32_t size = load_be32(in->size_bytes);
    const char *fault = size_fault(c, size);
    if (fault != NULL) {
        kafka_conn_close(c, fault);
        return false;
    }
    if (!may_admit(c, size)) {
        return false;
    }
    in->filling = kafka_request_new(c, size);
    if (in->filling == NULL) {
        kafka_conn_close(c, "out of memory");
        return false;
    }
    in->filling_since_ns = env_now_ns(c->server->broker->env);
    return true;
}

/* Returns the number of bytes that it has used. */
static size_t take_frames(struct kafka_conn *c, const uint8_t *data, size_t len)
{
    struct kafka_input *in = &c->input;
    size_t used = 0;
    for (;;) {
        while (!has_size(in) && used < len) {
            in->size_bytes[in->n_size_bytes++] = data[used++];
        }
        if (!has_size(in) || (in->filling == NULL && !admit(c))) {
            return used;
        }
        struct bytes *frame = &in->filling->frame;
        size_t missing = load_be32(in->size_bytes) - frame->len;
        size_t n = MIN(missing, len - used);
        if (n > 0) {
            bytes_put(frame, data + used, n);
            used += n;
        }
        if (n < missing) {
            return used;
        }
        kafka_conn_enqueue(c, in->filling);
        in->filling = NULL;
        in->n_size_bytes = 0;
    }
}

static bool is_waiting(const struct kafka_input *in)
{
    return has_size(in) && in->filling == NULL;
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t len, int status)
{
    struct kafka_conn *c = env_stream_data(stream);
    struct kafka_input *in = &c->input;
    if (status != 0) {
        env_stream_read_stop(stream);
        kafka_conn_leave(c);
        return;
    }
    c->active_ns = env_now_ns(c->server->broker->env);
    c->transferred_bytes += len;
    size_t used = take_frames(c, data, len);
    if (c->state == KAFKA_CONN_CLOSED || !is_waiting(in)) {
        return;
    }
    bytes_put(&in->unread, data + used, len - used);
    if (bytes_error(&in->unread) != 0) {
        kafka_conn_close(c, "out of memory");
        return;
    }
    in->is_paused = true;
    env_stream_read_stop(stream);
}

void kafka_input_start(struct kafka_conn *c)
{
    bytes_init(&c->input.unread, KAFKA_FRAME_MAX);
    env_stream_set_data(c->stream, c);
    env_stream_read_start(c->stream, on_read);
}

void kafka_input_resume(struct kafka_conn *c)
{
    struct kafka_input *in = &c->input;
    if (!in->is_paused) {
        return;
    }
    size_t used = take_frames(c, in->unread.data, in->unread.len);
    if (c->state == KAFKA_CONN_CLOSED) {
        return;
    }
    if (used > 0) {
        bytes_consume(&in->unread, used);
    }
    if (!is_waiting(in)) {
        bytes_close(&in->unread);
        in->is_paused = false;
        env_stream_read_start(c->stream, on_read);
    }
}

void kafka_input_close(struct kafka_conn *c)
{
    if (c->input.filling != NULL) {
        kafka_request_free(c->input.filling);
        c->input.filling = NULL;
    }
    bytes_close(&c->input.unread);
    c->input.is_paused = false;
}
