#include "media/srt/demux.h"

#include "media/srt/audio.h"
#include "media/srt/libraries.h"

#define BUFFER_BYTES 16384
#define PROBE_BYTES  (1 << 20)
#define USELESS_MAX  (16u << 20) /* bytes without a frame: parsers would collect them without end */
#define STREAMS_MAX  128         /* each change of the PIDs adds some */
#define FLAGGED_MAX  64 /* frames in a row: more mean that the muxer's counters are useless */

struct track {
    const AVStream *stream; /* NULL: not chosen yet */
    enum AVCodecID codec;
    unsigned n_flagged;
};

/* What a loss, or the start of a track, means for its pictures. */
enum pictures {
    PICTURES_FLOW,
    PICTURES_SUSPECT, /* the parser reports a loss one frame early: the next one has the hole */
    PICTURES_WAIT,    /* for a key frame */
};

struct demux {
    demux_read_cb read;
    struct tags_stream out;
    struct track video, audio;
    struct tags video_tags;
    enum pictures pictures;
    struct srt_audio *sound;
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

/* --- Choosing tracks --- */

/* libavformat keeps a stream after the program map has stopped naming it. */
static bool is_listed(const AVFormatContext *format, const AVStream *stream)
{
    for (unsigned i = 0; i < format->nb_programs; i++) {
        const AVProgram *program = format->programs[i];
        for (unsigned j = 0; j < program->nb_stream_indexes; j++) {
            if (program->stream_index[j] == (unsigned)stream->index) {
                return true;
            }
        }
    }
    return false;
}

static bool is_supported(const AVStream *stream)
{
    enum AVCodecID codec = stream->codecpar->codec_id;
    return codec == AV_CODEC_ID_H264 || codec == AV_CODEC_ID_HEVC || srt_audio_supports(codec);
}

/* The first supported stream of the same kind, and as current as `seen`; NULL: there is none. */
static const AVStream *first_like(const AVFormatContext *format, const AVStream *seen)
{
    for (unsigned i = 0; i < format->nb_streams; i++) {
        const AVStream *s = format->streams[i];
        if (s->codecpar->codec_type == seen->codecpar->codec_type && is_supported(s) &&
            (is_listed(format, s) || !is_listed(format, seen))) {
            return s;
        }
    }
    return NULL;
}

static bool is_outdated(const struct track *track, const AVFormatContext *format,
                        const AVStream *seen)
{
    if (track->stream == NULL) {
        return true;
    }
    if (track->stream == seen) {
        return seen->codecpar->codec_id != track->codec;
    }
    return is_listed(format, seen) && !is_listed(format, track->stream);
}

static int choose(struct demux *d, struct track *track, const AVFormatContext *format,
                  const AVStream *seen, struct error *err)
{
    const AVStream *stream = first_like(format, seen);
    if (stream == NULL) {
        return error_set(
            err, WEIR_EVERSION,
            "The codec %s is not supported. Set video to H.264 or HEVC, and audio to AAC or Opus.",
            loaded.avcodec_get_name(seen->codecpar->codec_id));
    }
    bool first = track->stream == NULL;
    *track = (struct track){.stream = stream, .codec = stream->codecpar->codec_id};
    if (track == &d->video) {
        tags_close(&d->video_tags);
        tags_init(&d->video_tags, track->codec == AV_CODEC_ID_HEVC ? TAGS_HEVC : TAGS_H264,
                  &d->out);
        /* At the start, intake has to see a stream without key frames, to report it. */
        d->pictures = first ? PICTURES_FLOW : PICTURES_WAIT;
        return 0;
    }
    srt_audio_free(d->sound);
    d->sound = NULL;
    int rc = srt_audio_new(track->codec, &d->out, &d->sound);
    return rc < 0 ? error_set(err, rc, "The server is out of memory.") : 0;
}

/* --- Frames --- */

/* libavformat flags a packet when a continuity counter has skipped, or its length is wrong. */
static bool is_damaged(struct track *track, const AVPacket *packet)
{
    if ((packet->flags & AV_PKT_FLAG_CORRUPT) == 0) {
        track->n_flagged = 0;
        return false;
    }
    if (track->n_flagged == FLAGGED_MAX) {
        return false;
    }
    track->n_flagged++;
    return true;
}

/* Browsers stop at a damaged picture, and at those that refer to a missing one. */
static void put_picture(struct demux *d, const struct tags_frame *frame, bool damaged)
{
    if (damaged) {
        d->pictures = PICTURES_SUSPECT;
    } else if (d->pictures == PICTURES_SUSPECT) {
        d->pictures = PICTURES_WAIT;
    } else if (d->pictures == PICTURES_FLOW || frame->key) {
        d->pictures = PICTURES_FLOW;
        tags_put(&d->video_tags, frame);
    }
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
    int rc = is_outdated(track, format, stream) ? choose(d, track, format, stream, err) : 0;
    if (rc < 0 || track->stream != stream) {
        return rc;
    }
    const struct tags_frame frame = {.dts = packet->dts,
                                     .pts = packet->pts,
                                     .key = (packet->flags & AV_PKT_FLAG_KEY) != 0,
                                     .data = packet->data,
                                     .len = (size_t)packet->size,
                                     .config = p->extradata,
                                     .config_len = (size_t)p->extradata_size};
    bool damaged = is_damaged(track, packet);
    d->useless_bytes = 0;
    if (track == &d->audio) {
        return srt_audio_put(d->sound, &frame, damaged, err);
    }
    put_picture(d, &frame, damaged);
    return 0;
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
    tags_close(&d.video_tags);
    srt_audio_free(d.sound);
    return rc;
}
