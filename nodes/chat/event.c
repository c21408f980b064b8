/* Events of a room as the JSON that clients see (docs/reference/chat.md). */
#include <stdio.h>
#include <string.h>

#include "nodes/chat/chat_priv.h"
#include "nodes/chat/earlier.h"
#include "nodes/chat/shown_names.h"
#include "nodes/runtime/json/chat.h"
#include "nodes/runtime/json/members.h"
#include "nodes/runtime/json/out.h"
#include "proto/messages.h"

#define ANONYMOUS "Somebody"

struct event {
    struct bytes *out;
    struct views *views;
    const struct chat_item *item;
    const char *owner;
};

/* --- Other messages that an event refers to. The text of a deleted one is left out. --- */

/* The restoration of a message, or of a pin, must not show it to a later audience. */
static bool is_for_other_audience(const struct event *e, const struct chat_item *quoted)
{
    const Weir__ChatRecord *r = quoted->record;
    int64_t until_ms = earlier_until_ms(e->views, r->room);
    return quoted->append_ms < until_ms && e->item->append_ms >= until_ms;
}

static bool shows_quote(const struct event *e, const struct chat_item *item)
{
    return item->deleted_by == NULL && !chat_author_is_hidden(e->views, item) &&
           !is_for_other_audience(e, item);
}

static int put_quote(void *data, const struct chat_item *item)
{
    const struct event *e = data;
    bool is_shown = shows_quote(e, item);
    json_put_member(e->out, "text", is_shown ? chat_field(item->record, "text") : "");
    if (is_shown) {
        chat_json_put_details(e->out, item->record);
    }
    return 1;
}

static void quote(const struct event *e, const char *room, int64_t offset)
{
    struct event same = *e;
    if (chat_at(e->views, room, offset, put_quote, &same) != 1) {
        json_put_member(e->out, "text", "");
    }
}

static int put_author(void *out, const struct chat_item *item)
{
    json_put_member(out, "user", chat_field(item->record, "user"));
    return 0;
}

/* --- Members that are not fields of the record --- */

static void put_text(const struct event *e, const char *text)
{
    json_put_member(e->out, "text", e->item->deleted_by == NULL ? text : "");
    if (e->item->deleted_by != NULL && e->item->deleted_by[0] != '\0') {
        json_put_member(e->out, "deleted_by", e->item->deleted_by);
    }
}

static void put_message(const struct event *e, const Weir__ChatRecord *r)
{
    const Weir__ChatMessage *m = r->message;
    json_put_member(e->out, "user", m->user);
    json_put_member(e->out, "display_name", m->display_name[0] != '\0' ? m->display_name : m->user);
    if (m->shown_name_version != 0 && e->item->deleted_by == NULL) {
        shown_names_put(e->out, e->views, m);
    }
    put_text(e, m->text);
    json_put_member(e->out, "nonce", m->nonce);
    const char *role = strcmp(e->owner, m->user) == 0 ? "owner" : m->role;
    chat_json_put_appearance(e->out, m, role, &e->item->badge, e->item->flags);
    if (m->n_emotes > 0) {
        members_put(e->out, "emotes", &m->base);
    }
    if (m->reply_user[0] != '\0') {
        bytes_printf(e->out, ",\"reply\":{\"target\":%lld", (long long)m->reply_to);
        json_put_member(e->out, "user", m->reply_user);
        quote(e, r->room, m->reply_to);
        bytes_put_u8(e->out, '}');
    }
}

static void put_ban(const struct event *e, const Weir__ChatRecord *r)
{
    json_put_number(e->out, "until",
                    r->ban->seconds == 0 ? 0
                                         : e->item->append_ms + (int64_t)r->ban->seconds * 1000);
}

static void put_deleted(const struct event *e, const Weir__ChatRecord *r)
{
    json_put_number(e->out, "target", r->delete_->offset);
    (void)chat_at(e->views, r->room, r->delete_->offset, put_author, e->out);
}

static void put_restored(const struct event *e, const Weir__ChatRecord *r)
{
    json_put_number(e->out, "target", r->restore->offset);
    quote(e, r->room, r->restore->offset);
}

