/* Both sides of follows, and the earlier ones of `accounts`. Each topic has two partitions. */
#include <stdio.h>
#include <string.h>

#include "../feed.h"
#include "base/text/strbuf.h"
#include "proto/rules.pb-c.h"
#include "views/follows/follows.h"
#include "views/lifecycle/task.h"
#include "views/limits/reservations.h"
#include "views/outbox.h"
#include "views/record.h"
#include "views/split.h"

#define PARTITIONS 2
#define ACCOUNT_MS 1000
#define NAMES_SIZE 256

static char dir[64];
static struct views *views;
static struct view_listener listeners[VIEW_TOPICS];
static struct view_event last; /* without its pointers */
static int64_t now_ms;

static void keep_event(void *data, const struct view_event *event)
{
    (void)data;
    last = *event;
}

static void feed_bytes(enum view_topic topic, uint32_t partition, const char *key,
                       struct bytes *value)
{
    const struct batch_record record = {.offset = LOG_OFFSET(views_offset(views, topic, partition)),
                                        .timestamp_ms = ++now_ms,
                                        .key = (const uint8_t *)key,
                                        .key_len = (int32_t)strlen(key),
                                        .value = value->data,
                                        .value_len = (int32_t)value->len};
    assert_int_equal(views_feed(views, topic, partition, &record, 1, NULL), 0);
    bytes_close(value);
}

static enum verdict feed(enum view_topic topic, const char *name, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes value;
    bytes_init(&value, RECORD_BYTES_MAX);
    record_pack(topic, name, body, &value, key);
    feed_bytes(topic, views_partition(views, topic, key), key, &value);
    return last.verdict;
}

static void raise_rules(uint32_t level)
{
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    m.level = level;
    for (uint32_t i = 0; i < 2 * PARTITIONS; i++) {
        struct bytes value;
        bytes_init(&value, RECORD_BYTES_MAX);
        message_pack(&value, &m.base);
        feed_bytes(i < PARTITIONS ? VIEW_ACCOUNTS : VIEW_LIFECYCLE, i % PARTITIONS, VIEW_RULES_KEY,
                   &value);
    }
}

static int setup_earlier(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {
        [VIEW_ACCOUNTS] = PARTITIONS, [VIEW_LIFECYCLE] = PARTITIONS};
    (void)state;
    now_ms = 1700000000000;
    make_folder(dir);
    assert_int_equal(views_open_detached(NULL, dir, partitions, &views, NULL), 0);
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        listeners[topic] = (struct view_listener){.event = keep_event};
        views_listen(views, topic, &listeners[topic]);
    }
    raise_rules(VIEW_RULES_12);
    return 0;
}

static int setup(void **state)
{
    (void)setup_earlier(state);
    raise_rules(FOLLOWS_RULES);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    views_close(views, NULL, NULL);
    remove_folder(dir);
    return 0;
}

/* --- Records --- */

static enum verdict follow_earlier(const char *user, const char *channel)
{
    Weir__UserCreate create = WEIR__USER_CREATE__INIT;
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    m.user = create.name = create.display_name = message_text(user);
    m.channel = message_text(channel);
    m.follow = true;
    (void)feed(VIEW_ACCOUNTS, user, &create.base);
    return feed(VIEW_ACCOUNTS, user, &m.base);
}

static int64_t earlier_ms(const char *user, const char *channel)
{
    int64_t since_ms = 0;
    (void)accounts_follow(views, user, channel, &since_ms);
    return since_ms;
}

static enum verdict change_as(int64_t account_ms, const char *user, const char *channel, bool on)
{
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    uint64_t n = 0;
    assert_int_equal(accounts_follows_count(views, user, &n), 0);
    m.channel = message_text(channel);
    m.follow = on;
    m.account_ms = account_ms;
    m.earlier_ms = earlier_ms(user, channel);
    m.earlier_count = (uint32_t)n;
    return feed(VIEW_LIFECYCLE, user, &m.base);
}

static enum verdict change(const char *user, const char *channel, bool on)
{
    return change_as(ACCOUNT_MS, user, channel, on);
}

static enum verdict deliver(const char *user, const char *channel, int64_t since_ms,
                            int64_t version)
{
    Weir__FollowerChange m = WEIR__FOLLOWER_CHANGE__INIT;
    m.user = message_text(user);
    m.since_ms = since_ms;
    m.version = version;
    m.earlier_ms = earlier_ms(user, channel);
    return feed(VIEW_LIFECYCLE, channel, &m.base);
}

