#include "config/config.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/system/resources.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "config/bucket_url.h"
#include "config/environment.h"
#include "config/homes.h"
#include "config/kafka.h"
#include "config/memory.h"
#include "config/origin.h"
#include "config/path.h"
#include "config/redact.h"
#include "config/relay.h"
#include "config/shard.h"
#include "config/speech.h"
#include "config/stage.h"
#include "config/table.h"
#include "config/text.h"

/* Position of the parser, for its errors. */
struct parse {
    const char *path;
    const char *file;                 /* all sources, for errors across options */
    char where[CONFIG_PATH_MAX + 16]; /* "path:line", or the name of a variable */
    unsigned line;
    bool uses_environment;
    uint64_t memory_limit_bytes;  /* 0: none */
    const char *variable_warning; /* the first one; NULL: none */
    struct config *config;
    unsigned given[256]; /* line of each option of the table, 0: not set */
};

/* The option whose name differs only in case and punctuation; NULL: none. */
static const char *option_like(const char *name)
{
    for (size_t i = 0; i < option_table_len; i++) {
        const char *a = option_table[i].name, *b = name;
        while (*a != '\0' && (tolower((unsigned char)*b) == *a ||
                              (strchr("._-", *b) != NULL && strchr("._", *a) != NULL && *b != 0))) {
            a++;
            b++;
        }
        if (*a == '\0' && *b == '\0') {
            return option_table[i].name;
        }
    }
    return NULL;
}

/* A value as read from a line. */
struct value {
    char literal[CONFIG_LINE_MAX]; /* as written, up to a comment; this is what version 0.1 read */
    char plain[CONFIG_LINE_MAX];   /* without quotes */
    const char *comment;           /* behind it, without its #; NULL: none */
};

/* Cuts the line into name and value; no name: an empty line. */
static int split_line(struct parse *p, char *line, char **ret_name, struct value *value,
                      struct error *err)
{
    char raw[CONFIG_LINE_MAX];
    (void)snprintf(raw, sizeof(raw), "%s", line);
    value->comment = config_text_comment(line);
    char *equals = strchr(line, '=');
    if (equals == NULL) {
        char *words = config_text_trim(line, true);
        *ret_name = NULL;
        config_redact_line(words);
        return *words == '\0' ? 0
                              : error_set(err, WEIR_ECONFIG, "%s: '%.60s': expected name = value",
                                          p->where, words);
    }
    *equals = '\0';
    const char *literal = config_text_trim(equals + 1, false);
    const char *inner = config_text_unquote(raw + (equals - line) + 1);
    (void)snprintf(value->literal, sizeof(value->literal), "%s", literal);
    (void)snprintf(value->plain, sizeof(value->plain), "%s",
                   inner != NULL ? inner : config_text_trim(equals + 1, true));
    *ret_name = config_text_trim(line, true);
    return 0;
}

#define WARN(p, name, fmt, ...)                                                                    \
    config_warn((p)->config, "%s: %s: " fmt, (p)->where, name, __VA_ARGS__)

/* Warns of a # without a space behind it, which may be a part of a path or secret. */
static void warn_of_comment(struct parse *p, const struct option_spec *spec, const struct value *v)
{
    const char *name = spec->name;
    if (v->comment != NULL && strcmp(v->literal, v->plain) == 0 && v->comment[0] > ' ') {
        bool is_hidden = spec->type == OPTION_SECRET && strlen(v->comment) > strlen("...");
        WARN(p, name, "'#%.40s' is read as a comment%s", is_hidden ? "..." : v->comment,
             strcmp(name, "cluster.secret") == 0 ? ", not as a part of the secret"
                                                 : "; put the value in quotes if it belongs to it");
    }
}

/* Secrets are compared byte for byte, so a secret stays what version 0.1 read. */
static char *choose_secret(struct parse *p, const struct option_spec *spec, struct value *v)
{
    size_t n = strlen(v->literal);
    if (n < spec->min || n > spec->max) {
        return v->plain;
    }
    if (strcmp(v->literal, v->plain) != 0) {
        WARN(p, spec->name, "the %s part of the secret",
             config_text_hides(v->literal) ? "invisible characters around it are" : "quotes are");
    } else if (v->comment != NULL && strchr(v->literal, ' ') != NULL && v->comment[0] == ' ') {
        WARN(p, spec->name, "it ends before the #: %zu characters", n);
    }
    return v->literal;
}

