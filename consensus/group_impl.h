/* Shared by the files of a group. Not for use outside consensus/ (and its fuzzer, which relies only
 * on group.h).
 *
 *   group.c    opening, closing, events
 *   propose.c  proposals and repeated proposals
 *   guard.c    every receive, tick and completion, with the guards of docs/internals/consensus.md
 *   flow.c     every send, with the guards that concern sends; AppendEntries in pieces
 *   storage.c  libraft's raft_io on log/partition.h
 *   catchup.c  followers behind libraft's memory: entries from the leader's segments
 *   sleep.c    idle groups without heartbeats
 *   failover.c elections after a closed link or a leader that steps down */
#ifndef CONSENSUS_GROUP_IMPL_H
#define CONSENSUS_GROUP_IMPL_H

#include <raft.h>

#include "base/fault.h"
#include "base/logging.h"
#include "consensus/ages.h"
#include "consensus/append_clock.h"
#include "consensus/group.h"
#include "consensus/message.h"
#include "consensus/vote_log.h"

#define GROUP_VOTERS_MAX  16 /* members of a configuration: every node is one of `meta` */
#define GROUP_PEERS_MAX   (2 * GROUP_VOTERS_MAX)
#define LEAVE_MS          250 /* how long a closing leader tries to transfer */
#define GROUP_PENDING_MAX 64
#define GROUP_HELD_MAX    256
#define GROUP_HELD_BYTES  (32u << 20)
#define GROUP_RELOADS_MAX 16
/* Unacknowledged pieces per peer; see flow.c. */
#define FLOW_PIECES_MAX 1024
/* Limits of the applied entries that libraft keeps in memory, by bytes and by number. It keeps more
 * than the usual bytes only for a follower that lags. */
#define GROUP_MEMORY_BYTES       (4u << 20)
#define GROUP_MEMORY_USUAL_BYTES (1u << 20)
#define GROUP_MEMORY_STEP_BYTES  (256u << 10)
#define GROUP_MEMORY_STEP_MIN    4u
#ifndef WEIR_RAFT_FAULTS
#define GROUP_MEMORY_ENTRIES_MIN 16u
#define GROUP_MEMORY_ENTRIES     256u
#define GROUP_LOAD_TRAILING                                                                        \
    64u /* entries below the snapshot that a start loads, for followers slightly behind */
#define GROUP_ROUND_MS      5000u /* how long libraft waits for a learner to catch up */
#define FLOW_PIECE_BYTES    (256u << 10)
#define CATCHUP_FETCH_BYTES (1u << 20)
#else
/* The fuzzer's logs are short; these values let them reach every limit. */
#define GROUP_MEMORY_ENTRIES_MIN 4u
#define GROUP_MEMORY_ENTRIES     6u
#define GROUP_LOAD_TRAILING      3u
#define GROUP_ROUND_MS           400u
#define FLOW_PIECE_BYTES         120u
#define CATCHUP_FETCH_BYTES      300u
#endif

/* Guards by number, so that the fuzzer can switch one off. A release has them all. */
enum group_guard {
    GUARD_ORDER_APPEND = 1,   /* 1: drain before truncating, cut at the snapshot */
    GUARD_CLAMP = 2,          /* 2: acknowledge only what was verified */
    GUARD_BARRIER = 3,        /* 3: barrier on election, results held until it is stored */
    GUARD_QUORUM = 4,         /* 4: completions released up to the quorum */
    GUARD_TICK = 5,           /* 5: no tick while appends are in flight; forget silent leaders */
    GUARD_VOTE = 6,           /* 6: second votes, refused pre-votes */
    GUARD_SNAPSHOT = 7,       /* 7: no snapshot over an unapplied configuration */
    GUARD_INSTALL = 8,        /* 8: never let libraft install a snapshot */
    GUARD_CHANGE = 9,         /* 9: one membership change at a time, and never of oneself */
    GUARD_SOLE = 10,          /* 10: a new term for every leadership of a sole voter */
    GUARD_TRANSFER = 11,      /* 11: transfer leadership only to a server with the whole log, with
                               nothing in flight */
    GUARD_GATE = 12,          /* 12: send nothing before term and vote are durable */
    GUARD_READ = 13,          /* 13: linearizable reads ask a majority */
    GUARD_DISK = 14,          /* 14: step down when the disk fails */
    GUARD_FLOW = 15,          /* 15: bounded pieces, commit clamped to the piece */
    GUARD_RELOAD = 16,        /* 16: reload after RAFT_UNAVAILABLE */
    GUARD_STAMP = 17,         /* 13: count only replies to a later round */
    GUARD_REPEAT = 20,        /* not a guard of libraft: store a numbered batch once */
    GUARD_PROMISES = 18,      /* 18: an amnesiac replica rejoins like a new server */
    GUARD_CONTRADICTION = 19, /* 19: drop messages that no correct leader can have sent */
};
#ifdef WEIR_RAFT_FAULTS
extern uint32_t group_guards_off; /* bit per enum group_guard */
bool group_no_memory(void);       /* the fuzzer's: simulates a failed allocation */
static inline bool guard_on(enum group_guard guard)
{
    return (group_guards_off >> guard & 1) == 0;
}
#else
#ifdef WEIR_FAULTS
static inline bool guard_on(enum group_guard guard)
{
    return (faults_guards_off >> guard & 1) == 0;
}
#else
#define guard_on(guard) true
#endif
#define group_no_memory() false
#endif

