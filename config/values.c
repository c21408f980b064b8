/* Parses the values of the options in config/table.c. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "config/budget.h"
#include "config/homes.h"
#include "config/origin.h"
#include "config/relay.h"
#include "config/table.h"
#include "config/text.h"

static const char *const level_names[] = {"error", "warn", "info", "debug"};

/* Decimal digits only. */
static int parse_u32(const char *text, uint32_t min, uint32_t max, uint32_t *ret_value,
                     struct error *err)
{
    char *end;
    errno = 0;
    unsigned long long v = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != '\0') {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is not a whole number", text);
    }
    if (errno != 0 || v < min || v > max) {
        return error_set(err, WEIR_ECONFIG, "%.40s is out of range", text);
    }
    *ret_value = (uint32_t)v;
    return 0;
}

/* Copies host:port of "http://host:port/" to `out`. */
static int strip_scheme(const char *text, char out[ADDRESS_TEXT_MAX], struct error *err)
{
    static const char *const schemes[] = {"http://", "rtmp://", "srt://"};
    const char *p = text;
    for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        size_t n = strlen(schemes[i]);
        p += p == text && strncasecmp(text, schemes[i], n) == 0 ? n : 0;
    }
    size_t n = strlen(p);
    n -= p != text && n > 0 && p[n - 1] == '/';
    if (strstr(p, "://") != NULL || (p != text && memchr(p, '/', n) != NULL)) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' is a URL; write only its host:port", text);
    }
    if (!str_copy_n(out, ADDRESS_TEXT_MAX, p, n)) {
        return error_set(err, WEIR_ECONFIG, "'%.80s...' is too long", text);
    }
    return 0;
}

int config_address_parse(const char *given, struct config_address *ret_address, struct error *err)
{
    struct config_address a = {0};
    char text[ADDRESS_TEXT_MAX];
    int rc = strip_scheme(given, text, err);
    if (rc != 0) {
        return rc;
    }
    const char *colon = strrchr(text, ':');
    if (colon == NULL || colon == text || (text[0] == '[' && text[strlen(text) - 1] == ']')) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' is not host:port", text);
    }
    const char *host = text;
    size_t n = (size_t)(colon - text);
    if (host[0] == '[' && n > 2 && host[n - 1] == ']') { /* [::1]:80 */
        host++;
        n -= 2;
    } else if (memchr(host, ':', n) != NULL) {
        return error_set(err, WEIR_ECONFIG, "'%.80s': an IPv6 host is written [host]:port", text);
    }
    if (n >= sizeof(a.host) || strcspn(host, " \t,/") < n) {
        return error_set(err, WEIR_ECONFIG, "'%.80s': not a host name", text);
    }
    memcpy(a.host, host, n);
    uint32_t port = 0;
    if (parse_u32(colon + 1, 1, UINT16_MAX, &port, NULL) != 0) {
        return error_set(err, WEIR_ECONFIG, "'%.80s': the port must be 1 to 65535", text);
    }
    a.port = (uint16_t)port;
    *ret_address = a;
    return 0;
}

/* Cuts the next word off *text; NULL at the end. */
static char *next_word(char **text)
{
    return strtok_r(*text, " \t,", text);
}

/* Names become file names and metric labels. */
static int copy_name(const char *word, char out[CONFIG_NAME_MAX], struct error *err)
{
    size_t n = strlen(word);
    if (n == 0 || n >= CONFIG_NAME_MAX ||
        strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != n) {
        return error_set(err, WEIR_ECONFIG,
                         "'%.80s' is not a name (letters, digits, _ and -, at most %d)", word,
                         CONFIG_NAME_MAX - 1);
    }
    memcpy(out, word, n + 1);
    return 0;
}

/* A value of a cluster.node or log.topic line, without quotes. */
static char *unquoted(char *value)
{
    char *inner = config_text_unquote(value);
    return inner != NULL ? inner : value;
}

static int set_text(const struct option_spec *spec, const char *value, char *out, struct error *err)
{
    size_t n = strlen(value);
    if (spec->type == OPTION_PATH && strstr(value, "PRIVATE KEY-----") != NULL) {
        return error_set(err, WEIR_ECONFIG, "it is a key, not the path of its file");
    }
    if (n < spec->min || n > spec->max) {
        return error_set(err, WEIR_ECONFIG, "it has %zu characters", n);
    }
    memcpy(out, value, n + 1);
    return 0;
}

