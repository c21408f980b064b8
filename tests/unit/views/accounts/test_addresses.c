/* Addresses and names of channels exclude each other, in the order of the log. */
#include "../feed.h"
#include "proto/accounts.pb-c.h"
#include "proto/messages.h"
#include "views/accounts/addresses.h"
#include "views/record.h"

static struct feed f;

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    feed_rules(&f, VIEW_ACCOUNTS, ADDRESS_RULES);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

static enum verdict put(const char *name, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes record;
    bytes_init(&record, RECORD_BYTES_MAX);
    record_pack(VIEW_ACCOUNTS, name, body, &record, key);
    enum verdict verdict = feed_raw(&f, VIEW_ACCOUNTS, record.data, record.len);
    bytes_close(&record);
    return verdict;
}

static enum verdict create(const char *name)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    m.name = message_text(name);
    m.owner = message_text("ann");
    return put(name, &m.base);
}

static enum verdict claim(const char *address, const char *channel)
{
    Weir__AddressClaim m = WEIR__ADDRESS_CLAIM__INIT;
    m.address = message_text(address);
    m.channel = message_text(channel);
    return put(address, &m.base);
}

static void address__belongs_to_its_first_claim(void **state)
{
    char channel[NAME_LEN_MAX + 1] = "";
    (void)state;
    assert_int_equal(claim("tides", "demo"), VERDICT_OK);
    assert_int_equal(claim("tides", "demo"), VERDICT_DUPLICATE);
    assert_int_equal(claim("tides", "other"), VERDICT_EXISTS);
    assert_int_equal(create("tides"), VERDICT_EXISTS);
    assert_int_equal(accounts_address(f.views, "tides", channel), 0);
    assert_string_equal(channel, "demo");
}

static void address__is_a_free_and_valid_name(void **state)
{
    char channel[NAME_LEN_MAX + 1] = "";
    (void)state;
    assert_int_equal(create("tides"), VERDICT_OK);
    assert_int_equal(claim("tides", "demo"), VERDICT_EXISTS);
    assert_int_equal(claim("Tides", "demo"), VERDICT_MALFORMED);
    assert_int_equal(claim("waves", ""), VERDICT_MALFORMED);
    assert_int_equal(accounts_address(f.views, "tides", channel), WEIR_ENOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(address__belongs_to_its_first_claim, setup, teardown),
        cmocka_unit_test_setup_teardown(address__is_a_free_and_valid_name, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
