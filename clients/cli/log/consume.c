/* weir log consume: reads partitions itself, or as a member of a consumer group. */
#include <stdlib.h>
#include <string.h>

#include "clients/blocking/log.h"
#include "clients/cli/ask.h"
#include "clients/cli/log/log.h"
#include "clients/cli/log/print.h"
#include "clients/log/created.h"
#include "proto/print.h"

#define IDLE_CHECK_US 50000u
#define BUFFER_SIZE   (1u << 16)

struct consume_arguments {
    struct cli_cluster cluster;
    const char *topic;
    uint64_t partition, count;
    bool has_partition, follow, by_time;
    int64_t from, from_ms;
    enum log_format format;
    const char *group; /* NULL: none */
    uint64_t commit_ms, session_ms;
};

struct stream {
    struct reader *reader;
    uint32_t partition;
    struct weir_consumer *consumer;
    bool done;
};

struct reader {
    const struct consume_arguments *args;
    struct blocking_wait wait;
    struct weir_client *client;
    uint64_t n_printed, n_bytes;
    bool stopping;
    enum cli_exit status;
    /* Without --group */
    uint32_t n_partitions;
    struct stream *streams;
    uint32_t n_streams, n_running;
    int64_t *starts; /* per partition, with --from-time */
    /* With --group */
    struct weir_group *group;
    struct env_timer check;
    uint64_t quiet_since_ns;
    bool assigned; /* at least once */
    bool progressed;
};

/* --- Arguments --- */

static void check_arguments(struct cli_parser *p)
{
    struct consume_arguments *a = p->args;
    if (a->group != NULL && (a->has_partition || a->by_time || a->from >= 0)) {
        cli_refuse(p, "--group: the group knows where it stands: no --partition, --from-time "
                      "or offset");
    }
    if (a->format == LOG_FORMAT_AUTO && a->cluster.json) {
        a->format = LOG_FORMAT_JSON;
    } else if (a->format == LOG_FORMAT_AUTO) {
        a->format = record_known(a->topic) ? LOG_FORMAT_RECORD : LOG_FORMAT_VALUE;
    } else if (a->format == LOG_FORMAT_RECORD && !record_known(a->topic)) {
        cli_refuse(p, "--format record: '%s' is not one of Weir's own topics", a->topic);
    }
}

static void take_from(struct cli_parser *p, char *arg)
{
    struct consume_arguments *a = p->args;
    uint64_t v = 0;
    if (strcmp(arg, "begin") == 0) {
        a->from = WEIR_OFFSET_BEGIN;
    } else if (strcmp(arg, "end") == 0) {
        a->from = WEIR_OFFSET_END;
    } else if (cli_parse_u64(arg, 0, (uint64_t)INT64_MAX, &v)) {
        a->from = (int64_t)v;
    } else {
        cli_refuse(p, "--from: begin, end or an offset, not '%s'", arg);
    }
}

static void take_partition(struct cli_parser *p, char *text)
{
    struct consume_arguments *a = p->args;
    (void)text;
    a->has_partition = true;
}

static void take_time(struct cli_parser *p, char *text)
{
    struct consume_arguments *a = p->args;
    (void)text;
    a->by_time = true;
}

static void take_format(struct cli_parser *p, char *text)
{
    struct consume_arguments *a = p->args;
    a->format = log_format_of(text);
    if (a->format == LOG_FORMAT_AUTO) {
        cli_refuse(p, "--format: value, record, json, crc or count, not '%s'", text);
    }
}

