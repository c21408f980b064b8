/* The env of the machines, and the loop that runs their events. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "sim.h"
#include "world/world.h"

#define DELAY_NS (20 * SIM_US)
/* Work in slices needs a clock that moves during a turn. It moves by the CPU time, less the
 * overhead of the sanitizers. */
#define SLOWDOWN 5

struct place {
    struct list deferred;
    struct list posts; /* under post_lock */
};

static struct place places[WORLD_CLIENT + 1];
static struct env_ops ops;
static const struct env_ops *simulated;
static pthread_mutex_t post_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_posts = PTHREAD_COND_INITIALIZER;
static uint64_t longest_turn_ns;
static _Thread_local struct {
    uint64_t began_ns, counted_ns; /* CPU time; 0: no program's turn runs */
} turn;

/* The simulator's checks are about the replicas of its own clusters. */
void check_process(struct process *p)
{
    (void)p;
}

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * SIM_S + (uint64_t)now.tv_nsec;
}

static struct place *place_of(const struct env *env)
{
    return &places[process_of(env)->machine->id];
}

/* --- Operations that differ from the simulator's --- */

static uint64_t op_now_ns(struct env *env)
{
    if (world_in_program()) {
        uint64_t cpu_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID);
        sim.now_ns += (cpu_ns - turn.counted_ns) / SLOWDOWN;
        turn.counted_ns = cpu_ns;
    }
    return simulated->now_ns(env);
}

static struct list *op_deferred(struct env *env)
{
    return &place_of(env)->deferred;
}

static void op_post(struct env *env, struct env_post *post, env_post_cb cb)
{
    pthread_mutex_lock(&post_lock);
    if (!post->posted) {
        post->posted = true;
        post->cb = cb;
        list_push_back(&place_of(env)->posts, &post->link);
    }
    pthread_cond_signal(&has_posts);
    pthread_mutex_unlock(&post_lock);
}

static int op_connect(struct env *env, const char *host, uint16_t port, env_connect_cb cb,
                      void *data, struct env_stream **ret_stream, struct error *err)
{
    if (strcmp(host, WORLD_SITE_NAME) == 0) {
        host = sim.machines[WORLD_NODE].host;
    }
    return simulated->connect(env, host, port, cb, data, ret_stream, err);
}

/* --- Turns --- */

static void turn_begin(unsigned machine)
{
    if (machine < WORLD_PARENT) {
        turn.began_ns = turn.counted_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID);
    }
}

static void turn_end(void)
{
    if (!world_in_program()) {
        return;
    }
    uint64_t took_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID) - turn.began_ns;
    longest_turn_ns = took_ns > longest_turn_ns ? took_ns : longest_turn_ns;
    turn.began_ns = 0;
}

void world_excuse_turn(void)
{
    turn.began_ns = 0;
}

bool world_in_program(void)
{
    return turn.began_ns != 0;
}

uint64_t world_take_longest_turn_ms(void)
{
    uint64_t ms = longest_turn_ns / SIM_MS;
    longest_turn_ns = 0;
    return ms;
}

static struct env_post *take_post(struct place *place)
{
    struct env_post *post = NULL;
    pthread_mutex_lock(&post_lock);
    if (!list_empty(&place->posts)) {
        post = list_entry(list_pop(&place->posts), struct env_post, link);
        post->posted = false;
    }
    pthread_mutex_unlock(&post_lock);
    return post;
}

void world_await_post(void)
{
    pthread_mutex_lock(&post_lock);
    while (list_empty(&places[WORLD_NODE].posts)) {
        pthread_cond_wait(&has_posts, &post_lock);
    }
    pthread_mutex_unlock(&post_lock);
}

/* Posted and deferred calls. False: there was none. */
static bool run_calls(void)
{
    bool any = false;
    for (unsigned id = WORLD_NODE; id <= WORLD_CLIENT; id++) {
        struct env_post *post = take_post(&places[id]);
        if (post == NULL && list_empty(&places[id].deferred)) {
            continue;
        }
        turn_begin(id);
        if (post != NULL) {
            post->cb(post);
        }
        env_run_deferred(&places[id].deferred);
        turn_end();
        any = true;
    }
    return any;
}

static void run_host(void)
{
    bool had_work = false;
    do {
        had_work = host_await_helpers();
        turn_begin(WORLD_NODE);
        host_poll();
        turn_end();
    } while (had_work);
}

static bool has_event_by(uint64_t due_ns)
{
    return sim.n_queue > 0 && sim.queue[1]->due_ns <= due_ns;
}

static void run_event(void)
{
    const struct process *owner = sim.queue[1]->owner;
    turn_begin(owner != NULL ? owner->machine->id : WORLD_CLIENT);
    (void)sim_step();
    turn_end();
}

static void step(uint64_t end_ns)
{
    if (has_event_by(sim.now_ns)) {
        run_event();
        (void)run_calls();
        return;
    }
    run_host();
    if (run_calls()) {
        sim.now_ns += SIM_US;
    } else if (has_event_by(end_ns)) {
        run_event();
    } else if (sim.now_ns < end_ns) {
        sim.now_ns = end_ns;
    }
}

bool world_run(uint64_t ms, bool (*is_done)(void *data), void *data)
{
    uint64_t end_ns = sim.now_ns + ms * SIM_MS;
    while (is_done == NULL || !is_done(data)) {
        if (sim.now_ns >= end_ns) {
            return false;
        }
        step(end_ns);
    }
    return true;
}

/* --- Machines --- */

static void machine_begin(unsigned id)
{
    struct machine *m = &sim.machines[id];
    m->id = id;
    m->offset_ns = 1000 * SIM_S;
    (void)snprintf(m->host, sizeof(m->host), "10.0.0.%u", id);
    for (unsigned to = WORLD_NODE; to <= WORLD_CLIENT; to++) {
        sim.delay_ns[id][to] = DELAY_NS;
    }
    list_init(&places[id].deferred);
    list_init(&places[id].posts);
    struct env *env = &process_new(m)->env;
    /* OpenSSL checks certificates against the real date. */
    m->wall_ms = (int64_t)(clock_ns(CLOCK_REALTIME) / SIM_MS) - env_wall_ms(env);
    simulated = env->ops;
    env->ops = &ops;
}

void world_begin(void)
{
    sim_init(&(struct sim_options){.seed = 1});
    sim.n_nodes = WORLD_CLIENT;
    for (unsigned id = WORLD_NODE; id <= WORLD_CLIENT; id++) {
        machine_begin(id);
    }
    ops = *simulated;
    ops.now_ns = op_now_ns;
    ops.deferred = op_deferred;
    ops.post = op_post;
    ops.connect = op_connect;
}

void world_end(void)
{
    (void)world_run(60000, NULL, NULL); /* a forgotten timer shows now */
    net_free_all();
    for (unsigned id = WORLD_NODE; id <= WORLD_CLIENT; id++) {
        free(sim.machines[id].process);
    }
    free((void *)sim.queue);
}

struct env *world_env(enum world_machine machine)
{
    return &sim.machines[machine].process->env;
}

void world_set_client_address(const char *address)
{
    struct machine *m = &sim.machines[WORLD_CLIENT];
    (void)snprintf(m->host, sizeof(m->host), "%s", address);
}
