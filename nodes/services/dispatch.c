#include "nodes/services/dispatch.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "net/http/caching.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/runtime/url_parts.h"
#include "nodes/services/admission/endpoint.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/forwarding/view_guard.h"

#define CAPITALS               "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ENDPOINT_LONG_BODY_MAX 131072
#define PATTERN_MAX            96

struct route {
    const struct node *node;
    void *role;
    const struct endpoint *endpoint;
    const struct endpoint_runner *runner;
};

/* --- Requests --- */

/* People also type names with capitals. False: the word is empty or too long. */
static bool copy_lower(const char *word, size_t len, char *out, size_t size)
{
    if (len == 0 || len >= size) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        out[i] = (char)tolower((unsigned char)word[i]);
    }
    return true;
}

/* The router has matched the path with the row. */
static bool parse_arguments(const char *path, struct endpoint_call *call)
{
    bool valid = true;
    for (const char *word = call->endpoint->path; valid && *word == '/';
         word += strcspn(word, "/")) {
        size_t len = strcspn(++path, "/");
        word++;
        if (strncmp(word, "NAME", strlen("NAME")) == 0) {
            valid = copy_lower(path, len, call->name, sizeof(call->name));
        } else if (strncmp(word, "ID", strlen("ID")) == 0) {
            valid = copy_lower(path, len, call->id, sizeof(call->id));
        }
        path += len;
    }
    return valid;
}

static bool admit(void *data, struct http_exchange *ex)
{
    const struct route *route = data;
    http_keep_private(ex);
    return route->runner->admit(route->role, route->endpoint, ex);
}

static bool is_below_api(const struct endpoint *e)
{
    return strncmp(e->path, "/api/", strlen("/api/")) == 0;
}

/* `admit` leaves a log-in unchecked. The server counts an admitted body against its memory only
 * for an open route, so other routes admit after the body. */
static bool admits_before_body(const struct endpoint *e)
{
    return e->right != API_ANYONE && is_below_api(e);
}

/* A ticket or the secret may reveal more than everybody gets. The server checks for a log-in. */
static bool is_for_everybody(const struct endpoint_call *call)
{
    return endpoint_is_shared(call->endpoint, call->ex) &&
           http_query(call->ex, WATCH_TICKET_PARAMETER) == NULL &&
           http_header(call->ex, "X-Weir-Secret") == NULL;
}

static void handle(void *data, struct http_exchange *ex)
{
    const struct route *route = data;
    struct endpoint_call call = {.role = route->role, .endpoint = route->endpoint, .ex = ex};
    size_t body_len = 0;
    if (!endpoint_is_public(route->endpoint)) {
        http_keep_private(ex);
    }
    (void)http_request_body(ex, &body_len);
    bool is_admitted = body_len > 0 && admits_before_body(route->endpoint);
    if (route->endpoint->right != API_ANYONE && !is_admitted && !admit(data, ex)) {
        return;
    }
    if (!parse_arguments(http_path(ex), &call)) {
        endpoint_respond_unknown(ex);
        return;
    }
    names_lower_query(route->endpoint->takes, ex);
    if (route->endpoint->place == AT_HOME && home_forward_channel(route->node, ex, call.name)) {
        return;
    }
    if (view_guard_blocks_channel(route->node, &call)) {
        view_guard_refuse(route->node, ex);
        return;
    }
    if (route->endpoint->right == API_ANYONE && !endpoint_admits_anyone(route->node, &call)) {
        return;
    }
    /* A row with `run` checks this later, because a change waits for a new cluster. */
    if (route->endpoint->serve != NULL && view_guard_blocks(route->node, route->endpoint)) {
        view_guard_refuse(route->node, ex);
        return;
    }
    if (is_for_everybody(&call)) {
        http_share_briefly(ex);
    }
    if (route->endpoint->serve != NULL) {
        json_decref(endpoint_note_ignored(route->endpoint, ex, NULL));
        route->endpoint->serve(&call);
    } else {
        route->runner->run(&call);
    }
}

