#include "nodes/relay/cores/supervisor.h"

#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/system/own_program.h"
#include "base/system/systemd.h"
#include "base/timing/timing.h"
#include "nodes/relay/cores/rescue.h"
#include "nodes/relay/cores/scrape.h"
#include "nodes/relay/cores/socket_folder.h"
#include "nodes/relay/cores/sockets.h"

#define OWN_PROGRAM    "/proc/self/exe"
#define OWN_ARGUMENTS  3
#define ARGUMENTS_MAX  256
#define TICK_US        1000000
#define HUNG_TICKS     30 /* in a state that should have ended */
#define STOP_TICKS     10
#define PAUSE_FIRST_NS 50000000U
#define PAUSE_MAX_NS   2000000000U

enum child_state { CHILD_NONE, CHILD_STARTING, CHILD_SERVING, CHILD_ENDING };

struct child {
    struct supervisor *supervisor;
    struct process *process;
    enum child_state state;
    unsigned row;
    unsigned ticks_left; /* until it is killed */
    uint64_t alive_ns;   /* of its row, at the last tick */
};

struct slot {
    bool is_replaced;  /* at least once: it runs the program file, not the parent's program */
    unsigned failures; /* starts in a row */
    uint64_t start_at_ns;
};

enum phase {
    PHASE_FIRST, /* one process starts alone, so a wrong configuration is reported once */
    PHASE_RUNNING,
    PHASE_REPLACING,
    PHASE_STOPPING,
};

struct supervisor {
    struct env *env;
    struct supervisor_options options;
    struct shared *shared;
    int shared_fd;
    struct socket_folder folder;
    struct sockets sockets;
    struct scrape *scrape;
    struct env_timer tick, advance, rescue;
    enum phase phase;
    unsigned replacing; /* the index, in PHASE_REPLACING */
    uint32_t last_serial;
    uint32_t outdated_serial; /* the last one before the signal to replace */
    char program[PATH_MAX];
    struct metric *restarts;
    struct slot slots[CONFIG_PROCESSES_MAX];
    struct child children[2 * CONFIG_PROCESSES_MAX];
    void (*stopped)(void *data);
    void *stopped_data;
};

static unsigned silent_ticks(void)
{
    return (unsigned)(timing_us(TIMING_RELAY_PROCESS) / TICK_US);
}

static void on_advance(struct env_timer *timer);

static void advance_soon(struct supervisor *s)
{
    env_timer_start(&s->advance, 0, on_advance);
}

/* --- One process --- */

static struct child *child_in(struct supervisor *s, unsigned index, enum child_state state)
{
    for (unsigned row = 2 * index; row < 2 * index + 2; row++) {
        if (s->children[row].state == state) {
            return &s->children[row];
        }
    }
    return NULL;
}

static void child_end(struct child *c, int signum, unsigned ticks)
{
    c->state = CHILD_ENDING;
    c->ticks_left = ticks;
    process_signal(c->process, signum);
}

/* One that was starting when the signal came may run the earlier program. */
static bool is_up_to_date(const struct child *c)
{
    const struct shared_row *row = &c->supervisor->shared->rows[c->row];
    return row->reads_config && row->serial > c->supervisor->outdated_serial;
}

/* A process writes one byte when it accepts connections. */
static void on_ready(void *data, const uint8_t *bytes, size_t n)
{
    struct child *c = data;
    struct supervisor *s = c->supervisor;
    unsigned index = c->row / 2;
    (void)bytes;
    (void)n;
    if (c->state != CHILD_STARTING) {
        return;
    }
    struct child *old = child_in(s, index, CHILD_SERVING);
    struct config_address socket = shared_socket(s->shared, s->shared->rows[c->row].serial);
    c->state = CHILD_SERVING;
    c->ticks_left = silent_ticks();
    s->slots[index].failures = 0;
    s->shared->slots[index].row = (int32_t)c->row;
    scrape_add(s->scrape, c->row, &socket);
    log_info("relay_process_serving", "index=%u pid=%ld", index, process_pid(c->process));
    if (old != NULL) {
        child_end(old, SIGUSR2, HUNG_TICKS);
    }
    if (s->phase == PHASE_FIRST) {
        s->phase = PHASE_RUNNING;
        systemd_notify_ready(); /* only now the public ports are open */
    } else if (s->phase == PHASE_REPLACING && index == s->replacing && is_up_to_date(c)) {
        s->slots[index].is_replaced = true;
        s->replacing++;
    }
    advance_soon(s);
}

