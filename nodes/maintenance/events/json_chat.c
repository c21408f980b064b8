/* Events of `weir.chat`. They have the names and members that the gateway sends to viewers
 * (nodes/chat/event.c), without the reasons of bans and without quotes. A quote would keep a text
 * beyond its message's retention, and after its deletion. */
#include <string.h>

#include "nodes/maintenance/events/json.h"
#include "nodes/runtime/json/chat.h"
#include "nodes/runtime/json/members.h"
#include "nodes/runtime/json/out.h"
#include "views/accounts/standing.h"
#include "views/chat/room.h"
#include "views/chat/settings.h"

/* --- Text that has been removed since its record --- */

static bool is_late(const struct event_input *in)
{
    return in->folded != in->current;
}

static bool is_hidden(const struct event_input *in, const char *user)
{
    return accounts_hides_author(in->current, user, in->event->append_ms);
}

static int is_deleted(void *unused, const struct chat_item *item)
{
    (void)unused;
    return item->deleted_by != NULL;
}

static void take_erasure(void *ret_offset, const struct chat_state *state)
{
    *(int64_t *)ret_offset = state->erased;
}

/* A late event must not bring back what the node's view has deleted meanwhile. */
static bool is_removed(const struct event_input *in, const char *room)
{
    int64_t erased = 0;
    if (!is_late(in)) {
        return false;
    }
    (void)chat_state(in->current, room, "", take_erasure, &erased);
    return erased > in->event->offset ||
           chat_at(in->current, room, in->event->offset, is_deleted, NULL) == 1;
}

static bool payer_is_hidden(const struct event_input *in, const Weir__ChatNotice *n)
{
    return is_late(in) && strcmp(n->kind, CHAT_NOTICE_TIP) == 0 &&
           chat_json_hides_payer(in->current, n, in->event->append_ms);
}

/* --- Messages --- */

static void put_message(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    const Weir__ChatMessage *m = r->message;
    const struct chat_outcome *outcome = in->event->outcome;
    bool has_text = !is_hidden(in, m->user) && !is_removed(in, r->room);
    json_put_member(out, "user", m->user);
    json_put_member(out, "display_name", m->display_name[0] != '\0' ? m->display_name : m->user);
    json_put_member(out, "text", has_text ? m->text : "");
    json_put_member(out, "nonce", m->nonce);
    chat_json_put_appearance(out, m, m->role, &outcome->badge, outcome->flags);
    if (m->n_emotes > 0 && has_text) {
        members_put(out, "emotes", &m->base);
    }
    if (m->reply_user[0] != '\0') {
        bytes_printf(out, ",\"reply\":{\"target\":%lld", (long long)m->reply_to);
        json_put_member(out, "user", m->reply_user);
        bytes_put_u8(out, '}');
    }
}

/* The text of a subscription's notice has the names of its giver and its recipient. */
static void put_notice(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    const Weir__ChatNotice *n = r->notice;
    bool hides_user = is_hidden(in, n->user);
    bool hides_giver = is_hidden(in, n->by);
    bool has_text =
        !hides_user && !hides_giver && !payer_is_hidden(in, n) && !is_removed(in, r->room);
    json_put_member(out, "user", hides_user ? "" : n->user);
    json_put_member(out, "text", has_text ? n->text : "");
    if (has_text) {
        chat_json_put_details(out, r);
    }
    if (n->gift > 0) {
        json_put_number(out, "gift", n->gift);
        json_put_member(out, "by", hides_giver ? "" : n->by);
    }
    if (n->count > 0) {
        members_put(out, "count index", &n->base);
    }
}

/* --- Moderation --- */

static int put_author(void *out, const struct chat_item *item)
{
    json_put_member(out, "user", chat_field(item->record, "user"));
    return 1;
}

static void put_deleted(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    json_put_number(out, "target", r->delete_->offset);
    if (chat_at(in->folded, r->room, r->delete_->offset, put_author, out) != 1) {
        json_put_member(out, "user", "");
    }
}

struct restoring {
    struct bytes *out;
    struct views *views;
};

static int put_restored_text(void *data, const struct chat_item *item)
{
    const struct restoring *s = data;
    if (item->deleted_by != NULL ||
        accounts_hides_author(s->views, chat_field(item->record, "user"), item->append_ms)) {
        return 0;
    }
    json_put_member(s->out, "text", chat_field(item->record, "text"));
    chat_json_put_details(s->out, item->record);
    return 1;
}

static void put_restored(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    struct restoring s = {out, in->current};
    json_put_number(out, "target", r->restore->offset);
    if (chat_at(in->current, r->room, r->restore->offset, put_restored_text, &s) != 1) {
        json_put_member(out, "text", "");
    }
}

