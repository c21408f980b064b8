/* Tells connections when their role changes. Logs out the connections of a revoked token or an
 * ended log-in at once. They may continue to read: that needs no login. A connection in no room is
 * not logged out here: its token is checked at its next command. */
#include <string.h>

#include "nodes/chat/link/remote.h"
#include "proto/accounts.pb-c.h"

static void check_conn(struct conn *c, const Weir__AccountsRecord *m)
{
    struct account_identity id;
    if (c->subs == NULL) {
        return;
    }
    if (accounts_by_token(c->chat->views, c->token, &id) == WEIR_EAUTH) {
        c->user[0] = '\0';
        conn_error(c, "bad_token", NULL, "this token has been revoked");
        return;
    }
    if (m->body_case != WEIR__ACCOUNTS_RECORD__BODY_ROLE_SET) {
        return;
    }
    conn_check_sampling(c);
    for (const struct sub *sub = c->subs; sub != NULL; sub = sub->next) {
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

/* The room may end with its last member. */
static void check_standing(struct room *room)
{
    struct views *views = room->chat->views;
    struct account_channel ch;
    if (accounts_channel(views, room->name, &ch) != 0) {
        return;
    }
    memcpy(room->owner, ch.owner, sizeof(room->owner));
    for (uint32_t n = accounts_channel_state(views, &ch) != ACCOUNT_ACTIVE ? room->n_subs : 0;
         n > 0; n--) {
        struct conn *c = room->subs[n - 1]->conn;
        sub_free(room->subs[n - 1]);
        if (!conn_is_remote(c)) { /* its relay tells it */
            conn_error(c, "room_not_found", NULL, "%s is not available any more", ch.name);
        }
    }
}

static int check_channel(void *chat, const char *name)
{
    for (struct room *room = room_next(chat, name, NULL), *next = NULL; room != NULL; room = next) {
        next = room_next(chat, name, room);
        check_standing(room);
    }
    return 0;
}

static void on_standing(struct chat *chat, const struct account_outcome *outcome)
{
    uint32_t n = views_partitions(chat->views, VIEW_CHAT);
    for (uint32_t i = 0; i < n && i < CHAT_PARTITIONS_MAX; i++) {
        chat->hidden_before[i] = views_offset(chat->views, VIEW_CHAT, i);
    }
    if (outcome->channel != NULL) {
        (void)check_channel(chat, outcome->channel);
    } else if (outcome->user != NULL && chat->rooms.n > 0) {
        (void)accounts_channels_of(chat->views, outcome->user, check_channel, chat);
    }
}

void chat_on_account(void *data, const struct view_event *event)
{
    struct chat *chat = data;
    const Weir__AccountsRecord *m = event->record;
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK || m == NULL) {
        return;
    }
    const char *user = whose_rights_change(m);
    for (struct conn *c = NULL; user != NULL && (c = conn_next_of(chat, user, c)) != NULL;) {
        check_conn(c, m);
    }
    if (outcome->standing_changed) {
        on_standing(chat, outcome);
    }
}
