/* weir views dump: the sizes of a node's tables, or the entries of some. */
#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>

#include "clients/cli/config_file.h"
#include "clients/cli/json.h"
#include "net/json/grow.h"
#include "nodes/commands/views/views.h"
#include "views/schema/catalog.h"
#include "views/schema/print.h"
#include "views/schema/walk.h"

#define LINE_BYTES_MAX (16 * (size_t)VIEW_VALUE_MAX)

struct table_size {
    int64_t entries, bytes;
};

struct dump {
    const char *config, *data_dir;
    bool json, prints_entries;
    bool has_chosen[VIEW_TOPICS], is_chosen[VIEW_TOPICS][SCHEMA_TABLES_MAX];
    struct schema_walk walk;
    uint32_t n_partitions; /* of the walk's topic */
    struct table_size sizes[SCHEMA_TABLES_MAX];
    struct table_size unknown[UINT8_MAX + 1]; /* by the key's first byte */
    bool has_unknown;
    json_t *topics, *tables;
};

static int walk_topic(const struct dump *d, struct error *err)
{
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < d->n_partitions; i++) {
        rc = schema_walk(&d->walk, i, err);
    }
    return rc;
}

/* --- Entries --- */

static int print_entry(void *data, const struct walked_entry *e, struct error *err)
{
    const struct dump *d = data;
    struct bytes line;
    bytes_init(&line, LINE_BYTES_MAX);
    bytes_printf(&line,
                 d->json ? "{\"table\":\"%s\",\"topic\":\"%s\",\"partition\":%u,\"key\":"
                         : "%s %s-%u ",
                 d->walk.table->name, view_topic_names[d->walk.topic], e->partition);
    stored_print_key(&line, e->kv.parts);
    bytes_printf(&line, d->json ? ",\"value\":" : " ");
    stored_print_value(&line, &e->kv);
    bytes_printf(&line, d->json ? "}\n" : "\n");
    int rc = bytes_error(&line);
    if (rc == 0) {
        (void)fwrite(line.data, 1, line.len, stdout);
    }
    bytes_close(&line);
    if (rc != 0) {
        return error_set(err, rc, "no memory for an entry of %s", d->walk.table->name);
    }
    return ferror(stdout) != 0; /* cli_finish reports it */
}

static int print_entries(struct dump *d, struct error *err)
{
    int rc = 0;
    d->walk.visit = print_entry;
    for (size_t i = 0; rc == 0 && i < SCHEMA_TABLES_MAX; i++) {
        if (d->is_chosen[d->walk.topic][i]) {
            d->walk.table = schema_table(d->walk.topic, i);
            rc = walk_topic(d, err);
        }
    }
    return rc;
}

/* --- Sizes --- */

static int count_entry(void *data, const struct walked_entry *e, struct error *err)
{
    struct dump *d = data;
    struct table_size *size = &d->unknown[e->first_byte];
    (void)err;
    if (e->kv.parts != NULL) {
        size = &d->sizes[schema_index(d->walk.topic, e->kv.parts->table)];
    }
    size->entries++;
    size->bytes += (int64_t)e->bytes;
    return 0;
}

/* Resets the size for the next topic. */
static void report_size(struct dump *d, const char *name, struct table_size *size)
{
    const char *topic = view_topic_names[d->walk.topic];
    if (d->json) {
        d->tables = json_with_element(
            d->tables, json_pack("{s:s, s:s, s:I, s:I}", "topic", topic, "table", name, "entries",
                                 (json_int_t)size->entries, "bytes", (json_int_t)size->bytes));
    } else {
        printf("%-10s %-32s %12" PRId64 " %14" PRId64 "\n", topic, name, size->entries,
               size->bytes);
    }
    *size = (struct table_size){0};
}

static int report_sizes(struct dump *d, struct error *err)
{
    d->walk.visit = count_entry;
    int rc = walk_topic(d, err);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; schema_table(d->walk.topic, i) != NULL; i++) {
        report_size(d, schema_table(d->walk.topic, i)->name, &d->sizes[i]);
    }
    for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
        if (d->unknown[byte].entries > 0) {
            char name[sizeof("unknown_0xff")];
            (void)snprintf(name, sizeof(name), "unknown_0x%02x", byte);
            report_size(d, name, &d->unknown[byte]);
            d->has_unknown = true;
        }
    }
    return 0;
}

