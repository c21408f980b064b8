#include "nodes/chat/audience.h"

#include "nodes/chat/checks.h"
#include "nodes/chat/feed/mirror.h"
#include "nodes/chat/feed/server.h"
#include "nodes/chat/link/forward.h"
#include "nodes/services/admission/watcher.h"
#include "nodes/services/relays/relays.h"
#include "nodes/upstream/confirmation.h"

/* A reader is checked in one of that many calls of rooms_check_readers. */
#define HOME_TURNS      6
#define ASKING_TURNS    2 /* where the answers of a home have an age of their own */
#define UNDECIDED_NS    900000000u
#define LEASE_NS        (RIGHTS_LEASE_MS * 1000000ULL)
#define CLOSE_TRY_AGAIN 1013

bool chat_is_protected(struct chat *chat, const char *name)
{
    const struct mirror *m = mirror_find(chat, name);
    return (m != NULL && m->is_protected) ||
           (chat->views != NULL && !checks_is_public(chat, name) &&
            watch_broadcast_is_protected(chat->views, name, WATCH_LIVE));
}

/* --- The check --- */

static enum watcher_verdict check_login_at_relay(const struct conn *c, const char *room)
{
    const char *ticket = forward_login_ticket(c, room);
    return ticket != NULL ? watcher_check(c->chat->node, room, ticket) : WATCHER_UNDECIDED;
}

static enum watcher_verdict check_login(const struct conn *c, const char *room)
{
    char ticket[WATCH_TICKET_SIZE];
    if (c->user[0] == '\0') {
        return WATCHER_REFUSED;
    }
    if (c->chat->views == NULL) {
        return check_login_at_relay(c, room);
    }
    conn_login_ticket(c, room, ticket);
    return watcher_check(c->chat->node, room, ticket);
}

static enum watcher_verdict check(const struct conn *c, const char *room, const char *ticket)
{
    enum watcher_verdict verdict = watcher_check(c->chat->node, room, ticket);
    return verdict == WATCHER_REFUSED ? check_login(c, room) : verdict;
}

void conn_login_ticket(const struct conn *c, const char *room, char ret_ticket[WATCH_TICKET_SIZE])
{
    uint8_t hash[ACCOUNT_HASH_SIZE];
    account_secret_hash(c->token, hash);
    watcher_ticket_of_login(c->chat->node, room, c->user, hash, conn_pass_end_ms(c), ret_ticket);
}

static void refuse(struct conn *c, const char *room, const char *nonce)
{
    conn_error(c, "room_not_found", nonce, "%s is only for those who may watch it", room);
}

/* --- Requests --- */

static const char *ticket_of(const struct request *r)
{
    const char *ticket = json_string_value(json_object_get(r->json, WATCH_TICKET_PARAMETER));
    return ticket != NULL && strlen(ticket) < WATCH_TICKET_SIZE ? ticket : NULL;
}

char *request_copy_ticket(const struct request *r)
{
    const char *ticket = ticket_of(r);
    return ticket != NULL ? strdup(ticket) : NULL;
}

/* It outlives a cancelled wait. */
struct confirming {
    struct confirmation_waiter waiter;
    struct list waits;
};

static void on_confirmed(struct confirmation_waiter *waiter, bool is_confirmed)
{
    struct confirming *confirming = container_of(waiter, struct confirming, waiter);
    (void)is_confirmed;
    source_wake(&confirming->waits);
    free(confirming);
}

/* False: the request has waited long enough, or can't wait. */
static bool await_confirmation(struct chat *chat, struct source_wait *wait)
{
    const uint64_t now_ns = env_now_ns(chat->env);
    if (wait->deadline_ns == 0) {
        wait->deadline_ns = now_ns + LEASE_NS;
    }
    if (chat->node->relays == NULL || chat->stopping || now_ns >= wait->deadline_ns) {
        return false;
    }
    struct confirming *confirming = calloc(1, sizeof(*confirming));
    if (confirming == NULL) {
        return false;
    }
    struct confirmation *confirmation = relays_confirmation(chat->node->relays);
    list_init(&confirming->waits);
    list_push_back(&confirming->waits, &wait->link);
    confirmation_wait(confirmation, &confirming->waiter, confirmation_now_us(confirmation),
                      on_confirmed);
    return true;
}

/* The room's mirror repeats the request at each of its ticks. */
static int await_verdict(struct conn *c, const struct request *r, struct source_wait *wait)
{
    struct mirror *m = wait != NULL ? mirror_find(c->chat, r->room) : NULL;
    if (m != NULL && mirror_wait(m, wait) == SOURCE_WAITS) {
        return SOURCE_WAITS;
    }
    conn_error(c, "unavailable", r->nonce, "the right to watch %s cannot be checked now; try again",
               r->room);
    return WEIR_EUNAVAILABLE;
}

