/* Asks the cluster of which partitions a node and its instances are homes. Calls block. */
#ifndef CLIENTS_BACKUP_SHARES_LOCAL_HOMES_H
#define CLIENTS_BACKUP_SHARES_LOCAL_HOMES_H

#include "clients/backup/source.h"

struct local_home {
    uint32_t partition; /* of `lifecycle` */
    uint32_t node_id;
    struct config_address at;
    bool may_write; /* the partition's share */
    uint32_t rank;  /* among those that may; 0 is preferred */
};
struct local_homes {
    struct local_home *at;
    size_t n, cap;
};

/* Replaces the contents of the list. The caller frees homes->at, also after a failure. */
int local_homes_ask(struct source *source, uint32_t node_id, struct local_homes *homes,
                    struct error *err);

#endif
