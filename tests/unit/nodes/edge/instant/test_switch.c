/* A viewer's commands, and where a switch joins two renditions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/edge/instant/command.h"
#include "nodes/edge/instant/splice.h"

/* --- Commands --- */

static struct instant_command parse(const char *text)
{
    return instant_command_parse((const uint8_t *)text, strlen(text));
}

static void command__is_read_within_its_limits(void **state)
{
    (void)state;
    assert_int_equal(parse("patience 0").verb, INSTANT_PATIENCE);
    assert_int_equal(parse("patience 2500").amount, 2500);
    assert_int_equal(parse("patience 4294967297").amount, INSTANT_PATIENCE_MS_MAX);
    assert_int_equal(parse("probe 9999999").amount, INSTANT_PROBE_BYTES_MAX);
    assert_false(parse("switch now").is_urgent);
    const struct instant_command c = parse("switch 0123456789abcdef now");
    assert_string_equal(c.rendition, "0123456789abcdef");
    assert_true(c.is_urgent);
}

static void command__that_is_malformed_is_unknown(void **state)
{
    static const char *const texts[] = {"",
                                        "switch",
                                        "switch ",
                                        "switch  now",
                                        "switch a/b",
                                        "switch a later",
                                        "switch a now ",
                                        "switch 0123456789abcdefg",
                                        "patience -1",
                                        "patience 1.5",
                                        "probe ",
                                        "probe 1 2",
                                        "hello 1"};
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(parse(texts[i]).verb, INSTANT_UNKNOWN);
    }
    assert_int_equal(instant_command_parse((const uint8_t *)"probe 1\0", 8).verb, INSTANT_UNKNOWN);
}

/* Of a viewer who sends whenever it is read. */
static unsigned commands_in_a_minute(enum instant_verb verb)
{
    struct instant_budget budget = {0};
    unsigned n = 0;
    for (int64_t now_ms = 0; now_ms < 60000; n++) {
        now_ms += instant_budget_charge(&budget, verb, now_ms);
    }
    return n;
}

static void budget__bounds_commands_and_fills(void **state)
{
    struct instant_budget budget = {0};
    (void)state;
    assert_int_equal(commands_in_a_minute(INSTANT_SWITCH), 16 + 60);
    assert_int_equal(commands_in_a_minute(INSTANT_UNKNOWN), (16 + 60) * 20);
    assert_int_equal(instant_budget_take_fills(&budget, 1, 9000), 1);
    assert_int_equal(instant_budget_take_fills(&budget, INSTANT_PROBE_BYTES_MAX, 9000), 127);
    assert_int_equal(instant_budget_take_fills(&budget, INSTANT_PROBE_BYTES_MAX, 9000), 0);
    assert_int_equal(instant_budget_take_fills(&budget, INSTANT_PROBE_BYTES_MAX, 10024), 64);
}

/* --- Splices. Picture N has the time N, and is made at N * STEP_MS. --- */

#define STEP_MS 100
#define NEVER   1000

struct track {
    int group, phase;  /* pictures with N % group == phase are key frames */
    int delay;         /* steps until a picture arrives */
    int first, end;    /* the pictures that arrive; end 0: no limit */
    bool is_reordered; /* pairs of pictures are swapped; needs an odd group */
    struct instant_source source;
};

struct scene {
    struct track old, target;
    bool is_urgent;
    int asked;  /* the step of the command */
    int behind; /* pictures that are unsent then */
    /* Results. */
    bool was_sent[NEVER];
    int64_t entered, overlap;
    int n_sent_after;
};

static void arrive(struct track *t, int step)
{
    int n = step - t->delay;
    if (n < t->first || (t->end != 0 && n >= t->end)) {
        return;
    }
    struct wire_chunk chunk = {.key = n % t->group == t->phase, .dts = n, .fragment = {"p", 1}};
    if (t->is_reordered) {
        chunk.dts--;
        chunk.composition = chunk.key ? 1 : n % t->group % 2 * 2;
    }
    struct wire_frame frame;
    struct bytes message;
    bytes_init(&message, 1024);
    wire_put_chunk(&message, &chunk);
    assert_int_equal(wire_next(message.data, message.len, &frame, NULL), 1);
    assert_int_equal(instant_source_take(&t->source, &frame, message.data, (int64_t)step * STEP_MS),
                     0);
    bytes_close(&message);
}

static void open_track(struct track *t, int64_t keep_ms)
{
    instant_source_init(&t->source, &(struct edge_path){0});
    t->source.keep_ms = keep_ms;
}

static enum splice_step play(struct scene *s)
{
    struct splice splice = splice_begin(s->is_urgent, false, (int64_t)s->asked * STEP_MS);
    struct splice_input in = {.old = &s->old.source, .target = &s->target.source};
    enum splice_step result = SPLICE_WAIT;
    open_track(&s->old, INSTANT_PATIENCE_MS_MAX);
    open_track(&s->target, INSTANT_PATIENCE_MS_MAX);
    for (int step = 0; result == SPLICE_WAIT; step++) {
        assert_true(step < NEVER - 1);
        in.now_ms = (int64_t)step * STEP_MS;
        arrive(&s->old, step);
        arrive(&s->target, step);
        while (step <= s->asked && in.cursor + (unsigned)s->behind < in.old->ring.head) {
            s->was_sent[instant_source_picture(in.old, in.cursor++).pts] = true;
        }
        while (step >= s->asked && (result = splice_advance(&splice, &in)) == SPLICE_CONTINUE) {
            s->was_sent[instant_source_picture(in.old, in.cursor++).pts] = true;
            s->n_sent_after++;
        }
    }
    if (result == SPLICE_ENTER) {
        assert_true(instant_source_picture(in.target, splice.key).is_key);
        s->entered = instant_source_picture(in.target, splice.key).pts;
        s->overlap = (int64_t)(splice.overlap_end - splice.key);
    }
    instant_source_close(&s->old.source);
    instant_source_close(&s->target.source);
    return result;
}

