/* weir log produce: lines of standard input, or generated load. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/crc32c.h"
#include "base/env_uv.h"
#include "clients/blocking/log.h"
#include "clients/cli/log/histogram.h"
#include "clients/cli/log/log.h"
#include "clients/log/refusal.h"

#define WINDOW_MAX     1000000
#define READ_SIZE      (256u << 10)
#define SIZE_MAX_BYTES (16u << 20) /* no cluster accepts larger records */
#define VALUE_MIN      16          /* a generated value starts with its number, 16 hex digits */
#define REPORT_US      1000000u
#define PACE_US        1000u
#define HEADERS_MAX    256
#define CACHE_LINE     64
#define SLOTS_AHEAD    8  /* prefetched: they lie far apart in memory */
#define CLOCK_USES     16 /* acknowledgements of one loop iteration that share a clock reading */

struct arguments {
    struct cli_cluster cluster;
    const char *topic, *key, *separator, *ack_path, *producer;
    uint64_t partition, records, seconds, first, size, window, rate, inflight;
    bool has_partition, report, all, null_empty;
    int64_t time_ms; /* 0: none */
    struct batch_header headers[HEADERS_MAX];
    size_t n_headers;
};

struct slot {
    struct weir_produce req;
    struct producer *producer;
    uint64_t sent_ns;
    uint32_t crc;
} __attribute__((aligned(CACHE_LINE)));
static_assert(sizeof(struct slot) == CACHE_LINE, "one miss a record");

struct counts {
    uint64_t acked, failed, unknown;
    struct histogram latency; /* ns */
    uint64_t gap_ns;          /* longest time without an acknowledgement while one was due */
};

struct producer {
    const struct arguments *args;
    struct blocking_wait wait;
    struct weir_client *client;
    uint32_t n_partitions, turn;
    struct slot *slots;
    uint32_t *free_slots; /* by index; the last one is used next */
    uint32_t n_free;
    uint64_t n_out, n_sent;
    uint64_t started_ns, ended_ns, last_ack_ns;
    uint64_t clock_ns;
    unsigned clock_uses; /* since it was read; 0: not yet in this iteration */
    struct counts all, second;
    struct env_defer fill;
    struct env_timer report, pace;
    bool generating, finished; /* nothing more will be sent */
    bool fenced;               /* another producer took the name; final */
    uint8_t *value;
    FILE *ack_log;
    int first_error;
    /* Standard input */
    uv_fs_t read;
    bool reading;
    uint8_t *input;
    size_t input_len, input_pos;
    bool input_ended;
    size_t record_max, line_max; /* bytes of key and value; of a line */
    uint64_t line;               /* number of the line at input_pos, from 1 */
    size_t skipped;              /* bytes of an overlong line so far; 0: not in one */
};

static void take_header(struct cli_parser *p, char *arg)
{
    struct arguments *a = p->args;
    const char *equals = strchrnul(arg, '=');
    if (a->n_headers == HEADERS_MAX) {
        cli_refuse(p, "--header: at most %d", HEADERS_MAX);
    }
    struct batch_header *h = &a->headers[a->n_headers++];
    *h = (struct batch_header){(const uint8_t *)arg, (int32_t)(equals - arg), NULL, -1};
    if (*equals == '=') {
        h->value = (const uint8_t *)equals + 1;
        h->value_len = (int32_t)strlen(equals + 1);
    }
}

static void check_arguments(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    if (a->has_partition && a->all) {
        cli_refuse(p, "--partition and --partitions-all exclude each other");
    }
}

static void take_partition(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    (void)text;
    a->has_partition = true;
}

