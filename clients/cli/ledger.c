/* weir ledger verify|balances|export */
#include <string.h>

#include "clients/cli/admin.h"
#include "clients/cli/json.h"

#define CLI_ARGS struct admin_call
#define LEDGER   "/api/admin/ledger"

static void print_verified(const struct admin_call *a)
{
    printf("balanced: %lld entries\n", admin_number(a->answer, "entries"));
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

static void print_currencies(const struct admin_call *a)
{
    const char *currency = NULL;
    json_t *balances = NULL;
    print_balances("usd", json_object_get(a->answer, "balances_minor"));
    json_object_foreach(json_object_get(a->answer, "other_currencies"), currency, balances)
    {
        print_balances(currency, balances);
    }
}

/* Stripe's name of the invoice, refund or dispute. Other keys may contain any text. */
static const char *reference_of(const json_t *e)
{
    const char *key = admin_text(e, "key");
    bool plain =
        strncmp(key, "stripe:", strlen("stripe:")) == 0 && key[strcspn(key, ",;\"\t\r\n")] == '\0';
    return plain ? key : "";
}

/* A line for each posting. Spreadsheets show all cells as they are: names have only letters,
 * digits, "_" and ":". */
static void print_entry(const json_t *e)
{
    const json_t *postings = json_object_get(e, "postings"), *p = NULL;
    size_t i = 0;
    json_array_foreach(postings, i, p)
    {
        printf("%s,%lld,%lld,%s,%s,%s,%s,%s,%lld,%s\n", admin_day(e, "time_ms").text,
               (long long)admin_number(e, "partition"), (long long)admin_number(e, "offset"),
               admin_text(e, "kind"), admin_text(e, "channel"), admin_text(e, "user"),
               admin_text(p, "account"), admin_text(e, "currency"),
               (long long)admin_number(p, "amount_minor"), reference_of(e));
    }
}

/* Prints each page, or appends its entries to `collected` if that is not NULL. */
static enum cli_exit read_pages(struct admin_call *a, const struct admin_request *request,
                                json_t *collected)
{
    long long partition = 0;
    long long partitions = 1;
    long long from = 0;
    char path[128];
    struct admin_request page = *request;
    page.path = path;
    while (partition < partitions) {
        (void)snprintf(path, sizeof(path), "%s?partition=%lld&from=%lld", request->path, partition,
                       from);
        enum cli_exit rv = collected != NULL ? admin_ask(a, &page) : admin_send(a, &page);
        if (rv != CLI_OK) {
            return rv;
        }
        if (collected != NULL &&
            json_array_extend(collected, json_object_get(a->answer, "entries")) != 0) {
            return cli_fail(CLI_FAILED, "out of memory");
        }
        partitions = admin_number(a->answer, "partitions");
        const json_t *next = json_object_get(a->answer, "next");
        from = json_integer_value(next);
        partition += json_is_integer(next) ? 0 : 1;
    }
    return CLI_OK;
}

/* The output has the form of the last page, with the entries of all pages. */
static enum cli_exit export_json(struct admin_call *a, const struct admin_request *request)
{
    json_t *entries = json_array();
    if (entries == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    enum cli_exit rv = read_pages(a, request, entries);
    if (rv == CLI_OK) {
        if (json_object_set(a->answer, "entries", entries) != 0) {
            json_decref(entries);
            return cli_fail(CLI_FAILED, "out of memory");
        }
        rv = cli_print_json(json_incref(a->answer));
    }
    json_decref(entries);
    return rv;
}

static enum cli_exit export_entries(struct admin_call *a, struct admin_request *request)
{
    if (a->cluster.json) {
        return export_json(a, request);
    }
    printf("day,partition,offset,kind,channel,user,account,currency,amount_minor,reference\n");
    return read_pages(a, request, NULL);
}

const struct cli_command *const cli_ledger_commands[] = {
    &(const struct cli_command){
        .name = "verify",
        .summary = "recompute all balances",
        .doc = "Recompute all balances from the entries, and compare them with those that the node "
               "shows.",
        .options = admin_options,
        ADMIN_REQUEST("GET", LEDGER "/check", .print = print_verified),
    },
    &(const struct cli_command){
        .name = "balances",
        .summary = "show the balance of each account",
        .doc = "Show the balance of each account in the smallest unit of its currency. What a "
               "channel is owed is negative.",
        .options = admin_options,
        ADMIN_REQUEST("GET", LEDGER "/balances", .print = print_currencies),
    },
    &(const struct cli_command){
        .name = "export",
        .summary = "print all entries as CSV",
        .doc = "Print all entries as CSV: a line for each posting, with amounts in the smallest "
               "unit of the currency.",
        .options = admin_options,
        ADMIN_REQUEST("GET", LEDGER "/entries", .list = "entries", .print_item = print_entry,
                      .run = export_entries),
    },
    NULL,
};
