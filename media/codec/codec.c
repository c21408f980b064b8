#include "media/codec/codec.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "media/codec/aac.h"
#include "media/codec/av1.h"
#include "media/codec/bits.h"
#include "media/codec/g711.h"
#include "media/codec/hevc.h"
#include "media/codec/opus.h"

#define SPS_MAX      512
#define SAR_EXTENDED 255
#define SAR_MAX      8 /* more extreme ratios are errors */

const char codec_video_tags[CODEC_VIDEO_IDS][CODEC_TAG_SIZE + 1] = {"avc1", "hvc1", "av01"};
const char codec_audio_tags[CODEC_AUDIO_IDS][CODEC_TAG_SIZE + 1] = {"mp4a", "Opus", "alaw", "ulaw"};

static bool has_tag(const uint8_t *data, size_t len, const char *tag)
{
    return len >= CODEC_TAG_SIZE && memcmp(data, tag, CODEC_TAG_SIZE) == 0;
}

/* --- H.264 --- */

static void skip_scaling_list(struct bits *b, unsigned size)
{
    int32_t last = 8, next = 8;
    for (unsigned i = 0; i < size && !b->failed; i++) {
        if (next != 0) {
            next = (last + bits_se(b) % 256 + 256) % 256;
        }
        last = next == 0 ? last : next;
    }
}

static bool profile_has_chroma(uint32_t profile)
{
    static const uint8_t profiles[] = {100, 110, 122, 244, 44,  83, 86,
                                       118, 128, 138, 139, 134, 135};
    return memchr(profiles, (int)profile, sizeof(profiles)) != NULL;
}

/* Returns chroma_format_idc. */
static uint32_t read_chroma(struct bits *b, struct codec_h264_sps *facts)
{
    uint32_t chroma = bits_ue(b);
    if (chroma == 3) {
        facts->separate_planes = bits_read(b, 1) != 0;
    }
    bits_ue(b);
    bits_ue(b);
    bits_read(b, 1);
    if (bits_read(b, 1) != 0) {
        for (unsigned i = 0; i < (chroma == 3 ? 12u : 8u); i++) {
            if (bits_read(b, 1) != 0) {
                skip_scaling_list(b, i < 6 ? 16 : 64);
            }
        }
    }
    return chroma;
}

static void read_picture_order(struct bits *b, struct codec_h264_sps *facts)
{
    uint32_t type = bits_ue(b);
    facts->order_type = type;
    if (type == 0) {
        facts->order_bits = bits_ue(b) + 4;
    } else if (type == 1) {
        bits_read(b, 1);
        bits_se(b);
        bits_se(b);
        uint32_t n = bits_ue(b);
        for (uint32_t i = 0; i < n && !b->failed; i++) {
            bits_se(b);
        }
    }
}

/* Follows the sample aspect ratio. */
static uint8_t read_transfer(struct bits *b)
{
    if (bits_read(b, 1) != 0) {
        bits_read(b, 1); /* overscan */
    }
    if (bits_read(b, 1) == 0 || (bits_read(b, 5) & 1) == 0) {
        return 0;
    }
    bits_read(b, 8); /* primaries */
    return (uint8_t)bits_read(b, 8);
}

/* Reads the start of the usability information, clause E.1.1: the sample aspect ratio. */
static void read_aspect(struct bits *b, bool has_usability, struct codec_video *avc)
{
    static const uint8_t ratios[][2] = {{1, 1},   {1, 1},    {12, 11}, {10, 11}, {16, 11}, {40, 33},
                                        {24, 11}, {20, 11},  {32, 11}, {80, 33}, {18, 11}, {15, 11},
                                        {64, 33}, {160, 99}, {4, 3},   {3, 2},   {2, 1}};
    uint32_t width = 1, height = 1;
    if (has_usability && bits_read(b, 1) != 0) {
        uint32_t idc = bits_read(b, 8);
        if (idc == SAR_EXTENDED) {
            width = bits_read(b, 16);
            height = bits_read(b, 16);
        } else if (idc < sizeof(ratios) / sizeof(ratios[0])) {
            width = ratios[idc][0];
            height = ratios[idc][1];
        }
    }
    bool sane = !b->failed && width > 0 && height > 0 && width / height < SAR_MAX &&
                height / width < SAR_MAX;
    uint64_t shown = sane ? ((uint64_t)avc->width * width + height / 2) / height : 0;
    sane = shown > 0 && shown <= 2 * CODEC_DIMENSION_MAX;
    avc->sar_width = sane ? width : 1;
    avc->sar_height = sane ? height : 1;
    avc->display_width = sane ? (uint32_t)shown : avc->width;
}

