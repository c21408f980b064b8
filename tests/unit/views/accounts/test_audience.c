/* The audiences of a channel, of its periods and of single broadcasts. */
#include <string.h>

#include "../feed.h"
#include "proto/accounts.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/audience.h"
#include "views/accounts/priv.h"
#include "views/record.h"

#define CHANNEL "tides"

static struct feed f;

static enum verdict put(const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes record;
    bytes_init(&record, RECORD_BYTES_MAX);
    record_pack(VIEW_ACCOUNTS, CHANNEL, body, &record, key);
    enum verdict verdict = feed_raw(&f, VIEW_ACCOUNTS, record.data, record.len);
    bytes_close(&record);
    return verdict;
}

static int setup(void **state)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, AUDIENCE_RULES);
    m.name = message_text(CHANNEL);
    m.owner = message_text("ann");
    assert_int_equal(put(&m.base), VERDICT_OK);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

/* The only guest is bob. */
static enum verdict choose(enum audience_level level, int64_t since_ms, uint64_t broadcast)
{
    char *guests[] = {message_text("bob")};
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.channel = message_text(CHANNEL);
    m.level = level;
    m.tier = 1;
    m.since_ms = since_ms;
    m.broadcast = broadcast;
    m.guests = guests;
    m.n_guests = level == AUDIENCE_INVITED ? 1 : 0;
    return put(&m.base);
}

static struct account_audience audience_of(uint64_t broadcast, int64_t ran_ms)
{
    struct account_audience a;
    assert_int_equal(accounts_broadcast_audience(f.views, CHANNEL, broadcast, ran_ms, &a), 0);
    return a;
}

static bool channel_is_public(void)
{
    struct account_audience a;
    assert_int_equal(accounts_audience(f.views, CHANNEL, &a), 0);
    return a.level == AUDIENCE_PUBLIC;
}

static bool live_is_public(void)
{
    struct account_audience a;
    assert_int_equal(accounts_live_audience(f.views, CHANNEL, &a), 0);
    return channel_is_public() && a.level == AUDIENCE_PUBLIC;
}

static bool broadcast_is_public(uint64_t broadcast, int64_t ran_ms)
{
    return channel_is_public() && audience_of(broadcast, ran_ms).level == AUDIENCE_PUBLIC;
}

static void broadcast__keeps_the_audience_of_its_period(void **state)
{
    int64_t invited_ms = 0;
    (void)state;
    assert_int_equal(choose(AUDIENCE_INVITED, 100, 0), VERDICT_OK);
    assert_false(live_is_public());
    assert_true(channel_is_public());
    assert_int_equal(choose(AUDIENCE_PUBLIC, 200, 0), VERDICT_OK);
    assert_true(live_is_public());
    assert_int_equal(audience_of(1, 99).level, AUDIENCE_PUBLIC);
    assert_int_equal(audience_of(1, 100).level, AUDIENCE_INVITED);
    assert_int_equal(audience_of(1, 200).level, AUDIENCE_PUBLIC);
    const struct account_audience earlier = audience_of(1, 199), later = audience_of(1, 200);
    assert_int_equal(accounts_guest(f.views, &earlier, "bob", &invited_ms), 0);
    assert_int_equal(accounts_guest(f.views, &later, "bob", &invited_ms), WEIR_ENOTFOUND);
}

static void period__never_begins_before_the_newest(void **state)
{
    (void)state;
    assert_int_equal(choose(AUDIENCE_INVITED, 100, 0), VERDICT_OK);
    assert_int_equal(choose(AUDIENCE_USERS, 200, 0), VERDICT_OK);
    assert_int_equal(choose(AUDIENCE_PUBLIC, 50, 0), VERDICT_OK);
    assert_int_equal(audience_of(1, 150).level, AUDIENCE_INVITED);
    assert_int_equal(audience_of(1, 250).level, AUDIENCE_PUBLIC);
}

