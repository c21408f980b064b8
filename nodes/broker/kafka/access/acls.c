/* DescribeAcls, CreateAcls and DeleteAcls. An ACL is a rule of proto/access_rule.h. */
#include <stdlib.h>
#include <string.h>

#include "nodes/broker/access/change.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/access/submit.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define USER_PREFIX "User:"
#define NO_RESOURCE 0 /* in a filter: it selects nothing */
#define BAD_FILTER  "the filter has an unknown type, operation or permission"

/* NULL: it is no user. */
static const char *user_of(const char *principal)
{
    size_t n = strlen(USER_PREFIX);
    return strncmp(principal, USER_PREFIX, n) == 0 ? principal + n : NULL;
}

static const char *principal_of(struct kafka_request *r, const char *user)
{
    return kafka_arena_printf(&r->arena, USER_PREFIX "%s", user);
}

static int8_t pattern_of(bool prefixed)
{
    return prefixed ? ACCESS_PREFIXED : ACCESS_LITERAL;
}

static int8_t permission_of(bool deny)
{
    return deny ? ACCESS_DENY : ACCESS_ALLOW;
}

/* --- Filters --- */

/* In Kafka's filters null selects all, and an empty text nothing. Ours use the empty text for all.
 * False: it selects nothing. */
static bool take_text(const char *text, char **ret_text)
{
    if (text != NULL) {
        *ret_text = message_text(text);
    }
    return text == NULL || text[0] != '\0';
}

/* False: it is invalid. */
static bool take_filter(const struct kafka_delete_acls_request_filter *from, Weir__AccessFilter *to)
{
    weir__access_filter__init(to);
    if (from->resource_type_filter < ACCESS_ANY || from->pattern_type_filter < ACCESS_ANY ||
        from->operation < ACCESS_ANY || from->permission_type < ACCESS_ANY) {
        return false;
    }
    const char *user = from->principal_filter != NULL ? user_of(from->principal_filter) : NULL;
    bool can_select = (user != NULL || from->principal_filter == NULL) &&
                      take_text(user, &to->user) && take_text(from->host_filter, &to->host) &&
                      take_text(from->resource_name_filter, &to->name);
    to->resource = can_select ? (uint8_t)from->resource_type_filter : NO_RESOURCE;
    to->pattern = (uint8_t)from->pattern_type_filter;
    to->operation = (uint8_t)from->operation;
    to->permission = (uint8_t)from->permission_type;
    return true;
}

/* --- DescribeAcls --- */

struct selected {
    const struct access_rule *rule;
};

static int compare_resources(const struct access_rule *a, const struct access_rule *b)
{
    if (a->resource != b->resource) {
        return (int)a->resource - (int)b->resource;
    }
    return a->prefixed != b->prefixed ? a->prefixed - b->prefixed : strcmp(a->name, b->name);
}

static int compare_selected(const void *a, const void *b)
{
    const struct selected *x = a, *y = b;
    int order = compare_resources(x->rule, y->rule);
    return order != 0 ? order : access_rule_compare(x->rule, y->rule);
}

/* The rules are sorted by their resource. */
static void put_resources(struct kafka_request *r, const struct selected *list, size_t n)
{
    struct kafka_describe_acls_response *response = r->response;
    struct kafka_describe_acls_response_resource *resource = NULL;
    struct kafka_describe_acls_response_acl *acls = kafka_arena_alloc(&r->arena, n, sizeof(*acls));
    if (acls == NULL || !KAFKA_ALLOC(&r->arena, response, resources, n)) {
        return;
    }
    response->n_resources = 0;
    for (size_t i = 0; i < n; i++) {
        const struct access_rule *rule = list[i].rule;
        if (resource == NULL || compare_resources(list[i - 1].rule, rule) != 0) {
            resource = &response->resources[response->n_resources++];
            resource->resource_type = (int8_t)rule->resource;
            resource->resource_name = kafka_keep_text(r, rule->name);
            resource->pattern_type = pattern_of(rule->prefixed);
            resource->acls = &acls[i];
        }
        acls[i].principal = principal_of(r, rule->user);
        acls[i].host = kafka_keep_text(r, rule->host);
        acls[i].operation = (int8_t)rule->operation;
        acls[i].permission_type = permission_of(rule->deny);
        resource->n_acls++;
    }
}

