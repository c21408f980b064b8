/* The fold of requests with an Idempotency-Key. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../feed.h"
#include "proto/messages.h"
#include "views/idempotency/attempts.h"
#include "views/record.h"

#define LEASE_MS 1000

static struct feed f;
static struct bytes response;

static void pack(const char *user, const ProtobufCMessage *body, struct bytes *ret_record)
{
    char key[RECORD_KEY_MAX];
    bytes_init(ret_record, RECORD_BYTES_MAX);
    record_pack(VIEW_LIFECYCLE, user, body, ret_record, key);
}

static enum verdict put(const char *user, const ProtobufCMessage *body)
{
    struct bytes record;
    pack(user, body, &record);
    enum verdict verdict = feed_raw(&f, VIEW_LIFECYCLE, record.data, record.len);
    bytes_close(&record);
    return verdict;
}

static Weir__AttemptClaim claim_of(const char *id, const char *fingerprint, uint64_t attempt)
{
    Weir__AttemptClaim m = WEIR__ATTEMPT_CLAIM__INIT;
    m.id = message_text(id);
    m.fingerprint = message_text(fingerprint);
    m.attempt = attempt;
    m.lease_ms = LEASE_MS;
    return m;
}

static enum verdict claim(const char *id, const char *fingerprint, uint64_t attempt)
{
    const Weir__AttemptClaim m = claim_of(id, fingerprint, attempt);
    return put("ann", &m.base);
}

static enum verdict take_over(const char *id, const char *fingerprint, uint64_t attempt)
{
    Weir__AttemptClaim m = claim_of(id, fingerprint, attempt);
    m.takes_over = true;
    return put("ann", &m.base);
}

static enum verdict end(const char *id, uint64_t attempt, const char *text)
{
    Weir__AttemptEnd m = WEIR__ATTEMPT_END__INIT;
    m.id = message_text(id);
    m.attempt = attempt;
    m.response = (ProtobufCBinaryData){strlen(text), (uint8_t *)message_text(text)};
    return put("ann", &m.base);
}

static struct attempt_status find(const char *id, const char *fingerprint)
{
    const struct attempt_query query = {"ann", id, fingerprint, f.now_ms};
    struct attempt_status status;
    bytes_reset(&response);
    assert_int_equal(attempt_find(f.views, &query, &response, &status), 0);
    return status;
}

static void claim__lets_one_attempt_run_and_keeps_its_response(void **state)
{
    const Weir__AttemptClaim of_bob = claim_of("k", "other", 9);
    (void)state;
    assert_int_equal(find("k", "f").state, ATTEMPT_FREE);
    assert_int_equal(claim("k", "f", 1), VERDICT_OK);
    assert_int_equal(claim("k", "f", 2), VERDICT_EXISTS);
    assert_int_equal(put("bob", &of_bob.base), VERDICT_OK);
    assert_int_equal(find("k", "f").state, ATTEMPT_RUNNING);
    assert_int_equal(end("k", 2, "second"), VERDICT_FENCED);
    assert_int_equal(end("k", 1, "first"), VERDICT_OK);
    assert_int_equal(end("k", 1, ""), VERDICT_DUPLICATE);
    assert_int_equal(claim("k", "f", 1), VERDICT_DUPLICATE);
    assert_int_equal(take_over("k", "f", 3), VERDICT_EXISTS);
    assert_int_equal(find("k", "f").state, ATTEMPT_DONE);
    assert_int_equal(response.len, 5);
    assert_memory_equal(response.data, "first", 5);
    assert_int_equal(find("k", "other").state, ATTEMPT_OF_OTHER_REQUEST);
    assert_int_equal(response.len, 0);
}

static void key__is_free_after_an_end_without_response_and_after_a_day(void **state)
{
    (void)state;
    assert_int_equal(claim("k", "f", 1), VERDICT_OK);
    assert_int_equal(end("k", 1, ""), VERDICT_OK);
    assert_int_equal(find("k", "other").state, ATTEMPT_FREE);
    assert_int_equal(claim("k", "other", 2), VERDICT_OK);
    assert_int_equal(end("k", 2, "done"), VERDICT_OK);
    f.now_ms += ATTEMPT_KEEP_MS - 1;
    assert_int_equal(claim("k", "f", 3), VERDICT_EXISTS);
    f.now_ms++;
    assert_int_equal(claim("k", "f", 3), VERDICT_OK);
}

static void lease__ends_without_freeing_the_key(void **state)
{
    (void)state;
    assert_int_equal(claim("k", "", 1), VERDICT_FENCED); /* a renewal revives no erased key */
    assert_int_equal(claim("k", "f", 1), VERDICT_OK);
    f.now_ms += LEASE_MS - 1;
    assert_int_equal(claim("k", "", 1), VERDICT_OK);
    f.now_ms += LEASE_MS - 1;
    assert_int_equal(find("k", "f").state, ATTEMPT_RUNNING);
    f.now_ms++;
    assert_int_equal(find("k", "f").state, ATTEMPT_SILENT);
    assert_int_equal(claim("k", "f", 2), VERDICT_EXISTS);
    assert_int_equal(end("k", 1, "late"), VERDICT_OK);
    assert_int_equal(find("k", "f").state, ATTEMPT_DONE);
}

