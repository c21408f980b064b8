/* An encoder that sends data/video.flv in a loop over RTMP. It outlives the input. */
#include <string.h>

#include "finding.h"
#include "media/rtmp/client.h"
#include "script.h"
#include "speak/protocol.h"
#include "world/world.h"

#define FLV_HEADER_SIZE 13
#define FLV_VIDEO       9
#define LOOP_MS         2048 /* the file's duration */
#define PERIOD_MS       256

static struct {
    struct env_stream *stream; /* NULL: none runs */
    struct restream_target target;
    struct rtmp_client client;
    struct env_timer timer;
    struct bytes file;
    uint32_t sent_ms;
} encoder;

static void stop(void)
{
    if (encoder.stream == NULL) {
        return;
    }
    env_stream_close(encoder.stream, NULL, NULL);
    env_timer_close(&encoder.timer);
    rtmp_client_close(&encoder.client);
    bytes_close(&encoder.file);
    memset(&encoder, 0, sizeof(encoder));
}

static void put_period(void)
{
    uint32_t from_ms = encoder.sent_ms % LOOP_MS, loop_ms = encoder.sent_ms - from_ms;
    struct cursor in;
    cursor_init(&in, encoder.file.data, encoder.file.len);
    (void)cursor_take(&in, FLV_HEADER_SIZE);
    while (cursor_ok(&in) && cursor_left(&in) > 0) {
        struct rtmp_message m = {.type = cursor_u8(&in), .stream_id = encoder.client.stream_id};
        m.len = cursor_be24(&in);
        uint32_t time_ms = cursor_be24(&in);
        (void)cursor_be32(&in);
        m.body = cursor_take(&in, m.len + 4);
        m.timestamp_ms = loop_ms + time_ms;
        bool is_frame = m.type <= FLV_VIDEO && m.body[1] == 1;
        if (time_ms - from_ms < PERIOD_MS && (is_frame || encoder.sent_ms == 0)) {
            rtmp_client_put(&encoder.client.out, &m);
        }
    }
    encoder.sent_ms += PERIOD_MS;
}

static void on_period(struct env_timer *timer)
{
    env_timer_start(timer, PERIOD_MS * 1000, on_period);
    if (encoder.client.state == RTMP_CLIENT_PUBLISHING) {
        put_period();
    }
    stream_send(encoder.stream, &encoder.client.out);
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    if (status != 0 || rtmp_client_receive(&encoder.client, data, n) != 0) {
        stop();
        return;
    }
    stream_send(stream, &encoder.client.out);
}

static void on_connected(struct env_stream *stream, int status)
{
    if (status != 0) {
        stop();
        return;
    }
    env_stream_read_start(stream, on_read);
    on_period(&encoder.timer);
}

static void start(const char *key)
{
    struct error err = {0};
    if (restream_target_parse("rtmp://" WORLD_SITE_NAME "/live", key, &encoder.target, &err) != 0) {
        return;
    }
    const struct site_port port = site_port(SITE_RTMP, "");
    encoder.file = read_file(WEIR_FUZZ_DATA "/video.flv");
    rtmp_client_init(&encoder.client, &encoder.target);
    if (env_timer_init(port.sockets, &encoder.timer) != 0 ||
        env_connect(port.sockets, port.host, port.number, on_connected, NULL, &encoder.stream,
                    &err) != 0) {
        finding("the encoder can't start: %s", err.text);
    }
}

/* A text is the key of a new stream, a number the type of a further message, and false the end. */
static json_t *act(json_t *step)
{
    json_t *subject = step_subject(step), *body = value_as_text(json_object_get(step, "body"));
    bool is_publishing = encoder.client.state == RTMP_CLIENT_PUBLISHING;
    if (json_is_string(subject)) {
        stop();
        start(json_string_value(subject));
    } else if (is_publishing && json_is_integer(subject)) {
        const struct rtmp_message m = {
            (uint8_t)json_integer_value(subject),
            (uint32_t)get_number(step, "time", encoder.sent_ms), encoder.client.stream_id,
            (const uint8_t *)json_string_value(body), json_string_length(body)};
        rtmp_client_put(&encoder.client.out, &m);
        stream_send(encoder.stream, &encoder.client.out);
    } else if (is_publishing) {
        rtmp_client_unpublish(&encoder.client);
        stream_send(encoder.stream, &encoder.client.out);
        (void)world_run(1, NULL, NULL);
        stop();
    }
    json_decref(body);
    (void)world_run(10, NULL, NULL);
    return NULL;
}

const struct protocol protocol_encoder = {.name = "encoder", .act = act, .site_ends = stop};
