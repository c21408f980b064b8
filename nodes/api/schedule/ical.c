#include "nodes/api/schedule/ical.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/strbuf.h"

#define FOLDED_MAX 75 /* bytes, without the line's end */
#define PLAIN_MAX  1000

struct line {
    struct bytes *out;
    size_t len; /* since the last fold */
};

/* A fold never divides these bytes. */
static void put_whole(struct line *line, const char *bytes, size_t len)
{
    if (line->len + len > FOLDED_MAX) {
        bytes_put(line->out, "\r\n ", 3);
        line->len = 1;
    }
    bytes_put(line->out, bytes, len);
    line->len += len;
}

/* Returns the next character. */
static const char *put_character(struct line *line, const char *at)
{
    size_t len = 1;
    while (((uint8_t)at[len] & 0xc0) == 0x80) {
        len++;
    }
    put_whole(line, at, len);
    return at + len;
}

static void put_plain(struct line *line, const char *text)
{
    while (*text != '\0') {
        text = put_character(line, text);
    }
}

void ical_line(struct bytes *out, const char *fmt, ...)
{
    struct line line = {out, 0};
    char text[PLAIN_MAX + 1];
    va_list args;
    va_start(args, fmt);
    bool fits = str_vformat(text, sizeof(text), fmt, args);
    va_end(args);
    assert(fits);
    put_plain(&line, text);
    bytes_put(out, "\r\n", 2);
}

void ical_text(struct bytes *out, const char *name, const char *text)
{
    struct line line = {out, 0};
    put_plain(&line, name);
    put_plain(&line, ":");
    while (*text != '\0') {
        if (strchr("\\;,\n", *text) != NULL) {
            const char escaped[] = {'\\', *text == '\n' ? 'n' : *text};
            put_whole(&line, escaped, sizeof(escaped));
            text++;
        } else {
            text = put_character(&line, text);
        }
    }
    bytes_put(out, "\r\n", 2);
}

const char *ical_time(int64_t time_s, char ret_text[ICAL_TIME_SIZE])
{
    const time_t seconds = time_s;
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL ||
        strftime(ret_text, ICAL_TIME_SIZE, "%Y%m%dT%H%M%S", &tm) == 0) {
        ret_text[0] = '\0';
    }
    return ret_text;
}

static void put_offset(struct bytes *out, const char *name, int32_t offset_s)
{
    int minutes = abs(offset_s) / 60;
    ical_line(out, "%s:%c%02d%02d", name, offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static void put_change(struct bytes *out, const struct zone_change *change)
{
    const char *kind = change->after_s > change->before_s ? "DAYLIGHT" : "STANDARD";
    char local[ICAL_TIME_SIZE];
    ical_line(out, "BEGIN:%s", kind);
    ical_line(out, "DTSTART:%s", ical_time(change->at_s + change->before_s, local));
    put_offset(out, "TZOFFSETFROM", change->before_s);
    put_offset(out, "TZOFFSETTO", change->after_s);
    ical_line(out, "END:%s", kind);
}

void ical_zone(struct bytes *out, const char *name, const struct zone *zone, int64_t from_s,
               int64_t until_s)
{
    int32_t first_s = zone_offset_s(zone, from_s);
    ical_line(out, "BEGIN:VTIMEZONE");
    ical_text(out, "TZID", name);
    put_change(out, &(struct zone_change){from_s, first_s, first_s});
    for (uint32_t i = 0; i < zone->n_changes; i++) {
        if (zone->changes[i].at_s > from_s && zone->changes[i].at_s < until_s) {
            put_change(out, &zone->changes[i]);
        }
    }
    ical_line(out, "END:VTIMEZONE");
}