static int set_option(struct parse *p, const struct option_spec *spec, struct value *v,
                      struct error *err)
{
    char path[CONFIG_PATH_MAX];
    const char *why = NULL;
    char *chosen = v->plain;
    if (spec->type == OPTION_PATH) {
        int rc = config_path_choose(p->path, v->literal, v->plain, path, &why, err);
        if (rc != 0) {
            return rc;
        }
        chosen = path;
    } else if (spec->type == OPTION_SECRET) {
        chosen = choose_secret(p, spec, v);
    } else {
        config_text_show(v->plain);
    }
    int rc = option_set(spec, chosen, p->config, err);
    if (rc == 0 && why != NULL) {
        WARN(p, spec->name, "'%.100s' %s", path, why);
    }
    return rc;
}

enum source { FROM_FILE, FROM_VARIABLE };

static int parse_line(struct parse *p, enum source source, char *line, struct error *err)
{
    struct value value;
    char *name = NULL;
    int rc = split_line(p, line, &name, &value, err);
    if (rc != 0 || name == NULL) {
        return rc;
    }
    const struct option_spec *spec = option_find(name);
    if (spec == NULL) {
        const char *like = option_like(name);
        if (like == NULL) {
            config_redact_line(name); /* a secret in base64 ends with = */
        }
        return error_set(err, WEIR_ECONFIG, "%s: %.60s: no such option%s%s", p->where, name,
                         like != NULL ? "; expected " : "", like != NULL ? like : "");
    }
    if (source == FROM_FILE && p->uses_environment && config_environment_has(name)) {
        return 0;
    }
    unsigned *given = &p->given[spec - option_table];
    if (*given != 0 && !option_is_list(spec)) {
        return error_set(err, WEIR_ECONFIG, "%s: %s: already given on line %u", p->where, name,
                         *given);
    }
    *given = p->line;
    struct error why;
    if (spec->type == OPTION_PATH || spec->type == OPTION_SECRET) {
        warn_of_comment(p, spec, &value);
    }
    rc = set_option(p, spec, &value, &why);
    if (rc != 0) {
        return error_set(err, rc, "%s: %s: %s; expected %s", p->where, name, why.text,
                         option_expects(spec).text);
    }
    return 0;
}

