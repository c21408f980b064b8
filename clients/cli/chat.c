/* `weir chat ROOM`: a chat room in the terminal. Sends the lines of standard input. After a broken
 * connection it resumes at the next node. With --ban, --unban, --bans or --set it sends one request of
 * the room's owner instead of lines. */
#include <jansson.h>
#include <pthread.h>
#include <semaphore.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "clients/cli/chat_owner.h"
#include "clients/cli/cli.h"
#include "net/json/text.h"
#include "net/tls.h"
#include "net/ws_client.h"

#define NODES_MAX         16
#define REDIAL_US         500000
#define RESEND_US         1000000
#define ECHO_WAIT_US      2000000
#define DIAL_TIMEOUT_MS   10000
#define STATUS_REDIRECT   308
#define STATUS_FORBIDDEN  403
#define HISTORY           20
#define NODE_FAILURES_MAX 20 /* failed connections in a row before giving up */

struct chat_node {
    struct config_address at;
    bool has_tls;
};

struct chat_cli {
    struct cli_cluster cluster;
    const char *room, *token;
    struct chat_owner owner;
    const char *ca; /* for --node; NULL: the system's authorities */
    struct chat_node nodes[NODES_MAX];
    unsigned n_nodes, node, failures;
    bool is_internal; /* see use_internal */
    bool may_connect; /* a node has not refused the scheme or the certificate */
    struct blocking_wait wait;
    struct http_client *plain, *secure; /* secure NULL: no node has TLS */
    struct ws_client *ws;
    struct env_timer redial, resend;
    bool open, authed, joined, no_more_lines;
    int64_t last;         /* offset of the last event seen; -2: none yet */
    int64_t acknowledged; /* offset of the last line sent; -2: none */
    char *line;           /* being sent; NULL: none */
    char nonce[33];
    pthread_t reader;
    sem_t line_done;
    enum cli_exit status;
};

/* --- Standard input: a thread that passes on one line at a time --- */

struct line {
    struct env_post post;
    struct chat_cli *cli;
    char *text; /* NULL: end of input */
};

static void line_send(struct chat_cli *cli);

/* The gateway counts messages with the same nonce once. */
static void nonce_make(struct chat_cli *cli)
{
    uint8_t random[16];
    env_random(blocking_env(), random, sizeof(random));
    (void)sodium_bin2hex(cli->nonce, sizeof(cli->nonce), random, sizeof(random));
}

static void finish(struct chat_cli *cli, enum cli_exit status)
{
    cli->status = status;
    blocking_done(&cli->wait);
}

static void on_echo_missing(struct env_timer *timer)
{
    struct chat_cli *cli = timer->data;
    finish(cli, cli->status);
}

/* The acknowledgement of a line can overtake the room's event, which prints it. */
static void finish_after_echo(struct chat_cli *cli)
{
    if (cli->no_more_lines && cli->authed && cli->last >= cli->acknowledged) {
        finish(cli, cli->status);
    }
}

static void on_line(struct env_post *post)
{
    struct line *line = post->data;
    struct chat_cli *cli = line->cli;
    char *text = line->text;
    free(line);
    if (text == NULL) {
        cli->no_more_lines = true; /* the refusal of a bad token is still to be reported */
        if (cli->last < cli->acknowledged) {
            env_timer_start(&cli->resend, ECHO_WAIT_US, on_echo_missing);
        }
        finish_after_echo(cli);
        return;
    }
    cli->line = text;
    nonce_make(cli);
    line_send(cli);
}

static void line_done(struct chat_cli *cli)
{
    free(cli->line);
    cli->line = NULL;
    env_timer_stop(&cli->resend);
    (void)sem_post(&cli->line_done);
}

static bool hand_over(struct chat_cli *cli, char *text)
{
    struct line *line = malloc(sizeof(*line));
    if (line == NULL) {
        free(text);
        return false;
    }
    *line = (struct line){.post = {.data = line}, .cli = cli, .text = text};
    env_post(blocking_env(), &line->post, on_line);
    return true;
}

/* Tabs and line breaks become spaces: a message is one line without control characters. */
static char *one_line(char *text)
{
    for (char *at = text; (at = strpbrk(at, "\t\n\v\f\r")) != NULL;) {
        *at = ' ';
    }
    return text;
}

