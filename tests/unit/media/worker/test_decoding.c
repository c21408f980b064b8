/* What the pipeline leaves out for its rungs. x264 makes the sources. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <libavutil/opt.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "media/codec/h264.h"
#include "media/image/picture_frame.h"
#include "media/worker/pipeline.h"
#include "media/worker/scaler.h"

#define WIDTH        256
#define HEIGHT       144
#define FRAMES       200
#define GOP          60
#define TICKS_PER_MS (CMAF_VIDEO_HZ / 1000)
#define OUTPUT_MAX   (4u << 20)
#define PYRAMID      "keyint=60:bframes=3:b-adapt=0"

/* --- Sources --- */

struct recipe {
    const char *params; /* of x264 */
    int64_t frame_us;
    bool has_gaps, has_captions;
};

static struct source {
    struct codec_video config;
    struct wire_video frames[FRAMES];
    struct bytes samples[FRAMES];
    unsigned n;
} source;

/* Squares of random brightness, moved left by `shift`. */
static AVFrame *scene(unsigned shift)
{
    AVFrame *f = picture_frame_new(WIDTH, HEIGHT, AV_PIX_FMT_YUV420P);
    assert_non_null(f);
    memset(f->buf[0]->data, 128, f->buf[0]->size);
    for (unsigned y = 0; y < HEIGHT; y++) {
        uint8_t *line = f->data[0] + (ptrdiff_t)y * f->linesize[0];
        for (unsigned x = 0; x < WIDTH; x++) {
            uint32_t square = (x + shift) / 7 * 31 + (y + shift / 2) / 7;
            line[x] = (uint8_t)(60 + (square * square * 2654435761U >> 26) + (x + shift * y) % 5);
        }
    }
    return f;
}

static void add_caption(AVFrame *f, unsigned i)
{
    const uint8_t triplet[] = {0xfc, (uint8_t)('A' + i % 26), 'a'};
    const AVFrameSideData *side = av_frame_new_side_data(f, AV_FRAME_DATA_A53_CC, sizeof(triplet));
    assert_non_null(side);
    memcpy(side->data, triplet, sizeof(triplet));
}

static void take_packets(AVCodecContext *x264)
{
    AVPacket *packet = av_packet_alloc();
    while (avcodec_receive_packet(x264, packet) == 0) {
        struct h264_unit unit;
        struct bytes record, *sample = &source.samples[source.n];
        bytes_init(sample, OUTPUT_MAX);
        h264_put_unit(sample, packet->data, (size_t)packet->size, 4, &unit);
        bytes_init(&record, CODEC_VIDEO_CONFIG_MAX);
        if (source.n == 0) {
            assert_true(h264_put_config(&record, &unit));
            assert_int_equal(codec_video_parse(record.data, record.len, &source.config, NULL), 0);
        }
        bytes_close(&record);
        source.frames[source.n++] = (struct wire_video){
            packet->dts * TICKS_PER_MS, (int32_t)(packet->pts - packet->dts) * TICKS_PER_MS,
            (packet->flags & AV_PKT_FLAG_KEY) != 0, sample->data, sample->len};
        av_packet_unref(packet);
    }
    av_packet_free(&packet);
}

static int free_source(void **state)
{
    (void)state;
    for (unsigned i = 0; i < source.n; i++) {
        bytes_close(&source.samples[i]);
    }
    source.n = 0;
    return 0;
}

