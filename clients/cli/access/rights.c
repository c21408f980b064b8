/* weir access allow, deny and revoke */
#include <string.h>
#include <strings.h>

#include "clients/cli/access/access.h"
#include "clients/cli/login.h"

#define TARGETS_MAX 32
#define RULES_MAX   (TARGETS_MAX * ACCESS_IDEMPOTENT_WRITE)

#define OPERATIONS_HELP                                                                            \
    "OPERATIONS are separated by commas: read, write, create, delete, alter, describe, "           \
    "describe-configs, alter-configs, or all. A NAME that ends with * is a prefix. The USER '*' "  \
    "means all users."

struct target {
    enum access_resource resource;
    char name[ACCESS_NAME_SIZE];
    bool prefixed;
};

struct arguments {
    struct cli_cluster cluster;
    char *user, *host;
    uint32_t operations; /* bits */
    struct target targets[TARGETS_MAX];
    unsigned n_targets;
};

static void take_target(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    enum access_resource resource = *(const enum access_resource *)p->row->data;
    const char *name = resource == ACCESS_CLUSTER ? ACCESS_CLUSTER_NAME : text;
    size_t len = strlen(name);
    if (a->n_targets == TARGETS_MAX || len == 0 || len >= ACCESS_NAME_SIZE) {
        cli_refuse(p, "expected at most %d names of 1 to %d bytes", TARGETS_MAX,
                   ACCESS_NAME_SIZE - 1);
    }
    struct target *t = &a->targets[a->n_targets++];
    t->resource = resource;
    t->prefixed = len > 1 && name[len - 1] == '*';
    memcpy(t->name, name, t->prefixed ? len - 1 : len);
    if (resource == ACCESS_TOPIC && len > 1 && strpbrk(t->name, "*, ") != NULL) {
        cli_refuse(p, "--topic '%s': expected one name, or a prefix with * at its end", name);
    }
}

static void take_operations(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    for (const char *at = text; *at != '\0'; at += strspn(at, ", ")) {
        size_t len = strcspn(at, ", ");
        uint32_t bit = 0;
        for (enum access_operation op = ACCESS_ALL; op <= ACCESS_IDEMPOTENT_WRITE; op++) {
            const char *name = access_operation_name(op);
            bit = strlen(name) == len && strncasecmp(name, at, len) == 0 ? 1u << op : bit;
        }
        if (bit == 0) {
            cli_refuse(p, "no operation '%.*s'; expected read, write, ... or all", (int)len, at);
        }
        a->operations |= bit;
        at += len;
    }
}

/* Those of the given operations that mean something for it. */
static uint32_t operations_on(const struct arguments *a, const struct target *t)
{
    uint32_t bits = 0;
    for (enum access_operation op = ACCESS_ALL; op <= ACCESS_IDEMPOTENT_WRITE; op++) {
        bits |= access_resource_has(t->resource, op) ? 1u << op : 0;
    }
    return bits & a->operations;
}

static void check_arguments(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    uint32_t used = 0;
    if (a->operations == 0) {
        cli_refuse(p, "OPERATIONS are missing");
    }
    if (a->n_targets == 0) {
        cli_refuse(p, "--topic, --group, --producer or --cluster is missing");
    }
    for (const struct target *t = a->targets; t < a->targets + a->n_targets; t++) {
        if (operations_on(a, t) == 0) {
            cli_refuse(p, "--%s has none of these operations", access_resource_name(t->resource));
        }
        used |= operations_on(a, t);
    }
    if (used != a->operations) {
        cli_refuse(p, "the operation %s does not apply to any of these",
                   access_operation_name((unsigned)ffs((int)(a->operations & ~used)) - 1));
    }
}

#define ON(resource) .take = take_target, .data = (&(const enum access_resource){resource})