#define CLI_ARGS struct consume_arguments
static const struct cli_option options[] = {
    {"TOPIC", CLI_TEXT(topic)},
    {"--partition", "P", "Only this partition (all of them)",
     CLI_NUMBER(partition, 0, UINT32_MAX - 1), .take = take_partition},
    {"--from", "WHERE", "begin, end, or an offset", .take = take_from, .initial = "begin"},
    {"--from-time", "TIME",
     "From the first record at or after TIME: RFC 3339 (2026-01-31T12:00:00Z) or ms since 1970",
     CLI_TIME(from_ms), .take = take_time},
    {"--follow", NULL, "Wait for more at the end", CLI_FLAG(follow)},
    {"--count", "N", "Stop after N records", CLI_NUMBER(count, 1, UINT64_MAX)},
    {"--format", "F",
     "value: values as lines; record: 'partition-offset {...}', the default for Weir's own topics; "
     "json: one object a line, with time and headers, also with --json alone; crc: 'partition "
     "offset crc32c'; count: only their number (value)",
     .take = take_format},
    {.help = "A consumer group:"},
    {"--group", "NAME",
     "Join this consumer group: its members share the partitions and start at the committed "
     "offsets (--from applies only to partitions without one)",
     CLI_TEXT(group)},
    {"--commit-every", "MS", "Interval between offset commits of a member (1000)",
     CLI_NUMBER(commit_ms, 1, UINT32_MAX)},
    {"--session", "MS", "Session timeout, after which other members take over (10000)",
     CLI_NUMBER(session_ms, 500, 600000)},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

/* --- Printing and stopping --- */

/* True: it was the last one that --count allows. */
static inline bool print_record(struct reader *r, const char *topic, uint32_t partition,
                                const struct batch_record *record)
{
    enum log_format format = r->args->format;
    /* A created topic has no records of Weir, whatever its name. */
    if (format == LOG_FORMAT_RECORD && client_topic_is_created(r->client, r->args->topic)) {
        format = LOG_FORMAT_VALUE;
    }
    log_print_record(format, topic, partition, record, weir_record_headers(r->client, record));
    r->n_bytes += log_record_bytes(record);
    return ++r->n_printed == r->args->count;
}

/* A member commits a last time and leaves its group. */
static void stop(struct reader *r, enum cli_exit status)
{
    if (r->stopping) {
        return;
    }
    r->stopping = true;
    r->status = status;
    if (r->args->group != NULL) {
        weir_group_close(r->group, blocking_done, &r->wait);
    } else {
        blocking_done(&r->wait);
    }
}

/* --- Partitions --- */

static void stream_done(struct stream *s)
{
    if (!s->done) {
        s->done = true;
        weir_consumer_pause(s->consumer);
        if (--s->reader->n_running == 0) {
            stop(s->reader, CLI_OK);
        }
    }
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct stream *s = data;
    struct reader *r = s->reader;
    const struct consume_arguments *a = r->args;
    (void)c;
    (void)high_watermark;
    r->wait.has_progressed = true;
    for (unsigned i = 0; i < n && !r->stopping; i++) {
        if (print_record(r, a->topic, s->partition, &records[i])) {
            stop(r, CLI_OK);
        }
    }
    if ((a->follow || ferror(stdout) != 0) && !cli_output_flush()) {
        stop(r, CLI_FAILED); /* the reader of our output is gone */
    }
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    struct stream *s = data;
    (void)c;
    cli_fail(CLI_FAILED, "%s-%u: %s", s->reader->args->topic, s->partition, text);
    stop(s->reader, cli_exit_of(status));
}

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    struct stream *s = data;
    (void)c;
    (void)high_watermark;
    s->reader->wait.has_progressed = true;
    if (!s->reader->args->follow) {
        stream_done(s);
    }
}

