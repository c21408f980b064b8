#include "base/fiber/context.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "base/error.h"
#include "base/fiber/sanitizers.h"

#if __has_include(<valgrind/valgrind.h>)
#include <valgrind/valgrind.h>
#else
#define VALGRIND_STACK_REGISTER(start, end) 0
#define VALGRIND_STACK_DEREGISTER(id)       (void)(id)
#endif

#define GUARD_BYTES (64U << 10) /* the largest page of ARM64 */

static _Thread_local char *spares[CONTEXT_SPARES_MAX];
static _Thread_local unsigned n_spares;
static _Thread_local struct context *entered; /* makecontext passes no pointer */

/* --- Stacks --- */

static char *stack_take(void)
{
    if (n_spares > 0) {
        return spares[--n_spares];
    }
    char *guard = mmap(NULL, GUARD_BYTES + CONTEXT_STACK_BYTES, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (guard == MAP_FAILED) {
        return NULL;
    }
    if (mprotect(guard, GUARD_BYTES, PROT_NONE) != 0) {
        (void)munmap(guard, GUARD_BYTES + CONTEXT_STACK_BYTES);
        return NULL;
    }
    return guard + GUARD_BYTES;
}

static void stack_give_back(char *stack)
{
    if (n_spares < CONTEXT_SPARES_MAX) {
        spares[n_spares++] = stack;
    } else {
        (void)munmap(stack - GUARD_BYTES, GUARD_BYTES + CONTEXT_STACK_BYTES);
    }
}

/* --- Switching --- */

#if FIBER_HAS_ASAN
/* ASan intercepts swapcontext, and then forgets the red zones of the other stack. */
static void swap(ucontext_t *from, const ucontext_t *to)
{
    volatile bool is_back = false;
    (void)getcontext(from);
    if (!is_back) {
        is_back = true;
        (void)setcontext(to);
    }
}
#else
static void swap(ucontext_t *from, const ucontext_t *to)
{
    (void)swapcontext(from, to);
}
#endif

static void begin(void)
{
    struct context *c = entered;
    ASAN_ONLY(__sanitizer_finish_switch_fiber(NULL, &c->resumer_stack, &c->resumer_stack_bytes));
    c->run(c);
    ASAN_ONLY(__sanitizer_start_switch_fiber(NULL, c->resumer_stack, c->resumer_stack_bytes));
    TSAN_ONLY(__tsan_switch_to_fiber(c->tsan_resumer, 0));
    (void)setcontext(&c->resumer);
    abort();
}

void context_enter(struct context *c)
{
    ASAN_ONLY(void *fake_stack = NULL);
    entered = c;
    ASAN_ONLY(__sanitizer_start_switch_fiber(&fake_stack, c->stack, CONTEXT_STACK_BYTES));
    TSAN_ONLY(c->tsan_resumer = __tsan_get_current_fiber());
    TSAN_ONLY(__tsan_switch_to_fiber(c->tsan_own, 0));
    swap(&c->resumer, &c->own);
    ASAN_ONLY(__sanitizer_finish_switch_fiber(fake_stack, NULL, NULL));
}

void context_leave(struct context *c)
{
    ASAN_ONLY(void *fake_stack = NULL);
    ASAN_ONLY(
        __sanitizer_start_switch_fiber(&fake_stack, c->resumer_stack, c->resumer_stack_bytes));
    TSAN_ONLY(__tsan_switch_to_fiber(c->tsan_resumer, 0));
    swap(&c->own, &c->resumer);
    ASAN_ONLY(
        __sanitizer_finish_switch_fiber(fake_stack, &c->resumer_stack, &c->resumer_stack_bytes));
}

/* --- Its life --- */

int context_open(struct context *c, void (*run)(struct context *context))
{
    c->stack = stack_take();
    if (c->stack == NULL) {
        return WEIR_ENOMEM;
    }
    c->run = run;
    const int rc = getcontext(&c->own);
    assert(rc == 0);
    c->own.uc_stack = (stack_t){.ss_sp = c->stack, .ss_size = CONTEXT_STACK_BYTES};
    c->own.uc_link = NULL;
    makecontext(&c->own, begin, 0);
    c->valgrind_stack = VALGRIND_STACK_REGISTER(c->stack, c->stack + CONTEXT_STACK_BYTES);
    /* Memory that only a waiting function points to is no leak. */
    ASAN_ONLY(__lsan_register_root_region(c->stack, CONTEXT_STACK_BYTES));
    TSAN_ONLY(c->tsan_own = __tsan_create_fiber(0));
    return 0;
}

void context_close(struct context *c)
{
    TSAN_ONLY(__tsan_destroy_fiber(c->tsan_own));
    ASAN_ONLY(__lsan_unregister_root_region(c->stack, CONTEXT_STACK_BYTES));
    VALGRIND_STACK_DEREGISTER(c->valgrind_stack);
    stack_give_back(c->stack);
}
