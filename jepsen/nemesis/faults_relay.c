/* Faults of relays. Clients still reach every relay that runs.
 *
 * A fault with one target takes the relays in turn. After as many faults as there are relays, it
 * has therefore hit the root of every tree. */
#include <signal.h>
#include <stdio.h>

#include "jepsen/hosts/relays.h"
#include "jepsen/nemesis/faults.h"

#define LONG_MS  22000 /* longer than a lease, and than the checker's margin (check/probes.c) */
#define DRAIN_MS 4500  /* until a relay with few viewers has moved them all */

static struct host *choose(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX])
{
    struct host *relay = &w->hosts->relays[w->relay_turn++ % w->hosts->n_relays];
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\"]", relay->name);
    return relay;
}

static void signal_all(struct nemesis_world *w, int signal)
{
    for (unsigned i = 0; i < w->hosts->n_relays; i++) {
        host_signal(&w->hosts->relays[i], signal);
    }
}

int relay_kill_one(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)err;
    host_signal(choose(w, what), SIGKILL);
    return 0;
}

int relay_kill_all(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)err;
    (void)snprintf(what, NEMESIS_WHAT_MAX, ":all");
    signal_all(w, SIGKILL);
    return 0;
}

int relay_pause(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)err;
    host_signal(choose(w, what), SIGSTOP);
    return 0;
}

int relay_restore(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)snprintf(what, NEMESIS_WHAT_MAX, ":all");
    signal_all(w, SIGCONT);
    return relays_start(w->hosts, err);
}

/* --- Drains --- */

int relay_drain(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = relays_command(w->hosts, "drain", choose(w, what), err);
    if (rv == 0) {
        hosts_pause_ms(DRAIN_MS);
    }
    return rv;
}

int relay_undrain(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = 0;
    (void)snprintf(what, NEMESIS_WHAT_MAX, ":all");
    for (unsigned i = 0; rv == 0 && i < w->hosts->n_relays; i++) {
        rv = relays_command(w->hosts, "undrain", &w->hosts->relays[i], err);
    }
    return rv;
}

/* --- Partitions --- */

static int cut_from(struct nemesis_world *w, const struct host *relay, const struct host *others,
                    unsigned n, struct error *err)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < n; i++) {
        if (&others[i] != relay) {
            rv = net_cut_hosts(w, relay, &others[i], err);
        }
    }
    return rv;
}

int relay_isolate(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    const struct host *relay = choose(w, what);
    int rv = cut_from(w, relay, w->hosts->at, w->hosts->n, err);
    return rv == 0 ? cut_from(w, relay, w->hosts->relays, w->hosts->n_relays, err) : rv;
}

int relay_cut_from_relays(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    return cut_from(w, choose(w, what), w->hosts->relays, w->hosts->n_relays, err);
}

int relay_cut_from_nodes(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    return cut_from(w, choose(w, what), w->hosts->at, w->hosts->n, err);
}

int relay_cut_all(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = 0;
    (void)snprintf(what, NEMESIS_WHAT_MAX, ":all");
    for (unsigned i = 0; rv == 0 && i < w->hosts->n_relays; i++) {
        rv = cut_from(w, &w->hosts->relays[i], w->hosts->at, w->hosts->n, err);
    }
    return rv;
}

int relay_heal_late(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    hosts_pause_ms(LONG_MS);
    return net_heal(w, what, err);
}
