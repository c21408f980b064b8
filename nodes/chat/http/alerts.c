/* The events for a room's overlays, for the bearer of their key. The home selects them, so neither
 * the overlay nor a relay on the way gets anything else of a protected room. */
#include "nodes/chat/http/alerts.h"

#include <string.h>
#include <sys/param.h>

#include "net/http/caching.h"
#include "nodes/chat/chat_priv.h"
#include "nodes/chat/earlier.h"
#include "nodes/chat/http/refusal.h"
#include "nodes/runtime/json/out.h"
#include "nodes/site/alerts/keys.h"
#include "nodes/site/audience/right.h"
#include "views/stop/stop.h"

#define ITEMS_MAX  500 /* read for one response */
#define RECENT     50  /* items with which a new chat overlay begins */
#define ANSWER_MAX (4u << 20)

struct page {
    struct views *views;
    enum overlay overlay;
    struct account_channel channel;
    int64_t earlier_ms; /* messages before it were for another audience */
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

static bool is_for_alerts(const struct page *page, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    if (r->body_case == CHAT_BODY(DELETE)) {
        return chat_at(page->views, r->room, r->delete_->offset, is_alert, NULL) == 1;
    }
    return is_alert(NULL, item);
}

static bool is_for_chat(const struct page *page, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    switch (r->body_case) {
    case CHAT_BODY(MESSAGE):
    case CHAT_BODY(DELETE):
    case CHAT_BODY(BAN):
    case CHAT_BODY(PURGE):
    case CHAT_BODY(UNDO):
    case CHAT_BODY(EMOTE):
        return item->append_ms >= page->earlier_ms;
    default:
        return false;
    }
}

static int put_item(void *data, const struct chat_item *item)
{
    struct page *page = data;
    page->n_read++;
    page->from = item->offset + 1;
    if (page->overlay == OVERLAY_CHAT ? is_for_chat(page, item) : is_for_alerts(page, item)) {
        json_put_comma(&page->out);
        chat_stored_put(&page->out, page->views, item, page->channel.owner);
    }
    return 0;
}

static int reach_back(void *data, const struct chat_item *item)
{
    struct page *page = data;
    page->from = item->offset;
    return 0;
}

static int prepare_chat(struct page *page, const struct endpoint_call *call)
{
    page->earlier_ms = earlier_until_ms(page->views, call->name);
    int rc = accounts_channel(page->views, call->name, &page->channel);
    if (rc != 0 || http_query(call->ex, "from") != NULL) {
        return rc;
    }
    return chat_before(page->views, call->name, INT64_MAX, RECENT, reach_back, page);
}

static int render(struct page *page, const struct chat *chat, const struct endpoint_call *call)
{
    const char *room = call->name;
    int64_t end = views_offset(page->views, VIEW_CHAT, chat_partition(page->views, room));
    page->from = (int64_t)endpoint_number(call, "from", (uint64_t)end);
    int rc = page->overlay == OVERLAY_CHAT ? prepare_chat(page, call) : 0;
    if (rc != 0) {
        return rc;
    }
    bytes_printf(&page->out, "{\"events\":[");
    rc = chat_from(page->views, room, page->from, ITEMS_MAX, put_item, page);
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

static void serve(const struct endpoint_call *call, enum overlay overlay)
{
    struct chat *chat = call->role;
    struct page page = {.views = chat->views, .overlay = overlay};
    http_keep_private(call->ex);
    if (!chat_http_check_query(call)) {
        return;
    }
    const char *key = http_query(call->ex, "key");
    int rc = WEIR_EUNAVAILABLE;
    if (views_running_are_ready(page.views) && source_views_stop(chat, call->name) == NULL) {
        rc = overlay_key_check(chat->node, overlay, call->name, key != NULL ? key : "");
    }
    if (rc == WEIR_EAUTH) {
        chat_http_refuse(call->ex, 403, "forbidden", "this key is wrong, or has been replaced");
        return;
    }
    bytes_init(&page.out, ANSWER_MAX);
    if (rc != 0 || render(&page, chat, call) != 0) {
        bytes_close(&page.out);
        chat_http_refuse(call->ex, 503, "unavailable",
                         overlay == OVERLAY_CHAT ? "the chat can't be read now"
                                                 : "the alerts can't be read now");
        return;
    }
    http_respond(call->ex, 200, "application/json", HTTP_OPEN,
                 http_body_new(page.out.data, page.out.len));
}

void chat_serve_alerts(const struct endpoint_call *call)
{
    serve(call, OVERLAY_ALERTS);
}

void chat_serve_overlay(const struct endpoint_call *call)
{
    serve(call, OVERLAY_CHAT);
}
