/* What an account uses, what still fits, and whose recordings the site's size limit takes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../../views/lifecycle/lifecycle_feed.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/maintenance/recordings/tally.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/site/budget/storage.h"
#include "nodes/site/site_limits.h"
#include "nodes/site/site_settings.h"
#include "views/accounts/accounts.h"
#include "views/text.h"
#include "views/upload/upload.h"

#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define SEGMENT     INT64_C(4000) /* bytes of 2 s */

static struct lifecycle_feed f;
static struct config config;
static struct node node = {.config = &config};
static struct tally *tally;

__typeof__(accounts_channels_of) __wrap_accounts_channels_of;
int __wrap_accounts_channels_of(struct views *views, const char *user, accounts_name_cb cb,
                                void *data)
{
    (void)views;
    return strcmp(user, "owner") == 0 ? cb(data, FEED_CHANNEL) : 0;
}

static const char *owner_of_channel;

__typeof__(accounts_channel) __wrap_accounts_channel;
int __wrap_accounts_channel(struct views *views, const char *name, struct account_channel *ret)
{
    (void)views;
    (void)name;
    *ret = (struct account_channel){0};
    text_copy(ret->owner, sizeof(ret->owner), owner_of_channel);
    return 0;
}

__typeof__(accounts_channels) __wrap_accounts_channels;
int __wrap_accounts_channels(struct views *views,
                             int (*cb)(void *data, const struct account_channel *channel),
                             void *data)
{
    (void)views;
    return cb(data, &(struct account_channel){.owner = "other"});
}

__typeof__(env_wall_ms) __wrap_env_wall_ms;
int64_t __wrap_env_wall_ms(struct env *env)
{
    (void)env;
    return FEED_START_MS + 86400000;
}

__typeof__(disk_space_get) __wrap_disk_space_get;
bool __wrap_disk_space_get(struct disk_space *ret)
{
    *ret = (struct disk_space){.total_bytes = UINT64_C(4) << 30};
    return true;
}

static Weir__SiteLimits site;

__typeof__(site_limits) __wrap_site_limits;
Weir__SiteLimits __wrap_site_limits(const struct node *of)
{
    (void)of;
    return site;
}

__typeof__(site_setting_number) __wrap_site_setting_number;
uint32_t __wrap_site_setting_number(const struct node *of, const char *name, uint32_t otherwise)
{
    (void)of;
    (void)name;
    return otherwise;
}

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_RULES_14);
    owner_of_channel = "n1"; /* who makes the clips */
    node.views = f.views;
    tally = tally_new(&node);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    tally_free(tally);
    feed_close(&f);
    return 0;
}

/* --- Use --- */

static struct tally_reading read_as(const char *owner)
{
    struct tally_reading reading = {.owner = owner, .wants_all = true};
    int rc = 1;
    while (rc == 1) {
        rc = tally_read(tally, &reading);
    }
    assert_int_equal(rc, 0);
    return reading;
}

static void record(void)
{
    feed_live(&f);
    feed_segments(&f, 0, 0, 20);
    OK(feed_end(&f, f.session));
}

static int64_t clip_bytes(void)
{
    Weir__ChannelLimits limits;
    assert_int_equal(recording_limits(f.views, FEED_CHANNEL, &limits), 0);
    return limits.clip_bytes;
}

static void clips__count_shared_segments_once(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_15);
    record();
    OK(feed_clip(&f, 1, 0, 10000));
    OK(feed_clip(&f, 2, 0, 10000));
    OK(feed_clip(&f, 3, 6000, 16000));
    assert_int_equal(clip_bytes(), 8 * SEGMENT);
    OK(feed_clip_delete(&f, 1));
    assert_int_equal(clip_bytes(), 8 * SEGMENT);
    OK(feed_cut(&f, 0, 2000));
    assert_int_equal(clip_bytes(), 7 * SEGMENT);
    OK(feed_clip_delete(&f, 2));
    assert_int_equal(clip_bytes(), 5 * SEGMENT);
    OK(feed_clip_delete(&f, 3));
    assert_int_equal(clip_bytes(), 0);
}

static void clips__keep_bytes_of_a_deleted_recording_only_after_the_upgrade(void **state)
{
    (void)state;
    record();
    OK(feed_clip(&f, 1, 0, 20000));
    feed_rules(&f, VIEW_RULES_15);
    OK(feed_clip(&f, 2, 0, 10000));
    assert_int_equal(read_as("other").all.stored, 20 * SEGMENT);
    OK(feed_cut(&f, 4000, 6000));
    OK(feed_delete(&f, FEED_BROADCAST, 0));
    assert_int_equal(read_as("owner").own.stored, 4 * SEGMENT);
    OK(feed_clip_delete(&f, 1));
    assert_int_equal(clip_bytes(), 5 * SEGMENT);
    OK(feed_clip_delete(&f, 2));
    assert_int_equal(read_as("owner").all.stored, 0);
}

