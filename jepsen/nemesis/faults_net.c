/* Firewalls in the hosts' namespaces. Clients, at the bridge's end, still reach every node: only
 * connections between nodes are cut. */
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "jepsen/nemesis/faults.h"

#define ALL_PACKETS   ""
#define LARGE_PACKETS "-m length --length 1401:65535"

/* `b` does not receive those packets from `a`. `packets` is a match of iptables. */
static int drop(struct nemesis_world *w, const struct host *a, const struct host *b,
                const char *packets, struct error *err)
{
    if (host_runf(w->hosts, b, "iptables -w -A INPUT -s %s %s -j DROP", a->address, packets) != 0) {
        return error_set(err, WEIR_EIO, "iptables fails on %s (see commands)", b->name);
    }
    return 0;
}

static int drop_both_ways(struct nemesis_world *w, const struct host *a, const struct host *b,
                          const char *packets, struct error *err)
{
    int rv = drop(w, a, b, packets, err);
    return rv == 0 ? drop(w, b, a, packets, err) : rv;
}

int net_cut_one_way(struct nemesis_world *w, unsigned from, unsigned to, struct error *err)
{
    return drop(w, &w->hosts->at[from], &w->hosts->at[to], ALL_PACKETS, err);
}

int net_cut_hosts(struct nemesis_world *w, const struct host *a, const struct host *b,
                  struct error *err)
{
    return drop_both_ways(w, a, b, ALL_PACKETS, err);
}

int net_block_detours(struct nemesis_world *w, const struct host *host, struct error *err)
{
    char packets[64];
    int rv = 0;
    (void)snprintf(packets, sizeof(packets), "-p tcp --syn ! --dport %d", HOST_PORT_LOG);
    for (unsigned i = 0; rv == 0 && i < w->hosts->n; i++) {
        if (&w->hosts->at[i] != host) {
            rv = drop(w, host, &w->hosts->at[i], packets, err);
        }
    }
    return rv;
}

static int cut(struct nemesis_world *w, unsigned a, unsigned b, struct error *err)
{
    return net_cut_hosts(w, &w->hosts->at[a], &w->hosts->at[b], err);
}

/* Cuts the hit nodes off from the others; `except` (an index) stays connected to both. */
static int cut_hit(struct nemesis_world *w, unsigned except, struct error *err)
{
    int rv = 0;
    for (unsigned a = 0; a < w->hosts->n; a++) {
        for (unsigned b = 0; rv == 0 && b < a; b++) {
            if (a != except && b != except && w->hit[a] != w->hit[b]) {
                rv = cut(w, a, b, err);
            }
        }
    }
    return rv;
}

int net_cut_hit(struct nemesis_world *w, struct error *err)
{
    return cut_hit(w, HOSTS_MAX, err);
}

int net_isolate(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose(w, 1, what);
    return net_cut_hit(w, err);
}

int net_halves(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose(w, nemesis_members(w) / 2, what);
    return net_cut_hit(w, err);
}

int net_bridge(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    unsigned bridge = 0;
    nemesis_choose(w, nemesis_members(w) / 2, what);
    while (w->hit[bridge] || !w->hosts->at[bridge].member) {
        bridge++;
    }
    size_t n = strlen(what);
    (void)snprintf(what + n - 1, NEMESIS_WHAT_MAX - n, " :bridge \"%s\"]",
                   w->hosts->at[bridge].name);
    return cut_hit(w, bridge, err);
}

/* Members in a ring of random order; each reaches its nearest neighbours on both sides, just enough
 * for a majority with itself. */
int net_ring(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    unsigned ring[HOSTS_MAX] = {0}, n = 0, reach = (nemesis_members(w) / 2 + 1) / 2;
    int rv = 0;
    for (unsigned i = 0; i < w->hosts->n; i++) {
        if (w->hosts->at[i].member) {
            unsigned k = (unsigned)nemesis_random(w, ++n);
            ring[n - 1] = ring[k];
            ring[k] = i;
        }
    }
    for (unsigned a = 0; a < n; a++) {
        for (unsigned b = 0; rv == 0 && b < a; b++) {
            unsigned apart = a - b < n - (a - b) ? a - b : n - (a - b);
            if (apart > reach || (n == 3 && a == 2 && b == 0)) {
                rv = cut(w, ring[a], ring[b], err);
            }
        }
    }
    size_t at = str_print(what, NEMESIS_WHAT_MAX, "[");
    for (unsigned i = 0; i < n; i++) {
        at += str_print(what + at, NEMESIS_WHAT_MAX - at, "%s\"%s\"%s", i > 0 ? " " : "",
                        w->hosts->at[ring[i]].name, i + 1 == n ? "]" : "");
    }
    return rv;
}

int net_one_way(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    bool deaf = nemesis_random(w, 2) == 0;
    unsigned one = 0;
    int rv = 0;
    nemesis_choose(w, 1, what);
    while (!w->hit[one]) {
        one++;
    }
    for (unsigned i = 0; rv == 0 && i < w->hosts->n; i++) {
        if (i != one) {
            rv = deaf ? net_cut_one_way(w, i, one, err) : net_cut_one_way(w, one, i, err);
        }
    }
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\" %s]", w->hosts->at[one].name,
                   deaf ? ":hears-nobody" : ":not-heard");
    return rv;
}

