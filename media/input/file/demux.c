#include "media/input/file/demux.h"

#include <libavcodec/avcodec.h>
#include <libavutil/avstring.h>
#include <libavutil/cpu.h>
#include <string.h>
#include <sys/param.h>

#include "media/input/file/matroska.h"

#define BUFFER_BYTES 65536
#define ERRORS_MAX   100 /* in a row */
#define JUMP_BACK    (FILE_HZ / 2)
#define JUMP_AHEAD   (10 * FILE_HZ)
#define TIME_MAX     (INT64_C(1) << 50) /* sums of such times can't overflow */

/* Others, such as playlists, would name further files. */
static const char formats[] = "mov,matroska,mpegts,mp3";
static const char decoders[] =
    "h264,hevc,libdav1d,vp8,vp9,mpeg1video,mpeg2video,mpeg4,h263,prores,dnxhd,dvvideo,mjpeg,png,"
    "aac,aac_latm,mp3float,mp2,mp2float,opus,vorbis,flac,alac,ac3,eac3,dca,amrnb,amrwb,pcm_u8,"
    "pcm_s16le,pcm_s16be,pcm_s24le,pcm_s24be,pcm_s32le,pcm_s32be,pcm_f32le,pcm_f32be,pcm_alaw,"
    "pcm_mulaw,pcm_bluray";
static const AVRational tick = {1, FILE_HZ};

/* --- Bytes --- */

static int read_bytes(void *data, uint8_t *to, int size)
{
    struct file_demux *d = data;
    if (d->position >= d->source->length) {
        return AVERROR_EOF;
    }
    const struct file_range piece = d->source->read(d->source->data, d->position);
    size_t at = (size_t)(d->position - piece.offset), n = MIN(piece.len - at, (size_t)size);
    memcpy(to, piece.data + at, n);
    d->position += n;
    return (int)n;
}

/* libavformat converts the other kinds of `whence`. */
static int64_t seek(void *data, int64_t offset, int whence)
{
    struct file_demux *d = data;
    if (whence == AVSEEK_SIZE) {
        return (int64_t)d->source->length;
    }
    if (whence != SEEK_SET || offset < 0) {
        return AVERROR(EINVAL);
    }
    d->position = (uint64_t)offset;
    return offset;
}

/* --- Opening --- */

static bool looks_like_mp4(const struct file_source *source)
{
    const struct file_range first = source->read(source->data, 0);
    return first.len >= 8 && memcmp(first.data + 4, "ftyp", 4) == 0;
}

static int open_format(struct file_demux *d)
{
    uint8_t *buffer = av_malloc(BUFFER_BYTES);
    if (buffer != NULL) {
        d->io = loaded.avio_alloc_context(buffer, BUFFER_BYTES, 0, d, read_bytes, NULL, seek);
    }
    if (d->io == NULL) {
        av_free(buffer);
        return AVERROR(ENOMEM);
    }
    d->packet = av_packet_alloc();
    d->format = loaded.avformat_alloc_context();
    if (d->packet == NULL || d->format == NULL) {
        return AVERROR(ENOMEM);
    }
    d->format->format_whitelist = av_strdup(formats);
    d->format->codec_whitelist = av_strdup(decoders);
    if (d->format->format_whitelist == NULL || d->format->codec_whitelist == NULL) {
        return AVERROR(ENOMEM);
    }
    d->format->pb = d->io;
    d->format->max_streams = FILE_STREAMS_MAX;
    int av = loaded.avformat_open_input(&d->format, "", NULL, NULL);
    return av < 0 ? av : loaded.avformat_find_stream_info(d->format, NULL);
}

static const AVCodec *decoder_of(const AVStream *s)
{
    const AVCodec *codec = avcodec_find_decoder(s->codecpar->codec_id);
    return codec != NULL && av_match_list(codec->name, decoders, ',') > 0 ? codec : NULL;
}

/* Phones add tracks in codecs of their own. */
static int rank_of(const AVStream *s)
{
    if (s == NULL) {
        return -1;
    }
    return 2 * (decoder_of(s) != NULL) + ((s->disposition & AV_DISPOSITION_DEFAULT) != 0);
}

static enum file_track kind_of(const AVStream *s)
{
    if (s->codecpar->codec_type == AVMEDIA_TYPE_VIDEO) {
        return FILE_VIDEO;
    }
    return s->codecpar->codec_type == AVMEDIA_TYPE_AUDIO ? FILE_AUDIO : FILE_TRACKS;
}

static void choose_better(const AVStream **best, const AVStream *s)
{
    if (rank_of(s) > rank_of(*best)) {
        *best = s;
    }
}

/* For MP4 and MOV, libavformat reports the flag "enabled" of `tkhd` as "default". In other
 * containers, "default" is only a preference. Some muxers set the flag on no track. */
static bool marks_enabled_tracks(const AVFormatContext *format)
{
    if (av_match_name("mov", format->iformat->name) == 0) {
        return false;
    }
    for (unsigned i = 0; i < format->nb_streams; i++) {
        const AVStream *s = format->streams[i];
        if (kind_of(s) != FILE_TRACKS && (s->disposition & AV_DISPOSITION_DEFAULT) != 0) {
            return true;
        }
    }
    return false;
}

