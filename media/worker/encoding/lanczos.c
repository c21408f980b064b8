#include "media/worker/encoding/lanczos.h"

#include <assert.h>
#include <stdlib.h>
#include <zimg.h>

#include "media/image/picture_frame.h"
#include "media/worker/encoding/halve.h"

#define PLANES      3
#define LOBES       4
#define CHEAP_LOBES 2
#define SIDE_MIN    32 /* the filter must fit into the frame */
/* A frame with this many times the lines can be halved. The filter then still has enough to
 * shrink, and removes most of the aliasing. */
#define HALVED_FROM 3
#define ROUNDING    2 /* of a side, to an even length */

/* Of zimg's buffers. FFmpeg guarantees no more on ARM64, and a stricter test would send some frames
 * of a stream to swscale, whose result differs. */
#ifdef __aarch64__
#define ALIGNMENT 16
#else
#define ALIGNMENT 32 /* without AVX-512 */
#endif

static void close_graph(struct lanczos *l)
{
    zimg_filter_graph_free(l->graph);
    free(l->scratch);
    l->graph = NULL;
    l->scratch = NULL;
    l->width = l->height = 0;
}

void lanczos_close(struct lanczos *l)
{
    close_graph(l);
    for (int i = 0; i < LANCZOS_HALVINGS_MAX; i++) {
        av_frame_free(&l->halves[i]);
    }
}

static bool is_usable(const AVFrame *f)
{
    for (int i = 0; i < PLANES; i++) {
        if ((uintptr_t)f->data[i] % ALIGNMENT != 0 || f->linesize[i] % ALIGNMENT != 0) {
            return false;
        }
    }
    return f->format == AV_PIX_FMT_YUV420P && f->color_range != AVCOL_RANGE_JPEG &&
           !ffmpeg_is_interlaced(f) && f->width % 2 == 0 && f->height % 2 == 0 &&
           f->width >= SIDE_MIN && f->height >= SIDE_MIN;
}

bool lanczos_applies(const AVFrame *from, const AVFrame *to)
{
    return is_usable(from) && is_usable(to) &&
           (from->width != to->width || from->height != to->height);
}

static zimg_image_format format_of(const AVFrame *f)
{
    zimg_image_format format;
    zimg_image_format_default(&format, ZIMG_API_VERSION);
    format.width = (unsigned)f->width;
    format.height = (unsigned)f->height;
    format.pixel_type = ZIMG_PIXEL_BYTE;
    format.pixel_range = ZIMG_RANGE_LIMITED;
    format.color_family = ZIMG_COLOR_YUV;
    format.subsample_w = format.subsample_h = 1;
    return format;
}

static int open_graph(struct lanczos *l, const AVFrame *from, const AVFrame *to, bool is_cheap)
{
    const zimg_image_format input = format_of(from), output = format_of(to);
    zimg_graph_builder_params params;
    size_t size = 0;
    zimg_graph_builder_params_default(&params, ZIMG_API_VERSION);
    params.resample_filter = ZIMG_RESIZE_LANCZOS;
    params.filter_param_a = is_cheap ? CHEAP_LOBES : LOBES;
    params.resample_filter_uv = ZIMG_RESIZE_BILINEAR;
    close_graph(l);
    l->graph = zimg_filter_graph_build(&input, &output, &params);
    if (l->graph == NULL || zimg_filter_graph_get_tmp_size(l->graph, &size) != ZIMG_ERROR_SUCCESS ||
        posix_memalign(&l->scratch, ALIGNMENT, size) != 0) {
        return AVERROR(ENOMEM);
    }
    l->width = from->width;
    l->height = from->height;
    l->is_cheap = is_cheap;
    return 0;
}

static bool may_halve(const AVFrame *from, const AVFrame *to)
{
    return from->width % 4 == 0 && from->height % 4 == 0 &&
           from->width >= HALVED_FROM * (to->width - ROUNDING) &&
           from->height >= HALVED_FROM * (to->height - ROUNDING);
}

/* `*half` is kept for the next frame. */
static int halve_into(const AVFrame *from, AVFrame **half)
{
    const int width = from->width / 2, height = from->height / 2;
    if (*half == NULL || (*half)->width != width || (*half)->height != height) {
        av_frame_free(half);
        *half = picture_frame_new(width, height, AV_PIX_FMT_YUV420P);
    }
    if (*half == NULL) {
        return AVERROR(ENOMEM);
    }
    halve(from, *half);
    return 0;
}

static int resize(struct lanczos *l, const AVFrame *from, AVFrame *to, bool is_cheap)
{
    zimg_image_buffer_const input = {.version = ZIMG_API_VERSION};
    zimg_image_buffer output = {.version = ZIMG_API_VERSION};
    const bool is_open =
        l->width == from->width && l->height == from->height && l->is_cheap == is_cheap;
    int av = is_open ? 0 : open_graph(l, from, to, is_cheap);
    if (av < 0) {
        return av;
    }
    for (int i = 0; i < PLANES; i++) {
        input.plane[i].data = from->data[i];
        input.plane[i].stride = from->linesize[i];
        output.plane[i].data = to->data[i];
        output.plane[i].stride = to->linesize[i];
        input.plane[i].mask = output.plane[i].mask = ZIMG_BUFFER_MAX;
    }
    zimg_error_code_e code =
        zimg_filter_graph_process(l->graph, &input, &output, l->scratch, NULL, NULL, NULL, NULL);
    return code == ZIMG_ERROR_SUCCESS ? 0 : AVERROR_EXTERNAL;
}

int lanczos_run(struct lanczos *l, const AVFrame *from, AVFrame *to, bool is_cheap)
{
    assert(lanczos_applies(from, to));
    for (int i = 0; is_cheap && i < LANCZOS_HALVINGS_MAX && may_halve(from, to); i++) {
        int av = halve_into(from, &l->halves[i]);
        if (av < 0) {
            return av;
        }
        from = l->halves[i];
    }
    if (is_cheap && from->width == 2 * to->width && from->height == 2 * to->height) {
        halve(from, to);
        return 0;
    }
    return resize(l, from, to, is_cheap);
}
