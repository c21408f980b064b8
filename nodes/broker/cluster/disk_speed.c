#include "nodes/broker/cluster/disk_speed.h"

#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"

_Static_assert(DISKS_SAMPLE_NS / 1000 == BROKER_SWEEP_US, "each sweep takes one sample");

#define QUEUED_MS_MAX 10000

/* Longer delays count only while no sync completes. A long queue must not pass for a frozen
 * disk. */
static uint32_t shown_delay_ms(const struct disk_report *own)
{
    uint32_t limit_ms = MAX(own->synced_ago_ms, QUEUED_MS_MAX);
    return MIN(own->delay_ms, limit_ms);
}

static void publish_grade(struct broker *b)
{
    metric_set(b->metrics.disk_grade, vote_log_disks(b->votes)->own.grade);
    b->space.reported_ns = 0;
    b->reported_ns = 0;
}

void disk_speed_tick(struct broker *b, uint64_t now_ns)
{
    struct disks *disks = vote_log_disks(b->votes);
    enum disk_grade before = disks->own.grade;
    vote_log_probe(b->votes); /* also without replicas */
    disks_sample(disks, vote_log_waits_ns(b->votes), now_ns);
    metric_set(b->metrics.sync_delay_ms, shown_delay_ms(&disks->own));
    if (disks->own.grade == before) {
        return;
    }
    publish_grade(b);
    if (before == DISK_HEALTHY) {
        log_warn("disk_slower_than_peers", "shard=%u delay_ms=%u", b->shard, disks->own.peak_ms);
    } else if (disks->own.grade == DISK_HEALTHY) {
        log_info("disk_recovered", "shard=%u", b->shard);
    }
}

void disk_speed_describe(const struct broker *b, Weir__DiskSpeed *ret_message)
{
    const struct disks *disks = vote_log_disks(b->votes);
    weir__disk_speed__init(ret_message);
    ret_message->delay_ms = disks->own.delay_ms;
    ret_message->peak_ms = disks->own.peak_ms;
    ret_message->synced_ago_ms = disks->own.synced_ago_ms;
    ret_message->grade = disks->own.grade;
    ret_message->recovery_ms = disks->own.recovery_ms;
    ret_message->is_suspect = disks_is_suspect(disks, env_now_ns(b->env));
}

uint32_t disk_speed_recovery_ms(const struct broker *b, uint32_t peer_id)
{
    return disks_peer_recovery_ms(vote_log_disks(b->votes), peer_id, env_now_ns(b->env));
}

static void resume_recovery(struct broker *b, uint32_t recovery_ms)
{
    struct disks *disks = vote_log_disks(b->votes);
    enum disk_grade before = disks->own.grade;
    disks_resume_recovery(disks, recovery_ms, env_now_ns(b->env));
    if (disks->own.grade != before) {
        log_info("disk_still_recovering", "shard=%u recovery_ms=%u", b->shard,
                 disks->own.recovery_ms);
        publish_grade(b);
    }
}

void disk_speed_take(struct broker *b, uint32_t peer_id, const Weir__Room *room)
{
    const Weir__DiskSpeed *m = room->disk_speed;
    resume_recovery(b, room->your_recovery_ms);
    if (m == NULL) {
        disks_take(vote_log_disks(b->votes), peer_id, NULL, env_now_ns(b->env));
        return;
    }
    const struct disk_report report = {.delay_ms = m->delay_ms,
                                       .peak_ms = m->peak_ms,
                                       .synced_ago_ms = m->synced_ago_ms,
                                       .grade = (enum disk_grade)MIN(m->grade, DISK_SLOW),
                                       .recovery_ms = m->recovery_ms};
    disks_take(vote_log_disks(b->votes), peer_id, &report, env_now_ns(b->env));
}

static const struct disk_report *report_of(const struct broker *b, uint32_t node_id)
{
    const struct disks *disks = vote_log_disks(b->votes);
    return node_id == b->self->id ? &disks->own : disks_peer(disks, node_id);
}

static bool is_fast(const struct broker *b, uint32_t node_id)
{
    const struct disk_report *report = report_of(b, node_id);
    return report == NULL || disks_is_fast(vote_log_disks(b->votes), report);
}

enum disk_grade disk_speed_grade(const struct broker *b, uint32_t node_id)
{
    const struct disk_report *report = report_of(b, node_id);
    return report != NULL ? report->grade : DISK_HEALTHY;
}

bool disk_speed_has_fast_majority(const struct broker *b, const struct group_member *members,
                                  unsigned n)
{
    unsigned n_voters = 0;
    unsigned n_fast = 0;
    for (unsigned i = 0; i < n; i++) {
        if (members[i].role == GROUP_VOTER) {
            n_voters++;
            n_fast += members[i].connected && is_fast(b, members[i].id);
        }
    }
    return n_fast > n_voters / 2;
}
