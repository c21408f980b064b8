#include "nodes/ingest/rtmp_publisher.h"

#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/logging.h"
#include "media/rtmp/rtmp.h"
#include "media/rtmp/vod_track.h"
#include "nodes/ingest/handover/redirect.h"
#include "nodes/ingest/pace.h"
#include "nodes/ingest/publisher.h"
#include "nodes/services/encoders/stream_key.h"

#define UNREAD_MAX       (128u << 10) /* bytes of answers that an encoder may leave unread */
#define KEPT_BACK_MAX    (16u << 10)  /* the acknowledgements of a gigabyte */
#define BITRATE_MAX_KBPS 1e6          /* more is no bit rate */

struct rtmp_publisher {
    struct publisher base;
    struct env_stream *stream; /* NULL: hung up */
    struct rtmp *rtmp;
    struct pace pace;
};

struct output {
    struct env_send send;
    uint8_t data[];
};

static struct rtmp_publisher *of(struct publisher *p)
{
    return container_of(p, struct rtmp_publisher, base);
}

/* --- To the encoder --- */

static void on_sent(struct env_send *send, int status)
{
    (void)status;
    free(send->data);
}

static void flush(struct rtmp_publisher *p)
{
    struct bytes *out = rtmp_output(p->rtmp);
    if (p->stream == NULL || out->len == 0) {
        return;
    }
    struct output *o = calloc(1, sizeof(*o) + out->len);
    if (o != NULL) {
        memcpy(o->data, out->data, out->len);
        o->send.data = o;
        struct iovec iov = {o->data, out->len};
        env_stream_send(p->stream, &o->send, &iov, 1, on_sent);
    }
    bytes_consume(out, out->len);
}

static int accept_publish(struct publisher *base, struct error *err)
{
    struct rtmp_publisher *p = of(base);
    if (session_needs_audio_track(p->base.session, VOD_TRACK)) {
        rtmp_take_vod_track(p->rtmp);
    }
    p->base.parsing = true;
    int rc = rtmp_publish_accept(p->rtmp, err);
    p->base.parsing = false;
    flush(p);
    return rc;
}

static void refuse(struct publisher *base, const char *text)
{
    rtmp_publish_reject(of(base)->rtmp, text);
    flush(of(base));
}

static void abort_publish(struct publisher *base, const char *text)
{
    rtmp_publish_abort(of(base)->rtmp, text);
    flush(of(base));
}

static bool redirect(struct publisher *base, const struct config_node *self,
                     const struct config_node *other, const char *text)
{
    struct rtmp_publisher *p = of(base);
    char url[RTMP_URL_MAX];
    bool has_url = other != NULL && redirect_url(rtmp_url(p->rtmp), self, other, url, sizeof(url));
    bool follows = rtmp_request_reconnect(p->rtmp, has_url ? url : NULL, text);
    flush(p);
    return follows;
}

static const char *encoder(struct publisher *base)
{
    return rtmp_encoder(of(base)->rtmp);
}

static const char *peer(struct publisher *base)
{
    const struct rtmp_publisher *p = of(base);
    return p->stream != NULL ? env_stream_peer(p->stream) : "";
}

static void hang_up(struct publisher *base)
{
    struct rtmp_publisher *p = of(base);
    if (p->stream != NULL) {
        pace_close(&p->pace);
        env_stream_close(p->stream, NULL, NULL);
        p->stream = NULL;
    }
}

static void hold(struct publisher *base, bool is_held)
{
    pace_hold(&of(base)->pace, is_held);
}

static void answer(struct publisher *base)
{
    flush(of(base));
}

static void publisher_free(struct publisher *base)
{
    struct rtmp_publisher *p = of(base);
    hang_up(base);
    rtmp_free(p->rtmp);
    free(p);
}

static const struct publisher_ops ops = {
    .protocol = "rtmp",
    .keeps_opus = true,
    .accept = accept_publish,
    .refuse = refuse,
    .abort = abort_publish,
    .redirect = redirect,
    .encoder = encoder,
    .peer = peer,
    .hang_up = hang_up,
    .free = publisher_free,
    .hold = hold,
    .answer = answer,
};

/* --- From the encoder --- */

static void on_publish(void *data, const char *app, const char *name)
{
    const struct rtmp_publisher *p = data;
    char key[ACCOUNT_SECRET_MAX];
    bool found = stream_key_find(app, name, key);
    session_publish(p->base.session, found ? key : "", name[strspn(name, " /")] != 0,
                    rank_asked(app, name));
}

static void on_media(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                     size_t len)
{
    const struct rtmp_publisher *p = data;
    session_media(p->base.session, type, timestamp_ms, body, len);
}

static void on_metadata(void *data, const struct rtmp_metadata *m)
{
    struct rtmp_publisher *p = data;
    log_info("stream_metadata", "peer=%s width=%.0f height=%.0f fps=%.2f video_kbps=%.0f",
             peer(&p->base), m->width, m->height, m->fps, m->video_kbps);
    /* False for NaN, too. */
    bool sane = m->video_kbps > 0 && m->video_kbps < BITRATE_MAX_KBPS;
    session_declared(p->base.session, sane ? (uint64_t)(m->video_kbps * 1000) : 0);
}

static void on_unpublish(void *data)
{
    const struct rtmp_publisher *p = data;
    session_unpublish(p->base.session);
}

static void on_skipped(void *data, const char *what)
{
    const struct rtmp_publisher *p = data;
    session_skipped(p->base.session, what);
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct rtmp_publisher *p = env_stream_data(stream);
    struct session *s = p->base.session;
    struct error err = {0};
    if (status < 0) {
        session_line_down(s, "connection lost");
        return;
    }
    if (!session_received(s, n)) {
        return;
    }
    pace_received(&p->pace, n, session_is_patient(s));
    rtmp_set_pool(p->rtmp, p->base.pool);
    p->base.parsing = true;
    int rc = rtmp_receive(p->rtmp, data, n, &err);
    p->base.parsing = false;
    /* A sender that is ahead closes its socket with megabytes still unsent. Any answer would then
     * make its kernel reset the connection, and drop them. */
    if (!session_is_ahead(s) || rtmp_output(p->rtmp)->len > KEPT_BACK_MAX) {
        flush(p);
    }
    if (p->stream != NULL && env_stream_queued_bytes(p->stream) > UNREAD_MAX) {
        session_line_down(s, "the encoder does not read its answers");
    } else {
        session_handled(s, rc < 0 ? err.text : NULL);
    }
}

int rtmp_session_new(struct node *node, const struct session_owner *owner,
                     struct env_stream *stream, struct session **ret_session)
{
    struct rtmp_publisher *p = calloc(1, sizeof(*p));
    const struct rtmp_events events = {p,           on_publish,   on_media,
                                       on_metadata, on_unpublish, on_skipped};
    if (p == NULL || rtmp_new(&events, &p->rtmp) < 0) {
        free(p);
        env_stream_close(stream, NULL, NULL);
        return WEIR_ENOMEM;
    }
    p->base.ops = &ops;
    p->stream = stream;
    env_stream_set_data(stream, p);
    if (pace_init(&p->pace, node->env, stream, on_read) < 0) {
        publisher_free(&p->base);
        return WEIR_ENOMEM;
    }
    int rc = session_new(node, owner, &p->base, ret_session);
    if (rc == 0) {
        env_stream_read_start(stream, on_read);
    }
    return rc;
}
