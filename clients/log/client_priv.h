/* Private to the client: client.c (brokers, metadata), topics.c, producer.c (partitions, batches),
 * consumer.c and offsets.c. */
#ifndef CLIENTS_LOG_CLIENT_PRIV_H
#define CLIENTS_LOG_CLIENT_PRIV_H

#include "base/map.h"
#include "clients/log/binding.h"
#include "clients/log/linger.h"
#include "clients/log/link.h"
#include "clients/log/refusal.h"
#include "clients/log/topic_name.h"
#include "clients/log/transaction.h"
#include "clients/log/weir_log.h"
#include "config/config.h"
#include "config/shard.h"

#define CLIENT_REPLICAS_MAX   7
#define CLIENT_BROKERS_MAX    (2 * CONFIG_NODES_MAX * SHARDS_MAX)
#define CLIENT_TOPICS_MAX     16384 /* names that a client has used, until it drops them */
#define CLIENT_PARTITIONS_MAX 65536
#define CLIENT_BACKOFF_MIN_US 2000u
#define CLIENT_BACKOFF_MAX_US 100000u
/* Interval of the checks for timeouts. */
#define CLIENT_IDLE_SWEEP_US 1000000u
#define CLIENT_SWEEP_US      50000u

struct client_broker {
    struct weir_client *client;
    char host[128];
    uint16_t port;
    uint32_t node_id;         /* 0: unknown */
    uint32_t shard;           /* of the node; it serves only that shard's partitions */
    bool retired;             /* not a member now: not dialled, its slot may be reused */
    struct broker_link *link; /* NULL between attempts */
    bool ready;
    bool is_stray; /* it has refused while a majority was connected, and was not ready since */
    uint64_t received_ns; /* last answer over earlier links; 0: never */
    uint64_t refused_ns;  /* last refused connection; 0: never */
    struct env_timer redial;
    unsigned failures;            /* in a row */
    int trouble_code;             /* 0: connected, or not tried yet */
    char trouble[ERROR_TEXT_MAX]; /* last one logged, so that it is logged only once */
    struct broker_request metadata;
};

/* A partition's producer id, and its position in the sequence. */
struct numbering {
    int64_t id; /* negative: none yet */
    int16_t epoch;
    uint32_t next; /* sequence of the next record */
    bool over;     /* a number was abandoned: a new epoch must start (numbering_settle) */
};

/* State of a named producer. */
struct named {
    char *name;     /* NULL: anonymous */
    int64_t id;     /* negative: unknown */
    uint32_t epoch; /* our newest one */
    bool wanted;    /* a (further) epoch is needed */
    bool denied;    /* the user may not have the name; permanent, and `fenced` is set too */
    bool fenced;    /* another client took the name; permanent */
    uint64_t owner; /* identifies this client, constant */
    uint64_t ask_at_ns;
    uint32_t asked_ms; /* transaction_ms of the request */
    struct broker_request request;
};

/* One RecordBatch being produced; its record requests complete together. */
struct batch {
    struct list link; /* in client_partition.waiting or .inflight, or the client's idle list */
    struct client_partition *partition;
    struct bytes data;
    struct batch_builder builder;
    struct weir_produce **records;
    uint32_t n_records, cap_records;
    uint64_t order;               /* of its first record, within the partition */
    uint64_t created_ns, sent_ns; /* sent_ns: first attempt */
    bool finished;                /* its bytes are complete */
    bool has_times;               /* a record has a time from the application */
    bool numbered;                /* has its place in the producer's sequence */
    bool maybe_stored;            /* an attempt had an unknown outcome */
    bool misplaced;               /* the last attempt got WEIR_ESEQUENCE */
    uint64_t bytes;               /* counted against inflight_bytes_max */
    struct broker_request request;
};

struct client_partition {
    struct client_topic *topic;
    uint32_t index, shard;
    uint32_t leader_id;                     /* 0: unknown */
    uint64_t term;                          /* of leader_id */
    uint32_t replicas[CLIENT_REPLICAS_MAX]; /* nodes that hold it */
    unsigned n_replicas;                    /* 0: unknown, any node may hold it */
    struct numbering numbering;
    /* A batch was refused: nothing is sent until all batches in flight are answered. */
    bool draining;
    bool is_throttled;    /* the leader is overloaded: one batch at a time, until one is stored */
    uint64_t retry_at_ns; /* nothing is sent before */
    unsigned failures;    /* in a row */
    struct batch *open;   /* being filled */
    struct list waiting;  /* full or refused, in order */
    struct list inflight; /* in order */
    unsigned n_inflight;
    uint64_t order;         /* of the next record */
    struct list busy_link;  /* client.busy: has a batch anywhere */
    struct list dirty_link; /* client.dirty: processed at the end of this turn */
    struct broker_request trim;
    uint64_t period_end_ns; /* of the open batch's period; it is due then at the latest */
    struct linger_counts linger;
    uint64_t open_due_ns; /* the open batch is not sent before */
};

