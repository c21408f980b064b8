/*   no codec --a packet--> decoding --the end, or a packet with other parameters--> draining
 *       ^                                                                              |
 *       +--------------------------------- the last frame -----------------------------+ */
#include "media/input/file/decoder.h"

#include <assert.h>
#include <libavutil/cpu.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PENDING_MAX 64 /* more than reordering and threads can hold */
#define OVERLAP_MIN (FILE_HZ / 2)

struct file_decoder {
    struct file_decoder_options o;
    AVCodecContext *codec;  /* NULL: none */
    const AVStream *stream; /* of the last packet */
    enum AVCodecID codec_id;
    struct bytes extradata;
    bool has_begun, has_ended, is_draining;
    bool holds_packet; /* the demuxer's packet is for the next codec */
    int64_t packet_pts, packet_duration;
    bool lacks_references; /* from unreadable bytes until the next key frame */
    int64_t key_pts;
    bool shows_damage; /* the frames refer to one with errors */
    int64_t damage_pts;
    bool has_frames;
    int64_t last_pts, next_pts, newest_pts; /* of frames */
    /* Video: the ascending pts of the packets whose frames have not come yet. */
    int64_t pending[PENDING_MAX];
    unsigned n_pending;
    int64_t n_skipped, first_skipped; /* of those since the last frame that have given none */
    unsigned suspect_frames;          /* above 0: the codec has just reported an error */
};

/* --- Codecs --- */

/* An error of audio must belong to the last packet. Before FFmpeg 7, the threads of H.264 can lose
 * the error flags of reordered frames. */
static bool can_use_threads(const AVCodecContext *c)
{
    if (LIBAVCODEC_VERSION_MAJOR < 61 && c->codec_id == AV_CODEC_ID_H264 && c->has_b_frames > 0) {
        return false;
    }
    return c->codec_type == AVMEDIA_TYPE_VIDEO;
}

static int open_codec(const AVStream *stream, const uint8_t *extradata, size_t len,
                      AVCodecContext **ret_codec, struct error *err)
{
    const AVCodec *codec = file_codec_of(stream);
    AVCodecContext *c = avcodec_alloc_context3(codec);
    uint8_t *copy = len > 0 ? av_mallocz(len + AV_INPUT_BUFFER_PADDING_SIZE) : NULL;
    if (c == NULL || (len > 0 && copy == NULL) ||
        avcodec_parameters_to_context(c, stream->codecpar) < 0) {
        av_free(copy);
        avcodec_free_context(&c);
        return WEIR_ENOMEM;
    }
    if (copy != NULL) {
        av_free(c->extradata);
        c->extradata = memcpy(copy, extradata, len);
        c->extradata_size = (int)len;
    }
    c->pkt_timebase = (AVRational){1, FILE_HZ};
    c->max_pixels = (int64_t)CODEC_DIMENSION_MAX * CODEC_DIMENSION_MAX;
    c->thread_count = can_use_threads(c) ? av_cpu_count() : 1;
    int av = codec != NULL ? avcodec_open2(c, codec, NULL) : AVERROR_DECODER_NOT_FOUND;
    if (av < 0) {
        avcodec_free_context(&c);
        return av == AVERROR(ENOMEM) || av == AVERROR(EAGAIN) ? WEIR_ENOMEM
                                                              : file_refuse_codec(stream, err);
    }
    *ret_codec = c;
    return 0;
}

int file_codec_open(const AVStream *stream, AVCodecContext **ret_codec, struct error *err)
{
    return open_codec(stream, NULL, 0, ret_codec, err);
}

