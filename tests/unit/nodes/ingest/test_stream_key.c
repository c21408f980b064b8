/* Servers and stream keys, as split by encoders and as entered by users. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/services/encoders/stream_key.h"

#define RANDOM "abcdefghijklmnopqrstuvwxyz-ABCDEFGHIJKLMN_0"
#define KEY    "live_river_" RANDOM
#define LONG   "live_abcdefghijklmnopqrstuvwxy_" RANDOM

static void expect_key(const char *app, const char *name, const char *expected)
{
    char key[ACCOUNT_SECRET_MAX] = "";
    if (!stream_key_find(app, name, key) || strcmp(key, expected) != 0) {
        fail_msg("app \"%s\", name \"%s\": \"%s\"", app, name, key);
    }
}

static void stream_key__is_found_in_addresses_split_by_encoders(void **state)
{
    (void)state;
    expect_key("live", KEY, KEY);
    expect_key("live/", KEY, KEY);
    expect_key("", KEY, KEY);
    expect_key("live/" KEY, "", KEY);  /* the whole address in the server field */
    expect_key("live/" KEY, KEY, KEY); /* and also in its own field */
    expect_key(KEY, "", KEY);          /* no application */
    expect_key("live/" KEY "/", "", KEY);
    expect_key("live", "/" KEY, KEY); /* rtmp://host/live//KEY */
    expect_key("live?token=x", KEY, KEY);
    expect_key("live", LONG, LONG);                           /* the longest channel name */
    expect_key("live", "live_ab_" RANDOM, "live_ab_" RANDOM); /* the shortest */
}

static void stream_key__is_found_in_common_user_input(void **state)
{
    (void)state;
    expect_key("live", KEY "/", KEY);
    expect_key("live", KEY " ", KEY);
    expect_key("live", " " KEY "\r\n", KEY);
    expect_key("live", "\xef\xbb\xbf" KEY, KEY);
    expect_key("live", "\"" KEY "\"", KEY);
    expect_key("live", KEY "%20", KEY);
    expect_key("live", "rtmp://host:1935/live/" KEY, KEY);
    expect_key("live", KEY "?bandwidthtest=true&x=/live_x", KEY);
    expect_key("live", KEY "&x=" LONG, KEY);
    expect_key("live", "?key=" KEY, KEY);
}

static void stream_key__must_have_the_form_of_a_key(void **state)
{
    (void)state;
    static const char *const names[] = {"",     "key",   "live_river", "live_river_short",
                                        "/",    "live_", "x" KEY,      "wt_river_" RANDOM,
                                        KEY KEY};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        char key[ACCOUNT_SECRET_MAX] = "as before";
        assert_false(stream_key_find("live", names[i], key));
        assert_string_equal(key, "as before");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stream_key__is_found_in_addresses_split_by_encoders),
        cmocka_unit_test(stream_key__is_found_in_common_user_input),
        cmocka_unit_test(stream_key__must_have_the_form_of_a_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