enum group_phase {
    GROUP_BOOTSTRAP, /* asks its peers whether it has voted or acknowledged anything
                        (bootstrap.h) */
    GROUP_BOOTING,   /* writes the first configuration entry */
    GROUP_REPAIRING, /* what libraft would load is damaged, so libraft waits; see repair.c */
    GROUP_UP,        /* libraft runs */
    GROUP_RELOADING, /* libraft failed; waits for appends in flight, then restarts it from disk */
    GROUP_FAILED,    /* the disk failed; until the process ends */
    GROUP_CLOSING,
};

/* Pieces sent to a peer and not yet acknowledged: a ring. */
struct flow {
    raft_index sent_end; /* 0: nothing known to be in flight */
    raft_term sent_term; /* term of that entry */
    uint64_t bytes;      /* in the ring */
    raft_index commit_sent;
    struct raft_append_entries_result result_sent; /* the last one; term 0: none */
    unsigned head, count;
    struct flow_piece {
        raft_index end;
        uint32_t bytes;
    } *pieces;
};

struct group_peer {
    uint32_t id;
    char address[12];
    struct {
        raft_index first;
        uint64_t at_ns;
    } served;             /* its last fetch that got entries */
    enum group_role role; /* in our newest configuration */
    raft_index match;     /* from delivered results of this term of ours as leader */
    struct flow flow;
    bool unfit;                      /* unfit to lead; members.c */
    bool no_repair;                  /* lacks the entries requested in this round; repair.c */
    bool has_refused_repair;         /* at any time in its present `life` */
    struct peer_compacted compacted; /* its last report; retain.c */
    uint64_t read_echo;              /* 13: newest round it confirmed in this term of ours */
    /* sleep.c */
    bool answered;     /* it acknowledged a heartbeat since the leader became calm */
    bool shares_sleep; /* it relies on this replica's sleep, and is told when that ends */
    /* Bootstrap: it had not founded the group either. `life` is the nonce of its last request,
     * `fence` the entry that must commit before it is welcome, in term `fence_term`. */
    bool unfounded;
    bool asked_back; /* its first question was followed by ours */
    /* It sent a request as an amnesiac replica, or its link closed and it may return as one; and it
     * has acknowledged nothing since. */
    bool lost;
    uint64_t life;
    raft_index fence;
    raft_term fence_term;
};

struct bootstrap {
    uint64_t nonce; /* of this run of the replica */
    uint64_t asked_ns;
    bool lost; /* others have founded the group without this replica, or it took part and forgot */
    bool role_known; /* a leader has reported our former role, and that is on disk */
    bool restart;    /* the replica became amnesiac while libraft ran */
    enum group_role want;
    raft_index floor; /* the leader's commit index when we were welcome; a log that ends below it
                         may lack committed entries */
    struct raft_configuration hidden; /* hidden from libraft while it starts */
};

/* A membership change in progress; see members.c. */
struct membership {
    struct group_change *req; /* NULL: none */
    uint32_t id;
    enum group_role role;
    raft_term term;
    struct raft_change change;
    bool stepping; /* libraft has `change` */
    int status;    /* of the last step */
};

struct transfer {
    struct group_transfer *req; /* NULL: none */
    uint32_t target;
    uint64_t until_ns;         /* deadline for starting it */
    bool started, ended;       /* libraft has `raft`; libraft is done with it */
    struct raft_transfer raft; /* outlives the message that libraft sends */
};

