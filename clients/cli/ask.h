/* Requests to single brokers, which the log client does not offer. One link per broker, and per
 * shard where nodes have several (config/shard.h). A request goes to one node or to all; within a
 * node to the shard that can answer it, or to all shards, whose answers are merged. The command
 * waits for the answers. */
#ifndef CLIENTS_CLI_ASK_H
#define CLIENTS_CLI_ASK_H

#include "base/address.h"
#include "clients/blocking/wait.h"
#include "clients/cli/cli.h"
#include "clients/log/link.h"
#include "config/shard.h"

#define ASK_NODES_MAX     (CONFIG_NODES_MAX + 1) /* plus a node that is joining */
#define CLI_NODE_DRAINING 2                      /* MetaNodeState */
#define CLI_NODE_REMOVED  3
/* How long a command that shows the state waits for a leader. Leaders also change in a healthy
 * cluster, which balances them. */
#define ASK_ELECTION_MS 5000
#define ASK_RETRY_MS    200
/* With skips_silent_minority, the wait ends after this time if most nodes have answered. */
#define ASK_MINORITY_MS 3000

/* One shard of a node. */
struct ask_link {
    struct ask_node *node;
    uint32_t shard;
    struct broker_link *link;
    bool dialled, ready, failed;
    char trouble[ERROR_TEXT_MAX]; /* why not ready */
    struct broker_request request;
    bool asked;
    int status;
    ProtobufCMessage *answer;
    char text[ERROR_TEXT_MAX];
};

struct ask_node {
    struct ask *ask;
    char address[ADDRESS_TEXT_MAX];
    struct config_address at;
    uint32_t n_shards;
    struct ask_link links[SHARDS_MAX];
    uint32_t id; /* 0: never connected */
    char name[CONFIG_NAME_MAX];
    bool ready;                   /* the first shard */
    char trouble[ERROR_TEXT_MAX]; /* why not */
    bool refused;                 /* the node refused our secret */
    /* The answer to the last request. */
    int status;
    ProtobufCMessage *answer; /* freed by the next request */
    char text[ERROR_TEXT_MAX];
};

struct ask {
    struct blocking_wait wait;
    struct env *sockets;
    const struct cli_cluster *cluster;
    struct link_user *user; /* of --login */
    struct ask_node nodes[ASK_NODES_MAX];
    unsigned n_nodes;
    unsigned n_waiting;
    uint32_t waited_ms;         /* the limit of the last wait */
    uint32_t groups_partitions; /* of topic `groups`; 0: unknown */
    /* Nodes of the configuration that run and take themselves for members, but are none. */
    struct ask_strangers {
        struct {
            char name[CONFIG_NAME_MAX], address[ADDRESS_TEXT_MAX];
        } at[CONFIG_NODES_MAX];
        unsigned n;
    } strangers;
};

/* Connects to all brokers in the configuration. If the cluster has changed since, connects to the
 * members that the first answering node lists. Brokers from the command line are kept, and the
 * other members added. Unreachable brokers are marked failed after the timeout, or at once if they
 * refuse. CLI_UNAVAILABLE when no broker could be reached. */
enum cli_exit ask_open(struct ask *a, const struct cli_cluster *cluster);
/* cli_cluster_resolve, then ask_open. */
enum cli_exit ask_start(struct ask *a, struct cli_cluster *cluster);
/* Allowed after a failed ask_open too. */
void ask_close(struct ask *a);

/* In a struct cli_command whose CLI_ARGS have a `cluster`: runs the function with open links. */
#define ASK_RUN(function)                                                                          \
    .run = ask_run, .data = (&(const struct ask_command){function, offsetof(CLI_ARGS, cluster)})
struct ask_command {
    enum cli_exit (*run)(struct ask *ask, void *args);
    size_t cluster_offset;
};
int ask_run(const struct cli_call *call);

/* Sends the request to nodes[i] and waits for its answer. 0: *ret_answer is borrowed until the next
 * request to that node. Else the error code, with the text in nodes[i].text. */
int ask_node(struct ask *a, unsigned i, enum message_type type, const ProtobufCMessage *question,
             enum message_type expected, const ProtobufCMessage **ret_answer);
/* Asks the first node that is ready. A read goes on to the next one if that fails. A change does
 * not, because it may have happened: `listing` is the command that shows it, and NULL for a read.
 * On failure the reason is on stderr. */
enum cli_exit ask_first(struct ask *a, enum message_type type, const ProtobufCMessage *question,
                        enum message_type expected, const char *listing,
                        const ProtobufCMessage **ret_answer);
/* Sends the request to all ready nodes and waits for all: see nodes[i].status and .answer. */
void ask_all(struct ask *a, enum message_type type, const ProtobufCMessage *question,
             enum message_type expected);
/* Asks the partition's leader, and waits up to `patience_ms` while there is none. NULL: no answer.
 * Borrowed until the next request. */
const Weir__BrokerOffsets *ask_offsets(struct ask *a, const Weir__BrokerOffsetsRequest *question,
                                       uint32_t patience_ms);
/* A partition's bounds, and its offset at *time_ms unless that is NULL. Waits for the command's
 * timeout. NULL: the reason is on stderr. */
const Weir__BrokerOffsets *ask_bounds(struct ask *a, const char *topic, uint32_t partition,
                                      const int64_t *time_ms);
/* Connects to one more broker. Its entry is ready or has the error in .trouble. NULL: too many. */
struct ask_node *ask_add(struct ask *a, const struct config_address *address);
struct ask_node *ask_find(struct ask *a, uint32_t id);

#endif
