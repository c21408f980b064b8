/* A room's alerts, for the bearer of their key. The home selects them, so neither the overlay nor a
 * relay on the way gets anything else of a protected room. */
#include <string.h>
#include <sys/param.h>

#include "net/http/caching.h"
#include "nodes/chat/chat_priv.h"
#include "nodes/chat/http/refusal.h"
#include "nodes/runtime/json/out.h"
#include "nodes/site/audience/address.h"
#include "nodes/site/audience/right.h"
#include "views/stop/stop.h"

#define ITEMS_MAX  500 /* read for one response */
#define ANSWER_MAX (4u << 20)

struct page {
    struct views *views;
    struct bytes out;
    unsigned n_read;
    int64_t from; /* the next offset */
};

static int is_alert(void *data, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    (void)data;
    if (r->body_case != CHAT_BODY(COPY)) {
        return r->body_case == CHAT_BODY(NOTICE);
    }
    const char *kind = r->copy->kind;
    return strcmp(kind, "follow") == 0 || strcmp(kind, "raided") == 0 ||
           strcmp(kind, "test_alert") == 0;
}

static int put_item(void *data, const struct chat_item *item)
{
    struct page *page = data;
    const Weir__ChatRecord *r = item->record;
    bool deletes_alert = r->body_case == CHAT_BODY(DELETE) &&
                         chat_at(page->views, r->room, r->delete_->offset, is_alert, NULL) == 1;
    page->n_read++;
    page->from = item->offset + 1;
    if (deletes_alert || is_alert(NULL, item)) {
        json_put_comma(&page->out);
        chat_stored_put(&page->out, page->views, item, "");
    }
    return 0;
}

static int render(struct page *page, const struct chat *chat, const struct endpoint_call *call)
{
    const char *room = call->name;
    int64_t end = views_offset(page->views, VIEW_CHAT, chat_partition(page->views, room));
    page->from = (int64_t)endpoint_number(call, "from", (uint64_t)end);
    bytes_printf(&page->out, "{\"events\":[");
    int rc = chat_from(page->views, room, page->from, ITEMS_MAX, put_item, page);
    bool has_more = page->n_read == ITEMS_MAX;
    bytes_printf(&page->out, "],\"more\":%s", has_more ? "true" : "false");
    bool is_protected = watch_broadcast_is_protected(page->views, room, WATCH_LIVE);
    bytes_printf(&page->out, ",\"protected\":%s", is_protected ? "true" : "false");
    /* The previous response may be from a home that is ahead of this one. */
    json_put_number(&page->out, "next", has_more ? page->from : MAX(page->from, end));
    json_put_number(&page->out, "now_ms", env_wall_ms(chat->env));
    bytes_put_u8(&page->out, '}');
    return rc < 0 ? rc : bytes_error(&page->out);
}

void chat_serve_alerts(const struct endpoint_call *call)
{
    struct chat *chat = call->role;
    struct page page = {.views = chat->views};
    http_keep_private(call->ex);
    if (!chat_http_check_query(call)) {
        return;
    }
    const char *key = http_query(call->ex, "key");
    int rc = WEIR_EUNAVAILABLE;
    if (views_running_are_ready(page.views) && source_views_stop(chat, call->name) == NULL) {
        rc = alerts_key_check(chat->node, call->name, key != NULL ? key : "");
    }
    if (rc == WEIR_EAUTH) {
        chat_http_refuse(call->ex, 403, "forbidden", "this key is wrong, or has been replaced");
        return;
    }
    bytes_init(&page.out, ANSWER_MAX);
    if (rc != 0 || render(&page, chat, call) != 0) {
        bytes_close(&page.out);
        chat_http_refuse(call->ex, 503, "unavailable", "the alerts can't be read now");
        return;
    }
    http_respond(call->ex, 200, "application/json", HTTP_OPEN,
                 http_body_new(page.out.data, page.out.len));
}