static void *read_lines(void *arg)
{
    struct chat_cli *cli = arg;
    char *buffer = NULL;
    size_t cap = 0;
    while (getline(&buffer, &cap, stdin) >= 0) {
        for (size_t n = strlen(buffer); n > 0 && strchr("\r\n", buffer[n - 1]) != NULL;) {
            buffer[--n] = '\0';
        }
        if (buffer[0] == '\0') {
            continue;
        }
        char *copy = strdup(one_line(buffer));
        if (copy == NULL || !hand_over(cli, copy)) {
            break;
        }
        (void)sem_wait(&cli->line_done);
    }
    free(buffer);
    (void)hand_over(cli, NULL);
    return NULL;
}

/* --- Messages --- */

static void say(struct chat_cli *cli, json_t *json)
{
    char *text = json == NULL ? NULL : json_to_text(json, JSON_COMPACT);
    if (text != NULL && cli->open) {
        (void)ws_client_send(cli->ws, text, strlen(text));
    }
    free(text);
    json_decref(json);
}

static void owner_send(struct chat_cli *cli)
{
    json_t *json = chat_owner_request(&cli->owner, cli->room, cli->nonce);
    if (json == NULL) {
        finish(cli, cli_fail(CLI_USAGE, "the user or the reason is not UTF-8"));
    } else if (cli->authed) {
        say(cli, json);
    } else {
        json_decref(json);
    }
}

static void on_resend(struct env_timer *timer)
{
    struct chat_cli *cli = timer->data;
    if (cli->owner.type != NULL) {
        owner_send(cli);
    } else {
        line_send(cli);
    }
}

static void line_send(struct chat_cli *cli)
{
    if (cli->line == NULL || !cli->open || !cli->authed) {
        return; /* sent once connected and logged in */
    }
    json_t *json = json_pack("{s:s, s:s, s:s, s:s}", "type", "send", "room", cli->room, "text",
                             cli->line, "nonce", cli->nonce);
    if (json == NULL) {
        (void)cli_fail(CLI_FAILED, "not sent: the line is not UTF-8");
        line_done(cli);
        return;
    }
    say(cli, json);
}

static void say_join(struct chat_cli *cli)
{
    if (cli->last >= -1) {
        say(cli, json_pack("{s:s, s:s, s:I}", "type", "join", "room", cli->room, "after",
                           (json_int_t)cli->last));
    } else {
        say(cli,
            json_pack("{s:s, s:s, s:i}", "type", "join", "room", cli->room, "history", HISTORY));
    }
}

/* --- Incoming messages --- */

static void print_event(const json_t *json)
{
    const char *type = admin_text(json, "type");
    const struct cli_text at = cli_local_text(admin_number(json, "time"), "%H:%M:%S");
    const char *clock = at.text;
    if (strcmp(type, "message") == 0 && json_object_get(json, "deleted_by") != NULL) {
        printf("%s * a message by %s was deleted\n", clock, admin_text(json, "display_name"));
    } else if (strcmp(type, "message") == 0) {
        printf("%s %s: %s\n", clock, admin_text(json, "display_name"), admin_text(json, "text"));
    } else if (strcmp(type, "notice") == 0) {
        printf("%s * %s\n", clock, admin_text(json, "text"));
    } else if (strcmp(type, "ban") == 0 || strcmp(type, "unban") == 0) {
        printf("%s * %s was %sned by %s\n", clock, admin_text(json, "user"), type,
               admin_text(json, "by"));
    } else if (strcmp(type, "slow") == 0 && admin_number(json, "seconds") == 0) {
        printf("%s * slow mode is off\n", clock);
    } else if (strcmp(type, "slow") == 0) {
        printf("%s * slow mode: one message every %lld s\n", clock, admin_number(json, "seconds"));
    } else if (strcmp(type, "setting") == 0) {
        printf("%s * %s is now %lld\n", clock, admin_text(json, "setting"),
               admin_number(json, "value"));
    } else if (strcmp(type, "restored") == 0) {
        printf("%s * a message was restored by %s: %s\n", clock, admin_text(json, "by"),
               admin_text(json, "text"));
    } else if (strcmp(type, "deleted") == 0) {
        printf("%s * a message was deleted by %s\n", clock, admin_text(json, "by"));
    }
}

static void on_event(struct chat_cli *cli, const json_t *json)
{
    const json_t *offset = json_object_get(json, "offset");
    if (!cli->cluster.json) {
        print_event(json);
    }
    if (json_is_integer(offset)) {
        cli->last = json_integer_value(offset);
    }
}