static void take_time(struct cli_parser *p, char *text)
{
    const struct arguments *a = p->args;
    if (a->time_ms <= 0) {
        cli_refuse(p, "--time: '%s' is not after 1970", text);
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"TOPIC", CLI_TEXT(topic)},
    {"--key", "K", "Key of all records", CLI_TEXT(key)},
    {"--key-separator", "S", "Lines are KEY S VALUE", CLI_TEXT(separator), .min = 1},
    {"--null-empty", NULL, "An empty value is null: in a compacted topic it deletes the key",
     CLI_FLAG(null_empty)},
    {"--header", "K=V", "A header of all records; may be repeated. K alone: a null value",
     .take = take_header},
    {"--time", "TIME",
     "Timestamp of all records: RFC 3339 or ms since 1970 (the time of the append)",
     CLI_TIME(time_ms), .take = take_time},
    {"--partition", "P", "Write to this partition (without key and partition: to all in turn)",
     CLI_NUMBER(partition, 0, UINT32_MAX - 1), .take = take_partition},
    {"--producer", "NAME", "Write as this producer: an earlier producer of that name is fenced",
     CLI_TEXT(producer)},
    {.help = "Sending:"},
    {"--window", "W", "Records in flight", CLI_NUMBER(window, 1, WINDOW_MAX), .initial = "1024"},
    {"--inflight-batches", "N", "Batches in flight per partition (4, at most 5)",
     CLI_NUMBER(inflight, 1, 256)},
    {"--ack-log", "FILE",
     "Write 'partition offset crc32c' of every acknowledged record; compare with weir log consume "
     "--format crc",
     CLI_TEXT(ack_path)},
    {"--report", NULL, "Print progress to standard error each second", CLI_FLAG(report)},
    {.help = "Generated records:"},
    {"--records", "N", "Generate N records instead of reading lines",
     CLI_NUMBER(records, 1, UINT64_MAX)},
    {"--seconds", "S", "Generate records for S seconds", CLI_NUMBER(seconds, 1, 1000000)},
    {"--first", "N", "Number of the first generated record (0): a value starts with its number",
     CLI_NUMBER(first, 0, UINT64_MAX)},
    {"--size", "B", "Bytes of a generated value, at least 16",
     CLI_NUMBER(size, VALUE_MIN, SIZE_MAX_BYTES), .initial = "100"},
    {"--rate", "R", "Generate R records per second (as many as the window allows)",
     CLI_NUMBER(rate, 1, 100000000)},
    {"--partitions-all", NULL, "Generate for all partitions in turn (the default)", CLI_FLAG(all)},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

/* --- Completions --- */

static void fill_soon(struct producer *p);

static void end_if_done(struct producer *p)
{
    if (p->finished && p->n_out == 0) {
        p->ended_ns = blocking_now_ns();
        blocking_done(&p->wait);
    }
}

static void count_ack(struct producer *p, const struct slot *s, uint64_t now)
{
    uint64_t gap = now - p->last_ack_ns;
    struct counts *both[] = {&p->all, &p->second};
    for (unsigned i = 0; i < (p->args->report ? 2 : 1); i++) {
        both[i]->acked++;
        both[i]->gap_ns = gap > both[i]->gap_ns ? gap : both[i]->gap_ns;
        histogram_add(&both[i]->latency, now - s->sent_ns);
    }
    p->last_ack_ns = now;
    if (p->ack_log != NULL) {
        fprintf(p->ack_log, "%u %lld %08x\n", s->req.partition, (long long)s->req.offset, s->crc);
    }
}

/* --- Slots --- */

static struct slot *take_slot(struct producer *p)
{
    struct slot *s = &p->slots[p->free_slots[--p->n_free]];
    if (p->n_free > SLOTS_AHEAD) {
        __builtin_prefetch(&p->slots[p->free_slots[p->n_free - SLOTS_AHEAD]], 1);
    }
    p->n_out++;
    return s;
}

static void give_slot(struct producer *p, struct slot *s)
{
    p->free_slots[p->n_free++] = (uint32_t)(s - p->slots);
    p->n_out--;
}

/* Acknowledgements arrive in batches. */
static uint64_t ack_clock(struct producer *p)
{
    if (p->clock_uses++ % CLOCK_USES == 0) {
        p->clock_ns = blocking_now_ns();
    }
    return p->clock_ns;
}

static void count_failure(struct producer *p, int status)
{
    p->all.unknown += status == WEIR_EUNKNOWN;
    p->all.failed += status != WEIR_EUNKNOWN;
    p->first_error = p->first_error == 0 ? status : p->first_error;
    if (status == WEIR_EFENCED) {
        p->fenced = p->finished = true;
    }
    p->finished |= client_refusal(p->client) != NULL;
}

static void on_produced(struct weir_produce *req, int status)
{
    struct slot *s = req->data;
    struct producer *p = s->producer;
    if (status == 0) {
        count_ack(p, s, ack_clock(p));
    } else {
        count_failure(p, status);
    }
    give_slot(p, s);
    fill_soon(p);
}

/* 0, or WEIR_EBUSY: retry later. Any other result is counted here. */
static int send_record(struct producer *p, const void *key, size_t key_len, const void *value,
                       size_t value_len, uint64_t due_ns)
{
    const struct arguments *a = p->args;
    uint32_t partition = a->has_partition ? (uint32_t)a->partition : WEIR_PARTITION_BY_KEY;
    if (p->n_free == 0) {
        return WEIR_EBUSY;
    }
    if (key == NULL && !a->has_partition) {
        partition = p->turn;
    }
    struct slot *s = take_slot(p);
    s->sent_ns = due_ns;
    s->crc = p->ack_log != NULL ? crc32c(0, value, value_len) : 0;
    if (p->n_out == 1) {
        p->last_ack_ns = blocking_now_ns(); /* nothing was due before */
    }
    const struct weir_record record = {
        .key = key,
        .key_len = key_len,
        .value = value,
        .value_len = value_len,
        .timestamp_ms = a->time_ms,
        .headers = a->headers,
        .n_headers = a->n_headers,
    };
    int rv = weir_produce_record(p->client, a->topic, partition, &record, &s->req, on_produced);
    if (rv != WEIR_EBUSY) {
        p->n_sent++;
        p->turn = (p->turn + 1) % p->n_partitions;
    }
    if (rv == 0) {
        return 0;
    }
    give_slot(p, s);
    if (rv != WEIR_EBUSY) {
        count_failure(p, rv);
        rv = 0;
    }
    return rv;
}

/* --- Generated records --- */

static void write_number(uint8_t *out, uint64_t n)
{
    for (unsigned i = VALUE_MIN; i-- > 0; n >>= 4) {
        out[i] = (uint8_t)"0123456789abcdef"[n & 15];
    }
}

static void generate(struct producer *p)
{
    const struct arguments *a = p->args;
    uint64_t now = blocking_now_ns(), allowed = UINT64_MAX;
    if (a->rate > 0) {
        allowed = (uint64_t)((double)(now - p->started_ns) * (double)a->rate / 1e9) + 1;
    }
    while (!p->finished && p->n_sent < allowed) {
        uint64_t due = a->rate > 0
                           ? p->started_ns + (uint64_t)((double)p->n_sent * 1e9 / (double)a->rate)
                           : now;
        write_number(p->value, a->first + p->n_sent);
        if (send_record(p, a->key, a->key != NULL ? strlen(a->key) : 0, p->value, (size_t)a->size,
                        due) != 0) {
            break;
        }
        p->finished = (a->records > 0 && p->n_sent >= a->records) ||
                      (a->seconds > 0 && now - p->started_ns >= a->seconds * 1000000000u);
    }
    if (!p->finished && a->seconds > 0 && now - p->started_ns >= a->seconds * 1000000000u) {
        p->finished = true;
    }
}

static void on_pace(struct env_timer *timer)
{
    struct producer *p = timer->data;
    generate(p);
    end_if_done(p);
    if (!p->finished) {
        env_timer_start(&p->pace, PACE_US, on_pace);
    }
}

/* --- Lines --- */

static void read_more(struct producer *p);

static void fail_line(struct producer *p, int status)
{
    p->all.failed++;
    p->first_error = p->first_error == 0 ? status : p->first_error;
}

static void refuse_long_line(struct producer *p, size_t len)
{
    fail_line(p, WEIR_ETOOBIG);
    cli_fail(CLI_FAILED,
             "line %llu has %zu bytes: a record of this cluster has at most %zu "
             "(log.batch_kib_max)",
             (unsigned long long)p->line, len, p->record_max);
}

/* False when the record must wait. */
static bool send_line(struct producer *p, const uint8_t *line, size_t len)
{
    const struct arguments *a = p->args;
    const uint8_t *key = (const uint8_t *)a->key;
    size_t key_len = key != NULL ? strlen(a->key) : 0;
    if (a->separator != NULL) {
        size_t n = strlen(a->separator);
        const uint8_t *at = memmem(line, len, a->separator, n);
        if (at == NULL) {
            fail_line(p, WEIR_EINVAL);
            cli_fail(CLI_FAILED, "line %llu has no '%s'", (unsigned long long)p->line,
                     a->separator);
            return true;
        }
        key = line;
        key_len = (size_t)(at - line);
        len -= key_len + n;
        line = at + n;
    }
    if (key_len + len > p->record_max) {
        refuse_long_line(p, key_len + len);
        return true;
    }
    bool null = len == 0 && a->null_empty;
    return send_record(p, key, key_len, null ? NULL : line, len, blocking_now_ns()) == 0;
}

/* Skips a line that is longer than the buffer: no part of it becomes a record. */
static void skip_line(struct producer *p, size_t len, bool whole)
{
    p->skipped += len;
    if (whole) {
        refuse_long_line(p, p->skipped);
        p->skipped = 0;
    }
}

static void send_lines(struct producer *p)
{
    while (!p->finished && p->input_pos < p->input_len) {
        const uint8_t *at = p->input + p->input_pos;
        size_t left = p->input_len - p->input_pos;
        const uint8_t *end = memchr(at, '\n', left);
        size_t len = end != NULL ? (size_t)(end - at) : left;
        bool whole = end != NULL || p->input_ended;
        if (p->skipped > 0 || (!whole && left > p->line_max)) {
            skip_line(p, len, whole);
        } else if (!whole) {
            break;
        } else if (!send_line(p, at, len)) {
            return;
        }
        p->input_pos += len + (end != NULL);
        p->line += whole;
    }
    if (p->input_ended && p->skipped > 0) { /* it ended with the last bytes read */
        skip_line(p, 0, true);
    }
    if (p->input_ended && p->input_pos >= p->input_len) {
        p->finished = true;
    } else {
        read_more(p);
    }
}

static void on_input(uv_fs_t *req)
{
    struct producer *p = req->data;
    ssize_t n = req->result;
    uv_fs_req_cleanup(req);
    p->reading = false;
    if (n < 0) {
        cli_fail(CLI_FAILED, "standard input: %s", uv_strerror((int)n));
        p->first_error = WEIR_EIO;
        p->input_len = p->input_pos; /* the unread rest of a line is not a record */
        p->skipped = 0;
    }
    p->input_ended |= n <= 0;
    p->input_len += n > 0 ? (size_t)n : 0;
    fill_soon(p);
}

static void read_more(struct producer *p)
{
    if (p->reading || p->input_ended || p->finished) {
        return;
    }
    memmove(p->input, p->input + p->input_pos, p->input_len - p->input_pos);
    p->input_len -= p->input_pos;
    p->input_pos = 0;
    uv_buf_t buf = uv_buf_init((char *)p->input + p->input_len, READ_SIZE);
    p->read.data = p;
    p->reading =
        uv_fs_read(env_uv_loop(blocking_env()), &p->read, STDIN_FILENO, &buf, 1, -1, on_input) == 0;
    p->input_ended = !p->reading;
}

static void on_fill(struct env_defer *defer)
{
    struct producer *p = defer->data;
    p->clock_uses = 0;
    if (!p->finished && p->generating) {
        if (p->args->rate == 0) {
            generate(p);
        }
    } else if (!p->finished) {
        send_lines(p);
    }
    end_if_done(p);
}

static void fill_soon(struct producer *p)
{
    p->fill.data = p;
    env_defer(blocking_env(), &p->fill, on_fill);
}

/* --- Reports --- */

static double ms(uint64_t ns)
{
    return (double)ns / 1e6;
}

static void on_report(struct env_timer *timer)
{
    struct producer *p = timer->data;
    uint64_t now = blocking_now_ns();
    /* A gap that still lasts counts too. */
    uint64_t waiting = p->n_out > 0 ? now - p->last_ack_ns : 0;
    uint64_t gap = waiting > p->second.gap_ns ? waiting : p->second.gap_ns;
    fprintf(stderr,
            "t=%.1f acked=%llu rate=%llu p50_ms=%.3f p99_ms=%.3f gap_ms=%.1f unknown=%llu "
            "failed=%llu\n",
            (double)(now - p->started_ns) / 1e9, (unsigned long long)p->all.acked,
            (unsigned long long)p->second.acked, ms(histogram_quantile(&p->second.latency, 0.5)),
            ms(histogram_quantile(&p->second.latency, 0.99)), ms(gap),
            (unsigned long long)p->all.unknown, (unsigned long long)p->all.failed);
    memset(&p->second, 0, sizeof(p->second));
    env_timer_start(&p->report, REPORT_US, on_report);
}

static enum cli_exit print_summary(const struct producer *p)
{
    const struct counts *c = &p->all;
    double seconds = (double)(p->ended_ns - p->started_ns) / 1e9;
    double rate = seconds > 0 ? (double)c->acked / seconds : 0;
    double q[3] = {ms(histogram_quantile(&c->latency, 0.5)),
                   ms(histogram_quantile(&c->latency, 0.99)),
                   ms(histogram_quantile(&c->latency, 0.999))};
    if (p->args->cluster.json) {
        printf("{\"acked\": %llu, \"failed\": %llu, \"unknown\": %llu, \"seconds\": %.3f, "
               "\"records_per_s\": %.0f, \"ack_p50_ms\": %.3f, \"ack_p99_ms\": %.3f, "
               "\"ack_p999_ms\": %.3f, \"longest_ack_gap_ms\": %.1f}\n",
               (unsigned long long)c->acked, (unsigned long long)c->failed,
               (unsigned long long)c->unknown, seconds, rate, q[0], q[1], q[2], ms(c->gap_ns));
    } else {
        printf("acked %llu  failed %llu  unknown %llu  in %.3f s  %.0f records/s\n"
               "ack p50 %.3f ms  p99 %.3f ms  p99.9 %.3f ms  longest gap between acks %.1f ms\n",
               (unsigned long long)c->acked, (unsigned long long)c->failed,
               (unsigned long long)c->unknown, seconds, rate, q[0], q[1], q[2], ms(c->gap_ns));
    }
    if (c->unknown > 0) {
        cli_fail(CLI_UNAVAILABLE,
                 "the outcome of %llu records is not known: each may be stored or "
                 "not",
                 (unsigned long long)c->unknown);
    }
    if (c->failed > 0 || p->first_error != 0) {
        cli_fail(CLI_FAILED, "first error: %s", error_name(p->first_error));
    }
    if (p->first_error == WEIR_ERANGE) {
        cli_fail(CLI_FAILED, "--time is outside the topic's message.timestamp.before.max.ms and "
                             "message.timestamp.after.max.ms");
    }
    const struct error *refusal = client_refusal(p->client);
    if (refusal != NULL && p->first_error != 0) {
        cli_fail(CLI_FAILED, "%s", refusal->text);
    }
    if (p->fenced) {
        return cli_fail(CLI_FAILED, "another producer took the name '%s'; this one can't continue",
                        p->args->producer);
    }
    return c->unknown > 0        ? CLI_UNAVAILABLE
           : p->first_error != 0 ? cli_exit_of(p->first_error)
                                 : CLI_OK;
}

/* --- The command --- */

static void on_interrupt(void *data)
{
    struct producer *p = data;
    p->finished = true;
    fill_soon(p);
}

static enum cli_exit allocate(struct producer *p)
{
    const struct arguments *a = p->args;
    p->slots = aligned_alloc(CACHE_LINE, a->window * sizeof(*p->slots));
    p->free_slots = malloc(a->window * sizeof(*p->free_slots));
    p->value = malloc(a->size);
    p->record_max = weir_record_bytes_max(p->client);
    p->line_max = p->record_max + (a->separator != NULL ? strlen(a->separator) : 0);
    p->line = 1;
    size_t key_len = a->key != NULL ? strlen(a->key) : 0;
    if (p->generating && key_len + a->size > p->record_max) {
        return cli_fail(CLI_USAGE,
                        "--size: a record of this cluster has at most %zu bytes with its key "
                        "(log.batch_kib_max)",
                        p->record_max);
    }
    p->input = p->generating ? NULL : malloc(p->line_max + 1 + READ_SIZE);
    if (p->slots == NULL || p->free_slots == NULL || p->value == NULL ||
        (!p->generating && p->input == NULL) || env_timer_init(blocking_env(), &p->report) != 0 ||
        env_timer_init(blocking_env(), &p->pace) != 0) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    memset(p->value, 'x', a->size);
    p->report.data = p->pace.data = p;
    for (uint64_t i = 0; i < a->window; i++) {
        p->slots[i] = (struct slot){.producer = p, .req.data = &p->slots[i]};
        p->free_slots[p->n_free++] = (uint32_t)i;
    }
    if (a->ack_path != NULL) {
        p->ack_log = fopen(a->ack_path, "we");
        if (p->ack_log == NULL) {
            return cli_fail(CLI_FAILED, "--ack-log %s: %m", a->ack_path);
        }
    }
    return CLI_OK;
}

static enum cli_exit produce(struct producer *p)
{
    const struct arguments *a = p->args;
    enum cli_exit rv = log_find_topic(&a->cluster, p->client, a->topic,
                                      a->has_partition ? &a->partition : NULL, &p->n_partitions);
    if (rv == CLI_OK) {
        rv = allocate(p);
    }
    if (rv != CLI_OK) {
        return rv;
    }
    p->started_ns = p->last_ack_ns = blocking_now_ns();
    if (a->report) {
        env_timer_start(&p->report, REPORT_US, on_report);
    }
    if (a->rate > 0) {
        env_timer_start(&p->pace, 0, on_pace);
    } else if (p->generating) {
        fill_soon(p);
    } else {
        read_more(p);
    }
    blocking_on_signals(on_interrupt, p);
    (void)blocking_wait(&p->wait, BLOCKING_FOREVER);
    blocking_on_signals(NULL, NULL);
    rv = print_summary(p);
    if (p->ack_log != NULL && (fflush(p->ack_log) != 0 || ferror(p->ack_log) != 0)) {
        rv = cli_fail(CLI_FAILED, "--ack-log %s: %m", a->ack_path);
    }
    return rv;
}

static int run_produce(const struct cli_call *call)
{
    struct arguments *a = call->args;
    struct producer *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    p->args = a;
    p->generating = a->records > 0 || a->seconds > 0;
    struct weir_client_options o = {.name = "weir log produce",
                                    .producer_name = a->producer,
                                    .inflight_batches_max = (uint32_t)a->inflight};
    enum cli_exit rv = cli_cluster_resolve(&a->cluster);
    if (rv == CLI_OK) {
        rv = log_client_open(&a->cluster, &o, &p->client);
    }
    if (rv == CLI_OK) {
        rv = produce(p);
    }
    p->finished = true;
    blocking_log_close(p->client);
    env_timer_close(&p->report);
    env_timer_close(&p->pace);
    env_defer_cancel(&p->fill);
    if (p->reading) {
        /* A read from a terminal can't be cancelled. */
        fflush(stdout);
        _exit((int)rv);
    }
    if (p->ack_log != NULL) {
        (void)fclose(p->ack_log);
    }
    free(p->slots);
    free(p->free_slots);
    free(p->value);
    free(p->input);
    free(p);
    return (int)rv;
}

const struct cli_command log_produce_command = {
    .name = "produce",
    .summary = "write lines from standard input, or generated load",
    .doc = "Write records to TOPIC: the lines of standard input, or with --records or --seconds "
           "generated ones. A record is acknowledged when it is on the disks of a majority of its "
           "replicas.",
    CLI_OPTIONS(options),
    .run = run_produce,
};
