/* Files of the built page (node.web). Those with a hash in their name (below /assets/) are kept in
 * memory, and permanently cached by browsers. The others are small and read for each request, so
 * that a new build shows at once. index.html: page.c. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/system/call_keys.h"
#include "base/text/affix.h"
#include "nodes/edge/site/manifest.h"
#include "nodes/edge/site/moved.h"
#include "nodes/edge/site/newest.h"
#include "nodes/edge/site/page.h"
#include "nodes/edge/site/robots.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/encoders/whip.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/forwarding/view_guard.h"
#include "views/accounts/private_complete.h"

#define PATH_BYTES (CONFIG_PATH_MAX + 256)
#define NAME_BYTES 200
#define FILE_MAX   (16u << 20)
#define READS_MAX  4096
#define KEPT_MAX   256
#define ASSETS     "assets/"
#define LIBRARY    "sdk/" /* only its files: a channel can have that name */
#define PAGE       "index.html"

struct kept_file {
    struct list link;
    struct http_body *body;
    char name[NAME_BYTES];
};

struct file_read {
    struct env_call call;
    struct list link;
    struct edge_files *files; /* NULL: they are freed */
    struct env *env;
    uint8_t *bytes;
    size_t len;
    store_get_cb cb;
    void *data;
    char name[NAME_BYTES], path[PATH_BYTES];
};

struct edge_files {
    struct env *env;
    struct list kept, reads;
    unsigned n, n_reads;
    char dir[CONFIG_PATH_MAX];
};

int edge_files_new(struct env *env, const char *dir, struct edge_files **ret_files)
{
    struct edge_files *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    f->env = env;
    list_init(&f->kept);
    list_init(&f->reads);
    (void)snprintf(f->dir, sizeof(f->dir), "%s", dir);
    *ret_files = f;
    return 0;
}

void edge_files_free(struct edge_files *f)
{
    while (f != NULL && !list_empty(&f->reads)) {
        struct file_read *r = list_entry(list_pop(&f->reads), struct file_read, link);
        r->files = NULL;
        r->cb(r->data, WEIR_ECLOSED, NULL);
    }
    while (f != NULL && !list_empty(&f->kept)) {
        struct kept_file *k = list_entry(list_pop(&f->kept), struct kept_file, link);
        http_body_unref(k->body);
        free(k);
    }
    free(f);
}

static bool is_file_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.' || c == '/';
}

/* A path without a dot in its last name is an address of the page (address.h), and any text is
 * one below /category/. */
bool edge_static_file(const char *path, char *ret_name, unsigned size)
{
    size_t n = edge_address_len(path);
    if (str_starts_with(path, "/category/")) {
        (void)snprintf(ret_name, size, "%s", PAGE);
        return true;
    }
    if (path[0] != '/' || n >= size || str_starts_with(path, "/api/") ||
        str_starts_with(path, "/hls/") || str_starts_with(path, "/internal/")) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        /* No hidden files, and no way out of the folder. */
        bool name_begins = i > 0 && path[i - 1] == '/';
        if (!is_file_char(path[i]) || (name_begins && (path[i] == '.' || path[i] == '/'))) {
            return false;
        }
    }
    const char *last = strrchr(path, '/') + 1;
    bool is_file = memchr(last, '.', (size_t)(path + n - last)) != NULL;
    const char *file = is_file ? path + 1 : PAGE;
    size_t len = is_file ? n - 1 : strlen(file);
    if (len >= size) {
        return false;
    }
    memcpy(ret_name, file, len);
    ret_name[len] = '\0';
    return true;
}

const char *edge_static_type(const char *name, bool *ret_compress)
{
    static const struct {
        const char *end, *type;
        bool compress;
    } types[] = {
        {".html", "text/html; charset=utf-8", true},
        {".js", "text/javascript; charset=utf-8", true},
        {".mjs", "text/javascript; charset=utf-8", true},
        {".css", "text/css; charset=utf-8", true},
        {".svg", "image/svg+xml", true},
        {".png", "image/png", false},
        {".jpg", "image/jpeg", false},
        {".webp", "image/webp", false},
        {".ico", "image/x-icon", true},
        {".woff2", "font/woff2", false},
        {".json", "application/json", true},
        {".map", "application/json", true},
        {".webmanifest", "application/manifest+json", true},
        {".wasm", "application/wasm", true},
        {".txt", "text/plain; charset=utf-8", true},
        {".tgz", "application/gzip", false},
    };
    *ret_compress = false;
    size_t n = strlen(name);
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        size_t m = strlen(types[i].end);
        if (n > m && strcmp(name + n - m, types[i].end) == 0) {
            *ret_compress = types[i].compress;
            return types[i].type;
        }
    }
    return "application/octet-stream";
}

