/* The sync delay of this node's disk, compared with the delays that its peers report. Each node
 * grades its own disk, so the grade survives a change of controller. A disk is an outlier while it
 * is far slower than those of at least half of the peers. Equally slow disks are all healthy.
 *
 *   HEALTHY --- an outlier for 3 s in total ---> SLOW <--- the same again ---+
 *      ^                                          | no outlier for 10 s      |
 *      +--- no outlier for five minutes ----- RECOVERING --------------------+
 *
 * The total shrinks by a second a minute, so short pauses add up if they recur. Nothing is stored:
 * after a restart, the peers tell a node how long its recovery still lasts. No I/O. */
#ifndef CONSENSUS_DISKS_H
#define CONSENSUS_DISKS_H

#include <stdbool.h>
#include <stdint.h>

#define DISKS_PEERS_MAX 32
#define DISKS_SAMPLE_NS UINT64_C(125000000)
#define DISKS_SAMPLES   32

/* Lower is better. The numbers are sent to other nodes. */
enum disk_grade { DISK_HEALTHY = 0, DISK_RECOVERING = 1, DISK_SLOW = 2 };

struct disk_report {
    uint32_t delay_ms;      /* of the last sync, or of a pending one that takes longer */
    uint32_t peak_ms;       /* the highest delay of the last four seconds */
    uint32_t synced_ago_ms; /* since a sync completed */
    enum disk_grade grade;
    uint32_t recovery_ms; /* until it is healthy, unless it is an outlier again */
};

/* Starts zeroed. */
struct disks {
    struct disk_report own; /* as of the last sample */
    uint64_t latency_ns, synced_ns;
    uint32_t samples_ms[DISKS_SAMPLES];
    uint32_t n_samples;
    uint64_t outlier_total_ns;
    uint64_t healthy_ns; /* the end of its last recovery; 0: it was never slow */
    struct disk_peer {
        uint32_t id;
        uint64_t received_ns;
        uint64_t healthy_ns; /* as above; it outlasts the reports of a restarted peer */
        struct disk_report report;
    } peers[DISKS_PEERS_MAX];
};

void disks_synced(struct disks *d, uint64_t began_ns, uint64_t now_ns);
/* Every DISKS_SAMPLE_NS. `waits_ns` is the age of the oldest pending sync. */
void disks_sample(struct disks *d, uint64_t waits_ns, uint64_t now_ns);
/* `report` NULL: the peer runs 0.4 or older, and measures nothing. */
void disks_take(struct disks *d, uint32_t peer_id, const struct disk_report *report,
                uint64_t now_ns);
/* Takes a peer's disks_peer_recovery_ms for this node. */
void disks_resume_recovery(struct disks *d, uint32_t recovery_ms, uint64_t now_ns);

/* The rest of the last recovery that the peer has reported; 0: none. */
uint32_t disks_peer_recovery_ms(const struct disks *d, uint32_t peer_id, uint64_t now_ns);
/* The peer's last report; NULL: none. */
const struct disk_report *disks_peer(const struct disks *d, uint32_t peer_id);
/* The disk of this report is not slow, and not about to be graded like the own one. */
bool disks_is_fast(const struct disks *d, const struct disk_report *report);
/* The loop should not wait for the own disk now. */
bool disks_would_block(const struct disks *d);
/* The own disk has had a long delay just now, which the peers have not had. */
bool disks_is_suspect(const struct disks *d, uint64_t now_ns);
/* The peer's disk has kept working while the own one has stalled for `stalled_ns`. That is presumed
 * of a peer that measures nothing. */
bool disks_peer_is_fitter(const struct disks *d, uint32_t peer_id, uint64_t stalled_ns,
                          uint64_t now_ns);

#endif
