/* What a replica finds when it opens: its snapshot and votes, and whether it is amnesiac. */
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "base/logging.h"
#include "base/system/damage_count.h"
#include "consensus/group_impl.h"
#include "log/damage.h"

/* The vote log's term and vote apply, or, if it has none yet, the metadata's. */
static int open_votes(struct group *g, const struct partition_meta *meta, struct error *err)
{
    enum vote_state state;
    if (gate_attach(g, &state) != 0) {
        return error_set(err, WEIR_ENOMEM, "%s: the vote log is full or out of memory", g->dir);
    }
    if (state == VOTES_LOST && g->options.first_leader != 0 && storage_last(g) == 0 &&
        g->term == 0 && g->votes.term == 0) {
        state = VOTES_NONE; /* like an empty disk, which may still found a new group */
    }
    if (!meta->votes_shared && g->term > g->votes.term) {
        vote_log_clear_progress(&g->votes); /* a recovery has written this log, with new indexes */
    }
    bool newer = g->votes.term > g->term || (g->votes.term == g->term && g->votes.vote != 0);
    if (state == VOTES_KNOWN && (newer || (meta->votes_shared && g->votes.term == g->term))) {
        g->term = g->votes.term;
        g->vote = g->votes.vote;
        g->term_durable = g->term;
        return 0;
    }
    if (!meta->votes_shared && state != VOTES_LOST) {
        if (storage_last(g) > 0 || g->term > 0) {
            storage_promise(g, g->term, g->vote); /* missing there, or older */
        }
        return 0;
    }
    /* Votes are missing. */
    log_error("raft_votes_lost", "group=%u term=%llu", g->options.id, (unsigned long long)g->term);
    g->term = g->votes.term > g->term ? g->votes.term : g->term;
    g->vote = 0;
    g->term_durable = g->term;
    g->votes_shared = true;
    g->recovering = true;
    return g->lost_only_votes ? 0 : storage_save_meta(g, err); /* see continue_if_sole_voter */
}

/* The vote log is outside the replica's folder, so it notices a folder that has gone back. */
static int check_progress(struct group *g, bool was_amnesiac, struct error *err)
{
    const raft_index last = storage_last(g);
    if (was_amnesiac || last == 0 || !vote_log_knows_later(&g->votes, last) ||
        fault_on("old_folder_unnoticed")) {
        return 0;
    }
    damage_count(DAMAGED_LOG);
    log_error("raft_old_copy", "dir=" LOG_Q " last=%llu", g->dir, (unsigned long long)last);
    partition_reject(g->partition, LOG_OLD_COPY);
    g->recovering = true;
    g->lost_only_votes = false;
    return storage_save_meta(g, err);
}

static int open_snapshot(struct group *g, struct error *err)
{
    struct partition_meta meta;
    partition_meta(g->partition, &meta);
    /* When the end of the log is lost, the snapshot may cover lost entries. */
    bool gone = meta.recovering && storage_last(g) < meta.snapshot_index.v;
    if (meta.snapshot_index.v > 0 && !gone) {
        g->snapshot.config = malloc(meta.snapshot_config_len);
        if (g->snapshot.config == NULL) {
            return error_set(err, WEIR_ENOMEM, "no memory for a configuration");
        }
        memcpy(g->snapshot.config, meta.snapshot_config, meta.snapshot_config_len);
        g->snapshot.config_len = meta.snapshot_config_len;
        g->snapshot.index = meta.snapshot_index.v;
        g->snapshot.term = meta.snapshot_term.v;
        g->snapshot.config_index = meta.snapshot_config_index.v;
        g->snapshot_given = g->snapshot.index;
    }
    if (storage_last(g) >= g->snapshot.index) {
        return 0;
    }
    /* Entries that a snapshot covers were durable before it was taken. So the end of the log is
     * lost, and no other check found that. */
    log_error("raft_log_lost", "dir=" LOG_Q " last=%llu snapshot=%llu", g->dir,
              (unsigned long long)storage_last(g), (unsigned long long)g->snapshot.index);
    free(g->snapshot.config);
    memset(&g->snapshot, 0, sizeof(g->snapshot));
    g->recovering = true;
    g->lost_only_votes = false;
    return storage_save_meta(g, err);
}

int storage_open(struct group *g, struct error *err)
{
    struct partition_meta meta;
    partition_meta(g->partition, &meta);
    g->term = g->term_durable = meta.term.v;
    g->vote = meta.vote;
    g->votes_shared = meta.votes_shared;
    g->recovering = meta.recovering;
    g->target_role = meta.target_role;
    g->started_index = meta.started_index.v;
    g->lost_only_votes = partition_opened_with_all_entries(g->partition);
    int rv = open_snapshot(g, err);
    if (rv != 0) {
        return rv;
    }
    partition_meta(g->partition, &meta);
    rv = open_votes(g, &meta, err);
    if (rv == 0) {
        rv = check_progress(g, !g->lost_only_votes, err);
    }
    g->lost_only_votes &= g->recovering;
    return rv;
}

int storage_reopen(struct group *g, struct error *err)
{
    free(g->snapshot.config);
    memset(&g->snapshot, 0, sizeof(g->snapshot));
    return open_snapshot(g, err);
}
