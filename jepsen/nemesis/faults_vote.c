/* Voters that die after an election, before the winner reaches them again.
 *
 * A leader (or another node, with less effect) is cut off, and the others elect a new one. The
 * winner receives its votes half a second late. In that time it is cut off from the voters, they
 * are killed and restarted, and the old leader is reconnected to them. They elect again, in a term
 * in which they have voted already. A node that forgot its vote makes the old leader a second
 * leader of that term.
 *
 * When a leader is silent, the first in rank (the lowest number) campaigns at once, and repeatedly
 * for about 0.3 s (consensus/failover.c). So it is the one whose votes are late, and they arrive
 * after that time, or every campaign would end the one before. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "jepsen/nemesis/faults.h"

#define ELECTION_MS  500 /* raft.election_ms by default */
#define LATE_MIN_MS  430
#define LATE_MORE_MS 100
#define SPREAD       10 /* a tenth of it, to leave time for the kill */

struct roles {
    unsigned old, late; /* indexes */
};

static bool has_log(const struct nemesis_world *w, unsigned i)
{
    return w->hosts->at[i].member && host_has_log(w->hosts, &w->hosts->at[i]);
}

static bool votes(const struct nemesis_world *w, const struct roles *r, unsigned i)
{
    return i != r->old && i != r->late && has_log(w, i);
}

static struct roles draw_roles(struct nemesis_world *w)
{
    struct roles r = {0};
    while (!w->hosts->at[r.late].member) {
        r.late++;
    }
    do {
        r.old = (unsigned)nemesis_random(w, w->hosts->n);
    } while (r.old == r.late || !has_log(w, r.old));
    return r;
}

/* Cuts off the old leader; the future winner last, so that no other log is longer. */
static int cut_off(struct nemesis_world *w, const struct roles *r, struct error *err)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < w->hosts->n; i++) {
        rv = i != r->old && i != r->late ? net_cut_one_way(w, r->old, i, err) : 0;
    }
    rv = rv == 0 ? net_cut_one_way(w, r->old, r->late, err) : rv;
    for (unsigned i = 0; rv == 0 && i < w->hosts->n; i++) {
        rv = i != r->old ? net_cut_one_way(w, i, r->old, err) : 0;
    }
    return rv;
}

static int delay_votes(struct nemesis_world *w, const struct roles *r, struct error *err)
{
    const struct host *host = &w->hosts->at[r->late];
    for (unsigned i = 0; i < w->hosts->n; i++) {
        if (votes(w, r, i) &&
            host_runf(w->hosts, host,
                      "iptables -w -A INPUT -s %s -j NFQUEUE --queue-num 0 --queue-bypass",
                      w->hosts->at[i].address) != 0) {
            return error_set(err, WEIR_EIO, "iptables fails on %s (see commands)", host->name);
        }
    }
    return 0;
}

/* Cuts the voters off from the winner, then kills them. */
static int kill_voters(struct nemesis_world *w, const struct roles *r, struct error *err)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < w->hosts->n; i++) {
        rv = votes(w, r, i) ? net_cut_one_way(w, r->late, i, err) : 0;
    }
    for (unsigned i = 0; i < w->hosts->n; i++) {
        if (votes(w, r, i)) {
            host_signal(&w->hosts->at[i], SIGKILL);
        }
    }
    return rv == 0 ? nemesis_start_all(w, err) : rv;
}

/* Reconnects the old leader and the voters. */
static int join(struct nemesis_world *w, const struct roles *r, struct error *err)
{
    const struct host *old = &w->hosts->at[r->old];
    for (unsigned i = 0; i < w->hosts->n; i++) {
        const struct host *host = &w->hosts->at[i];
        if (votes(w, r, i) &&
            (host_runf(w->hosts, host, "iptables -w -D INPUT -s %s -j DROP", old->address) != 0 ||
             host_runf(w->hosts, old, "iptables -w -D INPUT -s %s -j DROP", host->address) != 0)) {
            return error_set(err, WEIR_EIO, "iptables fails on %s (see commands)", host->name);
        }
    }
    return 0;
}

int vote_forget(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct roles r = draw_roles(w);
    unsigned ms = LATE_MIN_MS + (unsigned)nemesis_random(w, LATE_MORE_MS);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "{:old \"%s\" :late \"%s\" :ms %u}",
                   w->hosts->at[r.old].name, w->hosts->at[r.late].name, ms);
    int rv = host_delay_start(w->hosts, &w->hosts->at[r.late], ms, ms / SPREAD, err);
    rv = rv == 0 ? cut_off(w, &r, err) : rv;
    rv = rv == 0 ? delay_votes(w, &r, err) : rv;
    if (rv == 0) {
        /* The pre-vote takes `ms`; then the votes leave and take as long. */
        hosts_pause_ms(ELECTION_MS + ms + ms / 4 + (unsigned)nemesis_random(w, ms / 3));
        rv = kill_voters(w, &r, err);
    }
    return rv == 0 ? join(w, &r, err) : rv;
}

int vote_end(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = net_heal(w, what, err);
    return rv == 0 ? nemesis_start_all(w, err) : rv;
}
