/* Missing media is fetched from the right nodes, and the status reports it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../../run_until.h"
#include "base/crc32c.h"
#include "base/system/damage_count.h"
#include "keeper.h"
#include "nodes/homes/members.h"

/* --- The scan --- */

static void scan__fetches_only_objects_assigned_to_this_node(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    commit(1, "n2", "n3");
    commit(2, "n1", "n3");
    put(2, 0, PARTS);
    start();
    run_scans(2);
    assert_true(is_whole(0));
    assert_false(is_there(1));
    assert_true(is_whole(2));
    /* Only the node named in the log was asked. */
    assert_int_equal(peers[1].n_gets, PARTS);
    assert_int_equal(peers[2].n_gets, 0);
    assert_int_equal(copies->n_missing, 0);
}

static void scan__counts_a_vanished_file_as_damage_but_not_on_a_new_disk(void **state)
{
    (void)state;
    const int64_t before = damage_counted(DAMAGED_MEDIA);
    commit(0, "n1", "n2");
    start();
    run_scans(2);
    assert_int_equal(damage_counted(DAMAGED_MEDIA), before);

    assert_int_equal(remove_object(0), 0);
    run_scans(3);
    assert_true(is_whole(0));
    assert_int_equal(damage_counted(DAMAGED_MEDIA), before + 1);
}

static void scan__counts_a_file_that_vanished_before_the_start(void **state)
{
    char mark[CONFIG_PATH_MAX + 32];
    const int64_t before = damage_counted(DAMAGED_MEDIA);
    (void)state;
    (void)snprintf(mark, sizeof(mark), "%s/store/partitions/0", config.data_dir);
    assert_int_equal(env_dir_make(env, mark, NULL), 0);
    commit(0, "n1", "n2");
    start();
    run_scans(2);
    assert_true(is_whole(0));
    assert_true(damage_counted(DAMAGED_MEDIA) > before);
}

static void scan__reads_nothing_of_complete_objects(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    start();
    run_scans(2);
    unsigned n_gets = peers[1].n_gets;
    int64_t read = metric_value(copies->scrubbed_bytes);
    run_scans(3);
    assert_int_equal(peers[1].n_gets + peers[2].n_gets, n_gets);
    assert_int_equal(metric_value(copies->scrubbed_bytes), read);
}

static void scan__rests_longer_until_it_finds_work(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    start();
    run_scans(7);
    assert_int_equal(copies->shares[0].rest_doublings, 3);
    n_catch_ups = 0;
    run_scans(2);
    assert_int_equal(n_catch_ups, 0);
    peers[1].mode = peers[2].mode = PEER_FAILS;
    commit(1, "n1", "n2");
    run_scans(2);
    assert_int_equal(copies->shares[0].rest_doublings, 0);
}

static void scan__completes_a_replica_that_ends_early(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    put(0, 0, 2);
    start();
    run_scans(2);
    assert_true(is_whole(0));
    assert_int_equal(peers[1].n_gets, PARTS - 2);
}

static void scan__fills_a_gap_inside_an_object_of_the_right_size(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    put(0, 2, PARTS); /* the disk was lost while the segment grew */
    start();
    run_scans(2);
    assert_true(is_whole(0));
    assert_int_equal(peers[1].n_gets, 2);
}

static void scan__rejects_bytes_that_fail_their_crc(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    peers[1].mode = PEER_LIES;
    peers[2].mode = PEER_SHORT;
    start();
    run_scans(2);
    assert_false(is_whole(0));
    assert_true(copies->n_missing > 0);
    assert_int_equal(metric_value(copies->whole), 0);
    peers[2].mode = PEER_GOOD; /* another holder, which the log does not name */
    run_scans(2);
    assert_true(is_whole(0));
    assert_int_equal(copies->n_missing, 0);
    assert_int_equal(metric_value(copies->whole), 1);
}

static void scan__retries_failing_peers(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    peers[1].mode = peers[2].mode = PEER_FAILS;
    start();
    run_scans(2);
    assert_false(is_there(0));
    assert_int_equal(copies->n_missing, 2);
    peers[1].mode = PEER_GOOD;
    run_scans(2);
    assert_true(is_whole(0));
}

