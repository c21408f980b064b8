#include "media/worker/thumbnail.h"

#include <string.h>

#include "media/codec/sei.h"
#include "media/image/picture_frame.h"
#include "media/worker/decoder.h"
#include "media/worker/scaler.h"

#define JPEG_QUALITY 5 /* 2 best .. 31 */
#define RGB_BYTES    3

struct job {
    struct bytes *out;
    uint64_t msn;
    int width, height; /* before it is turned */
    struct codec_matrix matrix;
    bool done;
};

/* Each step returns a new picture. NULL: it has failed, or an earlier one has. */

static AVFrame *convert(const AVFrame *from, enum AVPixelFormat format, int width, int height)
{
    struct scaler scaler = {0};
    AVFrame *to = from != NULL ? picture_frame_new(width, height, format) : NULL;
    if (to != NULL && scaler_run(&scaler, from, to) < 0) {
        av_frame_free(&to);
    }
    scaler_close(&scaler);
    return to;
}

/* Of RGB. */
static AVFrame *turn(const AVFrame *from, struct codec_matrix m)
{
    if (from == NULL) {
        return NULL;
    }
    bool sideways = m.a == 0;
    AVFrame *to = picture_frame_new(sideways ? from->height : from->width,
                                    sideways ? from->width : from->height, AV_PIX_FMT_RGB24);
    if (to == NULL) {
        return NULL;
    }
    ptrdiff_t left = m.a + m.c < 0 ? to->width - 1 : 0, top = m.b + m.d < 0 ? to->height - 1 : 0;
    for (ptrdiff_t y = 0; y < from->height; y++) {
        for (ptrdiff_t x = 0; x < from->width; x++) {
            ptrdiff_t column = left + m.a * x + m.c * y, row = top + m.b * x + m.d * y;
            memcpy(to->data[0] + row * to->linesize[0] + column * RGB_BYTES,
                   from->data[0] + y * from->linesize[0] + x * RGB_BYTES, RGB_BYTES);
        }
    }
    return to;
}

static void put_jpeg(struct job *job, AVFrame *picture)
{
    struct bytes jpeg;
    bytes_init(&jpeg, WIRE_PAYLOAD_MAX);
    if (picture_encode_jpeg(picture, JPEG_QUALITY, &jpeg) == 0) {
        const struct wire_thumbnail m = {job->msn, (uint32_t)picture->width,
                                         (uint32_t)picture->height, jpeg.data, jpeg.len};
        wire_put_thumbnail(job->out, &m);
        job->done = true;
    }
    bytes_close(&jpeg);
}

/* The way through RGB converts the source's colour matrix to that of JPEG, which is BT.601. */
static int on_picture(void *data, const AVFrame *decoded, struct error *err)
{
    struct job *job = data;
    (void)err;
    if (job->done) {
        return 0;
    }
    AVFrame *small = convert(decoded, AV_PIX_FMT_YUV420P, job->width, job->height);
    AVFrame *rgb = convert(small, AV_PIX_FMT_RGB24, job->width, job->height);
    AVFrame *turned = turn(rgb, job->matrix);
    if (turned != NULL) {
        AVFrame *picture = convert(turned, AV_PIX_FMT_YUVJ420P, turned->width, turned->height);
        if (picture != NULL) {
            put_jpeg(job, picture);
        }
        av_frame_free(&picture);
    }
    av_frame_free(&turned);
    av_frame_free(&rgb);
    av_frame_free(&small);
    return 0;
}

void thumbnail_put(struct bytes *out, const struct codec_video *source,
                   const struct wire_video *frame, uint64_t msn, uint32_t lines)
{
    uint32_t height = (source->height < lines ? source->height : lines) & ~1u;
    uint32_t width = (source->display_width * height / source->height + 1) & ~1u;
    struct job job = {
        .out = out,
        .msn = msn,
        .width = (int)width,
        .height = (int)height,
        .matrix = codec_orientation_matrix(sei_orientation(source->id, frame->data, frame->len))};
    struct decoder *decoder = NULL;
    if (decoder_new(source, on_picture, &job, &decoder, NULL) == 0 &&
        decoder_push(decoder, frame, NULL) == 0) {
        (void)decoder_settle(decoder, NULL);
    }
    decoder_free(decoder);
}
