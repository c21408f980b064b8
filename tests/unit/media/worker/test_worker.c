/* The worker as its own process, in its sandbox, fed with a recording of ffmpeg. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "../media_golden.h"
#include "base/process.h"
#include "media/package/cmaf.h"
#include "media/package/unpack.h"
#include "media/worker/decoder.h"
#include "media/worker/encoder.h"
#include "media/worker/moment.h"
#include "media/worker/overload.h"
#include "media/worker/worker.h"
#include "media/worker_wire.h"

#define LOW_RENDITION_HEIGHT 60

/* The tests send all frames at once. On a busy machine their wait would count as overload. */
void __real_overload_frame(struct overload *o, const struct overload_frame *frame);
void __wrap_overload_frame(struct overload *o, const struct overload_frame *frame);
void __wrap_overload_frame(struct overload *o, const struct overload_frame *frame)
{
    struct overload_frame in_time = *frame;
    in_time.waited_us = 0;
    __real_overload_frame(o, &in_time);
}

struct input {
    struct bytes all;
    size_t key_at[16]; /* start of each key frame */
    int64_t key_dts[16];
    unsigned n_keys;
    size_t configs; /* length of the configurations at the start */
};

static void on_input(void *data, uint8_t type, const struct bytes *frame)
{
    struct input *in = data;
    struct wire_frame f;
    struct wire_video v;
    assert_int_equal(wire_next(frame->data, frame->len, &f, NULL), 1);
    if (type == WIRE_VIDEO && wire_get_video(&f, &v) == 0 && v.key) {
        if (in->n_keys == 0) {
            in->configs = in->all.len;
        }
        in->key_dts[in->n_keys] = v.dts;
        in->key_at[in->n_keys++] = in->all.len;
    }
    bytes_put(&in->all, frame->data, frame->len);
}

struct output {
    struct bytes all;
    int status;
};

static pid_t start_worker(int *ret_fd)
{
    int fds[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        close(fds[0]);
        dup2(fds[1], PROCESS_FD);
        _exit(media_worker_main(2UL << 30, NULL));
    }
    close(fds[1]);
    *ret_fd = fds[0];
    return pid;
}

/* Writes from another process, to avoid a deadlock. */
static struct output run_worker(const struct bytes *input)
{
    struct output out = {0};
    int fd;
    pid_t worker = start_worker(&fd);
    pid_t writer = fork();
    assert_true(writer >= 0);
    if (writer == 0) {
        size_t at = 0;
        while (at < input->len) {
            ssize_t n = send(fd, input->data + at, input->len - at, MSG_NOSIGNAL);
            if (n <= 0) {
                break;
            }
            at += (size_t)n;
        }
        shutdown(fd, SHUT_WR);
        _exit(0);
    }
    bytes_init(&out.all, 64u << 20);
    for (;;) {
        uint8_t *to = bytes_reserve(&out.all, 65536);
        assert_non_null(to);
        ssize_t n = read(fd, to, 65536);
        if (n <= 0) {
            break;
        }
        out.all.len += (size_t)n;
    }
    close(fd);
    assert_int_equal(waitpid(worker, &out.status, 0), worker);
    assert_int_equal(waitpid(writer, NULL, 0), writer);
    return out;
}

static struct wire_start start_message(uint32_t low_rendition_height)
{
    return (struct wire_start){.part_ticks = 44820,
                               .segment_ticks = 180000,
                               .low_rendition_height = low_rendition_height,
                               .low_rendition_bps = 100000};
}

/* Counts parts, and checks that their numbers have no gap. */
struct described {
    uint64_t first_msn;
    uint32_t width, height, target_ms;
    bool discontinuity;
};

struct cut {
    uint64_t msn;
    uint32_t part, duration;
    int64_t start;
    bool independent;
};

struct summary {
    struct described described[2][8];
    unsigned n_described[2];
    uint32_t source_bandwidth;
    struct cut cuts[2][512];
    unsigned renditions, parts[2], thumbnails, chunks, ends, errors;
    struct wire_position next[2];
    struct bytes media[2]; /* the joined parts */
    char error[256];
};

