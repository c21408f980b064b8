/* The qualities that audiences of different sizes are offered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <stdio.h>

#include "base/text/strbuf.h"
#include "media/budget/offer.h"

#define ALL "source 1080p60 720p60 720p 480p 360p 160p audio"

static void assert_offers(const char *ladder, uint64_t viewers, const char *expected)
{
    struct rendition what[16];
    char names[16][16], offered[128] = "";
    unsigned n = 0;
    for (int len = 0; sscanf(ladder, "%15s%n", names[n], &len) == 1; ladder += len) {
        what[n] = rendition_of(names[n]);
        n++;
    }
    const uint32_t bits = offer_paused_bits(what, n, viewers);
    for (unsigned i = 0; i < n; i++) {
        const size_t at = strlen(offered);
        if ((bits >> i & 1) != 0) {
            assert_true(str_format(offered + at, sizeof(offered) - at, " %s", names[i]));
        }
    }
    assert_string_equal(offered + 1, expected);
}

static void ladder__grows_with_the_audience(void **state)
{
    (void)state;
    assert_offers(ALL, 0, "source 360p 160p audio");
    assert_offers(ALL, 199, "source 360p 160p audio");
    assert_offers(ALL, 200, "source 480p 360p 160p audio");
    assert_offers(ALL, 799, "source 720p 480p 360p 160p audio");
    assert_offers(ALL, 800, ALL);
    assert_offers(ALL, UINT64_MAX, ALL);
}

static void smallest_quality__is_always_offered(void **state)
{
    (void)state;
    assert_offers("source 720p 480p", 1, "source 480p");
    assert_offers("source 160p 240p 360p60 720p", 1, "source 160p 240p");
    assert_offers("source 360p", 1, "source 360p");
    assert_offers("source track1 track2", 1, "source track1 track2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ladder__grows_with_the_audience),
        cmocka_unit_test(smallest_quality__is_always_offered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
