#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/ingest/position.h"
#include "nodes/ingest/tracking/channel_copy.h"

#define SECOND 90000ll
#define LOWER  (1u << 1)
#define EPOCH  40

/* A channel with up to three renditions, whose segments last 2 s and start at 1 s. */
struct world {
    struct lifecycle_channel channel;
    struct lifecycle_rendition renditions[3];
    struct lifecycle_segment segments[3][8];
    struct backlog backlog;
};

static void world_init(struct world *w)
{
    static const uint8_t data[8] = {0};
    memset(w, 0, sizeof(*w));
    w->channel.session_epoch = EPOCH;
    backlog_init(&w->backlog);
    for (int64_t s = 1; s <= 15; s += 2) {
        struct wire_video v = {s * SECOND, 0, true, data, sizeof(data)};
        assert_non_null(
            backlog_add(&w->backlog, &(struct wire_track){.type = WIRE_VIDEO, .video = v}));
    }
}

/* The rendition has n whole segments, numbered from `first`, then `parts` parts of 0.5 s. */
static void has(struct world *w, unsigned id, int64_t epoch, uint64_t first, unsigned n,
                uint32_t parts)
{
    struct lifecycle_rendition *r = &w->renditions[w->channel.n_renditions];
    r->id = id;
    r->session_epoch = epoch;
    r->target_duration_ms = 2000;
    for (unsigned i = 0; i < n + (parts > 0 ? 1u : 0u); i++) {
        struct lifecycle_segment *s = &w->segments[w->channel.n_renditions][i];
        s->msn = first + i;
        s->start_us = 1000000 + 2000000ll * i;
        s->complete = i < n;
        s->n_parts = i < n ? 4 : parts;
        r->segments[r->n_segments++] = s;
    }
    r->next_msn = first + n;
    r->next_part = parts;
    r->end_us = 1000000 + 2000000ll * n + 500000ll * parts;
    w->channel.renditions[w->channel.n_renditions++] = r;
    w->channel.first_broadcast = 7; /* as after a division */
    w->channel.end_us = r->end_us > w->channel.end_us ? r->end_us : w->channel.end_us;
}

/* A node that is no home must find the same position in its copy of the channel. */
static void find(const struct world *w, uint32_t renditions, struct position *ret)
{
    struct channel_copy copy;
    struct position away;
    struct bytes sent;
    bytes_init(&sent, CHANNEL_COPY_BYTES_MAX);
    assert_int_equal(channel_copy_write(&(struct channel_copy){.live = &w->channel}, &sent), 0);
    assert_int_equal(channel_copy_parse(sent.data, sent.len - 1, &copy), WEIR_EPROTO);
    assert_int_equal(channel_copy_parse(sent.data, sent.len, &copy), 0);
    position_find(&w->channel, &w->backlog, renditions, ret);
    position_find(copy.live, &w->backlog, renditions, &away);
    assert_int_equal(copy.live->first_broadcast, w->channel.first_broadcast);
    assert_int_equal(away.from_us, ret->from_us);
    assert_int_equal(away.renditions, ret->renditions);
    assert_int_equal(away.discontinuity, ret->discontinuity);
    assert_int_equal(away.target_duration_ms, ret->target_duration_ms);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        assert_int_equal(away.first_msn[i], ret->first_msn[i]);
        assert_int_equal(away.next[i].msn, ret->next[i].msn);
        assert_int_equal(away.next[i].part, ret->next[i].part);
    }
    struct wire_start start = {0}, start_away = {0};
    position_join(&w->channel, ret, &start);
    position_join(copy.live, &away, &start_away);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        assert_int_equal(start.joins[i].end, start_away.joins[i].end);
        assert_memory_equal(&start.joins[i].ends, &start_away.joins[i].ends,
                            sizeof(struct wire_ends));
    }
    channel_copy_close(&copy);
    bytes_close(&sent);
}

static void new_broadcast__starts_at_the_first_key_frame(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    find(&w, LOWER, &p);
    assert_int_equal(p.from_us, 1000000);
    assert_true(p.renditions == LOWER && !p.discontinuity);
    assert_int_equal(p.first_msn[0], 0);
    assert_int_equal(p.target_duration_ms, 0);
    backlog_close(&w.backlog);
}

static void position__is_missing_without_a_key_frame(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    memset(&w, 0, sizeof(w));
    w.channel.session_epoch = EPOCH;
    backlog_init(&w.backlog);
    find(&w, LOWER, &p);
    assert_true(p.from_us == BACKLOG_NONE);
    backlog_close(&w.backlog);
}

static void new_worker__continues_the_open_segment(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 0, 3, 2);
    has(&w, 1, EPOCH, 0, 3, 1);
    find(&w, LOWER, &p);
    assert_int_equal(p.from_us, 7000000);
    assert_true(p.first_msn[0] == 3 && p.first_msn[1] == 3);
    assert_true(p.next[0].msn == 3 && p.next[0].part == 2);
    assert_true(p.next[1].msn == 3 && p.next[1].part == 1);
    assert_true(p.renditions == LOWER && !p.discontinuity);
    assert_int_equal(p.target_duration_ms, 2000);
    backlog_close(&w.backlog);
}

