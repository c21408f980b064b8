/* The audiences for which URLs were signed, and drafts, across the upgrade. */
#include "../feed.h"
#include "proto/messages.h"
#include "views/accounts/draft.h"
#include "views/accounts/signings.h"
#include "views/record.h"

#define CHANNEL "tides"
#define UPLOAD  7

static struct feed f;

static void put(const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes record;
    bytes_init(&record, RECORD_BYTES_MAX);
    record_pack(VIEW_ACCOUNTS, CHANNEL, body, &record, key);
    assert_int_equal(feed_raw(&f, VIEW_ACCOUNTS, record.data, record.len), VERDICT_OK);
    bytes_close(&record);
}

static int setup(void **state)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_14);
    m.name = message_text(CHANNEL);
    m.owner = message_text("ann");
    put(&m.base);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static struct account_audience audience_of(uint64_t broadcast)
{
    struct account_audience a;
    assert_int_equal(accounts_broadcast_audience(f.views, CHANNEL, broadcast, 100, &a), 0);
    return a;
}

/* `broadcast` 0: the live audience. */
static struct account_audience choose(uint64_t broadcast, enum audience_level level,
                                      size_t n_guests)
{
    char *guests[] = {message_text("bob"), message_text("cleo")};
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.channel = message_text(CHANNEL);
    m.level = level;
    m.tier = 1;
    m.since_ms = broadcast == 0 ? 100 : 0;
    m.broadcast = broadcast;
    m.guests = guests;
    m.n_guests = n_guests;
    put(&m.base);
    return audience_of(broadcast);
}

static bool covers(uint64_t id, struct account_audience audience)
{
    struct signing s;
    assert_int_equal(accounts_signing(f.views, CHANNEL, id, &s), 0);
    return accounts_signed_covers(f.views, &s.video, &audience);
}

static void older_url__counts_as_signed_at_the_upgrade(void **state)
{
    (void)state;
    assert_true(covers(SIGNING_OF_UPGRADE, choose(0, AUDIENCE_INVITED, 1)));
    feed_rules(&f, VIEW_ACCOUNTS, SIGNING_RULES);
    assert_true(covers(SIGNING_OF_UPGRADE, audience_of(0)));
    assert_false(covers(SIGNING_OF_UPGRADE, choose(0, AUDIENCE_INVITED, 0)));
    assert_true(covers(SIGNING_OF_UPGRADE, choose(0, AUDIENCE_INVITED, 2)));
}

static void older_url__remembers_the_audience_of_its_broadcast(void **state)
{
    struct account_audience then;
    (void)state;
    (void)choose(UPLOAD, AUDIENCE_USERS, 0);
    feed_rules(&f, VIEW_ACCOUNTS, SIGNING_RULES);
    (void)choose(UPLOAD, AUDIENCE_SUBSCRIBERS, 0);
    (void)choose(UPLOAD, AUDIENCE_INVITED, 0);
    assert_int_equal(accounts_audience_at_upgrade(f.views, CHANNEL, UPLOAD, &then), 0);
    assert_int_equal(then.level, AUDIENCE_USERS);
}

static void signing__is_shared_until_the_audience_changes(void **state)
{
    Weir__AddressSign m = WEIR__ADDRESS_SIGN__INIT;
    uint64_t first = 0, second = 0;
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, SIGNING_RULES);
    struct account_audience live = choose(0, AUDIENCE_SUBSCRIBERS, 2);
    m.channel = message_text(CHANNEL);
    m.video_scope = live.scope;
    put(&m.base);
    assert_int_equal(accounts_find_signing(f.views, &m, &first), 0);
    put(&m.base);
    assert_int_equal(accounts_find_signing(f.views, &m, &second), 0);
    assert_int_equal(first, second);
    assert_false(covers(first + 1, live));
    assert_true(covers(first, choose(0, AUDIENCE_SUBSCRIBERS, 0)));
    assert_false(covers(first, choose(0, AUDIENCE_INVITED, 2)));
    assert_int_equal(accounts_find_signing(f.views, &m, &second), WEIR_ENOTFOUND);
}

static void older_draft__stays_one_until_it_is_published(void **state)
{
    (void)state;
    const struct account_audience team = choose(UPLOAD, AUDIENCE_INVITED, 0);
    feed_rules(&f, VIEW_ACCOUNTS, DRAFT_RULES);
    assert_true(accounts_is_draft(f.views, CHANNEL, UPLOAD, &team));
    (void)choose(UPLOAD, AUDIENCE_INVITED, 0);
    assert_false(accounts_is_draft(f.views, CHANNEL, UPLOAD, &team));
}

static void deletion__ends_the_urls_of_a_channel_without_an_audience(void **state)
{
    Weir__ChannelClose m = WEIR__CHANNEL_CLOSE__INIT;
    struct account_audience a;
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, SIGNING_RULES);
    m.name = message_text(CHANNEL);
    put(&m.base);
    assert_int_equal(accounts_audience(f.views, CHANNEL, &a), 0);
    assert_int_not_equal(a.address_epoch, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(older_url__counts_as_signed_at_the_upgrade),
        TEST(older_url__remembers_the_audience_of_its_broadcast),
        TEST(signing__is_shared_until_the_audience_changes),
        TEST(older_draft__stays_one_until_it_is_published),
        TEST(deletion__ends_the_urls_of_a_channel_without_an_audience),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
