/* Where a viewer in instant mode continues, also after the source has changed its link. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/edge/instant/source.h"

static void viewer__that_is_new_or_late_continues_at_the_newest_key_frame(void **state)
{
    struct instant_source s = {0};
    (void)state;
    instant_source_init(&s, &(struct edge_path){0});
    assert_int_equal(instant_source_next(&s, INSTANT_NO_KEY, 1000, 0), INSTANT_NO_KEY);
    for (int64_t i = 0; i < 30; i++) {
        assert_int_equal(ring_append(&s.ring, i * 100, "h", 1, "p", 1), 0);
    }
    s.key = 25;
    ring_trim(&s.ring, 5);
    assert_int_equal(instant_source_next(&s, INSTANT_NO_KEY, 1000, 3000), 25);
    assert_int_equal(instant_source_next(&s, 4, 1000, 3000), 25);
    assert_int_equal(instant_source_next(&s, 19, 1000, 3000), 25);
    assert_int_equal(instant_source_next(&s, 21, 1000, 3000), 21);
    assert_int_equal(instant_source_next(&s, 26, 1000, 9000), 26); /* there is no later key frame */
    ring_trim(&s.ring, 27);
    assert_int_equal(instant_source_next(&s, 26, 1000, 3000), INSTANT_NO_KEY);
    instant_source_close(&s);
}

#define GROUP 10 /* pictures from one key frame to the next */

/* The link sends these pictures. Each worker encodes other bytes. */
static void receive(struct instant_source *s, char worker, int first, int last)
{
    for (int i = first; i <= last; i++) {
        const struct wire_chunk chunk = {.key = i % GROUP == 0, .dts = i, .fragment = {&worker, 1}};
        struct wire_frame frame;
        struct bytes message;
        bytes_init(&message, 1024);
        wire_put_chunk(&message, &chunk);
        assert_int_equal(wire_next(message.data, message.len, &frame, NULL), 1);
        assert_int_equal(instant_source_take(s, &frame, message.data, 0), 0);
        bytes_close(&message);
    }
}

/* A viewer at `cursor` gets exactly these pictures. */
static void assert_gets(const struct instant_source *s, uint64_t cursor, int first, int last)
{
    cursor = instant_source_next(s, cursor, 1000, 0);
    for (int i = first; i <= last; i++) {
        struct wire_frame frame;
        struct wire_chunk chunk;
        size_t n = 0;
        assert_true(cursor < s->ring.head);
        const uint8_t *bytes = ring_span(&s->ring, cursor, 0, &n, &cursor);
        assert_int_equal(wire_next(bytes + 2, n - 2, &frame, NULL), 1);
        assert_int_equal(wire_get_chunk(&frame, &chunk), 0);
        assert_int_equal(chunk.dts, i);
    }
    assert_int_equal(cursor, s->ring.head);
}

/* The first link has sent the pictures 0 to 14. */
static int with_pictures(void **state)
{
    static struct instant_source s;
    s = (struct instant_source){0};
    instant_source_init(&s, &(struct edge_path){0});
    receive(&s, 'a', 0, 14);
    instant_source_relink(&s);
    *state = &s;
    return 0;
}

static int close_source(void **state)
{
    instant_source_close(*state);
    return 0;
}

static void link__that_repeats_pictures_continues_without_a_repeat_or_a_gap(void **state)
{
    receive(*state, 'a', 0, 12);
    instant_source_relink(*state);
    receive(*state, 'a', 10, 17);
    assert_gets(*state, 15, 15, 17);
    assert_gets(*state, INSTANT_NO_KEY, 10, 17);
}

static void link__after_a_gap_continues_at_a_key_frame(void **state)
{
    receive(*state, 'a', 17, 22);
    assert_gets(*state, 15, 20, 22);
}

static void link__of_another_worker_repeats_from_its_key_frame(void **state)
{
    receive(*state, 'b', 10, 16);
    assert_gets(*state, 15, 10, 16);
}

static void link__that_differs_after_a_known_key_frame_waits_for_the_next(void **state)
{
    receive(*state, 'a', 10, 11);
    receive(*state, 'b', 12, 21);
    assert_gets(*state, 15, 20, 21);
}

static void purge__drops_the_pictures_that_the_next_link_does_not_send(void **state)
{
    struct instant_source *s = *state;
    instant_source_withdraw(s);
    receive(s, 'a', 15, 19);
    assert_true(s->is_withdrawn);
    receive(s, 'a', 20, 21);
    assert_false(s->is_withdrawn);
    assert_gets(s, 12, 20, 21);
    assert_gets(s, INSTANT_NO_KEY, 20, 21);
}

static void purge__of_older_video_costs_viewers_no_picture(void **state)
{
    struct instant_source *s = *state;
    instant_source_withdraw(s);
    receive(s, 'a', 10, 16);
    assert_false(s->is_withdrawn);
    assert_gets(s, 15, 15, 16);
    assert_gets(s, 3, 10, 16);
}

