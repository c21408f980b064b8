#include "nodes/api/list.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "nodes/api/homes.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/json/dump.h"

#define SLICE_ITEMS 64  /* half a millisecond */
#define ITEM_BYTES  512 /* a larger one counts as several */
#define LISTS_MAX   64  /* being made */
#define BYTES_MAX   (256u << 20)
#define COPY_ITEMS  4 /* a copied block counts as so many */
/* After a shared list, the next one waits so long for each MiB. More requests then share it, and
 * fewer lists are in memory while they are sent. */
#define REST_US_PER_MIB 20000

/* `next` must not reveal an item that the list hides, so such a cursor is sealed. */
#define SEALED_MARK   '.'
#define SEALED_MEMBER "list_after"

struct shared_answer {
    struct http_body *body;    /* NULL: none yet */
    struct list_blocks blocks; /* of `body` */
    uint64_t version;
    uint64_t rest_end_ns;
    struct api_list *maker; /* of the next one; NULL: none */
    struct list waiting;    /* for it */
};

struct api_lists {
    unsigned n_running;
    unsigned n_long;        /* of those, the rationed ones that are longer than a page */
    struct api_list *large; /* whose turn it is; NULL: none */
    struct list next_large; /* those that wait for it */
    struct view_listener listener;
    uint64_t version; /* grows when a channel changes */
    uint64_t resets;  /* of the view, when a list was last requested */
    struct shared_answer shared;
};

static struct shared_answer *shared_answer_of(const struct api_list *l)
{
    return &l->req->api->lists->shared;
}

bool api_list_spend(struct api_list *l, unsigned n)
{
    l->left -= n < l->left ? n : l->left;
    return l->left == 0;
}

/* True: the item belongs to the next block of the list before. */
static bool ends_block(struct api_list *l, const char *cursor)
{
    l->is_at_block_end = l->until != NULL && list_blocks_compare(&l->blocks, cursor, l->until) > 0;
    return l->is_at_block_end;
}

int api_list_skip(struct api_list *l, const char *cursor)
{
    if (ends_block(l, cursor)) {
        return 1;
    }
    (void)snprintf(l->cursor, sizeof(l->cursor), "%s", cursor);
    /* Nodes before 0.4 can't read a sealed cursor. */
    if (++l->n_skipped >= API_SKIPS_MAX && l->limit != 0 &&
        views_support_all(l->views, VIEW_ACCOUNTS, VIEW_RULES_10)) {
        l->more = l->is_cut = true;
        return 1;
    }
    return api_list_spend(l, 1) ? 1 : 0;
}

int api_list_add(struct api_list *l, json_t *item, const char *cursor)
{
    if (ends_block(l, cursor)) {
        json_decref(item);
        return 1;
    }
    if (l->limit != 0 && l->n == l->limit) {
        json_decref(item);
        l->more = true;
        if (l->n_skipped > 0) {
            memcpy(l->cursor, l->listed, sizeof(l->cursor));
        }
        return 1;
    }
    bool member = l->bracket == '{';
    json_t *whole = member && item != NULL ? JSON_OBJECT(JSON_TAKE(cursor, item)) : item;
    char *text = whole == NULL ? NULL : json_dump_printable(whole);
    json_decref(whole);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    if (l->n++ > 0) {
        bytes_put_u8(&l->out, ',');
    }
    size_t len = strlen(text);
    bytes_put(&l->out, text + member, len - 2 * member); /* without its braces */
    free(text);
    (void)snprintf(l->cursor, sizeof(l->cursor), "%s", cursor);
    memcpy(l->listed, l->cursor, sizeof(l->listed));
    return api_list_spend(l, 1 + (unsigned)(len / ITEM_BYTES)) ? 1 : bytes_error(&l->out);
}

static void send_body(struct api_list *l, struct http_body *body)
{
    struct http_exchange *ex = api_take_exchange(l->req);
    const struct http_entity entity = {
        .body = http_body_ref(body),
        .content_type = "application/json",
        .headers = l->shared ? "Cache-Control: no-cache\r\n" HTTP_OPEN
                             : "Cache-Control: no-store\r\n" HTTP_OPEN,
        .compress = true,
    };
    if (ex != NULL) {
        http_respond_entity(ex, &entity);
    } else {
        api_end_call(l->req, 200, body);
    }
}

/* --- The shared list --- */

static struct list_place place_of(const struct api_list *l)
{
    struct list_place place = {.n_items = l->n, .at = l->out.len};
    const bool fits = str_copy(place.after, sizeof(place.after), l->cursor);
    assert(fits);
    return place;
}