static void take_part(struct summary *s, const struct wire_frame *f)
{
    struct wire_part p;
    assert_int_equal(wire_get_part(f, &p), 0);
    struct wire_position *next = &s->next[p.rendition];
    assert_true(s->parts[p.rendition] < 512);
    s->cuts[p.rendition][s->parts[p.rendition]] =
        (struct cut){p.msn, p.part, p.duration, p.start, p.independent};
    if (s->parts[p.rendition]++ > 0) {
        assert_int_equal(p.msn, next->msn);
        assert_int_equal(p.part, next->part);
    }
    *next =
        p.last ? (struct wire_position){p.msn + 1, 0} : (struct wire_position){p.msn, p.part + 1};
    bytes_put(&s->media[p.rendition], p.data, p.len);
}

/* The generated sources have constant quality, so the worker corrects their bandwidth. */
static bool only_corrects_bandwidth(const struct summary *s, const struct wire_rendition *r)
{
    if (r->rendition != 0 || s->n_described[0] == 0) {
        return false;
    }
    const struct described *last = &s->described[0][s->n_described[0] - 1];
    return r->bandwidth != s->source_bandwidth && !r->discontinuity && r->width == last->width &&
           r->height == last->height && r->target_duration_ms == last->target_ms;
}

static void take_rendition(struct summary *s, const struct wire_frame *f)
{
    struct wire_rendition r;
    assert_int_equal(wire_get_rendition(f, &r), 0);
    const bool is_correction = only_corrects_bandwidth(s, &r);
    if (r.rendition == 0) {
        s->source_bandwidth = r.bandwidth;
    }
    if (is_correction) {
        return;
    }
    assert_true(s->n_described[r.rendition] < 8);
    s->described[r.rendition][s->n_described[r.rendition]++] =
        (struct described){r.first_msn, r.width, r.height, r.target_duration_ms, r.discontinuity};
}

static void summarise(const struct output *out, struct summary *s)
{
    struct wire_frame f;
    struct wire_text text;
    memset(s, 0, sizeof(*s));
    bytes_init(&s->media[0], 16u << 20);
    bytes_init(&s->media[1], 16u << 20);
    for (size_t at = 0; at < out->all.len; at += f.size) {
        assert_int_equal(wire_next(out->all.data + at, out->all.len - at, &f, NULL), 1);
        s->renditions += f.type == WIRE_RENDITION;
        s->thumbnails += f.type == WIRE_THUMBNAIL;
        s->ends += f.type == WIRE_END;
        s->chunks += f.type == WIRE_CHUNK;
        if (f.type == WIRE_PART) {
            take_part(s, &f);
        } else if (f.type == WIRE_RENDITION) {
            take_rendition(s, &f);
        } else if (f.type == WIRE_ERROR) {
            assert_int_equal(wire_get_text(&f, &text), 0);
            s->errors++;
            memcpy(s->error, text.text, text.len < 255 ? text.len : 255);
        }
    }
}

static void summary_close(struct summary *s)
{
    bytes_close(&s->media[0]);
    bytes_close(&s->media[1]);
}

static struct input read_input(void)
{
    struct input in = {0};
    bytes_init(&in.all, 16u << 20);
    golden_frames("rtmp_ffmpeg.bin", on_input, &in);
    assert_int_equal(in.n_keys, 5);
    return in;
}

/* Start, configurations, everything from a key frame on, finish. */
static struct bytes make_run(const struct input *in, const struct wire_start *start, unsigned key)
{
    struct bytes b;
    bytes_init(&b, 16u << 20);
    wire_put_start(&b, start);
    bytes_put(&b, in->all.data, in->configs);
    bytes_put(&b, in->all.data + in->key_at[key], in->all.len - in->key_at[key]);
    wire_put_empty(&b, WIRE_FINISH);
    assert_int_equal(bytes_error(&b), 0);
    return b;
}

static void run_and_summarise(const struct input *in, const struct wire_start *start, unsigned key,
                              struct summary *s)
{
    struct bytes run = make_run(in, start, key);
    struct output out = run_worker(&run);
    assert_int_equal(out.status, 0);
    summarise(&out, s);
    bytes_close(&out.all);
    bytes_close(&run);
}

static void worker__makes_source_and_low_rendition_with_the_same_numbers(void **state)
{
    (void)state;
    struct input in = read_input();
    struct summary s;
    struct wire_start start = start_message(LOW_RENDITION_HEIGHT);
    run_and_summarise(&in, &start, 0, &s);
    assert_int_equal(s.renditions, 2);
    assert_int_equal(s.parts[0], 13); /* 5 s: segments of 2, 2 and 1 s */
    assert_int_equal(s.parts[1], s.parts[0]);
    assert_int_equal(s.next[0].msn, 3);
    assert_int_equal(s.next[1].msn, 3);
    assert_true(s.thumbnails >= 1);
    assert_int_equal(s.ends, 1);
    summary_close(&s);
    bytes_close(&in.all);
}