/* Reads picture size and shape from a sequence parameter set; false when malformed or out of
 * bounds. */
static bool sps_size(const uint8_t *sps, size_t len, struct codec_video *avc,
                     struct codec_h264_sps *facts)
{
    uint8_t raw[SPS_MAX];
    size_t n = bits_unescape(sps, len, raw, sizeof(raw));
    struct bits b = {.data = raw, .n_bits = n * 8};
    bits_read(&b, 8);
    uint32_t profile = bits_read(&b, 8);
    bits_read(&b, 16);
    facts->id = bits_ue(&b);
    uint32_t chroma = profile_has_chroma(profile) ? read_chroma(&b, facts) : 1;
    facts->has_chroma = chroma != 0;
    facts->num_bits = bits_ue(&b) + 4;
    read_picture_order(&b, facts);
    facts->references = bits_ue(&b);
    bits_read(&b, 1);
    uint64_t width = ((uint64_t)bits_ue(&b) + 1) * 16;
    uint64_t map_units = (uint64_t)bits_ue(&b) + 1;
    uint32_t frame_only = bits_read(&b, 1);
    uint64_t height = map_units * 16 * (2 - frame_only);
    facts->has_fields = frame_only == 0;
    facts->has_pairs = facts->has_fields && bits_read(&b, 1) != 0;
    bits_read(&b, 1);
    uint64_t crop_x = 0, crop_y = 0;
    if (bits_read(&b, 1) != 0) {
        uint64_t unit_x = chroma == 1 || chroma == 2 ? 2 : 1;
        uint64_t unit_y = (chroma == 1 ? 2u : 1u) * (2 - frame_only);
        uint64_t left = bits_ue(&b), right = bits_ue(&b), top = bits_ue(&b), bottom = bits_ue(&b);
        crop_x = unit_x * (left + right);
        crop_y = unit_y * (top + bottom);
    }
    if (b.failed || width > CODEC_DIMENSION_MAX || height > CODEC_DIMENSION_MAX ||
        crop_x >= width || crop_y >= height) {
        return false;
    }
    facts->macroblocks = (uint32_t)(width / 16 * (height / 16));
    avc->width = (uint32_t)(width - crop_x);
    avc->height = (uint32_t)(height - crop_y);
    avc->interlaced = frame_only == 0;
    bool has_usability = bits_read(&b, 1) != 0;
    read_aspect(&b, has_usability, avc);
    avc->transfer = has_usability ? read_transfer(&b) : 0;
    return true;
}

struct codec_h264_sps codec_h264_sps(const uint8_t *unit, size_t len)
{
    struct codec_video video;
    struct codec_h264_sps facts = {0};
    return sps_size(unit, len, &video, &facts) ? facts : (struct codec_h264_sps){0};
}

static int parse_h264(const uint8_t *data, size_t len, struct codec_video *ret_avc,
                      struct error *err)
{
    struct codec_video avc = {.config_len = len};
    struct cursor c;
    cursor_init(&c, data, len);
    uint8_t version = cursor_u8(&c);
    uint8_t profile = cursor_u8(&c);
    uint8_t compatibility = cursor_u8(&c);
    uint8_t level = cursor_u8(&c);
    uint8_t nal_length = (cursor_u8(&c) & 3) + 1;
    uint8_t n_sps = cursor_u8(&c) & 0x1f;
    uint16_t sps_len = cursor_be16(&c);
    const uint8_t *sps = cursor_take(&c, sps_len);
    if (!cursor_ok(&c) || version != 1 || n_sps == 0) {
        return error_set(err, WEIR_EPROTO, "malformed H.264 configuration");
    }
    if (nal_length == 3) {
        return error_set(err, WEIR_EPROTO, "H.264 with NAL unit lengths of 3 bytes");
    }
    if (!sps_size(sps, sps_len, &avc, &(struct codec_h264_sps){0})) {
        return error_set(err, WEIR_EPROTO, "malformed H.264 sequence parameters");
    }
    memcpy(avc.config, data, len);
    (void)snprintf(avc.name, sizeof(avc.name), "avc1.%02x%02x%02x", profile, compatibility, level);
    *ret_avc = avc;
    return 0;
}

