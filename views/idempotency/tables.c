#include "views/idempotency/attempts.h"
#include "views/schema/entry.h"

static int attempt_began_at(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__StoredAttempt *attempt = NULL;
    int rc = stored_message(kv, &attempt);
    if (rc == 0) {
        *ret_ms = attempt->claimed_ms;
    }
    return rc;
}

static int claimed_at(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__StoredClaim *claim = NULL;
    int rc = stored_message(kv, &claim);
    if (rc == 0) {
        *ret_ms = claim->claimed_ms;
    }
    return rc;
}

TABLE(attempt_keys, "Yk", "The last attempt with an Idempotency-Key, and its encrypted response.",
      .key = {USER_PART, SECRET_PART("id", TEXT)}, .value = AS_MESSAGE(stored_attempt),
      .is_secret = true, .with_user = ERASED_FROM(VIEW_RULES_16),
      .age = {attempt_began_at, ATTEMPT_KEEP_MS}, .split = SPLIT_WITH_USER);

TABLE(attempt_claims, "Yc", "A user's last claims of attempt_keys, in their order.",
      .key = {USER_PART, PART("number", U64)}, .value = AS_MESSAGE(stored_claim), .is_secret = true,
      .with_user = ERASED_FROM(VIEW_RULES_16), .age = {claimed_at, ATTEMPT_KEEP_MS},
      .split = SPLIT_WITH_USER);
