#include "media/input/srt/demux.h"

#include <string.h>

#include "media/input/audio.h"
#include "media/input/libraries.h"
#include "media/input/srt/tables.h"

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
    demux_note_cb note;
    bool has_note;
    struct tags_stream out;
    struct track video, audio;
    struct tags video_tags;
    enum pictures pictures;
    struct input_audio *sound;
    struct tables tables;
    uint8_t input[2 * TS_PACKET_BYTES]; /* read from the line, and not yet by libavformat */
    size_t input_at, input_len;
    size_t useless_bytes;
    bool restarts; /* `input` is for the next demuxer */
    bool ended;
};

/* Fills `input` with the next packet. A byte that begins none comes alone. */
static void read_packet(struct demux *d)
{
    uint8_t *packet = d->input + TS_PACKET_BYTES;
    size_t len = 0, wanted = 1;
    while (len < wanted && !d->ended) {
        size_t n = d->read(d->out.data, packet + len, wanted - len);
        d->ended = n == 0;
        len += n;
        wanted = packet[0] == TS_SYNC ? TS_PACKET_BYTES : 1;
    }
    d->useless_bytes += len;
    d->input_at = TS_PACKET_BYTES;
    d->input_len = TS_PACKET_BYTES + len;
    if (len == TS_PACKET_BYTES && tables_changed(&d->tables, packet)) {
        memcpy(d->input, d->tables.association, TS_PACKET_BYTES);
        d->input_at = 0;
        d->restarts = true;
    }
}

static int on_read(void *data, uint8_t *buffer, int size)
{
    struct demux *d = data;
    if (d->input_at == d->input_len && d->useless_bytes <= USELESS_MAX) {
        read_packet(d);
    }
    size_t n = d->input_len - d->input_at;
    if (n == 0 || d->restarts) {
        return AVERROR_EOF;
    }
    n = n < (size_t)size ? n : (size_t)size;
    memcpy(buffer, d->input + d->input_at, n);
    d->input_at += n;
    return (int)n;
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
    return codec == AV_CODEC_ID_H264 || codec == AV_CODEC_ID_HEVC || input_audio_supports(codec);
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

static bool has_video(const AVFormatContext *format)
{
    for (unsigned i = 0; i < format->nb_streams; i++) {
        if (format->streams[i]->codecpar->codec_type == AVMEDIA_TYPE_VIDEO) {
            return true;
        }
    }
    return false;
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
    bool first = track->codec == AV_CODEC_ID_NONE;
    /* Flags count once a frame has come without one. */
    *track = (struct track){stream, stream->codecpar->codec_id, FLAGGED_MAX};
    if (track == &d->video) {
        tags_close(&d->video_tags);
        tags_init(&d->video_tags, track->codec == AV_CODEC_ID_HEVC ? TAGS_HEVC : TAGS_H264,
                  &d->out);
        /* At the start, intake has to see a stream without key frames, to report it. */
        d->pictures = first ? PICTURES_FLOW : PICTURES_WAIT;
        return 0;
    }
    input_audio_free(d->sound);
    d->sound = NULL;
    int rc = input_audio_new(track->codec, &d->out, &d->sound);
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
        return input_audio_put(d->sound, &frame, damaged, err);
    }
    put_picture(d, &frame, damaged);
    return 0;
}

static int take_or_note(struct demux *d, const AVFormatContext *format, const AVPacket *packet,
                        struct error *err)
{
    const AVStream *stream = format->streams[packet->stream_index];
    if (d->note == NULL || stream->codecpar->codec_type != AVMEDIA_TYPE_AUDIO ||
        !has_video(format)) {
        return take(d, format, packet, err);
    }
    struct error problem = {0};
    int rc = take(d, format, packet, &problem);
    if (rc == WEIR_ENOMEM) {
        return error_set(err, rc, "%s", problem.text);
    }
    if (rc < 0) {
        d->has_note = true;
        d->note(d->out.data, problem.text);
    } else if (d->has_note && stream == d->audio.stream && input_audio_was_valid(d->sound)) {
        d->has_note = false;
        d->note(d->out.data, "");
    }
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
        rc = status >= 0 ? take_or_note(d, format, packet, err) : 0;
        loaded.av_packet_unref(packet);
    }
    loaded.avformat_close_input(&format);
    return rc < 0 || d->ended || d->restarts
               ? rc
               : error_set(err, WEIR_EPROTO,
                           "The stream is not MPEG-TS. Set the encoder's format to mpegts.");
}

/* Up to the end of the input, or to a change of its tables. */
static int run_demuxer(struct demux *d, struct error *err)
{
    AVPacket *packet = loaded.av_packet_alloc();
    uint8_t *buffer = packet != NULL ? loaded.av_malloc(BUFFER_BYTES) : NULL;
    AVIOContext *io =
        buffer != NULL ? loaded.avio_alloc_context(buffer, BUFFER_BYTES, 0, d, on_read, NULL, NULL)
                       : NULL;
    d->restarts = false;
    d->video.stream = d->audio.stream = NULL;
    int rc = io != NULL ? read_all(d, io, packet, err)
                        : error_set(err, WEIR_ENOMEM, "The server is out of memory.");
    loaded.av_free(io != NULL ? io->buffer : buffer);
    loaded.avio_context_free(&io);
    loaded.av_packet_free(&packet);
    return rc;
}

int demux_run(demux_read_cb read, tags_cb tag, demux_note_cb note, void *data, struct error *err)
{
    struct demux d = {.read = read, .note = note, .out = {.cb = tag, .data = data}};
    int rc = 0;
    do {
        rc = run_demuxer(&d, err);
    } while (rc == 0 && d.restarts);
    tags_close(&d.video_tags);
    input_audio_free(d.sound);
    return rc;
}
