/* One Raft group: one partition's replica on this node, behind the guards of
 * docs/internals/consensus.md.
 *
 * Everything runs on the env's loop thread. The transport carries all groups of a node. A proposal
 * is one RecordBatch: the leader stamps base offset and append time, proposes it, and reports when
 * it is committed: on a quorum's disks, fdatasynced, and applied here. */
#ifndef CONSENSUS_GROUP_H
#define CONSENSUS_GROUP_H

#include "base/bandwidth.h"
#include "base/env.h"
#include "consensus/cluster_clock.h"
#include "consensus/transport.h"
#include "consensus/vote_log.h"
#include "log/control.h"
#include "log/partition.h"
#include "log/transactions/marker.h"

struct group;

struct group_options {
    /* Limits how fast the replicas of a loop catch up from segments, so that new writes keep their
     * share of the disk and network. Outlives the groups. NULL: unlimited. */
    struct bandwidth *pace;
    /* The time for append times and retention; outlives the group. NULL: this node's clock. */
    const struct cluster_clock *clock;
    uint32_t id;     /* unique in the cluster; carried by every peer frame */
    const char *dir; /* the partition's directory */
    struct partition_options partition;
    struct vote_log *vote_log; /* the node's: terms and votes of all its groups */
    /* The founding voters, the same list on each of them. Empty: this replica joins an existing
     * group and waits to be added. Once the log has a configuration, that one counts. */
    const uint32_t *voters;
    unsigned n_voters;
    uint32_t first_leader; /* this founder campaigns as soon as the group is founded; 0: none */
    bool is_only_node;     /* no other node has the log; counts if the configuration is lost */
    uint32_t heartbeat_ms, election_ms;
    bool may_sleep;              /* an idle group stops its heartbeats (consensus/sleep.c) */
    uint64_t inflight_bytes_max; /* proposed and not yet committed */
    uint64_t free_bytes_min;     /* proposals are refused below this much free disk; 0: no limit */
    /* Retention, decided by the leader. 0: unlimited. */
    uint64_t retain_ms, retain_bytes;
    /* Only group_trim deletes records. With retain_ms 0, it deletes them at any age. */
    bool trims_on_request;
    bool compact;          /* keep only the newest record of each key */
    uint64_t tombstone_ms; /* minimum time a null value is kept; 0: a day */
    /* Compact the newest records, too, once the oldest of those that never were is this old. 0:
     * only by compact_dirty_ppm. */
    uint64_t compact_within_ms;
    uint32_t compact_dirty_ppm; /* as in struct compact_rule */
    uint64_t compact_after_ms;  /* younger records are not compacted, and replace no older ones */
    uint64_t decide_ms;         /* interval of these decisions; 0: 10 s, or a quarter of a shorter
                           retain_ms */
};

/* Called on the loop; they must not close the group. */
struct group_events {
    void *data;
    /* Everything below the partition's new high watermark may be read. Also called after a restart,
     * once the commit index is known. */
    void (*committed)(void *data, struct group *g);
    /* This node became leader, lost leadership, or learned of another leader (0: none known). A new
     * leader is reported only once it may propose. */
    void (*leader_changed)(void *data, struct group *g, uint32_t leader_id);
    /* The replica failed (corrupt files, failed disk): WEIR_ECORRUPT, WEIR_EIO. It no longer leads,
     * votes or acknowledges entries. Reads continue where possible. The text names the failure and
     * the file. */
    void (*failed)(void *data, struct group *g, const struct error *error);
    /* All founders have nothing. False: the group may exist on other servers, so its first entry is
     * not written yet; asked again later. NULL: always true. */
    bool (*may_found)(void *data);
};

/* Opens the partition and starts raft. A corrupt partition is an error here and leaves nothing
 * running. */
int group_open(struct env *env, struct transport *transport, const struct group_options *options,
               const struct group_events *events, struct group **ret_group, struct error *err);