static void confirm(const char *user, const char *channel, int64_t version)
{
    Weir__FollowsConfirm m = WEIR__FOLLOWS_CONFIRM__INIT;
    char *name = message_text(channel);
    m.channels = &name;
    m.n_channels = 1;
    m.version = version;
    assert_int_equal(feed(VIEW_LIFECYCLE, user, &m.base), VERDICT_OK);
}

/* As a request does it. */
static void follow(const char *user, const char *channel, bool on)
{
    assert_int_equal(change(user, channel, on), VERDICT_OK);
    int64_t version = follows_version(last.offset);
    assert_int_equal(deliver(user, channel, last.detail, version), VERDICT_OK);
    confirm(user, channel, version);
}

static enum verdict import(enum follow_side side, const char *owner, const char *other,
                           int64_t since_ms)
{
    Weir__FollowsImport m = WEIR__FOLLOWS_IMPORT__INIT;
    char *name = message_text(other);
    m.of_channel = side == FOLLOWS_OF_CHANNEL;
    m.account_ms = ACCOUNT_MS;
    m.names = &name;
    m.since_ms = &since_ms;
    m.n_names = m.n_since_ms = 1;
    return feed(VIEW_LIFECYCLE, owner, &m.base);
}

static enum verdict erase(const char *user)
{
    Weir__FollowsErase m = WEIR__FOLLOWS_ERASE__INIT;
    m.account_ms = ACCOUNT_MS;
    return feed(VIEW_LIFECYCLE, user, &m.base);
}

static enum verdict check(const char *user, const char *channel, int64_t earlier)
{
    Weir__FollowCheck m = WEIR__FOLLOW_CHECK__INIT;
    m.channel = message_text(channel);
    m.earlier_ms = earlier;
    return feed(VIEW_LIFECYCLE, user, &m.base);
}

static enum verdict forget_follower(const char *channel, const char *user)
{
    Weir__FollowsForget m = WEIR__FOLLOWS_FORGET__INIT;
    char *name = message_text(user);
    m.of_channel = true;
    m.names = &name;
    m.n_names = 1;
    return feed(VIEW_LIFECYCLE, channel, &m.base);
}

static void step_task(const char *user, enum task_step step, int64_t epoch)
{
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    m.broadcast_id = FOLLOWS_TASK_ID;
    m.kind = TASK_DELIVER_FOLLOWS;
    m.step = step;
    m.epoch = epoch;
    assert_int_equal(feed(VIEW_LIFECYCLE, user, &m.base), VERDICT_OK);
}

/* --- Queries --- */

static int add_name(void *data, const char *other, int64_t since_ms)
{
    char *names = data;
    size_t n = strlen(names);
    assert_true(str_format(names + n, NAMES_SIZE - n, "%s%s ", since_ms == 0 ? "-" : "", other));
    return 0;
}

/* The list in slices of every size, the count and each single follow. A blank follows each name. */
static void expect(enum follow_side side, const char *owner, const char *expected)
{
    char names[NAMES_SIZE];
    uint64_t n = 0;
    for (unsigned max = 1; max <= 4; max++) {
        char after[NAME_LEN_MAX + 1] = "";
        int rc = 1;
        names[0] = '\0';
        while (rc == 1) {
            size_t len = strlen(names);
            rc = follows_slice(views, side, owner, after, max, add_name, names);
            assert_true(rc == 0 || strlen(names) > len);
        }
        assert_string_equal(names, expected);
    }
    assert_int_equal(follows_count(views, side, owner, &n), 0);
    for (char *rest = names; rest[0] != '\0'; n--) {
        int64_t since_ms = 0;
        assert_int_equal(follows_since(views, side, owner, strsep(&rest, " "), &since_ms), 0);
    }
    assert_int_equal(n, 0);
}

static int add_change(void *names, const char *channel, int64_t since_ms, int64_t version)
{
    (void)version;
    return add_name(names, channel, since_ms);
}

static int ignore_task(void *data, const Weir__Task *task)
{
    (void)data;
    (void)task;
    return 0;
}

static bool has_task(const char *user)
{
    return task_find(views, TASK_DELIVER_FOLLOWS, user, FOLLOWS_TASK_ID, ignore_task, NULL) == 0;
}