static void own_audience__replaces_that_of_the_period(void **state)
{
    (void)state;
    assert_int_equal(choose(AUDIENCE_INVITED, 100, 0), VERDICT_OK);
    assert_int_equal(choose(AUDIENCE_PUBLIC, 0, 7), VERDICT_OK);
    assert_true(broadcast_is_public(7, 150));
    assert_false(broadcast_is_public(8, 150));
    assert_int_equal(choose(AUDIENCE_UNLISTED, 0, 0), VERDICT_OK);
    assert_false(broadcast_is_public(7, 150));
}

static void refused_record__changes_nothing(void **state)
{
    struct account_audience channel;
    (void)state;
    assert_int_equal(choose(AUDIENCE_USERS, 100, 7), VERDICT_MALFORMED);
    assert_int_equal(choose(AUDIENCE_USERS, -1, 0), VERDICT_MALFORMED);
    assert_int_equal(choose(AUDIENCE_PASSWORD, 100, 0), VERDICT_MALFORMED);
    assert_int_equal(accounts_audience(f.views, CHANNEL, &channel), 0);
    assert_false(channel.has_broadcast_audiences);
    assert_true(live_is_public());
}

static void periods__are_replaced_in_batches_after_the_finalization(void **state)
{
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    int64_t invited_ms = 0;
    (void)state;
    for (int64_t i = 1; i <= AUDIENCE_BATCH_MAX + 3; i++) {
        assert_int_equal(choose(AUDIENCE_INVITED, i * 100, 0), VERDICT_OK);
    }
    const struct account_audience replaced = audience_of(1, 500);
    m.channel = message_text(CHANNEL);
    m.tier = 1;
    m.since_ms = 150;
    m.replaces_periods = true;
    assert_int_equal(put(&m.base), VERDICT_OK);
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_15);
    m.level = AUDIENCE_PASSWORD;
    assert_int_equal(put(&m.base), VERDICT_MALFORMED);
    assert_string_equal(audience_of(1, 500).scope, replaced.scope);

    m.level = AUDIENCE_USERS;
    assert_int_equal(put(&m.base), VERDICT_OK);
    assert_int_equal(audience_of(1, 299).level, AUDIENCE_INVITED);
    assert_int_equal(audience_of(1, 300).level, AUDIENCE_USERS);
    assert_int_equal(put(&m.base), VERDICT_OK);
    assert_int_equal(audience_of(1, 149).level, AUDIENCE_INVITED);
    assert_int_equal(audience_of(1, 150).level, AUDIENCE_USERS);
    assert_int_equal(accounts_guest(f.views, &replaced, "bob", &invited_ms), WEIR_ENOTFOUND);
}

/* Returns the number of records. `until_ms` 0: it releases. */
static unsigned keep(int64_t until_ms)
{
    Weir__AudienceKeep m = WEIR__AUDIENCE_KEEP__INIT;
    char after[AUDIENCE_SCOPE_SIZE] = "", last[AUDIENCE_SCOPE_SIZE];
    unsigned n = 0;
    m.channel = message_text(CHANNEL);
    m.until_ms = until_ms;
    m.releases = until_ms == 0;
    m.after = after;
    m.last = last;
    do {
        assert_int_equal(accounts_audience_batch(f.views, CHANNEL, after, last), 0);
        assert_int_equal(put(&m.base), VERDICT_OK);
        memcpy(after, last, sizeof(after));
        n++;
    } while (after[0] != '\0');
    return n;
}

