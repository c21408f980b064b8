/* What the tests of backups with transactions do to their scene. */
#ifndef TESTS_UNIT_NODES_COMMANDS_TRANSACTIONS_STEPS_H
#define TESTS_UNIT_NODES_COMMANDS_TRANSACTIONS_STEPS_H

#include "scene.h"

/* Into world.founded, without `input`. */
int try_restore(struct backup *b);
/* Also verifies the backup. */
void restore(void);
/* A restore has so many commits of each program. */
#define EXPECT(a, b)                                                                               \
    do {                                                                                           \
        restore();                                                                                 \
        assert_int_equal(founded_commits(0), a);                                                   \
        assert_int_equal(founded_commits(1), b);                                                   \
    } while (0)

/* Of the first program. */
void commit(void);
void back_up_one_commit(void);
void change_coordinator(void);
/* Adds records to `input`. */
void feed(unsigned n);

#endif