/* An ended follow has a minus before its name. */
static void expect_undelivered(const char *user, const char *expected)
{
    char names[NAMES_SIZE] = "";
    assert_int_equal(follows_undelivered(views, user, add_change, names), 0);
    assert_string_equal(names, expected);
    assert_int_equal(has_task(user), expected[0] != '\0');
}

static unsigned count_events(const char *channel)
{
    uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    Weir__ChatRecord *r = NULL;
    unsigned n = 0;
    for (; outbox_from(views, VIEW_LIFECYCLE, partition, n, &r) == 0; n++) {
        assert_string_equal(r->copy->kind, "follow");
        weir__chat_record__free_unpacked(r, NULL);
    }
    return n;
}

/* --- Tests --- */

static void follow__is_listed_and_counted_on_both_sides(void **state)
{
    char newest[NAMES_SIZE] = "";
    (void)state;
    follow("otto", "mara", true);
    follow("ann", "mara", true);
    follow("vera", "mara", true);
    follow("ann", "ines", true);
    int64_t since_ms = 0;
    assert_int_equal(follows_since(views, FOLLOWS_OF_CHANNEL, "mara", "ann", &since_ms), 0);
    assert_int_equal(change("ann", "mara", true), VERDICT_DUPLICATE);
    assert_int_equal(last.detail, since_ms);
    follow("vera", "mara", false);
    assert_int_equal(change("vera", "mara", false), VERDICT_DUPLICATE);
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann otto ");
    expect(FOLLOWS_OF_USER, "ann", "ines mara ");
    expect(FOLLOWS_OF_USER, "mara", "");
    expect_undelivered("ann", "");
    assert_int_equal(follows_newest(views, "mara", add_name, newest), 0);
    assert_string_equal(newest, "ann otto ");
}

static void deliveries__count_by_their_version(void **state)
{
    (void)state;
    assert_int_equal(deliver("ann", "mara", 0, follows_version(2)), VERDICT_OK);
    assert_int_equal(deliver("ann", "mara", 100, follows_version(1)), VERDICT_DUPLICATE);
    expect(FOLLOWS_OF_CHANNEL, "mara", "");
    assert_int_equal(deliver("ann", "mara", 300, follows_version(3)), VERDICT_OK);
    assert_int_equal(deliver("ann", "mara", 300, follows_version(3)), VERDICT_DUPLICATE);
    assert_int_equal(deliver("ann", "mara", 300, follows_version(4)), VERDICT_OK);
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann ");
    assert_int_equal(count_events("mara"), 1);
    assert_int_equal(deliver("ann", "mara", 600, follows_version(6)), VERDICT_OK);
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann ");
    assert_int_equal(count_events("mara"), 2);
}

static void provisional_delivery__is_replaced_by_the_decision(void **state)
{
    int64_t since_ms = 0;
    (void)state;
    assert_int_equal(deliver("ann", "mara", 105, follows_provisional_version(1)), VERDICT_OK);
    assert_int_equal(deliver("vera", "mara", 105, follows_provisional_version(1)), VERDICT_OK);
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann vera ");
    assert_int_equal(deliver("ann", "mara", 100, follows_version(1)), VERDICT_OK);
    assert_int_equal(deliver("vera", "mara", 0, follows_version(1)), VERDICT_OK);
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann ");
    assert_int_equal(follows_since(views, FOLLOWS_OF_CHANNEL, "mara", "ann", &since_ms), 0);
    assert_int_equal(since_ms, 100);
    assert_int_equal(count_events("mara"), 2);
}

static void change__stays_undelivered_until_its_version_is_confirmed(void **state)
{
    (void)state;
    assert_int_equal(change("ann", "mara", true), VERDICT_OK);
    int64_t first = follows_version(last.offset);
    assert_int_equal(change("ann", "mara", false), VERDICT_OK);
    assert_int_equal(change("ann", "ines", true), VERDICT_OK);
    int64_t newest = follows_version(last.offset);
    confirm("ann", "mara", first);
    expect_undelivered("ann", "ines -mara ");
    confirm("ann", "mara", newest);
    expect_undelivered("ann", "ines ");
    confirm("ann", "ines", newest);
    expect_undelivered("ann", "");
}

