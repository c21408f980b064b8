#include "media/input/tags.h"

#include <string.h>

#include "media/codec/bits.h"
#include "media/codec/h264.h"
#include "media/codec/opus.h"

#define TICKS_PER_MS 90
#define START_TICKS  (10000 * TICKS_PER_MS) /* the other track may start earlier */
#define WRAP         (INT64_C(1) << 33)
#define CONFIG_MAX   65535

enum { HEVC_VPS = 32, HEVC_SPS, HEVC_PPS, HEVC_DELIMITER };

void tags_init(struct tags *t, enum tags_codec codec, struct tags_stream *stream)
{
    *t = (struct tags){.stream = stream, .codec = codec, .ticks = TAGS_NO_TIME};
    bytes_init(&t->config, CONFIG_MAX);
    bytes_init(&t->next_config, CONFIG_MAX);
    bytes_init(&t->body, RTMP_MESSAGE_MAX);
}

void tags_close(struct tags *t)
{
    bytes_close(&t->config);
    bytes_close(&t->next_config);
    bytes_close(&t->body);
}

static int64_t distance(int64_t from, int64_t to)
{
    int64_t d = (int64_t)(((uint64_t)to - (uint64_t)from) % WRAP);
    return d < WRAP / 2 ? d : d - WRAP;
}

uint32_t tags_timestamp_ms(const struct tags_stream *s, int64_t dts)
{
    return (uint32_t)((s->ticks + distance(s->dts, dts)) / TICKS_PER_MS);
}

static struct bytes *begin(struct bytes *b, const char *head, size_t len)
{
    bytes_reset(b);
    bytes_put(b, head, len);
    return b;
}

static void emit(struct tags *t, const struct bytes *b)
{
    if (t->config.len > 0 && bytes_error(b) == 0) {
        t->stream->cb(t->stream->data, t->codec <= TAGS_HEVC ? RTMP_VIDEO : RTMP_AUDIO,
                      (uint32_t)(t->ticks / TICKS_PER_MS), b->data, b->len);
    }
}

static void emit_config(struct tags *t)
{
    struct bytes old = t->config, next = t->next_config;
    if (bytes_error(&next) == 0 &&
        (old.len != next.len || memcmp(old.data, next.data, old.len) != 0)) {
        t->config = next;
        t->next_config = old;
        emit(t, &t->config);
    }
}

/* --- Video --- */

static void put_composition(struct tags *t, const struct tags_frame *f)
{
    int64_t ticks = f->dts != TAGS_NO_TIME && f->pts != TAGS_NO_TIME ? distance(f->dts, f->pts) : 0;
    int64_t ms = (t->ticks + ticks) / TICKS_PER_MS - t->ticks / TICKS_PER_MS;
    bytes_put_be24(&t->body, (uint32_t)ms & 0xffffff);
}

static void put_h264(struct tags *t, const struct tags_frame *f)
{
    struct h264_unit unit;
    begin(&t->body, f->key ? "\x17\1" : "\x27\1", 2);
    put_composition(t, f);
    h264_put_unit(&t->body, f->data, f->len, 4, &unit);
    /* With one reference picture, FFmpeg calls every I picture a key frame, also at a scene cut. */
    bool is_entry = unit.idr || unit.recovery || unit.sps != NULL;
    if (!is_entry && bytes_error(&t->body) == 0) {
        t->body.data[0] = 0x27;
    }
    if (h264_put_config(begin(&t->next_config, "\x17\0\0\0\0", 5), &unit)) {
        emit_config(t);
    }
    emit(t, &t->body);
}

struct unit {
    const uint8_t *data;
    size_t len;
};

/* The NAL unit behind the next start code. */
static bool next_unit(struct unit *rest, struct unit *ret_unit)
{
    const uint8_t *end = rest->data + rest->len, *at = memmem(rest->data, rest->len, "\0\0\1", 3);
    if (at == NULL) {
        return false;
    }
    at += 3;
    const uint8_t *next = memmem(at, (size_t)(end - at), "\0\0\1", 3);
    next = next != NULL ? next : end;
    *rest = (struct unit){next, (size_t)(end - next)};
    while (next > at && next[-1] == 0) {
        next--;
    }
    *ret_unit = (struct unit){at, (size_t)(next - at)};
    return true;
}

/* The fixed part of an HEVCDecoderConfigurationRecord (ISO/IEC 14496-15, section 8.3.3.1), from a
 * sequence parameter set (H.265, section 7.3.2.2). */
