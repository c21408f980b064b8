/* The rules of views/lifecycle/journal.h. */
#include <assert.h>
#include <sys/param.h>

#include "model.h"
#include "views/lifecycle/journal.h"

void log_init(void)
{
    model.log = sim_alloc(sizeof(*model.log));
}

static struct log_state *append(void)
{
    struct log_state *state = sim_alloc(sizeof(*state));
    *state = *model.log;
    model.log->later = state;
    model.log = state;
    return state;
}

void log_assign(struct worker *w)
{
    assert(!model.log->is_open);
    struct log_state *state = append();
    state->worker = w;
    state->members = (struct journal_membership){0};
    state->steps = (struct journal_steps){0};
}

static enum log_verdict fold_open(struct worker *w, const struct journal_membership *members)
{
    if (members->version != model.log->members.version + 1) {
        return members->version == model.log->members.version ? LOG_ACCEPTED : LOG_FENCED;
    }
    sim_say("log: worker %u has version %u, with %u of %u members", w->epoch, members->version,
            members->quorum, members->n);
    struct log_state *state = append();
    state->is_open = true;
    state->members = *members;
    return LOG_ACCEPTED;
}

static enum log_verdict fold_video(struct worker *w, const struct log_record *r)
{
    for (uint64_t index = r->base + 1; index <= r->last; index++) {
        struct video *v = &w->videos[index];
        if (v->is_recorded || (r->renditions >> v->entry.rendition & 1) == 0) {
            continue;
        }
        if (v->entry.step != journal_steps_get(&model.log->steps, v->entry.rendition) + 1) {
            return LOG_ORDER;
        }
        struct log_state *state = append();
        (void)journal_steps_set(&state->steps, v->entry.rendition, v->entry.step);
        state->next[v->series] = v->end;
        v->is_recorded = true;
        check_shown(w, v);
    }
    return LOG_ACCEPTED;
}

static void skip_numbers(struct log_state *state)
{
    uint64_t highest_msn = 0;
    for (unsigned i = 0; i < N_RENDITIONS; i++) {
        highest_msn = MAX(highest_msn, state->next[i]);
    }
    for (unsigned i = 0; i < N_RENDITIONS; i++) {
        state->next[i] = highest_msn + JOURNAL_AHEAD_SEGMENTS;
        state->next[N_RENDITIONS + i] += JOURNAL_AHEAD_STARTS;
    }
}

static enum log_verdict fold_close(struct worker *w, const struct log_record *r, unsigned from)
{
    if (r->members.version != model.log->members.version) {
        return LOG_FENCED;
    }
    sim_say("log: n%u closes worker %u as %scomplete", from, w->epoch, r->is_complete ? "" : "in");
    struct log_state *state = append();
    state->is_open = false;
    if (!r->is_complete) {
        skip_numbers(state);
    }
    check_closed(w, r->is_complete);
    return LOG_ACCEPTED;
}

enum log_verdict log_fold(struct worker *w, const struct log_record *r, unsigned from)
{
    if (w != model.log->worker || w->is_closed) {
        return LOG_FENCED;
    }
    if (r->kind == RECORD_OPEN) {
        return fold_open(w, &r->members);
    }
    assert(model.log->is_open);
    return r->kind == RECORD_VIDEO ? fold_video(w, r) : fold_close(w, r, from);
}
