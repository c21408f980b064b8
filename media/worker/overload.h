/* Decides how many rungs a machine can encode, and with which preset.
 *
 *   all rungs <-> all rungs, cheap preset <-> one rung less <-> ... <-> none
 *
 * It steps down when frames wait and the work does not catch up. It steps up after a rest, if time
 * was left meanwhile. The rest doubles when a step up is undone soon.
 *
 * If the node has a budget, that should rather drop another stream's rung. The worker then reports
 * that it is behind, and drops its own only after a longer wait. Its first rest is short.
 * Pure. */
#ifndef MEDIA_WORKER_OVERLOAD_H
#define MEDIA_WORKER_OVERLOAD_H

#include <stdbool.h>
#include <stdint.h>

#define OVERLOAD_WAIT_US        250000ll  /* frames that wait longer are late */
#define OVERLOAD_LAST_WAIT_US   1000000ll /* for the last rung: its viewers have no other */
#define OVERLOAD_BUDGET_WAIT_US 1500000ll
#define OVERLOAD_WAIT_US_MAX    3000000ll /* all rungs are dropped */
#define OVERLOAD_WINDOW_US      500000ll
#define OVERLOAD_REST_US        10000000ll
#define OVERLOAD_REST_US_MAX    320000000ll
#define OVERLOAD_IDLE_PERCENT   35
/* Leaves time for the better preset. */
#define OVERLOAD_PRESET_IDLE_PERCENT 45

struct overload {
    unsigned all, active;
    bool is_cheap;   /* the preset */
    bool has_budget; /* the owner sets it */
    bool is_behind;  /* despite the cheap preset; the owner clears it */
    bool late;
    int64_t late_us, late_media_us; /* start of the window in which frames were late */
    int64_t changed_us, idle_us;    /* start of the rest; time without work since */
    int64_t rest_us;
    int64_t trial_until_us; /* a drop before it doubles the rest */
};

struct overload_frame {
    int64_t now_us, media_us;
    int64_t waited_us; /* in the queue */
    int64_t idle_us;   /* of the thread, since the last frame */
    bool key;
};

void overload_init(struct overload *o, unsigned rungs);
/* Call it before each frame; updates `active` and `is_cheap`. It steps up at key frames. */
void overload_frame(struct overload *o, const struct overload_frame *frame);
/* One more rung. It is an active one if it has kept up by itself. */
void overload_add(struct overload *o, bool keeps_up, int64_t now_us);
void overload_remove(struct overload *o);
/* Leaves `active` rungs with the cheap preset, and starts a rest. */
void overload_drop(struct overload *o, unsigned active, int64_t now_us);

#endif