static void purge__shows_no_false_picture_behind_a_true_key_frame(void **state)
{
    struct instant_source *s = *state;
    instant_source_withdraw(s);
    receive(s, 'a', 10, 11);
    assert_true(s->is_withdrawn);
    receive(s, 'b', 12, 21);
    assert_false(s->is_withdrawn);
    assert_gets(s, 12, 20, 21);
}

static bool is_never_cut(const struct instant_source *s)
{
    (void)s;
    return false;
}

static struct instant_source successor_with(int first, int last)
{
    struct instant_source s = {0};
    instant_source_init(&s, &(struct edge_path){0});
    receive(&s, 'a', first, last);
    return s;
}

static void succeed(struct instant_source *s, struct instant_source *old)
{
    static const struct instant_source_ops ops = {.is_cut = is_never_cut};
    old->ops = &ops;
    instant_source_succeed(s, old);
}

static void successor__is_ready_when_it_has_the_newest_picture(void **state)
{
    struct instant_source s = successor_with(10, 13), later = successor_with(20, 22);
    assert_false(instant_source_has_reached(&s, *state));
    receive(&s, 'a', 14, 14);
    assert_true(instant_source_has_reached(&s, *state));
    assert_false(instant_source_has_reached(&later, *state));
    instant_source_close(&s);
    instant_source_close(&later);
}

static void successor__that_is_ahead_adds_its_pictures_without_a_gap(void **state)
{
    struct instant_source s = successor_with(10, 22);
    succeed(&s, *state);
    receive(&s, 'a', 23, 24);
    assert_gets(&s, 15, 15, 24);
    assert_gets(&s, INSTANT_NO_KEY, 20, 24);
    instant_source_close(&s);
}

static void successor__that_is_behind_repeats_nothing(void **state)
{
    struct instant_source s = successor_with(0, 11);
    receive(*state, 'a', 10, 21);
    succeed(&s, *state);
    receive(&s, 'a', 12, 23);
    assert_gets(&s, 22, 22, 23);
    instant_source_close(&s);
}

static void successor__after_a_purge_shows_only_what_its_next_link_sends(void **state)
{
    struct instant_source s = successor_with(10, 16);
    instant_source_withdraw(&s);
    succeed(&s, *state);
    assert_true(s.is_withdrawn);
    receive(&s, 'a', 17, 21);
    assert_gets(&s, 15, 20, 21);
    instant_source_close(&s);
}

#define WITH_PICTURES(test) cmocka_unit_test_setup_teardown(test, with_pictures, close_source)

static void relay__keeps_only_the_cues_that_count(void **state)
{
    static const char *const messages[] = {"cue 1 1 en 0 1000\nold",    "cue 2 2 en 0 9000\nguess",
                                           "cue 3 3 en 0 9000\nsecret", "cue 4",
                                           "cue 5 2 en 0 9000\nright",  "cue 6 3 en 0 9000\n"};
    struct instant_source s = {0};
    size_t n = 0;
    uint64_t next = 0;
    (void)state;
    instant_source_init(&s, &(struct edge_path){0});
    for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++) {
        assert_true(instant_cues_take(&s.cues, messages[i], strlen(messages[i])));
    }
    receive(&s, 'a', 12 * INSTANT_TICKS_PER_S, 12 * INSTANT_TICKS_PER_S);
    for (size_t i = 4; i < 6; i++) {
        const uint8_t *frame = ring_span(&s.cues.ring, next, 0, &n, &next);
        assert_int_equal(n - 2, strlen(messages[i]));
        assert_memory_equal(frame + 2, messages[i], n - 2);
    }
    assert_int_equal(next, s.cues.ring.head);
    assert_int_equal(ring_find(&s.cues.ring, 5), next - 1);
    instant_source_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(relay__keeps_only_the_cues_that_count),
        cmocka_unit_test(viewer__that_is_new_or_late_continues_at_the_newest_key_frame),
        WITH_PICTURES(link__that_repeats_pictures_continues_without_a_repeat_or_a_gap),
        WITH_PICTURES(link__after_a_gap_continues_at_a_key_frame),
        WITH_PICTURES(link__of_another_worker_repeats_from_its_key_frame),
        WITH_PICTURES(link__that_differs_after_a_known_key_frame_waits_for_the_next),
        WITH_PICTURES(purge__drops_the_pictures_that_the_next_link_does_not_send),
        WITH_PICTURES(purge__shows_no_false_picture_behind_a_true_key_frame),
        WITH_PICTURES(purge__of_older_video_costs_viewers_no_picture),
        WITH_PICTURES(successor__is_ready_when_it_has_the_newest_picture),
        WITH_PICTURES(successor__that_is_ahead_adds_its_pictures_without_a_gap),
        WITH_PICTURES(successor__that_is_behind_repeats_nothing),
        WITH_PICTURES(successor__after_a_purge_shows_only_what_its_next_link_sends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
