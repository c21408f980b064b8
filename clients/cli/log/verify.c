/* weir log verify: compares every replica of every partition from disk, range by range.
 *
 * Each replica hashes a range and verifies every checksum (partition_hash); equal bytes give equal
 * hashes. The first replica ends a range after about RANGE_BYTES, so no node is busy for long. Only
 * entries committed when the command started are compared. Lagging replicas are waited for while
 * they make progress (replicas.h), then reported as behind and compared as far as they go. A node
 * with data of another cluster is reported as foreign.
 *
 * Replicas compact at different times. A difference counts only between two replicas that have
 * compacted the range equally far. Until then the range is requested again, for up to PATIENCE_MS;
 * replicas that still lag in compaction are reported as behind. */
#include <assert.h>
#include <jansson.h>
#include <limits.h>
#include <string.h>

#include "base/text/utf8.h"
#include "clients/cli/ask.h"
#include "clients/cli/json.h"
#include "clients/cli/log/log.h"
#include "clients/cli/replicas.h"
#include "net/json/grow.h"

#define RANGE_BYTES (1u << 20)
#define PATIENCE_MS 60000
#define PAUSE_MS    500
#define RETRIES_MAX 20 /* when retention deletes the compared range */

enum verdict {
    VERDICT_EQUAL,
    VERDICT_BEHIND,
    VERDICT_DIFFERS,
    VERDICT_CORRUPT,
    VERDICT_FAILED,
    VERDICT_FOREIGN, /* has data of another cluster */
    VERDICT_DOWN,
    VERDICT_ABSENT, /* should not hold the partition */
};
static const char *const verdict_names[] = {"equal",  "behind",  "differs", "corrupt",
                                            "failed", "foreign", "down",    "absent"};

struct replica {
    enum verdict verdict;
    const Weir__BrokerReplicaStatus *status; /* NULL: down */
    uint64_t checked;                        /* last index that was compared */
    bool excluded;                           /* its compaction never caught up */
    char text[ERROR_TEXT_MAX];
};

struct verify {
    const struct log_topic_args *args;
    struct ask *ask;
    struct replicas all;
    bool range_deleted; /* retention deleted the range being compared */
    json_t *out;
    uint64_t n_partitions, n_bad, n_entries;
    uint64_t n_different; /* bad ones with a fault other than unreachable replicas */
};

/* --- One partition --- */

static void judge(struct replica *r, enum verdict verdict, const char *text)
{
    if (verdict > r->verdict) {
        r->verdict = verdict;
        utf8_printable(r->text, sizeof(r->text), text, strlen(text));
    }
}

/* A replica's answer for one range. */
struct answer {
    bool have;
    uint8_t hash[32];
    uint64_t last;
    int64_t compacted, tombstones_ms;
    bool compacting;
};

/* A user over its quota is refused for a while. */
static int ask_hash(struct verify *v, unsigned k, const Weir__BrokerHashRequest *m,
                    const ProtobufCMessage **ret_answer)
{
    for (uint64_t waited_ms = 0;; waited_ms += ASK_RETRY_MS) {
        int rv = ask_node(v->ask, k, BROKER_HASH_REQUEST, &m->base, BROKER_HASH, ret_answer);
        if (rv != WEIR_EBUSY || waited_ms >= v->ask->cluster->timeout_ms) {
            return rv;
        }
        blocking_sleep(ASK_RETRY_MS);
    }
}

/* Hash of [first, last] on node k; it may end earlier. False: the replica was judged, or
 * v->range_deleted is set. */
static bool hash_range(struct verify *v, unsigned k, struct replica *r, uint64_t first,
                       uint64_t last, uint32_t bytes_max, struct answer *ret)
{
    Weir__BrokerHashRequest m = WEIR__BROKER_HASH_REQUEST__INIT;
    const ProtobufCMessage *answer = NULL;
    m.topic = r->status->topic;
    m.partition = r->status->partition;
    m.first_index = first;
    m.last_index = last;
    m.bytes_max = bytes_max;
    int rv = ask_hash(v, k, &m, &answer);
    if (rv == WEIR_ERANGE) {
        v->range_deleted = true;
        return false;
    }
    if (rv != 0) {
        judge(r, rv == WEIR_ECORRUPT ? VERDICT_CORRUPT : VERDICT_DOWN, v->ask->nodes[k].text);
        return false;
    }
    const Weir__BrokerHash *h = (const Weir__BrokerHash *)answer;
    if (h->hash.len != 32 || h->last_index < first || h->last_index > last) {
        judge(r, VERDICT_DOWN, "malformed answer");
        return false;
    }
    *ret = (struct answer){.have = true,
                           .last = h->last_index,
                           .compacted = h->compacted_offset,
                           .tombstones_ms = h->tombstones_ms,
                           .compacting = h->compacting};
    memcpy(ret->hash, h->hash.data, 32);
    return true;
}

