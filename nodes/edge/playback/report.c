#include "nodes/edge/playback/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

static const char *const mode_names[] = {
    [PLAYBACK_INSTANT] = "instant", [PLAYBACK_HLS] = "hls", [PLAYBACK_RECORDING] = "recording"};

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

static int parse_mode(const json_t *object, enum playback_mode *ret_mode, struct error *err)
{
    for (size_t i = 0; i < sizeof(mode_names) / sizeof(mode_names[0]); i++) {
        if (strcmp(text_of(object, "mode"), mode_names[i]) == 0) {
            *ret_mode = (enum playback_mode)i;
            return 0;
        }
    }
    return error_set(err, WEIR_EINVAL, "mode: instant, hls or recording was expected");
}

static int parse_figures(const json_t *object, struct playback_report *report, struct error *err)
{
    struct playback_figures *f = &report->figures;
    const struct {
        const char *name;
        int64_t *value;
        int64_t max;
    } members[] = {
        {"viewing_ms", &f->viewing_ms, PLAYBACK_TIME_MAX_MS * report->n_reports},
        {"stalled_ms", &f->stalled_ms, PLAYBACK_TIME_MAX_MS},
        {"start_ms", &f->start_ms, PLAYBACK_TIME_MAX_MS},
        {"stalls", &f->stalls, PLAYBACK_EVENTS_MAX},
        {"errors", &f->errors, PLAYBACK_EVENTS_MAX},
    };
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        const json_t *member = json_object_get(object, members[i].name);
        json_int_t value = json_integer_value(member);
        if (member != NULL && (!json_is_integer(member) || value < 0 || value > members[i].max)) {
            return error_set(err, WEIR_EINVAL,
                             "%s: a whole number from 0 to %" PRId64 " was expected",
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
    rc = parse_figures(object, report, err);
    return rc != 0 ? rc : parse_qualities(json_object_get(object, "qualities"), report, err);
}

int playback_report_read(const json_t *object, int64_t n_reports,
                         struct playback_report *ret_report, struct error *err)
{
    struct playback_report report = {.n_reports = n_reports};
    int rc = parse_object(object, &report, err);
    if (rc == 0) {
        *ret_report = report;
    }
    return rc;
}

int playback_report_parse(const void *json, size_t len, struct playback_report *ret_report,
                          struct error *err)
{
    if (len > PLAYBACK_REPORT_BYTES_MAX) {
        return error_set(err, WEIR_ETOOBIG, "a report has at most %d bytes",
                         PLAYBACK_REPORT_BYTES_MAX);
    }
    json_t *object = json_loadb(json, len, 0, NULL);
    int rc = playback_report_read(object, 1, ret_report, err);
    json_decref(object);
    return rc;
}

/* NULL: out of memory. */
static json_t *qualities_json(const struct playback_report *report)
{
    json_t *qualities = json_object();
    for (unsigned i = 0; i < report->n_qualities; i++) {
        const struct playback_quality *q = &report->qualities[i];
        if (json_object_set_new(qualities, q->rendition, json_integer(q->played_ms)) != 0) {
            json_decref(qualities);
            return NULL;
        }
    }
    return qualities;
}

json_t *playback_report_json(const struct playback_report *report)
{
    const struct playback_figures *f = &report->figures;
    json_t *object =
        json_pack("{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:o}", "channel", report->channel, "mode",
                  mode_names[report->mode], "weight", (json_int_t)report->weight, "viewing_ms",
                  (json_int_t)f->viewing_ms, "stalled_ms", (json_int_t)f->stalled_ms, "stalls",
                  (json_int_t)f->stalls, "errors", (json_int_t)f->errors, "qualities",
                  qualities_json(report));
    if (f->starts > 0 && json_object_set_new(object, "start_ms", json_integer(f->start_ms)) != 0) {
        json_decref(object);
        return NULL;
    }
    return object;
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
