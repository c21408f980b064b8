#include "media/input/stage/side.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

#define CONSENT_US       2500000 /* from an answer to the next check */
#define REPEAT_US        300000  /* of a check without an answer */
#define SETTLED_US       1000000 /* after media, a nomination does not change the path */
#define CREDIT_BYTES_MAX 1024
#define REQUEST_COST_US  (1000000 / SIDE_REQUESTS_PER_S)

/* --- Paths --- */

static bool is_tcp(const struct side_path *p)
{
    return p->address.connection != 0;
}

static bool is_proven(const struct side_path *p, int64_t now_us)
{
    return p != NULL && p->side != NULL && now_us < p->proven_until_us;
}

static void forget(struct sides *all, struct side_path *p)
{
    if (p->side == NULL) {
        return;
    }
    if (p->side->chosen == p) {
        p->side->chosen = NULL;
    }
    (void)all->events.keep(all->events.data, &p->address, 0);
    map_remove(&all->paths, &p->link);
    *p = (struct side_path){0};
}

/* The path after `previous` that has this address, or with NULL the first one. */
static struct side_path *next_at(const struct sides *all, const struct datagram_path *address,
                                 const struct side_path *previous)
{
    const uint32_t hash = datagram_path_hash(address);
    struct map_link *it = map_find(&all->paths, previous != NULL ? &previous->link : NULL, hash);
    for (; it != NULL; it = map_find(&all->paths, it, hash)) {
        struct side_path *p = container_of(it, struct side_path, link);
        if (datagram_path_is_same(&p->address, address)) {
            return p;
        }
    }
    return NULL;
}

/* A free place is neither proven nor heard. */
static bool yields_before(const struct side_path *a, const struct side_path *b, int64_t now_us)
{
    if (is_proven(a, now_us) != is_proven(b, now_us)) {
        return !is_proven(a, now_us);
    }
    return a->heard_us < b->heard_us;
}

/* The place for a new path. It is never that of the path in use. */
static struct side_path *make_room(struct side *s, bool for_tcp, int64_t now_us)
{
    struct side_path *place = NULL;
    unsigned n_tcp = 0;
    for (const struct side_path *p = s->paths; p < s->paths + SIDE_PATHS_MAX; p++) {
        n_tcp += is_tcp(p);
    }
    const bool replaces_tcp = for_tcp && n_tcp == SIDE_TCP_PATHS_MAX;
    for (struct side_path *p = s->paths; p < s->paths + SIDE_PATHS_MAX; p++) {
        if (p != s->chosen && (is_tcp(p) || !replaces_tcp) &&
            (place == NULL || yields_before(p, place, now_us))) {
            place = p;
        }
    }
    assert(place != NULL);
    return place;
}

static struct side_path *claim(struct sides *all, struct side *s, const struct datagram *d)
{
    for (struct side_path *p = s->paths; p < s->paths + SIDE_PATHS_MAX; p++) {
        if (p->side != NULL && datagram_path_is_same(&p->address, &d->path)) {
            return p;
        }
    }
    struct side_path *place = make_room(s, d->path.connection != 0, d->arrival_us);
    forget(all, place);
    *place = (struct side_path){.side = s, .address = d->path};
    map_add(&all->paths, &place->link, datagram_path_hash(&d->path));
    return place;
}

/* False: its connection has ended. */
static bool keep(struct sides *all, const struct side_path *p)
{
    return !is_tcp(p) ||
           all->events.keep(all->events.data, &p->address, p->heard_us + SIDE_SILENCE_US);
}

static void note_arrival(struct sides *all, struct side_path *p, const struct datagram *d)
{
    p->heard_us = d->arrival_us;
    p->credit_bytes = MIN(p->credit_bytes + SIDE_CREDIT_PER_BYTE * d->len, CREDIT_BYTES_MAX);
    (void)keep(all, p);
}

/* Firefox nominates every path that it tries, so media says more than a nomination. */
static void consider(struct side_path *p, int64_t now_us)
{
    struct side *s = p->side;
    const bool is_settled = s->media_us != 0 && now_us - s->media_us < SETTLED_US;
    if (is_proven(p, now_us) &&
        (!is_proven(s->chosen, now_us) || (p->is_nominated && !is_settled))) {
        s->chosen = p;
    }
}

/* A system may give a port to a new connection while the old one's proof is still valid. */
static void prove(struct sides *all, struct side_path *proven, int64_t until_us, int64_t now_us)
{
    const struct datagram_path *address = &proven->address;
    for (struct side_path *p = next_at(all, address, NULL); p != NULL;
         p = next_at(all, address, p)) {
        p->proven_until_us = p == proven ? until_us : 0;
    }
    consider(proven, now_us);
}

/* --- STUN --- */

static void send_stun(struct sides *all, struct side_path *p, const uint8_t *message, size_t len,
                      int64_t now_us)
{
    const size_t cost = is_proven(p, now_us) ? 0 : len;
    if (len > 0 && cost <= p->credit_bytes) {
        p->credit_bytes -= cost;
        all->events.send(all->events.data, &p->address, message, len);
    }
}

