/* Tells connections when their role changes. Logs out the connections of a revoked token or an
 * ended log-in at once. They may continue to read: that needs no login. A connection in no room is
 * not found here: its token is checked at its next command. */
#include <string.h>

#include "nodes/chat/chat_priv.h"
#include "proto/accounts.pb-c.h"

static void check_sub(const struct sub *sub, const char *user, const Weir__AccountsRecord *m)
{
    struct conn *c = sub->conn;
    struct account_identity id;
    if (strcmp(c->user, user) == 0 &&
        accounts_by_token(c->chat->views, c->token, &id) == WEIR_EAUTH) {
        c->user[0] = '\0';
        conn_error(c, "bad_token", NULL, "this token has been revoked");
    } else if (strcmp(c->user, user) == 0 && m->body_case == WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET) {
        conn_check_sampling(c);
        if (sub->has_state || c->irc != NULL) {
            struct bytes json = answer_begin("role_changed", sub->room->name, NULL);
            conn_answer(c, &json);
        }
    }
}

/* NULL: the record ends no token and changes no role. */
static const char *whose_rights_change(const Weir__AccountsRecord *m)
{
    switch (m->body_case) {
    case WEIR__ACCOUNTS_RECORD__BODY_TOKEN_REVOKE:
        return m->token_revoke->user;
    case WEIR__ACCOUNTS_RECORD__BODY_SESSIONS_END:
        return m->sessions_end->user;
    case WEIR__ACCOUNTS_RECORD__BODY_USER_DELETE:
        return m->user_delete->user;
    case WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET:
        return m->role_set->user;
    case WEIR__ACCOUNTS_RECORD__BODY_SUSPENSION:
        return m->suspension->name;
    case WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CLOSE:
        return m->channel_close->name;
    case WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_TRANSFER:
        return m->channel_transfer->owner;
    default:
        return NULL;
    }
}

/* Its frames may have the words of a user who is hidden now. The room may end with its last
 * member. */
static void check_standing(struct room *room)
{
    struct views *views = room->chat->views;
    struct account_channel ch;
    room->redacted = views_offset(views, VIEW_CHAT, room->partition) - 1;
    if (accounts_channel(views, room->name, &ch) != 0) {
        return;
    }
    memcpy(room->owner, ch.owner, sizeof(room->owner));
    for (uint32_t n = accounts_channel_state(views, &ch) != ACCOUNT_ACTIVE ? room->n_subs : 0;
         n > 0; n--) {
        struct conn *c = room->subs[n - 1]->conn;
        sub_free(room->subs[n - 1]);
        conn_error(c, "room_not_found", NULL, "%s is not available any more", ch.name);
    }
}

void chat_on_account(void *data, const struct view_event *event)
{
    struct chat *chat = data;
    const Weir__AccountsRecord *m = event->record;
    const char *user = event->verdict == VERDICT_OK && m != NULL ? whose_rights_change(m) : NULL;
    if (user == NULL) {
        return;
    }
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        for (uint32_t k = 0; k < room->n_subs; k++) {
            check_sub(room->subs[k], user, m);
        }
        if (((const struct account_outcome *)event->outcome)->standing_changed) {
            check_standing(room);
        }
    }
}