static void position__goes_back_to_the_last_segment_with_a_key_frame(void **state)
{
    struct world w;
    struct position p;
    struct lifecycle_part key = {.independent = true}, other = {.independent = false};
    static const uint8_t data[8] = {0};
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 0, 3, 2); /* the last two start without a key frame */
    for (unsigned i = 0; i < 4; i++) {
        w.segments[0][i].parts = i < 2 ? &key : &other;
    }
    find(&w, 0, &p);
    assert_int_equal(p.from_us, 3000000);
    assert_true(p.first_msn[0] == 1 && p.next[0].msn == 3 && p.next[0].part == 2);
    /* No segment is open, and the next one has no key frame at its start either. */
    backlog_close(&w.backlog);
    backlog_init(&w.backlog);
    struct wire_video v = {3 * SECOND, 0, true, data, sizeof(data)};
    assert_non_null(backlog_add(&w.backlog, &(struct wire_track){.type = WIRE_VIDEO, .video = v}));
    w.renditions[0].next_part = 0;
    w.renditions[0].end_us = 7000000;
    w.renditions[0].n_segments = 3;
    find(&w, 0, &p);
    assert_int_equal(p.from_us, 3000000);
    assert_true(p.first_msn[0] == 1 && p.next[0].msn == 3 && p.next[0].part == 0);
    assert_false(p.discontinuity);
    backlog_close(&w.backlog);
}

static void low_rendition__that_lags_is_fed_from_its_position(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 10, 4, 1);
    has(&w, 1, EPOCH, 7, 3, 0); /* has other numbers, and is a segment behind */
    find(&w, LOWER, &p);
    assert_int_equal(p.from_us, 7000000);
    assert_true(p.first_msn[0] == 13 && p.first_msn[1] == 10);
    assert_true(p.next[0].msn == 14 && p.next[0].part == 1);
    assert_true(p.next[1].msn == 10 && p.next[1].part == 0);
    assert_int_equal(position_needed_us(&w.channel, LOWER), 7000000);
    assert_int_equal(position_needed_us(&w.channel, 0), 9000000);
    backlog_close(&w.backlog);
}

static void low_rendition__without_input_is_abandoned(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 0, 4, 1);
    has(&w, 1, EPOCH, 0, 1, 0);
    backlog_trim(&w.backlog, 9000000);
    find(&w, LOWER, &p);
    assert_int_equal(p.from_us, 9000000);
    assert_int_equal(p.renditions, 0);
    assert_true(p.next[0].msn == 4 && p.next[0].part == 1);
    backlog_close(&w.backlog);
}

static void missing_input__is_a_discontinuity_after_the_open_segment(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 0, 2, 3);
    backlog_trim(&w.backlog, 11000000);
    find(&w, 0, &p);
    assert_int_equal(p.from_us, 11000000);
    assert_true(p.discontinuity);
    assert_true(p.first_msn[0] == 3 && p.next[0].msn == 3 && p.next[0].part == 0);
    backlog_close(&w.backlog);
}

static void new_session__continues_the_numbers_of_each_rendition(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH - 1, 0, 5, 0);
    has(&w, 1, EPOCH - 1, 0, 4, 0);
    find(&w, LOWER, &p);
    assert_int_equal(p.from_us, 1000000);
    assert_true(p.first_msn[0] == 5 && p.first_msn[1] == 4);
    assert_true(p.next[0].msn == 5 && p.next[1].msn == 4);
    assert_int_equal(p.target_duration_ms, 2000);
    assert_true(position_needed_us(&w.channel, LOWER) == BACKLOG_NONE);
    backlog_close(&w.backlog);
}

static void late_rendition__keeps_its_numbers_when_the_replay_begins_before_it(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 0, 4, 1);
    has(&w, 1, EPOCH, 0, 3, 2);
    has(&w, 2, EPOCH, 4, 0, 1);
    w.segments[2][0].start_us = 9000000;
    w.renditions[2].end_us = 9500000;
    find(&w, 0xe, &p);
    assert_true(p.from_us == 7000000 && p.renditions == 0xe);
    assert_true(p.first_msn[2] == 3 && p.next[2].msn == 4 && p.next[2].part == 1);
    assert_true(p.first_msn[3] == 3 && p.next[3].msn == 3); /* a new one */
    backlog_close(&w.backlog);
}

static void renditions__keep_their_numbers_and_continue_unless_their_track_is_gone(void **state)
{
    struct world w;
    struct plan wanted = {{"", "720p", "audio"}}, numbered;
    (void)state;
    world_init(&w);
    has(&w, 1, EPOCH, 0, 1, 0);
    has(&w, 2, EPOCH, 0, 1, 0);
    has(&w, 4, EPOCH, 0, 1, 0);
    memcpy(w.renditions[0].name, "360p", 5);
    memcpy(w.renditions[1].name, "track1", 7);
    memcpy(w.renditions[2].name, "audio", 6);
    assert_int_equal(position_number(&w.channel, &wanted, &numbered), 1 << 1 | 1 << 3 | 1 << 4);
    assert_string_equal(numbered.names[3], "720p");
    backlog_close(&w.backlog);
}

