/* Writes iCalendar (RFC 5545). Errors stick in `out`. Pure; any thread. */
#ifndef NODES_API_SCHEDULE_ICAL_H
#define NODES_API_SCHEDULE_ICAL_H

#include "base/bytes.h"
#include "nodes/site/schedule/zone.h"

#define ICAL_TIME_SIZE sizeof("20270301T190000")

/* A line of at most 1,000 bytes, which is folded. It must need no escapes. */
void ical_line(struct bytes *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* A property with any UTF-8 that has no control characters but line feeds. */
void ical_text(struct bytes *out, const char *name, const char *text);
/* A local time, or one of UTC without its "Z". Returns `ret_text`. */
const char *ical_time(int64_t time_s, char ret_text[ICAL_TIME_SIZE]);
/* A VTIMEZONE that lists each change between these times. */
void ical_zone(struct bytes *out, const char *name, const struct zone *zone, int64_t from_s,
               int64_t until_s);

#endif
