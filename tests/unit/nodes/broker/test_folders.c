/* The folder of a replica that leaves node 1 and comes back, in a simulated cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "log/damage.h"
#include "transactions/stage.h"

#define FILLERS 40 /* more than one step deletes */

static struct disk *const disk = &sim.machines[1].disk;
static const char *topic;
static char folder[BROKER_DIR_MAX];

static struct replica *replica(void)
{
    struct broker *const *shards = sim.machines[1].process->shards;
    struct replica *r = broker_replica(shards[0], topic, 0);
    return r->foreign ? broker_replica(shards[1], topic, 0) : r;
}

struct search {
    const char *prefix;
    unsigned n;
};

static int on_name(void *data, const char *name)
{
    struct search *s = data;
    s->n += strncmp(name, s->prefix, strlen(s->prefix)) == 0;
    return 0;
}

static unsigned count(const char *dir, const char *prefix)
{
    struct search s = {.prefix = prefix};
    (void)disk_walk(disk, dir, on_name, &s);
    return s.n;
}

static void add_fillers(const char *subfolder)
{
    char path[BROKER_DIR_MAX + 64];
    for (unsigned i = 0; i < FILLERS; i++) {
        (void)snprintf(path, sizeof(path), "%s/%sfiller%u", folder, subfolder, i);
        disk_set_name(disk, path, disk_inode_new(disk));
    }
}

static void set_wanted(bool is_wanted)
{
    replica()->wanted = is_wanted;
    replica()->deleted = false;
    replica_settle(replica());
}

static void leave(void)
{
    stage_run_ms(3000);
    replica_dir(replica(), folder, sizeof(folder));
    add_fillers("");
    add_fillers("damaged/");
    set_wanted(false);
    RUN_UNTIL(replica()->group == NULL && !replica()->closing);
}

static void expect_fresh_replica(void)
{
    RUN_UNTIL(replica()->group != NULL);
    assert_int_equal(count(folder, "filler"), 0);
    assert_false(partition_damaged(group_partition(replica()->group)));
    RUN_UNTIL(count("/n1/log", "discarded") == 0);
    assert_int_equal(count(folder, "meta"), 1);
}

static void replica__that_returns_during_its_deletion_finds_no_file(void **state)
{
    topic = *state;
    leave();
    RUN_UNTIL(count(folder, "filler") < FILLERS);
    set_wanted(true);
    expect_fresh_replica();
}

static void restart__during_a_deletion_finishes_it(void **state)
{
    topic = *state;
    leave();
    RUN_UNTIL(count(folder, "filler") < FILLERS);
    stage_restart(); /* the placement still has the replica */
    expect_fresh_replica();
}

static void failed_deletion__is_repeated(void **state)
{
    topic = *state;
    leave();
    for (unsigned step = 0; step < 2; step++) { /* the renaming, then the rest */
        disk->eio_one_in = 1;
        stage_run_ms(1000);
        disk->eio_one_in = 0;
        assert_int_equal(count("/n1/log", "discarded"), step);
        RUN_UNTIL(count(folder, "filler") < FILLERS);
    }
    set_wanted(true);
    expect_fresh_replica();
}

#define TEST(function, name) cmocka_unit_test_prestate(function, (char[]){name})

static int set_up(void **state)
{
    (void)stage_open(state);
    stage_change_topic(TOPIC_CREATE, "created", 1);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(replica__that_returns_during_its_deletion_finds_no_file, "fixed"),
        TEST(replica__that_returns_during_its_deletion_finds_no_file, "created"),
        TEST(restart__during_a_deletion_finishes_it, "fixed"),
        TEST(restart__during_a_deletion_finishes_it, "created"),
        TEST(failed_deletion__is_repeated, "fixed"),
        TEST(failed_deletion__is_repeated, "created"),
    };
    return cmocka_run_group_tests(tests, set_up, stage_close);
}
