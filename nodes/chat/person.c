#include "nodes/chat/person.h"

#include <stdio.h>

#include "nodes/chat/admission/repeat.h"
#include "nodes/chat/link/forward.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/private.h"
#include "views/accounts/standing.h"
#include "views/record.h"

#define MUTED_MAX   500
#define HOLDERS_MAX 1000

struct preferences {
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivateRecord *stored; /* to be freed */
    Weir__PrivateChatter values;
};

static int preferences_get(struct views *views, const struct account_user *user,
                           struct preferences *p)
{
    *p = (struct preferences){.values = WEIR__PRIVATE_CHATTER__INIT};
    account_private_name(user->name, user->credential, p->name);
    int rc = private_at_level(views, VIEW_RULES_6)
                 ? private_get(views, WEIR__PRIVATE_RECORD__BODY_CHATTER, p->name, &p->stored)
                 : WEIR_EUNAVAILABLE;
    if (rc == 0) {
        p->values = *p->stored->chatter;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* Leaves out deleted users, and `except`. The list is then in `kept`. */
static void filter_muted(struct views *views, struct preferences *p, const char *except,
                         char *kept[MUTED_MAX])
{
    size_t n = 0;
    for (size_t i = 0; i < p->values.n_muted && i < MUTED_MAX; i++) {
        char *name = p->values.muted[i];
        if (strcmp(name, except) != 0 && accounts_user_state(views, name) != ACCOUNT_CLOSED) {
            kept[n++] = name;
        }
    }
    p->values.muted = kept;
    p->values.n_muted = n;
}

static void preferences_submit(struct conn *c, const struct request *r, struct preferences *p)
{
    Weir__PrivateRecord record = WEIR__PRIVATE_RECORD__INIT;
    char key[PRIVATE_KEY_MAX];
    record.name = p->name;
    record_set_body(&record.base, &p->values.base);
    private_key(record.body_case, record.name, key);
    /* A view that is being folded again may lack the preferences that this record replaces. */
    bool is_complete = views_caught_up(c->chat->views, VIEW_PRIVATE, key);
    if (request_read(c, r, is_complete ? 0 : WEIR_EUNAVAILABLE)) {
        (void)request_submit_to(c, r, VIEW_PRIVATE, key, &record.base);
    }
}

int person_color(struct views *views, const struct account_user *user,
                 char ret_color[PERSON_COLOR_SIZE])
{
    struct preferences p;
    int rc = preferences_get(views, user, &p);
    (void)snprintf(ret_color, PERSON_COLOR_SIZE, "%s", p.values.color);
    weir__private_record__free_unpacked(p.stored, NULL);
    return rc;
}

const char *person_badge(enum account_role role)
{
    return account_role_name(role == ACCOUNT_EDITOR     ? ACCOUNT_MODERATOR
                             : role == ACCOUNT_OPERATOR ? ACCOUNT_STAFF
                                                        : role);
}

void person_put(struct bytes *out, struct conn *c, const char *room)
{
    if (forward_person_put(out, c, room)) {
        return;
    }
    struct views *views = c->chat->views;
    struct preferences p = {.values = WEIR__PRIVATE_CHATTER__INIT};
    struct account_user user;
    struct account_channel channel;
    struct chat_badge badge = {0};
    char *muted[MUTED_MAX];
    enum account_role role = ACCOUNT_NONE;
    if (accounts_user(views, c->user, &user) == 0) {
        (void)preferences_get(views, &user, &p);
        filter_muted(views, &p, "", muted);
        (void)accounts_role(views, room, c->user, &role);
        (void)chat_badge_of(views, room, c->user, env_wall_ms(c->chat->env), &badge);
    }
    if (role > ACCOUNT_OWNER && accounts_channel(views, room, &channel) == 0 &&
        strcmp(channel.owner, c->user) == 0) {
        role = ACCOUNT_OWNER;
    }
    json_put_member(out, "user", c->user);
    json_put_member(out, "display_name", c->display_name);
    json_put_member(out, "role", person_badge(role));
    json_put_number(out, "tier", badge.tier);
    json_put_number(out, "months", badge.months);
    members_put(out, "color muted", &p.values.base);
    weir__private_record__free_unpacked(p.stored, NULL);
}

static void do_color(struct conn *c, struct request *r)
{
    struct preferences p;
    const char *color = request_text(r, "color");
    if (color == NULL ||
        (color[0] != '\0' && (color[0] != '#' || strspn(color + 1, "0123456789abcdefABCDEF") != 6 ||
                              color[7] != '\0'))) {
        request_wrong(c, r);
    } else if (request_read(c, r, preferences_get(c->chat->views, &r->identity.user, &p))) {
        p.values.color = message_text(color);
        preferences_submit(c, r, &p);
        weir__private_record__free_unpacked(p.stored, NULL);
    }
}

static void do_mute(struct conn *c, struct request *r)
{
    struct preferences p;
    char *muted[MUTED_MAX + 1];
    const char *user = request_text(r, "user");
    if (user == NULL || !name_valid(user) || strcmp(user, c->user) == 0) {
        request_wrong(c, r);
        return;
    }
    if (!request_read(c, r, preferences_get(c->chat->views, &r->identity.user, &p))) {
        return;
    }
    filter_muted(c->chat->views, &p, user, muted);
    if (request_flag(r, "on", true)) {
        muted[p.values.n_muted++] = message_text(user);
    }
    if (p.values.n_muted > MUTED_MAX) {
        request_refuse(c, r, VERDICT_LIMIT, 0);
    } else {
        preferences_submit(c, r, &p);
    }
    weir__private_record__free_unpacked(p.stored, NULL);
}

static void do_role(struct conn *c, struct request *r)
{
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    Weir__RequestMark mark;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    struct account_user user;
    enum account_role role = ACCOUNT_NONE, present = ACCOUNT_NONE;
    bool gives = request_flag(r, "on", true);
    if (!account_has_scope(&r->identity, "channel") &&
        !account_has_scope(&r->identity, ACCOUNT_SESSION)) {
        conn_error(c, "forbidden", r->nonce, "this token lacks the scope 'channel'");
    } else if (!members_take(r->json, r->command->takes, &m.base, r->list) ||
               !account_role_parse(m.role, false, &role) || role == ACCOUNT_NONE) {
        request_wrong(c, r);
    } else if (request_read(c, r, accounts_user(c->chat->views, m.user, &user)) &&
               request_read(c, r, accounts_role(c->chat->views, r->room, m.user, &present)) &&
               request_outranks(c, r, m.user)) {
        m.request = repeat_mark(c, r, &mark);
        m.channel = r->channel.name;
        m.by = c->user;
        m.role = gives ? m.role : message_text("");
        record_set_body(&record.base, &m.base);
        if (gives || present == role) {
            (void)request_submit_to(c, r, VIEW_ACCOUNTS, account_role_key(r->room), &record.base);
        } else {
            conn_error(c, "not_found", r->nonce, "%s does not have this role", m.user);
        }
    }
}

struct holders {
    const char *badge;
    struct bytes json;
    unsigned n;
};

static int add_holder(void *data, const struct account_role_entry *entry)
{
    struct holders *h = data;
    if (strcmp(person_badge(entry->role), h->badge) == 0) {
        json_put_comma(&h->json);
        json_put_string(&h->json, entry->user);
        h->n++;
    }
    return h->n == HOLDERS_MAX;
}

static void do_holders(struct conn *c, struct request *r)
{
    const char *badge = request_text(r, "role");
    if (badge == NULL || badge[0] == '\0') {
        request_wrong(c, r);
        return;
    }
    struct holders h = {.badge = badge, .json = answer_begin("holders", r->room, r->nonce)};
    bytes_printf(&h.json, ",\"users\":[");
    int rc = accounts_roles(c->chat->views, r->room, add_holder, &h);
    bytes_put_u8(&h.json, ']');
    request_answer(c, r, &h.json, rc);
}

const struct command commands_person[] = {
    /* At the home that has run the user's `role`: the gateway may not have folded that yet. */
    {"holders", NEEDS_ROOM | NEEDS_TIME | RUNS_ON_NODE | RUNS_ON_NODE_FOR_USERS | WRITES_NOTHING,
     do_holders, .takes = IN_ROOM(REQUIRED("role", STRING, ONE_OF("moderator", "vip"))),
     .returns = "Holders", .about = "Lists a room's moderators or VIPs.",
     .usage = "role must be moderator or vip"},
    {"color", NEEDS_USER | NEEDS_PACE, do_color, .takes = TAKES(OPTIONAL("color", STRING)),
     .about = "Sets the colour of the user's name in all rooms.",
     .usage = "color must look like #1e90ff, or be empty"},
    {"mute", NEEDS_USER | NEEDS_PACE, do_mute, .takes = TAKES(USER_FIELD, OPTIONAL("on", FLAG)),
     .about = "Changes `muted` in `state`, whose users the client should hide.",
     .usage = "user must be the name of another user", .limit = "you can mute at most 500 users"},
    {"role", NEEDS_OWNER | GIVES_ACCESS, do_role, VIEW_RULES_6,
     .takes = IN_ROOM(USER_FIELD, REQUIRED("role", STRING, ONE_OF("vip", "moderator", "editor")),
                      OPTIONAL("on", FLAG)),
     .about = "Gives or takes a role in the channel. A token needs the scope `channel`.",
     .usage = "expected user, and role: vip, moderator or editor",
     .not_found = "there is no such user"},
    {0},
};
