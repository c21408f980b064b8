/* The lock of a bucket: the object `lock`, which names its holder and is renewed. It is one line:
 *
 *   weir-backup-lock-1 OWNER MACHINE PID RENEWED_MS
 *
 * OWNER is random. MACHINE stands for the boot and the namespace of PID, so a process that follows
 * a killed one on the same machine need not wait. */
#ifndef CLIENTS_BACKUP_LEASE_H
#define CLIENTS_BACKUP_LEASE_H

#include "clients/backup/target.h"

#define LEASE_MS 120000

struct lease {
    uint64_t owner; /* 0: never taken */
    int64_t renewed_ms;
};
/* Takes, checks or renews it. WEIR_EBUSY: another process has it. */
int lease_hold(struct lease *lease, struct target *t, struct error *err);
void lease_release(struct lease *lease, struct target *t);

#endif
