#include "media/input/file/inventory.h"

#include <string.h>
#include <sys/param.h>

#define CHUNKS_PER_TURN_MIN 4 /* of streams that follow each other */
#define SHORTFALL_MIN       (FILE_HZ / 2)
#define RIFF_SIZE_UNKNOWN   0x7fff0000U /* a program that writes to a pipe states at least this */

/* --- Counting --- */

static int program_of(const AVFormatContext *format, unsigned stream)
{
    for (unsigned i = 0; i < format->nb_programs; i++) {
        const AVProgram *p = format->programs[i];
        for (unsigned k = 0; k < p->nb_stream_indexes; k++) {
            if (p->stream_index[k] == stream) {
                return p->id;
            }
        }
    }
    return 0;
}

static void add_times(struct file_stream_count *s, const AVPacket *p, AVRational base)
{
    const int64_t given = p->pts != AV_NOPTS_VALUE ? p->pts : p->dts;
    if (given == AV_NOPTS_VALUE) {
        return;
    }
    const int64_t ticks = file_ticks(given, base);
    if (!s->has_times) {
        s->start = s->end = ticks;
        s->has_times = true;
    }
    s->end = MAX(s->end, ticks + file_ticks(p->duration, base));
}

static void add_video_chunk(struct file_inventory *v, const AVPacket *p)
{
    const struct file_stream_count *last = &v->streams[v->last_video];
    struct file_joins *changes = &v->video_changes;
    if (v->has_video && p->pos <= last->last_offset) { /* libavformat has held it */
        return;
    }
    if (v->has_video && v->last_video != p->stream_index && changes->n < FILE_JOINS_MAX) {
        changes->offsets[changes->n++] = p->pos;
    }
    v->has_video = true;
    v->last_video = p->stream_index;
}

void file_inventory_add(struct file_inventory *v, const struct file_container *c)
{
    const AVPacket *p = c->packet;
    const AVStream *stream = c->format->streams[p->stream_index];
    struct file_stream_count *s = &v->streams[p->stream_index];
    add_times(s, p, stream->time_base);
    if (p->size > 0 && s->n_packets++ == 0) {
        s->program = program_of(c->format, (unsigned)p->stream_index);
    }
    if (p->pos <= s->last_offset) {
        return;
    }
    if (stream->codecpar->codec_type == AVMEDIA_TYPE_VIDEO) {
        add_video_chunk(v, p);
    }
    for (unsigned i = 0; s->n_chunks > 0 && i < c->format->nb_streams; i++) {
        v->interruptions[p->stream_index][i] += v->streams[i].last_turn > s->last_turn;
    }
    if (s->n_chunks++ == 0) {
        s->first_offset = p->pos;
    }
    s->last_offset = p->pos;
    s->last_turn = ++v->n_chunks;
}

bool file_inventory_overlaps(const struct file_inventory *v, unsigned a, unsigned b)
{
    const struct file_stream_count *x = &v->streams[a], *y = &v->streams[b];
    const int64_t n_chunks = MIN(x->n_chunks, y->n_chunks);
    const int64_t n_turns = MAX(v->interruptions[a][b], v->interruptions[b][a]);
    if (n_chunks < 2) {
        return true;
    }
    if (x->last_offset < y->first_offset || y->last_offset < x->first_offset) {
        return false;
    }
    return n_turns * CHUNKS_PER_TURN_MIN > n_chunks;
}

/* --- The stated duration --- */

/* 0: it is unknown. libavformat shortens the duration of a truncated AVI file. */
static int64_t stated_ticks(const struct file_container *c)
{
    const AVFormatContext *f = c->format;
    for (unsigned i = 0; file_container_is(c, "avi") && i < f->nb_streams; i++) {
        if (f->streams[i]->codecpar->codec_type == AVMEDIA_TYPE_VIDEO) {
            return file_ticks(f->streams[i]->nb_frames, f->streams[i]->time_base);
        }
    }
    if (f->duration <= 0 || f->duration_estimation_method != AVFMT_DURATION_FROM_STREAM ||
        file_container_is_stream(c)) {
        return 0;
    }
    return file_ticks(f->duration, AV_TIME_BASE_Q);
}

