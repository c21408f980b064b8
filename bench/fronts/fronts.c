/* Front nodes that only report, each with its own log client and connections. Runs until it is
 * killed. The secret is in the variable SECRET.
 *
 *   light_fronts COUNT BROKER... */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/descriptors.h"
#include "base/env_loop.h"
#include "base/logging.h"
#include "light_front.h"

#define TURNS         100 /* in a second; each node reports in one of them */
#define STARTS_A_TURN 2

struct front {
    struct light_front light;
    struct light_received received;
    struct weir_client *client;
};

struct fronts {
    struct light_table shared;
    struct weir_client_options options;
    struct front *all;
    unsigned count, n_started;
    uint64_t turn;
};

static _Noreturn void die(const char *text)
{
    (void)fprintf(stderr, "light_fronts: %s\n", text);
    exit(EXIT_FAILURE);
}

static void start_next(struct fronts *f)
{
    struct error err = {0};
    struct front *front = &f->all[f->n_started];
    front->light = (struct light_front){.shared = &f->shared, .received = &front->received};
    light_front_describe(&front->light, f->n_started++);
    if (weir_client_new(f->shared.env, &f->options, &front->client, &err) != 0) {
        die(err.text);
    }
    client_be_one_of_many(front->client);
}

static uint64_t turn_now(const struct fronts *f)
{
    return env_now_ns(f->shared.env) / (UINT64_C(1000000000) / TURNS);
}

static void on_tick(struct env_timer *timer)
{
    struct fronts *f = timer->data;
    env_timer_start(timer, 1000000 / TURNS, on_tick);
    for (uint64_t end = turn_now(f); f->turn < end; f->turn++) {
        for (unsigned i = 0; i < STARTS_A_TURN && f->n_started < f->count; i++) {
            start_next(f);
        }
        for (uint64_t i = f->turn % TURNS; i < f->n_started; i += TURNS) {
            struct client_controller controller;
            if (client_find_controller(f->all[i].client, &controller) == 0) {
                light_front_report(&f->all[i].light, controller.link);
            }
        }
    }
}

int main(int argc, char **argv)
{
    static struct fronts f;
    static const bool never = false;
    struct env_loop *loop = NULL;
    struct env_timer timer;
    if (argc < 3 || getenv("SECRET") == NULL) {
        die("usage: SECRET=... light_fronts COUNT BROKER...");
    }
    descriptors_raise();
    log_set_level(LOG_ERROR);
    f.count = (unsigned)MIN(strtoul(argv[1], NULL, 10), HOMES_NODES_MAX);
    f.options = (struct weir_client_options){.seeds = (const char **)(uintptr_t)(argv + 2),
                                             .n_seeds = (unsigned)argc - 2,
                                             .secret = getenv("SECRET")};
    f.all = calloc(f.count + 1, sizeof(*f.all));
    f.shared.table = home_table_new();
    if (f.all == NULL || f.shared.table == NULL || env_loop_new(&loop, NULL) != 0 ||
        env_timer_init(env_loop_env(loop), &timer) != 0) {
        die("out of memory");
    }
    f.shared.env = env_loop_env(loop);
    f.turn = turn_now(&f);
    timer.data = &f;
    on_tick(&timer);
    env_loop_run_until(loop, &never);
    return EXIT_SUCCESS;
}
