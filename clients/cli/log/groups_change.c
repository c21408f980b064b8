/* weir log groups GROUP --set, --delete: a commit without a member, which the coordinator accepts
 * only while the group has none. New offsets must lie between the partition's start and its end. */
#include <assert.h>
#include <string.h>

#include "clients/cli/log/groups.h"
#include "net/json/grow.h"

#define CHANGE_BYTES_MAX (60u << 10)
#define CHANGE_OVERHEAD  24 /* bytes of a packed change beside its topic */

/* --- Arguments --- */

static bool parse_where(const char *text, struct group_setting *s)
{
    static const char time[] = "time:";
    uint64_t offset = 0;
    if (strcmp(text, "begin") == 0) {
        s->where = GROUP_AT_BEGIN;
    } else if (strcmp(text, "end") == 0) {
        s->where = GROUP_AT_END;
    } else if (strncmp(text, time, sizeof(time) - 1) == 0) {
        s->where = GROUP_AT_TIME;
        return cli_parse_time(text + sizeof(time) - 1, &s->value);
    } else {
        s->where = GROUP_AT_OFFSET;
        if (!cli_parse_u64(text, 0, (uint64_t)INT64_MAX, &offset)) {
            return false;
        }
        s->value = (int64_t)offset;
    }
    return true;
}

bool group_setting_parse(const char *text, struct group_setting *ret_setting)
{
    struct group_setting s = {0};
    const char *equals = strchr(text, '=');
    size_t n = equals != NULL ? (size_t)(equals - text) : 0;
    uint64_t partition = 0;
    if (n == 0 || n >= sizeof(s.topic)) {
        return false;
    }
    memcpy(s.topic, text, n);
    char *slash = strchr(s.topic, '/');
    if (slash != NULL) {
        *slash = '\0';
        s.has_partition = true;
        if (slash == s.topic || !cli_parse_u64(slash + 1, 0, UINT32_MAX - 1, &partition)) {
            return false;
        }
        s.partition = (uint32_t)partition;
    }
    if (!parse_where(equals + 1, &s)) {
        return false;
    }
    *ret_setting = s;
    return true;
}

/* --- Changes --- */

static enum cli_exit plan_one(struct ask *ask, const struct group_setting *s, uint32_t partition,
                              struct group_rows *rows)
{
    const int64_t *time_ms = s->where == GROUP_AT_TIME ? &s->value : NULL;
    const Weir__BrokerOffsets *bounds = ask_bounds(ask, s->topic, partition, time_ms);
    if (bounds == NULL) {
        return CLI_UNAVAILABLE;
    }
    int64_t at = s->where == GROUP_AT_BEGIN  ? bounds->start
                 : s->where == GROUP_AT_END  ? bounds->high_watermark
                 : s->where == GROUP_AT_TIME ? bounds->by_time
                                             : s->value;
    if (s->where == GROUP_AT_TIME && at > bounds->high_watermark) {
        at = bounds->high_watermark;
    }
    if (at < bounds->start || at > bounds->high_watermark) {
        return cli_fail(CLI_FAILED, "%s-%u holds offsets %lld to %lld: %lld is out of range",
                        s->topic, partition, (long long)bounds->start,
                        (long long)bounds->high_watermark, (long long)at);
    }
    struct group_row *change = group_row_of(rows, s->topic, partition);
    if (change == NULL) {
        return CLI_FAILED;
    }
    change->wanted = at;
    return CLI_OK;
}

static enum cli_exit plan(struct ask *ask, const struct group_setting *s, struct group_rows *rows)
{
    uint32_t n = group_topic_partitions(ask, s->topic);
    enum cli_exit rv = CLI_OK;
    if (n == 0) {
        return cli_fail(CLI_FAILED, "no topic '%s'", s->topic);
    }
    if (s->has_partition && s->partition >= n) {
        return cli_fail(CLI_FAILED, "topic '%s' has partitions 0 to %u", s->topic, n - 1);
    }
    for (uint32_t i = 0; i < n && rv == CLI_OK; i++) {
        if (!s->has_partition || s->partition == i) {
            rv = plan_one(ask, s, i, rows);
        }
    }
    return rv;
}

/* --- The coordinator --- */

int group_ask_coordinator(struct ask *ask, enum message_type type, const ProtobufCMessage *question,
                          enum message_type expected, const struct ask_node **ret_node)
{
    *ret_node = NULL;
    for (uint32_t waited = 0; waited < ask->cluster->timeout_ms; waited += ASK_RETRY_MS) {
        ask_all(ask, type, question, expected);
        for (unsigned i = 0; i < ask->n_nodes; i++) {
            const struct ask_node *n = &ask->nodes[i];
            if (n->status == 0 || n->status == WEIR_ENOTFOUND || n->status == WEIR_EINVAL ||
                n->status == WEIR_EBUSY || n->status == WEIR_EAUTH) {
                *ret_node = n;
                return n->status;
            }
            *ret_node = n->ready && n->status != WEIR_ENOTLEADER ? n : *ret_node;
        }
        blocking_sleep(ASK_RETRY_MS);
    }
    return WEIR_EUNAVAILABLE;
}

