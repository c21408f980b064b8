/* A former home hands over its media. The homes of the one partition are n2 and n3. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../../run_until.h"
#include "base/crc32c.h"
#include "keeper.h"

static enum home_state own_state;
static bool holds_view;
static uint32_t n_kept;

/* --- The linker replaces these --- */

__typeof__(homes_state) __wrap_homes_state;
__typeof__(homes_targets) __wrap_homes_targets;
__typeof__(homes_report_kept) __wrap_homes_report_kept;
__typeof__(homes_report_ready) __wrap_homes_report_ready;
__typeof__(views_hold) __wrap_views_hold;

enum home_state __wrap_homes_state(const struct homes *h, uint32_t partition)
{
    (void)h;
    (void)partition;
    return own_state;
}

void __wrap_homes_targets(const struct homes *h, uint32_t partition, struct home_list *ret)
{
    (void)h;
    (void)partition;
    *ret = (struct home_list){.at = {&config.nodes[1], &config.nodes[2]}, .n = 2};
}

void __wrap_homes_report_kept(struct homes *h, uint32_t n_partitions)
{
    (void)h;
    n_kept = n_partitions;
}

void __wrap_homes_report_ready(struct homes *h, uint32_t partition, enum home_duty duty,
                               uint64_t epoch)
{
    (void)h;
    (void)partition;
    (void)duty;
    (void)epoch;
}

bool __wrap_views_hold(const struct views *views, enum view_topic topic, uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return holds_view;
}

/* --- Tests --- */

static char object[96], path[CONFIG_PATH_MAX + 128];

static void on_put(void *data, int status)
{
    assert_int_equal(status, 0);
    *(bool *)data = true;
}

static void put_object(void)
{
    bool done = false;
    (void)snprintf(path, sizeof(path), "%s/00/%s", config.data_dir, object);
    struct http_body *bytes = bytes_of(object, 0, PART_BYTES);
    assert_int_equal(store_put(node.store, object, 0, bytes, on_put, &done, NULL), 0);
    http_body_unref(bytes);
    RUN_UNTIL(done);
}

static void start_as_former_home(void)
{
    own_state = HOME_NONE;
    holds_view = true;
    start();
}

static void start_with_object(void)
{
    put_object();
    start_as_former_home();
}

/* The first part of the present worker. */
static void start_with_uncommitted_part(void)
{
    (void)snprintf(object, sizeof(object), "%016llx/source-%lld-0.m4s", FEED_BROADCAST,
                   (long long)feed.worker);
    start_with_object();
}

static void name_thumbnail(unsigned msn)
{
    (void)snprintf(object, sizeof(object), "%016llx/thumb-%lld-%u.jpg", FEED_BROADCAST,
                   (long long)feed.worker, msn);
}

static void commit_thumbnail(unsigned msn)
{
    char name[] = "n1", channel[] = FEED_CHANNEL;
    char *nodes[] = {name};
    Weir__Thumbnail m = WEIR__THUMBNAIL__INIT;
    Weir__LifecycleRecord record = WEIR__LIFECYCLE_RECORD__INIT;
    name_thumbnail(msn);
    struct http_body *bytes = bytes_of(object, 0, PART_BYTES);
    m.worker_epoch = feed.worker;
    m.object = object;
    m.msn = msn;
    m.size = PART_BYTES;
    m.crc32c = crc32c(0, bytes->data, bytes->len);
    m.nodes = nodes;
    m.n_nodes = 1;
    http_body_unref(bytes);
    record.channel = channel;
    record.body_case = WEIR__LIFECYCLE_RECORD__BODY_THUMBNAIL;
    record.thumbnail = &m;
    assert_int_equal(feed_record(&feed, &record), VERDICT_OK);
}

/* True after at least one whole round, or when none is needed. It skips the rests. */
static bool has_tried(unsigned since)
{
    if (copies->handover.routine.fiber == NULL && copies->shares[0].due_ns[ROUND_HANDOVER] != 0) {
        copies->shares[0].due_ns[ROUND_HANDOVER] = 0;
        round_hurry(&copies->handover);
    }
    return n_catch_ups >= since + 2 || copies_has_handed_over(copies, 0);
}

