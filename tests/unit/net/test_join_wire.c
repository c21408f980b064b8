#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "net/join_wire.h"

#define CONTENT "{\"number\":2}"

/* Those of tests/golden/join. */
static const struct join_token token = {
    {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20}};
static const struct join_key own = {{101, 102, 103, 104, 105, 106, 107, 108, 109, 110, 111,
                                     112, 113, 114, 115, 116, 117, 118, 119, 120, 121, 122,
                                     123, 124, 125, 126, 127, 128, 129, 130, 131, 132}};
static const struct join_token other_token = {{9}};

struct golden {
    uint8_t data[256];
    size_t len;
};

static struct golden golden(const char *name)
{
    struct golden g = {0};
    char path[512];
    (void)snprintf(path, sizeof(path), "tests/golden/join/%s", name);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    g.len = fread(g.data, 1, sizeof(g.data) - 1, file);
    assert_int_equal(fclose(file), 0);
    return g;
}

static int open_reply(const struct join_token *t, const struct join_key *key, const uint8_t *reply,
                      size_t len)
{
    struct bytes content;
    bytes_init(&content, JOIN_CONTENT_MAX);
    int rc = join_reply_open(t, key, reply, len, &content);
    assert_int_equal(content.len, rc == 0 ? strlen(CONTENT) : 0);
    if (rc == 0) {
        assert_memory_equal(content.data, CONTENT, content.len);
    }
    bytes_close(&content);
    return rc;
}

static void token__is_read_in_any_case_and_refused_with_a_typo(void **state)
{
    struct golden g = golden("token.txt");
    char *pasted = (char *)g.data;
    char text[JOIN_TOKEN_TEXT_SIZE];
    struct join_token parsed;
    (void)state;
    join_token_write(&token, text);
    assert_memory_equal(text, pasted, sizeof(text) - 1);
    for (size_t i = 0; i < g.len; i++) {
        pasted[i] = (char)toupper(g.data[i]);
    }
    assert_int_equal(join_token_parse(pasted, &parsed, NULL), 0);
    assert_memory_equal(&parsed, &token, sizeof(token));
    for (size_t n = sizeof(text) - 1; n > 0; n--) {
        text[n - 1] = text[n - 1] == '0' ? 'a' : '0';
        assert_int_equal(join_token_parse(text, &parsed, NULL), WEIR_EINVAL);
        join_token_write(&token, text);
    }
    for (size_t n = sizeof(text) - 1; n > 0; n--) {
        text[n - 1] = '\0';
        assert_int_equal(join_token_parse(text, &parsed, NULL), WEIR_EINVAL);
    }
    assert_int_equal(join_token_parse("w2abcd", &parsed, NULL), WEIR_EVERSION);
}

static void request__proves_the_token(void **state)
{
    const struct join_key proof = join_proof_key(&token);
    const struct join_key other_proof = join_proof_key(&other_token);
    uint8_t request[JOIN_REQUEST_SIZE];
    struct join_key key;
    (void)state;
    join_request_make(&token, &own, request);
    assert_memory_equal(request, golden("request.bin").data, sizeof(request));
    assert_true(join_request_check(&proof, request, sizeof(request), &key));
    assert_false(join_request_check(&other_proof, request, sizeof(request), &key));
    for (size_t i = 0; i < sizeof(request); i++) {
        assert_false(join_request_check(&proof, request, i, &key));
        request[i] ^= 1;
        assert_false(join_request_check(&proof, request, sizeof(request), &key));
        request[i] ^= 1;
    }
}

static void reply__opens_only_unchanged_with_token_and_key(void **state)
{
    struct golden g = golden("reply.bin");
    (void)state;
    assert_int_equal(open_reply(&token, &own, g.data, g.len), 0);
    assert_int_equal(open_reply(&token, &(struct join_key){{77}}, g.data, g.len), WEIR_EAUTH);
    for (size_t i = 0; i < g.len; i++) {
        assert_int_equal(open_reply(&token, &own, g.data, i), WEIR_EAUTH);
        g.data[i] ^= 1;
        assert_int_equal(open_reply(&token, &own, g.data, g.len), WEIR_EAUTH);
        g.data[i] ^= 1;
    }
}

static int open_reply_of(const struct join_token *site)
{
    struct join_key public_key;
    struct bytes parcel;
    struct bytes reply;
    memcpy(public_key.bytes, golden("request.bin").data + 1, JOIN_KEY_SIZE);
    bytes_init(&parcel, JOIN_REPLY_MAX);
    bytes_init(&reply, JOIN_REPLY_MAX);
    join_parcel_make(site, CONTENT, strlen(CONTENT), &parcel);
    join_reply_make(&public_key, parcel.data, parcel.len, &reply);
    int rc = open_reply(&token, &own, reply.data, reply.len);
    bytes_close(&parcel);
    bytes_close(&reply);
    return rc;
}

static void reply__of_a_site_without_the_token_is_refused(void **state)
{
    (void)state;
    assert_int_equal(open_reply_of(&token), 0);
    assert_int_equal(open_reply_of(&other_token), WEIR_EAUTH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(token__is_read_in_any_case_and_refused_with_a_typo),
        cmocka_unit_test(request__proves_the_token),
        cmocka_unit_test(reply__opens_only_unchanged_with_token_and_key),
        cmocka_unit_test(reply__of_a_site_without_the_token_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
