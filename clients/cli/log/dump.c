/* weir log dump: shows the contents of a stopped node's partition folder. */
#include <inttypes.h>
#include <jansson.h>
#include <limits.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/cli/json.h"
#include "clients/cli/log/log.h"
#include "clients/cli/log/print.h"
#include "log/control.h"
#include "log/dump.h"
#include "log/records/compression.h"
#include "log/records/entry.h"
#include "net/json/grow.h"

#define NODE_LOCK "/../../lock" /* from a partition's folder; see nodes/program/data_dir.h */

struct arguments {
    const char *dir;
    uint64_t from;
    bool json, records;
};

struct dump_state {
    const struct arguments *args;
    char topic[256];
    uint32_t partition;
    uint64_t entries, damaged;
};

static const char *const type_names[] = {
    [LOG_ENTRY_BATCH] = "batch",
    [LOG_ENTRY_BARRIER] = "barrier",
    [LOG_ENTRY_CONFIG] = "configuration",
    [LOG_ENTRY_CONTROL] = "control",
};

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"DIR", NULL, "a folder node.data/log/TOPIC-PARTITION", CLI_TEXT(dir)},
    {"--json", NULL, "One object a line", CLI_FLAG(json)},
    {"--from", "INDEX", "Show entries from this index on (all are checked)",
     CLI_NUMBER(from, 1, UINT64_MAX)},
    {"--records", NULL, "Show the records of batches too", CLI_FLAG(records)},
    {0},
};

static void print_line(json_t *o)
{
    cli_put_json(o, JSON_COMPACT | JSON_PRESERVE_ORDER);
    putchar('\n');
}

static void print_records(const struct dump_state *s, const struct dump_entry *e)
{
    struct batch_iter it;
    struct batch_record r;
    struct error err = {0};
    struct batch_headers headers;
    struct bytes expanded;
    if ((batch_attributes(e->payload) & BATCH_ATTRIBUTE_CONTROL) != 0) {
        return;
    }
    bytes_init(&expanded, BATCH_PLAIN_MAX);
    int rc = batch_iter_expand(&it, e->payload, e->frame.len, &expanded, &err);
    while (rc == 0 && (rc = batch_iter_next_with_headers(&it, &r, &headers, &err)) == 1) {
        enum log_format format = s->args->json ? LOG_FORMAT_JSON : LOG_FORMAT_AUTO;
        log_print_record(format, s->topic, s->partition, &r, headers);
        rc = 0;
    }
    bytes_close(&expanded);
    if (rc != 0) {
        printf("  records: %s\n", err.text);
    }
}

