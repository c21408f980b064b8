#include "views/accounts/limits.h"

#include <string.h>
#include <sys/param.h>

#include "views/accounts/priv.h"
#include "views/text.h"

#define EXPIRED_PER_RECORD 2 /* more than one, so that they become fewer */
#define END_KEY_PREFIX     (1 + 8)

static void places_key(struct view_key *k, const Weir__Reservation *m)
{
    view_key_begin(k, 'l', m->subject);
    view_key_text(k, m->kind);
}

static int64_t last_end_ms(const Weir__Reservations *places)
{
    int64_t last_ms = 0;
    for (size_t i = 0; i < places->n_ends_ms; i++) {
        last_ms = MAX(last_ms, places->ends_ms[i]);
    }
    return last_ms;
}

static void end_key(struct view_key *k, const Weir__Reservation *m,
                    const Weir__Reservations *places)
{
    view_key_init(k, 'e');
    view_key_number(k, last_end_ms(places));
    view_key_text(k, m->subject);
    view_key_text(k, m->kind);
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

static bool is_valid(const Weir__Reservation *m)
{
    return text_is_word(m->subject, 1, RESERVATION_WORD_MAX) &&
           text_is_word(m->kind, 1, RESERVATION_WORD_MAX) &&
           text_is_word(m->item, 1, RESERVATION_WORD_MAX) && m->max <= RESERVATIONS_MAX &&
           m->n_present <= RESERVATIONS_MAX;
}

static int places_get(struct fold_txn *txn, const Weir__Reservation *m,
                      Weir__Reservations **ret_places)
{
    struct view_key k;
    places_key(&k, m);
    int rc = value_get(txn, &k, &weir__reservations__descriptor, ret_places);
    return rc == 0 && (*ret_places)->n_items != (*ret_places)->n_ends_ms ? WEIR_ECORRUPT : rc;
}

/* --- The fold --- */

struct expiry {
    struct account_fold *fold;
    unsigned left;
};

static int drop_expired(void *data, const struct stored_key *kv)
{
    struct expiry *e = data;
    if (e->left-- == 0 || (int64_t)load_be64(kv->key + 1) > e->fold->record->append_ms) {
        return 1;
    }
    struct view_key places =
        view_key_of('l', kv->key + END_KEY_PREFIX, kv->key_len - END_KEY_PREFIX);
    int rc = fold_delete(e->fold->txn, places.data, places.len);
    return rc == 0 ? fold_delete(e->fold->txn, kv->key, kv->key_len) : rc;
}

/* Keeps the places that are still taken, and sets the record's own one. */
static int store(struct account_fold *f, const Weir__Reservation *m, const Weir__Reservations *old)
{
    Weir__Reservations now = WEIR__RESERVATIONS__INIT;
    struct view_key k;
    now.items = fold_alloc(f->txn, (old->n_items + 1) * sizeof(char *));
    now.ends_ms = fold_alloc(f->txn, (old->n_items + 1) * sizeof(int64_t));
    if (now.items == NULL || now.ends_ms == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < old->n_items; i++) {
        if (old->ends_ms[i] > f->record->append_ms && strcmp(old->items[i], m->item) != 0) {
            now.items[now.n_items++] = old->items[i];
            now.ends_ms[now.n_ends_ms++] = old->ends_ms[i];
        }
    }
    if (m->seconds > 0) {
        now.items[now.n_items++] = m->item;
        now.ends_ms[now.n_ends_ms++] = f->record->append_ms + m->seconds * 1000ll;
    }
    end_key(&k, m, old);
    int rc = fold_delete(f->txn, k.data, k.len);
    end_key(&k, m, &now);
    rc = rc == 0 ? fold_put(f->txn, k.data, k.len, "", 0) : rc;
    places_key(&k, m);
    return rc == 0 ? value_put(f->txn, &k, &now.base) : rc;
}

int account_fold_reservation(struct account_fold *f, const Weir__Reservation *m)
{
    Weir__Reservations *places = NULL;
    if (!is_valid(m)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = places_get(f->txn, m, &places);
    if (rc != 0) {
        return rc;
    }
    f->detail = wait_ms_of(m, places, f->record->append_ms);
    if (f->detail != 0) {
        return account_refuse(f, VERDICT_LIMIT);
    }
    rc = store(f, m, places);
    if (rc == 0) {
        rc =
            fold_scan(f->txn, "e", 1, false, drop_expired, &(struct expiry){f, EXPIRED_PER_RECORD});
    }
    return MIN(rc, 0);
}

int64_t accounts_reservation_wait_ms(struct views *views, const Weir__Reservation *m,
                                     int64_t now_ms)
{
    struct fold_txn *txn = NULL;
    Weir__Reservations *places = NULL;
    if (!is_valid(m) || views_read_key(views, VIEW_ACCOUNTS, m->subject, &txn) != 0) {
        return 0;
    }
    int64_t wait_ms = places_get(txn, m, &places) == 0 ? wait_ms_of(m, places, now_ms) : 0;
    views_read_end(txn);
    return wait_ms;
}
