#include "media/input/file/pictures.h"

#include <sys/param.h>

#include "media/image/picture_frame.h"
#include "media/worker/scaler.h"

#define PLANES 3

struct pictures {
    const struct file_survey *survey;
    AVCodecContext *decoder;
    struct encoder *encoder;
    struct scaler scaler;
    AVFrame *decoded, *shown, *scaled, *turned;
    bool has_picture, is_new; /* `shown`; the encoder does not have it yet */
    int64_t next, end;        /* numbers of frames */
};

static int64_t time_of(const struct file_survey *s, int64_t frame)
{
    return av_rescale(frame, FILE_HZ * s->rate.den, s->rate.num);
}

static int64_t frame_at(const struct file_survey *s, int64_t ticks)
{
    return av_rescale(ticks, s->rate.num, FILE_HZ * s->rate.den);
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

static int turn(struct pictures *p, struct error *err)
{
    int av = scaler_run(&p->scaler, p->shown, p->scaled);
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

static int encode_until(struct pictures *p, int64_t frame, struct error *err)
{
    int rc = 0;
    for (; rc == 0 && p->next < MIN(frame, p->end); p->next++) {
        const AVFrame *picture = p->is_new ? p->shown : NULL;
        if (p->is_new && file_survey_is_turned(p->survey)) {
            rc = turn(p, err);
            picture = p->turned;
        }
        p->is_new = false;
        if (rc == 0) {
            rc = encoder_push(p->encoder, picture, time_of(p->survey, p->next),
                              p->next % p->survey->segment_frames == 0, NULL, err);
        }
    }
    return rc;
}

/* --- Decoding --- */

/* NULL: the end. The last good picture stays in the place of damaged ones. */
static int decode(struct pictures *p, const AVPacket *packet, struct error *err)
{
    int av = avcodec_send_packet(p->decoder, packet), rc = 0;
    while (rc == 0 && av != AVERROR(ENOMEM) &&
           (av = avcodec_receive_frame(p->decoder, p->decoded)) == 0) {
        if (p->has_picture && p->decoded->pts != AV_NOPTS_VALUE) {
            rc = encode_until(p, frame_at(p->survey, p->decoded->pts - p->survey->origin), err);
        }
        av_frame_unref(p->shown);
        av_frame_move_ref(p->shown, p->decoded);
        p->has_picture = p->is_new = true;
    }
    return av == AVERROR(ENOMEM) ? WEIR_ENOMEM : rc;
}

/* Begins two key frames early: with open GOPs, pictures need the one before their own. */
static int decode_video(struct pictures *p, struct file_demux *d, struct error *err)
{
    const struct file_survey *s = p->survey;
    int64_t begin = MIN(s->origin + time_of(s, p->next), s->last_picture) - 2 * s->keyless_max;
    bool has_begun = begin <= s->origin;
    int rc = file_decoder_open(d->streams[FILE_VIDEO], &p->decoder, err);
    while (rc == 0 && (rc = file_demux_next(d, FILE_VIDEO)) == 1) {
        has_begun |= d->packet->pts >= begin && (d->packet->flags & AV_PKT_FLAG_KEY) != 0;
        rc = has_begun ? decode(p, d->packet, err) : 0;
    }
    if (rc == 0) {
        rc = decode(p, NULL, err);
    }
    if (rc == 0 && !p->has_picture && p->next == 0) {
        return error_set(err, FILE_REFUSED, "damaged no picture of the file can be decoded");
    }
    return rc;
}

/* Without a cover that can be read, the picture is black. */
static int decode_cover(struct pictures *p, const AVStream *cover, struct error *err)
{
    int rc = cover != NULL ? file_decoder_open(cover, &p->decoder, NULL) : FILE_REFUSED;
    if (rc != 0) {
        return rc == FILE_REFUSED ? 0 : rc;
    }
    rc = decode(p, &cover->attached_pic, err);
    return rc == 0 ? decode(p, NULL, err) : rc;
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
    p->scaled = picture_frame_new((int)s->width, (int)s->height, AV_PIX_FMT_YUV420P);
    p->turned = picture_frame_new((int)size.display_width, (int)size.height, AV_PIX_FMT_YUV420P);
    if (p->decoded == NULL || p->shown == NULL || p->scaled == NULL || p->turned == NULL) {
        return WEIR_ENOMEM;
    }
    return encoder_new(&size, CODEC_DIMENSION_MAX, (uint32_t)frame_at(s, FILE_HZ), events,
                       &p->encoder);
}

static void pictures_close(struct pictures *p)
{
    encoder_free(p->encoder);
    avcodec_free_context(&p->decoder);
    scaler_close(&p->scaler);
    av_frame_free(&p->decoded);
    av_frame_free(&p->shown);
    av_frame_free(&p->scaled);
    av_frame_free(&p->turned);
}

static int encode_all(struct pictures *p, struct file_demux *d, struct error *err)
{
    int rc = p->survey->has_video ? decode_video(p, d, err) : decode_cover(p, d->cover, err);
    if (rc != 0) {
        return rc;
    }
    rc = encode_until(p, p->end, err);
    return rc == 0 ? encoder_flush(p->encoder, err) : rc;
}

int file_pictures_encode(struct file_demux *demux, const struct file_survey *survey, uint64_t msn,
                         const struct encoder_events *events, struct error *err)
{
    struct pictures p = {.survey = survey,
                         .next = (int64_t)msn * survey->segment_frames,
                         .end = MAX(frame_at(survey, survey->duration), 1)};
    int rc = pictures_open(&p, events);
    if (rc == 0) {
        rc = encode_all(&p, demux, err);
    }
    pictures_close(&p);
    return rc;
}
