#include "nodes/api/list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "views/accounts/accounts.h"

#define SLICE_ITEMS 64 /* half a millisecond */
#define REST        2  /* pause before the next slice, in durations of the last one */
#define LISTS_MAX   64
#define BYTES_MAX   (256u << 20)
#define PIECE_BYTES 16384 /* compressed at once */

struct waiter {
    struct list link;
    struct http_exchange *ex;
    struct api_list *list;
};

struct views *api_list_views(const struct api_list *l)
{
    return l->api->node->views;
}

bool api_list_spend(struct api_list *l, unsigned n)
{
    l->left -= n < l->left ? n : l->left;
    return l->left == 0;
}

int api_list_add(struct api_list *l, json_t *item, const char *cursor)
{
    if (l->limit != 0 && l->n == l->limit) {
        json_decref(item);
        l->more = true;
        return 1;
    }
    bool member = l->bracket == '{';
    json_t *whole = member && item != NULL ? json_pack("{s:o}", cursor, item) : item;
    char *text = whole == NULL ? NULL : json_dumps(whole, JSON_COMPACT);
    json_decref(whole);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    if (l->n++ > 0) {
        bytes_put_u8(&l->out, ',');
    }
    bytes_put(&l->out, text + member, strlen(text) - 2 * member); /* without its braces */
    free(text);
    (void)snprintf(l->cursor, sizeof(l->cursor), "%s", cursor);
    return api_list_spend(l, 1) ? 1 : bytes_error(&l->out);
}

/* --- Waiting requests --- */

static void list_free(struct api_list *l)
{
    list_remove(&l->link);
    l->api->n_lists--;
    bytes_close(&l->out);
    for (unsigned i = 0; i < l->n_pieces; i++) {
        free(l->pieces[i].data);
    }
    free(l->pieces);
    if (l->free_state != NULL) {
        l->free_state(l->state);
    }
    free(l);
}

static void waiter_aborted(void *data, struct http_exchange *ex)
{
    struct waiter *w = data;
    struct api_list *l = w->list;
    (void)ex;
    list_remove(&w->link);
    free(w);
    if (list_empty(&l->waiters)) {
        list_free(l);
    }
}

static void send_body(struct http_exchange *ex, struct http_body *body, bool shared)
{
    const struct http_entity entity = {
        .body = http_body_ref(body),
        .content_type = "application/json",
        .headers = shared ? "Cache-Control: no-cache\r\n" HTTP_OPEN
                          : "Cache-Control: no-store\r\n" HTTP_OPEN,
        .compress = true,
    };
    http_respond_entity(ex, &entity);
}

/* Answers all, with an error if there is no body. Frees the list first: an answer may bring the
 * next request. */
static void list_answer(struct api_list *l, struct http_body *body, int rc)
{
    struct list waiters;
    const char *what = l->what, *code = l->error_code;
    struct error err = l->err;
    bool shared = l->shared;
    list_init(&waiters);
    list_move_all(&waiters, &l->waiters);
    list_free(l);
    for (struct list *it = list_pop(&waiters); it != NULL; it = list_pop(&waiters)) {
        struct waiter *w = list_entry(it, struct waiter, link);
        struct http_exchange *ex = w->ex;
        free(w);
        http_on_abort(ex, NULL, NULL);
        if (body != NULL) {
            send_body(ex, body, shared);
        } else if (code != NULL && err.text[0] != '\0') {
            api_error(ex, 500, code, "%s", err.text);
        } else {
            api_failed(ex, rc, what);
        }
    }
    http_body_unref(body);
}

/* Compresses the new bytes ahead of the end. Out of memory, the answer stays uncompressed. */
static void list_pack(struct api_list *l, size_t least)
{
    size_t n = l->out.len - l->packed;
    if (!l->shared || n < least || bytes_error(&l->out) != 0) {
        return;
    }
    struct http_gzip_piece *grown = realloc(l->pieces, (l->n_pieces + 1) * sizeof(*grown));
    if (grown == NULL) {
        return;
    }
    l->pieces = grown;
    if (http_gzip_piece(l->out.data + l->packed, n, &grown[l->n_pieces]) == 0) {
        l->n_pieces++;
        l->packed += n;
    }
}

static void list_finish(struct api_list *l, int rc)
{
    struct api *api = l->api;
    if (l->bracket != 0) {
        bytes_put_u8(&l->out, l->bracket == '{' ? '}' : ']');
    }
    if (l->end != NULL) {
        l->end(l);
    } else if (l->limit != 0 && l->more) {
        bytes_printf(&l->out, ",\"next\":\"%s\"", l->cursor);
    } else if (l->limit != 0) {
        bytes_printf(&l->out, ",\"next\":null");
    }
    bytes_put_u8(&l->out, '}');
    list_pack(l, 1);
    rc = rc != 0 ? rc : bytes_error(&l->out);
    struct http_body *body = NULL;
    if (rc == 0) {
        body = http_body_new(l->out.data, l->out.len); /* owns the memory */
        bytes_init(&l->out, 0);
        rc = body == NULL ? WEIR_ENOMEM : 0;
    }
    if (body != NULL && l->n_pieces > 0 && l->packed == body->len) {
        http_body_set_gzip(body, http_gzip_join(l->pieces, l->n_pieces));
    }
    if (body != NULL && l->shared && l->version == api->accounts_version) {
        http_body_unref(api->shared);
        api->shared = http_body_ref(body);
        api->shared_version = l->version;
    }
    list_answer(l, body, rc);
}

