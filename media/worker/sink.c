#include "media/worker/sink.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "media/intake/still.h"
#include "media/package/rendition.h"
#include "media/worker/decoder.h"

#define TRANSFER_PQ     16 /* ITU-T H.273 */
#define TRANSFER_HLG    18
#define HELD_MAX        (256u << 20) /* a first segment of 20 s at 100 Mbit/s */
#define BUFFER_KEEP_MAX (1u << 20)
/* Shorter segments are too short to measure a rendition. */
#define MEASURED_TICKS_MIN CMAF_VIDEO_HZ
/* Of rendition_bps. The encoder sustains 120 %, and its buffer allows 170 % for a segment of 2 s.
 * Apple's authoring rules let a live peak exceed the declared one by a quarter. */
#define CAP_PERCENT 140

void sink_init(struct sink *s, struct outlet *outlet, uint8_t rendition)
{
    const uint64_t *first = outlet->start.first_msn;
    *s = (struct sink){.outlet = outlet,
                       .rendition.rendition = rendition,
                       .msn_offset = first[rendition] - first[0]}; /* wraps when negative */
    if ((outlet->start.paused >> rendition & 1) != 0) {
        s->state = SINK_STOPPED;
        s->resume_msn = outlet->start.next[rendition].msn;
    }
    sound_init(&s->converted);
    join_init(&s->join);
    chunker_init(&s->chunker, outlet, rendition);
    bytes_init(&s->init, 64u << 10);
    bytes_init(&s->fragment, WIRE_PAYLOAD_MAX);
    bytes_init(&s->ranges, WIRE_PAYLOAD_MAX);
    bytes_init(&s->held, HELD_MAX);
}

void sink_close(struct sink *s)
{
    sound_close(&s->converted);
    join_close(&s->join);
    chunker_close(&s->chunker);
    bytes_close(&s->init);
    bytes_close(&s->fragment);
    bytes_close(&s->ranges);
    bytes_close(&s->held);
}

static void free_large(struct bytes *b)
{
    if (b->cap > BUFFER_KEEP_MAX) {
        bytes_close(b);
    }
    bytes_reset(b);
}

/* --- Descriptions --- */

void sink_add_traits(struct sink *s, unsigned traits)
{
    if ((traits & ~(unsigned)s->rendition.traits) != 0) {
        s->rendition.traits |= (uint8_t)traits;
        s->described = false;
    }
}

static unsigned codec_trait(const struct codec_video *video)
{
    if (video->config_len == still_config_len &&
        memcmp(video->config, still_config, still_config_len) == 0) {
        return 0;
    }
    if (codec_is_common(video->name)) {
        return RENDITION_COMMON;
    }
    return video->id == CODEC_HEVC ? RENDITION_HEVC : RENDITION_RARE;
}

static unsigned traits_of(const struct codec_video *video)
{
    unsigned transfer = decoder_transfer(video);
    unsigned traits = codec_trait(video) | (video->interlaced ? RENDITION_INTERLACED : 0);
    if (transfer == TRANSFER_PQ) {
        traits |= RENDITION_PQ;
    } else if (transfer == TRANSFER_HLG) {
        traits |= RENDITION_HLG;
    }
    return traits;
}

int sink_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                uint64_t first_msn, bool again)
{
    struct sink *s = data;
    struct wire_rendition *r = &s->rendition;
    (void)first_msn; /* the next part has the number */
    sound_close(&s->converted);
    if (r->rendition != 0 && audio != NULL && sound_needs_conversion(audio, &s->outlet->start)) {
        int rc = sound_convert(&s->converted, audio, NULL);
        if (rc < 0) {
            return rc;
        }
        audio = &s->converted.codec;
    }
    bytes_reset(&s->init);
    cmaf_put_init(&s->init, video, audio);
    join_config(&s->join, &s->init, audio);
    cmaf_codecs(video, audio, r->codecs);
    sink_add_traits(s, video != NULL ? traits_of(video) : 0);
    if (audio != NULL && s->outlet->start.mixes_to_stereo && codec_audio_is_surround(audio)) {
        sink_add_traits(s, RENDITION_SURROUND);
    }
    r->discontinuity = again;
    r->width = video != NULL ? video->display_width : 0;
    r->height = video != NULL ? video->height : 0;
    s->described = false;
    if (s->state == SINK_RESUMING) {
        s->state = SINK_RUNNING; /* its estimates are better than what one part shows */
    } else {
        s->bps = s->frame_rate_milli = 0;
    }
    if (s->state == SINK_PAUSED) {
        s->state = SINK_STOPPED;
    }
    return bytes_error(&s->init);
}

int sink_text_config(struct sink *s, bool again)
{
    bytes_reset(&s->init);
    bytes_printf(&s->init, WEBVTT_SEGMENT_HEADER);
    s->rendition.discontinuity = again;
    s->described = false;
    return bytes_error(&s->init);
}

void sink_set_thin(struct sink *s, bool thin)
{
    s->thin = thin;
    s->was_thin = true;
    s->described = false;
}