static bool hands_over(void)
{
    unsigned since = n_catch_ups;
    RUN_UNTIL(has_tried(since));
    return copies_has_handed_over(copies, 0);
}

static void a_part__stays_until_its_late_record_commits(void **state)
{
    char name[] = "n1";
    char *nodes[] = {name};
    (void)state;
    start_with_uncommitted_part();
    assert_false(hands_over());
    assert_int_equal(access(path, F_OK), 0);

    Weir__PartCommitted m = feed_part_of(&feed, 0, 0, 0);
    struct http_body *bytes = bytes_of(object, 0, PART_BYTES);
    m.object = object;
    m.size = PART_BYTES;
    m.crc32c = crc32c(0, bytes->data, bytes->len);
    m.nodes = nodes;
    m.n_nodes = 1;
    http_body_unref(bytes);
    assert_int_equal(feed_part_record(&feed, &m), VERDICT_OK);
    RUN_UNTIL(has_tried(n_catch_ups));
    assert_true(peers[1].n_gets > 0 && peers[2].n_gets > 0);
    assert_int_not_equal(access(path, F_OK), 0);
}

static void a_part__goes_when_its_worker_is_replaced(void **state)
{
    (void)state;
    start_with_uncommitted_part();
    assert_false(hands_over());
    assert_int_equal(feed_assign(&feed, feed.session, "n2"), VERDICT_OK);
    RUN_UNTIL(has_tried(n_catch_ups));
    assert_int_not_equal(access(path, F_OK), 0);
}

static void a_thumbnail__stays_until_its_late_record_commits(void **state)
{
    (void)state;
    commit_thumbnail(0);
    name_thumbnail(5);
    start_with_object();
    assert_false(hands_over());
    assert_int_equal(access(path, F_OK), 0);

    commit_thumbnail(5);
    RUN_UNTIL(has_tried(n_catch_ups));
    assert_true(peers[1].n_thumbnail_gets > 0 && peers[2].n_thumbnail_gets > 0);
    assert_int_not_equal(access(path, F_OK), 0);
}

static void a_thumbnail__goes_when_a_later_one_commits(void **state)
{
    (void)state;
    name_thumbnail(5);
    start_with_object();
    assert_false(hands_over());
    commit_thumbnail(10);
    RUN_UNTIL(has_tried(n_catch_ups));
    assert_int_not_equal(access(path, F_OK), 0);
}

static void a_pack__that_fails_goes_with_its_folder(void **state)
{
    char pack[sizeof(path) + 8];
    (void)state;
    commit_thumbnail(0);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    put_object();
    (void)snprintf(pack, sizeof(pack), "%s.pack", path);
    assert_int_equal(symlink(pack, pack), 0); /* it can't be opened */
    start_as_former_home();
    RUN_UNTIL(has_tried(n_catch_ups));
    assert_int_not_equal(access(path, F_OK), 0);
    assert_int_not_equal(unlink(pack), 0);
}

/* Routes can't be added twice. */
static void restart(void)
{
    stop();
    peer_close(&peers[0]);
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &peers[0].server, NULL), 0);
    node.http = peers[0].server;
    start();
}

static void a_former_home__knows_of_its_media_without_a_view(void **state)
{
    (void)state;
    own_state = HOME_SERVING;
    start();
    RUN_UNTIL(copies_may_have(copies, 0));
    own_state = HOME_NONE;
    holds_view = false;
    restart();
    assert_true(copies_may_have(copies, 0));
    assert_int_equal(n_kept, 1);

    holds_view = true;
    shares_follow(copies);
    RUN_UNTIL(has_tried(n_catch_ups) && !copies->shares[0].is_marked);
    holds_view = false;
    restart();
    assert_false(copies_may_have(copies, 0));
    assert_int_equal(n_kept, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_part__stays_until_its_late_record_commits),
        TEST(a_part__goes_when_its_worker_is_replaced),
        TEST(a_thumbnail__stays_until_its_late_record_commits),
        TEST(a_thumbnail__goes_when_a_later_one_commits),
        TEST(a_pack__that_fails_goes_with_its_folder),
        TEST(a_former_home__knows_of_its_media_without_a_view),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
