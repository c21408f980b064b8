#include "failing.h"

#include <errno.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include <jansson.h>
#include <pthread.h>

#include "nodes/site/channel_look.h"

/* --- Allocations --- */

static atomic_bool is_counting;
static atomic_int allocations_left; /* negative: one has failed */
static pthread_t main_thread;

static bool allocation_fails(void)
{
    return atomic_load(&is_counting) && atomic_fetch_sub(&allocations_left, 1) == 0;
}

static void *allocate_json(size_t size)
{
    return allocation_fails() ? NULL : malloc(size);
}

void *__real_realloc(void *data, size_t size);
void *__wrap_realloc(void *data, size_t size);
void *__wrap_realloc(void *data, size_t size)
{
    bool is_counted = !pthread_equal(pthread_self(), main_thread);
    return is_counted && allocation_fails() ? NULL : __real_realloc(data, size);
}

void failing_init(void)
{
    main_thread = pthread_self();
    json_set_alloc_funcs(allocate_json, free);
}

void failing_allocation_after(int n)
{
    atomic_store(&allocations_left, n);
    atomic_store(&is_counting, true);
}

bool failing_allocation_end(void)
{
    atomic_store(&is_counting, false);
    return atomic_load(&allocations_left) < 0;
}

/* --- Threads --- */

static unsigned threads_left = UINT_MAX;

int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *data),
                          void *data);
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *data),
                          void *data);
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *data),
                          void *data)
{
    if (threads_left == 0) {
        return EAGAIN;
    }
    threads_left--;
    return __real_pthread_create(thread, attr, run, data);
}

void failing_threads_after(unsigned n)
{
    threads_left = n;
}

/* --- Shown names --- */

static const char *shown_text;
static bool next_read_fails;

int __real_channel_shown_name(struct views *views, const char *channel,
                              char ret_text[SHOWN_NAME_BYTES_MAX + 1]);
int __wrap_channel_shown_name(struct views *views, const char *channel,
                              char ret_text[SHOWN_NAME_BYTES_MAX + 1]);
int __wrap_channel_shown_name(struct views *views, const char *channel,
                              char ret_text[SHOWN_NAME_BYTES_MAX + 1])
{
    if (shown_text == NULL) {
        return __real_channel_shown_name(views, channel, ret_text);
    }
    if (next_read_fails) {
        next_read_fails = false;
        return WEIR_EIO;
    }
    (void)snprintf(ret_text, SHOWN_NAME_BYTES_MAX + 1, "%s", shown_text);
    return 0;
}

void failing_shown_name(const char *text)
{
    shown_text = text;
    next_read_fails = true;
}
