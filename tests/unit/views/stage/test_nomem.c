/* The fold of a stage when memory is short. Each allocation and each write of a record fails once.
 * The record must then be folded as if nothing had failed. */
#include "../../nomem_countdown.h"
#include "broadcasts.h"
#include "records.h"
#include "views/arena.h"
#include "views/schema/raw.h"
#include "views/stage/appearances.h"

#define RECORDS_MAX 64
#define STEPS_MAX   2000
#define HASH_SIZE   32

static enum { UNWATCHED, NOTING, FAILING } mode;
static uint8_t hashes[RECORDS_MAX][HASH_SIZE]; /* of the view after each record, without failures */
static unsigned n_records, n_failures;

__typeof__(arena_alloc) __real_arena_alloc, __wrap_arena_alloc;
__typeof__(fold_put) __real_fold_put, __wrap_fold_put;
__typeof__(fold_delete) __real_fold_delete, __wrap_fold_delete;
__typeof__(views_feed) __real_views_feed, __wrap_views_feed;

void *__wrap_arena_alloc(struct arena *arena, size_t size)
{
    if (allocation_fails()) {
        arena->failed = true;
        return NULL;
    }
    return __real_arena_alloc(arena, size);
}

int __wrap_fold_put(struct fold_txn *txn, const void *key, size_t n, const void *value, size_t len)
{
    return allocation_fails() ? WEIR_ENOMEM : __real_fold_put(txn, key, n, value, len);
}

int __wrap_fold_delete(struct fold_txn *txn, const void *key, size_t n)
{
    return allocation_fails() ? WEIR_ENOMEM : __real_fold_delete(txn, key, n);
}

static void feed_with_failures(const struct batch_record *record, struct error *err)
{
    for (unsigned step = 1; step <= STEPS_MAX; step++) {
        const unsigned n_events = feed.events;
        countdown = step;
        int rc = __real_views_feed(feed.views, VIEW_LIFECYCLE, 0, record, 1, err);
        const bool has_failed = countdown == 0;
        countdown = 0;
        assert_int_equal(rc, has_failed ? WEIR_ENOMEM : 0);
        if (!has_failed) {
            return;
        }
        n_failures++;
        assert_int_equal(feed.events, n_events);
        assert_int_equal(views_offset(feed.views, VIEW_LIFECYCLE, 0), record->offset.v);
    }
    fail_msg("the record has more than %d steps", STEPS_MAX);
}

int __wrap_views_feed(struct views *views, enum view_topic topic, uint32_t partition,
                      const struct batch_record *records, unsigned n, struct error *err)
{
    uint8_t hash[HASH_SIZE];
    if (mode == UNWATCHED) {
        return __real_views_feed(views, topic, partition, records, n, err);
    }
    assert_true(topic == VIEW_LIFECYCLE && n == 1 && n_records < RECORDS_MAX);
    if (mode == NOTING) {
        assert_int_equal(__real_views_feed(views, topic, partition, records, n, err), 0);
        return views_hash(views, topic, partition, hashes[n_records++], err);
    }
    feed_with_failures(records, err);
    assert_int_equal(views_hash(views, topic, partition, hash, err), 0);
    assert_memory_equal(hash, hashes[n_records++], HASH_SIZE);
    return 0;
}

static void check_with_failures(void (*prepare)(void), void (*feed_records)(void))
{
    n_failures = 0;
    for (unsigned run = NOTING; run <= FAILING; run++) {
        mode = UNWATCHED;
        (void)stage_set_up(NULL);
        prepare();
        mode = run;
        n_records = 0;
        feed_records();
        mode = UNWATCHED;
        (void)stage_tear_down(NULL);
    }
    assert_true(n_failures > n_records);
}

/* --- The records of a stage --- */

static void begin_broadcast(void)
{
    go_live(1);
    play_for(1000);
}

static void feed_each_record(void)
{
    Weir__StageLinkRevoke revocation = WEIR__STAGE_LINK_REVOKE__INIT;
    Weir__StageSourcesReset reset = WEIR__STAGE_SOURCES_RESET__INIT;
    const Weir__StageClose close = WEIR__STAGE_CLOSE__INIT;
    revocation.link = reset.nonce = 2;
    assert_int_equal(create_link(2, "noor"), VERDICT_OK);
    const uint32_t guest = join(1, "");
    const uint32_t noor = join(2, "noor");
    assert_int_equal(set_state(guest, SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(set_state(noor, SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(allow_broadcast(noor, true), VERDICT_OK);
    assert_int_equal(broadcast(noor, "noor", "garden"), VERDICT_OK);
    assert_int_equal(try_join(2, "teo"), VERDICT_FENCED);
    (void)join(2, "noor");
    assert_int_equal(put(&revocation.base), VERDICT_OK);
    assert_int_equal(put(&reset.base), VERDICT_OK);
    assert_int_equal(remove_speaker(guest), VERDICT_OK);
    assert_int_equal(put(&close.base), VERDICT_OK);
    feed.now_ms += DAY_MS;
    assert_int_equal(create_link(3, ""), VERDICT_OK); /* it also deletes the expired one */
    assert_int_equal(open_stage(), VERDICT_OK);
}

static void records__are_folded_alike_after_each_failure(void **state)
{
    (void)state;
    check_with_failures(begin_broadcast, feed_each_record);
}

/* --- The erasure of appearances --- */

static void record_two_speakers(void)
{
    go_live(1);
    for (unsigned i = 0; i < 2; i++) {
        const uint32_t id = join(1, "");
        assert_int_equal(set_state(id, SPEAKER_ON_AIR), VERDICT_OK);
        play_for(1000);
        assert_int_equal(remove_speaker(id), VERDICT_OK);
        play_for(4000);
    }
    end_broadcast();
}

static void erase_their_appearances(void)
{
    struct appearance a;
    cut_video(1, 0, 4000);
    assert_int_equal(appearance_of_speaker(feed.views, CHANNEL, 1, feed.now_ms, &a),
                     WEIR_ENOTFOUND);
    delete_video(1);
    assert_int_equal(appearance_of_speaker(feed.views, CHANNEL, 2, feed.now_ms, &a),
                     WEIR_ENOTFOUND);
}

static void appearances__are_erased_alike_after_each_failure(void **state)
{
    (void)state;
    check_with_failures(record_two_speakers, erase_their_appearances);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records__are_folded_alike_after_each_failure),
        cmocka_unit_test(appearances__are_erased_alike_after_each_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
