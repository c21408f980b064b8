/* weir ledger verify|balances|export */
#include <string.h>

#include "clients/cli/admin.h"

/* A command without arguments that shows an answer of the cluster. */
static enum cli_exit get(const char *doc, const char *path, int argc, char **argv, json_t **ret)
{
    struct admin_args a = {0};
    enum cli_exit rv = admin_parse(&a, NULL, doc, argc, argv);
    return rv == CLI_OK ? admin_ask(&a, "GET", path, NULL, true, ret) : rv;
}

static int ledger_verify(int argc, char **argv)
{
    json_t *answer = NULL;
    enum cli_exit rv = get("Recompute all balances from the entries, and compare them with those "
                           "that the node shows.",
                           "/api/admin/ledger/check", argc, argv, &answer);
    if (answer != NULL) {
        printf("balanced: %lld entries\n", (long long)admin_number(answer, "entries"));
        json_decref(answer);
    }
    return rv;
}

static void print_balances(const char *currency, json_t *balances)
{
    const char *account = NULL;
    json_t *minor = NULL;
    json_object_foreach(balances, account, minor)
    {
        printf("%-40s %14lld %s\n", account, (long long)json_integer_value(minor), currency);
    }
}

static int ledger_balances(int argc, char **argv)
{
    json_t *answer = NULL, *balances = NULL;
    const char *currency = NULL;
    enum cli_exit rv = get("Show the balance of each account in the smallest unit of its currency. "
                           "What a channel is owed is negative.",
                           "/api/admin/ledger/balances", argc, argv, &answer);
    print_balances("usd", json_object_get(answer, "balances_minor"));
    json_object_foreach(json_object_get(answer, "other_currencies"), currency, balances)
    {
        print_balances(currency, balances);
    }
    json_decref(answer);
    return rv;
}

/* Stripe's name of the invoice, refund or dispute. Other keys may contain any text. */
static const char *reference_of(const json_t *e)
{
    const char *key = admin_text(e, "key");
    bool plain =
        strncmp(key, "stripe:", strlen("stripe:")) == 0 && key[strcspn(key, ",;\"\t\r\n")] == '\0';
    return plain ? key : "";
}

/* A line for each posting. Spreadsheets show all cells as they are: names have only letters, digits, "_" and ":". */
static void print_entry(const json_t *e)
{
    const json_t *postings = json_object_get(e, "postings"), *p = NULL;
    char day[16];
    size_t i = 0;
    admin_day(admin_number(e, "time_ms"), day);
    json_array_foreach(postings, i, p)
    {
        printf("%s,%lld,%lld,%s,%s,%s,%s,%s,%lld,%s\n", day,
               (long long)admin_number(e, "partition"), (long long)admin_number(e, "offset"),
               admin_text(e, "kind"), admin_text(e, "channel"), admin_text(e, "user"),
               admin_text(p, "account"), admin_text(e, "currency"),
               (long long)admin_number(p, "amount_minor"), reference_of(e));
    }
}

static int ledger_export(int argc, char **argv)
{
    struct admin_args a = {0};
    long long partition = 0, partitions = 1, from = 0;
    enum cli_exit rv = admin_parse(&a, NULL,
                                   "Print all entries as a table for spreadsheets: a line for each "
                                   "posting, with amounts in the smallest unit of the currency.",
                                   argc, argv);
    if (rv == CLI_OK) {
        printf("day,partition,offset,kind,channel,user,account,currency,amount_minor,reference\n");
    }
    while (rv == CLI_OK && partition < partitions) {
        char path[128];
        json_t *answer = NULL, *e = NULL;
        size_t i = 0;
        (void)snprintf(path, sizeof(path), "/api/admin/ledger/entries?partition=%lld&from=%lld",
                       partition, from);
        rv = admin_ask(&a, "GET", path, NULL, true, &answer);
        json_array_foreach(json_object_get(answer, "entries"), i, e)
        {
            print_entry(e);
        }
        partitions = answer == NULL ? 0 : admin_number(answer, "partitions");
        const json_t *next = json_object_get(answer, "next");
        from = json_is_integer(next) ? json_integer_value(next) : 0;
        partition += json_is_integer(next) ? 0 : 1;
        json_decref(answer);
    }
    return rv;
}

const struct cli_command cli_ledger_commands[] = {
    {"verify", "recompute all balances", ledger_verify},
    {"balances", "show the balance of each account", ledger_balances},
    {"export", "print all entries as a table", ledger_export},
    {0},
};