static void new_worker__continues_watched_renditions_and_leaves_others_paused(void **state)
{
    const struct plan numbered = {.names = {"", "720p", "360p", "160p"}};
    struct wire_start start = {0};
    struct world w;
    struct position p;
    (void)state;
    world_init(&w);
    has(&w, 0, EPOCH, 0, 5, 2);
    has(&w, 1, EPOCH, 0, 5, 1);
    has(&w, 2, EPOCH, 0, 1, 0);
    w.renditions[2].is_paused = true;
    find(&w, 2 | 4 | 8, &p);
    assert_int_equal(p.from_us, 11000000);
    assert_true(p.first_msn[2] == 5 && p.next[2].msn == 5);
    position_on_demand(&w.channel, &numbered, 2 | 4 | 8, &p, &start);
    assert_int_equal(start.paused, 4 | 8);

    p.renditions &= ~2u; /* its input is lost */
    position_on_demand(&w.channel, &numbered, 2, &p, &start);
    assert_true((start.paused & 2) != 0 && start.next[1].msn == 7);
    backlog_close(&w.backlog);
}

static void position__continues_behind_an_incomplete_journal(void **state)
{
    (void)state;
    struct world w;
    struct position p;
    world_init(&w);
    w.channel.floor_msn = 1026;
    find(&w, LOWER, &p);
    assert_true(p.first_msn[0] == 1026 && p.first_msn[1] == 1026);
    has(&w, 0, EPOCH, 0, 2, 1);
    w.renditions[0].next_msn = 1026;
    w.renditions[0].next_part = 0;
    find(&w, LOWER, &p);
    assert_true(p.discontinuity && p.from_us == 7000000);
    assert_true(p.first_msn[0] == 1026 && p.next[0].msn == 1026 && p.next[1].msn == 1026);
    backlog_close(&w.backlog);
}

/* The source ends at 7 s, and the lower rendition one part earlier. */
static void world_after_reconnect(struct world *w)
{
    world_init(w);
    has(w, 0, EPOCH - 1, 0, 3, 0);
    has(w, 1, EPOCH - 1, 0, 2, 3);
    w->segments[0][2].ends = (struct lifecycle_ends){0xf0000000, 0, -900};
    w->segments[1][2].ends = (struct lifecycle_ends){8, 3, 450};
    backlog_trim(&w->backlog, 7000000);
}

static void new_session__may_join_only_at_the_end_of_the_source(void **state)
{
    struct world w;
    struct position p;
    struct wire_start start = {0};
    (void)state;
    world_after_reconnect(&w);
    find(&w, LOWER, &p);
    position_join(&w.channel, &p, &start);
    assert_true(start.joins[0].end == 7 * SECOND && start.joins[0].ends.audio_ticks == -900);
    assert_true(start.joins[1].end == 13 * SECOND / 2 && start.joins[1].ends.init_crc32c == 8);
    w.channel.floor_msn = 1026;
    find(&w, LOWER, &p);
    assert_false(p.may_join);
    w.channel.floor_msn = 0;
    backlog_trim(&w.backlog, 9000000);
    find(&w, LOWER, &p);
    assert_false(p.may_join || p.discontinuity);
    backlog_close(&w.backlog);
}

static void join__whose_input_is_lost_gets_a_discontinuity(void **state)
{
    struct world w;
    struct position p;
    (void)state;
    world_after_reconnect(&w);
    w.renditions[1].session_epoch = EPOCH;
    w.renditions[1].session_joins = true;
    find(&w, LOWER, &p);
    assert_true(p.may_join && !p.discontinuity);
    backlog_trim(&w.backlog, 9000000);
    find(&w, LOWER, &p);
    assert_true(!p.may_join && p.discontinuity);
    backlog_close(&w.backlog);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(position__continues_behind_an_incomplete_journal),
        cmocka_unit_test(new_worker__continues_watched_renditions_and_leaves_others_paused),
        cmocka_unit_test(new_session__may_join_only_at_the_end_of_the_source),
        cmocka_unit_test(join__whose_input_is_lost_gets_a_discontinuity),
        cmocka_unit_test(new_broadcast__starts_at_the_first_key_frame),
        cmocka_unit_test(position__is_missing_without_a_key_frame),
        cmocka_unit_test(new_worker__continues_the_open_segment),
        cmocka_unit_test(position__goes_back_to_the_last_segment_with_a_key_frame),
        cmocka_unit_test(low_rendition__that_lags_is_fed_from_its_position),
        cmocka_unit_test(low_rendition__without_input_is_abandoned),
        cmocka_unit_test(missing_input__is_a_discontinuity_after_the_open_segment),
        cmocka_unit_test(new_session__continues_the_numbers_of_each_rendition),
        cmocka_unit_test(late_rendition__keeps_its_numbers_when_the_replay_begins_before_it),
        cmocka_unit_test(renditions__keep_their_numbers_and_continue_unless_their_track_is_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
