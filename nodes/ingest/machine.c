#include "nodes/ingest/machine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/metrics.h"
#include "nodes/common/disk_space.h"
#include "nodes/ingest/disk_trend.h"

#define SAMPLE_US 5000000u

struct machine {
    struct node *node;
    struct env_timer timer;
    uint64_t busy, all; /* at the last sample */
    struct disk_trend disk;
    struct metric *load, *full_hours;
};

bool machine_parse_stat(const char *text, uint64_t *ret_busy, uint64_t *ret_all)
{
    uint64_t user, nice, system, idle, wait, irq, softirq, steal;
    if (sscanf(text,
               "cpu %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
               " %" SCNu64 " %" SCNu64,
               &user, &nice, &system, &idle, &wait, &irq, &softirq, &steal) != 8) {
        return false;
    }
    *ret_busy = user + nice + system + irq + softirq + steal;
    *ret_all = *ret_busy + idle + wait;
    return true;
}

static void sample_processors(struct machine *m)
{
    char text[256];
    size_t n = 0;
    uint64_t busy = 0, all = 0;
    struct env_file *file = NULL;
    if (env_file_open(m->node->env, "/proc/stat", ENV_OPEN_READ, &file, NULL) != 0) {
        return;
    }
    int rc = env_file_pread(file, text, sizeof(text) - 1, 0, &n, NULL);
    env_file_close(file);
    text[n] = '\0';
    if (rc != 0 || !machine_parse_stat(text, &busy, &all)) {
        return;
    }
    if (m->all > 0 && all > m->all && busy >= m->busy) {
        metric_set(m->load, (int64_t)((busy - m->busy) * 1000 / (all - m->all)));
    }
    m->busy = busy;
    m->all = all;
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
    m->load = metric_gauge("weir_machine_load_permille", "",
                           "Share of processor time in use on this machine, in thousandths.");
    m->full_hours =
        metric_gauge("weir_disk_full_hours", "",
                     "Hours until the disk is too full for video; -1: it does not fill.");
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
