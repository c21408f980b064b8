#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/accounts/reserved.h"

/* The names that every release has refused for an operator's channel. Never add one. */
static const char released[] =
    " about abuse account accounts admin api app apps assets auth blog broadcast broadcasts "
    " browse categories category channel channels chat clip clips contact dashboard directory "
    " discover dmca dock docs download downloads earnings embed enter eventsub explore faq "
    " favicon feed feeds following go_live golive healthz helix help hls home imprint index "
    " internal invite irc legal login logout media messages metrics moderate moderation "
    " moderator notifications oauth oauth2 offline overlay overlays password payments popout "
    " privacy profile public readyz register report reports reset robots rss search security "
    " session sessions settings signin signout signup sitemap static status stream streams "
    " studio subscribe subscriptions support terms token tokens tos upload uploads user users "
    " verify video videos vod vods watch webhook webhooks well_known ws ";

static void page_names__are_those_of_the_releases(void **state)
{
    (void)state;
    for (size_t i = 0; i < api_n_page_names; i++) {
        char word[32];
        (void)snprintf(word, sizeof(word), " %s ", api_page_names[i]);
        if (strstr(released, word) == NULL) {
            fail_msg("a release lets operators create the channel %s", api_page_names[i]);
        }
        assert_true(api_name_is_page(api_page_names[i]));
    }
}

static void newer_route__is_left_to_operators(void **state)
{
    (void)state;
    assert_false(api_name_is_page("whip"));
    assert_true(api_name_is_reserved("whip"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(page_names__are_those_of_the_releases),
        cmocka_unit_test(newer_route__is_left_to_operators),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
