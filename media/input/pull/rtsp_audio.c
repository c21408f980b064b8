#include "media/input/pull/rtsp_audio.h"

#include <libavcodec/avcodec.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/codec/aac.h"
#include "media/codec/codec.h"
#include "media/input/audio.h"
#include "media/input/libraries.h"

#define IO_BYTES        2048
#define RTP_HEADER_SIZE 12
#define MPEG_AUDIO_TYPE 14 /* FFmpeg finds this depacketizer only by its static type */
#define DYNAMIC_TYPE    96
#define AAC_LC          2
#define PCM_SAMPLES_MAX 4096       /* in a frame; the converter's input is limited */
#define FAILING_PACKETS 50         /* in a row */
#define PENDING_MAX     (1U << 20) /* bytes without a frame, which FFmpeg collects without end */

struct rtsp_audio {
    /* The SDP demuxer reads its description from one context, and then packets from the other. */
    AVFormatContext *demuxer;
    AVIOContext *description_io, *packet_io;
    struct cursor description;
    const struct rtp_packet *unread;
    uint8_t payload_type;
    uint16_t sequence;
    bool adds_markers; /* FFmpeg's LATM needs them, and the camera has set none */
    AVPacket *payload;

    AVCodecContext *codec;
    AVCodecParserContext *parser;  /* NULL: payloads are frames */
    struct input_audio *converter; /* NULL: frames pass */
    struct codec_audio passed;
    struct tags tags;
    unsigned n_failed;
    size_t pending_bytes;
};

/* --- FFmpeg's input --- */

static int read_description(void *data, uint8_t *buffer, int size)
{
    struct rtsp_audio *a = data;
    size_t n = MIN(cursor_left(&a->description), (size_t)size);
    if (n == 0) {
        return AVERROR_EOF;
    }
    memcpy(buffer, cursor_take(&a->description, n), n);
    return (int)n;
}

/* The header is new, because FFmpeg drops packets with wrong types or sequence numbers. */
static int read_packet(void *data, uint8_t *buffer, int size)
{
    struct rtsp_audio *a = data;
    const struct rtp_packet *p = a->unread;
    a->unread = NULL;
    if (p == NULL || RTP_HEADER_SIZE + p->len > (size_t)size) {
        return AVERROR(EAGAIN);
    }
    a->adds_markers &= !p->marker;
    buffer[0] = 0x80;
    buffer[1] = (uint8_t)((p->marker || a->adds_markers) << 7 | a->payload_type);
    store_be16(buffer + 2, ++a->sequence);
    store_be32(buffer + 4, p->timestamp);
    store_be32(buffer + 8, p->source);
    memcpy(buffer + RTP_HEADER_SIZE, p->payload, p->len);
    return (int)(RTP_HEADER_SIZE + p->len);
}

/* A writable context keeps packets apart, and discards the demuxer's receiver reports. */
static AVIOContext *io_new(struct rtsp_audio *a, int (*read)(void *, uint8_t *, int),
                           bool is_writable)
{
    uint8_t *buffer = av_malloc(IO_BYTES);
    if (buffer == NULL) {
        return NULL;
    }
    AVIOContext *io = loaded.avio_alloc_context(buffer, IO_BYTES, is_writable, a, read, NULL, NULL);
    if (io == NULL) {
        av_free(buffer);
    }
    return io;
}

static void io_free(AVIOContext *io)
{
    if (io != NULL) {
        av_free(io->buffer);
        loaded.avio_context_free(&io);
    }
}

/* --- Opening --- */