static void take_over__needs_the_same_request_and_fences_the_first_attempt(void **state)
{
    (void)state;
    assert_int_equal(claim("k", "f", 1), VERDICT_OK);
    assert_int_equal(take_over("k", "other", 2), VERDICT_EXISTS);
    assert_int_equal(take_over("k", "f", 2), VERDICT_OK);
    assert_int_equal(claim("k", "", 1), VERDICT_FENCED);
    assert_int_equal(end("k", 1, "first"), VERDICT_FENCED);
    assert_int_equal(end("k", 2, "second"), VERDICT_OK);
}

static void claim_many(unsigned n)
{
    struct bytes *records = calloc(n, sizeof(*records));
    assert_non_null(records);
    for (unsigned i = 0; i < n; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "%u", i);
        const Weir__AttemptClaim m = claim_of(id, "f", 1);
        pack("ann", &m.base, &records[i]);
    }
    feed_many(&f, VIEW_LIFECYCLE, records, n);
    free(records);
}

static void limit__replaces_only_old_claims(void **state)
{
    const Weir__AttemptClaim of_bob = claim_of("k", "f", 1);
    (void)state;
    assert_int_equal(claim("twice", "f", 1), VERDICT_OK);
    assert_int_equal(claim("once", "f", 1), VERDICT_OK);
    assert_int_equal(take_over("twice", "f", 2), VERDICT_OK);
    claim_many(ATTEMPTS_MAX - 3);
    assert_int_equal(find("a", "f").wait_ms, ATTEMPT_KEEP_MIN_MS);
    assert_int_equal(claim("a", "f", 1), VERDICT_LIMIT);
    assert_int_equal(put("bob", &of_bob.base), VERDICT_OK);
    f.now_ms += ATTEMPT_KEEP_MIN_MS;
    assert_int_equal(claim("a", "f", 1), VERDICT_OK);
    assert_int_equal(claim("b", "f", 1), VERDICT_OK);
    assert_int_equal(find("once", "f").state, ATTEMPT_FREE);
    assert_int_equal(find("twice", "f").state, ATTEMPT_SILENT);
}

static void records__are_checked(void **state)
{
    Weir__AttemptClaim m = claim_of("k", "f", 1);
    (void)state;
    assert_int_equal(claim("k", "f", 1), VERDICT_MALFORMED);
    feed_rules(&f, VIEW_LIFECYCLE, ATTEMPT_RULES);
    assert_int_equal(claim("", "f", 1), VERDICT_MALFORMED);
    assert_int_equal(claim("k", "F", 1), VERDICT_MALFORMED);
    assert_int_equal(claim("k", "f", 0), VERDICT_MALFORMED);
    assert_int_equal(end("k", 0, "x"), VERDICT_MALFORMED);
    m.lease_ms = ATTEMPT_LEASE_MAX_MS + 1;
    assert_int_equal(put("ann", &m.base), VERDICT_MALFORMED);
}

static int setup_unfinalized(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_LIFECYCLE] = 1};
    (void)state;
    feed_open_topics(&f, partitions);
    feed_rules(&f, VIEW_LIFECYCLE, VIEW_RULES_15);
    bytes_init(&response, ATTEMPT_RESPONSE_MAX);
    return 0;
}

static int setup(void **state)
{
    (void)setup_unfinalized(state);
    feed_rules(&f, VIEW_LIFECYCLE, ATTEMPT_RULES);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    bytes_close(&response);
    feed_close(&f);
    return 0;
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(claim__lets_one_attempt_run_and_keeps_its_response),
        CASE(key__is_free_after_an_end_without_response_and_after_a_day),
        CASE(lease__ends_without_freeing_the_key),
        CASE(take_over__needs_the_same_request_and_fences_the_first_attempt),
        CASE(limit__replaces_only_old_claims),
        cmocka_unit_test_setup_teardown(records__are_checked, setup_unfinalized, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
