#include "nodes/commands/restore/merge.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text/affix.h"
#include "base/text/strbuf.h"
#include "config/records_only.h"
#include "config/text.h"

#define LINE_SIZE CONFIG_LINE_MAX
#define NODE      "cluster.node"
#define TOPIC     "log.topic"
#define HEADING   "\n# From the backup, added by weir restore\n"

struct line {
    const char *raw; /* without its end */
    int len;
    const char *name, *value; /* "": a comment, or empty */
    char text[LINE_SIZE];
};

/* What the node's own lines say. */
struct own {
    struct names options; /* and "log.topic NAME" */
    unsigned n_nodes;
    bool is_remote; /* a node is on another machine */
    char node[CONFIG_NAME_MAX];
};

static bool next_line(const char **at, struct line *l)
{
    if (**at == '\0') {
        return false;
    }
    l->raw = *at;
    l->len = (int)strcspn(*at, "\n");
    *at += l->len + ((*at)[l->len] == '\n');
    l->name = l->value = "";
    if (!str_copy_n(l->text, sizeof(l->text), l->raw, (size_t)l->len)) {
        return true; /* config_parse refuses it, with its number */
    }
    (void)config_text_comment(l->text);
    char *equals = strchr(l->text, '=');
    if (equals != NULL) {
        *equals = '\0';
        char *inner = config_text_unquote(equals + 1);
        l->name = config_text_trim(l->text, true);
        l->value = inner != NULL ? inner : config_text_trim(equals + 1, true);
    }
    return true;
}

static bool is_named(const struct line *l, const char *name)
{
    return strcmp(l->name, name) == 0;
}

/* The package's file has a public secret, which no node accepts. */
static bool is_placeholder(const struct line *l)
{
    return is_named(l, "cluster.secret") && strcmp(l->value, CONFIG_SECRET_EXAMPLE) == 0;
}

/* Each topic is an option of its own. */
static const char *option_of(const struct line *l, char ret_option[NAMES_TEXT_MAX + 1])
{
    int word = is_named(l, TOPIC) ? (int)strcspn(l->value, " \t") : 0;
    (void)snprintf(ret_option, NAMES_TEXT_MAX + 1, "%.80s%s%.*s", l->name, word > 0 ? " " : "",
                   word < CONFIG_NAME_MAX ? word : CONFIG_NAME_MAX, l->value);
    return ret_option;
}

static bool is_local(const char *node_line)
{
    return strstr(node_line, "peer=127.") != NULL || strstr(node_line, "peer=[::1]") != NULL ||
           strstr(node_line, "peer=localhost:") != NULL;
}

const struct config_node *merge_founder(const struct config *config)
{
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (!config->nodes[i].no_log) {
            return &config->nodes[i];
        }
    }
    return NULL;
}

/* Without node.name, the file is that of the first node with the log. */
static int read_own(struct merge *m, struct own *own, struct error *err)
{
    char option[NAMES_TEXT_MAX + 1];
    struct line l;
    int rc = 0;
    for (const char *at = m->own; rc == 0 && next_line(&at, &l);) {
        bool is_node = is_named(&l, NODE);
        bool may_found = is_node && own->node[0] == '\0' && strstr(l.value, "log=no") == NULL;
        if ((is_named(&l, "node.name") || may_found) &&
            !str_copy_n(own->node, sizeof(own->node), l.value, strcspn(l.value, " \t"))) {
            return error_set(err, WEIR_ECONFIG, "%.100s: %s: a node's name has at most %d bytes",
                             m->name, l.name, CONFIG_NAME_MAX - 1);
        }
        own->n_nodes += is_node;
        own->is_remote = own->is_remote || (is_node && !is_local(l.value));
        bytes_printf(&m->text, "%s%.*s\n", is_placeholder(&l) ? "# " : "", l.len, l.raw);
        if (!is_placeholder(&l)) {
            rc = names_put(&own->options, option_of(&l, option), 0);
        }
    }
    if (own->node[0] == '\0' && merge_founder(m->was) != NULL) {
        memcpy(own->node, merge_founder(m->was)->name, sizeof(own->node));
    }
    return rc == 0 ? 0 : error_set(err, rc, "%s: out of memory", m->name);
}

