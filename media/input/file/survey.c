#include "media/input/file/survey.h"

#include <libavcodec/avcodec.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/input/file/copy.h"
#include "media/input/file/decoder.h"
#include "media/input/file/metadata.h"
#include "media/package/packager.h"
#include "media/package/rendition.h"
#include "media/worker/encoding/file_encoder.h"

#define LINES_MAX          1080
#define COVER_LINES        360
#define COVER_WIDTH        640
#define FPS_MIN            5 /* also of a cover */
#define FPS_USUAL          30
#define FPS_MAX            60
#define COPIED_FPS_MAX     125
#define COPIED_SEGMENT_MAX (13 * FILE_HZ) /* x264 has a key frame in 250 by default */
#define COPIED_BYTES_MAX   (30U << 20)    /* of a segment */
#define OVERHANG_MAX       (FILE_HZ / 2)  /* of sound before or behind copied pictures */
#define STILL_SEGMENT      (FILE_SEGMENT_MS_MAX * FILE_HZ / 1000)
#define STILL_RATE_DIVISOR 8 /* of rendition_bps */
#define MATRIX_BYTES       (9 * sizeof(int32_t))
#define STATED_RATES       2
#define STEP_TOLERANCE     (FILE_HZ / 1000) /* Matroska and FLV round to milliseconds */
#define SHORT_STEPS_MAX    2                /* the first decoding times may be guessed */

struct tally {
    struct file_survey s;
    const struct file_job *job;
    int64_t window_start, n_in_window, n_in_window_max; /* frames in one second */
    int64_t last_pts, last_dts;
    struct steps {
        int64_t n_equal, n_shorter;
    } steps[STATED_RATES]; /* between frames, compared with each stated_rate */
    int64_t last_key;
    struct file_copy copy;
    int64_t segment_ticks, segment_start;
    size_t segment_bytes;
};

uint32_t file_survey_frame_ticks(const struct file_survey *s)
{
    return (uint32_t)av_rescale_rnd(FILE_HZ, s->rate.den, s->rate.num, AV_ROUND_UP);
}

bool file_survey_is_turned(const struct file_survey *s)
{
    return s->turn.a != 1 || s->turn.d != 1;
}

/* --- Packets --- */

/* Segments end as in media/package/packager.h. */
static int try_copy(struct tally *t, const struct file_demux *d)
{
    const struct wire_video *f = &t->copy.frame;
    int rc = file_copy_take(&t->copy, d);
    if (rc != 1) {
        t->s.copies = false;
        return rc;
    }
    if (t->copy.n_frames == 1) {
        t->s.origin = t->segment_start = f->dts;
    }
    t->s.segment_max = MAX(t->s.segment_max, f->dts - t->segment_start);
    if (f->key && f->dts >= t->segment_start + t->segment_ticks - PACKAGER_SLACK_TICKS) {
        t->segment_start = f->dts;
        t->segment_bytes = 0;
    }
    t->segment_bytes += f->len;
    t->s.copies = t->s.segment_max <= COPIED_SEGMENT_MAX && t->segment_bytes <= COPIED_BYTES_MAX;
    return 0;
}

static void extend(struct file_extent *e, const AVPacket *p)
{
    if (e->n++ == 0) {
        e->first = e->last = e->end = p->pts;
    }
    e->first = MIN(e->first, p->pts);
    e->last = MAX(e->last, p->pts);
    e->end = MAX(e->end, p->pts + MAX(p->duration, 1));
}

/* A header states the rate of frames, or that of fields. */
static AVRational stated_rate(const AVStream *s, unsigned i)
{
    return i == 0 ? s->r_frame_rate : av_div_q(s->r_frame_rate, (AVRational){2, 1});
}

static bool is_usable(AVRational rate)
{
    return rate.den > 0 && av_q2d(rate) >= FPS_MIN && av_q2d(rate) <= FPS_MAX;
}

static void count_step(struct tally *t, const AVStream *s, int64_t step)
{
    for (unsigned i = 0; i < STATED_RATES; i++) {
        const AVRational rate = stated_rate(s, i);
        if (is_usable(rate)) {
            const int64_t expected = av_rescale(FILE_HZ, rate.den, rate.num);
            t->steps[i].n_equal += llabs(step - expected) <= STEP_TOLERANCE;
            t->steps[i].n_shorter += step < expected - STEP_TOLERANCE;
        }
    }
}