static bool compares(const struct replica *r)
{
    return !r->excluded && (r->verdict == VERDICT_EQUAL || r->verdict == VERDICT_BEHIND);
}

/* Requests a hash of the same range from each replica that is compared and has it. The first one
 * chooses the end; one that can't read that many bytes at once shortens the range. Returns the end;
 * 0: no answer. */
static uint64_t ask_range(struct verify *v, struct replica *replicas, uint64_t first, uint64_t last,
                          struct answer *answers)
{
    uint64_t end = 0;
    uint32_t bytes = RANGE_BYTES;
    memset(answers, 0, ASK_NODES_MAX * sizeof(*answers));
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        struct replica *r = &replicas[k];
        uint64_t upto = end != 0 ? end : last;
        assert(!compares(r) || r->status != NULL); /* else its verdict is "down" */
        if (!compares(r) || r->status->commit_index < (end != 0 ? end : first)) {
            continue;
        }
        upto = r->status->commit_index < upto ? r->status->commit_index : upto;
        if (!hash_range(v, k, r, first, upto, bytes, &answers[k])) {
            continue;
        }
        if (end != 0 && answers[k].last < end) {
            last = answers[k].last;
            memset(answers, 0, ASK_NODES_MAX * sizeof(*answers));
            k = UINT_MAX; /* restart with the shorter range */
            end = 0;
            bytes = UINT32_MAX;
            continue;
        }
        end = answers[k].last;
        bytes = UINT32_MAX;
    }
    return end;
}

static bool same_marks(const struct answer *a, const struct answer *b)
{
    return a->compacted == b->compacted && a->tombstones_ms == b->tombstones_ms && !a->compacting &&
           !b->compacting;
}

enum comparison { ALL_EQUAL, SOME_DIFFER, UNDECIDED };

/* A difference between replicas that have compacted unequally far proves nothing yet. */
static enum comparison compare(const struct verify *v, const struct answer *answers)
{
    enum comparison found = ALL_EQUAL;
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        for (unsigned i = 0; i < k && answers[k].have; i++) {
            if (!answers[i].have || memcmp(answers[i].hash, answers[k].hash, 32) == 0) {
                continue;
            }
            if (!same_marks(&answers[i], &answers[k])) {
                return UNDECIDED;
            }
            found = SOME_DIFFER;
        }
    }
    return found;
}

/* After PATIENCE_MS: excludes the replicas that lag behind the furthest compaction. */
static void exclude_lagging(struct verify *v, struct replica *replicas, struct answer *answers)
{
    const struct answer *most = NULL;
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        const struct answer *a = &answers[k];
        if (a->have && !a->compacting &&
            (most == NULL || a->compacted > most->compacted ||
             (a->compacted == most->compacted && a->tombstones_ms > most->tombstones_ms))) {
            most = a;
        }
    }
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        struct answer *a = &answers[k];
        if (a->have && (most == NULL || !same_marks(a, most))) {
            judge(&replicas[k], VERDICT_BEHIND, "it is still compacting");
            replicas[k].excluded = true;
            a->have = false;
        }
    }
}

/* The majority is right; of two that differ neither is. */
static void judge_range(struct verify *v, struct replica *replicas, const struct answer *answers,
                        uint64_t first, uint64_t end)
{
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        unsigned same = 0, others = 0;
        for (unsigned i = 0; i < v->ask->n_nodes && answers[k].have; i++) {
            bool equal = answers[i].have && memcmp(answers[i].hash, answers[k].hash, 32) == 0;
            same += equal;
            others += answers[i].have && !equal;
        }
        replicas[k].checked = answers[k].have ? end : replicas[k].checked;
        if (others > 0 && same <= others) {
            char text[128];
            (void)snprintf(text, sizeof(text),
                           "entries %llu to %llu differ from the other replicas",
                           (unsigned long long)first, (unsigned long long)end);
            judge(&replicas[k], VERDICT_DIFFERS, text);
        }
    }
}

