/* The lifecycle fold when memory is short: for every record, each allocation fails once; after
 * feeding the record again the state must be right. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "../../nomem_countdown.h"
#include "lifecycle_feed.h"
#include "views/priv.h"
#include "views/record.h"
#include "views/upload/upload.h"

#define ALLOCATIONS_MAX 400

int __real_views_feed(struct views *views, enum view_topic topic, uint32_t partition,
                      const struct batch_record *records, unsigned n, struct error *err);
int __wrap_views_feed(struct views *views, enum view_topic topic, uint32_t partition,
                      const struct batch_record *records, unsigned n, struct error *err);

static bool armed;
static unsigned n_failures;

/* Feeds a record with its first, second, ... allocation failing, until it succeeds. */
int __wrap_views_feed(struct views *views, enum view_topic topic, uint32_t partition,
                      const struct batch_record *records, unsigned n, struct error *err)
{
    for (unsigned i = 1; armed && i <= ALLOCATIONS_MAX; i++) {
        countdown = i;
        int rc = __real_views_feed(views, topic, partition, records, n, err);
        countdown = 0;
        if (rc == 0) {
            return 0;
        }
        n_failures++;
        /* As the engine does at its next tick. */
        assert_int_equal(views_reopen(views, err), 0);
        assert_int_equal(views_offset(views, topic, partition), records[0].offset.v);
    }
    return __real_views_feed(views, topic, partition, records, n, err);
}

static void feed_body(struct lifecycle_feed *f, const ProtobufCMessage *body)
{
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    r.channel = message_text(f->channel);
    record_set_body(&r.base, body);
    assert_int_equal(feed_record(f, &r), VERDICT_OK);
}

static void follows(struct lifecycle_feed *f)
{
    Weir__FollowChange change = WEIR__FOLLOW_CHANGE__INIT;
    Weir__FollowerChange follower = WEIR__FOLLOWER_CHANGE__INIT;
    Weir__FollowsConfirm confirm = WEIR__FOLLOWS_CONFIRM__INIT;
    Weir__FollowsErase erase = WEIR__FOLLOWS_ERASE__INIT;
    Weir__FollowCheck check = WEIR__FOLLOW_CHECK__INIT;
    Weir__FollowsForget forget = WEIR__FOLLOWS_FORGET__INIT;
    Weir__FollowsSweep sweep = WEIR__FOLLOWS_SWEEP__INIT;
    change.channel = follower.user = check.channel = message_text("mara");
    change.follow = true;
    change.account_ms = erase.account_ms = follower.earlier_ms = sweep.era = 1;
    follower.since_ms = follower.version = confirm.version = 1000;
    confirm.channels = forget.names = &change.channel;
    confirm.n_channels = forget.n_names = 1;
    forget.of_channel = true;
    feed_rules(f, VIEW_RULES_13);
    feed_body(f, &change.base);
    feed_body(f, &follower.base);
    feed_body(f, &confirm.base);
    feed_body(f, &check.base);
    feed_body(f, &sweep.base);
    feed_body(f, &erase.base);
    follower.since_ms = 0;
    follower.version++;
    feed_body(f, &follower.base);
    feed_body(f, &forget.base);
}

static void broadcast(struct lifecycle_feed *f)
{
    feed_rules(f, VIEW_RULES_7);
    feed_live(f);
    feed_segments(f, 0, 0, 1);
    assert_int_equal(feed_part(f, 0, 1, 0, false), VERDICT_OK);
    assert_int_equal(feed_thumbnail(f, "0000000000000abc/t.jpg"), VERDICT_OK);
    assert_int_equal(feed_claim(f, "n3", 0xdef), VERDICT_OK);
    assert_int_equal(feed_assign(f, f->session, "n1"), VERDICT_OK);
    assert_int_equal(feed_start(f, 0, 2, false), VERDICT_OK);
    assert_int_equal(feed_part(f, 0, 2, 0, false), VERDICT_OK);
    assert_int_equal(feed_part(f, 0, 2, 1, true), VERDICT_OK);
    feed_segments(f, 0, 3, 1);
    assert_int_equal(feed_clip(f, 1, 0, 6000), VERDICT_OK);
    assert_int_equal(feed_cut(f, 0, 1000), VERDICT_OK);
    assert_int_equal(feed_end(f, f->session), VERDICT_OK);
    assert_int_equal(feed_task(f, TASK_BUCKET, TASK_REQUEST, 0), VERDICT_OK);
    assert_int_equal(feed_delete(f, FEED_BROADCAST, 0), VERDICT_OK);
    assert_int_equal(feed_clip_delete(f, 1), VERDICT_OK);
}

