/* The checks of the cluster after a run's final reads: crashes, equal replicas and views, the
 * backup, and one leader per term. */
#ifndef JEPSEN_CONTROL_AUDIT_H
#define JEPSEN_CONTROL_AUDIT_H

#include "jepsen/control/run.h"
#include "jepsen/hosts/backup.h"

struct audit {
    const struct run_options *options;
    struct hosts *hosts;
    struct hosts_backup *backup; /* is ended */
    struct run_result *result;   /* receives the findings */
};

/* Blocks. */
void audit_cluster(const struct audit *a);

#endif
