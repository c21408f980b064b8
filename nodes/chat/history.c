/* The answer `history`. */
#include "nodes/chat/chat_priv.h"
#include "nodes/runtime/json/out.h"

#define ITEMS_BYTES_MAX (CHAT_OUT_MAX / 2)

_Static_assert(CHAT_HISTORY_MAX <= SOURCE_PAGE_MAX, "an answer is one page");

/* Newest first, as many as fit. */
struct items {
    struct bytes json;
    size_t starts[CHAT_HISTORY_MAX + 1];
    unsigned n;
};

static bool on_item(void *data, const struct room_event *event)
{
    struct items *items = data;
    bytes_put(&items->json, event->json.data, event->json.len);
    if (bytes_error(&items->json) != 0) {
        return false;
    }
    items->starts[++items->n] = items->json.len;
    return true;
}

static void put_answer(struct history *history, const struct items *items)
{
    struct bytes *out = &history->answer;
    bool has_more = items->n == history->limit || bytes_error(&items->json) != 0;
    *out = answer_begin("history", history->room, history->nonce);
    bytes_printf(out, ",\"more\":%s,\"items\":[", has_more ? "true" : "false");
    for (unsigned i = items->n; i > 0; i--) {
        json_put_comma(out);
        bytes_put(out, items->json.data + items->starts[i - 1],
                  items->starts[i] - items->starts[i - 1]);
    }
    bytes_printf(out, "]}");
}

int history_read(struct conn *c, struct history *history, struct source_wait *wait)
{
    uint64_t began_ns = env_now_ns(c->chat->env);
    struct items items = {.n = 0};
    struct source_page page = {.limit = history->limit, .cb = on_item, .data = &items};
    bytes_init(&items.json, ITEMS_BYTES_MAX);
    int rc = c->chat->source->read_before(c->chat, history->room, history->before, wait, &page);
    if (rc == 0) {
        put_answer(history, &items);
        conn_charge(c, began_ns);
    }
    bytes_close(&items.json);
    return rc;
}
