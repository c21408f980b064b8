/* The key of backups, and their state as `weir backup run` has reported it to the cluster. */
#include <sys/param.h>

#include "clients/cli/admin.h"
#include "config/records_only.h"
#include "nodes/commands/backup/backup.h"
#include "nodes/doctor/request.h"
#include "views/backup.h"

#define MINUTE_MS 60000
#define OLD_MS    (60 * MINUTE_MS) /* as for the alert WeirBackupOld */
#define LATE_MS   (2 * MINUTE_MS)  /* beyond the interval of a continuous backup */

#define LIST_PATH "/api/admin/backups"
#define SEE_SERVICE                                                                                \
    "On the machine that makes it, see `systemctl status weir-backup`. With --at-homes, `weir "    \
    "backup list` names late shares."

/* False: this machine has none, which is usual where another one makes the backup. */
static bool check_key(const struct doctor *d)
{
    char path[CONFIG_PATH_MAX];
    struct backup_key key;
    struct error err = {0};
    backup_public_key_path(NULL, d->config, d->config_path, path);
    int rc = backup_key_load(path, BACKUP_KEY_PUBLIC, &key, &err);
    if (rc == WEIR_ENOTFOUND && d->config->backup_public_key[0] == '\0') {
        return false;
    }
    if (rc != 0) {
        doctor_report(d, FINDING_PROBLEM,
                      "Remove the file if it exists. Then `weir backup keygen PRIVATE_KEY_FILE` "
                      "writes it again.",
                      "the public key of backups: %s", err.text);
    }
    return true;
}

static enum finding_status status_of_age(json_int_t age_ms, json_int_t late_ms)
{
    if (age_ms > BACKUP_HOLD_MS) {
        return FINDING_PROBLEM;
    }
    return age_ms > late_ms ? FINDING_WARNING : FINDING_GOOD;
}

static void report_media(const struct doctor *d, const json_t *backup, json_int_t age_ms,
                         const char *text)
{
    json_int_t lag_ms = admin_number(backup, "complete_ms") - admin_number(backup, "media_ms");
    if (!admin_flag(backup, "media")) {
        doctor_good(d, "%s, and has no recordings (--media)", text);
    } else if (admin_number(backup, "media_ms") == 0) {
        doctor_report(d, FINDING_WARNING, SEE_SERVICE, "%s, but does not have all recordings yet",
                      text);
    } else if (lag_ms > OLD_MS + admin_number(backup, "interval_ms")) {
        doctor_report(d, status_of_age(lag_ms, OLD_MS), SEE_SERVICE,
                      "%s, but its video is %lld minutes old", text, (age_ms + lag_ms) / MINUTE_MS);
    } else {
        doctor_good(d, "%s, and has recordings; its video is %lld minutes old", text,
                    (age_ms + lag_ms) / MINUTE_MS);
    }
}

static void report_state(const struct doctor *d, const json_t *backup, const char *target,
                         json_int_t age_ms)
{
    const json_int_t interval_ms = admin_number(backup, "interval_ms");
    const json_int_t missing = admin_number(backup, "missing_files");
    const enum finding_status by_age =
        status_of_age(age_ms, interval_ms != 0 ? interval_ms + LATE_MS : OLD_MS);
    const struct doctor_text text =
        doctor_text("the backup in %.400s is %lld minutes old", target, age_ms / MINUTE_MS);
    if (missing > 0) {
        doctor_report(d, FINDING_PROBLEM,
                      "Find what deletes them, such as a lifecycle rule. If the backup can't copy "
                      "them again, start one to an empty target.",
                      "%s, and has lost %lld of its files", text.text, missing);
    } else if (admin_flag(backup, "failing")) {
        doctor_report(d, FINDING_PROBLEM, SEE_SERVICE, "%s, and its last pass has failed",
                      text.text);
    } else if (by_age != FINDING_GOOD) {
        doctor_report(d, by_age, SEE_SERVICE " After a day, a backup can get a gap.", "%s",
                      text.text);
    } else if (config_is_records_only(d->config)) {
        doctor_good(d, "%s", text.text);
    } else {
        report_media(d, backup, age_ms, text.text);
    }
}

