/* weir access list */
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "base/text/utf8.h"
#include "clients/cli/access/access.h"
#include "clients/cli/json.h"
#include "clients/cli/login.h"
#include "net/json/grow.h"
#include "proto/scram.h"

struct arguments {
    struct cli_cluster cluster;
    char *user; /* NULL: all */
};

struct listing {
    json_t *users;
    struct access_rule *rules;
    size_t n_rules, rules_cap;
};

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"[USER]", CLI_TEXT(user), .take = access_take_user},
    {CLI_INCLUDE(cluster, cli_login_options)},
    {0},
};

/* What is set for all users also concerns the one that was asked for. */
static bool concerns(const struct arguments *a, const char *user)
{
    return a->user == NULL || strcmp(user, a->user) == 0 || strcmp(user, ACCESS_EVERY) == 0;
}

static json_t *rate_json(uint64_t bytes_per_s)
{
    return bytes_per_s != 0 ? json_integer((json_int_t)bytes_per_s) : json_null();
}

static json_t *user_json(const Weir__AccessUser *m)
{
    json_t *mechanisms = json_array();
    for (size_t i = 0; i < m->n_keys; i++) {
        mechanisms = json_with_element(mechanisms,
                                       json_string(scram_name((enum scram_hash)m->keys[i]->hash)));
    }
    return json_pack("{s:s, s:o, s:o, s:o}", "user", m->name, "mechanisms", mechanisms,
                     "produce_bytes_per_s", rate_json(m->produced_bytes_per_s), "fetch_bytes_per_s",
                     rate_json(m->fetched_bytes_per_s));
}

static enum cli_exit take_page(const struct arguments *a, const Weir__AccessDescription *m,
                               struct listing *l)
{
    for (size_t i = 0; i < m->n_users; i++) {
        if (concerns(a, m->users[i]->name)) {
            if (json_array_append_new(l->users, user_json(m->users[i])) != 0) {
                return cli_fail(CLI_FAILED, "out of memory");
            }
        }
    }
    for (size_t i = 0; i < m->n_rules; i++) {
        struct error err = {0};
        struct access_rule *rules = grow(l->rules, l->n_rules, &l->rules_cap, sizeof(*rules));
        if (rules == NULL) {
            return cli_fail(CLI_FAILED, "out of memory");
        }
        l->rules = rules;
        if (access_rule_from_message(m->rules[i], &rules[l->n_rules], &err) != 0) {
            return cli_fail(CLI_FAILED, "a rule can't be read: %s", err.text);
        }
        l->n_rules += concerns(a, m->rules[i]->user);
    }
    return CLI_OK;
}

static int compare(const void *a, const void *b)
{
    return access_rule_compare(a, b);
}

static enum cli_exit collect(struct ask *ask, const struct arguments *a, struct listing *l)
{
    Weir__AccessDescribe question = WEIR__ACCESS_DESCRIBE__INIT;
    enum cli_exit rv = CLI_OK;
    do {
        const ProtobufCMessage *answer = NULL;
        rv = ask_first(ask, BROKER_ACCESS_DESCRIBE, &question.base, BROKER_ACCESS, NULL, &answer);
        if (rv == CLI_OK) {
            const Weir__AccessDescription *m = (const Weir__AccessDescription *)answer;
            question.first_slot = m->next_slot;
            rv = take_page(a, m, l);
        }
    } while (rv == CLI_OK && question.first_slot != 0);
    if (l->rules != NULL) {
        qsort(l->rules, l->n_rules, sizeof(*l->rules), compare);
    }
    return rv;
}

static bool names_user(const struct listing *l, const char *name)
{
    for (size_t i = 0; i < json_array_size(l->users); i++) {
        const json_t *user = json_object_get(json_array_get(l->users, i), "user");
        if (strcmp(json_string_value(user), name) == 0) {
            return true;
        }
    }
    for (size_t i = 0; i < l->n_rules; i++) {
        if (strcmp(l->rules[i].user, name) == 0) {
            return true;
        }
    }
    return false;
}

static enum cli_exit print_json(const struct listing *l)
{
    json_t *rules = json_array();
    for (size_t i = 0; i < l->n_rules; i++) {
        const struct access_rule *r = &l->rules[i];
        char name[ACCESS_NAME_SIZE]; /* a rule may name any bytes */
        const bool is_text = utf8_valid(r->name, strlen(r->name));
        utf8_printable(name, sizeof(name), r->name, strlen(r->name));
        rules = json_with_element(
            rules,
            json_pack("{s:s, s:s, s:s, s:s, s:s?, s:b, s:s}", "user", r->user, "permission",
                      r->deny ? "deny" : "allow", "operation", access_operation_name(r->operation),
                      "resource", access_resource_name(r->resource), "name",
                      is_text ? r->name : name, "prefix", r->prefixed, "host", r->host));
    }
    return cli_print_json(json_pack("{s:O, s:o}", "users", l->users, "rules", rules));
}

static void print_user(const json_t *user)
{
    json_int_t produce = json_integer_value(json_object_get(user, "produce_bytes_per_s"));
    json_int_t fetch = json_integer_value(json_object_get(user, "fetch_bytes_per_s"));
    bool has_password = json_array_size(json_object_get(user, "mechanisms")) > 0;
    printf("%-5s %s", has_password ? "user" : "quota",
           json_string_value(json_object_get(user, "user")));
    if (produce != 0) {
        printf(" --produce %lld", (long long)produce);
    }
    if (fetch != 0) {
        printf(" --fetch %lld", (long long)fetch);
    }
    putchar('\n');
}

/* In the words of the command that makes it. */
static void print_rule(const struct access_rule *r)
{
    printf("%-5s %s %s --%s", r->deny ? "deny" : "allow", r->user,
           access_operation_name(r->operation), access_resource_name(r->resource));
    if (r->resource != ACCESS_CLUSTER) {
        printf(" %s%s", r->name, r->prefixed ? "*" : "");
    }
    if (strcmp(r->host, ACCESS_EVERY) != 0) {
        printf(" --host %s", r->host);
    }
    putchar('\n');
}

static enum cli_exit print(const struct arguments *a, const struct listing *l)
{
    if (a->user != NULL && !names_user(l, a->user)) {
        return cli_fail(CLI_FAILED, "no user '%s'", a->user);
    }
    if (a->cluster.json) {
        return print_json(l);
    }
    for (size_t i = 0; i < json_array_size(l->users); i++) {
        print_user(json_array_get(l->users, i));
    }
    for (size_t i = 0; i < l->n_rules; i++) {
        print_rule(&l->rules[i]);
    }
    return CLI_OK;
}

static enum cli_exit run_list(struct ask *ask, void *args)
{
    struct listing l = {.users = json_array()};
    enum cli_exit rv = collect(ask, args, &l);
    rv = rv == CLI_OK ? print(args, &l) : rv;
    json_decref(l.users);
    free(l.rules);
    return rv;
}

const struct cli_command access_list_command = {
    .name = "list",
    .summary = "users, their rights and quotas",
    .doc = "The users of the log, or one of them, with quotas and rights.",
    CLI_OPTIONS(options),
    .hides_arguments = true,
    ASK_RUN(run_list),
};
