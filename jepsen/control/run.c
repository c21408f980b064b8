#include "jepsen/control/run.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/env_loop.h"
#include "base/text/strbuf.h"
#include "jepsen/control/audit.h"
#include "jepsen/control/division.h"
#include "jepsen/control/result.h"
#include "jepsen/history/memory.h"
#include "jepsen/hosts/backup.h"
#include "jepsen/hosts/failure.h"
#include "jepsen/hosts/relays.h"
#include "net/http.h"

#define TICK_US         2000u
#define PROCESSES_MAX   256
#define NODES_PLANNED   5 /* workloads have processes for so many nodes */
#define DISK_MIB        1024
#define READY_S         60  /* until all nodes serve; a slower cluster is a finding */
#define DRAIN_S         400 /* until open operations have ended and all faults are undone */
#define FINAL_S         120 /* for the workload's last reads */
#define OVERTIME_S      60  /* after the faults, for what the run has not seen yet */
#define TEMPO_MS        4000
#define HEALTH_MS       2000
#define HEALTH_PAUSE_NS 200000000u
#define SECOND_NS       1000000000u

enum phase {
    PHASE_READY,  /* nodes start */
    PHASE_RELAYS, /* relays start */
    PHASE_START,  /* the workload creates its accounts and clients */
    PHASE_WORK,
    PHASE_OVERTIME, /* until a broadcast was read, and a request was forwarded */
    PHASE_DRAIN,    /* no new operations; the nemesis heals */
    PHASE_HEAL,     /* nodes recover */
    PHASE_FINAL,
    PHASE_STOP,
    PHASE_OVER
};

struct health {
    struct run *run;
    unsigned node;
    struct http_call *call;
    bool well;
};

struct run {
    const struct run_options *options;
    struct run_result *result;
    struct hosts hosts;
    struct hosts_backup backup;
    struct env_loop *loop;
    struct env *env;
    struct http_client *http;
    struct history *history;
    struct nemesis_world world;
    struct nemesis *nemesis;
    struct division *division; /* NULL: the cluster is not divided */
    struct process processes[PROCESSES_MAX];
    unsigned n_processes;
    void *state; /* the workload's */
    enum phase phase;
    uint64_t since_ns; /* this phase */
    uint64_t random;
    struct health health[HOSTS_MAX + RELAYS_MAX]; /* by hosts_at */
    uint64_t health_ns;                           /* time of the next health check */
    struct env_timer tick;
    bool started, final_done, stopped, over;
    bool has_read_broadcast;
    struct error missed_fault; /* empty: all took effect */
};

static volatile sig_atomic_t interrupted;

void run_interrupt(void)
{
    interrupted = 1;
}

bool run_interrupted(void)
{
    return interrupted != 0;
}

/* --- For workloads --- */

struct env *run_env(struct run *run)
{
    return run->env;
}

struct hosts *run_hosts(struct run *run)
{
    return &run->hosts;
}

const char *run_secret(struct run *run)
{
    return run->hosts.secret;
}

const char *run_dir(struct run *run)
{
    return run->options->dir;
}

struct history *run_history(struct run *run)
{
    return run->history;
}

unsigned run_n_processes(struct run *run)
{
    return run->n_processes;
}

struct process *run_process(struct run *run, unsigned slot)
{
    return &run->processes[slot];
}

bool run_ending(struct run *run)
{
    return run->phase != PHASE_WORK && run->phase != PHASE_OVERTIME;
}

/* splitmix64 */
static uint64_t next_random(uint64_t *state)
{
    uint64_t x = *state += 0x9e3779b97f4a7c15u;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
    x = (x ^ x >> 27) * 0x94d049bb133111ebu;
    return x ^ x >> 31;
}

uint64_t run_random(struct run *run, uint64_t below)
{
    return next_random(&run->random) % below;
}

void run_started(struct run *run)
{
    run->started = true;
}

void run_broadcast_read(struct run *run)
{
    run->has_read_broadcast = true;
}

void run_final_done(struct run *run)
{
    run->final_done = true;
}

void run_stopped(struct run *run)
{
    run->stopped = true;
}

