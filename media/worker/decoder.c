#include "media/worker/decoder.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/av.h"
#include "media/codec/nal.h"
#include "media/codec/sei.h"
#include "media/package/cmaf.h"

#define PIXELS_MAX        (4096ll * 2304)
#define UNSEEN_FRAMES_MAX 100 /* decoders hold back 16 at most */

struct decoder {
    decoder_cb cb;
    void *data;
    AVCodecContext *context;
    AVPacket *packet;
    AVFrame *picture;
    unsigned unseen_frames; /* pushed since the last picture came out */
    bool is_progressive_h264;
    struct delayed_frames delayed;
    bool has_true_times;  /* the last picture came out with its frame's presentation time */
    int64_t returned_pts; /* of that picture */
    enum decoder_deblocking deblocking, least_deblocking; /* now; since the last keyframe */
};

static int open_codec(struct decoder *d, const struct codec_video *source, unsigned threads)
{
    static const char *const names[CODEC_VIDEO_IDS] = {"h264", "hevc", "libdav1d"};
    const AVCodec *codec = avcodec_find_decoder_by_name(names[source->id]);
    size_t len = 0;
    const uint8_t *record = codec_video_record(source, &len);
    if (codec == NULL) {
        return AVERROR_DECODER_NOT_FOUND;
    }
    AVCodecContext *c = d->context = avcodec_alloc_context3(codec);
    d->packet = av_packet_alloc();
    d->picture = av_frame_alloc();
    if (c == NULL || d->packet == NULL || d->picture == NULL ||
        (c->extradata = av_mallocz(len + AV_INPUT_BUFFER_PADDING_SIZE)) == NULL) {
        return AVERROR(ENOMEM);
    }
    memcpy(c->extradata, record, len);
    c->extradata_size = (int)len;
    c->thread_count = (int)threads;
    c->max_pixels = PIXELS_MAX;
    c->pkt_timebase = (AVRational){1, CMAF_VIDEO_HZ};
    return avcodec_open2(c, codec, NULL);
}

int decoder_new(const struct codec_video *source, decoder_cb cb, void *data,
                struct decoder **ret_decoder, struct error *err)
{
    return decoder_new_parallel(source, 1, cb, data, ret_decoder, err);
}

int decoder_new_parallel(const struct codec_video *source, unsigned threads, decoder_cb cb,
                         void *data, struct decoder **ret_decoder, struct error *err)
{
    av_log_set_level(AV_LOG_QUIET); /* errors that a stream can cause do not belong on stderr */
    struct decoder *d = calloc(1, sizeof(*d));
    int av = d == NULL ? AVERROR(ENOMEM) : open_codec(d, source, threads);
    if (av < 0) {
        decoder_free(d);
        return ffmpeg_failed(err, av, "video decoder");
    }
    d->is_progressive_h264 = source->id == CODEC_H264 && !source->interlaced;
    d->deblocking = d->least_deblocking = DEBLOCK_ALL;
    d->cb = cb;
    d->data = data;
    *ret_decoder = d;
    return 0;
}

void decoder_free(struct decoder *d)
{
    if (d != NULL) {
        avcodec_free_context(&d->context);
        av_packet_free(&d->packet);
        av_frame_free(&d->picture);
        free(d);
    }
}

void decoder_set_data(struct decoder *d, void *data)
{
    d->data = data;
}

unsigned decoder_transfer(const struct codec_video *source)
{
    struct decoder *d = NULL;
    unsigned transfer = source->transfer;
    /* These decoders read the configuration when they are opened. */
    if (source->id != CODEC_H264 && decoder_new(source, NULL, NULL, &d, NULL) == 0) {
        assert(d != NULL);
        transfer = d->context->color_trc;
    }
    decoder_free(d);
    return transfer;
}

/* Other errors mean that it needs more input, or that a frame was bad. */
static int drain(struct decoder *d, struct error *err)
{
    int av = 0, rc = 0;
    while (rc == 0 && (av = avcodec_receive_frame(d->context, d->picture)) == 0) {
        d->unseen_frames = 0;
        d->has_true_times = d->picture->pts == d->picture->best_effort_timestamp;
        delayed_remove_until(&d->delayed, d->picture->pts);
        d->returned_pts = d->picture->pts = d->picture->best_effort_timestamp;
        rc = d->picture->pts == AV_NOPTS_VALUE ? 0 : d->cb(d->data, d->picture, err);
        av_frame_unref(d->picture);
    }
    return av == AVERROR(ENOMEM) ? ffmpeg_failed(err, av, "video decoder") : rc;
}