static void change_during_the_task__makes_it_run_again(void **state)
{
    (void)state;
    assert_int_equal(change("ann", "mara", true), VERDICT_OK);
    int64_t version = follows_version(last.offset);
    now_ms += FOLLOWS_DELIVERY_MS;
    step_task("ann", TASK_CLAIM, 0);
    int64_t epoch = last.offset;
    confirm("ann", "mara", version);
    assert_int_equal(change("ann", "ines", true), VERDICT_OK);
    version = follows_version(last.offset);
    step_task("ann", TASK_DONE, epoch);
    expect_undelivered("ann", "ines ");
    step_task("ann", TASK_CLAIM, 0);
    epoch = last.offset;
    confirm("ann", "ines", version);
    step_task("ann", TASK_DONE, epoch);
    expect_undelivered("ann", "");
}

static int count_one(void *n, const char *other, int64_t since_ms)
{
    (void)other;
    (void)since_ms;
    ++*(unsigned *)n;
    return 0;
}

static void limit__includes_the_earlier_follows(void **state)
{
    unsigned n = 0;
    (void)state;
    for (unsigned i = 1; i < ACCOUNT_FOLLOWS_MAX; i++) {
        char channel[NAME_LEN_MAX + 1];
        (void)snprintf(channel, sizeof(channel), "channel%u", i);
        assert_int_equal(follow_earlier("ann", channel), VERDICT_OK);
    }
    raise_rules(FOLLOWS_RULES);
    follow("ann", "mara", true);
    assert_int_equal(change("ann", "ines", true), VERDICT_OK);
    assert_int_equal(last.detail, 0);
    expect_undelivered("ann", "-ines ");
    follow("ann", "channel1", false);
    assert_int_equal(change("ann", "ines", true), VERDICT_OK);
    assert_int_equal(last.detail, now_ms);
    assert_int_equal(follows_of_user(views, "ann", count_one, &n), 0);
    assert_int_equal(n, ACCOUNT_FOLLOWS_MAX);
}

static void erasure__ends_the_follows_of_one_account_of_the_name(void **state)
{
    (void)state;
    follow("ann", "mara", true);
    assert_int_equal(import(FOLLOWS_OF_USER, "ann", "ines", 5), VERDICT_OK);
    assert_int_equal(erase("ann"), VERDICT_OK);
    expect_undelivered("ann", "-ines -mara ");
    assert_int_equal(change("ann", "noor", true), VERDICT_NOT_FOUND);
    assert_int_equal(import(FOLLOWS_OF_USER, "ann", "ines", 5), VERDICT_NOT_FOUND);
    expect(FOLLOWS_OF_USER, "ann", "");
    assert_int_equal(change_as(ACCOUNT_MS + 1, "ann", "noor", true), VERDICT_OK);
    assert_int_equal(erase("ann"), VERDICT_NOT_FOUND);
    expect(FOLLOWS_OF_USER, "ann", "noor ");
}

static void next_account__inherits_nothing_before_the_erasure(void **state)
{
    (void)state;
    follow("ann", "mara", true);
    follow("ann", "ines", true);
    assert_int_equal(change_as(ACCOUNT_MS + 1, "ann", "mara", true), VERDICT_OK);
    expect(FOLLOWS_OF_USER, "ann", "mara ");
    expect_undelivered("ann", "-ines mara ");
}

static void check__delivers_any_state_again(void **state)
{
    (void)state;
    follow("ann", "mara", true);
    assert_int_equal(import(FOLLOWS_OF_USER, "ann", "noor", 5), VERDICT_OK);
    follow("ann", "noor", false);
    assert_int_equal(check("ann", "ines", 0), VERDICT_OK);
    assert_int_equal(check("ann", "lea", 5), VERDICT_OK);
    assert_int_equal(check("ann", "mara", 0), VERDICT_OK);
    assert_int_equal(check("ann", "noor", 5), VERDICT_OK);
    expect_undelivered("ann", "-ines lea mara -noor ");
    assert_int_equal(erase("vera"), VERDICT_OK);
    assert_int_equal(check("vera", "mara", 5), VERDICT_OK);
    expect_undelivered("vera", "-mara ");
}

static void check_of_a_provisional_follow__causes_no_second_event(void **state)
{
    (void)state;
    assert_int_equal(deliver("ann", "mara", 105, follows_provisional_version(1)), VERDICT_OK);
    assert_int_equal(deliver("ann", "mara", 100, follows_version(2)), VERDICT_OK);
    assert_int_equal(count_events("mara"), 1);
}

