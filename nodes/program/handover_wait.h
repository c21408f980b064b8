/* Decides how long a node that stops keeps running for live video (handover.h). Pure. */
#ifndef NODES_PROGRAM_HANDOVER_WAIT_H
#define NODES_PROGRAM_HANDOVER_WAIT_H

#include <stdbool.h>
#include <stdint.h>

/* Container runtimes kill a process after 10 s by default. */
#define HANDOVER_LIMIT_MS 8000

struct handover_state {
    uint64_t elapsed_ms;
    bool has_work; /* of a role */
    bool has_journals;
    bool had_journals_recently; /* and other nodes may be starting their successors */
    bool others_have_journals;  /* that depend on this node */
    bool others_close_journals; /* because they stop too */
    uint64_t no_majority_ms;
};

enum handover_result { HANDOVER_WAIT, HANDOVER_COMPLETE, HANDOVER_INCOMPLETE };
enum handover_result handover_decide(const struct handover_state *s);

#endif
