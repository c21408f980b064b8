#include "nodes/ingest/disk_trend.h"

#include <string.h>
#include <sys/param.h>

#define HOUR_MS    3600000
#define RECENT_MIN 7
#define FORECAST_S (7 * 86400) /* minutes say nothing about a longer time */

static void add_recent(struct disk_trend *t, struct disk_sample sample)
{
    if (t->n_recent == DISK_TREND_RECENT) {
        t->n_recent--;
        memmove(t->recent, t->recent + 1, t->n_recent * sizeof(t->recent[0]));
    }
    t->recent[t->n_recent++] = sample;
}

void disk_trend_add(struct disk_trend *t, int64_t now_ms, uint64_t free_bytes)
{
    add_recent(t, (struct disk_sample){now_ms, free_bytes});
    if (t->n > 0 && now_ms - t->last_ms < HOUR_MS) {
        return;
    }
    if (t->n == DISK_TREND_HOURS) {
        t->n--;
        memmove(t->free_bytes, t->free_bytes + 1, t->n * sizeof(t->free_bytes[0]));
    }
    t->free_bytes[t->n++] = free_bytes;
    t->last_ms = now_ms;
}

int64_t disk_trend_full_hours(const struct disk_trend *t, int64_t now_ms, uint64_t free_bytes,
                              uint64_t limit_bytes)
{
    if (t->n == 0) {
        return -1;
    }
    int64_t ms = (int64_t)(t->n - 1) * HOUR_MS + now_ms - t->last_ms;
    if (ms < HOUR_MS || free_bytes >= t->free_bytes[0]) {
        return -1;
    }
    double an_hour = (double)(t->free_bytes[0] - free_bytes) * HOUR_MS / (double)ms;
    double left = free_bytes > limit_bytes ? (double)(free_bytes - limit_bytes) : 0;
    double hours = left / an_hour;
    return hours < 1e6 ? (int64_t)hours : -1;
}

static double bytes_per_s(const struct disk_sample *from, const struct disk_sample *to)
{
    const int64_t ms = MAX(to->at_ms - from->at_ms, 1);
    return ((double)from->free_bytes - (double)to->free_bytes) * 1000 / (double)ms;
}

/* The slower half counts, so that one large file is no trend. */
int64_t disk_trend_full_s(const struct disk_trend *t, uint64_t limit_bytes)
{
    if (t->n_recent < RECENT_MIN) {
        return -1;
    }
    const struct disk_sample *middle = &t->recent[t->n_recent / 2];
    const struct disk_sample *last = &t->recent[t->n_recent - 1];
    const double rate = MIN(bytes_per_s(t->recent, middle), bytes_per_s(middle, last));
    const double left = (double)(last->free_bytes - MIN(last->free_bytes, limit_bytes));
    return left < rate * FORECAST_S ? (int64_t)(left / rate) : -1;
}

bool disk_trend_is_settled(const struct disk_trend *t)
{
    return t->n_recent == DISK_TREND_RECENT;
}
