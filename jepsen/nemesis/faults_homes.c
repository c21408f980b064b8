/* Moves of homes in a divided cluster. Each of these faults takes a node that serves one of the
 * workload's channels. It ends only after the controller has dropped that node as the channel's
 * home, so each one that counts is a completed move. */
#include <signal.h>
#include <stdio.h>
#include <time.h>

#include "jepsen/hosts/homes.h"
#include "jepsen/nemesis/faults.h"

#define PATIENCE_S 90
#define POLL_MS    300
#define LINE_SIZE  256
#define FORMER_MS  12000 /* a former home keeps its views for 10 s (nodes/maintenance/holding.c) */

#define PARTITIONS_MAX 32U /* a drain of more would take too long */

static struct host *target(const struct nemesis_world *w)
{
    unsigned i = 0;
    while (i < w->hosts->n && !w->hit[i]) {
        i++;
    }
    return i < w->hosts->n ? &w->hosts->at[i] : NULL;
}

/* Returns NULL if `set` is empty. */
static struct host *draw_host(struct nemesis_world *w, unsigned set)
{
    unsigned first = (unsigned)nemesis_random(w, w->hosts->n);
    for (unsigned k = 0; k < w->hosts->n; k++) {
        unsigned i = (first + k) % w->hosts->n;
        if ((set >> i & 1U) != 0) {
            w->hit[i] = true;
            return &w->hosts->at[i];
        }
    }
    return NULL;
}

/* Only a node without the log can be drained, because the three others must keep their replicas. */
static unsigned without_log(const struct nemesis_world *w)
{
    return (1U << w->hosts->founders) - (1U << w->hosts->n_log);
}

static int choose_home(struct nemesis_world *w, unsigned among, char what[NEMESIS_WHAT_MAX],
                       struct error *err)
{
    struct hosts_homes homes = {0};
    (void)snprintf(w->moved, sizeof(w->moved), "%s%u", w->channel_prefix,
                   (unsigned)nemesis_random(w, w->n_channels));
    for (time_t end = time(NULL) + PATIENCE_S; time(NULL) < end; hosts_pause_ms(POLL_MS)) {
        if (hosts_homes_of(w->hosts, w->program, w->moved, &homes) &&
            (homes.serving & among) != 0) {
            const struct host *host = draw_host(w, homes.serving & among);
            (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\" :channel \"%s\"]", host->name,
                           w->moved);
            return 0;
        }
    }
    return error_set(err, WEIR_ETIMEOUT, "%s has had no suitable home for %d s (see commands)",
                     w->moved, PATIENCE_S);
}

static int cut_from_controller(struct nemesis_world *w, struct error *err)
{
    const struct host *controller = hosts_controller(w->hosts, w->program);
    return controller != NULL ? net_cut_hosts(w, target(w), controller, err) : 0;
}

/* `renew` (may be NULL) keeps the fault in effect. */
static int await_move(struct nemesis_world *w,
                      int (*renew)(struct nemesis_world *w, struct error *err), struct error *err)
{
    const struct host *host = target(w);
    struct hosts_homes homes = {0};
    if (host == NULL) {
        return 0; /* the fault has not begun */
    }
    unsigned own = 1U << (host - w->hosts->at);
    for (time_t end = time(NULL) + PATIENCE_S; time(NULL) < end; hosts_pause_ms(POLL_MS)) {
        if (hosts_homes_of(w->hosts, w->program, w->moved, &homes) &&
            ((homes.serving | homes.leaving) & own) == 0) {
            w->moves++;
            return 0;
        }
        int rv = renew != NULL ? renew(w, err) : 0;
        if (rv != 0) {
            return rv;
        }
    }
    (void)hosts_runf(w->hosts, "%s cluster status --config %s/client.conf", w->program,
                     w->hosts->work);
    return error_set(err, WEIR_ETIMEOUT, "%s is still a home of %s after %d s (see commands)",
                     host->name, w->moved, PATIENCE_S);
}

/* --- Drains --- */

