/* The sum is {NAME: {"head": its comment lines, "values": {SERIES: number}}}. Objects of jansson
 * keep their order, which the buckets of a histogram need. */
#include "nodes/relay/cores/metrics_sum.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/text/affix.h"
#include "base/text/utf8.h"
#include "net/json/grow.h"

#define LINE_SIZE 1024
#define HELP      "# HELP "
#define TYPE      "# TYPE "

/* The endings of the names of gauges that are not added. */
static const char *const highest[] = {"_info", "_seconds", "_microseconds", "_confirmed"};

struct reader {
    json_t *sum;
    enum metrics_sum_kinds kinds;
    char help[LINE_SIZE]; /* the last such line */
    json_t *values;       /* of the present family; NULL: it is left out */
    bool takes_highest;
};

static void begin_family(struct reader *r, const char *type_line)
{
    char name[LINE_SIZE];
    const char *start = type_line + strlen(TYPE);
    bool is_gauge = str_ends_with(type_line, " gauge");
    (void)snprintf(name, sizeof(name), "%.*s", (int)strcspn(start, " "), start);
    r->values = NULL;
    r->takes_highest = false;
    if (is_gauge && r->kinds == METRICS_WITHOUT_GAUGES) {
        return;
    }
    for (size_t i = 0; is_gauge && i < sizeof(highest) / sizeof(highest[0]); i++) {
        r->takes_highest = r->takes_highest || str_ends_with(name, highest[i]);
    }
    if (json_object_get(r->sum, name) == NULL) {
        json_t *family = json_pack("{s:s++, s:{}}", "head", r->help, "\n", type_line, "values");
        r->sum = json_with_field(r->sum, name, family);
    }
    r->values = json_object_get(json_object_get(r->sum, name), "values");
}

static void add_series(struct reader *r, char *line)
{
    char *space = strrchr(line, ' ');
    if (r->values == NULL || space == NULL) {
        return;
    }
    *space = '\0';
    double value = strtod(space + 1, NULL);
    if (!isfinite(value) || !utf8_valid(line, strlen(line))) { /* JSON can't hold it */
        return;
    }
    json_t *known = json_object_get(r->values, line);
    if (known == NULL) {
        r->sum = json_unless_failed(r->sum, json_object_set_new(r->values, line, json_real(value)));
    } else if (!r->takes_highest) {
        (void)json_real_set(known, json_real_value(known) + value);
    } else if (value > json_real_value(known)) {
        (void)json_real_set(known, value);
    }
}

json_t *metrics_sum_add(json_t *sum, const uint8_t *text, size_t len, enum metrics_sum_kinds kinds)
{
    struct reader r = {.sum = sum, .kinds = kinds};
    size_t at = 0;
    while (r.sum != NULL && at < len) {
        char line[LINE_SIZE];
        const uint8_t *end = memchr(text + at, '\n', len - at);
        size_t n = end != NULL ? (size_t)(end - text) - at : len - at;
        (void)snprintf(line, sizeof(line), "%.*s", (int)n, (const char *)text + at);
        at += n + 1;
        if (str_starts_with(line, HELP)) {
            memcpy(r.help, line, strlen(line) + 1);
        } else if (str_starts_with(line, TYPE)) {
            begin_family(&r, line);
        } else {
            add_series(&r, line);
        }
    }
    return r.sum;
}

void metrics_sum_render(json_t *sum, struct bytes *out)
{
    const char *name = NULL;
    json_t *family = NULL;
    if (sum == NULL) {
        out->error = WEIR_ENOMEM;
    }
    json_object_foreach(sum, name, family)
    {
        const char *series = NULL;
        json_t *value = NULL;
        bytes_printf(out, "%s\n", json_string_value(json_object_get(family, "head")));
        json_object_foreach(json_object_get(family, "values"), series, value)
        {
            bytes_printf(out, "%s %.15g\n", series, json_real_value(value));
        }
    }
}