int request_check_right(struct conn *c, const struct request *r, struct source_wait *wait)
{
    if (r->room == NULL) {
        return 0;
    }
    const struct sub *sub = conn_sub(c, r->room);
    if (sub != NULL ? !sub->room->is_protected : !chat_is_protected(c->chat, r->room)) {
        return 0;
    }
    const char *ticket = ticket_of(r);
    if (ticket == NULL && sub != NULL) {
        ticket = sub->ticket;
    }
    enum watcher_verdict verdict = check(c, r->room, ticket);
    if (verdict == WATCHER_REFUSED) {
        refuse(c, r->room, r->nonce);
        return WEIR_EAUTH;
    }
    /* Requests without a wait are commands, which the log decides. */
    if (verdict == WATCHER_ADMITTED && wait != NULL &&
        watcher_is_unconfirmed(c->chat->node, r->room)) {
        return await_confirmation(c->chat, wait) ? SOURCE_WAITS : await_verdict(c, r, NULL);
    }
    return verdict == WATCHER_ADMITTED ? 0 : await_verdict(c, r, wait);
}

/* --- Rooms --- */

/* A reader whose right stays unknown connects again, and resumes where it can be checked. One that
 * has other rooms only joins again. */
static void send_elsewhere(struct sub *sub)
{
    struct conn *c = sub->conn;
    if (c->n_subs > 1) {
        sub_interrupt(sub);
        return;
    }
    sub_free(sub);
    conn_disconnect(c, CLOSE_TRY_AGAIN, "the right to watch cannot be checked here");
}

static void check_reader(struct sub *sub, const char *room)
{
    struct conn *c = sub->conn;
    enum watcher_verdict verdict = check(c, room, sub->ticket);
    uint64_t now_ns = env_now_ns(c->chat->env);
    if (verdict == WATCHER_ADMITTED) {
        sub->undecided_ns = 0;
    } else if (verdict == WATCHER_REFUSED) {
        sub_free(sub);
        refuse(c, room, NULL);
    } else if (sub->undecided_ns == 0) {
        sub->undecided_ns = now_ns;
    } else if (now_ns - sub->undecided_ns > UNDECIDED_NS) {
        send_elsewhere(sub);
    }
}

/* A view that is being loaded would refuse everybody. The node is not confirmed meanwhile. */
static bool is_loading(const struct views *views, const char *room)
{
    return views != NULL && !views_caught_up(views, VIEW_ACCOUNTS, room);
}

/* Checks the readers whose turn it is. The room may end with its last member. */
static void check_readers(struct room *room, uint32_t turn, uint32_t turns)
{
    char name[NAME_LEN_MAX + 1];
    if (room->format == FORMAT_REMOTE) {
        return; /* the process of their connection checks them */
    }
    if (room->format == FORMAT_FEED) {
        followers_check_trust(room);
        return;
    }
    memcpy(name, room->name, sizeof(name));
    const bool is_cut_off = watcher_is_unconfirmed(room->chat->node, name) &&
                            env_now_ns(room->chat->env) >= room->confirm_by_ns;
    if (!is_cut_off && turns > 1 && is_loading(room->chat->views, name)) {
        return;
    }
    for (uint32_t n = room->n_subs; n > 0; n--) {
        struct sub *sub = room->subs[n - 1];
        if (is_cut_off) {
            send_elsewhere(sub);
        } else if (sub->undecided_ns != 0 || conn_hash(sub->conn) % turns == turn) {
            check_reader(sub, name);
        }
    }
}

void room_note_audience(struct room *room)
{
    room->is_protected = chat_is_protected(room->chat, room->name);
    room->chat->has_protected_rooms |= room->is_protected;
}

static void check_audience(struct room *room)
{
    if (!room->is_protected) { /* it has needed no confirmation so far */
        room->confirm_by_ns = env_now_ns(room->chat->env) + LEASE_NS;
    }
    room_note_audience(room);
    if (room->is_protected || room->format == FORMAT_FEED) {
        check_readers(room, 0, 1);
    }
}

void rooms_check_audience(struct chat *chat, const char *name)
{
    if (name == NULL) {
        MAP_FOREACH(it, &chat->rooms)
        {
            check_audience(container_of(it, struct room, link));
        }
        return;
    }
    for (struct room *room = room_next(chat, name, NULL), *next = NULL; room != NULL; room = next) {
        next = room_next(chat, name, room);
        check_audience(room);
    }
}

void rooms_check_readers(struct chat *chat)
{
    if (!chat->has_protected_rooms) {
        return;
    }
    chat->has_protected_rooms = false;
    chat->reader_checks++;
    MAP_FOREACH(it, &chat->rooms)
    {
        struct room *room = container_of(it, struct room, link);
        uint32_t turns = chat->views == NULL || room->is_away ? ASKING_TURNS : HOME_TURNS;
        if (room->is_protected) {
            chat->has_protected_rooms = true;
            check_readers(room, chat->reader_checks % turns, turns);
        }
    }
}