static void captions(struct lifecycle_feed *f)
{
    static uint8_t list[] = "\0\0\0\0\0\0\x10\0\x03\xe8text";
    Weir__CaptionCue cue = WEIR__CAPTION_CUE__INIT;
    Weir__CaptionTrack track = WEIR__CAPTION_TRACK__INIT;
    cue.language = cue.text = track.language = message_text("en");
    track.broadcast_id = FEED_BROADCAST;
    track.cues = (ProtobufCBinaryData){sizeof(list), list};
    f->channel = "spoken";
    feed_rules(f, VIEW_RULES_14);
    feed_live(f);
    feed_segments(f, 0, 0, 1);
    for (unsigned i = 0; i < 3; i++) {
        cue.id = message_text(i == 0 ? "a" : "b");
        feed_body(f, &cue.base);
    }
    feed_segments(f, 0, 1, 2);
    assert_int_equal(feed_clip(f, 2, 0, 6000), VERDICT_OK);
    assert_int_equal(feed_cut(f, 2000, 3000), VERDICT_OK);
    assert_int_equal(feed_end(f, f->session), VERDICT_OK);
    f->now_ms += 1000;
    for (; track.piece < 2; track.piece++) {
        track.more = track.piece == 0;
        feed_body(f, &track.base);
    }
    assert_int_equal(feed_delete(f, FEED_BROADCAST, 0), VERDICT_OK);
}

static void fold__repeats_a_record_that_ran_out_of_memory(void **state)
{
    (void)state;
    struct lifecycle_feed calm, short_of_memory;
    uint8_t x[32], y[32];
    feed_open(&calm);
    broadcast(&calm);
    follows(&calm);
    captions(&calm);
    feed_hash(&calm, x);
    feed_close(&calm);
    feed_open(&short_of_memory);
    armed = true;
    broadcast(&short_of_memory);
    follows(&short_of_memory);
    captions(&short_of_memory);
    armed = false;
    feed_hash(&short_of_memory, y);
    feed_close(&short_of_memory);
    assert_memory_equal(x, y, sizeof(x));
    assert_true(n_failures >= 20);
}

static void upload(enum upload_ending how, bool lacks_memory, uint8_t ret_hash[32])
{
    struct lifecycle_feed f;
    feed_open(&f);
    feed_rules(&f, UPLOAD_RULES);
    armed = lacks_memory;
    assert_int_equal(feed_upload(&f, FEED_BROADCAST, 1), VERDICT_OK);
    assert_int_equal(feed_upload_piece(&f, 0, 1), VERDICT_OK);
    f.worker = f.next;
    assert_int_equal(feed_task(&f, TASK_UPLOAD, TASK_CLAIM, 0), VERDICT_OK);
    assert_int_equal(feed_upload_segment(&f, 0), VERDICT_OK);
    assert_int_equal(feed_upload_end(&f, how), VERDICT_OK);
    armed = false;
    feed_hash(&f, ret_hash);
    feed_close(&f);
}

static void upload__ends_alike_when_memory_is_short(void **state)
{
    uint8_t x[32], y[32];
    (void)state;
    for (enum upload_ending how = UPLOAD_CONVERTED; how <= UPLOAD_UNUSABLE; how++) {
        upload(how, false, x);
        upload(how, true, y);
        assert_memory_equal(x, y, sizeof(x));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fold__repeats_a_record_that_ran_out_of_memory),
        cmocka_unit_test(upload__ends_alike_when_memory_is_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
