/* weir sub grant|refund|list */
#include "clients/cli/admin.h"

#define CLI_ARGS struct admin_call
#define SUBS     "/api/admin/subs"
#define KEY_HELP "Idempotency key: the same key books once"
#define BY_HELP  "User who gives the subscription as a gift"

static void print_grant(const struct admin_call *a)
{
    const json_t *s = a->answer;
    printf("%s: %s to %s, tier %d, until %s (ledger-%d offset %lld)\n",
           admin_flag(s, "duplicate") ? "booked before with this key" : "booked",
           admin_text(s, "user"), admin_text(s, "channel"), (int)admin_number(s, "tier"),
           admin_day(s, "expires_ms").text, (int)admin_number(s, "partition"),
           (long long)admin_number(s, "offset"));
}

static void print_refund(const struct admin_call *a)
{
    printf("refund of %s: ", a->words[1]);
    print_grant(a);
}

static void take_giver(struct cli_parser *p, char *name)
{
    admin_take(p, name);
    (void)admin_set(p->args, "gift", json_true());
}

static enum cli_exit list_subs(struct admin_call *a, struct admin_request *request)
{
    if (a->words[0] != NULL && a->words[1] != NULL) {
        return cli_fail(CLI_USAGE, "give --channel or --user, not both");
    }
    if (a->words[0] != NULL) {
        request->path = SUBS "?channel=$0";
    } else if (a->words[1] != NULL) {
        request->path = SUBS "?user=$1";
    }
    return admin_send(a, request);
}

static void print_sub(const json_t *s)
{
    printf("%-25s  %-25s  tier %d  %s to %s  months %d  by %s\n", admin_text(s, "channel"),
           admin_text(s, "user"), (int)admin_number(s, "tier"), admin_day(s, "started_ms").text,
           admin_day(s, "expires_ms").text, (int)admin_number(s, "months_total"),
           admin_text(s, "by"));
}

static const struct cli_option grant_options[] = {
    {"USER", ADMIN_BODY("user")},
    {"CHANNEL", ADMIN_BODY("channel")},
    {"--tier", "1..3", "Tier of the subscription", ADMIN_NUMBER("tier", 3), .is_required = true},
    {"--key", "KEY", KEY_HELP, ADMIN_BODY("key"), .is_required = true},
    {"--months", "1..12", "Months of 30 days", ADMIN_NUMBER("months", 12), .initial = "1"},
    {"--by", "USER", BY_HELP, .take = take_giver, .data = "by"},
    {.table = admin_options},
    {0},
};

static const struct cli_option refund_options[] = {
    {"CHANNEL", ADMIN_BODY("channel")},
    {"GRANT-KEY", CLI_TEXT(words[1]), ADMIN_BODY("of")},
    {"--key", "KEY", KEY_HELP, ADMIN_BODY("key"), .is_required = true},
    {"--by", "USER", BY_HELP, ADMIN_BODY("by")},
    {.table = admin_options},
    {0},
};

static const struct cli_option list_options[] = {
    {"--channel", "CHANNEL", "Only of this channel", CLI_TEXT(words[0])},
    {"--user", "USER", "Only of this user", CLI_TEXT(words[1])},
    {.table = admin_options},
    {0},
};

const struct cli_command *const cli_sub_commands[] = {
    &(const struct cli_command){
        .name = "grant",
        .summary = "book a subscription",
        .doc = "Book a subscription. The same key books once, however often the command is given.",
        .options = grant_options,
        ADMIN_REQUEST("POST", SUBS, .is_repeatable = true, .print = print_grant),
    },
    &(const struct cli_command){
        .name = "refund",
        .summary = "reverse a booked subscription",
        .doc = "Reverse the subscription that was booked under GRANT-KEY: its postings, and its "
               "remaining months. No money is sent. The same --key books once, however often the "
               "command is given.",
        .options = refund_options,
        ADMIN_REQUEST("POST", SUBS "/refund", .is_repeatable = true, .print = print_refund),
    },
    &(const struct cli_command){
        .name = "list",
        .summary = "list subscriptions",
        .doc = "List subscriptions, ended ones too.",
        .options = list_options,
        ADMIN_REQUEST("GET", SUBS, .list = "subs", .print_item = print_sub, .run = list_subs),
    },
    NULL,
};
