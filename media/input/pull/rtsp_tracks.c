#include "media/input/pull/rtsp_tracks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/input/pull/rtsp_audio.h"
#include "media/input/pull/text.h"
#include "media/input/srt/tables.h"
#include "media/input/whip/clocks.h"
#include "media/input/whip/decode_times.h"
#include "media/input/whip/pictures.h"

#define SETS_MAX      4096
#define MPEG_TS_MAX   (1U << 20)
#define EXPLAIN_MS    5000 /* without a first frame */
#define COMFORT_NOISE 13
#define TAIL_BYTES    16U
#define INTERVALS_MIN 8 /* that show the frame rate */

struct track {
    const struct rtsp_format *format;
    struct rtp_packet last; /* of its payload, only the tail is kept */
    uint8_t tail[TAIL_BYTES];
    bool has_packets;
    bool has_described_type; /* packets of other types are then metadata */
    /* Its sequence numbers have risen by one: within a frame, and between frames. */
    bool is_counting[2];
    /* Between the timestamps of a marked packet and the next one. It is not positive with B-frames,
     * repeated timestamps, or markers inside frames. */
    int64_t least_interval;
    uint64_t n_intervals;
};

struct rtsp_tracks {
    struct pull_output *output;
    struct track tracks[RTSP_KINDS];
    uint16_t sequence;  /* of the last packet of any track or type */
    int64_t started_ms; /* -1: not yet */
    struct track_clock clocks[RTSP_KINDS];

    struct tags video_tags;
    struct pictures_state pictures;
    struct decode_times decode_times;
    bool has_picture, is_video_recognized, is_mpeg_ts;
    struct bytes mpeg_ts;

    struct rtsp_audio *audio; /* NULL: there is none, or it is not supported */
    struct rtsp_format detected_audio;
    unsigned audio_refusal; /* a status; 0: none */
};

/* --- Video --- */

static void on_picture(void *data, const struct rtp_picture *p)
{
    struct rtsp_tracks *t = data;
    struct track_clock *clock = &t->clocks[RTSP_VIDEO];
    int64_t pts = clock_time(clock, p->timestamp, p->arrival_us);
    if (p->follows_gap || clock->has_leaped) {
        decode_times_restart(&t->decode_times);
    }
    int64_t dts = decode_times_next(&t->decode_times, pts, p->is_key, p->may_reorder);
    int64_t offset = clock_origin(clock, &t->clocks[RTSP_SOUND], dts);
    const struct tags_frame frame = {
        .dts = dts + offset, .pts = pts + offset, .key = p->is_key, .data = p->data, .len = p->len};
    tags_put(&t->video_tags, &frame);
    clock_sample(clock, dts, true, &t->output->stream);
    t->has_picture = true;
}

static void open_video(struct rtsp_tracks *t, bool is_hevc)
{
    uint8_t sets[SETS_MAX];
    size_t len = rtsp_format_sets(t->tracks[RTSP_VIDEO].format, sets, sizeof(sets));
    pictures_close(&t->pictures);
    pictures_init(&t->pictures, on_picture, t);
    t->pictures.is_hevc = is_hevc;
    pictures_describe(&t->pictures, sets, len);
    t->video_tags.codec = is_hevc ? TAGS_HEVC : TAGS_H264;
}

static void detect_video(struct rtsp_tracks *t, const struct rtp_packet *p)
{
    bool is_hevc = false;
    if (p->len % TS_PACKET_BYTES == 0 && p->payload[0] == TS_SYNC &&
        p->payload[p->len - TS_PACKET_BYTES] == TS_SYNC && !t->is_video_recognized) {
        t->is_mpeg_ts = true;
        pull_note(t->output, "");
    } else if (p->len > 4 && memcmp(p->payload, "\0\0\1\xba", 4) == 0) {
        pull_fail(t->output, PULL_FORMAT, "It sends MPEG-PS. Set it to standard RTP or MPEG-TS.");
    } else if (pictures_detect_codec(p, &is_hevc)) {
        t->is_video_recognized = true;
        if (is_hevc != t->pictures.is_hevc) {
            open_video(t, is_hevc);
        }
    }
}

static void put_video(struct rtsp_tracks *t, const struct rtp_packet *p, int64_t arrival_us)
{
    if (!t->has_picture && !t->is_mpeg_ts) {
        detect_video(t, p);
    }
    if (t->is_mpeg_ts) {
        bytes_put(&t->mpeg_ts, p->payload, p->len);
    } else {
        pictures_add(&t->pictures, p, arrival_us);
    }
}

