#include "media/rtmp/flv.h"

#include <ctype.h>
#include <string.h>

#include "base/bytes.h"
#include "media/codec/av1.h"

#define CLASSIC_AVC  7
#define CLASSIC_HEVC 12 /* not in Adobe's specification, but some encoders send it */
#define SOUND_ALAW   7
#define SOUND_ULAW   8
#define SOUND_EX     9
#define SOUND_AAC    10
#define FRAME_KEY    1
#define FRAME_INFO   5 /* a command for the player */
#define EX_HEADER    0x80u
#define FOURCC_SIZE  4

enum avc_type { AVC_CONFIG = 0, AVC_NALU = 1, AVC_END = 2 };

/* Types of enhanced packets. Numbers with another meaning for video and sound have two names. */
enum ex_type {
    EX_CONFIG = 0,
    EX_FRAMES = 1,
    EX_END = 2,
    EX_VIDEO_FRAMES_NO_COMPOSITION = 3,
    EX_METADATA = 4, /* video: colours; sound: the order of channels */
    EX_AUDIO_MULTITRACK = 5,
    EX_VIDEO_MULTITRACK = 6,
    EX_MODIFIER = 7, /* the real type follows */
};

enum multitrack { ONE_TRACK = 0, MANY_TRACKS = 1, MANY_TRACKS_AND_CODECS = 2 };

static int32_t read_s24(struct cursor *c)
{
    uint32_t v = cursor_be24(c);
    return (int32_t)(v << 8) >> 8;
}

static void take_rest(struct cursor *c, enum flv_kind kind, struct flv_packet *p)
{
    p->len = cursor_left(c);
    p->data = cursor_take(c, p->len);
    p->kind = p->len > 0 ? kind : FLV_IGNORED;
}

static int take_codec(const uint8_t *fourcc, bool video, struct flv_packet *p, struct error *err)
{
    char name[FOURCC_SIZE + 1] = {0};
    for (p->codec = 0; p->codec < (video ? CODEC_VIDEO_IDS : CODEC_OPUS + 1); p->codec++) {
        if (memcmp(fourcc, (video ? codec_video_tags : codec_audio_tags)[p->codec], FOURCC_SIZE) ==
            0) {
            return 0;
        }
    }
    for (size_t i = 0; i < FOURCC_SIZE; i++) {
        name[i] = (char)(isalnum(fourcc[i]) ? fourcc[i] : '?');
    }
    return error_set(err, WEIR_EVERSION, "The codec %s is not supported. Set the encoder to %s.",
                     name, video ? "H.264, HEVC or AV1" : "AAC or Opus");
}

/* --- Enhanced packets --- */

struct ex_packet {
    uint8_t type;
    const uint8_t *fourcc; /* NULL: of an unused track */
    struct cursor body;
};

/* Skips modifiers: the only one defined adds nanoseconds to the time. */
static uint8_t skip_modifiers(struct cursor *c, uint8_t type)
{
    while (type == EX_MODIFIER && cursor_ok(c)) {
        size_t n = cursor_u8(c) + (size_t)1;
        if (n == 256) {
            n = cursor_be16(c) + (size_t)1;
        }
        (void)cursor_take(c, n);
        type = cursor_u8(c) & 0x0f;
    }
    return type;
}

/* Finds a track in a message of one or more tracks. */
static void find_track(struct cursor *c, unsigned track, struct ex_packet *ex, struct flv_packet *p)
{
    uint8_t head = cursor_u8(c);
    uint8_t many = head >> 4;
    const uint8_t *fourcc = many == MANY_TRACKS_AND_CODECS ? NULL : cursor_take(c, FOURCC_SIZE);
    ex->type = head & 0x0f;
    while (cursor_ok(c) && cursor_left(c) > 0) {
        const uint8_t *own = many == MANY_TRACKS_AND_CODECS ? cursor_take(c, FOURCC_SIZE) : fourcc;
        uint8_t id = cursor_u8(c);
        size_t n = many == ONE_TRACK ? cursor_left(c) : cursor_be24(c);
        const uint8_t *data = cursor_take(c, n);
        p->tracks |= id < FLV_TRACKS ? 1u << id : 0;
        if (id == track && cursor_ok(c)) {
            ex->fourcc = own;
            cursor_init(&ex->body, data, n);
        }
    }
}

