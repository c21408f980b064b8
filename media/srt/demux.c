#include "media/srt/demux.h"

#include "media/srt/libraries.h"

#define BUFFER_BYTES 16384
#define PROBE_BYTES  (1 << 20)
#define USELESS_MAX  (16u << 20) /* bytes without a frame: parsers would collect them without end */
#define STREAMS_MAX  32

struct track {
    const AVStream *stream; /* NULL: not chosen yet */
    struct tags tags;
};

struct demux {
    demux_read_cb read;
    struct tags_stream out;
    struct track video, audio;
    size_t useless_bytes;
    bool ended;
};

static int on_read(void *data, uint8_t *buffer, int size)
{
    struct demux *d = data;
    if (d->ended || d->useless_bytes > USELESS_MAX) {
        return AVERROR_EOF;
    }
    size_t n = d->read(d->out.data, buffer, (size_t)size);
    d->useless_bytes += n;
    d->ended = n == 0;
    return n > 0 ? (int)n : AVERROR_EOF;
}

static int choose(struct demux *d, const AVFormatContext *format, const AVCodecParameters *seen,
                  struct track *ret_track, struct error *err)
{
    static const enum AVCodecID ids[] = {[TAGS_H264] = AV_CODEC_ID_H264,
                                         [TAGS_HEVC] = AV_CODEC_ID_HEVC,
                                         [TAGS_AAC] = AV_CODEC_ID_AAC,
                                         [TAGS_OPUS] = AV_CODEC_ID_OPUS};
    for (unsigned i = 0; i < format->nb_streams; i++) {
        const AVCodecParameters *p = format->streams[i]->codecpar;
        for (enum tags_codec codec = TAGS_H264; codec <= TAGS_OPUS; codec++) {
            if (p->codec_type == seen->codec_type && p->codec_id == ids[codec]) {
                ret_track->stream = format->streams[i];
                tags_init(&ret_track->tags, codec, &d->out);
                return 0;
            }
        }
    }
    return error_set(
        err, WEIR_EVERSION,
        "The codec %s is not supported. Set video to H.264 or HEVC, and audio to AAC or Opus.",
        loaded.avcodec_get_name(seen->codec_id));
}

static int take(struct demux *d, const AVFormatContext *format, const AVPacket *packet,
                struct error *err)
{
    const AVStream *stream = format->streams[packet->stream_index];
    const AVCodecParameters *p = stream->codecpar;
    if (p->codec_type != AVMEDIA_TYPE_VIDEO && p->codec_type != AVMEDIA_TYPE_AUDIO) {
        return 0;
    }
    struct track *track = p->codec_type == AVMEDIA_TYPE_VIDEO ? &d->video : &d->audio;
    int rc = track->stream == NULL ? choose(d, format, p, track, err) : 0;
    if (track->stream == stream) {
        const struct tags_frame frame = {.dts = packet->dts,
                                         .pts = packet->pts,
                                         .key = (packet->flags & AV_PKT_FLAG_KEY) != 0,
                                         .data = packet->data,
                                         .len = (size_t)packet->size,
                                         .opus_head = p->extradata,
                                         .opus_head_len = (size_t)p->extradata_size};
        d->useless_bytes = 0;
        tags_put(&track->tags, &frame);
    }
    return rc;
}

/* Without avformat_find_stream_info, which decodes and delays the start by seconds. */
static int read_all(struct demux *d, AVIOContext *io, AVPacket *packet, struct error *err)
{
    AVFormatContext *format = loaded.avformat_alloc_context();
    int rc = 0;
    if (format == NULL) {
        return error_set(err, WEIR_ENOMEM, "The server is out of memory.");
    }
    format->pb = io;
    format->flags |= AVFMT_FLAG_NOFILLIN;
    format->probesize = PROBE_BYTES;
    format->max_streams = STREAMS_MAX;
    int status =
        loaded.avformat_open_input(&format, "", loaded.av_find_input_format("mpegts"), NULL);
    while (rc == 0 && format != NULL && (status >= 0 || status == AVERROR(EAGAIN))) {
        status = loaded.av_read_frame(format, packet);
        rc = status >= 0 ? take(d, format, packet, err) : 0;
        loaded.av_packet_unref(packet);
    }
    loaded.avformat_close_input(&format);
    return rc < 0 || d->ended
               ? rc
               : error_set(err, WEIR_EPROTO,
                           "The stream is not MPEG-TS. Set the encoder's format to mpegts.");
}

int demux_run(demux_read_cb read, tags_cb tag, void *data, struct error *err)
{
    struct demux d = {.read = read, .out = {.cb = tag, .data = data}};
    AVPacket *packet = loaded.av_packet_alloc();
    uint8_t *buffer = packet != NULL ? loaded.av_malloc(BUFFER_BYTES) : NULL;
    AVIOContext *io =
        buffer != NULL ? loaded.avio_alloc_context(buffer, BUFFER_BYTES, 0, &d, on_read, NULL, NULL)
                       : NULL;
    int rc = io != NULL ? read_all(&d, io, packet, err)
                        : error_set(err, WEIR_ENOMEM, "The server is out of memory.");
    loaded.av_free(io != NULL ? io->buffer : buffer);
    loaded.avio_context_free(&io);
    loaded.av_packet_free(&packet);
    tags_close(&d.video.tags);
    tags_close(&d.audio.tags);
    return rc;
}