static void worker__never_scales_up(void **state)
{
    (void)state;
    struct input in = read_input();
    struct summary s;
    struct wire_start start = start_message(120);
    run_and_summarise(&in, &start, 0, &s);
    assert_int_equal(s.renditions, 1);
    assert_int_equal(s.parts[1], 0);
    assert_true(s.thumbnails >= 1);
    summary_close(&s);
    bytes_close(&in.all);
}

static void worker__transcodes_a_small_source_that_few_browsers_decode(void **state)
{
    (void)state;
    struct input in = read_input();
    struct wire_frame f = {0};
    size_t at = 0;
    for (; f.type != WIRE_VIDEO_CONFIG; at += f.size) {
        assert_int_equal(wire_next(in.all.data + at, in.all.len - at, &f, NULL), 1);
    }
    uint8_t config[CODEC_VIDEO_CONFIG_MAX];
    struct bytes changed;
    memcpy(config, f.payload, f.len);
    config[1] = 0xf4; /* High 4:4:4 Predictive */
    bytes_init(&changed, sizeof(config) + 64);
    wire_put_config(&changed, WIRE_VIDEO_CONFIG, config, f.len);
    assert_int_equal(changed.len, f.size);
    memcpy(in.all.data + at - f.size, changed.data, f.size);
    bytes_close(&changed);
    struct summary s;
    struct wire_start start = start_message(720);
    run_and_summarise(&in, &start, 0, &s);
    assert_int_equal(s.renditions, 2);
    assert_int_equal(s.parts[1], s.parts[0]);
    assert_int_equal(s.described[1][0].height, s.described[0][0].height);
    summary_close(&s);
    bytes_close(&in.all);
}

static void worker__continues_after_another_one_with_the_same_bytes(void **state)
{
    (void)state;
    struct input in = read_input();
    struct summary whole, rest;
    struct wire_start start = start_message(0);
    run_and_summarise(&in, &start, 0, &whole);
    /* The worker died after part 1.1: fed again from the third key frame, which started segment
     * 1. */
    start.target_duration_ms = 2000;
    start.first_msn[0] = 1;
    start.next[0] = (struct wire_position){1, 2};
    run_and_summarise(&in, &start, 2, &rest);
    assert_int_equal(rest.parts[0], 13 - 5 - 2);
    assert_int_equal(rest.next[0].msn, 3);
    assert_true(rest.media[0].len < whole.media[0].len);
    assert_memory_equal(rest.media[0].data,
                        whole.media[0].data + whole.media[0].len - rest.media[0].len,
                        rest.media[0].len);
    summary_close(&whole);
    summary_close(&rest);
    bytes_close(&in.all);
}

static void worker__continues_a_low_rendition_with_other_numbers(void **state)
{
    (void)state;
    struct input in = read_input();
    struct summary s;
    struct wire_start start = start_message(LOW_RENDITION_HEIGHT);
    start.target_duration_ms = 2000;
    start.first_msn[0] = 11;
    start.first_msn[1] = 9;
    start.next[0] = (struct wire_position){12, 1};
    start.next[1] = (struct wire_position){9, 3};
    run_and_summarise(&in, &start, 0, &s);
    assert_int_equal(s.parts[0], 13 - 5 - 1);
    assert_int_equal(s.parts[1], 13 - 3);
    assert_int_equal(s.next[0].msn, 14);
    assert_int_equal(s.next[1].msn, 12);
    summary_close(&s);
    bytes_close(&in.all);
}

static void worker__reports_a_broken_configuration(void **state)
{
    (void)state;
    struct bytes b;
    struct summary s;
    struct wire_start start = start_message(0);
    bytes_init(&b, 65536);
    wire_put_start(&b, &start);
    wire_put_config(&b, WIRE_VIDEO_CONFIG, (const uint8_t *)"garbage", 7);
    struct output out = run_worker(&b);
    summarise(&out, &s);
    assert_int_equal(out.status, 0);
    assert_int_equal(s.errors, 1);
    assert_non_null(strstr(s.error, "H.264"));
    summary_close(&s);
    bytes_close(&out.all);
    bytes_close(&b);
}