static struct http_body *kept_find(struct edge_files *f, const char *name)
{
    LIST_FOREACH(it, &f->kept)
    {
        struct kept_file *k = list_entry(it, struct kept_file, link);
        if (strcmp(k->name, name) == 0) {
            return http_body_ref(k->body);
        }
    }
    return NULL;
}

/* Best effort. */
static void keep(struct edge_files *f, const char *name, struct http_body *body)
{
    struct kept_file *k = f->n < KEPT_MAX ? calloc(1, sizeof(*k)) : NULL;
    bool compress = false;
    if (k != NULL) {
        (void)edge_static_type(name, &compress);
        if (compress) {
            http_body_set_gzip(body, http_gzip(body->data, body->len));
        }
        (void)snprintf(k->name, sizeof(k->name), "%s", name);
        k->body = http_body_ref(body);
        list_push_back(&f->kept, &k->link);
        f->n++;
    }
}

static int read_whole(struct file_read *r, struct env_file *file)
{
    uint64_t size = 0;
    int rc = env_file_size(file, &size, NULL);
    if (rc != 0 || size > FILE_MAX) {
        return rc != 0 ? rc : WEIR_ETOOBIG;
    }
    r->bytes = malloc(size + 1);
    return r->bytes != NULL ? env_file_pread(file, r->bytes, size, 0, &r->len, NULL) : WEIR_ENOMEM;
}

static int run_read(struct env_call *call)
{
    struct file_read *r = call->data;
    struct env_file *file = NULL;
    int rc = env_file_open(r->env, r->path, ENV_OPEN_READ, &file, NULL);
    rc = rc == 0 ? read_whole(r, file) : rc;
    env_file_close(file);
    return rc;
}

/* The caller gets a reference. Of several reads of one asset, the first is kept. */
static struct http_body *body_of(struct file_read *r)
{
    struct http_body *body = kept_find(r->files, r->name);
    if (body == NULL) {
        body = http_body_new(r->bytes, r->len);
        r->bytes = NULL;
        if (body != NULL && str_starts_with(r->name, ASSETS)) {
            keep(r->files, r->name, body);
        }
    }
    return body;
}

static void on_read(struct env_call *call, int status)
{
    struct file_read *r = call->data;
    if (r->files != NULL) {
        struct http_body *body = status == 0 ? body_of(r) : NULL;
        list_remove(&r->link);
        r->files->n_reads--;
        r->cb(r->data, status == 0 && body == NULL ? WEIR_ENOMEM : status, body);
        http_body_unref(body);
    }
    free(r->bytes);
    free(r);
}

int edge_file_read(struct edge_files *f, const char *name, store_get_cb cb, void *data)
{
    if (f->n_reads == READS_MAX) {
        return WEIR_EBUSY;
    }
    struct file_read *r = malloc(sizeof(*r));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    *r = (struct file_read){.call.data = r, .files = f, .env = f->env, .cb = cb, .data = data};
    (void)snprintf(r->name, sizeof(r->name), "%s", name);
    (void)snprintf(r->path, sizeof(r->path), "%s/%s", f->dir, name);
    list_push_back(&f->reads, &r->link);
    f->n_reads++;
    env_call_start(f->env, call_key_thread(CALL_THREAD_WEB_FILES), &r->call, run_read, on_read);
    return 0;
}

void edge_file_fail(struct http_exchange *ex, const char *name, int status)
{
    if (status == WEIR_EBUSY || status == WEIR_ECLOSED) {
        edge_fail(ex, status, name);
    } else { /* a folder, or a name below a file, is not found either */
        edge_error(ex, status == WEIR_ENOMEM ? 500 : 404, "%s: %s\n", name, error_name(status));
    }
}

