/* The key of backups, and their age as `weir backup run` has reported it to the cluster. */
#include "clients/cli/backup/backup.h"
#include "nodes/doctor/request.h"
#include "views/backup.h"

#define MINUTE_MS 60000
#define OLD_MS    (60 * MINUTE_MS) /* as for the alert WeirBackupOld */

#define SEE_SERVICE "On the machine that makes it, see `systemctl status weir-backup`."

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

static bool any_has_media(const json_t *backups)
{
    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (json_is_true(json_object_get(json_array_get(backups, i), "media"))) {
            return true;
        }
    }
    return false;
}

static void report_age(const struct doctor *d, json_int_t age_ms, const json_t *backups)
{
    const struct doctor_text text =
        doctor_text("the newest backup is %lld minutes old, and has %s", age_ms / MINUTE_MS,
                    any_has_media(backups) ? "recordings" : "no recordings (--media)");
    if (age_ms > BACKUP_HOLD_MS) {
        doctor_report(d, FINDING_PROBLEM, SEE_SERVICE " After a day, a backup can get a gap.", "%s",
                      text.text);
    } else if (age_ms > OLD_MS) {
        doctor_report(d, FINDING_WARNING, SEE_SERVICE, "%s", text.text);
    } else {
        doctor_good(d, "%s", text.text);
    }
}

void doctor_check_backup(struct doctor *d)
{
    bool has_key = check_key(d);
    const json_t *answer = doctor_get_from_any(d, "/api/admin/backups");
    const json_t *age = json_object_get(answer, "age_ms");
    const json_t *backups = json_object_get(answer, "backups");
    if (answer == NULL) {
        doctor_report(d, FINDING_UNKNOWN,
                      "Start the nodes. `weir backup list TARGET` works without them.",
                      "no node says how old the backup is");
    } else if (json_is_integer(age)) {
        report_age(d, json_integer_value(age), backups);
    } else if (has_key || json_array_size(backups) > 0) {
        doctor_report(d, FINDING_WARNING,
                      "Run `systemctl enable --now weir-backup`, or `weir backup run TARGET`, and "
                      "wait for its first pass.",
                      "no backup is complete yet");
    } else {
        doctor_report(d, FINDING_UNUSED,
                      "Run `weir backup keygen FILE`, then `systemctl enable --now weir-backup`.",
                      "the site has no backup");
    }
}
