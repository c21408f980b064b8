#include "media/worker/encoding/yardstick.h"

#include <libavutil/opt.h>
#include <stdlib.h>

#include "media/av.h"

#define WIDTH  1280
#define HEIGHT 720
#define FPS    30

struct yardstick {
    AVFrame *frames[YARDSTICK_FRAMES];
    AVCodecContext *encoder, *decoder;
    AVPacket *packet;
    AVFrame *decoded;
    int64_t pts;
};

/* Squares of unrelated brightness, from 0 to 255. */
static unsigned squares(unsigned x, unsigned y, unsigned side)
{
    uint64_t hash = (x / side * 40503ULL + y / side * 65599ULL) % 65521;
    return (unsigned)(hash * hash % 251);
}

/* A textured background scrolls, and bands move across it, so that the encoder has to search. */
static uint8_t sample_at(unsigned x, unsigned y, unsigned time)
{
    bool is_band = (y + 2 * time) / 45 % 4 == 0;
    if (is_band) {
        return (uint8_t)(64 + squares(x + 7 * time, y + 2 * time, 11) / 2);
    }
    x += 3 * time / 2;
    return (uint8_t)(48 + squares(x, y, 50) / 2 + squares(x, y, 6) / 16);
}

static int draw(AVFrame *f, unsigned time)
{
    f->format = AV_PIX_FMT_YUV420P;
    f->width = WIDTH;
    f->height = HEIGHT;
    int av = av_frame_get_buffer(f, 0);
    if (av < 0) {
        return av;
    }
    for (unsigned plane = 0; plane < 3; plane++) {
        unsigned step = plane == 0 ? 1 : 2;
        for (unsigned y = 0; y < HEIGHT; y += step) {
            uint8_t *row = f->data[plane] + (ptrdiff_t)(y / step) * f->linesize[plane];
            for (unsigned x = 0; x < WIDTH; x += step) {
                row[x / step] = sample_at(x, y, time);
            }
        }
    }
    return 0;
}

static int draw_frames(struct yardstick *y)
{
    for (unsigned i = 0; i < YARDSTICK_FRAMES; i++) {
        y->frames[i] = av_frame_alloc();
        int av = y->frames[i] == NULL ? AVERROR(ENOMEM) : draw(y->frames[i], i);
        if (av < 0) {
            return av;
        }
    }
    return 0;
}

static int open_encoder(struct yardstick *y)
{
    static const char *const options[][2] = {
        {"preset", "veryfast"}, {"tune", "zerolatency"}, {"qp", "28"}, {"sc_threshold", "0"}};
    const AVCodec *codec = avcodec_find_encoder_by_name("libx264");
    if (codec == NULL) {
        return AVERROR_ENCODER_NOT_FOUND;
    }
    AVCodecContext *c = y->encoder = avcodec_alloc_context3(codec);
    if (c == NULL) {
        return AVERROR(ENOMEM);
    }
    c->width = WIDTH;
    c->height = HEIGHT;
    c->pix_fmt = AV_PIX_FMT_YUV420P;
    c->time_base = (AVRational){1, FPS};
    c->gop_size = YARDSTICK_FRAMES;
    c->thread_count = 1;
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        int av = av_opt_set(c->priv_data, options[i][0], options[i][1], 0);
        if (av < 0) {
            return av;
        }
    }
    return avcodec_open2(c, codec, NULL);
}

static int open_decoder(struct yardstick *y)
{
    const AVCodec *codec = avcodec_find_decoder_by_name("h264");
    if (codec == NULL) {
        return AVERROR_DECODER_NOT_FOUND;
    }
    y->decoder = avcodec_alloc_context3(codec);
    y->packet = av_packet_alloc();
    y->decoded = av_frame_alloc();
    if (y->decoder == NULL || y->packet == NULL || y->decoded == NULL) {
        return AVERROR(ENOMEM);
    }
    y->decoder->thread_count = 1;
    return avcodec_open2(y->decoder, codec, NULL);
}

static int prepare(struct yardstick *y)
{
    int av = open_encoder(y);
    if (av < 0) {
        return av;
    }
    av = open_decoder(y);
    return av < 0 ? av : draw_frames(y);
}

int yardstick_new(struct yardstick **ret_yardstick, struct error *err)
{
    av_log_set_level(AV_LOG_QUIET);
    struct yardstick *y = calloc(1, sizeof(*y));
    int av = y == NULL ? AVERROR(ENOMEM) : prepare(y);
    if (av < 0) {
        yardstick_free(y);
        return ffmpeg_failed(err, av, "opening the H.264 codecs");
    }
    *ret_yardstick = y;
    return 0;
}

void yardstick_free(struct yardstick *y)
{
    if (y == NULL) {
        return;
    }
    for (unsigned i = 0; i < YARDSTICK_FRAMES; i++) {
        av_frame_free(&y->frames[i]);
    }
    avcodec_free_context(&y->encoder);
    avcodec_free_context(&y->decoder);
    av_packet_free(&y->packet);
    av_frame_free(&y->decoded);
    free(y);
}

/* Neither codec holds a frame back. */
static int transcode(struct yardstick *y, AVFrame *frame)
{
    frame->pts = y->pts++;
    int av = avcodec_send_frame(y->encoder, frame);
    if (av < 0) {
        return av;
    }
    av = avcodec_receive_packet(y->encoder, y->packet);
    if (av < 0) {
        return av;
    }
    av = avcodec_send_packet(y->decoder, y->packet);
    return av < 0 ? av : avcodec_receive_frame(y->decoder, y->decoded);
}

int yardstick_run(struct yardstick *y, struct error *err)
{
    for (unsigned i = 0; i < YARDSTICK_FRAMES; i++) {
        int av = transcode(y, y->frames[i]);
        if (av < 0) {
            return ffmpeg_failed(err, av, "transcoding");
        }
    }
    return 0;
}