static void on_history(struct chat_cli *cli, const json_t *json)
{
    size_t i;
    const json_t *item;
    json_array_foreach(json_object_get(json, "items"), i, item)
    {
        if (!cli->cluster.json) {
            print_event(item);
        }
    }
}

static void lost(struct chat_cli *cli, int status);

static void on_error(struct chat_cli *cli, const json_t *json)
{
    const char *code = admin_text(json, "code");
    bool about_line = (cli->line != NULL || cli->owner.type != NULL) &&
                      strcmp(admin_text(json, "nonce"), cli->nonce) == 0;
    json_int_t wait_s = admin_number(json, "seconds");
    if (about_line && strcmp(code, "slow_mode") == 0 && wait_s > 0) {
        (void)fprintf(stderr, "weir: %s\n", admin_text(json, "message"));
        env_timer_start(&cli->resend, (uint64_t)wait_s * 1000000, on_resend);
        return;
    }
    bool passing = strcmp(code, "rate_limited") == 0 || strcmp(code, "busy") == 0 ||
                   strcmp(code, "unavailable") == 0 || strcmp(code, "unknown_outcome") == 0;
    if (about_line && passing) {
        env_timer_start(&cli->resend, RESEND_US, on_resend);
        return;
    }
    if (!about_line && strcmp(code, "unavailable") == 0) { /* a starting node answers this */
        ws_client_free(cli->ws);
        lost(cli, WEIR_EUNAVAILABLE);
        return;
    }
    (void)cli_fail(CLI_FAILED, "%s", admin_text(json, "message"));
    const bool is_owner_request = cli->owner.type != NULL;
    if (!is_owner_request && about_line) {
        cli->status = CLI_FAILED;
        line_done(cli);
    } else if (is_owner_request || !cli->joined || (cli->token != NULL && !cli->authed)) {
        finish(cli, CLI_FAILED);
    }
}

/* The answer to the only request ends the command. */
static void on_owner_received(struct chat_cli *cli, const json_t *json)
{
    const char *type = admin_text(json, "type");
    if (strcmp(type, "authed") == 0) {
        cli->authed = true;
        cli->failures = 0;
        owner_send(cli);
    } else if (strcmp(type, "error") == 0) {
        on_error(cli, json);
    } else if (strcmp(admin_text(json, "nonce"), cli->nonce) == 0) {
        if (chat_owner_answer(&cli->owner, cli->room, json)) {
            finish(cli, CLI_OK);
        } else {
            owner_send(cli);
        }
    }
}

static void on_received(struct chat_cli *cli, const json_t *json)
{
    const char *type = admin_text(json, "type");
    if (strcmp(type, "joined") == 0) {
        cli->joined = true;
        cli->failures = 0;
        cli->last = json_integer_value(json_object_get(json, "offset"));
    } else if (strcmp(type, "authed") == 0) {
        cli->authed = true;
        line_send(cli);
        finish_after_echo(cli);
    } else if (strcmp(type, "history") == 0) {
        on_history(cli, json);
        finish_after_echo(cli);
    } else if (strcmp(type, "ack") == 0) {
        if (cli->line != NULL && strcmp(admin_text(json, "nonce"), cli->nonce) == 0) {
            cli->acknowledged = admin_number(json, "offset");
            line_done(cli);
        }
    } else if (strcmp(type, "lagged") == 0) {
        say_join(cli);
    } else if (strcmp(type, "error") == 0) {
        on_error(cli, json);
    } else if (strcmp(type, "welcome") != 0) {
        on_event(cli, json);
        finish_after_echo(cli);
    }
}

static void on_message(void *data, struct ws_client *ws, const char *text, size_t n)
{
    struct chat_cli *cli = data;
    (void)ws;
    if (cli->cluster.json && cli->owner.type == NULL) {
        printf("%s\n", text);
    }
    json_t *json = json_loadb(text, n, 0, NULL);
    if (json != NULL && cli->owner.type != NULL) {
        on_owner_received(cli, json);
    } else if (json != NULL) {
        on_received(cli, json);
    }
    json_decref(json);
    if (!cli_output_flush() && cli->token == NULL) {
        finish(cli, CLI_FAILED); /* a writer may continue without reading */
    }
}

/* --- The connection --- */