static void worker__survives_malformed_video_frames(void **state)
{
    (void)state;
    struct input in = read_input();
    struct summary s;
    struct wire_start start = start_message(LOW_RENDITION_HEIGHT);
    struct bytes b;
    uint8_t noise[3000];
    uint32_t seed = 1;
    bytes_init(&b, 1u << 20);
    wire_put_start(&b, &start);
    bytes_put(&b, in.all.data, in.configs);
    for (unsigned i = 0; i < 120; i++) {
        for (size_t k = 0; k < sizeof(noise); k++) {
            seed = seed * 1664525u + 1013904223u;
            noise[k] = (uint8_t)(seed >> 24);
        }
        wire_put_video(
            &b, &(struct wire_video){90000 + i * 3000, 0, i % 30 == 0, noise, sizeof(noise)});
    }
    wire_put_empty(&b, WIRE_FINISH);
    struct output out = run_worker(&b);
    assert_int_equal(out.status, 0);
    summarise(&out, &s);
    assert_int_equal(s.ends, 1);
    summary_close(&s);
    bytes_close(&out.all);
    bytes_close(&b);
    bytes_close(&in.all);
}

static void worker__reports_audio_without_video(void **state)
{
    (void)state;
    struct bytes b;
    struct summary s;
    struct wire_start start = start_message(0);
    static const uint8_t aac[] = {0x11, 0x90}, frame[] = {0x21, 0x10};
    bytes_init(&b, 1u << 20);
    wire_put_start(&b, &start);
    wire_put_config(&b, WIRE_AUDIO_CONFIG, aac, sizeof(aac));
    for (int64_t i = 0; i < 600; i++) {
        wire_put_audio(&b, &(struct wire_audio){i * 1024, frame, sizeof(frame)});
    }
    struct output out = run_worker(&b);
    summarise(&out, &s);
    assert_string_equal(s.error, "the encoder sends no video");
    summary_close(&s);
    bytes_close(&out.all);
    bytes_close(&b);
}

/* --- Sources that change --- */

static int clip_frame(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    if (config != NULL) {
        wire_put_config(data, WIRE_VIDEO_CONFIG, config->config, config->config_len);
    }
    wire_put_video(data, frame);
    return 0;
}

/* Appends the recording's pictures, scaled to `lines`, from the time `at` on. */
static void clip_add(struct bytes *clip, uint32_t lines, int64_t at)
{
    struct encoder *encoder = NULL;
    const struct encoder_events events = {.data = clip, .frame = clip_frame};
    assert_int_equal(encoder_new(GOLDEN_PICTURE, lines, 30, &events, &encoder), 0);
    golden_encode(encoder, at - CMAF_VIDEO_HZ);
    assert_int_equal(encoder_flush(encoder, NULL), 0);
    encoder_free(encoder);
}

/* Runs a worker on pictures of these heights, 5 s each. */
static void run_sizes(const struct wire_start *start, const uint32_t *lines, unsigned n,
                      struct summary *s)
{
    struct bytes c;
    bytes_init(&c, 16u << 20);
    wire_put_start(&c, start);
    for (unsigned i = 0; i < n; i++) {
        clip_add(&c, lines[i], (1 + 5 * (int64_t)i) * CMAF_VIDEO_HZ);
    }
    wire_put_empty(&c, WIRE_FINISH);
    struct output out = run_worker(&c);
    assert_int_equal(out.status, 0);
    summarise(&out, s);
    assert_int_equal(s->errors, 0);
    assert_int_equal(s->ends, 1);
    bytes_close(&out.all);
    bytes_close(&c);
}

/* Equal positions have equal times in both renditions, from segment `msn` on. */
static void check_aligned(const struct summary *s, uint64_t msn)
{
    unsigned skipped = 0;
    while (s->cuts[0][skipped].msn < msn) {
        skipped++;
    }
    assert_int_equal(s->parts[0] - skipped, s->parts[1]);
    for (unsigned i = 0; i < s->parts[1]; i++) {
        const struct cut *a = &s->cuts[0][skipped + i], *b = &s->cuts[1][i];
        assert_true(a->msn == b->msn && a->part == b->part);
        assert_true(a->start == b->start && a->duration == b->duration);
        assert_true(b->independent || b->part > 0);
    }
}

