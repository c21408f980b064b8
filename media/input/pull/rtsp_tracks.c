#include "media/input/pull/rtsp_tracks.h"

#include <stdlib.h>

#include "media/codec/bits.h"
#include "media/input/audio.h"
#include "media/input/whip/clocks.h"
#include "media/input/whip/decode_times.h"
#include "media/input/whip/pictures.h"

#define AAC_FRAME_MAX 8192

struct rtsp_tracks {
    const struct rtsp_format *format; /* of the sound */
    struct track_clock clocks[RTSP_KINDS];
    struct tags tags[RTSP_KINDS];
    uint16_t sequence; /* of the last packet of video */
    struct pictures_state pictures;
    struct decode_times decode_times;
    struct input_audio *pcm; /* NULL: frames pass, as those of RTMP do */
    struct bytes fragments;  /* of a frame of AAC */
};

static void on_picture(void *data, const struct rtp_picture *p)
{
    struct rtsp_tracks *t = data;
    struct track_clock *clock = &t->clocks[RTSP_VIDEO];
    if (p->follows_gap) {
        decode_times_restart(&t->decode_times);
    }
    int64_t pts = clock_time(clock, p->timestamp, p->arrival_us);
    int64_t dts = decode_times_next(&t->decode_times, pts, p->is_key, p->may_reorder);
    int64_t offset = clock_offset(clock, &t->clocks[RTSP_SOUND], dts, true);
    const struct tags_frame frame = {
        .dts = dts + offset, .pts = pts + offset, .key = p->is_key, .data = p->data, .len = p->len};
    tags_put(&t->tags[RTSP_VIDEO], &frame);
}

/* --- Sound --- */

/* Further frames of the packet follow this one. */
static void put_frame(struct rtsp_tracks *t, struct tags_frame *frame, struct cursor *c, size_t len)
{
    frame->data = cursor_take(c, len);
    frame->len = len;
    if (cursor_ok(c)) {
        tags_put(&t->tags[RTSP_SOUND], frame);
        frame->dts = TAGS_NO_TIME;
    }
}

/* RFC 3640. Each fragment names the size of the whole frame. */
static void put_aac(struct rtsp_tracks *t, struct tags_frame *frame, struct cursor *c)
{
    struct bits headers = {.n_bits = cursor_be16(c)};
    headers.data = cursor_take(c, (headers.n_bits + 7) / 8);
    while (cursor_ok(c) && cursor_left(c) > 0 && !headers.failed) {
        size_t len = bits_read(&headers, t->format->size_bits);
        (void)bits_read(&headers, t->format->index_bits);
        if (len > cursor_left(c)) {
            bytes_put(&t->fragments, c->data + c->pos, cursor_left(c));
            cursor_init(c, t->fragments.data, t->fragments.len);
            put_frame(t, frame, c, len);
            return;
        }
        put_frame(t, frame, c, len);
    }
}

/* RFC 6416, with the configuration in the description. */
static void put_latm(struct rtsp_tracks *t, struct tags_frame *frame, struct cursor *c)
{
    for (size_t len = 0; cursor_ok(c) && cursor_left(c) > 0;) {
        uint8_t more = cursor_u8(c);
        len += more;
        if (more < UINT8_MAX) {
            put_frame(t, frame, c, len);
            len = 0;
        }
    }
}

static void put_sound(struct rtsp_tracks *t, const struct rtp_packet *p, int64_t arrival_us)
{
    struct track_clock *clock = &t->clocks[RTSP_SOUND];
    struct cursor c;
    if (p->timestamp != clock->timestamp) {
        bytes_reset(&t->fragments);
    }
    int64_t time = clock_time(clock, p->timestamp, arrival_us);
    struct tags_frame frame = {.dts =
                                   time + clock_offset(clock, &t->clocks[RTSP_VIDEO], time, false),
                               .data = p->payload,
                               .len = p->len,
                               .config = t->format->config,
                               .config_len = t->format->config_len};
    cursor_init(&c, p->payload, p->len);
    if (t->pcm != NULL) {
        (void)input_audio_put(t->pcm, &frame, false, NULL); /* the picture goes on without it */
    } else if (t->format->codec == RTSP_AAC) {
        put_aac(t, &frame, &c);
    } else if (t->format->codec == RTSP_LATM) {
        put_latm(t, &frame, &c);
    } else {
        put_frame(t, &frame, &c, p->len);
    }
}

/* --- Packets --- */

void rtsp_tracks_packet(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data, size_t len,
                        int64_t now_ms)
{
    struct rtp_packet p;
    if (rtp_is_rtcp(data, len) || !rtp_parse(data, len, 0, &p)) {
        return;
    }
    if (kind == RTSP_SOUND) {
        put_sound(t, &p, now_ms * 1000);
        return;
    }
    if ((uint16_t)(p.sequence - t->sequence) > 1) {
        pictures_lose(&t->pictures);
    }
    t->sequence = p.sequence;
    pictures_add(&t->pictures, &p, now_ms * 1000);
}

void rtsp_tracks_report(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data, size_t len)
{
    struct cursor c;
    cursor_init(&c, data, len);
    if (rtcp_next_report(&c, &t->clocks[kind].report)) {
        t->clocks[kind].has_report = true;
    }
}

struct rtsp_tracks *rtsp_tracks_new(const struct rtsp_format formats[RTSP_KINDS],
                                    struct tags_stream *stream)
{
    static const enum AVCodecID pcm_codecs[] = {[RTSP_ALAW] = AV_CODEC_ID_PCM_ALAW,
                                                [RTSP_ULAW] = AV_CODEC_ID_PCM_MULAW,
                                                [RTSP_L16] = AV_CODEC_ID_PCM_S16BE};
    const struct rtsp_format *video = &formats[RTSP_VIDEO];
    const struct rtsp_format *sound = &formats[RTSP_SOUND];
    enum AVCodecID pcm = pcm_codecs[sound->codec];
    struct rtsp_tracks *t = calloc(1, sizeof(*t));
    if (t == NULL || (pcm != AV_CODEC_ID_NONE && input_audio_new(pcm, stream, &t->pcm) != 0)) {
        free(t);
        return NULL;
    }
    if (t->pcm != NULL) {
        input_audio_set_pcm(t->pcm, (int)sound->hz, (int)sound->channels);
    }
    t->format = sound;
    t->clocks[RTSP_VIDEO].hz = video->hz;
    t->clocks[RTSP_SOUND].hz = sound->hz;
    tags_init(&t->tags[RTSP_VIDEO], video->codec == RTSP_HEVC ? TAGS_HEVC : TAGS_H264, stream);
    tags_init(&t->tags[RTSP_SOUND], sound->codec == RTSP_OPUS ? TAGS_OPUS : TAGS_AAC, stream);
    bytes_init(&t->fragments, AAC_FRAME_MAX);
    pictures_init(&t->pictures, on_picture, t);
    t->pictures.is_hevc = video->codec == RTSP_HEVC;
    pictures_describe(&t->pictures, video->config, video->config_len);
    return t;
}

void rtsp_tracks_free(struct rtsp_tracks *t)
{
    if (t != NULL) {
        tags_close(&t->tags[RTSP_VIDEO]);
        tags_close(&t->tags[RTSP_SOUND]);
        pictures_close(&t->pictures);
        input_audio_free(t->pcm);
        bytes_close(&t->fragments);
        free(t);
    }
}