/* --- Audio --- */

static void open_audio(struct rtsp_tracks *t, const struct rtsp_format *format)
{
    rtsp_audio_free(t->audio);
    t->audio = rtsp_audio_new(format, &t->output->stream);
    t->tracks[RTSP_SOUND].format = format;
    t->clocks[RTSP_SOUND].hz = format->hz;
}

static void put_sound(struct rtsp_tracks *t, const struct rtp_packet *p, int64_t arrival_us)
{
    const struct track *track = &t->tracks[RTSP_SOUND];
    if (!track->has_packets && !track->has_described_type &&
        rtsp_format_of_audio_type(p->type, &t->detected_audio) &&
        line_after(track->format->name, t->detected_audio.name) == NULL) {
        open_audio(t, &t->detected_audio);
    }
    if (t->audio == NULL || t->is_mpeg_ts) {
        return;
    }
    struct track_clock *clock = &t->clocks[RTSP_SOUND];
    int64_t time = clock_time(clock, p->timestamp, arrival_us);
    rtsp_audio_put(t->audio, p, time + clock_origin(clock, &t->clocks[RTSP_VIDEO], time));
    clock_sample(clock, time, false, &t->output->stream);
}

void rtsp_tracks_refuse_audio(struct rtsp_tracks *t, unsigned status)
{
    t->audio_refusal = status;
}

/* --- Packets --- */

static bool is_media(const struct track *track, const struct rtp_packet *p)
{
    return p->type == track->format->payload_type ||
           (!track->has_described_type && p->type != COMFORT_NOISE);
}

static const uint8_t *tail_of(const struct rtp_packet *p)
{
    return p->payload + p->len - MIN(p->len, TAIL_BYTES);
}

/* The header is not enough, because a counter may stand still. */
static bool is_duplicate(const struct track *track, const struct rtp_packet *p)
{
    const struct rtp_packet *last = &track->last;
    return p->sequence == last->sequence && p->timestamp == last->timestamp &&
           p->len == last->len && memcmp(track->tail, tail_of(p), MIN(p->len, TAIL_BYTES)) == 0;
}

static void note_interval(struct track *track, int64_t interval)
{
    if (track->n_intervals++ == 0 || interval < track->least_interval) {
        track->least_interval = interval;
    }
}

/* True if the last frame is complete, and no other fits into the interval. The depacketizer notices
 * by itself when the next frame lacks its start. */
static bool is_next_frame(const struct track *track, int64_t interval)
{
    return track->last.marker && track->n_intervals >= INTERVALS_MIN && interval > 0 &&
           interval < track->least_interval * 3 / 2;
}

/* Some cameras have one counter for all their tracks, don't count by one, or skip numbers. */
static void check_sequence(struct rtsp_tracks *t, enum rtsp_kind kind, const struct rtp_packet *p,
                           bool follows_any)
{
    struct track *track = &t->tracks[kind];
    bool is_new_frame = track->last.marker && p->timestamp != track->last.timestamp;
    bool *is_counting = &track->is_counting[is_new_frame];
    uint16_t step = (uint16_t)(p->sequence - track->last.sequence);
    int64_t interval = (int32_t)(p->timestamp - track->last.timestamp);
    if (step == 1) {
        *is_counting |= track->has_packets;
    } else if (step > 1 && !follows_any && *is_counting && kind == RTSP_VIDEO &&
               !is_next_frame(track, interval)) {
        pictures_lose(&t->pictures);
    }
    if (track->last.marker) {
        note_interval(track, interval);
    }
}

void rtsp_tracks_packet(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data, size_t len,
                        int64_t now_ms)
{
    struct track *track = &t->tracks[kind];
    struct rtp_packet p;
    if (!rtp_parse(data, len, 0, &p)) {
        return;
    }
    bool follows_any = (uint16_t)(p.sequence - t->sequence) == 1;
    t->sequence = p.sequence;
    if (!is_media(track, &p)) {
        if ((uint16_t)(p.sequence - track->last.sequence) == 1) {
            track->last.sequence = p.sequence;
        }
        return;
    }
    if (is_duplicate(track, &p)) {
        return;
    }
    track->has_described_type = p.type == track->format->payload_type;
    check_sequence(t, kind, &p, follows_any);
    if (p.len > 0) {
        (kind == RTSP_VIDEO ? put_video : put_sound)(t, &p, now_ms * 1000);
        track->has_packets = true;
    }
    track->last = p;
    memcpy(track->tail, tail_of(&p), MIN(p.len, TAIL_BYTES));
}

