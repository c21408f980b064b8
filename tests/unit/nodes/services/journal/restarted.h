/* As much of a node as saves and loads `backlog/video`, on a disk in memory that can fail. */
#ifndef TESTS_UNIT_NODES_SERVICES_JOURNAL_RESTARTED_H
#define TESTS_UNIT_NODES_SERVICES_JOURNAL_RESTARTED_H

#include "../../../log/fault_env.h"
#include "nodes/services/journal/priv.h"

struct restarted {
    struct config config;
    struct node node;
    struct journals journals;
};

/* The disk is empty, and nothing is loaded. */
void restarted_open(struct restarted *r);
void restarted_close(struct restarted *r);
/* Saves what it has, and forgets it. */
void restarted_stop(struct restarted *r);
/* Replaces the file, durably. */
void restarted_put_file(struct restarted *r, const uint8_t *bytes, size_t len);
/* NULL: there is none. */
const uint8_t *restarted_file(struct restarted *r, size_t *ret_len);

#endif
