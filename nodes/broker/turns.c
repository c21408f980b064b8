#include "nodes/broker/turns.h"

#include <assert.h>

#define CALL_KEY 0
/* Deferred calls run after each poll, and again before the next. So only the third one in a row is
 * sure to follow a poll. */
#define DEFERS_TO_POLL 3

void turns_init(struct turns *turns, struct env *env)
{
    *turns = (struct turns){.env = env, .next_slice.data = turns, .call.data = turns};
    for (unsigned lane = 0; lane < TURN_LANES; lane++) {
        list_init(&turns->queues[lane]);
    }
}

void turns_close(struct turns *turns)
{
    assert(turns->offloaded == NULL);
    env_defer_cancel(&turns->next_slice);
}

void turn_share_init(struct turn_share *share, struct turns *turns)
{
    share->turns = turns;
    for (unsigned lane = 0; lane < TURN_LANES; lane++) {
        list_init(&share->queues[lane].link);
        list_init(&share->queues[lane].waiting);
    }
}

void turn_init(struct turn *turn)
{
    *turn = (struct turn){0};
    list_init(&turn->link);
}

/* --- Queues --- */

static void enqueue(struct turn *turn, enum turn_lane lane)
{
    struct turn_queue *queue = &turn->share->queues[lane];
    list_push_back(&queue->waiting, &turn->link);
    if (list_empty(&queue->link)) {
        list_push_back(&turn->share->turns->queues[lane], &queue->link);
    }
}

/* Drops the empty queues in front of it. NULL: no work waits. */
static struct turn_queue *first_queue(struct turns *turns, enum turn_lane lane)
{
    while (!list_empty(&turns->queues[lane])) {
        struct turn_queue *queue = list_entry(turns->queues[lane].next, struct turn_queue, link);
        if (!list_empty(&queue->waiting)) {
            return queue;
        }
        list_remove(&queue->link);
    }
    return NULL;
}

static void rotate(struct turns *turns, enum turn_lane lane)
{
    struct list *first = list_pop(&turns->queues[lane]);
    if (first != NULL) {
        list_push_back(&turns->queues[lane], first);
    }
}

/* --- Slices --- */

static bool is_used_up(const struct turns *turns)
{
    uint64_t running_ns = turns->depth > 0 ? env_now_ns(turns->env) - turns->began_ns : 0;
    return turns->steps >= TURN_SLICE_STEPS || turns->spent_ns + running_ns >= TURN_SLICE_NS;
}

static void enter(struct turns *turns)
{
    turns->steps++;
    if (turns->depth++ == 0) {
        turns->began_ns = env_now_ns(turns->env);
    }
}

static void run_slice(struct env_defer *defer);

static void plan_slice(struct turns *turns)
{
    if (!turns->next_slice.scheduled) {
        turns->n_defers = 0;
        env_defer(turns->env, &turns->next_slice, run_slice);
    }
}

static void leave(struct turns *turns)
{
    assert(turns->depth > 0);
    if (--turns->depth > 0) {
        return;
    }
    turns->spent_ns += env_now_ns(turns->env) - turns->began_ns;
    if (is_used_up(turns)) {
        plan_slice(turns);
    }
}

static void run_slice(struct env_defer *defer)
{
    struct turns *turns = defer->data;
    struct turn_queue *queue = NULL;
    if (++turns->n_defers < DEFERS_TO_POLL) {
        env_defer(turns->env, defer, run_slice);
        return;
    }
    turns->spent_ns = 0;
    turns->steps = 0;
    while (!is_used_up(turns) && (queue = first_queue(turns, TURN_ON_LOOP)) != NULL) {
        struct turn *turn = list_entry(list_pop(&queue->waiting), struct turn, link);
        enter(turns);
        turn->cb(turn);
        leave(turns);
    }
    rotate(turns, TURN_ON_LOOP);
}

bool turn_begin(struct turn_share *share)
{
    struct turns *turns = share->turns;
    bool others_wait = turns->depth == 0 && !list_empty(&turns->queues[TURN_ON_LOOP]);
    if (others_wait || is_used_up(turns)) {
        return false;
    }
    enter(turns);
    return true;
}

void turn_end(struct turn_share *share)
{
    leave(share->turns);
}

bool turn_has_time(struct turn_share *share)
{
    assert(share->turns->depth > 0);
    share->turns->steps++;
    return !is_used_up(share->turns);
}

void turn_count(struct turn_share *share, unsigned steps)
{
    share->turns->steps += steps;
}

void turn_wait(struct turn_share *share, struct turn *turn, turn_cb cb)
{
    turn->cb = cb;
    if (list_empty(&turn->link)) {
        turn->share = share;
        enqueue(turn, TURN_ON_LOOP);
        plan_slice(share->turns);
    }
}

void turn_run(struct turn_share *share, struct turn *turn, turn_cb cb)
{
    if (!list_empty(&turn->link) || !turn_begin(share)) {
        turn_wait(share, turn, cb);
        return;
    }
    cb(turn);
    turn_end(share);
}

void turn_cancel(struct turn *turn)
{
    assert(turn->compute == NULL);
    list_remove(&turn->link);
}

/* --- Off the loop --- */

static int run_offloaded(struct env_call *call)
{
    const struct turns *turns = call->data;
    turns->offloaded->compute(turns->offloaded);
    return 0;
}

static void return_to_loop(struct turn *turn)
{
    turn->compute = NULL;
    list_remove(&turn->link);
    turn_wait(turn->share, turn, turn->cb);
}

static void offload_next(struct turns *turns);

static void on_computed(struct env_call *call, int status)
{
    struct turns *turns = call->data;
    (void)status;
    return_to_loop(turns->offloaded);
    turns->offloaded = NULL;
    rotate(turns, TURN_OFF_LOOP);
    offload_next(turns);
}

static void offload_next(struct turns *turns)
{
    struct turn_queue *queue = first_queue(turns, TURN_OFF_LOOP);
    if (queue != NULL) {
        turns->offloaded = list_entry(list_pop(&queue->waiting), struct turn, link);
        env_call_start(turns->env, CALL_KEY, &turns->call, run_offloaded, on_computed);
    }
}

void turn_offload(struct turn_share *share, struct turn *turn, turn_cb compute, turn_cb cb)
{
    assert(list_empty(&turn->link) && turn->compute == NULL);
    turn->share = share;
    turn->compute = compute;
    turn->cb = cb;
    enqueue(turn, TURN_OFF_LOOP);
    if (share->turns->offloaded == NULL) {
        offload_next(share->turns);
    }
}

void turn_skip_offload(struct turn *turn)
{
    if (turn->compute != NULL && turn != turn->share->turns->offloaded) {
        return_to_loop(turn);
    }
}
