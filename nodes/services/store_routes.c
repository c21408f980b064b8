#include "nodes/services/store_routes.h"

#include <string.h>

#include "net/http/in_place.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/serving.h"
#include "store/held.h"
#include "store/priority.h"

#define PREFIX "/internal/store/"

static void fail(struct http_exchange *ex, int code, const char *what)
{
    http_respond_text(ex, node_http_status(code), "%s: %s\n", what, error_name(code));
}

static void put_done(void *data, int status)
{
    struct http_exchange *ex = data;
    if (status == 0) {
        http_respond(ex, 204, "", "", NULL);
    } else {
        fail(ex, status, "put");
    }
}

static void get_done(void *data, int status, struct http_body *body)
{
    struct http_exchange *ex = data;
    if (status == 0) {
        http_respond(ex, 200, "application/octet-stream", "", http_body_ref(body));
    } else {
        fail(ex, status, "get");
    }
}

static void on_abandoned(void *request, struct http_exchange *ex)
{
    (void)ex;
    store_request_cancel(request);
}

static struct store_access access_of(struct http_exchange *ex, const char *object,
                                     uint64_t position)
{
    bool is_quiet = http_query(ex, "disk") != NULL;
    bool is_live = !is_quiet && http_query(ex, "background") == NULL;
    return (struct store_access){object, position, is_live ? STORE_LIVE : STORE_BACKGROUND,
                                 is_quiet};
}

/* An absent one is 0. */
static bool get_number(struct http_exchange *ex, const char *name, uint64_t *ret_number)
{
    *ret_number = 0;
    return http_query_number(ex, name, 10, INT64_MAX, ret_number) != WEIR_EINVAL;
}

/* NULL: the request has been answered. */
static const char *get_object(const struct node *node, struct http_exchange *ex)
{
    const char *object = http_path(ex) + strlen(PREFIX);
    if (!node_authorised(node, ex)) {
        return NULL;
    }
    if (!store_object_valid(object)) {
        http_respond_text(ex, 400, "bad object name\n");
        return NULL;
    }
    return object;
}

/* The body of a request without the secret is not read. */
static bool put_admit(void *data, struct http_exchange *ex)
{
    uint64_t position = 0;
    if (!node_authorised(data, ex)) {
        return false;
    }
    if (get_number(ex, "position", &position)) {
        http_request_align_body(ex, position);
    }
    return true;
}

/* A node that is no home would not learn of the object's erasure. */
static bool is_misdirected(const struct node *node, struct http_exchange *ex)
{
    const char *channel = http_query(ex, "channel");
    return channel != NULL && homes_are_known(node->homes) &&
           homes_state(node->homes, homes_partition(node->homes, channel)) == HOME_NONE;
}

static int start_put(struct store *store, struct http_exchange *ex,
                     const struct store_access *access, struct store_request **ret_request,
                     struct error *err)
{
    uint64_t held_size = 0;
    if (!get_number(ex, "held", &held_size)) {
        return error_set(err, WEIR_EINVAL, "held");
    }
    if (held_size > 0) {
        struct store_pieces held;
        if (!store_held_pieces(store, access->object, access->position, held_size, &held)) {
            return WEIR_ENOTFOUND;
        }
        return store_put_pieces(store, access, &held, put_done, ex, ret_request, err);
    }
    struct http_body *body = http_request_take_body(ex);
    if (body == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = store_put_start(store, access, body, put_done, ex, ret_request, err);
    http_body_unref(body);
    return rc;
}

static void put(void *data, struct http_exchange *ex)
{
    const struct node *node = data;
    const char *object = get_object(node, ex);
    uint64_t position = 0;
    struct error err = {0};
    if (object == NULL) {
        return;
    }
    if (!get_number(ex, "position", &position)) {
        http_respond_text(ex, 400, "position: not a number\n");
        return;
    }
    if (is_misdirected(node, ex)) {
        http_respond_text(ex, HOME_MISDIRECTED, "this node is no home of the channel\n");
        return;
    }
    const struct store_access access = access_of(ex, object, position);
    struct store_request *request = NULL;
    int rc = start_put(node->store, ex, &access, &request, &err);
    if (rc != 0) {
        fail(ex, rc, err.text[0] != '\0' ? err.text : "put");
        return;
    }
    http_on_abort(ex, on_abandoned, request);
}

static void get(void *data, struct http_exchange *ex)
{
    const struct node *node = data;
    const char *object = get_object(node, ex);
    uint64_t position = 0, size = 0;
    if (object == NULL) {
        return;
    }
    if (!get_number(ex, "position", &position) || !get_number(ex, "size", &size)) {
        http_respond_text(ex, 400, "position and size: not a number\n");
        return;
    }
    const struct store_access access = access_of(ex, object, position);
    struct store_request *request = NULL;
    int rc = store_get_start(node->store, &access, size, get_done, ex, &request, NULL);
    if (rc != 0) {
        fail(ex, rc, "get");
        return;
    }
    http_on_abort(ex, on_abandoned, request);
}

int store_routes_add(struct node *node, struct error *err)
{
    const struct http_route routes[] = {
        {.method = "GET", .path = PREFIX, .prefix = true, .handler = get, .data = node},
        {.method = "PUT",
         .path = PREFIX,
         .prefix = true,
         .body_max = STORE_PUT_MAX,
         .handler = put,
         .data = node,
         .admit = put_admit},
    };
    return node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
}