/* Returns the end of the compared range; 0: no replica is left to compare. A difference must be
 * seen twice: newly fetched entries may end just before the decision that follows them. */
static uint64_t compare_range(struct verify *v, struct replica *replicas, uint64_t first,
                              uint64_t last)
{
    struct answer answers[ASK_NODES_MAX];
    unsigned differed = 0;
    uint64_t end;
    for (uint32_t waited_ms = 0;; waited_ms += PAUSE_MS) {
        end = ask_range(v, replicas, first, last, answers);
        if (v->range_deleted) {
            return 0;
        }
        enum comparison found = end != 0 ? compare(v, answers) : ALL_EQUAL;
        differed = found == SOME_DIFFER ? differed + 1 : 0;
        if (found == UNDECIDED && waited_ms >= PATIENCE_MS) {
            exclude_lagging(v, replicas, answers);
            break;
        }
        if (found == ALL_EQUAL || differed == 2) {
            break;
        }
        blocking_sleep(PAUSE_MS);
    }
    judge_range(v, replicas, answers, first, end);
    return end;
}

/* Judges node k's replica by its status, before any comparison. */
static void judge_status(const struct verify *v, unsigned k, size_t i, struct replica *r)
{
    uint64_t target = v->all.partitions[i].target;
    char text[160];
    r->status = replicas_status(&v->all, k, i);
    if (replicas_node(&v->all, k) == NULL) {
        judge(r, VERDICT_DOWN, v->all.down[k]);
    } else if (replicas_foreign(&v->all, k)) {
        judge(r, VERDICT_FOREIGN, "its data folder belongs to another cluster");
    } else if (r->status == NULL || r->status->absent) {
        bool expected = replicas_expected(&v->all, k, i);
        judge(r, expected ? VERDICT_BEHIND : VERDICT_ABSENT,
              !expected           ? ""
              : r->status == NULL ? "its configuration does not have the topic"
                                  : "it has no replica yet");
        r->excluded = true;
    } else if (r->status->failed[0] != '\0') {
        judge(r, r->status->failed_code == WEIR_ECORRUPT ? VERDICT_CORRUPT : VERDICT_FAILED,
              r->status->failed);
    } else if (r->status->commit_index < target) {
        (void)snprintf(text, sizeof(text), "committed %llu of %llu entries%s",
                       (unsigned long long)r->status->commit_index, (unsigned long long)target,
                       replicas_cut_off(&v->all, k) ? "; it has no link to the other nodes" : "");
        judge(r, VERDICT_BEHIND, text);
    }
}

static uint64_t begin(struct verify *v, size_t i, struct replica *replicas)
{
    uint64_t first = 1;
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        struct replica *r = &replicas[k];
        judge_status(v, k, i, r);
        if (compares(r) && r->status->first_index > first) {
            first = r->status->first_index;
        }
    }
    return first;
}

static void report(struct verify *v, const char *topic, uint32_t partition,
                   const struct replica *replicas, uint64_t last)
{
    bool good = true, different = false;
    const bool is_json = v->ask->cluster->json;
    json_t *list = is_json ? json_array() : NULL;
    for (unsigned k = 0; k < v->ask->n_nodes; k++) {
        const struct replica *r = &replicas[k];
        const struct ask_node *n = &v->ask->nodes[k];
        if (r->verdict == VERDICT_ABSENT) {
            continue;
        }
        good &= r->verdict == VERDICT_EQUAL;
        different |= r->verdict != VERDICT_EQUAL && r->verdict != VERDICT_DOWN;
        if (is_json) {
            list = json_with_element(list, json_pack("{s:s, s:s, s:s, s:I, s:s}", "node", n->name,
                                                     "broker", n->address, "result",
                                                     verdict_names[r->verdict], "checked_index",
                                                     (json_int_t)r->checked, "detail", r->text));
        }
    }
    v->n_partitions++;
    v->n_bad += !good;
    v->n_different += different;
    v->n_entries += last;
    if (is_json) {
        v->out = json_with_element(v->out, json_pack("{s:s, s:I, s:b, s:I, s:o}", "topic", topic,
                                                     "partition", (json_int_t)partition, "equal",
                                                     good, "committed_index", (json_int_t)last,
                                                     "replicas", list));
        return;
    }
    printf("%s-%u: %s, %llu entries\n", topic, partition,
           good        ? "equal"
           : different ? "NOT EQUAL"
                       : "NOT COMPARED",
           (unsigned long long)last);
    for (unsigned k = 0; k < v->ask->n_nodes && !good; k++) {
        printf("  %-8s %-22s %-8s %s\n", v->ask->nodes[k].name, v->ask->nodes[k].address,
               verdict_names[replicas[k].verdict], replicas[k].text);
    }
}

