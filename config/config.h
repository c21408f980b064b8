/* Node configuration: one table of options (config/table.c), text files of `name = value`
 * lines, `#` comments. A wrong name, type, range or repeated option is an error that names file,
 * line, option and what was expected. Lists (cluster.node, log.topic) are repeated lines. Read once
 * at start; immutable afterwards; any thread may read.
 *
 * Values may be quoted and carry units (config/text.h). Earlier versions took paths and
 * secrets literally, including quotes. Such values keep that meaning, with a warning. So a newer
 * program never starts a node in another folder or with another secret. */
#ifndef CONFIG_CONFIG_H
#define CONFIG_CONFIG_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "config/ladder.h"

#define CONFIG_NODES_MAX  16
#define CONFIG_LINES_MAX  32 /* log.topic */
#define CONFIG_TOPICS_MAX 40 /* log.topic and Weir's own */
#define CONFIG_NAME_MAX   64
#define CONFIG_PATH_MAX   512
#define CONFIG_URL_MAX    192

#define CONFIG_PARTITIONS_MAX 1024 /* of a topic */

#define CONFIG_TARGETS_MAX 8    /* restream.targets_max */
#define CONFIG_PROXIES_MAX 8001 /* bytes of http.trusted_proxies */

#define CONFIG_WARNINGS_MAX     16
#define CONFIG_WARNING_TEXT_MAX 320

/* Read when neither --config nor WEIR_CONFIG names a file. */
#define CONFIG_PATH_DEFAULT "/etc/weir/weir.conf"
/* The secret in deploy/weir.conf, which is public. */
#define CONFIG_SECRET_EXAMPLE "change-me-change-me"

/* host:port; host is numeric or a name, port 1..65535. */
struct config_address {
    char host[128];
    uint16_t port;
};

/* A cluster.node line:
 *
 *   n1 id=1 peer=127.0.0.1:7101 broker=127.0.0.1:7201 http=127.0.0.1:8081 rtmp=127.0.0.1:1935
 *   [https=127.0.0.1:8443] [rtmps=127.0.0.1:1936] [srt=127.0.0.1:1935] [internal=127.0.0.1:7301]
 *   [kafka=127.0.0.1:9092] [whip=127.0.0.1:8189] [log=no]
 *
 * These are the addresses that others connect to. A node listens on the addresses of its own line
 * unless listen.* differs. `internal` is for HTTP over TLS from nodes and commands; unused without
 * tls.*. `https` and `rtmps` are for viewers and encoders, with https.cert. `srt` and `whip` are
 * UDP. `kafka` is for Kafka's clients. */
#define CONFIG_INTERNAL_ABOVE_BROKER 100
#define CONFIG_KAFKA_ID_MAX          ((1u << 27) - 1) /* of a node with `kafka` */
struct config_node {
    char name[CONFIG_NAME_MAX];
    uint32_t id; /* 1..2^31; the Raft server id */
    struct config_address peer, broker, http, rtmp, internal, https, rtmps, srt, kafka, whip;
    bool no_log; /* log=no: without the log role */
    /* public=https://n1.example.org: URL at which viewers reach this node's `http`, maybe through a
     * proxy. Scheme, host and port only; "": none given. */
    char public_url[CONFIG_URL_MAX];
    /* Not in the file: the front loop's copy follows the cluster (nodes/program/directory.h). */
    enum config_standing { CONFIG_NODE_IN, CONFIG_NODE_DRAINING, CONFIG_NODE_GONE } standing;
};

/* The addresses of a node. Each is a word of its cluster.node line, the option listen.NAME, a word
 * of `weir cluster add`, and a text field of the messages MetaNode and ClusterChange. */
#define NODE_ADDRESSES 10
struct node_address {
    const char *name;
    size_t at; /* of its config_address in struct config_node */
    enum { ADDRESS_REQUIRED, ADDRESS_OPTIONAL, ADDRESS_WITH_TLS } use; /* the last: with tls.* */
    bool sharded; /* takes a port for each shard (config/shard.h) */
    bool udp;
};
extern const struct node_address node_addresses[NODE_ADDRESSES];
const struct config_address *node_address(const struct config_node *node, unsigned i);
struct config_address *node_address_at(struct config_node *node, unsigned i);

