/* weir log groups: groups.c lists groups; groups_change.c changes a group's offsets, which
 * requires that it has no members. */
#ifndef CLIENTS_CLI_LOG_GROUPS_H
#define CLIENTS_CLI_LOG_GROUPS_H

#include <jansson.h>

#include "clients/cli/ask.h"

#define GROUP_SETTINGS_MAX 64
#define GROUP_TEXT_SIZE    256 /* holds the name of a group, topic or member */

enum group_where { GROUP_AT_OFFSET, GROUP_AT_BEGIN, GROUP_AT_END, GROUP_AT_TIME };

/* One --set. */
struct group_setting {
    char topic[GROUP_TEXT_SIZE];
    bool has_partition; /* else all partitions */
    uint32_t partition;
    enum group_where where;
    int64_t value; /* offset, or ms since 1970 */
};

/* TOPIC[/PARTITION]=OFFSET|begin|end|time:TIME */
bool group_setting_parse(const char *text, struct group_setting *ret_setting);

/* A name that others chose, without control characters. Valid until the next call. */
const char *group_shown(const char *name);

/* A partition of a group. Copied, because further requests overwrite the answer. */
struct group_row {
    char topic[GROUP_TEXT_SIZE];
    uint32_t partition;
    int64_t start;
    int64_t committed, end, wanted; /* -1: none, or unknown */
    char member[GROUP_TEXT_SIZE], instance[GROUP_TEXT_SIZE], client[GROUP_TEXT_SIZE], peer[64];
};

struct group_rows {
    struct group_row *at;
    size_t n, cap;
    json_t *index; /* positions by partition; stale after sorting */
};

/* Adds the row if it is missing. NULL: no memory, which is reported on stderr. */
struct group_row *group_row_of(struct group_rows *rows, const char *topic, uint32_t partition);
enum cli_exit group_take_committed(struct group_rows *rows, const Weir__BrokerGroupDescription *d);
void group_rows_sort(struct group_rows *rows);
/* A negative offset is null, or "-". */
json_t *group_offset_json(int64_t offset);
struct cli_text group_offset_text(int64_t offset);

/* Partitions of a topic, from any node's metadata; 0: unknown. */
uint32_t group_topic_partitions(struct ask *ask, const char *topic);

/* Commits the settings; the last one for a partition wins. At most GROUP_CHANGE_MAX partitions are
 * committed at a time. `rows` is empty at first. Printed, or added to the object `out`. */
#define GROUP_CHANGE_MAX 1024
enum cli_exit group_set(struct ask *ask, char *group, const struct group_setting *settings,
                        unsigned n_settings, struct group_rows *rows, json_t *out);
/* Deletes the group with all its committed offsets. */
enum cli_exit group_delete(struct ask *ask, char *group, struct group_rows *rows, json_t *out);
/* Sends a request to the coordinator, which answers 0 or refuses; both are final. Retries transient
 * errors (no leader now, a new one that waits for members), then returns WEIR_EUNAVAILABLE.
 * *ret_node: the node that answered, NULL when there is no coordinator. */
int group_ask_coordinator(struct ask *ask, enum message_type type, const ProtobufCMessage *question,
                          enum message_type expected, const struct ask_node **ret_node);

#endif