/* 0: it is unknown. libavformat drops the duration of these formats if a file is truncated. */
static uint64_t stated_bytes(const struct file_container *c)
{
    static const char asf_properties[] =
        "\xa1\xdc\xab\x8c\x47\xa9\xcf\x11\x8e\xe4\x00\xc0\x0c\x20\x53\x65";
    enum { ASF_SIZE_AT = 40, ASF_FLAGS_AT = 88, ASF_IS_BROADCAST = 1, HEAD_SIZE = 8192 };
    uint8_t head[HEAD_SIZE];
    (void)file_source_copy(c->source, 0, head, sizeof(head));
    if (memcmp(head, "RIFF", 4) == 0) {
        return load_le32(head + 4) < RIFF_SIZE_UNKNOWN ? load_le32(head + 4) : 0;
    }
    const uint8_t *object =
        memmem(head, sizeof(head) - ASF_FLAGS_AT, asf_properties, sizeof(asf_properties) - 1);
    if (!file_container_is(c, "asf") || object == NULL ||
        (object[ASF_FLAGS_AT] & ASF_IS_BROADCAST) != 0) {
        return 0;
    }
    return MIN(load_le64(object + ASF_SIZE_AT), INT64_MAX);
}

/* Packets of MPEG-TS have 188 bytes, or 192 with a timecode. */
static int64_t count_pes_starts(const struct file_source *source, uint64_t from, int pid)
{
    enum { SYNC = 0x47, STARTS_PES = 0x40, PLAIN_SIZE = 188, TIMED_SIZE = 192, STEP = 8192 };
    const uint8_t header[] = {SYNC, (uint8_t)(STARTS_PES | pid >> 8), (uint8_t)pid};
    uint8_t data[STEP + TIMED_SIZE];
    int64_t n = 0;
    for (; file_source_copy(source, from, data, sizeof(data)) > 0; from += STEP) {
        for (const uint8_t *at = data; at < data + STEP; at++) {
            n += *at == SYNC && memcmp(at, header, sizeof(header)) == 0 &&
                 (at[PLAIN_SIZE] == SYNC || at[TIMED_SIZE] == SYNC);
        }
    }
    return n;
}

/* If a PID changes its codec, FFmpeg 5.1 keeps the old parser, which finds no further frame. */
static int64_t unparsed_ticks(const struct file_inventory *v, const struct file_container *c)
{
    const struct file_stream_count *s = &v->streams[v->last_video];
    if (!v->has_video || !file_container_is(c, "mpegts") ||
        (unsigned)v->last_video >= c->format->nb_streams) {
        return 0;
    }
    const int pid = c->format->streams[v->last_video]->id;
    const int64_t n = count_pes_starts(c->source, (uint64_t)s->last_offset, pid);
    return av_rescale(s->end - s->start, MAX(n - 1, 0), s->n_chunks);
}

int64_t file_inventory_shortfall(const struct file_inventory *v, const struct file_container *c)
{
    int64_t end = 0, span = 0, slack = SHORTFALL_MIN;
    for (unsigned i = 0; i < c->format->nb_streams; i++) {
        const struct file_stream_count *s = &v->streams[i];
        span = MAX(span, s->end - s->start);
        end = MAX(end, s->end);
        if (c->format->streams[i]->codecpar->codec_type == AVMEDIA_TYPE_VIDEO && s->n_packets > 1) {
            /* The last frame may have no duration. */
            slack = MAX(slack, 2 * (s->end - s->start) / s->n_packets);
        }
    }
    /* Some formats count their duration from 0, and others from the first frame. */
    int64_t missing = stated_ticks(c) - MAX(end, span);
    if (missing <= slack || missing > FILE_TICKS_MAX) {
        const uint64_t length = c->source->length - c->start;
        const uint64_t read = c->has_failed ? MIN(c->position, length) : length;
        const uint64_t unread = MAX(stated_bytes(c), length) - read;
        missing = av_rescale(span, (int64_t)unread, (int64_t)MAX(read, 1));
    }
    const int64_t unparsed = unparsed_ticks(v, c);
    missing = MAX(missing, unparsed);
    return missing > slack ? MIN(missing, FILE_TICKS_MAX) : 0;
}
