/* The broker's internals; all of it runs on its loop.
 *
 *   broker.c              replicas, opening and closing
 *   sweep.c               periodic work
 *   conn.c                connections: handshake, frames in, replies out, back-pressure
 *   turns.c               the clients' shares of the loop's time
 *   requests.c            the table of requests; status
 *   hash.c                hashes of entries
 *   compare/              leaders compare their replicas
 *   metadata.c            nodes, topics and leaders for clients
 *   append.c, waiters.c   batches on their way to groups, and waiting readers; for both protocols
 *   produce.c             produce requests
 *   fetch.c               fetches, answered at once or when records arrive
 *   offsets.c             start and end of a partition, linearizable on request
 *   shard_mail.c          messages between the shards of a node
 *   cluster/admin.c       cluster changes and descriptions, for administrators
 *   cluster/controller.c  the leader of `meta`: decides placements and leaders
 *   cluster/reconcile.c   leaders change their groups to match the placements
 *   cluster/report.c      reports from brokers to the controller
 *   cluster/view.c        applies the nodes and placements of `meta` on this node
 *   cluster/clocks.c      the other nodes' clocks, and this one's
 *   cluster/meta_*.c      requests of any shard to the controller, or to another leader
 *   topics/               the table of topics and replicas; topics that are created at run time
 *   access/               users, their rights and quotas
 *   kafka/                the port for Kafka's clients
 *   homes/                the controller's front nodes and homes
 *   lag/                  the metric of groups' lag
 *   transactions/         their coordinator, and its calls with the leaders of partitions
 *   groups/               consumer groups and named producers */
#ifndef NODES_BROKER_BROKER_PRIV_H
#define NODES_BROKER_BROKER_PRIV_H

#include "base/admission.h"
#include "base/auth_guard.h"
#include "base/metrics.h"
#include "consensus/group.h"
#include "nodes/broker/access/access.h"
#include "nodes/broker/broker.h"
#include "nodes/broker/bus.h"
#include "nodes/broker/cluster/clocks.h"
#include "nodes/broker/cluster/controller.h"
#include "nodes/broker/cluster/history.h"
#include "nodes/broker/cluster/meta_queue.h"
#include "nodes/broker/cluster/own_line.h"
#include "nodes/broker/cluster/reconcile.h"
#include "nodes/broker/cluster/report.h"
#include "nodes/broker/cluster/space.h"
#include "nodes/broker/cluster/topic_limits.h"
#include "nodes/broker/cluster/view.h"
#include "nodes/broker/groups/coordinator.h"
#include "nodes/broker/lag/bounds.h"
#include "nodes/broker/lag/lag.h"
#include "nodes/broker/topics/activity.h"
#include "nodes/broker/topics/change.h"
#include "nodes/broker/topics/folders.h"
#include "nodes/broker/topics/leaders.h"
#include "nodes/broker/topics/topics.h"
#include "nodes/broker/turns.h"
#include "nodes/broker/waiters.h"
#include "proto/auth.h"
#include "proto/messages.h"

#define BROKER_CONNECTIONS_MAX   (1024u + 4096u) /* programs, and one of each front node */
#define BROKER_FETCHES_MAX       2048u           /* waiting, per connection */
#define BROKER_PRODUCES_MAX      4096u           /* in flight, per connection */
#define BROKER_READS_MAX         1024u           /* linearizable, waiting, per connection */
#define BROKER_CONN_INFLIGHT_MAX (64u << 20)     /* bytes of batches in flight, per connection */
/* Output queued for a slow peer: above HIGH its input pauses, above MAX it is closed. */
#define BROKER_OUT_HIGH          (8u << 20)
#define BROKER_OUT_MAX           (64u << 20)
#define BROKER_FETCH_BYTES_MAX   (4u << 20)
#define BROKER_FETCH_WAIT_MS_MAX 30000u
#define BROKER_HASH_BYTES_MAX    (4u << 20)
#define BROKER_USER_FETCH_MAX    (1u << 20) /* bytes */
#define BROKER_SEARCHES_MAX      1024u      /* by time, per connection; then it is not read */
#define BROKER_ADDRESS_SHARES    251u
#define BROKER_IDLE_NS           30000000000u /* clients ping; silent ones are closed */
#define BROKER_SWEEP_US          125000u
#define BROKER_REQUEST_HEAD_MAX  (64u << 10)
/* Beyond log.batch_kib_max, so that one record's key and value may use all of it. */
#define BROKER_BATCH_EXTRA (BATCH_HEADER_SIZE + RECORD_OVERHEAD_MAX)
#define BROKER_DIR_MAX     (CONFIG_PATH_MAX + CREATED_FOLDER_MAX + 8) /* of a replica */
#define BROKER_HELLO_MAX   (16u << 10) /* bytes of a frame before the hello is accepted */

