#include "nodes/broker/transactions/pause.h"

#include <string.h>

#include "log/transactions/stable.h"

#define STEP(name) WEIR__BROKER_OFFSETS_REQUEST__PAUSE__##name

/* NULL: it is of another topic than `groups`. */
static struct groups_part *part_of_replica(const struct replica *r)
{
    struct coordinator *co = r->broker->coordinator;
    bool is_part = strcmp(r->topic->name, CONFIG_TOPIC_GROUPS) == 0 && r->partition < co->n_parts;
    return is_part ? &co->parts[r->partition] : NULL;
}

bool txn_is_used_in(const struct replica *r)
{
    struct groups_part *part = part_of_replica(r);
    if (part != NULL) {
        return txn_count(part) > 0;
    }
    return open_table_is_used(partition_transactions(group_partition(r->group)));
}

static int check_term(const struct txn_pause *pause, int status)
{
    const struct replica *r = pause->replica;
    if (status == 0 && (r->group == NULL || replica_term(r) != pause->term)) {
        return WEIR_ENOTLEADER;
    }
    return status;
}

/* --- Commits --- */

static void on_commits_stored(struct groups_read *read, int status)
{
    struct txn_pause *pause = container_of(read, struct txn_pause, read);
    pause->cb(pause, check_term(pause, status));
}

static int pause_commits(struct txn_pause *pause, bool begins)
{
    struct groups_part *part = part_of_replica(pause->replica);
    int rv = part != NULL ? part_ready(part) : WEIR_EINVAL;
    if (rv != 0) {
        return rv;
    }
    const uint64_t now_ns = env_now_ns(pause->replica->broker->env);
    /* The count begins again after a restart, and a single node may keep its term. */
    pause->progress = part->leading_since_ns + part->txns.n_commits;
    if (!begins) {
        part_txns_resume(part);
    } else if (now_ns >= part->txns.paused_until_ns) {
        part->txns.paused_until_ns = now_ns + TXN_PAUSE_MS * UINT64_C(1000000);
    }
    return part_read(part, &pause->read, on_commits_stored);
}

/* --- Compaction --- */

static void on_compaction_known(struct group_read *read, int status)
{
    struct txn_pause *pause = read->data;
    struct partition_compaction decided;
    int rv = check_term(pause, status);
    if (rv == 0) {
        partition_compaction(group_partition(pause->replica->group), &decided);
        pause->progress = (uint64_t)group_compaction_end(pause->replica->group).v;
        pause->tombstones_ms = decided.tombstones_ms;
    }
    if (rv == 0 && pause->resumes) { /* only now, or the overdue round would change `progress` */
        group_pause_compaction(pause->replica->group, false);
    }
    pause->cb(pause, rv);
}

int txn_pause(struct replica *r, Weir__BrokerOffsetsRequest__Pause step, struct txn_pause *pause,
              txn_pause_cb cb)
{
    *pause = (struct txn_pause){.term = replica_term(r), .replica = r, .cb = cb};
    if (step == STEP(PAUSE_COMMITS) || step == STEP(RESUME_COMMITS)) {
        return pause_commits(pause, step == STEP(PAUSE_COMMITS));
    }
    if (step != STEP(PAUSE_COMPACTION) && step != STEP(RESUME_COMPACTION)) {
        return WEIR_EINVAL;
    }
    pause->resumes = step == STEP(RESUME_COMPACTION);
    if (!pause->resumes) {
        group_pause_compaction(r->group, true);
    }
    pause->read.index.data = pause;
    return group_read_index(r->group, &pause->read.index, on_compaction_known);
}