/* Drains, closes and frees; then cb. A leader first tries to transfer leadership, for a fraction of
 * an election timeout, so that a clean stop leaves no time without a leader. No events are sent
 * from here on. Proposals, changes and transfers still in flight complete with WEIR_EUNKNOWN, reads
 * with WEIR_ENOTLEADER. */
void group_close(struct group *g, void (*cb)(void *data), void *data);

/* Appends the configuration of a group whose only member is this voter, for a log that is written
 * without a node (log/writer.h). Errors stick in `out`. */
void group_put_sole_voter(uint32_t id, struct bytes *out);

/* This replica is amnesiac: it lost votes, or entries it had acknowledged. Marks it so, durably,
 * and makes it rejoin like a new server (consensus/bootstrap.h). */
int group_recover(struct group *g, struct error *err);
/* An amnesiac replica that has not regained its former role. */
bool group_recovering(const struct group *g);
/* It has lost entries, and no connected replica has them. */
bool group_is_beyond_repair(const struct group *g);

struct group_propose;
/* status 0: committed, base is the first record's offset. WEIR_EUNKNOWN: leadership was lost first,
 * so the batch may or may not be committed. A batch numbered by its producer can be proposed again,
 * here or elsewhere, and is stored once. */
typedef void (*group_propose_cb)(struct group_propose *req, int status);
struct group_propose {
    void *data;
    group_propose_cb cb;
    uint64_t age_ms; /* time since the first attempt of a numbered batch whose outcome is unknown;
                        else 0 */
    struct log_offset base; /* out */
    int64_t append_ms;      /* out; -1 if repeated: see partition_time_at */
    bool repeated;          /* out: an earlier proposal stored it */
    struct list link;
    uint64_t priv[32];
};
/* Proposes one batch that has passed batch_check. The bytes are copied once, into the entry
 * (libraft owns it then). A numbered batch (log/producers.h) that is already in the log is not
 * stored again: the proposal completes when the stored one is committed.
 *
 * Errors, returned without calling cb: WEIR_ENOTLEADER, WEIR_EBUSY (too much in flight),
 * WEIR_ENOSPC, WEIR_EIO, WEIR_ENOMEM: this call has not stored the batch. WEIR_EFENCED: a newer
 * incarnation of its producer has written here. WEIR_ESEQUENCE: the producer's previous batch is
 * missing, or the producer is unknown or forgotten. */
int group_propose(struct group *g, struct group_propose *req, const void *batch, size_t len,
                  group_propose_cb cb);

/* All zero: as group_propose. */
struct propose_options {
    /* The records keep their timestamps: an entry of version 2 (log/records/entry.h), which older
     * nodes can't store. A batch with BATCH_ATTRIBUTE_APPEND_TIME gets the append time anyway. */
    bool keeps_times;
    int64_t max_timestamp_ms; /* with keeps_times: from batch_validate */
    bool may_resume;          /* a producer that is unknown here may start at any sequence */
    bool uses_reserve;        /* a full disk does not refuse it */
    /* Of a transactional batch: the serial that its coordinator has confirmed, in this term and
     * since the producer's last group_propose_marker. 0: it can only join an open transaction. */
    uint64_t serial;
};
/* A batch with BATCH_ATTRIBUTE_TRANSACTIONAL that is no repeat, and has the right epoch and
 * sequence, has further errors:
 *
 *   WEIR_ENOTFOUND     serial 0, and its producer has no open transaction with this epoch
 *   WEIR_EBUSY         the producer's earlier transaction still lacks its marker
 *   WEIR_EFENCED       a later transaction of the producer is open
 *   WEIR_EUNAVAILABLE  OPEN_TRANSACTIONS_MAX are open, or damage hides which are
 *
 * WEIR_EEXISTS: the batch is not transactional, but its producer has an open transaction.
 * WEIR_EINVAL: a control batch. */