struct replica {
    struct broker *broker;
    const struct topic *topic;
    uint32_t partition;
    uint32_t index; /* in broker.replicas and the view's placements; changes with deletions */
    const struct cluster_placement *placement; /* in the view */
    uint32_t shard;
    uint32_t group_id;
    struct group *group;         /* NULL: not placed here, or could not be opened */
    bool foreign;                /* another shard's: never opened here */
    bool wanted;                 /* placed here */
    bool gone;                   /* its topic is deleted: freed when all its replicas are closed */
    bool changing, transferring; /* reconcile.c */
    bool feeding;                /* a new member of its group is catching up */
    uint64_t step_ns;            /* no reconcile step before this time */
    uint64_t moving_ns;          /* space.c: writers wait for another leader since then; 0: no */
    struct group_change change;
    struct group_transfer transfer;
    uint64_t transferred_term;   /* of its last transfer, unless that has failed */
    bool deleted;                /* it has no folder */
    uint64_t discard_ns;         /* next try, if its folder could not be renamed */
    char failed[ERROR_TEXT_MAX]; /* "": healthy */
    int failed_code;
    uint64_t reopen_ns;      /* next try to open it after it ran out of space */
    struct group *leaving;   /* of a deleted topic, until its turn to close */
    bool closing;            /* opens again if wanted */
    bool uses_reserve;       /* accepts records below log.free_mib_min */
    bool is_disputed;        /* compare/ */
    struct list news_link;   /* its leader changed; clients are not notified yet */
    struct list settle_link; /* waits to be opened or closed */
    struct list active_link; /* topics/activity.h */
    uint64_t active_until_ns;
    bool reported_leading; /* in the last report that had it */
    struct replica_leaders leaders;
    struct part_seen seen;     /* on the controller */
    struct cluster_ids pushed; /* its replicas in the last pushed metadata */
    struct list fetches;       /* struct replica_waiter.link: waiting for records */
    struct env_defer serve;
    struct partition_bounds bounds;
    struct metric *lag, *high_watermark;
};

