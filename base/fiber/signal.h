/* Tells a fiber that something has happened: a callback raises the signal, and the fiber awaits it.
 * A signal that is raised while nobody waits ends the next wait at once. It starts zeroed.
 *
 * A cancellation ends the wait. So the fiber must then detach whatever could still raise the
 * signal. For an operation that can't be detached, use fiber_await. Loop thread. */
#ifndef BASE_FIBER_SIGNAL_H
#define BASE_FIBER_SIGNAL_H

#include "base/fiber/fiber.h"

struct fiber_signal {
    struct fiber *waiter;
    bool is_raised;
};

/* Runs the waiting fiber up to its next wait. It may have returned when this does. */
void fiber_signal_raise(struct fiber_signal *signal);
/* Lowers the signal. WEIR_ECLOSED: the fiber is cancelled. */
int fiber_signal_await(struct fiber_signal *signal, const char *what);

#endif