static void report_backup(const struct doctor *d, const json_t *backup, json_int_t now_ms)
{
    const char *target = json_string_value(json_object_get(backup, "target"));
    const json_int_t complete_ms = admin_number(backup, "complete_ms");
    if (target == NULL) {
        return;
    }
    if (complete_ms != 0) {
        report_state(d, backup, target, now_ms - complete_ms);
    } else {
        doctor_report(d, FINDING_WARNING, SEE_SERVICE,
                      "the backup in %.400s has no complete pass yet", target);
    }
    if (admin_flag(backup, "on_node_disk")) {
        doctor_report(d, FINDING_WARNING,
                      "Set TARGET in backup.env to a bucket, or to another machine's disk.",
                      "%.400s is on the node's own disk, and would be lost with it", target);
    }
}

/* Older nodes don't say which backups are in use. */
static void report_all(const struct doctor *d, json_int_t newest_age_ms, const json_t *backups)
{
    json_int_t newest_ms = 0;
    for (size_t i = 0; i < json_array_size(backups); i++) {
        newest_ms = MAX(newest_ms, admin_number(json_array_get(backups, i), "complete_ms"));
    }
    for (size_t i = 0; i < json_array_size(backups); i++) {
        const json_t *backup = json_array_get(backups, i);
        if (admin_flag(backup, "in_use") || admin_number(backup, "complete_ms") == newest_ms) {
            report_backup(d, backup, newest_ms + newest_age_ms);
        }
    }
}

static json_int_t age_of(const json_t *list)
{
    const json_t *age = json_object_get(list, "age_ms");
    return json_is_integer(age) ? json_integer_value(age) : INT64_MAX;
}

/* A node of a records-only cluster misses the reports that are sent while it is down. */
static json_t *get_newest_list(const struct doctor *d)
{
    json_t *newest = doctor_get_from_any(d, LIST_PATH);
    for (size_t i = 0; newest != NULL && age_of(newest) > LATE_MS && i < d->config->n_nodes; i++) {
        json_t *list = NULL;
        int status = doctor_get_internal(d, &d->config->nodes[i], LIST_PATH, &list);
        if (status == 200 && age_of(list) < age_of(newest)) {
            json_decref(newest);
            newest = json_incref(list);
        }
        json_decref(list);
    }
    return newest;
}

void doctor_check_backup(struct doctor *d)
{
    bool has_key = check_key(d);
    const json_t *answer =
        config_is_records_only(d->config) ? get_newest_list(d) : doctor_get_from_any(d, LIST_PATH);
    const json_t *age = json_object_get(answer, "age_ms");
    const json_t *backups = json_object_get(answer, "backups");
    if (answer == NULL && config_is_records_only(d->config)) {
        doctor_report(d, FINDING_UNUSED, "`weir backup list TARGET` shows the age of a backup.",
                      "no node reports backups: they are down, or run version 0.4");
    } else if (answer == NULL) {
        doctor_report(d, FINDING_UNKNOWN,
                      "Start the nodes. `weir backup list TARGET` works without them.",
                      "no node says how old the backup is");
    } else if (json_is_integer(age)) {
        report_all(d, json_integer_value(age), backups);
    } else if (has_key || json_array_size(backups) > 0) {
        doctor_report(
            d, FINDING_WARNING,
            "Run `systemctl enable --now weir-backup`, or `weir backup run TARGET`, and "
            "wait for its first pass. A restored or recovered cluster needs an empty target.",
            "no backup is complete yet");
    } else {
        doctor_report(d, FINDING_UNUSED,
                      "Run `weir backup keygen FILE`, then `systemctl enable --now weir-backup`.",
                      "the %s has no backup",
                      config_is_records_only(d->config) ? "cluster" : "site");
    }
}
