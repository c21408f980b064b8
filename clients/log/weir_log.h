/* weir_log: the C client of the log. Weir's own nodes use it like any other program.
 *
 * One client belongs to one env (loop thread). All calls and callbacks happen there; callbacks come
 * later, never from inside the call. The client gets topics and leaders from any seed, and finds
 * new leaders by itself. It keeps one connection per broker (and shard it uses). Records produced
 * while a request to their partition is in flight are sent together in the next one.
 *
 * Records are never duplicated. Batches are numbered (log/producers.h), so the log stores each
 * once. Until timeout_ms, the client resends batches that were refused or have an unknown outcome
 * (a broken link, a failover). A produce completes with WEIR_EUNKNOWN only if no answer came in
 * time. Its record may still be stored, but not behind a record of the same partition that was
 * acknowledged later.
 *
 * After the brokers have refused the client for 10 s, its consumers, groups, records and other
 * requests fail: with WEIR_ECONFIG (a restored or recovered cluster), WEIR_EAUTH (the secret or the
 * password), WEIR_EVERSION or WEIR_EPROTO (TLS). Brokers that are down are no refusal. */
#ifndef CLIENTS_LOG_WEIR_LOG_H
#define CLIENTS_LOG_WEIR_LOG_H

#include "base/env.h"
#include "log/batch.h"

struct weir_client;

/* A member of the cluster; borrowed during the call. */
struct weir_node {
    uint32_t id;
    const char *name;
    const char *host; /* of its broker */
    uint16_t port;
    const char *http, *rtmp; /* host:port */
    const char *internal;    /* host:port of HTTP between nodes; "": config_default_internal */
    bool no_log, draining;
};

struct weir_client_options {
    struct env *sockets;      /* for connections; NULL: the client's env */
    const char *const *seeds; /* "host:port" of brokers; copied */
    unsigned n_seeds;
    const char *secret; /* cluster secret; copied */
    const char *name;   /* shown in the brokers' logs; copied */
    /* Exclusive: a client with this name fences earlier ones, whose produces then complete with
     * WEIR_EFENCED. NULL: anonymous. [A-Za-z0-9._-], at most 63 bytes; copied. */
    const char *producer_name;
    uint32_t timeout_ms;         /* of a produce, from weir_produce on; 0: 30,000 */
    uint64_t inflight_bytes_max; /* produced and not completed; 0: 64 MiB */
    /* 0: 256 KiB; a larger record gets its own batch, up to the brokers' limit */
    uint32_t batch_bytes_max;
    uint32_t inflight_batches_max; /* per partition, at most 5; 0: 4 */
    /* Gets all members, after each request for them and each change. May be NULL. */
    void (*nodes)(void *data, const struct weir_node *nodes, unsigned n);
    void *nodes_data;
};

int weir_client_new(struct env *env, const struct weir_client_options *options,
                    struct weir_client **ret_client, struct error *err);
/* The same as a user of the log (`weir access`); options->secret is not used. Name and password are
 * copied. If the nodes use TLS, options->sockets needs only their CA: see tls_net_new_client.
 *
 * A topic on which the user has no right is WEIR_ENOTFOUND. Other missing rights end produces,
 * consumers and groups with WEIR_EAUTH. weir_client_trouble reports a wrong password. */
int weir_client_new_as(struct env *env, const struct weir_client_options *options, const char *user,
                       const char *password, struct weir_client **ret_client, struct error *err);
/* Completes open requests with WEIR_ECLOSED (or WEIR_EUNKNOWN), closes consumers, then calls cb. */
void weir_client_free(struct weir_client *client, void (*cb)(void *data), void *data);

/* Time since a majority of the nodes with the log last answered; without one nothing can be stored.
 * The nodes are pinged twice a second, so it is normally about a second at most. A refused
 * connection counts as an answer: the machine is reachable. 0 until the nodes are known. */
uint64_t weir_client_silent_ns(struct weir_client *client);
/* The same, but only answers count. So it also grows while a majority of the processes is down. */
uint64_t weir_client_no_majority_ns(struct weir_client *client);

