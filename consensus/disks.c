#include "consensus/disks.h"

#include <assert.h>
#include <stddef.h>
#include <sys/param.h>

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  (1000 * NS_PER_MS)

#define FAR_SLOWER      4 /* factor */
#define OUTLIER_MS_MIN  150
#define SUSPECT_MS_MIN  500
#define REPORT_VALID_NS (3 * NS_PER_S)
/* A sample is judged 1.5 s late. By then, peers that paused at the same time have reported it. */
#define JUDGED_AFTER_SAMPLES 12
#define SAMPLES_PER_PROBE    4
#define SLOW_TOTAL_NS        (3 * NS_PER_S)
#define TOTAL_NS_MAX         (4 * NS_PER_S)
#define TOTAL_DECAY          60
#define SLOW_NS              (10 * NS_PER_S)
#define RECOVERY_NS          (300 * NS_PER_S)
/* Disks that stop within this time have paused together. */
#define TOGETHER_NS (300 * NS_PER_MS)

static uint32_t to_ms(uint64_t ns)
{
    return (uint32_t)MIN(ns / NS_PER_MS, UINT32_MAX);
}

static uint64_t left_ns(uint64_t end_ns, uint64_t now_ns)
{
    return end_ns > now_ns ? end_ns - now_ns : 0;
}

/* --- Peers --- */

static const struct disk_peer *find_peer(const struct disks *d, uint32_t id)
{
    assert(id != 0);
    for (unsigned i = 0; i < DISKS_PEERS_MAX; i++) {
        if (d->peers[i].id == id) {
            return &d->peers[i];
        }
    }
    return NULL;
}

static bool is_recent(const struct disk_peer *peer, uint64_t now_ns)
{
    return peer->id != 0 && now_ns < peer->received_ns + REPORT_VALID_NS;
}

void disks_take(struct disks *d, uint32_t peer_id, const struct disk_report *report,
                uint64_t now_ns)
{
    struct disk_peer *oldest = &d->peers[0];
    uint64_t healthy_ns = 0;
    for (struct disk_peer *peer = d->peers; peer < d->peers + DISKS_PEERS_MAX; peer++) {
        if (peer->id == peer_id) {
            healthy_ns = peer->healthy_ns;
            *peer = (struct disk_peer){0};
        }
        if (peer->received_ns < oldest->received_ns) {
            oldest = peer;
        }
    }
    if (report == NULL) {
        return;
    }
    if (report->recovery_ms > 0) {
        healthy_ns = now_ns + MIN(report->recovery_ms * NS_PER_MS, RECOVERY_NS);
    }
    *oldest = (struct disk_peer){
        .id = peer_id, .received_ns = now_ns, .healthy_ns = healthy_ns, .report = *report};
}

uint32_t disks_peer_recovery_ms(const struct disks *d, uint32_t peer_id, uint64_t now_ns)
{
    const struct disk_peer *peer = find_peer(d, peer_id);
    return peer != NULL ? to_ms(left_ns(peer->healthy_ns, now_ns)) : 0;
}

const struct disk_report *disks_peer(const struct disks *d, uint32_t peer_id)
{
    const struct disk_peer *peer = find_peer(d, peer_id);
    return peer != NULL ? &peer->report : NULL;
}

bool disks_peer_is_fitter(const struct disks *d, uint32_t peer_id, uint64_t stalled_ns,
                          uint64_t now_ns)
{
    const struct disk_peer *peer = find_peer(d, peer_id);
    if (peer == NULL) {
        return true;
    }
    uint64_t synced_ago_ns = now_ns - peer->received_ns + peer->report.synced_ago_ms * NS_PER_MS;
    return is_recent(peer, now_ns) && synced_ago_ns + TOGETHER_NS < stalled_ns &&
           peer->report.peak_ms < to_ms(stalled_ns) / FAR_SLOWER;
}

/* --- The own disk --- */

