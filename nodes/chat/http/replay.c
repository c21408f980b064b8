/* The chat of a recording by position (docs/reference/recordings.md#chat-replay). */
#include "views/chat/replay.h"
#include "nodes/chat/chat_priv.h"
#include "nodes/chat/http/refusal.h"
#include "nodes/runtime/json/out.h"
#include "views/accounts/accounts.h"
#include "views/recording/recording.h"
#include "views/stop/stop.h"

#define WINDOW_MS        10000
#define WINDOW_MS_MAX    30000
#define ITEMS_MAX        1000 /* read in each direction */
#define ANSWER_MAX       (16u << 20)
#define TIMEOUT_REACH_MS 3600000 /* a timeout hides its user's messages of this time before it */
#define MISTAKE_MS       60000   /* a ban that is lifted within this time hides nothing */

struct replay {
    struct views *views;
    struct recording recording;
    struct account_channel channel;
    struct bytes out;
    int64_t from_ms; /* by the log's clock */
    uint64_t history;
    unsigned n_read;
};

struct ban_search {
    const struct chat_item *item;
    int64_t lifted_ms; /* by the next unban */
};

/* 1: a ban has removed the message; 2: none has. */
static int find_ban(void *data, int64_t offset, const Weir__ChatAction *a)
{
    struct ban_search *s = data;
    if (offset < s->item->offset || a->undone_by[0] != '\0') {
        return offset < s->item->offset ? 2 : 0;
    }
    s->lifted_ms = a->record->body_case == CHAT_BODY(UNBAN) ? a->time : s->lifted_ms;
    if (a->record->body_case != CHAT_BODY(BAN) || s->lifted_ms - a->time <= MISTAKE_MS) {
        return 0;
    }
    return (a->record->ban->seconds == 0 && s->lifted_ms == INT64_MAX) ||
           a->time - s->item->append_ms <= TIMEOUT_REACH_MS;
}

static int is_removed(void *data, const struct chat_item *item)
{
    const struct replay *r = data;
    struct ban_search search = {item, INT64_MAX};
    const struct chat_listing listing = {
        CHAT_LOG, r->channel.name, chat_field(item->record, "user"), INT64_MAX, find_ban, &search};
    int rc = item->deleted_by != NULL || chat_author_is_hidden(r->views, item)
                 ? 1
                 : chat_list(r->views, &listing);
    return rc != 0 && rc != 2;
}

static int is_hidden(void *data, const struct chat_item *item)
{
    struct replay *r = data;
    int64_t at_ms = 0;
    return is_removed(r, item) ||
           (r->recording.n_cuts > 0 &&
            (recording_position_of(&r->recording, item->append_ms, &at_ms) != 0 ||
             recording_is_cut(&r->recording, at_ms)));
}

static int reach_back(void *data, const struct chat_item *item)
{
    struct replay *r = data;
    if (r->history == 0 || ++r->n_read > ITEMS_MAX / 4) {
        return 1;
    }
    r->history -= !is_hidden(r, item);
    r->from_ms = item->append_ms;
    return 0;
}

static int put_item(void *data, const struct chat_item *item)
{
    struct replay *r = data;
    struct chat_item shown = *item;
    Weir__ChatRecord record = *(const Weir__ChatRecord *)item->record;
    Weir__ChatMessage message;
    int64_t at_ms = 0;
    if (++r->n_read > ITEMS_MAX || is_hidden(r, item)) {
        return r->n_read > ITEMS_MAX;
    }
    if (record.body_case == CHAT_BODY(MESSAGE) && record.message->reply_user[0] != '\0' &&
        chat_at(r->views, record.room, record.message->reply_to, is_hidden, r) != 0) {
        message = *record.message;
        message.reply_to = -1; /* without the quotation */
        record.message = &message;
        shown.record = &record;
    }
    int rc = recording_position_of(&r->recording, item->append_ms, &at_ms);
    json_put_comma(&r->out);
    bytes_printf(&r->out, "{\"at_ms\":%lld,\"event\":", (long long)at_ms);
    chat_stored_put(&r->out, r->views, &shown, r->channel.owner);
    bytes_put_u8(&r->out, '}');
    return rc;
}

static int render(struct replay *r, int64_t from, int64_t to)
{
    const char *room = r->channel.name;
    int64_t to_ms = 0;
    if (lifecycle_is_upload(&r->recording.broadcast)) {
        bytes_printf(&r->out, "{\"items\":[]}");
        return bytes_error(&r->out);
    }
    int rc = recording_time_of(&r->recording, from, &r->from_ms);
    rc = rc == 0 ? recording_time_of(&r->recording, to, &to_ms) : rc;
    if (rc == 0) {
        rc = chat_replay(r->views, room, r->recording.broadcast.started_ms, r->from_ms, true,
                         reach_back, r);
    }
    r->from_ms = from == 0 ? r->recording.broadcast.started_ms : r->from_ms;
    r->n_read = 0;
    bytes_printf(&r->out, "{\"items\":[");
    rc = rc >= 0 ? chat_replay(r->views, room, r->from_ms, to_ms, false, put_item, r) : rc;
    bytes_printf(&r->out, "]}");
    return rc < 0 ? rc : bytes_error(&r->out);
}

void chat_serve_replay(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct replay r = {.views = ((struct chat *)call->role)->views};
    const char *name = call->name;
    if (!chat_http_check_query(call)) {
        return;
    }
    uint64_t id = node_id_parse(call->id), from = endpoint_number(call, "from_ms", 0);
    uint64_t to = endpoint_number(call, "to_ms", from + WINDOW_MS);
    r.history = endpoint_number(call, "history", 0);
    if (to < from || to > from + WINDOW_MS_MAX) {
        chat_http_refuse(ex, 400, "malformed", "to_ms: expected up to 30000 after from_ms");
        return;
    }
    bytes_init(&r.out, ANSWER_MAX);
    int rc = views_running_are_ready(r.views)
                 ? recording_open_listed(r.views, name, id, &r.recording)
                 : WEIR_EUNAVAILABLE;
    rc = rc == 0 ? accounts_channel(r.views, name, &r.channel) : rc;
    rc = rc == 0 ? render(&r, (int64_t)from, (int64_t)to) : rc;
    recording_close(&r.recording);
    const struct http_entity entity = {.body = http_body_new(r.out.data, r.out.len),
                                       .content_type = "application/json",
                                       .headers = "Cache-Control: no-cache\r\n" HTTP_OPEN,
                                       .compress = true};
    if (rc != 0 || entity.body == NULL) {
        http_body_unref(entity.body);
        chat_http_refuse(ex, rc == WEIR_ENOTFOUND ? 404 : 503,
                         rc == WEIR_ENOTFOUND ? "not_found" : "unavailable",
                         rc == WEIR_ENOTFOUND ? "no such broadcast" : "the chat can't be read now");
    } else {
        http_respond_entity(ex, &entity);
    }
}
