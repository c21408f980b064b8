#include "media/worker/encoding/deinterlace.h"

#include <assert.h>
#include <libavutil/imgutils.h>
#include <libavutil/pixdesc.h>
#include <stdlib.h>
#include <sys/param.h>

#define LINES_MIN 8 /* each field then has a line in each plane */

struct plane {
    const uint8_t *data; /* NULL: none */
    ptrdiff_t stride;
    int width, height; /* in samples */
    int depth;
};

/* A line of the second field, and its neighbours in the first one. */
struct lines {
    const uint8_t *far_above, *above, *own, *below, *far_below;
};

bool deinterlace_applies(const AVFrame *frame)
{
    const uint64_t unusable = AV_PIX_FMT_FLAG_BE | AV_PIX_FMT_FLAG_PAL | AV_PIX_FMT_FLAG_FLOAT;
    const AVPixFmtDescriptor *format = av_pix_fmt_desc_get((enum AVPixelFormat)frame->format);
    return ffmpeg_is_interlaced(frame) && frame->height >= LINES_MIN && format != NULL &&
           (format->flags & unusable) == 0 && format->comp[0].shift == 0 &&
           format->comp[0].depth >= 8 && format->comp[0].depth <= 16;
}

static struct plane plane_of(const AVFrame *f, int index)
{
    const enum AVPixelFormat id = (enum AVPixelFormat)f->format;
    const AVPixFmtDescriptor *format = av_pix_fmt_desc_get(id);
    const int depth = format->comp[0].depth, bytes = av_image_get_linesize(id, f->width, index);
    const int shift = index == 1 || index == 2 ? format->log2_chroma_h : 0;
    return (struct plane){f->data[index], f->linesize[index], depth > 8 ? bytes / 2 : bytes,
                          AV_CEIL_RSHIFT(f->height, shift), depth};
}

/* Outside of the plane, the nearest line of the same field. */
static const uint8_t *line_at(const struct plane *p, int y)
{
    while (y < 0) {
        y += 2;
    }
    while (y >= p->height) {
        y -= 2;
    }
    return p->data + y * p->stride;
}

static struct lines lines_at(const struct plane *p, int y)
{
    return (struct lines){line_at(p, y - 3), line_at(p, y - 1), line_at(p, y), line_at(p, y + 1),
                          line_at(p, y + 3)};
}

static inline int sample(const uint8_t *line, int x, bool is_deep)
{
    return is_deep ? ((const uint16_t *)(const void *)line)[x] : line[x];
}

/* Cubic, within the first field. */
static inline int interpolate(const struct lines *l, int x, bool is_deep)
{
    int near = sample(l->above, x, is_deep) + sample(l->below, x, is_deep);
    int far = sample(l->far_above, x, is_deep) + sample(l->far_below, x, is_deep);
    return (9 * near - far + 8) / 16;
}

/* The first field lies between two second fields in time. A value may differ from their mean only
 * as much as this place has changed. */
static inline int limit_by_motion(int value, const struct lines *old, const struct lines *now,
                                  int x, bool is_deep)
{
    int before = sample(old->own, x, is_deep), after = sample(now->own, x, is_deep);
    int above = abs(sample(old->above, x, is_deep) - sample(now->above, x, is_deep));
    int below = abs(sample(old->below, x, is_deep) - sample(now->below, x, is_deep));
    int motion = MAX(abs(before - after), (above + below) / 2);
    int mean = (before + after + 1) / 2;
    return av_clip(value, mean - motion, mean + motion);
}

static void fill_line(const struct plane *previous, const struct plane *plane, int y, uint8_t *out)
{
    const bool is_deep = plane->depth > 8, has_previous = previous->data != NULL;
    const int width = plane->width, max = (1 << plane->depth) - 1;
    const struct lines now = lines_at(plane, y);
    const struct lines old = has_previous ? lines_at(previous, y) : now;
    for (int x = 0; x < width; x++) {
        int value = av_clip(interpolate(&now, x, is_deep), 0, max);
        if (has_previous) {
            value = limit_by_motion(value, &old, &now, x, is_deep);
        }
        if (is_deep) {
            ((uint16_t *)(void *)out)[x] = (uint16_t)value;
        } else {
            out[x] = (uint8_t)value;
        }
    }
}

int deinterlace(const AVFrame *previous, const AVFrame *frame, AVFrame *to)
{
    assert(deinterlace_applies(frame));
    av_frame_unref(to);
    int av = av_frame_ref(to, frame);
    if (av >= 0) {
        av = av_frame_make_writable(to);
    }
    if (av < 0) {
        return av;
    }
    ffmpeg_set_interlaced(to, false);
    const bool has_previous = previous->format == frame->format &&
                              previous->width == frame->width && previous->height == frame->height;
    for (int i = 0; i < av_pix_fmt_count_planes((enum AVPixelFormat)frame->format); i++) {
        const struct plane plane = plane_of(frame, i);
        const struct plane old = has_previous ? plane_of(previous, i) : (struct plane){0};
        for (int y = ffmpeg_is_top_field_first(frame) ? 1 : 0; y < plane.height; y += 2) {
            fill_line(&old, &plane, y, to->data[i] + (ptrdiff_t)y * to->linesize[i]);
        }
    }
    return 0;
}
