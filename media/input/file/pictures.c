#include "media/input/file/pictures.h"

#include <sys/param.h>

#include "media/image/picture_frame.h"
#include "media/input/file/decoder.h"
#include "media/worker/encoding/deinterlace.h"
#include "media/worker/encoding/file_encoder.h"
#include "media/worker/scaler.h"

#define PLANES 3

struct pictures {
    const struct file_survey *survey;
    struct file_loss_report *losses;
    struct file_decoder *decoder;
    struct file_encoder *encoder;
    struct scaler scaler;
    AVFrame *decoded, *shown, *scaled, *turned;
    AVFrame *previous, *progressive; /* for deinterlacing */
    struct sei_captions captions;    /* for the next frame */
    bool has_picture, is_new;        /* `shown`; the encoder does not have it yet */
    int64_t first, next, end;        /* numbers of frames */
};

static int64_t time_of(const struct file_survey *s, int64_t frame)
{
    return av_rescale(frame, FILE_HZ * s->rate.den, s->rate.num) + s->delay;
}

static int64_t frame_at(const struct file_survey *s, int64_t ticks)
{
    return av_rescale(ticks - s->delay, s->rate.num, FILE_HZ * s->rate.den);
}

/* --- Encoding --- */

static void turn_plane(const AVFrame *from, AVFrame *to, int plane, struct codec_matrix m)
{
    int halved = plane > 0;
    ptrdiff_t stride = to->linesize[plane], step = m.a + m.b * stride;
    ptrdiff_t left = m.a + m.c < 0 ? (to->width >> halved) - 1 : 0;
    ptrdiff_t top = m.b + m.d < 0 ? (to->height >> halved) - 1 : 0;
    ptrdiff_t width = from->width >> halved;
    for (ptrdiff_t y = 0; y < from->height >> halved; y++) {
        const uint8_t *in = from->data[plane] + y * from->linesize[plane];
        uint8_t *out = to->data[plane] + (top + m.d * y) * stride + left + m.c * y;
        for (ptrdiff_t x = 0; x < width; x++) {
            out[x * step] = in[x];
        }
    }
}

static int turn(struct pictures *p, const AVFrame *picture, struct error *err)
{
    int av = scaler_run(&p->scaler, picture, p->scaled);
    if (av >= 0) {
        av = av_frame_copy_props(p->turned, p->scaled);
    }
    if (av < 0) {
        return ffmpeg_failed(err, av, "scaling");
    }
    for (int plane = 0; plane < PLANES; plane++) {
        turn_plane(p->scaled, p->turned, plane, p->survey->turn);
    }
    return 0;
}

/* Makes the shown frame progressive and upright. */
static int prepare(struct pictures *p, const AVFrame **ret_picture, struct error *err)
{
    const AVFrame *picture = p->shown;
    if (deinterlace_applies(picture)) {
        int av = deinterlace(p->previous, picture, p->progressive);
        if (av < 0) {
            return ffmpeg_failed(err, av, "deinterlacing");
        }
        picture = p->progressive;
    }
    if (!file_survey_is_turned(p->survey)) {
        *ret_picture = picture;
        return 0;
    }
    *ret_picture = p->turned;
    return turn(p, picture, err);
}

/* The stored segments can have any length, if an earlier release has copied them. */
static bool begins_segment(const struct pictures *p)
{
    return (p->next - p->first) % p->survey->segment_frames == 0;
}

static int encode_next(struct pictures *p, struct error *err)
{
    const struct file_survey *s = p->survey;
    const AVFrame *picture = NULL;
    int rc = p->is_new ? prepare(p, &picture, err) : 0;
    if (rc != 0) {
        return rc;
    }
    rc = file_encoder_push(p->encoder, picture, time_of(s, p->next), begins_segment(p),
                           &p->captions, err);
    p->is_new = false;
    p->captions.len = 0;
    p->next++;
    if (rc == 0 && (begins_segment(p) || p->next == p->end)) {
        rc = file_encoder_end_segment(p->encoder, FILE_ENCODER_NO_LIMIT, err);
    }
    return rc;
}

static int encode_until(struct pictures *p, int64_t frame, struct error *err)
{
    int rc = 0;
    while (rc == 0 && p->next < MIN(frame, p->end)) {
        rc = encode_next(p, err);
    }
    return rc;
}

