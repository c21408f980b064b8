/* weir relays add|list|trust|distrust|drain|undrain|revoke */
#include <stdio.h>

#include "base/text/strbuf.h"
#include "clients/cli/admin.h"

#define RELAYS   "/api/admin/relays"
#define CLI_ARGS struct admin_call

/* On standard error, so that standard output can be the token's file. */
static void explain_start(const struct admin_call *a)
{
    (void)fprintf(stderr,
                  "This token is shown only once. Save it as relay.token on the relay's machine, "
                  "and run there:\n\n    %s\n",
                  admin_text(a->answer, "command"));
}

static const char *or_dash(const char *text)
{
    return text[0] != '\0' ? text : "-";
}

static void print_relay(const json_t *relay)
{
    const json_t *hit_ratio = json_object_get(relay, "hit_ratio");
    char hits[16] = "-";
    if (json_is_number(hit_ratio)) {
        (void)str_shorten(hits, sizeof(hits), "%.1f%%", 100 * json_number_value(hit_ratio));
    }
    printf("%-16s %-10s %-10s %3lld%% %11lld %8lld %6s  %-32s %-8s %s\n", admin_text(relay, "name"),
           admin_text(relay, "state"), or_dash(admin_text(relay, "region")),
           admin_number(relay, "load_percent"), admin_number(relay, "connections"),
           admin_number(relay, "viewers"), hits, admin_text(relay, "public"),
           or_dash(admin_text(relay, "version")), admin_flag(relay, "trusted") ? "yes" : "no");
}

/* Scripts count the columns, so a new one comes last. */
static void print_heading(const struct admin_call *a)
{
    (void)a;
    printf("%-16s %-10s %-10s %4s %11s %8s %6s  %-32s %-8s %s\n", "RELAY", "STATE", "REGION",
           "LOAD", "CONNECTIONS", "VIEWERS", "HITS", "ADDRESS", "VERSION", "TRUSTED");
}

static const struct cli_option add_options[] = {
    {"NAME", ADMIN_BODY("name")},
    {"--public", "URL", "URL at which viewers and other relays reach it", ADMIN_BODY("public"),
     .is_required = true},
    {"--region", "NAME", "Relays of one region fetch from each other", ADMIN_BODY("region")},
    {"--upstream-region", "NAME", "Region from which its region fetches (default: the nodes)",
     ADMIN_BODY("upstream_region")},
    {"--trusted", NULL, "Let it carry protected channels", ADMIN_BODY("trusted")},
    {.table = admin_options},
    {0},
};

const struct cli_command *const cli_relays_commands[] = {
    &(const struct cli_command){
        .name = "add",
        .summary = "add a relay, and print its token",
        .doc = "Add a relay. Prints its token, and the command for its machine.",
        .options = add_options,
        ADMIN_REQUEST("POST", RELAYS, .secret = "token", .print = explain_start),
    },
    &(const struct cli_command){
        .name = "list",
        .summary = "list the relays with their load and hit ratio",
        .doc = "List the relays with their load and hit ratio.",
        .options = admin_options,
        ADMIN_REQUEST("GET", RELAYS, .print = print_heading, .list = "relays",
                      .print_item = print_relay),
    },
    &(const struct cli_command){
        .name = "trust",
        .summary = "let a relay carry protected channels",
        .doc = "Let a relay carry protected channels. Whoever controls its machine can then watch "
               "them.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("PUT", RELAYS "/$0/trust", .done = "relay {name} is trusted"),
    },
    &(const struct cli_command){
        .name = "distrust",
        .summary = "take protected channels away from a relay",
        .doc = "Take protected channels away from a relay.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", RELAYS "/$0/trust", .done = "relay {name} is not trusted"),
    },
    &(const struct cli_command){
        .name = "drain",
        .summary = "move the viewers of a relay to others",
        .doc = "Send no more viewers to a relay, and move those that it has within about 30 s. It "
               "stays drained until `weir relays undrain`.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("PUT", RELAYS "/$0/drain", .done = "relay {name} is draining"),
    },
    &(const struct cli_command){
        .name = "undrain",
        .summary = "let a drained relay have viewers again",
        .doc = "Let a drained relay have viewers again.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", RELAYS "/$0/drain", .done = "relay {name} is not drained"),
    },
    &(const struct cli_command){
        .name = "revoke",
        .summary = "revoke the token of a relay",
        .doc = "Revoke the token of a relay. The relay stops serving at once.",
        .options = ADMIN_ROWS(ADMIN_WORD(0, "NAME"), ADMIN_REASON),
        ADMIN_REQUEST("DELETE", RELAYS "/$0", .done = "relay {name} revoked"),
    },
    NULL,
};
