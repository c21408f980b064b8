/* A node deletes the media of deleted broadcasts, including those deleted while it was down, and
 * applies retention. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>
#include <uv.h>

#include "../../../run_until.h"
#include "../../../views/lifecycle/lifecycle_feed.h"
#include "base/env_uv.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/runtime/calls/calls.h"
#include "views/recording/stored.h"

#define FOLDER "0000000000000abc"

static uv_loop_t loop;
static struct env *env;
static struct config config;
static struct node node;
static struct lifecycle_feed feed;
static struct recordings *recordings;
static char dir[64];
static bool done;

/* Records submitted by retention are folded at once and answered in the loop's next iteration. */
static struct env_defer defer;
static struct view_submit *submitted;
static enum verdict verdict;
static bool log_is_down;

static void on_folded(struct env_defer *d)
{
    (void)d;
    submitted->cb(submitted, 0, verdict);
}

int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *value, size_t len, struct view_submit *req, view_submit_cb cb);
int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *value, size_t len, struct view_submit *req, view_submit_cb cb)
{
    (void)views;
    (void)key;
    assert_int_equal(topic, VIEW_LIFECYCLE);
    if (log_is_down) {
        return WEIR_EUNAVAILABLE;
    }
    verdict = feed_raw(&feed, value, len);
    req->cb = cb;
    submitted = req;
    env_defer(env, &defer, on_folded);
    return 0;
}

static void set_flag(void *data)
{
    *(bool *)data = true;
}

static int setup(void **state)
{
    (void)state;
    char path[128];
    (void)snprintf(dir, sizeof(dir), "/tmp/weir-recordings-XXXXXX");
    assert_non_null(mkdtemp(dir));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    feed_open(&feed);
    memset(&config, 0, sizeof(config));
    config.n_nodes = 1;
    log_is_down = false;
    const struct store_options options = {.dir = dir};
    node =
        (struct node){.config = &config, .self = &config.nodes[0], .env = env, .views = feed.views};
    assert_int_equal(store_open(env, &options, &node.store, NULL), 0);
    (void)snprintf(path, sizeof(path), "%s/00", dir);
    assert_int_equal(mkdir(path, 0700), 0);
    (void)snprintf(path, sizeof(path), "%s/00/" FOLDER, dir);
    assert_int_equal(mkdir(path, 0700), 0);
    feed_rules(&feed, VIEW_RULES_2);
    feed_live(&feed);
    feed_segments(&feed, 0, 0, 2);
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    return 0;
}

static int teardown(void **state)
{
    char command[128];
    (void)state;
    done = false;
    recordings_stop(recordings, set_flag, &done);
    RUN_UNTIL(done);
    done = false;
    store_close(node.store, set_flag, &done);
    RUN_UNTIL(done);
    feed_close(&feed);
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    (void)snprintf(command, sizeof(command), "rm -rf %s", dir);
    return system(command);
}

static bool is_there(void)
{
    char path[128];
    struct stat st;
    (void)snprintf(path, sizeof(path), "%s/00/" FOLDER, dir);
    return stat(path, &st) == 0;
}

static void start(void)
{
    void *started = NULL;
    assert_int_equal(recordings_start(&node, &started, NULL), 0);
    recordings = started;
}

static void media__of_a_deleted_broadcast_is_removed(void **state)
{
    (void)state;
    start();
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    RUN_UNTIL(!is_there());
}

static void media__of_broadcasts_deleted_while_the_node_was_down_is_removed(void **state)
{
    (void)state;
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    start();
    RUN_UNTIL(!is_there());
}

static void retention__deletes_recordings_old_by_both_clocks(void **state)
{
    (void)state;
    config.media_retain_days = 1;
    feed.now_ms = env_wall_ms(env); /* long after the broadcast */
    start();
    RUN_UNTIL(!is_there());
}

