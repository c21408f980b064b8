#include "media/image/emote.h"

#include <string.h>

#include "base/error.h"
#include "media/image/picture_frame.h"

#define PIXELS_MAX (4096 * 4096)
#define FRAMES_MAX 200
#define RATIO_MAX  4
#define HEIGHT     56 /* twice that of a line */

struct film {
    AVFrame *frames[FRAMES_MAX]; /* scaled; times in hundredths of a second */
    unsigned n;
    int64_t end;
};

static int add_frame(struct film *film, AVCodecContext *c, const AVPacket *packet, int delay)
{
    AVFrame *f = av_frame_alloc();
    int rc = f == NULL ? AVERROR(ENOMEM) : avcodec_send_packet(c, packet);
    rc = rc == 0 ? avcodec_receive_frame(c, f) : rc;
    if (rc != 0) {
        rc = WEIR_EINVAL;
    } else if (film->n == FRAMES_MAX || f->width > RATIO_MAX * f->height ||
               f->height > RATIO_MAX * f->width) {
        rc = WEIR_ETOOBIG;
    } else {
        int width = film->n > 0 ? film->frames[0]->width : f->width * HEIGHT / f->height;
        AVFrame *scaled = film->frames[film->n++] =
            picture_frame_new(width, HEIGHT, AV_PIX_FMT_RGB32);
        rc = scaled != NULL && picture_scale(f, scaled) ? 0 : WEIR_ENOMEM;
        if (rc == 0) {
            scaled->pts = film->end;
            film->end += delay < 2 ? 10 : delay; /* as browsers show it */
        }
    }
    av_frame_free(&f);
    return rc;
}

static void skip_palette(struct cursor *in, uint8_t flags)
{
    (void)cursor_take(in, (flags & 0x80) != 0 ? 6u << (flags & 7) : 0);
}

/* Moves behind the next image (GIF89a, sections 20 to 23). Returns its delay; -1: there is none. */
static int skip_gif_frame(struct cursor *in)
{
    int delay = 0;
    for (uint8_t block; (block = cursor_u8(in)) == '!' || block == ',';) {
        if (block == ',') {
            (void)cursor_take(in, 8);
            skip_palette(in, cursor_u8(in));
        }
        bool control = cursor_u8(in) == 0xf9 && block == '!';
        for (uint8_t n; (n = cursor_u8(in)) > 0;) {
            const uint8_t *data = cursor_take(in, n);
            delay = control && data != NULL && n == 4 ? load_le16(data + 1) : delay;
        }
        if (block == ',') {
            return cursor_ok(in) ? delay : -1;
        }
    }
    return -1;
}

/* The parser of libavcodec 59 does not find frames with a palette of their own. */
static int add_gif_frames(struct film *film, AVCodecContext *c, AVPacket *file)
{
    struct cursor in;
    uint8_t *start = file->data;
    int rc = 0;
    cursor_init(&in, start, (size_t)file->size);
    (void)cursor_take(&in, 13);
    skip_palette(&in, start[10]);
    for (int delay; rc == 0 && (delay = skip_gif_frame(&in)) >= 0; file->data += file->size) {
        file->size = (int)(start + in.pos - file->data);
        rc = add_frame(film, c, file, delay);
    }
    return rc;
}

static int decode(const uint8_t *data, size_t n, struct film *film)
{
    const AVCodec *codec = avcodec_find_decoder(picture_kind(data, n));
    AVCodecContext *c = avcodec_alloc_context3(codec);
    AVPacket *file = av_packet_alloc();
    int rc = codec == NULL ? WEIR_EINVAL : WEIR_ENOMEM;
    if (codec != NULL && c != NULL && file != NULL && av_new_packet(file, (int)n) == 0) {
        memcpy(file->data, data, n);
        c->max_pixels = PIXELS_MAX;
        c->thread_count = 1;
        if (avcodec_open2(c, codec, NULL) == 0) {
            rc = codec->id == AV_CODEC_ID_GIF ? add_gif_frames(film, c, file)
                                              : add_frame(film, c, file, 0);
        }
    }
    av_packet_free(&file);
    avcodec_free_context(&c);
    return rc == 0 && film->n == 0 ? WEIR_EINVAL : rc;
}

/* Uses every step-th frame. */
static int encode(const struct film *film, int quality, unsigned step, struct bytes *out)
{
    const struct picture_frames frames = {film->frames, film->n, step};
    return picture_encode_webp("libwebp_anim", frames, quality, EMOTE_RESULT_MAX, out);
}

int emote_convert(const uint8_t *data, size_t n, struct bytes *out)
{
    struct film film = {0};
    int rc = decode(data, n, &film);
    if (rc == 0) {
        rc = encode(&film, 90, 1, out);
        for (unsigned step = 1; rc == WEIR_ETOOBIG && step <= 8; step *= 2) {
            rc = encode(&film, 50, step, out);
        }
    }
    for (unsigned i = 0; i < film.n; i++) {
        av_frame_free(&film.frames[i]);
    }
    return rc;
}
