/* weir cluster invite: leaves the site's secrets, encrypted, with this machine's node, and prints
 * the command that fetches them. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/address.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "clients/cli/config_file.h"
#include "clients/cli/json.h"
#include "config/text.h"
#include "net/join_wire.h"
#include "net/json/text.h"
#include "nodes/commands/cluster/cluster.h"
#include "nodes/commands/setup/bundle.h"
#include "nodes/commands/setup/files.h"

#define MEMBERS_POLL_MS 100
#define MEMBERS_WAIT_MS 15000

struct invite {
    struct cli_cluster cluster; /* only this machine's node */
    const char *ca_key;
    uint64_t valid_ms;
    struct config config;
    struct members members;
    struct join_token token;
};

static void take_validity(struct cli_parser *p, char *text)
{
    struct invite *in = p->args;
    if (text[strspn(text, "0123456789")] == '\0' ||
        config_text_number(text, CONFIG_UNIT_MS, 1000, JOIN_SECONDS_MAX * UINT64_C(1000),
                           &in->valid_ms, NULL) != 0) {
        cli_refuse(p, "--valid: expected 1s to 24h with its unit, not '%s'", text);
    }
}

#define CLI_ARGS struct invite
static const struct cli_option options[] = {
    {"--valid", "TIME", "How long the token works, 1s to 24h", .take = take_validity,
     .initial = "15m"},
    {"--ca-key", "FILE", "Key of the cluster's CA (default: ca.key beside tls.ca)",
     CLI_TEXT(ca_key)},
    {CLI_INCLUDE(cluster.config_path, cli_config_options)},
    {0},
};

/* NULL: it is too large. */
static json_t *pack_invitation(const struct invite *in, const json_t *bundle, uint32_t number)
{
    const struct join_key proof = join_proof_key(&in->token);
    struct bytes parcel;
    json_t *body = NULL;
    char *content = json_to_text(bundle, JSON_COMPACT);
    if (content == NULL) {
        return NULL;
    }
    bytes_init(&parcel, JOIN_CONTENT_MAX);
    join_parcel_make(&in->token, content, strlen(content), &parcel);
    if (bytes_error(&parcel) == 0) {
        body = json_pack("{s:I, s:I, s:o, s:o}", "number", (json_int_t)number, "seconds",
                         (json_int_t)(in->valid_ms / 1000), "proof_key",
                         cli_json_hex(proof.bytes, sizeof(proof.bytes)), "parcel",
                         cli_json_hex(parcel.data, parcel.len));
    }
    bytes_close(&parcel);
    free(content);
    return body;
}

/* Each open invitation has its own number, so that several machines can join at once. */
static enum cli_exit choose_number(const struct invite *in, uint32_t *ret_number)
{
    const struct web_ask ask = {.method = "GET", .path = JOIN_INVITATIONS_PATH};
    json_t *answer = NULL;
    if (web_ask(&in->cluster, &ask, &answer) != CLI_OK) {
        return cli_fail(CLI_UNAVAILABLE, "node %s must be running, with this version of Weir",
                        in->config.node_name);
    }
    uint32_t invited = (uint32_t)admin_number(answer, "number");
    *ret_number = MAX(invited, in->members.highest_id) + 1;
    json_decref(answer);
    return CLI_OK;
}

