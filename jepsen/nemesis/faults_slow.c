/* Slow disks. Nodes preload tests/power/slow_sync.c, which reads the delay from a file. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "jepsen/nemesis/faults.h"

#define FROZEN_MS    86400000u
#define BACKLOG_MS   5000u
#define WHOLE_DISK   ""
#define VIDEO_FOLDER " /data/store"

static int delay_syncs(struct nemesis_world *w, unsigned ms, const char *where,
                       char what[NEMESIS_WHAT_MAX], struct error *err)
{
    size_t end = strlen(what) - 1;
    (void)str_print(what + end, NEMESIS_WHAT_MAX - end, " :sync-ms %u]", ms);
    for (unsigned i = 0; i < w->hosts->n; i++) {
        const struct host *host = &w->hosts->at[i];
        char script[160];
        (void)snprintf(script, sizeof(script),
                       "cd \"$0\" && rm -f " HOST_SYNC_DELAYED
                       " && printf '%u%s' >next && mv next " HOST_SYNC_DELAY,
                       ms, where);
        const char *const argv[] = {"sh", "-c", script, host->dir, NULL};
        if (w->hit[i] && hosts_run(w->hosts, argv) != 0) {
            return error_set(err, WEIR_EIO, "%s: can't set the delay (see commands)", host->name);
        }
    }
    return 0;
}

int slow_one(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose_with_log(w, 1, what);
    return delay_syncs(w, 200 + (unsigned)nemesis_random(w, 1801), WHOLE_DISK, what, err);
}

int slow_all(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose(w, HOSTS_MAX, what);
    return delay_syncs(w, 50 + (unsigned)nemesis_random(w, 451), WHOLE_DISK, what, err);
}

int slow_freeze_all(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose(w, HOSTS_MAX, what);
    return delay_syncs(w, FROZEN_MS, WHOLE_DISK, what, err);
}

int slow_video(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose(w, HOSTS_MAX, what);
    return delay_syncs(w, 1000 + (unsigned)nemesis_random(w, 9001), VIDEO_FOLDER, what, err);
}

int slow_freeze_video(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    nemesis_choose(w, HOSTS_MAX, what);
    return delay_syncs(w, FROZEN_MS, VIDEO_FOLDER, what, err);
}

static int signal_behind_backlog(struct nemesis_world *w, int signal, char what[NEMESIS_WHAT_MAX],
                                 struct error *err)
{
    nemesis_choose(w, HOSTS_MAX, what);
    int rv = delay_syncs(w, BACKLOG_MS, VIDEO_FOLDER, what, err);
    if (rv != 0) {
        return rv;
    }
    hosts_pause_ms(BACKLOG_MS);
    node_signal_hit(w, signal);
    return 0;
}

int slow_then_kill(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    return signal_behind_backlog(w, SIGKILL, what, err);
}

int slow_then_stop(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    return signal_behind_backlog(w, SIGTERM, what, err);
}

static bool remove_file(const struct host *host, const char *name)
{
    char path[sizeof(host->dir) + sizeof("/" HOST_SYNC_DELAYED)];
    (void)snprintf(path, sizeof(path), "%s/%s", host->dir, name);
    return remove(path) == 0;
}

int slow_end(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    bool took_effect = false;
    (void)what;
    for (unsigned i = 0; i < w->hosts->n; i++) {
        const struct host *host = &w->hosts->at[i];
        if (!w->hit[i]) {
            continue;
        }
        if (!remove_file(host, HOST_SYNC_DELAY)) {
            return error_set(err, WEIR_EIO, "%s: can't remove " HOST_SYNC_DELAY, host->name);
        }
        took_effect |= remove_file(host, HOST_SYNC_DELAYED);
    }
    if (!took_effect) {
        nemesis_missed(w, "no sync was delayed");
    }
    return 0;
}

int slow_end_and_start(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)
{
    int rv = slow_end(w, what, err);
    return rv == 0 ? node_start(w, what, err) : rv;
}
