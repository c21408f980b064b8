/* Where the splitter begins and ends its pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include <cmocka.h>

#include "media/input/speech/splitter.h"
#include "sounds.h"

#define BLOCK_MS  23
#define MARGIN_MS 260 /* the most that a piece may have around its speech */

struct trial {
    const struct signal *signal;
    struct splitter *splitter;
    int64_t put_ms;
    size_t n;
    struct stretch pieces[32];
    int64_t returned_ms[32];
};

static int16_t sample_at(const struct signal *signal, int64_t number)
{
    return (int16_t)(signal_sample(signal, number, SPLIT_HZ) * INT16_MAX);
}

/* Each piece has exactly the samples of its time. */
static void on_piece(void *data, const struct split_audio *piece)
{
    struct trial *t = data;
    const int64_t first = piece->start_ms * SPLIT_SAMPLES_PER_MS;
    for (size_t i = 0; i < piece->n_samples; i += 7) {
        assert_int_equal(piece->samples[i], sample_at(t->signal, first + (int64_t)i));
    }
    assert_int_equal(piece->n_samples % SPLIT_SAMPLES_PER_MS, 0);
    assert_true(piece->start_ms >= splitter_done_ms(t->splitter));
    assert_true(t->n < 32);
    const int64_t ms = (int64_t)piece->n_samples / SPLIT_SAMPLES_PER_MS;
    t->returned_ms[t->n] = t->put_ms;
    t->pieces[t->n++] = (struct stretch){piece->start_ms, piece->start_ms + ms};
}

static void begin(struct trial *t, const struct signal *signal, enum split_mode mode,
                  int64_t from_ms)
{
    *t = (struct trial){.signal = signal, .splitter = splitter_new(mode, from_ms, on_piece, t)};
    assert_non_null(t->splitter);
}

static void put(struct trial *t, int64_t from_ms, int64_t to_ms)
{
    int16_t samples[BLOCK_MS * SPLIT_SAMPLES_PER_MS];
    for (int64_t ms = from_ms; ms < to_ms; ms = t->put_ms) {
        t->put_ms = MIN(ms + BLOCK_MS, to_ms);
        const size_t n = (size_t)(t->put_ms - ms) * SPLIT_SAMPLES_PER_MS;
        for (size_t i = 0; i < n; i++) {
            samples[i] = sample_at(t->signal, (ms * SPLIT_SAMPLES_PER_MS) + (int64_t)i);
        }
        splitter_put(t->splitter, (struct split_audio){ms, samples, n});
    }
}

static void finish(struct trial *t)
{
    splitter_break(t->splitter);
    splitter_free(t->splitter);
}

static void split(struct trial *t, const struct signal *signal, enum split_mode mode, int64_t ms)
{
    begin(t, signal, mode, 0);
    put(t, 0, ms);
    finish(t);
}

static void expect_piece(const struct trial *t, size_t i, int64_t from_ms, int64_t to_ms)
{
    assert_true(i < t->n);
    assert_in_range(t->pieces[i].from_ms, MAX(from_ms - MARGIN_MS, 0), from_ms);
    assert_in_range(t->pieces[i].to_ms, to_ms, to_ms + MARGIN_MS);
}

static void background__gives_no_piece(void **state)
{
    (void)state;
    static const struct signal signals[] = {
        {.voice = 0},
        {.hum = 0.5},
        {.hum = 0.5, .hum_from_ms = 700},
        {.hum = 0.5, .hum_from_ms = 4000},
        {.noise = 0.3},
        {.noise = 0.001, .clicks = 0.5},
        {.voice = 0.0001, .spoken = {{1000, 9000}}}, /* nobody can hear it */
    };
    struct trial t;
    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
        for (enum split_mode mode = 0; mode < SPLIT_MODES; mode++) {
            split(&t, &signals[i], mode, 12000);
            assert_int_equal(t.n, 0);
        }
    }
}

static void hour_of_hum__gives_no_piece_and_is_done(void **state)
{
    (void)state;
    static const struct signal hum = {.hum = 0.2, .noise = 0.01};
    static int16_t second[SPLIT_HZ];
    struct trial t;
    for (int i = 0; i < SPLIT_HZ; i++) {
        second[i] = sample_at(&hum, i);
    }
    begin(&t, &hum, SPLIT_RECORDING, 0);
    for (int64_t ms = 0; ms < 3600000; ms += 1000) {
        splitter_put(t.splitter, (struct split_audio){ms, second, SPLIT_HZ});
    }
    assert_in_range(splitter_done_ms(t.splitter), 3599500, 3600000);
    finish(&t);
    assert_int_equal(t.n, 0);
}

static void speech__is_kept_when_quiet_or_beside_a_background(void **state)
{
    (void)state;
    static const struct signal signals[] = {
        {.voice = 0.003, .spoken = {{3000, 5950}}},
        {.voice = 0.003, .spoken = {{3000, 5950}}, .noise = 0.0005},
        {.voice = 0.15, .spoken = {{3000, 5950}}, .hum = 0.2},
        {.voice = 0.3, .spoken = {{3000, 5950}}, .noise = 0.05},
    };
    struct trial t;
    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
        for (enum split_mode mode = 0; mode < SPLIT_MODES; mode++) {
            split(&t, &signals[i], mode, 10000);
            assert_int_equal(t.n, 1);
            expect_piece(&t, 0, 3000, 5950);
        }
    }
}