static void keep_only_clips(void)
{
    feed_rules(&f, VIEW_RULES_15);
    record();
    OK(feed_clip(&f, 1, 4000, 10000));
    OK(feed_clip(&f, 2, 0, 14000));
    OK(feed_clip(&f, 3, 10000, 16000));
    OK(feed_clip(&f, 4, 30000, 36000));
    OK(feed_delete(&f, FEED_BROADCAST, 0));
}

static void clips__of_the_owner_count_each_segment_once(void **state)
{
    (void)state;
    keep_only_clips();
    assert_int_equal(read_as("owner").own.stored, (8 + 3) * SEGMENT);
}

static void clips__of_viewers_count_against_no_limit(void **state)
{
    (void)state;
    owner_of_channel = "owner";
    keep_only_clips();
    assert_int_equal(read_as("owner").all.stored, 0);
}

static void clips__of_viewers_are_bounded_by_the_derived_budget_and_the_site(void **state)
{
    (void)state;
    site.retain_gib = 100;
    assert_int_equal(storage_viewer_clips_mib(&node, "owner"), 3 * 1024);
    site.retain_gib = 1;
    assert_int_equal(storage_viewer_clips_mib(&node, "owner"), 1024);
    site.retain_gib = 0;
    assert_int_equal(storage_viewer_clips_mib(&node, "owner"), 3 * 1024);
}

static void tally__follows_a_broadcast_that_begins_later(void **state)
{
    (void)state;
    assert_int_equal(read_as("other").all.stored, 0);
    feed_live(&f);
    feed_segments(&f, 0, 0, 2);
    assert_int_equal(read_as("other").all.stored, 2 * SEGMENT);
    feed_segments(&f, 0, 2, 1);
    OK(feed_end(&f, f.session));
    assert_int_equal(read_as("other").own.stored, 0);
    assert_int_equal(read_as("owner").own.stored, 3 * SEGMENT);
}

static void tally__follows_an_upload(void **state)
{
    (void)state;
    OK(feed_upload(&f, FEED_BROADCAST, 10));
    assert_int_equal(read_as("other").all.announced, 10);
    OK(feed_upload_piece(&f, 0, 4));
    assert_int_equal(read_as("owner").own.pending, 6 + 10);
    OK(feed_upload_end(&f, UPLOAD_CANCELLED));
    assert_int_equal(read_as("owner").all.announced, 0);
}

static void tally__adds_a_converted_upload_as_a_scan_would(void **state)
{
    struct storage_use scanned;
    (void)state;
    OK(feed_upload(&f, FEED_BROADCAST, 1));
    OK(feed_upload_piece(&f, 0, 1));
    f.worker = f.next;
    OK(feed_task(&f, TASK_UPLOAD, TASK_CLAIM, 0));
    OK(feed_upload_segment(&f, 0));
    assert_int_equal(read_as("owner").own.stored, 0);
    OK(feed_upload_end(&f, UPLOAD_CONVERTED));
    OK(storage_use_ended(f.views, FEED_CHANNEL, &scanned));
    assert_true(scanned.stored > 0);
    assert_int_equal(read_as("owner").own.stored, scanned.stored);
}

/* --- Room --- */

static const struct storage_report unlimited = {.channel_left = STORAGE_UNLIMITED,
                                                .channel_max = STORAGE_UNLIMITED,
                                                .channel_cache_max = STORAGE_UNLIMITED,
                                                .account_max = STORAGE_UNLIMITED,
                                                .site_max = STORAGE_UNLIMITED,
                                                .n_replicas = 2};

static void assert_room(const struct storage_report *r, enum storage_limit limit, int64_t bytes)
{
    assert_int_equal(storage_room(r).limit, limit);
    assert_int_equal(storage_room(r).bytes, bytes);
}

static void room__of_an_account_counts_all_its_bytes(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.account_max = 1000;
    r.account = (struct storage_use){.stored = 500, .announced = 200, .converted = 50};
    r.logged = 10;
    assert_room(&r, STORAGE_ACCOUNT, 290);
    r.purpose = STORAGE_FOR_CONVERSION;
    assert_room(&r, STORAGE_ACCOUNT, 440);
}

static void room__is_left_for_others_by_any_announcements(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.site_max = 1000;
    r.site.stored = 200;
    assert_room(&r, STORAGE_SITE, 600);
    r.site.announced = r.account.announced = 600;
    assert_room(&r, STORAGE_SITE, 0);
    r.account.announced = 0;
    assert_room(&r, STORAGE_SITE, 150);
}

