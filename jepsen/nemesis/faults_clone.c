/* A second process starts from a copy of a running node's data, with the same id, on other ports of
 * the same host. It has only the role `log`. The fault took effect if the cluster has refused it.
 * */
#include <signal.h>
#include <stdio.h>

#include "jepsen/nemesis/faults.h"

#define PORT_SHIFT 100
#define REFUSAL_S  60

static struct host clone_host;

static int configure(const struct hosts *h, const struct host *original)
{
    char script[1024];
    const char *at = original->address;
    (void)snprintf(script, sizeof(script),
                   "cd %s && { grep -v '^node.\\(data\\|roles\\) ' %s/node.conf; printf '%%s\\n' "
                   "\"node.data = $PWD/data\" 'node.roles = log' 'listen.peer = %s:%d' "
                   "'listen.broker = %s:%d' 'listen.http = %s:%d' 'listen.internal = %s:%d'; "
                   "} >node.conf && if grep -q ' kafka=' node.conf; then "
                   "echo 'listen.kafka = %s:%d' >>node.conf; fi",
                   clone_host.dir, original->dir, at, HOST_PORT_PEER - PORT_SHIFT, at,
                   HOST_PORT_LOG - PORT_SHIFT, at, HOST_PORT_HTTP - PORT_SHIFT, at,
                   HOST_PORT_HTTP - PORT_SHIFT + 1, at, HOST_PORT_KAFKA - PORT_SHIFT);
    return hosts_run(h, (const char *const[]){"sh", "-c", script, NULL});
}

int clone_start(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    const struct hosts *h = w->hosts;
    int rv = nemesis_settle(w, err); /* a clone would take the place of a node without links */
    if (rv != 0) {
        return rv;
    }
    unsigned i = 0;
    nemesis_choose_with_log(w, 1, what);
    while (!w->hit[i]) {
        i++;
    }
    clone_host = h->at[i];
    clone_host.pid = 0;
    clone_host.observe = NULL;
    (void)snprintf(clone_host.dir, sizeof(clone_host.dir), "%s/clone-%u", h->work, w->faults);
    (void)hosts_runf(h, "mkdir -p %s", clone_host.dir);
    /* Files of the running node may disappear during the copy. */
    (void)hosts_runf(h, "cp -a --sparse=always %s/data %s", h->at[i].disk, clone_host.dir);
    if (configure(h, &h->at[i]) != 0) {
        return error_set(err, WEIR_EIO, "no configuration for the clone (see commands)");
    }
    return host_start(w->hosts, &clone_host, err);
}

static bool has_withdrawn(const struct hosts *h)
{
    return hosts_runf(h, "grep -q node_duplicate %s/output", clone_host.dir) == 0;
}

int clone_stop(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    (void)what;
    (void)err;
    for (unsigned s = 0; s < REFUSAL_S && host_runs(&clone_host) && !has_withdrawn(w->hosts); s++) {
        hosts_pause_ms(1000);
    }
    if (!has_withdrawn(w->hosts)) {
        nemesis_missed(w, "the clone was not told that it is a duplicate (see its output)");
    }
    host_signal(&clone_host, SIGKILL);
    (void)hosts_runf(w->hosts, "rm -rf %s/data", clone_host.dir);
    return 0;
}
