#include "nodes/api/channels/activity.h"

#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"

const char *activity_kind_name(enum activity_kind kind)
{
    static const char *const names[] = {"follow", "sub", "start", "title", "ban", "gifts", "tip"};
    return names[kind];
}

/* Events of the same time have one order on every node, too. */
static bool is_before(const struct activity_event *a, const struct activity_event *b)
{
    if (a->at_ms != b->at_ms) {
        return a->at_ms > b->at_ms;
    }
    return a->kind != b->kind ? a->kind < b->kind : strcmp(a->user, b->user) < 0;
}

void activity_add_event(struct activity *a, const struct activity_event *e)
{
    unsigned i = 0;
    while (i < a->n && !is_before(e, &a->events[i])) {
        i++;
    }
    if (e->at_ms < a->since_ms || i == ACTIVITY_KEPT) {
        return;
    }
    if (e->kind == ACTIVITY_FOLLOW && i > 0 && !is_before(&a->events[i - 1], e)) {
        return; /* an imported follow is also in the log of `accounts` */
    }
    a->n += a->n < ACTIVITY_KEPT;
    memmove(&a->events[i + 1], &a->events[i], (a->n - i - 1) * sizeof(a->events[0]));
    a->events[i] = *e;
}

void activity_add(struct activity *a, enum activity_kind kind, int64_t at_ms, const char *user,
                  const char *text)
{
    struct activity_event e = {.kind = kind, .at_ms = at_ms};
    (void)snprintf(e.user, sizeof(e.user), "%s", user);
    (void)str_shorten(e.text, sizeof(e.text), "%s", text);
    activity_add_event(a, &e);
}
