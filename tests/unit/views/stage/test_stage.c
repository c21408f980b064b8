/* The fold of a stage: its seats, its limits, its ages and its appearances. */
#include <string.h>

#include "broadcasts.h"
#include "proto/lifecycle.pb-c.h"
#include "records.h"
#include "views/erasure/age.h"
#include "views/erasure/erasure.h"
#include "views/stage/appearances.h"
#include "views/stage/priv.h"

static const struct appearance_key newest = {.start_ms = INT64_MAX};

static int count_one(void *n, const struct stored_key *kv)
{
    (void)kv;
    ++*(unsigned *)n;
    return 0;
}

static unsigned count(const struct view_table *table)
{
    unsigned n = 0;
    const struct view_range all = {.prefix = KEY(*table)};
    assert_int_equal(views_scan_range(feed.views, VIEW_LIFECYCLE, 0, all, count_one, &n), 0);
    return n;
}

static void feed_to_engine(const struct bytes *value)
{
    const struct batch_record record = {.offset = LOG_OFFSET(feed.next[VIEW_LIFECYCLE]++),
                                        .timestamp_ms = feed.now_ms,
                                        .key = (const uint8_t *)VIEW_RULES_KEY,
                                        .key_len = (int32_t)strlen(VIEW_RULES_KEY),
                                        .value = value->data,
                                        .value_len = (int32_t)value->len};
    assert_int_equal(views_feed(feed.views, VIEW_LIFECYCLE, 0, &record, 1, NULL), 0);
}

static bool covers_lifecycle(void *data, enum view_topic topic, uint32_t partition)
{
    (void)data;
    (void)partition;
    return topic == VIEW_LIFECYCLE;
}

static void age_by(int64_t ms)
{
    struct age_walk walk = {.views = feed.views, .covers = covers_lifecycle};
    struct bytes record;
    feed.now_ms += ms;
    bytes_init(&record, 1U << 20U);
    while (age_walk_step(&walk, feed.now_ms, &record) == 0) {
        if (record.len > 0) {
            feed_to_engine(&record);
        }
        bytes_reset(&record);
    }
    bytes_close(&record);
}

static void erase(const char *name, bool of_channel)
{
    Weir__Erasure erasure = WEIR__ERASURE__INIT;
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct bytes record;
    erasure.name = message_text(name);
    erasure.of_channel = of_channel;
    erasure.before = INT64_MAX;
    m.level = STAGE_RULES;
    m.erasure = &erasure;
    bytes_init(&record, 1U << 10U);
    message_pack(&record, &m.base);
    feed_to_engine(&record);
    bytes_close(&record);
}

static uint32_t join_on_air(const char *user)
{
    const uint32_t id = join(1, user);
    assert_int_equal(set_state(id, SPEAKER_ON_AIR), VERDICT_OK);
    return id;
}

static struct appearance before(struct appearance_key key)
{
    struct appearance a;
    assert_int_equal(appearance_before(feed.views, CHANNEL, key, feed.now_ms, &a), 0);
    return a;
}

/* --- Seats --- */

static void records__wait_for_their_level(void **state)
{
    (void)state;
    feed_open_topics(&feed, (const uint32_t[VIEW_TOPICS]){[VIEW_LIFECYCLE] = 1});
    feed_rules(&feed, VIEW_LIFECYCLE, VIEW_RULES_15);
    assert_int_equal(open_stage(), VERDICT_MALFORMED);
    assert_false(stage_now()->is_open);
    feed_close(&feed);
}