static int see_picture(struct tally *t, const struct file_demux *d)
{
    const AVPacket *p = d->packet;
    if (t->last_key == AV_NOPTS_VALUE) {
        t->last_key = t->window_start = p->pts;
    } else {
        t->s.has_ascending_pts &= p->pts > t->last_pts;
        count_step(t, d->streams[FILE_VIDEO], p->dts - t->last_dts);
    }
    t->last_dts = p->dts;
    t->last_pts = p->pts;
    if (p->dts >= t->window_start + FILE_HZ) {
        t->window_start = p->dts;
        t->n_in_window = 0;
    }
    t->n_in_window++;
    t->n_in_window_max = MAX(t->n_in_window_max, t->n_in_window);
    t->s.video_bytes += p->size;
    t->s.keyless_max = MAX(t->s.keyless_max, p->pts - t->last_key);
    if ((p->flags & AV_PKT_FLAG_KEY) != 0) {
        t->last_key = p->pts;
    }
    return t->s.copies ? try_copy(t, d) : 0;
}

static void tally_init(struct tally *t, const struct file_job *job)
{
    *t = (struct tally){.s = {.copies = true, .has_ascending_pts = true},
                        .job = job,
                        .segment_ticks = job->segment_ms * (FILE_HZ / 1000),
                        .last_key = AV_NOPTS_VALUE};
    file_copy_init(&t->copy);
}

static int read_all(struct tally *t, struct file_demux *d)
{
    int rc = 0;
    while (rc == 0 && (rc = file_demux_next(d, FILE_TRACKS)) == 1) {
        if ((d->packet->flags & AV_PKT_FLAG_DISCARD) == 0) {
            extend(&t->s.tracks[d->track], d->packet);
        }
        rc = d->track == FILE_VIDEO ? see_picture(t, d) : 0;
    }
    return rc;
}

static int count_packet(void *data, const struct file_demux *d)
{
    file_inventory_add(data, &d->container);
    return 0;
}

/* Only the packets tell which streams are right. If the header has suggested others, the file is
 * read a second time. */
static int read_best_streams(struct tally *t, struct file_demux *d,
                             struct file_inventory *inventory, struct error *err)
{
    const struct file_source *source = d->container.source;
    d->selection = file_select(&d->container, NULL, t->job->audio_track);
    d->observe = count_packet;
    d->observer = inventory;
    int rc = read_all(t, d);
    if (rc != 0) {
        return rc;
    }
    const struct file_selection best = file_select(&d->container, inventory, t->job->audio_track);
    if (memcmp(best.uses, d->selection.uses, sizeof(best.uses)) == 0) {
        d->selection = best;
        return 0;
    }
    file_copy_close(&t->copy);
    tally_init(t, t->job);
    file_demux_close(d);
    rc = file_demux_open(d, source, &best, err);
    return rc == 0 ? read_all(t, d) : rc;
}

/* --- The picture --- */

static const uint8_t *display_matrix(const AVStream *s)
{
#if LIBAVFORMAT_VERSION_MAJOR >= 61
    const AVPacketSideData *side = s->codecpar->coded_side_data;
    int n = s->codecpar->nb_coded_side_data;
#else
    const AVPacketSideData *side = s->side_data;
    int n = s->nb_side_data;
#endif
    for (int i = 0; i < n; i++) {
        if (side[i].type == AV_PKT_DATA_DISPLAYMATRIX && side[i].size >= MATRIX_BYTES) {
            return side[i].data;
        }
    }
    return NULL;
}

static int sign_of(int32_t n)
{
    return n < 0 ? -1 : 1;
}

/* Rounded to quarter turns. */
static struct codec_matrix turn_of(const AVStream *s)
{
    int32_t m[MATRIX_BYTES / sizeof(int32_t)] = {0};
    const uint8_t *stored = s != NULL ? display_matrix(s) : NULL;
    if (stored != NULL) {
        memcpy(m, stored, sizeof(m));
    }
    if (llabs(m[1]) > llabs(m[0])) {
        return (struct codec_matrix){.b = sign_of(m[1]), .c = sign_of(m[3])};
    }
    return (struct codec_matrix){.a = sign_of(m[0]), .d = sign_of(m[4])};
}

