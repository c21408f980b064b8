/* `weir backup run` beside a workload, on the clients' machine. Its target, key and output are
 * <work>/backup, backup.key and backup.output. */
#ifndef JEPSEN_HOSTS_BACKUP_H
#define JEPSEN_HOSTS_BACKUP_H

#include "jepsen/hosts/hosts.h"

struct hosts_backup {
    struct host process; /* not a node; pid 0: it does not run */
};

/* Makes the keys, and starts it. */
int hosts_backup_start(const struct hosts *h, struct hosts_backup *backup, const char *program,
                       bool media, struct error *err);
/* Kills it, wherever it is. False: it had ended before. */
bool hosts_backup_kill(struct hosts_backup *backup);

#endif