/* Consumer groups' offsets and named producers; written by brokers only. Added with 4 partitions
 * when no log.topic line names it. */
#define CONFIG_TOPIC_GROUPS "groups"
/* Personal data of users (views/accounts/private.h). Added to every cluster that has the topic
 * `accounts`, once all nodes know it. */
#define CONFIG_TOPIC_PRIVATE "private"
/* Snapshots of the views (views/snapshot/format.h). Added like `private`. No log.topic line can
 * name it. */
#define CONFIG_TOPIC_SNAPSHOTS "weir.snapshots"
/* Of `chat`, `lifecycle` and `accounts` without retain_ms=, in a cluster created with snapshots. */
#define CONFIG_RETAIN_MS (7 * 86400000ull)
/* Nodes and placements of the cluster (nodes/broker/cluster/cluster.h). */
#define CONFIG_TOPIC_META "meta"

/* A log.topic line:
 *
 *   chat partitions=8 [retain_ms=N] [retain_mib=N] [compact=yes|no] [tombstone_ms=N]
 *
 * `meta` and `groups` are compacted unless the line says no; topics of events never are. */
struct config_topic {
    char name[CONFIG_NAME_MAX];
    uint32_t partitions;   /* 1..1024 */
    uint64_t retain_ms;    /* older records are deleted; 0: never */
    uint64_t retain_mib;   /* per partition; above it the oldest records are deleted; 0: never */
    uint32_t compact;      /* 1: only the newest record of each key is kept */
    uint64_t tombstone_ms; /* compaction keeps null values at least this long; 0: a day */
    /* One of Weir's own topics without a log.topic line. Created with a new cluster; only `groups`
     * is also added to a running one. */
    bool implicit;
};

/* Who may sign up on the page. */
enum config_signup {
    CONFIG_SIGNUP_CLOSED,
    CONFIG_SIGNUP_INVITATION,
    CONFIG_SIGNUP_OPEN,
    CONFIG_SIGNUP_PROVIDER
};

/* The value of an option that takes auto, yes or no. */
enum config_auto { CONFIG_NO, CONFIG_YES, CONFIG_AUTO };

enum config_role {
    CONFIG_ROLE_LOG = 1,
    CONFIG_ROLE_INGEST = 2,
    CONFIG_ROLE_TRANSCODE = 4,
    CONFIG_ROLE_EDGE = 8,
    CONFIG_ROLE_CHAT = 16,
    CONFIG_ROLE_API = 32,
    CONFIG_ROLE_ALL = 63,
};

/* The result of all `weir domain` commands so far (config/site_move.h). */
#define SITE_EARLIER_MAX 24
struct site_move {
    uint32_t generation;      /* counts the changes */
    char url[CONFIG_URL_MAX]; /* "": the site has not moved */
    struct site_earlier {
        char url[CONFIG_URL_MAX];
        bool is_forgotten; /* it no longer redirects, but files may still name it */
    } earlier[SITE_EARLIER_MAX];
    uint32_t n_earlier;
    /* Replaces earlier hosts in the nodes' addresses; "": they stay. It is not the URL's host if
     * that leads to a CDN, which encoders can't use. */
    char node_host[128];
    uint16_t http_port, https_port; /* that nodes open beside their own; 0: none */
};