/* libavformat knows the size only if a frame lies within its probe. */
static int decode_size(const struct file_demux *d, AVCodecParameters *parameters, struct error *err)
{
    struct file_demux again;
    const struct file_decoder_options options = {
        .demux = &again, .track = FILE_VIDEO, .from = INT64_MIN};
    struct file_decoder *decoder = NULL;
    AVFrame *frame = av_frame_alloc();
    if (frame == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = file_demux_open(&again, d->container.source, &d->selection, err);
    if (rc == 0) {
        rc = file_decoder_new(&options, &decoder);
    }
    if (rc == 0) {
        rc = file_decoder_next(decoder, frame);
    }
    if (rc == 1) {
        parameters->width = frame->width;
        parameters->height = frame->height;
        parameters->sample_aspect_ratio = frame->sample_aspect_ratio;
    }
    av_frame_free(&frame);
    file_decoder_free(decoder);
    file_demux_close(&again);
    return MIN(rc, 0);
}

/* In square pixels. False: it has none that can be used. */
static bool read_size(const AVStream *s, struct codec_video *ret)
{
    const AVCodecParameters *p = s->codecpar;
    AVRational shape =
        s->sample_aspect_ratio.num > 0 ? s->sample_aspect_ratio : p->sample_aspect_ratio;
    int64_t width =
        shape.num > 0 && shape.den > 0 ? av_rescale(p->width, shape.num, shape.den) : p->width;
    if (MIN(width, p->height) < 2 || MAX(width, p->height) > CODEC_DIMENSION_MAX) {
        return false;
    }
    ret->display_width = (uint32_t)width;
    ret->height = (uint32_t)p->height;
    return true;
}

static double mean_fps(const struct file_extent *e)
{
    return e->last > e->first ? (double)((e->n - 1) * FILE_HZ) / (double)(e->last - e->first) : 0;
}

static bool is_near(AVRational rate, double mean)
{
    return is_usable(rate) && mean > av_q2d(rate) * 0.99 && mean < av_q2d(rate) * 1.01;
}

/* Lost frames lower the mean rate, but don't make it variable. */
static bool is_constant_between_gaps(const struct steps *steps, int64_t n_frames)
{
    return steps->n_equal > n_frames / 2 && steps->n_shorter <= SHORT_STEPS_MAX;
}

/* A variable rate becomes the usual one that has room for the fastest part. 0.4 could not continue
 * a conversion with another rate than its own. */
static AVRational choose_rate(const struct tally *t, const AVStream *s)
{
    const struct file_extent *video = &t->s.tracks[FILE_VIDEO];
    double fps = mean_fps(video);
    for (unsigned i = 0; i < STATED_RATES; i++) {
        if (is_near(stated_rate(s, i), fps) ||
            (t->job->adapts_timing && is_constant_between_gaps(&t->steps[i], video->n))) {
            return stated_rate(s, i);
        }
    }
    if (t->job->adapts_timing) {
        fps = MAX(fps, (double)t->n_in_window_max);
    }
    return (AVRational){fps > FPS_USUAL * 1.2 ? FPS_MAX : FPS_USUAL, 1};
}

static int choose_picture(struct tally *t, const struct file_demux *d, struct error *err)
{
    const struct file_extent *video = &t->s.tracks[FILE_VIDEO], *audio = &t->s.tracks[FILE_AUDIO];
    const AVStream *stream = d->streams[FILE_VIDEO];
    struct file_survey *s = &t->s;
    struct codec_video size = {0};
    int rc = stream->codecpar->width == 0 ? decode_size(d, stream->codecpar, err) : 0;
    if (rc != 0) {
        return rc;
    }
    if (stream->codecpar->width == 0) {
        return error_set(err, FILE_REFUSED, "damaged no frame of the file can be decoded");
    }
    if (!read_size(stream, &size)) {
        return error_set(err, FILE_REFUSED,
                         "size the video has %d by %d pixels; each side must have 2 to %d",
                         stream->codecpar->width, stream->codecpar->height, CODEC_DIMENSION_MAX);
    }
    bool overhangs =
        s->has_sound && MAX(video->first - audio->first, audio->end - video->end) > OVERHANG_MAX;
    bool has_shape = llabs((int64_t)size.display_width - t->copy.config.display_width) <= 1;
    s->turn = turn_of(stream);
    s->rate = choose_rate(t, stream);
    s->copies = s->copies && has_shape && !overhangs && !file_survey_is_turned(s) &&
                mean_fps(video) <= COPIED_FPS_MAX;
    encoder_size(&size, s->copies ? CODEC_DIMENSION_MAX : LINES_MAX, &s->width, &s->height);
    return 0;
}

static void choose_cover(struct file_survey *s, const struct file_demux *d)
{
    struct codec_video size = {.display_width = COVER_WIDTH, .height = COVER_LINES};
    const AVStream *cover = file_demux_cover(d);
    if (cover != NULL) {
        (void)read_size(cover, &size);
    }
    s->copies = false;
    s->turn = turn_of(NULL);
    s->rate = (AVRational){FPS_MIN, 1};
    encoder_size(&size, COVER_LINES, &s->width, &s->height);
}

/* --- The result --- */

static void set_segments(struct file_survey *s, int64_t ticks)
{
    s->segment_frames = av_rescale_rnd(ticks, s->rate.num, FILE_HZ * s->rate.den, AV_ROUND_UP);
    s->segment_max = av_rescale(s->segment_frames, FILE_HZ * s->rate.den, s->rate.num);
}

/* Keyframes are nearly all that a cover or slides cost. */
static bool is_still(const struct file_survey *s)
{
    if (!s->has_video) {
        return true;
    }
    int64_t bps = av_rescale(s->video_bytes, 8 * FILE_HZ, MAX(s->duration, 1));
    bool has_rare_keys = s->keyless_max > 2 * s->segment_max || s->keyless_max == 0;
    return has_rare_keys &&
           bps < rendition_bps(MIN(s->width, s->height), FPS_USUAL) / STILL_RATE_DIVISOR;
}

void file_survey_adapt_timing(struct file_survey *s)
{
    if (s->copies) {
        return;
    }
    if (s->duration > STILL_SEGMENT && is_still(s)) {
        set_segments(s, STILL_SEGMENT);
    }
    uint32_t delay = file_encoder_delay(file_survey_frame_ticks(s));
    s->delay = s->duration + delay <= FILE_TICKS_MAX ? delay : 0;
    s->origin -= s->delay;
    s->duration += s->delay;
}

static int choose_times(struct tally *t, struct error *err)
{
    struct file_survey *s = &t->s;
    const struct file_extent *video = &t->s.tracks[s->has_video ? FILE_VIDEO : FILE_AUDIO];
    const struct file_extent *audio = &t->s.tracks[s->has_sound ? FILE_AUDIO : FILE_VIDEO];
    if (s->copies) {
        s->duration = video->end - s->origin;
    } else {
        s->origin = MIN(video->first, audio->first);
        s->duration = MAX(video->end, audio->end) - s->origin;
        set_segments(s, t->segment_ticks);
    }
    if (s->duration > FILE_TICKS_MAX) {
        return error_set(err, FILE_REFUSED, "length the file plays for more than %d hours",
                         FILE_HOURS_MAX);
    }
    return 0;
}

static int check_codecs(const struct tally *t, const struct file_demux *d, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < FILE_TRACKS; i++) {
        AVCodecContext *decoder = NULL;
        rc = t->s.tracks[i].n > 0 ? file_codec_open(d->streams[i], &decoder, err) : 0;
        avcodec_free_context(&decoder);
    }
    return rc;
}