int file_cover_decode(const AVStream *cover, AVFrame *frame)
{
    AVCodecContext *codec = NULL;
    int rc = cover != NULL ? file_codec_open(cover, &codec, NULL) : FILE_REFUSED;
    if (rc != 0) {
        return rc == FILE_REFUSED ? 0 : rc;
    }
    int av = avcodec_send_packet(codec, &cover->attached_pic);
    if (av == 0) {
        (void)avcodec_send_packet(codec, NULL);
        av = avcodec_receive_frame(codec, frame);
    }
    avcodec_free_context(&codec);
    return av == AVERROR(ENOMEM) ? WEIR_ENOMEM : av == 0;
}

/* --- Packets without frames --- */

static void report(const struct file_decoder *d, int64_t start, int64_t end)
{
    file_losses_add_gap(d->o.losses, d->o.track, start, end);
}

static void note_error(struct file_decoder *d)
{
    d->suspect_frames = PENDING_MAX;
    if (d->o.track == FILE_AUDIO) {
        report(d, d->packet_pts, d->packet_pts + d->packet_duration);
    }
}

static int64_t take_pending(struct file_decoder *d)
{
    assert(d->n_pending > 0);
    int64_t pts = d->pending[0];
    memmove(d->pending, d->pending + 1, --d->n_pending * sizeof(d->pending[0]));
    return pts;
}

static void skip_pending(struct file_decoder *d)
{
    int64_t pts = take_pending(d);
    if ((!d->has_frames || pts > d->last_pts) && d->n_skipped++ == 0) {
        d->first_skipped = pts;
    }
}

static void add_pending(struct file_decoder *d, int64_t pts)
{
    if (d->n_pending == PENDING_MAX) {
        skip_pending(d);
    }
    unsigned at = d->n_pending++;
    for (; at > 0 && d->pending[at - 1] > pts; at--) {
        d->pending[at] = d->pending[at - 1];
    }
    d->pending[at] = pts;
}

/* Most codecs have packets that only repeat a frame. These have none, but their decoders silently
 * skip frames whose references are missing. */
static bool shows_each_packet(enum AVCodecID id)
{
    return id == AV_CODEC_ID_H264 || id == AV_CODEC_ID_HEVC || id == AV_CODEC_ID_MPEG2VIDEO ||
           id == AV_CODEC_ID_MPEG1VIDEO;
}

static void report_skipped(struct file_decoder *d, int64_t until)
{
    while (d->n_pending > 0 && d->pending[0] < until) {
        skip_pending(d);
    }
    const bool is_unexpected = shows_each_packet(d->codec_id) || !d->has_frames;
    /* A single one may be a second field. */
    if ((d->n_skipped > 0 && d->suspect_frames > 0) || (d->n_skipped > 1 && is_unexpected)) {
        report(d, d->first_skipped, until);
        d->suspect_frames = 0;
    }
    d->n_skipped = 0;
}

/* --- Frames --- */

/* The file has only decoding times, as in AVI. So the frames take them in order. The packet with
 * pkt_dts has released this frame, and the codec holds has_b_frames later ones. */
static int64_t take_ordered_pts(struct file_decoder *d, const AVFrame *frame)
{
    const unsigned n_held = (unsigned)d->codec->has_b_frames;
    while (frame->pkt_dts != AV_NOPTS_VALUE && d->n_pending > n_held + 1 &&
           d->pending[n_held + 1] <= frame->pkt_dts && d->pending[0] != frame->pts) {
        skip_pending(d);
    }
    return take_pending(d);
}

static void report_damage(struct file_decoder *d, const AVFrame *frame)
{
    if (frame->pict_type == AV_PICTURE_TYPE_I) {
        d->shows_damage = false;
    }
    if (d->shows_damage) {
        report(d, d->damage_pts, d->next_pts);
    } else if (frame->decode_error_flags != 0) {
        report(d, frame->pts, d->next_pts);
        d->shows_damage = frame->pict_type != AV_PICTURE_TYPE_B;
        d->damage_pts = frame->pts;
    }
}