static void admission__gives_the_lowest_free_seat_to_three(void **state)
{
    uint32_t ids[STAGE_SEATS + 1];
    (void)state;
    for (unsigned i = 0; i <= STAGE_SEATS; i++) {
        ids[i] = join(1, "");
    }
    for (uint32_t i = 0; i < STAGE_SEATS; i++) {
        assert_int_equal(set_state(ids[i], SPEAKER_BACKSTAGE), VERDICT_OK);
        assert_int_equal(stage_speaker(stage_now(), ids[i])->seat, i + 1);
    }
    assert_int_equal(set_state(ids[STAGE_SEATS], SPEAKER_ON_AIR), VERDICT_LIMIT);
    assert_int_equal(stage_speaker(stage_now(), ids[STAGE_SEATS])->state, SPEAKER_WAITING);
    assert_int_equal(set_state(ids[2], SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(remove_speaker(ids[1]), VERDICT_OK);
    assert_int_equal(set_state(ids[1], SPEAKER_ON_AIR), VERDICT_NOT_FOUND);
    assert_int_equal(set_state(ids[STAGE_SEATS], SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(stage_speaker_in_seat(stage_now(), 2)->id, ids[STAGE_SEATS]);
    assert_int_equal(set_state(ids[0], SPEAKER_STATES), VERDICT_MALFORMED);
}

static void removal__needs_the_speakers_nonce(void **state)
{
    Weir__SpeakerRemove m = WEIR__SPEAKER_REMOVE__INIT;
    (void)state;
    m.speaker = join(1, "");
    m.nonce = stage_speaker(stage_now(), m.speaker)->nonce + 1;
    assert_int_equal(put(&m.base), VERDICT_NOT_FOUND);
    assert_int_equal(stage_now()->n_speakers, 1);
}

static void featured_speaker__is_admitted_and_gives_way_to_the_host(void **state)
{
    Weir__StageSet m = WEIR__STAGE_SET__INIT;
    (void)state;
    const uint32_t id = join(1, "");
    m.featured = 1 + id;
    m.layout = 1 + STAGE_FOCUS;
    assert_int_equal(put(&m.base), VERDICT_NOT_FOUND);
    assert_int_equal(stage_now()->layout, STAGE_GRID);
    assert_int_equal(set_state(id, SPEAKER_BACKSTAGE), VERDICT_OK);
    assert_int_equal(put(&m.base), VERDICT_OK);
    assert_int_equal(stage_now()->featured, id);
    assert_int_equal(remove_speaker(id), VERDICT_OK);
    assert_int_equal(stage_now()->featured, STAGE_HOST);
    assert_int_equal(stage_now()->layout, STAGE_FOCUS);
    m.layout = 1 + STAGE_LAYOUTS;
    assert_int_equal(put(&m.base), VERDICT_MALFORMED);
}

static void closing__removes_speakers_but_keeps_links_and_ids(void **state)
{
    const Weir__StageClose close = WEIR__STAGE_CLOSE__INIT;
    const Weir__StageSet renewal = WEIR__STAGE_SET__INIT;
    (void)state;
    const uint32_t id = join_on_air("");
    assert_int_equal(put(&close.base), VERDICT_OK);
    assert_int_equal(count(&stage_speakers), 0);
    assert_int_equal(put(&renewal.base), VERDICT_CLOSED);
    assert_int_equal(try_join(1, ""), VERDICT_CLOSED);
    assert_int_equal(open_stage(), VERDICT_OK);
    assert_int_equal(join(1, ""), id + 1);
}

static void broadcast__needs_consent_and_ends_with_it(void **state)
{
    const char *names[STAGE_CHANNELS_MAX];
    (void)state;
    const uint32_t id = join(1, "noor");
    assert_int_equal(allow_broadcast(id, true), VERDICT_OK);
    assert_int_equal(broadcast(id, "noor", "garden"), VERDICT_FENCED); /* still waiting */
    assert_int_equal(set_state(id, SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(broadcast(id, "teo", "garden"), VERDICT_NOT_FOUND);
    assert_int_equal(broadcast(id, "noor", CHANNEL), VERDICT_MALFORMED);
    assert_int_equal(broadcast(id, "noor", "garden"), VERDICT_OK);
    assert_int_equal(stage_channels(stage_now(), names), 2);
    assert_string_equal(names[1], "garden");
    assert_int_equal(allow_broadcast(id, false), VERDICT_OK);
    assert_int_equal(stage_channels(stage_now(), names), 1);
    assert_int_equal(broadcast(id, "noor", "garden"), VERDICT_FENCED);
    assert_int_equal(before(newest).n_channels, 1);
    assert_string_equal(before(newest).channels[0], "garden");
}

/* --- Links --- */

static void join__is_checked_and_counts_once(void **state)
{
    char long_name[SPEAKER_NAME_CODEPOINTS_MAX + 2] = "";
    Weir__StageJoin m = WEIR__STAGE_JOIN__INIT;
    (void)state;
    memset(long_name, 'a', sizeof(long_name) - 1);
    const char *const wrong[] = {"", "two\nlines", "\xff", long_name};
    m.link = m.nonce = 1;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        m.name = message_text(wrong[i]);
        assert_int_equal(put(&m.base), VERDICT_MALFORMED);
    }
    m.name = long_name + 1;
    assert_int_equal(put(&m.base), VERDICT_OK);
    assert_int_equal(put(&m.base), VERDICT_DUPLICATE);
    assert_int_equal(stage_now()->n_speakers, 1);
    assert_int_equal(try_join(2, ""), VERDICT_NOT_FOUND);
}

static void personal_link__admits_only_its_user_who_waits_once(void **state)
{
    (void)state;
    assert_int_equal(create_link(2, "noor"), VERDICT_OK);
    assert_int_equal(try_join(2, ""), VERDICT_FENCED);
    assert_int_equal(try_join(2, "teo"), VERDICT_FENCED);
    const uint32_t first = join(2, "noor");
    assert_int_not_equal(join(1, "noor"), first);
    assert_int_equal(stage_now()->n_speakers, 1);
}

static void leaked_link__fills_only_its_own_places_until_it_is_revoked(void **state)
{
    Weir__StageLinkRevoke revocation = WEIR__STAGE_LINK_REVOKE__INIT;
    (void)state;
    const uint32_t admitted = join_on_air("");
    for (unsigned i = 0; i < STAGE_LINK_WAITING_MAX; i++) {
        (void)join(1, "");
    }
    assert_int_equal(try_join(1, ""), VERDICT_LIMIT);
    assert_int_equal(create_link(2, ""), VERDICT_OK);
    const uint32_t other = join(2, "");
    revocation.link = 1;
    assert_int_equal(put(&revocation.base), VERDICT_OK);
    assert_int_equal(stage_now()->n_speakers, 2);
    assert_non_null(stage_speaker(stage_now(), admitted));
    assert_non_null(stage_speaker(stage_now(), other));
    assert_int_equal(try_join(1, ""), VERDICT_NOT_FOUND);
    assert_int_equal(put(&revocation.base), VERDICT_NOT_FOUND);
}

static void waiting_people__have_a_limit_for_all_links(void **state)
{
    (void)state;
    for (unsigned i = 0; i < STAGE_SEATS; i++) {
        (void)join_on_air("");
    }
    for (uint64_t link = 2; link <= 5; link++) {
        assert_int_equal(create_link(link, ""), VERDICT_OK);
    }
    for (uint64_t i = 0; i < STAGE_WAITING_MAX - STAGE_PERSONAL_PLACES; i++) {
        (void)join(2 + (i % 4), i == 0 ? "noor" : "");
    }
    assert_int_equal(try_join(1, ""), VERDICT_LIMIT);
    assert_int_equal(try_join(1, "noor"), VERDICT_OK);
    for (unsigned i = 0; i <= STAGE_PERSONAL_PLACES; i++) {
        const char user[] = {'a', 'n', (char)('a' + i), '\0'};
        assert_int_equal(create_link(10 + i, user), VERDICT_OK);
        assert_int_equal(try_join(10 + i, user),
                         i < STAGE_PERSONAL_PLACES ? VERDICT_OK : VERDICT_LIMIT);
    }
    assert_int_equal(stage_now()->n_speakers, STAGE_SPEAKERS_MAX);
}

static void link__has_a_rate_and_is_used_up(void **state)
{
    (void)state;
    for (unsigned n = 0; n < STAGE_LINK_JOINS_MAX; n += STAGE_LINK_PERIOD_JOINS) {
        assert_int_equal(try_join(1, ""), n == 0 ? VERDICT_OK : VERDICT_RATE);
        feed.now_ms += n == 0 ? 0 : STAGE_LINK_PERIOD_MS;
        assert_int_equal(open_stage(), VERDICT_OK);
        for (unsigned i = n == 0 ? 1 : 0; i < STAGE_LINK_PERIOD_JOINS; i++) {
            assert_int_equal(remove_speaker(join(1, "")), VERDICT_OK);
        }
    }
    feed.now_ms += STAGE_LINK_PERIOD_MS;
    assert_int_equal(try_join(1, ""), VERDICT_LIMIT);
}

static void links__have_a_limit_and_expire(void **state)
{
    struct stage_link link;
    (void)state;
    assert_int_equal(create_link(1, ""), VERDICT_DUPLICATE);
    assert_int_equal(create_link(0, ""), VERDICT_MALFORMED);
    for (uint64_t id = 2; id <= STAGE_LINKS_MAX; id++) {
        assert_int_equal(create_link(id, ""), VERDICT_OK);
    }
    assert_int_equal(create_link(99, ""), VERDICT_LIMIT);
    feed.now_ms += DAY_MS;
    assert_int_equal(open_stage(), VERDICT_OK);
    assert_int_equal(stage_link_find(feed.views, CHANNEL, 1, feed.now_ms, &link), WEIR_ENOTFOUND);
    assert_int_equal(try_join(1, ""), VERDICT_NOT_FOUND);
    assert_int_equal(create_link(99, ""), VERDICT_OK);
    assert_int_equal(count(&stage_link_states), 1);
    age_by(DAY_MS);
    assert_int_equal(count(&stage_link_states), 0);
}

/* --- Ages --- */

static void wait__ends_while_the_stage_stays_open(void **state)
{
    (void)state;
    const uint32_t admitted = join_on_air("");
    const uint32_t waiting = join(1, "");
    feed.now_ms += STAGE_WAIT_MS - 1;
    assert_int_equal(open_stage(), VERDICT_OK);
    assert_non_null(stage_speaker(stage_now(), waiting));
    feed.now_ms++;
    assert_null(stage_speaker(stage_now(), waiting));
    assert_int_equal(set_state(waiting, SPEAKER_BACKSTAGE), VERDICT_NOT_FOUND);
    age_by(0);
    assert_int_equal(count(&stage_speakers), 1);
    assert_non_null(stage_speaker(stage_now(), admitted));
}

static void abandoned_stage__closes_with_or_without_a_record(void **state)
{
    (void)state;
    for (unsigned by_age = 0; by_age < 2; by_age++) {
        const int64_t closes_ms = feed.now_ms + STAGE_IDLE_MS;
        (void)join_on_air("");
        feed.now_ms = closes_ms + 5000;
        assert_false(stage_now()->is_open);
        assert_int_equal(stage_now()->n_speakers, 0);
        assert_int_equal(before(newest).end_ms, closes_ms);
        if (by_age != 0) {
            age_by(0);
            assert_int_equal(count(&stage_speakers), 0);
        }
        assert_int_equal(open_stage(), VERDICT_OK);
        assert_int_equal(stage_now()->n_speakers, 0);
        assert_int_equal(before(newest).end_ms, closes_ms);
    }
}

/* --- Appearances --- */

static void appearances__are_the_times_on_air_newest_first(void **state)
{
    struct appearance a;
    (void)state;
    const int64_t start_ms = feed.now_ms;
    const uint32_t noor = join_on_air("noor");
    const uint32_t guest = join_on_air("");
    const uint32_t unseen = join(1, "");
    assert_int_equal(set_state(unseen, SPEAKER_BACKSTAGE), VERDICT_OK);
    feed.now_ms += 1000;
    assert_int_equal(set_state(guest, SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(set_state(noor, SPEAKER_BACKSTAGE), VERDICT_OK);
    feed.now_ms += 1000;
    assert_int_equal(set_state(noor, SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(remove_speaker(guest), VERDICT_OK);

    a = before(newest);
    assert_true(a.key.speaker == noor && a.key.start_ms == start_ms + 2000 && a.end_ms == 0);
    assert_string_equal(a.user, "noor");
    a = before(a.key);
    assert_true(a.key.speaker == guest && a.key.start_ms == start_ms && a.end_ms == feed.now_ms);
    assert_string_equal(a.name, "Noor");
    a = before(a.key);
    assert_true(a.key.speaker == noor && a.end_ms == start_ms + 1000);
    assert_int_equal(appearance_before(feed.views, CHANNEL, a.key, feed.now_ms, &a),
                     WEIR_ENOTFOUND);
    assert_int_equal(appearance_of_speaker(feed.views, CHANNEL, guest, feed.now_ms, &a), 0);
    assert_int_equal(a.key.speaker, guest);
    assert_int_equal(appearance_of_speaker(feed.views, CHANNEL, unseen, feed.now_ms, &a),
                     WEIR_ENOTFOUND);
}

static void appearances__end_sooner_without_an_account(void **state)
{
    (void)state;
    assert_int_equal(remove_speaker(join_on_air("")), VERDICT_OK);
    assert_int_equal(remove_speaker(join_on_air("noor")), VERDICT_OK);
    age_by(APPEARANCE_ANONYMOUS_AGE_MS - 1);
    assert_int_equal(count(&stage_appearances), 2);
    age_by(1);
    assert_int_equal(count(&stage_appearances), 1);
    assert_string_equal(before(newest).user, "noor");
    age_by(APPEARANCE_AGE_MS - APPEARANCE_ANONYMOUS_AGE_MS);
    assert_int_equal(count(&stage_appearances), 0);
}

static void appearances__beyond_the_limit_replace_the_oldest_that_have_ended(void **state)
{
    struct appearance a;
    (void)state;
    const uint32_t lasting = join_on_air("");
    const uint32_t first = join_on_air("");
    const uint32_t busy = join(1, "");
    assert_int_equal(remove_speaker(first), VERDICT_OK);
    for (unsigned i = 0; i < APPEARANCES_MAX + 10; i++) {
        feed.now_ms++;
        assert_int_equal(set_state(busy, SPEAKER_ON_AIR), VERDICT_OK);
        assert_int_equal(set_state(busy, SPEAKER_BACKSTAGE), VERDICT_OK);
    }
    assert_int_equal(count(&stage_appearances), APPEARANCES_MAX + 1);
    assert_int_equal(appearance_of_speaker(feed.views, CHANNEL, lasting, feed.now_ms, &a), 0);
    assert_int_equal(appearance_of_speaker(feed.views, CHANNEL, first, feed.now_ms, &a),
                     WEIR_ENOTFOUND);
}

/* --- Appearances without an account --- */

static bool has_appearance(uint32_t id)
{
    struct appearance a;
    return appearance_of_speaker(feed.views, CHANNEL, id, feed.now_ms, &a) == 0;
}

/* The speaker is on air for two seconds. Four seconds without a speaker follow. */
static uint32_t appear(const char *user)
{
    const uint32_t id = join_on_air(user);
    play_for(2000);
    assert_int_equal(remove_speaker(id), VERDICT_OK);
    play_for(4000);
    return id;
}

static void cut__erases_a_name_with_the_last_of_its_video(void **state)
{
    (void)state;
    go_live(1);
    const uint32_t first = appear("");
    const uint32_t second = appear("");
    const uint32_t noor = appear("noor");
    const uint32_t last = appear("");
    cut_video(1, 6000, 8500); /* without the margin */
    assert_true(has_appearance(second));
    cut_video(1, 8500, 17000);
    assert_false(has_appearance(second));
    assert_true(has_appearance(first) && has_appearance(noor) && has_appearance(last));
    end_broadcast();
    cut_video(1, 0, 5000);
    assert_false(has_appearance(first));
    cut_video(1, 18000, 0);
    assert_false(has_appearance(last));
}

static void cut__keeps_a_name_whose_video_may_be_on_its_way(void **state)
{
    (void)state;
    go_live(1);
    const uint32_t id = join_on_air("");
    play_for(2000);
    assert_int_equal(remove_speaker(id), VERDICT_OK);
    cut_video(1, 0, 2000);
    assert_true(has_appearance(id));
    play_for(4000);
    cut_video(1, 0, 5000);
    assert_false(has_appearance(id));
}

static void deletion__erases_a_name_with_the_last_of_its_recordings(void **state)
{
    (void)state;
    go_live(1);
    const uint32_t in_first = appear("");
    const uint32_t noor = appear("noor");
    const uint32_t in_both = join_on_air("");
    play_for(2000);
    end_broadcast();
    go_live(2);
    play_for(2000);
    assert_int_equal(remove_speaker(in_both), VERDICT_OK);
    end_broadcast();
    trash_video(1);
    trash_video(2);
    assert_true(has_appearance(in_first));
    delete_video(1);
    assert_false(has_appearance(in_first));
    assert_true(has_appearance(in_both));
    delete_video(2);
    assert_false(has_appearance(in_both));
    assert_true(has_appearance(noor));
}

static void name__outlasts_video_that_is_lost_or_expires(void **state)
{
    Weir__BroadcastCut loss = WEIR__BROADCAST_CUT__INIT;
    Weir__BroadcastDelete expiry = WEIR__BROADCAST_DELETE__INIT;
    (void)state;
    loss.broadcast_id = expiry.broadcast_id = 1;
    loss.is_loss = expiry.has_expired = true;
    go_live(1);
    const uint32_t id = appear("");
    end_broadcast();
    assert_int_equal(put(&loss.base), VERDICT_OK);
    assert_int_equal(put(&expiry.base), VERDICT_OK);
    assert_true(has_appearance(id));
}

/* --- Erasure --- */

static int refuse_entry(void *data, const struct indexed_entry *entry)
{
    (void)data;
    (void)entry;
    return WEIR_EEXISTS;
}

static void erasure__takes_a_user_off_the_stage_and_a_channels_stage_away(void **state)
{
    Weir__StageSet m = WEIR__STAGE_SET__INIT;
    struct fold_txn *txn = NULL;
    (void)state;
    assert_int_equal(create_link(2, "noor"), VERDICT_OK);
    m.featured = 1 + join_on_air("noor");
    assert_int_equal(put(&m.base), VERDICT_OK);
    (void)join_on_air("");
    assert_int_equal(views_read_begin(feed.views, VIEW_LIFECYCLE, 0, &txn), 0);
    const struct entry_owner nobody = {OWNER_USER, ""};
    assert_int_equal(erasure_index_scan(txn, nobody, NULL, refuse_entry, NULL), 0);
    views_read_end(txn);

    erase("noor", false);
    assert_int_equal(stage_now()->featured, STAGE_HOST);
    assert_null(stage_speaker_in_seat(stage_now(), 1));
    assert_int_equal(count(&stage_speakers), 1);
    assert_int_equal(count(&stage_link_states), 1);
    assert_int_equal(count(&stage_appearances), 1);
    erase(CHANNEL, true);
    assert_int_equal(count(&stage_states) + count(&stage_speakers) + count(&stage_link_states) +
                         count(&stage_appearances),
                     0);
}

#define WITH_STAGE(name) cmocka_unit_test_setup_teardown(name, stage_set_up, stage_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records__wait_for_their_level),
        WITH_STAGE(admission__gives_the_lowest_free_seat_to_three),
        WITH_STAGE(removal__needs_the_speakers_nonce),
        WITH_STAGE(featured_speaker__is_admitted_and_gives_way_to_the_host),
        WITH_STAGE(closing__removes_speakers_but_keeps_links_and_ids),
        WITH_STAGE(broadcast__needs_consent_and_ends_with_it),
        WITH_STAGE(join__is_checked_and_counts_once),
        WITH_STAGE(personal_link__admits_only_its_user_who_waits_once),
        WITH_STAGE(leaked_link__fills_only_its_own_places_until_it_is_revoked),
        WITH_STAGE(waiting_people__have_a_limit_for_all_links),
        WITH_STAGE(link__has_a_rate_and_is_used_up),
        WITH_STAGE(links__have_a_limit_and_expire),
        WITH_STAGE(wait__ends_while_the_stage_stays_open),
        WITH_STAGE(abandoned_stage__closes_with_or_without_a_record),
        WITH_STAGE(appearances__are_the_times_on_air_newest_first),
        WITH_STAGE(appearances__end_sooner_without_an_account),
        WITH_STAGE(appearances__beyond_the_limit_replace_the_oldest_that_have_ended),
        WITH_STAGE(cut__erases_a_name_with_the_last_of_its_video),
        WITH_STAGE(cut__keeps_a_name_whose_video_may_be_on_its_way),
        WITH_STAGE(deletion__erases_a_name_with_the_last_of_its_recordings),
        WITH_STAGE(name__outlasts_video_that_is_lost_or_expires),
        WITH_STAGE(erasure__takes_a_user_off_the_stage_and_a_channels_stage_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