/* Another fault may just have ended, so the cluster may have no controller yet. */
static int change(struct nemesis_world *w, const char *verb, const char *rest, struct error *err)
{
    for (time_t end = time(NULL) + PATIENCE_S; time(NULL) < end; hosts_pause_ms(POLL_MS)) {
        if (hosts_runf(w->hosts, "%s cluster %s %s --config %s/client.conf", w->program, verb, rest,
                       w->hosts->work) == 0) {
            return 0;
        }
    }
    return error_set(err, WEIR_ETIMEOUT, "weir cluster %s %s failed (see commands)", verb, rest);
}

int homes_drain(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = choose_home(w, without_log(w), what, err);
    return rv == 0 ? change(w, "drain", target(w)->name, err) : rv;
}

static int undrain(struct nemesis_world *w, const struct host *host, struct error *err)
{
    char line[LINE_SIZE];
    if (host == NULL) {
        return 0;
    }
    host_describe(w->hosts, host, line, sizeof(line));
    return change(w, "add", line, err);
}

int homes_undrain(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)what;
    int rv = await_move(w, NULL, err);
    return rv == 0 ? undrain(w, target(w), err) : rv;
}

int homes_leave(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = undrain(w, w->drained, err);
    rv = rv == 0 ? homes_drain(w, what, err) : rv;
    w->drained = target(w);
    return rv;
}

int homes_stay_away(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)what;
    int rv = await_move(w, NULL, err);
    hosts_pause_ms(rv == 0 ? FORMER_MS : 0);
    return rv;
}

/* --- More partitions --- */

static int double_partitions(struct nemesis_world *w, struct error *err)
{
    char number[LINE_SIZE];
    for (time_t end = time(NULL) + PATIENCE_S; time(NULL) < end; hosts_pause_ms(POLL_MS)) {
        unsigned n = hosts_partitions(w->hosts, w->program);
        if (n > 0) {
            (void)snprintf(number, sizeof(number), "%u", 2 * n <= PARTITIONS_MAX ? 2 * n : n);
            return change(w, "partitions", number, err);
        }
    }
    return error_set(err, WEIR_ETIMEOUT, "no controller for %d s (see commands)", PATIENCE_S);
}

int homes_add_partitions(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    bool is_during_move = nemesis_random(w, 2) == 0;
    int rv = is_during_move ? 0 : double_partitions(w, err);
    rv = rv == 0 ? homes_drain(w, what, err) : rv;
    return rv == 0 && is_during_move ? double_partitions(w, err) : rv;
}

/* --- Lost homes --- */

static int signal_home(struct nemesis_world *w, int signal, char what[NEMESIS_WHAT_MAX],
                       struct error *err)
{
    int rv = choose_home(w, ~0U, what, err);
    node_signal_hit(w, signal);
    return rv;
}

int homes_kill(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    return signal_home(w, SIGKILL, what, err);
}

int homes_pause(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    return signal_home(w, SIGSTOP, what, err);
}

int homes_return(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)what;
    int rv = await_move(w, NULL, err);
    node_signal_hit(w, SIGCONT);
    return rv == 0 ? nemesis_start_all(w, err) : rv;
}

/* With a detour, the home would route around the cut, and never be replaced. */
static int choose_home_to_cut(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX],
                              struct error *err)
{
    int rv = choose_home(w, without_log(w), what, err);
    return rv == 0 ? net_block_detours(w, target(w), err) : rv;
}

int homes_cut_from_log(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = choose_home_to_cut(w, what, err);
    for (unsigned i = 0; rv == 0 && i < w->hosts->n_log; i++) {
        rv = net_cut_hosts(w, target(w), &w->hosts->at[i], err);
    }
    return rv;
}

int homes_cut_from_controller(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX],
                              struct error *err)
{
    int rv = choose_home_to_cut(w, what, err);
    return rv == 0 ? cut_from_controller(w, err) : rv;
}

/* Another node may have become the controller. */
int homes_reconnect(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct error why = {0};
    int rv = await_move(w, cut_from_controller, err);
    int healed = net_heal(w, what, rv == 0 ? err : &why);
    return rv != 0 ? rv : healed;
}