/* Prepares connections over these sockets of TLS. NULL: there are none. */
static enum cli_exit open_secure_client(struct chat_cli *cli, struct env *sockets)
{
    struct error err = {0};
    if (sockets != NULL && http_client_new_over(blocking_env(), sockets, &cli->secure, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    return CLI_OK;
}

/* Connects as other commands do from now on. Nodes don't redirect that, and it needs neither the
 * site's public name nor trust in its certificate. */
static enum cli_exit use_internal(struct chat_cli *cli)
{
    struct env *sockets = NULL;
    enum cli_exit rv = cli_cluster_sockets(&cli->cluster, &sockets);
    cli->is_internal = true;
    for (unsigned i = 0; i < cli->n_nodes; i++) {
        cli->nodes[i].at = cli->cluster.internal[i];
        cli->nodes[i].has_tls = sockets != NULL;
    }
    return rv == CLI_OK ? open_secure_client(cli, sockets) : rv;
}

static void on_opened(void *data, struct ws_client *ws)
{
    struct chat_cli *cli = data;
    cli->ws = ws;
    cli->open = true;
    cli->may_connect = true;
    if (cli->token != NULL) {
        say(cli, json_pack("{s:s, s:s}", "type", "auth", "token", cli->token));
    }
    if (cli->owner.type == NULL) {
        say_join(cli);
    }
}

static void dial(struct chat_cli *cli);

static void on_redial(struct env_timer *timer)
{
    dial(timer->data);
}

static const char *failure_text(const struct chat_cli *cli, int status)
{
    if (status == STATUS_REDIRECT) {
        return "it redirects to HTTPS; use --node https://HOST";
    }
    if (status == STATUS_FORBIDDEN) {
        return "it refuses this client; behind a proxy, use --node with the site's URL";
    }
    if (status == WEIR_EAUTH && cli->is_internal) {
        return "the TLS handshake failed; compare tls.* (or --tls) with the nodes' configuration";
    }
    if (status == WEIR_EAUTH) {
        return "the TLS handshake failed; the certificate must be for this host, and from an "
               "authority of the system or of --ca";
    }
    return status > 0 ? "not a chat gateway" : error_name(status);
}

static void lost(struct chat_cli *cli, int status)
{
    const struct config_address *a = &cli->nodes[cli->node].at;
    bool was_in = cli->joined;
    cli->ws = NULL;
    cli->open = false;
    cli->authed = false;
    cli->joined = false;
    cli->failures++;
    if (status != STATUS_REDIRECT && status != STATUS_FORBIDDEN && status != WEIR_EAUTH) {
        cli->may_connect = true;
    }
    if (!cli->may_connect && cli->failures == cli->n_nodes) {
        finish(cli, cli_fail(CLI_FAILED, "%s: %s", ADDRESS_TEXT(a->host, a->port),
                             failure_text(cli, status)));
        return;
    }
    if (cli->failures > NODE_FAILURES_MAX) {
        finish(cli, cli_fail(CLI_UNAVAILABLE, "no node answers; the last one tried was %s: %s",
                             ADDRESS_TEXT(a->host, a->port), failure_text(cli, status)));
        return;
    }
    cli->node = (cli->node + 1) % cli->n_nodes;
    env_timer_start(&cli->redial, was_in ? 0 : REDIAL_US, on_redial);
}

static void on_closed(void *data, struct ws_client *ws, int status)
{
    struct chat_cli *cli = data;
    (void)ws;
    const bool is_closed_port = status == STATUS_REDIRECT || status == STATUS_FORBIDDEN;
    if (!is_closed_port || cli->cluster.n_http == 0 || cli->is_internal) {
        lost(cli, status);
        return;
    }
    cli->ws = NULL;
    enum cli_exit rv = use_internal(cli);
    if (rv == CLI_OK) {
        env_timer_start(&cli->redial, 0, on_redial);
    } else {
        finish(cli, rv);
    }
}

static void dial(struct chat_cli *cli)
{
    const struct chat_node *node = &cli->nodes[cli->node];
    const struct http_call_options request = {.host = node->at.host,
                                              .port = node->at.port,
                                              .path = "/chat",
                                              .secret =
                                                  cli->is_internal ? cli->cluster.secret : NULL,
                                              .timeout_ms = DIAL_TIMEOUT_MS};
    const struct ws_client_events events = {
        .data = cli, .opened = on_opened, .message = on_message, .closed = on_closed};
    struct error err;
    if (ws_client_dial_request(node->has_tls ? cli->secure : cli->plain, &request, "weir.chat.v1",
                               &events, &cli->ws, &err) < 0) {
        finish(cli, cli_fail(CLI_FAILED, "%s", err.text));
    }
}

/* --- Command --- */

/* HOST:PORT, or a URL, whose path is ignored. */
static int parse_node(const char *text, struct chat_node *ret_node, struct error *err)
{
    char address[160];
    const char *default_port = "";
    ret_node->has_tls = strncmp(text, "https://", strlen("https://")) == 0;
    if (ret_node->has_tls) {
        text += strlen("https://");
        default_port = ":443";
    } else if (strncmp(text, "http://", strlen("http://")) == 0) {
        text += strlen("http://");
        default_port = ":80";
    }
    size_t n = strcspn(text, "/");
    bool has_port = memchr(text, ':', n) != NULL && text[n - 1] != ']';
    if (!str_format(address, sizeof(address), "%.*s%s", (int)n, text,
                    has_port ? "" : default_port)) {
        return error_set(err, WEIR_ECONFIG, "the address is too long");
    }
    return config_address_parse(address, &ret_node->at, err);
}

static void take_node(struct cli_parser *p, char *text)
{
    struct chat_cli *cli = p->args;
    struct error err;
    if (cli->n_nodes == NODES_MAX) {
        cli_refuse(p, "more than %d nodes", NODES_MAX);
    }
    if (parse_node(text, &cli->nodes[cli->n_nodes], &err) != 0) {
        cli_refuse(p, "--node: %s", err.text);
    }
    cli->n_nodes++;
}

static void take_request(struct cli_parser *p, char *user)
{
    struct chat_cli *cli = p->args;
    /* Chat shows display names, which may have capitals. */
    if (user != NULL) {
        cli_take_lower_case(p, user);
    }
    if (cli->owner.type != NULL) {
        cli_refuse(p, "--ban, --unban, --bans and --set exclude each other");
    }
    cli->owner.type = p->row->data;
    cli->owner.user = user;
}

static void take_setting(struct cli_parser *p, char *text)
{
    struct chat_cli *cli = p->args;
    char why[128];
    take_request(p, NULL);
    if (!chat_owner_parse_setting(&cli->owner, text, why)) {
        cli_refuse(p, "--set %s: %s", text, why);
    }
}

static void take_duration(struct cli_parser *p, char *text)
{
    struct chat_cli *cli = p->args;
    if (!chat_owner_parse_time(text, &cli->owner.seconds)) {
        cli_refuse(p, "--for: '%s' is not a time such as 30s, 10m, 12h or 7d (at most 366d)", text);
    }
}

static void take_reason(struct cli_parser *p, char *text)
{
    struct chat_cli *cli = p->args;
    cli->owner.reason = one_line(text);
}

static void check_arguments(struct cli_parser *p)
{
    const struct chat_cli *cli = p->args;
    bool bans = cli->owner.type != NULL && strcmp(cli->owner.type, "ban") == 0;
    if (!bans && (cli->owner.seconds > 0 || cli->owner.reason != NULL)) {
        cli_refuse(p, "--for and --reason belong to --ban");
    }
    if (cli->owner.type != NULL && cli->token == NULL) {
        cli_refuse(p, "--%s needs the token of the room's owner: --token or WEIR_TOKEN",
                   cli->owner.type);
    }
}

static void init_arguments(const struct cli_call *call)
{
    struct chat_cli *cli = call->args;
    const char *token = getenv("WEIR_TOKEN");
    cli->token = token != NULL && token[0] != '\0' ? token : NULL;
    cli->last = -2;
    cli->acknowledged = -2;
}

#define CLI_ARGS struct chat_cli
static const struct cli_option options[] = {
    {"ROOM", CLI_TEXT(room)},
    {"--token", "TOKEN",
     "Write as the token's user (default: $WEIR_TOKEN; without a token: read only)",
     CLI_TEXT(token)},
    {"--node", "URL",
     "https://HOST[:PORT] or http://HOST[:PORT] of the site or a node; repeat it for fallbacks "
     "(default: the cluster's nodes)",
     .take = take_node},
    {"--ca", "FILE", "With --node: trust these certificates instead of the system's", CLI_TEXT(ca)},
    {"--after", "OFFSET", "Start after this event instead of with the newest",
     CLI_NUMBER(last, 0, INT64_MAX - 1)},
    {.help = "For the room's moderators:"},
    {"--bans", NULL, "List the banned users (moderators only), and exit", .take = take_request,
     .data = "bans"},
    {"--ban", "USER", "Ban USER until --unban, and exit", .take = take_request, .data = "ban"},
    {"--for", "TIME", "With --ban: duration, such as 10m (default: permanent)",
     .take = take_duration},
    {"--reason", "TEXT", "With --ban: the reason shown to USER", .take = take_reason},
    {"--unban", "USER", "Let USER write again, and exit", .take = take_request, .data = "unban"},
    {"--set", "NAME=VALUE",
     "Change a setting of the room, such as slow=10s or subscribers-only=yes, and exit",
     .take = take_setting, .data = "set"},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

static enum cli_exit find_nodes(struct chat_cli *cli)
{
    if (cli->n_nodes > 0) {
        return CLI_OK;
    }
    if (cli->ca != NULL) {
        return cli_fail(CLI_USAGE, "--ca belongs to --node");
    }
    enum cli_exit rv = cli_cluster_resolve(&cli->cluster);
    for (unsigned i = 0; rv == CLI_OK && i < cli->cluster.n_http && i < NODES_MAX; i++) {
        cli->nodes[cli->n_nodes++].at = cli->cluster.http[i];
    }
    if (rv == CLI_OK && cli->n_nodes == 0) {
        return cli_fail(CLI_USAGE, "no node given: use --node or --config");
    }
    return rv;
}

static void on_interrupt(void *data)
{
    finish(data, CLI_OK);
}

static enum cli_exit open_tls(struct chat_cli *cli)
{
    static struct tls_net *tls; /* it lives as long as the loop */
    const struct cli_cluster *cluster = &cli->cluster;
    struct error err = {0};
    bool has_tls = false;
    if (cluster->n_http > 0 && cluster->http_text != NULL && cluster->config_path == NULL &&
        cluster->tls_ca[0] != '\0') {
        return use_internal(cli); /* with --tls, --http lists those addresses */
    }
    for (unsigned i = 0; i < cli->n_nodes; i++) {
        has_tls = has_tls || cli->nodes[i].has_tls;
    }
    if (!has_tls || tls_net_new_client(blocking_env(), cli->ca, &tls, &err) == 0) {
        return open_secure_client(cli, has_tls ? tls_net_env(tls) : NULL);
    }
    if (cli->ca != NULL) {
        return cli_fail(CLI_USAGE, "--ca %s: not a readable file of certificates (PEM)", cli->ca);
    }
    return cli_fail(CLI_FAILED, "%s", err.text);
}

static enum cli_exit run(struct chat_cli *cli)
{
    enum cli_exit rv = open_tls(cli);
    if (rv != CLI_OK) {
        return rv;
    }
    struct error err;
    if (http_client_new(blocking_env(), &cli->plain, &err) < 0 ||
        env_timer_init(blocking_env(), &cli->redial) < 0 ||
        env_timer_init(blocking_env(), &cli->resend) < 0 || sem_init(&cli->line_done, 0, 0) != 0) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    cli->redial.data = cli;
    cli->resend.data = cli;
    cli->owner.json = cli->cluster.json;
    nonce_make(cli);
    dial(cli);
    /* Without a token nothing can be sent: the room is read until the command is stopped. */
    bool reads = cli->token != NULL && cli->owner.type == NULL &&
                 pthread_create(&cli->reader, NULL, read_lines, cli) == 0;
    blocking_on_signals(on_interrupt, cli);
    (void)blocking_wait(&cli->wait, BLOCKING_FOREVER);
    blocking_on_signals(NULL, NULL);
    if (reads) {
        /* The input thread may be in a read that never returns. */
        _Exit(cli_finish((int)cli->status));
    }
    if (cli->ws != NULL) {
        ws_client_free(cli->ws);
    }
    env_timer_close(&cli->redial);
    env_timer_close(&cli->resend);
    http_client_free(cli->plain);
    if (cli->secure != NULL) {
        http_client_free(cli->secure);
    }
    return cli->status;
}

static int run_command(const struct cli_call *call)
{
    struct chat_cli *cli = call->args;
    enum cli_exit rv = find_nodes(cli);
    return (int)(rv == CLI_OK ? run(cli) : rv);
}

const struct cli_command cli_chat_command = {
    .doc = "Show the chat of ROOM, and send the lines of standard input. After the end of input it "
           "exits once all lines are acknowledged. With --json every message of the gateway is one "
           "line.",
    CLI_OPTIONS(options),
    .init = init_arguments,
    .run = run_command,
};
