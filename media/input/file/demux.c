#include "media/input/file/demux.h"

#include <stdlib.h>
#include <sys/param.h>

#define JUMP_BACK  (FILE_HZ / 2)
#define JUMP_AHEAD (10 * FILE_HZ)
#define GAP_MIN    (FILE_HZ / 10)

int file_demux_open(struct file_demux *d, const struct file_source *source,
                    const struct file_selection *selection, struct error *err)
{
    *d = (struct file_demux){0};
    if (selection != NULL) {
        d->selection = *selection;
    }
    int rc = file_container_open(&d->container, source, &d->selection.joins, err);
    d->packet = d->container.packet;
    return rc;
}

void file_demux_close(struct file_demux *d)
{
    file_container_close(&d->container);
}

const AVStream *file_demux_cover(const struct file_demux *d)
{
    const AVFormatContext *format = d->container.format;
    const int index = d->selection.cover;
    return index >= 0 && (unsigned)index < format->nb_streams ? format->streams[index] : NULL;
}

/* --- Timestamps --- */

static bool continues(const struct file_clock *c, int64_t ticks)
{
    return ticks >= c->next - JUMP_BACK && ticks <= c->next + JUMP_AHEAD;
}

/* A recorder of FLV restarts its timestamps when it reconnects, but its pauses are real. */
static bool may_have_jumped(const struct file_demux *d, int64_t dts)
{
    const struct file_clock *c = &d->clocks[d->track];
    return file_container_is_stream(&d->container) ||
           (dts + c->shift < c->stated && file_container_is(&d->container, "flv"));
}

/* The track that jumps second takes the shift of the first, which keeps them in sync. A pause of
 * one track is no jump while the other one goes on. */
static void follow_jump(struct file_demux *d, int64_t dts, int64_t pts)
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
        return;
    }
    /* The earlier part may have more B-frames. */
    int64_t shift = av_clip64(own->end - pts, own->next - dts, own->next - dts + JUMP_BACK);
    own->shift = av_clip64(shift, -FILE_TIME_MAX, FILE_TIME_MAX);
}

/* libavformat knows no durations for a stream that begins after its probe. */
static void measure_step(struct file_clock *c, int64_t dts)
{
    if (c->n_since > 0 && dts > c->stated && dts - c->stated <= JUMP_BACK) {
        c->step = (dts - c->stated) / c->n_since;
    }
    c->stated = dts;
    c->n_since = 0;
}

static void set_times(struct file_demux *d)
{
    AVPacket *p = d->packet;
    struct file_clock *c = &d->clocks[d->track];
    const AVRational base = d->stream->time_base;
    const int64_t given = p->dts != AV_NOPTS_VALUE ? p->dts : p->pts, shift = c->shift;
    const int64_t dts = given != AV_NOPTS_VALUE ? file_ticks(given, base) : c->next - c->shift;
    d->has_pts = p->pts != AV_NOPTS_VALUE;
    const int64_t pts = d->has_pts ? file_ticks(p->pts, base) : dts;
    if (may_have_jumped(d, dts)) {
        follow_jump(d, dts, pts);
    }
    p->pts = pts + c->shift;
    p->dts = dts + c->shift;
    const int64_t gap = c->step > 0 && c->shift == shift ? p->dts - c->next : 0;
    d->unreadable = d->container.suspect_packets > 0 && gap > MAX(GAP_MIN, 2 * c->step) ? gap : 0;
    if (given != AV_NOPTS_VALUE) {
        measure_step(c, p->dts);
    }
    c->n_since++;
    p->duration = p->duration > 0 ? file_ticks(p->duration, base) : c->step;
    p->duration = av_clip64(p->duration, 0, FILE_TICKS_MAX);
    c->next = MIN(p->dts + p->duration, 2 * FILE_TIME_MAX);
    c->end = MAX(c->end, p->pts + p->duration);
    c->has_begun = true;
}

/* --- Packets --- */

/* False: no track uses it. An empty one only repeats a frame. */
static bool take_packet(struct file_demux *d)
{
    const int index = d->packet->stream_index;
    d->track = d->selection.uses[FILE_VIDEO][index] ? FILE_VIDEO : FILE_AUDIO;
    const enum AVMediaType type = d->track == FILE_VIDEO ? AVMEDIA_TYPE_VIDEO : AVMEDIA_TYPE_AUDIO;
    if (!d->selection.uses[d->track][index] || d->stream->codecpar->codec_type != type) {
        return false;
    }
    if (d->streams[d->track] == NULL) {
        d->streams[d->track] = d->stream;
    }
    set_times(d);
    return d->packet->size > 0;
}

int file_demux_next(struct file_demux *d, enum file_track track)
{
    int rc = 0;
    while ((rc = file_container_next(&d->container)) == 1) {
        d->stream = d->container.format->streams[d->packet->stream_index];
        rc = d->observe != NULL ? d->observe(d->observer, d) : 0;
        if (rc < 0) {
            return rc;
        }
        if (take_packet(d) && (track == FILE_TRACKS || track == d->track)) {
            return 1;
        }
    }
    return rc;
}
