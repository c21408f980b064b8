#include "media/input/sound/alert.h"

#include <libswresample/swresample.h>
#include <stdlib.h>
#include <string.h>

#include "media/image/picture.h"
#include "media/input/file/decoder.h"
#include "media/input/file/formats.h"

#define RATE     44100
#define RATE_MIN 4000 /* of the input */
#define RATE_MAX 384000
#define BIT_RATE 128000
#define CHANNELS 2
/* Encoders add some silence. */
#define SAMPLES_MAX (ALERT_SOUND_SECONDS_MAX * RATE + RATE / 2)
#define EXIT_UNFIT  3

static const AVChannelLayout stereo = AV_CHANNEL_LAYOUT_STEREO;

struct sound {
    int16_t planes[CHANNELS][SAMPLES_MAX];
    int n;
    struct SwrContext *resampler; /* for the input that the next three describe */
    int rate, format, n_channels;
};

/* --- Decoding --- */

static struct file_range read_all(void *file, uint64_t offset)
{
    (void)offset;
    return *(const struct file_range *)file;
}

/* A file that was joined from several can change its format. */
static int prepare_resampler(struct sound *s, const AVFrame *f)
{
    AVChannelLayout layout = f->ch_layout;
    if (f->sample_rate < RATE_MIN || f->sample_rate > RATE_MAX) {
        return WEIR_EINVAL;
    }
    if (f->sample_rate == s->rate && f->format == s->format &&
        layout.nb_channels == s->n_channels) {
        return 0;
    }
    s->rate = f->sample_rate;
    s->format = f->format;
    s->n_channels = layout.nb_channels;
    if (layout.order != AV_CHANNEL_ORDER_NATIVE) {
        av_channel_layout_default(&layout, s->n_channels);
    }
    swr_free(&s->resampler);
    AVChannelLayout to = stereo;
    int av = swr_alloc_set_opts2(&s->resampler, &to, AV_SAMPLE_FMT_S16P, RATE, &layout,
                                 (enum AVSampleFormat)f->format, f->sample_rate, 0, NULL);
    return av == 0 && swr_init(s->resampler) == 0 ? 0 : WEIR_EINVAL;
}

static int append(struct sound *s, const AVFrame *f)
{
    uint8_t *ends[CHANNELS] = {(uint8_t *)(s->planes[0] + s->n), (uint8_t *)(s->planes[1] + s->n)};
    int rc = prepare_resampler(s, f);
    if (rc != 0) {
        return rc;
    }
    const uint8_t **planes = (void *)f->extended_data;
    int n = swr_convert(s->resampler, ends, SAMPLES_MAX - s->n, planes, f->nb_samples);
    if (n < 0) {
        return WEIR_EINVAL;
    }
    s->n += n;
    return s->n == SAMPLES_MAX ? WEIR_ETOOBIG : 0;
}

/* Damaged packets are skipped, as players do. */
static int decode_packets(struct sound *s, struct file_container *c, int stream,
                          AVCodecContext *decoder)
{
    AVFrame *frame = av_frame_alloc();
    int rc = frame != NULL ? 0 : WEIR_ENOMEM;
    while (rc == 0 && (rc = file_container_next(c)) == 1) {
        rc = 0;
        if (c->packet->stream_index != stream || c->packet->size == 0 ||
            avcodec_send_packet(decoder, c->packet) != 0) {
            continue;
        }
        while (rc == 0 && avcodec_receive_frame(decoder, frame) == 0) {
            rc = append(s, frame);
        }
    }
    av_frame_free(&frame);
    return rc == 0 && s->n == 0 ? WEIR_EINVAL : rc;
}

static int decode_first_audio(struct sound *s, struct file_container *c)
{
    const AVStream *audio = NULL;
    AVCodecContext *decoder = NULL;
    struct error err = {0};
    for (unsigned i = 0; i < c->format->nb_streams && audio == NULL; i++) {
        if (c->format->streams[i]->codecpar->codec_type == AVMEDIA_TYPE_AUDIO) {
            audio = c->format->streams[i];
        }
    }
    if (audio == NULL || !file_container_is(c, "mp3,ogg,wav")) {
        return WEIR_EINVAL;
    }
    int rc = file_codec_open(audio, &decoder, &err);
    if (rc == 0) {
        rc = decode_packets(s, c, audio->index, decoder);
    }
    avcodec_free_context(&decoder);
    return rc;
}

static int decode(struct sound *s, const uint8_t *data, size_t n)
{
    struct file_range file = {0, data, n};
    const struct file_source source = {n, &file, read_all};
    struct file_container container;
    struct error err = {0};
    int rc = file_container_open(&container, &source, NULL, &err);
    if (rc == 0) {
        rc = decode_first_audio(s, &container);
    }
    file_container_close(&container);
    swr_free(&s->resampler);
    return rc;
}

/* --- Encoding --- */

/* NULL: FFmpeg lacks it, or there is no memory. */
static AVCodecContext *open_encoder(void)
{
    const AVCodec *codec = avcodec_find_encoder_by_name("libmp3lame");
    AVCodecContext *c = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (c == NULL) {
        return NULL;
    }
    c->sample_rate = RATE;
    c->sample_fmt = AV_SAMPLE_FMT_S16P;
    c->ch_layout = stereo;
    c->bit_rate = BIT_RATE;
    c->time_base = (AVRational){1, RATE};
    if (avcodec_open2(c, codec, NULL) != 0) {
        avcodec_free_context(&c);
    }
    return c;
}

/* Sends the frame that begins at this sample, or the end. */
static bool send_frame(AVCodecContext *c, const struct sound *s, int at)
{
    if (at >= s->n) {
        return avcodec_send_frame(c, NULL) == 0;
    }
    AVFrame *f = av_frame_alloc();
    if (f == NULL) {
        return false;
    }
    f->format = c->sample_fmt;
    f->ch_layout = stereo;
    f->nb_samples = FFMIN(c->frame_size, s->n - at);
    f->pts = at;
    bool is_sent = av_frame_get_buffer(f, 0) == 0;
    for (unsigned i = 0; is_sent && i < CHANNELS; i++) {
        memcpy(f->data[i], s->planes[i] + at, (size_t)f->nb_samples * sizeof(int16_t));
    }
    is_sent = is_sent && avcodec_send_frame(c, f) == 0;
    av_frame_free(&f);
    return is_sent;
}

/* An MP3 file is only a sequence of packets. */
static int encode(const struct sound *s, struct bytes *out)
{
    AVCodecContext *c = open_encoder();
    AVPacket *packet = av_packet_alloc();
    bool is_good = c != NULL && packet != NULL;
    for (int at = 0; is_good && at < s->n + c->frame_size; at += c->frame_size) {
        is_good = send_frame(c, s, at);
        while (is_good && avcodec_receive_packet(c, packet) == 0) {
            bytes_put(out, packet->data, (size_t)packet->size);
        }
    }
    av_packet_free(&packet);
    avcodec_free_context(&c);
    return is_good ? bytes_error(out) : WEIR_ENOMEM;
}

int alert_sound_convert(const uint8_t *data, size_t n, struct bytes *out)
{
    struct sound *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = decode(s, data, n);
    if (rc == 0) {
        rc = encode(s, out);
    }
    free(s);
    return rc;
}

int alert_sound_main(unsigned long memory_bytes)
{
    struct error err = {0};
    if (input_libraries_load(&err) != 0) {
        return EXIT_UNFIT;
    }
    return media_picture_main(memory_bytes, alert_sound_convert);
}