static int parse_lines(struct parse *p, const char *text, struct error *err)
{
    while (*text != '\0') {
        char line[CONFIG_LINE_MAX];
        size_t n = strcspn(text, "\n");
        (void)snprintf(p->where, sizeof(p->where), "%.500s:%u", p->path, ++p->line);
        if (!str_copy_n(line, sizeof(line), text, n)) {
            return error_set(err, WEIR_ECONFIG, "%s: longer than %d bytes", p->where,
                             CONFIG_LINE_MAX - 1);
        }
        text += text[n] == '\n' ? n + 1 : n;
        int rc = parse_line(p, FROM_FILE, line, err);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int parse_variable(void *data, const char *variable, char *line, struct error *err)
{
    struct parse *p = data;
    (void)snprintf(p->where, sizeof(p->where), "%s", variable);
    p->line++;
    return parse_line(p, FROM_VARIABLE, line, err);
}

#define AT(member) offsetof(struct config_node, member)
const struct node_address node_addresses[NODE_ADDRESSES] = {
    {"peer", AT(peer), ADDRESS_REQUIRED, true, false},
    {"broker", AT(broker), ADDRESS_REQUIRED, true, false},
    {"http", AT(http), ADDRESS_REQUIRED, false, false},
    {"rtmp", AT(rtmp), ADDRESS_REQUIRED, false, false},
    {"internal", AT(internal), ADDRESS_WITH_TLS, false, false},
    {"https", AT(https), ADDRESS_OPTIONAL, false, false},
    {"rtmps", AT(rtmps), ADDRESS_OPTIONAL, false, false},
    {"srt", AT(srt), ADDRESS_OPTIONAL, false, true},
    {"kafka", AT(kafka), ADDRESS_OPTIONAL, true, false},
    {"whip", AT(whip), ADDRESS_OPTIONAL, false, true},
};
#undef AT

const struct config_address *node_address(const struct config_node *node, unsigned i)
{
    return (const void *)((const char *)node + node_addresses[i].at);
}

struct config_address *node_address_at(struct config_node *node, unsigned i)
{
    return (void *)((char *)node + node_addresses[i].at);
}

static void set_defaults(struct config *config)
{
    for (size_t i = 0; i < option_table_len; i++) {
        const struct option_spec *spec = &option_table[i];
        char value[128];
        size_t n = spec->initial != NULL ? strlen(spec->initial) : 0;
        if (n == 0) {
            continue; /* zero is the empty value of every type */
        }
        assert(n < sizeof(value));
        memcpy(value, spec->initial, n + 1);
        int rc = option_set(spec, value, config, NULL);
        assert(rc == 0);
    }
}

static int check_given(const struct parse *p, struct error *err)
{
    for (size_t i = 0; i < option_table_len; i++) {
        if (option_table[i].initial == NULL && p->given[i] == 0) {
            /* A misspelt variable is a likely cause, and its warning would be lost. */
            const char *warning = p->variable_warning;
            return error_set(err, WEIR_ECONFIG, "%s: %s must be given; expected %s%s%s", p->file,
                             option_table[i].name, option_expects(&option_table[i]).text,
                             warning != NULL ? ". " : "", warning != NULL ? warning : "");
        }
    }
    return 0;
}

/* One address that a node must listen on. */
struct service {
    const char *node, *what, *host;
    uint32_t shard;
    uint16_t port; /* 0: there is no such port */
    bool udp;
};
#define SERVICES_MAX (NODE_ADDRESSES + 3 * SHARDS_MAX)

static unsigned node_services(const struct config *c, const struct config_node *node,
                              struct service ret_services[SERVICES_MAX])
{
    uint32_t n_shards = node->no_log ? 1 : c->log_shards;
    unsigned n = 0;
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(node, i);
        uint32_t n_ports = node_addresses[i].sharded ? n_shards : 1;
        if ((node_addresses[i].use == ADDRESS_WITH_TLS && !config_has_tls(c)) ||
            (node_addresses[i].use == ADDRESS_OPTIONAL && at->port == 0)) {
            continue;
        }
        for (uint32_t k = 0; k < n_ports; k++) {
            ret_services[n++] = (struct service){.node = node->name,
                                                 .what = node_addresses[i].name,
                                                 .host = at->host,
                                                 .shard = k,
                                                 .udp = node_addresses[i].udp,
                                                 .port = shard_port(at->port, k)};
        }
    }
    return n;
}

static int check_service(const struct parse *p, const struct service *s, const struct service *seen,
                         unsigned n, struct error *err)
{
    if (s->port == 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: cluster.node %s: no room above port %s for log.shards %u; expected "
                         "ports of at most %u",
                         p->file, s->node, s->what, p->config->log_shards,
                         UINT16_MAX - SHARD_PORT_STEP * (p->config->log_shards - 1));
    }
    for (unsigned i = 0; i < n; i++) {
        if (seen[i].port != s->port || seen[i].udp != s->udp ||
            strcmp(seen[i].host, s->host) != 0) {
            continue;
        }
        if (seen[i].shard == 0 && s->shard == 0) {
            return error_set(err, WEIR_ECONFIG,
                             "%s: cluster.node %s: %s is used twice; expected an address of "
                             "its own for each service",
                             p->file, s->node, ADDRESS_TEXT(s->host, s->port));
        }
        return error_set(err, WEIR_ECONFIG,
                         "%s: log.shards: %s would be %s of %s, shard %u, and %s of %s, shard "
                         "%u; expected ports that leave room for %u shards, %u apart",
                         p->file, ADDRESS_TEXT(s->host, s->port), seen[i].what, seen[i].node,
                         seen[i].shard, s->what, s->node, s->shard, p->config->log_shards,
                         SHARD_PORT_STEP);
    }
    return 0;
}

static bool hosts_overlap(const char *a, const char *b)
{
    return config_host_is_any(a) || config_host_is_any(b) || strcmp(a, b) == 0;
}

