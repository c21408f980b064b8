/* weir relays add|list|trust|distrust|revoke */
#include <stdio.h>

#include "base/text/strbuf.h"
#include "clients/cli/admin.h"

#define RELAYS     "/api/admin/relays"
#define PATH_BYTES 160

/* On standard error, so that standard output can be the token's file. */
static void explain_start(const json_t *answer)
{
    (void)fprintf(stderr,
                  "This token is shown only once. Save it as relay.token on the relay's machine, "
                  "and run there:\n\n    %s\n",
                  admin_text(answer, "command"));
}

static int relays_add(int argc, char **argv)
{
    struct admin_args a = {.options =
                               ADMIN_PUBLIC | ADMIN_REGION | ADMIN_UPSTREAM_REGION | ADMIN_TRUSTED,
                           .required = ADMIN_PUBLIC,
                           .n_words_wanted = 1};
    enum cli_exit rv = admin_parse(
        &a, "NAME", "Add a relay. Prints its token, and the command for its machine.", argc, argv);
    if (rv != CLI_OK) {
        return (int)rv;
    }
    json_t *body = json_pack("{s:s, s:s, s:s*, s:s*, s:b}", "name", a.words[0], "public",
                             a.public_url, "region", a.region, "upstream_region", a.upstream_region,
                             "trusted", a.is_trusted);
    if (body == NULL) {
        return cli_fail(CLI_USAGE, "the arguments must be UTF-8");
    }
    return (int)admin_ask_secret_with(&a, RELAYS, body, "token", explain_start);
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
    printf("%-16s %-10s %-10s %3lld%% %11lld %8lld %6s  %-7s %-32s %s\n", admin_text(relay, "name"),
           admin_text(relay, "state"), or_dash(admin_text(relay, "region")),
           admin_number(relay, "load_percent"), admin_number(relay, "connections"),
           admin_number(relay, "viewers"), hits,
           json_is_true(json_object_get(relay, "trusted")) ? "yes" : "no",
           admin_text(relay, "public"), or_dash(admin_text(relay, "version")));
}

static int relays_list(int argc, char **argv)
{
    struct admin_args a = {0};
    json_t *answer = NULL;
    enum cli_exit rv =
        admin_parse(&a, NULL, "List the relays with their load and hit ratio.", argc, argv);
    if (rv == CLI_OK) {
        rv = admin_ask(&a, "GET", RELAYS, NULL, true, &answer);
    }
    if (answer == NULL) {
        return (int)rv;
    }
    const json_t *relays = json_object_get(answer, "relays");
    printf("%-16s %-10s %-10s %4s %11s %8s %6s  %-7s %-32s %s\n", "RELAY", "STATE", "REGION",
           "LOAD", "CONNECTIONS", "VIEWERS", "HITS", "TRUSTED", "ADDRESS", "VERSION");
    for (size_t i = 0; i < json_array_size(relays); i++) {
        print_relay(json_array_get(relays, i));
    }
    json_decref(answer);
    return (int)rv;
}

/* A command that changes one relay. */
struct change {
    const char *doc, *method, *path_end, *result;
};

static int change_relay(const struct change *change, int argc, char **argv)
{
    struct admin_args a = {.options = ADMIN_REASON, .n_words_wanted = 1};
    char relay[PATH_BYTES] = RELAYS "/";
    char path[2 * PATH_BYTES];
    json_t *answer = NULL;
    enum cli_exit rv = admin_parse(&a, "NAME", change->doc, argc, argv);
    if (rv != CLI_OK) {
        return (int)rv;
    }
    if (!web_put_value(relay, sizeof(relay), a.words[0])) {
        return cli_fail(CLI_USAGE, "NAME: too long");
    }
    (void)snprintf(path, sizeof(path), "%s%s", relay, change->path_end);
    json_t *body = json_pack("{s:s*}", "reason", a.reason);
    if (body == NULL) {
        return cli_fail(CLI_USAGE, "--reason: expected UTF-8");
    }
    rv = admin_ask(&a, change->method, path, body, false, &answer);
    if (answer != NULL) {
        printf("relay %s %s\n", admin_text(answer, "name"), change->result);
        json_decref(answer);
    }
    return (int)rv;
}

static int relays_trust(int argc, char **argv)
{
    static const struct change change = {
        "Let a relay carry protected channels. Whoever controls its machine can then watch them.",
        "PUT", "/trust", "is trusted"};
    return change_relay(&change, argc, argv);
}

static int relays_distrust(int argc, char **argv)
{
    static const struct change change = {"Take protected channels away from a relay.", "DELETE",
                                         "/trust", "is not trusted"};
    return change_relay(&change, argc, argv);
}

static int relays_revoke(int argc, char **argv)
{
    static const struct change change = {
        "End the token of a relay. The relay stops serving at once.", "DELETE", "", "revoked"};
    return change_relay(&change, argc, argv);
}

const struct cli_command cli_relays_commands[] = {
    {"add", "add a relay, and print its token", relays_add},
    {"list", "list the relays with their load and hit ratio", relays_list},
    {"trust", "let a relay carry protected channels", relays_trust},
    {"distrust", "take protected channels away from a relay", relays_distrust},
    {"revoke", "end the token of a relay", relays_revoke},
    {0},
};