static void retention__does_not_rely_on_its_own_clock_alone(void **state)
{
    struct lifecycle_broadcast b;
    (void)state;
    config.media_retain_days = 1;
    start();
    submitted = NULL;
    RUN_UNTIL(submitted != NULL);
    assert_int_equal(verdict, VERDICT_ORDER);
    assert_int_equal(lifecycle_broadcast(feed.views, FEED_CHANNEL, FEED_BROADCAST, &b), 0);
    assert_true(is_there());
}

static void retention__ignores_a_limit_that_only_this_node_is_known_to_have(void **state)
{
    (void)state;
    config.n_nodes = 2;
    config.media_retain_days = 1;
    feed.now_ms = env_wall_ms(env);
    submitted = NULL;
    start();
    RUN_UNTIL(recordings->retention.allowed_ns != 0); /* a round has chosen */
    assert_null(submitted);
}

static bool deletes_other_channel(uint32_t quota_mib)
{
    struct old list[] = {
        {.channel = "other", .bytes = 300 << 20, .ended_ms = 1},
        {.channel = "large", .bytes = 900 << 20, .ended_ms = RETENTION_IN_USE},
        {.channel = "large", .bytes = 900 << 20, .ended_ms = RETENTION_IN_USE},
    };
    struct survey s = {.node = &node, .partition = SURVEY_ALL, .list = list, .n = 3};
    s.site.retain_gib = 1;
    s.site.quota_mib = quota_mib;
    survey_choose(&s);
    survey_choose_by_size(&s);
    return list[0].deletes;
}

static void site_limit__counts_a_stream_only_up_to_its_quota(void **state)
{
    (void)state;
    start();
    assert_false(deletes_other_channel(500));
    assert_true(deletes_other_channel(800));
    assert_true(deletes_other_channel(0));
}

static void site_limit__refuses_recordings_of_another_partition(void **state)
{
    char channel[] = FEED_CHANNEL;
    Weir__RecordingSize size = {.channel = channel, .owner = channel};
    Weir__RecordingSize *list[] = {&size};
    const Weir__RecordingSizesReply reply = {.recordings = list, .n_recordings = 1};
    struct survey s = {.node = &node};
    (void)state;
    start();
    assert_int_equal(sizes_add(&s, 0, &reply), 0);
    assert_int_equal(sizes_add(&s, 1, &reply), WEIR_EPROTO);
    free(s.list);
}

/* --- Reruns --- */

static unsigned n_divisions; /* requests; all are lost */

__typeof__(call_node) __wrap_call_node;
int __wrap_call_node(const struct node *from, const struct config_node *to,
                     const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle)
{
    (void)from;
    (void)to;
    (void)cb;
    (void)data;
    (void)handle;
    n_divisions += request->descriptor == &weir__divide_broadcast_request__descriptor;
    return WEIR_ENOMEM;
}

static void begin_rerun(void)
{
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    claim.node = memcpy(config.nodes[0].name, "n1", sizeof("n1"));
    claim.broadcast_id = FEED_BROADCAST + 1;
    claim.origin = ORIGIN_RERUN;
    feed_rules(&feed, VIEW_RULES_14);
    feed.session = feed.next;
    assert_int_equal(feed_message(&feed, &claim.base), VERDICT_OK);
    assert_int_equal(feed_assign(&feed, feed.session, claim.node), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, 0, false), VERDICT_OK);
}

static void rerun__is_asked_to_divide_at_each_segment_until_it_does(void **state)
{
    char channel[] = FEED_CHANNEL;
    Weir__BroadcastDivide divide = WEIR__BROADCAST_DIVIDE__INIT;
    (void)state;
    start();
    begin_rerun();
    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    assert_int_equal(n_divisions, 0); /* it has no video yet */
    feed_segments(&feed, 0, 0, 2);
    assert_int_equal(n_divisions, 2);

    divide.broadcast_id = FEED_BROADCAST + 2;
    divide.worker_epoch = feed.worker;
    assert_int_equal(feed_message(&feed, &divide.base), VERDICT_OK);
    assert_int_equal(feed_start(&feed, 0, 2, false), VERDICT_OK);
    feed_segments(&feed, 0, 2, 1);
    assert_int_equal(n_divisions, 2);

    running_audience_changed(recordings, &(Weir__AudienceSet){.channel = channel, .since_ms = 1});
    assert_int_equal(n_divisions, 3);
    feed_segments(&feed, 0, 3, 1);
    assert_int_equal(n_divisions, 4);
}