static enum cli_exit deposit(const struct invite *in, const char *path)
{
    struct bundle_source source = {
        .config_path = path, .config = &in->config, .members = &in->members, .ca_key = in->ca_key};
    struct error err = {0};
    json_t *bundle = NULL;
    json_t *answer = NULL;
    enum cli_exit rv = choose_number(in, &source.number);
    if (rv != CLI_OK) {
        return rv;
    }
    if (bundle_make(&source, &bundle, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    const struct web_ask ask = {.method = "POST",
                                .path = JOIN_INVITATIONS_PATH,
                                .body = pack_invitation(in, bundle, source.number)};
    if (ask.body == NULL) {
        rv = cli_fail(CLI_FAILED, "the configuration and its files exceed 2 MiB");
    } else {
        rv = web_ask(&in->cluster, &ask, &answer);
    }
    json_decref(ask.body);
    json_decref(answer);
    json_decref(bundle);
    return rv;
}

static bool append_line(const char *path, const char *line)
{
    FILE *file = fopen(path, "ae");
    if (file == NULL) {
        return false;
    }
    bool is_written = fputs(line, file) >= 0 && fflush(file) == 0 && fsync(fileno(file)) == 0;
    return fclose(file) == 0 && is_written;
}

/* With only its own line, a node that has lost its disk would found a second site. */
static void mark_as_member(const struct invite *in, const char *path)
{
    struct bytes text;
    if (in->config.n_nodes > 1 || in->config.cluster_join != 0) {
        return;
    }
    bool is_utf8 = files_read(path, DRAFT_BYTES_MAX, &text, NULL) == 0 &&
                   memchr(text.data, 0, text.len) == NULL;
    if (is_utf8 && strstr((const char *)text.data, "cluster.join") == NULL &&
        append_line(path, "\n# Never found a new site in an empty data folder. Added by weir "
                          "cluster invite.\ncluster.join = yes\n")) {
        (void)fprintf(stderr, "Added cluster.join = yes to %s.\n", path);
    } else {
        (void)fprintf(stderr,
                      "Set cluster.join = yes for %s, or it founds a new site after the loss of "
                      "its disk.\n",
                      in->config.node_name);
    }
    bytes_close(&text);
}

static void print_command(const struct invite *in)
{
    const struct config_node *self = config_self(&in->config);
    const char *quote = strchr(self->http.host, ':') != NULL ? "'" : "";
    char token[JOIN_TOKEN_TEXT_SIZE];
    unsigned seconds = (unsigned)(in->valid_ms / 1000);
    join_token_write(&in->token, token);
    if (strncmp(self->peer.host, "127.", 4) == 0 || strcmp(self->peer.host, "::1") == 0) {
        (void)fprintf(stderr,
                      "%s has the address %s, which no other machine reaches. To change it, see "
                      "\"Change addresses\" in the guide to operating. Then invite again.\n",
                      self->name, self->peer.host);
    }
    unsigned amount = seconds;
    const char *unit = "s";
    if (seconds >= 120) {
        amount = seconds / 60;
        unit = "minutes";
    }
    (void)fprintf(stderr,
                  "Run this on the new machine within %u %s. It works once, and gives that machine "
                  "all secrets of the site:\n\n",
                  amount, unit);
    printf("weir join %s%s%s %s\n", quote, ADDRESS_TEXT(self->http.host, self->http.port), quote,
           token);
}

static bool is_node_running(const struct invite *in)
{
    json_t *answer = NULL;
    int status = web_get(&in->cluster, &in->cluster.internal[0], "/internal/version", &answer);
    json_decref(answer);
    return status == 200;
}

/* A new node answers requests before it has saved the list. */
static bool await_members(struct invite *in)
{
    if (members_read(&in->config, &in->members)) {
        return true;
    }
    if (config_self(&in->config)->no_log || access(in->config.data_dir, R_OK | X_OK) != 0 ||
        !is_node_running(in)) {
        return false;
    }
    (void)fprintf(stderr, "Waiting for %s to save its list of members.\n", in->config.node_name);
    for (unsigned waited_ms = 0; waited_ms < MEMBERS_WAIT_MS; waited_ms += MEMBERS_POLL_MS) {
        blocking_sleep(MEMBERS_POLL_MS);
        if (members_read(&in->config, &in->members)) {
            return true;
        }
    }
    return false;
}

static enum cli_exit invite(struct invite *in)
{
    const char *path = config_path(in->cluster.config_path);
    enum cli_exit rv = cli_config_load(in->cluster.config_path, &in->config);
    rv = rv == CLI_OK ? cli_cluster_resolve(&in->cluster) : rv;
    if (rv != CLI_OK) {
        return rv;
    }
    in->cluster.internal[0] = *config_internal(&in->config, config_self(&in->config));
    in->cluster.n_http = 1;
    if (!await_members(in)) {
        return cli_fail(CLI_FAILED,
                        "%s has no list of members; run this as root, on the machine of a running "
                        "node with the role `log`",
                        in->config.data_dir);
    }
    randombytes_buf(in->token.bytes, sizeof(in->token.bytes));
    rv = deposit(in, path);
    if (rv == CLI_OK) {
        mark_as_member(in, path);
        print_command(in);
    }
    return rv;
}

static int run_invite(const struct cli_call *call)
{
    struct invite *in = call->args;
    if (sodium_init() < 0) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    return (int)invite(in);
}

const struct cli_command cluster_invite_command = {
    .name = "invite",
    .summary = "print the command with which another machine joins",
    .doc = "Print the command with which another machine joins the cluster. Run it on the machine "
           "of any node. The command's token works once, and ends when that node restarts.",
    CLI_OPTIONS(options),
    .run = run_invite,
};