/* Times are rounded to ms, as in RTMP. */
static void make_source(struct recipe recipe)
{
    const AVCodec *codec = avcodec_find_encoder_by_name("libx264");
    AVCodecContext *x264 = avcodec_alloc_context3(codec);
    free_source(NULL);
    av_log_set_level(AV_LOG_QUIET);
    x264->width = WIDTH;
    x264->height = HEIGHT;
    x264->pix_fmt = AV_PIX_FMT_YUV420P;
    x264->time_base = (AVRational){1, 1000};
    x264->framerate = (AVRational){60, 1};
    x264->thread_count = 1;
    assert_int_equal(av_opt_set(x264->priv_data, "preset", "veryfast", 0), 0);
    assert_int_equal(av_opt_set(x264->priv_data, "qp", "32", 0), 0);
    assert_int_equal(av_opt_set(x264->priv_data, "x264-params", recipe.params, 0), 0);
    assert_int_equal(avcodec_open2(x264, codec, NULL), 0);
    int64_t now_us = 1000000;
    for (unsigned i = 0; i < FRAMES; i++) {
        AVFrame *f = scene(i);
        f->pts = (now_us + 500) / 1000;
        now_us += recipe.frame_us + (recipe.has_gaps ? i * i % 7 / 3 * (i % 23) * 3000 : 0);
        if (recipe.has_captions && i % 5 < 2) {
            add_caption(f, i);
        }
        assert_int_equal(avcodec_send_frame(x264, f), 0);
        av_frame_free(&f);
        take_packets(x264);
    }
    assert_int_equal(avcodec_send_frame(x264, NULL), 0);
    take_packets(x264);
    avcodec_free_context(&x264);
    assert_int_equal(source.n, FRAMES);
}

/* --- Rungs --- */

static unsigned n_decoded, n_deblocked, n_halved;

int __real_avcodec_send_packet(AVCodecContext *c, const AVPacket *packet);
int __wrap_avcodec_send_packet(AVCodecContext *c, const AVPacket *packet);
int __wrap_avcodec_send_packet(AVCodecContext *c, const AVPacket *packet)
{
    if (packet != NULL && packet->pts != AV_NOPTS_VALUE) {
        n_decoded++;
        n_deblocked += c->skip_loop_filter == AVDISCARD_DEFAULT;
    }
    return __real_avcodec_send_packet(c, packet);
}

void __real_halve(const AVFrame *from, AVFrame *to);
void __wrap_halve(const AVFrame *from, AVFrame *to);
void __wrap_halve(const AVFrame *from, AVFrame *to)
{
    n_halved++;
    __real_halve(from, to);
}

/* A rung with its own output. */
struct quality {
    struct outlet outlet;
    struct sink sink;
    struct rung rung;
    int64_t encoded[FRAMES]; /* the time of its newest picture after each frame of the source */
};

static struct quality *quality_new(const char *name)
{
    struct quality *q = calloc(1, sizeof(*q));
    const struct rendition what = rendition_of(name);
    assert_non_null(q);
    outlet_init(&q->outlet, memfd_create("output", 0));
    sink_init(&q->sink, &q->outlet, 1);
    rung_init(&q->rung, &what, &source.config, &q->sink);
    return q;
}

static void quality_free(struct quality *q)
{
    rung_close(&q->rung);
    sink_close(&q->sink);
    close(q->outlet.fd);
    outlet_close(&q->outlet);
    free(q);
}

static bool has_same_bytes(const struct quality *a, const struct quality *b)
{
    static uint8_t of_a[OUTPUT_MAX], of_b[OUTPUT_MAX];
    const ssize_t len = pread(a->outlet.fd, of_a, OUTPUT_MAX, 0);
    assert_in_range(len, 1000, OUTPUT_MAX - 1);
    return pread(b->outlet.fd, of_b, OUTPUT_MAX, 0) == len && memcmp(of_a, of_b, (size_t)len) == 0;
}

/* The second pipeline has a rung that catches up, until it is merged. */
struct run {
    struct pipeline pipelines[2];
    unsigned n_pipelines;
    bool has_announced;
};

static void handle(struct run *r, struct item item)
{
    for (unsigned i = 0; i < r->n_pipelines; i++) {
        assert_int_equal(pipeline_handle(&r->pipelines[i], &item, 0, NULL), 0);
    }
}

static int on_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                     uint64_t first_msn, bool again)
{
    (void)data, (void)video, (void)audio, (void)first_msn, (void)again;
    return 0;
}

static int on_part(void *data, const struct packager_part *part)
{
    struct run *r = data;
    struct follower_part copy = {.part = *part, .announces = !r->has_announced};
    r->has_announced = true;
    handle(r, (struct item){.type = ITEM_PART, .owned = &copy});
    return 0;
}

