/* The options speech.*. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "config/speech.h"

#define NODE                                                                                       \
    "node.name = n1\nnode.data = /data\ncluster.secret = a-secret-of-the-tests\n"                  \
    "cluster.node = n1 id=1 peer=[::1]:1 broker=[::1]:2 http=[::1]:3 rtmp=[::1]:4\n"
#define KEY "sk-proj-abcdefghijklmnopqrstuvwxyzabcdefghijklmn"

static struct config config;

static int parse(const char *line, struct error *err)
{
    char text[1024];
    (void)snprintf(text, sizeof(text), NODE "%s\n", line);
    return config_parse("weir.conf", text, &config, err);
}

static void url__is_completed(void **state)
{
    static const char *const cases[][2] = {
        {"http://asr:8178", "http://asr:8178" SPEECH_PATH},
        {"HTTP://asr/", "http://asr" SPEECH_PATH},
        {"https://asr/v1", "https://asr" SPEECH_PATH},
        {"https://asr/v1//", "https://asr" SPEECH_PATH},
        {"https://asr/v1/audio", "https://asr" SPEECH_PATH},
        {"https://asr" SPEECH_PATH "/", "https://asr" SPEECH_PATH},
        {"https://asr/openai", "https://asr/openai" SPEECH_PATH},
        {"https://asr/voice", "https://asr/voice" SPEECH_PATH},
        {"https://asr/api/v2/", "https://asr/api/v2/audio/transcriptions"},
        {"http://[::1]:80/inference", "http://[::1]:80/inference"},
        {"https://asr/m/audio/transcriptions?v=1#top", "https://asr/m/audio/transcriptions?v=1"},
    };
    struct speech_url url;
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(speech_url_parse(cases[i][0], &url, NULL), 0);
        assert_string_equal(url.text, cases[i][1]);
        assert_string_equal(url.host, url.is_loopback ? "::1" : "asr");
    }
}

static void fields__have_any_usual_separator(void **state)
{
    struct speech_fields fields;
    (void)state;
    assert_int_equal(speech_fields_parse(" a=0.5, granularities[]=segment&c= ", &fields, NULL), 0);
    assert_int_equal(fields.n, 3);
    assert_int_equal(fields.at[0].value_len, strlen("0.5"));
    assert_int_equal(fields.at[1].name_len, strlen("granularities[]"));
    assert_int_equal(fields.at[2].value_len, 0);
}

static void defaults__send_nothing(void **state)
{
    (void)state;
    assert_int_equal(parse("speech.key = Bearer " KEY, NULL), 0);
    assert_string_equal(config_speech_key(&config), KEY);
    assert_string_equal(config.speech_url, "");
    assert_int_equal(config.speech_send_protected, 0);
}

static void mistakes__are_named_without_the_key(void **state)
{
    static const char *const cases[][2] = {
        {"speech.url = localhost:8178", "speech.url: it does not begin with http://"},
        {"speech.url = " KEY, "speech.url: it does not begin with http://"},
        {"speech.url = http://", "no valid host"},
        {"speech.url = http://asr:99999", "the port must be"},
        {"speech.url = http://a http://b", "expected one URL"},
        {"speech.url = https://me:" KEY "@asr", "expected the key in speech.key"},
        {"speech.url = https://asr/v1/audio/translations", "this route translates"},
        {"speech.fields = temperature = 0", "speech.fields: 'temperature' is not NAME=VALUE"},
        {"speech.fields = " KEY, "is not NAME=VALUE"},
        {"speech.fields = model=large", "set speech.model instead"},
        {"speech.fields = a=1 Language=de", "each channel's language"},
        {"speech.fields = a=\"b c\"", "without quotes"},
        {"speech.fields = a= a= a= a= a= a= a= a= a= a= a= a= a= a= a= a= a=", "at most 16"},
        {"speech.key = " KEY " " KEY, "speech.key: expected ASCII characters without blanks"},
        {"speech.requests_max = 0", "1 to 64"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct error err;
        assert_int_equal(parse(cases[i][0], &err), WEIR_ECONFIG);
        if (strstr(err.text, cases[i][1]) == NULL || strstr(err.text, "abcdefgh") != NULL) {
            fail_msg("%s: %s", cases[i][0], err.text);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(url__is_completed),
        cmocka_unit_test(fields__have_any_usual_separator),
        cmocka_unit_test(defaults__send_nothing),
        cmocka_unit_test(mistakes__are_named_without_the_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
