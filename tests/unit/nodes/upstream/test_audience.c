/* A relay's table of watched channels, without a control link. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <uv.h>

#include <cmocka.h>

#include "base/env_uv.h"
#include "nodes/upstream/audience.h"

#define INVENTED 70000 /* more than the table holds */

static void node_reports(struct relay_audience *audience, const char *channel, int viewers)
{
    json_t *head =
        json_pack("{s:i, s:{s:[i, i]}}", "seed", 1, "channels", channel, viewers, viewers);
    relay_audience_on_answer(audience, head);
    json_decref(head);
}

static void invented_channels__leave_room_for_watched_ones(void **state)
{
    (void)state;
    uv_loop_t loop;
    struct env *env = NULL;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    struct relay_audience *audience = relay_audience_new(env, NULL);
    assert_int_equal(relay_audience_in_region(audience, "early"), 0);
    node_reports(audience, "early", 7);
    for (unsigned i = 0; i < INVENTED; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "x%u", i);
        relay_audience_see(audience, name, (struct person){1, 1});
        relay_audience_see(audience, "early", (struct person){2, 1});
    }
    relay_audience_see(audience, "late", (struct person){3, 1});
    node_reports(audience, "late", 5);
    assert_int_equal(relay_audience_in_region(audience, "early"), 7);
    assert_int_equal(relay_audience_in_region(audience, "late"), 5);
    relay_audience_free(audience);
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invented_channels__leave_room_for_watched_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
