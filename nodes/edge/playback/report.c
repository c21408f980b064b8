#include "nodes/edge/playback/report.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

static int parse_mode(const json_t *object, enum playback_mode *ret_mode, struct error *err)
{
    static const char *const names[] = {
        [PLAYBACK_INSTANT] = "instant", [PLAYBACK_HLS] = "hls", [PLAYBACK_RECORDING] = "recording"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(text_of(object, "mode"), names[i]) == 0) {
            *ret_mode = (enum playback_mode)i;
            return 0;
        }
    }
    return error_set(err, WEIR_EINVAL, "mode: instant, hls or recording was expected");
}

static int parse_figures(const json_t *object, struct playback_figures *f, struct error *err)
{
    const struct {
        const char *name;
        int64_t *value;
        int max;
    } members[] = {
        {"viewing_ms", &f->viewing_ms, PLAYBACK_TIME_MAX_MS},
        {"stalled_ms", &f->stalled_ms, PLAYBACK_TIME_MAX_MS},
        {"start_ms", &f->start_ms, PLAYBACK_TIME_MAX_MS},
        {"stalls", &f->stalls, PLAYBACK_EVENTS_MAX},
        {"errors", &f->errors, PLAYBACK_EVENTS_MAX},
    };
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        const json_t *member = json_object_get(object, members[i].name);
        json_int_t value = json_integer_value(member);
        if (member != NULL && (!json_is_integer(member) || value < 0 || value > members[i].max)) {
            return error_set(err, WEIR_EINVAL, "%s: a whole number from 0 to %d was expected",
                             members[i].name, members[i].max);
        }
        *members[i].value = value;
    }
    if (f->stalled_ms > f->viewing_ms) {
        return error_set(err, WEIR_EINVAL, "stalled_ms is a part of viewing_ms, and can't be more");
    }
    f->starts = json_object_get(object, "start_ms") != NULL;
    return 0;
}

static int parse_qualities(json_t *qualities, struct playback_report *report, struct error *err)
{
    int64_t left_ms = report->figures.viewing_ms;
    const char *name = NULL;
    json_t *value = NULL;
    if (qualities == NULL) {
        return 0;
    }
    if (!json_is_object(qualities) || json_object_size(qualities) > PLAYBACK_QUALITIES_MAX) {
        return error_set(err, WEIR_EINVAL, "qualities: an object of up to %d times was expected",
                         PLAYBACK_QUALITIES_MAX);
    }
    json_object_foreach(qualities, name, value)
    {
        struct playback_quality *q = &report->qualities[report->n_qualities++];
        if (!str_copy_n(q->rendition, sizeof(q->rendition), name, strlen(name))) {
            return error_set(err, WEIR_EINVAL, "qualities: names of renditions were expected");
        }
        q->played_ms = json_integer_value(value);
        if (!json_is_integer(value) || q->played_ms < 0 || q->played_ms > left_ms) {
            return error_set(err, WEIR_EINVAL, "qualities: parts of viewing_ms were expected");
        }
        left_ms -= q->played_ms;
    }
    return 0;
}

static int parse_object(const json_t *object, struct playback_report *report, struct error *err)
{
    if (!json_is_object(object)) {
        return error_set(err, WEIR_EINVAL, "a JSON object was expected");
    }
    const char *channel = text_of(object, "channel");
    if (!name_valid(channel)) {
        return error_set(err, WEIR_EINVAL, "channel: a name was expected");
    }
    (void)snprintf(report->channel, sizeof(report->channel), "%s", channel);
    const json_t *weight = json_object_get(object, "weight");
    report->weight = weight != NULL ? json_integer_value(weight) : 1;
    if (report->weight < 1) {
        return error_set(err, WEIR_EINVAL, "weight: a whole number above 0 was expected");
    }
    int rc = parse_mode(object, &report->mode, err);
    if (rc != 0) {
        return rc;
    }
    rc = parse_figures(object, &report->figures, err);
    return rc != 0 ? rc : parse_qualities(json_object_get(object, "qualities"), report, err);
}

int playback_report_parse(const void *json, size_t len, struct playback_report *ret_report,
                          struct error *err)
{
    struct playback_report report = {0};
    if (len > PLAYBACK_REPORT_BYTES_MAX) {
        return error_set(err, WEIR_ETOOBIG, "a report has at most %d bytes",
                         PLAYBACK_REPORT_BYTES_MAX);
    }
    json_t *object = json_loadb(json, len, 0, NULL);
    int rc = parse_object(object, &report, err);
    json_decref(object);
    if (rc == 0) {
        *ret_report = report;
    }
    return rc;
}

void playback_report_weigh(struct playback_report *report, uint64_t viewers)
{
    const uint64_t counted = MIN(viewers, UINT32_MAX);
    const int64_t weight = MIN(report->weight, (int64_t)(counted / PLAYBACK_SAMPLE) + 1);
    struct playback_figures *f = &report->figures;
    report->weight = weight;
    f->viewing_ms *= weight;
    f->stalled_ms *= weight;
    f->stalls *= weight;
    f->errors *= weight;
    f->starts *= weight;
    f->start_ms *= weight;
    for (unsigned i = 0; i < report->n_qualities; i++) {
        report->qualities[i].played_ms *= weight;
    }
}

void playback_figures_add(struct playback_figures *sum, const struct playback_figures *more)
{
    sum->viewing_ms += more->viewing_ms;
    sum->stalled_ms += more->stalled_ms;
    sum->stalls += more->stalls;
    sum->errors += more->errors;
    sum->starts += more->starts;
    sum->start_ms += more->start_ms;
}