static int check_addresses(const struct parse *p, struct error *err)
{
    const struct config *c = p->config;
    struct service *seen = calloc(CONFIG_NODES_MAX * SERVICES_MAX, sizeof(*seen));
    unsigned n = 0;
    int rc = seen != NULL ? 0 : error_set(err, WEIR_ENOMEM, "%s: out of memory", p->file);
    for (uint32_t i = 0; i < c->n_nodes && rc == 0; i++) {
        struct service own[SERVICES_MAX];
        unsigned n_own = node_services(c, &c->nodes[i], own);
        for (unsigned k = 0; k < n_own && rc == 0; k++) {
            rc = check_service(p, &own[k], seen, n, err);
            seen[n++] = own[k];
        }
    }
    free(seen);
    return rc;
}

/* Checks the addresses that this node itself listens on, for all of its shards. */
static int check_listen(const char *file, const struct config *c, struct error *err)
{
    struct service own[SERVICES_MAX];
    unsigned n = c->log_shards > 1 ? node_services(c, &c->listen, own) : 0;
    for (unsigned i = 0; i < n; i++) {
        for (unsigned k = 0; k < i; k++) {
            if (own[i].port == own[k].port && own[i].udp == own[k].udp &&
                hosts_overlap(own[i].host, own[k].host)) {
                return error_set(err, WEIR_ECONFIG,
                                 "%s: log.shards: port %u would be listen.%s of shard %u and "
                                 "listen.%s of shard %u; expected ports that leave room for %u "
                                 "shards, %u apart",
                                 file, own[i].port, own[k].what, own[k].shard, own[i].what,
                                 own[i].shard, c->log_shards, SHARD_PORT_STEP);
            }
        }
    }
    return 0;
}

bool config_is_loopback(const char *host)
{
    return strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0 ||
           strcmp(host, "localhost") == 0;
}

/* Records and proofs of the secret must stay private between nodes. So connections are encrypted or
 * stay on one machine, unless the operator allows otherwise. */
static int check_tls(const struct parse *p, struct error *err)
{
    const struct config *c = p->config;
    int n = (c->tls_ca[0] != 0) + (c->tls_cert[0] != 0) + (c->tls_key[0] != 0);
    if ((c->https_cert[0] != 0) != (c->https_key[0] != 0)) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: https.cert and https.key: one is missing; expected both or none",
                         p->file);
    }
    if (n != 0 && n != 3) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: tls.ca, tls.cert and tls.key: some are missing; expected all or none",
                         p->file);
    }
    for (uint32_t i = 0; i < c->n_nodes; i++) {
        const struct config_node *node = &c->nodes[i];
        if (n != 0 && node->internal.port == 0) {
            return error_set(err, WEIR_ECONFIG,
                             "%s: cluster.node %s: expected internal=H:P, for there is no port %d "
                             "above that of broker",
                             p->file, node->name, CONFIG_INTERNAL_ABOVE_BROKER);
        }
        if (n != 0 || c->tls_plain != 0) {
            continue;
        }
        if (!config_is_loopback(node->peer.host) || !config_is_loopback(node->broker.host)) {
            return error_set(err, WEIR_ECONFIG,
                             "%s: cluster.node %s is on another machine; expected tls.ca, tls.cert "
                             "and tls.key (weir cluster certs makes them), or tls.plain = yes",
                             p->file, node->name);
        }
    }
    return 0;
}

/* 0.0.0.0 is an address to listen on, not to connect to. */
static void warn_of_unreachable(const struct parse *p)
{
    for (uint32_t i = 0; i < p->config->n_nodes; i++) {
        const struct config_node *n = &p->config->nodes[i];
        bool any = false;
        for (unsigned k = 0; k < NODE_ADDRESSES; k++) {
            any = any ||
                  (node_addresses[k].use != ADDRESS_WITH_TLS && node_address(n, k)->port != 0 &&
                   config_host_is_any(node_address(n, k)->host));
        }
        if (any) {
            config_warn(p->config,
                        "%s: cluster.node %s: 0.0.0.0 and [::] are no addresses to connect to; "
                        "write the machine's own address here, and use listen.http and its like to "
                        "listen on all addresses",
                        p->file, n->name);
        }
    }
}

#define S3_WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

