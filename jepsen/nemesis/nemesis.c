#include "jepsen/nemesis/nemesis.h"

#include <assert.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/strbuf.h"
#include "jepsen/hosts/failure.h"

#define EXTRA_ROUNDS 10
#define SETTLE_S     60
#define ACTIVE_MAX   2
#define CHOSEN_MAX   96
#define MIX          "mix"
#define SLICE_NS     50000000 /* interval of checks for the end */

struct nemesis {
    struct nemesis_world *w;
    struct nemesis_options options;
    const struct fault *chosen[CHOSEN_MAX];
    unsigned n_chosen;
    const struct fault *movers[CHOSEN_MAX]; /* with FAULT_HOMES; they are not in `chosen` */
    unsigned n_movers;
    const struct fault *active[ACTIVE_MAX];
    bool hit[ACTIVE_MAX][HOSTS_MAX];
    char missed[ACTIVE_MAX][sizeof(((struct nemesis_world *)0)->missed)];
    /* By kind of fault: */
    bool tried[CHOSEN_MAX], took_effect[CHOSEN_MAX];
    char why_not[CHOSEN_MAX][sizeof(((struct nemesis_world *)0)->missed)];
    unsigned n_active;
    pthread_t thread;
    atomic_bool stopping, done;
    int status;
    struct error error;
    uint64_t end_ns;
};

uint64_t nemesis_random(struct nemesis_world *w, uint64_t below)
{
    assert(below > 0);
    uint64_t x = w->random += 0x9e3779b97f4a7c15u;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
    x = (x ^ x >> 27) * 0x94d049bb133111ebu;
    return (x ^ x >> 31) % below;
}

void nemesis_missed(struct nemesis_world *w, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)str_vshorten(w->missed, sizeof(w->missed), format, args);
    va_end(args);
}

/* --- Targets --- */

unsigned nemesis_members(const struct nemesis_world *w)
{
    unsigned n = 0;
    for (unsigned i = 0; i < w->hosts->n; i++) {
        n += w->hosts->at[i].member;
    }
    return n;
}

unsigned nemesis_minority(const struct nemesis_world *w)
{
    return (nemesis_members(w) - 1) / 2;
}

