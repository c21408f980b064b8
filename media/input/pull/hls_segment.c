#include "media/input/pull/hls_segment.h"

#include <libavcodec/bsf.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/codec/aac.h"
#include "media/codec/codec.h"
#include "media/input/audio.h"
#include "media/input/libraries.h"

#define BUFFER_BYTES 32768
#define FRAMES_MAX   30000
#define BYTES_MAX    (96u << 20)
#define TICKS_PER_S  90000
#define WRAP         (INT64_C(1) << 33)
#define STEP_MAX     (INT64_C(20) * TICKS_PER_S) /* between two frames */

struct track {
    bool is_wanted;
    const AVStream *stream; /* NULL: not chosen yet */
    struct list frames;
    int64_t first, last, step;
};

struct reader {
    struct cursor input;
    struct hls_segment *segment;
    struct track video, sound;
    AVBSFContext *filter; /* writes start codes */
    int64_t packed_ticks; /* the time of packed sound */
    int64_t origin;       /* the time of the first frame; TAGS_NO_TIME */
};

static int on_read(void *data, uint8_t *buffer, int size)
{
    struct cursor *c = data;
    size_t n = MIN(cursor_left(c), (size_t)size);
    if (n == 0) {
        return AVERROR_EOF;
    }
    memcpy(buffer, cursor_take(c, n), n);
    return (int)n;
}

static int64_t on_seek(void *data, int64_t offset, int whence)
{
    struct cursor *c = data;
    if (whence == AVSEEK_SIZE) {
        return (int64_t)c->len;
    }
    if (whence != SEEK_SET || offset < 0 || (uint64_t)offset > c->len) {
        return AVERROR_EOF;
    }
    c->pos = (size_t)offset;
    return offset;
}

/* No probing: it would offer the bytes to hundreds of demuxers. */
static const char *format_of(struct reader *r)
{
    static const char owner[] = "com.apple.streaming.transportStreamTimestamp";
    const uint8_t *data = r->input.data;
    size_t len = r->input.len;
    if (memcmp(data + 4, "ftyp", 4) == 0 || memcmp(data + 4, "moov", 4) == 0) {
        return "mp4";
    }
    if (memcmp(data, "ID3", 3) != 0) {
        return data[0] == 0xff ? "aac" : "mpegts";
    }
    const uint8_t *stamp = memmem(data, len - 8, owner, sizeof(owner));
    r->packed_ticks = stamp != NULL ? (int64_t)(load_be64(stamp + sizeof(owner)) % WRAP) : 0;
    return "aac";
}

/* --- Frames --- */

static void open_filter(struct reader *r, const AVCodecParameters *p)
{
    const AVBitStreamFilter *filter = av_bsf_get_by_name(
        p->codec_id == AV_CODEC_ID_H264 ? "h264_mp4toannexb" : "hevc_mp4toannexb");
    if (filter != NULL && p->extradata_size > 0 && av_bsf_alloc(filter, &r->filter) == 0 &&
        (avcodec_parameters_copy(r->filter->par_in, p) < 0 || av_bsf_init(r->filter) < 0)) {
        av_bsf_free(&r->filter);
    }
}

/* NULL: the stream is not used. */
static struct track *track_of(struct reader *r, const AVStream *stream)
{
    const AVCodecParameters *p = stream->codecpar;
    struct track *t = p->codec_type == AVMEDIA_TYPE_VIDEO ? &r->video : &r->sound;
    if (!t->is_wanted || t->stream != NULL) {
        return t->stream == stream ? t : NULL;
    }
    if (p->codec_id == AV_CODEC_ID_H264 || p->codec_id == AV_CODEC_ID_HEVC) {
        open_filter(r, p);
    } else if (t == &r->video) {
        r->segment->other_video = avcodec_get_name(p->codec_id);
        return NULL;
    } else if (!input_audio_supports(p->codec_id)) {
        if (p->codec_type == AVMEDIA_TYPE_AUDIO) {
            r->segment->other_audio = avcodec_get_name(p->codec_id);
        }
        return NULL;
    }
    t->stream = stream;
    return t;
}

/* Modulo 2^33, as near to the segment's first time as possible. */
static int64_t ticks_of(struct reader *r, const AVStream *stream, int64_t time)
{
    uint64_t ticks = (uint64_t)av_rescale_q(time, stream->time_base, (AVRational){1, TICKS_PER_S}) +
                     (uint64_t)r->packed_ticks;
    if (r->origin == TAGS_NO_TIME) {
        r->origin = (int64_t)((ticks + WRAP / 2) % WRAP) - WRAP / 2;
    }
    return r->origin + (int64_t)((ticks - (uint64_t)r->origin + WRAP / 2) % WRAP) - WRAP / 2;
}

/* Only the first frame of a PES packet has a time, and libavformat lacks the rate to add others. */
static int64_t adts_ticks(const AVPacket *packet)
{
    struct aac_frame frame;
    struct codec_audio aac;
    struct cursor c;
    cursor_init(&c, packet->data, (size_t)packet->size);
    bool known = aac_next_adts(&c, &frame) > 0 &&
                 codec_audio_parse(frame.config, sizeof(frame.config), &aac, NULL) == 0;
    return known ? aac.frame_samples * TICKS_PER_S / aac.sample_rate : 0;
}