static bool open_demuxer(struct rtsp_audio *a, const struct rtsp_format *f)
{
    char sdp[RTSP_PARAMETERS_MAX + 256];
    AVDictionary *options = NULL;
    if (av_dict_set(&options, "sdp_flags", "custom_io", 0) < 0 ||
        (a->demuxer = loaded.avformat_alloc_context()) == NULL) {
        av_dict_free(&options);
        return false;
    }
    const char *defaults = f->codec == RTSP_AAC ? "sizelength=13;indexlength=3;" : "";
    size_t len = str_print(sdp, sizeof(sdp),
                           "v=0\nm=audio 0 RTP/AVP %u\na=rtpmap:%u %s/%u/%u\na=fmtp:%u %s%s\n",
                           a->payload_type, a->payload_type, f->name, f->hz, f->channels,
                           a->payload_type, defaults, f->parameters);
    cursor_init(&a->description, sdp, len);
    a->demuxer->pb = a->description_io;
    a->demuxer->flags |= AVFMT_FLAG_NOFILLIN | AVFMT_FLAG_NOPARSE;
    a->demuxer->max_delay = 0; /* no queue for reordering */
    int rc =
        loaded.avformat_open_input(&a->demuxer, "", loaded.av_find_input_format("sdp"), &options);
    av_dict_free(&options);
    a->description = (struct cursor){0};
    if (rc < 0) {
        return false;
    }
    a->demuxer->pb = a->packet_io;
    return a->demuxer->nb_streams == 1;
}

/* For a description without a valid configuration. */
static bool assume_aac_lc(struct rtsp_audio *a, const struct rtsp_format *f)
{
    for (unsigned rate_index = 0; rate_index < 15; rate_index++) {
        uint8_t config[2];
        store_be16(config, (uint16_t)(AAC_LC << 11 | rate_index << 7 | f->channels << 3));
        if (codec_audio_parse(config, sizeof(config), &a->passed, NULL) == 0 &&
            a->passed.sample_rate == f->hz) {
            return true;
        }
    }
    return false;
}

/* False: browsers can't play the frames as they are. */
static bool open_passthrough(struct rtsp_audio *a, const struct rtsp_format *f,
                             const AVCodecParameters *p)
{
    static const uint8_t opus_stereo[] = "OpusHead\1\2\0\0\x80\xbb\0\0\0\0";
    size_t len = (size_t)p->extradata_size;
    if (p->codec_id == AV_CODEC_ID_OPUS) {
        a->tags.codec = TAGS_OPUS;
        return codec_audio_parse(opus_stereo, sizeof(opus_stereo), &a->passed, NULL) == 0;
    }
    if (p->codec_id != AV_CODEC_ID_AAC) {
        return false;
    }
    if (len < 2 || p->extradata[0] >> 3 == 0) {
        return assume_aac_lc(a, f);
    }
    if (f->codec == RTSP_LATM && p->extradata[0] >> 3 == AAC_LC) {
        len = 2; /* FFmpeg leaves the rest of the StreamMuxConfig behind it */
    }
    return codec_audio_parse(p->extradata, len, &a->passed, NULL) == 0 && a->passed.id == CODEC_AAC;
}

static bool open_codec(struct rtsp_audio *a, const struct rtsp_format *f)
{
    const AVCodecParameters *p = a->demuxer->streams[0]->codecpar;
    if (avcodec_parameters_to_context(a->codec, p) < 0) {
        return false;
    }
    if (open_passthrough(a, f, p)) {
        return true;
    }
    if (p->codec_id != AV_CODEC_ID_AAC && p->codec_id != AV_CODEC_ID_MP3ADU) {
        a->parser = av_parser_init((int)p->codec_id); /* theirs expect another framing */
    }
    return input_audio_supports(p->codec_id) &&
           input_audio_new(p->codec_id, a->tags.stream, &a->converter) == 0 &&
           input_audio_describe(a->converter, p);
}

struct rtsp_audio *rtsp_audio_new(const struct rtsp_format *format, struct tags_stream *stream)
{
    struct rtsp_audio *a = format->codec != RTSP_NO_CODEC ? calloc(1, sizeof(*a)) : NULL;
    if (a == NULL) {
        return NULL;
    }
    tags_init(&a->tags, TAGS_AAC, stream);
    a->payload_type = format->codec == RTSP_MPEG_AUDIO ? MPEG_AUDIO_TYPE : DYNAMIC_TYPE;
    a->adds_markers = format->codec == RTSP_LATM;
    a->description_io = io_new(a, read_description, false);
    a->packet_io = io_new(a, read_packet, true);
    a->payload = av_packet_alloc();
    a->codec = avcodec_alloc_context3(NULL);
    if (a->description_io == NULL || a->packet_io == NULL || a->payload == NULL ||
        a->codec == NULL || !open_demuxer(a, format) || !open_codec(a, format)) {
        rtsp_audio_free(a);
        return NULL;
    }
    return a;
}

