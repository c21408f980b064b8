#include "media/text/webvtt.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#define ARROW           " --> "
#define HOUR_DIGITS_MAX 9

static void put_time(struct bytes *out, int64_t ms, const char *after)
{
    bytes_printf(out, "%02" PRId64 ":%02d:%02d.%03d%s", ms / 3600000, (int)(ms / 60000 % 60),
                 (int)(ms / 1000 % 60), (int)(ms % 1000), after);
}

void webvtt_put_cue(struct bytes *out, const struct cue *cue)
{
    put_time(out, cue->start_ms, ARROW);
    put_time(out, cue->end_ms, "\n");
    for (const char *c = cue->text; *c != '\0'; c++) {
        if (*c == '&') {
            bytes_put(out, "&amp;", 5);
        } else if (*c == '<' || *c == '>') {
            bytes_put(out, *c == '<' ? "&lt;" : "&gt;", 4);
        } else {
            bytes_put_u8(out, (uint8_t)*c);
        }
    }
    bytes_put(out, "\n\n", 2);
}

/* Reads up to `digits_max` digits, and `separator` unless that is NUL. */
static bool take_field(struct cursor *c, unsigned digits_max, char separator, int64_t *ret_number)
{
    unsigned n = 0;
    *ret_number = 0;
    while (n < digits_max && cursor_left(c) > 0 && c->data[c->pos] >= '0' &&
           c->data[c->pos] <= '9') {
        *ret_number = (*ret_number * 10) + (cursor_u8(c) - '0');
        n++;
    }
    return n > 0 && (separator == '\0' || cursor_u8(c) == (uint8_t)separator);
}

static bool take_time(struct cursor *c, int64_t *ret_ms)
{
    int64_t hours = 0, minutes = 0, seconds = 0, ms = 0;
    const bool is_time = take_field(c, HOUR_DIGITS_MAX, ':', &hours) &&
                         take_field(c, 2, ':', &minutes) && take_field(c, 2, '.', &seconds) &&
                         take_field(c, 3, '\0', &ms);
    *ret_ms = (((((hours * 60) + minutes) * 60) + seconds) * 1000) + ms;
    return is_time;
}

static bool take_arrow(struct cursor *c)
{
    const uint8_t *text = cursor_take(c, strlen(ARROW));
    return text != NULL && memcmp(text, ARROW, strlen(ARROW)) == 0;
}

/* The text of a cue has no arrow, because its `>` is escaped. */
static void put_line_earlier(struct bytes *out, const char *line, size_t len, int64_t by_ms)
{
    struct cursor c;
    int64_t start_ms = 0, end_ms = 0;
    cursor_init(&c, line, len);
    if (!take_time(&c, &start_ms) || !take_arrow(&c) || !take_time(&c, &end_ms)) {
        bytes_put(out, line, len);
        return;
    }
    put_time(out, MAX(start_ms - by_ms, 0), ARROW);
    put_time(out, MAX(end_ms - by_ms, 0), "");
    bytes_put(out, line + c.pos, cursor_left(&c));
}

void webvtt_put_earlier(struct bytes *out, const char *segment, size_t len, int64_t by_ms)
{
    while (len > 0) {
        const char *newline = memchr(segment, '\n', len);
        const size_t line_len = newline != NULL ? (size_t)(newline - segment) + 1 : len;
        put_line_earlier(out, segment, line_len, by_ms);
        segment += line_len;
        len -= line_len;
    }
}