static void start_failed(struct supervisor *s, unsigned index)
{
    struct slot *slot = &s->slots[index];
    slot->start_at_ns =
        env_now_ns(s->env) + backoff(PAUSE_FIRST_NS, slot->failures++, PAUSE_MAX_NS);
    if (s->phase == PHASE_FIRST) {
        s->options.failed(s->options.data, "a serving process could not start");
    } else if (s->phase == PHASE_REPLACING && index == s->replacing) {
        s->phase = PHASE_RUNNING;
        log_error("relay_replace_failed", "replaced=%u program=" LOG_Q, index, s->program);
    } else if (slot->is_replaced && slot->failures > 1) {
        slot->is_replaced = false; /* the parent's program and configuration have worked */
    }
}

static void on_exited(void *data, int status, int signal)
{
    struct child *c = data;
    struct supervisor *s = c->supervisor;
    enum child_state state = c->state;
    unsigned index = c->row / 2;
    if (s->shared->slots[index].row == (int32_t)c->row) {
        s->shared->slots[index].row = SHARED_NO_ROW;
    }
    if (state != CHILD_ENDING) {
        log_warn("relay_process_ended", "index=%u pid=%ld status=%d signal=%d", index,
                 process_pid(c->process), status, signal);
    }
    (void)unlink(shared_socket(s->shared, s->shared->rows[c->row].serial).host);
    scrape_remove(s->scrape, c->row);
    process_free(c->process);
    c->process = NULL;
    c->state = CHILD_NONE;
    metric_add(s->restarts, state == CHILD_SERVING);
    if (state == CHILD_STARTING) {
        start_failed(s, index);
    }
    advance_soon(s);
}

/* `is_new`: from the program file, with the configuration as it is now. */
static void child_start(struct child *c, bool is_new)
{
    struct supervisor *s = c->supervisor;
    char option[sizeof("--" SHARED_OPTION "=4294967295")];
    const char *argv[OWN_ARGUMENTS + ARGUMENTS_MAX + 1] = {"weir", "relay", option};
    int fds[1 + SOCKETS_INHERITED_MAX] = {s->shared_fd};
    (void)snprintf(option, sizeof(option), "--" SHARED_OPTION "=%u", c->row);
    char **more = s->options.arguments;
    for (unsigned i = 0; more != NULL && more[i] != NULL; i++) {
        argv[OWN_ARGUMENTS + i] = more[i];
    }
    struct shared_row *row = &s->shared->rows[c->row];
    row->n_connections = 0;
    row->serial = ++s->last_serial;
    row->reads_config = is_new;
    const struct process_program program = {.file = is_new ? s->program : OWN_PROGRAM,
                                            .argv = argv,
                                            .fds = fds,
                                            .n_fds =
                                                1 + sockets_list(&s->sockets, c->row / 2, fds + 1)};
    const struct process_events events = {.data = c, .read = on_ready, .exited = on_exited};
    struct error err = {0};
    if (process_spawn_program(s->env, &program, &events, &c->process, &err) != 0) {
        log_error("relay_process_failed", "program=" LOG_Q " reason=" LOG_Q, program.file,
                  err.text);
        start_failed(s, c->row / 2);
        advance_soon(s);
        return;
    }
    c->state = CHILD_STARTING;
    c->ticks_left = HUNG_TICKS;
}

/* --- All processes --- */