/* NULL: nothing is wrong. */
static const char *mistake_in_s3(const struct config *c)
{
    const char *source = c->s3_credentials;
    struct bucket_url url;
    if (source[0] != '\0' && source[0] != '/' && strcasecmp(source, "environment") != 0 &&
        strcasecmp(source, "instance") != 0) {
        return "s3.credentials: expected the full path of a file, environment or instance";
    }
    if (c->s3_url[0] == '\0') {
        return NULL;
    }
    if (c->s3_url[strspn(c->s3_url, S3_WORD ".:/[]")] != '\0' ||
        bucket_url_parse(c->s3_url, &url, NULL) != 0) {
        return "s3.url: expected https://HOST/BUCKET or https://BUCKET.HOST";
    }
    if (source[0] == '\0' && (c->s3_key[0] == '\0' || c->s3_secret[0] == '\0')) {
        return "s3.key and s3.secret: expected both with s3.url, unless s3.credentials is set";
    }
    if (c->s3_folder[strspn(c->s3_folder, S3_WORD)] != '\0') {
        return "s3.folder: expected letters, digits, - and _";
    }
    return NULL;
}

static int check_outside_services(const struct parse *p, struct error *err)
{
    struct error why;
    const char *wrong = mistake_in_s3(p->config);
    if (wrong == NULL &&
        (config_speech_check(p->config, &why) != 0 || config_stage_check(p->config, &why) != 0)) {
        wrong = why.text;
    }
    return wrong == NULL ? 0 : error_set(err, WEIR_ECONFIG, "%s: %s", p->file, wrong);
}

/* Checks across options. */
static int check_whole(const struct parse *p, struct error *err)
{
    const struct config *c = p->config;
    if (c->n_nodes == 0) {
        return error_set(err, WEIR_ECONFIG, "%s: no cluster.node line; expected one per node",
                         p->file);
    }
    const struct config_node *self = config_self(c);
    if (self == NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: node.name: no cluster.node line is named %s; expected one of them",
                         p->file, c->node_name);
    }
    if (self->no_log != ((c->roles & CONFIG_ROLE_LOG) == 0)) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: node.roles: %s the log role, but this node's cluster.node line %s; "
                         "expected both to agree",
                         p->file, self->no_log ? "with" : "without",
                         self->no_log ? "has log=no" : "lacks log=no");
    }
    if (check_outside_services(p, err) != 0) {
        return WEIR_ECONFIG;
    }
    if (c->raft_election_ms < 4 * c->raft_heartbeat_ms) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: raft.election_ms: %u is too short for raft.heartbeat_ms %u; "
                         "expected at least %u",
                         p->file, c->raft_election_ms, c->raft_heartbeat_ms,
                         4 * c->raft_heartbeat_ms);
    }
    if (c->media_segment_ms < c->media_part_ms) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: media.segment_ms: %u is shorter than media.part_ms %u; expected at "
                         "least one part",
                         p->file, c->media_segment_ms, c->media_part_ms);
    }
    if (c->log_inflight_mib * 1024 < c->log_batch_kib_max) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: log.inflight_mib: %u MiB is less than one batch of "
                         "log.batch_kib_max %u KiB",
                         p->file, c->log_inflight_mib, c->log_batch_kib_max);
    }
    if (c->log_shards > 1 &&
        c->log_node_inflight_mib * 1024 / c->log_shards < c->log_batch_kib_max) {
        return error_set(err, WEIR_ECONFIG,
                         "%s: log.node_inflight_mib: a share of %u MiB for each of %u log.shards "
                         "is less than one batch of log.batch_kib_max %u KiB",
                         p->file, c->log_node_inflight_mib, c->log_shards, c->log_batch_kib_max);
    }
    int rc = check_tls(p, err);
    if (rc == 0) {
        warn_of_unreachable(p);
    }
    return rc != 0 ? rc : check_addresses(p, err);
}

static void set_listen(struct config *config)
{
    const struct config_node *self = config_self(config);
    struct config_node *listen = &config->listen;
    struct config_node own = *self;
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        if (node_address(listen, i)->port != 0) {
            *node_address_at(&own, i) = *node_address(listen, i);
        }
    }
    *listen = own;
}

/* A divided cluster stores media on three homes, which need no `cluster.node` line here. */
static uint32_t count_stores(const struct config *config)
{
    const uint32_t n_homes = 3;
    bool expects_homes = config->homes_divide == CONFIG_DIVIDE_YES || !config->node_home ||
                         (config->roles & CONFIG_ROLE_LOG) == 0;
    return expects_homes && config->n_nodes < n_homes ? n_homes : config->n_nodes;
}

