/* Runs checks at the same time, each in a process of its own. A stuck disk or name server
 * therefore delays no other check, and can't keep the command from ending. */
#ifndef NODES_DOCTOR_RUN_H
#define NODES_DOCTOR_RUN_H

#include "base/bytes.h"
#include "nodes/doctor/doctor.h"

#define RUN_TIMEOUTS 3 /* a check may take this many times doctor.timeout_ms */

struct doctor_check {
    const char *subject;
    void (*run)(struct doctor *d);
    const char *if_late; /* the remedy when it does not end */
    /* It runs once for each item. NULL: once. */
    unsigned (*count)(const struct config *config);
    bool keeps_root; /* else it runs as the node's user */
};

struct doctor_run {
    const struct doctor_check *check;
    unsigned item;
    struct bytes findings; /* struct finding; the caller closes it */
    /* Internals */
    pid_t pid;
    int fd; /* -1: it has ended */
};

/* Takes `check` and `item` of each run, and fills `findings`. A check that is late or fails adds a
 * FINDING_UNKNOWN. No loop or thread may exist yet. On failure the reason is on stderr. */
enum cli_exit doctor_run_all(const struct doctor *d, struct doctor_run *runs, size_t n);

#endif