/* One raft_io append that the disk is writing. */
struct group_append {
    struct partition_append req;
    struct list link;
    struct group *group;
    struct raft_io_append *raft_req;
    raft_index last;
    uint64_t bytes, started_ns;
    bool durable;
    struct log_entry entries[];
};

/* A held message: entries wait for appends in flight, results for the barrier. */
struct group_held {
    struct list link;
    struct message m;
    struct group_peer *from;
};

struct catchup {
    struct group_peer *from; /* NULL: none */
    raft_term term;
    raft_index next;   /* first index to request */
    raft_index target; /* fetch at least up to here */
    raft_index asked;  /* first index of the pending request; 0: none */
    uint64_t asked_ns;
    struct log_throttle complaints;
};

/* reads.c */
struct group_reads {
    uint64_t received_ns;     /* last message from a leader */
    raft_index leader_commit; /* highest reported commit index */
    raft_index watched;       /* a reported commit index not reached here yet; 0: none */
    uint64_t watched_ns;      /* since when */
    struct list waiting;      /* of struct group_read, in order */
    unsigned n_waiting;
    uint64_t stamp; /* newest round of confirmations; 0: none */
    uint64_t asked_ns;
};

/* repair.c */
struct repair {
    uint64_t since_ns;  /* when damage was first found; 0: none */
    uint64_t next_ns;   /* no request before this time */
    uint64_t refold_ns; /* nor another attempt to read the transactions */
    raft_index asked;   /* first index of the pending request; 0: none */
    uint32_t asked_id;
    unsigned turn, gap; /* of peers, of gaps */
    bool unrepairable;  /* no connected replica has the entries */
    bool starts_later;  /* in this round, a log was found to start behind the gap's first entry */
    struct log_throttle complaints;
    bool transferring;
    unsigned transfers; /* failed ones */
    struct group_transfer transfer;
};

/* sleep.c; times are those of group_now_ms. */
struct group_sleep {
    uint32_t leader_id;      /* under which this replica sleeps, maybe itself; 0: awake */
    raft_time calm_since_ms; /* of a leader that is awake; 0: not calm */
    raft_time write_ms;      /* asleep: since when writes are unfinished; 0: none is */
    raft_time agreed_ms;     /* last PEER_SLEEP, sent or accepted */
    raft_time rested_ms;     /* last partition_rest */
};

struct group {
    struct env *env;
    struct transport *transport;
    struct partition *partition;
    struct group_options options;
    char *dir;
    struct group_events events;
    enum group_phase phase;
    uint32_t self_id;
    char self_address[12];
    struct group_peer *peers[GROUP_PEERS_MAX];
    unsigned n_peers;
    uint32_t founders[GROUP_VOTERS_MAX]; /* sorted by id */
    unsigned n_founders;

    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    struct append_clock append_clock;
    struct ages ages; /* log_time.c */
    uint64_t ages_noted_ns, ages_saved_ns;
    raft_io_tick_cb raft_tick;
    raft_io_recv_cb raft_recv;
    raft_io_close_cb raft_closed;
    bool raft_started;

    /* On disk besides entries; the newest snapshot may be in memory only (storage.c). */
    raft_term term;
    raft_id vote;
    bool votes_shared; /* the metadata says that the vote log has term and vote */
    struct vote_slot votes;
    raft_term term_durable; /* highest term that is durable in the vote log */
    struct list gated;      /* messages that wait for durable votes; gate.c */
    unsigned n_gated;
    size_t gated_bytes;
    /* The amnesia mark in the metadata: votes or acknowledged entries were lost, and the log is not
     * known to be complete again. Once libraft runs, the replica accepts entries, but neither votes
     * nor campaigns (bootstrap.h). */
    bool recovering;
    bool opened_alone;    /* its log, or an empty one's founders, named no other server */
    bool lost_only_votes; /* it became amnesiac at this opening, with all its entries */
    /* Also in the metadata: the group's commit index when this log was empty, so every entry here
     * was received later (retain.c). 0: unknown. */
    raft_index started_index;
    uint8_t target_role; /* also there: 1 + the role to regain; 0: unknown, or regained */
    struct group_snapshot {
        raft_index index;
        raft_term term;
        raft_index config_index;
        void *config;
        uint32_t config_len;
    } snapshot;
    raft_index snapshot_given;       /* index of the newest one written or being written to disk */
    uint64_t snapshot_bytes_pending; /* bytes applied since then */