static int put_pinned(void *data, const struct chat_item *item)
{
    const struct event *e = data;
    const Weir__ChatRecord *r = item->record;
    if (r->body_case == CHAT_BODY(MESSAGE) && r->message->n_emotes > 0 && shows_quote(e, item)) {
        members_put(e->out, "emotes", &r->message->base);
    }
    return put_quote(data, item);
}

static void put_pin(const struct event *e, const Weir__ChatRecord *r)
{
    bool is_hidden = accounts_hides_author(e->views, r->pin->user, INT64_MAX);
    struct event same = *e;
    if (chat_at(e->views, r->room, r->pin->target, put_pinned, &same) != 1) {
        json_put_member(e->out, "text", is_hidden ? "" : r->pin->text);
    }
}

/* Moderators can read what one of them has deleted. */
static int put_allowed(void *out, const struct chat_item *item)
{
    json_put_member(out, "text", chat_withdrawn(item) ? "" : chat_field(item->record, "text"));
    return 1;
}

/* An allowed message is the item at the review's offset. */
static void put_review(const struct event *e, const Weir__ChatRecord *r)
{
    if (accounts_hides_author(e->views, r->review->user, e->item->append_ms)) {
        json_put_member(e->out, "text", "");
    } else if (chat_at(e->views, r->room, e->item->offset, put_allowed, e->out) != 1) {
        json_put_member(e->out, "text", r->review->text);
    }
}

static void put_notice(const struct event *e, const Weir__ChatRecord *r)
{
    put_text(e, r->notice->text);
    if (e->item->deleted_by == NULL && r->notice->text[0] != '\0') {
        chat_json_put_details(e->out, r);
    }
    members_put(e->out, r->notice->gift ? "gift by" : "", &r->notice->base);
    members_put(e->out, r->notice->count ? "count index" : "", &r->notice->base);
}

static void put_setting(const struct event *e, const Weir__ChatRecord *r)
{
    json_put_member(e->out, "setting", chat_setting_infos[r->set->setting].name);
}

static void put_changes(const struct event *e, const Weir__ChatRecord *r)
{
    struct chat_item item = *e->item;
    bytes_printf(e->out, ",\"changes\":[");
    for (size_t i = 0; i < r->undo->n_changes; i++) {
        Weir__ChatRecord *change =
            weir__chat_record__unpack(NULL, r->undo->changes[i].len, r->undo->changes[i].data);
        if (change == NULL) {
            e->out->error = WEIR_ENOMEM;
            return;
        }
        item.record = change;
        json_put_comma(e->out);
        chat_event_put(e->out, e->views, &item, e->owner);
        weir__chat_record__free_unpacked(change, NULL);
    }
    bytes_put_u8(e->out, ']');
}

static void put_copy(const struct event *e, const Weir__ChatRecord *r)
{
    static const char *const members[][2] = {
        {"follow", "user again"},    {"title", "title category"},   {"stream_start", "broadcast"},
        {"stream_end", "broadcast"}, {"raided", "channel viewers"},
    };
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        if (strcmp(members[i][0], r->copy->kind) == 0) {
            members_put(e->out, members[i][1], &r->copy->base);
        }
    }
    if (strcmp(r->copy->kind, "test_alert") == 0 && r->copy->category[0] != '\0') {
        json_put_member(e->out, "kind", r->copy->category);
    }
}

/* Records that the room keeps, or that moderators list. */
static const struct {
    const char *type; /* NULL: the record's `kind` */
    const char *members;
    void (*more)(const struct event *e, const Weir__ChatRecord *r);
} events[] = {
    [CHAT_BODY(MESSAGE)] = {"message", "", put_message},
    [CHAT_BODY(BAN)] = {"ban", "user by reason seconds", put_ban},
    [CHAT_BODY(UNBAN)] = {"unban", "user by", NULL},
    [CHAT_BODY(DELETE)] = {"deleted", "by", put_deleted},
    [CHAT_BODY(NOTICE)] = {"notice", "kind user tier months", put_notice},
    [CHAT_BODY(SLOW)] = {"slow", "seconds by", NULL},
    [CHAT_BODY(RESTORE)] = {"restored", "by", put_restored},
    [CHAT_BODY(SET)] = {"setting", "value by", put_setting},
    [CHAT_BODY(PIN)] = {"pin", "target by user", put_pin},
    [CHAT_BODY(PURGE)] = {"purged", "user by", NULL},
    [CHAT_BODY(REVIEW)] = {"review", "target allow by user", put_review},
    [CHAT_BODY(FILTER)] = {"filter", "pattern regex exceptions action by", NULL},
    [CHAT_BODY(BAN_LIST)] = {"ban_list", "channel on by", NULL},
    [CHAT_BODY(EMOTE)] = {"emote", "name tier removed version", NULL},
    [CHAT_BODY(UNDO)] = {"undone", "moderator target by", put_changes},
    [CHAT_BODY(CONTEST)] = {NULL, "id title options by ends status votes points winner", NULL},
    [CHAT_BODY(DECIDE)] = {"decide", "id status winner by", NULL},
    [CHAT_BODY(RAID)] = {"raid", "channel viewers by", NULL},
    [CHAT_BODY(COPY)] = {NULL, "", put_copy},
    [CHAT_BODY(STAGE_ACTION)] = {"stage", "action speaker user by", NULL},
};