/* A record produced before its topic is known. */
struct early {
    struct list link;
    struct weir_produce *req;
    uint64_t created_ns;
    uint32_t partition;
    struct weir_record record;
    struct batch_header headers[]; /* behind them, all keys and values */
};

struct client_topic {
    struct weir_client *client;
    char name[WEIR_TOPIC_NAME_SIZE];
    struct map_link link;
    uint32_t n_partitions; /* 0: unknown */
    struct client_partition **partitions;
    uint32_t n_allocated;     /* partitions; those of a deleted topic are used again */
    uint32_t batch_bytes_max; /* estimated from refusals (split.c); 0: none */
    uint32_t linger_ms;       /* linger.h; 0: none */
    /* Of a topic that was created at run time: */
    uint32_t number;      /* 0: configured, or unknown */
    int64_t meta_offset;  /* of the view that last described it */
    uint64_t looked_up;   /* lookup.n_sent of that answer */
    bool is_missing;      /* only while its requests are being failed */
    struct list due_link; /* in lookup.due or lookup.asked */
    bool is_due_again;    /* it may have changed since it was asked for */
    struct list early;
    struct list reqs; /* struct weir_topic_req.link */
};

/* Requests for the topics that were created at run time, one at a time. */
struct lookup {
    struct list due, asked; /* struct client_topic.due_link */
    struct broker_request request;
    unsigned turn;    /* index of the broker that is tried first */
    uint64_t n_sent;  /* requests so far */
    uint64_t next_ns; /* pending: it is given up then; else: no request before */
};

struct weir_client {
    struct env *env;
    struct env *sockets;                /* NULL: env's own */
    struct weir_client_options options; /* without seeds */
    bool batch_bytes_given;             /* the caller set the limit, for every record */
    uint32_t broker_bytes_max;          /* largest batch that every broker accepts; 0: unknown */
    char *secret;
    struct link_user *user; /* instead of the secret; NULL: none */
    char *name;
    struct named named;
    struct transaction transaction;
    struct cluster_binding binding;
    struct client_refusal refusal;
    /* During a `records` callback: its array, and the headers of each record. */
    struct delivery {
        const struct batch_record *records;
        const struct batch_headers *headers;
        unsigned n;
    } delivery;
    struct client_broker *brokers[CLIENT_BROKERS_MAX]; /* seeds first, in their order */
    unsigned n_brokers, n_seeds;
    struct client_topic **topics;
    unsigned n_topics;
    size_t cap_topics;
    struct map topics_by_name;
    struct lookup lookup;
    /* Shards of each node; 0: unknown. Brokers of a shard are dialled once one of its partitions is
     * used. */
    uint32_t n_shards;
    bool shards_used[SHARDS_MAX];
    struct client_node {
        uint32_t id;
        char host[128];
        uint16_t port; /* of the first shard */
    } nodes[CONFIG_NODES_MAX];
    unsigned n_nodes;
    bool informed;                     /* metadata has arrived: the configured topics are known */
    int64_t meta_offset;               /* of the newest list of nodes */
    int64_t placed_offset[SHARDS_MAX]; /* and of the placements of a shard's partitions */
    struct list busy, dirty;
    struct list idle; /* batches whose memory is reused */
    unsigned n_idle;
    uint64_t inflight_bytes;
    const char *preferred_topic; /* overload.h; NULL: none */
    struct list consumers;
    struct list groups;       /* struct weir_group.link */
    struct list offsets_reqs; /* struct weir_offsets_req.link */
    struct list impossible;   /* struct weir_topic_req.link: of impossible topics */
    struct env_timer tick;
    uint64_t created_ns;
    uint64_t tick_due_ns; /* 0: not running */
    struct env_defer flush;
    struct env_defer flush_dirty; /* only sends new records: consumers are not visited for them */
    bool is_one_of_many;          /* see client_be_one_of_many */
    bool closing;
    struct env_defer teardown;
    unsigned links_open; /* while closing */
    void (*free_cb)(void *data);
    void *free_data;
};

/* client.c */
/* NULL: unknown. */
struct client_broker *client_broker_of(struct weir_client *c, uint32_t node_id, uint32_t shard);
/* The broker that leads the partition; NULL: unknown now. */
struct client_broker *client_leader_of(struct weir_client *c, const struct client_partition *p);
/* Marks the partition as used, and dials the brokers that may serve it. */
void client_use(struct weir_client *c, const struct client_partition *p);
/* Requests metadata from a connected broker. */
void client_refresh(struct weir_client *c);
/* Makes sure the tick runs within delay_us. */
void client_tick_within(struct weir_client *c, uint64_t delay_us);
void client_flush_soon(struct weir_client *c);
/* Lets the consumers, groups and requests for offsets continue. */
void client_kick(struct weir_client *c);

