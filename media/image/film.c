#include "media/image/film.h"

#include <assert.h>
#include <string.h>

int film_add(struct film *film, const AVFrame *f, int delay)
{
    assert(film->frames_max <= FILM_FRAMES_MAX);
    if (film->n == film->frames_max || f->width > film->ratio_max * f->height ||
        f->height > film->ratio_max * f->width) {
        return WEIR_ETOOBIG;
    }
    const AVFrame *first = film->frames[0];
    const struct film_size size = first != NULL ? (struct film_size){first->width, first->height}
                                                : film->scale(f->width, f->height);
    AVFrame *scaled = picture_frame_new(size.width, size.height, AV_PIX_FMT_RGB32);
    if (scaled == NULL || !picture_scale(f, scaled)) {
        av_frame_free(&scaled);
        return WEIR_ENOMEM;
    }
    scaled->pts = film->end;
    film->end += delay < 2 ? 10 : delay; /* as browsers show it */
    film->frames[film->n++] = scaled;
    return 0;
}

static int add_frame(struct film *film, AVCodecContext *c, const AVPacket *packet, int delay)
{
    AVFrame *f = av_frame_alloc();
    bool is_read =
        f != NULL && avcodec_send_packet(c, packet) == 0 && avcodec_receive_frame(c, f) == 0;
    int rc = is_read ? film_add(film, f, delay) : WEIR_EINVAL;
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

int film_decode(struct film *film, const uint8_t *data, size_t n)
{
    const AVCodec *codec = avcodec_find_decoder(picture_kind(data, n));
    AVCodecContext *c = avcodec_alloc_context3(codec);
    AVPacket *file = av_packet_alloc();
    int rc = codec == NULL ? WEIR_EINVAL : WEIR_ENOMEM;
    if (codec != NULL && c != NULL && file != NULL && av_new_packet(file, (int)n) == 0) {
        memcpy(file->data, data, n);
        c->max_pixels = FILM_PIXELS_MAX;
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

int film_encode(const struct film *film, int quality, unsigned step, size_t max, struct bytes *out)
{
    const struct picture_frames frames = {film->frames, film->n, step};
    return picture_encode_webp("libwebp_anim", frames, quality, max, out);
}

void film_close(struct film *film)
{
    for (unsigned i = 0; i < film->n; i++) {
        av_frame_free(&film->frames[i]);
    }
}