static void choose(struct nemesis_world *w, unsigned n, bool with_log, char what[NEMESIS_WHAT_MAX])
{
    unsigned left = nemesis_members(w) - (with_log ? w->hosts->founders - w->hosts->n_log : 0);
    size_t at = 1;
    n = n > left ? left : n;
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[");
    for (unsigned i = 0; i < w->hosts->n; i++) {
        const struct host *host = &w->hosts->at[i];
        bool fits = host->member && (!with_log || host_has_log(w->hosts, host));
        w->hit[i] = fits && nemesis_random(w, left) < n;
        left -= fits;
        if (w->hit[i]) {
            n--;
            at += str_print(what + at, NEMESIS_WHAT_MAX - at, "%s\"%s\"", at > 1 ? " " : "",
                            host->name);
        }
    }
    (void)snprintf(what + at, NEMESIS_WHAT_MAX - at, "]");
}

void nemesis_choose(struct nemesis_world *w, unsigned n, char what[NEMESIS_WHAT_MAX])
{
    choose(w, n, false, what);
}

void nemesis_choose_with_log(struct nemesis_world *w, unsigned n, char what[NEMESIS_WHAT_MAX])
{
    choose(w, n, w->hosts->divided, what);
}

int nemesis_start_all(struct nemesis_world *w, struct error *err)
{
    for (unsigned i = 0; i < w->hosts->n; i++) {
        struct host *host = &w->hosts->at[i];
        (void)host_runs(host);
        int rv = host->member ? host_start(w->hosts, host, err) : 0;
        if (rv != 0) {
            return rv;
        }
    }
    return 0;
}

static uint64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void pause_ns(uint64_t ns)
{
    struct timespec t = {.tv_sec = (time_t)(ns / 1000000000u), .tv_nsec = (long)(ns % 1000000000u)};
    (void)nanosleep(&t, NULL);
}

int nemesis_settle(struct nemesis_world *w, struct error *err)
{
    uint64_t end_ns = now_ns() + SETTLE_S * UINT64_C(1000000000);
    do {
        if (hosts_runf(w->hosts, "timeout %d %s cluster balance --wait --config %s/client.conf",
                       SETTLE_S, w->program, w->hosts->work) == 0) {
            return 0;
        }
        (void)hosts_runf(w->hosts, "%s cluster status --config %s/client.conf", w->program,
                         w->hosts->work);
        pause_ns(500000000u);
    } while (now_ns() < end_ns);
    failure_save(w->hosts->work);
    return error_set(err, WEIR_ETIMEOUT, "the cluster is not in step after %d s", SETTLE_S);
}

/* --- Names --- */

static bool is_chosen(const char *names, const struct fault *f)
{
    size_t n = strlen(f->name);
    if (strcmp(names, MIX) == 0) {
        return !f->by_name_only;
    }
    for (const char *at = strstr(names, f->name); at != NULL; at = strstr(at + 1, f->name)) {
        if ((at == names || at[-1] == ',') && (at[n] == '\0' || at[n] == ',')) {
            return true;
        }
    }
    return false;
}

#define CHOSEN_HAS(names, field)                                                                   \
    for (unsigned i = 0; i < nemesis_n_faults; i++) {                                              \
        if (nemesis_faults[i].field && is_chosen(names, &nemesis_faults[i])) {                     \
            return true;                                                                           \
        }                                                                                          \
    }                                                                                              \
    return false

bool nemesis_needs_spare(const char *names)
{
    CHOSEN_HAS(names, needs_spare);
}

bool nemesis_needs_clock(const char *names)
{
    CHOSEN_HAS(names, needs_clock);
}

bool nemesis_delays_syncs(const char *names)
{
    CHOSEN_HAS(names, delays_syncs);
}

bool nemesis_loses_names(const char *names)
{
    if (strcmp(names, MIX) == 0) {
        return false;
    }
    CHOSEN_HAS(names, loses_names);
}

bool nemesis_loses_homes(const char *names)
{
    bool names_drain = false;
    for (const struct fault *f = nemesis_faults; f < nemesis_faults + nemesis_n_faults; f++) {
        if ((f->kinds & FAULT_HOMES) != 0 && is_chosen(names, f)) {
            if (f->kinds != FAULT_HOMES) {
                return true;
            }
            names_drain = true;
        }
    }
    return !names_drain;
}

bool nemesis_upgrades(const char *names)
{
    CHOSEN_HAS(names, needs_other);
}

const char *nemesis_lacks(const struct fault *f, unsigned nodes, bool other, bool network,
                          bool disks)
{
    bool divided = nodes == HOSTS_DIVIDED;
    if (f->needs_other && !other) {
        return "another build of weir (--other)";
    }
    if (f->needs_other && divided) {
        return "a cluster that is not divided";
    }
    if ((f->kinds & FAULT_HOMES) != 0 && !divided) {
        return "a divided cluster (--nodes 7)";
    }
    if (f->members_min > (divided ? HOSTS_DIVIDED_LOG : nodes)) {
        return "more nodes with the log";
    }
    if ((f->kinds & FAULT_NETWORK) != 0 && !network) {
        return "hosts with separate networks";
    }
    return f->needs_disk && !disks ? "hosts with separate disks" : NULL;
}

static unsigned count_names(const char *names)
{
    unsigned n = 1;
    for (const char *c = names; *c != '\0'; c++) {
        n += *c == ',';
    }
    return n;
}

static int choose_faults(struct nemesis *n, struct error *err)
{
    const char *names = n->options.names;
    if (strcmp(names, "none") == 0) {
        return 0;
    }
    for (unsigned i = 0; i < nemesis_n_faults && n->n_chosen < CHOSEN_MAX; i++) {
        const struct fault *f = &nemesis_faults[i];
        if (!is_chosen(names, f)) {
            continue;
        }
        const char *lacks = nemesis_lacks(f, n->w->hosts->founders, n->w->other_program != NULL,
                                          n->w->hosts->network, n->w->hosts->disks);
        lacks = f->needs_media && !n->w->media ? "a workload that broadcasts" : lacks;
        lacks = f->relays_min > n->w->hosts->n_relays ? "more relays (--relays)" : lacks;
        if (lacks != NULL && strcmp(names, MIX) == 0) {
            continue;
        }
        if (lacks != NULL) {
            return error_set(err, WEIR_EINVAL, "%s needs %s", f->name, lacks);
        }
        if ((f->kinds & FAULT_HOMES) != 0) {
            n->movers[n->n_movers++] = f;
        } else {
            n->chosen[n->n_chosen++] = f;
        }
    }
    if (strcmp(names, MIX) != 0 && n->n_chosen + n->n_movers != count_names(names)) {
        return error_set(err, WEIR_EINVAL, "no such nemesis: %s (./dev jepsen --list)", names);
    }
    return 0;
}

/* A divided cluster gets all moves that are possible, unless some were named. */
static void choose_movers(struct nemesis *n)
{
    const struct hosts *h = n->w->hosts;
    bool are_named = n->n_movers > 0;
    for (const struct fault *f = nemesis_faults; f < nemesis_faults + nemesis_n_faults; f++) {
        if (!are_named && h->divided && (f->kinds & FAULT_HOMES) != 0 && !f->by_name_only &&
            nemesis_lacks(f, h->founders, false, h->network, h->disks) == NULL) {
            n->movers[n->n_movers++] = f;
        }
    }
}

/* --- The schedule --- */

static void record(struct nemesis *n, const char *prefix, const struct fault *f, const char *what)
{
    char name[96];
    (void)snprintf(name, sizeof(name), "%s-%s", prefix, f->name);
    history_put(n->w->history, HISTORY_INFO, HISTORY_NEMESIS, name, what, NULL);
}

/* A drain silences no node, so it can't keep another fault from taking effect. */
static unsigned count_disturbing(const struct nemesis *n)
{
    unsigned count = 0;
    for (unsigned i = 0; i < n->n_active; i++) {
        count += n->active[i]->kinds != FAULT_HOMES;
    }
    return count;
}

static void begin_fault(struct nemesis *n, const struct fault *f)
{
    char what[NEMESIS_WHAT_MAX] = "nil";
    memset(n->w->hit, 0, sizeof(n->w->hit));
    n->w->missed[0] = '\0';
    n->w->alone = count_disturbing(n) == 0;
    n->tried[f - nemesis_faults] = true;
    record(n, "begin", f, "nil"); /* logged first: a rolling restart takes a while */
    failure_forget();
    struct error err = {0};
    n->w->beginning = n;
    int rv = f->begin(n->w, what, &err);
    n->w->beginning = NULL;
    if (rv != 0 && n->status == 0) {
        n->status = rv;
        n->error = err;
        failure_save(n->w->hosts->work);
    }
    record(n, "start", f, what);
    memcpy(n->hit[n->n_active], n->w->hit, sizeof(n->w->hit));
    memcpy(n->missed[n->n_active], n->w->missed, sizeof(n->w->missed));
    n->active[n->n_active++] = f;
}

/* Ends a fault: did it take effect? */
static void count_fault(struct nemesis *n, const struct fault *f)
{
    size_t kind = (size_t)(f - nemesis_faults);
    if (n->w->missed[0] == '\0') {
        n->w->faults++;
        n->took_effect[kind] = true;
        return;
    }
    memcpy(n->why_not[kind], n->w->missed, sizeof(n->w->missed));
    record(n, "missed", f, "nil");
}

/* Reports the first failure, but undoes all faults. */
static void end_faults(struct nemesis *n)
{
    bool settles = false;
    struct error why = {0};
    n->w->alone = count_disturbing(n) <= 1;
    /* The newest ends first, except for a change of members: a drain waits for all nodes. */
    bool oldest_first = n->n_active > 0 && (n->active[n->n_active - 1]->kinds & FAULT_MEMBERS) != 0;
    for (unsigned ended = 0; n->n_active > 0; ended++, n->n_active--) {
        unsigned i = oldest_first ? ended : n->n_active - 1;
        const struct fault *f = n->active[i];
        char what[NEMESIS_WHAT_MAX] = "nil";
        struct error err = {0};
        memcpy(n->w->hit, n->hit[i], sizeof(n->w->hit));
        memcpy(n->w->missed, n->missed[i], sizeof(n->w->missed));
        failure_forget();
        int rv = f->end(n->w, what, &err);
        record(n, "stop", f, what);
        if (n->status == 0 && rv == 0) {
            count_fault(n, f);
        }
        settles |= f->settles;
        if (rv != 0 && n->status == 0) {
            failure_save(n->w->hosts->work);
            n->status = error_set(&n->error, rv, "%s: %s", f->name, err.text);
        }
    }
    if (settles && n->status == 0) {
        n->status = nemesis_settle(n->w, &why);
        n->error = why;
    }
}

bool nemesis_end_others(struct nemesis_world *w)
{
    struct nemesis *n = w->beginning;
    bool hit[HOSTS_MAX];
    if (n == NULL || n->n_active == 0) {
        return false;
    }
    w->beginning = NULL;
    memcpy(hit, w->hit, sizeof(hit));
    end_faults(n);
    memcpy(w->hit, hit, sizeof(hit));
    w->missed[0] = '\0';
    return n->status == 0;
}

/* Sleeps. False: the schedule is over. */
static bool wait_for(struct nemesis *n, uint32_t mean_ms)
{
    uint64_t end = now_ns() + (mean_ms / 2 + nemesis_random(n->w, mean_ms + 1)) * UINT64_C(1000000);
    while (now_ns() < end) {
        if (atomic_load(&n->stopping) || now_ns() >= n->end_ns) {
            return false;
        }
        pause_ns(SLICE_NS);
    }
    return true;
}

static const struct fault *draw(struct nemesis *n)
{
    return n->chosen[nemesis_random(n->w, n->n_chosen)];
}

static bool mixes(const struct nemesis *n, const struct fault *f)
{
    uint32_t excluded = f->kinds | (f->rolls ? FAULT_NETWORK : 0u);
    for (unsigned i = 0; i < n->n_active; i++) {
        if ((n->active[i]->kinds & excluded) != 0) {
            return false;
        }
    }
    return true;
}

static void begin_round(struct nemesis *n)
{
    bool two = n->n_chosen > 1 && nemesis_random(n->w, 3) == 0;
    begin_fault(n, draw(n));
    const struct fault *second = draw(n);
    if (two && n->status == 0 && mixes(n, second)) {
        begin_fault(n, second);
    }
}

/* A fault that waits for all nodes can only accompany a drain. */
static bool can_accompany(const struct fault *other, const struct fault *mover)
{
    if (other == NULL || mover->kinds == FAULT_HOMES) {
        return true;
    }
    return (other->kinds & (mover->kinds | FAULT_DISK | FAULT_MEMBERS)) == 0 && !other->settles;
}

static void begin_round_with_move(struct nemesis *n)
{
    const struct fault *other = n->n_chosen > 0 ? draw(n) : NULL;
    unsigned first = (unsigned)nemesis_random(n->w, n->n_movers);
    const struct fault *mover = n->movers[first];
    for (unsigned i = 1; i < n->n_movers && !can_accompany(other, mover); i++) {
        mover = n->movers[(first + i) % n->n_movers];
    }
    begin_fault(n, mover);
    if (other != NULL && !can_accompany(other, mover)) {
        end_faults(n); /* the homes then move back during the other fault */
    }
    if (other != NULL && n->status == 0) {
        begin_fault(n, other);
    }
}

static bool has_round(struct nemesis *n, bool is_first)
{
    bool in_time = wait_for(n, n->options.quiet_ms);
    if (n->n_movers > 0) {
        return in_time || (is_first && !atomic_load(&n->stopping));
    }
    return in_time && n->n_chosen > 0;
}

/* A fault that the run still needs in order to count; NULL: none. */
static const struct fault *find_missing(const struct nemesis *n)
{
    for (unsigned i = 0; i < nemesis_n_faults; i++) {
        if (n->tried[i] && !n->took_effect[i]) {
            return &nemesis_faults[i];
        }
    }
    return n->n_chosen > 0 && n->w->faults == 0 ? n->chosen[0] : NULL;
}

/* The end of the time can cut a fault short, and on a busy machine it can precede the first. */
static void inject_missing(struct nemesis *n)
{
    n->end_ns = UINT64_MAX;
    for (unsigned round = 0; round < EXTRA_ROUNDS && n->status == 0; round++) {
        const struct fault *f = find_missing(n);
        if (f == NULL || !wait_for(n, n->options.quiet_ms)) {
            return;
        }
        begin_fault(n, f);
        if (n->status == 0) {
            (void)wait_for(n, n->options.fault_ms);
        }
        end_faults(n);
    }
}

static void *work(void *arg)
{
    struct nemesis *n = arg;
    struct error err = {0};
    for (unsigned round = 0; n->status == 0 && has_round(n, round == 0); round++) {
        if (n->n_movers > 0) {
            begin_round_with_move(n);
        } else {
            begin_round(n);
        }
        if (n->status == 0) {
            (void)wait_for(n, n->options.fault_ms);
        }
        end_faults(n);
    }
    inject_missing(n);
    if (nemesis_start_all(n->w, &err) != 0 && n->status == 0) {
        n->status = WEIR_EIO;
        n->error = err;
    }
    if (n->status == 0 && n->w->hosts->divided) { /* the final checks are about the last homes */
        n->status = nemesis_settle(n->w, &n->error);
    }
    atomic_store(&n->done, true);
    return NULL;
}

int nemesis_start(struct nemesis_world *world, const struct nemesis_options *options,
                  struct nemesis **ret_nemesis, struct error *err)
{
    struct nemesis *n = calloc(1, sizeof(*n));
    if (n == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the nemesis");
    }
    n->w = world;
    n->options = *options;
    n->end_ns = now_ns() + (uint64_t)options->seconds * 1000000000u;
    int rv = choose_faults(n, err);
    choose_movers(n);
    if (rv == 0 && pthread_create(&n->thread, NULL, work, n) != 0) {
        rv = error_set(err, WEIR_EIO, "can't start the nemesis's thread");
    }
    if (rv != 0) {
        free(n);
        return rv;
    }
    *ret_nemesis = n;
    return 0;
}

bool nemesis_done(const struct nemesis *n)
{
    return atomic_load(&n->done);
}

/* A fault that never took effect has not been tested. */
static int check_effects(const struct nemesis *n, struct error *err)
{
    for (unsigned i = 0; i < nemesis_n_faults; i++) {
        if (n->tried[i] && !n->took_effect[i]) {
            return error_set(err, WEIR_EUNAVAILABLE, "%s could not be injected: %s",
                             nemesis_faults[i].name, n->why_not[i]);
        }
    }
    return n->n_chosen == 0 || n->w->faults > 0
               ? 0
               : error_set(err, WEIR_EUNAVAILABLE, "no fault was injected: the run ended early");
}

int nemesis_stop(struct nemesis *n, struct error *err)
{
    atomic_store(&n->stopping, true);
    (void)pthread_join(n->thread, NULL);
    int rv = n->status;
    if (rv != 0) {
        (void)error_set(err, rv, "%s", n->error.text);
    } else {
        rv = check_effects(n, err);
    }
    free(n);
    return rv;
}