/* topics.c */
/* NULL: too many topics, too long a name, or no memory. */
struct client_topic *client_topic_get(struct weir_client *c, const char *name);
/* The partition of `groups` that a group or named producer belongs to. NULL: unknown. */
struct client_partition *client_groups_partition(const struct weir_client *c, const char *name);
/* For a topic without partitions. False: it may exist, and is looked up. */
bool client_topic_is_missing(struct client_topic *t);
/* False: it is known, or may have been added and is looked up. Only a lookup that was sent after
 * `since`, an earlier lookup.n_sent, can show that a created topic lacks the partition. */
bool client_partition_is_missing(struct client_topic *t, uint32_t partition, uint64_t since);
/* For a partition that exists. False: the client does not know it yet, and looks it up. */
bool client_knows_partition(struct weir_client *c, const char *topic, uint32_t partition);
/* A broker lacks the topic, or its leader is unknown. True: it is a created topic, and is looked up
 * again; the broker may be behind. */
bool client_topic_doubt(struct client_topic *t);
/* All created topics are looked up again. */
void client_topics_doubt(struct weir_client *c);
/* Takes the configured topics and their leaders; also their replicas if `is_newest`. */
void client_topics_learn(struct weir_client *c, const Weir__BrokerMetadata *m, bool is_newest);
void client_topics_learn_leader(struct weir_client *c, const Weir__BrokerLeader *l);
/* Completes what waits for topics. */
void client_topics_settle(struct weir_client *c);
/* Timeouts, and lookups that are due. True: something still waits. */
bool client_topics_sweep(struct weir_client *c, uint64_t now_ns);
void client_topics_close(struct weir_client *c);
void client_topics_free(struct weir_client *c);
/* Reports a leader; older terms are ignored. */
void client_leader_changed(struct weir_client *c, const char *topic, uint32_t partition,
                           uint32_t leader_id, uint64_t term);

/* producer.c */
void producer_topic_known(struct client_topic *t); /* moves early records to their partitions */
void producer_topic_failed(struct client_topic *t, int status);
/* Fails the batches of a partition that is deleted or closed. */
void producer_partition_end(struct client_partition *p, int status);
void producer_pump(struct client_partition *p);
uint64_t producer_inflight_bytes_max(const struct client_topic *t); /* overload.c */
void producer_pump_all(struct weir_client *c);
void producer_partition_init(struct client_partition *p, struct client_topic *t, uint32_t index);
void producer_sweep(struct weir_client *c, uint64_t now_ns); /* timeouts, due retries */
/* After a change of leader: resends the batches in flight there, at once. */
void producer_leader_moved(struct client_partition *p);
/* Fails all records. */
void producer_end_all(struct weir_client *c, int status);
void producer_close(struct weir_client *c);
void producer_flush(struct weir_client *c);
/* An empty batch that is in no list. NULL: no memory. */
struct batch *producer_batch_new(struct client_partition *p, int64_t base_ms);
void producer_batch_recycle(struct weir_client *c, struct batch *b);
/* Makes room in b->records for one more. False: no memory. */
bool producer_room_for_record(struct batch *b);
/* `room`: the bytes of a record, with its overhead. */
bool producer_open_has_room(const struct client_partition *p, size_t room);

/* split.c */
/* Replaces a numbered batch that is in no list with smaller ones. `pieces` is empty, and gets them
 * last one first. False: it has only one record, or there is no memory; it is unchanged. */
bool split_batch(struct batch *whole, struct list *pieces);

/* offsets.c */
void offsets_kick(struct weir_client *c);
void offsets_close(struct weir_client *c);

/* numbering.c */
/* Assigns a sequence to the batch if it has none, and finishes its bytes. */
void numbering_give(struct client_partition *p, struct batch *b);
/* Gives a piece the sequence that its records have in `whole`, and finishes its bytes. */
void numbering_inherit(struct batch *piece, const struct batch *whole);
/* False: the batch's sequence can't be the next one, so it must wait. */
bool numbering_allows(const struct client_partition *p, const struct batch *b);
/* Removes a batch that is not known to be stored. */
void numbering_give_up(struct client_partition *p, const struct batch *b);
/* When nothing is in flight: starts a new epoch if one is due and no batch may be stored
 * already. */
void numbering_settle(struct client_partition *p);
/* False: a named producer must wait for its id or next epoch, which is requested. */
bool numbering_ready(struct client_partition *p);

/* named.c */
/* Requests an id or epoch from the coordinator of our name, if needed and due. */
void named_ask(struct weir_client *c);
/* The status of a fenced producer's records. */
int named_refusal(const struct weir_client *c);
/* After a batch of this epoch was refused as fenced. True: by another client; false: by our own
 * next epoch. */
bool named_is_fenced(const struct weir_client *c, int64_t id, int16_t epoch);

/* consumer.c */
void consumers_kick(struct weir_client *c);
void consumers_close(struct weir_client *c);

/* group.c */
void groups_kick(struct weir_client *c);
void groups_close(struct weir_client *c);

#endif