static void live__ends_an_utterance_after_400_ms(void **state)
{
    (void)state;
    static const struct signal signal = {
        .voice = 0.2, .noise = 0.001, .spoken = {{0, 950}, {1250, 2200}, {2800, 3000}}};
    struct trial t;
    split(&t, &signal, SPLIT_LIVE, 5000);
    assert_int_equal(t.n, 2);
    expect_piece(&t, 0, 0, 2200);
    expect_piece(&t, 1, 2800, 3000);
    assert_in_range(t.returned_ms[0], 2600, 2680);
    assert_in_range(t.returned_ms[1], 3400, 3480);
}

static void live__is_not_delayed_by_faint_sounds_and_loses_none(void **state)
{
    (void)state;
    static const struct signal faint = {.voice = 0.003, .spoken = {{2000, 3950}}};
    static const struct signal both = {.voice = 0.5, .spoken = {{1000, 1950}}, .other = &faint};
    struct trial t;
    split(&t, &both, SPLIT_LIVE, 6000);
    assert_int_equal(t.n, 2);
    assert_in_range(t.returned_ms[0], 2350, 2430);
    assert_int_equal(t.pieces[1].from_ms, t.pieces[0].to_ms);
    assert_in_range(t.pieces[1].to_ms, 3950, 3950 + MARGIN_MS);
}

static void live__splits_at_the_quietest_point_within_5_s(void **state)
{
    (void)state;
    static const struct signal signal = {.voice = 0.2, .spoken = {{1000, 4200}, {4400, 20000}}};
    struct trial t;
    split(&t, &signal, SPLIT_LIVE, 20000);
    assert_in_range(t.pieces[0].to_ms, 4200, 4400);
    for (size_t i = 1; i < t.n; i++) {
        assert_int_equal(t.pieces[i].from_ms, t.pieces[i - 1].to_ms);
        assert_true(t.returned_ms[i] - t.pieces[i].from_ms <= 5000 + BLOCK_MS);
    }
    assert_int_equal(t.pieces[t.n - 1].to_ms, 20000);
}

static const struct signal lecture = {
    .voice = 0.2,
    .noise = 0.001,
    .spoken = {{5000, 11950}, {13000, 26950}, {27400, 44350}, {50000, 84950}}};

static void recording__splits_at_pauses_within_30_s(void **state)
{
    (void)state;
    struct trial t;
    split(&t, &lecture, SPLIT_RECORDING, 90000);
    assert_int_equal(t.n, 4);
    assert_in_range(t.pieces[0].to_ms, 26950, 27400);
    assert_in_range(t.pieces[1].from_ms, t.pieces[0].to_ms, 27400);
    assert_in_range(t.pieces[1].to_ms, 44350, 44350 + MARGIN_MS);
    assert_in_range(t.pieces[2].to_ms - t.pieces[2].from_ms, 15000, SPLIT_PIECE_MS_MAX);
    assert_int_equal(t.pieces[3].from_ms, t.pieces[2].to_ms);
}

static bool has_piece_at(const struct trial *t, int64_t ms)
{
    for (size_t i = 0; i < t->n; i++) {
        if (ms >= t->pieces[i].from_ms && ms < t->pieces[i].to_ms) {
            return true;
        }
    }
    return false;
}

static void successor__misses_and_repeats_nothing(void **state)
{
    (void)state;
    struct trial first, second;
    for (int64_t stop_ms = 5050; stop_ms < 90000; stop_ms += 15000) {
        begin(&first, &lecture, SPLIT_RECORDING, 0);
        put(&first, 0, stop_ms);
        const int64_t done_ms = splitter_done_ms(first.splitter);
        splitter_free(first.splitter);
        begin(&second, &lecture, SPLIT_RECORDING, done_ms);
        put(&second, done_ms - 777, 90000);
        finish(&second);
        for (const struct stretch *s = lecture.spoken; s->to_ms != 0; s++) {
            for (int64_t ms = s->from_ms; ms < s->to_ms; ms += 10) {
                assert_true(has_piece_at(&first, ms) != has_piece_at(&second, ms));
            }
        }
    }
}

static void piece__spans_no_break_or_jump_and_repeats_nothing(void **state)
{
    (void)state;
    static const struct signal signal = {.voice = 0.2, .spoken = {{0, 20000}}};
    struct trial t;
    begin(&t, &signal, SPLIT_RECORDING, 0);
    put(&t, 0, 2000);
    splitter_break(t.splitter);
    assert_int_equal(splitter_done_ms(t.splitter), 2000);
    put(&t, 1000, 4000);
    put(&t, 2000, 3000);
    put(&t, 4000, 5000);
    put(&t, 9000, 11000);
    finish(&t);
    const struct stretch expected[] = {{0, 2000}, {2000, 5000}, {9000, 11000}};
    assert_int_equal(t.n, 3);
    assert_memory_equal(t.pieces, expected, sizeof(expected));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(background__gives_no_piece),
        cmocka_unit_test(hour_of_hum__gives_no_piece_and_is_done),
        cmocka_unit_test(speech__is_kept_when_quiet_or_beside_a_background),
        cmocka_unit_test(live__ends_an_utterance_after_400_ms),
        cmocka_unit_test(live__is_not_delayed_by_faint_sounds_and_loses_none),
        cmocka_unit_test(live__splits_at_the_quietest_point_within_5_s),
        cmocka_unit_test(recording__splits_at_pauses_within_30_s),
        cmocka_unit_test(successor__misses_and_repeats_nothing),
        cmocka_unit_test(piece__spans_no_break_or_jump_and_repeats_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
