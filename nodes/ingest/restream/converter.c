#include "nodes/ingest/restream/converter.h"

#include "base/logging.h"
#include "media/input/wire.h"
#include "media/rtmp/flv.h"
#include "nodes/ingest/restream/filler.h"

#define START_PAUSE_NS   1000000000U  /* an encoder may change its codec with every packet */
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
    child_close(&c->child);
}

static void on_ended(void *data)
{
    const struct converter *c = data;
    log_warn("restream_sound_failed", "channel=%s error=\"%s\"", c->channel,
             error_name(c->child.end.error));
}

static void on_output(void *data)
{
    struct converter *c = data;
    struct input_message m;
    while (child_next_message(&c->child, &m)) {
        const struct rtmp_message sound = {
            .type = RTMP_AUDIO, .timestamp_ms = m.number, .body = m.data, .len = m.len};
        c->cb(c->data, &sound);
    }
}

static void send_opus(void *data, const struct rtmp_message *m)
{
    struct converter *c = data;
    const struct input_message opus = {INPUT_WIRE_AUDIO, 0, m->timestamp_ms, m->body, m->len};
    if (opus_kind(m) != FLV_IGNORED) {
        child_send_message(&c->child, &opus);
    }
}

static void on_started(void *data)
{
    struct converter *c = data;
    recent_configs(c->recent, 0, send_opus, c);
}

void converter_put(struct converter *c, const struct rtmp_message *m)
{
    enum flv_kind kind = opus_kind(m);
    if (m->type == RTMP_AUDIO && kind == FLV_IGNORED) {
        converter_stop(c);
    } else if (kind == FLV_FRAME && !c->child.is_started &&
               env_now_ns(c->env) >= c->next_start_ns) {
        c->next_start_ns = env_now_ns(c->env) + START_PAUSE_NS;
        const struct child_options options = {
            CHILD_SOUND,      .restarts = true,      .queued_max = QUEUED_BYTES_MAX,
            .data = c,        .started = on_started, .output = on_output,
            .ended = on_ended};
        (void)child_start(&c->child, c->env, &options); /* a later frame tries again */
    }
    send_opus(c, m);
}
