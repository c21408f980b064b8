/* The cluster needs a backup's offsets to delay trimming, and its age for operators. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "clients/backup/writer_priv.h"
#include "net/json/text.h"
#include "views/snapshot/format.h"

#define ANSWER_MAX 65536

static int set_age(json_t *report, const char *name, int64_t ms, int64_t now_ms)
{
    return ms != 0 ? json_object_set_new(report, name, json_integer(now_ms - ms)) : 0;
}

static int add_offset(json_t *copied, const struct stream *s)
{
    if (stream_view(s) == VIEW_TOPICS && strcmp(s->p.topic, SNAPSHOT_TOPIC) != 0) {
        return 0;
    }
    if (s->p.partition == 0 && json_object_set_new(copied, s->p.topic, json_array()) != 0) {
        return -1;
    }
    return json_array_append_new(json_object_get(copied, s->p.topic), json_integer(s->copied));
}

static bool is_on_node_disk(const struct writer *w)
{
    struct stat target;
    struct stat data;
    return !w->o.target->remote && w->o.data_dir != NULL && stat(w->o.target->root, &target) == 0 &&
           stat(w->o.data_dir, &data) == 0 && target.st_dev == data.st_dev;
}

static json_t *target_json(const struct writer *w)
{
    json_t *target = json_string(w->o.target->root); /* NULL unless it is UTF-8 */
    return target != NULL ? target : json_string("");
}

static int count_lost(void *data, const struct extent *e)
{
    *(json_int_t *)data += e->lost;
    return 0;
}

static json_int_t missing_files(const struct writer *w)
{
    json_int_t n = (json_int_t)w->progress.missing_media_files;
    (void)manifest_each_extent(&w->m, count_lost, &n);
    return n;
}

int writer_check_losses(const struct writer *w, struct error *err)
{
    json_int_t n = 0;
    (void)manifest_each_extent(&w->m, count_lost, &n);
    if (n == 0) {
        return 0;
    }
    return error_set(
        err, WEIR_ECORRUPT,
        "%s has lost records that the log no longer has; start a backup to an empty target",
        target_path(w->o.target, ""));
}

/* With null, the cluster keeps what it knows. */
static json_t *failing_json(const struct writer *w)
{
    if (w->last_pass == PASS_UNKNOWN) {
        return json_null();
    }
    return json_boolean(w->last_pass == PASS_FAILED || w->overview.n_stalled > 0);
}

/* NULL: out of memory. */
static char *report_text(struct writer *w)
{
    const struct manifest *m = &w->m;
    int64_t now_ms = writer_now_ms(w);
    json_t *report =
        json_pack("{s:o, s:b, s:I, s:I, s:b, s:{}}", "target", target_json(w), "media",
                  w->o.media || m->n_shares != 0, "interval_ms", (json_int_t)w->o.interval_ms,
                  "missing_files", missing_files(w), "on_node_disk", is_on_node_disk(w), "copied");
    int rc = set_age(report, "started_age_ms", MAX(m->started_ms, w->overtaken_ms), now_ms);
    rc |= set_age(report, "complete_age_ms", m->newest_ms, now_ms);
    rc |= set_age(report, "media_age_ms", m->media_ms, now_ms);
    rc |= json_object_set_new(report, "failing", failing_json(w));
    for (size_t i = 0; rc == 0 && i < m->n_streams; i++) {
        rc = add_offset(json_object_get(report, "copied"), &m->streams[i]);
    }
    char *text = rc == 0 ? json_to_text(report, JSON_COMPACT) : NULL;
    json_decref(report);
    return text;
}

static int send_report(const struct writer *w, const char *path, const char *text,
                       struct error *err)
{
    struct source *source = w->o.source;
    struct bytes answer;
    if (source->is_records_only) {
        return source->ops->tell_all(source, path, text, err);
    }
    bytes_init(&answer, ANSWER_MAX);
    int rc = source->ops->ask(source, "PUT", path, text, &answer, err);
    bytes_close(&answer);
    return rc;
}

void writer_report(struct writer *w)
{
    const bool is_records_only = w->o.source->is_records_only;
    char path[64];
    struct error why;
    if (w->m.n_streams == 0 ||
        (!is_records_only && manifest_stream(&w->m, CONFIG_TOPIC_PRIVATE, 0) == NULL)) {
        return; /* a share, or a cluster that can't store reports */
    }
    if (writer_check_complete(w, NULL) != 0) {
        return; /* the backup's age grows, which raises the alert */
    }
    char *text = report_text(w);
    (void)snprintf(path, sizeof(path), "/internal/backups/%016" PRIx64, w->m.id);
    int rc = text != NULL ? send_report(w, path, text, &why) : writer_no_memory(&why);
    if (rc != 0 && rc != WEIR_ECLOSED && !w->report_failed) {
        writer_warn(w, "the cluster does not know of this backup, so %s: %s",
                    is_records_only ? "its alerts don't cover it" : "trimming does not wait",
                    why.text);
    }
    w->report_failed = rc != 0;
    free(text);
}

void writer_report_success(struct writer *w)
{
    if (w->last_pass != PASS_SUCCEEDED) {
        w->last_pass = PASS_SUCCEEDED;
        writer_report(w);
    }
}

/* It names the target, because the manifest with the backup's id may be out of reach. */
void writer_report_failure(struct writer *w)
{
    struct error why;
    w->last_pass = PASS_FAILED;
    json_t *report = json_pack("{s:o}", "target", target_json(w));
    char *text = json_to_text(report, JSON_COMPACT);
    json_decref(report);
    if (text == NULL) {
        return;
    }
    (void)send_report(w, "/internal/backups/failing", text, &why);
    free(text);
}