static void verify_partition(struct verify *v, size_t i)
{
    struct replica replicas[ASK_NODES_MAX] = {0};
    const struct replicas_partition *p = &v->all.partitions[i];
    uint64_t first = begin(v, i, replicas);
    unsigned retries = 0;
    while (first <= p->target) {
        uint64_t end = compare_range(v, replicas, first, p->target);
        if (v->range_deleted && ++retries < RETRIES_MAX &&
            replicas_refresh(&v->all, v->args->topic) == 0) {
            uint64_t next = begin(v, i, replicas);
            v->range_deleted = false;
            first = next > first ? next : first;
            blocking_sleep(PAUSE_MS);
            continue;
        }
        if (end == 0) {
            break; /* no replica is left to compare */
        }
        first = end + 1;
    }
    for (unsigned k = 0; k < v->ask->n_nodes && v->range_deleted; k++) {
        judge(&replicas[k], VERDICT_DOWN, "entries are deleted faster than they can be compared");
    }
    v->range_deleted = false;
    report(v, p->topic, p->partition, replicas, p->target);
}

/* --- All partitions --- */

static enum cli_exit verify_all(struct verify *v)
{
    const char *topic = v->args->topic;
    int status = replicas_check(&v->all, v->ask);
    status = status == 0 ? replicas_wait(&v->all, topic) : status;
    if (status != 0) {
        return status == WEIR_ENOMEM ? cli_fail(CLI_FAILED, "out of memory")
                                     : cli_fail(CLI_UNAVAILABLE, "no node answered");
    }
    for (size_t i = 0; i < v->all.n_partitions; i++) {
        if (topic == NULL || strcmp(v->all.partitions[i].topic, topic) == 0) {
            verify_partition(v, i);
        }
    }
    if (v->n_partitions == 0) {
        return cli_fail(CLI_FAILED, "no topic '%s'", v->args->topic != NULL ? v->args->topic : "");
    }
    if (v->ask->cluster->json) {
        enum cli_exit rv = cli_print_json(
            json_pack("{s:b, s:I, s:I, s:O}", "equal", v->n_bad == 0, "partitions",
                      (json_int_t)v->n_partitions, "bad", (json_int_t)v->n_bad, "details", v->out));
        if (rv != CLI_OK) {
            return rv;
        }
    } else {
        printf("%llu partitions, %llu entries: %s\n", (unsigned long long)v->n_partitions,
               (unsigned long long)v->n_entries,
               v->n_bad == 0         ? "all replicas are equal"
               : v->n_different == 0 ? "NOT all replicas answered"
                                     : "NOT all replicas are equal");
    }
    return v->n_bad == 0 ? CLI_OK : v->n_different == 0 ? CLI_UNAVAILABLE : CLI_DIFFERENT;
}

static enum cli_exit run_verify(struct ask *ask, void *args)
{
    struct verify v = {.args = args, .ask = ask};
    v.out = ask->cluster->json ? json_array() : NULL;
    enum cli_exit rv = verify_all(&v);
    json_decref(v.out);
    replicas_close(&v.all);
    return rv;
}

#define CLI_ARGS struct log_topic_args
const struct cli_command log_verify_command = {
    .name = "verify",
    .summary = "compare every replica and check every checksum",
    .doc = "Compare every replica of every partition of TOPIC (of all topics): equal bytes up to "
           "the commit index, every checksum verified from disk. Succeeds only when all replicas "
           "are there, equal and healthy.",
    CLI_OPTIONS(log_topic_options),
    ASK_RUN(run_verify),
};