static int decide(struct tally *t, const struct file_demux *d, struct error *err)
{
    t->s.has_video = t->s.tracks[FILE_VIDEO].n > 0;
    t->s.has_sound = t->s.tracks[FILE_AUDIO].n > 0;
    t->s.lacks_disabled = (!t->s.has_video && d->selection.has_disabled[FILE_VIDEO]) ||
                          (!t->s.has_sound && d->selection.has_disabled[FILE_AUDIO]);
    if (!t->s.has_video && !t->s.has_sound && t->s.lacks_disabled) {
        return error_set(
            err, FILE_REFUSED,
            "disabled all tracks of the file are disabled; enable one, and save the file again");
    }
    if (!t->s.has_video && !t->s.has_sound) {
        return error_set(err, FILE_REFUSED, "empty the file has neither video nor audio");
    }
    int rc = check_codecs(t, d, err);
    if (rc != 0) {
        return rc;
    }
    if (t->s.has_video) {
        rc = choose_picture(t, d, err);
    } else {
        choose_cover(&t->s, d);
    }
    return rc == 0 ? choose_times(t, err) : rc;
}

static void describe_container(struct file_survey *s, const struct file_demux *d,
                               const struct file_inventory *inventory)
{
    const AVFormatContext *format = d->container.format;
    s->selection = d->selection;
    s->shortfall = file_inventory_shortfall(inventory, &d->container);
    s->is_stream = file_container_is_stream(&d->container);
    for (unsigned i = 0; i < format->nb_streams; i++) {
        s->has_subtitles |= format->streams[i]->codecpar->codec_type == AVMEDIA_TYPE_SUBTITLE;
    }
}

int file_survey(const struct file_source *source, const struct file_job *job,
                struct bytes *metadata, struct file_survey *ret_survey, struct error *err)
{
    struct file_inventory inventory = {0};
    struct tally t;
    struct file_demux d;
    tally_init(&t, job);
    int rc = file_demux_open(&d, source, NULL, err);
    if (rc == 0) {
        rc = read_best_streams(&t, &d, &inventory, err);
    }
    if (rc == 0) {
        describe_container(&t.s, &d, &inventory);
        rc = decide(&t, &d, err);
    }
    if (rc == 0 && metadata != NULL) {
        file_metadata_put(metadata, &d);
    }
    if (rc == 0 && metadata != NULL && t.s.has_video) { /* else its frames show the cover */
        file_cover_put(metadata, &d);
    }
    if (rc == 0) {
        *ret_survey = t.s;
    }
    file_copy_close(&t.copy);
    file_demux_close(&d);
    return rc;
}