/* Starts a process if the index needs one. True: it does, but pauses after a failure. */
static bool advance_slot(struct supervisor *s, unsigned index)
{
    const struct slot *slot = &s->slots[index];
    struct child *unused = child_in(s, index, CHILD_NONE);
    bool is_due = s->phase == PHASE_REPLACING && index == s->replacing;
    if (unused == NULL || child_in(s, index, CHILD_STARTING) != NULL ||
        (child_in(s, index, CHILD_SERVING) != NULL && !is_due)) {
        return false;
    }
    if (slot->start_at_ns > env_now_ns(s->env)) {
        return true;
    }
    child_start(unused, is_due || slot->is_replaced);
    return false;
}

static void finish_stop(struct supervisor *s)
{
    for (unsigned row = 0; row < 2 * s->shared->n_processes; row++) {
        if (s->children[row].state != CHILD_NONE) {
            return;
        }
    }
    env_timer_stop(&s->tick);
    scrape_close(s->scrape);
    s->stopped(s->stopped_data);
}

static void on_advance(struct env_timer *timer)
{
    struct supervisor *s = timer->data;
    if (s->phase == PHASE_STOPPING) {
        finish_stop(s);
        return;
    }
    if (s->phase == PHASE_REPLACING && s->replacing == s->shared->n_processes) {
        s->phase = PHASE_RUNNING;
        log_info("relay_replaced", "processes=%u", s->replacing);
    }
    unsigned n = s->phase == PHASE_FIRST ? 1 : s->shared->n_processes;
    bool waits = false;
    for (unsigned index = 0; index < n && s->phase != PHASE_STOPPING; index++) {
        waits = advance_slot(s, index) || waits;
    }
    if (waits && s->phase != PHASE_STOPPING) {
        env_timer_start(timer, PAUSE_FIRST_NS / 1000, on_advance);
    }
}

/* Counts ticks, not time: a machine that was suspended has no hung process. */
static void on_tick(struct env_timer *timer)
{
    struct supervisor *s = timer->data;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    for (unsigned row = 0; row < 2 * s->shared->n_processes; row++) {
        struct child *c = &s->children[row];
        uint64_t alive_ns = s->shared->rows[row].alive_ns;
        if (c->state == CHILD_SERVING && alive_ns != c->alive_ns) {
            c->alive_ns = alive_ns;
            c->ticks_left = silent_ticks();
        } else if (c->state != CHILD_NONE && c->ticks_left > 0 && --c->ticks_left == 0) {
            log_error("relay_process_hung", "index=%u pid=%ld", row / 2, process_pid(c->process));
            process_signal(c->process, SIGKILL);
        }
    }
}

static void on_rescue(struct env_timer *timer)
{
    struct supervisor *s = timer->data;
    uint64_t next_us = rescue_connections(s->shared, &s->sockets, env_now_ns(s->env));
    env_timer_start_aligned(timer, next_us, on_rescue);
}

/* The processes of a node are a relay whose cluster is that node. */
static void configure_front(struct supervisor *s)
{
    struct config *config = shared_config(s->shared);
    (void)snprintf(config->relay_token, sizeof(config->relay_token), "%016" PRIx64 "%016" PRIx64,
                   env_random_u64(s->env), env_random_u64(s->env));
    (void)snprintf(config->relay_cluster, sizeof(config->relay_cluster), "%s",
                   supervisor_socket(s).host);
    s->shared->is_front = true;
}

static unsigned count_arguments(char *const *arguments)
{
    unsigned n = 0;
    while (arguments != NULL && arguments[n] != NULL) {
        n++;
    }
    return n;
}

