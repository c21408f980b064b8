#include "nodes/api/endpoint.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct api_endpoint *const tables[] = {
    api_accounts,      api_access,   api_session,
    api_signup,        api_me,       api_oidc,
    api_picture,       api_removal,  api_password,
    api_email,         api_factor,   api_roles,
    api_follow,        api_bans,     api_broadcasts,
    api_ledger,        api_views,    api_search,
    api_notifications, api_reports,  api_health,
    api_nodes,         api_payments, api_payments_stripe,
    api_payments_test, api_earnings, api_goal,
    api_settings,      api_restream, api_emotes,
    api_clips,         api_editing,  api_storage,
    api_openapi};
#define TABLES (sizeof(tables) / sizeof(tables[0]))

const struct api_endpoint *api_endpoint_first(void)
{
    return tables[0];
}

const struct api_endpoint *api_endpoint_next(const struct api_endpoint *e)
{
    if (e[1].path != NULL) {
        return e + 1;
    }
    for (size_t i = 0; i + 1 < TABLES; i++) {
        const struct api_endpoint *last = tables[i];
        while (last[1].path != NULL) {
            last++;
        }
        if (last == e) {
            return tables[i + 1];
        }
    }
    return NULL;
}

struct api_route {
    struct api *api;
    const struct api_endpoint *endpoint;
};

/* Copies the word at *at into `out` and advances to the next. False: it is too long. */
static bool take_word(const char **at, char *out, size_t size)
{
    size_t n = strcspn(*at, "/");
    if (n == 0 || n >= size) {
        return false;
    }
    memcpy(out, *at, n);
    out[n] = '\0';
    *at += n;
    return true;
}

/* The same for a name or id, which people also type with capitals. */
static bool take_name(const char **at, char *out, size_t size)
{
    bool good = take_word(at, out, size);
    for (; good && *out != '\0'; out++) {
        *out = (char)tolower((unsigned char)*out);
    }
    return good;
}

/* The path matches the pattern. False: a word is too long for a name or id. */
static bool take_arguments(const char *pattern, const char *path, struct api_call *call)
{
    while (*pattern != '\0') {
        char word[sizeof(call->id)];
        if (*pattern == '/') {
            pattern++;
            path++;
        } else if (!take_word(&pattern, word, sizeof(word))) {
            return false;
        } else if (strcmp(word, "NAME") == 0) {
            if (!take_name(&path, call->name, sizeof(call->name))) {
                return false;
            }
        } else if (strcmp(word, "ID") == 0) {
            if (!take_name(&path, call->id, sizeof(call->id))) {
                return false;
            }
        } else {
            path += strlen(word);
        }
    }
    return true;
}

/* With the secret, or without anything that could be checked later. */
static bool needs_secret(const struct api_endpoint *e, const struct http_exchange *ex)
{
    char token[ACCOUNT_SECRET_MAX];
    bool cookie;
    return http_header(ex, "x-weir-secret") != NULL ||
           (e->right == API_OPERATOR && !api_token_of(ex, token, &cookie));
}

static bool admit(void *data, struct http_exchange *ex)
{
    const struct api_route *route = data;
    return route->endpoint->right == API_ANYONE || !needs_secret(route->endpoint, ex) ||
           node_authorised(route->api->node, ex);
}

static void run(void *data, struct http_exchange *ex)
{
    const struct api_route *route = data;
    const struct api_endpoint *e = route->endpoint;
    struct api_call call = {.api = route->api, .ex = ex};
    size_t n = 0;
    (void)http_request_body(ex, &n);
    /* A request with a body was admitted before the body was read. */
    if (n == 0 && !admit(data, ex)) {
        return;
    }
    if (!take_arguments(e->path, http_path(ex), &call)) {
        api_error(ex, 404, "not_found", "no such resource: %.100s", http_path(ex));
    } else if (e->right == API_ANYONE) {
        e->run(&call);
    } else if (needs_secret(e, ex)) {
        call.who.role = ACCOUNT_OPERATOR;
        e->run(&call);
    } else {
        api_authenticate(&call, e);
    }
}

static int add(struct api *api, struct api_route *route, const struct api_endpoint *e,
               struct error *err)
{
    bool is_public = e->right == API_ANYONE && strcmp(e->method, "GET") == 0;
    *route = (struct api_route){.api = api, .endpoint = e};
    char pattern[64];
    node_route_pattern(e->path, pattern, sizeof(pattern));
    uint32_t file_max = e->right == API_ANYONE ? API_REPORT_MAX : API_FILE_MAX;
    const struct http_route http = {
        .method = e->method,
        .path = pattern,
        .body_max = e->takes[0] == '(' ? file_max : API_BODY_MAX,
        .handler = run,
        .data = route,
        .admit = e->right == API_ANYONE ? NULL : admit,
        .open = is_public,
        .metered = is_public,
    };
    return node_routes(api->node, &http, 1, err);
}

int api_endpoints_add(struct api *api, struct error *err)
{
    size_t n = 0;
    int rc = 0;
    for (const struct api_endpoint *e = api_endpoint_first(); e != NULL; e = api_endpoint_next(e)) {
        n++;
    }
    api->routes = calloc(n, sizeof(*api->routes));
    if (api->routes == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    n = 0;
    for (const struct api_endpoint *e = api_endpoint_first(); e != NULL && rc == 0;
         e = api_endpoint_next(e)) {
        rc = add(api, &api->routes[n++], e, err);
    }
    return rc;
}

void api_endpoints_free(struct api *api)
{
    free(api->routes);
}

static void print_right(enum api_right right)
{
    bool any = false;
    for (const struct api_endpoint *e = api_endpoint_first(); e != NULL; e = api_endpoint_next(e)) {
        if (e->right != right) {
            continue;
        }
        if (!any) {
            printf("\n| %s | takes | |\n|---|---|---|\n", api_right_name(right));
            any = true;
        }
        node_print_endpoint(e->method, e->path, e->takes, e->about);
    }
}

void api_endpoints_print(void)
{
    for (unsigned right = 0; right < API_RIGHTS; right++) {
        print_right((enum api_right)right);
    }
}