/* Why no broker can be used: a negative code and its text, which is valid until the loop runs
 * again. WEIR_EAUTH (one refused the secret or the password) comes first. 0: one is connected, or not all have been
 * tried. The client keeps trying. */
int weir_client_trouble(const struct weir_client *client, const char **ret_text);

/* Calls cb once the topic's partition count is known (0), or with WEIR_ENOTFOUND (no such topic) or
 * WEIR_ETIMEOUT. */
struct weir_topic_req;
typedef void (*weir_topic_cb)(struct weir_topic_req *req, int status, uint32_t n_partitions);
struct weir_topic_req {
    void *data;
    weir_topic_cb cb;
    struct list link;
    uint64_t priv[16];
};
void weir_topic(struct weir_client *client, const char *topic, struct weir_topic_req *req,
                weir_topic_cb cb);
/* murmur2 as Kafka's default partitioner: (murmur2(key) & 0x7fffffff) % n. Pure; any thread. */
uint32_t weir_partition_for_key(const void *key, size_t len, uint32_t n_partitions);

/* Largest size of a record's key and value together; 0: no broker has reported it yet. A larger
 * record is refused with WEIR_ETOOBIG, at once or in its callback. */
uint32_t weir_record_bytes_max(const struct weir_client *client);

struct weir_produce;
/* status 0: acknowledged, fsynced on a quorum; partition and offset are set. WEIR_EUNKNOWN: see
 * above. Else: not stored. */
typedef void (*weir_produce_cb)(struct weir_produce *req, int status);
struct weir_produce {
    void *data;
    weir_produce_cb cb;
    uint32_t partition; /* out */
    int64_t offset;     /* out */
};
#define WEIR_PARTITION_BY_KEY UINT32_MAX
/* One record; key and value are copied into the batch before this returns. `key` may be NULL when a
 * partition is given. Records of one partition keep the order of the calls. WEIR_EBUSY
 * (inflight_bytes_max: wait for a completion), WEIR_ETOOBIG, WEIR_ENOMEM, WEIR_EINVAL: cb does not
 * run. */
int weir_produce(struct weir_client *client, const char *topic, uint32_t partition, const void *key,
                 size_t key_len, const void *value, size_t value_len, struct weir_produce *req,
                 weir_produce_cb cb);

struct weir_record {
    const void *key, *value; /* NULL: null */
    size_t key_len, value_len;
    /* Since 1970, or BATCH_NO_TIME. 0: the append time, or this machine's clock if another record
     * of the batch has a time. A topic with append times replaces it. */
    int64_t timestamp_ms;
    const struct batch_header *headers;
    size_t n_headers;
};
/* The same for a record with a time or headers, which are copied too. Headers count towards
 * weir_record_bytes_max, each with 10 bytes besides its key and value. */
int weir_produce_record(struct weir_client *client, const char *topic, uint32_t partition,
                        const struct weir_record *record, struct weir_produce *req,
                        weir_produce_cb cb);

/* Gets the start and end of a partition. cb: 0 with start, high_watermark (first offset not
 * committed) and end set; WEIR_ENOTFOUND, WEIR_ETIMEOUT (timeout_ms of the client), WEIR_ECLOSED.
 *
 * Linearizable: the leader answers after a majority has confirmed it. So every record acknowledged
 * before the call is below high_watermark. Else any replica answers, which may lag.
 *
 * Here and for consumers, the high watermark stops at the oldest unfinished transaction. */
struct weir_offsets_req;
typedef void (*weir_offsets_cb)(struct weir_offsets_req *req, int status);
struct weir_offsets_req {
    void *data;
    weir_offsets_cb cb;
    int64_t start, high_watermark, end; /* out */
    struct list link;
    uint64_t priv[32];
};
/* WEIR_EINVAL (the name), WEIR_ENOMEM: cb does not run. */
int weir_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                 bool linearizable, struct weir_offsets_req *req, weir_offsets_cb cb);