static const struct host *first_hit(const struct nemesis_world *w)
{
    unsigned i = 0;
    while (!w->hit[i]) {
        i++;
    }
    return &w->hosts->at[i];
}

struct link {
    const struct host *from, *to;
};

/* Two members, in random order. */
static struct link choose_link(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX])
{
    nemesis_choose(w, 2, what);
    const struct host *first = first_hit(w), *last = first;
    for (unsigned i = 0; i < w->hosts->n; i++) {
        last = w->hit[i] ? &w->hosts->at[i] : last;
    }
    return nemesis_random(w, 2) == 0 ? (struct link){first, last} : (struct link){last, first};
}

int net_link_cut(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct link link = choose_link(w, what);
    return net_cut_hosts(w, link.from, link.to, err);
}

int net_link_one_way(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct link link = choose_link(w, what);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\" :to \"%s\"]", link.from->name, link.to->name);
    return drop(w, link.from, link.to, ALL_PACKETS, err);
}

int net_link_port(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    struct link link = choose_link(w, what);
    /* The broker port is used if one end has the log, and the peer port if both have it. */
    const int ports[] = {w->hosts->tls ? HOST_PORT_INTERNAL : HOST_PORT_HTTP, HOST_PORT_LOG,
                         HOST_PORT_PEER};
    unsigned n_used = 1u + host_has_log(w->hosts, link.from) + host_has_log(w->hosts, link.to);
    int port = ports[nemesis_random(w, n_used)];
    char packets[32];
    (void)snprintf(packets, sizeof(packets), "-p tcp --dport %d", port);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "[\"%s\" \"%s\" :port %d]", link.from->name,
                   link.to->name, port);
    return drop_both_ways(w, link.from, link.to, packets, err);
}

int net_large_packets(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = 0;
    nemesis_choose(w, 1, what);
    for (unsigned i = 0; rv == 0 && i < w->hosts->n; i++) {
        if (!w->hit[i]) {
            rv = drop_both_ways(w, first_hit(w), &w->hosts->at[i], LARGE_PACKETS, err);
        }
    }
    return rv;
}

/* Adds a rule on every host for packets from other hosts. */
static int rule_everywhere(struct nemesis_world *w, const char *rule, struct error *err)
{
    for (unsigned i = 0; i < w->hosts->n; i++) {
        for (unsigned k = 0; k < w->hosts->n; k++) {
            const struct host *host = &w->hosts->at[i];
            if (i != k && host_runf(w->hosts, host, "iptables -w -A INPUT -s %s %s",
                                    w->hosts->at[k].address, rule) != 0) {
                return error_set(err, WEIR_EIO, "iptables fails on %s (see commands)", host->name);
            }
        }
    }
    return 0;
}

int net_loss(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    char rule[128];
    unsigned percent = 5 + (unsigned)nemesis_random(w, 29);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "{:percent %u}", percent);
    (void)snprintf(rule, sizeof(rule), "-m statistic --mode random --probability 0.%02u -j DROP",
                   percent);
    return rule_everywhere(w, rule, err);
}

int net_delay(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    unsigned ms = 5 + (unsigned)nemesis_random(w, 196);
    (void)snprintf(what, NEMESIS_WHAT_MAX, "{:ms %u}", ms);
    for (unsigned i = 0; i < w->hosts->n; i++) {
        int rv = host_delay_start(w->hosts, &w->hosts->at[i], ms, ms, err);
        if (rv != 0) {
            return rv;
        }
    }
    return rule_everywhere(w, "-j NFQUEUE --queue-num 0 --queue-bypass", err);
}

/* True when the rules matched packets: nodes exchange messages all the time, unless another fault
 * silences them. */
static bool took_effect(struct nemesis_world *w)
{
    for (unsigned i = 0; hosts_at(w->hosts, i) != NULL; i++) {
        static const char *const argv[] = {
            "sh", "-c", "iptables -w -nvxL INPUT | awk 'NR > 2 { n += $1 } END { exit n == 0 }'",
            NULL};
        if (host_run(w->hosts, hosts_at(w->hosts, i), argv) == 0) {
            return true;
        }
    }
    return false;
}

int net_heal(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = 0;
    (void)what;
    if (w->alone && !took_effect(w)) {
        nemesis_missed(w, "the firewall rules matched no packets (see commands)");
    }
    for (unsigned i = 0; hosts_at(w->hosts, i) != NULL; i++) {
        if (!host_delay_runs(hosts_at(w->hosts, i))) {
            nemesis_missed(w, "the program that delays packets ended on %s (see commands)",
                           hosts_at(w->hosts, i)->name);
        }
        if (host_runf(w->hosts, hosts_at(w->hosts, i), "iptables -w -F INPUT") != 0) {
            rv = error_set(err, WEIR_EIO, "iptables fails on %s (see commands)",
                           hosts_at(w->hosts, i)->name);
        }
        host_delay_stop(hosts_at(w->hosts, i));
    }
    return rv;
}