static int set_roles(char *value, uint32_t *ret_roles, struct error *err)
{
    uint32_t roles = 0;
    for (char *word; (word = next_word(&value)) != NULL;) {
        size_t i = 0;
        while (i < role_names_len && strcmp(role_names[i].name, word) != 0) {
            i++;
        }
        if (i == role_names_len) {
            return error_set(err, WEIR_ECONFIG, "'%.40s' is not a role", word);
        }
        roles |= role_names[i].bit;
    }
    if (roles == 0) {
        return error_set(err, WEIR_ECONFIG, "no role is named");
    }
    *ret_roles = roles;
    return 0;
}

bool config_flag_parse(const char *text, bool *ret_on)
{
    static const char *const words[][2] = {
        {"no", "yes"}, {"false", "true"}, {"off", "on"}, {"0", "1"}};
    for (size_t i = 0; i < 2 * sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(text, words[i / 2][i % 2]) == 0) {
            *ret_on = i % 2 == 1;
            return true;
        }
    }
    return false;
}

static int set_yes(const char *value, uint32_t *ret_yes, struct error *err)
{
    bool on = false;
    if (!config_flag_parse(value, &on)) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is neither yes nor no", value);
    }
    *ret_yes = on;
    return 0;
}

/* no is 0, yes is 1, and `word` is `third`. */
static int set_yes_or(const char *word, uint32_t third, const char *value, uint32_t *out,
                      struct error *err)
{
    static_assert(CONFIG_DIVIDE_NO == 0 && CONFIG_DIVIDE_YES == 1, "as set_yes");
    static_assert(CONFIG_HOME_NO == 0 && CONFIG_HOME_YES == 1, "as set_yes");
    if (strcasecmp(value, word) == 0) {
        *out = third;
        return 0;
    }
    if (set_yes(value, out, NULL) != 0) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is none of them", value);
    }
    return 0;
}

static int set_encode(const char *value, uint32_t *ret_encode, struct error *err)
{
    enum config_encode encode = CONFIG_ENCODE_ALWAYS;
    if (!config_encode_parse(value, &encode)) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is none of them", value);
    }
    *ret_encode = encode;
    return 0;
}

/* 1 is a number here, not "yes". */
static int set_budget(const struct option_spec *spec, const char *value, uint32_t *ret_budget,
                      struct error *err)
{
    uint32_t is_on = 1;
    if (parse_u32(value, spec->min, spec->max, ret_budget, NULL) == 0) {
        return 0;
    }
    if (strcasecmp(value, "auto") != 0 && set_yes(value, &is_on, NULL) != 0) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is none of them", value);
    }
    *ret_budget = is_on != 0 ? CONFIG_BUDGET_AUTO : CONFIG_BUDGET_NO;
    return 0;
}

static int set_level(const char *value, uint32_t *ret_level, struct error *err)
{
    for (uint32_t i = 0; i < sizeof(level_names) / sizeof(level_names[0]); i++) {
        if (strcasecmp(level_names[i], value) == 0 ||
            (i == 1 && strcasecmp(value, "warning") == 0)) {
            *ret_level = i;
            return 0;
        }
    }
    return error_set(err, WEIR_ECONFIG, "'%.40s' is not a level", value);
}

static int set_encoder(const char *value, char *ret_name, struct error *err)
{
    static const char *const names[] = {"auto", "libx264", "h264_vaapi", "h264_nvenc", "h264_qsv"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcasecmp(names[i], value) == 0) {
            memcpy(ret_name, names[i], strlen(names[i]) + 1);
            return 0;
        }
    }
    return error_set(err, WEIR_ECONFIG, "'%.40s' is not an encoder", value);
}

/* The N of /dev/nvidiaN need not be CUDA's number of that GPU, so that path is refused. */
static int set_gpu(const struct option_spec *spec, const char *value, char *out, struct error *err)
{
    uint32_t number = 0;
    bool is_valid = true;
    if (value[0] == '\0' || strcasecmp(value, "auto") == 0) {
        out[0] = '\0';
    } else if (parse_u32(value, 0, UINT8_MAX, &number, NULL) == 0) {
        is_valid = str_format(out, spec->max + 1, "%u", number);
    } else if (strncasecmp(value, "renderD", strlen("renderD")) == 0) {
        is_valid = str_format(out, spec->max + 1, "/dev/dri/renderD%s", value + strlen("renderD"));
    } else {
        is_valid = strstr(value, "/dev/") == value && strstr(value, "/dev/nvidia") != value &&
                   str_copy(out, spec->max + 1, value);
    }
    return is_valid ? 0 : error_set(err, WEIR_ECONFIG, "'%.40s' does not select a GPU", value);
}

