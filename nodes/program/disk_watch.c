#include "nodes/program/disk_watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/env_call.h"
#include "base/logging.h"
#include "base/system/call_keys.h"

#define PROBE_TICKS 2
/* The log measures its own syncs. Its probe matters only if the log's thread is blocked. */
#define PROBE_TICKS_WITH_LOG 10

/* A disk is slow if so many of the last seconds had such a delay. */
#define LONG_MS         500
#define LONG_SECONDS    5
#define LASTING_MS      150
#define LASTING_SECONDS 15

/* It may outlive the watch. */
struct sync_probe {
    struct env_call call;
    struct env *env;
    struct disk_watch *watch; /* NULL: it has stopped */
    uint64_t began_ns;
    char dir[CONFIG_PATH_MAX + 8];
};

/* On an io thread. The file has no name, so nothing is left after a crash. Only the time counts:
 * watch.c reports folders that can't be written. */
static int probe_run(struct env_call *call)
{
    struct sync_probe *p = call->data;
    int fd = open(p->dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)!write(fd, "", 1);
    } else {
        fd = open(p->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* not all file systems have it */
    }
    if (fd >= 0) {
        (void)fdatasync(fd);
        (void)close(fd);
    }
    return 0;
}

static int64_t age_ms(const struct sync_probe *p)
{
    return (int64_t)((env_now_ns(p->env) - p->began_ns) / 1000000);
}

static void on_probed(struct env_call *call, int status)
{
    struct sync_probe *p = call->data;
    (void)status;
    if (p->watch != NULL) {
        p->watch->probed_ms = age_ms(p);
        p->watch->idle_ticks = 0;
        p->watch->probe = NULL;
    }
    free(p);
}

static void start_probe(struct disk_watch *w, const struct node *node, enum condition_disk disk)
{
    struct sync_probe *p = malloc(sizeof(*p));
    if (p == NULL) {
        return;
    }
    *p = (struct sync_probe){
        .call.data = p, .env = node->env, .watch = w, .began_ns = env_now_ns(node->env)};
    (void)snprintf(p->dir, sizeof(p->dir), "%s%s", node->config->data_dir,
                   disk == CONDITION_MEDIA_DISK ? "/store" : "");
    w->probe = p;
    const enum call_thread thread =
        disk == CONDITION_MEDIA_DISK ? CALL_THREAD_MEDIA_PROBE : CALL_THREAD_DATA_PROBE;
    env_call_start(node->env, call_key_thread(thread), &p->call, probe_run, on_probed);
}

static int64_t probe_delay_ms(const struct disk_watch *w)
{
    if (w->probe != NULL) {
        return age_ms(w->probe);
    }
    return w->idle_ticks < PROBE_TICKS ? w->probed_ms : 0;
}

static void publish(const struct disk_watch *w, enum condition_disk disk, bool is_outlier)
{
    struct metric *slow_ms = condition_disk_slow_ms(disk);
    unsigned n_long = 0;
    unsigned n_lasting = 0;
    int64_t peak_ms = 0;
    for (unsigned i = 0; i < DISK_WATCH_SECONDS; i++) {
        n_long += w->samples_ms[i] >= LONG_MS;
        n_lasting += w->samples_ms[i] >= LASTING_MS;
        peak_ms = MAX(peak_ms, w->samples_ms[i]);
    }
    bool is_slow =
        n_long >= LONG_SECONDS || n_lasting >= LASTING_SECONDS || (is_outlier && n_lasting > 0);
    if (is_slow && metric_value(slow_ms) == 0) {
        log_warn("disk_slow", "disk=%s delay_ms=%lld", condition_disk_name(disk),
                 (long long)peak_ms);
    }
    metric_set(slow_ms, is_slow ? peak_ms : 0);
}

void disk_watch_tick(struct disk_watch *w, const struct node *node, enum condition_disk disk)
{
    const struct config *config = node->config;
    bool has_log = disk == CONDITION_DATA_DISK && (config->roles & CONFIG_ROLE_LOG) != 0;
    const struct log_disk log = has_log ? condition_log_disk(config) : (struct log_disk){0};
    int64_t probe_ms = probe_delay_ms(w);
    int64_t delay_ms = MAX(log.delay_ms, probe_ms);
    w->samples_ms[w->n_samples++ % DISK_WATCH_SECONDS] = delay_ms;
    metric_set(condition_disk_delay_ms(disk), delay_ms);
    publish(w, disk, log.is_slower_than_peers);
    if (w->probe == NULL && ++w->idle_ticks >= (has_log ? PROBE_TICKS_WITH_LOG : PROBE_TICKS)) {
        start_probe(w, node, disk);
    }
}

void disk_watch_stop(struct disk_watch *w)
{
    if (w->probe != NULL) {
        w->probe->watch = NULL;
        w->probe = NULL;
    }
}