static bool is_outlier(const struct disks *d, uint32_t delay_ms, uint64_t now_ns)
{
    unsigned n_peers = 0;
    unsigned n_faster = 0;
    if (delay_ms < OUTLIER_MS_MIN) {
        return false;
    }
    for (const struct disk_peer *peer = d->peers; peer < d->peers + DISKS_PEERS_MAX; peer++) {
        if (is_recent(peer, now_ns)) {
            n_peers++;
            n_faster += peer->report.peak_ms < delay_ms / FAR_SLOWER;
        }
    }
    return n_faster > 0 && 2 * n_faster >= n_peers;
}

bool disks_is_fast(const struct disks *d, const struct disk_report *report)
{
    return report->grade != DISK_SLOW &&
           report->peak_ms < MAX(OUTLIER_MS_MIN, d->own.peak_ms / FAR_SLOWER);
}

bool disks_would_block(const struct disks *d)
{
    return d->own.peak_ms >= OUTLIER_MS_MIN || d->own.grade != DISK_HEALTHY;
}

bool disks_is_suspect(const struct disks *d, uint64_t now_ns)
{
    return d->own.peak_ms >= SUSPECT_MS_MIN && is_outlier(d, d->own.peak_ms, now_ns);
}

void disks_synced(struct disks *d, uint64_t began_ns, uint64_t now_ns)
{
    assert(began_ns <= now_ns);
    d->latency_ns = now_ns - began_ns;
    d->synced_ns = now_ns;
}

static void judge(struct disks *d, uint32_t delay_ms, uint64_t now_ns)
{
    if (!is_outlier(d, delay_ms, now_ns)) {
        d->outlier_total_ns -= MIN(d->outlier_total_ns, DISKS_SAMPLE_NS / TOTAL_DECAY);
        return;
    }
    /* On an idle disk, several samples repeat one sync. Together they add only its duration. */
    uint64_t added_ns = MIN(DISKS_SAMPLE_NS, delay_ms * NS_PER_MS / SAMPLES_PER_PROBE);
    d->outlier_total_ns = MIN(d->outlier_total_ns + added_ns, TOTAL_NS_MAX);
    if (d->outlier_total_ns >= SLOW_TOTAL_NS) {
        d->healthy_ns = now_ns + RECOVERY_NS;
    }
}

static void update_grade(struct disks *d, uint64_t now_ns)
{
    uint64_t recovery_ns = left_ns(d->healthy_ns, now_ns);
    d->own.recovery_ms = to_ms(recovery_ns);
    if (recovery_ns == 0) {
        d->own.grade = DISK_HEALTHY;
    } else if (recovery_ns > RECOVERY_NS - SLOW_NS) {
        d->own.grade = DISK_SLOW;
    } else {
        d->own.grade = DISK_RECOVERING;
    }
}

/* Only once. Peers repeat what this node has told them, so each round trip would prolong it. */
void disks_resume_recovery(struct disks *d, uint32_t recovery_ms, uint64_t now_ns)
{
    if (recovery_ms == 0 || d->healthy_ns != 0) {
        return;
    }
    d->healthy_ns = now_ns + MIN(recovery_ms * NS_PER_MS, RECOVERY_NS - SLOW_NS);
    update_grade(d, now_ns);
}

void disks_sample(struct disks *d, uint64_t waits_ns, uint64_t now_ns)
{
    uint32_t delay_ms = to_ms(MAX(d->latency_ns, waits_ns));
    judge(d, d->samples_ms[(d->n_samples - JUDGED_AFTER_SAMPLES) % DISKS_SAMPLES], now_ns);
    d->samples_ms[d->n_samples++ % DISKS_SAMPLES] = delay_ms;
    d->own =
        (struct disk_report){.delay_ms = delay_ms, .synced_ago_ms = to_ms(now_ns - d->synced_ns)};
    update_grade(d, now_ns);
    for (unsigned i = 0; i < DISKS_SAMPLES; i++) {
        d->own.peak_ms = MAX(d->own.peak_ms, d->samples_ms[i]);
    }
}