static void put_ban(struct bytes *out, const struct event_input *in, const void *record)
{
    int64_t ms = (int64_t)((const Weir__ChatRecord *)record)->ban->seconds * 1000;
    json_put_number(out, "until", ms == 0 ? 0 : in->event->append_ms + ms);
}

static void put_setting(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    (void)in;
    json_put_member(out, "setting", chat_setting_infos[r->set->setting].name);
}

static void put_change(struct bytes *out, const struct event_input *in,
                       const Weir__ChatRecord *change)
{
    const struct event_type *type = event_type_of(&chat_events, change->body_case);
    if (type != NULL && type->name != NULL) {
        json_put_comma(out);
        bytes_printf(out, "{\"type\":\"%s\"", type->name);
        event_put_members(out, type, in, change);
        bytes_put_u8(out, '}');
    }
}

static void put_changes(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatUndo *undo = ((const Weir__ChatRecord *)record)->undo;
    bytes_printf(out, ",\"changes\":[");
    for (size_t i = 0; i < undo->n_changes; i++) {
        Weir__ChatRecord *change =
            weir__chat_record__unpack(NULL, undo->changes[i].len, undo->changes[i].data);
        if (change == NULL) {
            out->error = WEIR_ENOMEM;
            return;
        }
        put_change(out, in, change);
        weir__chat_record__free_unpacked(change, NULL);
    }
    bytes_put_u8(out, ']');
}

/* --- Community --- */

static const char *name_of_contest(const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    (void)in;
    return strcmp(r->contest->kind, "poll") == 0 ? "poll" : "prediction";
}

static const struct copy_kind {
    const char *name, *members;
} copy_kinds[] = {
    {"follow", "again"},         {"title", "title category"},   {"stream_start", "broadcast"},
    {"stream_end", "broadcast"}, {"raided", "channel viewers"},
};

/* NULL: unknown. */
static const struct copy_kind *copy_kind_of(const Weir__ChatRecord *r)
{
    for (size_t i = 0; i < sizeof(copy_kinds) / sizeof(copy_kinds[0]); i++) {
        if (strcmp(copy_kinds[i].name, r->copy->kind) == 0) {
            return &copy_kinds[i];
        }
    }
    return NULL;
}

static const char *name_of_copy(const struct event_input *in, const void *record)
{
    const struct copy_kind *kind = copy_kind_of(record);
    (void)in;
    return kind != NULL ? kind->name : NULL;
}

static void put_copy(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ChatRecord *r = record;
    if (strcmp(r->copy->kind, "follow") == 0) {
        json_put_member(out, "user", is_hidden(in, r->copy->user) ? "" : r->copy->user);
    }
    members_put(out, copy_kind_of(r)->members, &r->copy->base);
}

/* --- The table --- */

#define CONTEST_MEMBERS "id title options by ends status votes points winner"

static const struct event_type types[] = {
    {CHAT_BODY(MESSAGE), "message", .more = put_message},
    {CHAT_BODY(NOTICE), "notice", "kind tier months", .more = put_notice},
    {CHAT_BODY(DELETE), "deleted", "by", .more = put_deleted},
    {CHAT_BODY(RESTORE), "restored", "by", .more = put_restored},
    {CHAT_BODY(PURGE), "purged", .members = "user by"},
    {CHAT_BODY(BAN), "ban", "user by seconds", .more = put_ban},
    {CHAT_BODY(UNBAN), "unban", .members = "user by"},
    {CHAT_BODY(SLOW), "slow", .members = "seconds by"},
    {CHAT_BODY(SET), "setting", "value by", .more = put_setting},
    {CHAT_BODY(PIN), "pin", .members = "target by user"},
    {CHAT_BODY(UNDO), "undone", "moderator target by", .more = put_changes},
    {CHAT_BODY(EMOTE), "emote", .members = "name tier removed"},
    {CHAT_BODY(RAID), "raid", .members = "channel viewers by"},
    {CHAT_BODY(CONTEST), .members = CONTEST_MEMBERS, .name_of = name_of_contest},
    {CHAT_BODY(COPY), .more = put_copy, .name_of = name_of_copy},
    /* Viewers are not told, but readers must delete their copies. */
    {CHAT_BODY(ERASE), .name = "room_erased"},
    {CHAT_BODY(ERASE_USER), "user_erased", .members = "user"},
};

static const void *shown(const struct view_event *event)
{
    return ((const struct chat_outcome *)event->outcome)->shown;
}

const struct event_source chat_events = {
    .view = VIEW_CHAT,
    .topic = EVENT_TOPIC_CHAT,
    .message = &weir__chat_record__descriptor,
    .key = "room",
    .types = types,
    .n_types = sizeof(types) / sizeof(types[0]),
    .shown = shown,
};