struct setup {
    struct quality *first, *second; /* the second may be NULL */
    unsigned merged_after;          /* frames for which the second has its own decoder */
    unsigned threads;               /* of the first one's decoder */
    bool decodes_exactly, is_cheap;
};

static int observe(void *data, const AVFrame *picture, struct error *err)
{
    (void)data, (void)picture, (void)err;
    return 0;
}

static void run_frames(struct run *r, struct packager *packager, const struct setup *s)
{
    for (unsigned i = 0; i < FRAMES; i++) {
        if (r->n_pipelines == 2 && i == s->merged_after) {
            pipeline_merge(&r->pipelines[0], &r->pipelines[1]);
            pipeline_close(&r->pipelines[--r->n_pipelines]);
        }
        assert_int_equal(packager_video(packager, &source.frames[i], NULL), 0);
        handle(r, (struct item){.type = ITEM_VIDEO, .video = source.frames[i]});
        s->first->encoded[i] = s->first->rung.encoded;
    }
}

/* Returns the number of decoded frames. */
static unsigned run(struct setup s)
{
    const struct packager_options options = {.part_ticks = 44820, .segment_ticks = CMAF_VIDEO_HZ};
    struct run r = {.n_pipelines = s.second != NULL ? 2 : 1};
    struct quality *const qualities[] = {s.first, s.second};
    struct packager *packager = NULL;
    for (unsigned i = 0; i < r.n_pipelines; i++) {
        pipeline_init(&r.pipelines[i], 0);
        pipeline_add(&r.pipelines[i], &qualities[i]->rung, false);
        r.pipelines[i].overload.is_cheap = s.is_cheap;
    }
    r.pipelines[0].observer = s.decodes_exactly ? observe : NULL;
    r.pipelines[0].decoder_threads = MAX(s.threads, 1);
    n_decoded = n_deblocked = n_halved = 0;
    const struct packager_events events = {&r, on_config, on_part};
    assert_int_equal(packager_new(&options, &events, &packager), 0);
    assert_int_equal(
        packager_video_config(packager, source.config.config, source.config.config_len, NULL), 0);
    packager_set_target(packager, 1000);
    run_frames(&r, packager, &s);
    assert_int_equal(packager_finish(packager, NULL), 0);
    handle(&r, (struct item){.type = ITEM_FINISH});
    packager_free(packager);
    pipeline_close(&r.pipelines[0]);
    return n_decoded;
}

/* --- Skipped frames --- */

/* Asserts that a rung at the source's size gets the same frames at the same moments, and makes the
 * same bytes, as from a decoder that leaves nothing out. */
static unsigned count_skipped(struct recipe recipe)
{
    make_source(recipe);
    struct quality *exact = quality_new("144p"), *q = quality_new("144p");
    assert_int_equal(run((struct setup){.first = exact, .decodes_exactly = true}), FRAMES);
    const unsigned skipped = FRAMES - run((struct setup){.first = q});
    assert_memory_equal(q->encoded, exact->encoded, sizeof(q->encoded));
    assert_true(has_same_bytes(q, exact));
    quality_free(exact);
    quality_free(q);
    return skipped;
}

static void skipping__changes_neither_bytes_nor_latency(void **state)
{
    static const char *const structures[] = {
        PYRAMID,
        "keyint=60:bframes=1:b-adapt=0",
        "keyint=60:bframes=2:b-adapt=0",
        "keyint=60:bframes=2:b-adapt=0:b-pyramid=none",
        "keyint=45:bframes=7:b-adapt=0:slices=3:aud=1",
        "keyint=60:bframes=3:b-adapt=0:open-gop=1",
        "keyint=infinite:scenecut=0:bframes=3:b-adapt=0", /* segments begin between keyframes */
    };
    (void)state;
    for (size_t i = 0; i < sizeof(structures) / sizeof(structures[0]); i++) {
        assert_in_range(count_skipped((struct recipe){.params = structures[i], .frame_us = 16667}),
                        FRAMES / 10, FRAMES / 2);
    }
}