static void expect_ended(const char *channel, const char *expected)
{
    char names[NAMES_SIZE] = "";
    assert_int_equal(follows_ended(views, FOLLOWS_OF_CHANNEL, channel, "", add_name, names), 0);
    assert_string_equal(names, expected);
}

static void ended_follow__is_forgotten_only_after_a_day(void **state)
{
    (void)state;
    follow("ann", "mara", true);
    follow("ann", "mara", false);
    assert_int_equal(forget_follower("mara", "ann"), VERDICT_OK);
    expect_ended("mara", "ann ");
    now_ms += FOLLOWS_DAY_MS;
    assert_int_equal(forget_follower("mara", "ann"), VERDICT_OK);
    expect_ended("mara", "");
    expect(FOLLOWS_OF_CHANNEL, "mara", "");
}

static void gap_in_the_offsets__begins_an_era(void **state)
{
    const struct batch_record behind_gap = {.offset = LOG_OFFSET(FOLLOWS_ERA_OFFSETS + 1),
                                            .timestamp_ms = now_ms,
                                            .key_len = -1,
                                            .value = (const uint8_t *)""};
    (void)state;
    assert_int_equal(follows_era(views, 0), 0);
    assert_int_equal(views_feed(views, VIEW_LIFECYCLE, 0, &behind_gap, 1, NULL), 0);
    assert_int_equal(follows_era(views, 0), 1);
}

static void expect_after_changes(void)
{
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann dora eli otto vera ");
    expect(FOLLOWS_OF_USER, "ann", "ines mara ");
    expect(FOLLOWS_OF_USER, "bea", "");
    expect(FOLLOWS_OF_USER, "otto", "mara ");
}

static void earlier_follows__count_once_at_every_step_of_their_move(void **state)
{
    static const char *const users[] = {"ann", "bea", "cleo", "eli", "otto", "vera"};
    enum { N = sizeof(users) / sizeof(users[0]) };
    int64_t since_ms[N];
    (void)state;
    for (unsigned i = 0; i < N; i++) {
        assert_int_equal(follow_earlier(users[i], "mara"), VERDICT_OK);
        since_ms[i] = now_ms;
    }
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann bea cleo eli otto vera ");
    raise_rules(FOLLOWS_RULES);
    assert_int_equal(follow_earlier("dora", "mara"), VERDICT_FENCED);
    assert_int_equal(change("ann", "mara", true), VERDICT_DUPLICATE);
    follow("ann", "ines", true);
    follow("dora", "mara", true);
    follow("bea", "mara", false);
    follow("cleo", "mara", false);
    follow("otto", "mara", false);
    follow("otto", "mara", true);
    unsigned n_events = count_events("mara");
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < N; i++) {
            expect_after_changes();
            assert_int_equal(import(FOLLOWS_OF_USER, users[i], "mara", since_ms[i]), VERDICT_OK);
            assert_int_equal(import(FOLLOWS_OF_CHANNEL, "mara", users[i], since_ms[i]), VERDICT_OK);
        }
        for (unsigned i = N; i-- > 0;) {
            Weir__FollowsDrop drop = WEIR__FOLLOWS_DROP__INIT;
            drop.user = message_text(users[i]);
            assert_int_equal(feed(VIEW_ACCOUNTS, users[i], &drop.base), VERDICT_OK);
            assert_int_equal(earlier_ms(users[i], "mara"), 0);
            expect_after_changes();
        }
    }
    int64_t moved_ms = 0;
    assert_int_equal(follows_since(views, FOLLOWS_OF_CHANNEL, "mara", "ann", &moved_ms), 0);
    assert_int_equal(moved_ms, since_ms[0]);
    assert_int_equal(count_events("mara"), n_events);
}

static void malformed_records__are_rejected(void **state)
{
    (void)state;
    assert_int_equal(change("ann", "No Name", true), VERDICT_MALFORMED);
    assert_int_equal(change_as(0, "ann", "mara", true), VERDICT_MALFORMED);
    assert_int_equal(deliver("No Name", "mara", 1, 1), VERDICT_MALFORMED);
    assert_int_equal(deliver("ann", "mara", 1, 0), VERDICT_MALFORMED);
    assert_int_equal(deliver("ann", "mara", -1, 1), VERDICT_MALFORMED);
    assert_int_equal(import(FOLLOWS_OF_CHANNEL, "mara", "No Name", 1), VERDICT_MALFORMED);
    assert_int_equal(import(FOLLOWS_OF_CHANNEL, "mara", "ann", -1), VERDICT_MALFORMED);
    assert_int_equal(check("ann", "No Name", 0), VERDICT_MALFORMED);
    assert_int_equal(check("ann", "mara", -1), VERDICT_MALFORMED);
    assert_int_equal(forget_follower("mara", "No Name"), VERDICT_MALFORMED);
}