/* --- Any video --- */

int codec_video_parse(const uint8_t *data, size_t len, struct codec_video *ret_video,
                      struct error *err)
{
    bool hevc = has_tag(data, len, codec_video_tags[CODEC_HEVC]);
    if (len > CODEC_VIDEO_CONFIG_MAX) {
        return error_set(err, WEIR_ETOOBIG, "video configuration of %zu bytes", len);
    }
    if (!hevc && !has_tag(data, len, codec_video_tags[CODEC_AV1])) {
        return parse_h264(data, len, ret_video, err);
    }
    struct codec_video v = {
        .id = hevc ? CODEC_HEVC : CODEC_AV1, .config_len = len, .sar_width = 1, .sar_height = 1};
    bool ok =
        (hevc ? hevc_describe : av1_describe)(data + CODEC_TAG_SIZE, len - CODEC_TAG_SIZE, &v);
    if (!ok || v.width > CODEC_DIMENSION_MAX || v.height > CODEC_DIMENSION_MAX) {
        return error_set(err, WEIR_EPROTO, "malformed %s configuration", hevc ? "HEVC" : "AV1");
    }
    v.display_width = v.width;
    memcpy(v.config, data, len);
    *ret_video = v;
    return 0;
}

const uint8_t *codec_video_record(const struct codec_video *v, size_t *ret_len)
{
    size_t tag = v->id == CODEC_H264 ? 0 : CODEC_TAG_SIZE;
    *ret_len = v->config_len - tag;
    return v->config + tag;
}

bool codec_video_equal(const struct codec_video *a, const struct codec_video *b)
{
    return a->config_len == b->config_len && memcmp(a->config, b->config, a->config_len) == 0 &&
           a->orientation.quarters == b->orientation.quarters &&
           a->orientation.mirrored == b->orientation.mirrored;
}

struct codec_matrix codec_orientation_matrix(struct codec_orientation orientation)
{
    static const struct codec_matrix turns[] = {
        {1, 0, 0, 1}, {0, -1, 1, 0}, {-1, 0, 0, -1}, {0, 1, -1, 0}};
    struct codec_matrix m = turns[orientation.quarters % 4];
    if (orientation.mirrored) {
        m.a = -m.a;
        m.b = -m.b;
    }
    return m;
}

uint32_t codec_video_lines(const struct codec_video *v)
{
    return v->display_width < v->height ? v->display_width : v->height;
}

bool codec_is_common(const char *codecs)
{
    static const char *const profiles[] = {"avc1.42", "avc1.4d", "avc1.64"};
    for (size_t i = 0; i < sizeof(profiles) / sizeof(profiles[0]); i++) {
        if (strncmp(codecs, profiles[i], strlen(profiles[i])) == 0) {
            return strstr(codecs, OPUS_NAME) == NULL;
        }
    }
    return false;
}

/* --- Sound --- */

static uint32_t read_object_type(struct bits *b)
{
    uint32_t type = bits_read(b, 5);
    return type == 31 ? 32 + bits_read(b, 6) : type;
}

static uint32_t read_sample_rate(struct bits *b)
{
    static const uint32_t rates[] = {96000, 88200, 64000, 48000, 44100, 32000, 24000,
                                     22050, 16000, 12000, 11025, 8000,  7350};
    uint32_t index = bits_read(b, 4);
    if (index == 15) {
        return bits_read(b, 24);
    }
    return index < sizeof(rates) / sizeof(rates[0]) ? rates[index] : 0;
}