static void low_rendition__continues_when_the_source_shrinks_and_grows_again(void **state)
{
    (void)state;
    struct summary s;
    struct wire_start start = start_message(90);
    run_sizes(&start, (const uint32_t[]){120, 60, 120, 60}, 4, &s);
    check_aligned(&s, 0);
    assert_int_equal(s.n_described[0], 4);
    assert_int_equal(s.n_described[1], 4);
    for (unsigned i = 0; i < 4; i++) {
        const struct described *source = &s.described[0][i], *low_rendition = &s.described[1][i];
        assert_int_equal(low_rendition->height, i % 2 == 0 ? 90 : 60);
        assert_int_equal(low_rendition->first_msn, source->first_msn);
        assert_int_equal(low_rendition->discontinuity, i > 0);
        assert_int_equal(source->discontinuity, i > 0);
        assert_int_equal(low_rendition->target_ms, source->target_ms);
    }
    summary_close(&s);
}

static void low_rendition__starts_late_when_the_source_grows(void **state)
{
    (void)state;
    struct summary s;
    struct wire_start start = start_message(90);
    run_sizes(&start, (const uint32_t[]){60, 120}, 2, &s);
    check_aligned(&s, 3);
    assert_int_equal(s.described[1][0].first_msn, 3);
    summary_close(&s);
}

static void low_rendition__repeats_its_picture_while_nothing_can_be_decoded(void **state)
{
    (void)state;
    struct bytes c;
    struct summary s;
    struct wire_start start = start_message(90);
    uint8_t noise[200];
    memset(noise, 0x5a, sizeof(noise));
    bytes_init(&c, 16u << 20);
    wire_put_start(&c, &start);
    clip_add(&c, 120, CMAF_VIDEO_HZ);
    for (int64_t i = 0; i < 225; i++) { /* 15 s */
        wire_put_video(&c, &(struct wire_video){13 * CMAF_VIDEO_HZ / 2 + i * 6000, 0, i % 15 == 0,
                                                noise, sizeof(noise)});
    }
    clip_add(&c, 120, 22 * CMAF_VIDEO_HZ);
    wire_put_empty(&c, WIRE_FINISH);
    struct output out = run_worker(&c);
    summarise(&out, &s);
    assert_string_equal(s.error, "");
    assert_int_equal(s.ends, 1);
    check_aligned(&s, 0);
    summary_close(&s);
    bytes_close(&out.all);
    bytes_close(&c);
}

static void low_rendition__continues_with_a_small_source_while_viewers_use_it(void **state)
{
    (void)state;
    struct summary s;
    struct wire_start start = start_message(90);
    start.target_duration_ms = 2000;
    start.low_rendition_started = true;
    run_sizes(&start, (const uint32_t[]){60}, 1, &s);
    check_aligned(&s, 0);
    assert_int_equal(s.described[1][0].height, 60);
    summary_close(&s);
}

static void chunks__are_sent_from_the_last_key_frame_while_they_are_watched(void **state)
{
    (void)state;
    struct input in = read_input();
    struct summary s;
    struct bytes b;
    struct wire_start start = start_message(0);
    bytes_init(&b, 16u << 20);
    wire_put_start(&b, &start);
    bytes_put(&b, in.all.data, in.key_at[2]);
    wire_put_watch(&b, &(struct wire_watch){1, 1, 0});
    bytes_put(&b, in.all.data + in.key_at[2], in.key_at[3] - in.key_at[2]);
    wire_put_watch(&b, &(struct wire_watch){0, 0, 0});
    bytes_put(&b, in.all.data + in.key_at[3], in.all.len - in.key_at[3]);
    struct output out = run_worker(&b);
    summarise(&out, &s);
    assert_int_equal(s.chunks, 2 * 15);
    summary_close(&s);
    bytes_close(&out.all);
    bytes_close(&b);
    bytes_close(&in.all);
}

/* What a viewer of one rendition gets. */
struct watched {
    struct decoder *decoder;
    unsigned n_sent, n_decoded, n_keys;
    int64_t sound_end, dts_max;
    int64_t key_pts[16], key_sound[16]; /* the end of the sound before each key chunk */
};

static int count_picture(void *data, const struct AVFrame *picture, struct error *err)
{
    struct watched *w = data;
    (void)picture;
    (void)err;
    w->n_decoded++;
    return 0;
}

