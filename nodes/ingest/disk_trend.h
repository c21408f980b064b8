/* How fast a disk fills, from its free space in the last week and the last minutes. Pure. */
#ifndef NODES_INGEST_DISK_TREND_H
#define NODES_INGEST_DISK_TREND_H

#include <stdbool.h>
#include <stdint.h>

#define DISK_TREND_HOURS  (7 * 24)
#define DISK_TREND_RECENT 120

struct disk_trend {
    unsigned n;
    uint64_t free_bytes[DISK_TREND_HOURS]; /* one each hour, oldest first */
    int64_t last_ms;
    unsigned n_recent;
    struct disk_sample {
        int64_t at_ms;
        uint64_t free_bytes;
    } recent[DISK_TREND_RECENT]; /* of the last calls, oldest first */
};

/* Call it every few seconds; `now_ms` is monotonic. */
void disk_trend_add(struct disk_trend *t, int64_t now_ms, uint64_t free_bytes);
/* Hours until only `limit_bytes` are free. -1: the disk does not fill, or an hour has not passed. */
int64_t disk_trend_full_hours(const struct disk_trend *t, int64_t now_ms, uint64_t free_bytes,
                              uint64_t limit_bytes);
/* Seconds until then at the current rate. -1: the disk does not fill, or samples are too few. */
int64_t disk_trend_full_s(const struct disk_trend *t, uint64_t limit_bytes);
/* That rate is based on all DISK_TREND_RECENT samples. */
bool disk_trend_is_settled(const struct disk_trend *t);

#endif
