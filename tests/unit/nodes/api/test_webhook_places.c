/* Where a partition of the homes begins to collect events. Each topic has one partition. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/webhooks/places.h"
#include "nodes/homes/homes.h"

static const struct {
    const char *name;
    int64_t next;
} stored[] = {{"home_0_of_1", 10},
              {"home_1_of_2", 20},
              {"home_3_of_4", 30},
              {"home_11_of_12", 40},
              {"home_9_of_12", 15} /* from before a restore */};

uint32_t homes_partitions(const struct homes *h)
{
    (void)h;
    return 12;
}

bool homes_covers(const struct homes *h, uint32_t partition, uint32_t topic_partitions, uint32_t q)
{
    (void)h;
    return partition % topic_partitions == q;
}

uint32_t views_partitions(const struct views *views, enum view_topic topic)
{
    (void)views;
    (void)topic;
    return 1;
}

static Weir__PrivateRecord *record_with(int64_t next)
{
    Weir__PrivateRecord record = WEIR__PRIVATE_RECORD__INIT;
    Weir__PrivateCollected collected = WEIR__PRIVATE_COLLECTED__INIT;
    Weir__CollectedSource source = WEIR__COLLECTED_SOURCE__INIT;
    uint8_t packed[64];
    source.topic = VIEW_ACCOUNTS;
    source.next = next;
    collected.sources = (Weir__CollectedSource *[]){&source};
    collected.n_sources = 1;
    record.body_case = PRIVATE_BODY(COLLECTED);
    record.collected = &collected;
    return weir__private_record__unpack(NULL, weir__private_record__pack(&record, packed), packed);
}

int private_get(struct views *views, Weir__PrivateRecord__BodyCase kind, const char *name,
                Weir__PrivateRecord **ret_record)
{
    (void)views;
    (void)kind;
    for (size_t i = 0; i < sizeof(stored) / sizeof(stored[0]); i++) {
        if (strcmp(stored[i].name, name) == 0) {
            *ret_record = record_with(stored[i].next);
            return 0;
        }
    }
    return WEIR_ENOTFOUND;
}

static int64_t first_event_of(uint32_t home)
{
    const struct node node = {0};
    struct webhook_places places;
    assert_int_equal(webhook_places_load(&node, home, &places), 0);
    int64_t next = places.memory[0].next;
    webhook_places_close(&places);
    return next;
}

static void new_partition__continues_at_the_newest_one_that_had_its_channels(void **state)
{
    (void)state;
    assert_int_equal(first_event_of(11), 40);
    assert_int_equal(first_event_of(7), 30);
    assert_int_equal(first_event_of(5), 20);
    assert_int_equal(first_event_of(9), 20);
    assert_int_equal(first_event_of(4), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_partition__continues_at_the_newest_one_that_had_its_channels),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
