#include "nodes/ingest/placeholder.h"

#include <stdlib.h>
#include <string.h>

#include "media/codec/aac.h"
#include "media/intake/still.h"
#include "nodes/ingest/publisher.h"

#define PICTURE_MS     100
#define FRAME_SAMPLES  1024
#define SAMPLES_PER_MS 48
#define MS_NS          1000000u

struct placeholder {
    struct publisher base;
    struct node *node;
    const struct grace *grace;
    char channel[NAME_LEN_MAX + 1];
    struct env_timer timer;
    struct bytes body;
    uint64_t start_ns, end_ns, ticked_ns;
    uint32_t n_pictures, n_sounds;
};

static struct placeholder *of(struct publisher *p)
{
    return container_of(p, struct placeholder, base);
}

static void emit(struct placeholder *p, enum rtmp_media type, bool config, uint32_t at_ms,
                 const uint8_t *data, size_t len)
{
    const uint8_t head[5] = {type == RTMP_VIDEO ? 0x17 : 0xaf, !config}; /* H.264 key frame; AAC */
    bytes_reset(&p->body);
    bytes_put(&p->body, head, type == RTMP_VIDEO ? 5 : 2);
    bytes_put(&p->body, data, len);
    if (bytes_error(&p->body) == 0 && session_received(p->base.session, 0)) {
        session_media(p->base.session, type, at_ms, p->body.data, p->body.len);
    }
}

static void emit_until(struct placeholder *p, uint64_t now_ms)
{
    static const uint8_t stereo[] = {0x11, 0x90}; /* AAC-LC, 48 kHz */
    uint8_t silence[AAC_SILENCE_MAX];
    size_t len = aac_silence_for(stereo, sizeof(stereo), silence);
    if (p->n_pictures == 0) {
        emit(p, RTMP_VIDEO, true, 0, still_config, still_config_len);
        emit(p, RTMP_AUDIO, true, 0, stereo, sizeof(stereo));
    }
    for (uint32_t picture_ms; (picture_ms = p->n_pictures * PICTURE_MS) <= now_ms;) {
        uint32_t sound_ms = (uint32_t)((uint64_t)p->n_sounds * FRAME_SAMPLES / SAMPLES_PER_MS);
        if (sound_ms < picture_ms) {
            emit(p, RTMP_AUDIO, false, sound_ms, silence, len);
            p->n_sounds++;
        } else {
            emit(p, RTMP_VIDEO, false, picture_ms, still_frame, still_frame_len);
            p->n_pictures++;
        }
    }
}

static void on_timer(struct env_timer *timer)
{
    struct placeholder *p = timer->data;
    uint64_t now_ns = env_now_ns(p->node->env);
    if (session_is_spare(p->base.session) && grace_is_stalled(p->grace, p->channel)) {
        session_abandon(p->base.session); /* it is offered again if the encoder leaves */
        return;
    }
    if (grace_is_paused(p->grace, p->channel)) {
        p->end_ns += now_ns - p->ticked_ns;
    }
    p->ticked_ns = now_ns;
    if (now_ns >= p->end_ns && !grace_has_report(p->grace, p->channel)) {
        session_unpublish(p->base.session);
        session_line_down(p->base.session, "timeout");
        return;
    }
    env_timer_start(timer, PICTURE_MS * 1000, on_timer);
    emit_until(p, (now_ns - p->start_ns) / MS_NS);
}

static int start(struct publisher *base, struct error *err)
{
    (void)err;
    env_timer_start(&of(base)->timer, 0, on_timer);
    return 0;
}

static void hang_up(struct publisher *base)
{
    env_timer_stop(&of(base)->timer);
}

static void stop(struct publisher *base, const char *text)
{
    (void)text;
    hang_up(base);
}

static const char *name(struct publisher *base)
{
    return of(base)->node->self->name;
}

static void publisher_free(struct publisher *base)
{
    env_timer_close(&of(base)->timer);
    bytes_close(&of(base)->body);
    free(of(base));
}

static const struct publisher_ops ops = {
    .protocol = "placeholder",
    .accept = start,
    .refuse = stop,
    .abort = stop,
    .encoder = name,
    .peer = name,
    .hang_up = hang_up,
    .free = publisher_free,
};

int placeholder_session_new(struct node *node, const struct session_owner *owner,
                            const struct grace *grace, const struct lifecycle_channel *channel,
                            uint64_t length_ms, struct session **ret_session)
{
    struct placeholder *p = calloc(1, sizeof(*p));
    if (p == NULL || env_timer_init(node->env, &p->timer) < 0) {
        free(p);
        return WEIR_ENOMEM;
    }
    p->base.ops = &ops;
    p->base.origin = channel->broadcast.origin;
    p->node = node;
    p->grace = grace;
    memcpy(p->channel, channel->name, sizeof(p->channel));
    p->timer.data = p;
    p->start_ns = p->ticked_ns = env_now_ns(node->env);
    p->end_ns = p->start_ns + length_ms * MS_NS;
    bytes_init(&p->body, RTMP_MESSAGE_MAX);
    int rc = session_new(node, owner, &p->base, ret_session);
    if (rc == 0) {
        session_stand_in(*ret_session, channel);
    }
    return rc;
}