static int set_signup(const char *value, uint32_t *ret_signup, struct error *err)
{
    static const char *const words[] = {[CONFIG_SIGNUP_CLOSED] = "closed",
                                        [CONFIG_SIGNUP_INVITATION] = "invitation",
                                        [CONFIG_SIGNUP_OPEN] = "open",
                                        [CONFIG_SIGNUP_PROVIDER] = "provider"};
    for (uint32_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(words[i], value) == 0) {
            *ret_signup = i;
            return 0;
        }
    }
    return error_set(err, WEIR_ECONFIG, "'%.40s' is none of them", value);
}

static int set_public_url(const char *value, char out[CONFIG_URL_MAX], struct error *err)
{
    if (!config_origin_copy(value, out)) {
        return error_set(err, WEIR_ECONFIG,
                         "public=%.80s: expected a URL without a path, such as "
                         "https://n1.example.org",
                         value);
    }
    return 0;
}

static int set_site_url(const char *value, char out[CONFIG_URL_MAX], struct error *err)
{
    out[0] = '\0';
    if (value[0] != '\0' && !config_origin_copy(value, out)) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' is not like https://live.example.org", value);
    }
    return out[0] != '\0' ? config_origin_check(out, err) : 0;
}

/* One `key=value` word of a cluster.node line. */
static int set_node_field(struct config_node *node, char *word, uint32_t *seen, struct error *err)
{
    static const char *const others[] = {"id", "log", "public"};
    enum { ID, LOG, PUBLIC, OTHERS };
    char *value = strchr(word, '=');
    if (value == NULL) {
        return error_set(err, WEIR_ECONFIG, "'%.80s' has no =", word);
    }
    *value++ = '\0';
    value = unquoted(value);
    for (unsigned i = 0; i < OTHERS + NODE_ADDRESSES; i++) {
        if (strcmp(i < OTHERS ? others[i] : node_addresses[i - OTHERS].name, word) != 0) {
            continue;
        }
        if ((*seen & 1U << i) != 0) {
            return error_set(err, WEIR_ECONFIG, "%s= is given twice", word);
        }
        *seen |= 1U << i;
        if (i == ID) {
            return parse_u32(value, 1, 0x80000000U, &node->id, err);
        }
        if (i == PUBLIC) {
            return set_public_url(value, node->public_url, err);
        }
        if (i >= OTHERS) {
            return config_address_parse(value, node_address_at(node, i - OTHERS), err);
        }
        uint32_t log = 1;
        int rc = set_yes(value, &log, err);
        node->no_log = log == 0;
        return rc;
    }
    return error_set(err, WEIR_ECONFIG, "%.40s= is unknown", word);
}

static int add_node(char *value, struct config *config, struct error *err)
{
    struct config_node node = {0};
    uint32_t seen = 0;
    if (config->n_nodes == CONFIG_NODES_MAX) {
        return error_set(err, WEIR_ECONFIG, "more than %d nodes", CONFIG_NODES_MAX);
    }
    char *word = next_word(&value);
    int rc = copy_name(word != NULL ? unquoted(word) : "", node.name, err);
    while (rc == 0 && (word = next_word(&value)) != NULL) {
        rc = set_node_field(&node, word, &seen, err);
    }
    if (rc == 0 && node.id == 0) {
        rc = error_set(err, WEIR_ECONFIG, "id= is missing");
    }
    for (unsigned i = 0; i < NODE_ADDRESSES && rc == 0; i++) {
        if (node_addresses[i].use == ADDRESS_REQUIRED && node_address(&node, i)->port == 0) {
            rc = error_set(err, WEIR_ECONFIG, "%s= is missing", node_addresses[i].name);
        }
    }
    for (uint32_t i = 0; rc == 0 && i < config->n_nodes; i++) {
        if (strcmp(config->nodes[i].name, node.name) == 0) {
            rc = error_set(err, WEIR_ECONFIG, "node %s is given twice", node.name);
        } else if (config->nodes[i].id == node.id) {
            rc = error_set(err, WEIR_ECONFIG, "id=%u is already that of node %s", node.id,
                           config->nodes[i].name);
        }
    }
    if (rc == 0) {
        config_default_internal(&node);
        config->nodes[config->n_nodes++] = node;
    }
    return rc;
}

/* A hundred years. */
#define RETAIN_MS_MAX 3155760000000ULL

/* Weir's own topics whose records are events: every record counts. */
static bool is_of_events(const char *name)
{
    return config_is_trimmed(name) || strcmp(name, "ledger") == 0;
}

