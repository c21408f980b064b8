/* Passes each folded record to the rooms of this node. */
#include <string.h>

#include "nodes/chat/evasion.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/json_out.h"
#include "nodes/chat/members.h"
#include "nodes/chat/policy.h"

/* False: the room's viewers don't get this event. They may get the number of such messages
 * instead. */
static bool in_sample(struct room *room, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    if (r->body_case != CHAT_BODY(MESSAGE) || r->message->exempt ||
        sample_admit(&room->sample, room->chat->node->config->chat_sample_per_s, item->append_ms)) {
        return true;
    }
    uint32_t skipped = sample_report(&room->sample, item->append_ms);
    if (skipped > 0) {
        struct bytes json = answer_begin("sampled", room->name, NULL);
        json_put_number(&json, "offset", item->offset);
        json_put_number(&json, "time", item->append_ms);
        json_put_number(&json, "skipped", skipped);
        bytes_put_u8(&json, '}');
        room_append(room, item->offset, &json);
        bytes_close(&json);
    }
    return false;
}

/* These frames are no events of the room: they have no offset and are not resumed. */
static void tell_moderation(struct room *room, const Weir__ChatRecord *r, const char *reviewed)
{
    for (uint32_t i = 0; i < room->n_subs; i++) {
        const struct sub *sub = room->subs[i];
        if (sub->moderating) {
            struct bytes json = answer_begin("moderation", room->name, NULL);
            conn_answer(sub->conn, &json);
        }
        if (reviewed != NULL && strcmp(sub->conn->user, reviewed) == 0) {
            struct bytes json = answer_begin("reviewed", room->name, NULL);
            members_put(&json, "allow", chat_body(r));
            conn_answer(sub->conn, &json);
        }
    }
}

static void react(struct chat *chat, const Weir__ChatRecord *r, int64_t offset)
{
    switch (r->body_case) {
    case CHAT_BODY(MESSAGE):
        irc_skip_echo(chat, r, offset);
        break;
    case CHAT_BODY(BAN):
        evasion_on_ban(chat, r->room, r->ban->user);
        break;
    case CHAT_BODY(FILTER):
    case CHAT_BODY(BAN_LIST):
    case CHAT_BODY(EMOTE):
    case CHAT_BODY(UNDO):
    case CHAT_BODY(ERASE):
        policy_changed(chat, r->room);
        break;
    case CHAT_BODY(CONTEST):
    case CHAT_BODY(VOTE):
        policy_contested(chat, r->room);
        break;
    default:
        break;
    }
}

static bool removes_text(const Weir__ChatRecord *r)
{
    return r->body_case == CHAT_BODY(DELETE) || r->body_case == CHAT_BODY(PURGE) ||
           r->body_case == CHAT_BODY(UNDO) || r->body_case == CHAT_BODY(ERASE) ||
           r->body_case == CHAT_BODY(ERASE_USER);
}

void chat_on_event(void *data, const struct view_event *event)
{
    struct chat *chat = data;
    const struct chat_outcome *outcome = event->outcome;
    chat->log_ms = event->append_ms > chat->log_ms ? event->append_ms : chat->log_ms;
    if (event->record == NULL || event->verdict != VERDICT_OK) {
        return;
    }
    const struct chat_item item = {.offset = event->offset,
                                   .append_ms = event->append_ms,
                                   .record = outcome->shown,
                                   .badge = outcome->badge,
                                   .flags = outcome->flags};
    react(chat, event->record, event->offset);
    bytes_reset(&chat->scratch);
    for (struct room *room = NULL; (room = room_next(chat, outcome->room, room)) != NULL;) {
        if (removes_text(event->record)) {
            room->redacted = event->offset;
        }
        if (outcome->for_moderators) {
            tell_moderation(room, event->record, outcome->reviewed);
        }
        if (item.record == NULL || room->format == FORMAT_REMOTE ||
            (room->format == FORMAT_SAMPLED && !in_sample(room, &item))) {
            continue;
        }
        if (chat->scratch.len == 0) {
            chat_event_put(&chat->scratch, chat->views, &item, room->owner);
        }
        room_append(room, event->offset, &chat->scratch);
    }
}
