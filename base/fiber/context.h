/* A stack with a guard, and the switches to it and back. Sanitizers and valgrind are told of both.
 * Internals of fiber.c. */
#ifndef BASE_FIBER_CONTEXT_H
#define BASE_FIBER_CONTEXT_H

#include <ucontext.h>

/* Only the pages in use take memory. JSON of the greatest depth needs about a third of it. */
#define CONTEXT_STACK_BYTES (1U << 20)
/* Stacks that a thread keeps for its next contexts. */
#define CONTEXT_SPARES_MAX 128

struct context {
    char *stack; /* its lowest address */
    void (*run)(struct context *context);
    ucontext_t own, resumer;

    /* For the sanitizers and valgrind */
    const void *resumer_stack;
    size_t resumer_stack_bytes;
    void *tsan_own, *tsan_resumer;
    unsigned valgrind_stack;
};

/* The first context_enter calls `run`. WEIR_ENOMEM. */
int context_open(struct context *context, void (*run)(struct context *context));
/* Returns when the context leaves, or when `run` has returned. */
void context_enter(struct context *context);
/* Called on the context's stack. Returns at the next context_enter. */
void context_leave(struct context *context);
/* After `run` has returned. */
void context_close(struct context *context);

#endif
