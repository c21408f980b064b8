#include "views/idempotency/attempts.h"

#include <string.h>

#include "views/lifecycle/priv.h"
#include "views/text.h"

static enum attempt_state state_of(const Weir__StoredAttempt *a, int64_t now_ms)
{
    if (a->attempt == 0 || now_ms - a->claimed_ms >= ATTEMPT_KEEP_MS) {
        return ATTEMPT_FREE;
    }
    if (a->has_ended) {
        return a->response.len > 0 ? ATTEMPT_DONE : ATTEMPT_FREE;
    }
    return now_ms < a->lease_end_ms ? ATTEMPT_RUNNING : ATTEMPT_SILENT;
}

static enum attempt_state state_for(const Weir__StoredAttempt *a, const char *fingerprint,
                                    int64_t now_ms)
{
    const enum attempt_state state = state_of(a, now_ms);
    if (state != ATTEMPT_FREE && strcmp(a->fingerprint, fingerprint) != 0) {
        return ATTEMPT_OF_OTHER_REQUEST;
    }
    return state;
}

/* --- The limit. Freed keys count too, so failing requests can't fill the log --- */

/* That of the user's next claim. */
struct place {
    int64_t number;
    const Weir__StoredClaim *replaced; /* NULL: none */
};

static int take_number(void *ret_number, const struct stored_key *kv)
{
    *(int64_t *)ret_number = stored_number(kv, "number");
    return 1;
}

static int find_place(struct fold_txn *txn, const char *user, struct place *ret_place)
{
    int64_t last = 0;
    const struct view_range claims = {.prefix = KEY(attempt_claims, user), .reverse = true};
    int rc = view_scan_range(txn, claims, take_number, &last);
    if (rc < 0) {
        return rc;
    }
    struct place place = {.number = last + 1};
    if (place.number > ATTEMPTS_MAX) {
        rc = view_get(txn, KEY(attempt_claims, user, place.number - ATTEMPTS_MAX), &place.replaced);
        if (rc != 0) {
            return rc;
        }
    }
    if (place.replaced != NULL && place.replaced->id[0] == '\0') {
        place.replaced = NULL; /* it has reached its age */
    }
    *ret_place = place;
    return 0;
}

static int64_t wait_ms_for(const struct place *place, int64_t now_ms)
{
    if (place->replaced == NULL) {
        return 0;
    }
    const int64_t wait_ms = place->replaced->claimed_ms + ATTEMPT_KEEP_MIN_MS - now_ms;
    return wait_ms > 0 ? wait_ms : 0;
}

/* Its key stays if a later claim has it. */
static int drop_replaced(struct lifecycle_fold *f, const struct place *place)
{
    const int64_t number = place->number - ATTEMPTS_MAX;
    const struct table_key *key = KEY(attempt_keys, f->name, place->replaced->id);
    const Weir__StoredAttempt *attempt = NULL;
    int rc = view_get(f->txn, key, &attempt);
    if (rc == 0 && attempt->number == number) {
        rc = view_delete(f->txn, key);
    }
    if (rc != 0) {
        return rc;
    }
    return view_delete(f->txn, KEY(attempt_claims, f->name, number));
}

/* --- Reading --- */

static int read_status(struct fold_txn *txn, const struct attempt_query *query,
                       struct bytes *response, struct attempt_status *ret_status)
{
    const Weir__StoredAttempt *attempt = NULL;
    struct place place;
    int rc = view_get(txn, KEY(attempt_keys, query->user, query->id), &attempt);
    if (rc != 0) {
        return rc;
    }
    rc = find_place(txn, query->user, &place);
    if (rc != 0) {
        return rc;
    }
    const enum attempt_state state = state_for(attempt, query->fingerprint, query->now_ms);
    if (state == ATTEMPT_DONE) {
        bytes_put(response, attempt->response.data, attempt->response.len);
    }
    if (bytes_error(response) == 0) {
        *ret_status = (struct attempt_status){state, wait_ms_for(&place, query->now_ms)};
    }
    return bytes_error(response);
}

