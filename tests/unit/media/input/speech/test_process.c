/* `weir utterances` without its sandbox: encoded audio goes in, and pieces come out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <libavcodec/avcodec.h>
#include <libavutil/opt.h>

#include "../../media_golden.h"
#include "media/input/speech/process.h"
#include "media/package/cmaf.h"
#include "sounds.h"

#define LENGTH_MS 4000
#define OFFSET_MS 60000

static const struct signal sentence = {.voice = 0.2, .spoken = {{1000, 2950}}};

struct format {
    enum AVCodecID codec;
    int rate, channels;
};
static const struct format stereo = {AV_CODEC_ID_AAC, 44100, 2};

struct film {
    struct bytes init, segment;
};

static AVCodecContext *open_encoder(struct format format)
{
    const AVCodec *codec =
        avcodec_find_encoder_by_name(format.codec == AV_CODEC_ID_AAC ? "aac" : "opus");
    AVCodecContext *e = avcodec_alloc_context3(codec);
    assert_non_null(e);
    e->sample_rate = format.rate;
    e->sample_fmt = AV_SAMPLE_FMT_FLTP;
    e->bit_rate = 64000;
    e->flags = AV_CODEC_FLAG_GLOBAL_HEADER;
    e->strict_std_compliance = FF_COMPLIANCE_EXPERIMENTAL;
    av_channel_layout_default(&e->ch_layout, format.channels);
    (void)av_opt_set(e->priv_data, "aac_coder", "fast", 0);
    assert_int_equal(avcodec_open2(e, codec, NULL), 0);
    return e;
}

/* With more than two channels, only the centre has the voice. */
static void send_frame(AVCodecContext *e, int64_t first)
{
    AVFrame *frame = av_frame_alloc();
    assert_non_null(frame);
    frame->nb_samples = e->frame_size;
    frame->format = e->sample_fmt;
    frame->pts = first;
    assert_int_equal(av_channel_layout_copy(&frame->ch_layout, &e->ch_layout), 0);
    assert_int_equal(av_frame_get_buffer(frame, 0), 0);
    const int channels = e->ch_layout.nb_channels;
    for (int c = 0; c < channels; c++) {
        const bool has_voice = channels <= 2 || c == 2;
        float *samples = (float *)(void *)frame->data[c];
        for (int i = 0; i < e->frame_size; i++) {
            samples[i] = has_voice ? (float)signal_sample(&sentence, first + i, e->sample_rate) : 0;
        }
    }
    assert_int_equal(avcodec_send_frame(e, frame), 0);
    av_frame_free(&frame);
}

/* Each fragment has one frame of audio, and a picture that no decoder would take. */
static struct film make_film(struct format format, struct stretch damaged)
{
    AVCodecContext *e = open_encoder(format);
    AVPacket *packet = av_packet_alloc();
    struct codec_audio audio;
    struct film film;
    assert_non_null(packet);
    bytes_init(&film.init, INPUT_WIRE_MAX);
    bytes_init(&film.segment, INPUT_WIRE_MAX);
    assert_int_equal(codec_audio_parse(e->extradata, (size_t)e->extradata_size, &audio, NULL), 0);
    cmaf_put_init(&film.init, NULL, &audio);
    int64_t dts = 0;
    /* An encoder holds some frames back. */
    for (int64_t at = 0; dts * 1000 / format.rate < LENGTH_MS; at += e->frame_size) {
        send_frame(e, at);
        while (avcodec_receive_packet(e, packet) == 0) {
            const int64_t ms = dts * 1000 / format.rate;
            if (ms >= damaged.from_ms && ms < damaged.to_ms) {
                memset(packet->data, 0xbb, (size_t)packet->size);
            }
            const struct cmaf_sample picture = {.duration = 1, .size = 4};
            const struct cmaf_sample sound = {.duration = (uint32_t)packet->duration,
                                              .size = (uint32_t)packet->size};
            cmaf_put_fragment(
                &film.segment, 1,
                &(struct cmaf_run){ms * 90, &picture, 1, (const uint8_t *)"none", .len = 4},
                &(struct cmaf_run){dts, &sound, 1, packet->data, .len = sound.size});
            dts += packet->duration;
            av_packet_unref(packet);
        }
    }
    av_packet_free(&packet);
    avcodec_free_context(&e);
    return film;
}

static void close_film(struct film *film)
{
    bytes_close(&film->init);
    bytes_close(&film->segment);
}

static void take(struct speech_process *p, struct speech_message m)
{
    assert_int_equal(speech_process_take(p, &m), 0);
}

static void start(struct speech_process *p)
{
    speech_process_init(p);
    take(p, (struct speech_message){SPEECH_WIRE_START, .number = SPLIT_RECORDING});
}