static void room__of_a_full_site_is_made_only_from_own_video(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.site_max = r.site.stored = r.account.stored = 1000;
    assert_room(&r, STORAGE_SITE, 750);
    r.is_incomplete = true;
    assert_room(&r, STORAGE_SITE, 0);
    r.is_incomplete = false;
    r.account.stored = 999;
    assert_room(&r, STORAGE_SITE, 0);
}

static void room__on_disks_is_that_of_the_last_replica(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.n_disks = 3;
    r.disks[0].free = -5;
    r.disks[1].free = 9000;
    r.disks[2] = (struct storage_disk){.free = 1000, .pending = 200};
    assert_room(&r, STORAGE_DISK, 300);
    r.purpose = STORAGE_FOR_RERUN;
    assert_room(&r, STORAGE_DISK, 800);
}

static void room__on_disks_includes_the_cache_except_for_itself(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.n_disks = 1;
    r.disks[0] = (struct storage_disk){.free = 200, .headroom = 150, .evictable = 600};
    assert_room(&r, STORAGE_DISK, 300);
    r.purpose = STORAGE_FOR_CACHE;
    assert_true(storage_fits_cache(&r, 600, 50));
    assert_false(storage_fits_cache(&r, 600, 51));
}

static void cache__has_its_own_share_of_a_full_site(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.purpose = STORAGE_FOR_CACHE;
    r.site_max = r.site.stored = r.account_max = r.account.stored = 1000;
    r.site.cached = 600;
    assert_true(storage_fits_cache(&r, 100, 400));
    assert_false(storage_fits_cache(&r, 100, 401));
    assert_false(storage_fits_cache(&r, 99, 1));
    assert_true(storage_fits_cache(&r, 99, 0));
    r.channel_cache_max = 200;
    assert_false(storage_fits_cache(&r, 100, 101));
    r.channel.cached = 301;
    assert_false(storage_fits_cache(&r, 100, 1));
}

static void cache__must_fit_each_limit_until_the_finalization(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.purpose = STORAGE_FOR_CACHE;
    r.counts_all = true;
    r.site = r.account = (struct storage_use){.stored = 700, .cached = 100, .originals = 50};
    r.site_max = 1000;
    assert_room(&r, STORAGE_SITE, 150);
    r.account_max = 950;
    assert_room(&r, STORAGE_ACCOUNT, 100);
    r.channel_left = 40;
    assert_true(storage_fits_cache(&r, 0, 40));
    assert_false(storage_fits_cache(&r, 0, 41));
    r.counts_all = false;
    assert_true(storage_fits_cache(&r, 0, 500));
}

static void originals__take_room_of_the_account_until_the_finalization(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.account_max = 1000;
    r.account.originals = 300;
    assert_room(&r, STORAGE_ACCOUNT, 1000);
    r.counts_all = true;
    assert_room(&r, STORAGE_ACCOUNT, 700);
}

static void assert_original_room(const struct storage_report *r, int64_t bytes)
{
    assert_true(storage_fits_original(r, bytes));
    assert_false(storage_fits_original(r, bytes + 1));
}

static void originals__have_an_allowance_beside_each_limit(void **state)
{
    struct storage_report r = unlimited;
    (void)state;
    r.purpose = STORAGE_FOR_CONVERSION;
    r.channel.originals = r.account.originals = r.site.originals = 100;
    r.n_disks = 1;
    r.disks[0].free = 900;
    assert_original_room(&r, 800);
    r.site_max = r.site.stored = 1000;
    assert_original_room(&r, 400);
    r.account_max = 800;
    assert_original_room(&r, 300);
    r.channel_max = 600;
    assert_original_room(&r, 200);
}

/* --- Evictions --- */

#define IDLE_MS 100

/* The sum of the chosen ids. */
static uint64_t evicted(int64_t share_bytes, struct shortage shortage)
{
    struct old list[] = {
        {.broadcast = 1, .cache_bytes = 10, .cache_disk_bytes = 10, .used_ms = IDLE_MS + 1},
        {.broadcast = 2, .cache_bytes = 10, .cache_disk_bytes = 10, .used_ms = IDLE_MS},
        {.broadcast = 4, .cache_bytes = 10, .used_ms = 2},
        {.broadcast = 8, .used_ms = 1},
        {.broadcast = 16, .cache_bytes = 10, .cache_disk_bytes = 10, .used_ms = RETENTION_IN_USE},
    };
    const size_t n = sizeof(list) / sizeof(list[0]);
    uint64_t sum = 0;
    assert_int_equal(eviction_choose_for_share(list, n, share_bytes, IDLE_MS), share_bytes >= 20);
    eviction_choose_for_disk(list, n, &shortage, IDLE_MS);
    for (size_t i = 0; i < n; i++) {
        assert_false(list[i].deletes);
        sum += list[i].evicts ? list[i].broadcast : 0;
    }
    return sum;
}

