#include "media/image/logo.h"

#include <string.h>

#include "base/error.h"
#include "media/image/picture_frame.h"

#define RATIO_MAX   10
#define WIDE_HEIGHT 96
#define PIXEL_BYTES 4
#define FINE        90
#define COARSE      30 /* for what would be too large */

/* In the middle of a transparent square. */
static void place(const AVFrame *from, AVFrame *to)
{
    const ptrdiff_t left = (LOGO_SIDE - from->width) / 2, top = (LOGO_SIDE - from->height) / 2;
    memset(to->data[0], 0, (size_t)to->linesize[0] * LOGO_SIDE);
    for (ptrdiff_t y = 0; y < from->height; y++) {
        memcpy(to->data[0] + (top + y) * to->linesize[0] + left * PIXEL_BYTES,
               from->data[0] + y * from->linesize[0], (size_t)from->width * PIXEL_BYTES);
    }
}

/* With one frame, this encoder writes a still picture. */
static int encode(AVFrame *f, struct bytes *out)
{
    const struct picture_frames one = {&f, 1, 1};
    f->pts = 0;
    int rc = picture_encode_webp("libwebp_anim", one, FINE, LOGO_RESULT_MAX, out);
    if (rc != WEIR_ETOOBIG) {
        return rc;
    }
    f->pts = 0;
    return picture_encode_webp("libwebp_anim", one, COARSE, LOGO_RESULT_MAX, out);
}

static int write_square(const AVFrame *f, struct bytes *out)
{
    int longest = f->width > f->height ? f->width : f->height;
    AVFrame *scaled = picture_frame_new(f->width * LOGO_SIDE / longest,
                                        f->height * LOGO_SIDE / longest, AV_PIX_FMT_RGB32);
    AVFrame *square = picture_frame_new(LOGO_SIDE, LOGO_SIDE, AV_PIX_FMT_RGB32);
    int rc = WEIR_ENOMEM;
    if (scaled != NULL && square != NULL && picture_scale(f, scaled)) {
        place(scaled, square);
        rc = encode(square, out);
    }
    av_frame_free(&scaled);
    av_frame_free(&square);
    return rc;
}

static int append_wide(const AVFrame *f, struct bytes *out)
{
    AVFrame *scaled =
        picture_frame_new(f->width * WIDE_HEIGHT / f->height, WIDE_HEIGHT, AV_PIX_FMT_RGB32);
    struct bytes wide;
    bytes_init(&wide, LOGO_RESULT_MAX);
    int rc = scaled != NULL && picture_scale(f, scaled) ? encode(scaled, &wide) : WEIR_ENOMEM;
    if (rc == 0) {
        bytes_put(out, wide.data, wide.len);
        rc = bytes_error(out);
    }
    bytes_close(&wide);
    av_frame_free(&scaled);
    return rc == WEIR_ETOOBIG ? 0 : rc; /* the square one serves instead */
}

static int convert_frame(const AVFrame *f, struct bytes *out)
{
    if (f->width > RATIO_MAX * f->height || f->height > RATIO_MAX * f->width) {
        return WEIR_ETOOBIG;
    }
    int rc = write_square(f, out);
    bool is_wide = 2 * f->width >= 3 * f->height;
    return rc == 0 && is_wide ? append_wide(f, out) : rc;
}

size_t logo_square_size(const uint8_t *result, size_t n)
{
    const size_t riff_header = 8; /* "RIFF", and the size of the rest */
    if (n < riff_header) {
        return n;
    }
    return FFMIN(n, riff_header + load_le32(result + 4));
}

int logo_convert(const uint8_t *data, size_t n, struct bytes *out)
{
    bool is_too_big = false;
    AVFrame *f = picture_decode(data, n, &is_too_big);
    if (f == NULL) {
        return is_too_big ? WEIR_ETOOBIG : WEIR_EINVAL;
    }
    int rc = convert_frame(f, out);
    av_frame_free(&f);
    return rc;
}
