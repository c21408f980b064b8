/* Membership. The spare host joins as a new node each time, because removed ids are never
 * reused. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "jepsen/nemesis/faults.h"

#define CHANGE_S 90
#define RETRY_MS 500

/* A removal whose answer was lost is refused when it is repeated. */
static bool was_removed(const struct hosts *h, const char *name)
{
    char text[64], path[256];
    (void)snprintf(text, sizeof(text), "node %s has been remove[d]",
                   name); /* not grep's own line */
    (void)snprintf(path, sizeof(path), "%s/commands", h->work);
    return hosts_run(h, (const char *const[]){"grep", "-q", text, path, NULL}) == 0;
}

/* The cluster may have no controller yet, and a node that has just started does not listen yet. */
static bool change(struct nemesis_world *w, const char *verb, const char *rest)
{
    for (time_t end = time(NULL) + CHANGE_S; time(NULL) < end; hosts_pause_ms(RETRY_MS)) {
        if (strcmp(verb, "remove") == 0 && was_removed(w->hosts, rest)) {
            return true;
        }
        if (hosts_runf(w->hosts, "timeout %d %s cluster %s %s --wait --config %s/client.conf",
                       CHANGE_S, w->program, verb, rest, w->hosts->work) == 0) {
            return true;
        }
    }
    return false;
}

static int cluster(struct nemesis_world *w, struct error *err, const char *verb, const char *rest)
{
    while (!change(w, verb, rest)) {
        if (!nemesis_end_others(w)) {
            return error_set(err, WEIR_ETIMEOUT, "weir cluster %s %s failed for %d s", verb, rest,
                             CHANGE_S);
        }
    }
    return 0;
}

static int add(struct nemesis_world *w, const struct host *host, struct error *err)
{
    char line[256];
    host_describe(w->hosts, host, line, sizeof(line));
    return cluster(w, err, "add", line);
}

static struct host *spare(struct nemesis_world *w)
{
    return &w->hosts->at[w->hosts->founders];
}

int member_come(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct host *host = spare(w);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\"]", host->name);
    int rv = host_configure(w->hosts, host, err);
    rv = rv == 0 ? host_start(w->hosts, host, err) : rv;
    rv = rv == 0 ? add(w, host, err) : rv;
    host->member = rv == 0;
    return rv;
}

int member_go(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct host *host = spare(w);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\"]", host->name);
    int rv = cluster(w, err, "drain", host->name);
    rv = rv == 0 ? cluster(w, err, "remove", host->name) : rv;
    if (rv != 0) {
        return rv;
    }
    host->member = false;
    host_signal(host, SIGTERM);
    (void)hosts_runf(w->hosts, "rm -rf %s/data", host->disk);
    (void)snprintf(host->name, sizeof(host->name), "n%u", ++host->number);
    return 0;
}

int member_drain(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    unsigned i = 0;
    nemesis_choose(w, 1, what);
    while (!w->hit[i]) {
        i++;
    }
    return cluster(w, err, "drain", w->hosts->at[i].name);
}

int member_stay(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    unsigned i = 0;
    (void)what;
    while (!w->hit[i]) {
        i++;
    }
    return add(w, &w->hosts->at[i], err);
}