void rtsp_audio_free(struct rtsp_audio *a)
{
    if (a == NULL) {
        return;
    }
    loaded.avformat_close_input(&a->demuxer);
    io_free(a->description_io);
    io_free(a->packet_io);
    av_packet_free(&a->payload);
    av_parser_close(a->parser);
    avcodec_free_context(&a->codec);
    input_audio_free(a->converter);
    tags_close(&a->tags);
    free(a);
}

/* --- Frames. Only the first one of a packet has a time. --- */

/* Some cameras leave the ADTS headers in place. Those are more reliable than the description. */
static void pass(struct rtsp_audio *a, struct cursor *c, int64_t dts)
{
    struct aac_frame adts;
    while (a->passed.id == CODEC_AAC && aac_next_adts(c, &adts) > 0) {
        tags_put(&a->tags, &(struct tags_frame){.dts = dts,
                                                .data = adts.data,
                                                .len = adts.len,
                                                .config = adts.config,
                                                .config_len = sizeof(adts.config)});
        dts = TAGS_NO_TIME;
    }
    if (c->pos == 0) {
        tags_put(&a->tags, &(struct tags_frame){.dts = dts,
                                                .data = c->data,
                                                .len = c->len,
                                                .config = a->passed.config,
                                                .config_len = a->passed.config_len});
    }
    a->n_failed = 0;
    a->pending_bytes = 0;
}

/* Its length is 0 while the parser needs more. */
static struct tags_frame next_frame(struct rtsp_audio *a, struct cursor *c, int64_t dts)
{
    size_t len = cursor_left(c);
    if (a->parser == NULL) {
        int bits = av_get_bits_per_sample(a->codec->codec_id) * a->codec->ch_layout.nb_channels;
        if (bits > 0) {
            len = MIN(len, (size_t)bits * PCM_SAMPLES_MAX / 8);
        }
        return (struct tags_frame){.dts = dts, .data = cursor_take(c, len), .len = len};
    }
    uint8_t *frame = NULL;
    int size = 0;
    int used = av_parser_parse2(a->parser, a->codec, &frame, &size, c->data + c->pos, (int)len, dts,
                                dts, -1);
    (void)cursor_take(c, size > 0 ? MIN((size_t)used, len) : len);
    return (struct tags_frame){.dts = a->parser->dts, .data = frame, .len = (size_t)size};
}

static void convert(struct rtsp_audio *a, struct cursor *c, int64_t dts)
{
    for (; cursor_left(c) > 0; dts = TAGS_NO_TIME) {
        const struct tags_frame frame = next_frame(a, c, dts);
        if (frame.len == 0) {
            return;
        }
        a->pending_bytes = 0;
        if (input_audio_put(a->converter, &frame, false, NULL) == 0 &&
            input_audio_was_valid(a->converter)) {
            a->n_failed = 0;
        }
    }
}

void rtsp_audio_put(struct rtsp_audio *a, const struct rtp_packet *packet, int64_t dts)
{
    a->n_failed = MIN(a->n_failed + 1, FAILING_PACKETS);
    if (a->pending_bytes > PENDING_MAX) {
        return;
    }
    a->pending_bytes += packet->len;
    a->unread = packet;
    for (; loaded.av_read_frame(a->demuxer, a->payload) >= 0; dts = TAGS_NO_TIME) {
        struct cursor c;
        cursor_init(&c, a->payload->data, (size_t)a->payload->size);
        if (a->converter != NULL) {
            convert(a, &c, dts);
        } else if (c.len > 0) {
            pass(a, &c, dts);
        }
        av_packet_unref(a->payload);
    }
    a->unread = NULL;
}

bool rtsp_audio_is_failing(const struct rtsp_audio *a)
{
    return a->n_failed == FAILING_PACKETS;
}
