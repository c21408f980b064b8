/* Migrations, with the indexes of the accounts view. Costs are counted in keys. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "feed.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/migrate.h"
#include "views/record.h"
#include "views/snapshot/format.h"
#include "views/store.h"

#define USERS 1500

static struct feed f;
static unsigned n_visited, n_written;

__typeof__(view_cursor_step) __real_view_cursor_step, __wrap_view_cursor_step;
__typeof__(view_store_put) __real_view_store_put, __wrap_view_store_put;
__typeof__(view_store_delete) __real_view_store_delete, __wrap_view_store_delete;

void __wrap_view_cursor_step(struct view_cursor *c, bool reverse)
{
    n_visited++;
    __real_view_cursor_step(c, reverse);
}

void __wrap_view_store_put(struct view_store *s, const void *key, size_t key_len, const void *value,
                           size_t len)
{
    n_written += key_len > VIEW_PREFIX_SIZE; /* not the offset */
    __real_view_store_put(s, key, key_len, value, len);
}

void __wrap_view_store_delete(struct view_store *s, const void *key, size_t key_len)
{
    n_written++;
    __real_view_store_delete(s, key, key_len);
}

static void pack(struct bytes *out, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    bytes_init(out, 256);
    record_pack(VIEW_ACCOUNTS, "any", body, out, key);
}

static void put(const ProtobufCMessage *body)
{
    struct bytes b;
    pack(&b, body);
    assert_int_equal(feed_raw(&f, VIEW_ACCOUNTS, b.data, b.len), VERDICT_OK);
    bytes_close(&b);
}

static void follow(const char *user, const char *channel, bool on)
{
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    m.user = message_text(user);
    m.channel = message_text(channel);
    m.follow = on;
    put(&m.base);
}

/* At the level of the release. Each user has a channel, and follows it. */
static int setup(void **state)
{
    static struct bytes records[3 * USERS];
    struct bytes *next = records;
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_7);
    for (unsigned i = 0; i < USERS; i++) {
        char name[16];
        Weir__UserCreate user = WEIR__USER_CREATE__INIT;
        Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
        Weir__FollowSet follows = WEIR__FOLLOW_SET__INIT;
        (void)snprintf(name, sizeof(name), "u%04u", i);
        user.name = user.display_name = channel.name = channel.owner = name;
        follows.user = follows.channel = name;
        follows.follow = true;
        pack(next++, &user.base);
        pack(next++, &channel.base);
        pack(next++, &follows.base);
    }
    feed_many(&f, VIEW_ACCOUNTS, records, 3 * USERS);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static int add_name(void *list, const char *name)
{
    size_t n = strlen(list);
    (void)snprintf((char *)list + n, 64 - n, "%s ", name);
    return 0;
}

static const char *channels_of(const char *user)
{
    static char list[64];
    list[0] = '\0';
    assert_int_equal(accounts_channels_of(f.views, user, add_name, list), 0);
    return list;
}

static const char *followers_of(const char *channel)
{
    static char list[64];
    struct user_place place = {0};
    int rc = 1;
    for (list[0] = '\0'; rc == 1;) {
        rc = accounts_followers_slice(f.views, channel, &place, 1, add_name, list);
    }
    assert_int_equal(rc, 0);
    return list;
}

static void migrate_all(void)
{
    while (views_migrating(f.views, VIEW_ACCOUNTS, 0)) {
        feed_migrate(&f, VIEW_ACCOUNTS);
    }
}

static void step__changes_at_most_1000_keys_and_survives_restarts(void **state)
{
    unsigned steps = 0;
    (void)state;
    n_written = 0;
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_9);
    assert_in_range(n_written, 1, MIGRATE_KEYS_MAX);
    for (; views_migrating(f.views, VIEW_ACCOUNTS, 0); steps++) {
        assert_false(accounts_followers_indexed(f.views));
        assert_string_equal(channels_of("u0000"), "u0000 ");
        assert_string_equal(channels_of("u1499"), "u1499 ");
        feed_reopen(&f);
        n_written = n_visited = 0;
        feed_migrate(&f, VIEW_ACCOUNTS);
        assert_in_range(n_written, 1, MIGRATE_KEYS_MAX);
        assert_in_range(n_visited, 1, MIGRATE_KEYS_MAX + 1);
    }
    assert_int_equal(steps, 3);
    n_written = 0;
    feed_migrate(&f, VIEW_ACCOUNTS);
    assert_int_equal(n_written, 0);
}

static void queries__visit_only_their_own_keys_afterwards(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_9);
    migrate_all();
    n_visited = 0;
    assert_string_equal(channels_of("u0700"), "u0700 ");
    assert_string_equal(followers_of("u0700"), "u0700 ");
    assert_int_equal(n_visited, 2);
}

static void changes__count_on_both_sides_of_the_progress(void **state)
{
    Weir__ChannelTransfer transfer = WEIR__CHANNEL_TRANSFER__INIT;
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_9);
    transfer.owner = message_text("u0700");
    transfer.name = message_text("u0000");
    put(&transfer.base);
    transfer.name = message_text("u1499");
    put(&transfer.base);
    assert_string_equal(channels_of("u0700"), "u0000 u0700 u1499 ");
    feed_migrate(&f, VIEW_ACCOUNTS);
    follow("u0000", "u0000", false);
    follow("u1499", "u1499", false);
    follow("u0000", "u0700", true);
    follow("u1499", "u0700", true);
    migrate_all();
    assert_string_equal(channels_of("u0700"), "u0000 u0700 u1499 ");
    assert_string_equal(followers_of("u0700"), "u0000 u0700 u1499 ");
    assert_string_equal(channels_of("u0000"), "");
    assert_string_equal(channels_of("u1499"), "");
    assert_string_equal(followers_of("u0000"), "");
    assert_string_equal(followers_of("u1499"), "");
}

static void versions__are_frozen(void **state)
{
    (void)state;
    assert_int_equal(accounts_view.version, 2);
    assert_int_equal(lifecycle_view.version, 7);
    assert_int_equal(chat_view.version, 3);
    assert_int_equal(ledger_view.version, 5);
    /* This one may change only while its log is never trimmed, and so has no snapshots. */
    assert_false(snapshot_is_for(VIEW_PRIVATE));
    assert_int_equal(private_view.version, 5);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(step__changes_at_most_1000_keys_and_survives_restarts),
        TEST(queries__visit_only_their_own_keys_afterwards),
        TEST(changes__count_on_both_sides_of_the_progress),
        cmocka_unit_test(versions__are_frozen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