static uint32_t bits_per_second(uint64_t n_bytes, int64_t ticks)
{
    uint64_t bps = ticks > 0 ? n_bytes * 8 * CMAF_VIDEO_HZ / (uint64_t)ticks : 0;
    return bps < UINT32_MAX ? (uint32_t)bps : UINT32_MAX;
}

static uint32_t frames_per_1000_s(const struct sink *s)
{
    uint64_t frames = (uint64_t)s->segment_frames * 1000 * CMAF_VIDEO_HZ;
    return s->segment_ticks > 0 ? (uint32_t)(frames / (uint64_t)s->segment_ticks) : 0;
}

static uint64_t cap_bps(const struct sink *s)
{
    if (s->cap_fps == 0) {
        return 0;
    }
    const uint32_t lines = MIN(s->rendition.width, s->rendition.height);
    return (uint64_t)rendition_bps(lines, s->cap_fps) * CAP_PERCENT / 100;
}

/* Ignores small changes, as each one is a record. The rate measured from a few parts may be much
 * too high, because they start with a key frame. */
static bool sink_has_changed(const struct sink *s, uint32_t bps, uint32_t rate)
{
    const struct wire_rendition *r = &s->rendition;
    /* Twice in a row: a pause of the encoder does not change the frame rate. */
    bool steady =
        rate > 0 && rate / 5 >= s->frame_rate_milli / 6 && s->frame_rate_milli / 5 >= rate / 6;
    bool faster = rate / 3 > r->frame_rate_milli / 2, slower = r->frame_rate_milli / 3 > rate / 2;
    const uint64_t needed = cap_bps(s) + bps;
    return (steady && (faster || slower)) || needed > r->bandwidth ||
           (s->bps == 0 && needed < r->bandwidth / 2);
}

/* At the end of a segment: all others have been sent by then. */
static bool holds_lead_in(const struct sink *s)
{
    return s->held.len > 0;
}

/* Schedules a new description, with the next segment, when the last one is far from the measured
 * values. */
static void sink_end_segment(struct sink *s)
{
    uint32_t bps = bits_per_second(s->segment_bytes, s->segment_ticks);
    uint32_t rate = frames_per_1000_s(s);
    if (s->segment_ticks >= MEASURED_TICKS_MIN && !s->was_thin && !holds_lead_in(s)) {
        bool again = s->described && sink_has_changed(s, bps, rate);
        s->bps = bps;
        s->frame_rate_milli = rate > 0 ? rate : s->frame_rate_milli;
        s->described = s->described && !again;
    }
    s->was_thin = s->thin;
    s->segment_bytes = 0;
    s->segment_ticks = 0;
    s->segment_frames = 0;
}

/* Sends the description, based on the last complete segment, else on the open one. */
static int sink_describe(struct sink *s, uint64_t first_msn, uint32_t target_ms)
{
    struct wire_rendition *r = &s->rendition;
    uint32_t bps = s->bps != 0 ? s->bps : bits_per_second(s->segment_bytes, s->segment_ticks);
    r->bandwidth = (uint32_t)MIN(cap_bps(s) + bps + bps / 4, UINT32_MAX); /* peaks come later */
    /* A pause may end with the stream's first parts, which are older than the target. */
    r->target_duration_ms = target_ms != 0 ? target_ms : r->target_duration_ms;
    r->frame_rate_milli = s->frame_rate_milli != 0 ? s->frame_rate_milli : frames_per_1000_s(s);
    r->frame_rate_milli = s->thin ? 0 : r->frame_rate_milli;
    r->first_msn = first_msn;
    r->paused = s->state == SINK_PAUSED;
    r->joins = s->outlet->joins;
    r->init = s->init.data;
    r->init_len = s->init.len;
    struct bytes b;
    bytes_init(&b, WIRE_PAYLOAD_MAX);
    wire_put_rendition(&b, r);
    int rc = outlet_send(s->outlet, &b);
    s->described = s->known = rc == 0;
    r->discontinuity = false; /* only this segment starts with one */
    return rc;
}

/* --- Pauses --- */

void sink_set_needed(struct sink *s, bool is_needed)
{
    if (s->state == SINK_RUNNING || s->state == SINK_PAUSING) {
        s->state = is_needed ? SINK_RUNNING : SINK_PAUSING;
    }
}

int sink_pause(struct sink *s, uint32_t bps, uint32_t frame_rate_milli, uint32_t target_ms)
{
    assert(s->state == SINK_STOPPED);
    s->state = SINK_PAUSED;
    s->has_begun = true;
    s->thin = s->was_thin = false;
    s->msn_offset = 0;
    s->bps = bps;
    s->frame_rate_milli = frame_rate_milli;
    return sink_describe(s, s->resume_msn, target_ms);
}

void sink_resume(struct sink *s)
{
    assert(s->state == SINK_PAUSED);
    s->state = SINK_RESUMING;
}

/* --- Parts --- */