static void eviction__spares_viewers_unless_a_disk_is_below_its_reserve(void **state)
{
    const struct shortage none = {0};
    (void)state;
    assert_int_equal(evicted(40, none), 0);
    assert_int_equal(evicted(39, none), 4);
    assert_int_equal(evicted(0, none), 4 + 2);
    assert_int_equal(evicted(40, (struct shortage){.bytes = 100}), 2);
    assert_int_equal(evicted(40, (struct shortage){100, 10}), 2);
    assert_int_equal(evicted(40, (struct shortage){100, 100}), 2 + 1);
}

static struct old surveyed(void)
{
    struct survey s = {.node = &node, .site.quota_mib = 1};
    assert_true(survey_page(&s) >= 0);
    assert_int_equal(s.n, 1);
    const struct old o = s.list[0];
    free(s.list);
    return o;
}

static void eviction__of_what_never_returns_is_only_for_a_disk(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_RULES_16);
    feed_live(&f);
    OK(feed_pause(&f, 1));
    feed_segments(&f, 0, 0, 6);
    OK(feed_start(&f, 1, 2, false));
    feed_segments(&f, 1, 2, 4);
    OK(feed_end(&f, f.session));
    config.media_encode_recordings = 1;
    struct old o = surveyed();
    (void)eviction_choose_for_share(&o, 1, 0, INT64_MAX);
    assert_true(o.evicts);
    config.media_encode_recordings = 0;
    o = surveyed();
    assert_true(eviction_choose_for_share(&o, 1, 0, INT64_MAX));
    assert_false(o.evicts);
    eviction_choose_for_disk(&o, 1, &(struct shortage){.bytes = 1}, INT64_MAX);
    assert_true(o.evicts);
}

/* --- The site's size --- */

/* The sum of the chosen ids. */
static uint64_t chosen(uint64_t bytes_max, uint64_t clip_bytes_of_bea)
{
    struct old list[] = {
        {.owner = "ann", .broadcast = 1, .bytes = 5, .ended_ms = 1},
        {.owner = "bea", .broadcast = 2, .bytes = 60, .ended_ms = 2},
        {.owner = "cat", .broadcast = 4, .bytes = 50, .ended_ms = 3},
        {.owner = "cat", .broadcast = 8, .bytes = 50, .ended_ms = 4},
        {.owner = "cat", .broadcast = 16, .bytes = 5, .ended_ms = 5, .trash_offset = 1},
        {.owner = "bea",
         .bytes = clip_bytes_of_bea,
         .ended_ms = RETENTION_IN_USE,
         .is_of_clips = true},
    };
    const size_t n = sizeof(list) / sizeof(list[0]);
    uint64_t sum = 0;
    site_size_choose(list, n, bytes_max);
    for (size_t i = 0; i < n; i++) {
        sum += list[i].deletes ? list[i].broadcast : 0;
    }
    return sum;
}

static void site_limit__takes_from_the_largest_account(void **state)
{
    (void)state;
    assert_int_equal(chosen(170, 0), 0);
    assert_int_equal(chosen(169, 0), 16);
    assert_int_equal(chosen(160, 0), 16 + 4);
    assert_int_equal(chosen(100, 0), 16 + 4 + 2);
    assert_int_equal(chosen(5, 0), 16 + 4 + 2 + 8);
    assert_int_equal(chosen(170, 1000), 16 + 2);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(clips__count_shared_segments_once),
        T(clips__keep_bytes_of_a_deleted_recording_only_after_the_upgrade),
        T(clips__of_the_owner_count_each_segment_once),
        T(clips__of_viewers_count_against_no_limit),
        T(clips__of_viewers_are_bounded_by_the_derived_budget_and_the_site),
        T(eviction__of_what_never_returns_is_only_for_a_disk),
        T(tally__follows_a_broadcast_that_begins_later),
        T(tally__follows_an_upload),
        T(tally__adds_a_converted_upload_as_a_scan_would),
        cmocka_unit_test(room__of_an_account_counts_all_its_bytes),
        cmocka_unit_test(room__is_left_for_others_by_any_announcements),
        cmocka_unit_test(room__of_a_full_site_is_made_only_from_own_video),
        cmocka_unit_test(room__on_disks_is_that_of_the_last_replica),
        cmocka_unit_test(room__on_disks_includes_the_cache_except_for_itself),
        cmocka_unit_test(cache__has_its_own_share_of_a_full_site),
        cmocka_unit_test(cache__must_fit_each_limit_until_the_finalization),
        cmocka_unit_test(originals__take_room_of_the_account_until_the_finalization),
        cmocka_unit_test(originals__have_an_allowance_beside_each_limit),
        cmocka_unit_test(eviction__spares_viewers_unless_a_disk_is_below_its_reserve),
        cmocka_unit_test(site_limit__takes_from_the_largest_account),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