/* Those of a frame that is left out go with the next one, unless an earlier run has stored them. */
static void take_captions(struct pictures *p, const AVFrame *frame)
{
    const AVFrameSideData *side = av_frame_get_side_data(frame, AV_FRAME_DATA_A53_CC);
    bool is_stored = frame->pts != AV_NOPTS_VALUE &&
                     frame_at(p->survey, frame->pts - p->survey->origin) < p->first;
    if (side != NULL && !is_stored) {
        sei_captions_add_all(&p->captions, side->data, side->size);
    }
}

/* Moves the contents of `frame`. */
static void show(struct pictures *p, AVFrame *frame)
{
    take_captions(p, frame);
    av_frame_unref(p->previous);
    av_frame_move_ref(p->previous, p->shown);
    av_frame_move_ref(p->shown, frame);
    p->has_picture = p->is_new = true;
}

/* --- Decoding --- */

/* Begins two key frames early: with open GOPs, pictures need the one before their own.
 * The last good picture stays in the place of damaged ones. */
static int decode_video(struct pictures *p, struct file_demux *d, struct error *err)
{
    const struct file_survey *s = p->survey;
    int64_t begin =
        MIN(s->origin + time_of(s, p->next), s->tracks[FILE_VIDEO].last) - 2 * s->keyless_max;
    const struct file_decoder_options options = {d,
                                                 FILE_VIDEO,
                                                 begin > s->tracks[FILE_VIDEO].first ? begin
                                                                                     : INT64_MIN,
                                                 s->has_ascending_pts,
                                                 p->losses,
                                                 .only_checks = false};
    int rc = file_decoder_new(&options, &p->decoder);
    while (rc == 0 && (rc = file_decoder_next(p->decoder, p->decoded)) == 1) {
        rc = p->has_picture ? encode_until(p, frame_at(s, p->decoded->pts - s->origin), err) : 0;
        show(p, p->decoded);
    }
    if (rc == 0 && !p->has_picture && p->next == 0) {
        return error_set(err, FILE_REFUSED, "damaged no frame of the file can be decoded");
    }
    return rc;
}

/* Without a cover that can be read, the picture is black. */
static int decode_cover(struct pictures *p, const struct file_demux *d)
{
    int rc = file_cover_decode(file_demux_cover(d), p->decoded);
    if (rc == 1) {
        show(p, p->decoded);
    }
    return MIN(rc, 0);
}

static int pictures_open(struct pictures *p, const struct encoder_events *events)
{
    const struct file_survey *s = p->survey;
    struct codec_video size = {.display_width = s->width, .height = s->height};
    if (s->turn.a == 0) {
        size = (struct codec_video){.display_width = s->height, .height = s->width};
    }
    p->decoded = av_frame_alloc();
    p->shown = av_frame_alloc();
    p->previous = av_frame_alloc();
    p->progressive = av_frame_alloc();
    p->scaled = picture_frame_new((int)s->width, (int)s->height, AV_PIX_FMT_YUV420P);
    p->turned = picture_frame_new((int)size.display_width, (int)size.height, AV_PIX_FMT_YUV420P);
    if (p->decoded == NULL || p->shown == NULL || p->scaled == NULL || p->turned == NULL ||
        p->previous == NULL || p->progressive == NULL) {
        return WEIR_ENOMEM;
    }
    const struct file_encoder_options options = {
        CODEC_DIMENSION_MAX, (uint32_t)av_rescale(1, s->rate.num, s->rate.den), s->delay};
    return file_encoder_new(&size, &options, events, &p->encoder);
}

static void pictures_close(struct pictures *p)
{
    file_encoder_free(p->encoder);
    file_decoder_free(p->decoder);
    scaler_close(&p->scaler);
    av_frame_free(&p->decoded);
    av_frame_free(&p->shown);
    av_frame_free(&p->scaled);
    av_frame_free(&p->turned);
    av_frame_free(&p->previous);
    av_frame_free(&p->progressive);
}

static int encode_all(struct pictures *p, struct file_demux *d, struct error *err)
{
    int rc = p->survey->has_video ? decode_video(p, d, err) : decode_cover(p, d);
    if (rc != 0) {
        return rc;
    }
    return encode_until(p, p->end, err);
}

int file_pictures_encode(struct file_demux *demux, const struct file_survey *survey, int64_t from,
                         struct file_loss_report *losses, const struct encoder_events *events,
                         struct error *err)
{
    struct pictures p = {.survey = survey,
                         .losses = losses,
                         .first = frame_at(survey, from + survey->delay),
                         .next = frame_at(survey, from + survey->delay),
                         .end = MAX(frame_at(survey, survey->duration), 1)};
    int rc = pictures_open(&p, events);
    if (rc == 0) {
        rc = encode_all(&p, demux, err);
    }
    pictures_close(&p);
    return rc;
}