/* Weir's own topics that need the newest record of each key, however old it is. */
static bool is_of_state(const char *name)
{
    return strcmp(name, CONFIG_TOPIC_META) == 0 || strcmp(name, CONFIG_TOPIC_GROUPS) == 0 ||
           strcmp(name, CONFIG_TOPIC_PRIVATE) == 0;
}

/* A node that starts empty needs all records, or a snapshot of those that are gone. */
static int check_retention(const struct config_topic *topic, struct error *err)
{
    if (config_is_trimmed(topic->name) && topic->retain_mib != 0) {
        return error_set(err, WEIR_ECONFIG,
                         "%s is trimmed by age: write retain_ms=, not retain_mib=", topic->name);
    }
    if (!config_is_trimmed(topic->name) &&
        (is_of_events(topic->name) || is_of_state(topic->name))) {
        return error_set(err, WEIR_ECONFIG,
                         "%s is kept permanently: no retain_ms= or retain_mib=", topic->name);
    }
    return 0;
}

/* "retain_ms=5" and the like. */
static int set_topic_field(struct config_topic *topic, char *word, struct error *err)
{
    char *value = strchr(word, '=');
    if (value == NULL) {
        return error_set(err, WEIR_ECONFIG, "'%.40s' is unexpected", word);
    }
    *value++ = '\0';
    value = unquoted(value);
    if (strcmp(word, "retain_ms") == 0 && strcasecmp(value, "forever") == 0) {
        topic->retain_ms = config_is_trimmed(topic->name) ? RETAIN_MS_MAX : 0;
        return 0;
    }
    if (strcmp(word, "retain_ms") == 0) {
        int rc =
            config_text_number(value, CONFIG_UNIT_MS, 1, RETAIN_MS_MAX, &topic->retain_ms, err);
        return rc == 0 ? check_retention(topic, err) : rc;
    }
    if (strcmp(word, "retain_mib") == 0) {
        int rc = config_text_number(value, CONFIG_UNIT_MIB, 1, UINT32_MAX, &topic->retain_mib, err);
        return rc == 0 ? check_retention(topic, err) : rc;
    }
    if (strcmp(word, "tombstone_ms") == 0) {
        return config_text_number(value, CONFIG_UNIT_MS, 1, RETAIN_MS_MAX, &topic->tombstone_ms,
                                  err);
    }
    if (strcmp(word, "compact") == 0) {
        if (strcmp(value, "yes") == 0 && is_of_events(topic->name)) {
            return error_set(err, WEIR_ECONFIG, "%s holds events and can't be compacted",
                             topic->name);
        }
        return set_yes(value, &topic->compact, err);
    }
    return error_set(err, WEIR_ECONFIG, "%.40s= is unknown", word);
}

static int add_topic(char *value, struct config *config, struct error *err)
{
    static const char key[] = "partitions=";
    struct config_topic topic = {0};
    if (config->n_topics == CONFIG_LINES_MAX) {
        return error_set(err, WEIR_ECONFIG, "more than %d topics", CONFIG_LINES_MAX);
    }
    char *word = next_word(&value);
    int rc = copy_name(word != NULL ? unquoted(word) : "", topic.name, err);
    if (rc != 0) {
        return rc;
    }
    topic.compact = is_of_state(topic.name);
    word = next_word(&value);
    if (word == NULL || strncmp(word, key, sizeof(key) - 1) != 0) {
        return error_set(err, WEIR_ECONFIG, "partitions= is missing");
    }
    rc = parse_u32(unquoted(word + sizeof(key) - 1), 1, 1024, &topic.partitions, err);
    while (rc == 0 && (word = next_word(&value)) != NULL) {
        rc = set_topic_field(&topic, word, err);
    }
    if (rc == 0 && config_topic_named(config, topic.name) != NULL) {
        rc = error_set(err, WEIR_ECONFIG, "topic %s is given twice", topic.name);
    }
    if (rc == 0) {
        config->topics[config->n_topics++] = topic;
    }
    return rc;
}

static int set_u32(const struct option_spec *spec, const char *value, uint32_t *out,
                   struct error *err)
{
    uint64_t v = 0;
    int rc = config_text_number(value, config_unit_of(spec->name), spec->min, spec->max, &v, err);
    *out = rc == 0 ? (uint32_t)v : *out;
    return rc;
}