static void send_file(void *data, int status, struct http_body *body)
{
    struct http_exchange *ex = data;
    char name[NAME_BYTES] = "";
    (void)edge_static_file(http_path(ex), name, sizeof(name));
    if (status != 0) {
        edge_file_fail(ex, name, status);
        return;
    }
    bool compress = false;
    struct http_entity entity = {.body = http_body_ref(body),
                                 .headers = "Cache-Control: no-cache\r\n" EDGE_PAGE_HEADERS};
    entity.content_type = edge_static_type(name, &compress);
    entity.compress = compress;
    if (str_starts_with(name, ASSETS)) {
        entity.headers = EDGE_IMMUTABLE EDGE_PAGE_HEADERS;
    } else if (str_starts_with(name, LIBRARY)) {
        /* Browsers import a module from another origin, or into a local file, only with CORS. */
        entity.headers = "Cache-Control: no-cache\r\n" EDGE_CORS EDGE_PAGE_HEADERS;
    } else if (strcmp(entity.content_type, EDGE_HTML) == 0) {
        entity.headers = edge_page_headers(false);
    } else if (str_starts_with(entity.content_type, "image/")) {
        /* All open pages need the same ones when a broadcast begins or ends. */
        entity.headers = "Cache-Control: public, max-age=3600\r\n" EDGE_CORS EDGE_PAGE_HEADERS;
    }
    http_respond_entity(ex, &entity);
}

static void not_found(struct edge *e, struct http_exchange *ex)
{
    static const struct edge_address nowhere = {.place = EDGE_NOWHERE};
    const char *path = http_path(ex);
    if (str_starts_with(path, "/api/")) {
        http_respond_json(
            ex, 404, "{\"error\":\"not_found\",\"message\":\"nothing is served at this path\"}");
    } else if (e->files->dir[0] == '\0' || str_starts_with(path, "/hls/") ||
               str_starts_with(path, "/internal/") || strchr(path, '.') != NULL) {
        edge_error(ex, 404, "not found\n");
    } else {
        edge_page_send(e, ex, &nowhere); /* a person typed it */
    }
}

/* Without the directory, the first page still loads, and lists nothing. */
static bool forward_page(const struct node *node, struct http_exchange *ex,
                         const struct edge_address *address)
{
    if (address->place == EDGE_CHANNEL) {
        return home_forward_channel(node, ex, address->channel);
    }
    return address->place == EDGE_HOME && home_is_running(node, HOMES_DIRECTORY) &&
           directory_forward(node, ex);
}

static void serve_page(const struct endpoint_call *call)
{
    struct edge *e = call->role;
    struct http_exchange *ex = call->ex;
    struct edge_address address;
    edge_address_parse(strcmp(http_path(ex), "/" PAGE) == 0 ? "/" : http_path(ex), &address);
    if (!edge_moved_redirect(e->node, ex, &address) && !forward_page(e->node, ex, &address) &&
        edge_newest_await(call, &address)) {
        edge_page_send(e, ex, &address);
    }
}

/* RFC 9725 requires an empty success there. An older channel with that name keeps its page. */
static bool is_whip_endpoint(const struct node *node, const struct http_exchange *ex)
{
    struct account_channel channel;
    const char *path = http_path(ex);
    return (strcmp(path, WHIP_PATH) == 0 || strcmp(path, WHIP_PATH "/") == 0) &&
           accounts_channel(node->views, &WHIP_PATH[1], &channel) == WEIR_ENOTFOUND;
}

void edge_static(void *data, struct http_exchange *ex)
{
    struct edge *e = data;
    char name[NAME_BYTES];
    if (is_whip_endpoint(e->node, ex)) {
        http_respond(ex, 204, "", "Cache-Control: no-store\r\n" HTTP_OPEN, NULL);
        return;
    }
    if (e->files->dir[0] == 0 || !edge_static_file(http_path(ex), name, sizeof(name))) {
        not_found(e, ex);
        return;
    }
    if (strcmp(name, PAGE) == 0) {
        static const struct endpoint page = {.serve = serve_page};
        serve_page(&(struct endpoint_call){.role = e, .endpoint = &page, .ex = ex});
        return;
    }
    if (strcmp(name, EDGE_MANIFEST) == 0) {
        if (!private_is_complete(e->node->views)) {
            view_guard_refuse(e->node, ex);
            return;
        }
        edge_manifest_send(e, ex);
        return;
    }
    if (strcmp(name, EDGE_ROBOTS) == 0) {
        edge_robots_send(e, ex);
        return;
    }
    struct http_body *kept = kept_find(e->files, name);
    int rc = kept == NULL ? edge_file_read(e->files, name, send_file, ex) : 0;
    if (kept != NULL || rc != 0) {
        send_file(ex, rc, kept);
    }
    http_body_unref(kept);
}