static void earlier_video__keeps_the_audience_of_its_channel_until_released(void **state)
{
    const uint64_t last_own = AUDIENCE_BATCH_MAX + 5, streamed = 1000;
    int64_t invited_ms = 0;
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_15);
    assert_int_equal(choose(AUDIENCE_INVITED, 0, 0), VERDICT_OK);
    assert_int_equal(choose(AUDIENCE_UNLISTED, 100, 0), VERDICT_OK);
    for (uint64_t id = 1; id <= last_own; id++) {
        assert_int_equal(choose(AUDIENCE_PUBLIC, 0, id), VERDICT_OK);
    }
    assert_int_equal(keep(200), 2);
    for (uint64_t id = 1; id <= last_own + 1; id++) {
        const struct account_audience kept = audience_of(id, 50);
        assert_int_equal(kept.level, AUDIENCE_INVITED);
        assert_int_equal(accounts_guest(f.views, &kept, "bob", &invited_ms), 0);
    }
    assert_int_equal(audience_of(streamed, 199).level, AUDIENCE_INVITED);
    assert_int_equal(audience_of(streamed, 200).level, AUDIENCE_UNLISTED);

    assert_int_equal(choose(AUDIENCE_USERS, 0, 1), VERDICT_OK);
    assert_int_equal(keep(0), 2);
    assert_int_equal(audience_of(1, 50).level, AUDIENCE_USERS);
    assert_int_equal(audience_of(last_own, 50).level, AUDIENCE_PUBLIC);
    assert_int_equal(audience_of(streamed, 50).level, AUDIENCE_PUBLIC);
    assert_int_equal(audience_of(streamed, 199).level, AUDIENCE_UNLISTED);
}

static int take_flags(void *flags, const struct stored_key *kv)
{
    const size_t at = 18; /* behind the level, the tier and two epochs */
    assert_true(kv->value_len > at);
    bytes_put_u8(flags, kv->value[at]);
    return 0;
}

static void kept_marks__have_their_stored_bits(void **state)
{
    /* The channel, a period that was public, one that was unlisted, and the live one. */
    static const uint8_t golden[] = {0x01, 0x02, 0x04, 0x00};
    struct bytes flags;
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_15);
    assert_int_equal(choose(AUDIENCE_INVITED, 0, 0), VERDICT_OK);
    assert_int_equal(choose(AUDIENCE_UNLISTED, 100, 0), VERDICT_OK);
    assert_int_equal(keep(200), 1);
    bytes_init(&flags, 64);
    assert_int_equal(accounts_scan(f.views, CHANNEL, KEY(account_audiences), take_flags, &flags),
                     0);
    assert_true(flags.len >= sizeof(golden)); /* the copies for signed URLs follow */
    assert_memory_equal(flags.data, golden, sizeof(golden));
    bytes_close(&flags);
}

static void note_purge(struct feed *feed, const struct view_event *event)
{
    *(bool *)feed->data |= ((const struct account_outcome *)event->outcome)->standing_changed;
}

static void draft__comes_and_goes_without_a_purge(void **state)
{
    const Weir__AudienceSet begun = audience_of_draft(CHANNEL, 1, DRAFT_BEGUN);
    const Weir__AudienceSet dropped = audience_of_draft(CHANNEL, 1, DRAFT_DROPPED);
    static bool purges;
    (void)state;
    feed_rules(&f, VIEW_ACCOUNTS, VIEW_RULES_14);
    f.on_event = note_purge;
    f.data = &purges;
    assert_int_equal(put(&begun.base), VERDICT_OK);
    assert_int_equal(audience_of(1, 1).level, AUDIENCE_INVITED);
    assert_int_equal(put(&dropped.base), VERDICT_OK);
    assert_int_equal(put(&dropped.base), VERDICT_OK);
    assert_int_equal(audience_of(1, 1).level, AUDIENCE_PUBLIC);
    assert_false(purges);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(broadcast__keeps_the_audience_of_its_period, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(period__never_begins_before_the_newest, setup, teardown),
        cmocka_unit_test_setup_teardown(own_audience__replaces_that_of_the_period, setup, teardown),
        cmocka_unit_test_setup_teardown(periods__are_replaced_in_batches_after_the_finalization,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            earlier_video__keeps_the_audience_of_its_channel_until_released, setup, teardown),
        cmocka_unit_test_setup_teardown(kept_marks__have_their_stored_bits, setup, teardown),
        cmocka_unit_test_setup_teardown(refused_record__changes_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(draft__comes_and_goes_without_a_purge, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
