/* weir topic compare */
#include <string.h>

#include "clients/cli/topic/differences.h"

#define PROPERTIES_BYTES_MAX 65536

struct arguments {
    struct cli_cluster cluster;
    struct word_list brokers, ignored;
    struct topic_filter filter;
    char properties[PROPERTIES_BYTES_MAX + 1];
    struct kafka_security security;
};

/* --- Arguments --- */

static void take_words(struct cli_parser *p, char *text)
{
    struct word_list *list = p->member;
    unsigned n_before = list->n;
    char *rest = NULL;
    for (char *word = strtok_r(text, ", ", &rest); word != NULL;
         word = strtok_r(NULL, ", ", &rest)) {
        if (list->n == INVENTORY_WORDS_MAX) {
            cli_refuse(p, "%s takes at most %d values", p->row->name, INVENTORY_WORDS_MAX);
        }
        list->at[list->n++] = word;
    }
    if (list->n == n_before) {
        cli_refuse(p, "%s is empty", p->row->name);
    }
}

/* Kafka's lists may name the listener, as in SASL_SSL://host:9093. */
static int parse_broker(const char *text, struct config_address *ret_address, struct error *err)
{
    const char *scheme_end = strstr(text, "://");
    return config_address_parse(scheme_end != NULL ? scheme_end + 3 : text, ret_address, err);
}

static void take_properties(struct cli_parser *p, char *path)
{
    struct arguments *a = p->args;
    struct error err;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        cli_refuse(p, "%s: %m", path);
    }
    size_t len = fread(a->properties, 1, sizeof(a->properties), file);
    bool has_failed = ferror(file) != 0;
    (void)fclose(file);
    if (has_failed || len > PROPERTIES_BYTES_MAX || memchr(a->properties, '\0', len) != NULL) {
        cli_refuse(p, "%s: expected a text file of at most %d bytes", path, PROPERTIES_BYTES_MAX);
    }
    a->properties[len] = '\0';
    if (kafka_properties_parse(a->properties, &a->security, &err) != 0) {
        cli_refuse(p, "%s: %s", path, err.text);
    }
}

static void check_arguments(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    struct config_address address;
    struct error err;
    for (unsigned i = 0; i < a->brokers.n; i++) {
        if (parse_broker(a->brokers.at[i], &address, &err) != 0) {
            cli_refuse(p, "KAFKA: %s", err.text);
        }
    }
    for (unsigned i = 0; i < a->ignored.n; i++) {
        if (!differences_cover(a->ignored.at[i])) {
            cli_refuse(p, "--ignore: '%s' is not among the compared settings", a->ignored.at[i]);
        }
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"KAFKA", CLI_MEMBER(brokers), .take = take_words},
    {"--command-config", "FILE",
     "TLS and SASL for Kafka, as properties of its tools or of librdkafka",
     .take = take_properties},
    {"--topic", "PATTERN", "Only these topics, such as 'shop.*'; may be repeated",
     CLI_MEMBER(filter.wanted), .take = take_words},
    {"--exclude", "PATTERN", "Not these topics; may be repeated", CLI_MEMBER(filter.excluded),
     .take = take_words},
    {"--ignore", "SETTING", "Accept differences in this setting; may be repeated",
     CLI_MEMBER(ignored), .take = take_words},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

/* --- Running --- */

static int read_broker(const struct arguments *a, const char *broker, struct comparison *c,
                       struct error *err)
{
    struct config_address address;
    struct kafka_remote *remote = NULL;
    if (parse_broker(broker, &address, err) != 0 ||
        kafka_remote_open(&address, &a->security, a->cluster.timeout_ms, &remote, err) != 0) {
        return err->code;
    }
    json_object_clear(c->kafka);
    int rv = inventory_of_kafka(remote, &a->filter, c->weir, c->kafka, err);
    kafka_remote_close(remote);
    return rv;
}

/* Any broker describes all topics. */
static enum cli_exit read_kafka(const struct arguments *a, struct comparison *c)
{
    struct error err = {0};
    enum cli_exit rv = CLI_UNAVAILABLE;
    for (unsigned i = 0; i < a->brokers.n && err.code != WEIR_EAUTH; i++) {
        if (read_broker(a, a->brokers.at[i], c, &err) == 0) {
            return CLI_OK;
        }
        rv = cli_fail(cli_exit_of(err.code), "Kafka at %s: %s", a->brokers.at[i], err.text);
    }
    return rv;
}

static enum cli_exit print_comparison(const struct arguments *a, const struct comparison *c)
{
    if (a->cluster.json) {
        return cli_print_json(json_pack("{s:I, s:I, s:b, s:O}", "topics", (json_int_t)c->n_topics,
                                        "differences", (json_int_t)c->n_different, "incomplete",
                                        c->n_unknown > 0, "findings", c->findings));
    }
    for (size_t i = 0; i < json_array_size(c->findings); i++) {
        const json_t *finding = json_array_get(c->findings, i);
        printf("%-8s %s: %s\n", json_string_value(json_object_get(finding, "kind")),
               json_string_value(json_object_get(finding, "topic")),
               json_string_value(json_object_get(finding, "text")));
    }
    printf("topics=%u differences=%u unknown=%u\n", c->n_topics, c->n_different, c->n_unknown);
    return CLI_OK;
}

static enum cli_exit compare(struct ask *ask, const struct arguments *a, struct comparison *c)
{
    if (c->kafka == NULL || c->weir == NULL || c->findings == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    enum cli_exit rv = topic_ask_defaults(ask, &c->defaults);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = inventory_of_weir(ask, &a->filter, c->weir);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = read_kafka(a, c);
    if (rv != CLI_OK) {
        return rv;
    }
    differences_find(c);
    if (c->findings == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    rv = print_comparison(a, c);
    if (c->n_unknown > 0) {
        return cli_fail(CLI_FAILED, "the comparison is incomplete");
    }
    return c->n_different > 0 ? CLI_DIFFERENT : rv;
}

static enum cli_exit run(struct ask *ask, void *args)
{
    const struct arguments *a = args;
    struct comparison c = {.kafka = json_object(),
                           .weir = json_object(),
                           .findings = json_array(),
                           .filter = &a->filter,
                           .ignored = &a->ignored};
    enum cli_exit rv = compare(ask, a, &c);
    json_decref(c.kafka);
    json_decref(c.weir);
    json_decref(c.defaults);
    json_decref(c.findings);
    return rv;
}

const struct cli_command topic_compare_command = {
    .name = "compare",
    .summary = "compare the topics with those of a Kafka cluster",
    .doc = "Compares the topics of the Kafka cluster at KAFKA (HOST:PORT,...) with their copies in "
           "Weir. It changes nothing.",
    .notes = "It compares partitions, cleanup policy, retention, compaction delays and the "
             "timestamp type. It also reports lower limits for batch sizes and timestamps. It does "
             "not compare records or groups.",
    .exits = "Exit status: 0 no differences, 1 failed or incomplete, 2 wrong usage, 3 differences, "
             "4 a cluster is unreachable.",
    CLI_OPTIONS(options),
    ASK_RUN(run),
};