static int open_all(struct supervisor *s, struct error *err)
{
    if (count_arguments(s->options.arguments) > ARGUMENTS_MAX) {
        return error_set(err, WEIR_ECONFIG, "more than %d arguments; put the options into a file",
                         ARGUMENTS_MAX);
    }
    if (env_timer_init(s->env, &s->tick) != 0 || env_timer_init(s->env, &s->advance) != 0 ||
        env_timer_init(s->env, &s->rescue) != 0) {
        return error_set(err, WEIR_ENOMEM, "relay.processes: out of memory");
    }
    int rc = own_program_path(s->program, err);
    if (rc != 0) {
        return rc;
    }
    rc = shared_create(s->env, &s->shared, &s->shared_fd, err);
    rc = rc == 0 ? socket_folder_create(&s->folder, err) : rc;
    if (rc != 0) {
        return rc;
    }
    memcpy(s->shared->folder, s->folder.path, sizeof(s->shared->folder));
    *shared_config(s->shared) = *s->options.config;
    s->shared->n_processes = config_processes(s->options.config);
    if (s->options.arguments == NULL) {
        configure_front(s);
    }
    rc = sockets_open(&s->sockets, s->shared, err);
    if (rc == 0 && s->shared->is_front) {
        rc = sockets_use_here(&s->sockets, s->shared, err);
    }
    if (rc == 0) {
        rc = scrape_new(s->env, s->options.render_metrics, s->options.data, &s->scrape, err);
    }
    return rc;
}

int supervisor_new(struct env *env, const struct supervisor_options *options,
                   struct supervisor **ret_supervisor, struct error *err)
{
    struct supervisor *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "relay.processes: out of memory");
    }
    s->env = env;
    s->options = *options;
    s->tick.data = s;
    s->advance.data = s;
    s->rescue.data = s;
    s->restarts = metric_counter("weir_relay_process_restarts_total", "",
                                 "Serving processes that have ended or hung, and were restarted.");
    for (unsigned row = 0; row < 2 * CONFIG_PROCESSES_MAX; row++) {
        s->children[row] = (struct child){.supervisor = s, .row = row};
    }
    int rc = open_all(s, err);
    if (rc != 0) {
        supervisor_free(s);
        return rc;
    }
    *ret_supervisor = s;
    return 0;
}

struct config_address supervisor_socket(const struct supervisor *s)
{
    return shared_socket(s->shared, SHARED_PARENT_SERIAL);
}

const char *supervisor_token(const struct supervisor *s)
{
    return shared_config(s->shared)->relay_token;
}

void supervisor_start(struct supervisor *s)
{
    env_timer_start_aligned(&s->tick, TICK_US, on_tick);
    if (s->shared->n_processes > 1) {
        env_timer_start(&s->rescue, 0, on_rescue);
    }
    advance_soon(s);
}

void supervisor_reload(struct supervisor *s)
{
    for (unsigned row = 0; s != NULL && row < 2 * s->shared->n_processes; row++) {
        if (s->children[row].state == CHILD_SERVING) { /* others may have no handler yet */
            process_signal(s->children[row].process, SIGHUP);
        }
    }
}

void supervisor_replace(struct supervisor *s)
{
    if (s->phase != PHASE_RUNNING && s->phase != PHASE_REPLACING) {
        log_warn("relay_replace_ignored", "reason=" LOG_Q, "the relay is starting or stopping");
        return;
    }
    log_info("relay_replacing", "program=" LOG_Q, s->program);
    s->phase = PHASE_REPLACING;
    s->replacing = 0;
    s->outdated_serial = s->last_serial;
    advance_soon(s);
}

void supervisor_respond_metrics(struct supervisor *s, struct http_exchange *ex)
{
    scrape_respond(s->scrape, ex);
}

void supervisor_stop(struct supervisor *s, int signum, void (*cb)(void *data), void *data)
{
    s->phase = PHASE_STOPPING;
    s->stopped = cb;
    s->stopped_data = data;
    env_timer_stop(&s->rescue);
    sockets_close(&s->sockets);
    for (unsigned row = 0; row < 2 * s->shared->n_processes; row++) {
        if (s->children[row].state != CHILD_NONE) {
            child_end(&s->children[row], signum, STOP_TICKS);
        }
    }
    advance_soon(s);
}

void supervisor_free(struct supervisor *s)
{
    if (s == NULL) {
        return;
    }
    env_timer_close(&s->tick);
    env_timer_close(&s->advance);
    env_timer_close(&s->rescue);
    sockets_close(&s->sockets);
    scrape_free(s->scrape);
    if (s->shared != NULL) {
        (void)close(s->shared_fd);
    }
    shared_destroy(s->shared);
    socket_folder_remove(&s->folder);
    free(s);
}
