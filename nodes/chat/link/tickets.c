/* A relay checks readers only by tickets. A node gives it those that stand for a log-in. */
#include <stdio.h>
#include <stdlib.h>

#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward_priv.h"
#include "nodes/site/audience/ticket.h"

#define RETRY_NS 1000000000u
#define RENEW_NS 600000000000u /* tickets expire, and end with a rotation of the secret */

struct login_ticket {
    struct lru_entry cached;
    uint32_t request; /* of the last question */
    uint64_t ask_ns;  /* when the next one is due */
    bool is_known;
    char room[NAME_LEN_MAX + 1], text[WATCH_TICKET_SIZE];
};

LRU_KIND(tickets, "chat_tickets");

void tickets_init(struct forward *f)
{
    lru_init(&f->tickets, &tickets, IRC_ROOMS_MAX + 1, LRU_UNLIMITED);
}

static struct login_ticket *add(struct forward *f, const char *room)
{
    struct login_ticket *t = calloc(1, sizeof(*t));
    if (t != NULL) {
        (void)snprintf(t->room, sizeof(t->room), "%s", room);
        lru_add(&f->tickets, &t->cached, t->room, sizeof(*t));
    }
    return t;
}

static void ask(struct forward *f, struct login_ticket *t)
{
    f->last_request = f->last_request % UINT32_MAX + 1;
    t->request = f->last_request;
    t->ask_ns = env_now_ns(f->conn->chat->env) + RETRY_NS;
    struct chat_link_message question = {.type = CHAT_LINK_TICKET, .request = t->request};
    chat_link_set_name(&question, t->room);
    forward_put(f, &question);
}

const char *tickets_get(struct forward *f, const char *room)
{
    struct login_ticket *t = lru_get(&f->tickets, room);
    if (t == NULL) {
        t = add(f, room);
    }
    if (t == NULL) {
        return NULL;
    }
    if (f->state == FORWARD_READY && !f->conn->chat->stopping &&
        env_now_ns(f->conn->chat->env) >= t->ask_ns) {
        ask(f, t);
    }
    return t->is_known ? t->text : NULL;
}

void tickets_take(struct forward *f, const struct chat_link_message *answer)
{
    struct login_ticket *t = lru_peek(&f->tickets, answer->name);
    if (t == NULL || t->request != answer->request || answer->json.len >= sizeof(t->text)) {
        return; /* it may be about an earlier log-in */
    }
    (void)snprintf(t->text, sizeof(t->text), "%.*s", (int)answer->json.len,
                   answer->json.len > 0 ? (const char *)answer->json.data : "");
    t->is_known = true;
    t->ask_ns = env_now_ns(f->conn->chat->env) + RENEW_NS;
}
