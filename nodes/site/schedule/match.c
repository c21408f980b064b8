#include "nodes/site/schedule/match.h"

#include <sys/param.h>

#define NEW_MS      30000  /* a broadcast has just begun */
#define HANDOVER_MS 300000 /* a start this close to the next date is meant for that one */
#define BREAK_MS    120000 /* an encoder reconnects, though its date is over */
#define OVERTIME_MS INT64_C(43200000) /* a stream without end loses the title at a division */

static bool is_encoder(const struct lifecycle_broadcast *b)
{
    return !b->is_camera && !lifecycle_is_rerun(b);
}

static bool is_early_for_next(const struct match_facts *f)
{
    int64_t most_ms = MATCH_EARLY_MS;
    if (f->running.event != 0) {
        most_ms = MIN(HANDOVER_MS, (f->next.start_ms - f->running.start_ms) / 4);
    }
    return f->next.event != 0 && f->next.start_ms - f->broadcast->started_ms <= most_ms;
}

static bool succeeds(const struct event_link *later, const struct event_link *link)
{
    const bool is_same = later->event == link->event && later->day == link->day;
    return later->event != 0 && !is_same && later->start_ms > link->start_ms;
}

static struct event_link link_of_new(const struct match_facts *f)
{
    const struct lifecycle_broadcast *b = f->broadcast;
    if (!is_encoder(b)) {
        return f->running;
    }
    if (b->since_ms < b->started_ms) { /* after a division */
        const bool continues = !succeeds(&f->running, &f->previous) &&
                               b->started_ms - f->previous.end_ms < OVERTIME_MS;
        return continues ? f->previous : f->running;
    }
    if (is_early_for_next(f)) {
        return f->next;
    }
    const bool resumes_overtime = f->running.event == 0 &&
                                  f->previous_ended_ms > f->previous.end_ms &&
                                  b->started_ms - f->previous_ended_ms <= BREAK_MS;
    return resumes_overtime ? f->previous : f->running;
}

struct match match_decide(const struct match_facts *f)
{
    const struct lifecycle_broadcast *b = f->broadcast;
    if (f->own.event != 0) {
        bool is_over = succeeds(&f->running, &f->own);
        if (b->is_camera) { /* nobody stops it */
            is_over |= f->now_ms >= f->own.end_ms && f->running.event != f->own.event;
        } else if (lifecycle_is_rerun(b)) { /* an interrupted one continues */
            is_over |= f->running.event != 0 && f->running.event != f->own.event &&
                       f->now_ms > f->own.start_ms;
        }
        return (struct match){is_over ? MATCH_DIVIDE : MATCH_KEEP, f->own};
    }
    const struct event_link link = f->now_ms - b->started_ms < NEW_MS ? link_of_new(f) : f->running;
    if (link.event == 0) {
        return (struct match){.action = MATCH_KEEP};
    }
    if (link.start_ms - b->started_ms > (is_encoder(b) ? MATCH_EARLY_MS : NEW_MS)) {
        return (struct match){.action = MATCH_DIVIDE};
    }
    return (struct match){MATCH_LINK, link};
}