/* --- Adding --- */

static void add_line(struct merge *m, const char *text, int len)
{
    bytes_printf(&m->text, "%s%.*s\n", m->n_added++ == 0 ? HEADING : "", len, text);
}

static void add_option(struct merge *m, const char *name, const char *value)
{
    bytes_printf(&m->text, "%s%s = %s\n", m->n_added++ == 0 ? HEADING : "", name, value);
}

static void add_path(struct merge *m, const char *option, const char *file, const char *ending)
{
    char path[CONFIG_PATH_MAX * 2];
    const char *quote = strchr(m->folder, '#') != NULL ? "\"" : "";
    (void)snprintf(path, sizeof(path), "%s%.600s/%.100s%s%s", quote, m->folder, file, ending,
                   quote);
    add_option(m, option, path);
}

/* False for what belongs to the old machines. */
static bool fits(const struct merge *m, const struct own *own, const struct line *l)
{
    bool is_same_node = own->n_nodes == 0 && strcmp(own->node, m->was->node_name) == 0;
    if (is_named(l, "node.roles") && config_is_records_only(m->was)) {
        return true;
    }
    if (str_starts_with(l->name, "listen.") || is_named(l, "node.roles")) {
        return is_same_node;
    }
    if (is_named(l, "log.shards")) {
        return own->n_nodes == 0;
    }
    if (is_named(l, "media.replicas")) {
        return own->n_nodes == 0 || m->was->media_replicas <= own->n_nodes;
    }
    return !is_named(l, "node.web") || access(l->value, F_OK) == 0;
}

/* These are written anew, or must not come back. */
static bool is_replaced(const struct merge *m, const struct line *l)
{
    return is_named(l, "node.name") || is_named(l, "cluster.join") ||
           names_have(m->files, l->name) ||
           (str_starts_with(l->name, "tls.") && !is_named(l, "tls.plain"));
}

/* With the new number of partitions, if it is the line of such a topic. */
static void add_old_line(struct merge *m, const struct line *l)
{
    static const char word[] = "partitions=";
    char option[NAMES_TEXT_MAX + 1];
    char value[LINE_SIZE + sizeof("4294967295")];
    const char *count = strstr(l->value, word);
    option_of(l, option);
    if (m->partitions == 0 || count == NULL ||
        (strcmp(option, TOPIC " chat") != 0 && strcmp(option, TOPIC " lifecycle") != 0)) {
        add_line(m, l->raw, l->len);
        return;
    }
    (void)snprintf(value, sizeof(value), "%.*s%s%u%s", (int)(count - l->value), l->value, word,
                   m->partitions, count + strcspn(count, " \t"));
    add_option(m, TOPIC, value);
}

static void add_old_lines(struct merge *m, const struct own *own)
{
    char option[NAMES_TEXT_MAX + 1];
    struct line l;
    for (const char *at = m->old; next_line(&at, &l);) {
        bool has_own_tls = is_named(&l, "tls.plain") && names_have(&own->options, "tls.ca");
        if (l.name[0] == '\0' || names_have(&own->options, option_of(&l, option)) ||
            is_replaced(m, &l) || has_own_tls) {
            continue;
        }
        if (fits(m, own, &l)) {
            add_old_line(m, &l);
        } else {
            bytes_printf(&m->left_out, " %s", l.name);
        }
    }
}

/* The old certificates name the old addresses, and the backup has only one node's. */
static void add_tls(struct merge *m, const struct own *own)
{
    char file[CONFIG_NAME_MAX + 8];
    bool has_choice =
        names_have(&own->options, "tls.ca") || names_have(&own->options, "tls.cert") ||
        names_have(&own->options, "tls.key") || names_have(&own->options, "tls.plain");
    m->needs_certificates =
        config_has_tls(m->was) && !has_choice && (own->n_nodes == 0 || own->is_remote);
    if (m->needs_certificates) {
        (void)snprintf(file, sizeof(file), "tls/%s", own->node);
        add_path(m, "tls.ca", "tls/ca", ".pem");
        add_path(m, "tls.cert", file, ".pem");
        add_path(m, "tls.key", file, ".key");
    }
}