struct config {
    char node_name[CONFIG_NAME_MAX]; /* node.name: the cluster.node line of this node */
    char data_dir[CONFIG_PATH_MAX];  /* node.data */
    char web_dir[CONFIG_PATH_MAX];   /* node.web: built page; "" serves none */
    uint32_t roles;                  /* node.roles, a list of names; default all */
    char secret[256];       /* cluster.secret: proves membership between nodes and admin commands */
    char other_secret[256]; /* also accepted, while the secret changes; "": none */
    /* tls.ca, tls.cert, tls.key: all or none. tls.plain: none, even with nodes on other
     * machines. */
    char tls_ca[CONFIG_PATH_MAX], tls_cert[CONFIG_PATH_MAX], tls_key[CONFIG_PATH_MAX];
    uint32_t tls_plain; /* 1 or 0 */
    /* https.cert, https.key: both or none. None: see nodes/program/https.h. */
    char https_cert[CONFIG_PATH_MAX], https_key[CONFIG_PATH_MAX];
    uint32_t https_redirect, https_hsts_days;
    char site_url[CONFIG_URL_MAX]; /* "": not set */
    /* Not in the file: these two are set by config_apply_move. */
    struct site_move site_move;
    char site_url_of_file[CONFIG_URL_MAX];
    /* site.rtmp, .rtmps, .srt. Port 0: not set. Host "": that of the site. */
    struct config_address site_rtmp, site_rtmps, site_srt;
    struct config_address whip_public; /* the same, but it must lead to this node */
    uint32_t whip_tcp;                 /* enum config_auto */
    char http_metrics_from[1024];
    char http_proxies[CONFIG_PROXIES_MAX]; /* http.trusted_proxies: net/http/networks.h */
    uint32_t http_proxy_only;              /* 1 or 0 */
    /* Addresses to listen on: those of this node's line, or listen.peer, .broker, .http, .rtmp,
     * .internal. Name and id as in its line. */
    struct config_node listen;
    struct config_node nodes[CONFIG_NODES_MAX];
    uint32_t n_nodes;
    uint32_t cluster_join; /* this node joins a running cluster instead of creating one */
    /* homes: nodes/homes/homes.h */
    char node_zone[CONFIG_NAME_MAX]; /* "": the host of this node's `http` address */
    uint32_t node_home;              /* this node may be a home */
    uint32_t finalize_after_ms;      /* 0: only the command finalizes an upgrade */
    uint32_t homes_divide;           /* the controller may divide the partitions */
    uint32_t homes_lost_ms;          /* silence of a home until it is replaced */
    struct config_topic topics[CONFIG_TOPICS_MAX];
    uint32_t n_topics;
    uint32_t log_own_topics; /* 0: a new cluster gets only topics with a log.topic line */
    /* log */
    uint32_t log_shards;   /* loop threads of the log role (config/shard.h) */
    uint32_t log_replicas; /* of a partition */
    uint32_t log_segment_mib;
    uint32_t log_inflight_mib;      /* bytes proposed and not yet committed, per partition */
    uint32_t log_node_inflight_mib; /* same, per node */
    uint32_t log_batch_kib_max;
    uint32_t log_catchup_mib_s; /* into this node, all replicas together; 0: unlimited */
    uint32_t log_compact_mib_s; /* read and written, all replicas together; 0: unlimited */
    uint32_t log_free_mib_min;  /* produce is refused below this much free disk */
    uint32_t log_scrub_mib_s;   /* 0: scrubs only on command */
    uint32_t log_group_retain_ms;
    uint32_t log_snapshot_ms, log_snapshot_mib;
    uint32_t log_transaction_ms_max, log_transaction_id_retain_ms, log_transaction_ids_max;
    /* kafka: nodes/broker/kafka/server.h */
    uint32_t kafka_tls, kafka_login;
    uint32_t kafka_auto_partitions; /* of a topic that Metadata creates; 0: it creates none */
    uint32_t kafka_group_session_ms, kafka_group_session_ms_max, kafka_group_heartbeat_ms;
    uint32_t kafka_group_members_max, kafka_offset_metadata_bytes_max;
    uint32_t kafka_group_delay_ms;
    uint32_t kafka_events; /* without the option: some cluster.node line has `kafka` */
    /* raft */
    uint32_t raft_heartbeat_ms, raft_election_ms;
    /* media */
    uint32_t media_part_ms, media_segment_ms, media_window_segments, media_grace_ms, media_replicas;
    uint32_t media_no_quorum_ms;
    uint32_t media_unrecorded_mib;        /* 0: it follows the machine */
    uint32_t media_low_rendition_height;  /* of the transcoded lower rendition */
    char media_ladder[CONFIG_LADDER_MAX]; /* "": only that one */
    uint32_t media_encode;                /* enum config_encode */
    uint32_t media_encode_policy;
    uint32_t media_owners_always;
    uint32_t media_encode_recordings, media_qualities_idle_ms;
    char media_encoder[24];
    char media_encoder_device[80]; /* "", a number, or a path below /dev */
    uint32_t media_instant_max;
    uint32_t media_cache_mib, views_cache_mib;
    uint32_t media_repair_mib_s; /* re-replication to this node; 0: unlimited */
    uint32_t media_scrub_mib_s;  /* 0: no scrubbing */
    uint32_t media_pack_mib_s;   /* 0: no packing */
    uint32_t media_pack_after_ms;
    uint32_t upload_max_mib, upload_keep_ms;
    uint32_t media_free_mib_min; /* 0: see config_media_free_bytes */
    uint32_t media_retain_days;  /* 0: recordings are kept */
    uint32_t media_retain_gib;   /* 0: no limit */
    uint32_t media_lost_ms;      /* silence of a node until its media is re-replicated */
    uint32_t media_quota_mib;    /* 0: no limit */
    uint32_t media_reserve_mib;  /* 0: see config_live_reserve_bytes */
    uint32_t trash_keep_ms;      /* 0: no trash */
    char s3_url[CONFIG_URL_MAX], s3_folder[64], s3_region[64], s3_key[129], s3_secret[256];
    char s3_ca[CONFIG_PATH_MAX], s3_credentials[CONFIG_PATH_MAX];
    uint32_t s3_after_ms, s3_timeout_ms, s3_scrub_ms;
    char backup_public_key[CONFIG_PATH_MAX]; /* "": backup.pub beside the configuration */
    uint32_t backup_keep_days, backup_interval_ms;
    struct config_address listen_irc, listen_ircs;
    uint32_t chat_sample_per_s, chat_address_s;
    /* SRT input and restreaming */
    char srt_passphrase[80]; /* "": none */
    uint32_t srt_latency_ms;
    uint32_t restream_targets_max;
    char restream_hosts[CONFIG_PATH_MAX], restream_ca[CONFIG_PATH_MAX]; /* media/rtmp/target.h */