static int watch_sample(void *data, const struct unpack_sample *s)
{
    struct watched *w = data;
    if (!s->video) {
        assert_true(w->sound_end == 0 || s->dts == w->sound_end);
        w->sound_end = s->dts + s->facts.duration;
        return 0;
    }
    assert_true(w->n_sent++ == 0 || s->dts <= w->dts_max);
    w->dts_max = s->dts + 2 * s->facts.duration;
    const struct wire_video frame = {s->dts, s->facts.composition, s->facts.sync, s->data,
                                     s->facts.size};
    return decoder_push(w->decoder, &frame, NULL);
}

static struct watched watch(const struct output *out, uint8_t rendition)
{
    struct watched w = {0};
    struct wire_frame f;
    struct wire_chunk c;
    for (size_t at = 0; wire_next(out->all.data + at, out->all.len - at, &f, NULL) > 0;
         at += f.size) {
        if (f.type != WIRE_CHUNK || wire_get_chunk(&f, &c) < 0 || c.rendition != rendition) {
            continue;
        }
        if (w.decoder == NULL) {
            struct codec_video video;
            struct codec_audio audio;
            assert_int_equal(unpack_init(c.init.data, c.init.len, &video, &audio), 0);
            assert_int_equal(decoder_new(&video, count_picture, &w, &w.decoder, NULL), 0);
        }
        if (c.key) {
            w.key_pts[w.n_keys] = c.dts + c.composition;
            w.key_sound[w.n_keys++] = w.sound_end;
        }
        assert_int_equal(c.wall_ms, w.n_keys > 2 ? 777 : 0);
        assert_int_equal(unpack_segment(c.fragment.data, c.fragment.len, watch_sample, &w), 0);
    }
    assert_non_null(w.decoder);
    assert_int_equal(decoder_settle(w.decoder, NULL), 0);
    decoder_free(w.decoder);
    assert_int_equal(w.n_decoded, w.n_sent);
    return w;
}

/* Adds a second track, which lacks the end of each group of pictures. */
static void on_input_twice(void *data, uint8_t type, const struct bytes *frame)
{
    struct input *in = data;
    struct wire_frame f;
    on_input(in, type, frame);
    assert_int_equal(wire_next(frame->data, frame->len, &f, NULL), 1);
    struct wire_track t = {.track = 1, .type = type, .config = f.payload, .config_len = f.len};
    bool early = type == WIRE_VIDEO && wire_get_video(&f, &t.video) == 0 &&
                 t.video.dts < in->key_dts[in->n_keys - 1] + CMAF_VIDEO_HZ / 2;
    if (early || type == WIRE_VIDEO_CONFIG) {
        wire_put_track(&in->all, &t);
    }
}

static void chunks__have_the_same_sound_before_a_key_frame_in_all_renditions(void **state)
{
    (void)state;
    static const uint8_t others[] = {1, 2, WIRE_SOUND_CHUNKS};
    struct input in = {0};
    struct wire_start start = start_message(0);
    start.planned = true;
    memcpy(start.names[1], "60p", sizeof("60p"));
    memcpy(start.names[2], "track1", sizeof("track1"));
    bytes_init(&in.all, 16u << 20);
    wire_put_start(&in.all, &start);
    wire_put_watch(&in.all, &(struct wire_watch){UINT32_MAX, 0, 0});
    wire_put_date(&in.all, &(struct wire_date){5 * CMAF_VIDEO_HZ / 2, 777});
    golden_frames("rtmp_ffmpeg.bin", on_input_twice, &in);
    wire_put_empty(&in.all, WIRE_FINISH);
    struct output out = run_worker(&in.all);
    const struct watched source = watch(&out, 0);
    assert_int_equal(source.n_keys, 5);
    assert_true(source.key_sound[1] > 0);
    for (size_t i = 0; i < sizeof(others); i++) {
        const struct watched other = watch(&out, others[i]);
        assert_memory_equal(other.key_pts, source.key_pts, sizeof(source.key_pts));
        assert_memory_equal(other.key_sound, source.key_sound, sizeof(source.key_sound));
    }
    bytes_close(&out.all);
    bytes_close(&in.all);
}

