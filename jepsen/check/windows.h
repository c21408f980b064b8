/* The times of all faults, from the nemesis's :begin-NAME (being injected; missing in old
 * histories), :start-NAME (in effect, with its targets) and :stop-NAME. A fault followed by
 * :missed-NAME had no effect and is left out. */
#ifndef JEPSEN_CHECK_WINDOWS_H
#define JEPSEN_CHECK_WINDOWS_H

#include "jepsen/history/ops.h"

#define WINDOWS_MAX 4096

struct window {
    const char *name; /* not terminated */
    int len;
    int64_t start_ns, stop_ns; /* without :stop-NAME: the history's end */
    const struct edn *targets; /* the value of :start-NAME; may be NULL */
};
struct windows {
    struct window *at;
    size_t n;
};
void windows_find(struct windows *w, const struct ops *ops);
void windows_free(struct windows *w);
bool window_same(const struct window *a, const struct window *b); /* the same fault */
bool window_is(const struct window *w, const char *name);

#endif