static enum cli_exit open_streams(struct reader *r)
{
    const struct consume_arguments *a = r->args;
    struct error err = {0};
    r->streams = calloc(r->n_partitions, sizeof(*r->streams));
    if (r->streams == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    for (uint32_t i = 0; i < r->n_partitions; i++) {
        if (a->has_partition && i != a->partition) {
            continue;
        }
        struct stream *s = &r->streams[r->n_streams];
        struct weir_consumer_events events = {
            .data = s, .records = on_records, .failed = on_failed, .caught_up = on_caught_up};
        s->reader = r;
        s->partition = i;
        if (weir_consume(r->client, a->topic, i, r->starts != NULL ? r->starts[i] : a->from,
                         &events, &s->consumer, &err) != 0) {
            return cli_fail(CLI_FAILED, "%s", err.text);
        }
        r->n_streams++;
        r->n_running++;
    }
    return CLI_OK;
}

static enum cli_exit find_starts(struct reader *r)
{
    const struct consume_arguments *a = r->args;
    struct ask ask;
    r->starts = calloc(r->n_partitions, sizeof(*r->starts));
    if (r->starts == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    enum cli_exit rv = ask_open(&ask, &a->cluster);
    for (uint32_t i = 0; i < r->n_partitions && rv == CLI_OK; i++) {
        if (a->has_partition && i != a->partition) {
            continue;
        }
        const Weir__BrokerOffsets *bounds = ask_bounds(&ask, a->topic, i, &a->from_ms);
        if (bounds == NULL) {
            rv = CLI_UNAVAILABLE;
        } else {
            r->starts[i] = bounds->by_time;
        }
    }
    ask_close(&ask);
    return rv;
}

static enum cli_exit open_partitions(struct reader *r)
{
    const struct consume_arguments *a = r->args;
    enum cli_exit rv = log_find_topic(&a->cluster, r->client, a->topic,
                                      a->has_partition ? &a->partition : NULL, &r->n_partitions);
    if (rv == CLI_OK && a->by_time) {
        rv = find_starts(r);
    }
    return rv == CLI_OK ? open_streams(r) : rv;
}

/* --- A consumer group --- */

static void on_assigned(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                        int64_t offset)
{
    struct reader *r = data;
    (void)g;
    r->assigned = r->progressed = true;
    if (r->args->format == LOG_FORMAT_COUNT) {
        (void)fprintf(stderr, "assigned %s-%u from %lld\n", topic, partition, (long long)offset);
    }
}

static void on_revoked(void *data, struct weir_group *g, const char *topic, uint32_t partition)
{
    struct reader *r = data;
    (void)g;
    if (r->args->format == LOG_FORMAT_COUNT) {
        (void)fprintf(stderr, "revoked %s-%u\n", topic, partition);
    }
    (void)cli_output_flush(); /* records must be printed before they are committed */
}

static void on_group_records(void *data, struct weir_group *g, const char *topic,
                             uint32_t partition, const struct batch_record *records, unsigned n,
                             int64_t high_watermark)
{
    struct reader *r = data;
    const struct consume_arguments *a = r->args;
    (void)high_watermark;
    const struct batch_record *last = NULL; /* the last one that --count allows */
    r->progressed = true;
    for (unsigned i = 0; i < n && !r->stopping; i++) {
        if (print_record(r, topic, partition, &records[i])) {
            last = &records[i];
            break;
        }
    }
    /* Commit only records that have left this process. */
    if (a->format != LOG_FORMAT_COUNT && !cli_output_flush()) {
        stop(r, CLI_FAILED);
    } else if (last != NULL) {
        weir_group_done(g, topic, partition, last->offset.v + 1);
        stop(r, CLI_OK);
    }
}

static void on_group_failed(void *data, struct weir_group *g, int status, const char *text)
{
    struct reader *r = data;
    (void)g;
    cli_fail(CLI_FAILED, "group %s: %s", r->args->group, text);
    stop(r, cli_exit_of(status));
}

/* Without --follow it ends when all its partitions are read to the end. A member without partitions
 * ends after a timeout. */
static void on_check(struct env_timer *timer)
{
    struct reader *r = timer->data;
    uint64_t now = blocking_now_ns();
    unsigned held = 0, caught_up = 0;
    if (r->stopping) {
        return;
    }
    weir_group_progress(r->group, &held, &caught_up);
    if (r->progressed) {
        r->progressed = false;
        r->quiet_since_ns = now;
    }
    if (!r->args->follow && r->assigned && held == caught_up) {
        stop(r, CLI_OK);
    } else if (!r->args->follow &&
               now - r->quiet_since_ns > (uint64_t)r->args->cluster.timeout_ms * 1000000u) {
        cli_fail(CLI_UNAVAILABLE, "no answer within %u ms", r->args->cluster.timeout_ms);
        stop(r, CLI_UNAVAILABLE);
    } else {
        env_timer_start(&r->check, IDLE_CHECK_US, on_check);
    }
}

static enum cli_exit join_group(struct reader *r)
{
    const struct consume_arguments *a = r->args;
    struct weir_group_options o = {.group = a->group,
                                   .topics = &a->topic,
                                   .n_topics = 1,
                                   .from = a->from,
                                   .session_ms = (uint32_t)a->session_ms,
                                   .commit_ms = (uint32_t)a->commit_ms};
    struct weir_group_events events = {.data = r,
                                       .assigned = on_assigned,
                                       .revoked = on_revoked,
                                       .records = on_group_records,
                                       .failed = on_group_failed};
    struct error err = {0};
    (void)setvbuf(stdout, NULL, _IOFBF, BUFFER_SIZE);
    r->check.data = r;
    if (env_timer_init(blocking_env(), &r->check) != 0) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    int rv = weir_group_join(r->client, &o, &events, &r->group, &err);
    if (rv != 0) {
        return cli_fail(cli_exit_of(rv), "%s", err.text);
    }
    r->quiet_since_ns = blocking_now_ns();
    env_timer_start(&r->check, IDLE_CHECK_US, on_check);
    return CLI_OK;
}

/* --- The command --- */

static void on_interrupt(void *data)
{
    stop(data, CLI_OK);
}

static enum cli_exit consume(struct reader *r)
{
    const struct consume_arguments *a = r->args;
    enum cli_exit rv = a->group != NULL ? join_group(r) : open_partitions(r);
    if (rv != CLI_OK) {
        return rv;
    }
    bool has_timeout = !a->follow && a->group == NULL; /* a member has that of on_check */
    uint64_t started_ns = blocking_now_ns();
    blocking_on_signals(on_interrupt, r);
    if (blocking_wait(&r->wait, has_timeout ? a->cluster.timeout_ms : BLOCKING_FOREVER) != 0) {
        stop(r, cli_fail(CLI_UNAVAILABLE, "no answer within %u ms", a->cluster.timeout_ms));
    }
    blocking_on_signals(NULL, NULL);
    if (a->format == LOG_FORMAT_COUNT) {
        log_print_count(a->cluster.json, r->n_printed, r->n_bytes, blocking_now_ns() - started_ns);
    }
    (void)cli_output_flush();
    return r->status;
}

static int run_consume(const struct cli_call *call)
{
    struct consume_arguments *a = call->args;
    struct reader r = {.args = a};
    struct weir_client_options o = {.name = "weir log consume"};
    enum cli_exit rv = cli_cluster_resolve(&a->cluster);
    if (rv == CLI_OK) {
        rv = log_client_open(&a->cluster, &o, &r.client);
    }
    if (rv != CLI_OK) {
        return (int)rv;
    }
    rv = consume(&r);
    r.stopping = true;
    blocking_log_close(r.client);
    env_timer_close(&r.check);
    free(r.streams);
    free(r.starts);
    return (int)rv;
}

const struct cli_command log_consume_command = {
    .name = "consume",
    .summary = "print records",
    .doc = "Print the records of TOPIC, in order within each partition, up to the end of the log "
           "as it is now.",
    CLI_OPTIONS(options),
    .run = run_consume,
};
