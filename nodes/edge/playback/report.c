#include "nodes/edge/playback/report.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/runtime/conventions.h"

static const char *const mode_names[] = {
    [PLAYBACK_INSTANT] = "instant", [PLAYBACK_HLS] = "hls", [PLAYBACK_RECORDING] = "recording"};

#define MODE_FIELD REQUIRED("mode", STRING, ONE_IN(mode_names))
const struct field playback_fields[] = {
    REQUIRED("channel", STRING),
    MODE_FIELD,
    OPTIONAL("viewing_ms", INTEGER, .max = PLAYBACK_TIME_MAX_MS),
    OPTIONAL("stalled_ms", INTEGER, .max = PLAYBACK_TIME_MAX_MS),
    OPTIONAL("stalls", INTEGER, .max = PLAYBACK_EVENTS_MAX),
    OPTIONAL("errors", INTEGER, .max = PLAYBACK_EVENTS_MAX),
    OPTIONAL("start_ms", INTEGER, .max = PLAYBACK_TIME_MAX_MS),
    OPTIONAL("qualities", OBJECT),
    OPTIONAL("weight", INTEGER, .min = 1, .max = INT64_MAX),
    {0},
};

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

bool playback_report_fails(const json_t *object, int64_t n_reports, json_t **ret_failure)
{
    struct field field;
    for (size_t i = 0; field_at(playback_fields, i, &field); i++) {
        if (strcmp(field.name, "viewing_ms") == 0) {
            field.max *= n_reports;
        }
        enum field_rule rule = field_check(&field, json_object_get(object, field.name));
        if (rule != RULE_NONE) {
            *ret_failure = field_failure(&field, rule, NULL);
            return true;
        }
    }
    return false;
}

static int parse_figures(const json_t *object, struct playback_report *report, struct error *err)
{
    struct playback_figures *f = &report->figures;
    f->viewing_ms = json_integer_value(json_object_get(object, "viewing_ms"));
    f->stalled_ms = json_integer_value(json_object_get(object, "stalled_ms"));
    f->start_ms = json_integer_value(json_object_get(object, "start_ms"));
    f->stalls = json_integer_value(json_object_get(object, "stalls"));
    f->errors = json_integer_value(json_object_get(object, "errors"));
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
    if (json_object_size(qualities) > PLAYBACK_QUALITIES_MAX) {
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
    json_t *failure = NULL;
    if (playback_report_fails(object, report->n_reports, &failure)) {
        (void)error_set(err, WEIR_EINVAL, "%s", text_of(failure, "message"));
        json_decref(failure);
        return WEIR_EINVAL;
    }
    report->mode =
        (enum playback_mode)field_choice(&(struct field)MODE_FIELD, text_of(object, "mode"));
    int rc = parse_figures(object, report, err);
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
    names_lower_body(playback_fields, object);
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
