#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/ingest/handover/redirect.h"

static const struct config_node self = {.rtmp = {"a.example", 1935}, .rtmps = {"a.example", 1936}};
static const struct config_node other = {.rtmp = {"fd00::2", 2935}, .rtmps = {"b.example", 443}};
static char url[48];

static void own_address__is_replaced(void **state)
{
    (void)state;
    assert_true(redirect_url("rtmp://A.example/backup?x=1", &self, &other, url, sizeof(url)));
    assert_string_equal(url, "rtmp://[fd00::2]:2935/backup?x=1");
    assert_true(redirect_url("rtmps://a.example:1936/live", &self, &other, url, sizeof(url)));
    assert_string_equal(url, "rtmps://b.example:443/live");
}

static void other_urls__are_kept(void **state)
{
    static const char *const urls[] = {
        "",
        "rtmp://",
        "rtmp://[",
        "rtmp://a.example.org/live",
        "rtmp://a.example:19/live",
        "rtmps://a.example/live",
        "rtmp://a.example/a/path/that/does/not/fit/the/result",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
        assert_false(redirect_url(urls[i], &self, &other, url, sizeof(url)));
    }
}

static void encrypted_stream__is_never_sent_to_a_plain_port(void **state)
{
    const struct config_node plain = {.rtmp = other.rtmp};
    (void)state;
    assert_false(redirect_url("rtmps://a.example:1936/live", &self, &plain, url, sizeof(url)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(own_address__is_replaced),
        cmocka_unit_test(other_urls__are_kept),
        cmocka_unit_test(encrypted_stream__is_never_sent_to_a_plain_port),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
