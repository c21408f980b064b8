/* The states of an enum, and the changes between them that are allowed:
 *
 *     static const struct state_row phases[] = {
 *         [WAITING] = {"waiting", STATE(RUNNING)},
 *         [RUNNING] = {"running", STATE(WAITING) | STATE(DONE)},
 *         [DONE] = {"done", 0},
 *     };
 *     STATE_CHANGE(phases, task->phase, RUNNING);
 *
 * Any other change fails an assertion, which names both states. So does a change to the same
 * state, unless its row allows that. */
#ifndef BASE_STATE_TRANSITIONS_H
#define BASE_STATE_TRANSITIONS_H

#include <stddef.h>
#include <stdint.h>

#define STATE(state) (UINT32_C(1) << (state))

struct state_row {
    const char *name;
    uint32_t successors; /* a STATE for each */
};

/* `next` is evaluated twice. */
#define STATE_CHANGE(rows, variable, next)                                                         \
    (state_check_change(#rows, (rows), sizeof(rows) / sizeof((rows)[0]), (variable), (next)),      \
     (void)((variable) = (next)))

void state_check_change(const char *table, const struct state_row *rows, size_t n_rows,
                        unsigned from, unsigned to);

#endif
