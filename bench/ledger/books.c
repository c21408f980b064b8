/* Time of balances and statements in a large ledger: one channel in ten has half of the payments.
 *
 *   books ENTRIES */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "log/batch.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/ledger/ledger.h"

#define BATCH    500
#define CHANNELS 100
#define DAY_MS   86400000LL
#define START_MS 1700000000000LL

static struct views *views;
static int64_t next;

static double now_ms(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void must(int rc, const char *what)
{
    if (rc < 0) {
        fprintf(stderr, "%s: %s\n", what, error_name(rc));
        exit(1);
    }
}

static void feed(struct bytes values[BATCH], unsigned n, int64_t time_ms, const char *key)
{
    struct batch_record records[BATCH] = {0};
    struct error err;
    for (unsigned i = 0; i < n; i++) {
        records[i] = (struct batch_record){.offset = LOG_OFFSET(next++),
                                           .timestamp_ms = time_ms,
                                           .key = (const uint8_t *)key,
                                           .key_len = key == NULL ? -1 : (int32_t)strlen(key),
                                           .value = values[i].data,
                                           .value_len = (int32_t)values[i].len};
    }
    must(views_feed(views, VIEW_LEDGER, 0, records, n, &err), "feed");
    for (unsigned i = 0; i < n; i++) {
        bytes_close(&values[i]);
    }
}

static void payment_put(unsigned i, struct bytes *out)
{
    char channel[32], user[32], key[32], account[64];
    Weir__SubscriptionPayment payment = WEIR__SUBSCRIPTION_PAYMENT__INIT;
    Weir__Posting postings[3] = {WEIR__POSTING__INIT, WEIR__POSTING__INIT, WEIR__POSTING__INIT};
    Weir__Posting *list[3] = {&postings[0], &postings[1], &postings[2]};
    Weir__LedgerRecord r = WEIR__LEDGER_RECORD__INIT;
    (void)snprintf(channel, sizeof(channel), "channel%u", i % 2 == 0 ? 0 : i % CHANNELS);
    (void)snprintf(user, sizeof(user), "user%u", i % 99991);
    (void)snprintf(key, sizeof(key), "stripe:in_%u", i);
    (void)snprintf(account, sizeof(account), "channel:%s", channel);
    payment.user = user;
    payment.tier = 1 + i % 3;
    payment.months = 1;
    postings[0].account = message_text("provider:stripe");
    postings[0].amount_minor = 1000;
    postings[1].account = account;
    postings[1].amount_minor = -700;
    postings[2].account = message_text("platform");
    postings[2].amount_minor = -300;
    r.channel = channel;
    r.idempotency_key = key;
    r.currency = message_text("eur");
    r.body_case = WEIR__LEDGER_RECORD__BODY_PAYMENT;
    r.payment = &payment;
    r.postings = list;
    r.n_postings = 3;
    bytes_init(out, 4096);
    message_pack(out, &r.base);
}

static void fill(unsigned entries)
{
    struct bytes values[BATCH];
    Weir__ViewRules rules = WEIR__VIEW_RULES__INIT;
    rules.level = VIEW_RULES_NEWEST;
    bytes_init(&values[0], 64);
    message_pack(&values[0], &rules.base);
    feed(values, 1, START_MS, VIEW_RULES_KEY);
    for (unsigned i = 0; i < entries; i += BATCH) {
        unsigned n = entries - i < BATCH ? entries - i : BATCH;
        for (unsigned j = 0; j < n; j++) {
            payment_put(i + j, &values[j]);
        }
        feed(values, n, START_MS + (int64_t)(i / BATCH) * DAY_MS / 8, NULL);
    }
}

static int count_balance(void *data, uint32_t partition, const char *account, int64_t minor)
{
    (void)partition;
    (void)account;
    (void)minor;
    ++*(unsigned *)data;
    return 0;
}

static int count_line(void *data, const struct ledger_earning *e)
{
    (void)e;
    ++*(unsigned *)data;
    return 0;
}

static int count_entry(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    (void)e;
    (void)m;
    return ++*(unsigned *)data == 1000;
}

int main(int argc, char **argv)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_LEDGER] = 1};
    char dir[] = "/tmp/weir-books-XXXXXX", command[64];
    struct error err;
    unsigned entries = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 1000000;
    unsigned balances = 0, lines = 0, listed = 0;
    if (mkdtemp(dir) == NULL) {
        return 1;
    }
    must(views_open_detached(NULL, dir, partitions, &views, &err), "open");
    double begin = now_ms();
    fill(entries);
    printf("ledger.fold %.0f entries/s\n", entries / (now_ms() - begin) * 1e3);
    begin = now_ms();
    must(ledger_balances(views, count_balance, &balances), "balances");
    printf("ledger.balances %.2f ms, %u accounts\n", now_ms() - begin, balances);
    begin = now_ms();
    must(ledger_earnings(views, "channel0", count_line, &lines), "statement");
    printf("ledger.statement %.2f ms, %u lines of %u entries\n", now_ms() - begin, lines,
           entries / 2);
    begin = now_ms();
    must(ledger_entries_of(views, "channel0", START_MS + 30 * DAY_MS, 0, INT64_MAX, count_entry,
                           &listed),
         "entries");
    printf("ledger.page %.2f ms, %u entries\n", now_ms() - begin, listed);
    uint64_t checked = 0;
    begin = now_ms();
    must(ledger_recompute(views, 0, &checked, &err), "check");
    printf("ledger.check %.0f ms, %llu entries\n", now_ms() - begin, (unsigned long long)checked);
    views_close(views, NULL, NULL);
    (void)snprintf(command, sizeof(command), "rm -r %s", dir);
    return system(command);
}