static int parse_all(struct parse *p, const char *text, struct config *ret_config,
                     struct error *err)
{
    const char *name = p->file;
    struct config *config = calloc(1, sizeof(*config));
    if (config == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", name);
    }
    p->config = config;
    assert(option_table_len <= sizeof(p->given) / sizeof(p->given[0]));
    set_defaults(config);
    int rc = parse_lines(p, text, err);
    if (rc == 0 && p->uses_environment) {
        uint32_t first = config->n_warnings;
        config_environment_warn(config);
        p->variable_warning = config->n_warnings > first ? config->warnings[first] : NULL;
        rc = config_environment_each(parse_variable, p, err);
    }
    if (rc == 0) {
        rc = check_given(p, err);
    }
    if (rc == 0) {
        config_fit_memory(config, MEMORY_OF_NODE, p->given, p->memory_limit_bytes);
        rc = check_whole(p, err);
    }
    if (rc == 0) {
        set_listen(config);
        rc = check_listen(name, config, err);
    }
    if (rc == 0) {
        bool has_events_option = p->given[option_find("kafka.events") - option_table] != 0;
        rc = config_settle_kafka(config, name, has_events_option, err);
    }
    if (rc == 0) {
        config_set_topics(config);
        /* The default stays above the number of lines: nodes that join later get their copies. */
        uint32_t n_stores = count_stores(config);
        if (p->given[option_find("media.replicas") - option_table] != 0 &&
            config->media_replicas > n_stores) {
            rc = error_set(err, WEIR_ECONFIG,
                           "%s: media.replicas: %u is more than there are nodes; expected 1 to %u",
                           name, config->media_replicas, n_stores);
        }
    }
    if (rc == 0) {
        *ret_config = *config;
    } else if (err != NULL) {
        config_redact(err->text);
    }
    free(config);
    return rc;
}

int config_parse(const char *name, const char *text, struct config *ret_config, struct error *err)
{
    struct parse p = {.path = name, .file = name};
    return parse_all(&p, text, ret_config, err);
}

int config_load(const char *path, struct config *ret_config, struct error *err)
{
    char *text = NULL, sources[CONFIG_PATH_MAX];
    int rc = config_read_file(path, &text, err);
    if (rc != 0) {
        return rc;
    }
    struct resources resources;
    resources_read(&resources);
    struct parse p = {.path = path,
                      .file = path,
                      .uses_environment = true,
                      .memory_limit_bytes = resources.memory_bytes};
    if (config_environment_is_used()) {
        (void)snprintf(sources, sizeof(sources), "%.400s with WEIR_* variables", path);
        p.file = text[0] != '\0' ? sources : "WEIR_* variables";
    }
    rc = parse_all(&p, text, ret_config, err);
    free(text);
    return rc;
}

static int set_flag(struct parse *p, const struct config_flag *flag, struct error *err)
{
    const struct option_spec *spec = option_find(flag->option);
    char value[CONFIG_LINE_MAX];
    struct error why = {0};
    if (!str_copy(value, sizeof(value), flag->value)) {
        return error_set(err, WEIR_ECONFIG, "%s: the value is too long", flag->flag);
    }
    p->given[spec - option_table] = ++p->line;
    int rc = option_set(spec, value, p->config, &why);
    return rc == 0 ? 0
                   : error_set(err, rc, "%s: %s; expected %s", flag->flag, why.text,
                               option_expects(spec).text);
}

int config_load_relay(const char *path, const struct config_flag *flags, unsigned n_flags,
                      struct config *ret_config, struct error *err)
{
    char *text = NULL;
    struct resources resources;
    struct parse p = {.path = path != NULL ? path : "", .uses_environment = true};
    p.config = memset(ret_config, 0, sizeof(*ret_config));
    set_defaults(ret_config);
    ret_config->relay_processes = CONFIG_PROCESSES_AUTO;
    int rc = path != NULL ? config_text_read(path, &text, err) : 0;
    if (rc == 0 && text != NULL) {
        rc = parse_lines(&p, text, err);
    }
    free(text);
    if (rc == 0) {
        config_environment_warn(ret_config);
        rc = config_environment_each(parse_variable, &p, err);
    }
    for (unsigned i = 0; i < n_flags && rc == 0; i++) {
        rc = flags[i].value != NULL ? set_flag(&p, &flags[i], err) : 0;
    }
    if (rc == 0) {
        resources_read(&resources);
        config_fit_memory(ret_config, MEMORY_OF_RELAY, p.given, resources.memory_bytes);
        rc = config_check_relay(ret_config, err);
    }
    if (rc != 0 && err != NULL) {
        config_redact(err->text);
    }
    return rc;
}

