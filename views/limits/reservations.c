#include "views/limits/reservations.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "proto/messages.h"
#include "views/limits/tables.h"
#include "views/schema/entry.h"
#include "views/text.h"

#define EXPIRED_PER_RECORD 2 /* more than one, so that they become fewer */

/* The reservations of one partition, at one time. */
struct book {
    struct fold_txn *txn;
    const struct view_table *places, *ends;
    int64_t now_ms;
};

static struct book book_of(struct fold_txn *txn, enum view_topic topic, int64_t now_ms)
{
    if (topic == VIEW_ACCOUNTS) {
        return (struct book){txn, &account_reservations, &account_reservation_ends, now_ms};
    }
    assert(topic == VIEW_LIFECYCLE);
    return (struct book){txn, &lifecycle_reservations, &lifecycle_reservation_ends, now_ms};
}

static int64_t last_end_ms(const Weir__Reservations *places)
{
    int64_t last_ms = 0;
    for (size_t i = 0; i < places->n_ends_ms; i++) {
        last_ms = MAX(last_ms, places->ends_ms[i]);
    }
    return last_ms;
}

static bool is_present(const Weir__Reservation *m, const char *item)
{
    for (size_t i = 0; i < m->n_present; i++) {
        if (strcmp(m->present[i], item) == 0) {
            return true;
        }
    }
    return false;
}

static int64_t wait_ms_of(const Weir__Reservation *m, const Weir__Reservations *places,
                          int64_t now_ms)
{
    size_t taken = m->n_present;
    int64_t wait_ms = INT64_MAX;
    if (m->seconds == 0 || is_present(m, m->item)) {
        return 0;
    }
    for (size_t i = 0; i < places->n_items; i++) {
        if (places->ends_ms[i] <= now_ms || is_present(m, places->items[i])) {
            continue;
        }
        if (strcmp(places->items[i], m->item) == 0) {
            return 0;
        }
        taken++;
        wait_ms = MIN(wait_ms, places->ends_ms[i] - now_ms);
    }
    return taken < m->max ? 0 : wait_ms;
}

static uint64_t amount_at(const Weir__Reservations *places, size_t i)
{
    return i < places->n_amounts ? places->amounts[i] : 0;
}

static uint64_t amount_taken(const Weir__Reservations *places, int64_t now_ms)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < places->n_items; i++) {
        sum += places->ends_ms[i] > now_ms ? amount_at(places, i) : 0;
    }
    return sum;
}

static uint64_t amount_of(const struct book *b, const Weir__Reservation *m)
{
    return fold_rules(b->txn) >= RESERVATION_AMOUNT_RULES ? m->amount : 0;
}

static bool is_valid(const Weir__Reservation *m)
{
    return text_is_word(m->subject, 1, RESERVATION_WORD_MAX) &&
           text_is_word(m->kind, 1, RESERVATION_WORD_MAX) &&
           text_is_word(m->item, 1, RESERVATION_WORD_MAX) && m->max <= RESERVATIONS_MAX &&
           m->n_present <= RESERVATIONS_MAX;
}

static int places_get(const struct book *b, const Weir__Reservation *m,
                      Weir__Reservations **ret_places)
{
    int rc = view_get(b->txn, KEY(*b->places, m->subject, m->kind), ret_places);
    return rc == 0 && (*ret_places)->n_items != (*ret_places)->n_ends_ms ? WEIR_ECORRUPT : rc;
}

/* --- The age: on a quiet partition, no further reservation drops the expired ones --- */

int reservations_since(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__Reservations *places = NULL;
    int rc = stored_message(kv, &places);
    if (rc == 0) {
        *ret_ms = last_end_ms(places);
    }
    return rc;
}

int reservations_erase(const struct stored_key *kv)
{
    const struct book b = book_of(kv->txn, fold_topic(kv->txn), 0);
    int64_t end_ms = 0;
    int rc = reservations_since(kv, &end_ms);
    if (rc != 0) {
        return rc;
    }
    const char *subject = stored_text(kv, "subject");
    rc = view_delete(kv->txn, KEY(*b.ends, end_ms, subject, stored_text(kv, "kind")));
    return rc == 0 ? view_delete(kv->txn, kv->parts) : rc;
}

/* --- The fold --- */

struct expiry {
    const struct book *book;
    unsigned left;
};

static int drop_expired(void *data, const struct stored_key *kv)
{
    struct expiry *e = data;
    if (e->left-- == 0 || stored_number(kv, "end_ms") > e->book->now_ms) {
        return 1;
    }
    const char *subject = stored_text(kv, "subject");
    int rc = view_delete(kv->txn, KEY(*e->book->places, subject, stored_text(kv, "kind")));
    return rc == 0 ? view_delete(kv->txn, kv->parts) : rc;
}

