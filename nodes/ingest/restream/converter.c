#include "nodes/ingest/restream/converter.h"

#include "base/logging.h"
#include "media/input/wire.h"
#include "media/rtmp/flv.h"
#include "nodes/ingest/restream/filler.h"

#define PAUSE_NS         1000000000u
#define QUEUED_BYTES_MAX (512u << 10) /* a browser may send 30 s at once */

/* FLV_IGNORED: it is no Opus. */
static enum flv_kind opus_kind(const struct rtmp_message *m)
{
    struct flv_packet p;
    bool is_opus = m->type == RTMP_AUDIO && flv_parse_audio(m->body, m->len, &p, NULL) == 0 &&
                   p.codec == CODEC_OPUS;
    return is_opus ? p.kind : FLV_IGNORED;
}

bool converter_replace(struct rtmp_message *m)
{
    enum flv_kind kind = opus_kind(m);
    if (kind == FLV_CONFIG) {
        m->body = filler_aac;
        m->len = sizeof(filler_aac);
    }
    return kind != FLV_FRAME;
}

void converter_stop(struct converter *c)
{
    if (c->process != NULL) {
        process_free(c->process);
        c->process = NULL;
        frame_parser_close(&c->parser);
    }
}

static void fail(struct converter *c, int status)
{
    log_warn("restream_sound_failed", "channel=%s error=\"%s\"", c->channel, error_name(status));
    converter_stop(c);
}

static void on_output(void *data, const uint8_t *bytes, size_t n)
{
    struct converter *c = data;
    struct input_message m;
    int rc = frame_parser_feed(&c->parser, bytes, n);
    while (rc >= 0 && (rc = input_wire_next(&c->parser, &m)) == 1) {
        const struct rtmp_message sound = {
            .type = RTMP_AUDIO, .timestamp_ms = m.number, .body = m.data, .len = m.len};
        c->cb(c->data, &sound);
    }
    if (rc < 0) {
        fail(c, rc);
    }
}

static void on_drained(void *data)
{
    (void)data; /* the encoder sets the pace */
}

static void on_exited(void *data, int status, int signal)
{
    (void)status;
    (void)signal;
    fail(data, WEIR_ECLOSED);
}

static void send_opus(void *data, const struct rtmp_message *m)
{
    struct converter *c = data;
    struct bytes b;
    if (c->process == NULL || opus_kind(m) == FLV_IGNORED) {
        return;
    }
    bytes_init(&b, QUEUED_BYTES_MAX);
    input_wire_put(&b,
                   &(struct input_message){INPUT_WIRE_AUDIO, 0, m->timestamp_ms, m->body, m->len});
    int rc = process_queued_bytes(c->process) > QUEUED_BYTES_MAX ? WEIR_ETIMEOUT : bytes_error(&b);
    if (rc == 0) {
        rc = process_write(c->process, b.data, b.len);
    }
    if (rc != 0) {
        fail(c, rc);
    }
    bytes_close(&b);
}

static void start(struct converter *c)
{
    const struct process_events events = {c, on_output, on_drained, on_exited};
    struct error err = {0};
    c->next_start_ns = env_now_ns(c->env) + PAUSE_NS;
    int rc = process_spawn(c->env, "sound", &events, &c->process, &err);
    if (rc != 0) {
        fail(c, rc);
        return;
    }
    frame_parser_init(&c->parser, INPUT_WIRE_MAX);
    recent_configs(c->recent, 0, send_opus, c);
}

void converter_put(struct converter *c, const struct rtmp_message *m)
{
    enum flv_kind kind = opus_kind(m);
    if (m->type == RTMP_AUDIO && kind == FLV_IGNORED) {
        converter_stop(c);
    } else if (kind == FLV_FRAME && c->process == NULL && env_now_ns(c->env) >= c->next_start_ns) {
        start(c);
    }
    send_opus(c, m);
}
