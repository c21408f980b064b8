/* weir topic create, configure, defaults and delete. The controller validates names and
 * settings. */
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/cli/confirm.h"
#include "clients/cli/login.h"
#include "clients/cli/topic/topic.h"

#define SETTINGS_MAX  64
#define ID_SIZE       16
#define QUESTION_SIZE 512

/* Numbers of proto/topics.proto. */
enum {
    ACTION_CREATE = 1,
    ACTION_CONFIGURE = 2,
    ACTION_ENLARGE = 4,
    ACTION_DELETE = 5,
    ACTION_DEFAULTS = 7
};
enum { OPERATION_SET = 0, OPERATION_RESET = 1 };
enum { OUTCOME_DONE = 0, OUTCOME_UNKNOWN = 3, OUTCOME_TIMED_OUT = 7, OUTCOME_BAD_PARTITIONS = 37 };

struct arguments {
    struct cli_cluster cluster;
    char *name;
    int32_t partitions; /* 0: not given */
    Weir__TopicSetting settings[SETTINGS_MAX], *setting_list[SETTINGS_MAX];
    size_t n_settings;
    bool only_check, is_confirmed;
};

/* --- Arguments --- */

static void take_setting(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    uint32_t operation = strcmp(p->row->name, "--set") == 0 ? OPERATION_SET : OPERATION_RESET;
    char *equals = strchr(text, '=');
    if (operation == OPERATION_SET && equals == NULL) {
        cli_refuse(p, "--set takes NAME=VALUE, such as retention.ms=86400000, not '%s'", text);
    }
    if (a->n_settings == SETTINGS_MAX) {
        cli_refuse(p, "at most %d settings", SETTINGS_MAX);
    }
    Weir__TopicSetting *setting = &a->settings[a->n_settings];
    weir__topic_setting__init(setting);
    setting->name = text;
    setting->operation = operation;
    if (operation == OPERATION_SET) {
        *equals = '\0';
        setting->value = equals + 1;
    }
    a->setting_list[a->n_settings++] = setting;
}