/* Runs the next scan, which seems to take a minute. */
static void run_slow_scan(void)
{
    uint64_t started_ns = copies->scan.started_ns;
    while (copies->scan.started_ns == started_ns) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    copies->scan.started_ns -= 60000000000U;
    scan_rest_us = 0;
    while (scan_rest_us == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static void scan__looks_again_soon_after_a_new_loss(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    peers[1].mode = peers[2].mode = PEER_FAILS;
    start();
    run_slow_scan();
    assert_true(scan_rest_us < 3000000);
    run_slow_scan();
    assert_true(scan_rest_us >= 19 * 60000000ULL);
}

static void scan__survives_a_peer_that_disconnects(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    peers[1].mode = PEER_SILENT;
    start();
    RUN_UNTIL(peers[1].n_held > 0);
    peer_close(&peers[1]);
    run_scans(2);
    assert_true(is_whole(0));
    assert_true(peers[2].n_gets >= PARTS);
}

static void scan__without_disk_space_reports_it_and_fetches_nothing(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    close_store();
    open_store(UINT64_MAX / 2);
    start();
    run_scans(2);
    assert_false(is_whole(0));
    assert_true(copies->n_missing > 0);
    stop();
    close_store();
    open_store(0);
    node.http = peers[2].server; /* node 1 is drained */
    start();
    run_scans(2);
    assert_true(is_whole(0));
}

static void scan__ends_when_the_disk_becomes_full(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    put(0, 0, 1); /* creates the folder */
    assert_int_equal(remove_object(0), 0);
    assert_int_equal(symlink("/dev/full", path_of(0, "")), 0);
    start();
    run_scans(2);
    assert_true(copies->n_missing > 0);
    assert_int_equal(access(path_of(0, "~"), F_OK), 0);
    assert_int_equal(unlink(path_of(0, "")), 0);
    run_scans(3);
    assert_true(is_whole(0));
}

static void scan__respects_its_memory_limit(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    start();
    copies->bytes_held = COPIES_BYTES_MAX; /* as if others used all of it */
    for (unsigned i = 0; i < 50; i++) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(peers[1].n_gets, 0);
    copies->bytes_held = 0;
    run_scans(2);
    assert_true(is_whole(0));
    assert_int_equal(copies->bytes_held, 0);
}

static void scan__continues_when_one_object_cannot_be_written(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    commit(1, "n1", "n2");
    put(0, 0, 1);
    assert_int_equal(unlink(path_of(0, "")), 0);
    assert_int_equal(mkdir(path_of(0, ""), 0700), 0);
    assert_int_equal(mkdir(path_of(0, "~"), 0700), 0);
    stop();
    close_store(); /* it has the file open */
    open_store(0);
    start();
    run_scans(2);
    assert_true(is_whole(1));
    assert_int_equal(copies->n_missing, 1);
}

static void scan__leaves_a_growing_segment_suspect(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    char n1[] = "n1", n2[] = "n2";
    char *nodes[] = {n1, n2};
    Weir__PartCommitted m = feed_part_of(&feed, 0, 1, 0);
    struct http_body *bytes = bytes_of(m.object, 0, m.size);
    m.crc32c = crc32c(0, bytes->data, bytes->len);
    m.nodes = nodes;
    http_body_unref(bytes);
    assert_int_equal(feed_part_record(&feed, &m), VERDICT_OK);
    put(1, 3, 4); /* a part that is not yet in the log */
    start();
    run_scans(2);
    assert_int_equal(copies->n_missing, 0);
    assert_int_equal(access(path_of(1, "~"), F_OK), 0);
    assert_true(is_whole(0));
}

/* --- Placement --- */

static void members__others_replace_a_drained_one(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    start();
    run_scans(2);
    assert_false(is_there(0));
    config.nodes[1].standing = CONFIG_NODE_DRAINING;
    homes_follow_members(node.homes);
    run_scans(3);
    assert_true(is_whole(0));
}

static void members__others_replace_a_silent_one(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    peers[1].mode = PEER_SILENT;
    homes_take_facts(node.homes, 1, &(struct member_facts){.id = 2, .silent_ms = 5000});
    start();
    run_scans(2);
    assert_false(is_there(0));
    config.media_lost_ms = 1;
    RUN_UNTIL(is_whole(0));
}

static void members__a_silent_one_keeps_its_time_when_another_leaves(void **state)
{
    (void)state;
    homes_take_facts(node.homes, 2, &(struct member_facts){.id = 3, .silent_ms = 5000});
    start();
    run_scans(1);
    copies->shares[0].homes[2].live_ns = 1;
    config.nodes[1].standing = CONFIG_NODE_DRAINING;
    homes_follow_members(node.homes);
    shares_follow(copies);
    assert_int_equal(copies->shares[0].homes[1].id, 3);
    assert_int_equal(copies->shares[0].homes[1].live_ns, 1);
}

static void members__others_replace_one_that_cannot_store(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    homes_take_facts(node.homes, 1, &(struct member_facts){.id = 2, .lacks_store = true});
    start();
    RUN_UNTIL(is_whole(0));
    assert_int_equal(__builtin_popcount(copies->shares[0].able), 2);
}

static void members__silence_counts_only_while_this_node_listens(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    start();
    run_scans(2);
    peers[1].mode = peers[2].mode = PEER_SILENT;
    config.media_lost_ms = 600000;
    for (unsigned i = 1; i < N; i++) {
        copies->shares[0].homes[i].live_ns -= 3600000000000u; /* it was stopped for an hour */
    }
    run_scans(2);
    assert_int_equal(__builtin_popcount(copies->shares[0].able), N);
    assert_false(is_there(0));
}

static void members__a_change_seen_by_a_request_starts_a_scan(void **state)
{
    (void)state;
    commit(0, "n2", "n3");
    start();
    run_scans(2);
    env_timer_stop(&copies->timer);
    routine_stop(&copies->scan.routine); /* as if the next scan was far away */
    config.nodes[1].standing = CONFIG_NODE_GONE;
    homes_follow_members(node.homes);
    json_decref(ask("/internal/copies"));
    run_scans(1);
    RUN_UNTIL(is_whole(0));
}

static void status__request_for_unscanned_media_starts_a_scan(void **state)
{
    (void)state;
    start();
    run_scans(2);
    routine_stop(&copies->scan.routine); /* as if the next scan was far away */
    commit(0, "n1", "n2");
    char path[64];
    (void)snprintf(path, sizeof(path), "/internal/copies?offset=%lld", (long long)feed.next);
    json_decref(ask(path));
    run_scans(1);
    assert_true(is_whole(0));
}

static void on_replicated(void *data, int status, const char *const *nodes, unsigned n)
{
    (void)nodes;
    (void)n;
    *(int *)data = status;
}

static void members__that_are_lost_do_not_lower_the_replicas_of_a_put(void **state)
{
    int status = 1;
    struct http_body *bytes = bytes_of(object_of(0), 0, PART_BYTES);
    (void)state;
    for (unsigned i = 1; i < N; i++) {
        peer_close(&peers[i]);
        homes_take_facts(node.homes, i,
                         &(struct member_facts){.id = i + 1, .silent_ms = UINT32_MAX});
    }
    assert_int_equal(store_replicate(node.store_cluster, FEED_CHANNEL, object_of(0), 0, bytes,
                                     on_replicated, &status, NULL),
                     0);
    http_body_unref(bytes);
    RUN_UNTIL(status != 1);
    assert_int_equal(status, WEIR_EUNAVAILABLE);
}

/* --- Status, and the end --- */

static void status__reports_completeness_and_the_members_it_assumes(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    peers[1].mode = peers[2].mode = PEER_FAILS;
    start();
    run_scans(2);
    json_t *answer = ask("/internal/copies");
    assert_false(json_is_true(json_object_get(answer, "whole")));
    assert_int_equal(json_integer_value(json_object_get(answer, "missing")), 2);
    json_decref(answer);
    peers[1].mode = peers[2].mode = PEER_GOOD;
    run_scans(2);
    answer = ask("/internal/copies");
    assert_true(json_is_true(json_object_get(answer, "whole")));
    assert_int_equal(json_array_size(json_object_get(answer, "members")), 3);
    assert_int_equal(json_integer_value(json_object_get(answer, "offset")), feed.next);
    json_decref(answer);
    config.nodes[2].standing = CONFIG_NODE_GONE;
    homes_follow_members(node.homes);
    answer = ask("/internal/copies"); /* at once: a complete state for three nodes may be incomplete
                                       * for two */
    assert_int_equal(json_array_size(json_object_get(answer, "members")), 2);
    json_decref(answer);
}

static void stop__does_not_wait_for_clients(void **state)
{
    (void)state;
    commit(0, "n1", "n2");
    commit(1, "n1", "n2");
    peers[1].mode = peers[2].mode = PEER_SILENT;
    start();
    RUN_UNTIL(peers[1].n_held > 0);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(scan__fetches_only_objects_assigned_to_this_node),
        TEST(scan__counts_a_vanished_file_as_damage_but_not_on_a_new_disk),
        TEST(scan__counts_a_file_that_vanished_before_the_start),
        TEST(scan__reads_nothing_of_complete_objects),
        TEST(scan__rests_longer_until_it_finds_work),
        TEST(scan__completes_a_replica_that_ends_early),
        TEST(scan__fills_a_gap_inside_an_object_of_the_right_size),
        TEST(scan__rejects_bytes_that_fail_their_crc),
        TEST(scan__retries_failing_peers),
        TEST(scan__looks_again_soon_after_a_new_loss),
        TEST(scan__survives_a_peer_that_disconnects),
        TEST(scan__without_disk_space_reports_it_and_fetches_nothing),
        TEST(scan__ends_when_the_disk_becomes_full),
        TEST(scan__respects_its_memory_limit),
        TEST(scan__continues_when_one_object_cannot_be_written),
        TEST(scan__leaves_a_growing_segment_suspect),
        TEST(members__others_replace_a_drained_one),
        TEST(members__others_replace_a_silent_one),
        TEST(members__a_silent_one_keeps_its_time_when_another_leaves),
        TEST(members__others_replace_one_that_cannot_store),
        TEST(members__silence_counts_only_while_this_node_listens),
        TEST(members__a_change_seen_by_a_request_starts_a_scan),
        TEST(members__that_are_lost_do_not_lower_the_replicas_of_a_put),
        TEST(status__reports_completeness_and_the_members_it_assumes),
        TEST(status__request_for_unscanned_media_starts_a_scan),
        TEST(stop__does_not_wait_for_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
