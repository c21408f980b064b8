/* The world as the source of a backup, with hooks that change it during a pass. */
#ifndef TESTS_UNIT_NODES_COMMANDS_TRANSACTIONS_SCENE_H
#define TESTS_UNIT_NODES_COMMANDS_TRANSACTIONS_SCENE_H

#include "world.h"

struct scene {
    void (*in_pause)(void);  /* between the ends of the two partitions of `groups` */
    void (*after_cut)(void); /* once */
    void (*at_each_call)(void);
    void (*before_cut)(void);
    void (*before_read)(void); /* once */
    struct source_topic twin;  /* a further topic with the records of `input` */
    bool is_plain_gone, is_input_deleted;
    bool is_table_plain, is_input_compacted; /* their policies */
    bool lacks_leader;                       /* `input` */
    bool holds; /* deleted records; else the nodes are of 0.4, or short of space */
    int64_t held_from[LOGS], held_until_ms[LOGS];
    int64_t read_ms; /* the duration of a read */
    unsigned n_pauses, n_calls;
    uint64_t term, random;
    int64_t time_ms; /* of the restore */
    bool is_exempt;  /* `plain` */
};
extern struct scene scene;

/* cmocka's setup; its teardown is world_teardown. */
int scene_setup(void **state);

#endif