static struct ex_packet read_enhanced(struct cursor *c, uint8_t head, uint8_t multitrack,
                                      unsigned track, struct flv_packet *p)
{
    struct ex_packet ex = {.type = skip_modifiers(c, head & 0x0f)};
    if (ex.type == multitrack) {
        find_track(c, track, &ex, p);
    } else {
        ex.fourcc = cursor_take(c, FOURCC_SIZE);
        ex.body = *c;
    }
    return ex;
}

/* --- Video --- */

static int parse_enhanced_video(struct cursor *c, uint8_t head, unsigned track,
                                struct flv_packet *p, struct error *err)
{
    struct ex_packet ex = read_enhanced(c, head, EX_VIDEO_MULTITRACK, track, p);
    if (!cursor_ok(c)) {
        return 0;
    }
    if (ex.fourcc == NULL) {
        p->skipped = "further video track";
        return 0;
    }
    if (take_codec(ex.fourcc, true, p, err) < 0) {
        return WEIR_EVERSION;
    }
    switch (ex.type) {
    case EX_CONFIG:
        take_rest(&ex.body, FLV_CONFIG, p);
        break;
    case EX_FRAMES:
        p->composition_ms = p->codec == CODEC_AV1 ? 0 : read_s24(&ex.body);
        take_rest(&ex.body, FLV_FRAME, p);
        c->failed = !cursor_ok(&ex.body);
        break;
    case EX_VIDEO_FRAMES_NO_COMPOSITION:
        take_rest(&ex.body, FLV_FRAME, p);
        break;
    case EX_END:
    case EX_METADATA:
        break;
    default:
        p->skipped = "video packet type that is not defined";
        break;
    }
    if (p->kind == FLV_FRAME && p->codec == CODEC_AV1) {
        size_t n = av1_delimiter_size(p->data, p->len);
        p->data += n;
        p->len -= n;
        p->kind = p->len > 0 ? FLV_FRAME : FLV_IGNORED;
    }
    return 0;
}

static void parse_avc(struct cursor *c, struct flv_packet *p)
{
    uint8_t type = cursor_u8(c);
    if (type == AVC_END) {
        return; /* some encoders omit the composition time */
    }
    p->composition_ms = read_s24(c);
    if (type == AVC_CONFIG || type == AVC_NALU) {
        take_rest(c, type == AVC_CONFIG ? FLV_CONFIG : FLV_FRAME, p);
    } else {
        p->skipped = "video packet type that is not defined";
    }
}

/* Skips a packet that ends inside its header. */
static void finish(const struct cursor *c, const char *cut_short, struct flv_packet *p,
                   struct flv_packet *ret_packet)
{
    *ret_packet = cursor_ok(c) ? *p : (struct flv_packet){.skipped = cut_short};
}

static int parse_video(const uint8_t *body, size_t len, unsigned track,
                       struct flv_packet *ret_packet, struct error *err)
{
    struct cursor c;
    cursor_init(&c, body, len);
    uint8_t head = cursor_u8(&c);
    uint8_t frame_type = (head >> 4) & 7;
    uint8_t codec = head & 0x0f;
    struct flv_packet p = {.kind = FLV_IGNORED, .key = frame_type == FRAME_KEY};
    int rc = 0;
    if (frame_type == FRAME_INFO || len <= 1) {
        c.failed = len <= 1;
    } else if ((head & EX_HEADER) != 0) {
        rc = parse_enhanced_video(&c, head, track, &p, err);
    } else if (codec == CLASSIC_AVC || codec == CLASSIC_HEVC) {
        p.codec = codec == CLASSIC_AVC ? CODEC_H264 : CODEC_HEVC;
        parse_avc(&c, &p);
    } else {
        rc = error_set(err, WEIR_EVERSION,
                       "The video codec %u is not supported. Set the encoder to H.264.", codec);
    }
    if (rc == 0) {
        finish(&c, "video message cut short", &p, ret_packet);
    }
    return rc;
}

