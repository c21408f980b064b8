#include "media/image/artwork.h"

#include <string.h>

#include "base/error.h"
#include "media/image/picture_frame.h"

#define RATIO_MAX  12
#define PIXEL_SIZE 4

struct size {
    int width, height;
};

/* The smallest scaled copy that covers the size. NULL: out of memory. */
static AVFrame *cover(const AVFrame *from, struct size size)
{
    int width = FFMAX(size.width, (int)((int64_t)from->width * size.height / from->height));
    int height = FFMAX(size.height, (int)((int64_t)from->height * size.width / from->width));
    AVFrame *scaled = picture_frame_new(width, height, AV_PIX_FMT_RGB32);
    if (scaled != NULL && !picture_scale(from, scaled)) {
        av_frame_free(&scaled);
    }
    return scaled;
}

/* Copies the part of `from` that has the size `part` and lies in its middle, and turns it. */
static void copy_middle(const AVFrame *from, struct size part, int turns, AVFrame *to)
{
    const int left = (from->width - part.width) / 2;
    const int top = (from->height - part.height) / 2;
    const int right = part.width - 1;
    const int bottom = part.height - 1;
    for (int y = 0; y < to->height; y++) {
        for (int x = 0; x < to->width; x++) {
            const int at[4][2] = {{x, y}, {y, bottom - x}, {right - x, bottom - y}, {right - y, x}};
            const uint8_t *row =
                from->data[0] + (ptrdiff_t)(top + at[turns][1]) * from->linesize[0];
            memcpy(to->data[0] + (ptrdiff_t)y * to->linesize[0] + (ptrdiff_t)PIXEL_SIZE * x,
                   row + (ptrdiff_t)PIXEL_SIZE * (left + at[turns][0]), PIXEL_SIZE);
        }
    }
}

/* The upright middle of a picture. NULL: out of memory. */
static AVFrame *fill(const AVFrame *from, struct size size)
{
    int turns = picture_turns(from);
    struct size part = turns % 2 == 0 ? size : (struct size){size.height, size.width};
    AVFrame *scaled = cover(from, part);
    if (scaled == NULL) {
        return NULL;
    }
    AVFrame *filled = picture_frame_new(size.width, size.height, AV_PIX_FMT_RGB32);
    if (filled != NULL) {
        copy_middle(scaled, part, turns, filled);
    }
    av_frame_free(&scaled);
    return filled;
}

/* WEIR_ETOOBIG: the result does not fit. */
static int encode(AVFrame *frame, int quality, struct bytes *out)
{
    const struct picture_frames one = {&frame, 1, 1};
    return picture_encode_webp("libwebp", one, quality, ARTWORK_RESULT_MAX, out);
}

/* Lowers the quality, and then the size, until the result fits. */
static int shrink(const AVFrame *picture, struct size size, struct bytes *out)
{
    static const struct {
        int eighths, quality;
    } steps[] = {{8, 75}, {8, 40}, {6, 40}, {4, 40}, {2, 40}, {1, 40}};
    AVFrame *whole = fill(picture, size);
    int rc = whole != NULL ? WEIR_ETOOBIG : WEIR_ENOMEM;
    for (size_t i = 0; rc == WEIR_ETOOBIG && i < sizeof(steps) / sizeof(steps[0]); i++) {
        int eighths = steps[i].eighths;
        AVFrame *frame =
            cover(whole, (struct size){size.width * eighths / 8, size.height * eighths / 8});
        rc = frame != NULL ? encode(frame, steps[i].quality, out) : WEIR_ENOMEM;
        av_frame_free(&frame);
    }
    av_frame_free(&whole);
    return rc;
}

/* The upright size of a picture that fits into a square. */
static struct size fit(const AVFrame *picture, int side)
{
    const int64_t longer = FFMAX3(picture->width, picture->height, side);
    const int width = (int)((int64_t)picture->width * side / longer);
    const int height = (int)((int64_t)picture->height * side / longer);
    const bool is_turned = picture_turns(picture) % 2 != 0;
    return is_turned ? (struct size){height, width} : (struct size){width, height};
}

/* Without a height, the picture keeps its shape, and fits into a square of that width. */
static int convert(const uint8_t *data, size_t n, struct size size, struct bytes *out)
{
    bool is_big = false;
    AVFrame *picture = picture_decode(data, n, &is_big);
    if (picture == NULL) {
        return is_big ? WEIR_ETOOBIG : WEIR_EINVAL;
    }
    if (size.height == 0) {
        size = fit(picture, size.width);
    }
    int64_t shorter = FFMIN(picture->width, picture->height);
    int64_t longer = FFMAX(picture->width, picture->height);
    int rc = longer > RATIO_MAX * shorter ? WEIR_ETOOBIG : shrink(picture, size, out);
    av_frame_free(&picture);
    return rc;
}

int artwork_convert_banner(const uint8_t *data, size_t n, struct bytes *out)
{
    return convert(data, n, (struct size){1600, 320}, out);
}

int artwork_convert_offline(const uint8_t *data, size_t n, struct bytes *out)
{
    return convert(data, n, (struct size){ARTWORK_SCREEN_WIDTH, ARTWORK_SCREEN_HEIGHT}, out);
}

int artwork_convert_avatar(const uint8_t *data, size_t n, struct bytes *out)
{
    return convert(data, n, (struct size){192, 192}, out);
}

int artwork_convert_whole(const uint8_t *data, size_t n, int side, struct bytes *out)
{
    return convert(data, n, (struct size){side, 0}, out);
}
