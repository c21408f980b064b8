/* weir views schema: the rows of all tables. tools/docs makes the data model's page from them. */
#include "clients/cli/json.h"
#include "net/json/grow.h"
#include "nodes/commands/views/views.h"
#include "proto/messages.h"
#include "views/schema/catalog.h"

static json_t *rule_json(const struct erasure_rule *rule)
{
    const char *but = rule->except != NULL ? ", except " : "";
    const char *rest = rule->except != NULL ? rule->except : "";
    switch (rule->action) {
    case ERASURE_BY_ENGINE:
        return json_sprintf("erased%s%s", but, rest);
    case ERASURE_BY_RECORD:
        return json_sprintf("erased by %s%s%s", rule->text, but, rest);
    case ERASURE_BY_AGE:
    case ERASURE_BY_TIME:
        return json_sprintf("expires %s", rule->text);
    case ERASURE_NEVER:
        return json_sprintf("kept: %s", rule->text);
    default:
        return json_null();
    }
}

static json_t *table_json(enum view_topic topic, const struct view_table *table)
{
    static const char *const types[] = {[VALUE_NUMBER] = "number", [VALUE_CUSTOM] = "bytes"};
    const struct table_value *value = &table->value;
    json_t *key = json_array();
    for (const struct key_part *part = table->key; part->type != KEY_END; part++) {
        if (part->type != KEY_FIXED) {
            key = json_with_element(key, json_string(part->name));
        }
    }
    const char *type =
        value->type == VALUE_MESSAGE ? value->message->short_name : types[value->type];
    return json_pack("{s:s, s:s, s:s, s:o, s:s?, s:s?, s:b, s:o, s:o, s:s?}", "topic",
                     view_topic_names[topic], "table", table->name, "about", table->about, "key",
                     key, "value", type, "layout", value->layout, "secret", table->is_secret,
                     "with_user", rule_json(&table->with_user), "with_channel",
                     rule_json(&table->with_channel), "exported_as", table->exported_as);
}

static int run_command(const struct cli_call *call)
{
    json_t *tables = json_array();
    (void)call;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (size_t i = 0; schema_table(topic, i) != NULL; i++) {
            tables = json_with_element(tables, table_json(topic, schema_table(topic, i)));
        }
    }
    return (int)cli_print_json(json_pack("{s:o}", "tables", tables));
}

const struct cli_command cli_views_schema_command = {
    .name = "schema",
    .summary = "the keys and values of all tables, as JSON",
    .doc = "Print each table's key, the layout of its values and its rules of erasure, as JSON.",
    .exits = "Exit status: 0 done, 1 failed, 2 wrong usage.",
    .run = run_command,
};
