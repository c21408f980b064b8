/* Lists of qualities, and the options for encoders. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "config/budget.h"
#include "config/config.h"

static void ladder__is_normalised(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", ""},
        {" ,; ", ""},
        {" ALL ", CONFIG_LADDER_ALL},
        {"None", "none"},
        {"1080P60, 720p30;480\taudio only", "1080p60 720p 480p audio"},
        {"720p 720p30 720p60 audio_only audio", "720p 720p60 audio"},
        {"2160p 160p 16", "2160p 160p 16p"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char names[CONFIG_LADDER_MAX];
        (void)snprintf(names, sizeof(names), "%s", cases[i][0]);
        assert_int_equal(config_ladder_parse(names, names, NULL), 0);
        assert_string_equal(names, cases[i][1]);
    }
}

static void ladder__rejects_other_words(void **state)
{
    (void)state;
    static const char *const cases[] = {
        "best",     "15p",       "2161p", "720p50",      "-720p",
        "all 720p", "720p none", "only",  "4294968016p", "20 22 24 26 28 30 32 34 36"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char names[CONFIG_LADDER_MAX] = "old";
        assert_int_equal(config_ladder_parse(cases[i], names, NULL), WEIR_ECONFIG);
        assert_string_equal(names, "old");
    }
}

static void ladder__is_limited_to_whole_names(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"", ""},
                                           {"none", "none"},
                                           {"audio 720p60", "audio 720p60"},
                                           {"720p audio", "audio"},
                                           {"160p", "none"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char names[CONFIG_LADDER_MAX];
        (void)snprintf(names, sizeof(names), "%s", cases[i][0]);
        assert_int_equal(config_ladder_limit(names, "2160p 720p60 audio"), i < 3);
        assert_string_equal(names, cases[i][1]);
    }
}

#define NODE                                                                                       \
    "node.name = n1\nnode.data = /tmp/n1\ncluster.secret = 0123456789abcdef\n"                     \
    "cluster.node = n1 id=1 peer=[::1]:1 broker=[::1]:2 http=[::1]:3 rtmp=[::1]:4"
static struct config config;

static void encoder__is_one_of_the_known_in_any_case(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f", NODE "\nmedia.encoder = H264_VAAPI", &config, NULL), 0);
    assert_string_equal(config.media_encoder, "h264_vaapi");
    assert_string_equal(config.media_encoder_device, "");
    assert_int_equal(config_parse("f", NODE "\nmedia.encoder_device = renderd129", &config, NULL),
                     0);
    assert_string_equal(config.media_encoder_device, "/dev/dri/renderD129");
    assert_int_equal(config_parse("f", NODE "\nmedia.encoder_device = /dev/nvidia1", &config, NULL),
                     WEIR_ECONFIG);
    assert_int_equal(config_parse("f", NODE "\nmedia.encoder = libx265", &config, NULL),
                     WEIR_ECONFIG);
}

static void encode__is_always_unless_chosen(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f", NODE, &config, NULL), 0);
    assert_int_equal(config.media_encode, CONFIG_ENCODE_ALWAYS);
    assert_int_equal(config_parse("f", NODE "\nmedia.encode = On-Demand", &config, NULL), 0);
    assert_string_equal(config_encode_name(config.media_encode), "on_demand");
    assert_true(config_encode_is_allowed(&config, CONFIG_ENCODE_ALWAYS, false));
    assert_int_equal(config_parse("f", NODE "\nmedia.encode = libx264", &config, NULL),
                     WEIR_ECONFIG);
}

static void budget__is_off_unless_chosen_and_takes_a_limit(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f", NODE, &config, NULL), 0);
    assert_int_equal(config.media_encode_policy, CONFIG_BUDGET_NO);
    assert_int_equal(config_parse("f", NODE "\nmedia.encode_budget = Auto", &config, NULL), 0);
    assert_int_equal(config.media_encode_policy, CONFIG_BUDGET_AUTO);
    assert_int_equal(config_parse("f", NODE "\nmedia.encode_budget = 1", &config, NULL), 0);
    assert_int_equal(config.media_encode_policy, 1);
    assert_int_equal(config_parse("f", NODE "\nmedia.encode_budget = 80%", &config, NULL),
                     WEIR_ECONFIG);
}

static void encode__owners_can_be_kept_from_raising_the_cost(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f", NODE "\nmedia.owners_always = no", &config, NULL), 0);
    assert_true(config_encode_is_allowed(&config, CONFIG_ENCODE_ALWAYS, false));
    assert_true(config_encode_is_allowed(&config, CONFIG_ENCODE_ON_DEMAND, false));
    config.media_encode = CONFIG_ENCODE_ON_DEMAND;
    assert_false(config_encode_is_allowed(&config, CONFIG_ENCODE_ALWAYS, false));
    assert_true(config_encode_is_allowed(&config, CONFIG_ENCODE_ALWAYS, true));
}

static void srt__may_share_the_number_of_a_tcp_port(void **state)
{
    (void)state;
    assert_int_equal(config_parse("f", NODE " srt=[::1]:4\nlog.shards = 2", &config, NULL), 0);
    assert_int_equal(config.listen.srt.port, 4);
    assert_int_equal(config_parse("f", NODE "\nsrt.passphrase = short", &config, NULL),
                     WEIR_ECONFIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ladder__is_normalised),
        cmocka_unit_test(ladder__rejects_other_words),
        cmocka_unit_test(ladder__is_limited_to_whole_names),
        cmocka_unit_test(encoder__is_one_of_the_known_in_any_case),
        cmocka_unit_test(encode__is_always_unless_chosen),
        cmocka_unit_test(budget__is_off_unless_chosen_and_takes_a_limit),
        cmocka_unit_test(encode__owners_can_be_kept_from_raising_the_cost),
        cmocka_unit_test(srt__may_share_the_number_of_a_tcp_port),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
