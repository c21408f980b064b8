#include "nodes/edge/playback/sums.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "net/json/text.h"

void playback_sums_clear(struct playback_sums *sums)
{
    free(sums->rows);
    *sums = (struct playback_sums){0};
}

bool playback_sums_is_full(const struct playback_sums *sums)
{
    return sums->n_rows == PLAYBACK_SUMS_ROWS_MAX || sums->n_reports == PLAYBACK_SUMS_REPORTS_MAX;
}

/* --- Adding --- */

static bool has_events(const struct playback_figures *f)
{
    return f->stalled_ms > 0 || f->stalls > 0 || f->errors > 0 || f->starts > 0;
}

/* Most channels have one or two rows, so the array has no spare room. */
static int append(struct playback_sums *sums, const struct playback_row *row)
{
    struct playback_row *rows = realloc(sums->rows, (sums->n_rows + 1) * sizeof(*rows));
    if (rows == NULL) {
        return WEIR_ENOMEM;
    }
    sums->rows = rows;
    rows[sums->n_rows++] = *row;
    sums->n_reports += row->report.n_reports;
    return 0;
}

/* False: the sum has no room for another rendition. */
static bool add_quality(struct playback_report *sum, const struct playback_quality *more)
{
    for (unsigned i = 0; i < sum->n_qualities; i++) {
        if (strcmp(sum->qualities[i].rendition, more->rendition) == 0) {
            sum->qualities[i].played_ms += more->played_ms;
            return true;
        }
    }
    if (sum->n_qualities == PLAYBACK_QUALITIES_MAX) {
        return false;
    }
    sum->qualities[sum->n_qualities++] = *more;
    return true;
}

/* False: the report needs another row. Weights stay apart, because the home limits each one. */
static bool add_to_row(struct playback_row *row, const struct playback_report *report)
{
    if (row->address[0] != '\0' || row->report.mode != report->mode ||
        row->report.weight != report->weight) {
        return false;
    }
    struct playback_report sum = row->report;
    for (unsigned i = 0; i < report->n_qualities; i++) {
        if (!add_quality(&sum, &report->qualities[i])) {
            return false;
        }
    }
    playback_figures_add(&sum.figures, &report->figures);
    sum.n_reports += report->n_reports;
    row->report = sum;
    return true;
}

int playback_sums_add(struct playback_sums *sums, const struct playback_report *report,
                      const char *address)
{
    struct playback_row row = {.report = *report};
    if (playback_sums_is_full(sums)) {
        return WEIR_EBUSY;
    }
    if (has_events(&report->figures)) {
        size_t len = strlen(address);
        bool is_valid = len > 0 && str_copy_n(row.address, sizeof(row.address), address, len);
        return is_valid ? append(sums, &row) : WEIR_EINVAL;
    }
    for (size_t i = 0; i < sums->n_rows; i++) {
        if (add_to_row(&sums->rows[i], report)) {
            sums->n_reports += report->n_reports;
            return 0;
        }
    }
    return append(sums, &row);
}

/* --- Encoding --- */

/* NULL: out of memory. */
static json_t *row_json(const struct playback_row *row)
{
    json_t *object = playback_report_json(&row->report);
    int rc = row->address[0] != '\0'
                 ? json_object_set_new(object, "address", json_string(row->address))
                 : json_object_set_new(object, "reports", json_integer(row->report.n_reports));
    if (rc != 0) {
        json_decref(object);
        return NULL;
    }
    return object;
}

char *playback_sums_encode(const struct playback_sums *sums)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < sums->n_rows; i++) {
        if (json_array_append_new(rows, row_json(&sums->rows[i])) != 0) {
            json_decref(rows);
            return NULL;
        }
    }
    json_t *object = json_pack("{s:i, s:o}", "version", PLAYBACK_SUMS_VERSION, "rows", rows);
    char *text = json_to_text(object, JSON_COMPACT);
    json_decref(object);
    return text;
}

/* --- Parsing --- */

static int parse_row(const json_t *object, const char *channel, struct playback_sums *sums,
                     struct error *err)
{
    struct playback_row row = {0};
    const char *address = json_string_value(json_object_get(object, "address"));
    json_int_t n = address != NULL ? 1 : json_integer_value(json_object_get(object, "reports"));
    if (n < 1 || n > PLAYBACK_SUMS_REPORTS_MAX - sums->n_reports) {
        return error_set(err, WEIR_EINVAL, "reports: 1 to %d in all were expected",
                         PLAYBACK_SUMS_REPORTS_MAX);
    }
    if (address != NULL &&
        !str_copy_n(row.address, sizeof(row.address), address, strlen(address))) {
        return error_set(err, WEIR_EINVAL, "address: it is too long");
    }
    int rc = playback_report_read(object, n, &row.report, err);
    if (rc != 0) {
        return rc;
    }
    if (strcmp(row.report.channel, channel) != 0) {
        return error_set(err, WEIR_EINVAL, "channel: that of the query was expected");
    }
    if (row.address[0] == '\0' && has_events(&row.report.figures)) {
        return error_set(err, WEIR_EINVAL, "address: a start, a stall or an error needs one");
    }
    rc = append(sums, &row);
    return rc != 0 ? error_set(err, rc, "rows: out of memory") : 0;
}

static int parse_object(const json_t *object, const char *channel, struct playback_sums *sums,
                        struct error *err)
{
    const json_t *rows = json_object_get(object, "rows");
    if (json_integer_value(json_object_get(object, "version")) != PLAYBACK_SUMS_VERSION) {
        return error_set(err, WEIR_EINVAL, "version: %d was expected", PLAYBACK_SUMS_VERSION);
    }
    if (!json_is_array(rows) || json_array_size(rows) > PLAYBACK_SUMS_ROWS_MAX) {
        return error_set(err, WEIR_EINVAL, "rows: up to %d were expected", PLAYBACK_SUMS_ROWS_MAX);
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        int rc = parse_row(json_array_get(rows, i), channel, sums, err);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int playback_sums_parse(const void *json, size_t len, const char *channel,
                        struct playback_sums *ret_sums, struct error *err)
{
    struct playback_sums sums = {0};
    json_t *object = json_loadb(json, len, 0, NULL);
    int rc = parse_object(object, channel, &sums, err);
    json_decref(object);
    if (rc != 0) {
        playback_sums_clear(&sums);
        return rc;
    }
    *ret_sums = sums;
    return 0;
}