static int send_frame(struct decoder *d, const struct wire_video *frame, struct error *err)
{
    const int64_t pts = frame->dts + frame->composition;
    int av = av_new_packet(d->packet, (int)frame->len);
    if (av == 0) {
        memcpy(d->packet->data, frame->data, frame->len);
        d->packet->dts = frame->dts;
        d->packet->pts = pts;
        d->packet->flags = frame->key ? AV_PKT_FLAG_KEY : 0;
        av = avcodec_send_packet(d->context, d->packet);
        av_packet_unref(d->packet);
    }
    if (av == 0 && pts != AV_NOPTS_VALUE) {
        delayed_add(&d->delayed, (struct delayed_frame){.pts = pts, .is_key = frame->key});
    }
    return av == AVERROR(ENOMEM) ? ffmpeg_failed(err, av, "video decoder") : drain(d, err);
}

/* Several threads delay the pictures anyway. */
static bool is_overdue(const struct decoder *d)
{
    return d->context->thread_count == 1 && (int)d->delayed.n > d->context->has_b_frames;
}

/* FFmpeg returns a picture when it holds more than reordering needs, so each skipped frame would
 * delay the others. An end-of-sequence unit makes it return one, and changes nothing else. */
static int keep_pace(struct decoder *d, struct error *err)
{
    static const uint8_t unit[] = {0, 0, 0, 1, 10};
    static const struct wire_video end_of_sequence = {
        .dts = AV_NOPTS_VALUE, .data = unit, .len = sizeof(unit)};
    if (!is_overdue(d) || delayed_count_skipped(&d->delayed) == 0) {
        return 0;
    }
    if (d->delayed.frames[0].is_skipped) {
        delayed_remove_until(&d->delayed, d->delayed.frames[0].pts);
        return 0;
    }
    return send_frame(d, &end_of_sequence, err);
}

/* True for a frame that is shown before one that was decoded earlier. */
static bool is_reordered(const struct decoder *d, const struct wire_video *frame)
{
    const struct delayed_frames *delayed = &d->delayed;
    return delayed->n > 0 && frame->dts + frame->composition < delayed->frames[delayed->n - 1].pts;
}

static bool deblocks(const struct decoder *d, const struct wire_video *frame)
{
    if (frame->key || d->deblocking == DEBLOCK_ALL) {
        return true;
    }
    return d->deblocking == DEBLOCK_ANCHORS && !is_reordered(d, frame);
}

int decoder_push(struct decoder *d, const struct wire_video *frame, struct error *err)
{
    d->context->skip_loop_filter = deblocks(d, frame) ? AVDISCARD_DEFAULT : AVDISCARD_ALL;
    d->least_deblocking = frame->key ? DEBLOCK_ALL : MIN(d->least_deblocking, d->deblocking);
    d->unseen_frames++;
    int rc = send_frame(d, frame, err);
    if (rc != 0) {
        return rc;
    }
    if (d->unseen_frames > UNSEEN_FRAMES_MAX) {
        return error_set(err, WEIR_ECORRUPT, "%u frames in a row can't be decoded",
                         d->unseen_frames);
    }
    return keep_pace(d, err);
}

bool decoder_can_skip(const struct decoder *d, const struct wire_video *frame)
{
    struct sei_captions captions;
    if (!d->is_progressive_h264 || !d->has_true_times || is_overdue(d)) {
        return false;
    }
    /* If the stream does not declare its reordering, FFmpeg learns it from frames that are too
     * late, and takes a gap between P-frames as a sign of it. */
    if (frame->dts + frame->composition <= d->returned_pts || !is_reordered(d, frame)) {
        return false;
    }
    return nal_is_disposable(CODEC_H264, frame->data, frame->len) &&
           !sei_captions(CODEC_H264, frame->data, frame->len, &captions);
}

int decoder_skip(struct decoder *d, const struct wire_video *frame, struct error *err)
{
    const struct delayed_frame place = {.pts = frame->dts + frame->composition, .is_skipped = true};
    delayed_add(&d->delayed, place);
    return keep_pace(d, err);
}

const struct delayed_frames *decoder_delayed(const struct decoder *d)
{
    return &d->delayed;
}

void decoder_set_deblocking(struct decoder *d, enum decoder_deblocking deblocking)
{
    d->deblocking = d->is_progressive_h264 ? deblocking : DEBLOCK_ALL;
}

bool decoder_is_more_exact(const struct decoder *d, const struct decoder *other)
{
    if (!delayed_has_same_times(&d->delayed, &other->delayed)) {
        return false;
    }
    const unsigned skipped = delayed_count_skipped(&d->delayed);
    const unsigned skipped_by_other = delayed_count_skipped(&other->delayed);
    if (skipped != skipped_by_other) {
        return skipped < skipped_by_other;
    }
    return d->least_deblocking > other->least_deblocking;
}

int decoder_settle(struct decoder *d, struct error *err)
{
    (void)avcodec_send_packet(d->context, NULL);
    int rc = drain(d, err);
    avcodec_flush_buffers(d->context);
    d->delayed.n = 0;
    d->has_true_times = false;
    d->unseen_frames = 0;
    return rc;
}
