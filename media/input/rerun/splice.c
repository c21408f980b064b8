#include "media/input/rerun/splice.h"

#include <sys/param.h>

#include "media/package/unpack.h"

#define SAMPLES_BYTES_MAX (8u << 20)
#define TIME_US_MAX       (INT64_C(1) << 52)
#define SECOND_US         INT64_C(1000000)
#define SECOND_NS         INT64_C(1000000000)
#define FILL_NS_MAX       SECOND_NS /* the intake fills longer gaps */

/* The first byte of a tag. */
#define FLV_H264     0x07u
#define FLV_KEY      0x10u
#define FLV_INTER    0x20u
#define FLV_ENHANCED 0x80u
#define FLV_OPUS     0x90u
#define FLV_AAC      0xafu
enum tag_kind { TAG_CONFIG, TAG_FRAME };

void splice_init(struct splice *s, tags_cb cb, void *data)
{
    *s = (struct splice){.cb = cb, .data = data, .needs_key = true};
    bytes_init(&s->pictures, SAMPLES_BYTES_MAX);
    bytes_init(&s->sounds, SAMPLES_BYTES_MAX);
    bytes_init(&s->tag, RTMP_MESSAGE_MAX);
}

void splice_close(struct splice *s)
{
    bytes_close(&s->pictures);
    bytes_close(&s->sounds);
    bytes_close(&s->tag);
}

/* --- Tags --- */

static int64_t ms_of(int64_t us)
{
    return (us + 500) / 1000;
}

static int emit(struct splice *s, enum rtmp_media type, int64_t at_us, const uint8_t *data,
                size_t len)
{
    bytes_put(&s->tag, data, len);
    int rc = bytes_error(&s->tag);
    if (rc == 0) {
        s->cb(s->data, type, (uint32_t)ms_of(at_us), s->tag.data, s->tag.len);
    }
    bytes_reset(&s->tag);
    return rc;
}

static void put_video_head(struct splice *s, enum tag_kind kind, bool is_key, int64_t delay_ms)
{
    unsigned picture = is_key ? FLV_KEY : FLV_INTER;
    if (s->video.id == CODEC_H264) {
        bytes_put_u8(&s->tag, (uint8_t)(picture | FLV_H264));
        bytes_put_u8(&s->tag, (uint8_t)kind);
    } else {
        bytes_put_u8(&s->tag, (uint8_t)(FLV_ENHANCED | picture | kind));
        bytes_put(&s->tag, codec_video_tags[s->video.id], CODEC_TAG_SIZE);
    }
    if (s->video.id == CODEC_H264 || (s->video.id == CODEC_HEVC && kind == TAG_FRAME)) {
        bytes_put_be24(&s->tag, (uint32_t)delay_ms & 0xffffff);
    }
}

static int emit_sound(struct splice *s, enum tag_kind kind, int64_t at_us, const uint8_t *data,
                      size_t len)
{
    if (s->audio.id == CODEC_AAC) {
        bytes_put_u8(&s->tag, FLV_AAC);
        bytes_put_u8(&s->tag, (uint8_t)kind);
    } else {
        bytes_put_u8(&s->tag, (uint8_t)(FLV_OPUS | kind));
        bytes_put(&s->tag, codec_audio_tags[s->audio.id], CODEC_TAG_SIZE);
    }
    return emit(s, RTMP_AUDIO, at_us, data, len);
}

static int announce(struct splice *s, int64_t at_us)
{
    int rc = 0;
    if (s->video.config_len > 0) {
        size_t len = 0;
        const uint8_t *record = codec_video_record(&s->video, &len);
        put_video_head(s, TAG_CONFIG, true, 0);
        rc = emit(s, RTMP_VIDEO, at_us, record, len);
    }
    if (rc == 0 && s->audio.config_len > 0) {
        rc = emit_sound(s, TAG_CONFIG, at_us, s->audio.config, s->audio.config_len);
    }
    s->is_announced = rc == 0;
    return rc;
}

/* --- Samples --- */

static int64_t time_us(const struct splice *s, const struct unpack_sample *sample)
{
    int64_t hz = sample->video ? CMAF_VIDEO_HZ : s->audio.sample_rate;
    return (sample->dts * SECOND_US / hz) + s->place.shift_us;
}

static int put_picture(struct splice *s, const struct unpack_sample *sample, int64_t at_us)
{
    int64_t shown_us = at_us + (sample->facts.composition * SECOND_US / CMAF_VIDEO_HZ);
    if (s->needs_key && sample->facts.sync) {
        s->needs_key = false;
        s->entry_us = shown_us;
    }
    if (s->needs_key || shown_us < s->entry_us) { /* it refers to a picture before the jump */
        return 0;
    }
    put_video_head(s, TAG_FRAME, sample->facts.sync, ms_of(shown_us) - ms_of(at_us));
    return emit(s, RTMP_VIDEO, at_us, sample->data, sample->facts.size);
}

static int64_t sound_ns(const struct splice *s, const uint8_t *frame, size_t len)
{
    return codec_audio_samples(&s->audio, frame, len) * SECOND_NS / s->audio.sample_rate;
}

static int append_sound(struct splice *s, const uint8_t *frame, size_t len)
{
    int64_t at_us = s->sound_end_ns / 1000;
    s->sound_end_ns += sound_ns(s, frame, len);
    return emit_sound(s, TAG_FRAME, at_us, frame, len);
}