const char *config_path(const char *given)
{
    const char *path = given != NULL ? given : getenv("WEIR_CONFIG");
    return path != NULL && path[0] != '\0' ? path : CONFIG_PATH_DEFAULT;
}

void config_warn(struct config *config, const char *fmt, ...)
{
    va_list args;
    if (config->n_warnings < CONFIG_WARNINGS_MAX) {
        char *warning = config->warnings[config->n_warnings++];
        va_start(args, fmt);
        (void)str_vshorten(warning, CONFIG_WARNING_TEXT_MAX, fmt, args);
        va_end(args);
        config_redact(warning);
    }
}

bool config_has_tls(const struct config *config)
{
    return config->tls_ca[0] != '\0';
}

void config_default_internal(struct config_node *node)
{
    uint32_t port = node->broker.port + CONFIG_INTERNAL_ABOVE_BROKER;
    if (node->internal.port == 0) {
        node->internal = node->broker;
        node->internal.port = port <= UINT16_MAX ? (uint16_t)port : 0;
    }
}

const struct config_address *config_internal(const struct config *config,
                                             const struct config_node *node)
{
    return config_has_tls(config) ? &node->internal : &node->http;
}

uint64_t config_media_free_bytes(const struct config *config)
{
    uint64_t mib = config->media_free_mib_min;
    return (mib != 0 ? mib : 4 * (uint64_t)config->log_free_mib_min) << 20;
}

uint64_t config_live_reserve_bytes(const struct config *config, uint64_t disk_bytes)
{
    if (config->media_reserve_mib != 0) {
        return (uint64_t)config->media_reserve_mib << 20;
    }
    uint64_t most = (32 * (uint64_t)config->log_free_mib_min) << 20;
    return disk_bytes / 10 < most ? disk_bytes / 10 : most;
}

const struct config_node *config_self(const struct config *config)
{
    return config_node_by_name(config, config->node_name);
}

bool config_encode_is_allowed(const struct config *config, enum config_encode encode,
                              bool by_operator)
{
    bool costs_more = encode == CONFIG_ENCODE_ALWAYS && config->media_encode != encode;
    return !costs_more || by_operator || config->media_owners_always;
}

void config_cluster_ladder(const struct config *config, char ret_names[CONFIG_LADDER_MAX])
{
    if (config->media_ladder[0] != '\0') {
        (void)snprintf(ret_names, CONFIG_LADDER_MAX, "%s", config->media_ladder);
    } else if (config->media_low_rendition_height > 0) {
        (void)snprintf(ret_names, CONFIG_LADDER_MAX, "%up", config->media_low_rendition_height);
    } else {
        (void)snprintf(ret_names, CONFIG_LADDER_MAX, CONFIG_LADDER_NONE);
    }
}

const struct config_node *config_node_by_name(const struct config *config, const char *name)
{
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (strcmp(config->nodes[i].name, name) == 0) {
            return &config->nodes[i];
        }
    }
    return NULL;
}

const struct config_node *config_node_by_id(const struct config *config, uint32_t id)
{
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (config->nodes[i].id == id) {
            return &config->nodes[i];
        }
    }
    return NULL;
}

void config_print_help(FILE *out)
{
    for (size_t i = 0; i < option_table_len; i++) {
        const struct option_spec *spec = &option_table[i];
        (void)fprintf(out, "%s%s\n    %s\n    takes %s", spec->name,
                      option_is_list(spec) ? " (repeated)" : "", spec->help,
                      option_expects(spec).text);
        if (spec->initial == NULL) {
            (void)fprintf(out, "; must be given\n");
        } else if (spec->initial[0] != '\0') {
            (void)fprintf(out, "; default %s\n", spec->initial);
        } else {
            (void)fprintf(out, "\n");
        }
    }
}
