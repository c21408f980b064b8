/* A time zone: its offsets from UTC in the years 2000 to 2099. The process's own zone plays no
 * part. A local time is what the zone's clocks show, in seconds as if they showed UTC. Pure; any
 * thread. */
#ifndef NODES_SITE_SCHEDULE_ZONE_H
#define NODES_SITE_SCHEDULE_ZONE_H

#include <stddef.h>
#include <stdint.h>

#define ZONE_FIRST_YEAR   2000
#define ZONE_LAST_YEAR    2099
#define ZONE_CHANGES_MAX  512
#define ZONE_DAY_S        86400
#define ZONE_OFFSET_MAX_S (ZONE_DAY_S - 1)

struct zone_change {
    int64_t at_s;
    int32_t before_s, after_s; /* offsets; positive in the east */
};

struct zone {
    int32_t last_s; /* the offset after all changes */
    uint32_t n_changes;
    struct zone_change changes[ZONE_CHANGES_MAX]; /* ascending */
};

/* Reads a TZif file of version 2 or later (RFC 9636). WEIR_EINVAL. */
int zone_parse(const uint8_t *data, size_t len, struct zone *ret_zone);
int32_t zone_offset_s(const struct zone *zone, int64_t utc_s);
/* As in RFC 5545: a time that the clocks skip or repeat has the offset from before that change. */
int64_t zone_to_utc_s(const struct zone *zone, int64_t local_s);

/* Midnight of that date. Months begin at 1; excess months and days carry over. */
int64_t zone_date_s(int year, int month, int day);

#endif