void rtsp_tracks_report(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data, size_t len)
{
    struct cursor c;
    cursor_init(&c, data, len);
    if (rtcp_next_report(&c, &t->clocks[kind].report)) {
        t->clocks[kind].has_report = true;
    }
}

struct bytes *rtsp_tracks_mpeg_ts(struct rtsp_tracks *t)
{
    return t->is_mpeg_ts ? &t->mpeg_ts : NULL;
}

/* --- What is not played --- */

/* NULL: there is none. */
static const char *video_problem(const struct rtsp_tracks *t, bool is_overdue)
{
    const struct track *track = &t->tracks[RTSP_VIDEO];
    const struct rtsp_format *f = track->format;
    if (t->pictures.is_too_large) {
        return "Its frames are larger than 4 MiB. Lower its bitrate.";
    }
    if (f->codec == RTSP_NO_CODEC || t->has_picture || !is_overdue) {
        return NULL;
    }
    if (!track->has_packets) {
        return "It describes video, but sends none.";
    }
    if (line_number(f->parameters, ';', "packetization-mode", 0) > 1 ||
        line_number(f->parameters, ';', "sprop-max-don-diff", 0) > 0) {
        return "Its video packets are interleaved. Set it to non-interleaved packetization.";
    }
    if (f->has_srtp_key) {
        return "Its video may be encrypted. Switch off SRTP, and use rtsps:// instead.";
    }
    if (t->pictures.lacks_sets) {
        return "Its keyframes and its SDP lack the parameter sets (SPS and PPS).";
    }
    return "It sends video, but no complete keyframe of H.264 or HEVC so far.";
}

void rtsp_tracks_check(struct rtsp_tracks *t, int64_t now_ms)
{
    const struct track *audio = &t->tracks[RTSP_SOUND];
    const char *name = audio->format->name;
    char text[ERROR_TEXT_MAX];
    struct strbuf note = strbuf_over(text, sizeof(text));
    if (t->is_mpeg_ts && !audio->has_packets) {
        return; /* the demuxer makes the notes */
    }
    if (t->started_ms < 0) {
        t->started_ms = now_ms;
    }
    bool is_overdue = now_ms - t->started_ms > EXPLAIN_MS;
    const char *problem = video_problem(t, is_overdue);
    if (t->is_mpeg_ts) {
        strbuf_put(&note, "Only the audio inside its MPEG-TS is used.");
    } else if (problem != NULL) {
        strbuf_put(&note, problem);
    } else if (t->audio_refusal != 0) {
        strbuf_printf(&note, "It refuses to send its audio, with status %u.", t->audio_refusal);
    } else if (t->audio == NULL && name[0] != '\0') {
        strbuf_printf(&note, RTSP_UNSUPPORTED_AUDIO, name);
    } else if (t->audio != NULL && rtsp_audio_is_failing(t->audio)) {
        strbuf_printf(&note, "Its audio can't be decoded as %s. Set it to AAC or G.711.", name);
    } else if (t->audio != NULL && !audio->has_packets && is_overdue) {
        strbuf_put(&note, "It describes audio, but sends none.");
    }
    pull_note(t->output, text);
}

struct rtsp_tracks *rtsp_tracks_new(const struct rtsp_format formats[RTSP_KINDS],
                                    struct pull_output *output)
{
    const struct rtsp_format *video = &formats[RTSP_VIDEO];
    struct rtsp_tracks *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return NULL;
    }
    t->output = output;
    t->started_ms = -1;
    t->tracks[RTSP_VIDEO].format = video;
    t->clocks[RTSP_VIDEO].hz = video->hz;
    t->is_mpeg_ts = video->codec == RTSP_MPEG_TS;
    bytes_init(&t->mpeg_ts, MPEG_TS_MAX);
    tags_init(&t->video_tags, TAGS_H264, &output->stream);
    open_video(t, video->codec == RTSP_HEVC);
    open_audio(t, &formats[RTSP_SOUND]);
    return t;
}

void rtsp_tracks_free(struct rtsp_tracks *t)
{
    if (t != NULL) {
        tags_close(&t->video_tags);
        pictures_close(&t->pictures);
        bytes_close(&t->mpeg_ts);
        rtsp_audio_free(t->audio);
        free(t);
    }
}