#define CLI_ARGS struct arguments
static const struct cli_option rule_options[] = {
    {"USER", CLI_TEXT(user), .take = access_take_user},
    {"--topic", "NAME", "On this topic; may be repeated", ON(ACCESS_TOPIC)},
    {"--group", "NAME", "On this consumer group", ON(ACCESS_GROUP)},
    {"--producer", "NAME", "On this name of a producer", ON(ACCESS_PRODUCER)},
    {"--transactional-id", "NAME", "Like --producer, under Kafka's name", ON(ACCESS_PRODUCER)},
    {"--cluster", NULL, "On the cluster. With alter, the user can change all users and rights",
     ON(ACCESS_CLUSTER)},
    {"--host", "ADDRESS", "Only for connections from this numeric address", CLI_TEXT(host)},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

static const struct cli_option add_options[] = {
    {.table = rule_options},
    {"OPERATIONS", .take = take_operations, .repeats = true},
    {.check = check_arguments},
    {0},
};

static const struct cli_option revoke_options[] = {
    {.table = rule_options},
    {"[OPERATIONS]", .take = take_operations, .repeats = true},
    {0},
};

/* --- allow, deny --- */

/* Only denials apply to clients without a log-in. */
static bool needs_user(const char *name, bool deny)
{
    return strcmp(name, ACCESS_EVERY) != 0 && !(deny && strcmp(name, ACCESS_NO_LOGIN) == 0);
}

static enum cli_exit add_rules(struct ask *ask, struct arguments *a, bool deny)
{
    Weir__AccessRule rules[RULES_MAX], *list[RULES_MAX];
    Weir__AccessUserChange user = WEIR__ACCESS_USER_CHANGE__INIT, *users[] = {&user};
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    for (struct target *t = a->targets; t < a->targets + a->n_targets; t++) {
        for (enum access_operation op = ACCESS_ALL; op <= ACCESS_IDEMPOTENT_WRITE; op++) {
            if ((operations_on(a, t) & 1u << op) == 0) {
                continue;
            }
            Weir__AccessRule *rule = &rules[m.n_additions];
            weir__access_rule__init(rule);
            rule->user = a->user;
            rule->host = a->host != NULL ? a->host : message_text(ACCESS_EVERY);
            rule->resource = t->resource;
            rule->name = t->name;
            rule->prefixed = t->prefixed;
            rule->operation = op;
            rule->deny = deny;
            list[m.n_additions++] = rule;
        }
    }
    user.name = a->user;
    user.expect = WEIR__ACCESS_USER_CHANGE__EXPECT__EXISTING;
    m.users = users;
    m.n_users = needs_user(a->user, deny);
    m.additions = list;
    enum cli_exit rv = access_send_change(ask, &m, NULL);
    const char *done = deny ? "denied" : "allowed";
    return rv == CLI_OK ? access_print_done(&a->cluster, a->user, done) : rv;
}

static enum cli_exit run_allow(struct ask *ask, void *args)
{
    return add_rules(ask, args, false);
}

const struct cli_command access_allow_command = {
    .name = "allow",
    .summary = "give a user rights on topics or groups",
    .doc = "Give a user of the log rights. A consumer needs read on its topics and its group. "
           "Weir's own topics need their exact names.",
    .notes = OPERATIONS_HELP,
    CLI_OPTIONS(add_options),
    ASK_RUN(run_allow),
};

static enum cli_exit run_deny(struct ask *ask, void *args)
{
    return add_rules(ask, args, true);
}

const struct cli_command access_deny_command = {
    .name = "deny",
    .summary = "make an exception to a user's rights",
    .doc = "Forbid a user of the log something, whatever else is allowed. The user " ACCESS_NO_LOGIN
           " means the clients without a log-in.",
    .notes = OPERATIONS_HELP,
    CLI_OPTIONS(add_options),
    ASK_RUN(run_deny),
};

/* --- revoke --- */

/* `t` NULL: all. */
static void fill_filter(Weir__AccessFilter *f, const struct arguments *a, struct target *t,
                        uint32_t operation)
{
    weir__access_filter__init(f);
    f->user = a->user;
    f->host = a->host != NULL ? a->host : f->host;
    f->resource = f->pattern = f->permission = ACCESS_ANY;
    f->operation = operation;
    if (t != NULL) {
        f->resource = t->resource;
        f->name = t->name;
        f->pattern = t->prefixed ? ACCESS_PREFIXED : ACCESS_LITERAL;
    }
}

static enum cli_exit send_filters(struct ask *ask, struct arguments *a, size_t *ret_n_removed)
{
    Weir__AccessFilter filters[RULES_MAX], *list[RULES_MAX];
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    bool takes_all = a->operations == 0 || (a->operations & 1u << ACCESS_ALL) != 0;
    uint32_t operations = takes_all ? 1u << ACCESS_ANY : a->operations;
    for (unsigned i = 0; i == 0 || i < a->n_targets; i++) {
        for (uint32_t op = ACCESS_ANY; op <= ACCESS_IDEMPOTENT_WRITE; op++) {
            if ((operations & 1u << op) != 0) {
                Weir__AccessFilter *filter = &filters[m.n_removals];
                fill_filter(filter, a, a->n_targets > 0 ? &a->targets[i] : NULL, op);
                list[m.n_removals++] = filter;
            }
        }
    }
    m.removals = list;
    return access_send_change(ask, &m, ret_n_removed);
}

static enum cli_exit run_revoke(struct ask *ask, void *args)
{
    struct arguments *a = args;
    char done[48];
    size_t n = 0;
    enum cli_exit rv = send_filters(ask, a, &n);
    if (rv == CLI_OK && n == 0) {
        rv = cli_fail(CLI_FAILED, "%s has no such rule; see `weir access list`", a->user);
    }
    (void)snprintf(done, sizeof(done), "%zu %s removed", n, n == 1 ? "rule" : "rules");
    return rv == CLI_OK ? access_print_done(&a->cluster, a->user, done) : rv;
}

const struct cli_command access_revoke_command = {
    .name = "revoke",
    .summary = "undo allow or deny",
    .doc = "Remove the rules of a user that allow or deny has made with the same words. Omitted "
           "words select all rules.",
    .notes = OPERATIONS_HELP,
    CLI_OPTIONS(revoke_options),
    ASK_RUN(run_revoke),
};