    /* Requests of libraft, completed as soon as its call has returned. */
    struct pending_send {
        struct raft_io_send *req;
        int status;
    } sends[GROUP_PENDING_MAX];
    unsigned n_sends;
    struct raft_io_snapshot_put *put;
    struct raft_io_snapshot_get *gets[GROUP_VOTERS_MAX];
    unsigned n_gets;
    bool settling, releasing;

    struct list appends; /* of struct group_append, in order */
    unsigned n_appends;  /* not yet durable */
    uint64_t append_bytes;
    struct list held_appends, held_results;
    unsigned n_held;
    uint64_t held_bytes;
    struct partition_append boot_append;
    struct log_entry boot_entry;
    struct raft_buffer boot_config;
    struct group_append *spare_append; /* for a membership change, whose append must not fail */

    struct membership members;
    struct transfer transfer;
    struct bootstrap bootstrap;
    struct raft_barrier fence; /* bootstrap.c: proves that this node still leads */
    bool fence_pending;
    struct group_change own_change;
    bool unfit;   /* this node is unfit to lead */
    bool leaving; /* group_close was called on a leader, which first tries to transfer leadership */
    struct group_transfer leave;

    /* Guards. */
    raft_index verified;  /* 2: our log equals the current term's leader's up to here */
    raft_index receiving; /* 2: end index of the message being delivered */
    unsigned short was;   /* 3: state and term at the last check */
    raft_term was_term;
    struct raft_barrier barrier;
    bool may_propose;       /* 3: leader, and its barrier is applied */
    unsigned reloads;       /* 16: since the last progress */
    uint64_t answered_ns;   /* 14: when the disk last completed an append */
    bool disk_differs;      /* 14: libraft has entries that the disk rolled back */
    uint64_t refused_ns;    /* 14: when the disk was last full; 0: never */
    struct catchup catchup; /* 8 */
    struct {
        uint64_t decided_ns;
        uint64_t paused_until_ns, extended_until_ns;
        int64_t proposed_upto; /* of a pending round of compaction; else 0 */
        struct group_propose req;
        bool pending;
        raft_index compact_index; /* commit index at the last compaction decision; 0: long ago */
        raft_index start_index;   /* of the last applied entry that has moved the start */
        unsigned rounds;          /* decisions in this term */
        /* Tombstones: every member has compacted up to `settling` since settling_ns, and up to
         * `settled` for long enough. 0: none. */
        raft_term term;
        int64_t settling, settled;
        uint64_t settling_ns;
    } retain;
    struct group_reads reads; /* 13 */
    struct repair repair;
    struct group_sleep sleep;
    struct env_timer failover_timer;
    unsigned failover_tries;
    uint64_t failover_ns; /* when the last leader was lost; 0: never */

    /* Proposals. */
    struct list proposals; /* of struct group_propose, in order of proposing */
    struct list repeats;   /* already in the log, perhaps not committed */
    struct list done;
    uint64_t inflight_bytes;
    uint64_t space_checked_ns, free_bytes;
    bool scarce;    /* too many other voters are out of disk space */
    bool keeps_all; /* group_set_keeps_all */
    struct log_throttle contradictions;
    uint64_t entry_bytes_avg;

    /* Events are sent at the end of a turn. */
    struct env_defer turn;
    uint32_t leader_reported;
    bool failure_reported;
    struct error failure;

    void (*close_cb)(void *data);
    void *close_data;
};

/* group.c */
int group_start_raft(struct group *g, struct error *err);
/* Closes libraft. Appends not durable yet complete with status 0, because an append must not
 * fail. */
void group_stop_raft(struct group *g);
void group_later(struct group *g); /* schedules the end of the turn */
/* The replica failed: steps down, notifies the peers, reports the error. */
void group_fail(struct group *g, const struct error *error);
raft_time group_now_ms(const struct group *g);

/* peers.c */
struct group_peer *group_peer(const struct group *g, uint32_t id);
/* Finds or adds a peer. NULL: no memory, or this node itself. */
struct group_peer *peers_add(struct group *g, uint32_t id);
void peers_follow(struct group *g); /* the configuration may have changed */
void peers_close(struct group *g);
enum group_role configuration_role(const struct raft_configuration *c, uint32_t id);
unsigned configuration_voters(const struct raft_configuration *c);

/* members.c */
bool members_settled(struct group *g); /* the configuration may be changed (guard 9) */
bool members_sole_voter(const struct group *g, const struct raft_configuration *c);
/* This node is unfit to lead and another connected voter is fit. `leader` does not count: it cannot
 * go on leading. */
