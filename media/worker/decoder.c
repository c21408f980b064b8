#include "media/worker/decoder.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "media/av.h"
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
        d->picture->pts = d->picture->best_effort_timestamp;
        rc = d->picture->pts == AV_NOPTS_VALUE ? 0 : d->cb(d->data, d->picture, err);
        av_frame_unref(d->picture);
    }
    return av == AVERROR(ENOMEM) ? ffmpeg_failed(err, av, "video decoder") : rc;
}

int decoder_push(struct decoder *d, const struct wire_video *frame, struct error *err)
{
    int av = av_new_packet(d->packet, (int)frame->len);
    if (av == 0) {
        memcpy(d->packet->data, frame->data, frame->len);
        d->packet->dts = frame->dts;
        d->packet->pts = frame->dts + frame->composition;
        d->packet->flags = frame->key ? AV_PKT_FLAG_KEY : 0;
        av = avcodec_send_packet(d->context, d->packet);
        av_packet_unref(d->packet);
    }
    d->unseen_frames++;
    int rc = av == AVERROR(ENOMEM) ? ffmpeg_failed(err, av, "video decoder") : drain(d, err);
    return rc == 0 && d->unseen_frames > UNSEEN_FRAMES_MAX
               ? error_set(err, WEIR_ECORRUPT, "%u frames in a row can't be decoded",
                           d->unseen_frames)
               : rc;
}

int decoder_settle(struct decoder *d, struct error *err)
{
    (void)avcodec_send_packet(d->context, NULL);
    int rc = drain(d, err);
    avcodec_flush_buffers(d->context);
    d->unseen_frames = 0;
    return rc;
}