/* --- Packing --- */

#define INIT_FILE "/00/" FOLDER "/init-5.mp4"

static unsigned n_listings, n_walks;
static int pack_error, walk_error; /* of the next call */
static _Thread_local bool lacks_memory;

__typeof__(calloc) __real_calloc, __wrap_calloc;
void *__wrap_calloc(size_t n, size_t size)
{
    return lacks_memory ? NULL : __real_calloc(n, size);
}

__typeof__(store_list_start) __real_store_list_start, __wrap_store_list_start;
void __wrap_store_list_start(struct store *store, const char *broadcast, enum store_listing listing,
                             struct bytes *names, struct store_list *list,
                             void (*cb)(struct store_list *list, int status))
{
    n_listings += listing == STORE_LIST_FILES;
    __real_store_list_start(store, broadcast, listing, names, list, cb);
}

static recording_stored_cb walk_cb;

static int visit_without_memory(void *data, const struct recording *r)
{
    lacks_memory = true;
    int rc = walk_cb(data, r);
    lacks_memory = false;
    return rc;
}

__typeof__(recordings_stored_in) __real_recordings_stored_in, __wrap_recordings_stored_in;
int __wrap_recordings_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                                recording_stored_cb cb, void *data)
{
    int error = walk_error;
    walk_error = 0;
    n_walks++;
    if (error == WEIR_ENOMEM) {
        walk_cb = cb;
        return __real_recordings_stored_in(views, place, max, visit_without_memory, data);
    }
    return error != 0 ? error : __real_recordings_stored_in(views, place, max, cb, data);
}

static store_put_cb pack_cb;
static void *pack_data;

static void fail_packing(struct env_defer *d)
{
    (void)d;
    pack_cb(pack_data, pack_error);
    pack_error = 0;
}

__typeof__(store_pack) __real_store_pack, __wrap_store_pack;
int __wrap_store_pack(struct store *store, const char *object, uint64_t *ret_bytes, store_put_cb cb,
                      void *data)
{
    if (pack_error == 0) {
        return __real_store_pack(store, object, ret_bytes, cb, data);
    }
    pack_cb = cb;
    pack_data = data;
    env_defer(env, &defer, fail_packing);
    return 0;
}

static void run_round(void)
{
    int64_t rounds = metric_value(recordings->packer.rounds);
    RUN_UNTIL(metric_value(recordings->packer.rounds) > rounds);
}

static bool has_file(const char *name)
{
    char path[128];
    struct stat st;
    (void)snprintf(path, sizeof(path), "%s%s", dir, name);
    return stat(path, &st) == 0;
}

/* With a file in the broadcast's folder. */
static void start_packing(uint32_t after_ms)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s" INIT_FILE, dir);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_true(fputs("video", f) >= 0);
    assert_int_equal(fclose(f), 0);
    log_is_down = true; /* packing needs no records */
    config.media_pack_mib_s = 64;
    start();
    config.media_pack_after_ms = after_ms; /* the first round is planned without it */
    run_round();
}

static void packing__waits_until_all_nodes_can_read_packs(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_9);
    start_packing(0);
    assert_true(has_file(INIT_FILE));
    feed_rules(&feed, VIEW_RULES_10);
    RUN_UNTIL(!has_file(INIT_FILE));
    assert_true(has_file("/00/" FOLDER "/init-0.mp4.pack"));
}