static void skipping__follows_any_frame_rate(void **state)
{
    (void)state;
    assert_true(count_skipped((struct recipe){.params = PYRAMID, .frame_us = 16683}) > FRAMES / 3);
    assert_true(count_skipped((struct recipe){.params = PYRAMID, .frame_us = 20000}) > FRAMES / 3);
    assert_true(count_skipped((struct recipe){.params = PYRAMID, .frame_us = 8333}) > FRAMES / 3);
    assert_true(count_skipped((struct recipe){PYRAMID, 16667, .has_gaps = true}) > 0);
    assert_int_equal(count_skipped((struct recipe){.params = PYRAMID, .frame_us = 33333}), 0);
}

static void skipping__keeps_captions(void **state)
{
    (void)state;
    assert_in_range(count_skipped((struct recipe){PYRAMID, 16667, .has_captions = true}),
                    FRAMES / 10, FRAMES / 3);
}

static void skipping__spares_references_and_fields(void **state)
{
    (void)state;
    assert_int_equal(count_skipped((struct recipe){.params = "bframes=0", .frame_us = 16667}), 0);
    assert_int_equal(count_skipped((struct recipe){.params = PYRAMID ":tff=1", .frame_us = 16667}),
                     0);
}

static void skipping__works_with_several_threads(void **state)
{
    (void)state;
    make_source((struct recipe){.params = PYRAMID, .frame_us = 16667});
    struct quality *exact = quality_new("144p"), *q = quality_new("144p");
    run((struct setup){.first = exact, .decodes_exactly = true});
    assert_true(run((struct setup){.first = q, .threads = 3}) < FRAMES * 2 / 3);
    assert_true(has_same_bytes(q, exact));
    quality_free(exact);
    quality_free(q);
}

/* --- Deblocking --- */

static unsigned count_deblocked(const char *name, bool is_cheap)
{
    struct quality *q = quality_new(name);
    run((struct setup){.first = q, .is_cheap = is_cheap});
    quality_free(q);
    return n_deblocked;
}

static void deblocking_and_halving__follow_the_size_and_the_preset(void **state)
{
    (void)state;
    make_source((struct recipe){.params = PYRAMID ":scenecut=0", .frame_us = 33333});
    assert_int_equal(count_deblocked("144p", true), FRAMES);
    assert_in_range(count_deblocked("96p", true), FRAMES / 4, FRAMES / 3);
    assert_in_range(count_deblocked("48p", false), FRAMES / 4, FRAMES / 3);
    assert_int_equal(n_halved, 0);
    assert_int_equal(count_deblocked("48p", true), FRAMES / GOP + 1);
    assert_int_equal(n_halved, FRAMES);
    (void)count_deblocked("72p", false);
    assert_int_equal(n_halved, 0);
    (void)count_deblocked("72p", true);
    assert_int_equal(n_halved, FRAMES);
}

static void rung_for_a_file__gets_exact_frames(void **state)
{
    (void)state;
    make_source((struct recipe){.params = PYRAMID, .frame_us = 16667});
    struct quality *q = quality_new("48p");
    rung_use_file_profile(&q->rung, CMAF_VIDEO_HZ / 60);
    assert_true(rung_needs(&q->rung, &(struct delayed_frames){0}, q->rung.encoded + 1));
    assert_int_equal(rung_deblocking(&q->rung), DEBLOCK_ALL);
    quality_free(q);
}

/* --- Halving --- */

static uint8_t *sample_at(const AVFrame *f, int plane, int x, int y)
{
    return f->data[plane] + (ptrdiff_t)y * f->linesize[plane] + x;
}

/* Each plane is a slope with the same ends at any size. */
static int slope(const AVFrame *f, int plane, int x, int y)
{
    const int width = plane == 0 ? f->width : f->width / 2;
    const int height = plane == 0 ? f->height : f->height / 2;
    return 30 + 10 * plane + 50 * (2 * x + 1) / width + 30 * (2 * y + 1) / height;
}