struct broker {
    const struct config *config;
    struct scrub *scrub;
    struct comparer *comparer;
    unsigned n_hashes; /* hash.h: running ones */
    const struct config_node *self;
    struct bus *bus; /* NULL: this is the only shard */
    uint32_t shard, n_shards;
    bool attached; /* to the bus */
    struct env_defer detached;
    struct env *env;
    struct env *sockets;
    struct detour_table *detours; /* may be NULL */
    struct transport *transport;
    struct bandwidth pace;
    struct bandwidth compact_pace;
    struct vote_log *votes;
    struct problem_report *problems; /* a list; cluster/problems.c */
    struct env_listener *listener;
    struct kafka_server *kafka; /* NULL: off */
    struct topics topics;
    struct replica **replicas; /* of all partitions, in the order of the view's placements */
    uint32_t n_replicas;
    unsigned n_closing;          /* replicas */
    struct list news, unsettled; /* struct replica.news_link, .settle_link */
    struct env_timer settle;
    struct activity activity;
    struct folders folders;
    struct meta_requests meta_requests;
    struct list topic_requests; /* those that wait for leaders (topics/change.c) */
    struct coordinator *coordinator;
    struct lag lag;
    struct list conns;
    unsigned n_conns;
    struct admission admission; /* connections without a hello */
    struct auth_guard auth;
    struct access access;
    /* Weir's own connections have slices of their own, so they never wait behind users. */
    struct turns own_turns, user_turns;
    struct turn_share own_share;
    struct turn_share user_shares[ACCESS_USERS_MAX], address_shares[BROKER_ADDRESS_SHARES];
    struct log_throttle invalid_batches;
    uint64_t inflight_bytes, inflight_bytes_max;
    uint64_t started_ns;
    uint64_t sweeps;
    struct env_timer sweep;
    /* The rest of a sweep, or of a fold of `meta`, with many partitions. */
    struct turns upkeep_turns;
    struct turn_share upkeep_share;
    struct turn sweep_turn, fold_turn;
    struct replica_census {
        uint32_t next; /* index of a replica */
        int64_t leading, damaged, beyond_repair, disputed;
    } census;
    unsigned n_feeding; /* replicas */
    struct env_defer notify_leaders, send_metadata;
    unsigned pushed_topics;  /* the number of configured ones in the last pushed metadata */
    uint64_t pushed_created; /* value of created.changes at that time */
    struct cluster_view cluster_view;
    struct controller controller;
    struct space space;
    struct own_line own_line;
    struct history history;
    struct topic_limits topic_limits;
    uint64_t led_ns; /* when `meta` last had a leader; 0: never */
    struct clocks clocks;
    uint64_t reported_ns;
    uint32_t reports, reported_to;
    bool reporting;
    struct report_progress report;
    struct broker_sizes sizes;
    bool stopping;
    unsigned parts_open; /* while stopping: connections, groups and hashes */
    broker_close_cb closed;
    void *closed_data;
    struct env_defer last;
    struct {
        struct metric *records, *bytes, *repeated, *refused, *invalid, *fetched_bytes, *connections,
            *leading, *disk_full, *failed_replicas, *damaged, *beyond_repair, *inflight_bytes,
            *topics_differing, *duplicate, *replaced, *displaced, *no_controller, *sync_delay_ms,
            *disk_grade, *disputed;
        struct metric_histogram *produce_us;
    } metrics;
    char metric_labels[32]; /* names the shard, if there are several */
};

enum conn_state { CONN_HELLO, CONN_OPEN, CONN_CLOSED };

struct conn {
    struct broker *broker;
    struct env_stream *stream;
    struct list link;
    enum conn_state state;
    char peer[64];
    char name[64];
    uint8_t nonce[AUTH_NONCE_SIZE];
    struct access_session session;
    struct scram *login; /* access/native_login.c */
    bool throttled;      /* its user has produced more than the quota allows */
    bool has_produced;
    bool is_probed; /* proto/port_probe.h */
    struct turn_share *share;
    struct turn turn; /* continues with its requests */
    bool awaits_turn;
    uint64_t access_version; /* of the users' table, when a user last got all metadata */
    struct frame_parser parser;
    uint64_t opened_ns, received_ns;
    const char *refusal;                    /* the reason */
    uint64_t refuse_ns;                     /* when to refuse its wrong secret; 0: never */
    struct admission_entry admission_entry; /* until its hello is accepted */
    bool watching;                          /* gets changes of leaders */
    bool paused; /* not reading: too much in flight, or the peer reads too slowly */
    bool parsing;
    /* Output: one buffer fills while the other is being sent. */
    struct bytes out[2];
    unsigned filling;
    bool sending;
    struct env_send send;
    struct env_defer flush;
    /* In flight */
    unsigned n_produces, n_reads;
    uint64_t produce_bytes;
    struct list fetches; /* struct fetch.conn_link */
    unsigned n_fetches;
    bool fetches_held; /* some have records, and wait for the output to drain */
    struct turn fetch_sweep;
    struct list searches; /* offsets.c: by time; the first one runs */
    unsigned n_searches;
    bool is_hashing;
    bool is_listing; /* groups */
    bool stream_gone;
    struct list members; /* struct membership.conn_link: of consumer groups */
};

/* A fetch that waits for records. */
struct fetch {
    struct list conn_link;
    struct replica_waiter waiter;
    struct turn turn;
    struct conn *conn;
    struct replica *replica;
    uint64_t correlation;
    int64_t offset;
    enum fetch_form form;
    bool reads_uncommitted, reads_deleted;
    uint32_t bytes_max;
    uint32_t follow_bytes; /* left of the request's */
    uint64_t deadline_ns;
};