/* A consumer of one partition, which follows the log until it is closed. It reads from the first
 * seed's node if that has the partition, else from the leader. It skips the offsets of aborted
 * transactions, and the one offset that ends each transaction. */
struct weir_consumer;
struct weir_consumer_events {
    void *data;
    /* Records in order, without a gap, the first one at or after `from`. Borrowed during the
     * callback. `high_watermark` is the partition's at that time. */
    void (*records)(void *data, struct weir_consumer *c, const struct batch_record *records,
                    unsigned n, int64_t high_watermark);
    /* WEIR_ERANGE: the offset is not (or no longer) in the log; WEIR_ENOTFOUND: no such topic or
     * partition; or a refusal of the client. The consumer has stopped. Temporary failures (a dead
     * broker) are not reported: it continues with another broker. */
    void (*failed)(void *data, struct weir_consumer *c, int status, const char *text);
    /* Optional: reached the high watermark for the first time. */
    void (*caught_up)(void *data, struct weir_consumer *c, int64_t high_watermark);
};
#define WEIR_OFFSET_BEGIN (-1)
#define WEIR_OFFSET_END   (-2)
int weir_consume(struct weir_client *client, const char *topic, uint32_t partition, int64_t from,
                 const struct weir_consumer_events *events, struct weir_consumer **ret_consumer,
                 struct error *err);
/* The headers of a record, for batch_headers_next. Only in a `records` callback of a consumer or a
 * group. `record` points into that callback's array; a copy of a record has no headers. */
struct batch_headers weir_record_headers(const struct weir_client *client,
                                         const struct batch_record *record);
/* Stops callbacks until weir_consumer_resume; memory stays bounded. */
void weir_consumer_pause(struct weir_consumer *c);
void weir_consumer_resume(struct weir_consumer *c);
/* No callback runs after this. */
void weir_consumer_close(struct weir_consumer *c);

/* A member of a consumer group. The members share the partitions of its topics. A member that takes
 * a partition over continues at the group's committed offset.
 *
 * Delivery is at least once. An offset is committed to the log only after `records` has returned
 * for all records before it, or after weir_group_done. If a member fails, records after its last
 * commit are delivered again. No record is skipped.
 *
 * Every function and callback on the loop thread. Callbacks may call any function, even
 * weir_group_close. */
struct weir_group;
struct weir_group_options {
    const char *group;         /* 1 to 255 bytes of UTF-8; copied */
    const char *const *topics; /* copied */
    unsigned n_topics;         /* 1 to 64 */
    /* Start when the group has no offset in a partition, or one behind the log's end:
     * WEIR_OFFSET_BEGIN or WEIR_OFFSET_END; 0: begin. If retention has deleted the offset, the
     * group always continues at the oldest record. */
    int64_t from;
    uint32_t session_ms; /* silence after which others take over; 0: 10,000 */
    uint32_t commit_ms;  /* interval of the commits; 0: 1,000 */
    bool no_auto_commit; /* commits only on request, when revoked and when closed */
    bool manual;         /* only weir_group_done marks records as processed */
};
struct weir_group_events {
    void *data;
    /* All callbacks but `records` may be NULL. This member has the partition, from `offset` on. */
    void (*assigned)(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                     int64_t offset);
    /* The partition is revoked. Records processed when this returns are committed before another
     * member gets it. */
    void (*revoked)(void *data, struct weir_group *g, const char *topic, uint32_t partition);
    /* Borrowed during the callback. In order and without a gap from the assigned offset on, except
     * for records that retention deleted first. If the callback closes the group, only
     * weir_group_done marks these records as processed. */
    void (*records)(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                    const struct batch_record *records, unsigned n, int64_t high_watermark);
    /* The group has failed (no such topic, a wrong name, a refusal) and must be closed. */
    void (*failed)(void *data, struct weir_group *g, int status, const char *text);
};
int weir_group_join(struct weir_client *client, const struct weir_group_options *options,
                    const struct weir_group_events *events, struct weir_group **ret_group,
                    struct error *err);