static void halving__keeps_positions_and_removes_fine_stripes(void **state)
{
    /* Halved once, twice, once because of an odd quarter, and never. */
    static const int sizes[][2] = {{200, 120}, {408, 232}, {404, 228}, {202, 122}};
    struct scaler scaler = {.is_cheap = true};
    AVFrame *to = picture_frame_new(64, 36, AV_PIX_FMT_YUV420P);
    (void)state;
    n_halved = 0;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        AVFrame *from = picture_frame_new(sizes[i][0], sizes[i][1], AV_PIX_FMT_YUV420P);
        for (int plane = 0; plane < 3; plane++) {
            const int width = from->width >> (plane > 0), height = from->height >> (plane > 0);
            for (int n = 0; n < width * height; n++) {
                const int x = n % width, y = n / width, stripes = 10 * (x % 2) + 10 * (y % 2) - 10;
                *sample_at(from, plane, x, y) = (uint8_t)(slope(from, plane, x, y) + stripes);
            }
        }
        assert_true(scaler_run(&scaler, from, to) >= 0);
        for (int plane = 0; plane < 3; plane++) {
            const int width = to->width >> (plane > 0), height = to->height >> (plane > 0);
            for (int n = 0; n < width * height; n++) {
                const int x = n % width, y = n / width;
                assert_in_range(abs(*sample_at(to, plane, x, y) - slope(to, plane, x, y)), 0, 3);
            }
        }
        av_frame_free(&from);
    }
    assert_int_equal(n_halved, 1 + 2 + 1);
    scaler_close(&scaler);
    av_frame_free(&to);
}

/* --- Rungs that join --- */

static void rung_that_joins__gets_exact_frames_at_once(void **state)
{
    (void)state;
    make_source((struct recipe){.params = PYRAMID, .frame_us = 16667});
    struct quality *exact = quality_new("144p60"), *alone = quality_new("48p");
    assert_int_equal(run((struct setup){.first = exact, .is_cheap = true}), FRAMES);
    run((struct setup){.first = alone, .is_cheap = true});
    for (unsigned frames = GOP + 20; frames < GOP + 24; frames++) {
        struct quality *small = quality_new("48p"), *large = quality_new("144p60");
        run((struct setup){small, large, .merged_after = frames, .is_cheap = true});
        assert_true(has_same_bytes(large, exact));
        assert_memory_equal(small->encoded, alone->encoded, sizeof(small->encoded));
        quality_free(small);
        quality_free(large);
    }
    quality_free(exact);
    quality_free(alone);
}

static void small_rung_that_joins__does_not_change_a_large_one(void **state)
{
    (void)state;
    make_source((struct recipe){.params = PYRAMID, .frame_us = 16667});
    struct quality *exact = quality_new("144p60");
    run((struct setup){.first = exact, .is_cheap = true});
    for (unsigned frames = GOP + 20; frames < GOP + 24; frames++) {
        struct quality *small = quality_new("48p"), *large = quality_new("144p60");
        run((struct setup){large, small, .merged_after = frames, .is_cheap = true});
        assert_true(has_same_bytes(large, exact));
        quality_free(small);
        quality_free(large);
    }
    quality_free(exact);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(skipping__changes_neither_bytes_nor_latency),
        cmocka_unit_test(skipping__follows_any_frame_rate),
        cmocka_unit_test(skipping__keeps_captions),
        cmocka_unit_test(skipping__spares_references_and_fields),
        cmocka_unit_test(skipping__works_with_several_threads),
        cmocka_unit_test(deblocking_and_halving__follow_the_size_and_the_preset),
        cmocka_unit_test(rung_for_a_file__gets_exact_frames),
        cmocka_unit_test(halving__keeps_positions_and_removes_fine_stripes),
        cmocka_unit_test(rung_that_joins__gets_exact_frames_at_once),
        cmocka_unit_test(small_rung_that_joins__does_not_change_a_large_one),
    };
    return cmocka_run_group_tests(tests, NULL, free_source);
}