bool members_defers(const struct group *g, uint32_t leader);
int members_before_start(struct group *g, struct error *err); /* guard 10 */
void members_before_tick(struct group *g);
void members_turn(struct group *g);
void members_abandon(struct group *g); /* fails a change or transfer in progress */
int members_leave(struct group *g, struct group_transfer *req, group_transfer_cb cb);

/* propose.c */
/* At the end of a turn: completes proposals that are committed or whose outcome is unknown. */
void propose_notify(struct group *g);

/* log_time.c */
void log_time_open(struct group *g);
void log_time_tick(struct group *g);
void log_time_close(struct group *g);
int64_t log_time_now(struct group *g);
/* Batches with older append times may be deleted. 0: none, or unknown. */
int64_t log_time_oldest(struct group *g);
/* Records below this offset may be deleted, whatever their append times. */
struct log_offset log_time_expired(struct group *g);
/* Records below this offset are committed, and surely at least this old. */
struct log_offset log_time_older(struct group *g, uint64_t age_ms);

/* storage.c */
void storage_io(struct group *g, struct raft_io *ret_io);
int storage_bootstrap(struct group *g, struct error *err);
int storage_open(struct group *g, struct error *err); /* reads term, vote and snapshot */
/* Durable on return. Used at opening and closing. */
int storage_save_meta(struct group *g, struct error *err);
/* After a reset of the partition: reads its metadata again. */
int storage_reopen(struct group *g, struct error *err);
/* For a log that does not start with entry 1 and lost its newest snapshot. Everything before the
 * start was committed, and `conf`, from a leader, is newer. Written with the next metadata. */
int storage_begin_as_snapshot(struct group *g, const struct raft_configuration *conf,
                              struct error *err);
/* Writes the newest snapshot's metadata if the disk does not have it. */
int storage_save_snapshot(struct group *g, struct error *err);
int storage_save_snapshot_later(struct group *g, struct error *err); /* asynchronous */
raft_index storage_snapshot_stored(const struct group *g);           /* index of the one on disk */
void storage_note_snapshot(struct group *g); /* at a clean close: up to the last applied entry */
/* Term of an entry of our log; 0 where there is none. */
raft_term storage_term(struct group *g, raft_index index);
raft_index storage_last(const struct group *g);
struct log_entry storage_log_entry(const struct raft_entry *e); /* shares the payload */
/* Entries read for one message to a peer. From calloc. */
struct storage_reading {
    struct raft_entry entries[TRANSPORT_IOV_MAX];
    unsigned n;
    raft_index last; /* inclusive */
};
/* A callback for partition_read; `data` is a reading. */
int storage_reading_add(void *data, const struct partition_entry *entry);
/* A frame that was sent has pinned the payloads that it needs. */
void storage_reading_free(struct storage_reading *reading);
/* Sets term and vote. They are durable before the group sends anything else (guard 12). */
void storage_promise(struct group *g, raft_term term, raft_id vote);
void storage_votes_durable(struct group *g);
/* The amnesia mark is on disk on return; term and vote as above. */
int storage_save_mark(struct group *g, raft_term term, raft_id vote, struct error *err);
/* The newest configuration up to `index`, which is not before the snapshot's; else that of the
 * snapshot. Empty if there is none. */
int storage_configuration_at(struct group *g, raft_index index, struct raft_configuration *ret_conf,
                             struct error *err);
/* Memory for one append of one entry; free() it. NULL: none. */
struct group_append *storage_spare_append(void);
void storage_answer_get(struct group *g, struct raft_io_snapshot_get *req);

/* guard.c */
/* contradiction.c. Whether this replica has committed an entry of another term at that index. */
bool guard_contradicts(struct group *g, raft_index index, raft_term term);
/* True, and logged: the message must be dropped. */
bool guard_is_contradiction(struct group *g, const struct group_peer *from,
                            const struct raft_message *m);
void guard_receive(struct group *g, struct group_peer *from, struct message *m);
void guard_tick(struct group *g);
/* Ticks with an expired election timer. */
void guard_campaign(struct group *g);
/* An append is durable, or failed. */
void guard_append_done(struct group *g, struct group_append *a, int status);
/* After every call into libraft: completes its requests and reacts to state changes. */
void guard_settle(struct group *g);
void guard_drop_held(struct group *g);
void guard_drop_held_of(struct group *g, const struct group_peer *peer);
/* Makes a leader step down, by a result of a higher term. */
void guard_step_down(struct group *g);

