/* The messages between nodes, inside the frames of proto/frame.h. Every head starts with
 * (little endian)
 *
 *   at size field
 *    0  4   group (0: the link itself)
 *    4  8   incarnation of the sender
 *
 * followed, for messages of a group, by (all numbers little endian, u64 unless a size is given):
 *
 *   message              fields
 *   PEER_APPEND          term, prev_index, prev_term, leader_commit, log_commit, n u32, n times:
 *                        term, len u32, crc32c of the payload u32, type u8. Attachment: n payloads
 *   PEER_APPEND_RESULT   term, rejected, last_index
 *   PEER_VOTE            term, candidate, last_index, last_term, disrupt u8, pre_vote u8
 *   PEER_VOTE_RESULT     term, granted u8, pre_vote u8 (libraft's tribool)
 *   PEER_INSTALL         term, last_index, last_term, config_index, len u32, configuration
 *   PEER_TIMEOUT_NOW     term, last_index, last_term
 *   PEER_FETCH           term, first: requests committed entries from `first` on
 *   PEER_FETCHED         as PEER_APPEND: the reply, read from the leader's segments
 *   PEER_FETCH_REFUSED   term, first as requested, status u32 (WEIR_E), first index of the log
 *   PEER_RESET           term, first_index, prev_term, first_offset, start_offset, time_ms,
 *                        config_index, len u32, configuration, len u32, state (log/state.h): the
 *                        reply to PEER_FETCH when the leader's log starts behind `first`
 *   PEER_LEADER_GONE     term: the sender was leader and steps down
 *   PEER_READ_ASK        term, stamp: is this your term? (consensus/reads.c)
 *   PEER_READ            term, stamp: yes
 *   PEER_STATE_ASK       nonce, founders u32, lost u8, voter u8, marked u8 (consensus/bootstrap.h)
 *   PEER_STATE           nonce, kind u8, term, leading u8, welcome u8, commit, founders u32,
 *                        len u32, configuration (len 0: none)
 *   PEER_REPAIR_ASK      first, last, anchor, anchor_term: unreadable entries; the sender has entry
 *                        `anchor` of that term behind them. last 0: only where the other log starts
 *   PEER_REPAIR          first as requested, matched u8 (the sender has that anchor too), commit,
 *                        first index of the log, n u32, then as PEER_APPEND. If only the start was
 *                        requested: n = 0, prev_term, first_offset, time_ms, config_index; absent
 *                        when the log starts at entry 1, or from older senders
 *   PEER_COMPACTED       term, commit, compacted offset, tombstones time, clean offset, waits u8
 *                        (consensus/retain.c). Sent to the leader, and before entries for another
 *                        replica; only by nodes that have received a compaction decision
 *   PEER_SLEEP           term, last_index: the leader stops its heartbeats (consensus/sleep.c)
 *   PEER_WAKE            term, last_index: the sender is awake. Both only after PEER_FEATURES
 *
 * Configurations are in libraft's encoding.
 *
 * leader_commit is how far a follower may commit (clamped to the entries of this message);
 * log_commit is the leader's commit index. */
#ifndef CONSENSUS_MESSAGE_H
#define CONSENSUS_MESSAGE_H

#include <raft.h>

#include "base/bytes.h"
#include "base/error.h"
#include "log/partition.h"

enum peer_message {
    PEER_HELLO = 1,
    PEER_CHALLENGE = 2,
    PEER_PROOF = 3,
    PEER_PING = 4,
    PEER_DUPLICATE = 5,
    PEER_REPLACED = 6,
    PEER_FEATURES = 7,
    PEER_APPEND = 16,
    PEER_APPEND_RESULT = 17,
    PEER_VOTE = 18,
    PEER_VOTE_RESULT = 19,
    PEER_INSTALL = 20,
    PEER_TIMEOUT_NOW = 21,
    PEER_FETCH = 22,
    PEER_FETCHED = 23,
    PEER_LEADER_GONE = 24,
    PEER_STATE_ASK = 25,
    PEER_STATE = 26,
    PEER_READ_ASK = 27,
    PEER_READ = 28,
    PEER_FETCH_REFUSED = 29,
    PEER_REPAIR_ASK = 30,
    PEER_REPAIR = 31,
    PEER_RESET = 34,
    PEER_COMPACTED = 35,
    PEER_SLEEP = 36,
    PEER_WAKE = 37,
};

#define MESSAGE_PREFIX_SIZE 12
#define MESSAGE_APPEND_SIZE (5 * 8 + 4)
#define MESSAGE_ENTRY_SIZE  (8 + 4 + 4 + 1)
#define MESSAGE_ENTRIES_MAX 4096
#define MESSAGE_SERVERS_MAX 32

struct peer_fetch {
    raft_term term;
    raft_index first;
};

/* The leader can't serve a PEER_FETCH: the reason (a WEIR_E code), and its log's first index. */
struct peer_refused {
    raft_term term;
    raft_index first; /* as requested */
    int32_t status;
    raft_index available;
};