int attempt_find(struct views *views, const struct attempt_query *query, struct bytes *response,
                 struct attempt_status *ret_status)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_key(views, VIEW_LIFECYCLE, query->user, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = read_status(txn, query, response, ret_status);
    views_read_end(txn);
    return rc;
}

/* --- The fold --- */

static enum verdict check_holder(const Weir__StoredAttempt *stored, uint64_t attempt)
{
    if (stored->attempt != attempt) {
        return VERDICT_FENCED;
    }
    return stored->has_ended ? VERDICT_DUPLICATE : VERDICT_OK;
}

static int renew(struct lifecycle_fold *f, const Weir__AttemptClaim *m, Weir__StoredAttempt *stored)
{
    const enum verdict verdict = check_holder(stored, m->attempt);
    if (verdict != VERDICT_OK) {
        return (int)verdict;
    }
    stored->lease_end_ms = f->record->append_ms + m->lease_ms;
    return view_put(f->txn, KEY(attempt_keys, f->name, m->id), &stored->base);
}

static int begin(struct lifecycle_fold *f, const Weir__AttemptClaim *m)
{
    const int64_t now_ms = f->record->append_ms;
    struct place place;
    int rc = find_place(f->txn, f->name, &place);
    if (rc != 0) {
        return rc;
    }
    if (wait_ms_for(&place, now_ms) > 0) {
        return VERDICT_LIMIT;
    }
    rc = place.replaced != NULL ? drop_replaced(f, &place) : 0;
    if (rc != 0) {
        return rc;
    }
    Weir__StoredClaim claim = WEIR__STORED_CLAIM__INIT;
    claim.id = m->id;
    claim.claimed_ms = now_ms;
    rc = view_put(f->txn, KEY(attempt_claims, f->name, place.number), &claim.base);
    if (rc != 0) {
        return rc;
    }
    Weir__StoredAttempt attempt = WEIR__STORED_ATTEMPT__INIT;
    attempt.fingerprint = m->fingerprint;
    attempt.attempt = m->attempt;
    attempt.number = place.number;
    attempt.claimed_ms = now_ms;
    attempt.lease_end_ms = now_ms + m->lease_ms;
    return view_put(f->txn, KEY(attempt_keys, f->name, m->id), &attempt.base);
}

int attempts_fold_claim(struct lifecycle_fold *f, const Weir__AttemptClaim *m)
{
    if (!text_is_word(m->id, 1, ATTEMPT_HASH_MAX) ||
        !text_is_word(m->fingerprint, 0, ATTEMPT_HASH_MAX) || m->attempt == 0 ||
        m->lease_ms > ATTEMPT_LEASE_MAX_MS) {
        return VERDICT_MALFORMED;
    }
    Weir__StoredAttempt *stored = NULL;
    int rc = view_get(f->txn, KEY(attempt_keys, f->name, m->id), &stored);
    if (rc != 0) {
        return rc;
    }
    if (m->fingerprint[0] == '\0' || stored->attempt == m->attempt) {
        return renew(f, m, stored);
    }
    const enum attempt_state state = state_for(stored, m->fingerprint, f->record->append_ms);
    const bool is_open = state == ATTEMPT_RUNNING || state == ATTEMPT_SILENT;
    if (state == ATTEMPT_FREE || (is_open && m->takes_over)) {
        return begin(f, m);
    }
    return VERDICT_EXISTS;
}

int attempts_fold_end(struct lifecycle_fold *f, const Weir__AttemptEnd *m)
{
    if (!text_is_word(m->id, 1, ATTEMPT_HASH_MAX) || m->attempt == 0 ||
        m->response.len > ATTEMPT_RESPONSE_MAX) {
        return VERDICT_MALFORMED;
    }
    const struct table_key *key = KEY(attempt_keys, f->name, m->id);
    Weir__StoredAttempt *stored = NULL;
    int rc = view_get(f->txn, key, &stored);
    if (rc != 0) {
        return rc;
    }
    const enum verdict verdict = check_holder(stored, m->attempt);
    if (verdict != VERDICT_OK) {
        return (int)verdict;
    }
    stored->has_ended = true;
    stored->response = m->response;
    return view_put(f->txn, key, &stored->base);
}