static void put_selected(struct kafka_request *r, const struct access_table *t,
                         const Weir__AccessFilter *filter)
{
    struct selected *list = kafka_arena_alloc(&r->arena, t->n_rules, sizeof(*list));
    size_t n = 0;
    if (list == NULL) {
        return;
    }
    for (uint32_t i = 0; i < t->n_rules; i++) {
        if (access_filter_selects(filter, &t->rules[t->sorted[i]])) {
            list[n++].rule = &t->rules[t->sorted[i]];
        }
    }
    qsort(list, n, sizeof(*list), compare_selected);
    put_resources(r, list, n);
}

void kafka_handle_describe_acls(struct kafka_request *r)
{
    const struct kafka_describe_acls_request *body = r->body;
    struct kafka_describe_acls_response *response = r->response;
    const struct access_table *t = r->broker->cluster_view.cluster.access;
    const struct kafka_delete_acls_request_filter given = {
        .resource_type_filter = body->resource_type_filter,
        .resource_name_filter = body->resource_name_filter,
        .pattern_type_filter = body->pattern_type_filter,
        .principal_filter = body->principal_filter,
        .host_filter = body->host_filter,
        .operation = body->operation,
        .permission_type = body->permission_type,
    };
    Weir__AccessFilter filter;
    struct kafka_access_outcome outcome = kafka_access_admit(r, ACCESS_DESCRIBE, 0, 0);
    if (!take_filter(&given, &filter) && outcome.code == KAFKA_NONE) {
        outcome = (struct kafka_access_outcome){KAFKA_INVALID_REQUEST, BAD_FILTER};
    }
    if (outcome.code == KAFKA_NONE && t != NULL) {
        put_selected(r, t, &filter);
    }
    response->error_code = outcome.code;
    response->error_message = outcome.text;
    kafka_reply(r);
}

/* --- CreateAcls --- */

static int take_creation(enum topic_names names,
                         const struct kafka_create_acls_request_creation *from,
                         Weir__AccessRule *to, struct error *err)
{
    struct access_rule rule;
    const char *user = user_of(from->principal);
    weir__access_rule__init(to);
    to->prefixed = from->resource_pattern_type == ACCESS_PREFIXED;
    to->deny = from->permission_type == ACCESS_DENY;
    if (user == NULL) {
        return error_set(err, WEIR_EINVAL, "a principal has the form " USER_PREFIX "NAME");
    }
    if (from->resource_pattern_type != pattern_of(to->prefixed) ||
        from->permission_type != permission_of(to->deny)) {
        return error_set(err, WEIR_EINVAL, "an ACL is literal or prefixed, and allows or denies");
    }
    to->user = message_text(user);
    to->host = message_text(from->host);
    to->resource = (uint8_t)from->resource_type;
    to->name = message_text(from->resource_name);
    to->operation = (uint8_t)from->operation;
    int rv = access_rule_from_message(to, &rule, err);
    return rv == 0 ? access_rule_check_own(names, &rule, err) : rv;
}

static void finish_creations(struct kafka_request *r, struct kafka_access_part *part)
{
    struct kafka_create_acls_response *response = r->response;
    for (size_t i = part->from; i < part->to; i++) {
        if (response->results[i].error_code == KAFKA_NONE) {
            response->results[i].error_code = part->outcome.code;
            response->results[i].error_message = part->outcome.text;
        }
    }
}

static void build_creations(struct kafka_request *r, struct kafka_access_part *part)
{
    const struct kafka_create_acls_request *body = r->body;
    struct kafka_create_acls_response *response = r->response;
    Weir__AccessChange *m = &part->change;
    size_t n = part->to - part->from;
    Weir__AccessRule *rules = kafka_arena_alloc(&r->arena, n, sizeof(*rules));
    m->additions = (Weir__AccessRule **)kafka_arena_alloc(&r->arena, n, sizeof(void *));
    for (size_t i = part->from; i < part->to && !r->arena.failed; i++) {
        struct error err = {0};
        if (take_creation(r->broker->topics.names, &body->creations[i], &rules[i - part->from],
                          &err) == 0) {
            m->additions[m->n_additions++] = &rules[i - part->from];
        } else {
            response->results[i].error_code = KAFKA_INVALID_REQUEST;
            response->results[i].error_message = kafka_arena_strdup(&r->arena, err.text);
        }
    }
}