static void time_video(struct file_decoder *d, AVFrame *frame)
{
    if (d->o.has_ascending_pts && d->codec->has_b_frames > 0 && d->n_pending > 0) {
        frame->pts = take_ordered_pts(d, frame);
    } else if (frame->best_effort_timestamp != AV_NOPTS_VALUE) {
        frame->pts = frame->best_effort_timestamp;
    } else {
        frame->pts = d->next_pts;
    }
    d->next_pts = frame->pts + d->packet_duration;
    report_skipped(d, frame->pts);
    while (d->n_pending > 0 && d->pending[0] == frame->pts) {
        (void)take_pending(d);
    }
    report_damage(d, frame);
    d->suspect_frames -= d->suspect_frames > 0;
}

static void time_audio(struct file_decoder *d, AVFrame *frame)
{
    if (frame->pts == AV_NOPTS_VALUE) {
        frame->pts = d->next_pts;
    }
    d->next_pts = frame->pts + av_rescale(frame->nb_samples, FILE_HZ, MAX(frame->sample_rate, 1));
    if (frame->decode_error_flags != 0) {
        report(d, frame->pts, d->next_pts);
    }
}

static void take_frame(struct file_decoder *d, AVFrame *frame)
{
    if (!d->has_frames) {
        d->next_pts = d->packet_pts;
    }
    if (d->o.track == FILE_VIDEO) {
        time_video(d, frame);
    } else {
        time_audio(d, frame);
    }
    d->newest_pts = d->has_frames ? MAX(d->newest_pts, frame->pts) : frame->pts;
    if (frame->pts < d->newest_pts - OVERLAP_MIN) {
        file_losses_add_overlap(d->o.losses, d->o.track, d->newest_pts, d->next_pts - frame->pts);
    }
    d->last_pts = frame->pts;
    d->has_frames = true;
}

/* --- Packets --- */

/* True: the demuxer's packet needs another codec than the one before it. */
static bool follow_parameters(struct file_decoder *d)
{
    const struct file_demux *in = d->o.demux;
    const AVCodecParameters *p = in->stream->codecpar;
    const bool is_other = in->stream != d->stream || p->codec_id != d->codec_id;
    size_t len = 0;
    const uint8_t *given = av_packet_get_side_data(in->packet, AV_PKT_DATA_NEW_EXTRADATA, &len);
    if (is_other && in->stream == d->stream && d->has_frames) {
        /* libavformat has dropped the last two packets of the earlier codec. */
        report(d, d->packet_pts + d->packet_duration, d->packet_pts + 3 * d->packet_duration);
    }
    if (is_other) {
        d->stream = in->stream;
        d->codec_id = p->codec_id;
        bytes_reset(&d->extradata);
        bytes_put(&d->extradata, p->extradata, (size_t)p->extradata_size);
    }
    if (len == 0 || (len == d->extradata.len && memcmp(given, d->extradata.data, len) == 0)) {
        return is_other;
    }
    bytes_reset(&d->extradata);
    bytes_put(&d->extradata, given, len);
    return is_other || (in->packet->flags & AV_PKT_FLAG_KEY) != 0;
}

/* Matroska's dts are estimates, which show a gap only some packets after its end. */
static void report_unreadable(struct file_decoder *d)
{
    const struct file_demux *in = d->o.demux;
    const AVPacket *p = in->packet;
    if (d->o.track == FILE_AUDIO || (p->flags & AV_PKT_FLAG_KEY) != 0) {
        d->key_pts = p->pts;
        d->lacks_references = false;
    } else if (in->unreadable > 0 && d->key_pts < p->dts) {
        d->lacks_references = true;
    }
    report(d, p->dts - in->unreadable, p->dts + (d->lacks_references ? p->duration : 0));
}