    /* Cameras and other sources */
    uint32_t pull_sources_max;
    char pull_hosts[CONFIG_PATH_MAX], pull_ca[CONFIG_PATH_MAX]; /* net/outbound/allowed_hosts.h */
    /* chat */
    uint32_t limits_request_ms_per_address;
    uint32_t chat_rate_ms, chat_ring_messages, chat_ring_kib, chat_connections_max;
    /* limits of connections (base/admission.h) and memory */
    uint32_t limits_http_per_address, limits_unauthenticated_per_address, limits_chat_per_address;
    uint32_t limits_http_mib, limits_chat_mib;
    /* accounts */
    char accounts_key[256];                            /* "": the cluster secret */
    char accounts_old_key[256], accounts_lost_key[16]; /* nodes/site/secrets/keyring.h */
    char oidc_issuer[CONFIG_URL_MAX], oidc_client[CONFIG_URL_MAX], oidc_secret[CONFIG_URL_MAX];
    char oidc_first_issuer[CONFIG_URL_MAX];
    char oidc_name[64], oidc_scopes[256];
    char oidc_claims[512], oidc_roles[4096]; /* nodes/api/sso/rules.h */
    uint32_t oidc_confirm_ms, oidc_unconfirmed_ms;
    uint32_t oidc_ask_consent; /* 1 or 0 */
    uint32_t accounts_signup;  /* enum config_signup */
    uint32_t accounts_watch_history, accounts_watch_history_days;
    char mail_server[CONFIG_URL_MAX], mail_from[CONFIG_URL_MAX], mail_ca[CONFIG_PATH_MAX];
    /* payments: nodes/api/payments/payments.h */
    char payments_provider[16], payments_prices[1024], payments_url[CONFIG_URL_MAX];
    char payments_key[CONFIG_PATH_MAX], payments_signing[CONFIG_PATH_MAX];
    uint32_t payments_share;                                    /* per cent */
    char push_hosts[CONFIG_PATH_MAX], push_ca[CONFIG_PATH_MAX]; /* nodes/api/notify/push_host.h */
    char webhooks_hosts[CONFIG_PATH_MAX], webhooks_ca[CONFIG_PATH_MAX];
    /* automatic captions: config/speech.h */
    char speech_url[CONFIG_URL_MAX], speech_key[512], speech_model[128], speech_fields[512];
    char speech_ca[CONFIG_PATH_MAX];
    uint32_t speech_requests_max, speech_timeout_ms;
    uint32_t speech_send_protected; /* 1 or 0 */
    /* stages: config/stage.h */
    uint32_t stage_per_account, stage_per_node;
    char stage_turn[CONFIG_PATH_MAX], stage_turn_user[128], stage_turn_password[256];
    char stage_turn_secret[256];
    /* relays: config/relay.h */
    char relay_cluster[1024], relay_token[256], relay_ca[CONFIG_PATH_MAX];
    uint32_t relay_processes, relay_cache_mib, relay_children, relay_viewers_each, relay_steering;
    uint32_t relay_check_address, relay_uplink_mbit, relay_direct_viewers_max;
    char relay_networks[4096], relay_region_header[CONFIG_NAME_MAX];
    /* logging */
    uint32_t log_level; /* 0 error .. 3 debug */
    /* Accepted values that may be mistakes: "weir.conf:5: node.data: ...". */
    char warnings[CONFIG_WARNINGS_MAX][CONFIG_WARNING_TEXT_MAX];
    uint32_t n_warnings;
};