/* 1: the slice is over; 0: the next block must be read. */
static int copy_unchanged_blocks(struct api_list *l)
{
    const struct shared_answer *shared = shared_answer_of(l);
    while (list_blocks_can_copy(&shared->blocks, l->old_block, l->n)) {
        int rc = list_blocks_copy(&l->blocks, &l->out, &shared->blocks, shared->body, l->old_block);
        if (rc != 0) {
            return rc;
        }
        const struct list_place *end = &l->blocks.all[l->blocks.n - 1].end;
        memcpy(l->cursor, end->after, sizeof(end->after));
        l->n = end->n_items;
        l->old_block++;
        if (api_list_spend(l, COPY_ITEMS)) {
            return 1;
        }
    }
    return 0;
}

/* As a step function. */
static int read_block(struct api_list *l)
{
    const struct list_blocks *old = &shared_answer_of(l)->blocks;
    const bool has_end = !old->have_all_changed && l->old_block + 1 < old->n;
    l->until = has_end ? old->all[l->old_block].end.after : NULL;
    l->is_at_block_end = false;
    int rc = l->step(l);
    if (rc <= 0 || bytes_error(&l->out) != 0) {
        return rc < 0 ? rc : bytes_error(&l->out);
    }
    if (l->is_at_block_end) {
        (void)snprintf(l->cursor, sizeof(l->cursor), "%s", l->until);
        l->old_block++;
    }
    const struct list_place place = place_of(l);
    rc = l->is_at_block_end ? list_blocks_flush(&l->blocks, &l->out, &place)
                            : list_blocks_advance(&l->blocks, &l->out, &place);
    return rc != 0 ? rc : 1;
}

static int shared_step(struct api_list *l)
{
    const int rc = l->is_at_block_end ? copy_unchanged_blocks(l) : 0;
    return rc != 0 ? rc : read_block(l);
}

/* False: the request is answered. */
static bool begin_shared(struct api_list *l)
{
    const struct shared_answer *shared = shared_answer_of(l);
    const uint64_t now_ns = env_now_ns(l->req->node->env);
    if (now_ns < shared->rest_end_ns && !api_sleep(l->req, (shared->rest_end_ns - now_ns) / 1000)) {
        return false;
    }
    l->version = l->req->api->lists->version;
    size_t gzip_expected = 0;
    if (shared->body != NULL) { /* a buffer that grows can be copied at once */
        bytes_expect(&l->out, shared->body->len + shared->body->len / 8);
        gzip_expected = shared->body->gzip->len + shared->body->gzip->len / 8;
    }
    list_blocks_begin(&l->blocks, l->views, gzip_expected);
    return true;
}

/* `body` has the text that was in `out`. */
static int share(struct api_list *l, struct http_body *body)
{
    struct shared_answer *shared = shared_answer_of(l);
    int rc = list_blocks_finish(&l->blocks, body);
    if (rc != 0) {
        return rc;
    }
    http_body_unref(shared->body);
    list_blocks_close(&shared->blocks);
    shared->body = http_body_ref(body);
    shared->blocks = l->blocks;
    shared->version = l->version;
    shared->rest_end_ns =
        env_now_ns(l->req->node->env) + (uint64_t)(body->len >> 20) * REST_US_PER_MIB * 1000;
    l->blocks = (struct list_blocks){0};
    l->cursor[0] = '\0';
    return 0;
}

static void note_change(struct api_lists *lists, const char *channel)
{
    struct api_list *maker = lists->shared.maker;
    lists->version++;
    list_blocks_note_change(&lists->shared.blocks, channel);
    if (maker != NULL) {
        list_blocks_note_early_change(&maker->blocks, maker->cursor, channel);
    }
}

static void note_change_of_all(struct api_lists *lists)
{
    lists->version++;
    lists->shared.blocks.have_all_changed = true;
    if (lists->shared.maker != NULL) {
        lists->shared.maker->blocks.have_all_changed = true;
    }
}

/* --- Making it --- */

/* The tag of a large body would otherwise be computed at once, while video waits. */
static void list_sum(struct api_list *l)
{
    if (l->out.len > l->summed) {
        l->crc = crc32c(l->crc, l->out.data + l->summed, l->out.len - l->summed);
        l->summed = l->out.len;
    }
}

static void put_next(struct api_list *l)
{
    char sealed[SEAL_TEXT_MAX];
    if (!l->is_cut) {
        bytes_printf(&l->out, ",\"next\":\"%s\"", l->cursor);
    } else if (seal_to_text(&l->req->api->seal, JSON_OBJECT(JSON_TEXT(SEALED_MEMBER, l->cursor)),
                            sealed)) {
        bytes_printf(&l->out, ",\"next\":\"%c%s\"", SEALED_MARK, sealed);
    } else {
        l->out.error = WEIR_ENOMEM;
    }
}

