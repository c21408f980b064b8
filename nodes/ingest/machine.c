#include "nodes/ingest/machine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "base/system/resources.h"
#include "nodes/ingest/disk_trend.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/services/health/disk_forecast.h"

#define SAMPLE_US      5000000u
#define STAT_LINE_SIZE 256

struct machine {
    struct node *node;
    struct env_timer timer;
    struct resources resources;
    struct machine_times processors, quota; /* at the last sample */
    struct disk_trend disk;
    struct metric *load, *full_hours, *full_s;
};

bool machine_parse_stat(const char *text, uint64_t *ret_busy, uint64_t *ret_all)
{
    uint64_t user, nice, system, idle, wait, irq, softirq, steal;
    if (strncmp(text, "cpu", strlen("cpu")) != 0 ||
        sscanf(text,
               "%*s %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
               " %" SCNu64 " %" SCNu64,
               &user, &nice, &system, &idle, &wait, &irq, &softirq, &steal) != 8) {
        return false;
    }
    *ret_busy = user + nice + system + irq + softirq + steal;
    *ret_all = *ret_busy + idle + wait;
    return true;
}

/* The first line is the sum of all processors. It counts if no line of an allowed one follows. */
struct machine_times machine_read_stat(FILE *stat, const cpu_set_t *allowed)
{
    struct machine_times whole = {0}, own = {0}, t;
    char line[STAT_LINE_SIZE];
    while (fgets(line, sizeof(line), stat) != NULL && machine_parse_stat(line, &t.busy, &t.all)) {
        const char *number = line + strlen("cpu");
        if (number[0] == ' ') {
            whole = t;
        } else if (CPU_ISSET(strtoul(number, NULL, 10), allowed)) {
            own.busy += t.busy;
            own.all += t.all;
        }
    }
    return own.all > 0 ? own : whole;
}

static struct machine_times read_processors(void)
{
    struct machine_times times = {0};
    cpu_set_t allowed;
    FILE *stat = fopen("/proc/stat", "re");
    if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0) {
        CPU_ZERO(&allowed);
    }
    if (stat != NULL) {
        times = machine_read_stat(stat, &allowed);
        (void)fclose(stat);
    }
    return times;
}

static struct machine_times read_quota(const struct machine *m)
{
    struct machine_times times = {0};
    if (resources_used_us(&m->resources, &times.busy)) {
        times.all = env_now_ns(m->node->env) / 1000000 * m->resources.millicores;
    }
    return times;
}

/* Thousandths since *last, which becomes `now`. 0: unknown. */
static uint64_t advance(struct machine_times *last, struct machine_times now)
{
    struct machine_times before = *last;
    *last = now;
    if (before.all == 0 || now.all <= before.all || now.busy < before.busy) {
        return 0;
    }
    return MIN((now.busy - before.busy) * 1000 / (now.all - before.all), 1000);
}

/* Either can run out first: the processors, which others share, or the quota. */
static void sample_processors(struct machine *m)
{
    uint64_t of_processors = advance(&m->processors, read_processors());
    uint64_t of_quota = advance(&m->quota, read_quota(m));
    metric_set(m->load, (int64_t)MAX(of_processors, of_quota));
}

static void sample_disk(struct machine *m)
{
    const struct config *config = m->node->config;
    int64_t now_ms = (int64_t)(env_now_ns(m->node->env) / 1000000);
    struct disk_space disk;
    if (disk_space_get(&disk)) {
        disk_trend_add(&m->disk, now_ms, disk.free_bytes);
        metric_set(m->full_hours, disk_trend_full_hours(&m->disk, now_ms, disk.free_bytes,
                                                        config_media_free_bytes(config)));
    }
    const int64_t full_s = disk_trend_full_s(&m->disk, config_media_free_bytes(config));
    metric_set(m->full_s, full_s);
    disk_forecast_set(full_s, disk_trend_is_settled(&m->disk));
}

static void on_timer(struct env_timer *timer)
{
    struct machine *m = timer->data;
    env_timer_start(timer, SAMPLE_US, on_timer);
    sample_processors(m);
    sample_disk(m);
}

int machine_new(struct node *node, struct machine **ret_machine)
{
    struct machine *m = calloc(1, sizeof(*m));
    if (m == NULL || env_timer_init(node->env, &m->timer) != 0) {
        free(m);
        return WEIR_ENOMEM;
    }
    m->node = node;
    m->timer.data = m;
    resources_read(&m->resources);
    m->load = metric_gauge("weir_machine_load_permille", "",
                           "Share of processor time in use on this machine, in thousandths.");
    m->full_hours =
        metric_gauge("weir_disk_full_hours", "",
                     "Hours until the disk is too full for video; -1: its usage is not growing.");
    m->full_s = metric_gauge(
        "weir_disk_full_seconds", "",
        "Time until recording stops, at the last ten minutes' rate; -1: not within a week.");
    metric_set(metric_gauge("weir_start_time_ms", "", "When this node started, Unix time."),
               env_wall_ms(node->env));
    on_timer(&m->timer);
    *ret_machine = m;
    return 0;
}

void machine_free(struct machine *m)
{
    if (m != NULL) {
        env_timer_close(&m->timer);
        free(m);
    }
}
