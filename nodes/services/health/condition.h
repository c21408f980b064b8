/* What is wrong with this node, for /readyz and for the administration page. The parts of a node
 * publish it as gauges, since the log runs on threads of its own. Front loop. */
#ifndef NODES_SERVICES_HEALTH_CONDITION_H
#define NODES_SERVICES_HEALTH_CONDITION_H

#include "base/metrics.h"
#include "nodes/homes/problems.h"
#include "nodes/runtime/role.h"

enum condition_gauge {
    CONDITION_COPIES_LACKING,
    CONDITION_DATA_MISSING,
    CONDITION_LINE_DIFFERS,
    CONDITION_SETTINGS_DIFFER,
    CONDITION_VIDEO_FAILING,
    CONDITION_VIDEO_FULL,
    CONDITION_READY_FOR_VIEWERS,
    CONDITION_GAUGES
};
struct metric *condition_gauge(enum condition_gauge which);
/* The counter of objects in the bucket that the scrub could not repair. */
struct metric *condition_bucket_losses(void);
/* A gauge of the log role, over all shards; 0 without that role. */
int64_t condition_of_log(const struct config *config, const char *name);
/* What each local replica of `lifecycle` can still append on a full disk. UINT64_MAX: unknown. */
uint64_t condition_log_reserved_bytes(const struct config *config);

struct log_disk {
    int64_t delay_ms;
    bool is_slower_than_peers;
    bool avoids_leading; /* it is that slow, or was so recently */
};
/* The worst of all shards. */
struct log_disk condition_log_disk(const struct config *config);

/* The gauges of nodes/program/disk_watch.h. Both folders may be on one disk. */
enum condition_disk { CONDITION_DATA_DISK, CONDITION_MEDIA_DISK, CONDITION_DISKS };
const char *condition_disk_name(enum condition_disk disk);
struct metric *condition_disk_delay_ms(enum condition_disk disk);
struct metric *condition_disk_slow_ms(enum condition_disk disk);
bool condition_data_disk_is_slow(void);

/* Adds what the status, the admin screen and the doctor show about this node. A node that has only
 * the role `log` has no client and no views. */
void condition_problems(const struct node *node, struct problems *list);
/* weir_client_silent_ns, or 0 if the own disk explains the silence. It is a hindrance then. */
uint64_t condition_silent_ns(const struct node *node);

/* Why this node is no working member of its cluster, with the remedy; NULL: it is one. */
const char *condition_hindrance(const struct node *node);
/* The same without the lack of a quorum, which may be the fault of other nodes. */
const char *condition_defect(const struct node *node);
/* Its configuration and another node's differ in an option that affects the whole site. */
bool condition_settings_differ(const struct node *node);
/* True if the site has no other node, to which viewers and encoders could move. */
bool condition_is_only_node(const struct node *node);

#endif