/* Revokes everything, commits, leaves, calls cb (may be NULL) and frees the group. After session_ms
 * without a coordinator it is freed without a commit. weir_client_free also frees open groups
 * without a commit. */
void weir_group_close(struct weir_group *g, void (*cb)(void *data), void *data);
/* Marks everything below `next` as processed (see options.manual, and records). */
void weir_group_done(struct weir_group *g, const char *topic, uint32_t partition, int64_t next);
/* cb: 0 once everything processed so far is committed; WEIR_EFENCED: part of it belongs to another
 * member now; WEIR_ETIMEOUT (timeout_ms of the client), WEIR_ECLOSED. */
struct weir_group_commit;
typedef void (*weir_group_commit_cb)(struct weir_group_commit *req, int status);
struct weir_group_commit {
    void *data;
    weir_group_commit_cb cb;
    struct list link;
    uint64_t priv[4];
};
void weir_group_commit(struct weir_group *g, struct weir_group_commit *req,
                       weir_group_commit_cb cb);
void weir_group_pause(struct weir_group *g); /* no records until resumed; remains a member */
void weir_group_resume(struct weir_group *g);
/* Number of partitions held now, and of those that have caught up. Caught up: delivered up to the
 * leader's high watermark at the time of the assignment. */
void weir_group_progress(const struct weir_group *g, unsigned *ret_held, unsigned *ret_caught_up);

/* Transactions of a client with a producer_name. Consumers get all records of a transaction,
 * shortly after its commit, or none. A record's own callback does not mean that it is committed.
 *
 * A client has one transaction at a time. Once it has begun one, weir_produce is WEIR_EINVAL outside
 * of them. If a record fails, except with WEIR_EBUSY, the later ones and the commit fail too.
 * weir_client_free leaves an open transaction to its timeout, or to the name's next client.
 *
 * Each function takes at most the client's timeout_ms. If it returns an error, cb does not run:
 * WEIR_EINVAL (not in this state), WEIR_ECLOSED. `text` explains a status, and is borrowed. */
typedef void (*weir_transaction_cb)(void *data, int status, const char *text);
/* The cluster aborts the transaction timeout_ms after its first record; 0: 60,000; at most the
 * nodes' log.transaction_ms_max. Returns WEIR_EBUSY while earlier records are not completed.
 *
 * cb: 0: it is open. WEIR_EFENCED (another client has the name) and WEIR_EAUTH are permanent.
 * WEIR_EVERSION: a node is older than 0.4. */
int weir_transaction_begin(struct weir_client *client, uint32_t timeout_ms, weir_transaction_cb cb,
                           void *data);
/* Waits for the records. cb: 0: committed. WEIR_EUNKNOWN: committed or aborted, as a whole. Else:
 * aborted. The next transaction may begin in each case.
 *
 * Produce all results first: inside `records`, the commit covers the whole array. A later record is
 * WEIR_EINVAL, and fails the commit unless that has been sent. */
int weir_transaction_commit(struct weir_client *client, weir_transaction_cb cb, void *data);
/* Completes the waiting records with WEIR_ECLOSED or WEIR_EUNKNOWN. The transaction is aborted with
 * any status. After an error, consumers may wait for its timeout or the next begin. */
int weir_transaction_abort(struct weir_client *client, weir_transaction_cb cb, void *data);
/* A member whose offsets are committed by the client's transactions, so each record takes effect
 * once. It gets records only while a transaction is open, and all of them belong to it. Unless the
 * commit succeeds, their partitions are revoked, and assigned again at the group's offsets.
 *
 * A revoked partition waits for the commit, for half of session_ms. options.manual and
 * weir_group_commit are WEIR_EINVAL. */
int weir_group_join_transactional(struct weir_client *client,
                                  const struct weir_group_options *options,
                                  const struct weir_group_events *events,
                                  struct weir_group **ret_group, struct error *err);

#endif