static int send_packet(struct file_decoder *d)
{
    const struct file_demux *in = d->o.demux;
    AVPacket *p = in->packet;
    if (d->codec == NULL && open_codec(d->stream, d->extradata.data, d->extradata.len, &d->codec,
                                       NULL) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    if (d->codec != NULL && d->o.only_checks) {
        d->codec->skip_loop_filter = AVDISCARD_ALL;
    }
    report_unreadable(d);
    d->packet_pts = p->pts;
    d->packet_duration = p->duration;
    if (d->o.track == FILE_VIDEO && (p->flags & AV_PKT_FLAG_DISCARD) == 0) {
        add_pending(d, p->pts);
    }
    if (d->o.has_ascending_pts) {
        p->dts = p->pts;
    } else if (!in->has_pts) {
        p->pts = AV_NOPTS_VALUE;
    }
    int av = d->codec != NULL ? avcodec_send_packet(d->codec, p) : AVERROR_DECODER_NOT_FOUND;
    if (av < 0) {
        note_error(d);
    }
    return av == AVERROR(ENOMEM) ? WEIR_ENOMEM : 0;
}

static bool can_begin(const struct file_decoder *d, const AVPacket *p)
{
    if (d->o.track == FILE_AUDIO) {
        return p->pts + p->duration >= d->o.from;
    }
    return p->pts >= d->o.from && (p->flags & AV_PKT_FLAG_KEY) != 0;
}

static int feed(struct file_decoder *d)
{
    if (d->holds_packet) {
        d->holds_packet = false;
        return send_packet(d);
    }
    int rc = file_demux_next(d->o.demux, d->o.track);
    const bool has_changed = rc == 1 && follow_parameters(d);
    if (rc < 0 || bytes_error(&d->extradata) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    d->has_ended = rc == 0;
    if (d->codec != NULL && (d->has_ended || has_changed)) {
        d->holds_packet = has_changed;
        d->is_draining = true;
        return avcodec_send_packet(d->codec, NULL) == AVERROR(ENOMEM) ? WEIR_ENOMEM : 0;
    }
    if (d->has_ended || (!d->has_begun && !can_begin(d, d->o.demux->packet))) {
        return 0;
    }
    d->has_begun = true;
    return send_packet(d);
}

/* 1: a frame; 0: it needs a packet; WEIR_ENOMEM. */
static int receive(struct file_decoder *d, AVFrame *frame)
{
    for (unsigned n_errors = 0; d->codec != NULL && n_errors < PENDING_MAX; n_errors++) {
        int av = avcodec_receive_frame(d->codec, frame);
        if (av == 0) {
            take_frame(d, frame);
            return 1;
        }
        if (av == AVERROR(ENOMEM)) {
            return WEIR_ENOMEM;
        }
        if (av == AVERROR(EAGAIN) || av == AVERROR_EOF) {
            break;
        }
        note_error(d);
    }
    if (d->n_pending > 0 && (d->is_draining || d->has_ended)) {
        report_skipped(d, d->pending[d->n_pending - 1] + MAX(d->packet_duration, 1));
    }
    if (d->is_draining) {
        avcodec_free_context(&d->codec);
        d->is_draining = false;
    }
    return 0;
}

int file_decoder_next(struct file_decoder *d, AVFrame *frame)
{
    for (;;) {
        int rc = receive(d, frame);
        if (rc != 0 || d->has_ended) {
            return rc;
        }
        rc = feed(d);
        if (rc != 0) {
            return rc;
        }
    }
}

int file_decoder_new(const struct file_decoder_options *options, struct file_decoder **ret_decoder)
{
    struct file_decoder *d = calloc(1, sizeof(*d));
    if (d == NULL) {
        return WEIR_ENOMEM;
    }
    d->o = *options;
    d->has_begun = options->from == INT64_MIN;
    bytes_init(&d->extradata, WIRE_PAYLOAD_MAX);
    *ret_decoder = d;
    return 0;
}

void file_decoder_free(struct file_decoder *d)
{
    if (d == NULL) {
        return;
    }
    avcodec_free_context(&d->codec);
    bytes_close(&d->extradata);
    free(d);
}