/* True: the list is complete and freed. */
static bool list_run(struct api_list *l)
{
    l->left = SLICE_ITEMS;
    int rc = l->step(l);
    if (rc > 0 && !l->more) {
        list_pack(l, PIECE_BYTES);
        return false;
    }
    list_finish(l, rc < 0 ? rc : 0);
    return true;
}

static void on_slice(struct env_timer *timer)
{
    struct api *api = timer->data;
    struct list *it = list_pop(&api->lists);
    if (it == NULL) {
        return;
    }
    uint64_t begin_ns = env_now_ns(api->node->env);
    struct api_list *l = list_entry(it, struct api_list, link);
    http_charge(list_entry(l->waiters.next, struct waiter, link)->ex, l->took_ns);
    bool over = list_run(l);
    uint64_t took_ns = env_now_ns(api->node->env) - begin_ns;
    if (!over) {
        l->took_ns = took_ns;
        list_push_back(&api->lists, &l->link);
    }
    if (!list_empty(&api->lists)) {
        env_timer_start(timer, took_ns * REST / 1000, on_slice);
    }
}

/* --- Starting --- */

bool api_list_page(struct api_list *l, struct http_exchange *ex)
{
    const char *limit = http_query(ex, "limit"), *after = http_query(ex, "after");
    char *end = NULL;
    if (limit == NULL && after == NULL) {
        return true;
    }
    l->limit = limit == NULL ? API_PAGE_MAX : strtoul(limit, &end, 10);
    if (limit != NULL && (limit[0] < '0' || limit[0] > '9' || *end != '\0' || l->limit == 0 ||
                          l->limit > API_PAGE_MAX)) {
        api_error(ex, 400, "malformed", "limit: a whole number from 1 to %d was expected",
                  API_PAGE_MAX);
        return false;
    }
    if (after != NULL && strlen(after) >= sizeof(l->cursor)) {
        api_error(ex, 400, "malformed", "after: `next` of the page before was expected");
        return false;
    }
    (void)snprintf(l->cursor, sizeof(l->cursor), "%s", after == NULL ? "" : after);
    return true;
}

static struct api_list *list_new(struct api *api, const struct api_list *from,
                                 struct http_exchange *ex)
{
    bool full = api->stopping || api->n_lists >= LISTS_MAX;
    struct api_list *l = full ? NULL : malloc(sizeof(*l));
    if (l == NULL) {
        api_failed(ex, api->stopping ? WEIR_ECLOSED : full ? WEIR_EBUSY : WEIR_ENOMEM, from->what);
        if (from->free_state != NULL) {
            from->free_state(from->state);
        }
        return NULL;
    }
    *l = *from;
    l->api = api;
    l->version = api->accounts_version;
    list_init(&l->link);
    list_init(&l->waiters);
    bytes_init(&l->out, BYTES_MAX);
    bytes_printf(&l->out, "{\"%s\":", l->what);
    if (l->bracket != 0) {
        bytes_put_u8(&l->out, (uint8_t)l->bracket);
    }
    api->n_lists++;
    return l;
}

/* False: out of memory, and answered. */
static bool list_wait(struct api_list *l, struct http_exchange *ex)
{
    struct waiter *w = malloc(sizeof(*w));
    if (w == NULL) {
        api_failed(ex, WEIR_ENOMEM, l->what);
        return false;
    }
    *w = (struct waiter){.ex = ex, .list = l};
    list_push_back(&l->waiters, &w->link);
    http_on_abort(ex, waiter_aborted, w);
    return true;
}

/* Short lists are answered at once. */
static void list_begin(struct api_list *l, struct http_exchange *ex)
{
    struct api *api = l->api;
    if (!list_wait(l, ex)) {
        list_free(l);
    } else if (!list_run(l)) {
        bool idle = list_empty(&api->lists);
        list_push_back(&api->lists, &l->link);
        if (idle) {
            env_timer_start(&api->list_timer, 0, on_slice);
        }
    }
}

void api_list_start(struct api *api, const struct api_list *list, struct http_exchange *ex)
{
    struct api_list *l = list_new(api, list, ex);
    if (l != NULL) {
        list_begin(l, ex);
    }
}

void api_list_start_shared(struct api *api, const struct api_list *list, struct http_exchange *ex)
{
    if (api->shared != NULL && api->shared_version == api->accounts_version) {
        send_body(ex, api->shared, true);
        return;
    }
    LIST_FOREACH(it, &api->lists)
    {
        struct api_list *l = list_entry(it, struct api_list, link);
        if (l->shared && l->version == api->accounts_version) {
            (void)list_wait(l, ex);
            return;
        }
    }
    struct api_list *l = list_new(api, list, ex);
    if (l != NULL) {
        l->shared = true;
        list_begin(l, ex);
    }
}

/* --- The role's --- */

static void on_accounts(void *data, const struct view_event *event)
{
    struct api *api = data;
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK && outcome != NULL && outcome->channel != NULL) {
        api->accounts_version++;
    }
}

int api_lists_open(struct api *api, struct error *err)
{
    list_init(&api->lists);
    api->list_timer.data = api;
    api->accounts.data = api;
    api->accounts.event = on_accounts;
    views_listen(api->node->views, VIEW_ACCOUNTS, &api->accounts);
    int rc = env_timer_init(api->node->env, &api->list_timer);
    return rc == 0 ? 0 : error_set(err, rc, "api: timer");
}

void api_lists_close(struct api *api)
{
    views_unlisten(&api->accounts);
    env_timer_close(&api->list_timer);
    while (!list_empty(&api->lists)) {
        list_answer(list_entry(api->lists.next, struct api_list, link), NULL, WEIR_ECLOSED);
    }
    http_body_unref(api->shared);
    api->shared = NULL;
}
