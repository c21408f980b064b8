/* The reports of `weir backup run`, and what operators see of them. A report has ages instead of
 * times, so the clock of the backup's machine does not matter. Loop thread. */
#ifndef NODES_SERVICES_BACKUPS_REPORTS_H
#define NODES_SERVICES_BACKUPS_REPORTS_H

#include <jansson.h>

#include "nodes/runtime/role.h"
#include "views/backup.h"

#define BACKUP_TARGET_MAX  600
#define BACKUP_REPORTS_MAX 64

/* Those in the node's views. */
struct backup_reports backup_reports_of(const struct node *node);

/* Both fill some fields of `m`. `last` is that backup's previous report, or NULL. */
void backup_report_read_times(const json_t *report, int64_t now_ms, Weir__PrivateBackup *m);
void backup_report_read_health(const json_t *report, const Weir__PrivateRecord *last,
                               Weir__PrivateBackup *m);
/* The newest report of that target. False: there is none. */
bool backup_find_by_target(const struct backup_reports *reports, const char *target,
                           char ret_name[PRIVATE_NAME_MAX + 1]);
/* The response of GET /api/admin/backups. The caller frees it. */
int backup_list_json(const struct backup_reports *reports, int64_t now_ms, json_t **ret_list);

/* Keeps the metrics weir_backup_* up to date. `reports` is borrowed; NULL: those in the views. */
struct backup_gauge;
int backup_gauge_new(const struct node *node, const struct backup_reports *reports,
                     struct backup_gauge **ret_gauge, struct error *err);
void backup_gauge_free(struct backup_gauge *gauge); /* may be NULL */

#endif