static const char *transaction_part(const struct dump_entry *e, const struct entry_transaction *t)
{
    static const char *const names[] = {
        [ENTRY_RECORDS] = "records", [ENTRY_COMMIT] = "commit", [ENTRY_ABORT] = "abort"};
    bool is_settled = (batch_attributes(e->payload) & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0;
    return is_settled ? "settled" : names[t->kind];
}

static json_t *describe_batch_json(json_t *o, const struct dump_entry *e,
                                   const struct entry_info *info)
{
    enum batch_codec codec = batch_codec_of(&info->batch);
    o = json_with_field(o, "records", json_integer(info->batch.record_count));
    o = json_with_field(o, "time_ms", json_integer(info->append_ms));
    if (e->frame.more > 0) {
        o = json_with_field(o, "packed_entries", json_integer(e->frame.more + 1));
    }
    if (entry_has_client_times(e->payload, e->frame.len)) {
        o = json_with_field(o, "producer_time_ms", json_integer(info->batch.max_timestamp_ms));
    }
    if (codec != BATCH_CODEC_NONE) {
        o = json_with_field(o, "compression", json_string(compression_name(codec)));
    }
    struct entry_transaction t;
    if (entry_transaction_of(e->payload, e->frame.len, &t)) {
        o = json_with_field(o, "transaction", json_string(transaction_part(e, &t)));
        o = json_with_field(o, "producer", json_sprintf("%" PRId64, info->batch.producer_id));
        o = json_with_field(o, "serial", json_sprintf("%" PRIu64, t.serial));
        o = json_with_field(o, "first_offset", json_integer(t.first));
    }
    return o;
}

static void describe_batch(const struct dump_entry *e, const struct entry_info *info)
{
    enum batch_codec codec = batch_codec_of(&info->batch);
    printf(" records=%u time_ms=%" PRId64, info->batch.record_count, info->append_ms);
    if (e->frame.more > 0) {
        printf(" packed_entries=%d", e->frame.more + 1);
    }
    if (entry_has_client_times(e->payload, e->frame.len)) {
        printf(" producer_time_ms=%" PRId64, info->batch.max_timestamp_ms);
    }
    if (codec != BATCH_CODEC_NONE) {
        printf(" compression=%s", compression_name(codec));
    }
    struct entry_transaction t;
    if (entry_transaction_of(e->payload, e->frame.len, &t)) {
        printf(" transaction=%s producer=%" PRId64 " serial=%" PRIu64 " first_offset=%" PRId64,
               transaction_part(e, &t), info->batch.producer_id, t.serial, t.first);
    }
}

static void on_entry(void *data, const struct dump_entry *e)
{
    struct dump_state *s = data;
    struct entry_info info = {0};
    struct control control = {0};
    struct error err = {0};
    const struct frame *f = &e->frame;
    s->entries += f->more + 1U;
    bool batch = f->type == LOG_ENTRY_BATCH && entry_check(e->payload, f->len, &info, &err) == 0;
    bool bad = f->type == LOG_ENTRY_BATCH && !batch;
    if (f->type == LOG_ENTRY_CONTROL) {
        bad = control_decode(e->payload, f->len, &control, &err) != 0;
    }
    s->damaged += bad;
    const char *crc = bad ? err.text : "good";
    const char *kind = control.kind == CONTROL_START     ? "start"
                       : control.kind == CONTROL_COMPACT ? "compact"
                                                         : NULL;
    if (s->args->json) {
        json_t *o = json_pack("{sI ss sI sI sI si ss ss}", "index", (json_int_t)f->index.v, "type",
                              type_names[f->type], "term", (json_int_t)f->term.v, "offset",
                              (json_int_t)f->base_offset.v, "at", (json_int_t)e->at, "bytes",
                              (int)f->len, "file", e->file, "checksum", crc);
        if (batch) {
            o = describe_batch_json(o, e, &info);
        }
        if (kind != NULL) {
            o = json_with_field(o, "control", json_string(kind));
            o = json_with_field(o, "control_offset", json_integer(control.offset.v));
        }
        print_line(o);
    } else {
        printf("%" PRIu64 " term=%" PRIu64 " %s offset=%" PRId64 " bytes=%u at=%s:%" PRIu64,
               f->index.v, f->term.v, type_names[f->type], f->base_offset.v, f->len, e->file,
               e->at);
        if (batch) {
            describe_batch(e, &info);
        }
        if (kind != NULL) {
            printf(" %s=%" PRId64, kind, control.offset.v);
        }
        printf(" checksum=%s\n", crc);
    }
    if (batch && s->args->records) {
        print_records(s, e);
    }
}

static void on_damage(void *data, const char *file, uint64_t at, uint64_t next, const char *what)
{
    struct dump_state *s = data;
    s->damaged++;
    if (s->args->json) {
        print_line(json_pack("{sb ss sI sI ss}", "damage", 1, "file", file, "at", (json_int_t)at,
                             "index", (json_int_t)next, "what", what));
    } else {
        printf("DAMAGE %s: %s (byte %" PRIu64 ")\n", file, what, at);
    }
}

/* "data/log/chat-3/" holds partition 3 of topic chat. False: the name is too long. */
static bool name_topic(struct dump_state *s)
{
    char path[PATH_MAX];
    if (!str_copy(path, sizeof(path), s->args->dir)) {
        return false;
    }
    for (size_t n = strlen(path); n > 1 && path[n - 1] == '/'; n--) {
        path[n - 1] = '\0';
    }
    const char *name = strrchr(path, '/');
    name = name != NULL ? name + 1 : path;
    const char *dash = strrchr(name, '-');
    uint64_t partition = 0;
    if (dash != NULL && cli_parse_u64(dash + 1, 0, UINT32_MAX, &partition)) {
        s->partition = (uint32_t)partition;
    }
    size_t len = dash != NULL ? (size_t)(dash - name) : strlen(name);
    return str_copy_n(s->topic, sizeof(s->topic), name, len);
}

/* An idle replica holds no lock of its own, so the lock of its data folder decides. */
static bool has_running_node(struct env *env, const char *dir)
{
    char path[PATH_MAX + sizeof(NODE_LOCK)];
    struct env_file *lock = NULL;
    (void)snprintf(path, sizeof(path), "%s" NODE_LOCK, dir); /* name_topic checked the length */
    int rc = env_file_open(env, path, ENV_OPEN_READ | ENV_OPEN_LOCK, &lock, NULL);
    env_file_close(lock);
    return rc == WEIR_EBUSY;
}

static int run_dump(const struct cli_call *call)
{
    struct arguments *args = call->args;
    struct dump_state s = {.args = args};
    if (!name_topic(&s)) {
        return cli_fail(CLI_FAILED, "DIR, or the topic's name in it, is too long");
    }
    struct error err = {0};
    if (has_running_node(blocking_env(), args->dir)) {
        return cli_fail(CLI_FAILED, "%s: in use by a node; stop the node first", args->dir);
    }
    struct dump_events events = {&s, on_entry, on_damage};
    int rc = log_dump(blocking_env(), args->dir, args->from, &events, &err);
    if (rc != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    if (!args->json) {
        printf("%" PRIu64 " entries, %" PRIu64 " damaged places\n", s.entries, s.damaged);
    }
    return s.damaged > 0 ? CLI_DIFFERENT : CLI_OK;
}

const struct cli_command log_dump_command = {
    .name = "dump",
    .summary = "entries in the files of a stopped node, and what is damaged",
    .doc = "Shows every entry in the folder of a partition (node.data/log/TOPIC-PARTITION) of a "
           "node that is stopped, and every place that is damaged. Changes nothing.",
    CLI_OPTIONS(options),
    .run = run_dump,
};