static int close_text(struct api_list *l)
{
    if (l->bracket != 0) {
        bytes_put_u8(&l->out, l->bracket == '{' ? '}' : ']');
    }
    if (l->end != NULL) {
        l->end(l);
    } else if (l->limit != 0 && l->more) {
        put_next(l);
    } else if (l->limit != 0) {
        bytes_printf(&l->out, ",\"next\":null");
    }
    if (l->req->is_incomplete) {
        bytes_printf(&l->out, ",\"incomplete\":true");
    }
    bytes_put_u8(&l->out, '}');
    if (bytes_error(&l->out) != 0) {
        return bytes_error(&l->out);
    }
    list_sum(l);
    if (!l->shared) {
        return 0;
    }
    const struct list_place end = place_of(l);
    return list_blocks_flush(&l->blocks, &l->out, &end);
}

static void finish(struct api_list *l)
{
    if (!api_check(l->req, close_text(l), l->what)) {
        return;
    }
    struct http_body *body = http_body_new(l->out.data, l->out.len); /* owns the memory */
    bytes_init(&l->out, 0);
    if (body == NULL) {
        (void)api_check(l->req, WEIR_ENOMEM, l->what);
        return;
    }
    if (body->len > API_LARGE_LIST_BYTES) {
        body->tag = (uint64_t)body->len << 32 | l->crc;
    }
    if (!l->shared || api_check(l->req, share(l, body), l->what)) {
        send_body(l, body);
    }
    http_body_unref(body);
}

/* An address pays for a list only afterwards, so it could begin enough to take all LISTS_MAX. */
static int ration(struct api_list *l)
{
    struct api_lists *lists = l->req->api->lists;
    if (!l->is_rationed || l->is_long || l->n + l->n_skipped <= API_PAGE_MAX) {
        return 0;
    }
    if (lists->n_long == API_LONG_LISTS_MAX) {
        return WEIR_EBUSY;
    }
    lists->n_long++;
    l->is_long = true;
    return 0;
}

/* False: the list is finished, or has failed. */
static bool make_slice(struct api_list *l)
{
    struct api_request *req = l->req;
    const uint64_t begin_ns = env_now_ns(req->node->env);
    const bool others_wait = l->shared && !list_empty(&shared_answer_of(l)->waiting);
    if (!api_is_awaited(req) && !others_wait) {
        return false;
    }
    if (!api_check(req, ration(l), "long lists without `limit` or a token")) {
        return false;
    }
    l->left = SLICE_ITEMS;
    const int rc = l->shared ? shared_step(l) : l->step(l);
    if (!api_check(req, rc, l->what)) {
        return false;
    }
    if (rc == 0 || l->more) {
        finish(l);
        return false;
    }
    list_sum(l);
    api_charge(req, begin_ns);
    return true;
}

/* False: the request is answered. */
static bool await_turn(struct api_list *l)
{
    struct api_lists *lists = l->req->api->lists;
    if (!l->takes_turns || l->out.len <= API_LARGE_LIST_BYTES || lists->large == l) {
        return true;
    }
    if (lists->large == NULL) {
        lists->large = l;
        return true;
    }
    if (api_wait(l->req)) {
        list_push_back(&lists->next_large, &l->link);
    }
    return api_await(l->req, "list");
}

static void pass_turn(struct api_lists *lists)
{
    struct list *next = list_pop(&lists->next_large);
    lists->large = next != NULL ? list_entry(next, struct api_list, link) : NULL;
    if (lists->large != NULL) {
        api_resume(lists->large->req);
    }
}

static void release_list(void *list)
{
    struct api_list *l = list;
    struct shared_answer *shared = shared_answer_of(l);
    struct list waiting;
    if (l->is_long) {
        l->req->api->lists->n_long--;
    }
    if (l->req->api->lists->large == l) {
        pass_turn(l->req->api->lists);
    }
    bytes_close(&l->out);
    list_blocks_close(&l->blocks);
    list_init(&waiting);
    if (shared->maker == l) {
        shared->maker = NULL;
        list_move_all(&waiting, &shared->waiting);
    }
    while (!list_empty(&waiting)) {
        api_resume(list_entry(list_pop(&waiting), struct api_list, link)->req);
    }
}

static void end_slices(void *data)
{
    struct api_lists *lists = data;
    lists->n_running--;
}

bool api_begin_slices(struct api_request *req)
{
    struct api_lists *lists = req->api->lists;
    if (!api_check(req, lists->n_running < LISTS_MAX ? 0 : WEIR_EBUSY, "long answers")) {
        return false;
    }
    lists->n_running++;
    return api_own(req, lists, end_slices) != NULL;
}

/* Uses the answer that another request has made, or waits for it. True: this request must make
 * it. */