static bool describe_g711(const uint8_t *data, size_t len, struct codec_audio *ret_audio)
{
    enum codec_audio_id id =
        has_tag(data, len, codec_audio_tags[CODEC_ALAW]) ? CODEC_ALAW : CODEC_ULAW;
    if (len != CODEC_TAG_SIZE || !has_tag(data, len, codec_audio_tags[id])) {
        return false;
    }
    *ret_audio = (struct codec_audio){.id = id,
                                      .config_len = len,
                                      .sample_rate = G711_HZ,
                                      .channels = 1,
                                      .frame_samples = G711_FRAME_SAMPLES};
    memcpy(ret_audio->config, data, len);
    memcpy(ret_audio->name, data, len);
    return true;
}

int codec_audio_parse(const uint8_t *data, size_t len, struct codec_audio *ret_aac,
                      struct error *err)
{
    static const uint8_t channels_of[16] = {2, 1, 2, 3, 4, 5, 6, 8, 0, 0, 0, 7, 8, 0, 8, 0};
    struct codec_audio aac = {.config_len = len};
    if (has_tag(data, len, codec_audio_tags[CODEC_OPUS])) {
        return opus_describe(data, len, ret_aac, err);
    }
    if (describe_g711(data, len, ret_aac)) {
        return 0;
    }
    if (len > CODEC_AUDIO_CONFIG_MAX) {
        return error_set(err, WEIR_ETOOBIG, "AAC configuration of %zu bytes", len);
    }
    struct bits b = {.data = data, .n_bits = len * 8};
    uint32_t type = read_object_type(&b);
    aac.sample_rate = read_sample_rate(&b);
    aac.channels = channels_of[bits_read(&b, 4)];
    uint32_t core = type;
    if (type == 5 || type == 29) { /* SBR, PS: the core's own type follows */
        (void)read_sample_rate(&b);
        core = read_object_type(&b);
    }
    aac.frame_samples = bits_read(&b, 1) != 0 ? 960 : 1024;
    if (b.failed || aac.sample_rate < 7350 || aac.sample_rate > 96000 || aac.channels == 0) {
        return error_set(err, WEIR_EPROTO, "malformed AAC configuration");
    }
    if (core == 0 || core > 4) {
        return error_set(err, WEIR_EVERSION,
                         "AAC object type %u is not supported: set the encoder to AAC-LC", core);
    }
    memcpy(aac.config, data, len);
    (void)snprintf(aac.name, sizeof(aac.name), "mp4a.40.%u", type);
    *ret_aac = aac;
    return 0;
}

uint32_t codec_audio_samples(const struct codec_audio *a, const uint8_t *frame, size_t len)
{
    return a->id == CODEC_OPUS ? opus_samples(frame, len) : a->frame_samples;
}

size_t codec_audio_silence(const struct codec_audio *a, uint8_t ret_frame[CODEC_SILENCE_MAX])
{
    if (codec_is_g711(a->id)) {
        ret_frame[0] = a->id == CODEC_ALAW ? 0xd5 : 0xff;
        return 1;
    }
    return a->id == CODEC_OPUS ? opus_silence(a->frame_samples, ret_frame)
                               : aac_silence_for(a->config, a->config_len, ret_frame);
}

/* Encoders may add three bytes to AAC's usual two, to declare that there is no SBR. */
bool codec_audio_equal(const struct codec_audio *a, const struct codec_audio *b)
{
    static const uint8_t no_sbr[] = {0x56, 0xe5, 0x00};
    size_t common = a->config_len < b->config_len ? a->config_len : b->config_len;
    const uint8_t *more = a->config_len > common ? a->config : b->config;
    size_t n_more = a->config_len + b->config_len - 2 * common;
    return memcmp(a->config, b->config, common) == 0 &&
           (n_more == 0 || (n_more == sizeof(no_sbr) && common == 2 &&
                            memcmp(more + common, no_sbr, n_more) == 0));
}

bool codec_audio_is_surround(const struct codec_audio *audio)
{
    return audio->id == CODEC_AAC && strcmp(audio->name, "mp4a.40.2") == 0 &&
           aac_channel_config(audio->config, audio->config_len) > 2;
}