static int sink_send(struct sink *s, const struct wire_part *part, const struct packager_part *cut)
{
    bool hold = !s->known && s->outlet->start.target_duration_ms == 0;
    if (s->held.len == 0) {
        s->held_msn = part->msn;
    }
    wire_put_part(&s->held, part);
    if (hold && (!part->last || cut->target_ms == 0)) {
        return bytes_error(&s->held);
    }
    if (part->rendition == 0) {
        wire_put_due(&s->held, cut->next_due);
    }
    int rc = s->described ? 0 : sink_describe(s, s->held_msn, cut->target_ms);
    if (rc == 0) {
        rc = bytes_error(&s->held) != 0 ? bytes_error(&s->held)
                                        : outlet_write(s->outlet, s->held.data, s->held.len);
    }
    free_large(&s->held);
    return rc;
}

bool sink_skips(const struct sink *s, uint64_t msn, uint32_t part)
{
    const struct wire_position *next = &s->outlet->start.next[s->rendition.rendition];
    int64_t ahead = (int64_t)(msn + s->msn_offset - next->msn);
    return ahead < 0 || (ahead == 0 && part < next->part);
}

/* Fills s->ranges for a fragment of that length, and returns their number. */
static uint16_t put_ranges(struct sink *s, const struct packager_part *part, size_t len)
{
    const struct cmaf_run *video = &part->video;
    uint32_t at = (uint32_t)(len - part->audio.len - video->len);
    uint16_t n = 0;
    bytes_reset(&s->ranges);
    for (uint32_t i = 0; video->lent != NULL && i < video->n_samples; i++) {
        uint32_t size = video->samples[i].size;
        if (video->lent[i] == NULL) {
            at += size;
            continue;
        }
        uint32_t offset = (uint32_t)(video->lent[i] - s->outlet->pool.base);
        wire_put_range(&s->ranges, &(struct wire_range){at, offset, size});
        n++;
    }
    return n;
}

static int sink_bytes(struct sink *s, const struct packager_part *part, const struct bytes *bytes)
{
    uint16_t n_ranges = put_ranges(s, part, bytes->len);
    struct wire_part out = {.rendition = s->rendition.rendition,
                            .independent = part->independent,
                            .last = part->last,
                            .part = part->part,
                            .msn = part->msn + s->msn_offset,
                            .start = part->start,
                            .duration = part->duration,
                            .data = bytes->data,
                            .len = bytes->len,
                            .ranges = s->ranges.data,
                            .n_ranges = n_ranges};
    if (s->outlet->start.marks_ends) {
        out.ends = join_ends(&s->join, part);
    }
    int rc = bytes_error(bytes) != 0 ? bytes_error(bytes) : bytes_error(&s->ranges);
    bool skips = sink_skips(s, part->msn, part->part);
    if (!skips || part->video.n_samples > 0) { /* rungs encode nothing for skipped parts */
        s->segment_bytes += s->cap_fps > 0 ? part->audio.len : bytes->len + part->video.lent_len;
        s->segment_ticks += part->duration;
        s->segment_frames += part->video.n_samples;
    }
    if (skips) {
        s->rendition.discontinuity = false; /* the log has it already */
    } else if (rc == 0) {
        rc = sink_send(s, &out, part);
    }
    if (part->last) {
        sink_end_segment(s);
    }
    if (part->last && !skips && s->state == SINK_PAUSING && !holds_lead_in(s)) {
        s->state = SINK_STOPPED;
        s->resume_msn = MAX(part->msn, out.msn) + 1;
    }
    return rc;
}

static int convert_sound(struct sink *s, struct packager_part *part)
{
    const int rc = sound_run(&s->converted, &part->audio);
    if (rc != 0) {
        return rc;
    }
    if (part->video.n_samples == 0) {
        return sound_take_alone(&s->converted, part, &part->audio);
    }
    part->audio = sound_take(&s->converted);
    return 0;
}

int sink_part(void *data, const struct packager_part *part)
{
    struct sink *s = data;
    if (s->state == SINK_STOPPED) {
        return 0;
    }
    if (!s->has_begun && s->outlet->joins) {
        join_follow(&s->join, &s->outlet->start.joins[s->rendition.rendition]);
    }
    s->has_begun = true;
    struct packager_part own = *part;
    int rc = s->converted.downmix != NULL ? convert_sound(s, &own) : 0;
    if (rc == 0) {
        rc = join_part(&s->join, &own);
    }
    if (rc < 0) {
        return rc;
    }
    part = &own;
    uint64_t msn = part->msn + s->msn_offset;
    cmaf_put_fragment(&s->fragment, (uint32_t)(msn * 64 + part->part % 64 + 1), &part->video,
                      &part->audio);
    rc = sink_bytes(s, part, &s->fragment);
    free_large(&s->fragment);
    return rc;
}

int sink_text(struct sink *s, const struct packager_part *segment, const struct bytes *text)
{
    return sink_bytes(s, segment, text);
}