/* --- Sound --- */

static int parse_enhanced_audio(struct cursor *c, uint8_t head, unsigned track,
                                struct flv_packet *p, struct error *err)
{
    struct ex_packet ex = read_enhanced(c, head, EX_AUDIO_MULTITRACK, track, p);
    if (!cursor_ok(c)) {
        return 0;
    }
    if (ex.fourcc == NULL) {
        p->skipped = "further audio track";
        return 0;
    }
    if (take_codec(ex.fourcc, false, p, err) < 0) {
        return WEIR_EVERSION;
    }
    if (ex.type == EX_CONFIG || ex.type == EX_FRAMES) {
        take_rest(&ex.body, ex.type == EX_CONFIG ? FLV_CONFIG : FLV_FRAME, p);
    } else if (ex.type != EX_END && ex.type != EX_METADATA) {
        p->skipped = "audio packet type that is not defined";
    }
    return 0;
}

static int parse_audio(const uint8_t *body, size_t len, unsigned track,
                       struct flv_packet *ret_packet, struct error *err)
{
    struct cursor c;
    cursor_init(&c, body, len);
    uint8_t head = cursor_u8(&c);
    uint8_t format = head >> 4;
    struct flv_packet p = {.kind = FLV_IGNORED, .key = true};
    int rc = 0;
    if (len <= 1) {
        c.failed = true; /* for every codec: some encoders send it when muted */
    } else if (format == SOUND_EX) {
        rc = parse_enhanced_audio(&c, head, track, &p, err);
    } else if (format == SOUND_ALAW || format == SOUND_ULAW) {
        /* Always 8 kHz and mono: the header has no such rate, and cameras fill it at will. */
        p.codec = format == SOUND_ALAW ? CODEC_ALAW : CODEC_ULAW;
        take_rest(&c, FLV_FRAME, &p);
    } else if (format == SOUND_AAC) {
        uint8_t type = cursor_u8(&c);
        take_rest(&c, type == 0 ? FLV_CONFIG : FLV_FRAME, &p);
    } else {
        rc = error_set(err, WEIR_EVERSION,
                       "The audio codec %u is not supported. Set the encoder to AAC.", format);
    }
    if (rc == 0) {
        finish(&c, "audio message cut short", &p, ret_packet);
    }
    return rc;
}

int flv_parse_track(const uint8_t *body, size_t len, bool video, unsigned track,
                    struct flv_packet *ret_packet, struct error *err)
{
    return (video ? parse_video : parse_audio)(body, len, track, ret_packet, err);
}

int flv_parse_video(const uint8_t *body, size_t len, struct flv_packet *ret_packet,
                    struct error *err)
{
    return parse_video(body, len, 0, ret_packet, err);
}

int flv_parse_audio(const uint8_t *body, size_t len, struct flv_packet *ret_packet,
                    struct error *err)
{
    return parse_audio(body, len, 0, ret_packet, err);
}

int flv_video_config(const struct flv_packet *p, struct codec_video *ret_video)
{
    uint8_t config[CODEC_VIDEO_CONFIG_MAX];
    size_t tag = p->codec == CODEC_H264 ? 0 : CODEC_TAG_SIZE;
    if (p->len > sizeof(config) - tag) {
        return WEIR_ETOOBIG;
    }
    memcpy(config, codec_video_tags[p->codec], tag);
    memcpy(config + tag, p->data, p->len);
    return codec_video_parse(config, tag + p->len, ret_video, NULL);
}