static void assert_enters_without_gap(struct scene *s)
{
    assert_int_equal(play(s), SPLICE_ENTER);
    for (int i = 0; i < s->entered; i++) {
        assert_true(s->was_sent[i]);
    }
}

#define GROUP    11
#define N_SCENES (GROUP * 3 * 3 * 2)

/* Each moment of a group; a target that is early, level or late; three lags; both orders. */
static struct scene scene_number(int n)
{
    return (struct scene){.asked = 40 + n % GROUP,
                          .target = {.group = GROUP, .delay = n / GROUP % 3 * 4},
                          .behind = n / GROUP / 3 % 3 * 13,
                          .old = {.group = GROUP, .delay = 4, .is_reordered = n >= N_SCENES / 2}};
}

static int position_of(const struct scene *s)
{
    return s->asked - s->old.delay - s->behind + 1;
}

static void switch__takes_the_next_key_frame_without_a_gap_or_an_overlap(void **state)
{
    (void)state;
    for (int n = 0; n < N_SCENES; n++) {
        struct scene s = scene_number(n);
        assert_enters_without_gap(&s);
        assert_int_equal(s.entered, (position_of(&s) + GROUP - 1) / GROUP * GROUP);
        assert_false(s.was_sent[s.entered]);
    }
}

static void switch__between_other_key_frames_leaves_no_gap(void **state)
{
    (void)state;
    for (int n = 0; n < 2 * N_SCENES; n++) {
        struct scene s = scene_number(n / 2);
        s.target.phase = 3 + n % 2;
        assert_enters_without_gap(&s);
        bool divides_pair = s.old.is_reordered && s.target.phase % 2 == 0;
        assert_true(divides_pair || !s.was_sent[s.entered]);
    }
}

static void urgent_switch__sends_nothing_old_and_repeats_less_than_a_group(void **state)
{
    (void)state;
    for (int n = 0; n < N_SCENES; n++) {
        struct scene s = scene_number(n);
        s.is_urgent = true;
        assert_enters_without_gap(&s);
        assert_int_equal(s.n_sent_after, 0);
        assert_in_range(position_of(&s) - s.entered, 0, GROUP - 1);
        assert_true(s.behind == 0 || s.old.is_reordered ||
                    s.entered + s.overlap == position_of(&s));
    }
}

static void urgent_switch__to_a_new_source_takes_its_first_key_frame(void **state)
{
    struct scene s = {.old = {.group = 10},
                      .target = {.group = 10, .first = 40},
                      .is_urgent = true,
                      .asked = 38,
                      .behind = 15};
    (void)state;
    assert_int_equal(play(&s), SPLICE_ENTER);
    assert_int_equal(s.entered, 40);
    assert_int_equal(s.n_sent_after, 0);
}

static void switch__leaves_a_rendition_that_has_stopped(void **state)
{
    struct scene s = {.old = {.group = 10, .end = 35}, .target = {.group = 10}, .asked = 33};
    (void)state;
    assert_int_equal(play(&s), SPLICE_ENTER);
    assert_int_equal(s.entered, 40);
}

static void switch__to_an_empty_stopped_or_far_late_rendition_is_refused(void **state)
{
    const struct track targets[] = {
        {.group = 10, .first = NEVER}, {.group = 10, .end = 25}, {.group = 10, .delay = 50}};
    (void)state;
    for (size_t i = 0; i < 2 * sizeof(targets) / sizeof(targets[0]); i++) {
        struct scene s = {
            .old = {.group = 10}, .target = targets[i / 2], .is_urgent = i % 2 == 1, .asked = 63};
        assert_int_equal(play(&s), SPLICE_REFUSE);
    }
}

static void ring__keeps_the_pictures_of_a_patient_viewer(void **state)
{
    struct track t = {.group = 10};
    (void)state;
    open_track(&t, 4500);
    for (int step = 0; step <= 100; step++) {
        arrive(&t, step);
    }
    assert_int_equal(t.source.ring.tail, 50);
    assert_int_equal(instant_source_next(&t.source, 55, 4500, 10000), 55);
    assert_int_equal(instant_source_next(&t.source, 54, 4500, 10000), 100);
    t.source.keep_ms = 0;
    arrive(&t, 110);
    assert_int_equal(t.source.ring.tail, 100);
    instant_source_close(&t.source);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(command__is_read_within_its_limits),
        cmocka_unit_test(command__that_is_malformed_is_unknown),
        cmocka_unit_test(budget__bounds_commands_and_fills),
        cmocka_unit_test(switch__takes_the_next_key_frame_without_a_gap_or_an_overlap),
        cmocka_unit_test(switch__between_other_key_frames_leaves_no_gap),
        cmocka_unit_test(urgent_switch__sends_nothing_old_and_repeats_less_than_a_group),
        cmocka_unit_test(urgent_switch__to_a_new_source_takes_its_first_key_frame),
        cmocka_unit_test(switch__leaves_a_rendition_that_has_stopped),
        cmocka_unit_test(switch__to_an_empty_stopped_or_far_late_rendition_is_refused),
        cmocka_unit_test(ring__keeps_the_pictures_of_a_patient_viewer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