/* A node with an empty folder would take the default number of partitions. */
static void add_missing_topic(struct merge *m, const struct own *own, const char *topic)
{
    char text[LINE_SIZE];
    const struct config_topic *old = config_topic_named(m->was, topic);
    (void)snprintf(text, sizeof(text), TOPIC " %s", topic);
    if (m->partitions != 0 && (old == NULL || old->implicit) && !names_have(&own->options, text)) {
        (void)snprintf(text, sizeof(text), "%s partitions=%u", topic, m->partitions);
        add_option(m, TOPIC, text);
    }
}

static void add_all(struct merge *m, const struct own *own)
{
    if (!names_have(&own->options, "node.name")) {
        add_option(m, "node.name", own->node);
    }
    add_old_lines(m, own);
    add_missing_topic(m, own, "chat");
    add_missing_topic(m, own, "lifecycle");
    for (const struct named *n = NULL; (n = names_next(m->files, n)) != NULL;) {
        if (!names_have(&own->options, n->text) && !str_starts_with(n->text, "tls.")) {
            add_path(m, n->text, n->text, "");
        }
    }
    add_tls(m, own);
}

static int parse_text(struct merge *m, struct config *ret_config, struct error *err)
{
    bytes_put_u8(&m->text, 0);
    if (bytes_error(&m->text) != 0 || bytes_error(&m->left_out) != 0) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", m->name);
    }
    return config_parse(m->name, (const char *)m->text.data, ret_config, err);
}

/* --- The key of personal data --- */

static const char *key_of(const struct config *config)
{
    return config->accounts_key[0] != '\0' ? config->accounts_key : config->secret;
}

/* A new cluster.secret is fine, but the old one may also have been this key. */
static int keep_key(struct merge *m, struct config *config, struct error *err)
{
    const char *key = key_of(m->was);
    if (strcmp(key_of(config), key) == 0 || strcmp(config->accounts_old_key, key) == 0) {
        return 0;
    }
    if (config->accounts_key[0] != '\0') {
        return error_set(
            err, WEIR_ECONFIG,
            "%.100s: accounts.key is not that of the backup, so personal data would be "
            "unreadable; remove the line, or add the former key as accounts.old_key",
            m->name);
    }
    m->text.len--;
    add_option(m, "accounts.key", key);
    int rc = parse_text(m, config, err);
    if (rc == 0 && strcmp(key_of(config), key) != 0) {
        return error_set(
            err, WEIR_ECONFIG,
            "%.100s: personal data needs the backup's cluster.secret; remove that line", m->name);
    }
    return rc;
}

/* Data that was erased before a change of the key was not sealed again. */
static int keep_earlier_key(struct merge *m, struct config *config, struct error *err)
{
    const char *key = m->earlier != NULL ? key_of(m->earlier) : key_of(config);
    if (strcmp(key, key_of(config)) == 0 || config->accounts_old_key[0] != '\0') {
        return 0;
    }
    m->text.len--;
    add_option(m, "accounts.old_key", key);
    return parse_text(m, config, err);
}

int merge_config(struct merge *m, struct config *ret_config, struct error *err)
{
    struct own own = {0};
    int rc = read_own(m, &own, err);
    if (rc == 0) {
        add_all(m, &own);
    }
    names_close(&own.options);
    if (rc != 0) {
        return rc;
    }
    bytes_put_u8(&m->left_out, 0);
    rc = parse_text(m, ret_config, err);
    rc = rc == 0 ? keep_key(m, ret_config, err) : rc;
    return rc == 0 ? keep_earlier_key(m, ret_config, err) : rc;
}