static bool must_make_shared(struct api_list *l)
{
    struct api_lists *lists = l->req->api->lists;
    struct shared_answer *shared = &lists->shared;
    if (lists->resets != views_resets(l->views, VIEW_ACCOUNTS)) {
        lists->resets = views_resets(l->views, VIEW_ACCOUNTS);
        note_change_of_all(lists);
        l->version = lists->version;
    }
    for (;;) {
        if (shared->body != NULL && shared->version >= l->version) {
            send_body(l, shared->body);
            return false;
        }
        if (shared->maker == NULL) {
            return true;
        }
        if (api_wait(l->req)) {
            list_push_back(&shared->waiting, &l->link);
        }
        if (!api_await(l->req, "list")) {
            return false;
        }
    }
}

void api_list_send(struct api_list *l)
{
    if (l == NULL || !api_await(l->req, "operations")) {
        return;
    }
    struct api_request *req = l->req;
    if ((l->shared && !must_make_shared(l)) || !api_begin_slices(req)) {
        return;
    }
    if (l->shared) {
        shared_answer_of(l)->maker = l;
    }
    if (api_own(req, l, release_list) == NULL || (l->shared && !begin_shared(l))) {
        return;
    }
    bytes_printf(&l->out, "{\"%s\":%s", l->what, (const char[]){l->bracket, '\0'});
    while (make_slice(l)) {
        if (!await_turn(l) || !api_sleep(req, 0)) {
            return;
        }
    }
}

struct api_list *api_list_new(struct api_request *req, const char *what, char bracket,
                              api_list_step step)
{
    struct api_list *l = req->answered ? NULL : api_alloc(req, sizeof(*l));
    if (l != NULL) {
        *l = (struct api_list){.req = req,
                               .views = req->views,
                               .step = step,
                               .what = what,
                               .bracket = bracket,
                               .version = req->api->lists->version};
        bytes_init(&l->out, BYTES_MAX);
    }
    return l;
}

/* False: it is no `next` of this cluster. */
static bool cursor_parse(const struct api_request *req, const char *after,
                         char ret_cursor[API_CURSOR_MAX])
{
    if (after[0] != SEALED_MARK) {
        return str_copy(ret_cursor, API_CURSOR_MAX, after);
    }
    json_t *opened = seal_from_text(&req->api->seal, after + 1);
    const char *cursor = json_string_value(json_object_get(opened, SEALED_MEMBER));
    bool is_valid = cursor != NULL && str_copy(ret_cursor, API_CURSOR_MAX, cursor);
    json_decref(opened);
    return is_valid;
}

struct api_list *api_list_new_paged(struct api_request *req, const char *what, api_list_step step)
{
    static const struct field limit_field = PAGE_LIMIT_FIELD;
    char cursor[API_CURSOR_MAX] = "";
    if (!api_is_awaited(req)) {
        return NULL;
    }
    const json_t *limit = api_query_field(req, &limit_field);
    const char *after = api_query(req, "after");
    if (after != NULL && !cursor_parse(req, after, cursor)) {
        API_MALFORMED(req, "after", "`next` of the page before was expected");
    }
    struct api_list *l = api_list_new(req, what, '[', step);
    if (l != NULL && (limit != NULL || after != NULL)) {
        l->limit = limit != NULL ? (uint64_t)json_integer_value(limit) : API_PAGE_MAX;
        memcpy(l->cursor, cursor, sizeof(l->cursor));
    }
    return l;
}

/* --- The role's --- */

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)topic;
    (void)partition;
    note_change_of_all(data);
}

static void on_accounts(void *data, const struct view_event *event)
{
    struct api_lists *lists = data;
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK || outcome == NULL) {
        return;
    }
    /* The standing of a user or of the site can hide any channel. */
    if (outcome->standing_changed && (outcome->channel == NULL || outcome->user != NULL)) {
        note_change_of_all(lists);
    } else if (outcome->channel != NULL) {
        note_change(lists, outcome->channel);
    }
}

int api_lists_new(struct api *api, struct api_lists **ret_lists, struct error *err)
{
    struct api_lists *lists = calloc(1, sizeof(*lists));
    if (lists == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    list_init(&lists->shared.waiting);
    list_init(&lists->next_large);
    lists->listener =
        (struct view_listener){.data = lists, .event = on_accounts, .skipped = on_skipped};
    views_listen(api->node->views, VIEW_ACCOUNTS, &lists->listener);
    *ret_lists = lists;
    return 0;
}

void api_lists_free(struct api_lists *lists)
{
    if (lists != NULL) {
        views_unlisten(&lists->listener);
        http_body_unref(lists->shared.body);
        list_blocks_close(&lists->shared.blocks);
        free(lists);
    }
}
