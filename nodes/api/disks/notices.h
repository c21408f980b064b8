/* Mails and pushes about disks. Other notifications wait in the log, which a full or frozen disk
 * stops, so these are sent directly. Only this process remembers who got one. Loop thread. */
#ifndef NODES_API_DISKS_NOTICES_H
#define NODES_API_DISKS_NOTICES_H

#include "nodes/api/api.h"

struct disk_notice {
    const char *key;   /* in mails.arb */
    const char *name;  /* of the channel or node */
    const char *path;  /* of the screen with the details */
    int64_t full_in_s; /* -1: unknown */
};

struct disk_notices {
    struct api *api;
    struct memo sent;
    struct list sending;
    unsigned n_sending;
};

void disk_notices_init(struct disk_notices *all, struct api *api);
void disk_notices_close(struct disk_notices *all);
/* Repeat it while the cause lasts. The user's mailbox and each browser get it once a day. */
void disk_notices_offer(struct disk_notices *all, const struct disk_notice *notice,
                        const char *user);

#endif