static bool put_hevc_format(struct bytes *out, struct unit sps)
{
    uint8_t plain[256] = {0};
    struct bits b = {.data = plain,
                     .n_bits = 8 * bits_unescape(sps.data, sps.len, plain, sizeof(plain))};
    unsigned layers = (plain[2] >> 1 & 7u) + 1, skipped = layers > 1 ? 17 : 15;
    for (unsigned i = 0; i + 1 < layers; i++) { /* profiles and levels of sub-layers */
        unsigned present = (unsigned)load_be16(plain + 15) >> (14 - 2 * i);
        skipped += (present & 2 ? 11 : 0) + (present & 1);
    }
    while (skipped-- > 0) {
        (void)bits_read(&b, 8);
    }
    (void)bits_ue(&b); /* id */
    uint32_t chroma = bits_ue(&b);
    (void)bits_read(&b, chroma == 3); /* separate planes */
    (void)bits_ue(&b);                /* width */
    (void)bits_ue(&b);                /* height */
    for (uint32_t edges = 4 * bits_read(&b, 1); edges > 0; edges--) {
        (void)bits_ue(&b);
    }
    bytes_put_u8(out, 1);
    bytes_put(out, plain + 3, 12); /* profile, tier and level */
    bytes_put_be24(out, 0xf000fc); /* segmentation and parallelism: unknown */
    bytes_put_u8(out, (uint8_t)(0xfc | chroma));
    bytes_put_u8(out, (uint8_t)(0xf8 | bits_ue(&b))); /* bit depths */
    bytes_put_u8(out, (uint8_t)(0xf8 | bits_ue(&b)));
    bytes_put_be16(out, 0); /* frame rate */
    bytes_put_u8(out, (uint8_t)(layers << 3 | (plain[2] & 1u) << 2 | 3));
    return !b.failed;
}

static void put_hevc(struct tags *t, const struct tags_frame *f)
{
    struct unit rest = {f->data, f->len}, unit, sets[3] = {{0}};
    begin(&t->body, f->key ? "\x91hvc1" : "\xa1hvc1", 5);
    put_composition(t, f);
    while (next_unit(&rest, &unit)) {
        unsigned type = unit.len >= 2 ? unit.data[0] >> 1 & 63u : HEVC_DELIMITER;
        if (type >= HEVC_VPS && type <= HEVC_PPS) {
            sets[type - HEVC_VPS] = unit;
        }
        if (type != HEVC_DELIMITER) {
            bytes_put_be32(&t->body, (uint32_t)unit.len);
            bytes_put(&t->body, unit.data, unit.len);
        }
    }
    struct bytes *config = begin(&t->next_config, "\x90hvc1", 5);
    if (sets[0].len > 0 && sets[1].len > 0 && sets[2].len > 0 && put_hevc_format(config, sets[1])) {
        bytes_put_u8(config, 3);
        for (unsigned i = 0; i < 3; i++) {
            bytes_put_u8(config, (uint8_t)(0x80 | (HEVC_VPS + i)));
            bytes_put_be16(config, 1);
            bytes_put_be16(config, (uint16_t)sets[i].len);
            bytes_put(config, sets[i].data, sets[i].len);
        }
        emit_config(t);
    }
    emit(t, &t->body);
}

/* --- Sound: only the first frame of a PES packet has a time stamp --- */

static void put_aac(struct tags *t, const struct tags_frame *f)
{
    struct codec_audio aac;
    if (codec_audio_parse(f->config, f->config_len, &aac, NULL) < 0) {
        return;
    }
    bytes_put(begin(&t->next_config, "\xaf\0", 2), f->config, f->config_len);
    emit_config(t);
    bytes_put(begin(&t->body, "\xaf\1", 2), f->data, f->len);
    emit(t, &t->body);
    t->ticks += (int64_t)aac.frame_samples * 1000 * TICKS_PER_MS / aac.sample_rate;
}

static void put_opus(struct tags *t, const struct tags_frame *f)
{
    bytes_put(begin(&t->next_config, "\x90Opus", 5), f->config, f->config_len);
    emit_config(t);
    bytes_put(begin(&t->body, "\x91Opus", 5), f->data, f->len);
    emit(t, &t->body);
    t->ticks += (int64_t)opus_samples(f->data, f->len) * TICKS_PER_MS / 48;
}

void tags_put(struct tags *t, const struct tags_frame *frame)
{
    static void (*const put[])(struct tags *, const struct tags_frame *) = {[TAGS_H264] = put_h264,
                                                                            [TAGS_HEVC] = put_hevc,
                                                                            [TAGS_AAC] = put_aac,
                                                                            [TAGS_OPUS] = put_opus};
    struct tags_stream *s = t->stream;
    if (frame->dts != TAGS_NO_TIME) {
        s->ticks = s->started ? s->ticks + distance(s->dts, frame->dts) : START_TICKS;
        s->dts = frame->dts;
        s->started = true;
        t->ticks = s->ticks;
    }
    if (t->ticks != TAGS_NO_TIME && frame->len > 0) {
        put[t->codec](t, frame);
    }
}