static void choose_streams(struct file_demux *d)
{
    const bool has_marks = marks_enabled_tracks(d->format);
    struct matroska_tracks matroska = {0};
    unsigned n[FILE_TRACKS] = {0};
    if (av_match_name("matroska", d->format->iformat->name) != 0) {
        matroska = matroska_read_tracks(d->source);
    }
    for (unsigned i = 0; i < MIN(d->format->nb_streams, FILE_STREAMS_MAX); i++) {
        const AVStream *s = d->format->streams[i];
        const enum file_track kind = kind_of(s);
        if (kind == FILE_TRACKS) {
            continue;
        }
        if ((s->disposition & AV_DISPOSITION_ATTACHED_PIC) != 0) {
            choose_better(&d->cover, s);
        } else if (matroska.is_disabled[kind][n[kind]++] ||
                   (has_marks && (s->disposition & AV_DISPOSITION_DEFAULT) == 0)) {
            d->has_disabled[kind] = true;
        } else {
            choose_better(&d->streams[kind], s);
        }
    }
}

int file_demux_open(struct file_demux *d, const struct file_source *source, struct error *err)
{
    *d = (struct file_demux){.source = source};
    int av = open_format(d);
    if (av == AVERROR(ENOMEM)) {
        return WEIR_ENOMEM;
    }
    if (av < 0 && looks_like_mp4(source)) {
        return error_set(err, FILE_REFUSED,
                         "damaged the file is incomplete or damaged: its index can't be read");
    }
    if (av < 0) {
        return error_set(err, FILE_REFUSED,
                         "format this is not an MP4, MOV, MKV, WebM, MPEG-TS or MP3 file");
    }
    choose_streams(d);
    return 0;
}

void file_demux_close(struct file_demux *d)
{
    loaded.avformat_close_input(&d->format);
    if (d->io != NULL) {
        av_free(d->io->buffer);
    }
    loaded.avio_context_free(&d->io);
    av_packet_free(&d->packet);
}

int file_decoder_open(const AVStream *stream, AVCodecContext **ret_decoder, struct error *err)
{
    const AVCodec *codec = decoder_of(stream);
    AVCodecContext *c = avcodec_alloc_context3(codec);
    if (c == NULL || avcodec_parameters_to_context(c, stream->codecpar) < 0) {
        avcodec_free_context(&c);
        return WEIR_ENOMEM;
    }
    c->pkt_timebase = tick;
    c->max_pixels = (int64_t)CODEC_DIMENSION_MAX * CODEC_DIMENSION_MAX;
    c->thread_count = av_cpu_count();
    if (codec == NULL || avcodec_open2(c, codec, NULL) < 0) {
        avcodec_free_context(&c);
        return error_set(err, FILE_REFUSED,
                         "codec the codec %s can't be read; save the file with H.264 and AAC",
                         avcodec_get_name(stream->codecpar->codec_id));
    }
    *ret_decoder = c;
    return 0;
}

/* --- Packets --- */

static int64_t to_ticks(const struct file_demux *d, int64_t time)
{
    return av_clip64(av_rescale_q(time, d->streams[d->track]->time_base, tick), -TIME_MAX,
                     TIME_MAX);
}

static bool continues(const struct file_clock *c, int64_t ticks)
{
    return ticks >= c->next - JUMP_BACK && ticks <= c->next + JUMP_AHEAD;
}

/* The track that jumps second takes the shift of the first, which keeps them in sync. A pause of
 * one track is no jump while the other one goes on. */
static void follow_jump(struct file_demux *d, int64_t dts)
{
    struct file_clock *own = &d->clocks[d->track];
    const struct file_clock *other = &d->clocks[FILE_AUDIO - d->track];
    int64_t beside = dts + other->shift;
    if (own->has_begun && continues(own, dts + own->shift)) {
        return;
    }
    bool has_paused =
        other->has_begun && beside > own->next && llabs(beside - other->next) <= JUMP_AHEAD;
    if (!own->has_begun || has_paused || continues(own, beside)) {
        own->shift = other->shift;
    } else {
        own->shift = av_clip64(own->next - dts, -TIME_MAX, TIME_MAX);
    }
}

static void set_times(struct file_demux *d)
{
    AVPacket *p = d->packet;
    struct file_clock *c = &d->clocks[d->track];
    int64_t given = p->dts != AV_NOPTS_VALUE ? p->dts : p->pts;
    int64_t dts = given != AV_NOPTS_VALUE ? to_ticks(d, given) : c->next - c->shift;
    if ((d->format->iformat->flags & AVFMT_TS_DISCONT) != 0) {
        follow_jump(d, dts);
    }
    p->pts = (p->pts != AV_NOPTS_VALUE ? to_ticks(d, p->pts) : dts) + c->shift;
    p->dts = AV_NOPTS_VALUE;
    p->duration = av_clip64(to_ticks(d, p->duration), 0, FILE_TICKS_MAX);
    c->next = dts + c->shift + p->duration;
    c->has_begun = true;
}

int file_demux_next(struct file_demux *d, enum file_track track)
{
    for (unsigned n_errors = 0; n_errors < ERRORS_MAX;) {
        av_packet_unref(d->packet);
        int av = loaded.av_read_frame(d->format, d->packet);
        if (av == AVERROR_EOF || av == AVERROR(ENOMEM)) {
            return av == AVERROR_EOF ? 0 : WEIR_ENOMEM;
        }
        if (av < 0) {
            n_errors++;
            continue;
        }
        const AVStream *s = d->format->streams[d->packet->stream_index];
        d->track = s == d->streams[FILE_VIDEO] ? FILE_VIDEO : FILE_AUDIO;
        if (s != d->streams[d->track] || d->packet->size == 0) {
            continue;
        }
        set_times(d);
        if (track == FILE_TRACKS || track == d->track) {
            return 1;
        }
    }
    return 0;
}
