/* What a node checks once a second: its data folder, its certificates, its keys and its readiness.
 *
 * The file `reserve` in the data folder occupies some space. It is deleted when the disk has no
 * free byte, so that the node can still start and delete recordings, and is made again when there
 * is space. Front loop. */
#ifndef NODES_PROGRAM_WATCH_H
#define NODES_PROGRAM_WATCH_H

#include "base/logging.h"
#include "config/release.h"
#include "net/tls.h"
#include "nodes/program/disk_watch.h"
#include "nodes/runtime/role.h"
#include "store/video_health.h"

struct watched_certificate {
    const struct tls_net *net; /* NULL: none */
    struct log_throttle warnings;
};

struct watch {
    struct node *node;
    struct env_timer timer;
    struct watch_probe *probe; /* NULL: none runs */
    struct watched_certificate between_nodes, for_viewers;
    void (*fatal)(void *data, const char *reason);
    void *fatal_data;
    struct log_throttle key_warnings;
    unsigned misfit_ticks; /* in a row */
    unsigned foreign_ticks;
    enum release_id marked; /* in the data folder */
    bool has_signal_file;   /* nodes/services/viewers/unconfirmed.h */
    bool is_ready_for_viewers;
    unsigned rejoining_s, ready_s;
    uint64_t n_refusals; /* of the client, at the last tick */
    struct video_health video;
    struct disk_watch data_disk, media_disk;
};

/* Deletes or makes the reserve, and measures the space, before the data folder is opened. It waits
 * for the disk. */
void watch_reserve(struct env *env, const struct config *config);
/* Whether the certificate ends within tls_net_warning_s. */
bool watch_ends_soon(struct env *env, const struct tls_net *net);
/* Sets its metrics. `use` is "nodes" or "viewers". */
void watch_measure_certificate(const struct tls_net *net, const char *use);

/* The certificates may be NULL, and must outlive the watch. */
int watch_start(struct watch *w, struct node *node, const struct tls_net *between_nodes,
                const struct tls_net *for_viewers, struct error *err);
/* `fatal` is called when the node must not continue. It stops the watch. */
void watch_on_fatal(struct watch *w, void (*fatal)(void *data, const char *reason), void *data);
/* Also for a zeroed one. */
void watch_stop(struct watch *w);
/* Does not wait for the next tick. */
void watch_update_readiness(struct watch *w);

#endif
