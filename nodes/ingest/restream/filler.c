#include "nodes/ingest/restream/filler.h"

#include <string.h>

#include "media/codec/g711.h"
#include "media/rtmp/flv.h"

#define MARGIN_MS 100   /* silence ends this much before the picture */
#define JUMP_MS   20000 /* times further apart: the encoder's clock has jumped */
#define HEAD_MAX  5

const uint8_t filler_aac[4] = {0xaf, 0, 0x11, 0x90};

void filler_config(const struct filler *f, uint32_t timestamp_ms, recent_cb cb, void *data)
{
    if (!f->announced && f->codec.sample_rate > 0) {
        cb(data, &(struct rtmp_message){.type = RTMP_AUDIO,
                                        .timestamp_ms = timestamp_ms,
                                        .body = filler_aac,
                                        .len = sizeof(filler_aac)});
    }
}

/* The time of the next frame of silence. */
static uint32_t end_ms(const struct filler *f)
{
    if (f->n_frames == 0) {
        return f->from_ms;
    }
    uint64_t ms = f->n_frames * f->codec.frame_samples * 1000 / f->codec.sample_rate;
    return f->from_ms + (uint32_t)ms;
}

static void restart(struct filler *f, uint32_t at_ms)
{
    f->started = true;
    f->filling = false;
    f->from_ms = at_ms;
    f->n_frames = 0;
}

static void fill(struct filler *f, uint32_t until_ms, recent_cb cb, void *data)
{
    uint8_t body[HEAD_MAX + CODEC_SILENCE_MAX];
    static const uint8_t aac[] = {0xaf, 1}, opus[] = {0x91, 'O', 'p', 'u', 's'};
    size_t head = f->codec.id == CODEC_OPUS ? sizeof(opus) : sizeof(aac);
    memcpy(body, f->codec.id == CODEC_OPUS ? opus : aac, head);
    size_t len = codec_audio_silence(&f->codec, body + head);
    for (; len > 0 && (int32_t)(until_ms - end_ms(f)) > MARGIN_MS; f->n_frames++) {
        cb(data,
           &(struct rtmp_message){
               .type = RTMP_AUDIO, .timestamp_ms = end_ms(f), .body = body, .len = head + len});
    }
}

static void on_picture(struct filler *f, uint32_t at_ms, recent_cb cb, void *data)
{
    int64_t lag_ms = (int32_t)(at_ms - end_ms(f));
    if (f->has_new_sound) {
        f->has_new_sound = false;
        f->heard_ms = at_ms;
        f->was_heard = true;
    }
    if (f->was_heard && (int32_t)(at_ms - f->heard_ms) < FILLER_MISSING_MS &&
        (int32_t)(at_ms - f->heard_ms) >= 0) {
        return; /* sound arrives, however late its times are */
    }
    if (!f->started || lag_ms > JUMP_MS || (f->filling && lag_ms < -FILLER_MISSING_MS)) {
        restart(f, at_ms);
        return;
    }
    if (!f->filling && lag_ms <= FILLER_MISSING_MS) {
        return;
    }
    if (!f->announced && f->codec.sample_rate == 0) {
        (void)codec_audio_parse(filler_aac + 2, sizeof(filler_aac) - 2, &f->codec, NULL);
        filler_config(f, f->from_ms, cb, data);
    }
    if (f->codec.sample_rate > 0) {
        f->filling = true;
        fill(f, at_ms, cb, data);
    }
}

void filler_announce(struct filler *f, const struct rtmp_message *m)
{
    struct flv_packet p;
    if (flv_parse_audio(m->body, m->len, &p, NULL) < 0 || p.kind != FLV_CONFIG) {
        return;
    }
    f->from_ms = end_ms(f);
    f->n_frames = 0;
    f->announced = true;
    if (codec_audio_parse(p.data, p.len, &f->codec, NULL) < 0) {
        f->codec = (struct codec_audio){0};
    }
}

bool filler_put(struct filler *f, const struct rtmp_message *m, enum packet_kind kind, recent_cb cb,
                void *data)
{
    if (m->type == RTMP_VIDEO) {
        if (kind != PACKET_CONFIG) {
            on_picture(f, m->timestamp_ms, cb, data);
        }
        return true;
    }
    if (kind == PACKET_CONFIG) {
        filler_announce(f, m);
        return true;
    }
    struct flv_packet p;
    if (flv_parse_audio(m->body, m->len, &p, NULL) == 0 && codec_is_g711(p.codec)) {
        return false; /* platforms refuse it, so they get silence */
    }
    int64_t late_ms = (int32_t)(end_ms(f) - m->timestamp_ms);
    if (f->filling && late_ms > 0 && late_ms < FILLER_MISSING_MS) {
        return false;
    }
    f->announced = true;
    f->has_new_sound = true;
    restart(f, m->timestamp_ms);
    f->n_frames = f->codec.sample_rate > 0; /* silence would follow this frame */
    return true;
}