static void check_arguments(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    if (a->n_settings == 0 && a->partitions == 0) {
        cli_refuse(p, "nothing to change: give --set, --reset or --partitions");
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option create_options[] = {
    {"TOPIC", CLI_TEXT(name), .min = 1},
    {"--partitions", "N", "The number of partitions (default 1)",
     CLI_NUMBER(partitions, 1, INT32_MAX)},
    {"--set", "NAME=VALUE", "A setting; may be repeated", .take = take_setting},
    {"--check", NULL, "Validate the topic, but don't create it", CLI_FLAG(only_check)},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

static const struct cli_option configure_options[] = {
    {"TOPIC", CLI_TEXT(name), .min = 1},
    {"--partitions", "N", "Add partitions until there are N", CLI_NUMBER(partitions, 1, INT32_MAX)},
    {"--set", "NAME=VALUE", "Change a setting; may be repeated", .take = take_setting},
    {"--check", NULL, "Validate the changes, but don't make them", CLI_FLAG(only_check)},
    {"--reset", "NAME", "Give a setting its default; may be repeated", .take = take_setting},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

static const struct cli_option defaults_options[] = {
    {"--set", "NAME=VALUE", "Change a default; may be repeated", .take = take_setting},
    {"--reset", "NAME", "Return to the built-in value; may be repeated", .take = take_setting},
    {"--check", NULL, "Validate the changes, but don't make them", CLI_FLAG(only_check)},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

static const struct cli_option delete_options[] = {
    {"TOPIC", CLI_TEXT(name), .min = 1},
    {"--yes", NULL, "Delete without asking for confirmation", CLI_FLAG(is_confirmed)},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

/* --- Requests --- */

static Weir__TopicChange change_of(struct arguments *a, uint32_t action)
{
    Weir__TopicChange change = WEIR__TOPIC_CHANGE__INIT;
    change.action = action;
    change.name = a->name;
    change.partitions = a->partitions > 0 ? a->partitions : -1;
    if (action != ACTION_ENLARGE) {
        change.settings = a->setting_list;
        change.n_settings = a->n_settings;
    }
    return change;
}

/* The result, which may be a refusal, is borrowed until the next request. */
static enum cli_exit try_change(struct ask *ask, Weir__TopicChange *change, bool only_check,
                                const Weir__TopicResult **ret_result)
{
    Weir__BrokerTopicChange request = WEIR__BROKER_TOPIC_CHANGE__INIT;
    request.changes = &change;
    request.n_changes = 1;
    request.validate_only = only_check;
    /* The broker gives up first, because it knows the reason. */
    request.timeout_ms = ask->cluster->timeout_ms - ask->cluster->timeout_ms / 10;
    const ProtobufCMessage *answer = NULL;
    enum cli_exit rv = ask_first(ask, BROKER_TOPIC_CHANGE, &request.base, BROKER_TOPIC_CHANGED,
                                 "weir topic list", &answer);
    if (rv != CLI_OK) {
        return rv;
    }
    const Weir__BrokerTopicChanged *changed = (const Weir__BrokerTopicChanged *)answer;
    if (changed->n_results != 1) {
        return cli_fail(CLI_FAILED, "the broker's answer has %zu results", changed->n_results);
    }
    *ret_result = changed->results[0];
    return CLI_OK;
}

static enum cli_exit check_outcome(const Weir__TopicResult *result)
{
    if (result->outcome != OUTCOME_DONE) {
        return cli_fail(result->outcome == OUTCOME_TIMED_OUT ? CLI_UNAVAILABLE : CLI_FAILED, "%s",
                        result->text);
    }
    return CLI_OK;
}

static enum cli_exit send_change(struct ask *ask, Weir__TopicChange *change, bool only_check,
                                 const Weir__TopicResult **ret_result)
{
    enum cli_exit rv = try_change(ask, change, only_check, ret_result);
    return rv == CLI_OK ? check_outcome(*ret_result) : rv;
}

static enum cli_exit print_result(const struct arguments *a, const char *verb,
                                  const Weir__TopicResult *r)
{
    if (a->cluster.json) {
        return cli_print_json(
            json_pack("{s:s, s:o, s:I, s:I, s:o, s:b}", "topic", r->name, "id",
                      topic_id_json(r->id), "partitions", (json_int_t)r->partitions, "replicas",
                      (json_int_t)r->replicas, "settings",
                      topic_settings_json(r->settings, r->n_settings), "changed", !a->only_check));
    }
    printf("%s %s%s: partitions=%u replicas=%u", r->name, a->only_check ? "can be " : "is ", verb,
           r->partitions, r->replicas);
    topic_settings_print(r->settings, r->n_settings);
    printf("\n");
    return CLI_OK;
}

static enum cli_exit create(struct ask *ask, void *args)
{
    struct arguments *a = args;
    Weir__TopicChange change = change_of(a, ACTION_CREATE);
    const Weir__TopicResult *result = NULL;
    enum cli_exit rv = send_change(ask, &change, a->only_check, &result);
    return rv == CLI_OK ? print_result(a, "created", result) : rv;
}

/* Settings and partitions are two changes. Both are validated before the first one is made. */
static enum cli_exit change_both(struct ask *ask, struct arguments *a)
{
    Weir__TopicChange settings = change_of(a, ACTION_CONFIGURE);
    Weir__TopicChange partitions = change_of(a, ACTION_ENLARGE);
    const Weir__TopicResult *result = NULL;
    enum cli_exit rv = send_change(ask, &settings, true, &result);
    if (rv != CLI_OK) {
        return rv;
    }
    bool enlarges = a->partitions > 0 && (uint32_t)a->partitions != result->partitions;
    if (enlarges) {
        rv = send_change(ask, &partitions, a->only_check, &result);
    }
    if (rv == CLI_OK && a->n_settings > 0) {
        rv = send_change(ask, &settings, a->only_check, &result);
    }
    if (rv != CLI_OK) {
        return rv;
    }
    Weir__TopicResult both = *result;
    if (enlarges) {
        both.partitions = (uint32_t)a->partitions;
    }
    return print_result(a, "configured", &both);
}

/* Partitions alone need no right to change settings. change_both accepts the present number. */
static enum cli_exit configure(struct ask *ask, void *args)
{
    struct arguments *a = args;
    if (a->n_settings > 0) {
        return change_both(ask, a);
    }
    Weir__TopicChange partitions = change_of(a, ACTION_ENLARGE);
    const Weir__TopicResult *result = NULL;
    enum cli_exit rv = try_change(ask, &partitions, a->only_check, &result);
    if (rv != CLI_OK) {
        return rv;
    }
    if (result->outcome == OUTCOME_BAD_PARTITIONS) {
        return change_both(ask, a);
    }
    rv = check_outcome(result);
    return rv == CLI_OK ? print_result(a, "configured", result) : rv;
}

enum cli_exit topic_ask_defaults(struct ask *ask, json_t **ret_defaults)
{
    Weir__TopicChange change = WEIR__TOPIC_CHANGE__INIT;
    const Weir__TopicResult *result = NULL;
    change.action = ACTION_DEFAULTS;
    enum cli_exit rv = try_change(ask, &change, true, &result);
    if (rv == CLI_OK && result->outcome != OUTCOME_UNKNOWN) { /* 0.4 has no defaults */
        rv = check_outcome(result);
    }
    if (rv == CLI_OK) {
        *ret_defaults = topic_settings_json(result->settings, result->n_settings);
    }
    return rv;
}

static enum cli_exit change_defaults(struct ask *ask, void *args)
{
    struct arguments *a = args;
    Weir__TopicChange change = change_of(a, ACTION_DEFAULTS);
    const Weir__TopicResult *result = NULL;
    change.name = message_text("");
    enum cli_exit rv = try_change(ask, &change, a->only_check, &result);
    if (rv != CLI_OK) {
        return rv;
    }
    if (result->outcome == OUTCOME_UNKNOWN) {
        return cli_fail(CLI_FAILED, "the controller runs an older version: upgrade all nodes, and "
                                    "run `weir cluster finalize`");
    }
    rv = check_outcome(result);
    if (rv != CLI_OK) {
        return rv;
    }
    if (a->cluster.json) {
        return cli_print_json(json_pack("{s:o, s:b}", "defaults",
                                        topic_settings_json(result->settings, result->n_settings),
                                        "changed", a->n_settings > 0 && !a->only_check));
    }
    printf("the defaults %s:%s", a->only_check ? "can be" : "are",
           result->n_settings == 0 ? " built in" : "");
    topic_settings_print(result->settings, result->n_settings);
    printf("\n");
    return CLI_OK;
}

/* Deletes by id: while the question is open, somebody may create another topic of this name. */
static enum cli_exit erase(struct ask *ask, void *args)
{
    struct arguments *a = args;
    Weir__TopicChange change = change_of(a, ACTION_DELETE);
    const Weir__TopicResult *result = NULL;
    uint8_t id[ID_SIZE] = {0};
    enum cli_exit rv = send_change(ask, &change, true, &result);
    if (rv != CLI_OK) {
        return rv;
    }
    if (result->id.len == sizeof(id)) {
        memcpy(id, result->id.data, sizeof(id));
    }
    if (!a->is_confirmed) {
        char question[QUESTION_SIZE];
        (void)str_shorten(question, sizeof(question),
                          "This deletes the topic %s and all its records, for good.", a->name);
        ask_close(ask); /* brokers close connections that stay silent */
        rv = cli_confirm(stderr, question);
        enum cli_exit opened = ask_open(ask, &a->cluster);
        rv = rv == CLI_OK ? opened : rv;
    }
    if (rv != CLI_OK) {
        return rv;
    }
    weir__topic_change__init(&change);
    change.action = ACTION_DELETE;
    change.id = (ProtobufCBinaryData){sizeof(id), id};
    rv = send_change(ask, &change, false, &result);
    return rv == CLI_OK ? print_result(a, "deleted", result) : rv;
}

/* --- The commands --- */

#define SETTINGS_HELP                                                                              \
    "Settings have Kafka's names and units, such as retention.ms=86400000, retention.bytes=-1 "    \
    "and cleanup.policy=compact. `weir topic describe` lists all of them."

const struct cli_command topic_create_command = {
    .name = "create",
    .summary = "create a topic",
    .doc = "Creates TOPIC, with as many replicas as log.replicas.",
    .notes = SETTINGS_HELP,
    CLI_OPTIONS(create_options),
    ASK_RUN(create),
};

const struct cli_command topic_configure_command = {
    .name = "configure",
    .summary = "change a topic's settings, or add partitions",
    .doc = "Changes the settings of TOPIC, or adds partitions.",
    .notes = "Partitions can't be removed. With more of them, a key's new records may go to "
             "another partition than its old ones. " SETTINGS_HELP,
    CLI_OPTIONS(configure_options),
    ASK_RUN(configure),
};

const struct cli_command topic_defaults_command = {
    .name = "defaults",
    .summary = "show or change the defaults for all topics",
    .doc = "Shows or changes the defaults for all created topics, except Weir's own.",
    .notes = "A change also applies to existing topics, so a shorter retention deletes records. "
             "Settings have the names of Kafka's topics or brokers, such as retention.ms or "
             "log.retention.hours.",
    CLI_OPTIONS(defaults_options),
    ASK_RUN(change_defaults),
};

const struct cli_command topic_delete_command = {
    .name = "delete",
    .summary = "delete a topic and its records",
    .doc = "Deletes TOPIC and its records on all nodes. This can't be undone.",
    CLI_OPTIONS(delete_options),
    ASK_RUN(erase),
};
