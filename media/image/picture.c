#include "media/image/picture.h"

#include <stdlib.h>
#include <unistd.h>

#include <libavcodec/avcodec.h>

#include "media/image/picture_frame.h"
#include "media/sandbox.h"

#define RATIO_MAX 4
#define QUALITY   4  /* 2 (best) to 31 */
#define COARSE    12 /* for what would be too large */

/* --- The square --- */

/* The middle of an RGBA picture, upright, on white. */
static void cut(const AVFrame *from, int turns, AVFrame *to)
{
    const int side = PICTURE_SIDE, last = side - 1;
    const int left = (from->width - side) / 2, top = (from->height - side) / 2;
    for (int y = 0; y < side; y++) {
        for (int x = 0; x < side; x++) {
            const int at[4][2] = {{x, y}, {y, last - x}, {last - x, last - y}, {last - y, x}};
            const uint8_t *p = from->data[0] + (top + at[turns][1]) * from->linesize[0] +
                               (ptrdiff_t)4 * (left + at[turns][0]);
            uint8_t *q = to->data[0] + y * to->linesize[0] + (ptrdiff_t)3 * x;
            for (unsigned k = 0; k < 3; k++) {
                q[k] = (uint8_t)((p[k] * p[3] + 255 * (255 - p[3])) / 255);
            }
        }
    }
}

int picture_convert(const uint8_t *data, size_t n, struct bytes *out)
{
    bool big = false;
    AVFrame *f = picture_decode(data, n, &big), *scaled = NULL, *square = NULL, *yuv = NULL;
    int rc = big ? WEIR_ETOOBIG : WEIR_EINVAL;
    if (f != NULL) {
        int least = f->width < f->height ? f->width : f->height;
        int most = f->width < f->height ? f->height : f->width;
        rc = most > RATIO_MAX * least ? WEIR_ETOOBIG : WEIR_ENOMEM;
        int width = (int)((int64_t)f->width * PICTURE_SIDE / least);
        int height = (int)((int64_t)f->height * PICTURE_SIDE / least);
        scaled = rc == WEIR_ENOMEM ? picture_frame_new(width, height, AV_PIX_FMT_RGBA) : NULL;
        square = picture_frame_new(PICTURE_SIDE, PICTURE_SIDE, AV_PIX_FMT_RGB24);
        yuv = picture_frame_new(PICTURE_SIDE, PICTURE_SIDE, AV_PIX_FMT_YUVJ420P);
    }
    if (scaled != NULL && square != NULL && yuv != NULL && picture_scale(f, scaled)) {
        cut(scaled, picture_turns(f), square);
        rc = picture_scale(square, yuv) ? picture_encode_jpeg(yuv, QUALITY, out) : WEIR_ENOMEM;
        rc = rc == 0 && out->len > PICTURE_RESULT_MAX ? picture_encode_jpeg(yuv, COARSE, out) : rc;
    }
    av_frame_free(&f);
    av_frame_free(&scaled);
    av_frame_free(&square);
    av_frame_free(&yuv);
    return rc;
}

/* --- The process --- */

int media_picture_main(unsigned long memory_bytes,
                       int (*convert)(const uint8_t *data, size_t n, struct bytes *out))
{
    uint8_t size[4];
    struct bytes out;
    struct error err = {0};
    av_log_set_level(AV_LOG_QUIET);
    if (sandbox_enter(PROCESS_FD, memory_bytes, &err) != 0 ||
        !sandbox_move(PROCESS_FD, size, 4, false)) {
        _exit(3);
    }
    size_t n = load_le32(size);
    uint8_t *data = n <= PICTURE_BYTES_MAX ? malloc(n + AV_INPUT_BUFFER_PADDING_SIZE) : NULL;
    if (data == NULL || !sandbox_move(PROCESS_FD, data, n, false)) {
        _exit(3);
    }
    bytes_init(&out, 1u << 20);
    int rc = convert(data, n, &out);
    if (rc == 0) {
        store_le32(size, (uint32_t)out.len);
        rc = sandbox_move(PROCESS_FD, size, 4, true) &&
                     sandbox_move(PROCESS_FD, out.data, out.len, true)
                 ? 0
                 : WEIR_ECLOSED;
    }
    _exit(rc == 0 ? 0 : rc == WEIR_EINVAL ? 1 : rc == WEIR_ETOOBIG ? 2 : 3);
}