static Weir__Reservation one_an_hour(const char *item)
{
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    m.subject = message_text("subject");
    m.kind = message_text("follows");
    m.item = message_text(item);
    m.max = 1;
    m.seconds = 3600;
    return m;
}

static void rate__is_counted_under_its_subject(void **state)
{
    const Weir__Reservation first = one_an_hour("first"), second = one_an_hour("second");
    (void)state;
    assert_int_equal(feed(VIEW_LIFECYCLE, first.subject, &first.base), VERDICT_MALFORMED);
    raise_rules(RESERVATION_DIVIDED_RULES);
    assert_int_equal(feed(VIEW_LIFECYCLE, "other", &first.base), VERDICT_MALFORMED);
    assert_int_equal(feed(VIEW_LIFECYCLE, first.subject, &first.base), VERDICT_OK);
    assert_int_equal(feed(VIEW_LIFECYCLE, first.subject, &second.base), VERDICT_LIMIT);
    assert_int_equal(last.detail, 3600 * 1000 - 1);
    assert_int_equal(reservation_wait_ms(views, VIEW_LIFECYCLE, &second, now_ms), last.detail);
    assert_int_equal(reservation_wait_ms(views, VIEW_ACCOUNTS, &second, now_ms), 0);
}

static void split__keeps_both_sides_and_the_rates(void **state)
{
    static const uint32_t more[VIEW_TOPICS] = {[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 8};
    const Weir__Reservation first = one_an_hour("first"), second = one_an_hour("second");
    Weir__FollowsSweep sweep = WEIR__FOLLOWS_SWEEP__INIT;
    struct views *whole = views;
    char other_dir[64];
    (void)state;
    follow("ann", "mara", true);
    follow("vera", "mara", true);
    assert_int_equal(import(FOLLOWS_OF_USER, "ann", "ines", 5), VERDICT_OK);
    follow("ann", "ines", false);
    assert_int_equal(change("vera", "ines", true), VERDICT_OK);
    assert_int_equal(feed(VIEW_LIFECYCLE, first.subject, &first.base), VERDICT_OK);
    sweep.era = 1;
    assert_int_equal(feed(VIEW_LIFECYCLE, "follows_0", &sweep.base), VERDICT_OK);
    make_folder(other_dir);
    assert_int_equal(views_open_detached(NULL, other_dir, more, &views, NULL), 0);
    assert_int_equal(views_split(whole, views, VIEW_LIFECYCLE, 1000, NULL), 0);
    expect(FOLLOWS_OF_CHANNEL, "mara", "ann vera ");
    expect(FOLLOWS_OF_USER, "ann", "mara ");
    expect_undelivered("vera", "ines ");
    assert_true(reservation_wait_ms(views, VIEW_LIFECYCLE, &second, now_ms) > 0);
    views_close(views, NULL, NULL);
    remove_folder(other_dir);
    views = whole;
}

#define TEST(name, prepare) cmocka_unit_test_setup_teardown(name, prepare, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(follow__is_listed_and_counted_on_both_sides, setup),
        TEST(deliveries__count_by_their_version, setup),
        TEST(provisional_delivery__is_replaced_by_the_decision, setup),
        TEST(change__stays_undelivered_until_its_version_is_confirmed, setup),
        TEST(change_during_the_task__makes_it_run_again, setup),
        TEST(limit__includes_the_earlier_follows, setup_earlier),
        TEST(erasure__ends_the_follows_of_one_account_of_the_name, setup),
        TEST(next_account__inherits_nothing_before_the_erasure, setup),
        TEST(check__delivers_any_state_again, setup),
        TEST(check_of_a_provisional_follow__causes_no_second_event, setup),
        TEST(ended_follow__is_forgotten_only_after_a_day, setup),
        TEST(gap_in_the_offsets__begins_an_era, setup),
        TEST(earlier_follows__count_once_at_every_step_of_their_move, setup_earlier),
        TEST(malformed_records__are_rejected, setup),
        TEST(rate__is_counted_under_its_subject, setup_earlier),
        TEST(split__keeps_both_sides_and_the_rates, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
