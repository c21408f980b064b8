#include "base/fiber/signal.h"

#include <assert.h>

#include "base/error.h"

static void end_wait(void *data)
{
    struct fiber_signal *signal = data;
    struct fiber *waiter = signal->waiter;
    signal->waiter = NULL;
    if (waiter != NULL) {
        fiber_end_operation(waiter);
    }
}

void fiber_signal_raise(struct fiber_signal *signal)
{
    signal->is_raised = true;
    end_wait(signal);
}

int fiber_signal_await(struct fiber_signal *signal, const char *what)
{
    assert(signal->waiter == NULL);
    if (!signal->is_raised && fiber_begin_operation(fiber_current()) == 0) {
        signal->waiter = fiber_current();
    }
    fiber_await_interruptibly(what, end_wait, signal);
    signal->is_raised = false;
    return fiber_is_cancelled() ? WEIR_ECLOSED : 0;
}