/* Ends another broadcast in the same folder at that time, or leaves it running. */
static void replace_broadcast(int64_t ended_ms)
{
    feed_close(&feed);
    feed_open(&feed);
    node.views = feed.views;
    feed_rules(&feed, VIEW_RULES_10);
    feed_live(&feed);
    feed_segments(&feed, 0, 0, 2);
    if (ended_ms != 0) {
        feed.now_ms = ended_ms;
        assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    }
}

static void packing__leaves_a_running_broadcast(void **state)
{
    (void)state;
    replace_broadcast(0);
    start_packing(0);
    assert_true(has_file(INIT_FILE));
}

static void packing__leaves_a_recent_recording(void **state)
{
    (void)state;
    replace_broadcast(env_wall_ms(env));
    start_packing(86400000);
    assert_true(has_file(INIT_FILE));
}

static void on_put(void *data, int status)
{
    assert_int_equal(status, 0);
    set_flag(data);
}

static void packing__lists_a_folder_again_only_for_a_new_file(void **state)
{
    (void)state;
    feed_rules(&feed, VIEW_RULES_10);
    start_packing(0);
    assert_false(has_file(INIT_FILE));
    n_listings = n_walks = 0;
    run_round();
    assert_int_equal(n_listings, 0);

    struct http_body *body = http_body_new((uint8_t *)strdup("late"), 4);
    done = false;
    assert_int_equal(store_put(node.store, FOLDER "/init-6.mp4", 0, body, on_put, &done, NULL), 0);
    http_body_unref(body);
    RUN_UNTIL(done);
    RUN_UNTIL(!has_file("/00/" FOLDER "/init-6.mp4"));
    assert_int_equal(n_listings, 1);
    assert_int_equal(n_walks, 0);

    assert_int_equal(feed_delete(&feed, FEED_BROADCAST, 0), VERDICT_OK);
    RUN_UNTIL(recordings->packer.backlog.known.n == 0);
}

static void packing__finds_a_new_broadcast_without_a_walk(void **state)
{
    (void)state;
    feed_close(&feed);
    feed_open(&feed);
    node.views = feed.views;
    feed_rules(&feed, VIEW_RULES_10);
    start_packing(0);
    n_walks = 0;
    feed_live(&feed);
    feed_segments(&feed, 0, 0, 2);
    run_round();
    assert_int_equal(feed_end(&feed, feed.session), VERDICT_OK);
    RUN_UNTIL(!has_file(INIT_FILE));
    assert_int_equal(n_walks, 0);
}

static void packing__continues_after_each_failure(void **state)
{
    static const int errors[] = {WEIR_EIO, WEIR_ENOSPC, WEIR_EBUSY};
    (void)state;
    feed_rules(&feed, VIEW_RULES_10);
    walk_error = WEIR_EIO;
    start_packing(0);
    walk_error = WEIR_ENOMEM;
    run_round();
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        pack_error = errors[i];
        RUN_UNTIL(pack_error == 0);
        assert_true(has_file(INIT_FILE));
    }
    RUN_UNTIL(!has_file(INIT_FILE));
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(media__of_a_deleted_broadcast_is_removed),
        T(media__of_broadcasts_deleted_while_the_node_was_down_is_removed),
        T(retention__deletes_recordings_old_by_both_clocks),
        T(retention__does_not_rely_on_its_own_clock_alone),
        T(retention__ignores_a_limit_that_only_this_node_is_known_to_have),
        T(site_limit__counts_a_stream_only_up_to_its_quota),
        T(site_limit__refuses_recordings_of_another_partition),
        T(rerun__is_asked_to_divide_at_each_segment_until_it_does),
        T(packing__waits_until_all_nodes_can_read_packs),
        T(packing__leaves_a_running_broadcast),
        T(packing__leaves_a_recent_recording),
        T(packing__lists_a_folder_again_only_for_a_new_file),
        T(packing__finds_a_new_broadcast_without_a_walk),
        T(packing__continues_after_each_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