/* topics/topics.c. NULL: none. */
struct replica *broker_replica(struct broker *b, const char *topic, uint32_t partition);
struct replica *broker_replica_of_group(struct broker *b, uint32_t group_id);

/* broker.c */
/* 0 unless the leader accepts proposals now. */
uint32_t replica_leader(const struct replica *r);
uint64_t replica_term(const struct replica *r);
/* Opens or closes it to match `wanted`. Replicas of created topics wait for their turn. */
void replica_settle(struct replica *r);
/* Its topic is deleted: it serves nothing from now on, and closes in its turn. */
void replica_close_deleted(struct replica *r);
/* Opens it again when a shortage is over. This reads what is really on disk. */
void replica_try_again(struct replica *r, uint64_t now_ns);
/* The settings of its topic have changed. */
void replica_set_limits(struct replica *r);
/* Wanted here, but could not take over from its leader now. */
bool replica_is_behind(const struct replica *r);
void replica_dir(const struct replica *r, char *ret_dir, size_t size);
/* Why it can't serve requests now. */
const char *replica_trouble(const struct replica *r);
void broker_part_closed(void *data); /* one part less to wait for while stopping */

/* sweep.c */
void broker_sweep_start(struct broker *b);

/* shard_mail.c. No effect with a single shard. */
void broker_attach(struct broker *b);
void broker_detach(struct broker *b); /* while stopping; one more part to wait for */

/* conn.c */
/* That of its user, or else of its address. */
struct turn_share *broker_share(struct broker *b, const struct access_session *s, const char *peer);
void broker_conn_accept(struct env_listener *listener, struct env_stream *stream);
/* Appends a reply, which is sent at the end of this turn. */
void broker_conn_reply(struct conn *c, enum message_type type, uint64_t correlation,
                       const ProtobufCMessage *head);
void broker_conn_reply_error(struct conn *c, uint64_t correlation, int code, const char *text,
                             const struct replica *leader_of);
struct bytes *broker_conn_out(struct conn *c); /* append, then broker_conn_wrote */
void broker_conn_wrote(struct conn *c);
size_t broker_conn_queued(const struct conn *c);
/* Resumes reading if nothing prevents it; frees a closed connection once nothing is in flight. */
void broker_conn_settle(struct conn *c);
/* Sends the error, then closes. */
void broker_conn_fail(struct conn *c, int code, const char *text);
void broker_conn_close(struct conn *c);
void broker_conn_sweep(struct conn *c, uint64_t now_ns);

/* requests.c. Negative: the caller closes the connection with that error. */
int broker_dispatch(struct conn *c, const struct frame *frame, struct error *err);

/* admin.c */
int broker_handle_cluster_change(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err);
int broker_handle_cluster_describe(struct conn *c, const struct frame *frame,
                                   const ProtobufCMessage *head, struct error *err);

/* produce.c */
int broker_handle_produce(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                          struct error *err);

/* hash.c */
int broker_handle_hash(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err);

/* offsets.c */
int broker_handle_offsets(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                          struct error *err);

/* metadata.c */
void broker_notify_leaders(struct env_defer *defer);
/* Nodes or placements changed: notifies watching clients at the end of this turn. */
void broker_send_metadata(struct broker *b);
int broker_conn_send_metadata(struct conn *c); /* all of it, now. WEIR_ENOMEM */
int broker_handle_metadata(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                           struct error *err);

/* topics/requests.c */
int broker_handle_topic_change(struct conn *c, const struct frame *frame,
                               const ProtobufCMessage *head, struct error *err);
int broker_handle_topic_describe(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err);
int broker_handle_delete_records(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err);

/* trim.c */
int broker_handle_trim(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err);
/* Sets the options of retention and compaction. */
void trim_set_options(const struct replica *r, struct group_options *options);
/* The age at which the records of a topic are deleted; 0: never. */
uint64_t trim_retain_ms(const struct broker *b, const struct topic *t);

/* fetch.c */
int broker_handle_fetch(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                        struct error *err);
void broker_conn_serve_fetches(struct conn *c); /* its output has drained */
void broker_conn_drop_fetches(struct conn *c);
void broker_fetches_sweep(struct conn *c);

#endif