/* Defaults, then the file, then the environment (config/environment.h), then checks across options
 * (own node present, ids and names unique, ...). */
int config_load(const char *path, struct config *ret_config, struct error *err);
/* Same from memory, without the environment; `name` stands for the path in errors. */
int config_parse(const char *name, const char *text, struct config *ret_config, struct error *err);
/* The file to read: `given` (may be NULL), else WEIR_CONFIG, else CONFIG_PATH_DEFAULT. */
const char *config_path(const char *given);
/* Adds a warning; beyond CONFIG_WARNINGS_MAX it is dropped. */
void config_warn(struct config *config, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds Weir's own topics without a log.topic line, as implicit ones (nodes/program/topics.h). */
void config_add_own_topics(struct config *config);
/* NULL: none. */
const struct config_topic *config_topic_named(const struct config *config, const char *name);
/* Own topics that a cluster gets when its last node is upgraded. */
bool config_is_late_topic(const char *name);
/* Own topics whose records are deleted once they have expired and a snapshot covers them. */
bool config_is_trimmed(const char *name);
/* The shortest retention of these, and at most CONFIG_RETAIN_MS. */
uint64_t config_retain_ms_min(const struct config *config);

/* This node's own line; never NULL after a successful load. */
const struct config_node *config_self(const struct config *config);
/* Free disk space below which no more video is stored. It is more than the log needs, so that video
 * leaves space for the records of accounts, chat and streams. */
uint64_t config_media_free_bytes(const struct config *config);
/* The space above that which only live video may take, on a disk of this size. */
uint64_t config_live_reserve_bytes(const struct config *config, uint64_t disk_bytes);
/* The qualities of a channel without a list of its own, as config_ladder_parse names them. */
void config_cluster_ladder(const struct config *config, char ret_names[CONFIG_LADDER_MAX]);
/* Whether a channel's owner, or an operator, may choose `encode` for it. */
bool config_encode_is_allowed(const struct config *config, enum config_encode encode,
                              bool by_operator);
const struct config_node *config_node_by_name(const struct config *config, const char *name);
const struct config_node *config_node_by_id(const struct config *config, uint32_t id);
/* True when nodes and log clients use TLS. */
bool config_has_tls(const struct config *config);
bool config_is_loopback(const char *host);
/* True when this node serves Kafka's clients with TLS. */
bool config_has_kafka_tls(const struct config *config);
/* Sets the default: the broker's host, and its port + 100; port 0 if that is too high. */
void config_default_internal(struct config_node *node);
/* Address of a node for HTTP between nodes: `internal` with TLS, else `http`. */
const struct config_address *config_internal(const struct config *config,
                                             const struct config_node *node);
/* "host:port" with a port in 1..65535; "http://host:port/" is accepted too. */
int config_address_parse(const char *text, struct config_address *ret_address, struct error *err);
/* yes or no, on or off, true or false, 1 or 0, in any case. False: it is none of these. */
bool config_flag_parse(const char *text, bool *ret_on);
/* Prints every option with its type, range, default and description, for `weir node --help-config`
 * and docs/reference/options.md. */
void config_print_help(FILE *out);

#endif
