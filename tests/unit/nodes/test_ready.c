#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/program/ready.h"
#include "nodes/services/health/condition.h"

static void ready_reasons__lists_every_reason(void **state)
{
    char text[512];
    struct ready_state s = {.has_views = true, .views_current = true, .silent_ns = 900000000};
    (void)state;
    ready_reasons(&s, text, sizeof(text));
    assert_string_equal(text, "");
    s.silent_ns = 7000000000;
    ready_reasons(&s, text, sizeof(text));
    assert_non_null(strstr(text, "cut off"));
    assert_non_null(strstr(text, "for 7 s"));
    s.replicas_failed = 2;
    s.views_current = false;
    ready_reasons(&s, text, sizeof(text));
    assert_non_null(strstr(text, "cut off"));
    assert_non_null(strstr(text, "failed: 2"));
    assert_non_null(strstr(text, "views"));
    s = (struct ready_state){.has_views = false}; /* a node with nothing but the log */
    ready_reasons(&s, text, sizeof(text));
    assert_string_equal(text, "");
    s.is_drained = true;
    ready_reasons(&s, text, sizeof(text));
    assert_non_null(strstr(text, "drained"));
}

static bool takes_viewers(const struct ready_state *s)
{
    char text[512];
    ready_viewer_reasons(s, text, sizeof(text));
    return text[0] == '\0';
}

static void ready_viewer_reasons__excuses_only_what_no_node_does_better(void **state)
{
    struct ready_state s = {.has_views = true, .views_ready = true, .hindrance = "no leader"};
    (void)state;
    assert_false(takes_viewers(&s)); /* the others answer, and may have one */
    s.is_only_node = true;
    assert_true(takes_viewers(&s));
    s.is_only_node = false;
    s.no_majority_ns = 7000000000;
    assert_true(takes_viewers(&s)); /* they refuse connections */
    s.silent_ns = 7000000000;
    assert_false(takes_viewers(&s));
    s.silent_ns = 0;
    s.views_ready = false;
    assert_false(takes_viewers(&s)); /* it has started without them */
    s.serves_unconfirmed = true;
    assert_true(takes_viewers(&s));
    s.defect = "the data folder is gone";
    assert_false(takes_viewers(&s));
}

static void missing_leader__is_blamed_on_a_slow_data_disk(void **state)
{
    static const struct config config = {.roles = CONFIG_ROLE_LOG, .log_shards = 1, .n_nodes = 1};
    const struct node node = {.config = &config, .self = &config.nodes[0]};
    (void)state;
    metric_set(metric_gauge("weir_broker_no_controller", "", ""), 1);
    metric_set(condition_disk_delay_ms(CONDITION_MEDIA_DISK), 2000);
    assert_non_null(strstr(condition_hindrance(&node), "no leader"));
    metric_set(condition_disk_delay_ms(CONDITION_DATA_DISK), 2000);
    assert_non_null(strstr(condition_hindrance(&node), "slow disk"));
}

static void restart__turns_viewers_away_unless_no_other_node_exists(void **state)
{
    (void)state;
    assert_false(takes_viewers(&(struct ready_state){.is_stopping = true}));
    assert_false(takes_viewers(&(struct ready_state){.is_rejoining = true}));
    assert_true(takes_viewers(&(struct ready_state){.is_stopping = true, .is_only_node = true}));
    assert_true(takes_viewers(&(struct ready_state){.is_rejoining = true, .is_only_node = true}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restart__turns_viewers_away_unless_no_other_node_exists),
        cmocka_unit_test(missing_leader__is_blamed_on_a_slow_data_disk),
        cmocka_unit_test(ready_reasons__lists_every_reason),
        cmocka_unit_test(ready_viewer_reasons__excuses_only_what_no_node_does_better),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