int group_propose_with(struct group *g, struct group_propose *req, const void *batch, size_t len,
                       const struct propose_options *options, group_propose_cb cb);

/* Proposes a control entry (log/control.h). Same results, except that a full disk does not refuse
 * it. WEIR_ERANGE: a CONTROL_START above partition_deletable_offset. */
int group_propose_control(struct group *g, struct group_propose *req, const struct control *control,
                          group_propose_cb cb);

/* --- Members --- */

enum group_role {
    GROUP_NONE,
    GROUP_LEARNER, /* learner: has the log, does not vote */
    GROUP_VOTER,
    GROUP_SPARE, /* being added: in the configuration, without the log; only reported, never
                    requested */
};

struct group_change;
/* 0: committed. WEIR_EUNKNOWN: leadership was lost first; read group_members on the new leader.
 * WEIR_EUNAVAILABLE: the server did not catch up in time to become a voter and keeps its role. */
typedef void (*group_change_cb)(struct group_change *req, int status);
struct group_change {
    void *data;
    group_change_cb cb;
};
/* Adds a server, changes its role or removes it. Only on the leader, and not for the leader itself
 * (transfer first). One change at a time. A future voter should have caught up as a learner:
 * libraft waits for a few rounds of at most 5 s. Errors, returned without calling cb:
 * WEIR_ENOTLEADER; WEIR_EINVAL; WEIR_EBUSY (another change or a transfer is in progress, or the
 * last change is not committed yet); WEIR_ERANGE (too many members); WEIR_EUNAVAILABLE (no majority
 * of the new set of voters is reachable). The request stays valid until the callback, which must
 * not close the group. */
int group_change(struct group *g, struct group_change *req, uint32_t server_id,
                 enum group_role role, group_change_cb cb);

struct group_transfer;
/* 0: the target leads. WEIR_ETIMEOUT: the transfer did not start, and this node still leads.
 * WEIR_EUNKNOWN: the target was asked to campaign, and is not known to lead. */
typedef void (*group_transfer_cb)(struct group_transfer *req, int status);
struct group_transfer {
    void *data;
    group_transfer_cb cb;
};
/* Transfers leadership to a voter (0: the most up-to-date one). Proposals are refused with
 * WEIR_EBUSY until the outcome, at most two election timeouts. Errors, returned without calling cb:
 * WEIR_ENOTLEADER, WEIR_EBUSY, WEIR_EINVAL (no voter), WEIR_EUNAVAILABLE (not connected). */
int group_transfer(struct group *g, struct group_transfer *req, uint32_t target_id,
                   group_transfer_cb cb);

/* Server `id` is unfit to lead, because its disk is full or slow. While another connected voter is fit, an
 * unfit server campaigns later. It accepts a leadership transfer only if no fit voter except the
 * sender is connected. A leader that closes offers its place to fit servers first. Without any fit
 * server, an unfit one leads. */
void group_set_unfit(struct group *g, uint32_t id, bool unfit);
/* Too many voters are out of disk space: refuses proposals with WEIR_ENOSPC, as if this node's own
 * disk were full. */
void group_set_scarce(struct group *g, bool scarce);
/* Takes these options anew: those of retention and compaction, and the spans of segments. */
void group_set_limits(struct group *g, const struct group_options *options);
/* A compacted partition postpones its next decisions of retention and compaction. The pause ends by
 * itself, and repeating it postpones no decision for more than GROUP_PAUSE_MS. */
#define GROUP_PAUSE_MS 30000
void group_pause_compaction(struct group *g, bool pauses);
/* A running pause lasts GROUP_PAUSE_MS from now, and may postpone a decision for up to
 * GROUP_PAUSE_MS_MAX. */
