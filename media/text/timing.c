#include "media/text/timing.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS           "0123456789"
#define FIELD_DIGITS_MAX 4
/* The bytes of blanks and dashes, with those that word processors insert. */
#define SHAFT " \t-\u00a0\u2013\u2014"

struct time {
    int64_t ms;
    unsigned n_fields;
    bool has_fraction;
};

/* Two digits after a colon count frames, whose rate is unknown. */
static const char *take_fraction(const char *at, struct time *t)
{
    if (*at != ',' && *at != '.' && *at != ':') {
        return at;
    }
    const char *digits = at + 1 + (at[1] == ' ');
    size_t n = strspn(digits, DIGITS);
    if (n == 0 || (*at == ':' && n != 3)) {
        return NULL;
    }
    int64_t unit = 100;
    for (size_t i = 0; i < n; i++, unit /= 10) {
        t->ms += unit * (digits[i] - '0');
    }
    t->has_fraction = true;
    return digits + n;
}

/* Returns the rest; NULL: it is no time. */
static const char *take_time(const char *at, struct time *t)
{
    bool has_more = true;
    while (has_more) {
        at += strspn(at, " \t\u00a0");
        size_t n = strspn(at, DIGITS);
        int64_t field = strtol(at, NULL, 10);
        if (n == 0 || n > FIELD_DIGITS_MAX || (t->n_fields > 0 && (field > 60 || n > 2))) {
            return NULL;
        }
        t->ms = 60 * t->ms + 1000 * field;
        has_more = ++t->n_fields < 3 && at[n] == ':';
        at += n + has_more;
    }
    return take_fraction(at, t);
}

static const char *take_arrow(const char *at)
{
    const char *head = at + strspn(at, SHAFT);
    if (*head == '>') {
        return head + 1;
    }
    at += strspn(at, " \t");
    return strncmp(at, "\u2192", 3) == 0 ? at + 3 : NULL;
}

static bool begins_with_words(const char *line)
{
    for (size_t i = 0, n = strcspn(line, DIGITS); i < n; i++) {
        if (isalpha((unsigned char)line[i]) || !isascii((unsigned char)line[i])) {
            return true;
        }
    }
    return false;
}

/* After words, a time without a fraction is a time of day. */
static bool has_cue_time(const char *line, bool follows_words)
{
    for (const char *at = strchr(line, ':'); at != NULL; at = strchr(at + 1, ':')) {
        const char *end = at + 1 + strspn(at + 1, DIGITS);
        bool is_time = at > line && isdigit((unsigned char)at[-1]) && end > at + 1;
        bool has_fraction = (*end == ',' || *end == '.') && isdigit((unsigned char)end[1]);
        if (is_time && (has_fraction || !follows_words)) {
            return true;
        }
    }
    return false;
}

enum timing cue_timing_parse(const char *line, struct cue *ret_times)
{
    struct time start = {0}, end = {0};
    const char *at = take_time(line, &start);
    bool follows_words = start.n_fields == 0 && begins_with_words(line);
    /* A speaker may say "10:30 -> 11:00", or "1 --> 2". */
    bool has_two_times = at != NULL && start.n_fields == 2 && start.has_fraction &&
                         !begins_with_words(at) && has_cue_time(at, true);
    bool is_meant =
        has_two_times || (start.n_fields == 3 && start.has_fraction) ||
        (strstr(line, "-->") != NULL && (start.has_fraction || has_cue_time(line, follows_words)));
    if (at != NULL) {
        at = take_arrow(at);
    }
    if (!is_meant && (at == NULL || start.n_fields < 2 || !start.has_fraction)) {
        return TIMING_NONE;
    }
    if (at != NULL) {
        at = take_time(at, &end);
    }
    if (at == NULL || isgraph((unsigned char)*at)) {
        return TIMING_BROKEN;
    }
    *ret_times = (struct cue){.start_ms = start.ms, .end_ms = end.ms};
    return TIMING_VALID;
}
