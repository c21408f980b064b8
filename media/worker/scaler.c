#include "media/worker/scaler.h"

#include <libavutil/opt.h>
#include <libavutil/pixdesc.h>
#include <string.h>

#include "media/image/picture_frame.h"
#include "media/worker/tone.h"

#define PLANES        4
#define HD_WIDTH_MIN  1280
#define SD_HEIGHT_MAX 576
#define UNITY         (1 << 16) /* contrast and saturation */

void scaler_close(struct scaler *s)
{
    lanczos_close(&s->lanczos);
    sws_freeContext(s->context);
    av_frame_free(&s->deep);
    *s = (struct scaler){0};
}

static bool is_rgb(const AVFrame *f)
{
    const AVPixFmtDescriptor *format = av_pix_fmt_desc_get((enum AVPixelFormat)f->format);
    return format != NULL && (format->flags & AV_PIX_FMT_FLAG_RGB) != 0;
}

/* The ranges are set before the context is initialised: it would otherwise choose a plain copy for
 * equal sizes. */
static int open_context(struct scaler *s, const AVFrame *to)
{
    const struct scaler_input *in = &s->input;
    bool full_range = to->format == AV_PIX_FMT_YUVJ420P;
    int thumbnail_flags = SWS_BILINEAR | (is_rgb(to) ? SWS_ACCURATE_RND | SWS_FULL_CHR_H_INT : 0);
    const struct {
        const char *name;
        int value;
    } options[] = {
        {"srcw", in->width},
        {"srch", in->height},
        {"src_format", in->format},
        {"src_range", in->full_range},
        {"dstw", to->width},
        {"dsth", to->height},
        {"dst_format", to->format},
        {"dst_range", full_range},
        {"sws_flags", is_rgb(to) || full_range ? thumbnail_flags : SWS_LANCZOS},
    };
    sws_freeContext(s->context);
    s->context = sws_alloc_context();
    int av = s->context == NULL ? AVERROR(ENOMEM) : 0;
    for (size_t i = 0; av >= 0 && i < sizeof(options) / sizeof(options[0]); i++) {
        av = av_opt_set_int(s->context, options[i].name, options[i].value, 0);
    }
    av = av < 0 ? av : sws_init_context(s->context, NULL, NULL);
    if (av >= 0 && is_rgb(to)) {
        const int *matrix = sws_getCoefficients(in->matrix);
        (void)sws_setColorspaceDetails(s->context, matrix, in->full_range, matrix, 1, 0, UNITY,
                                       UNITY);
    }
    if (av < 0) {
        sws_freeContext(s->context);
        s->context = NULL;
    }
    return av;
}

static int scale(struct scaler *s, const AVFrame *from, AVFrame *to)
{
    int fields = ffmpeg_is_interlaced(from) && from->height >= 4 ? 2 : 1;
    bool lower = fields == 2 && !ffmpeg_is_top_field_first(from);
    const struct scaler_input input = {from->width, from->height / fields, from->format,
                                       from->color_range == AVCOL_RANGE_JPEG && !is_rgb(from),
                                       (int)from->colorspace};
    const uint8_t *planes[PLANES];
    int strides[PLANES];
    if (s->context == NULL || memcmp(&input, &s->input, sizeof(input)) != 0) {
        s->input = input;
        int av = open_context(s, to);
        if (av < 0) {
            return av;
        }
    }
    for (int i = 0; i < PLANES; i++) {
        planes[i] = from->data[i];
        if (lower && planes[i] != NULL) {
            planes[i] += from->linesize[i];
        }
        strides[i] = from->linesize[i] * fields;
    }
    return sws_scale(s->context, planes, strides, 0, input.height, to->data, to->linesize);
}

static int scale_hdr(struct scaler *s, const AVFrame *from, AVFrame *to)
{
    if (s->deep == NULL) {
        scaler_close(s); /* its context has another target */
        s->deep = picture_frame_new(to->width, to->height, AV_PIX_FMT_YUV420P10);
    }
    int av = s->deep == NULL ? AVERROR(ENOMEM) : scale(s, from, s->deep);
    if (av >= 0) {
        tone_map(s->deep, from->color_trc, to);
        to->colorspace = AVCOL_SPC_BT709;
        to->color_primaries = AVCOL_PRI_BT709;
        to->color_trc = AVCOL_TRC_BT709;
    }
    return av;
}

/* Some players guess missing tags from the size, which scaling changes. For HD, all guess BT.709.
 * For SD, mpv guesses BT.601 and Chromium BT.709, so any tag would be wrong in one. */
static void tag_colours(const AVFrame *from, AVFrame *to)
{
    const bool is_hd = from->width >= HD_WIDTH_MIN || from->height > SD_HEIGHT_MAX;
    to->colorspace = is_rgb(from) ? AVCOL_SPC_SMPTE170M : from->colorspace; /* swscale's choice */
    to->color_primaries = from->color_primaries;
    to->color_trc = from->color_trc;
    if (to->colorspace == AVCOL_SPC_UNSPECIFIED && !is_hd) {
        return;
    }
    if (to->colorspace == AVCOL_SPC_UNSPECIFIED) {
        to->colorspace = AVCOL_SPC_BT709;
    }
    if (to->color_primaries == AVCOL_PRI_UNSPECIFIED) {
        const bool is_wide = to->colorspace == AVCOL_SPC_BT2020_NCL;
        to->color_primaries = is_wide ? AVCOL_PRI_BT2020 : AVCOL_PRI_BT709;
    }
    if (to->color_trc == AVCOL_TRC_UNSPECIFIED) {
        to->color_trc = AVCOL_TRC_BT709;
    }
}

int scaler_run(struct scaler *s, const AVFrame *from, AVFrame *to)
{
    if (tone_is_hdr(from)) {
        return scale_hdr(s, from, to);
    }
    if (s->deep != NULL) {
        scaler_close(s);
    }
    tag_colours(from, to);
    if (lanczos_applies(from, to)) {
        return lanczos_run(&s->lanczos, from, to, s->is_cheap);
    }
    return scale(s, from, to);
}