/* A check keeps its id until it is answered, so that a slow line can answer too. */
static void check_if_due(struct sides *all, struct side_path *p, int64_t now_us)
{
    const struct stage_side *logins = &p->side->logins;
    char username[2 * ICE_TEXT_SIZE];
    uint8_t request[STUN_CHECK_MAX];
    if (is_tcp(p) || logins->peer.ufrag[0] == '\0' || now_us < p->next_check_us) {
        return;
    }
    const size_t username_len =
        str_print(username, sizeof(username), "%s:%s", logins->peer.ufrag, logins->own.ufrag);
    if (!is_proven(p, now_us) && p->credit_bytes < stun_check_size(username_len)) {
        return;
    }
    if (!p->awaits_answer && !all->events.make_id(all->events.data, p->check_id)) {
        return;
    }
    p->awaits_answer = true;
    p->next_check_us = now_us + REPEAT_US;
    const size_t len = stun_check(p->check_id, username, logins->peer.password, request);
    send_stun(all, p, request, len, now_us);
}

static struct side *receiver_of(const struct sides *all, const struct stun_message *request)
{
    char ufrag[ICE_TEXT_SIZE];
    const uint8_t *colon = memchr(request->username, ':', request->username_len);
    if (colon == NULL || !str_copy_n(ufrag, sizeof(ufrag), (const char *)request->username,
                                     (size_t)(colon - request->username))) {
        return NULL;
    }
    return side_named(all, ufrag);
}

static bool take_request(struct sides *all, const struct stun_message *request,
                         const struct datagram *d)
{
    uint8_t response[STUN_RESPONSE_MAX];
    struct side *s = receiver_of(all, request);
    if (s == NULL || !stun_is_authentic(request, s->logins.own.ufrag, s->logins.own.password)) {
        return false;
    }
    if (!token_bucket_take(&s->request_rate, REQUEST_COST_US,
                           (uint64_t)SIDE_REQUESTS_BURST * REQUEST_COST_US,
                           (uint64_t)d->arrival_us)) {
        return true;
    }
    struct side_path *p = claim(all, s, d);
    note_arrival(all, p, d);
    p->is_nominated = request->nominates;
    if (is_tcp(p)) {
        prove(all, p, INT64_MAX, d->arrival_us);
    } else {
        consider(p, d->arrival_us);
    }
    const size_t len = stun_respond(request, &d->path, s->logins.own.password, response);
    send_stun(all, p, response, len, d->arrival_us);
    check_if_due(all, p, d->arrival_us);
    return true;
}

static bool take_answer(struct sides *all, const struct stun_message *answer,
                        const struct datagram *d)
{
    for (struct side_path *p = next_at(all, &d->path, NULL); p != NULL;
         p = next_at(all, &d->path, p)) {
        if (p->awaits_answer && stun_answers(answer, p->check_id, p->side->logins.peer.password)) {
            p->awaits_answer = false;
            p->next_check_us = d->arrival_us + CONSENT_US;
            prove(all, p, d->arrival_us + SIDE_PROOF_US, d->arrival_us);
            p->is_nominated = false;
            return true;
        }
    }
    return false;
}

bool sides_take_stun(struct sides *all, const struct datagram *d)
{
    struct stun_message message;
    if (stun_parse(d->data, d->len, &message)) {
        return take_request(all, &message, d);
    }
    return stun_parse_answer(d->data, d->len, &message) && take_answer(all, &message, d);
}

/* --- Media --- */

struct side *sides_take_media(struct sides *all, const struct datagram *d)
{
    for (struct side_path *p = next_at(all, &d->path, NULL); p != NULL;
         p = next_at(all, &d->path, p)) {
        if (is_proven(p, d->arrival_us)) {
            note_arrival(all, p, d);
            p->side->chosen = p;
            p->side->media_us = d->arrival_us;
            return p->side;
        }
    }
    return NULL;
}

const struct datagram_path *side_destination(const struct side *s, int64_t now_us)
{
    return is_proven(s->chosen, now_us) ? &s->chosen->address : NULL;
}

/* --- Sides --- */

void side_init(struct sides *all, struct side *s, const struct stage_side *logins,
               struct side *other)
{
    assert(side_named(all, logins->own.ufrag) == NULL);
    *s = (struct side){.logins = *logins, .other = other};
    map_add(&all->by_ufrag, &s->link, map_hash_text(logins->own.ufrag));
}

void side_close(struct sides *all, struct side *s)
{
    for (struct side_path *p = s->paths; p < s->paths + SIDE_PATHS_MAX; p++) {
        forget(all, p);
    }
    map_remove(&all->by_ufrag, &s->link);
}

struct side *side_named(const struct sides *all, const char *ufrag)
{
    return MAP_GET(&all->by_ufrag, ufrag, struct side, logins.own.ufrag);
}

void side_tick(struct sides *all, struct side *s, int64_t now_us)
{
    for (struct side_path *p = s->paths; p < s->paths + SIDE_PATHS_MAX; p++) {
        if (p->side != NULL && (now_us - p->heard_us >= SIDE_SILENCE_US || !keep(all, p))) {
            forget(all, p);
        }
    }
    for (struct side_path *p = s->paths; p < s->paths + SIDE_PATHS_MAX; p++) {
        if (p->side != NULL) {
            check_if_due(all, p, now_us);
        }
        if (!is_proven(s->chosen, now_us) && is_proven(p, now_us)) {
            s->chosen = p;
        }
    }
}