/* In two parts. */
static void play(struct speech_process *p, const struct film *film, int64_t offset_ms)
{
    const size_t half = film->segment.len / 2;
    take(p, (struct speech_message){SPEECH_WIRE_INIT, 0, 0, film->init.data, film->init.len});
    take(p,
         (struct speech_message){SPEECH_WIRE_MEDIA, 0, offset_ms * 1000, film->segment.data, half});
    take(p, (struct speech_message){SPEECH_WIRE_MEDIA, 1, offset_ms * 1000,
                                    film->segment.data + half, film->segment.len - half});
}

/* Closes the process. There must be one piece, and it must have the sentence. */
static void expect_sentence(struct speech_process *p)
{
    struct input_message message;
    struct speech_message m = {0};
    unsigned n_pieces = 0;
    take(p, (struct speech_message){.type = SPEECH_WIRE_BREAK});
    for (size_t at = 0; at < p->out.len; at += INPUT_HEADER_SIZE + message.len) {
        assert_int_equal(input_wire_decode(p->out.data + at, p->out.len - at, &message), 1);
        assert_true(speech_wire_get(&message, &m));
        if (m.type == SPEECH_WIRE_PIECE) {
            n_pieces++;
            assert_in_range(m.time - OFFSET_MS, 740, 900);
            assert_in_range(m.time - OFFSET_MS + (int64_t)(m.len / 32), 3050, 3280);
        }
    }
    assert_int_equal(n_pieces, 1);
    assert_int_equal(m.type, SPEECH_WIRE_DONE);
    assert_in_range(m.time - OFFSET_MS, LENGTH_MS - 250, LENGTH_MS + 400);
    speech_process_close(p);
}

static void formats__give_the_same_piece(void **state)
{
    (void)state;
    static const struct format formats[] = {{AV_CODEC_ID_AAC, 44100, 2},
                                            {AV_CODEC_ID_AAC, 22050, 1},
                                            {AV_CODEC_ID_AAC, 48000, 6},
                                            {AV_CODEC_ID_OPUS, 48000, 1}};
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        struct speech_process p;
        struct film film = make_film(formats[i], (struct stretch){0});
        start(&p);
        play(&p, &film, OFFSET_MS);
        expect_sentence(&p);
        close_film(&film);
    }
}

static void damage__is_skipped_and_shifts_nothing(void **state)
{
    (void)state;
    struct speech_process p;
    struct film film = make_film(stereo, (struct stretch){1500, 2000});
    const struct film no_init = {.init = film.segment, .segment = film.segment};
    const struct film no_media = {.init = film.init, .segment = film.init};
    struct film truncated = film;
    truncated.segment.len = 100;
    start(&p);
    play(&p, &no_init, 0);
    play(&p, &no_media, 0);
    play(&p, &truncated, 0);
    play(&p, &film, OFFSET_MS);
    expect_sentence(&p);
    close_film(&film);
}

static void wrong_messages__end_the_process(void **state)
{
    (void)state;
    static const struct speech_message early = {.type = SPEECH_WIRE_BREAK};
    static const struct speech_message no_mode = {SPEECH_WIRE_START, .number = SPLIT_MODES};
    static const struct speech_message again = {SPEECH_WIRE_START, .number = SPLIT_LIVE};
    struct speech_process p;
    speech_process_init(&p);
    assert_int_equal(speech_process_take(&p, &early), WEIR_EPROTO);
    assert_int_equal(speech_process_take(&p, &no_mode), WEIR_EPROTO);
    take(&p, again);
    assert_int_equal(speech_process_take(&p, &again), WEIR_EPROTO);
    speech_process_close(&p);
}

static void messages__match_their_golden_file(void **state)
{
    (void)state;
    static const struct speech_message messages[] = {
        {SPEECH_WIRE_START, SPLIT_LIVE, .time = 1000}, {SPEECH_WIRE_INIT, 0, 0, "moov", 4},
        {SPEECH_WIRE_MEDIA, 1, -1000000, "moof", 4},   {.type = SPEECH_WIRE_BREAK},
        {SPEECH_WIRE_PIECE, 0, 1200, "\1\0\2\0", 4},   {SPEECH_WIRE_DONE, .time = 3000},
    };
    struct bytes out, golden = golden_read("speech_wire_v1.bin");
    bytes_init(&out, INPUT_WIRE_MAX);
    for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++) {
        speech_wire_put(&out, &messages[i]);
    }
    assert_int_equal(out.len, golden.len);
    assert_memory_equal(out.data, golden.data, golden.len);
    bytes_close(&golden);
    bytes_close(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(formats__give_the_same_piece),
        cmocka_unit_test(damage__is_skipped_and_shifts_nothing),
        cmocka_unit_test(wrong_messages__end_the_process),
        cmocka_unit_test(messages__match_their_golden_file),
    };
    av_log_set_level(AV_LOG_QUIET);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
