/* A node mostly reads a socket, follows pointers through cold memory, and answers. One step is such
 * a request. One loop plays both sides, because the time of waking an idle core varies too much.
 * A change here needs a new cost `probe`. */
#include "clients/cli/plan/probe.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "clients/blocking/wait.h"
#include "media/worker/encoding/yardstick.h"

#define ROUNDS         9  /* the median ignores those that other work has disturbed */
#define STEPS_PER_LOOK 50 /* at the clock */
#define TIMEOUT_MS     10000
#define MESSAGE_BYTES  1024
#define TABLE_ENTRIES  (1U << 22) /* larger than a core's own caches */
#define LOOKUPS        16
#define HASH_PASSES    4

/* One call of `run` does that many steps. */
struct work {
    int (*run)(void *data, struct error *err);
    void *data;
    unsigned steps;
};

struct probe {
    struct blocking_wait wait;
    struct env_stream *client, *server;
    size_t n_received; /* of the message that is under way */
    unsigned n_steps;
    uint32_t *table; /* each entry is the index of the next; together they form one cycle */
    uint32_t at;
    uint8_t message[MESSAGE_BYTES];
};

static void send_message(struct probe *p, struct env_stream *stream)
{
    const struct iovec iov = {.iov_base = p->message, .iov_len = MESSAGE_BYTES};
    p->n_received = 0;
    if (env_stream_try_send(stream, &iov, 1) != MESSAGE_BYTES) {
        blocking_end(&p->wait, WEIR_ECLOSED, NULL);
    }
}

static void work_on_message(struct probe *p)
{
    for (unsigned i = 0; i < LOOKUPS; i++) {
        p->at = p->table[p->at];
    }
    uint64_t hash = p->at;
    for (unsigned i = 0; i < HASH_PASSES * MESSAGE_BYTES; i++) {
        hash = (hash * 33 + p->message[i % MESSAGE_BYTES]) % (1ULL << 32);
    }
    p->message[0] = (uint8_t)hash;
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct probe *p = env_stream_data(stream);
    (void)data;
    if (status < 0) {
        blocking_end(&p->wait, status, NULL);
        return;
    }
    p->n_received += n;
    if (p->n_received < MESSAGE_BYTES) {
        return;
    }
    if (stream == p->server) {
        work_on_message(p);
    } else if (++p->n_steps % STEPS_PER_LOOK == 0) {
        blocking_done(&p->wait);
        return;
    }
    send_message(p, stream);
}

static void on_accepted(struct env_listener *listener, struct env_stream *stream)
{
    struct probe *p = env_listener_data(listener);
    if (p->server != NULL) {
        env_stream_close(stream, NULL, NULL);
        return;
    }
    p->server = stream;
    env_stream_set_data(stream, p);
    env_stream_read_start(stream, on_read);
}

static void on_connected(struct env_stream *stream, int status)
{
    struct probe *p = env_stream_data(stream);
    if (status == 0) {
        env_stream_read_start(stream, on_read);
    }
    blocking_end(&p->wait, status, NULL);
}

static int wait_for_loopback(struct probe *p, struct error *err)
{
    int rc = blocking_wait(&p->wait, TIMEOUT_MS);
    return rc == 0 ? 0 : error_set(err, rc, "loopback: %s", p->wait.error.text);
}

static double cpu_us(void)
{
    struct rusage used = {0};
    (void)getrusage(RUSAGE_SELF, &used);
    return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1e6 +
           (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

static int compare_times(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static int run_round(const struct work *work, double round_us, double *ret_step_us,
                     struct error *err)
{
    double before = cpu_us(), used = 0, steps = 0;
    do {
        int rc = work->run(work->data, err);
        if (rc != 0) {
            return rc;
        }
        steps += work->steps;
        used = cpu_us() - before;
    } while (used < round_us);
    *ret_step_us = used / steps;
    return 0;
}

static int run_rounds(const struct work *work, double seconds, double *ret_us, struct error *err)
{
    double times[ROUNDS] = {0};
    for (unsigned i = 0; i < ROUNDS; i++) {
        int rc = run_round(work, seconds * 1e6 / ROUNDS, &times[i], err);
        if (rc != 0) {
            return rc;
        }
    }
    qsort(times, ROUNDS, sizeof(times[0]), compare_times);
    *ret_us = times[ROUNDS / 2];
    return 0;
}

static int exchange_messages(void *data, struct error *err)
{
    struct probe *p = data;
    send_message(p, p->client);
    return wait_for_loopback(p, err);
}

static int run_when_connected(struct probe *p, double seconds, double *ret_us, struct error *err)
{
    const struct work work = {.run = exchange_messages, .data = p, .steps = STEPS_PER_LOOK};
    int rc = wait_for_loopback(p, err);
    return rc != 0 ? rc : run_rounds(&work, seconds, ret_us, err);
}

static int run_over_loopback(struct probe *p, double seconds, double *ret_us, struct error *err)
{
    struct env *env = blocking_env();
    struct env_listener *listener = NULL;
    int rc = env_listen(env, "127.0.0.1", 0, on_accepted, p, &listener, err);
    if (rc != 0) {
        return rc;
    }
    rc = env_connect(env, "127.0.0.1", env_listener_port(listener), on_connected, p, &p->client,
                     err);
    if (rc == 0) {
        rc = run_when_connected(p, seconds, ret_us, err);
        env_stream_close(p->client, NULL, NULL);
    }
    if (p->server != NULL) {
        env_stream_close(p->server, NULL, NULL);
    }
    env_listener_close(listener);
    return rc;
}

int plan_probe_measure(double seconds, double *ret_us, struct error *err)
{
    struct probe p = {.table = malloc(TABLE_ENTRIES * sizeof(uint32_t))};
    if (p.table == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    for (uint64_t i = 0; i < TABLE_ENTRIES; i++) {
        p.table[i] = (uint32_t)((i * 1664525 + 1013904223) % TABLE_ENTRIES);
    }
    int rc = run_over_loopback(&p, seconds, ret_us, err);
    free(p.table);
    return rc;
}

static int transcode_frames(void *data, struct error *err)
{
    return yardstick_run(data, err);
}

int plan_probe_encoding(double seconds, double *ret_us, struct error *err)
{
    struct yardstick *yardstick = NULL;
    int rc = yardstick_new(&yardstick, err);
    if (rc != 0) {
        return rc;
    }
    const struct work work = {
        .run = transcode_frames, .data = yardstick, .steps = YARDSTICK_FRAMES};
    rc = run_rounds(&work, seconds, ret_us, err);
    yardstick_free(yardstick);
    return rc;
}
