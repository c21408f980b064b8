#include "nodes/runtime/endpoint.h"

#include <stdio.h>
#include <string.h>

#include "net/http.h"

const char *api_right_name(enum api_right right)
{
    static const char *const names[] = {
        [API_ANYONE] = "anyone",       [API_USER] = "user",         [API_VIP] = "vip",
        [API_MODERATOR] = "moderator", [API_EDITOR] = "editor",     [API_OWNER] = "owner",
        [API_STAFF] = "staff",         [API_OPERATOR] = "operator",
    };
    return names[right];
}

bool endpoint_is_of_channel(const struct endpoint *e)
{
    static const char *const prefixes[] = {"/api/channels/NAME", "/NAME/"};
    return strncmp(e->path, prefixes[0], strlen(prefixes[0])) == 0 ||
           strncmp(e->path, prefixes[1], strlen(prefixes[1])) == 0;
}

bool endpoint_takes_pass(const struct endpoint *e)
{
    return e->pass || e->right == API_ANYONE || strcmp(e->method, "GET") == 0;
}

bool endpoint_takes_file(const struct endpoint *e)
{
    return e->takes != NULL && e->takes->type == FIELD_FILE;
}

bool endpoint_takes_json(const struct endpoint *e)
{
    return e->takes != NULL && !endpoint_takes_file(e) && strcmp(e->method, "GET") != 0;
}

bool endpoint_query_fails(const struct endpoint_call *call, json_t **ret_failure)
{
    FIELD_FOREACH(f, call->endpoint->takes)
    {
        const char *text = http_query(call->ex, f->name);
        json_t *value = field_of_query(f, text);
        enum field_rule rule = text != NULL && value == NULL ? RULE_FORMAT : field_check(f, value);
        json_decref(value);
        if (rule != RULE_NONE) {
            *ret_failure = field_failure(f, rule, f->code);
            return true;
        }
    }
    return false;
}

uint64_t endpoint_number(const struct endpoint_call *call, const char *name, uint64_t otherwise)
{
    (void)http_query_number(call->ex, name, 10, INT64_MAX, &otherwise);
    return otherwise;
}

/* --- Markdown --- */

static void print_fields(const struct field *fields)
{
    FIELD_FOREACH(f, fields)
    {
        if (!f->is_hidden) {
            printf("%s%s%s", f == fields ? "`" : ", ", f->name, f->is_required ? "" : "?");
        }
    }
    printf("%s", fields != NULL ? "`" : "");
}

static void print_right(const struct role *role, enum api_right right)
{
    bool any = false;
    ENDPOINT_FOREACH(e, role->endpoints)
    {
        if (e->right != right) {
            continue;
        }
        if (!any && role->bit == CONFIG_ROLE_API) {
            printf("\n| %s | takes | |\n|---|---|---|\n", api_right_name(right));
        } else if (!any) {
            printf("\n| anyone, at %s | takes | |\n|---|---|---|\n", role->served_at);
        }
        any = true;
        printf("| `%s %s` | ", e->method, e->path);
        print_fields(e->takes);
        printf(" | %s |\n", e->about);
    }
}

void endpoints_print(const struct role *role)
{
    for (unsigned right = 0; right < API_RIGHTS; right++) {
        print_right(role, (enum api_right)right);
    }
}