static void moments__do_not_stay_ahead_behind_a_pause_or_an_open_key_frame(void **state)
{
    static const struct {
        bool key;
        int32_t dts, pts, moment;
    } pictures[] = {
        {true, 0, 1, 1},    {false, 1, 4, 2},    {false, 2, 2, 3},    {false, 3, 3, 4},
        {true, 4, 50, 50},  {false, 50, 53, 53}, {false, 51, 51, 53}, {false, 52, 52, 53},
        {true, 53, 90, 90}, {false, 90, 91, 91}, {false, 91, 93, 92}, {false, 92, 92, 93},
        {true, 93, 96, 96}, {false, 94, 94, 96}, {false, 95, 95, 96}, {false, 96, 99, 97},
    };
    struct moment_clock clock = {0};
    (void)state;
    for (size_t i = 0; i < sizeof(pictures) / sizeof(pictures[0]); i++) {
        const struct wire_video frame = {.dts = pictures[i].dts,
                                         .composition = pictures[i].pts - pictures[i].dts,
                                         .key = pictures[i].key};
        assert_int_equal(moment_next(&clock, &frame), pictures[i].moment);
    }
}

static void extras__follow_the_source_also_when_their_track_is_silent(void **state)
{
    static const char names[][WIRE_NAME_SIZE] = {"track0", "audio", "audio3"};
    (void)state;
    struct input in = read_input();
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct summary s;
        struct wire_start start = start_message(0);
        start.planned = true;
        memcpy(start.names[1], names[i], WIRE_NAME_SIZE);
        run_and_summarise(&in, &start, 0, &s);
        check_aligned(&s, 0);
        assert_int_equal(s.described[1][0].height, i == 0 ? 120 : 0);
        assert_true(i > 0 || s.media[1].len == s.media[0].len);
        summary_close(&s);
    }
    bytes_close(&in.all);
}

static void worker__resumes_a_paused_rendition_on_request(void **state)
{
    static const struct {
        char name[WIRE_NAME_SIZE];
        struct wire_watch watch;
        unsigned n_parts;
    } cases[] = {{"60p", {.requested = 2}, 13},
                 {"60p", {.wanted = 2}, 8}, /* from the last segment's key frame */
                 {"audio", {.requested = 2}, 13},
                 {"audio", {0}, 0}};
    struct input in = read_input();
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct wire_start start = start_message(0);
        struct summary s;
        start.planned = true;
        start.on_demand = start.paused = 2;
        memcpy(start.names[1], cases[i].name, WIRE_NAME_SIZE);
        struct bytes run = make_run(&in, &start, 0);
        size_t rest = in.all.len - in.key_at[3];
        run.len -= rest + WIRE_HEADER_SIZE;
        wire_put_watch(&run, &cases[i].watch);
        bytes_put(&run, in.all.data + in.key_at[3], rest);
        wire_put_empty(&run, WIRE_FINISH);
        struct output out = run_worker(&run);
        summarise(&out, &s);
        assert_true(out.status == 0 && s.n_described[1] > 0);
        assert_int_equal(s.parts[1], cases[i].n_parts);
        summary_close(&s);
        bytes_close(&out.all);
        bytes_close(&run);
    }
    bytes_close(&in.all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(worker__resumes_a_paused_rendition_on_request),
        cmocka_unit_test(worker__makes_source_and_low_rendition_with_the_same_numbers),
        cmocka_unit_test(worker__never_scales_up),
        cmocka_unit_test(worker__transcodes_a_small_source_that_few_browsers_decode),
        cmocka_unit_test(worker__continues_after_another_one_with_the_same_bytes),
        cmocka_unit_test(worker__continues_a_low_rendition_with_other_numbers),
        cmocka_unit_test(worker__reports_a_broken_configuration),
        cmocka_unit_test(worker__survives_malformed_video_frames),
        cmocka_unit_test(worker__reports_audio_without_video),
        cmocka_unit_test(low_rendition__continues_when_the_source_shrinks_and_grows_again),
        cmocka_unit_test(low_rendition__starts_late_when_the_source_grows),
        cmocka_unit_test(low_rendition__repeats_its_picture_while_nothing_can_be_decoded),
        cmocka_unit_test(low_rendition__continues_with_a_small_source_while_viewers_use_it),
        cmocka_unit_test(chunks__are_sent_from_the_last_key_frame_while_they_are_watched),
        cmocka_unit_test(chunks__have_the_same_sound_before_a_key_frame_in_all_renditions),
        cmocka_unit_test(moments__do_not_stay_ahead_behind_a_pause_or_an_open_key_frame),
        cmocka_unit_test(extras__follow_the_source_also_when_their_track_is_silent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
