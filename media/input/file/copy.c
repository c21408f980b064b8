#include "media/input/file/copy.h"

#include <stdlib.h>
#include <string.h>

#include "media/codec/h264.h"
#include "media/codec/nal.h"

#define STEP_MAX       (FILE_HZ / 3) /* a rerun needs several pictures a second */
#define ROUNDING_TICKS (FILE_HZ / 1000)
#define LENGTH_SIZE    4

void file_copy_init(struct file_copy *c)
{
    *c = (struct file_copy){.step = FILE_HZ / 30};
    bytes_init(&c->sample, WIRE_PAYLOAD_MAX);
}

void file_copy_close(struct file_copy *c)
{
    av_parser_close(c->parser);
    avcodec_free_context(&c->parser_codec);
    bytes_close(&c->sample);
}

static int begin(struct file_copy *c, const AVStream *video)
{
    c->parameters = video->codecpar;
    c->delay = video->codecpar->video_delay;
    if (video->r_frame_rate.num > 0 && video->r_frame_rate.den > 0) {
        c->step = av_rescale(FILE_HZ, video->r_frame_rate.den, video->r_frame_rate.num);
    }
    c->parser = av_parser_init(AV_CODEC_ID_H264);
    c->parser_codec = avcodec_alloc_context3(NULL);
    if (c->parser == NULL || c->parser_codec == NULL ||
        avcodec_parameters_to_context(c->parser_codec, c->parameters) < 0) {
        return WEIR_ENOMEM;
    }
    c->parser->flags |= PARSER_FLAG_COMPLETE_FRAMES;
    return 0;
}

/* As with a further sample description of MP4, or a new sequence header of FLV. */
static bool changes_parameters(const struct file_copy *c, const AVPacket *packet)
{
    size_t len = 0;
    const uint8_t *given = av_packet_get_side_data(packet, AV_PKT_DATA_NEW_EXTRADATA, &len);
    return len > 0 && (len != (size_t)c->parameters->extradata_size ||
                       memcmp(given, c->parameters->extradata, len) != 0);
}

/* False: the timestamps contradict the order that the frames themselves state. */
static bool follow_order(struct file_copy *c, const AVPacket *packet)
{
    const int previous = c->order;
    uint8_t *out = NULL;
    int len = 0;
    (void)av_parser_parse2(c->parser, c->parser_codec, &out, &len, packet->data, packet->size,
                           AV_NOPTS_VALUE, AV_NOPTS_VALUE, 0);
    c->order = c->parser->output_picture_number;
    return c->frame.key || c->order >= previous ||
           packet->pts < c->frame.dts + c->frame.composition;
}

/* MPEG-TS has the parameter sets only in its key frames. */
static int read_config(struct file_copy *c, const struct h264_unit *unit)
{
    const AVCodecParameters *p = c->parameters;
    struct bytes record;
    bytes_init(&record, CODEC_VIDEO_CONFIG_MAX);
    if (p->extradata_size > LENGTH_SIZE && p->extradata[0] == 1) {
        bytes_put(&record, p->extradata, (size_t)p->extradata_size);
    } else {
        (void)h264_put_config(&record, unit);
    }
    int rc = bytes_error(&record);
    if (rc == 0 && record.len > 0) {
        rc = codec_video_parse(record.data, record.len, &c->config, NULL);
    }
    bytes_close(&record);
    return rc == WEIR_ENOMEM ? rc : 0;
}

/* Matroska stores no decoding times. They are the presentation times in order, `delay` later. */
static int64_t next_dts(struct file_copy *c, int64_t pts)
{
    int delay = c->delay, at = delay;
    for (int i = 0; c->n_frames == 0 && i < delay; i++) {
        c->waiting[i] = pts - (delay - i) * c->step;
    }
    for (; at > 0 && c->waiting[at - 1] > pts; at--) {
        c->waiting[at] = c->waiting[at - 1];
    }
    c->waiting[at] = pts;
    int64_t dts = c->waiting[0];
    memmove(c->waiting, c->waiting + 1, (size_t)delay * sizeof(c->waiting[0]));
    return dts;
}

/* The other qualities begin their segments at a constant distance from the source's. */
static bool set_times(struct file_copy *c, int64_t pts)
{
    int64_t dts = next_dts(c, pts), step = dts - c->frame.dts;
    if (pts - dts > COPY_DELAY_MAX * STEP_MAX) {
        return false;
    }
    c->frame.dts = dts;
    c->frame.composition = (int32_t)(pts - dts);
    if (c->n_frames++ == 0) {
        c->key_composition = c->frame.composition;
        return c->frame.key;
    }
    return step > 0 && step <= STEP_MAX &&
           (!c->frame.key || abs(c->frame.composition - c->key_composition) <= ROUNDING_TICKS);
}

int file_copy_take(struct file_copy *c, const struct file_demux *d)
{
    const AVPacket *packet = d->packet;
    struct h264_unit unit;
    /* An editor hides the pictures before its cut, which must not show. Only decoding tells what a
     * damaged file has lost. */
    if (d->stream->codecpar->codec_id != AV_CODEC_ID_H264 ||
        (packet->flags & AV_PKT_FLAG_DISCARD) != 0 || d->unreadable > 0) {
        return 0;
    }
    if (c->parameters == NULL && begin(c, d->stream) != 0) {
        return WEIR_ENOMEM;
    }
    if ((unsigned)c->delay > COPY_DELAY_MAX || changes_parameters(c, packet)) {
        return 0;
    }
    bytes_reset(&c->sample);
    h264_put_unit(&c->sample, packet->data, (size_t)packet->size, LENGTH_SIZE, &unit);
    if (bytes_error(&c->sample) == WEIR_ENOMEM ||
        (c->n_frames == 0 && read_config(c, &unit) != 0)) {
        return WEIR_ENOMEM;
    }
    if (bytes_error(&c->sample) != 0 || !unit.picture || unit.damaged ||
        c->config.config_len == 0 || !codec_is_common(c->config.name) || c->config.interlaced) {
        return 0;
    }
    c->frame.key = unit.idr;
    c->frame.data = c->sample.data;
    c->frame.len = c->sample.len;
    return nal_parameters(&c->config, c->frame.data, c->frame.len) != NAL_PARAMETERS_OTHER &&
           follow_order(c, packet) && set_times(c, packet->pts);
}