/* --- The command --- */

static int count_partitions(struct dump *d, struct error *err)
{
    const char *topic = view_topic_names[d->walk.topic];
    uint32_t n_stored = 0;
    int rc = stored_partitions(d->walk.store, d->walk.topic, &d->n_partitions, err);
    if (rc != 0) {
        return rc;
    }
    for (uint32_t i = 0; i < d->n_partitions; i++) {
        int64_t offset = 0;
        n_stored += stored_offset(d->walk.store, d->walk.topic, i, &offset, NULL) == 0;
    }
    if (n_stored < d->n_partitions) {
        (void)cli_fail(CLI_OK, "this node has %u of %u partitions of %s; see `weir cluster homes`",
                       n_stored, d->n_partitions, topic);
    }
    d->topics =
        json_with_element(d->topics, json_pack("{s:s, s:i, s:i}", "topic", topic, "partitions",
                                               (int)d->n_partitions, "stored", (int)n_stored));
    return 0;
}

static int dump_topic(struct dump *d, enum view_topic topic, struct error *err)
{
    if (d->prints_entries && !d->has_chosen[topic]) {
        return 0;
    }
    d->walk.topic = topic;
    int rc = count_partitions(d, err);
    if (rc != 0) {
        return rc;
    }
    return d->prints_entries ? print_entries(d, err) : report_sizes(d, err);
}

static enum cli_exit dump_topics(struct dump *d)
{
    struct error err = {0};
    if (!d->json && !d->prints_entries) {
        printf("%-10s %-32s %12s %14s\n", "topic", "table", "entries", "bytes");
    }
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        if (dump_topic(d, topic, &err) < 0) {
            return cli_fail(CLI_FAILED, "%s", err.text);
        }
    }
    if (d->json && !d->prints_entries &&
        cli_print_json(json_pack("{s:O, s:O}", "topics", d->topics, "tables", d->tables)) !=
            CLI_OK) {
        return CLI_FAILED;
    }
    if (d->has_unknown) {
        return cli_fail(CLI_DIFFERENT,
                        "some keys belong to no table; a newer version may have written them");
    }
    return CLI_OK;
}

static int run_command(const struct cli_call *call)
{
    struct dump *d = call->args;
    enum cli_exit status = dump_open(d->config, d->data_dir, &d->walk.store);
    if (status != CLI_OK) {
        return (int)status;
    }
    d->walk.data = d;
    d->topics = json_array();
    d->tables = json_array();
    status = dump_topics(d);
    json_decref(d->topics);
    json_decref(d->tables);
    view_store_close(d->walk.store);
    return (int)status;
}

static void take_table(struct cli_parser *p, char *pattern)
{
    struct dump *d = p->args;
    const char *similar = NULL;
    bool found = false;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (size_t i = 0; schema_table(topic, i) != NULL; i++) {
            const char *name = schema_table(topic, i)->name;
            if (fnmatch(pattern, name, 0) == 0) {
                d->is_chosen[topic][i] = d->has_chosen[topic] = found = true;
            } else if (similar == NULL && strcasestr(name, pattern) != NULL) {
                similar = name;
            }
        }
    }
    if (!found) {
        cli_refuse(p, "no table '%s'; `weir views dump` lists them, such as %s", pattern,
                   similar != NULL ? similar : "chat_points");
    }
    d->prints_entries = true;
}

#define CLI_ARGS struct dump
static const struct cli_option options[] = {
    {"[TABLE]", .take = take_table, .repeats = true},
    {CLI_INCLUDE(config, cli_config_options)},
    {"--data", "DIR", "Instead of --config: a node's data folder", CLI_PATH(data_dir)},
    {"--json", NULL, "Print JSON; for entries, one object per line", CLI_FLAG(json)},
    {0},
};

static const struct cli_command dump_command = {
    .name = "dump",
    .summary = "the sizes of this node's tables, or their entries",
    .doc = "List the tables of the node on this machine with their sizes, or print the entries of "
           "each TABLE. A pattern such as 'chat_*' selects several. The node may be running or "
           "stopped. Secrets are hidden.",
    .exits = "Exit status: 0 done, 1 failed, 2 wrong usage, 3 the list has keys of no table.",
    CLI_OPTIONS(options),
    .run = run_command,
};

const struct cli_command *const cli_views_commands[] = {&dump_command, &cli_views_schema_command,
                                                        NULL};