static int fill_sound(struct splice *s, int64_t until_ns)
{
    uint8_t silence[CODEC_SILENCE_MAX];
    size_t len = codec_audio_silence(&s->audio, silence);
    int64_t frame_ns = len > 0 ? sound_ns(s, silence, len) : 0;
    int rc = 0;
    if (frame_ns == 0 || s->sound_end_ns == 0 || until_ns - s->sound_end_ns > FILL_NS_MAX) {
        s->sound_end_ns = until_ns;
    }
    while (rc == 0 && until_ns - s->sound_end_ns > frame_ns / 2) {
        rc = append_sound(s, silence, len);
    }
    return rc;
}

static int put_sound(struct splice *s, const struct unpack_sample *sample, int64_t at_us)
{
    /* With a margin, so that rounded times don't drop and add frames in turns. */
    int64_t tolerance_ns = sound_ns(s, sample->data, sample->facts.size) * 11 / 20;
    int64_t gap_ns = (at_us * 1000) - s->sound_end_ns;
    if (gap_ns < -tolerance_ns) {
        return 0;
    }
    int rc = gap_ns > tolerance_ns ? fill_sound(s, at_us * 1000) : 0;
    return rc == 0 ? append_sound(s, sample->data, sample->facts.size) : rc;
}

static int put_sample(struct splice *s, const struct unpack_sample *sample)
{
    int64_t at_us = time_us(s, sample);
    if (at_us < s->place.from_us || at_us >= s->place.until_us) {
        s->needs_key = s->needs_key || sample->video;
        return 0;
    }
    int rc = s->is_announced ? 0 : announce(s, at_us);
    if (rc != 0) {
        return rc;
    }
    return sample->video ? put_picture(s, sample, at_us) : put_sound(s, sample, at_us);
}

/* --- Segments --- */

static int collect(void *data, const struct unpack_sample *sample)
{
    struct splice *s = data;
    struct bytes *list = sample->video ? &s->pictures : &s->sounds;
    if (sample->video ? s->video.config_len == 0 : s->audio.sample_rate == 0) {
        return WEIR_EPROTO;
    }
    if (sample->facts.size > 0) {
        bytes_put(list, sample, sizeof(*sample));
    }
    return bytes_error(list);
}

/* NULL: behind the last one. */
static const struct unpack_sample *sample_at(const struct bytes *list, size_t i)
{
    const void *all = list->data;
    return i < list->len / sizeof(struct unpack_sample) ? (const struct unpack_sample *)all + i
                                                        : NULL;
}

static int put_in_order(struct splice *s)
{
    size_t n_pictures = 0, n_sounds = 0;
    int rc = 0;
    while (rc == 0) {
        const struct unpack_sample *picture = sample_at(&s->pictures, n_pictures);
        const struct unpack_sample *sound = sample_at(&s->sounds, n_sounds);
        if (picture != NULL && (sound == NULL || time_us(s, picture) <= time_us(s, sound))) {
            rc = put_sample(s, picture);
            n_pictures++;
        } else if (sound != NULL) {
            rc = put_sample(s, sound);
            n_sounds++;
        } else {
            break;
        }
    }
    return rc;
}

void splice_place_encode(const struct splice_place *place, uint8_t ret_head[SPLICE_PLACE_BYTES])
{
    store_le64(ret_head, (uint64_t)place->shift_us);
    store_le64(ret_head + 8, (uint64_t)place->from_us);
    store_le64(ret_head + 16, (uint64_t)place->until_us);
    ret_head[24] = place->jumps;
}

static int take_segment(struct splice *s, const struct frame *frame)
{
    if (frame->type != SPLICE_SEGMENT || frame->head_len != SPLICE_PLACE_BYTES) {
        return WEIR_EPROTO;
    }
    s->place = (struct splice_place){.shift_us = (int64_t)load_le64(frame->head),
                                     .from_us = (int64_t)load_le64(frame->head + 8),
                                     .until_us = (int64_t)load_le64(frame->head + 16),
                                     .jumps = frame->head[24] != 0};
    if (s->place.shift_us < -TIME_US_MAX || s->place.from_us < 0 ||
        MAX(s->place.shift_us, s->place.until_us) > TIME_US_MAX) {
        return WEIR_EPROTO;
    }
    s->needs_key = s->needs_key || s->place.jumps;
    bytes_reset(&s->pictures);
    bytes_reset(&s->sounds);
    int rc = unpack_segment(frame->attachment, frame->attachment_len, collect, s);
    return rc == 0 ? put_in_order(s) : rc;
}

static int take_init(struct splice *s, const struct frame *frame)
{
    s->video = (struct codec_video){0};
    s->audio = (struct codec_audio){0};
    s->is_announced = false;
    return unpack_init(frame->attachment, frame->attachment_len, &s->video, &s->audio);
}

size_t splice_head_encode(enum splice_message type, const struct splice_place *place,
                          size_t attachment_len, uint8_t ret_head[SPLICE_HEAD_MAX])
{
    const struct frame frame = {.type = (uint16_t)type,
                                .head = ret_head + FRAME_HEADER_SIZE,
                                .head_len = type == SPLICE_SEGMENT ? SPLICE_PLACE_BYTES : 0,
                                .attachment_len = (uint32_t)attachment_len};
    splice_place_encode(place, ret_head + FRAME_HEADER_SIZE);
    if (attachment_len > SPLICE_FRAME_MAX - SPLICE_HEAD_MAX ||
        frame_encode_header(&frame, ret_head, NULL) != 0) {
        return 0;
    }
    return FRAME_HEADER_SIZE + frame.head_len;
}

int splice_take(struct splice *s, const struct frame *frame)
{
    int rc = frame->type == SPLICE_INIT ? take_init(s, frame) : take_segment(s, frame);
    s->needs_key = s->needs_key || rc != 0;
    return rc;
}