/* flow.c */
void flow_send(struct group *g, const struct raft_message *m, int *ret_status);
void flow_reset(struct flow *flow);
void flow_acknowledged(struct flow *flow, raft_index match);
void flow_commit_news(struct group *g);
/* Sends an append whose entries stay pinned until they are sent. */
int flow_send_piece(struct group *g, struct group_peer *peer, uint16_t type,
                    const struct raft_append_entries *a);
/* The same for any message whose attachment is entries. */
int flow_send_entries(struct group *g, uint32_t peer_id, uint16_t type, const struct bytes *body,
                      const struct raft_entry *entries, unsigned n);
int flow_send_body(struct group *g, uint32_t peer_id, uint16_t type, const struct bytes *body);

/* catchup.c */
void catchup_start(struct group *g, struct group_peer *from, const struct raft_install_snapshot *s);
void catchup_next(struct group *g); /* requests more entries if it may */
void catchup_fetched(struct group *g, const struct message *m);
void catchup_refused(struct group *g, const struct peer_refused *refused);
void catchup_reset(struct group *g, struct group_peer *from, const struct peer_reset *reset);
void catchup_serve(struct group *g, struct group_peer *to, const struct peer_fetch *fetch);

/* gate.c */
int gate_attach(struct group *g, enum vote_state *ret_state);
bool gate_is_open(const struct group *g);
/* transport_send, or later when the votes are durable. */
int gate_send(struct group *g, const struct transport_message *m);
void gate_drop(struct group *g);

/* reads.c */
void reads_init(struct group *g);
void reads_received(struct group *g, const struct message *m); /* an append arrived */
void reads_asked(struct group *g, struct group_peer *from, const struct peer_read *question);
void reads_answered(struct group *g, struct group_peer *from, const struct peer_read *answer);
void reads_new_leader(struct group *g);
void reads_turn(struct group *g); /* end of a turn: starts a round, completes reads */
void reads_tick(struct group *g);
void reads_fail(struct group *g);

/* repair.c */
/* Starts libraft, or first waits until the entries it would load are repaired. */
int repair_start(struct group *g, struct error *err);
/* First entry to load, at or after `start`: behind gaps that the snapshot covers. */
raft_index repair_first_whole(struct group *g, raft_index start);
/* The log is damaged and another replica may have the missing entries: no campaign. */
bool repair_pending(const struct group *g);
/* As a leader it could end no transaction, so other voters go first. If none does, it leads for the
 * other records, and so that the damage can be deleted. */
bool repair_lacks_transactions(const struct group *g);
void repair_tick(struct group *g);
void repair_head(struct group *g, const struct peer_repair_ask *ask, struct peer_repair *ret);
void repair_asked(struct group *g, struct group_peer *from, const struct peer_repair_ask *ask);
void repair_answered(struct group *g, struct group_peer *from, const struct peer_repair *answer);

/* retain.c */
/* The entries `a`, which follow our log, show that tombstones were deleted while this replica was
 * not a member (consensus/retain.c). */
bool retain_log_is_stale(struct group *g, const struct raft_append_entries *a);
/* Deletes the log, and rejoins like a server with an empty disk. No append may be in flight. */
void retain_reset(struct group *g);
void retain_applied(struct group *g, const void *payload, size_t len);
void retain_tick(struct group *g);
/* A trimmed segment is kept only because libraft's snapshot is older. A quiet log would need
 * months for the next regular one. */
bool retain_awaits_snapshot(const struct group *g);
/* Reports how far this replica has compacted: to the leader, and to a peer about to receive
 * entries. Marks come from committed decisions, so a receiver may apply them; it must do so before
 * it accepts entries that have already lost records. */
void retain_report(struct group *g, uint32_t peer_id);
void retain_reported(struct group *g, struct group_peer *from, const struct peer_compacted *m);

/* sleep.c */
/* Before every message. True: it needs no further handling. */
bool sleep_received(struct group *g, struct group_peer *from, const struct message *m);
void sleep_tick(struct group *g); /* before every tick; a sleeping group needs no other */
void sleep_turn(struct group *g); /* end of a turn: wakes a group that has work */
void sleep_wake(struct group *g); /* also restarts the wait before the next sleep */

/* failover.c */
void failover_link(struct group *g, struct group_peer *peer, bool up);
void failover_leader_silent(struct group *g); /* a follower's, for an election timeout */
void failover_leader_gone(struct group *g, struct group_peer *peer);
void failover_notify_peers(struct group *g);
/* The first entry is written: options.first_leader campaigns. */
void failover_founded(struct group *g);
void failover_refused(struct group *g, const struct raft_request_vote *v);

#endif