static void conclude(struct run *run, enum run_outcome outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void conclude(struct run *run, enum run_outcome outcome, const char *format, ...)
{
    char reason[sizeof(run->result->reason)];
    va_list args;
    va_start(args, format);
    (void)str_vshorten(reason, sizeof(reason), format, args);
    va_end(args);
    failure_save(run->options->dir);
    result_conclude(run->result, outcome, reason);
}

void run_failed(struct run *run, const char *why)
{
    conclude(run, RUN_UNCHECKED, "%s", why);
}

void run_found(struct run *run, const char *finding, const char *why)
{
    failure_save(run->options->dir);
    result_find(run->result, finding, why);
}

/* The caller frees the text. A final read grows with the run, so it has no fixed limit. */
static char *format_edn(const char *format, va_list args)
{
    char *edn = NULL;
    int len = vasprintf(&edn, format, args);
    return memory_need(len >= 0 ? edn : NULL);
}

void process_invoke(struct process *p, const char *f, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *edn = format_edn(format, args);
    va_end(args);
    (void)snprintf(p->f, sizeof(p->f), "%s", f);
    p->busy = true;
    p->run->result->operations++;
    history_put(p->run->history, HISTORY_INVOKE, p->number, f, edn, NULL);
    free(edn);
}

void process_end(struct process *p, enum history_type type, const char *error, const char *format,
                 ...)
{
    struct run *run = p->run;
    char text[128];
    va_list args;
    va_start(args, format);
    char *edn = format_edn(format, args);
    va_end(args);
    (void)snprintf(text, sizeof(text), "\"%s\"", error != NULL ? error : "");
    history_put(run->history, type, p->number, p->f, edn, error != NULL ? text : NULL);
    free(edn);
    p->busy = false;
    p->number += type == HISTORY_INFO ? run->n_processes : 0;
    uint64_t pause_us = run->options->pause_ms != 0 ? 1000u * (uint64_t)run->options->pause_ms
                                                    : run->options->workload->pause_us;
    p->next_ns = env_now_ns(run->env) + 1000u * run_random(run, 2u * pause_us + 1);
}

/* --- Health of the nodes --- */

static void on_health(void *data, int status, struct http_body *body)
{
    struct health *h = data;
    (void)body;
    h->call = NULL;
    h->well = status == 200;
}

static unsigned n_started(const struct run *run)
{
    return run->hosts.n + (run->phase == PHASE_READY ? 0 : run->hosts.n_relays);
}

static void ask_health(struct run *run)
{
    const char *path = run->phase == PHASE_HEAL ? "/healthz" : "/readyz";
    for (unsigned i = 0; i < n_started(run); i++) {
        struct health *h = &run->health[i];
        struct error err = {0};
        h->run = run;
        if (h->call == NULL && hosts_at(&run->hosts, i)->member) {
            struct http_call_options call = {.method = "GET",
                                             .host = hosts_at(&run->hosts, i)->address,
                                             .port = HOST_PORT_HTTP,
                                             .path = path,
                                             .headers = "",
                                             .timeout_ms = HEALTH_MS,
                                             .response_max = 1u << 16};
            (void)http_call(run->http, &call, on_health, h, &h->call, &err);
        }
    }
}

static bool all_healthy(struct run *run, uint64_t now)
{
    bool well = true;
    for (unsigned i = 0; i < n_started(run); i++) {
        well = well && (run->health[i].well || !hosts_at(&run->hosts, i)->member);
    }
    if (!well && now >= run->health_ns) {
        run->health_ns = now + HEALTH_PAUSE_NS;
        ask_health(run);
    }
    return well;
}

static const char *find_unhealthy(struct run *run)
{
    for (unsigned i = 0; i < n_started(run); i++) {
        if (hosts_at(&run->hosts, i)->member && !run->health[i].well) {
            return hosts_at(&run->hosts, i)->name;
        }
    }
    return "nobody";
}

/* --- Phases --- */

static void enter(struct run *run, enum phase phase)
{
    failure_forget();
    run->phase = phase;
    run->since_ns = env_now_ns(run->env);
}

/* Aborts the run and stops everything. */
static void abort_run(struct run *run)
{
    if (run->state != NULL && run->phase != PHASE_STOP) {
        run->options->workload->stop(run->state);
        enter(run, PHASE_STOP);
    } else {
        run->over = true;
    }
}

static bool too_long(struct run *run, uint64_t now, uint32_t seconds, const char *finding,
                     const char *what)
{
    if (now - run->since_ns <= (uint64_t)seconds * SECOND_NS) {
        return false;
    }
    /* A cluster need not recover on a machine that has failed. */
    if (run->result->outcome != RUN_UNCHECKED) {
        char why[128];
        (void)snprintf(why, sizeof(why), "%s within %u s", what, seconds);
        run_found(run, finding, why);
    }
    abort_run(run);
    return true;
}

/* A program without the expected fault would prove nothing. */
static bool has_fault(struct run *run)
{
    if (run->options->environment == NULL ||
        hosts_runf(&run->hosts, "grep -q ^FAULT %s/output", run->hosts.at[0].dir) == 0) {
        return true;
    }
    conclude(run, RUN_UNCHECKED, "this build of weir has no faults to switch on");
    return false;
}

static void fail_setup(struct run *run, int status, const struct error *err)
{
    if (status == WEIR_ETIMEOUT) {
        run_found(run, "not-started", err->text);
    } else {
        run_failed(run, err->text);
    }
    abort_run(run);
}

static void begin_relays(struct run *run)
{
    struct error err = {0};
    int rv = relays_add(&run->hosts, &err);
    if (rv != 0) {
        fail_setup(run, rv, &err);
        return;
    }
    enter(run, PHASE_RELAYS);
}

static void begin_workload(struct run *run)
{
    const struct run_options *o = run->options;
    struct error err = {0};
    enter(run, PHASE_START);
    if (!has_fault(run)) {
        abort_run(run);
        return;
    }
    int rv = hosts_backup_start(&run->hosts, &run->backup, o->program, o->workload->media, &err);
    if (rv != 0) {
        fail_setup(run, rv, &err);
        return;
    }
    if (o->workload->start(run, &run->state, &err) != 0) {
        conclude(run, RUN_UNCHECKED, "the workload can't start: %s", err.text);
        abort_run(run);
    }
}

static void begin_work(struct run *run)
{
    struct nemesis_options options = {.names = run->options->nemesis,
                                      .seed = run->options->seed,
                                      .seconds = run->options->seconds,
                                      .quiet_ms = run->options->quiet_ms,
                                      .fault_ms = run->options->fault_ms};
    struct error err = {0};
    options.quiet_ms = options.quiet_ms != 0 ? options.quiet_ms : TEMPO_MS;
    options.fault_ms = options.fault_ms != 0 ? options.fault_ms : TEMPO_MS;
    if (nemesis_start(&run->world, &options, &run->nemesis, &err) != 0) {
        conclude(run, RUN_UNCHECKED, "the nemesis can't start: %s", err.text);
        abort_run(run);
        return;
    }
    if (run->hosts.divided) {
        run->division = division_watch(run, run->options->workload->channel_prefix == NULL);
    }
    enter(run, PHASE_WORK);
}

static unsigned n_busy(const struct run *run)
{
    unsigned n = 0;
    for (unsigned i = 0; i < run->n_processes; i++) {
        n += run->processes[i].busy;
    }
    return n;
}

static void ask_processes(struct run *run, uint64_t now)
{
    for (unsigned i = 0; i < run->n_processes; i++) {
        struct process *p = &run->processes[i];
        if (!p->busy && now >= p->next_ns) {
            run->options->workload->next(run->state, p);
        }
    }
}

static void end_work(struct run *run)
{
    struct error err = {0};
    int rv = nemesis_stop(run->nemesis, &err);
    if (rv == WEIR_ETIMEOUT) {
        run_found(run, "not-settled", err.text);
    } else if (rv == WEIR_EUNAVAILABLE) {
        run->missed_fault = err;
    } else if (rv != 0) {
        conclude(run, RUN_UNCHECKED, "the nemesis: %s", err.text);
    }
    run->nemesis = NULL;
    for (unsigned i = 0; i < n_started(run); i++) {
        run->health[i].well = false;
    }
    enter(run, PHASE_HEAL);
}

static uint32_t patience(const struct run *run, uint32_t seconds)
{
    return run->options->patience_s != 0 ? run->options->patience_s : seconds;
}

static void await_hosts(struct run *run, uint64_t now)
{
    if (!all_healthy(run, now)) {
        (void)too_long(run, now, READY_S, "not-started",
                       run->phase == PHASE_READY ? "the cluster does not serve"
                                                 : "the relays do not serve");
    } else if (run->phase == PHASE_READY) {
        begin_relays(run);
    } else {
        begin_workload(run);
    }
}

/* The clients work until the last fault or move has ended. */
static bool faults_are_over(const struct run *run, uint64_t elapsed_s)
{
    if (elapsed_s < run->options->seconds) {
        return false;
    }
    return nemesis_done(run->nemesis) || elapsed_s >= run->options->seconds + DRAIN_S;
}

static bool lacks_broadcast(const struct run *run)
{
    return run->options->workload->media && !run->has_read_broadcast;
}

static bool needs_overtime(const struct run *run)
{
    return lacks_broadcast(run) ||
           (run->division != NULL && division_forwarded(run->division) == 0);
}

static void work(struct run *run, uint64_t now)
{
    uint64_t elapsed_s = (now - run->since_ns) / SECOND_NS;
    if (run_interrupted() || run->result->outcome != RUN_VALID) {
        enter(run, PHASE_DRAIN);
        return;
    }
    if (run->phase == PHASE_WORK && faults_are_over(run, elapsed_s)) {
        enter(run, PHASE_OVERTIME);
        return;
    }
    if (run->phase == PHASE_OVERTIME && (!needs_overtime(run) || elapsed_s >= OVERTIME_S)) {
        if (lacks_broadcast(run)) {
            run_found(run, "no-broadcast", "no edge showed a broadcast, even after the faults");
        }
        enter(run, PHASE_DRAIN);
        return;
    }
    ask_processes(run, now);
    division_tick(run->division, now);
}

static void step(struct run *run, uint64_t now)
{
    switch (run->phase) {
    case PHASE_READY:
    case PHASE_RELAYS:
        await_hosts(run, now);
        return;
    case PHASE_START:
        if (run->started) {
            begin_work(run);
        } else {
            (void)too_long(run, now, READY_S, "not-started", "the workload is not ready");
        }
        return;
    case PHASE_WORK:
    case PHASE_OVERTIME:
        work(run, now);
        return;
    case PHASE_DRAIN:
        if (n_busy(run) == 0 && (run_interrupted() || nemesis_done(run->nemesis))) {
            end_work(run);
        } else {
            (void)too_long(run, now, DRAIN_S, "stuck", "operations have not ended");
        }
        return;
    case PHASE_HEAL:
        if (all_healthy(run, now)) {
            enter(run, PHASE_FINAL);
            run->options->workload->final(run->state);
        } else if (too_long(run, now, patience(run, READY_S), "unavailable",
                            "a node did not recover after the faults")) {
            (void)fprintf(stderr, "unhealthy: %s\n", find_unhealthy(run));
        }
        return;
    case PHASE_FINAL:
        if (run->final_done) {
            enter(run, PHASE_STOP);
            run->options->workload->stop(run->state);
        } else {
            (void)too_long(run, now, patience(run, FINAL_S), "unavailable",
                           "the last reads have not ended");
        }
        return;
    case PHASE_STOP:
        run->over = run->stopped || now - run->since_ns > (uint64_t)DRAIN_S * SECOND_NS;
        return;
    case PHASE_OVER:
        return;
    }
}

static void on_tick(struct env_timer *timer)
{
    struct run *run = timer->data;
    step(run, env_now_ns(run->env));
    if (!run->over) {
        env_timer_start(timer, TICK_US, on_tick);
    }
}

/* --- Before and after --- */

static void record_life(const struct host *host, int signal)
{
    char value[64];
    const char *how = signal == SIGKILL ? ", :how :killed" : ", :how :stopped";
    (void)snprintf(value, sizeof(value), "{:node \"%s\"%s}", host->name, signal != 0 ? how : "");
    history_put(host->observer, HISTORY_INFO, HISTORY_NEMESIS, signal != 0 ? "exit" : "boot", value,
                NULL);
}

/* Video in memory may be lost with its nodes (check/losses.c). */
static void record_lives(struct run *run)
{
    const struct run_options *o = run->options;
    char value[48];
    (void)snprintf(value, sizeof(value), "{:nodes %u%s}", run->hosts.founders,
                   nemesis_upgrades(o->nemesis) && o->other != NULL ? ", :upgrade true" : "");
    history_put(run->history, HISTORY_INFO, HISTORY_NEMESIS, "cluster", value, NULL);
    for (unsigned i = 0; i < run->hosts.n; i++) {
        run->hosts.at[i].observe = record_life;
        run->hosts.at[i].observer = run->history;
    }
}

static int raise_cluster(struct run *run, struct error *err)
{
    const struct run_options *o = run->options;
    char path[512];
    unsigned spare = nemesis_needs_spare(o->nemesis) ? 1 : 0;
    struct hosts_options hosts = {
        .work = o->dir,
        .program = nemesis_upgrades(o->nemesis) && o->other != NULL ? o->other : o->program,
        .tools = o->tools,
        .environment = o->environment,
        .environment_of_one = o->environment_of_one,
        .n = o->nodes + spare,
        .founders = o->nodes,
        .relays = o->relays,
        .disk_mib = DISK_MIB,
        .fake_clock = nemesis_needs_clock(o->nemesis),
        .slow_syncs = nemesis_delays_syncs(o->nemesis),
        .tls = !o->plain,
        .network = o->network,
        .disks = o->disks,
        .lose_names = nemesis_loses_names(o->nemesis),
        .loses_homes = nemesis_loses_homes(o->nemesis),
        .upgrades = nemesis_upgrades(o->nemesis) && o->other != NULL,
        .config = o->workload->config,
        .kafka = o->workload->kafka,
        .roles = o->workload->roles};
    int rv = hosts_open(&run->hosts, &hosts, err);
    for (unsigned i = 0; rv == 0 && i < o->nodes; i++) {
        rv = host_start(&run->hosts, &run->hosts.at[i], err);
    }
    (void)snprintf(path, sizeof(path), "%s/history.edn", o->dir);
    if (rv == 0) {
        run->history = history_open(path);
        rv = run->history == NULL ? error_set(err, WEIR_EIO, "%s: %s", path, strerror(errno)) : 0;
    }
    if (rv == 0 && o->workload->media) {
        record_lives(run);
    }
    run->world = (struct nemesis_world){.hosts = &run->hosts,
                                        .history = run->history,
                                        .program = o->program,
                                        .other_program = o->other,
                                        .media = o->workload->media,
                                        .channel_prefix = o->workload->channel_prefix,
                                        .n_channels = o->workload->n_channels,
                                        .random = o->seed};
    if (o->workload->channel_prefix == NULL) { /* a channel has homes before it exists */
        run->world.channel_prefix = "unused";
        run->world.n_channels = 1;
    }
    return rv;
}

static int open_loop(struct run *run, struct error *err)
{
    int rv = env_loop_new(&run->loop, err);
    if (rv != 0) {
        return rv;
    }
    run->env = env_loop_env(run->loop);
    run->tick.data = run;
    rv = http_client_new(run->env, &run->http, err);
    rv = rv == 0 ? env_timer_init(run->env, &run->tick) : rv;
    return rv;
}

static void close_loop(struct run *run)
{
    env_timer_close(&run->tick);
    division_free(run->division);
    if (run->http != NULL) {
        http_client_free(run->http);
    }
    if (run->loop != NULL) {
        env_loop_free(run->loop);
    }
}

/* A run must have tested what it is for. This comes last, so that it hides no finding. */
static void check_coverage(struct run *run)
{
    if (run->missed_fault.text[0] != '\0') {
        conclude(run, RUN_UNCHECKED, "the nemesis: %s", run->missed_fault.text);
    }
    if (run->division == NULL) {
        return;
    }
    run->result->moves = run->world.moves;
    run->result->forwarded = division_forwarded(run->division);
    if (run->result->moves == 0) {
        conclude(run, RUN_UNCHECKED, "no home has moved");
    } else if (run->result->forwarded == 0) {
        conclude(run, RUN_UNCHECKED, "no request was forwarded to a home");
    }
}

static void check_history(struct run *run)
{
    const struct run_options *o = run->options;
    char line[2048];
    (void)snprintf(line, sizeof(line),
                   "'%s' --checker %s --plot '%s/latency.svg' --title '%s, %s, seed %llu' "
                   "'%s/history.edn' > '%s/verdict.edn' 2>> '%s/commands'",
                   o->checker, o->workload->checker, o->dir, o->workload->name, o->nemesis,
                   (unsigned long long)o->seed, o->dir, o->dir, o->dir);
    int status = system(line);
    int verdict = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    if (verdict == 1) {
        conclude(run, RUN_INVALID, "the history is not valid (see verdict.edn)");
    } else if (verdict != 0) {
        conclude(run, RUN_UNCHECKED, "the checker could not decide (see verdict.edn, commands)");
    }
}

static void write_outcome(const struct run *run)
{
    static const char *const outcomes[] = {"valid", "invalid", "", "unchecked"};
    const struct run_options *o = run->options;
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/run.edn", o->dir);
    FILE *f = fopen(path, "we");
    if (f == NULL) {
        return;
    }
    (void)fprintf(
        f,
        "{:outcome :%s, :workload :%s, :nemesis \"%s\", :seed %llu, :seconds %.1f, :nodes %u,\n"
        " :relays %u, :operations %llu, :faults %u, :moves %u, :forwarded %llu,"
        " :reason \"%s\"}\n",
        outcomes[run->result->outcome], o->workload->name, o->nemesis, (unsigned long long)o->seed,
        run->result->seconds, o->nodes, o->relays, (unsigned long long)run->result->operations,
        run->result->faults, run->result->moves, (unsigned long long)run->result->forwarded,
        run->result->reason);
    (void)fclose(f);
}

static void make_processes(struct run *run)
{
    const struct run_options *o = run->options;
    unsigned further = o->nodes > NODES_PLANNED ? o->nodes - NODES_PLANNED : 0;
    unsigned n = o->processes != 0 ? o->processes : o->workload->processes + further;
    run->n_processes = n > PROCESSES_MAX ? PROCESSES_MAX : n;
    for (unsigned i = 0; i < run->n_processes; i++) {
        run->processes[i] = (struct process){.run = run, .slot = i, .number = i};
    }
}

void run_once(const struct run_options *options, struct run_result *ret_result)
{
    struct run *run = calloc(1, sizeof(*run));
    struct error err = {0};
    memset(ret_result, 0, sizeof(*ret_result));
    if (run == NULL) {
        abort();
    }
    run->options = options;
    run->result = ret_result;
    run->random = options->seed ^ 0x57454952u;
    failure_forget();
    make_processes(run);
    int rv = open_loop(run, &err);
    rv = rv == 0 ? raise_cluster(run, &err) : rv;
    if (rv != 0) {
        conclude(run, RUN_UNCHECKED, "%s", err.text);
    } else {
        uint64_t began_ns = env_now_ns(run->env);
        enter(run, PHASE_READY);
        env_timer_start(&run->tick, TICK_US, on_tick);
        env_loop_run_until(run->loop, &run->over);
        if (run->nemesis != NULL) {
            (void)nemesis_stop(run->nemesis, &err);
        }
        ret_result->seconds = (double)(env_now_ns(run->env) - began_ns) / 1e9;
        ret_result->faults = run->world.faults;
        audit_cluster(&(struct audit){.options = options,
                                      .hosts = &run->hosts,
                                      .backup = &run->backup,
                                      .result = ret_result});
        check_coverage(run);
    }
    close_loop(run);
    hosts_close(&run->hosts);
    if (run->history != NULL) {
        if (history_close(run->history) != 0) {
            conclude(run, RUN_UNCHECKED, "the history could not be written");
        }
        check_history(run);
    }
    write_outcome(run);
    free(run);
}