void chat_event_put(struct bytes *out, struct views *views, const struct chat_item *item,
                    const char *owner)
{
    const Weir__ChatRecord *r = item->record;
    const char *type = events[r->body_case].type;
    json_put_raw(out, "{\"type\":");
    json_put_string(out, type != NULL ? type : chat_field(r, "kind"));
    if (item->offset >= 0) {
        json_put_member(out, "room", r->room);
        json_put_number(out, "offset", item->offset);
        json_put_number(out, "time", item->append_ms);
    }
    members_put(out, events[r->body_case].members, chat_body(r));
    if (events[r->body_case].more != NULL) {
        events[r->body_case].more(&(struct event){out, views, item, owner}, r);
    }
    bytes_put_u8(out, '}');
}

bool chat_author_is_hidden(struct views *views, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    bool is_notice = r->body_case == CHAT_BODY(NOTICE);
    if (is_notice && strcmp(r->notice->kind, CHAT_NOTICE_TIP) == 0 &&
        strcmp(r->notice->user, r->room) == 0) {
        return chat_json_hides_payer(views, r->notice, item->append_ms);
    }
    return (is_notice || r->body_case == CHAT_BODY(MESSAGE)) &&
           accounts_hides_author(views, chat_field(r, "user"), item->append_ms);
}

/* A subscription or a gift. Its text begins with the giver's name. */
static void put_stored_sub(struct bytes *out, struct views *views, const struct chat_item *item,
                           const char *owner)
{
    struct chat_item shown = *item;
    Weir__ChatRecord r = *(const Weir__ChatRecord *)item->record;
    Weir__ChatNotice n = *r.notice;
    char text[sizeof(ANONYMOUS) + CHAT_NOTICE_TEXT_MAX];
    size_t by_len = strlen(n.by);
    if (accounts_hides_author(views, n.by, item->append_ms)) {
        text[0] = '\0';
        if (strncmp(n.text, n.by, by_len) == 0) {
            (void)snprintf(text, sizeof(text), ANONYMOUS "%s", n.text + by_len);
        }
        n.text = text;
        n.by = message_text("");
    }
    if (accounts_hides_author(views, n.user, item->append_ms)) {
        n.user = n.text = message_text("");
    }
    r.notice = &n;
    shown.record = &r;
    chat_event_put(out, views, &shown, owner);
}

void chat_stored_put(struct bytes *out, struct views *views, const struct chat_item *item,
                     const char *owner)
{
    const Weir__ChatRecord *r = item->record;
    struct chat_item shown = *item;
    struct chat_draft d;
    if (r->body_case == CHAT_BODY(NOTICE) && strcmp(r->notice->kind, CHAT_NOTICE_TIP) != 0) {
        put_stored_sub(out, views, item, owner);
        return;
    }
    if (r->body_case == CHAT_BODY(COPY) &&
        accounts_hides_author(views, r->copy->user, item->append_ms)) {
        chat_draft(&d, r->room, CHAT_BODY(COPY));
        d.copy = *r->copy;
        d.copy.user = message_text("");
        shown.record = &d.record;
    } else if (item->deleted_by == NULL && chat_author_is_hidden(views, item)) {
        shown.deleted_by = chat_field(r, "user");
    }
    chat_event_put(out, views, &shown, owner);
}