/* --- Routes --- */

static void make_pattern(const char *path, char ret_pattern[PATTERN_MAX])
{
    size_t n = 0;
    while (*path != '\0' && n + 1 < PATTERN_MAX) {
        size_t parameter = strspn(path, CAPITALS);
        ret_pattern[n++] = parameter > 0 ? '*' : *path;
        path += parameter > 0 ? parameter : 1;
    }
    ret_pattern[n] = '\0';
}

/* NULL: its columns are complete, and agree. */
static const char *fault_of(const struct endpoint *e)
{
    if (e->place == 0 || e->caching == 0 || e->returns == NULL || e->returns[0] == '\0') {
        return "it must say who answers, what caches do, and what it returns";
    }
    if (e->place != AT_HOME &&
        (strstr(e->path, "/channels/NAME") != NULL || e->caching == PURGES)) {
        return "only a home can answer it";
    }
    if (e->place == AT_HOME && strstr(e->path, "NAME") == NULL) {
        return "its path names no channel";
    }
    if ((strcmp(e->method, "GET") == 0) == (e->caching == NO_PURGE || e->caching == PURGES)) {
        return "a GET says who may cache it, and a change says what it purges";
    }
    if ((endpoint_is_cached(e->caching) || endpoint_takes_shared(e)) && !endpoint_is_public(e)) {
        return "an answer that needs a right can't be cached";
    }
    return NULL;
}

static bool exceeds_usual_body(const struct field *field)
{
    const size_t character_bytes = 4;
    return field->type == FIELD_TEXT && (size_t)field->max * character_bytes > ENDPOINT_BODY_MAX;
}

static size_t body_max_of(const struct endpoint *e)
{
    if (endpoint_takes_file(e)) {
        return (size_t)e->takes->max;
    }
    for (const struct field *field = e->takes; field != NULL && field->name != NULL; field++) {
        if (exceeds_usual_body(field)) {
            return ENDPOINT_LONG_BODY_MAX;
        }
    }
    return ENDPOINT_BODY_MAX;
}

static int add_route(const struct node *node, struct route *route, struct error *err)
{
    const struct endpoint *e = route->endpoint;
    const char *fault = fault_of(e);
    if (fault != NULL) {
        return error_set(err, WEIR_EINVAL, "route %s %s: %s", e->method, e->path, fault);
    }
    char pattern[PATTERN_MAX];
    make_pattern(e->path, pattern);
    struct http_route http = {
        .method = e->method,
        .path = pattern,
        .body_max = body_max_of(e),
        .handler = handle,
        .data = route,
        .admit = admits_before_body(e) ? admit : NULL,
        .open = endpoint_is_open(e),
        .metered = endpoint_is_public(e),
        .in_pieces = strcmp(e->method, "PATCH") == 0 && endpoint_takes_file(e),
    };
    int rc = node_routes(node, &http, 1, err);
    if (rc == 0 && strcmp(e->path, WHIP_PATH) == 0) {
        http.path = WHIP_PATH "/"; /* people type this address into their encoders */
        rc = node_routes(node, &http, 1, err);
    }
    return rc;
}

int endpoints_add(const struct node *node, const struct endpoint *const *tables, void *role,
                  const struct endpoint_runner *runner, void **ret_routes, struct error *err)
{
    size_t n = 1;
    int rc = 0;
    ENDPOINT_FOREACH(e, tables)
    {
        n++;
    }
    struct route *route = calloc(n, sizeof(*route));
    *ret_routes = route;
    if (route == NULL) {
        return error_set(err, WEIR_ENOMEM, "routes: out of memory");
    }
    ENDPOINT_FOREACH(e, tables)
    {
        if (rc == 0 && (e->run != NULL || e->serve != NULL)) {
            *route = (struct route){.node = node, .role = role, .endpoint = e, .runner = runner};
            rc = add_route(node, route++, err);
        }
    }
    return rc;
}
