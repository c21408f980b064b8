/* Each chunk ANMF has a still picture, which is drawn on a canvas. Its numbers have 24 bits:
 *
 *    0  left / 2        3  top / 2
 *    6  width - 1       9  height - 1
 *   12  duration in ms
 *   15  u8 flags
 *   16  the chunks of the picture */
#include "media/image/webp_animation.h"

#include <string.h>

#define RIFF_SIZE         12
#define HEADER_SIZE       30 /* with the chunk VP8X */
#define FRAME_HEADER_SIZE 16
#define IS_ANIMATED       0x02 /* flags of VP8X */
#define HAS_ALPHA         0x10
#define IS_DISPOSED       0x01 /* flags of ANMF */
#define IS_NOT_BLENDED    0x02
#define PIXEL_SIZE        4

struct area {
    int left, top, width, height;
};

static int load_le24(const uint8_t *p)
{
    return load_le16(p) | (p[2] << 16);
}

bool webp_is_animated(const uint8_t *data, size_t n)
{
    return n >= HEADER_SIZE && picture_kind(data, n) == AV_CODEC_ID_WEBP &&
           memcmp(data + RIFF_SIZE, "VP8X", 4) == 0 && (data[20] & IS_ANIMATED) != 0;
}

/* Makes a file of the frame's chunks. NULL: it is damaged, or there is no memory. */
static AVFrame *decode_still(const uint8_t *frame, size_t n)
{
    struct bytes file;
    bool is_big = false;
    const size_t len = n - FRAME_HEADER_SIZE;
    bytes_init(&file, HEADER_SIZE + len);
    bytes_put(&file, "RIFF", 4);
    bytes_put_le32(&file, (uint32_t)(HEADER_SIZE - 8 + len));
    bytes_put(&file, "WEBPVP8X", 8);
    bytes_put_le32(&file, 10);
    bytes_put_le32(&file, HAS_ALPHA);
    bytes_put(&file, frame + 6, 6);
    bytes_put(&file, frame + FRAME_HEADER_SIZE, len);
    AVFrame *still = bytes_error(&file) == 0 ? picture_decode(file.data, file.len, &is_big) : NULL;
    bytes_close(&file);
    return still;
}

static uint8_t *pixel_at(const AVFrame *f, int x, int y)
{
    return f->data[0] + (ptrdiff_t)y * f->linesize[0] + (ptrdiff_t)PIXEL_SIZE * x;
}

static void clear(AVFrame *canvas, struct area a)
{
    for (int y = 0; y < a.height; y++) {
        memset(pixel_at(canvas, a.left, a.top + y), 0, (size_t)a.width * PIXEL_SIZE);
    }
}

static void blend(const uint8_t *above, uint8_t *below)
{
    const unsigned rest = below[3] * (255U - above[3]) / 255;
    const unsigned alpha = above[3] + rest;
    for (unsigned i = 0; i < 3 && alpha > 0; i++) {
        below[i] = (uint8_t)(((unsigned)above[i] * above[3] + below[i] * rest) / alpha);
    }
    below[3] = (uint8_t)alpha;
}

static int draw(AVFrame *canvas, struct area a, const AVFrame *still)
{
    if (still == NULL || still->width != a.width || still->height != a.height) {
        return WEIR_EINVAL;
    }
    AVFrame *rgba = picture_frame_new(a.width, a.height, AV_PIX_FMT_RGBA);
    bool is_converted = rgba != NULL && picture_scale(still, rgba);
    for (int y = 0; is_converted && y < a.height; y++) {
        for (int x = 0; x < a.width; x++) {
            blend(pixel_at(rgba, x, y), pixel_at(canvas, a.left + x, a.top + y));
        }
    }
    av_frame_free(&rgba);
    return is_converted ? 0 : WEIR_ENOMEM;
}

static int add_frame(struct film *film, AVFrame *canvas, const uint8_t *frame, size_t n)
{
    if (n <= FRAME_HEADER_SIZE) {
        return WEIR_EINVAL;
    }
    const struct area a = {2 * load_le24(frame), 2 * load_le24(frame + 3), load_le24(frame + 6) + 1,
                           load_le24(frame + 9) + 1};
    const uint8_t flags = frame[15];
    if (a.left + a.width > canvas->width || a.top + a.height > canvas->height) {
        return WEIR_EINVAL;
    }
    if ((flags & IS_NOT_BLENDED) != 0) {
        clear(canvas, a);
    }
    AVFrame *still = decode_still(frame, n);
    int rc = draw(canvas, a, still);
    av_frame_free(&still);
    if (rc != 0) {
        return rc;
    }
    rc = film_add(film, canvas, (load_le24(frame + 12) + 5) / 10);
    if ((flags & IS_DISPOSED) != 0) {
        clear(canvas, a);
    }
    return rc;
}

static int add_frames(struct film *film, AVFrame *canvas, struct cursor *in)
{
    while (cursor_left(in) >= 8) {
        const uint8_t *type = cursor_take(in, 4);
        const size_t len = cursor_le32(in);
        const uint8_t *chunk = cursor_take(in, len);
        if (chunk == NULL) {
            return WEIR_EINVAL;
        }
        int rc = memcmp(type, "ANMF", 4) == 0 ? add_frame(film, canvas, chunk, len) : 0;
        if (rc != 0) {
            return rc;
        }
        (void)cursor_take(in, FFMIN(len % 2, cursor_left(in)));
    }
    return film->n > 0 ? 0 : WEIR_EINVAL;
}

int webp_decode_animation(struct film *film, const uint8_t *data, size_t n)
{
    struct cursor in;
    if (!webp_is_animated(data, n)) {
        return WEIR_EINVAL;
    }
    const struct area whole = {0, 0, load_le24(data + 24) + 1, load_le24(data + 27) + 1};
    if ((int64_t)whole.width * whole.height > (int64_t)FILM_PIXELS_MAX) {
        return WEIR_ETOOBIG;
    }
    AVFrame *canvas = picture_frame_new(whole.width, whole.height, AV_PIX_FMT_RGBA);
    if (canvas == NULL) {
        return WEIR_ENOMEM;
    }
    clear(canvas, whole);
    cursor_init(&in, data, FFMIN(n, (size_t)load_le32(data + 4) + 8));
    (void)cursor_take(&in, RIFF_SIZE);
    int rc = cursor_ok(&in) ? add_frames(film, canvas, &in) : WEIR_EINVAL;
    av_frame_free(&canvas);
    return rc;
}
