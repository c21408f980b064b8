#include "nodes/runtime/endpoint_lookup.h"

#include <ctype.h>
#include <string.h>

#include "net/http/preflight.h"
#include "net/join_wire.h"
#include "nodes/runtime/url_parts.h"
#include "nodes/upstream/cache/key.h"

/* The first match counts. `caching` is for the paths that have no row. */
static const struct folder {
    const char *path;
    enum endpoint_caching caching;
    unsigned reach;
} folders[] = {
    {"/hls", CACHED_VIDEO, 0},
    {"/assets", CACHED_FILE, 0},
    {"/internal", UNCACHED, REACH_INTERNAL | REACH_PLAIN | REACH_NO_RELAY},
    {"/api/admin", UNCACHED, REACH_INTERNAL | REACH_PLAIN},
    {"/api/relay", UNCACHED, REACH_NO_RELAY},
    {"/api", UNCACHED, 0},
    {JOIN_PATH, UNCACHED, REACH_PLAIN | REACH_NO_RELAY},
    {"/.well-known/acme-challenge", UNCACHED, REACH_PLAIN},
    {"/.well-known", UNCACHED, 0},
    {"/auth", UNCACHED, 0},
    {"/oauth2", UNCACHED, 0},
    {"/metrics", UNCACHED, 0},
    {"/healthz", UNCACHED, 0},
    {"/readyz", UNCACHED, 0},
};

static const struct folder *folder_of(const char *path)
{
    static const struct folder page = {"", CACHED_PAGE, 0};
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        size_t n = strlen(folders[i].path);
        if (strncmp(path, folders[i].path, n) == 0 && (path[n] == '/' || path[n] == '\0')) {
            return &folders[i];
        }
    }
    return &page;
}

static bool matches(const char *pattern, const char *path)
{
    while (*pattern != '\0' && *path != '\0') {
        if (isupper((unsigned char)*pattern) && *path != '/') {
            pattern += strcspn(pattern, "/");
            path += strcspn(path, "/");
        } else if (*pattern++ != *path++) {
            return false;
        }
    }
    return *pattern == *path;
}

const struct endpoint *endpoint_find(const struct node *node, const char *method, const char *path)
{
    if (folder_of(path)->caching == CACHED_VIDEO) {
        return NULL;
    }
    for (const struct role *const *role = node->described; *role != NULL; role++) {
        ENDPOINT_FOREACH(e, (*role)->endpoints)
        {
            if (strcmp(e->method, method) == 0 && matches(e->path, path)) {
                return e;
            }
        }
    }
    return NULL;
}

bool endpoint_has_reach(const struct node *node, const char *path, enum endpoint_reach reach)
{
    if ((folder_of(path)->reach & reach) != 0) {
        return true;
    }
    const struct endpoint *e = endpoint_find(node, "GET", path);
    return e != NULL && (e->reach & reach) != 0;
}

bool endpoint_is_among_pages(const char *path)
{
    return folder_of(path)->caching == CACHED_PAGE;
}

bool endpoint_is_public(const struct endpoint *e)
{
    return e->right == API_ANYONE && strcmp(e->method, "GET") == 0;
}

/* A page whose node fails asks another one. Browsers add no cookie to such requests. */
bool endpoint_is_open(const struct endpoint *e)
{
    bool has_route = e->run != NULL || e->serve != NULL;
    return has_route && (endpoint_is_public(e) || strncmp(e->path, "/api/", strlen("/api/")) == 0);
}

bool endpoint_allows(const struct node *node, const char *method, const char *path,
                     struct strbuf *allow)
{
    const char *wanted = strcmp(method, "HEAD") == 0 ? "GET" : method;
    if (folder_of(path)->caching == CACHED_VIDEO) {
        http_allow_add(allow, "GET");
        return strcmp(wanted, "GET") == 0;
    }
    const struct endpoint *found = endpoint_find(node, wanted, path);
    if (found == NULL || !endpoint_is_open(found)) {
        return false;
    }
    for (const struct role *const *role = node->described; *role != NULL; role++) {
        ENDPOINT_FOREACH(e, (*role)->endpoints)
        {
            if (strcmp(e->path, found->path) == 0) {
                http_allow_add(allow, e->method);
            }
        }
    }
    return true;
}

static bool has_own_parameter(const struct endpoint *e, struct http_exchange *ex)
{
    for (const struct field *field = e->takes; field != NULL && field->name != NULL; field++) {
        if (http_query(ex, field->name) != NULL) {
            return true;
        }
    }
    return false;
}

/* Links to pages and feeds carry any parameters. Of those, only a ticket and the row's own ones
 * change the answer. */
static const char *parameters_of(const struct endpoint *e, struct http_exchange *ex)
{
    bool is_page = folder_of(e->path)->caching == CACHED_PAGE;
    if (e->cache_by != NULL && (!is_page || has_own_parameter(e, ex))) {
        return e->cache_by;
    }
    return is_page && http_query(ex, WATCH_TICKET_PARAMETER) == NULL ? NULL : "";
}

bool endpoint_takes_shared(const struct endpoint *e)
{
    struct field field;
    return field_find(e->takes, "shared", &field);
}

bool endpoint_is_shared(const struct endpoint *e, struct http_exchange *ex)
{
    const char *value = endpoint_takes_shared(e) ? http_query(ex, "shared") : NULL;
    return value != NULL && (strcmp(value, "1") == 0 || endpoint_is_for_admitted(ex));
}

bool endpoint_is_for_admitted(struct http_exchange *ex)
{
    const char *value = http_query(ex, "shared");
    return value != NULL && strcmp(value, "ticket") == 0;
}

static unsigned name_at(const struct endpoint *e)
{
    const char *name = strstr(e->path, "NAME");
    return name != NULL ? (unsigned)(name - e->path) : 0;
}

bool endpoint_cache_key(const struct node *node, struct http_exchange *ex,
                        struct cache_key *ret_key)
{
    static const enum cache_kind kinds[] = {
        [CACHED_PAGE] = CACHE_PAGE, [CACHED_FILE] = CACHE_FILE, [CACHED_VIDEO] = CACHE_VIDEO};
    const struct endpoint *e = endpoint_find(node, "GET", http_path(ex));
    if (e != NULL && endpoint_is_shared(e, ex)) {
        const struct cache_rule state = {CACHE_STATE, name_at(e),
                                         e->cache_by != NULL ? e->cache_by : "shared",
                                         endpoint_is_for_admitted(ex)};
        return cache_key_of(ex, &state, ret_key);
    }
    enum endpoint_caching caching = e != NULL ? e->caching : folder_of(http_path(ex))->caching;
    if (!endpoint_is_cached(caching)) {
        return false;
    }
    struct cache_rule rule = {.kind = kinds[caching]};
    if (e != NULL) {
        rule.name_at = name_at(e);
        rule.parameters = parameters_of(e, ex);
    }
    return cache_key_of(ex, &rule, ret_key);
}