/* Keeps the places that are still taken, and sets the record's own one. */
static int store(const struct book *b, const Weir__Reservation *m, const Weir__Reservations *old)
{
    Weir__Reservations now = WEIR__RESERVATIONS__INIT;
    now.items = fold_alloc(b->txn, (old->n_items + 1) * sizeof(char *));
    now.ends_ms = fold_alloc(b->txn, (old->n_items + 1) * sizeof(int64_t));
    now.amounts = fold_alloc(b->txn, (old->n_items + 1) * sizeof(uint64_t));
    if (now.items == NULL || now.ends_ms == NULL || now.amounts == NULL) {
        return WEIR_ENOMEM;
    }
    uint64_t amount = amount_of(b, m);
    for (size_t i = 0; i < old->n_items; i++) {
        if (old->ends_ms[i] <= b->now_ms) {
            continue;
        }
        if (strcmp(old->items[i], m->item) == 0) {
            amount += amount_at(old, i);
            continue;
        }
        now.items[now.n_items++] = old->items[i];
        now.ends_ms[now.n_ends_ms++] = old->ends_ms[i];
        now.amounts[now.n_amounts++] = amount_at(old, i);
    }
    if (m->seconds > 0) {
        now.items[now.n_items++] = m->item;
        now.ends_ms[now.n_ends_ms++] = b->now_ms + m->seconds * 1000ll;
        now.amounts[now.n_amounts++] = amount;
    }
    if (amount_taken(&now, b->now_ms) == 0) {
        now.n_amounts = 0;
    }
    int rc = view_delete(b->txn, KEY(*b->ends, last_end_ms(old), m->subject, m->kind));
    if (rc == 0) {
        rc = view_set(b->txn, KEY(*b->ends, last_end_ms(&now), m->subject, m->kind), true);
    }
    return rc == 0 ? view_put(b->txn, KEY(*b->places, m->subject, m->kind), &now.base) : rc;
}

int reservation_fold(struct fold_txn *txn, enum view_topic topic, const Weir__Reservation *m,
                     int64_t now_ms, int64_t *ret_wait_ms)
{
    const struct book b = book_of(txn, topic, now_ms);
    Weir__Reservations *places = NULL;
    if (!is_valid(m)) {
        return VERDICT_MALFORMED;
    }
    int rc = places_get(&b, m, &places);
    if (rc != 0) {
        return rc;
    }
    *ret_wait_ms = wait_ms_of(m, places, now_ms);
    if (amount_of(&b, m) > m->amount_max - MIN(amount_taken(places, now_ms), m->amount_max)) {
        *ret_wait_ms = INT64_MAX;
    }
    if (*ret_wait_ms != 0) {
        return VERDICT_LIMIT;
    }
    rc = store(&b, m, places);
    if (rc != 0) {
        return rc;
    }
    struct expiry expiry = {&b, EXPIRED_PER_RECORD};
    rc = view_scan(txn, KEY(*b.ends), drop_expired, &expiry);
    return MIN(rc, 0);
}

int64_t reservation_wait_ms(struct views *views, enum view_topic topic, const Weir__Reservation *m,
                            int64_t now_ms)
{
    struct fold_txn *txn = NULL;
    Weir__Reservations *places = NULL;
    if (!is_valid(m) || views_read_key(views, topic, m->subject, &txn) != 0) {
        return 0;
    }
    const struct book b = book_of(txn, topic, now_ms);
    int64_t wait_ms = places_get(&b, m, &places) == 0 ? wait_ms_of(m, places, now_ms) : 0;
    views_read_end(txn);
    return wait_ms;
}

uint64_t reservation_amount(struct views *views, enum view_topic topic, const Weir__Reservation *m,
                            int64_t now_ms)
{
    struct fold_txn *txn = NULL;
    Weir__Reservations *places = NULL;
    if (views_read_key(views, topic, m->subject, &txn) != 0) {
        return 0;
    }
    const struct book b = book_of(txn, topic, now_ms);
    uint64_t amount = places_get(&b, m, &places) == 0 ? amount_taken(places, now_ms) : 0;
    views_read_end(txn);
    return amount;
}

static int first_taken(const Weir__Reservations *places, int64_t now_ms,
                       struct reservation_place *ret_place)
{
    for (size_t i = 0; i < places->n_items; i++) {
        if (places->ends_ms[i] > now_ms) {
            text_copy(ret_place->item, sizeof(ret_place->item), places->items[i]);
            ret_place->end_ms = places->ends_ms[i];
            return 0;
        }
    }
    return WEIR_ENOTFOUND;
}

int reservation_find(struct views *views, enum view_topic topic, const char *subject,
                     const char *kind, int64_t now_ms, struct reservation_place *ret_place)
{
    struct fold_txn *txn = NULL;
    Weir__Reservations *places = NULL;
    Weir__Reservation m = WEIR__RESERVATION__INIT;
    m.subject = message_text(subject);
    m.kind = message_text(kind);
    int rc = views_read_key(views, topic, subject, &txn);
    if (rc != 0) {
        return rc;
    }
    const struct book b = book_of(txn, topic, now_ms);
    rc = places_get(&b, &m, &places);
    if (rc == 0) {
        rc = first_taken(places, now_ms, ret_place);
    }
    views_read_end(txn);
    return rc;
}