/* The address to listen on may be every address: "*:80", ":80". */
static int set_address(const char *value, struct config_address *out, struct error *err)
{
    uint32_t port = 0;
    const char *digits = value + (value[0] == '*');
    if (digits[0] == ':' && parse_u32(digits + 1, 1, UINT16_MAX, &port, NULL) == 0) {
        *out = (struct config_address){.port = (uint16_t)port};
        return 0;
    }
    return config_address_parse(value, out, err);
}

int option_set(const struct option_spec *spec, char *value, struct config *config,
               struct error *err)
{
    void *at = (char *)config + spec->at;
    switch (spec->type) {
    case OPTION_TEXT:
    case OPTION_PATH:
    case OPTION_SECRET:
        return set_text(spec, value, at, err);
    case OPTION_U32:
        return set_u32(spec, value, at, err);
    case OPTION_ADDRESS:
        return set_address(value, at, err);
    case OPTION_ROLES:
        return set_roles(value, at, err);
    case OPTION_YES:
        return set_yes(value, at, err);
    case OPTION_LEVEL:
        return set_level(value, at, err);
    case OPTION_LADDER:
        return config_ladder_parse(value, at, err);
    case OPTION_ENCODE:
        return set_encode(value, at, err);
    case OPTION_BUDGET:
        return set_budget(spec, value, at, err);
    case OPTION_ENCODER:
        return set_encoder(value, at, err);
    case OPTION_GPU:
        return set_gpu(spec, value, at, err);
    case OPTION_SIGNUP:
        return set_signup(value, at, err);
    case OPTION_AUTO:
        return set_yes_or("auto", CONFIG_AUTO, value, at, err);
    case OPTION_HOME:
        return set_yes_or("ignore_load", CONFIG_HOME_IGNORE_LOAD, value, at, err);
    case OPTION_PROCESSES:
        return config_processes_parse(value, at, err);
    case OPTION_URL:
        return set_site_url(value, at, err);
    case OPTION_NODE:
        return add_node(value, config, err);
    case OPTION_TOPIC:
        return add_topic(value, config, err);
    }
    return WEIR_EINVAL;
}

struct option_text option_expects(const struct option_spec *spec)
{
    struct option_text range = {""};
    switch (spec->type) {
    case OPTION_TEXT:
    case OPTION_PATH:
    case OPTION_SECRET:
        (void)snprintf(range.text, sizeof(range.text), "%u to %u characters", spec->min, spec->max);
        break;
    case OPTION_U32:
        (void)snprintf(range.text, sizeof(range.text), "%u to %u", spec->min, spec->max);
        break;
    case OPTION_ADDRESS:
        return (struct option_text){"host:port"};
    case OPTION_ROLES:
        return (struct option_text){"some of log ingest transcode edge chat api"};
    case OPTION_YES:
        return (struct option_text){"yes or no"};
    case OPTION_LEVEL:
        return (struct option_text){"error, warn, info or debug"};
    case OPTION_LADDER:
        return (struct option_text){"all, none, or a list such as 720p60 480p30 audio"};
    case OPTION_ENCODE:
        return (struct option_text){"always or on_demand"};
    case OPTION_BUDGET:
        (void)snprintf(range.text, sizeof(range.text), "no, auto, or %u to %u", spec->min,
                       spec->max);
        break;
    case OPTION_ENCODER:
        return (struct option_text){"auto, libx264, h264_vaapi, h264_nvenc or h264_qsv"};
    case OPTION_GPU:
        return (struct option_text){"auto, a number from 0, or a path like /dev/dri/renderD129"};
    case OPTION_SIGNUP:
        return (struct option_text){"closed, invitation, provider or open"};
    case OPTION_AUTO:
        return (struct option_text){"auto, yes or no"};
    case OPTION_HOME:
        return (struct option_text){"yes, no or ignore_load"};
    case OPTION_PROCESSES:
        (void)snprintf(range.text, sizeof(range.text), "auto, none, or %u to %u", spec->min,
                       spec->max);
        break;
    case OPTION_URL:
        return (struct option_text){"a URL without a path"};
    case OPTION_NODE:
        return (struct option_text){
            "NAME id=1..2147483648 peer=H:P broker=H:P http=H:P rtmp=H:P [https=H:P] "
            "[rtmps=H:P] [srt=H:P] [internal=H:P] [kafka=H:P] [whip=H:P] [log=no] "
            "[public=URL]"};
    case OPTION_TOPIC:
        return (struct option_text){
            "NAME partitions=1..1024 [retain_ms=N] [retain_mib=N] [compact=yes|no] "
            "[tombstone_ms=N]"};
    }
    return range;
}
