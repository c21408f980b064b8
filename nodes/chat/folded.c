/* What a node does for each folded record of the chat view. */
#include <string.h>

#include "nodes/chat/evasion.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/policy.h"
#include "nodes/runtime/json/members.h"

static bool invites(const Weir__ChatRecord *r, const char *user)
{
    return r->body_case == CHAT_BODY(STAGE_ACTION) && user[0] != '\0' &&
           strcmp(r->stage_action->action, "invite") == 0 &&
           strcmp(r->stage_action->user, user) == 0;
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
        if (invites(r, sub->conn->user)) {
            struct bytes json = answer_begin("invited", room->name, NULL);
            conn_answer(sub->conn, &json);
        }
    }
}

static void note_votes(struct chat *chat, const Weir__ChatCombined *m)
{
    for (size_t i = 0; i < m->n_entries; i++) {
        if (m->entries[i]->vote != NULL && name_valid(m->entries[i]->room)) {
            policy_contested(chat, m->entries[i]->room);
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
    case CHAT_BODY(COMBINED):
        note_votes(chat, r->combined);
        break;
    default:
        break;
    }
}

void chat_on_event(void *data, const struct view_event *event)
{
    struct chat *chat = data;
    const struct chat_outcome *outcome = event->outcome;
    chat->log_ms = event->append_ms > chat->log_ms ? event->append_ms : chat->log_ms;
    if (event->record == NULL || event->verdict != VERDICT_OK) {
        return;
    }
    react(chat, event->record, event->offset);
    for (struct room *room = NULL;
         outcome->for_moderators && (room = room_next(chat, outcome->room, room)) != NULL;) {
        if (!room->is_away) { /* else a home tells them */
            tell_moderation(room, event->record, outcome->reviewed);
        }
    }
    source_views_publish(chat, event);
}