static void set_times(struct reader *r, struct track *t, const AVPacket *packet,
                      struct tags_frame *f)
{
    int64_t time = packet->dts != AV_NOPTS_VALUE ? packet->dts : packet->pts;
    bool has_time = time != AV_NOPTS_VALUE;
    int64_t own = ticks_of(r, t->stream, has_time ? time : 0);
    if (list_empty(&t->frames)) {
        f->dts = t->first = llabs(own - r->origin) < STEP_MAX ? own : r->origin;
    } else if (has_time && own >= t->last && own - t->last < STEP_MAX) {
        f->dts = own;
        t->step = own - t->last;
    } else {
        f->dts = t->last + t->step;
    }
    t->last = f->pts = f->dts;
    if (packet->pts != AV_NOPTS_VALUE) {
        f->pts += ticks_of(r, t->stream, packet->pts) - own;
    }
    if (t == &r->sound && adts_ticks(packet) > 0) {
        t->step = adts_ticks(packet);
    } else if (t == &r->sound && packet->duration > 0) {
        t->step = av_clip64(
            av_rescale_q(packet->duration, t->stream->time_base, (AVRational){1, TICKS_PER_S}), 0,
            TICKS_PER_S);
    }
}

static void take(struct reader *r, const AVStream *stream, AVPacket *packet)
{
    const AVCodecParameters *p = stream->codecpar;
    struct track *t = track_of(r, stream);
    bool is_video = t == &r->video;
    if (t == NULL || packet->size == 0 ||
        (is_video && r->filter != NULL &&
         (av_bsf_send_packet(r->filter, packet) < 0 ||
          av_bsf_receive_packet(r->filter, packet) < 0))) {
        return;
    }
    size_t len = (size_t)packet->size;
    size_t config_len = is_video ? 0 : (size_t)p->extradata_size;
    struct hls_frame *f = malloc(sizeof(*f) + len + config_len);
    if (f == NULL) {
        return;
    }
    f->codec = p->codec_id;
    f->is_video = is_video;
    f->frame = (struct tags_frame){.key = (packet->flags & AV_PKT_FLAG_KEY) != 0,
                                   .data = f->bytes,
                                   .len = len,
                                   .config = f->bytes + len,
                                   .config_len = config_len};
    memcpy(f->bytes, packet->data, len);
    if (config_len > 0) {
        memcpy(f->bytes + len, p->extradata, config_len);
    }
    set_times(r, t, packet, &f->frame);
    list_push_back(&t->frames, &f->link);
    r->segment->bytes += hls_frame_size(f);
}

static void demux(struct reader *r, AVIOContext *io)
{
    AVPacket *packet = av_packet_alloc();
    AVFormatContext *format = packet != NULL ? loaded.avformat_alloc_context() : NULL;
    if (format != NULL) {
        format->pb = io;
        format->flags |= AVFMT_FLAG_NOFILLIN;
        (void)loaded.avformat_open_input(&format, "", loaded.av_find_input_format(format_of(r)),
                                         NULL);
    }
    for (unsigned i = 0; format != NULL && i < FRAMES_MAX && r->segment->bytes < BYTES_MAX &&
                         loaded.av_read_frame(format, packet) >= 0;
         i++) {
        take(r, format->streams[packet->stream_index], packet);
        av_packet_unref(packet);
    }
    loaded.avformat_close_input(&format);
    av_packet_free(&packet);
    av_bsf_free(&r->filter);
}

size_t hls_frame_size(const struct hls_frame *f)
{
    return sizeof(*f) + f->frame.len + f->frame.config_len;
}

int64_t hls_frames_next_dts(const struct list *frames)
{
    return list_empty(frames) ? INT64_MAX
                              : list_entry(frames->next, struct hls_frame, link)->frame.dts;
}

void hls_segment_read(const uint8_t *data, size_t len, bool wants_video, bool wants_sound,
                      struct hls_segment *s)
{
    struct reader r = {.segment = s,
                       .video.is_wanted = wants_video,
                       .sound.is_wanted = wants_sound,
                       .origin = TAGS_NO_TIME};
    *s = (struct hls_segment){0};
    list_init(&s->frames);
    list_init(&r.video.frames);
    list_init(&r.sound.frames);
    cursor_init(&r.input, data, len);
    uint8_t *buffer = len > 8 ? av_malloc(BUFFER_BYTES) : NULL;
    AVIOContext *io = buffer != NULL ? loaded.avio_alloc_context(buffer, BUFFER_BYTES, 0, &r.input,
                                                                 on_read, NULL, on_seek)
                                     : NULL;
    if (io != NULL) {
        demux(&r, io);
    }
    av_free(io != NULL ? io->buffer : buffer);
    loaded.avio_context_free(&io);
    s->has_video = !list_empty(&r.video.frames);
    s->has_audio = !list_empty(&r.sound.frames);
    const struct track *leading = s->has_video ? &r.video : &r.sound;
    s->start = leading->first;
    s->end = leading->last + leading->step;
    while (!list_empty(&r.video.frames) || !list_empty(&r.sound.frames)) {
        bool is_video =
            hls_frames_next_dts(&r.video.frames) <= hls_frames_next_dts(&r.sound.frames);
        list_push_back(&s->frames, list_pop(is_video ? &r.video.frames : &r.sound.frames));
    }
}
