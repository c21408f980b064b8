/* weir log groups */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "base/murmur2.h"
#include "base/text/utf8.h"
#include "clients/cli/json.h"
#include "clients/cli/log/groups.h"
#include "clients/cli/log/log.h"
#include "config/config.h"
#include "net/json/grow.h"
#include "proto/lag.h"

struct arguments {
    struct cli_cluster cluster;
    char *group; /* NULL: all */
    struct group_setting settings[GROUP_SETTINGS_MAX];
    unsigned n_settings;
    bool delete;
};

static void take_setting(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    if (a->n_settings == GROUP_SETTINGS_MAX) {
        cli_refuse(p, "--set: at most %d times", GROUP_SETTINGS_MAX);
    }
    if (!group_setting_parse(text, &a->settings[a->n_settings++])) {
        cli_refuse(p,
                   "--set: expected TOPIC[/PARTITION]=WHERE, where WHERE is an offset, begin, end "
                   "or time:TIME, not '%s'",
                   text);
    }
}

static void check_arguments(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    if ((a->n_settings > 0 || a->delete) && a->group == NULL) {
        cli_refuse(p, "GROUP is missing");
    }
    if (a->n_settings > 0 && a->delete) {
        cli_refuse(p, "--set and --delete exclude each other");
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"[GROUP]", CLI_TEXT(group)},
    {"--set", "TOPIC[/PARTITION]=WHERE",
     "Move the group, which must have no members, to an offset, begin, end, or time:TIME (RFC 3339 "
     "or ms since 1970: the first record at or after it). May be repeated",
     .take = take_setting},
    {"--delete", NULL, "Delete the offsets of the group, which must have no members",
     CLI_FLAG(delete)},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

const char *group_shown(const char *name)
{
    static char shown[GROUP_TEXT_SIZE];
    return utf8_printable(shown, sizeof(shown), name, strlen(name));
}

uint32_t group_topic_partitions(struct ask *ask, const char *topic)
{
    Weir__BrokerMetadataRequest m = WEIR__BROKER_METADATA_REQUEST__INIT;
    char *names[] = {message_text(topic)};
    m.topics = names;
    m.n_topics = 1;
    for (unsigned i = 0; i < ask->n_nodes; i++) {
        const ProtobufCMessage *answer = NULL;
        if (!ask->nodes[i].ready ||
            ask_node(ask, i, BROKER_METADATA_REQUEST, &m.base, BROKER_METADATA, &answer) != 0) {
            continue;
        }
        const Weir__BrokerMetadata *meta = (const Weir__BrokerMetadata *)answer;
        if (meta->coordinators != 0 && strcmp(topic, CONFIG_TOPIC_GROUPS) == 0) {
            return meta->coordinators;
        }
        for (size_t k = 0; k < meta->n_topics; k++) {
            if (strcmp(meta->topics[k]->name, topic) == 0) {
                return meta->topics[k]->partitions;
            }
        }
    }
    return 0;
}

/* Asks the coordinator: one of the nodes answers. Borrowed until the next request. */
static enum cli_exit describe(struct ask *ask, char *group, uint32_t partition,
                              const Weir__BrokerGroups **ret_groups)
{
    Weir__BrokerGroupDescribeRequest m = WEIR__BROKER_GROUP_DESCRIBE_REQUEST__INIT;
    m.group = group;
    m.partition = partition;
    const struct ask_node *node = NULL;
    int status =
        group_ask_coordinator(ask, BROKER_GROUP_DESCRIBE_REQUEST, &m.base, BROKER_GROUPS, &node);
    if (status == 0) {
        *ret_groups = (const Weir__BrokerGroups *)node->answer;
        return CLI_OK;
    }
    if (status == WEIR_ENOTFOUND || status == WEIR_EINVAL || status == WEIR_EAUTH) {
        return cli_fail(CLI_FAILED, "group '%s': %s", group_shown(group), node->text);
    }
    return cli_fail(CLI_UNAVAILABLE, "partition %u of topic groups has no coordinator now",
                    partition);
}

/* --- Groups of Kafka's clients: they have a protocol type --- */

static json_t *add_kafka(json_t *group, const char *type, const char *state)
{
    if (type[0] != '\0') {
        group = json_with_field(group, "kafka",
                                json_pack("{s:s, s:s}", "protocol_type", type, "state", state));
    }
    return group;
}

static void end_line(const char *type, const char *state)
{
    if (type[0] != '\0') {
        printf(", Kafka %s, %s", group_shown(type), state);
    }
    printf("\n");
}

/* --- All --- */

static enum cli_exit print_brief(const Weir__BrokerGroupDescription *d, json_t *out)
{
    if (out == NULL) {
        printf("%-32s %u members", group_shown(d->group), d->member_count);
        end_line(d->kafka_type, d->kafka_state);
        return CLI_OK;
    }
    json_t *group = json_pack("{s:s, s:I, s:I, s:I}", "group", d->group, "members",
                              (json_int_t)d->member_count, "generation", (json_int_t)d->generation,
                              "committed_ms", (json_int_t)d->committed_ms);
    group = add_kafka(group, d->kafka_type, d->kafka_state);
    return json_array_append_new(out, group) == 0 ? CLI_OK : cli_fail(CLI_FAILED, "out of memory");
}

static enum cli_exit print_all(struct ask *ask, json_t *out)
{
    static char none[] = "";
    uint32_t n = group_topic_partitions(ask, CONFIG_TOPIC_GROUPS);
    if (n == 0) {
        return cli_fail(CLI_UNAVAILABLE, "the cluster has no topic groups");
    }
    for (uint32_t p = 0; p < n; p++) {
        const Weir__BrokerGroups *groups = NULL;
        enum cli_exit rv = describe(ask, none, p, &groups);
        if (rv != CLI_OK) {
            return rv;
        }
        for (size_t i = 0; i < groups->n_groups; i++) {
            rv = print_brief(groups->groups[i], out);
            if (rv != CLI_OK) {
                return rv;
            }
        }
    }
    return CLI_OK;
}

/* --- One --- */

/* Copied, like the rows. */
struct summary {
    char *group;
    uint32_t n_members;
    uint64_t generation;
    char kafka_type[GROUP_TEXT_SIZE], kafka_state[GROUP_TEXT_SIZE];
};

struct group_row *group_row_of(struct group_rows *rows, const char *topic, uint32_t partition)
{
    char key[GROUP_TEXT_SIZE + sizeof("4294967295/")];
    (void)snprintf(key, sizeof(key), "%u/%s", partition, topic);
    const json_t *known = json_object_get(rows->index, key);
    if (known != NULL) {
        return &rows->at[json_integer_value(known)];
    }
    int rc = json_object_set_new_nocheck(rows->index, key, json_integer((json_int_t)rows->n));
    struct group_row *at = rc == 0 ? grow(rows->at, rows->n, &rows->cap, sizeof(*at)) : NULL;
    if (at == NULL) {
        (void)cli_fail(CLI_FAILED, "out of memory");
        return NULL;
    }
    rows->at = at;
    struct group_row *row = &at[rows->n++];
    *row = (struct group_row){.partition = partition, .committed = -1, .end = -1, .wanted = -1};
    (void)snprintf(row->topic, sizeof(row->topic), "%s", topic);
    return row;
}

enum cli_exit group_take_committed(struct group_rows *rows, const Weir__BrokerGroupDescription *d)
{
    for (size_t i = 0; i < d->n_offsets; i++) {
        const Weir__BrokerGroupTopic *t = d->offsets[i];
        for (size_t k = 0; k < t->n_offsets && k < t->n_partitions; k++) {
            struct group_row *row = group_row_of(rows, t->topic, t->partitions[k]);
            if (row == NULL) {
                return CLI_FAILED;
            }
            row->committed = t->offsets[k];
        }
    }
    return CLI_OK;
}

static enum cli_exit take_member(struct group_rows *rows, const Weir__BrokerGroupMember *m)
{
    for (size_t i = 0; i < m->n_assigned; i++) {
        const Weir__BrokerGroupTopic *t = m->assigned[i];
        for (size_t k = 0; k < t->n_partitions; k++) {
            struct group_row *row = group_row_of(rows, t->topic, t->partitions[k]);
            if (row == NULL) {
                return CLI_FAILED;
            }
            (void)snprintf(row->member, sizeof(row->member), "%s", group_shown(m->member));
            (void)snprintf(row->instance, sizeof(row->instance), "%s", group_shown(m->instance));
            (void)snprintf(row->client, sizeof(row->client), "%s", group_shown(m->client));
            (void)snprintf(row->peer, sizeof(row->peer), "%s", m->peer);
        }
    }
    return CLI_OK;
}

/* The partition of the last request exists on no node. */
static bool was_unknown(const struct ask *ask)
{
    for (unsigned i = 0; i < ask->n_nodes; i++) {
        if (ask->nodes[i].ready && ask->nodes[i].status != WEIR_ENOTFOUND) {
            return false;
        }
    }
    return true;
}

/* The rows are sorted. After one partition has failed to answer, it waits for no further election.
 * Older nodes also list assigned partitions that don't exist. */
static void find_ends(struct ask *ask, struct group_rows *rows)
{
    uint32_t patience_ms = MIN(ask->cluster->timeout_ms, ASK_ELECTION_MS);
    const char *ended_topic = "";
    for (size_t i = 0; i < rows->n; i++) {
        struct group_row *row = &rows->at[i];
        if (strcmp(row->topic, ended_topic) == 0) {
            continue;
        }
        Weir__BrokerOffsetsRequest m = WEIR__BROKER_OFFSETS_REQUEST__INIT;
        m.topic = row->topic;
        m.partition = row->partition;
        m.uncommitted = true; /* records behind an open transaction are lag, too */
        const Weir__BrokerOffsets *offsets = ask_offsets(ask, &m, patience_ms);
        if (offsets != NULL) {
            row->start = offsets->start;
            row->end = offsets->high_watermark;
        } else {
            patience_ms = 0;
            ended_topic = was_unknown(ask) ? row->topic : "";
        }
    }
}

static int64_t lag_of(const struct group_row *row)
{
    if (row->committed < 0 || row->end < row->committed) {
        return -1;
    }
    return lag_between(row->committed, row->start, row->end);
}

static int compare(const void *a, const void *b)
{
    const struct group_row *x = a, *y = b;
    int by_topic = strcmp(x->topic, y->topic);
    return by_topic != 0 ? by_topic : (x->partition > y->partition) - (x->partition < y->partition);
}

void group_rows_sort(struct group_rows *rows)
{
    if (rows->n > 1) {
        qsort(rows->at, rows->n, sizeof(*rows->at), compare);
    }
}

json_t *group_offset_json(int64_t offset)
{
    return offset < 0 ? json_null() : json_integer(offset);
}

struct cli_text group_offset_text(int64_t offset)
{
    struct cli_text t = {"-"};
    if (offset >= 0) {
        (void)snprintf(t.text, sizeof(t.text), "%lld", (long long)offset);
    }
    return t;
}

static enum cli_exit print_rows(const struct summary *s, const struct group_rows *rows, json_t *out)
{
    int64_t total = 0;
    json_t *partitions = json_array();
    for (size_t i = 0; i < rows->n; i++) {
        const struct group_row *p = &rows->at[i];
        int64_t lag = lag_of(p);
        total += lag > 0 ? lag : 0;
        partitions = json_with_element(
            partitions,
            json_pack("{s:s, s:I, s:o, s:o, s:o, s:s, s:s, s:s, s:s*}", "topic",
                      group_shown(p->topic), "partition", (json_int_t)p->partition, "committed",
                      group_offset_json(p->committed), "end", group_offset_json(p->end), "lag",
                      group_offset_json(lag), "member", p->member, "client", p->client, "peer",
                      p->peer, "instance", p->instance[0] != '\0' ? p->instance : NULL));
        if (out == NULL) {
            printf("%s-%-6u committed %-12s end %-12s lag %-10s %s %s\n", p->topic, p->partition,
                   group_offset_text(p->committed).text, group_offset_text(p->end).text,
                   group_offset_text(lag).text, p->member[0] != '\0' ? p->member : "nobody",
                   p->peer);
        }
    }
    if (out == NULL) {
        printf("%u members, lag %lld, generation %llu", s->n_members, (long long)total,
               (unsigned long long)s->generation);
        end_line(s->kafka_type, s->kafka_state);
        json_decref(partitions);
        return CLI_OK;
    }
    json_t *fields = json_pack("{s:s, s:I, s:I}", "group", s->group, "members",
                               (json_int_t)s->n_members, "generation", (json_int_t)s->generation);
    fields = add_kafka(fields, s->kafka_type, s->kafka_state);
    fields = json_with_field(fields, "lag", json_integer(total));
    fields = json_with_field(fields, "partitions", partitions);
    return json_object_update_new(out, fields) == 0 ? CLI_OK
                                                    : cli_fail(CLI_FAILED, "out of memory");
}

static enum cli_exit print_one(struct ask *ask, char *group, struct group_rows *rows, json_t *out)
{
    const Weir__BrokerGroups *groups = NULL;
    uint32_t n = group_topic_partitions(ask, CONFIG_TOPIC_GROUPS);
    enum cli_exit rv =
        describe(ask, group, n > 0 ? murmur2_partition(group, strlen(group), n) : 0, &groups);
    if (rv != CLI_OK) {
        return rv;
    }
    const Weir__BrokerGroupDescription *d = groups->groups[0];
    struct summary s = {.group = group, .n_members = d->member_count, .generation = d->generation};
    (void)snprintf(s.kafka_type, sizeof(s.kafka_type), "%s", group_shown(d->kafka_type));
    (void)snprintf(s.kafka_state, sizeof(s.kafka_state), "%s", d->kafka_state);
    rv = group_take_committed(rows, d);
    for (size_t i = 0; rv == CLI_OK && i < d->n_members; i++) {
        rv = take_member(rows, d->members[i]);
    }
    if (rv == CLI_OK) {
        group_rows_sort(rows);
        find_ends(ask, rows);
        rv = print_rows(&s, rows, out);
    }
    return rv;
}

static enum cli_exit run_groups(struct ask *ask, void *args)
{
    struct arguments *a = args;
    struct group_rows rows = {.index = json_object()};
    enum cli_exit rv = CLI_OK;
    json_t *out = !a->cluster.json ? NULL : a->group != NULL ? json_object() : json_array();
    if (a->cluster.json && out == NULL) {
        rv = cli_fail(CLI_FAILED, "out of memory");
    } else if (a->n_settings > 0) {
        rv = group_set(ask, a->group, a->settings, a->n_settings, &rows, out);
    } else if (a->delete) {
        rv = group_delete(ask, a->group, &rows, out);
    } else {
        rv = a->group != NULL ? print_one(ask, a->group, &rows, out) : print_all(ask, out);
    }
    if (out != NULL && rv == CLI_OK) {
        rv = cli_print_json(json_incref(out));
    }
    json_decref(out);
    json_decref(rows.index);
    free(rows.at);
    return rv;
}

const struct cli_command log_groups_command = {
    .name = "groups",
    .summary = "consumer groups: members, offsets and lag",
    .doc = "The consumer groups of the cluster, or one of them: members with their partitions, "
           "committed offsets and lag. With --set or --delete: changes the committed offsets.",
    CLI_OPTIONS(options),
    ASK_RUN(run_groups),
};