static enum cli_exit refused(const char *group, int status, const struct ask_node *node)
{
    return cli_fail(status == WEIR_EUNAVAILABLE ? CLI_UNAVAILABLE : CLI_FAILED, "group '%s': %s",
                    group_shown(group), node != NULL ? node->text : "it has no coordinator now");
}

static enum cli_exit commit_some(struct ask *ask, char *group, struct group_row *changes, size_t n,
                                 bool forget)
{
    Weir__BrokerGroupCommit m = WEIR__BROKER_GROUP_COMMIT__INIT;
    const struct ask_node *node = NULL;
    Weir__BrokerGroupTopic topics[GROUP_CHANGE_MAX], *list[GROUP_CHANGE_MAX];
    assert(n <= GROUP_CHANGE_MAX);
    for (size_t i = 0; i < n; i++) {
        weir__broker_group_topic__init(&topics[i]);
        topics[i].topic = changes[i].topic;
        topics[i].partitions = &changes[i].partition;
        topics[i].offsets = &changes[i].wanted;
        topics[i].n_partitions = topics[i].n_offsets = 1;
        list[i] = &topics[i];
    }
    m.group = group;
    m.offsets = list;
    m.n_offsets = n;
    m.forget = forget;
    int status =
        group_ask_coordinator(ask, BROKER_GROUP_COMMIT, &m.base, BROKER_GROUP_COMMITTED, &node);
    return status == 0 ? CLI_OK : refused(group, status, node);
}

/* Keeps a request below the broker's limit, also with long topic names. */
static size_t count_fitting(const struct group_row *changes, size_t left)
{
    size_t n = 0;
    size_t bytes = 0;
    while (n < left && n < GROUP_CHANGE_MAX && bytes < CHANGE_BYTES_MAX) {
        bytes += strlen(changes[n++].topic) + CHANGE_OVERHEAD;
    }
    return n;
}

static enum cli_exit commit(struct ask *ask, char *group, struct group_rows *rows, bool forget)
{
    enum cli_exit rv = CLI_OK;
    size_t done = 0;
    if (rows->n == 0) {
        return commit_some(ask, group, NULL, 0, forget);
    }
    while (done < rows->n && rv == CLI_OK) {
        size_t n = count_fitting(&rows->at[done], rows->n - done);
        rv = commit_some(ask, group, &rows->at[done], n, forget && done + n == rows->n);
        done += n;
    }
    return rv;
}

/* --- Output --- */

static enum cli_exit tell(const char *group, struct group_rows *rows, json_t *out)
{
    json_t *partitions = json_array();
    group_rows_sort(rows);
    for (size_t i = 0; i < rows->n; i++) {
        const struct group_row *change = &rows->at[i];
        partitions =
            json_with_element(partitions, json_pack("{s:s, s:I, s:o, s:o}", "topic", change->topic,
                                                    "partition", (json_int_t)change->partition,
                                                    "before", group_offset_json(change->committed),
                                                    "after", group_offset_json(change->wanted)));
        if (out == NULL) {
            printf("%s-%u was %s is %s\n", change->topic, change->partition,
                   group_offset_text(change->committed).text,
                   group_offset_text(change->wanted).text);
        }
    }
    if (out == NULL) {
        json_decref(partitions);
        return CLI_OK;
    }
    json_t *fields = json_pack("{s:s, s:o}", "group", group, "partitions", partitions);
    return json_object_update_new(out, fields) == 0 ? CLI_OK
                                                    : cli_fail(CLI_FAILED, "out of memory");
}

/* --- The commands --- */

/* Adds rows for further partitions only with `all`. */
static enum cli_exit ask_committed(struct ask *ask, char *group, struct group_rows *rows, bool all)
{
    Weir__BrokerGroupDescribeRequest m = WEIR__BROKER_GROUP_DESCRIBE_REQUEST__INIT;
    const struct ask_node *node = NULL;
    m.group = group;
    int status =
        group_ask_coordinator(ask, BROKER_GROUP_DESCRIBE_REQUEST, &m.base, BROKER_GROUPS, &node);
    if (status == WEIR_ENOTFOUND && !all) {
        return CLI_OK; /* a new group */
    }
    if (status != 0) {
        return refused(group, status, node);
    }
    size_t n_listed = rows->n;
    const Weir__BrokerGroups *answer = (const Weir__BrokerGroups *)node->answer;
    enum cli_exit rv = group_take_committed(rows, answer->groups[0]);
    rows->n = all ? rows->n : n_listed;
    return rv;
}

enum cli_exit group_set(struct ask *ask, char *group, const struct group_setting *settings,
                        unsigned n_settings, struct group_rows *rows, json_t *out)
{
    enum cli_exit rv = CLI_OK;
    for (unsigned i = 0; i < n_settings && rv == CLI_OK; i++) {
        rv = plan(ask, &settings[i], rows);
    }
    rv = rv == CLI_OK ? ask_committed(ask, group, rows, false) : rv;
    rv = rv == CLI_OK ? commit(ask, group, rows, false) : rv;
    return rv == CLI_OK ? tell(group, rows, out) : rv;
}

enum cli_exit group_delete(struct ask *ask, char *group, struct group_rows *rows, json_t *out)
{
    enum cli_exit rv = ask_committed(ask, group, rows, true);
    rv = rv == CLI_OK ? commit(ask, group, rows, true) : rv;
    return rv == CLI_OK ? tell(group, rows, out) : rv;
}