void kafka_handle_create_acls(struct kafka_request *r)
{
    const struct kafka_create_acls_request *body = r->body;
    struct kafka_create_acls_response *response = r->response;
    const struct kafka_access_plan plan = {
        .n_items = body->n_creations,
        .part_size = KAFKA_ACCESS_PART_SIZE,
        .refusal = kafka_access_admit(r, ACCESS_ALTER, body->n_creations, ACCESS_RULES_MAX),
        .build = build_creations,
        .finish = finish_creations,
    };
    (void)KAFKA_ALLOC(&r->arena, response, results, plan.n_items);
    kafka_access_submit(r, plan);
}

/* --- DeleteAcls --- */

static void put_removed(struct kafka_request *r, const Weir__AccessRemoved *removed,
                        struct kafka_delete_acls_response_result *result)
{
    (void)KAFKA_ALLOC(&r->arena, result, matching_acls, removed->n_rules);
    for (size_t i = 0; i < result->n_matching_acls; i++) {
        const Weir__AccessRule *rule = removed->rules[i];
        struct kafka_delete_acls_response_matching_acl *acl = &result->matching_acls[i];
        acl->resource_type = (int8_t)rule->resource;
        acl->resource_name = kafka_keep_text(r, rule->name);
        acl->pattern_type = pattern_of(rule->prefixed);
        acl->principal = principal_of(r, rule->user);
        acl->host = kafka_keep_text(r, rule->host);
        acl->operation = (int8_t)rule->operation;
        acl->permission_type = permission_of(rule->deny);
    }
}

static void finish_deletions(struct kafka_request *r, struct kafka_access_part *part)
{
    struct kafka_delete_acls_response *response = r->response;
    size_t n_submitted = 0;
    for (size_t i = part->from; i < part->to; i++) {
        struct kafka_delete_acls_response_result *result = &response->filter_results[i];
        if (result->error_code != KAFKA_NONE) {
            continue;
        }
        result->error_code = part->outcome.code;
        result->error_message = part->outcome.text;
        if (part->reply != NULL && n_submitted < part->reply->n_removed) {
            put_removed(r, part->reply->removed[n_submitted++], result);
        }
    }
}

static void build_deletions(struct kafka_request *r, struct kafka_access_part *part)
{
    const struct kafka_delete_acls_request *body = r->body;
    struct kafka_delete_acls_response *response = r->response;
    Weir__AccessChange *m = &part->change;
    size_t n = part->to - part->from;
    Weir__AccessFilter *filters = kafka_arena_alloc(&r->arena, n, sizeof(*filters));
    m->removals = (Weir__AccessFilter **)kafka_arena_alloc(&r->arena, n, sizeof(void *));
    for (size_t i = part->from; i < part->to && !r->arena.failed; i++) {
        if (take_filter(&body->filters[i], &filters[i - part->from])) {
            m->removals[m->n_removals++] = &filters[i - part->from];
        } else {
            response->filter_results[i].error_code = KAFKA_INVALID_REQUEST;
            response->filter_results[i].error_message = BAD_FILTER;
        }
    }
}

void kafka_handle_delete_acls(struct kafka_request *r)
{
    const struct kafka_delete_acls_request *body = r->body;
    struct kafka_delete_acls_response *response = r->response;
    const struct kafka_access_plan plan = {
        .n_items = body->n_filters,
        .part_size = ACCESS_FILTERS_MAX, /* a rule is reported for each filter that selects it */
        .refusal = kafka_access_admit(r, ACCESS_ALTER, body->n_filters, ACCESS_FILTERS_MAX),
        .build = build_deletions,
        .finish = finish_deletions,
    };
    (void)KAFKA_ALLOC(&r->arena, response, filter_results, plan.n_items);
    kafka_access_submit(r, plan);
}