struct peer_read {
    raft_term term;
    uint64_t stamp;
};

struct peer_sleep {
    raft_term term;
    raft_index last;
};

struct peer_reset {
    raft_term term;
    struct partition_begin begin;
    const void *config; /* borrowed */
    uint32_t config_len;
    const void *state; /* borrowed; see partition_export_state */
    uint32_t state_len;
};

/* See consensus/bootstrap.h. */
struct peer_state_ask {
    uint64_t nonce;    /* of this run of the sender */
    uint32_t founders; /* hash of its configured founders */
    bool lost;         /* takes no part in the group; else it was welcomed and requests its former
                          role */
    bool voter;        /* its former role was voter, not learner */
    bool marked;       /* its metadata has the amnesia mark */
};
enum peer_bootstrap {
    PEER_FRESH = 1,    /* an empty log */
    PEER_BOOTSTRAPPED, /* only the first entry, and no vote */
    PEER_FOUNDED,
    PEER_LOST, /* is itself amnesiac */
};
struct peer_state {
    uint64_t nonce; /* of the request */
    enum peer_bootstrap kind;
    raft_term term;
    bool leading; /* leader that may propose */
    bool welcome;
    raft_index commit;
    uint32_t founders;
    struct raft_configuration configuration; /* the newest in its log; may be empty */
};

struct peer_repair_ask {
    raft_index first, last;
    raft_index anchor; /* 0: none */
    raft_term anchor_term;
};

struct peer_repair {
    raft_index first; /* as requested */
    bool matched;
    raft_index commit, begins;
    /* Start of the sender's log; first_index 0: absent. Its start_offset is not sent. */
    struct partition_begin begin;
    const struct raft_entry *entries; /* of a received message: in message.raft */
    unsigned n;
};

/* struct partition_compaction, as reported in that term. */
struct peer_compacted {
    raft_term term; /* 0: no report yet */
    raft_index commit;
    int64_t upto, tombstones_ms, clean;
    bool waits;
};

/* A received message: one of libraft's, or one of our own. */
struct message {
    enum peer_message type;
    struct raft_message raft;    /* of the types that libraft knows, and PEER_FETCHED (an append) */
    raft_index log_commit;       /* PEER_APPEND, PEER_FETCHED */
    raft_term end_term;          /* of the last entry, 0: none */
    size_t bytes;                /* of entries */
    struct peer_fetch fetch;     /* PEER_FETCH */
    raft_term term;              /* PEER_LEADER_GONE */
    struct peer_refused refused; /* PEER_FETCH_REFUSED */
    struct peer_read read;       /* PEER_READ_ASK, PEER_READ */
    struct peer_reset reset;     /* PEER_RESET; points into the body */
    struct peer_state_ask ask;   /* PEER_STATE_ASK */
    struct peer_state state;     /* PEER_STATE; the configuration is the message's */
    struct peer_repair_ask repair_ask; /* PEER_REPAIR_ASK */
    struct peer_repair repair;         /* PEER_REPAIR */
    struct peer_compacted compacted;   /* PEER_COMPACTED */
    struct peer_sleep sleep;           /* PEER_SLEEP, PEER_WAKE */
};

/* Appends the body (behind the prefix), except for PEER_APPEND's entries. Errors stick in `out`. */
void message_encode(struct bytes *out, const struct raft_message *m);
void message_encode_append(struct bytes *out, const struct raft_append_entries *a,
                           raft_index log_commit);
void message_encode_fetch(struct bytes *out, const struct peer_fetch *fetch);
void message_encode_refused(struct bytes *out, const struct peer_refused *refused);
void message_encode_read(struct bytes *out, const struct peer_read *read);
void message_encode_reset(struct bytes *out, const struct peer_reset *reset);
void message_encode_repair_ask(struct bytes *out, const struct peer_repair_ask *ask);
/* The payloads are the attachment. */
void message_encode_repair(struct bytes *out, const struct peer_repair *repair);
void message_encode_compacted(struct bytes *out, const struct peer_compacted *compacted);
void message_encode_sleep(struct bytes *out, const struct peer_sleep *sleep);
void message_encode_term(struct bytes *out, raft_term term);
void message_encode_state_ask(struct bytes *out, const struct peer_state_ask *ask);
void message_encode_state(struct bytes *out, const struct peer_state *state);

/* Decodes a body. Entries and configuration are raft_malloc'd: one block for all payloads. On
 * success the caller owns them and passes them to message_release or libraft. The caller sets
 * server_id and server_address. WEIR_EPROTO, WEIR_ECORRUPT (checksum of a payload), WEIR_ENOMEM. */
int message_decode(uint16_t type, const void *body, size_t len, const void *attachment,
                   size_t attachment_len, struct message *ret_message, struct error *err);
void message_release(struct message *m);

/* Configurations in libraft's encoding: version u8, n u64, then n times id u64, address
 * (NUL-terminated), role u8. */
int configuration_decode(const void *data, size_t len, struct raft_configuration *ret_conf,
                         struct error *err);

#endif
