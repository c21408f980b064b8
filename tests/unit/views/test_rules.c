/* Levels of fold rules: a record of the partition raises them for what follows. */
#include "feed.h"

#include <string.h>

#include "proto/messages.h"
#include "proto/rules.pb-c.h"

static int setup(void **state)
{
    static struct feed f;
    feed_open(&f);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    feed_close(*state);
    return 0;
}

static void partition__starts_with_the_rules_of_the_first_release(void **state)
{
    struct feed *f = *state;
    assert_int_equal(views_rules(f->views, VIEW_CHAT, 0), VIEW_RULES_1);
    assert_int_equal(views_rules(f->views, VIEW_CHAT, 1), 0);
}

static void rules_record__raises_the_level_of_its_partition_permanently(void **state)
{
    struct feed *f = *state;
    feed_rules(f, VIEW_CHAT, VIEW_RULES_2);
    assert_int_equal(views_rules(f->views, VIEW_CHAT, 0), VIEW_RULES_2);
    assert_int_equal(views_rules(f->views, VIEW_ACCOUNTS, 0), VIEW_RULES_1);
    assert_int_equal(views_offset(f->views, VIEW_CHAT, 0), 1);
    feed_reopen(f);
    assert_int_equal(views_rules(f->views, VIEW_CHAT, 0), VIEW_RULES_2);
    feed_rules(f, VIEW_CHAT, VIEW_RULES_1);
    assert_int_equal(views_rules(f->views, VIEW_CHAT, 0), VIEW_RULES_2);
}

static void rules_record__is_not_sent_to_listeners(void **state)
{
    struct feed *f = *state;
    feed_rules(f, VIEW_CHAT, VIEW_RULES_2);
    assert_int_equal(f->events, 0);
}

static void rules_record__of_an_unknown_level_stops_the_view(void **state)
{
    struct feed *f = *state;
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct bytes value;
    struct error err = {0};
    m.level = VIEW_RULES_NEWEST + 1;
    bytes_init(&value, 64);
    message_pack(&value, &m.base);
    const struct batch_record r = {
        .offset = LOG_OFFSET(0),
        .key = (const uint8_t *)VIEW_RULES_KEY,
        .key_len = (int32_t)strlen(VIEW_RULES_KEY),
        .value = value.data,
        .value_len = (int32_t)value.len,
    };
    assert_int_equal(views_feed(f->views, VIEW_CHAT, 0, &r, 1, &err), WEIR_EVERSION);
    assert_non_null(strstr(err.text, "install the version"));
    assert_int_equal(views_offset(f->views, VIEW_CHAT, 0), 0);
    bytes_close(&value);
}

static void rules_record__that_cannot_be_parsed_changes_nothing(void **state)
{
    struct feed *f = *state;
    struct error err;
    const struct batch_record r = {
        .offset = LOG_OFFSET(0),
        .key = (const uint8_t *)VIEW_RULES_KEY,
        .key_len = (int32_t)strlen(VIEW_RULES_KEY),
        .value = (const uint8_t *)"\x0a\xff",
        .value_len = 2,
    };
    assert_int_equal(views_feed(f->views, VIEW_CHAT, 0, &r, 1, &err), 0);
    assert_int_equal(views_rules(f->views, VIEW_CHAT, 0), VIEW_RULES_1);
    assert_int_equal(views_offset(f->views, VIEW_CHAT, 0), 1);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(partition__starts_with_the_rules_of_the_first_release),
        T(rules_record__raises_the_level_of_its_partition_permanently),
        T(rules_record__is_not_sent_to_listeners),
        T(rules_record__of_an_unknown_level_stops_the_view),
        T(rules_record__that_cannot_be_parsed_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
