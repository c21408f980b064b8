/* Any bytes as a token, a request and a reply of `weir join`. Without the token, none is valid. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "net/join_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void as_token(const uint8_t *data, size_t size)
{
    struct join_token token;
    struct join_token again;
    char written[JOIN_TOKEN_TEXT_SIZE];
    char *text = calloc(1, size + 1);
    assert(text != NULL);
    memcpy(text, data, size);
    if (join_token_parse(text, &token, NULL) == 0) {
        join_token_write(&token, written);
        int rc = join_token_parse(written, &again, NULL);
        assert(rc == 0 && memcmp(&token, &again, sizeof(token)) == 0);
    }
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct join_token token = {{1}};
    static const struct join_key own = {{2}};
    const struct join_key proof = join_proof_key(&token);
    struct join_key key;
    struct bytes content;
    as_token(data, size);
    bytes_init(&content, JOIN_CONTENT_MAX);
    bool is_request = join_request_check(&proof, data, size, &key);
    int rc = join_reply_open(&token, &own, data, size, &content);
    assert(!is_request && rc != 0 && content.len == 0);
    bytes_close(&content);
    return 0;
}