#define GROUP_PAUSE_MS_MAX 3600000
void group_extend_pause(struct group *g);
/* The end of the last round of compaction, also of one that this leader has only proposed. */
struct log_offset group_compaction_end(const struct group *g);
/* While set, this server decides no retention and no compaction as a leader. */
void group_set_keeps_all(struct group *g, bool keeps_all);
/* On the leader of a group with trims_on_request: proposes to delete the expired records below
 * `limit`. It may do nothing, so the caller repeats it. */
void group_trim(struct group *g, struct log_offset limit);

struct group_member {
    uint32_t id;
    enum group_role role;
    struct log_index match; /* known to be on its disk; for other servers 0, except on the leader */
    bool connected;
    bool is_unconfirmed; /* it may have lost its disk since it acknowledged `match` */
};
/* The newest configuration that this replica has, committed or not. */
unsigned group_members(const struct group *g, struct group_member *out, unsigned max);

/* --- Reads --- */

struct group_read;
/* status 0: everything acknowledged before the read began, anywhere in the cluster, is applied
 * here, below the partition's high watermark. WEIR_ENOTLEADER: leadership was lost first. */
typedef void (*group_read_cb)(struct group_read *req, int status);
struct group_read {
    void *data;
    group_read_cb cb;
    struct log_index index; /* out: the commit index when the read began */
    struct list link;
    uint64_t term, stamp;
};
/* A linearizable read: asks a majority whether this node still leads. WEIR_ENOTLEADER and
 * WEIR_EBUSY are returned without calling cb. */
int group_read_index(struct group *g, struct group_read *req, group_read_cb cb);
/* For longer than an election takes, this replica had no leader or missed committed entries. Its
 * commit index may not advance, so waiting consumers should ask another replica. */
bool group_behind(const struct group *g);

struct group_marker;
/* 0: the transaction is not open here, on this and on any later leader. Else repeat the request. */
typedef void (*group_marker_cb)(struct group_marker *req, int status);
struct group_marker {
    void *data;
    group_marker_cb cb;
    struct group *group;
    struct group_propose propose; /* out: `repeated` if nothing was written, else `base` */
    struct group_read confirm;
};
/* Appends the marker if the transaction with its producer and serial is open. Otherwise it waits
 * until earlier markers are committed, and a majority has confirmed this leader. Neither a full disk
 * nor the bytes in flight refuse it. Errors, returned without calling cb: WEIR_ENOTLEADER,
 * WEIR_EBUSY, WEIR_EIO, WEIR_ENOMEM, WEIR_EUNAVAILABLE (damage hides the open transactions). */
int group_propose_marker(struct group *g, struct group_marker *req, const struct marker *marker,
                         group_marker_cb cb);

/* The disk has not completed a request for two election timeouts: the group neither leads nor
 * campaigns. */
bool group_disk_stalls(const struct group *g);
/* First offset whose batch was appended at or after `ms`, or the high watermark if there is none.
 * Also correct for records that a wrong clock stamped in the future; to the second while they are
 * new. Errors: partition_offset_for_time. */
int group_offset_for_time(struct group *g, int64_t ms, struct log_offset *ret_offset,
                          struct error *err);
/* This replica sends and expects no heartbeats (consensus/sleep.c). */
bool group_sleeps(const struct group *g);
uint32_t group_id(const struct group *g);
bool group_is_leader(const struct group *g);  /* and may propose */
uint32_t group_leader(const struct group *g); /* 0: none known */
/* It has won an election, and may propose once the first entry of its term is committed. */
bool group_is_taking_over(const struct group *g);
struct log_term group_term(const struct group *g);
struct partition *group_partition(struct group *g);
/* Number of unreadable ranges of the log; they are being fetched from the other replicas. The text
 * (unchanged if there are none) says where they are, and whether no replica has a good copy. */
unsigned group_damage(struct group *g, char *ret_text, size_t size);
/* For status: this replica's view. On the leader match[] of peers, 0 elsewhere. */
struct log_index group_match_index(const struct group *g, uint32_t server_id);

#endif
